//! Judges the settings of a commit by `system.config`: that of an unchanged server before the first
//! stop, and that of each restarted one afterwards.

use super::drift::{Drift, ImageChange};
use crate::{
    observation::NodeName,
    plan::finding::Code,
    scylla::{
        cluster::view::View,
        instance::{Configuration, InEffect, Layout},
        release::catalog::is_ignored,
        settings::values::{self, Keys},
        upgrade::{
            checks::inspections::READ_AFTER,
            context::Context,
            reason::{PendingReason, pod::CommitReason, setting::SettingReason, wait::Wait},
            roll::{self, hazards::Change},
        },
    },
    stored::{
        journal::{Compared, RolloutHistory, TurnStage, Work},
        request::{Risk, Settings},
    },
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Judges the file and the arguments of each rack by one of its servers, once in a run.
pub(crate) fn review(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    history: &mut RolloutHistory,
) -> Result<(), Wait> {
    // The former values of a revert have worked before.
    if history.has_checked_settings || drift.is_managed || drift.wanted == history.former {
        return Ok(());
    }

    let mut findings = context.verdict.findings.iter();
    if let Some(finding) = findings.find(|finding| finding.code.group() == Code::BadConfiguration) {
        return Err(Wait::refused(CommitReason::BadConfiguration(finding.clone())));
    }

    let samples = samples(context, view, drift);
    let mut baselines = BTreeMap::new();
    for pod in &samples {
        let server = context.inventory().inspection(pod).and_then(|it| it.in_effect.as_ref());
        let Some(server) = server else {
            return Err(Wait::on(PendingReason::SystemConfig)
                .lasting(READ_AFTER)
                .needing(samples.clone()));
        };

        if let Some(fault) = fault(context, drift, history, pod, server) {
            return Err(Wait::refused(fault).needing(samples.clone()));
        }
        baselines.insert(pod.clone(), server.hashed_keys());
    }

    // Each node of a move shows the one key that changes.
    if history.work == Work::Change {
        history.baselines = baselines;
    }
    history.has_checked_settings = true;
    Ok(())
}

/// Returns one outdated pod of each rack. It should be one that no earlier commit has changed.
fn samples(context: Context<'_>, view: &View<'_>, drift: &Drift) -> BTreeSet<NodeName> {
    let mut serving: Vec<_> =
        drift.outdated.iter().filter(|host| roll::process(view, **host).is_some()).collect();
    serving.sort_by_key(|host| {
        context.run.job.as_ref().is_none_or(|job| !job.former.contains_key(host))
    });

    // The last pod of each rack wins.
    let pods = serving.into_iter().filter_map(|host| context.node(*host));
    let by_rack: BTreeMap<_, _> = pods.map(|pod| (pod.rack, pod.clone())).collect();
    by_rack.into_values().collect()
}

fn fault(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    pod: &NodeName,
    server: &InEffect,
) -> Option<CommitReason> {
    if context.accepts(Risk::RiskySetting) {
        return None;
    }

    // A file that cannot be found must not keep a new template from the pods.
    if let Some(file) = context.inventory().inspection(pod)?.file()
        && let Some(hazard) = of_file(context, drift, history, file, server)
    {
        return Some(CommitReason::Setting { setting: hazard, file: Some(file.place.clone()) });
    }

    let hazard = of_arguments(context, context.inventory().layout(pod)?, server)?;
    Some(CommitReason::Setting { setting: hazard, file: None })
}

fn of_file(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    file: &Configuration,
    server: &InEffect,
) -> Option<SettingReason> {
    let mut changed = drift.changed_keys(file, history);
    let mut before = file.keys.clone();

    // A file that is mounted for the first time mostly repeats that of the image.
    if Drift::had_unseen_file(history) {
        changed.retain(|key, value| {
            let source = server.rows.get(key).map(|[source, ..]| source.as_str());
            let differs = server.miss(&[(key.clone(), value.clone())].into()).is_some();
            source != Some("cli") && (source != Some("config") || differs)
        });
    }

    // The former file is gone, but the server still has its values.
    for key in changed.keys() {
        before.remove(key);
        if let Some([source, _, value]) = server.rows.get(key)
            && source == "config"
        {
            before.insert(key.clone(), values::parsed(value));
        }
    }

    // A new image may know further keys, and Git shows the keys that a map loses.
    let change = Change::new(&before, &changed);
    let unknown_key =
        if drift.image == ImageChange::Same { change.unknown_key(server) } else { None };

    unknown_key
        .or_else(|| change.without_effect(server, false))
        .or_else(|| change.danger(context.request.access.connection, true))
}

/// Judges the options that the new template adds or changes.
fn of_arguments(context: Context<'_>, layout: &Layout, server: &InEffect) -> Option<SettingReason> {
    let present = &layout.present.as_ref().ok()?.arguments;
    let next = &layout.next.as_ref().ok()?.arguments;

    let mut changed = Settings::new();
    for (key, value) in next.0.iter().filter(|(key, value)| present.0.get(*key) != Some(value)) {
        // An option that the server does not know may be one of its entry point.
        let (Some(value), Some([_, kind, _])) = (value, server.rows.get(key)) else { continue };

        let value = match next.flag(key) {
            Some(flag) if kind == "bool" => Value::from(flag),
            _ => Value::from(value.as_str()),
        };
        changed.insert(key.clone(), Some(value.to_string()));
    }

    let given = server.rows.iter().filter(|(_, [source, ..])| source != "default");
    let before: Keys =
        given.map(|(key, [.., value])| (key.clone(), values::parsed(value))).collect();

    // An address on a command line is usually the pod's own.
    Change::new(&before, &changed).danger(context.request.access.connection, false)
}

/// Compares each restarted server with the baseline of its rack. Returns the pods whose
/// `system.config` is still to be read.
pub(crate) fn compare(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    history: &mut RolloutHistory,
) -> BTreeSet<NodeName> {
    let mut unread = BTreeSet::new();

    for turn in context.run.turns() {
        let (Some(pod), Some(process)) = (context.node(turn.host), roll::process(view, turn.host))
        else {
            continue;
        };
        let is_back = matches!(turn.stage, TurnStage::Restarting | TurnStage::Failed)
            && turn.process != Some(process);
        let Some(baseline) = history.baseline(pod.rack) else { continue };
        if !is_back || history.comparison(turn.host, process).is_some() {
            continue;
        }

        let values = context.inventory().inspection(pod).and_then(|it| it.in_effect.as_ref());
        let Some(values) = values.filter(|values| values.started == process) else {
            unread.insert(pod.clone());
            continue;
        };

        let other_keys = differing_keys(baseline, &values.hashed_keys());
        let miss = miss(context, drift, history, turn.host, values);
        history.other_keys.extend(other_keys);
        history.compared.insert(turn.host, Compared { process, miss });
    }

    unread
}

fn differing_keys(before: &BTreeSet<String>, after: &BTreeSet<String>) -> Vec<String> {
    let differing = before.symmetric_difference(after);
    differing.filter_map(|hashed| Some(hashed.rsplit_once('=')?.0.to_owned())).collect()
}

/// Says which changed key of the file the server lacks. It may not read that file at all.
fn miss(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
    host: Uuid,
    values: &InEffect,
) -> Option<String> {
    if !drift.current.contains(&host) || context.accepts(Risk::RiskySetting) {
        return None;
    }

    // The review has refused each change that an argument overrides.
    let mut changed = drift.changed_keys(context.file(host)?, history);
    changed.retain(|key, _| values.rows.get(key).is_some_and(|[source, ..]| source != "cli"));

    let release = context.view.and_then(|view| roll::release(view, host));
    changed.retain(|key, _| !is_ignored(key, release));

    values.miss(&changed)
}
