//! Sends requests to the REST API of a ScyllaDB node. By default a node offers this API only on
//! 127.0.0.1, so other machines often cannot reach it.

use super::{json::Splitter, route::Stream};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Empty};
use hyper::{
    Method, Request,
    client::conn::http1::{self, SendRequest},
    header,
};
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{error::Error, time::Duration};
use tokio::{task::JoinHandle, time::timeout};

/// The most items of a list: more than the hosts that gossip knows in a cluster of 1,000 nodes.
const ITEMS_MAX: usize = crate::readiness::rows::HOSTS_MAX;

/// The most bytes that wait for the splitter, and the limit for the headers of an answer.
const BUFFER_BYTES: usize = 64 << 10;

/// A connection that carries one request at a time.
pub struct Connection {
    sender: SendRequest<Empty<Bytes>>,
    task: JoinHandle<()>,
    limit: Duration,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Connection {
    /// Starts HTTP on a new connection. No answer may take longer than `limit`.
    pub async fn open(stream: Stream, limit: Duration) -> Result<Self, String> {
        let (sender, connection) = http1::Builder::new()
            .max_buf_size(BUFFER_BYTES)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(|error| format!("the HTTP connection failed: {error}"))?;
        // If the connection fails, the next request returns an error.
        let task = tokio::spawn(async move { drop(connection.await) });
        Ok(Self { sender, task, limit })
    }

    /// Sends `GET path` and returns the JSON answer, with long strings cut. An error says why there
    /// is none.
    pub async fn get(&mut self, path: &str) -> Result<Value, String> {
        let (status, body) =
            self.answer(Method::GET, path, Splitter::default(), |_| Ok(())).await?;
        if status != 200 {
            return Err(format!("{path}: status {status}"));
        }
        serde_json::from_slice(&body).map_err(|_| format!("{path}: the answer is no JSON"))
    }

    /// Sends `GET path`, whose answer is a list. Keeps only what `read` returns for each item.
    pub(super) async fn list<Item: DeserializeOwned, T>(
        &mut self,
        path: &str,
        read: impl Fn(Item) -> T,
    ) -> Result<Vec<T>, String> {
        let mut items = Vec::new();
        let item = |bytes: &[u8]| {
            if items.len() >= ITEMS_MAX {
                return Err(format!("the list has more than {ITEMS_MAX} items"));
            }
            items.push(read(serde_json::from_slice(bytes).map_err(|error| error.to_string())?));
            Ok(())
        };
        match self.answer(Method::GET, path, Splitter::of_list(), item).await? {
            (200, _) => Ok(items),
            (status, _) => Err(format!("{path}: status {status}")),
        }
    }

    /// Sends `POST path`. Returns `Ok(None)` if the server accepted the request, and
    /// `Ok(Some(reason))` if it refused. After an `Err` it is unknown whether the request has taken
    /// effect.
    pub async fn post(&mut self, path: &str) -> Result<Option<String>, String> {
        let (status, body) =
            self.answer(Method::POST, path, Splitter::default(), |_| Ok(())).await?;
        let message = || {
            serde_json::from_slice::<Value>(&body).ok()?.get("message")?.as_str().map(str::to_owned)
        };
        Ok((status != 200).then(|| message().unwrap_or_else(|| format!("status {status}"))))
    }

    /// Sends a request. Returns the status, and what the splitter leaves of the body.
    async fn answer(
        &mut self,
        method: Method,
        path: &str,
        splitter: Splitter,
        mut item: impl FnMut(&[u8]) -> Result<(), String>,
    ) -> Result<(u16, Vec<u8>), String> {
        let exchange = async {
            self.sender.ready().await?;
            let request = Request::builder().method(method).uri(path);
            let request = request.header(header::HOST, "localhost").body(Empty::new())?;
            let response = self.sender.send_request(request).await?;
            let status = response.status().as_u16();
            let mut splitter = if status == 200 { splitter } else { Splitter::default() };
            let mut body = response.into_body();
            while let Some(frame) = body.frame().await {
                splitter.feed(&frame?.into_data().unwrap_or_default(), &mut item)?;
            }
            Ok::<_, Box<dyn Error + Send + Sync>>((status, splitter.finish()?))
        };
        match timeout(self.limit, exchange).await {
            Ok(answer) => answer.map_err(|error| format!("{path}: the request failed: {error}")),
            Err(_) => Err(format!("{path}: no answer within {} s", self.limit.as_secs_f32())),
        }
    }
}
