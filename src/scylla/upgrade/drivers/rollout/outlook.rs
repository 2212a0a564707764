//! Describes a rollout for `status.plan`.

use super::drift::{Drift, ImageChange};
use crate::{
    plan::effects::Effect,
    scylla::{
        coverage::Platform,
        release::warnings,
        upgrade::{
            checks::space,
            context::Context,
            wording::{roll_plan, status},
        },
    },
    stored::journal::{Job, RolloutHistory, RunState},
    text::listed,
};
use std::collections::BTreeSet;

/// With `podManagementPolicy: Parallel`, the StatefulSet controller deletes every unready pod of the former revision,
/// however many other pods are unavailable.
const UNREADY_PODS_PASS: &str = "not covered: from Kubernetes 1.37 on, a pod that becomes unready gets the \
    new release at once, even while the rollout is held, because its StatefulSet has podManagementPolicy: Parallel. \
    To prevent that in later rollouts, set enableParallelNodeOperations to false";

fn changed_keys(context: Context<'_>, drift: &Drift, history: &RolloutHistory) -> Vec<String> {
    let files = (0..history.files.len()).filter_map(|rack| context.file_of_rack(rack));
    let keys: BTreeSet<_> =
        files.flat_map(|file| drift.changed_keys(file, history).into_keys()).collect();

    keys.into_iter().collect()
}

/// Names the change of a run in a few words. It quotes no value, which may be a secret.
pub(crate) fn summary(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    job: &Job,
) -> String {
    let mut parts = Vec::new();
    match drift.image {
        ImageChange::To(target) => parts.push(format!("the image of {target}")),
        _ if drift.changes_template => parts.push("another pod template".into()),
        ImageChange::Same | ImageChange::ToUnknown => {}
    }

    let keys = changed_keys(context, drift, history);
    if !keys.is_empty() {
        parts.push(format!("{} in scylla.yaml", listed(&keys)));
    }
    if parts.is_empty() {
        parts.push(match Vec::from_iter(history.differing_keys()).as_slice() {
            [] => "the present scylla.yaml".into(),
            keys => format!("{} of the present scylla.yaml", listed(keys)),
        });
    }

    let change = parts.join(", and ");
    if job.undoes.is_some() { format!("a rollback to {change}") } else { change }
}

/// Says what changes, what cannot be undone, and what is not covered.
pub(crate) fn of_change(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
) -> Vec<String> {
    let Some(job) = &context.run.job else {
        return Vec::new();
    };
    if job.undoes.is_some() {
        return vec!["roll back to the former template and scylla.yaml, a failed pod first".into()];
    }
    if drift.is_managed {
        let mut lines = vec![
            "keep each upgraded pod unready until it has served without a crash".into(),
            "wait for approval before the last pod. scylla-operator has no rollback".into(),
        ];
        if context.input.known_sets().any(|set| set.parallel) {
            lines.push(UNREADY_PODS_PASS.into());
        }
        lines.extend(Platform::ScyllaOperator.gaps(true));
        return lines;
    }

    let mut lines = Vec::new();
    let keys = changed_keys(context, drift, history);
    if !keys.is_empty() {
        lines.push(format!("scylla.yaml changes in {}", listed(&keys)));
    }
    if !history.other_keys.is_empty() {
        let keys = listed(&Vec::from_iter(&history.other_keys));
        lines.push(format!("system.config of the restarted pods differs in {keys}"));
    }

    if let Some(target) = job.target()
        && let Some(oldest) = context.releases().min()
    {
        lines.push(format!("each pod gets {target}, after the snapshot group0-{}", job.tag()));
        lines.push(roll_plan::end_of_snapshot(&job.tag()));
        for tag in space::replaced_tags(context, job) {
            lines.push(format!("{} once the pod has its new one", Effect::DeleteSnapshot(tag)));
        }
        lines
            .extend(warnings::of_jump(oldest, target.release()).map(|warning| warning.to_string()));
        lines.push(match drift.reported {
            Some(_) => {
                "the next pod waits for approval, because no commit names that release".into()
            }
            None => {
                "the last pod waits for approval, because no rollback is possible after it".into()
            }
        });
    }

    lines.extend(roll_plan::newer_release(context));
    lines.extend(Platform::Pods.gaps(job.installs()));
    if !job.canary.has_tested()
        && let Some(why) = status::without_clients(context)
    {
        lines.push(format!("not covered: the errors of clients, because {why}"));
    }

    lines
}

pub(crate) fn clean_up(run: &RunState) -> Option<String> {
    let tag = run.snapshot_tags.last()?;
    Some(format!(
        "once you trust the cluster, run: kubectl group0 snapshot delete --name group0-{tag}"
    ))
}
