//! The finding about a barrier that waits. A barrier waits for all work that began under the former
//! topology. A repair of vnodes is such work, for as long as it runs.

use super::{
    Cluster,
    finding::{Finding, Fix, Grade, NodeTask},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{
            members::{Member, State},
            operations::Operation,
        },
        facts::states::{Work, awaited, has_barrier},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// ScyllaDB itself first warns of a barrier after this time.
const BARRIER_MAX: SignedDuration = SignedDuration::from_mins(5);

const LIST_REPAIRS: NodeTask = NodeTask::Rest("GET", "/storage_service/active_repair/");
const END_REPAIRS: NodeTask = NodeTask::Rest("POST", "/storage_service/force_terminate_repair");
const SHOW_COMMAND: NodeTask =
    NodeTask::Rest("GET", "/storage_service/raft_topology/cmd_rpc_status");

impl Cluster<'_> {
    pub(super) fn waiting_barrier(&self, operations: &[Operation]) -> Option<Finding> {
        let since = self.last_step()?;
        let age = format!("the topology has not changed for {}", self.ago(since));

        // A barrier fails at once while a node restarts, and is repeated.
        let has_lasted = self.age(since) >= BARRIER_MAX.min(self.stuck_after)
            && self.stands_still()
            && self.in_state(State::Restarting).is_empty();
        let grade = Grade::certain_if(has_lasted);

        let Some(command) = self.leaders_command() else {
            return Some(self.barrier_of_unknown_host(&age)?.graded(grade));
        };
        let evidence = format!("{age}; the leader waits for {command}");
        if let Some(finding) = self.audit_barrier() {
            return Some(finding.shown_by(evidence));
        }

        let hosts = awaited(command);
        let awaited = self.those(|member| hosts.contains(&member.host_id));
        let finding = self.barrier_of(&awaited, has_lasted, operations)?;
        Some(finding.shown_by(evidence).graded(grade))
    }

    pub(super) fn last_step(&self) -> Option<Timestamp> {
        let stepped = self.cluster_facts.activity.as_ref().and_then(|activity| activity.stepped);
        stepped.or(self.now.changed())
    }

    pub(super) fn leaders_command(&self) -> Option<&String> {
        self.cluster_facts.vitals.values().filter_map(|vitals| vitals.command.as_ref()).max()
    }

    fn barrier_of(
        &self,
        awaited: &[&Member],
        has_lasted: bool,
        operations: &[Operation],
    ) -> Option<Finding> {
        let runs_repair = |member: &Member| self.runs_repair(member) == Some(true);
        let mut repairing: Vec<_> =
            awaited.iter().copied().filter(|member| runs_repair(member)).collect();
        let mut cause = ", which runs a repair";
        if repairing.is_empty() {
            // A repair also works on the other replicas.
            repairing = self.those(runs_repair);
            cause = if repairing.is_empty() { "" } else { ", while another node runs a repair" };
        }

        let message = format!(
            "The barrier of an operation waits for this node{cause}. Later operations wait, too."
        );
        let finding = Finding::of_members(Code::BarrierStuck, awaited, message)?;
        if !repairing.is_empty() {
            let remedy = "Wait for the repair. Or end it, and run it again afterwards.";
            return Some(finding.remedy(remedy).on(&repairing, &END_REPAIRS));
        }
        if !has_lasted {
            let remedy = "Wait. A long request or a repair can hold a barrier for minutes.";
            return Some(finding.wait(remedy));
        }

        let finding = finding.on_each(&NodeTask::Log);
        if awaited.iter().any(|member| member.state != State::Up) {
            return Some(finding.look("Read its log. Do not stop a node that joins or leaves."));
        }
        if awaited.iter().any(|member| self.runs_repair(member).is_none()) {
            let remedy = "A repair can be the cause, but the node's repairs were not read. List \
                          them, or add --ssh.";
            return Some(finding.look(remedy).on_each(&LIST_REPAIRS));
        }

        let remedy = format!(
            "No repair is running. If its log shows no other long work, kill and start it. {}",
            cost_of_kill(operations)
        );
        Some(finding.remedy(remedy).on_each(&NodeTask::Kill).fixed_by(Fix::Interrupt))
    }

    /// Returns the finding for a cluster whose leader has not said what it waits for.
    fn barrier_of_unknown_host(&self, age: &str) -> Option<Finding> {
        let needs_barrier = has_barrier(self.now.transition.as_deref()?)
            || self.moves().iter().any(|tablet| has_barrier(&tablet.stage));
        let version = self.now.topology_version?;
        let fence = self.now.fence_version?;
        if !needs_barrier || version <= fence || !self.stands_still() {
            return None;
        }

        let message = "The barrier of an operation waits for a node. Only the REST API of the \
                       leader names it.";
        let evidence = format!("{age}; its version is {version}, and the fence {fence}");
        let remedy = "A repair on that node can be the cause. Add --ssh, or send this request on \
                      each voter: the leader names a host, and the others say none.";
        let possible_leaders = self.those(|member| member.voter && member.leader != Some(false));

        let finding = Finding::new(Code::BarrierStuck, message).shown_by(evidence);
        Some(finding.look(remedy).on(&possible_leaders, &SHOW_COMMAND))
    }
}

fn cost_of_kill(operations: &[Operation]) -> &'static str {
    if operations.iter().any(|operation| matches!(operation.work(), Work::Join | Work::Replace)) {
        "That rolls the join back, and the new node must begin again with an empty disk."
    } else if operations.iter().any(|operation| operation.host.is_some()) {
        "That can roll the operation back: request it again afterwards."
    } else {
        "The operation then continues."
    }
}
