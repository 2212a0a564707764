//! Asks the process of a node whose CQL port is closed. Its REST API opens long before that port.

use crate::{
    client::{
        error::Error,
        rest::Connection,
        route::Route,
        scylla::ask::{Access, HOST_ID},
    },
    scylla::facts::{cluster::Probe, rows::kept, states::Mode},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The time for all requests together.
const PROBE_MAX: Duration = Duration::from_secs(3);

const MODE: &str = "/storage_service/operation_mode";
const TRANSPORT: &str = "/storage_service/native_transport";

/// A request that fails or hangs must not undo the first answer.
async fn optional(rest: &mut Connection, path: &str, deadline: Instant) -> Option<Value> {
    timeout_at(deadline, rest.read(path)).await.ok()?.ok()
}

impl Access {
    /// Returns `None` unless a process answers.
    pub(crate) async fn probe(&self, route: &Route) -> Option<Probe> {
        let deadline = Instant::now() + PROBE_MAX;
        let mut rest = timeout_at(deadline, self.open_rest(route)).await.ok()?.0.ok()?;

        let mode = match timeout_at(deadline, rest.read(MODE)).await.ok()? {
            Ok(mode) => kept(mode.as_str()?),
            // The routes appear one after the other. From 2026.1 on, maintenance mode lacks this one.
            Err(Error::Status { status: 404, .. }) => {
                let setting = optional(&mut rest, "/v2/config/maintenance_mode", deadline).await;
                if setting == Some(true.into()) { Mode::MAINTENANCE } else { "STARTING" }.into()
            }
            Err(_) => return None,
        };

        let uptime =
            optional(&mut rest, "/system/uptime_ms", deadline).await.and_then(|it| it.as_i64());
        let since = uptime.and_then(|millis| {
            Timestamp::now().checked_sub(SignedDuration::from_millis(millis)).ok()
        });
        let serves_cql = optional(&mut rest, TRANSPORT, deadline).await.and_then(|it| it.as_bool());
        let host =
            optional(&mut rest, HOST_ID, deadline).await.and_then(|id| id.as_str()?.parse().ok());

        Some(Probe::Runs {
            mode,
            since,
            serves_cql,
            host: host.filter(|host: &uuid::Uuid| !host.is_nil()),
        })
    }
}
