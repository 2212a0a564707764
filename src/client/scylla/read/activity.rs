//! Reads the operations of a cluster from one node.

use super::placement::{missing_is_empty, replicas};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        scylla::ask::Session,
    },
    scylla::facts::{
        cluster::{Activity, TabletKeyspace, TabletMove, TopologyRequest, Vitals, time_of},
        details::{Details, KEYSPACE_OPTIONS, KEYSPACES, RACK_LISTS},
        fact::Fact,
        node::{Answers, Row, Table},
        placement::INTERNAL,
        rows::{HOSTS_MAX, kept},
        states::{Standing, Work},
    },
    text::shortened,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};
use uuid::Uuid;

/// A request that has ended is kept for this time. The server keeps it for a month.
const RECENT: SignedDuration = SignedDuration::from_hours(24);

/// The most requests, and the most moving tablets, that are kept.
const KEPT_MAX: usize = 5 * HOSTS_MAX;

impl Session {
    /// Reads the operations, or notes in these vitals why they are unread.
    pub(crate) async fn activity(&mut self, vitals: &mut Vitals) -> Option<Activity> {
        let read = self.read_activity(vitals).await;
        if let Err(why) = &read {
            vitals.failure.get_or_insert(format!("its keyspaces and operations are unread: {why}"));
        }
        read.ok()
    }

    /// Reads the tablets only while these vitals show an operation, or a member may be down.
    async fn read_activity(&mut self, vitals: &Vitals) -> Result<Activity, CqlFailure> {
        let answers = self
            .answers(&[KEYSPACES, RACK_LISTS, KEYSPACE_OPTIONS])
            .await
            .map_err(|why| why.to_string());
        let answers = answers.map_err(CqlFailure::Foreign)?;
        let details = Details::read(&answers).map_err(CqlFailure::Foreign)?;
        let mut activity = Activity {
            strongly_consistent: details.strongly_consistent().cloned().collect(),
            keyspaces: details.keyspaces,
            ..Activity::default()
        };
        if !vitals.heard.is_empty() || !vitals.downtimes.is_empty() {
            activity.grace_periods = self
                .grace_periods()
                .await
                .map_or_else(|why| Fact::Unread { why: why.to_string() }, Fact::Known);
        }
        if vitals.topology_version.is_none() {
            return Ok(activity);
        }
        activity.tablet_keyspaces = self.tablet_keyspaces(&answers).await?;

        // A request that begins between the two readings must not look abandoned, so requests come first.
        let requests = self.requests().await?;
        let (mut hosts, mut referred) = (BTreeMap::new(), BTreeSet::new());
        let note = |[
            host,
            request,
            state,
            data_center,
            rack,
            replaced,
            tokens,
            running,
            queued,
            paused,
        ]: [Cell<'_>; 10]| {
            let Some(host) = host.uuid().filter(|_| hosts.len() < KEPT_MAX) else { return };
            let standing = Standing::read(&state.text().unwrap_or_default().to_uppercase());
            if hosts.is_empty() {
                referred.extend(
                    queued.items().chain(paused.items()).chain([running]).filter_map(Cell::uuid),
                );
            }
            hosts.insert(request.uuid().unwrap_or(host), host);
            referred.extend(request.uuid().filter(|_| standing != Standing::Gone));
            if standing != Standing::Gone && tokens.int() == Some(0) {
                activity.arbiters.insert(host);
            }
            if standing == Standing::Joining {
                let place = data_center.text().map(kept).zip(rack.text().map(kept));
                activity.joining.extend(place.map(|place| (host, place)));
                activity.replaced.extend(replaced.uuid());
            }
        };
        let columns = [
            "host_id",
            "request_id",
            "node_state",
            "datacenter",
            "rack",
            "replaced_id",
            "num_tokens",
            "global_topology_request_id",
            "global_requests",
            "paused_rf_change_requests",
        ];
        missing_is_empty(self.cql.scan("system.topology", columns, 5, note).await)?;
        for (id, mut request) in requests {
            // A later release may keep requests for the whole cluster in a further column.
            let is_known = Work::read(&request.kind) != Work::Other || vitals.transition.is_none();
            request.host = hosts.get(&id).copied();
            request.is_abandoned =
                request.ended.is_none() && is_known && !hosts.is_empty() && !referred.contains(&id);
            if request.ended.is_none() || request.host.is_some() || request.error.is_some() {
                activity.requests.push(request);
            }
        }
        activity.requests.sort_by_key(|request| Reverse(request.began));
        self.add_parameters(&mut activity).await?;

        let tablets =
            self.cql.select_all(&["SELECT table_id FROM system.tablets LIMIT 1"]).await.rows(|_| 1);
        for rows in tablets {
            missing_is_empty(rows.map(|it| activity.has_tablets = !it.is_empty()))?;
        }

        self.add_migration(&mut activity).await?;

        // A majority can go between the change of the tablets and that of the topology.
        let lacks_member = vitals.down.as_ref().is_none_or(|down| !down.is_empty());
        if vitals.transition.is_none() && lacks_member && activity.has_tablets {
            activity.moves = self.moves().await?;
        }
        if vitals.transition.is_some() {
            (activity.moves, activity.stepped) = (self.moves().await?, self.last_step().await);
        }
        Ok(activity)
    }

