//! The invariants of the simulated cluster, one in each file. An invariant can run its check at
//! three points: after a node's transaction is durable, after an operator's action has taken
//! effect, and at the end of the run.

mod act;
mod applied_once;
mod approved;
mod drained;
mod equal_rows;
mod everyone_seen;
mod gossip_changes;
mod journalled;
mod linear;
mod logs_agree;
mod needed;
mod never_back;
mod one_group;
mod one_leader;
mod one_restart;
mod one_way;
mod only_the_lost;
mod paused;
mod shown;
mod truthful;

pub use act::{Act, ClusterState};

use crate::{events::Events, log::Log, process::Pid};
use group0_core::{
    ids::{GroupId, HostId, Incarnation},
    node::Node,
    recovery::Record,
    schema::Rows,
    status::{PlanState, StoredPlan},
    store::{Persist, Point, Table, Write},
    upgrade::UpgradeState,
};
use group0_testkit::history::Operation;
use std::{collections::BTreeSet, time::Duration};

/// A schema change of a client, as the node handled it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    /// The upgrade state of the node before the change.
    pub upgrade_state: UpgradeState,
    /// Whether the node wrote rows of the schema itself, without group 0.
    pub wrote: bool,
}

/// A durable transaction of a node, and the state of the node after it.
#[derive(Clone, Debug)]
pub struct Turn {
    pub pid: Pid,
    /// The name of the node in the log.
    pub name: String,
    pub now: Duration,
    pub persist: Persist,
    /// The schema changes of clients that the node accepted.
    pub changes: Vec<Change>,
    pub host: HostId,
    pub upgrade_state: UpgradeState,
    /// The incarnation of the node's group.
    pub incarnation: Incarnation,
    /// The node's state as a member of group 0, if it is one.
    pub group: Option<Member>,
    /// Whether it has left the cluster.
    pub has_left: bool,
    /// The host that this one replaces.
    pub replaces: Option<HostId>,
}

/// The state of one member of group 0.
#[derive(Clone, Debug)]
pub struct Member {
    pub id: GroupId,
    pub term: u64,
    /// The member's vote in this term.
    pub vote: Option<HostId>,
    pub is_leader: bool,
    /// The index up to which the log is committed.
    pub commit: u64,
    /// The index up to which the log is applied.
    pub applied: u64,
    /// The hosts in the applied configuration. Empty if the transaction stores no [`Point`].
    pub hosts: BTreeSet<HostId>,
    /// The voters among these hosts. Empty if the transaction stores no [`Point`].
    pub voters: BTreeSet<HostId>,
}

impl Turn {
    /// The transaction that this node has just made durable.
    pub fn of(
        pid: Pid,
        name: &str,
        now: Duration,
        node: &Node,
        persist: Persist,
        changes: Vec<Change>,
    ) -> Self {
        let has_points = !persist.points.is_empty();
        let group = node.consensus().map(|(id, status)| Member {
            id,
            term: status.term,
            vote: status.vote,
            is_leader: status.is_leader,
            commit: status.commit,
            applied: status.applied,
            hosts: if has_points { status.configuration.members() } else { BTreeSet::new() },
            voters: if has_points { status.configuration.voters.clone() } else { BTreeSet::new() },
        });
        Self {
            pid,
            name: name.to_owned(),
            now,
            changes,
            host: node.host(),
            upgrade_state: node.upgrade_state(),
            incarnation: node.incarnation(),
            group,
            has_left: node.has_left(),
            replaces: None,
            persist,
        }
    }

    /// Whether the transaction contains this point.
    pub fn passes(&self, point: Point) -> bool {
        self.persist.points.contains(&point)
    }

    /// The recovery plan that the transaction stores, if any.
    pub fn plan(&self) -> Option<StoredPlan> {
        let record = |write: &Write| match write {
            Write::Put(Table::Local, _, text) => {
                std::str::from_utf8(text).ok()?.parse::<Record>().ok()
            }
            _ => None,
        };
        let writes = self.persist.writes.iter().rev().filter(|_| self.passes(Point::Plan));
        writes.filter_map(record).map(|record| record.stored).next()
    }

