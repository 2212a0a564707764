//! The requests around a roll: settings, logins, the schema and snapshots. Each may be repeated.

use super::repair::{Scope, escaped, until};
use crate::{
    client::{
        cql::{Cell, CqlFailure},
        route::Route,
        scylla::{
            ask::{Access, Session},
            sessions::Sessions,
        },
    },
    scylla::{facts::placement::AUTH, instance::InEffect},
    stored::{
        journal::{Failure, Preparation, snapshot_name},
        request::Risk,
    },
    text::cql_string,
};
use cassandra_protocol::consistency::Consistency;
use hyper::Method;
use k8s_openapi::jiff::Timestamp;
use serde::de::IgnoredAny;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// The least time for a change of the schema, for its spread, and for its description.
const SCHEMA_MAX: Duration = Duration::from_mins(2);
const ASK_EVERY: Duration = Duration::from_millis(200);
const ROLE_TABLES: [&str; 4] = ["roles", "role_permissions", "role_members", "role_attributes"];

fn failed(statement: &str) -> impl Fn(CqlFailure) -> Failure {
    move |why| Failure::Refused(format!("`{statement}` has failed: {why}"))
}

/// Adds to the failure of a request its name, and the consent that does without it.
fn named(request: &str, consent: &str, failure: Failure) -> Failure {
    let text = |why| format!("{request} has failed: {why}. Remove the cause, or {consent}");

    match failure {
        Failure::Refused(why) => Failure::Refused(text(why)),
        Failure::Unknown(why) => Failure::Unknown(text(why)),
        other => other,
    }
}

/// The name is never empty, which would mean every snapshot.
fn snapshot_path(tag: &str) -> String {
    format!("/storage_service/snapshots?tag={}", snapshot_name(tag))
}

impl Access {
    /// Takes the snapshot of a preparation, if it has one. `consent` says how the user does without it,
    /// if that is possible.
    pub(crate) async fn take_snapshot(
        &self,
        route: &Route,
        work: &Preparation,
        consent: Option<String>,
    ) -> Result<(), Failure> {
        if !work.snapshot {
            return Ok(());
        }

        let outcome = self.snapshot(route, &work.tag, &work.keyspaces).await;
        if outcome.is_ok() {
            for tag in &work.replaced_tags {
                // A snapshot that stays only takes space, and `health` lists it.
                if let Err(failure) = self.delete_snapshot(route, tag).await {
                    tracing::warn!(%route, tag, %failure, "an earlier snapshot stays");
                }
            }
        }
        let Some(consent) = consent else { return outcome };

        let next_step = format!("{consent} to continue without snapshots");
        outcome.map_err(|failure| named("the request for its snapshot", &next_step, failure))
    }

    /// Whether the node lists a snapshot with this tag. It needs no REST API.
    pub(crate) async fn has_snapshot(&self, route: &Route, tag: &str) -> Result<bool, Failure> {
        let names = self.texts::<1>(route, "SELECT snapshot_name FROM system.snapshots").await?;
        Ok(names.contains(&snapshot_name(tag)))
    }

    /// Awaits the delivery of the hints of a preparation. `accept` words the consent to a risk.
    pub(crate) async fn await_hints(
        &self,
        route: &Route,
        work: &Preparation,
        accept: impl Fn(Risk) -> String,
    ) -> Result<(), Failure> {
        let consent = format!("{}, and repair all data afterwards", accept(Risk::LostHints));
        let outcome = self.deliver_hints(route, &work.hinted).await;
        outcome.map_err(|failure| named("the request to deliver its hints", &consent, failure))
    }

    pub(crate) async fn patient_session(&self, route: &Route) -> Result<Session, Failure> {
        let access = Self { limit: self.limit.max(SCHEMA_MAX), ..self.clone() };
        access.open(route).await.map_err(|why| Failure::Refused(format!("{route}: {why}")))
    }

    /// Returns the keys of `scylla.yaml` that this node knows. It ignores any other with a mere warning.
    pub(crate) async fn setting_names(&self, route: &Route) -> Result<Vec<String>, Failure> {
        self.texts::<1>(route, "SELECT name FROM system.config").await
    }

    /// Returns the statements that create the schema, with the ids of its tables and without passwords.
    pub(crate) async fn schema(&self, route: &Route) -> Result<Vec<String>, Failure> {
        self.texts::<4>(route, "DESCRIBE SCHEMA WITH INTERNALS").await
    }

