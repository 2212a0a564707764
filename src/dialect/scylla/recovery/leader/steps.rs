//! The steps of the procedure with `recovery_leader`. Their order differs from ScyllaDB's manual in
//! three places, each because of what a real 2026.1 does:
//!
//! - The leader forgets its group and restarts before any other survivor forgets it. A survivor that
//!   starts without a group id before the leader finds the former group, and crashes.
//! - The setting is cleared before nodes are replaced, because a new node refuses to start with it.
//! - It is cleared through CQL, too, because a reload of the file ignores a key that is gone.

use super::LeaderRecovery;
use crate::{
    dialect::scylla::{
        cluster::release::Behavior,
        recovery::{
            pods,
            steps::{NodeRequest, RecoveryStep, Request, StepKind, isolate},
            survivors::Survivor,
            writes::{LEADER_KEY, REPLACE_KEY},
        },
    },
    model::{
        journal::{LeaderPlan, Write},
        observe::GroupId,
        text::listed,
    },
};
use uuid::Uuid;

/// Says how the leader gets its former group 0 back.
pub(super) fn undo(former: Uuid) -> String {
    format!(
        "Until the leader starts again, this statement on it undoes the recovery: UPDATE \
         system.scylla_local SET value = '{former}' WHERE key = 'raft_group0_id' IF value = null;"
    )
}

