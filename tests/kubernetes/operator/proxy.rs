//! A proxy between an operator and the API server, or between an operator and a node. The test
//! decides for each request whether the proxy passes it on. The proxy numbers the write requests,
//! so that a test can select one of them.

use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    http::{Method, StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use kube::Client;
use serde_json::json;
use std::{
    fs,
    future::pending,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering},
    },
};
use tokio::{net::TcpListener, sync::watch, task::JoinHandle};
use tonic::transport::{Channel, Endpoint};
use tower::ServiceExt as _;

/// The maximum size of a request. Objects of the API are smaller.
const REQUEST_MAX: usize = 4 << 20;

/// The way in which the proxy handles a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It is forwarded, and so is its answer.
    Passed,
    /// It is not forwarded. The answer is this status code.
    Refused(u16),
    /// It is neither forwarded nor answered.
    Held,
    /// It is forwarded, but its answer never arrives.
    Unanswered,
    /// It is forwarded, but the connection breaks before the answer.
    Lost,
    /// It is forwarded, but the answer is empty. This ends a watch.
    CutShort,
}

/// A request, as a rule sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asked {
    /// The method and the path of the request, such as `patch
    /// /apis/apps/v1/namespaces/n/statefulsets/db`. For a request to a node, it is for example
    /// `post /group0.v1.Admin/Proceed`.
    pub text: String,
    /// The sequence number of this request among all writes, counted from 1. It is 0 for a read,
    /// and for a renewal of the operator's lease.
    pub write: usize,
    /// Whether it is a watch.
    pub watch: bool,
}

/// Decides what happens to each request.
pub type Rule = Box<dyn FnMut(&Asked) -> Fate + Send>;

#[derive(Clone)]
enum Behind {
    ApiServer(Client),
    Node(Channel),
}

struct Shared {
    rule: Mutex<Rule>,
    writes: Mutex<Vec<String>>,
    reads: AtomicUsize,
    stuck: watch::Sender<bool>,
}

/// A running proxy. It ends when it is dropped.
pub struct Proxy {
    /// The kubeconfig that names the proxy instead of the API server.
    pub kubeconfig: PathBuf,
    shared: Arc<Shared>,
    tasks: Vec<JoinHandle<()>>,
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

impl Proxy {
    /// Starts a proxy that forwards requests to the API server through `client`.
    pub async fn start(client: Client, address: Ipv4Addr, folder: &Path, rule: Rule) -> Self {
        let listener = TcpListener::bind((address, 0)).await.unwrap();
        let kubeconfig = folder.join("proxy.kubeconfig");
        fs::write(&kubeconfig, config(listener.local_addr().unwrap())).unwrap();
        let shared = Shared {
            rule: Mutex::new(rule),
            writes: Mutex::default(),
            reads: AtomicUsize::new(0),
            stuck: watch::Sender::new(false),
        };
        let mut proxy = Self { kubeconfig, shared: Arc::new(shared), tasks: Vec::new() };
        proxy.serve(listener, Behind::ApiServer(client));
        proxy
    }

    /// Also forwards the requests that arrive at `address` to the Admin service of a node.
    pub async fn before_node(&mut self, address: SocketAddr, node: SocketAddr) {
        let listener = TcpListener::bind(address).await.unwrap();
        let endpoint = Endpoint::from_shared(format!("http://{node}")).unwrap();
        self.serve(listener, Behind::Node(endpoint.connect_lazy()));
    }

    fn serve(&mut self, listener: TcpListener, behind: Behind) {
        let app = Router::new().fallback(forward).with_state((self.shared.clone(), behind));
        self.tasks.push(tokio::spawn(async move { axum::serve(listener, app).await.unwrap() }));
    }

    /// All requests so far that change something.
    pub fn writes(&self) -> Vec<String> {
        self.shared.writes.lock().unwrap().clone()
    }

    /// The number of requests so far that only read. Watches are not counted.
    pub fn reads(&self) -> usize {
        self.shared.reads.load(Ordering::Relaxed)
    }

