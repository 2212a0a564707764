//! Sends requests to the REST API of a ScyllaDB node. By default a node offers this API only on
//! 127.0.0.1, so other machines often cannot reach it.

use super::{
    error::Error,
    json::{Malformed, Splitter},
    route::Stream,
    wire,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::{
    Method, Request, Response,
    body::Incoming,
    client::conn::http1::{self, SendRequest},
    header,
};
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{collections::BTreeSet, net::IpAddr, time::Duration};
use tokio::{
    task::JoinHandle,
    time::{Instant, error::Elapsed, timeout, timeout_at},
};

/// The most items of a list: more than the hosts that gossip knows in a cluster of 1,000 nodes.
const ITEMS_MAX: usize = crate::scylla::facts::rows::HOSTS_MAX;

/// The most bytes that wait for the splitter, and the limit for the headers of an answer.
const BUFFER_BYTES: usize = 64 << 10;

/// The most bytes of an answer that is no JSON.
const TEXT_MAX: usize = 32 << 20;

type AnyError = Box<dyn std::error::Error + Send + Sync>;

/// A connection that carries one request at a time.
pub struct Connection {
    sender: SendRequest<Empty<Bytes>>,
    task: JoinHandle<()>,
    peer: String,
    limit: Duration,
    /// The bytes of all JSON answers so far.
    received: usize,
    /// The request whose time-out has ended this connection.
    stalled: Option<Error>,
    /// The header with which `group0-node` accepts a change.
    authorization: Option<String>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Connection {
    /// Starts HTTP on a new connection. No answer may take longer than `limit`.
    pub(crate) async fn start(stream: Stream, limit: Duration) -> Result<Self, Error> {
        let (sender, connection) = http1::Builder::new()
            .max_buf_size(BUFFER_BYTES)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(|error| Error::Handshake(error.to_string()))?;
        // If the connection fails, the next request returns an error.
        let task = tokio::spawn(async move { drop(connection.await) });
        Ok(Self {
            sender,
            task,
            limit,
            peer: String::new(),
            received: 0,
            stalled: None,
            authorization: None,
        })
    }

    /// Names its node in the log.
    pub(crate) fn named(mut self, peer: &(impl ToString + ?Sized)) -> Self {
        self.peer = peer.to_string();
        self
    }

    /// Sends this login with each request.
    pub(crate) fn with_login(mut self, user: &str, password: &str) -> Self {
        self.authorization =
            Some(format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}"))));
        self
    }

    pub(crate) const fn limit(&self) -> Duration {
        self.limit
    }

    pub(crate) const fn received(&self) -> usize {
        self.received
    }

    /// Whether it can carry a request now.
    pub(crate) fn is_open(&self) -> bool {
        self.stalled.is_none() && self.sender.is_ready() && !self.task.is_finished()
    }

    /// Sends `GET path` and returns the JSON answer, with long strings cut.
    pub(crate) async fn read(&mut self, path: &str) -> Result<Value, Error> {
        let body = self.answer(Method::GET, path, Splitter::default(), |_| Ok(())).await?;
        serde_json::from_slice(&body).map_err(|_| Error::NoJson { path: path.into() })
    }

    /// Sends `GET path`, whose answer is a list. Keeps only what `read` returns for each item.
    pub(crate) async fn list<Item: DeserializeOwned, T>(
        &mut self,
        path: &str,
        read: impl Fn(Item) -> T,
    ) -> Result<Vec<T>, Error> {
        let mut items = Vec::new();
        let item = |bytes: &[u8]| {
            if items.len() >= ITEMS_MAX {
                return Err(Malformed::LongList(ITEMS_MAX));
            }
            items.push(read(serde_json::from_slice(bytes)?));
            Ok(())
        };
        self.answer(Method::GET, path, Splitter::of_list(), item).await?;
        Ok(items)
    }

    pub(crate) async fn addresses(&mut self, path: &str) -> Result<BTreeSet<IpAddr>, Error> {
        Ok(self.list(path, |it: IpAddr| it).await?.into_iter().collect())
    }

    /// Lets each answer take days, as a repair or a removal may.
    pub(crate) fn patient(mut self) -> Self {
        self.limit = Duration::from_hours(7 * 24);
        self
    }

    /// Sends `POST path` and returns the JSON answer.
    pub(crate) async fn call(&mut self, path: &str) -> Result<Value, Error> {
        let body = self.answer(Method::POST, path, Splitter::default(), |_| Ok(())).await?;
        serde_json::from_slice(&body).map_err(|_| Error::NoJson { path: path.into() })
    }

    /// Sends `POST path`.
    pub(crate) async fn order(&mut self, path: &str) -> Result<(), Error> {
        self.answer(Method::POST, path, Splitter::default(), |_| Ok(())).await.map(drop)
    }

    /// Sends `DELETE path`.
    pub(crate) async fn delete(&mut self, path: &str) -> Result<(), Error> {
        self.answer(Method::DELETE, path, Splitter::default(), |_| Ok(())).await.map(drop)
    }

    /// Sends a request, and returns its whole answer as text.
    pub(crate) async fn text(&mut self, method: Method, path: &str) -> Result<String, Error> {
        let limit = self.limit;
        let exchange = async {
            let response = self.send(method, path).await?;
            if !response.status().is_success() {
                return Err(AnyError::from(response.status().to_string()));
            }
            Ok(Limited::new(response.into_body(), TEXT_MAX).collect().await?.to_bytes())
        };
        let body = timeout(limit, exchange)
            .await
            .map_err(|_| Error::Timeout { path: path.into(), limit })?;
        body.map(|it| String::from_utf8_lossy(&it).into())
            .map_err(|why| Error::Broken { path: path.into(), why: why.to_string() })
    }

    async fn send(&mut self, method: Method, path: &str) -> Result<Response<Incoming>, AnyError> {
        wire::log(&self.peer, format!("{method} {path}"));
        self.sender.ready().await?;
        let mut request =
            Request::builder().method(method).uri(path).header(header::HOST, "localhost");
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        Ok(self.sender.send_request(request.body(Empty::new())?).await?)
    }

    /// Sends a request. Returns what the splitter leaves of the body. A long list gets the time limit anew
    /// while its items keep arriving.
    async fn answer(
        &mut self,
        method: Method,
        path: &str,
        splitter: Splitter,
        mut item: impl FnMut(&[u8]) -> Result<(), Malformed>,
    ) -> Result<Vec<u8>, Error> {
        self.stalled.clone().map_or(Ok(()), Err)?;
        let limit = self.limit;
        let exchange = async {
            let (mut deadline, mut renewed) = (Instant::now() + limit, self.received);
            let response = timeout_at(deadline, self.send(method, path)).await??;
            let status = response.status().as_u16();
            let mut splitter = if status == 200 { splitter } else { Splitter::default() };
            let mut body = response.into_body();
            while let Some(frame) = timeout_at(deadline, body.frame()).await? {
                let data = frame?.into_data().unwrap_or_default();
                self.received += data.len();
                splitter.feed(&data, &mut |bytes: &[u8]| {
                    if self.received - renewed >= BUFFER_BYTES {
                        (deadline, renewed) = (Instant::now() + limit, self.received);
                    }
                    item(bytes)
                })?;
            }
            Ok::<_, AnyError>((status, splitter.finish()?))
        };
        let (answer, path) = (exchange.await, path.to_owned());
        match answer {
            Ok((200, body)) => Ok(body),
            Ok((status, body)) => {
                let body = serde_json::from_slice::<Value>(&body).unwrap_or_default();
                Err(Error::Status {
                    path,
                    status,
                    message: body["message"].as_str().map(Into::into),
                })
            }
            Err(why) if why.is::<Elapsed>() => {
                Err(self.stalled.insert(Error::Timeout { path, limit }).clone())
            }
            Err(why) => Err(Error::Broken { path, why: why.to_string() }),
        }
    }
}