    /// Whether the node forgets its group because of a recovery plan. This is the point of no
    /// return of a recovery.
    pub fn resets(&self) -> bool {
        self.plan().is_some_and(|stored| stored.state == PlanState::Resetting)
    }

    /// Adds the transaction to the digest of the log.
    pub fn digest(&self, log: &mut Log) {
        log.number(self.pid as u64);
        log.number(u64::try_from(self.now.as_nanos()).unwrap_or_default());
        for write in &self.persist.writes {
            match write {
                Write::Put(_, key, value) | Write::DeleteRange(_, key, value) => {
                    log.bytes(key);
                    log.bytes(value);
                }
                Write::Delete(_, key) => log.bytes(key),
            }
        }
    }
}

/// The result of a check. An error describes the violation.
pub type Verdict = Result<(), String>;

/// One invariant.
pub trait Invariant: Send {
    /// A short name. It begins with the number in node/README.md, if the invariant has one.
    fn name(&self) -> &'static str;
    /// Checks a transaction that has become durable.
    fn on_turn(&mut self, _turn: &Turn, _events: &mut Events) -> Verdict {
        Ok(())
    }
    /// Checks an action of an operator that has taken effect.
    fn on_act(&mut self, _act: &Act, _cluster: &ClusterState<'_>, _events: &mut Events) -> Verdict {
        Ok(())
    }
    /// Records an operation of a client.
    fn on_operation(&mut self, _operation: &Operation, _events: &mut Events) {}
    /// Checks the state at the end of a run, when all nodes have completed the upgrade and no
    /// change is in progress. `schemas` contains the name and the schema rows of each node.
    fn at_end(&mut self, _schemas: &[(String, Rows)], _events: &mut Events) -> Verdict {
        Ok(())
    }
}

/// The invariants of one world.
pub struct Invariants(Vec<Box<dyn Invariant>>);

/// All invariants, for a world in which nothing has happened yet.
pub fn all() -> Invariants {
    Invariants(vec![
        Box::new(one_leader::OneLeader::default()),
        Box::new(logs_agree::LogsAgree::default()),
        Box::new(applied_once::AppliedOnce::default()),
        Box::new(linear::Linear::default()),
        Box::new(drained::Drained),
        Box::new(everyone_seen::EveryoneSeen::default()),
        Box::new(one_group::OneGroup::default()),
        Box::new(never_back::NeverBack::default()),
        Box::new(gossip_changes::GossipChanges::default()),
        Box::new(one_way::OneWay::default()),
        Box::new(equal_rows::EqualRows),
        Box::new(only_the_lost::OnlyTheLost::default()),
        Box::new(one_restart::OneRestart::default()),
        Box::new(needed::Needed),
        Box::new(journalled::Journalled::default()),
        Box::new(approved::Approved::default()),
        Box::new(shown::Shown::default()),
        Box::new(paused::Paused),
        Box::new(truthful::Truthful::default()),
    ])
}

impl Invariants {
    /// Checks a transaction. Returns the first invariant that it violates, and how.
    pub fn on_turn(
        &mut self,
        turn: &Turn,
        events: &mut Events,
    ) -> Result<(), (&'static str, String)> {
        self.0.iter_mut().try_for_each(|one| {
            one.on_turn(turn, events).map_err(|why| (one.name(), format!("{}: {why}", turn.name)))
        })
    }

    /// Checks an action of an operator in the same way.
    pub fn on_act(
        &mut self,
        act: &Act,
        cluster: &ClusterState<'_>,
        events: &mut Events,
    ) -> Result<(), (&'static str, String)> {
        self.0.iter_mut().try_for_each(|one| {
            one.on_act(act, cluster, events).map_err(|why| (one.name(), format!("{act}: {why}")))
        })
    }

    /// Records an operation of a client.
    pub fn on_operation(&mut self, operation: &Operation, events: &mut Events) {
        self.0.iter_mut().for_each(|one| one.on_operation(operation, events));
    }

    /// Checks the end of a run in the same way.
    pub fn at_end(
        &mut self,
        schemas: &[(String, Rows)],
        events: &mut Events,
    ) -> Result<(), (&'static str, String)> {
        self.0
            .iter_mut()
            .try_for_each(|one| one.at_end(schemas, events).map_err(|why| (one.name(), why)))
    }
}
