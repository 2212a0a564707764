//! Names the other writers of `scylla.yaml` in the plan of a roll or a recovery, and at its end.

use crate::{
    crd::{OtherWriter, Phase},
    observation::{Hosting, Writer},
    plan::{
        Plan, Report,
        blocker::{Approval, Blocker},
        writers::Need,
    },
    scylla::{
        facts::gossip_key::GossipKey, node::PlanInput, observation::answers,
        recovery::steps::StepKind, release::Behavior,
    },
    text::outline,
};

pub(in crate::scylla) fn report(input: &PlanInput<'_>, Plan { report, journal, .. }: &mut Plan) {
    let (input, hosting) = (&input.with(journal), &input.observed.reach.hosting);
    remind_of_sync(hosting, report);

    let recovery = report.database_recovery.as_mut().filter(|it| it.step != StepKind::Done.name());
    let key = answers::gossip_key(input);
    let has_key =
        hosting.homes.keys().filter_map(|it| hosting.inspection(it)?.file()).any(|file| {
            input
                .observed
                .answers()
                .next()
                .map_or_else(|| file.forces_gossip(), |it| key.is_in(file, &it.facts))
        });
    let is_led = journal.active_database_recovery().map_or_else(
        || {
            recovery.is_some()
                && (input.spec.recovery.to_release.is_some()
                    || report.status.keeps_group
                    || input.observed.answers().any(|it| it.facts.has(Behavior::RecoveryLeader)))
        },
        |it| it.led.is_some(),
    );
    let rolls = input.enabled_roll().is_some()
        && !input.journal.rolls_out()
        && !matches!(report.phase, Phase::Complete | Phase::Cancelled | Phase::Recovering);
    let is_changed =
        input.observed.nodes.keys().any(|node| journal.times_made(&key.action(node.clone())) > 0);
    if is_led {
        report.other_writers = input.other_writers(Need::Suspension);
        let lines = report.other_writers.iter().flat_map(|it| {
            [outline::item(it.text())].into_iter().chain(it.command.iter().map(outline::command))
        });
        if let Some(plan) = recovery.filter(|_| !report.other_writers.is_empty()) {
            plan.lines.splice(0..0, ["Before you approve".to_owned()].into_iter().chain(lines));
        }
    } else if rolls && (is_changed || (has_key && may_change(key, &report.blockers))) {
        report.other_writers = input.other_writers(Need::Change(&key.change("scylla.yaml")));
        report.outlook.splice(0..0, report.other_writers.iter().map(OtherWriter::text));
    } else {
        let first = journal
            .roll
            .as_ref()
            .map(|_| format!(", once its source lacks {}", key.setting()))
            .unwrap_or_default();
        report.other_writers = input.other_writers(Need::Resumption(&first));
    }
}

/// A tool that waits for the object's health holds the next commit back, and so a revert.
fn remind_of_sync(hosting: &Hosting, report: &mut Report) {
    let may_be_reverted = matches!(
        report.blockers.first(),
        Some(
            Blocker::RolloutHalted { .. }
                | Blocker::RolloutRefused { .. }
                | Blocker::AwaitingApproval { of: Approval::Release { .. } }
        )
    );
    let deployer = hosting.deployer.as_ref();

    if let Some(advice) = deployer.and_then(Writer::end_of_wait).filter(|_| may_be_reverted) {
        let remark = &mut report.status.remark;
        *remark = Some(remark.take().map_or(advice.clone(), |first| format!("{first}. {advice}")));
    }
}

/// With the Raft flag in the file, any round of restarts begins the schema's move. So a person is asked for
/// it only once no obstacle is left whose cure could be such a round.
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
