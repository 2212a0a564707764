//! Names the other writers of `scylla.yaml` in the plan of a roll or a recovery, and at its end.

use crate::{
    crd::{OtherWriter, Phase, RecoveryMode},
    observation::Writer,
    plan::{
        Report,
        blocker::{Approval, Blocker},
        writers::{self, Need},
    },
    scylla::{
        facts::gossip_key::GossipKey,
        input::{Draft, PlanInput},
        inventory::Pods,
        observation::answers,
        recovery::{run::automatic, steps::StepKind},
        release::Behavior,
    },
    stored::journal::RecoveryState,
    text::outline::{Entry, Section},
};

pub(in crate::scylla) fn report(input: &PlanInput<'_>, Draft { report, state, .. }: &mut Draft) {
    let Some(pods) = input.inventory.pods() else { return };
    let input = &input.with(state);
    remind_of_sync(pods, report);

    if input.request.recovery.mode == RecoveryMode::Automatic
        && let Some(file) = automatic::syncing(&pods.observed.environment.shared)
    {
        report.status.limit_of_automatic = Some(format!(
            "The mode Automatic will wait for a person, because a replacement changes scylla.yaml. \
             {file}, which would undo that change unless it is suspended first"
        ));
    }

    let recovered_at = state.recovery.as_ref().and_then(RecoveryState::ended_at);
    let ended_at = recovered_at.max(state.completed_at);
    let advise =
        |need: Need<'_>| writers::of(&pods.observed.environment.shared, need, ended_at, input.now);
    let key = answers::gossip_key(input);

    if recovery_changes_settings(input, report) {
        report.other_writers = advise(Need::Suspension);
        if let Some(plan) = &mut report.database_recovery
            && plan.step != StepKind::Done.name()
            && !report.other_writers.is_empty()
        {
            plan.sections.insert(0, to_suspend(&report.other_writers));
        }
    } else if roll_changes_key(input, key, report) {
        report.other_writers = advise(Need::Change(&key.change("scylla.yaml")));
        report.outlook.splice(0..0, report.other_writers.iter().map(OtherWriter::text));
    } else {
        let condition = match state.run.roll {
            Some(_) => format!(", once its source lacks {}", key.setting()),
            None => String::new(),
        };
        report.other_writers = advise(Need::Resumption(&condition));
    }
}

fn to_suspend(writers: &[OtherWriter]) -> Section {
    let mut section = Section::text("Before you approve");
    for writer in writers {
        section.entries.push(Entry::Item(writer.text()));
        section.entries.extend(writer.command.clone().map(Entry::Command));
    }

    section
}

/// Whether a recovery that runs, or that is planned, writes keys into `scylla.yaml`.
fn recovery_changes_settings(input: &PlanInput<'_>, report: &Report) -> bool {
    if let Some(recovery) = input.state.active_recovery() {
        return recovery.led.is_some();
    }

    let is_planned =
        report.database_recovery.as_ref().is_some_and(|plan| plan.step != StepKind::Done.name());
    let has_leader = input.request.recovery.to_release.is_some()
        || input.inventory.answers().any(|node| node.facts.has(Behavior::RecoveryLeader));
    is_planned && (has_leader || report.status.keeps_group)
}

/// Whether the upgrade to Raft has changed the key that keeps gossip, or is about to.
fn roll_changes_key(input: &PlanInput<'_>, key: GossipKey, report: &Report) -> bool {
    let PlanInput { inventory, state, .. } = input;
    let has_ended = matches!(report.phase, Phase::Complete | Phase::Cancelled | Phase::Recovering);
    if input.enabled_roll().is_none() || state.rolls_out() || has_ended {
        return false;
    }

    let mut files = inventory.names().filter_map(|name| inventory.inspection(name)?.file());
    let has_key = files.any(|file| match inventory.answers().next() {
        Some(node) => key.is_in(file, &node.facts),
        None => file.forces_gossip(),
    });
    let is_changed = inventory.names().any(|name| state.times_made(&key.action(name.clone())) > 0);

    is_changed || (has_key && may_change(key, &report.blockers))
}

/// A tool that waits for the object's health holds the next commit back, and so a revert.
fn remind_of_sync(pods: &Pods, report: &mut Report) {
    let may_be_reverted = matches!(
        report.blockers.first(),
        Some(
            Blocker::RolloutHalted { .. }
                | Blocker::RolloutRefused { .. }
                | Blocker::AwaitingApproval { of: Approval::Release { .. } }
        )
    );
    let deployer = pods.deployer.as_ref();

    if let Some(advice) = deployer.and_then(Writer::end_of_wait).filter(|_| may_be_reverted) {
        let remark = &mut report.status.remark;
        *remark = Some(remark.take().map_or(advice.clone(), |first| format!("{first}. {advice}")));
    }
}

/// With the Raft flag in the file, any round of restarts begins the schema's move. So a person is asked for
/// it only once no obstacle is left whose fix could be such a round.
fn may_change(key: GossipKey, blockers: &[Blocker]) -> bool {
    let is_formality = |why: &Blocker| {
        matches!(
            why,
            Blocker::AwaitingApproval { .. }
                | Blocker::OutsideWindow { .. }
                | Blocker::NoProofOfLife { .. }
        )
    };
    key == GossipKey::Topology || blockers.iter().all(is_formality)
}

#[test]
fn the_raft_flag_is_not_advised_while_the_pods_need_other_restarts() {
    let of = Approval::Schema { run_id: "run".into() };
    assert!(may_change(GossipKey::Schema, &[Blocker::AwaitingApproval { of }]));
    for why in [
        Blocker::StopNeedsChange { why: "pod IPs".into() },
        Blocker::RollUnderWay { set: "db".into() },
    ] {
        assert!(!may_change(GossipKey::Schema, &[why]));
    }
}