impl LeaderRecovery<'_> {
    pub(super) fn steps(&self, led: &LeaderPlan) -> Vec<RecoveryStep> {
        let has_left = self.leader.facts.group != Some(self.former);
        let names: Vec<_> = led.fates.values().map(|fate| fate.node.clone()).collect();
        let setting = Request::AddSetting(format!("{LEADER_KEY}: {}", led.leader));
        let name = |node: &Survivor<'_>| {
            let is_seen = node.facts.recovery_leader == Some(led.leader.0) || self.has_joined(node);
            self.order(node.name, setting.clone(), is_seen, led)
        };
        let before = [
            isolate(&names, self.input.is_in_pods, has_left, self.survivors),
            self.confirm(has_left),
            RecoveryStep::new(
                StepKind::NameLeader,
                "Name the leader in scylla.yaml on every survivor",
                "This is harmless as long as a node has its group id.",
                self.all().map(name).collect(),
            ),
        ];
        let after = self.regroup(led).into_iter().chain(self.refill(led)).chain(self.finish(led));
        let after = after.filter(|step| !step.orders.is_empty()).map(RecoveryStep::irreversible);
        before.into_iter().chain(after).collect()
    }

    /// Returns the survivors, the leader first.
    fn all(&self) -> impl Iterator<Item = &Survivor<'_>> {
        let others = self.survivors.iter().filter(|node| node.name != self.leader.name);
        std::iter::once(self.leader).chain(others)
    }

    /// Creates a request. It is done if the nodes show that, or if the journal says so.
    fn order(&self, node: &str, request: Request, is_seen: bool, led: &LeaderPlan) -> NodeRequest {
        let task = request.task(GroupId(self.former), "", Some(led));
        let is_marked = task.and_then(|task| task.mark(node)).is_some_and(|mark| {
            self.input.begun.as_ref().is_some_and(|begun| begun.done.contains(&mark))
        });
        NodeRequest { done: is_seen || is_marked, ..NodeRequest::new(node, request) }
    }

    fn write(&self, node: &Survivor<'_>, write: Write, done: bool) -> NodeRequest {
        let statements = write.statements_for(node.facts, self.former);
        NodeRequest { done, ..NodeRequest::new(node.name, Request::Write { write, statements }) }
    }

    fn forget(&self, node: &Survivor<'_>) -> NodeRequest {
        self.write(node, Write::ForgetMembership, node.facts.group != Some(self.former))
    }

    /// A node with the id of the new group is not restarted again, even if the leader does not list
    /// it yet.
    fn restart(&self, node: &Survivor<'_>) -> NodeRequest {
        let done = node.facts.group.is_some_and(|group| group != self.former);
        NodeRequest { done, ..NodeRequest::new(node.name, Request::Restart) }
    }

    /// Returns the reading that shows whether a node has the group and the schema of the leader.
    fn compare(&self, node: &Survivor<'_>) -> NodeRequest {
        let statements = [
            "SELECT value FROM system.scylla_local WHERE key = 'raft_group0_id'",
            "SELECT schema_version FROM system.local",
        ];
        let done =
            self.has_joined(node) && node.facts.schema_version == self.leader.facts.schema_version;
        NodeRequest {
            done,
            ..NodeRequest::new(node.name, Request::Cql(statements.map(Into::into).into()))
        }
    }

    /// Returns the step that shows whether the leader is the right one.
    fn confirm(&self, has_left: bool) -> RecoveryStep {
        let position = Request::Cql(vec![
            format!("SELECT commit_idx FROM system.raft WHERE group_id = {} LIMIT 1", self.former),
            "SELECT state_id FROM system.group0_history LIMIT 1".into(),
        ]);
        let order = |node: &Survivor<'_>| NodeRequest {
            done: has_left || node.details.is_at_rest == Some(true),
            ..NodeRequest::new(node.name, position.clone())
        };
        let note = "The leader has the highest commit index and the newest history. Both must be \
                    at rest on every survivor: with the wrong leader the schema splits. If one \
                    keeps changing for minutes, restart that node.";
        RecoveryStep::new(
            StepKind::ConfirmLeader,
            "Confirm the leader",
            note,
            self.survivors.iter().map(order).collect(),
        )
    }

    /// Returns the steps that bring all survivors into a new group 0.
    fn regroup(&self, led: &LeaderPlan) -> [RecoveryStep; 5] {
        let (leader, former) = (self.leader, self.former);
        let members: Vec<_> =
            self.input.lost.intersection(&leader.facts.in_topology).copied().collect();
        let is_excluded = members.iter().all(|host| leader.facts.excluded.contains(host));
        let exclude = self.order(leader.name, Request::Exclude(members), is_excluded, led);
        let join = |node| [self.forget(node), self.restart(node), self.compare(node)];
        let split = self.all().filter(|node| self.has_joined(node) && !self.compare(node).done);
        let split: Vec<_> = split.map(|node| node.name).collect();
        let joined = if split.is_empty() {
            "Each must then show the group id and the schema version of the leader.".into()
        } else {
            format!(
                "The schema version of {} differs from the leader's. If that stays for a minute, \
                 the node had applied changes that the leader lacks, and no later change heals \
                 that. The recovery stops here. Change no schema, compare DESCRIBE SCHEMA on \
                 both, and ask ScyllaDB's support.",
                listed(&split)
            )
        };
        let clear = |node: &Survivor<'_>| {
            let is_clear = self.has_joined(node) && node.facts.recovery_leader.is_none();
            let remove =
                self.order(node.name, Request::RemoveSetting(LEADER_KEY.into()), is_clear, led);
            [remove, self.write(node, Write::ClearLeader, is_clear)]
        };
        [
            RecoveryStep::new(
                StepKind::ForgetGroup,
                "Forget the former group 0 on the leader only",
                &format!(
                    "From now on any start of the leader creates the new group 0, also one after \
                     a crash. {}",
                    undo(former)
                ),
                vec![self.forget(leader)],
            ),
            RecoveryStep::new(
                StepKind::RestartLeader,
                "Restart the leader",
                &format!(
                    "The step is done when the leader shows a group id other than {former}. {}",
                    undo(former)
                ),
                vec![self.restart(leader), self.compare(leader)],
            ),
            RecoveryStep::new(
                StepKind::ExcludeHosts,
                "Exclude the lost nodes",
                "A lost node that starts then ends by itself.",
                leader.facts.has(Behavior::ExcludeNode).then_some(exclude).into_iter().collect(),
            ),
            RecoveryStep::new(
                StepKind::Rejoin,
                "Let each other survivor join, one after the other",
                &joined,
                self.all().skip(1).flat_map(join).collect(),
            ),
            RecoveryStep::new(
                StepKind::ClearLeader,
                "Clear recovery_leader on every survivor",
                "While it is set, a lost node that returns is admitted, and a new node refuses to \
                 start.",
                self.all().flat_map(clear).collect(),
            ),
        ]
    }

    /// Whether a lost host has left the topology, and every tablet.
    fn is_gone(&self, host: Uuid) -> bool {
        let mut placements =
            self.survivors.iter().filter_map(|node| node.details.placement.as_ref());
        let is_unnamed = !self.leader.details.has_tablets || placements.any(|it| !it.names(host));
        !self.leader.facts.in_topology.contains(&host) && is_unnamed
    }

    /// Returns the steps that replace or remove each lost host, and repair the data.
    fn refill(&self, led: &LeaderPlan) -> [RecoveryStep; 3] {
        let (leader, silent) = (self.leader, self.silent());
        // Without the exclusion, each operation must be told of the lost hosts that are still members.
        let mut left = &self.input.lost & &leader.facts.in_topology;
        left.retain(|_| !leader.facts.has(Behavior::ExcludeNode));
        let (mut replacements, mut removals) = (Vec::new(), Vec::new());
        let mut last_pod = None;
        let mut fates: Vec<_> = led.fates.iter().collect();
        // Pods may start only in the order of their ordinals.
        fates.sort_by_key(|(_, fate)| (!fate.is_replaced, fate.node.len(), &fate.node));
        for (host, fate) in fates {
            let (host, is_gone) = (host.0, self.is_gone(host.0));
            left.remove(&host);
            let ignore = left.iter().copied().collect();
            if !fate.is_replaced {
                removals.push(self.order(
                    leader.name,
                    Request::Remove { host, ignore },
                    is_gone,
                    led,
                ));
                continue;
            }
            let has_begun = !leader.facts.in_topology.contains(&host);
            // Pods share their settings, so the key names one lost host after the other.
            let is_shared = self.input.is_in_pods && pods::is_pod(&fate.node);
            let set = Request::AddSetting(format!("{REPLACE_KEY}: {host}"));
            replacements.extend(is_shared.then(|| self.order(&fate.node, set, has_begun, led)));
            replacements.push(self.order(
                &fate.node,
                Request::Replace { host, ignore },
                has_begun,
                led,
            ));
            let named = Request::Cql(vec![
                "SELECT keyspace_name, table_name, replicas FROM system.tablets".into(),
            ]);
            replacements.push(self.order(leader.name, named, is_gone && silent.is_empty(), led));
            last_pod = is_shared.then_some(&fate.node).or(last_pod);
        }
        let unset = |node: &String| {
            self.order(node, Request::RemoveSetting(REPLACE_KEY.into()), false, led)
        };
        replacements.extend(last_pod.map(unset));
        let is_over =
            self.survivors.iter().all(|it| !it.details.committed.contains_key(&self.former));
        let repair = |node: &Survivor<'_>, tablets| {
            self.order(
                node.name,
                Request::Repair { tablets },
                is_over && !self.former.is_nil(),
                led,
            )
        };
        let tablets = leader.details.has_tablets.then(|| repair(leader, true));
        let with_tokens =
            self.all().filter(|it| !leader.details.without_tokens.contains(&it.facts.host_id));
        [
            RecoveryStep::new(
                StepKind::ReplaceHosts,
                "Replace the lost nodes, one after the other",
                &self.replacing(&silent),
                replacements,
            ),
            RecoveryStep::new(
                StepKind::RemoveHosts,
                "Remove the lost nodes that the cluster can do without",
                "Disk space is unchecked, because ScyllaDB reports it only with a majority. The \
                 other nodes of the rack get the data of each removed one: check their free \
                 space, or choose a replacement with --replace-host HOST_ID. A removal may take \
                 hours. If the connection breaks, send the request again. If the answer is then \
                 'host id … is not found', the removal is done. 'Node … not found' means that a \
                 host in ignore_nodes is no member. New nodes can join after the last removal.",
                removals,
            ),
            RecoveryStep::new(
                StepKind::Repair,
                "Repair the data",
                "`repair -pr` skips tablets, which `cluster repair` repairs once. Run it on the \
                 new nodes, too.",
                tablets.into_iter().chain(with_tokens.map(|node| repair(node, false))).collect(),
            ),
        ]
    }

    fn replacing(&self, silent: &[(Uuid, String)]) -> String {
        let mut note = "A replacement is done when its node serves CQL, and no tablet names the \
                        lost host. Do not stop the node before that: it would never start again."
            .to_owned();
        if let Some((host, address)) = silent.first().filter(|_| self.new_group().is_some()) {
            return note
                + &format!(
                    " {address} cannot be read from here, which is normal meanwhile. Only if its \
                     own log shows that it has ended during its replacement, wipe it, and start \
                     it with {REPLACE_KEY}: {host}"
                );
        }
        if self.input.is_in_pods {
            note += " A pod on a dead machine ends only when you delete its Node. Delete the \
                     pod's NetworkPolicy once its former claim is gone.";
        }
        if self.input.has_impatient_probes {
            note += " Its pod has a liveness or startup probe that may end it meanwhile: remove \
                     that probe first.";
        }
        let is_gone = |place: &Option<String>| {
            self.survivors.iter().all(|it| Some(&it.facts.data_center) != place.as_ref())
        };
        if self.new_group().is_none()
            && self.leader.facts.peers.iter().any(|it| is_gone(&it.data_center))
        {
            note += " To give up the lost data centre instead, stop before this step. Lower each \
                     keyspace's replicas there to 0, one at a time, and remove its nodes with \
                     nodetool removenode.";
        }
        note
    }

    fn finish(&self, led: &LeaderPlan) -> [RecoveryStep; 2] {
        let delete = |node: &Survivor<'_>| {
            self.write(node, Write::DeleteLog, !node.details.committed.contains_key(&self.former))
        };
        let is_whole = self.silent().is_empty() && self.all().all(|node| self.compare(node).done);
        let is_over = is_whole && self.input.lost.iter().all(|host| self.is_gone(*host));
        [
            RecoveryStep::new(
                StepKind::DeleteLog,
                "Delete the log of the former group 0 on every survivor",
                "",
                self.all().filter(|_| !self.former.is_nil()).map(delete).collect(),
            ),
            RecoveryStep::new(
                StepKind::Verify,
                "Verify the cluster",
                "Every node must be up. `group0-operator health` says more.",
                vec![self.order(
                    self.leader.name,
                    Request::Nodetool("status".into()),
                    is_over,
                    led,
                )],
            ),
        ]
    }
}
