//! Replaces most polls of a healthy cluster by one small request.
//!
//! A change of the schema or the topology shows in the history of group 0, and a dead peer in the
//! list of gossip. Only a whole poll shows the rest, such as a new leader or a halted Raft server.

use crate::{
    client::scylla::{ask::Session, directory::DOWN},
    scylla::node::ScyllaNode,
};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::Instant;
use uuid::Uuid;

/// The longest time between two whole polls.
const REPEAT_FOR: Duration = Duration::from_mins(1);

const HISTORY: (&str, &str) = ("SELECT state_id FROM system.group0_history LIMIT 1", "state_id");
/// A node without group 0 has no history.
const SCHEMA: (&str, &str) = ("SELECT schema_version FROM system.local", "schema_version");

/// The last whole answer of a node that sees all its peers up.
pub(crate) struct LastAnswer {
    node: ScyllaNode,
    read_at: Instant,
    /// The two requests take turns.
    asks_gossip: bool,
}

impl LastAnswer {
    /// Returns `None` if the node has anything to report.
    pub fn of(node: &ScyllaNode) -> Option<Self> {
        let is_calm = node.facts.members.iter().all(|member| member.up)
            && node.facts.joiners.is_empty()
            && node.under_way.is_empty()
            && node.details.is_none();

        // Heartbeats are evidence only when they are new.
        is_calm.then(|| Self {
            node: ScyllaNode { heartbeats: None, ..node.clone() },
            read_at: Instant::now(),
            asks_gossip: false,
        })
    }

    /// Returns the answer again, unless the node shows a change, or a whole poll is due.
    pub async fn confirm(&mut self, session: &mut Session) -> Option<ScyllaNode> {
        if self.read_at.elapsed() >= REPEAT_FOR {
            return None;
        }

        self.asks_gossip = !self.asks_gossip && session.rest().is_ok();
        let holds = if self.asks_gossip {
            has_same_peers(session).await
        } else {
            self.has_same_metadata(session).await
        };

        holds.then(|| self.node.clone())
    }

    async fn has_same_metadata(&self, session: &mut Session) -> bool {
        let Some(vitals) = &self.node.samples.vitals else {
            return false;
        };

        if vitals.history.is_some() {
            return read_id(session, HISTORY).await == vitals.history;
        }

        let version = read_id(session, SCHEMA).await;
        version.is_some() && version == vitals.schema_version
    }
}

/// Gossip also lists hosts that have left.
async fn has_same_peers(session: &mut Session) -> bool {
    let known: BTreeSet<_> =
        session.gossip.iter().filter_map(|endpoint| endpoint.address_if(false)).collect();

    session.addresses(DOWN).await.is_some_and(|down| down.is_subset(&known))
}

async fn read_id(session: &mut Session, (statement, column): (&str, &str)) -> Option<Uuid> {
    let results = session.cql.select_all(&[statement]).await.rows(|_| 1);
    let row = results.first()?.as_ref().ok()?.first()?;

    row.get(column)?.as_str()?.parse().ok()
}
