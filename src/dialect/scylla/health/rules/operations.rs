//! Lists the operations that run, and finds those that cannot go on. An operation makes progress
//! when the version of the topology grows. The Raft log grows during retries, too.

use super::{Cluster, about};
use crate::{
    dialect::scylla::{
        health::{
            STUCK_AFTER,
            finding::{ExplainedFinding, Remedy},
            members::{Member, State},
            survey::{Activity, TabletMove, TopologyRequest},
        },
        readiness::{facts::Migration, release::Behavior},
    },
    model::{
        finding::{
            Code,
            Severity::{Note, Problem},
        },
        text::{counted, listed},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use std::collections::BTreeSet;
use uuid::Uuid;

/// A barrier waits for the requests that began before it, which time out within this time.
const BARRIER_MAX: SignedDuration = SignedDuration::from_secs(12);

/// The steps of a node operation that begin with a barrier.
const BARRIER_STEPS: [&str; 4] =
    ["write both read old", "write both read new", "left token ring", "rollback to normal"];

/// The stages of a tablet in which it waits for one host's work instead of a barrier.
const WORKING_STAGES: [&str; 6] =
    ["streaming", "rebuild_repair", "repair", "end_repair", "cleanup", "cleanup_target"];

/// The most failed requests that are shown.
const FAILURES_MAX: usize = 3;

/// An operation that runs or waits for its turn.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Operation {
    /// The server's word for a request, or `tablets`, or `move to Raft`.
    pub kind: String,
    pub host: Option<Uuid>,
    pub description: String,
    pub since: Option<Timestamp>,
}

impl Operation {
    pub fn is_of_tablets(&self) -> bool {
        self.kind == TABLETS
    }
}

const TABLETS: &str = "tablets";

impl Cluster<'_> {
    fn requests(&self) -> impl Iterator<Item = &TopologyRequest> {
        self.survey.activity.iter().flat_map(|activity| &activity.requests)
    }

    fn moves(&self) -> &[TabletMove] {
        self.survey.activity.as_ref().map_or(&[], |Activity { moves, .. }| moves)
    }

    pub(super) fn operations(&self) -> Vec<Operation> {
        let new = |kind: &str, host: Option<Uuid>, since| {
            let of = host.map(|host| format!(" of {}", self.name(host))).unwrap_or_default();
            Operation { kind: kind.into(), host, description: kind.replace('_', " ") + &of, since }
        };
        let open = self.requests().filter(|request| request.ended.is_none());
        let mut all: Vec<_> = open.map(|it| new(&it.kind, it.host, Some(it.began))).collect();
        // Before the topology is on Raft there are no requests. A request also ends before its node
        // has opened its CQL port.
        for (state, kind) in [(State::Joining, "join"), (State::Leaving, "leave")] {
            for Member { host_id, .. } in self.in_state(state) {
                if all.iter().all(|known| known.host != Some(*host_id)) {
                    let request = self.requests().find(|it| it.host == Some(*host_id));
                    let kind = request.map_or(kind, |request| &request.kind);
                    all.push(new(kind, Some(*host_id), request.map(|request| request.began)));
                }
            }
        }
        if let Some(oldest) = self.moves().first() {
            let count = counted(self.moves().len(), "tablet");
            let description = format!("{count}; the oldest is {}", self.describe(oldest));
            all.push(Operation { description, ..new(TABLETS, None, oldest.began) });
        }
        if let Some(step) = self.now.transition.as_ref().filter(|_| all.is_empty()) {
            let kind = if step.starts_with("tablet") { TABLETS } else { step };
            all.push(Operation { description: step.clone(), ..new(kind, None, None) });
        }
        if matches!(self.reference.stored_topology, Migration::Moving(_)) {
            all.push(new("move to Raft", None, self.now.changed()));
        }
        all
    }

    fn describe(&self, tablet: &TabletMove) -> String {
        let end = |word, host: Option<Uuid>| host.map(|it| format!(" {word} {}", self.name(it)));
        let ends = [end("from", tablet.source), end("to", tablet.target)];
        let ends: String = ends.into_iter().flatten().collect();
        format!("a {} of {}{ends}, in the stage {}", tablet.kind, tablet.table, tablet.stage)
    }

    /// Whether an operation runs, and has made no step between the samples.
    fn stands_still(&self) -> bool {
        let now = (self.now.topology_version, &self.now.transition);
        now.1.is_some()
            && self.before.is_some_and(|it| (it.topology_version, &it.transition) == now)
    }

    pub(super) fn of_operations(&self, operations: &[Operation]) -> Vec<ExplainedFinding> {
        let held_up = self.blocked(operations).or_else(|| self.stuck_barrier(operations));
        let tablets = || self.slow_tablet().or_else(|| self.moving_tablets());
        held_up.or_else(tablets).into_iter().chain(self.failures()).collect()
    }

    /// Returns a finding if an operation waits for a member that cannot answer its barrier.
    fn blocked(&self, operations: &[Operation]) -> Option<ExplainedFinding> {
        let is_subject = |it: &Member| operations.iter().any(|op| op.host == Some(it.host_id));
        let blockers = self.those(|it| {
            matches!(it.state, State::Down | State::Frozen | State::Halted | State::Behind)
                && !is_subject(it)
        });
        let waiting: Vec<_> = operations.iter().map(|it| it.description.as_str()).collect();
        let message = "An operation waits for this node, and all later ones wait behind it.";
        let finding = about(&blockers, Code::OperationBlocked, Problem, message);
        let mut finding = finding.filter(|_| self.stands_still())?.shown_by(listed(&waiting));
        // ScyllaDB excludes a host only after it has noticed its death.
        let dead = blockers.iter().filter(|it| it.state == State::Down);
        let dead: Vec<_> = dead.map(|member| member.host_id.to_string()).collect();
        let first_up = self.in_state(State::Up).into_iter().next();
        let can_exclude = self.reference.has(Behavior::ExcludeNode)
            && self.voters().is_some_and(|voters| voters.may_fail.is_some());
        if let Some(on) = first_up.filter(|_| can_exclude && !dead.is_empty()) {
            let exclude = Remedy::Nodetool(format!("excludenode {}", dead.join(" ")));
            finding.operations.push((on.node.clone(), exclude));
            finding.remedy = "It goes on when the node is back. Only if the node is permanently \
                              lost, exclude it: it can then never start again."
                .into();
        }
        Some(finding)
    }

    fn stuck_barrier(&self, operations: &[Operation]) -> Option<ExplainedFinding> {
        let survey = self.survey;
        let since = self.now.changed().filter(|at| self.age(*at) >= BARRIER_MAX)?;
        // A barrier fails at once while a node restarts, and is repeated.
        if !self.stands_still() || !self.in_state(State::Restarting).is_empty() {
            return None;
        }
        let cost = if operations.iter().any(|it| matches!(&*it.kind, "join" | "replace")) {
            "That rolls the join back: wipe the new node, and start it again."
        } else if operations.iter().any(|it| it.host.is_some()) {
            "That can roll the operation back: request it again afterwards."
        } else {
            "The operation then goes on."
        };
        let age = format!("the topology has not changed for {}", self.ago(since));
        let told = survey.vitals.iter().find_map(|(host, it)| Some((host, it.command.as_ref()?)));
        if let Some((leader, command)) = told {
            let before = survey.earlier.get(leader).and_then(|it| it.command.as_ref());
            let waits = self.those(|it| command.contains(&it.host_id.to_string()));
            let message = "The node is up, but does not answer the barrier of an operation. All \
                           later operations wait behind it.";
            let finding = about(&waits, Code::BarrierStuck, Problem, message);
            let finding =
                finding.filter(|_| command.starts_with("barrier") && before == Some(command))?;
            let finding = finding.shown_by(format!("{age}; the leader waits for {command}"));
            return Some(
                finding.remedy(format!("Kill and start the node. {cost}")).on_each(&Remedy::Kill),
            );
        }
        let step = self.now.transition.as_deref()?;
        let is_at_barrier = |it: &TabletMove| !WORKING_STAGES.contains(&it.stage.as_str());
        let needs_barrier = if step.starts_with("tablet") {
            self.moves().iter().any(is_at_barrier)
        } else {
            BARRIER_STEPS.contains(&step)
        };
        let (version, fence) = self.now.topology_version.zip(self.now.fence_version)?;
        let message = "An operation waits for a barrier that a node does not answer. No table names \
                       that node: only the REST API of the leader does.";
        let remedy = format!(
            "Send this request on the machine of each voter. The leader names a host, and the others \
             say none. Kill and start that host. {cost}"
        );
        let ask = Remedy::Rest("GET", "/storage_service/raft_topology/cmd_rpc_status");
        let voters = self.those(|it| it.voter && it.leader != Some(false));
        (needs_barrier && version > fence).then(|| ExplainedFinding {
            operations: voters.iter().map(|it| (it.node.clone(), ask.clone())).collect(),
            ..ExplainedFinding::new(Code::BarrierStuck, Problem, message)
                .shown_by(format!("{age}; its version is {version}, and the fence {fence}"))
                .remedy(remedy)
        })
    }

    /// Returns a finding about moves that stand still. A slow move looks the same as a stuck one, so
    /// only its age decides. A repair may take any time.
    fn slow_tablet(&self) -> Option<ExplainedFinding> {
        let age = |it: &TabletMove| it.began.map_or(SignedDuration::ZERO, |at| self.age(at));
        // Other tablets can keep the version growing while one never arrives.
        let stands = |it: &&TabletMove| {
            it.kind != "repair"
                && (self.stands_still() || age(it) >= self.stuck_after.max(STUCK_AFTER))
        };
        let mut standing: Vec<_> = self.moves().iter().filter(stands).collect();
        let oldest = *standing.first()?;
        let is_stuck = oldest.began.is_some() && age(oldest) >= self.stuck_after;
        standing.retain(|it| !is_stuck || age(it) >= self.stuck_after);
        let targets: BTreeSet<_> =
            standing.iter().filter_map(|it| it.target.or(it.source)).collect();
        let targets = self.those(|member| targets.contains(&member.host_id));
        let since = oldest.began.map(|at| format!(", began {} ago", self.ago(at)));
        let evidence = self.describe(oldest) + &since.unwrap_or_default();
        Some(if is_stuck {
            let message =
                "A tablet does not arrive at this node, and other operations wait for it.";
            let remedy = "Look for streaming errors in the node's log, and for a limit on the \
                          throughput. Otherwise kill and start the node: the move then begins again.";
            let finding = about(&targets, Code::TabletMoveSlow, Problem, message)?;
            finding.shown_by(evidence).remedy(remedy).on_each(&Remedy::Kill)
        } else {
            let message = "A tablet is on its way to this node, and has made no step between two \
                           samples. That is normal for a large tablet. It becomes a problem when it \
                           has taken too long (--stuck-after).";
            about(&targets, Code::TabletMoveSlow, Note, message)?.shown_by(evidence)
        })
    }

    fn moving_tablets(&self) -> Option<ExplainedFinding> {
        let message = "Tablets are moving, which is normal.";
        self.moves().first().map(|_| ExplainedFinding::new(Code::TabletsMoving, Note, message))
    }

    fn failures(&self) -> impl Iterator<Item = ExplainedFinding> {
        let finding = |request: &TopologyRequest| {
            let (error, ended) = request.error.as_ref().zip(request.ended)?;
            let message = format!(
                "An operation ({}) has failed, and is over. It blocks nothing.",
                request.kind.replace('_', " ")
            );
            let is_gone = request.host.is_some_and(|host| self.reference.removed.contains(&host));
            let remedy = if is_gone { "To try again, wipe the new node first." } else { "" };
            Some(ExplainedFinding {
                hosts: request.host.into_iter().collect(),
                nodes: request.host.iter().map(|host| self.name(*host)).collect(),
                ..ExplainedFinding::new(Code::OperationFailed, Note, message)
                    .shown_by(format!("{} ago: {error}", self.ago(ended)))
                    .remedy(remedy)
            })
        };
        self.requests().filter_map(finding).take(FAILURES_MAX)
    }
}