    /// Returns column number `N` of each row.
    async fn texts<const N: usize>(
        &self,
        route: &Route,
        statement: &str,
    ) -> Result<Vec<String>, Failure> {
        let mut all = Vec::new();
        let mut note = |row: [Cell<'_>; N]| all.extend(row[N - 1].text().map(str::to_owned));
        self.patient_session(route)
            .await?
            .cql
            .each_row(statement, &mut note)
            .await
            .map_err(failed(statement))?;
        Ok(all)
    }

    pub(crate) async fn change_schema(
        &self,
        route: &Route,
        statement: &str,
    ) -> Result<(), Failure> {
        self.patient_session(route).await?.cql.execute(statement).await.map_err(failed(statement))
    }

    /// Changes the replication of `system_auth`. A login fails on a new replica until that has the role.
    pub(crate) async fn raise_logins(&self, route: &Route, statement: &str) -> Result<(), Failure> {
        let mut session = self.patient_session(route).await?;
        // Another strategy may drop a replica, which must not have the only copy of a row.
        session.spread_roles().await;
        session.cql.execute(statement).await.map_err(failed(statement))?;
        session.spread_roles().await;
        Ok(())
    }

    /// Repairs this node's share of `system_auth`, once all nodes agree on its replicas. Needs no login.
    pub(crate) async fn repair_logins(&self, route: &Route) -> Result<(), Failure> {
        self.repair_logins_in(route, &Scope::PrimaryRanges).await
    }

    pub(crate) async fn repair_logins_in(
        &self,
        route: &Route,
        scope: &Scope<'_>,
    ) -> Result<(), Failure> {
        let (mut rest, began) = (self.loopback(route).await?, Instant::now());
        while rest.list("/storage_proxy/schema_versions", |_: IgnoredAny| ()).await?.len() > 1 {
            if began.elapsed() > SCHEMA_MAX {
                return Err(Failure::Refused("a node is down, or has another schema".into()));
            }
            sleep(ASK_EVERY).await;
        }
        self.repair(route, AUTH, scope).await
    }

    /// Waits until the node has sent all hints that it has now for these peers.
    async fn deliver_hints(&self, route: &Route, peers: &[IpAddr]) -> Result<(), Failure> {
        const SYNC_POINT: &str = "/hinted_handoff/sync_point";
        // The id has a position for each peer and shard, and must fit into a URL.
        for some in peers.chunks(4) {
            let hosts: Vec<_> = some.iter().map(ToString::to_string).collect();
            let id = self
                .loopback(route)
                .await?
                .text(Method::POST, &format!("{SYNC_POINT}?target_hosts={}", hosts.join(",")))
                .await?;
            let path = format!("{SYNC_POINT}?id={}", escaped(id.trim().trim_matches('"')));
            until(|| async {
                Ok((self.loopback(route).await?.read(&path).await? == "DONE").then_some(()))
            })
            .await?;
        }
        Ok(())
    }

    /// Lets the node close its ports, and write its tables to its disk.
    pub(crate) async fn drain(&self, route: &Route) -> Result<(), Failure> {
        Ok(self.loopback(route).await?.patient().order("/storage_service/drain").await?)
    }

    pub(crate) async fn delete_snapshot(&self, route: &Route, tag: &str) -> Result<(), Failure> {
        Ok(self.loopback(route).await?.patient().delete(&snapshot_path(tag)).await?)
    }

    /// Takes a snapshot of these keyspaces, or else of all. It replaces one with this tag, which a kill may have
    /// left half done. ScyllaDB refuses the whole request for one keyspace in object storage, so such a
    /// keyspace is left out.
    pub(crate) async fn snapshot(
        &self,
        route: &Route,
        tag: &str,
        keyspaces: &[String],
    ) -> Result<(), Failure> {
        let refusal = match self.request_snapshot(route, tag, keyspaces).await {
            Err(Failure::Refused(why)) if why.contains("Snapshotting non-local tables") => why,
            outcome => return outcome,
        };

        let remote = self.patient_session(route).await?.keyspaces_in_object_storage().await;
        let remote = remote.map_err(|why| Failure::Refused(format!("{refusal}; {why}")))?;
        let mut local = keyspaces.to_vec();
        if local.is_empty() {
            local =
                self.texts::<1>(route, "SELECT keyspace_name FROM system_schema.keyspaces").await?;
        }
        local.retain(|name| !remote.contains(name));

        if local.is_empty() {
            return Err(Failure::Refused(refusal));
        }
        tracing::warn!(%route, ?remote, "the snapshot lacks the keyspaces in object storage");
        self.request_snapshot(route, tag, &local).await
    }

    async fn request_snapshot(
        &self,
        route: &Route,
        tag: &str,
        keyspaces: &[String],
    ) -> Result<(), Failure> {
        let path = snapshot_path(tag);
        let mut rest = self.loopback(route).await?.patient();
        rest.delete(&path).await?;
        let only = if keyspaces.is_empty() { "" } else { "&kn=" };
        Ok(rest.order(&format!("{path}{only}{}", keyspaces.join(","))).await?)
    }
}

impl Sessions {
    /// Returns the values of these keys in the running server, or else of all.
    pub(crate) async fn in_effect(
        &self,
        access: &Access,
        route: &Route,
        keys: &BTreeSet<String>,
    ) -> Option<InEffect> {
        let (mut session, mut rows, mut started) =
            (self.take(access, route).await.ok()?, BTreeMap::new(), None);
        let names: Vec<_> = keys.iter().map(|it| cql_string(it)).collect();
        let only = if keys.is_empty() {
            String::new()
        } else {
            format!(" WHERE name IN ({})", names.join(", "))
        };
        let statement = format!("SELECT name, source, type, value FROM system.config{only}");
        let mut note = |row: [Cell<'_>; 4]| {
            let [name, rest @ ..] = row.map(|it| it.text().unwrap_or_default().to_owned());
            rows.insert(name, rest);
        };
        session.cql.each_row(&statement, &mut note).await.ok()?;
        let mut note = |[generation]: [Cell<'_>; 1]| started = generation.int();
        session.cql.each_row("SELECT gossip_generation FROM system.local", &mut note).await.ok()?;
        self.give_back(route, session);
        Some(InEffect { started: Timestamp::from_second(started?.into()).ok()?, rows })
    }
}

impl Session {
    /// A read of all replicas fills the empty ones much sooner than a repair. Not every cluster has each table.
    async fn spread_roles(&mut self) {
        for table in ROLE_TABLES {
            drop(
                self.cql
                    .execute_at(&format!("SELECT count(*) FROM {AUTH}.{table}"), Consistency::All)
                    .await,
            );
        }
    }
}
