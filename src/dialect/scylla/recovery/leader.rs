//! The steps of the procedure with the setting `recovery_leader`. Their order differs from
//! ScyllaDB's manual in three places, each because of what a real 2026.1 does:
//!
//! - The leader forgets its group and restarts before any other survivor forgets it. A survivor that
//!   starts without a group id before the leader finds the former group, and crashes.
//! - The setting is cleared before nodes are replaced, because a new node refuses to start with it.
//! - It is cleared through CQL, too, because a reload of the file ignores a key that is gone.

use super::{
    losses::{Location, can_remove},
    steps::{NodeRequest, Request, Step, StepKind, isolate},
    survivors::Survivor,
    writes::forget_membership,
};
use crate::dialect::scylla::readiness::{quorum::created, release::Behavior};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const SETTING: &str = "recovery_leader";
/// The tables in which a node keeps the log and the snapshots of each Raft group.
const LOG_TABLES: [&str; 3] = ["raft", "raft_snapshots", "raft_snapshot_config"];

/// Returns the survivor that must lead: the one with the highest commit index and the newest
/// history. `None` if no survivor has both, because a node is still applying its log.
pub(super) fn choose<'a>(survivors: &'a [Survivor<'a>]) -> Option<&'a Survivor<'a>> {
    let history = |node: &Survivor<'_>| node.details.history.and_then(created);
    let index = |node: &Survivor<'_>| node.details.committed.get(&node.facts.group?).copied();
    let is_named = |node: &Survivor<'_>| {
        survivors.iter().any(|other| other.facts.recovery_leader == Some(node.facts.host_id))
    };
    let best = survivors.iter().rev().max_by_key(|it| (index(it), history(it), is_named(it)))?;
    survivors.iter().all(|other| history(other) <= history(best)).then_some(best)
}

/// The hosts of a recovery.
pub(super) struct Hosts<'a> {
    pub survivors: &'a [Survivor<'a>],
    pub members: &'a BTreeMap<Uuid, Location>,
    /// The lost hosts, each with the name of its node.
    pub lost: Vec<(Uuid, String)>,
}

fn cql(node: &Survivor<'_>, statement: impl Into<String>) -> NodeRequest {
    NodeRequest::new(node.name, Request::Cql(vec![statement.into()]))
}

/// Returns the steps for the former group 0 `group`.
pub(super) fn steps(hosts: &Hosts<'_>, group: Uuid) -> Vec<Step> {
    let Some(leader) = choose(hosts.survivors) else { return Vec::new() };
    let others = || hosts.survivors.iter().filter(|node| node.name != leader.name);
    let all = || std::iter::once(leader).chain(others());
    let each =
        |request: Request| all().map(|it| NodeRequest::new(it.name, request.clone())).collect();
    let forget =
        |it: &Survivor<'_>| NodeRequest::new(it.name, Request::Cql(forget_membership(group)));
    let restart = |node: &Survivor<'_>| NodeRequest::new(node.name, Request::Restart);
    let own_group = "SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'";
    let version = "SELECT schema_version FROM system.local";
    let joined = Request::Cql(vec![own_group.into(), version.into()]);
    let report = |node: &Survivor<'_>| NodeRequest::new(node.name, joined.clone());
    let names: Vec<_> = hosts.lost.iter().map(|(_, name)| name.clone()).collect();
    let setting = format!("{SETTING}: {}", leader.facts.host_id);
    let unset = if leader.facts.has(Behavior::RecoveryLeaderIsUuid) {
        Uuid::nil().to_string()
    } else {
        String::new()
    };
    let clear = format!("UPDATE system.config SET value = '{unset}' WHERE name = '{SETTING}'");
    let delete = |table| format!("DELETE FROM system.{table} WHERE group_id = {group}");
    let before = [
        isolate(&names, false, hosts.survivors),
        confirm(leader, hosts.survivors, group),
        Step::new(
            StepKind::NameLeader,
            "Name the leader in scylla.yaml on every survivor",
            "This is harmless as long as a node has its group id. Save this plan now: it cannot be \
             printed again after the next step.",
            each(Request::AddSetting(setting)),
        ),
    ];
    let after = [
        Some(Step::new(
            StepKind::ForgetGroup,
            "Forget the former group 0 on the leader only",
            &format!(
                "From now on any start of the leader creates the new group 0, also one after a \
                 crash. Until that start, this statement on the leader undoes the step: UPDATE \
                 system.scylla_local SET value = '{group}' WHERE key = 'raft_group0_id' IF value = \
                 null;"
            ),
            vec![forget(leader)],
        )),
        Some(Step::new(
            StepKind::RestartLeader,
            "Restart the leader",
            &format!("The step is done when the leader shows a group id other than {group}."),
            vec![restart(leader), report(leader)],
        )),
        exclude(leader, hosts),
        Some(Step::new(
            StepKind::Rejoin,
            "Let each other survivor join, one after the other",
            "Each must then show the group id and the schema version of the leader. If the schema \
             versions differ for a minute, stop here and ask ScyllaDB's support.",
            others().flat_map(|node| [forget(node), restart(node), report(node)]).collect(),
        )),
        Some(Step::new(
            StepKind::ClearLeader,
            "Clear recovery_leader on every survivor",
            "While it is set, a lost node that returns is admitted, and a new node refuses to start.",
            all()
                .flat_map(|node| {
                    [
                        NodeRequest::new(node.name, Request::RemoveSetting(SETTING.into())),
                        cql(node, &clear),
                    ]
                })
                .collect(),
        )),
    ];
    let last = Step::new(
        StepKind::DeleteLog,
        "Delete the log of the former group 0 on every survivor",
        "",
        each(Request::Cql(LOG_TABLES.map(delete).into())),
    );
    let after = after.into_iter().flatten().chain(refill(leader, hosts)).chain([last]);
    let after = after.filter(|step| !step.orders.is_empty()).map(Step::irreversible);
    before.into_iter().chain(after).collect()
}

