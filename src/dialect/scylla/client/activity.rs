//! Reads the operations of a cluster from one node.

use super::{
    ask::Session,
    cql::{Cell, CqlFailure},
    placement::{missing_is_empty, replicas},
};
use crate::{
    dialect::scylla::{
        health::survey::{Activity, TabletMove, TopologyRequest, Vitals, time_of},
        readiness::rows::{HOSTS_MAX, kept},
    },
    model::text::shortened,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{cmp::Reverse, collections::BTreeMap};

/// A request that has ended is kept for this time. The server keeps it for a month.
const RECENT: SignedDuration = SignedDuration::from_hours(24);

/// The most requests, and the most moving tablets, that are kept.
const KEPT_MAX: usize = 5 * HOSTS_MAX;

impl Session {
    /// Reads the operations. Reads the tablets only while these vitals show an operation.
    pub(super) async fn activity(&mut self, vitals: &Vitals) -> Result<Activity, CqlFailure> {
        let (mut activity, mut hosts) = (Activity::default(), BTreeMap::new());
        if vitals.topology_version.is_none() {
            return Ok(activity);
        }
        let columns = ["host_id", "request_id", "node_state", "datacenter", "rack"];
        let note = |[host, request, state, data_center, rack]: [Cell<'_>; 5]| {
            let Some(host) = host.uuid().filter(|_| hosts.len() < KEPT_MAX) else { return };
            hosts.insert(request.uuid().unwrap_or(host), host);
            if matches!(state.text(), Some("none" | "bootstrapping" | "replacing")) {
                let place = data_center.text().map(kept).zip(rack.text().map(kept));
                activity.joining.extend(place.map(|place| (host, place)));
            }
        };
        missing_is_empty(self.cql.scan("system.topology", columns, 0, note).await)?;
        let now = Timestamp::now();
        let note = |[id, done, ended, error, kind]: [Cell<'_>; 5]| {
            let Some((id, began)) = id.uuid().and_then(|id| Some((id, time_of(id)?))) else {
                return;
            };
            let ended = done.is_true().then(|| ended.time().unwrap_or(began));
            let (host, error) = (hosts.get(&id).copied(), error.text().filter(|it| !it.is_empty()));
            let matters =
                |at| now.duration_since(at) < RECENT && (host.is_some() || error.is_some());
            if ended.is_none_or(matters) && activity.requests.len() < KEPT_MAX {
                let kind = kept(kind.text().unwrap_or("topology_change"));
                let error = error.map(|error| shortened(error, 300));
                activity.requests.push(TopologyRequest { kind, host, began, ended, error });
            }
        };
        let columns = ["id", "done", "end_time", "error", "request_type"];
        missing_is_empty(self.cql.scan("system.topology_requests", columns, 1, note).await)?;
        activity.requests.sort_by_key(|request| Reverse(request.began));
        if vitals.transition.is_some() {
            activity.moves = self.moves().await?;
        }
        Ok(activity)
    }

    async fn moves(&mut self) -> Result<Vec<TabletMove>, CqlFailure> {
        /// The place of `request_time` in the type `tablet_task_info`.
        const REQUEST_TIME: usize = 2;
        let mut moves = Vec::new();
        let note = |[keyspace, table, stage, kind, old, new, session, task]: [Cell<'_>; 8]| {
            let Some(stage) = stage.text().filter(|_| moves.len() < KEPT_MAX) else { return };
            let (old, new) = (replicas(old), replicas(new));
            let name = |cell: Cell<'_>| kept(cell.text().unwrap_or("?"));
            let kind = name(kind);
            // A move between the shards of one node adds no host.
            let is_within = kind == "intranode_migration";
            let requested = task.fields().nth(REQUEST_TIME).and_then(Cell::time);
            moves.push(TabletMove {
                table: format!("{}.{}", name(keyspace), name(table)),
                stage: kept(stage),
                source: old.iter().find(|it| !new.contains(it) && !is_within).map(|it| it.0),
                target: new.iter().find(|it| !old.contains(it)).map(|it| it.0),
                began: requested.or_else(|| time_of(session.uuid()?)),
                kind,
            });
        };
        let columns = [
            "keyspace_name",
            "table_name",
            "stage",
            "transition",
            "replicas",
            "new_replicas",
            "session",
            "migration_task_info",
        ];
        missing_is_empty(self.cql.scan("system.tablets", columns, 1, note).await)?;
        moves.sort_by_key(|it| (it.began.is_none(), it.began));
        Ok(moves)
    }
}
