//! Words a rollout for the status.

use super::{checks, drift, drift::Drift};
use crate::{
    dialect::scylla::{cluster::caveats, upgrade::step::Context},
    model::{
        blocker::Blocker, guidance::Notice, journal::Rollout, outline::Entry, plan::Plan,
        request::Goal, text::listed,
    },
};
use std::collections::BTreeSet;

/// Turns what a step would tell the person at a terminal into reasons.
pub(super) fn as_blockers(Plan { report, .. }: &mut Plan) {
    let joined = |all: Vec<Entry>| {
        all.iter().map(|it| it.line().trim().to_owned()).collect::<Vec<_>>().join(" ")
    };
    match report.guidance.notice.take() {
        Some(Notice::Refused(all)) => {
            report.blockers.push(Blocker::RolloutRefused { why: joined(all) });
        }
        Some(Notice::Held(all)) => report.blockers.push(Blocker::StopRefused { why: joined(all) }),
        Some(Notice::Returning(all)) => {
            report.blockers.extend(all.into_iter().map(|why| Blocker::RolloutWaits { why }));
        }
        _ => {}
    }
    if report.blockers.is_empty() && report.guidance.needs.traffic.is_some() {
        report
            .blockers
            .push(Blocker::RolloutWaits { why: "a count of the clients' requests".into() });
    }
}

/// Says what changes, what cannot be undone, and what is not covered.
pub(super) fn outlook(context: Context<'_>, drift: &Drift, stored: &Rollout) -> Vec<String> {
    let (Some(job), mut all) = (&stored.job, Vec::new()) else { return Vec::new() };
    if job.undoes.is_some() {
        return vec!["roll back to the former template and scylla.yaml, a failed pod first".into()];
    } else if drift.is_managed {
        return vec![
            "keep each upgraded pod unready until it has served without a crash".into(),
            "wait for approval before the last pod. scylla-operator has no rollback".into(),
            "not covered: clients, hints and settings".into(),
        ];
    }
    let files = context.hosting().homes.values().filter_map(drift::file);
    let keys: BTreeSet<_> =
        files.flat_map(|it| checks::changed_keys(it, drift, stored).into_keys()).collect();
    if !keys.is_empty() {
        all.push(format!("scylla.yaml changes in {}", listed(&Vec::from_iter(keys))));
    }
    if let (Goal::Release(to), Some(from)) = (job.goal, context.releases().min()) {
        all.push(format!("each pod gets {to}, after the snapshot group0-{}", job.tag()));
        all.extend(caveats::of_jump(from, to.release()).map(ToString::to_string));
        all.push("the last pod waits for approval, because it ends the rollback".into());
        all.push("not covered: the free space for the snapshot".into());
    }
    if let Some(Err(why)) = &stored.clients
        && !job.watch.has_baseline()
    {
        all.push(format!("not covered: the errors of clients, because {why}"));
    }
    all
}

pub(super) fn clean_up(stored: &Rollout) -> Option<String> {
    let tag = stored.snapshot_tag.as_ref()?;
    Some(format!(
        "once you trust the release, run in every pod: nodetool clearsnapshot -t group0-{tag}"
    ))
}
