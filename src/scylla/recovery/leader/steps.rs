//! The steps of the procedure with `recovery_leader`. Their order differs from ScyllaDB's manual in
//! three places, each because of what a real 2026.1 does:
//!
//! - The leader forgets its group and restarts before any other survivor forgets it. A survivor that
//!   starts without a group id before the leader finds the former group, and crashes.
//! - The setting is cleared before nodes are replaced, because a new node refuses to start with it.
//! - It is cleared through CQL, too, because a reload of the file ignores a key that is gone.
//!
//! Where a server gets its settings only in a start, each change of the key is followed by a restart, and
//! counts only when the server shows it.

use super::LeaderRecovery;
use crate::{
    observation::{GroupId, HostId},
    scylla::{
        cluster::interrupted_join::FINISH_JOIN,
        procedure::{
            request::{NodeRequest, Request},
            writes::LEADER_KEY,
        },
        recovery::{
            steps::{RecoveryStep, StepKind, isolate},
            survivors::Survivor,
        },
    },
    stored::journal::{LeaderPlan, Mark, Write},
    text::listed,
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
            let is_seen = node.facts.recovery_leader == Some(led.leader.0);
            let order = self.order(node.name, setting.clone(), is_seen, led);
            let in_file = self.file_has(node.name, LEADER_KEY, Some(&led.leader.to_string()));
            NodeRequest { done: self.has_joined(node) || in_file.unwrap_or(order.done), ..order }
        };
        let load = |node: &Survivor<'_>| NodeRequest {
            done: node.facts.recovery_leader == Some(led.leader.0)
                || node.facts.group != Some(self.former),
            ..NodeRequest::new(node.name, Request::Restart)
        };

        // A restart would give a pod the new release while it has its former group.
        let supervisor = self.situation.supervisor;
        let note = if supervisor.restarts_for_settings && self.new_release.is_none() {
            "This is harmless as long as a node has its group id. Each restarts now, so \
             that it has the key after a later crash, too."
        } else {
            "This is harmless as long as a node has its group id."
        };

        let mut before =
            vec![isolate(&names, supervisor, has_left, self.survivors), self.confirm(has_left)];
        before.extend(self.safeguard(has_left));
        before.push(RecoveryStep::new(
            StepKind::NameLeader,
            "Name the leader in scylla.yaml on every survivor",
            note,
            self.all()
                .map(name)
                .chain(
                    self.all()
                        .filter(|node| {
                            supervisor.restarts_for_settings && !self.gets_new_release(node)
                        })
                        .map(load),
                )
                .collect(),
        ));

        let after = self.regroup(led).into_iter().chain(self.audit_writes());
        let after = after.chain(self.refill(led)).chain(self.finish(led));
        let after = after.filter(|step| !step.orders.is_empty()).map(RecoveryStep::irreversible);
        before.into_iter().chain(after).collect()
    }

    /// Returns the survivors, the leader first.
    pub(super) fn all(&self) -> impl Iterator<Item = &Survivor<'_>> {
        let others = self.survivors.iter().filter(|node| node.name != self.leader.name);
        std::iter::once(self.leader).chain(others)
    }

    /// Creates a request. It is done if the nodes show that, or if the journal says so.
    pub(super) fn order(
        &self,
        node: &str,
        request: Request,
        is_seen: bool,
        led: &LeaderPlan,
    ) -> NodeRequest {
        let task = request.task(GroupId(self.former), "", Some(led));
        let mark = task.and_then(|task| Mark::of_task(node, &task));
        let is_marked = self.journal().zip(mark).is_some_and(|(begun, mark)| begun.has(&mark));

        NodeRequest { done: is_seen || is_marked, ..NodeRequest::new(node, request) }
    }

    /// Returns `None` if the node's configuration is not known. Only then may the journal stand in for it.
    pub(super) fn file_has(&self, node: &str, key: &str, value: Option<&str>) -> Option<bool> {
        Some(self.situation.configurations.get(node)?.has(key, value))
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

        let note = "The leader has the highest commit index and the newest history. Both must have \
                    stopped changing on every survivor: with the wrong leader the schema splits. \
                    If one keeps changing for minutes, restart that node.";
        RecoveryStep::new(
            StepKind::ConfirmLeader,
            "Confirm the leader",
            note,
            self.survivors.iter().map(order).collect(),
        )
    }

    /// Returns the step for the survivors that have crashed in their join. It has no order if none has.
    fn finish_joins(&self) -> RecoveryStep {
        let mut orders = Vec::new();
        for node in self.all().filter(|node| self.restart(node).done) {
            let host = HostId(node.facts.host_id);
            if node.facts.has_interrupted_join() {
                if !node.facts.has_caught_up(self.all().map(|other| other.facts)) {
                    return RecoveryStep::new(
                        StepKind::Rejoin,
                        &format!("Let {} catch up after its interrupted join", node.name),
                        "It must get the members of the new group 0, and the schema version of the \
                         leader. If that lasts, read its log, and check its network.",
                        vec![NodeRequest { done: false, ..self.compare(node) }],
                    );
                }
                orders.push(NodeRequest::new(node.name, Request::Cql(vec![FINISH_JOIN.into()])));
            } else if !self.journal().is_some_and(|begun| begun.owes_restart(host)) {
                continue;
            }

            let has_key = node.facts.recovery_leader.is_some();
            let restart = if has_key { Request::Restart } else { Request::RestartWithoutLeader };
            orders.push(NodeRequest::new(node.name, restart));
        }

        RecoveryStep::new(
            StepKind::AwaitSurvivors,
            "Finish the interrupted join",
            "A survivor has ended while it joined the new group 0. It refuses changes of the \
             schema and the topology until it has stored the final state, and has restarted.",
            orders,
        )
    }

    /// Returns the steps that bring all survivors into a new group 0.
    fn regroup(&self, led: &LeaderPlan) -> [RecoveryStep; 6] {
        let (leader, former) = (self.leader, self.former);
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
            let in_file = self
                .file_has(node.name, LEADER_KEY, None)
                .map(|is_absent| is_absent && self.has_joined(node));
            let remove = NodeRequest { done: in_file.unwrap_or(remove.done), ..remove };
            if self.situation.supervisor.restarts_for_settings {
                [
                    remove,
                    NodeRequest {
                        done: is_clear,
                        ..NodeRequest::new(node.name, Request::RestartWithoutLeader)
                    },
                ]
            } else {
                [remove, self.write(node, Write::ClearLeader, is_clear)]
            }
        };

        let after_crash = if self.gets_new_release(leader) {
            "After a crash, its former release serves rows, and the recovery continues."
        } else {
            "From now on any start of the leader creates the new group 0, also one after a crash."
        };

        [
            RecoveryStep::new(
                StepKind::ForgetGroup,
                "Forget the former group 0 on the leader only",
                &format!("{after_crash} {}", undo(former)),
                vec![self.forget(leader)],
            ),
            RecoveryStep::new(
                StepKind::RestartLeader,
                &format!("Restart the leader{}", self.with_release([leader].into_iter())),
                &format!(
                    "The step is done when the leader shows a group id other than {former}. {}",
                    undo(former)
                ),
                vec![self.restart(leader), self.compare(leader)],
            ),
            self.finish_joins(),
            self.exclusion(led),
            RecoveryStep::new(
                StepKind::Rejoin,
                &format!(
                    "Let each other survivor join{}, one after the other",
                    self.with_release(self.all().skip(1))
                ),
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

    /// The step has no order if the cluster cannot exclude a host.
    pub(super) fn exclusion(&self, led: &LeaderPlan) -> RecoveryStep {
        let members = Vec::from_iter(self.lost_members());
        let is_excluded = members.iter().all(|host| self.leader.facts.excluded.contains(host));
        let exclude = self.order(self.leader.name, Request::Exclude(members), is_excluded, led);

        RecoveryStep::new(
            StepKind::ExcludeHosts,
            "Exclude the lost nodes",
            "A lost node that starts then ends by itself.",
            self.can_exclude().then_some(exclude).into_iter().collect(),
        )
    }

    fn finish(&self, led: &LeaderPlan) -> [RecoveryStep; 2] {
        let delete = |node: &Survivor<'_>| {
            self.write(node, Write::DeleteLog, !node.details.committed.contains_key(&self.former))
        };

        [
            RecoveryStep::new(
                StepKind::DeleteLog,
                "Delete the log of the former group 0 on every survivor",
                "",
                self.all().filter(|_| !self.former.is_nil()).map(delete).collect(),
            ),
            self.verification(led),
        ]
    }

    pub(super) fn verification(&self, led: &LeaderPlan) -> RecoveryStep {
        let is_whole =
            self.unresponsive().is_empty() && self.all().all(|node| self.compare(node).done);
        let is_over = is_whole && self.situation.lost.iter().all(|host| self.is_gone(*host));

        RecoveryStep::new(
            StepKind::Verify,
            "Verify the cluster",
            "Every node must be up. `group0-operator health` says more.",
            vec![self.order(self.leader.name, Request::Nodetool("status".into()), is_over, led)],
        )
    }
}