    /// Whether a request has been left unanswered. The receiver is notified of that.
    pub fn stuck(&self) -> watch::Receiver<bool> {
        self.shared.stuck.subscribe()
    }
}

fn config(server: SocketAddr) -> String {
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "proxy",
        "clusters": [{"name": "proxy", "cluster": {"server": format!("http://{server}")}}],
        "contexts": [{"name": "proxy", "context": {"cluster": "proxy", "user": "nobody"}}],
        "users": [{"name": "nobody", "user": {}}],
    });
    config.to_string()
}

async fn forward(
    State((shared, behind)): State<(Arc<Shared>, Behind)>,
    request: Request,
) -> Response {
    let asked = asked(&shared, &request);
    let fate = (shared.rule.lock().unwrap())(&asked);
    match fate {
        Fate::Refused(code) => return refusal(code),
        Fate::Held => return shared.leave_unanswered().await,
        _ => {}
    }
    let answer = behind.ask(request).await;
    match fate {
        Fate::Unanswered => shared.leave_unanswered().await,
        Fate::Lost => broken(),
        Fate::CutShort => {
            (StatusCode::OK, [(CONTENT_TYPE, "application/json")], Body::empty()).into_response()
        }
        _ => answer,
    }
}

impl Shared {
    async fn leave_unanswered(&self) -> Response {
        self.stuck.send_replace(true);
        pending().await
    }
}

impl Behind {
    async fn ask(&self, request: Request) -> Response {
        match self {
            Self::ApiServer(client) => {
                let (mut parts, body) = request.into_parts();
                // The client adds its own values.
                parts.headers.remove("host");
                parts.headers.remove("accept-encoding");
                let body = to_bytes(body, REQUEST_MAX).await.unwrap();
                let answer =
                    client.send(axum::http::Request::from_parts(parts, body.to_vec().into())).await;
                answer.map_or_else(|error| no_answer(&error), |answer| answer.map(Body::new))
            }
            Self::Node(channel) => {
                let answer = channel.clone().oneshot(request.map(tonic::body::Body::new)).await;
                answer.map_or_else(|error| no_answer(&error), |answer| answer.map(Body::new))
            }
        }
    }
}

fn no_answer(error: &dyn std::error::Error) -> Response {
    (StatusCode::BAD_GATEWAY, error.to_string()).into_response()
}

fn asked(shared: &Shared, request: &Request) -> Asked {
    let text = format!("{} {}", request.method().as_str().to_lowercase(), request.uri().path());
    let asks_for = |what| request.uri().query().is_some_and(|query| query.contains(what));
    let watch = asks_for("watch=true");
    // The operator renews its lease at fixed intervals, whatever else it does, so this does not
    // count.
    let only_reads = ["/leases", "Admin/GetStatus", "Admin/WatchStatus", "Admin/GetSchema"];
    if request.method() == Method::GET
        || only_reads.iter().any(|path| text.contains(path))
        || asks_for("dryRun=All")
    {
        let is_read = request.method() == Method::GET && !watch && !text.contains("/leases");
        shared.reads.fetch_add(usize::from(is_read), Ordering::Relaxed);
        return Asked { text, write: 0, watch };
    }
    let mut writes = shared.writes.lock().unwrap();
    writes.push(text.clone());
    Asked { text, write: writes.len(), watch }
}

fn refusal(code: u16) -> Response {
    let reason = match code {
        409 => "Conflict",
        429 => "TooManyRequests",
        _ => "InternalError",
    };
    let status = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": reason, "code": code,
        "message": "the test says so"});
    let code = StatusCode::from_u16(code).unwrap();
    (code, [(CONTENT_TYPE, "application/json")], status.to_string()).into_response()
}

/// An answer whose body ends with an error, so that the client sees a broken connection.
fn broken() -> Response {
    let body = Body::from_stream(futures::stream::iter([Err::<String, _>(std::io::Error::other(
        "broken off",
    ))]));
    (StatusCode::OK, [(CONTENT_TYPE, "application/json")], body).into_response()
}
