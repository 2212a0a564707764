//! Sends requests to the REST API of a ScyllaDB node. By default a node offers this API only on
//! 127.0.0.1, so other machines often cannot reach it.

use super::route::Stream;
use bytes::Bytes;
use http_body_util::{BodyExt as _, Empty, Limited};
use hyper::{
    Method, Request,
    client::conn::http1::{self, SendRequest},
    header,
};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use std::{error::Error, time::Duration};
use tokio::{task::JoinHandle, time::timeout};

/// The maximum size of an answer. In a cluster of 1,000 nodes, the list of endpoints takes 4 MB.
const BODY_BYTES_MAX: usize = 16 << 20;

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
        let (sender, connection) = http1::handshake(TokioIo::new(stream))
            .await
            .map_err(|error| format!("the HTTP connection failed: {error}"))?;
        // If the connection fails, the next request returns an error.
        let task = tokio::spawn(async move { drop(connection.await) });
        Ok(Self { sender, task, limit })
    }

    /// Sends `GET path` and returns the JSON answer. An error says why there is none.
    pub async fn get(&mut self, path: &str) -> Result<Value, String> {
        let (status, body) = self.answer(Method::GET, path).await?;
        if status != 200 {
            return Err(format!("{path}: status {status}"));
        }
        serde_json::from_slice(&body).map_err(|_| format!("{path}: the answer is no JSON"))
    }

    /// Sends `POST path`. Returns `Ok(None)` if the server accepted the request, and
    /// `Ok(Some(reason))` if it refused. After an `Err` it is unknown whether the request has taken
    /// effect.
    pub async fn post(&mut self, path: &str) -> Result<Option<String>, String> {
        let (status, body) = self.answer(Method::POST, path).await?;
        let message = || {
            serde_json::from_slice::<Value>(&body).ok()?.get("message")?.as_str().map(str::to_owned)
        };
        Ok((status != 200).then(|| message().unwrap_or_else(|| format!("status {status}"))))
    }

    async fn answer(&mut self, method: Method, path: &str) -> Result<(u16, Bytes), String> {
        let limit = self.limit;
        match timeout(limit, self.exchange(method, path)).await {
            Ok(answer) => answer.map_err(|error| format!("{path}: the request failed: {error}")),
            Err(_) => Err(format!("{path}: no answer within {} s", limit.as_secs_f32())),
        }
    }

    async fn exchange(
        &mut self,
        method: Method,
        path: &str,
    ) -> Result<(u16, Bytes), Box<dyn Error + Send + Sync>> {
        self.sender.ready().await?;
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::HOST, "localhost")
            .body(Empty::new())?;
        let response = self.sender.send_request(request).await?;
        let status = response.status().as_u16();
        let body = Limited::new(response.into_body(), BODY_BYTES_MAX).collect().await?;
        Ok((status, body.to_bytes()))
    }
}
