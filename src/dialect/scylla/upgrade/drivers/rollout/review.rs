//! Refuses a commit from which a pod is known not to return. The rules are those of machines.

use super::drift::{Drift, ImageChange};
use crate::{
    dialect::scylla::{
        cluster::{
            facts::{Facts, Migration},
            view::View,
        },
        roll,
        roll::hazards::Change,
        settings::values,
        upgrade::{
            context::Context,
            reason::{
                Pending,
                pod::{CommitFault, SetupFault},
                wait::Wait,
            },
        },
    },
    model::{
        finding::Code,
        journal::Ledger,
        observe::{Inspection, Part},
        request::Risk,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;

/// Fails if Kubernetes or scylla-operator would spread a change without asking.
pub(crate) fn setup(context: Context<'_>, drift: &Drift) -> Result<(), Wait> {
    if drift.is_managed {
        let has_gate = context.hosting().homes.values().any(|home| home.is_admitted.is_some());
        return if has_gate { Ok(()) } else { Err(Wait::on(SetupFault::NoReadinessGate)) };
    }

    let observed = context.input.observed;
    if let Some(set) = observed.sets.iter().filter_map(Part::known).find(|set| !set.on_delete) {
        return Err(Wait::on(SetupFault::NotOnDelete {
            namespace: observed.object.namespace.clone(),
            set: set.name.clone(),
        }));
    }

    Ok(())
}

/// Whether the running release has a move to Raft left.
pub(crate) fn has_move_left(context: Context<'_>) -> bool {
    let lacks_group =
        context.facts().any(|facts| facts.is_raft_optional() && facts.schema != Migration::Raft);
    lacks_group || context.has_metadata_on_gossip() || context.lacks_schema_version()
}

/// Whether the wanted image has a later series than all nodes.
pub(crate) fn is_new_series(context: Context<'_>, drift: &Drift) -> bool {
    match drift.image {
        ImageChange::To(target) => {
            context.releases().all(|release| release.series() < target.series)
        }
        ImageChange::Same | ImageChange::ToUnknown => false,
    }
}

/// Whether the restarts of the outdated pods would take the key that keeps gossip from the last
/// node.
pub(crate) fn ends_gossip(context: Context<'_>, drift: &Drift) -> bool {
    let key = context.gossip_key();
    let loses_key = |facts: &Facts| {
        drift.outdated.contains(&facts.host_id)
            && context.file(facts.host_id).is_some_and(|file| !key.is_in(file, facts))
    };

    let mut holders = context.facts().filter(|facts| key.holds(facts)).peekable();
    holders.peek().is_some() && holders.all(loses_key)
}

/// Says why the pods must not get the wanted image.
pub(crate) fn image_fault(context: Context<'_>, drift: &Drift) -> Option<CommitFault> {
    let oldest = context.releases().min()?;
    let target = match drift.image {
        ImageChange::Same => return None,
        ImageChange::ToUnknown => return Some(CommitFault::UnknownRelease),
        ImageChange::To(target) => target,
    };

    if target.release() < oldest {
        return Some(CommitFault::TooLateForRollback { target, oldest });
    }
    if let Some(obstacle) = target.obstacle(oldest) {
        let releases = obstacle.releases.unwrap_or_else(|| oldest.to_string());
        return Some(CommitFault::NoUpgradePath { why: obstacle.text, releases });
    }
    if target.rollback_restores_tables(oldest) && !context.accepts(Risk::NoRollback) {
        return Some(CommitFault::RollbackNeedsTables(target));
    }

    None
}

/// Says why the present change may reach no further pod.
pub(crate) fn fault(context: Context<'_>, view: &View<'_>, drift: &Drift) -> Option<CommitFault> {
    if let Some(fault) = image_fault(context, drift) {
        return Some(fault);
    }
    if context.input.spec.cancel {
        return Some(CommitFault::Cancelled);
    }
    if let Some(member) = view.members.iter().find(|member| context.node(member.host_id).is_none())
    {
        return Some(CommitFault::MemberWithoutPod(member.node.clone()));
    }

    // scylla-operator has begun, and knows no revert.
    if drift.is_managed {
        return None;
    }

    if is_new_series(context, drift) && has_move_left(context) {
        return Some(CommitFault::NeedsMoveFirst);
    }
    if ends_gossip(context, drift) {
        return Some(CommitFault::EndsGossip(context.gossip_key()));
    }

    None
}

/// Judges the file of each rack by one of its servers, once in a run.
pub(crate) fn settings(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    ledger: &mut Ledger,
) -> Result<(), Wait> {
    // The former values of a revert have worked before.
    if ledger.has_checked_settings || drift.is_managed || drift.wanted == ledger.former {
        return Ok(());
    }

    let mut findings = context.verdict.findings.iter();
    if let Some(finding) = findings.find(|finding| finding.code == Code::BadConfiguration) {
        return Err(Wait::refused(CommitFault::BadConfiguration(finding.clone())));
    }

    // The last server of each rack counts. It should be one that no earlier commit has changed.
    let mut serving: Vec<_> =
        drift.outdated.iter().filter(|host| roll::process(view, **host).is_some()).collect();
    serving.sort_by_key(|host| {
        context.run.job.as_ref().is_none_or(|job| !job.former.contains_key(host))
    });
    let samples: BTreeMap<_, _> = serving
        .into_iter()
        .filter_map(|host| context.node(*host))
        .map(|pod| (pod.rack, pod.clone()))
        .collect();

    for inspection in samples.values().filter_map(|pod| context.hosting().inspection(pod)) {
        judge_file(context, drift, ledger, inspection)
            .map_err(|wait| wait.needing(samples.values().cloned()))?;
    }

    ledger.has_checked_settings = true;
    Ok(())
}

fn judge_file(
    context: Context<'_>,
    drift: &Drift,
    ledger: &Ledger,
    inspection: &Inspection,
) -> Result<(), Wait> {
    // A file that cannot be found must not keep a new template from the pods.
    let Some(file) = inspection.file() else {
        return Ok(());
    };
    let changed = drift.changed_keys(file, ledger);
    if changed.is_empty() {
        return Ok(());
    }

    let Some(server) = &inspection.in_effect else {
        return Err(Wait::on(Pending::SystemConfig).lasting(SignedDuration::from_secs(1)));
    };
    if context.accepts(Risk::RiskySetting) {
        return Ok(());
    }

    // The former file is gone, but the server still has its values.
    let mut before = file.keys.clone();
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
    let hazard = unknown_key
        .or_else(|| change.without_effect(server, false))
        .or_else(|| change.danger(context.request.access.connection, true));

    match hazard {
        Some(hazard) => {
            Err(Wait::refused(CommitFault::Hazard { hazard, file: file.place.clone() }))
        }
        None => Ok(()),
    }
}