    /// Finds a migration from vnodes to tablets. Sends no request unless a keyspace could have one.
    async fn add_migration(&mut self, activity: &mut Activity) -> Result<(), CqlFailure> {
        const TABLES: &str = "SELECT DISTINCT table_id, keyspace_name FROM system.tablets";

        let has_vnodes = |name: &str| {
            activity.keyspaces.contains_key(name)
                && !activity.tablet_keyspaces.contains_key(name)
                && !INTERNAL.contains(&name)
        };
        if !activity.has_tablets || !activity.keyspaces.keys().any(|name| has_vnodes(name)) {
            return Ok(());
        }

        let mut note = |[_, keyspace]: [Cell<'_>; 2]| {
            activity.migrating.extend(keyspace.text().filter(|name| has_vnodes(name)).map(kept));
        };
        missing_is_empty(self.cql.each_row(TABLES, &mut note).await)?;
        if activity.migrating.is_empty() {
            return Ok(());
        }

        let note = |[host, intended, shards, current]: [Cell<'_>; 4]| {
            let Some(host) = host.uuid().filter(|_| activity.shards.len() < HOSTS_MAX) else {
                return;
            };
            activity.shards.extend(shards.int().map(|count| (host, count)));

            if !intended.is_null() && activity.marked_for_migration.len() < HOSTS_MAX {
                activity.marked_for_migration.insert(host);
                if intended.text() == current.text() {
                    activity.resharded.insert(host);
                }
            }
        };
        let columns = ["host_id", "intended_storage_mode", "shard_count", "current_storage_mode"];
        missing_is_empty(self.cql.scan("system.topology", columns, 2, note).await)
    }

    /// `answers` has the replication of all keyspaces.
    async fn tablet_keyspaces(
        &mut self,
        answers: &Answers,
    ) -> Result<BTreeMap<String, TabletKeyspace>, CqlFailure> {
        let names = self.keyspaces_with_tablets().await?.into_iter();
        let mut keyspaces: BTreeMap<_, _> =
            names.map(|name| (name, TabletKeyspace::default())).collect();
        if keyspaces.is_empty() {
            return Ok(keyspaces);
        }

        let note = |[name]: [Cell<'_>; 1]| {
            if let Some(keyspace) = name.text().and_then(|name| keyspaces.get_mut(name)) {
                keyspace.has_views = true;
            }
        };
        missing_is_empty(self.cql.scan("system_schema.views", ["keyspace_name"], 0, note).await)?;

        for row in answers.get(&Table::Keyspaces).into_iter().flatten() {
            let name = row.get("keyspace_name").and_then(Value::as_str);
            let Some(keyspace) = name.and_then(|name| keyspaces.get_mut(name)) else { continue };

            let places = row.get("replication").and_then(Value::as_object).into_iter().flatten();
            let unused = places.filter(|(_, count)| *count == "0");
            keyspace.unused_places = unused.map(|(place, _)| kept(place)).collect();
        }

        Ok(keyspaces)
    }

    /// Reads the requests that are open, or have ended lately.
    async fn requests(&mut self) -> Result<Vec<(Uuid, TopologyRequest)>, CqlFailure> {
        let (now, mut requests) = (Timestamp::now(), Vec::new());
        let note = |[id, done, ended, error, kind]: [Cell<'_>; 5]| {
            let Some((id, began)) = id.uuid().and_then(|id| Some((id, time_of(id)?))) else {
                return;
            };
            let ended = done.is_true().then(|| ended.time().unwrap_or(began));
            // Requests that have ended leave room for the open ones.
            let most = if ended.is_some() { KEPT_MAX / 2 } else { KEPT_MAX };
            if ended.is_none_or(|at| now.duration_since(at) < RECENT) && requests.len() < most {
                let kind = kept(kind.text().unwrap_or("topology_change"));
                let error = error.text().filter(|it| !it.is_empty()).map(|it| shortened(it, 300));
                requests.push((
                    id,
                    TopologyRequest { kind, began, ended, error, ..TopologyRequest::default() },
                ));
            }
        };
        let columns = ["id", "done", "end_time", "error", "request_type"];
        missing_is_empty(self.cql.scan("system.topology_requests", columns, 1, note).await)?;
        Ok(requests)
    }

    /// Returns the time of the last change that was no schema change, or else of the oldest that was read.
    async fn last_step(&mut self) -> Option<Timestamp> {
        let rows = self
            .cql
            .select("SELECT state_id, description FROM system.group0_history LIMIT 1000")
            .await
            .ok()?;
        let is_step = |row: &&Row| {
            !row.get("description")
                .and_then(Value::as_str)
                .is_some_and(|it| it.starts_with("CQL DDL"))
        };
        time_of(rows.iter().find(is_step).or(rows.last())?.get("state_id")?.as_str()?.parse().ok()?)
    }

    async fn moves(&mut self) -> Result<Vec<TabletMove>, CqlFailure> {
        /// The place of `request_time` in the type `tablet_task_info`.
        const REQUEST_TIME: usize = 2;
        let mut moves = Vec::new();
        let note = |[keyspace, table, last, stage, kind, old, new, session, task]: [Cell<'_>;
                        9]| {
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
                last_token: last.bigint(),
                kind,
            });
        };
        let columns = [
            "keyspace_name",
            "table_name",
            "last_token",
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
