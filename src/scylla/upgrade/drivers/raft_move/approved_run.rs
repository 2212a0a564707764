//! The approval policy of a move: `spec.approvedRunID` approves each of its writes.

use crate::{
    plan::{
        blocker::{Approval, Blocker},
        finding::Code,
    },
    scylla::{
        cluster::view::View,
        facts::gossip_key::GossipKey,
        observation::answers::with_returned_gossip_key,
        upgrade::{
            checks::preconditions,
            context::{
                ActiveRoll, Context,
                approval::{ApprovalPolicy, Subject},
            },
            drivers::{jobs, object},
            reason::{pod::SetupReason, wait::Wait},
            roll::{Batch, Effect},
        },
    },
    stored::{
        journal::{Job, Turn},
        request::Goal,
    },
};

pub(crate) struct ApprovedRun;

/// Whether the spec asks for the schema's move, on a release that has no other.
pub(crate) fn only_moves_schema(context: Context<'_>) -> bool {
    let is_wanted =
        context.request.access.can_restart && context.facts().any(|facts| facts.disables_raft);
    context.gossip_key() == GossipKey::Schema && (is_wanted || context.run.roll.is_some())
}

impl ApprovalPolicy for ApprovedRun {
    fn approve(&self, context: Context<'_>, subject: Subject) -> Result<(), Wait> {
        let of_roll = |run_id| match context.gossip_key() {
            GossipKey::Schema => Approval::Schema { run_id },
            GossipKey::Topology => Approval::Roll { run_id },
        };

        match subject {
            Subject::GossipKey => {
                if !context.request.access.can_restart || context.input.request.is_cancelled {
                    return Err(correction_by_hand(context));
                }
                object::require_approval(context, of_roll)
            }
            Subject::Restart | Subject::LastNode(_) => {
                object::require_approval(context, of_roll)?;
                object::require_window(context)?;
                preconditions::prove_life(context)
            }
            Subject::TopologyMove => {
                object::require_approval(context, |run_id| Approval::Topology { run_id })?;
                object::require_window(context)
            }
            Subject::SchemaVersion => {
                object::require_approval(context, |run_id| Approval::Run { run_id })
            }
        }
    }

    /// Nothing but the key that the roll removes may prevent the move.
    fn preconditions(&self, context: Context<'_>) -> Result<(), Wait> {
        let fixed =
            if only_moves_schema(context) { Code::SchemaNotOnRaft } else { Code::GossipForced };

        let mut blockers = preconditions::unmet(context);
        blockers.retain(|blocker| match blocker {
            Blocker::ClusterNotReady { finding } => finding.code != fixed,
            _ => true,
        });

        Wait::on_all(blockers).into_result()
    }

    fn may_restart(&self, context: Context<'_>) -> bool {
        context.request.access.can_restart && !context.has_topology_move_begun()
    }

    fn may_replicate_auth(&self, _: Context<'_>, _: Goal) -> bool {
        true
    }

    fn job(&self, context: Context<'_>, goal: Goal) -> Job {
        jobs::requested(context, goal)
    }

    fn hosts(&self, context: Context<'_>, view: &View<'_>, job: &Job) -> Batch {
        object::with_pods(context, job.goal.missed_by(view))
    }

    fn continues(&self, _: Context<'_>, _: &Job) -> bool {
        true
    }

    /// Each node shows its gossip key.
    fn amend(&self, _: ActiveRoll<'_>, _: &Turn, _: &mut Effect) {}
}

fn correction_by_hand(context: Context<'_>) -> Wait {
    let mut findings = context.verdict.findings.iter();
    if let Some(finding) = findings.find(|finding| finding.code.group() == Code::BadConfiguration) {
        return Wait::on(Blocker::ClusterNotReady { finding: finding.clone() });
    }

    let nodes: Vec<_> = with_returned_gossip_key(context.input).cloned().collect();
    let file = nodes.iter().find_map(|node| context.inventory().inspection(node)?.file());
    let fault = SetupReason::ReturnedGossipKey {
        key: context.gossip_key(),
        file: file.map(|file| file.place.clone()),
        nodes: nodes.iter().map(ToString::to_string).collect(),
    };

    Wait::on(fault).needing(nodes)
}
