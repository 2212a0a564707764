//! Makes the clients of one API server, which outlive their credentials.
//!
//! The library renews only a token that has a stated expiry. kubectl also runs its exec plugin again after
//! the answer 401, and so renews certificates and revoked tokens. It also repeats a read that the server
//! has asked it to repeat. These clients do the same.

use super::{kubeconfig::Choice, self_signed};
use hyper::{Method, Request, Response, StatusCode, header::RETRY_AFTER};
use kube::{Client, Config, client::Body};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{sync::Mutex, task::spawn_blocking, time::sleep};
use tower::service_fn;

/// The longest wait for an answer of the API server. Without a limit, a request would hang forever
/// if the API server's machine failed.
const REQUEST_MAX: Duration = Duration::from_secs(15);
/// The longest silence of a port-forward or a command. A node answers a snapshot, a drain or a removal only at its end. Each
/// other request to a node has a short limit of its own.
const FORWARD_SILENCE_MAX: Duration = Duration::from_hours(1);
/// The shortest time between two renewals of one client. An exec plugin may be slow, or open a browser.
const RENEW_EVERY: Duration = Duration::from_secs(5);
/// How often a read is repeated at the server's request. kubectl has the same limit.
const READ_REPEATS_MAX: u32 = 10;
/// The longest pause before such a repeat, whatever the server asks for.
const READ_PAUSE_MAX: Duration = Duration::from_secs(3);

#[derive(Clone)]
pub(crate) struct ApiServer {
    pub config: Config,
    /// Names its context, because the user may switch the current one while a command runs.
    choice: Choice,
}

/// The client with the newest credentials.
struct Current {
    client: Client,
    renewed_at: Option<Instant>,
}

impl ApiServer {
    pub async fn chosen(choice: &Choice) -> Result<Self, String> {
        let mut choice = choice.clone();
        if choice.context.is_none() {
            choice.context = choice.file()?.and_then(|file| file.current_context);
        }

        Ok(Self { config: choice.config().await?, choice })
    }

    /// Returns a client with a timeout for each response, so it cannot be used for watches.
    pub fn client(&self) -> Result<Client, String> {
        self.client_with(Some(REQUEST_MAX))
    }

    /// Returns a client for watches, which may stay silent forever.
    pub fn watches(&self) -> Result<Client, String> {
        self.client_with(None)
    }

    /// Returns a client for port-forwards and commands in pods. The timeout of a client also ends these when they are idle.
    pub fn forwards(&self) -> Result<Client, String> {
        self.client_with(Some(FORWARD_SILENCE_MAX))
    }

    fn client_with(&self, answer_max: Option<Duration>) -> Result<Client, String> {
        let mut server = self.clone();
        // A budget refuses an eviction with code 429. By default the client would repeat the request
        // for minutes.
        server.config.default_retry = false;
        server.config.read_timeout = answer_max;
        server.config.reset_reader_on_write = true;

        let client = self_signed::client(server.config.clone())?;
        let current = Arc::new(Mutex::new(Current { client, renewed_at: None }));
        let server = Arc::new(server);

        let service = service_fn(move |request| server.clone().send(current.clone(), request));
        Ok(Client::new(service, &self.config.default_namespace))
    }

    /// A server that has just started, or is overloaded, answers with `Retry-After`. Only reads are
    /// repeated: a write was decided from an observation, which a pause would outdate.
    async fn send(
        self: Arc<Self>,
        current: Arc<Mutex<Current>>,
        request: Request<Body>,
    ) -> Result<Response<Body>, kube::Error> {
        let (head, body) = request.into_parts();
        let repeats = if head.method == Method::GET { READ_REPEATS_MAX } else { 0 };

        for _ in 0..repeats {
            let Some(body) = body.try_clone() else { break };
            let request = Request::from_parts(head.clone(), body);
            let response = self.clone().send_authenticated(current.clone(), request).await?;

            match requested_pause(&response) {
                Some(pause) => sleep(pause.min(READ_PAUSE_MAX)).await,
                None => return Ok(response),
            }
        }

        self.send_authenticated(current, Request::from_parts(head, body)).await
    }

    /// The server has not carried out a request that it answers with 401, so that may be sent again.
    async fn send_authenticated(
        self: Arc<Self>,
        current: Arc<Mutex<Current>>,
        request: Request<Body>,
    ) -> Result<Response<Body>, kube::Error> {
        let (head, body) = request.into_parts();
        let repetition = body.try_clone().map(|body| Request::from_parts(head.clone(), body));

        let client = current.lock().await.client.clone();
        let response = client.send(Request::from_parts(head, body)).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }

        // In a task of its own, the renewal outlasts a caller with a short time limit.
        match (tokio::spawn(self.renewed(current)).await, repetition) {
            (Ok(client), Some(request)) => client.send(request).await,
            _ => Ok(response),
        }
    }

    /// Returns the client after a renewal, if one is due. A failed one leaves the former client.
    async fn renewed(self: Arc<Self>, current: Arc<Mutex<Current>>) -> Client {
        let mut current = current.lock().await;
        if current.renewed_at.is_some_and(|at| at.elapsed() < RENEW_EVERY) {
            return current.client.clone();
        }

        // The user may have logged in again. Credentials of another server must not go to this one.
        let mut config = self.config.clone();
        if let Ok(stored) = self.choice.config().await
            && stored.cluster_url == config.cluster_url
        {
            config.auth_info = stored.auth_info;
        }

        if let Ok(Ok(client)) = spawn_blocking(|| self_signed::client(config)).await {
            current.client = client;
        }
        current.renewed_at = Some(Instant::now());
        current.client.clone()
    }
}

/// Returns the pause after which the server wants a request that it has turned away.
fn requested_pause(response: &Response<Body>) -> Option<Duration> {
    let status = response.status();
    if status != StatusCode::TOO_MANY_REQUESTS && !status.is_server_error() {
        return None;
    }

    let seconds = response.headers().get(RETRY_AFTER)?.to_str().ok()?;
    seconds.parse().ok().map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Router, response::IntoResponse as _};
    use std::sync::atomic::{AtomicU32, Ordering};
    use tokio::net::TcpListener;

    /// Sends one request to a server that turns the first `busy_for` ones away. Returns the status of
    /// the answer, and how many requests have arrived.
    async fn send_to_busy_server(method: Method, busy_for: u32) -> (u16, u32) {
        let requests = Arc::new(AtomicU32::new(0));
        let counter = requests.clone();
        let router = Router::new().fallback(async move || {
            if counter.fetch_add(1, Ordering::SeqCst) < busy_for {
                return (StatusCode::TOO_MANY_REQUESTS, [(RETRY_AFTER, "0")]).into_response();
            }
            StatusCode::OK.into_response()
        });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(axum::serve(listener, router).into_future());

        let server =
            ApiServer { config: Config::new(url.parse().unwrap()), choice: Choice::default() };
        let request = Request::builder().method(method).uri("/api").body(Body::empty()).unwrap();
        let response = server.client().unwrap().send(request).await.unwrap();
        (response.status().as_u16(), requests.load(Ordering::SeqCst))
    }

    #[tokio::test]
    async fn a_read_waits_for_a_server_that_starts() {
        assert_eq!(send_to_busy_server(Method::GET, 3).await, (200, 4));
        assert_eq!(send_to_busy_server(Method::GET, u32::MAX).await, (429, READ_REPEATS_MAX + 1));
    }

    #[tokio::test]
    async fn a_write_is_not_repeated() {
        assert_eq!(send_to_busy_server(Method::POST, 3).await, (429, 1));
    }
}
