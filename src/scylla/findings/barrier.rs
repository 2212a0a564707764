//! The finding about a barrier that waits. A barrier waits for all work that began under the former
//! topology. A repair of vnodes is such work, for as long as it runs.

use super::{
    Cluster, about,
    finding::{ExplainedFinding, Fix, Grade, Remedy},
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

const LIST_REPAIRS: Remedy = Remedy::Rest("GET", "/storage_service/active_repair/");

impl Cluster<'_> {
    pub(super) fn waiting_barrier(&self, operations: &[Operation]) -> Option<ExplainedFinding> {
        let since = self.last_step()?;
        // A barrier fails at once while a node restarts, and is repeated.
        let has_lasted = self.age(since) >= BARRIER_MAX.min(self.stuck_after)
            && self.stands_still()
            && self.in_state(State::Restarting).is_empty();
        let age = format!("the topology has not changed for {}", self.ago(since));
        let finding = match self.leaders_command() {
            Some(command) => {
                let hosts = awaited(command);
                let members = self.those(|it| hosts.contains(&it.host_id));
                let evidence = format!("{age}; the leader waits for {command}");
                if let Some(finding) = self.audit_barrier() {
                    return Some(finding.shown_by(evidence));
                }
                self.of_awaited(&members, has_lasted, operations)?.shown_by(evidence)
            }
            None => self.of_unnamed(&age)?,
        };
        Some(finding.graded(Grade::certain_if(has_lasted)))
    }

    pub(super) fn last_step(&self) -> Option<Timestamp> {
        self.cluster_facts
            .activity
            .as_ref()
            .and_then(|activity| activity.stepped)
            .or(self.now.changed())
    }

    pub(super) fn leaders_command(&self) -> Option<&String> {
        self.cluster_facts.vitals.values().filter_map(|vitals| vitals.command.as_ref()).max()
    }

    fn of_awaited(
        &self,
        members: &[&Member],
        has_lasted: bool,
        operations: &[Operation],
    ) -> Option<ExplainedFinding> {
        let repairs = |it: &Member| self.vitals(it).and_then(|it| it.repairs.known().copied());
        // A repair also works on the other replicas.
        let mut repairing = self.those(|it| repairs(it) == Some(true));
        let is_own = members.iter().any(|it| repairs(it) == Some(true));
        repairing.retain(|it| !is_own || members.iter().any(|own| own.host_id == it.host_id));
        let cause = match (is_own, repairing.is_empty()) {
            (true, _) => ", which runs a repair",
            (_, false) => ", while another node runs a repair",
            _ => "",
        };
        let message = format!(
            "The barrier of an operation waits for this node{cause}. Later operations wait, too."
        );
        let mut finding = about(members, Code::BarrierStuck, &message)?;
        if !repairing.is_empty() {
            let end = Remedy::Rest("POST", "/storage_service/force_terminate_repair");
            finding.operations.extend(repairing.iter().map(|it| (it.node.clone(), end.clone())));
            return Some(
                finding.remedy("Wait for the repair. Or end it, and run it again afterwards."),
            );
        } else if !has_lasted {
            return Some(
                finding.remedy("Wait. A long request or a repair can hold a barrier for minutes."),
            );
        }
        finding = finding.on_each(&Remedy::Log);
        if members.iter().any(|it| it.state != State::Up) {
            return Some(finding.remedy("Read its log. Do not stop a node that joins or leaves."));
        } else if members.iter().any(|it| repairs(it).is_none()) {
            let remedy = "A repair can be the cause, but the node's repairs were not read. List \
                          them, or add --ssh.";
            return Some(finding.remedy(remedy).on_each(&LIST_REPAIRS));
        }
        let cost = if operations.iter().any(|it| matches!(it.work(), Work::Join | Work::Replace)) {
            "That rolls the join back, and the new node must begin again with an empty disk."
        } else if operations.iter().any(|it| it.host.is_some()) {
            "That can roll the operation back: request it again afterwards."
        } else {
            "The operation then goes on."
        };
        let remedy = format!(
            "No repair runs. If its log shows no other long work, kill and start it. {cost}"
        );
        Some(finding.remedy(remedy).on_each(&Remedy::Kill).fixed_by(Fix::Interrupt))
    }

    /// Returns the finding for a cluster whose leader has not said what it waits for.
    fn of_unnamed(&self, age: &str) -> Option<ExplainedFinding> {
        let needs_barrier = has_barrier(self.now.transition.as_deref()?)
            || self.moves().iter().any(|it| has_barrier(&it.stage));
        let (version, fence) = self.now.topology_version.zip(self.now.fence_version)?;
        let message = "The barrier of an operation waits for a node. Only the REST API of the \
                       leader names it.";
        let remedy = "A repair on that node can be the cause. Add --ssh, or send this request on \
                      the machine of each voter: the leader names a host, and the others say none.";
        let ask = Remedy::Rest("GET", "/storage_service/raft_topology/cmd_rpc_status");
        let voters = self.those(|it| it.voter && it.leader != Some(false));
        (needs_barrier && version > fence && self.stands_still()).then(|| ExplainedFinding {
            operations: voters.iter().map(|it| (it.node.clone(), ask.clone())).collect(),
            ..ExplainedFinding::new(Code::BarrierStuck, message)
                .shown_by(format!("{age}; its version is {version}, and the fence {fence}"))
                .remedy(remedy)
        })
    }
}
