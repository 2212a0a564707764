//! Reads the facts of a node that change from second to second.

use super::login_audit;
use crate::{
    client::{
        error::Error,
        scylla::{
            ask::Session,
            gossip::Endpoint,
            topology::{ACTIVE_REPAIRS, JOINING, LEAVING},
        },
    },
    scylla::facts::{
        answer::Api,
        cluster::{Barrier, Vitals},
        node::{Facts, Row, Table},
        options::RunningOptions,
        rows::kept,
    },
    text::{cql_string, shortened},
};
use k8s_openapi::jiff::Timestamp;
use serde::de::IgnoredAny;
use serde_json::Value;
use std::{collections::BTreeSet, net::IpAddr, sync::LazyLock, time::Duration};
use tokio::time::timeout;
use uuid::Uuid;

const STATEMENTS: [&str; 4] = [
    "SELECT state_id FROM system.group0_history LIMIT 1",
    "SELECT version, fence_version, transition_state FROM system.topology LIMIT 1",
    "SELECT gossip_generation FROM system.local",
    // A schema that was read before the history could be older than it.
    "SELECT schema_version FROM system.local",
];

static OPTIONS: LazyLock<String> = LazyLock::new(|| {
    let names: BTreeSet<_> = RunningOptions::names().chain(login_audit::KEYS).collect();
    let names = names.into_iter().map(cql_string).collect::<Vec<_>>().join(", ");
    format!("SELECT name, source, value FROM system.config WHERE name IN ({names})")
});

/// A read barrier changes nothing. A halted node refuses it at once, so a short limit is enough.
const READ_BARRIER: &str = "/raft/read_barrier?timeout=1";

/// The limit for releases that ignore the one in the request.
const READ_BARRIER_MAX: Duration = Duration::from_secs(2);

const COMMAND: &str = "/storage_service/raft_topology/cmd_rpc_status";

fn running_options(rows: &[Row]) -> RunningOptions {
    let mut options = RunningOptions::default();
    for row in rows {
        let text = |column| row.get(column).and_then(Value::as_str).unwrap_or_default();
        options.add(text("name"), text("source"), text("value"));
    }

    options
}

impl Session {
    /// Reads the vitals of the node that has just reported these facts.
    pub(crate) async fn vitals(&mut self, facts: &Facts, api: &Api, with_barrier: bool) -> Vitals {
        let statements: Vec<_> = STATEMENTS.into_iter().chain([OPTIONS.as_str()]).collect();
        let most = |number| if number < STATEMENTS.len() { 1 } else { usize::MAX };
        let mut rows = self.cql.select_all(&statements).await.rows(most);
        let config = rows.pop().and_then(Result::ok);

        let cell = |number: usize, column: &str| -> Option<&Value> {
            rows.get(number)?.as_ref().ok()?.first()?.get(column)
        };
        let id = |number, column| cell(number, column)?.as_str()?.parse::<Uuid>().ok();
        let failure = rows.iter().find_map(|it| it.as_ref().err().filter(|it| !it.is_missing()));
        let down = facts.members.iter().filter(|member| !member.up).filter_map(|it| it.host_id);
        let joiners = facts.joiners.iter().filter(|it| it.up).filter_map(|it| it.host_id);
        let started = cell(2, "gossip_generation").and_then(Value::as_i64);
        let mut vitals = Vitals {
            started: started.and_then(|second| Timestamp::from_second(second).ok()),
            group: facts.group,
            commit_index: facts.commit_index.or(self.commit_index),
            history: id(0, "state_id"),
            failure: failure.map(|why| format!("{} cannot be read: {why}", Table::History)),
            schema_version: id(3, "schema_version").or(facts.schema_version),
            topology_version: cell(1, "version").and_then(Value::as_i64),
            fence_version: cell(1, "fence_version").and_then(Value::as_i64),
            transition: cell(1, "transition_state").and_then(Value::as_str).map(kept),
            leader: api.leader,
            features: self.features,
            optional_features: self.optional_features.clone(),
            uncommon_features: self.uncommon_features.clone(),
            former_addresses: self.former_addresses.clone(),
            options: config.as_deref().map(running_options),
            login_audit: config.as_deref().and_then(|rows| login_audit::of_node(facts, rows)),
            down: (!facts.lacks_gossip).then(|| down.collect()),
            joiners: joiners.chain(facts.has_unnamed_joiner.then(Uuid::nil)).collect(),
            ..Vitals::default()
        };
        if vitals.down.as_ref().is_some_and(|it| !it.is_empty()) && self.gossip.is_empty() {
            drop(self.read_gossip().await);
        }
        vitals.stopped = self.gossip.iter().filter_map(Endpoint::stopped).collect();
        vitals.heard = self.gossip.iter().filter_map(Endpoint::missed).collect();
        // On Raft, these two lists can raise an internal error.
        if facts.is_on_gossip() && !facts.is_group0_node() {
            vitals.changing = self.changing().await.into();
        }
        if let Some(rest) = self.rest().ok().filter(|_| !facts.is_group0_node()) {
            vitals.repairs =
                rest.list(ACTIVE_REPAIRS, |_: IgnoredAny| ()).await.map(|it| !it.is_empty()).into();
        }
        if api.leader == Some(facts.host_id) && vitals.transition.is_some() {
            vitals.command = self.command().await;
        }
        // Only a node that runs group 0 is asked for its leader. Any other would raise an internal
        // error at a barrier, too.
        if with_barrier && api.leader.is_some() {
            vitals.barrier = self.read_barrier().await.into();
        }
        vitals
    }

    /// Reads a list of addresses from the REST API.
    pub(crate) async fn addresses(&mut self, path: &str) -> Option<BTreeSet<IpAddr>> {
        self.rest().ok()?.addresses(path).await.ok()
    }

    async fn changing(&mut self) -> Result<[BTreeSet<IpAddr>; 2], Error> {
        let rest = self.rest()?;
        Ok([rest.addresses(JOINING).await?, rest.addresses(LEAVING).await?])
    }

    async fn command(&mut self) -> Option<String> {
        let answer = self.rest().ok()?.read(COMMAND).await.ok()?;
        answer.as_str().map(|text| if text == "none" { String::new() } else { text.to_owned() })
    }

    async fn read_barrier(&mut self) -> Result<Barrier, Error> {
        let Ok(answer) = timeout(READ_BARRIER_MAX, self.rest()?.order(READ_BARRIER)).await else {
            let why = format!("no answer within {} s", READ_BARRIER_MAX.as_secs());
            let error = Error::Broken { path: READ_BARRIER.into(), why };
            self.give_up_rest(error.clone());
            return Err(error);
        };
        match answer {
            Ok(()) => Ok(Barrier::Passed),
            // A node that shuts down stops its Raft server, too, but without a background error.
            Err(Error::Status { message: Some(text), .. })
                if text.contains("stopped_error") && text.contains("background error") =>
            {
                Ok(Barrier::Stopped(shortened(&text, 400)))
            }
            Err(Error::Status { message: Some(text), .. }) if text.contains("no raft quorum") => {
                Ok(Barrier::NoQuorum)
            }
            Err(why) => Err(why),
        }
    }
}