/// Returns the step that shows whether the leader is still the right one, and saves the evidence of
/// lost tablets.
fn confirm(leader: &Survivor<'_>, survivors: &[Survivor<'_>], group: Uuid) -> Step {
    let position = Request::Cql(vec![
        format!("SELECT commit_idx FROM system.raft WHERE group_id = {group} LIMIT 1"),
        "SELECT state_id FROM system.group0_history LIMIT 1".into(),
    ]);
    let mut orders: Vec<_> =
        survivors.iter().map(|it| NodeRequest::new(it.name, position.clone())).collect();
    let mut note = format!(
        "The leader is {}: it has the highest commit index and the newest history. If a value still \
         changes, wait, and print this plan again. With the wrong leader the schema splits.",
        leader.name
    );
    if leader.details.has_tablets {
        let tablets = "SELECT keyspace_name, table_name, last_token, replicas FROM system.tablets";
        orders.push(cql(leader, tablets));
        note += " Save the list of tablets. One whose replicas are all lost comes back empty, \
                 without a warning, and must be restored from a backup.";
    }
    Step::new(StepKind::ConfirmLeader, "Confirm the leader", &note, orders)
}

fn exclude(leader: &Survivor<'_>, hosts: &Hosts<'_>) -> Option<Step> {
    let ids: Vec<_> = hosts.lost.iter().map(|(host, _)| host.to_string()).collect();
    let request = Request::Post(format!("/storage_service/exclude_node?hosts={}", ids.join(",")));
    leader.facts.has(Behavior::ExcludeNode).then(|| {
        let note = "A lost node that starts then ends by itself.";
        Step::new(
            StepKind::ExcludeHosts,
            "Exclude the lost nodes",
            note,
            vec![NodeRequest::new(leader.name, request)],
        )
    })
}

/// Returns the steps that replace or remove each lost host, and repair the data.
fn refill(leader: &Survivor<'_>, hosts: &Hosts<'_>) -> [Step; 3] {
    let lost: BTreeSet<_> = hosts.lost.iter().map(|(host, _)| *host).collect();
    let (removed, replaced): (Vec<_>, Vec<_>) = hosts.lost.iter().partition(|(host, _)| {
        can_remove(
            *host,
            &leader.details.keyspaces,
            leader.details.has_tablets,
            hosts.members,
            &lost,
        )
    });
    // Without the exclusion, each operation must be told of the lost hosts that are still members.
    let mut left = if leader.facts.has(Behavior::ExcludeNode) { BTreeSet::new() } else { lost };
    let mut ignored = |host: &Uuid| {
        left.remove(host);
        left.iter().copied().collect::<Vec<_>>()
    };
    let replace = |(host, name): &(Uuid, String)| {
        NodeRequest::new(name, Request::Replace { host: *host, ignore: ignored(host) })
    };
    let replacements = replaced.into_iter().map(replace).collect();
    let remove = |(host, _): &(Uuid, String)| {
        NodeRequest::new(leader.name, Request::Remove { host: *host, ignore: ignored(host) })
    };
    let removals = removed.into_iter().map(remove).collect();
    let repair =
        |node: &Survivor<'_>, how: &str| NodeRequest::new(node.name, Request::Nodetool(how.into()));
    let has_tablets = leader.details.has_tablets;
    let tablets = has_tablets.then(|| repair(leader, "cluster repair"));
    let vnodes = hosts.survivors.iter().map(|node| repair(node, "repair -pr"));
    [
        Step::new(
            StepKind::ReplaceHosts,
            "Replace the lost nodes, one after the other",
            "A removal would leave fewer nodes or racks than a keyspace has replicas, and with \
             tablets it fails. A replacement is done when its node serves CQL. Do not stop the node \
             before that: it would never start again. To give up a whole data centre instead, lower \
             each keyspace's replicas there to 0, one at a time, and then remove its nodes.",
            replacements,
        ),
        Step::new(
            StepKind::RemoveHosts,
            "Remove the lost nodes that the cluster can do without",
            "A removal copies data and may take hours. If the connection breaks, send the request \
             again. If the answer is then 'host id … is not found', the removal is done. 'Node … \
             not found' means that a host in ignore_nodes is no member. New nodes can join after \
             the last removal.",
            removals,
        ),
        Step::new(
            StepKind::Repair,
            "Repair the data",
            if has_tablets {
                "`cluster repair` is run once, for the tables with tablets. `repair -pr` skips \
                 these, and is run on every node, also on the new ones."
            } else {
                "Run this on the new nodes, too."
            },
            tablets.into_iter().chain(vnodes).collect(),
        ),
    ]
}
