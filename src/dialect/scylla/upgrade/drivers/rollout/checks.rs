//! Refuses a change from which a pod is known not to return. The rules are those of machines.

use super::{drift, drift::Drift};
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, view::View},
        procedure::runner::{Step as _, Wait},
        roll,
        roll::hazards::Change,
        settings::values,
        upgrade::{step::Context, steps::schema::VersionSchema},
    },
    model::{
        blocker::Blocker,
        finding::Code,
        journal::Rollout,
        observe::{Configuration, InEffect},
        request::{Risk, Settings},
        text::meant,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;

pub(super) fn refused(why: impl Into<String>) -> Wait {
    Wait::on([Blocker::RolloutRefused { why: why.into() }])
}

/// Fails if Kubernetes or scylla-operator would spread a change without asking.
pub(super) fn set_up(context: Context<'_>, drift: &Drift) -> Result<(), Wait> {
    let observed = context.input.observed;
    let why = if drift.is_managed {
        if context.hosting().homes.values().any(|it| it.is_admitted.is_some()) {
            return Ok(());
        }
        "nothing holds a rollout of scylla-operator. Add readinessGates: [{conditionType: \
         group0.dev/rollout}] to the ScyllaCluster, which restarts its pods"
            .into()
    } else if let Some(set) =
        observed.sets.iter().filter_map(|it| it.known()).find(|it| !it.on_delete)
    {
        let patch = r#"{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}"#;
        format!(
            "Kubernetes rolls every change out by itself. Set the updateStrategy OnDelete in \
             Git, after: kubectl patch -n {} statefulset/{} -p '{patch}'",
            observed.object.namespace, set.name
        )
    } else {
        return Ok(());
    };
    Err(Wait::on([Blocker::RolloutUnguarded { why }]))
}

/// Whether the running release has a move to Raft left.
pub(super) fn is_behind(context: Context<'_>) -> bool {
    let lacks_group =
        context.facts().any(|it| it.is_raft_optional() && it.schema != Migration::Raft);
    lacks_group || context.is_behind() || !VersionSchema(context).is_done()
}

/// Whether the wanted image has a later series than all nodes.
pub(super) fn jumps(context: Context<'_>, drift: &Drift) -> bool {
    drift.changes_image
        && drift.release.is_some_and(|to| context.releases().all(|it| it.series() < to.series))
}

/// Whether the restarts of the outdated pods would take the key that keeps gossip from the last node.
pub(super) fn ends_gossip(context: Context<'_>, drift: &Drift) -> bool {
    let key = context.gossip_key();
    let mut holders = context.facts().filter(|it| key.holds(it)).peekable();
    holders.peek().is_some()
        && holders.all(|node| {
            let file = context.home(node.host_id).and_then(drift::file);
            drift.outdated.contains(&node.host_id) && file.is_some_and(|it| !key.is_in(it, node))
        })
}

/// Says why the pods must not get the wanted image.
pub(super) fn release(context: Context<'_>, drift: &Drift) -> Option<String> {
    let oldest = context.releases().min().filter(|_| drift.changes_image)?;
    let Some(target) = drift.release else {
        return Some(
            "the new images do not all name one release. Give each StatefulSet the same \
             tag, such as 2026.2.5, or its pod template the annotation group0.dev/release"
                .into(),
        );
    };
    if target.release() < oldest {
        return Some(format!(
            "it is too late for a rollback to {target}: every node that answers \
             runs {oldest}, so the cluster may have enabled features without which no node \
             starts. Commit {oldest} again. Only a backup leads back"
        ));
    }
    let risk = Risk::NoRollback;
    if let Some(why) = target.obstacle(oldest) {
        Some(format!("{} Commit {}", why.text, why.releases.unwrap_or_else(|| oldest.to_string())))
    } else if target.rollback_restores_tables(oldest) && !context.accepts(risk) {
        Some(format!(
            "ScyllaDB's guide restores the system tables in a rollback from {target}, \
             and a revert does not. To go on all the same, {}",
            context.consent(risk)
        ))
    } else {
        None
    }
}

/// Fails unless the present change may reach a further pod.
pub(super) fn change(context: Context<'_>, view: &View<'_>, drift: &Drift) -> Result<(), Wait> {
    let key = context.gossip_key().setting();
    Err(refused(if let Some(why) = release(context, drift) {
        why
    } else if context.input.spec.cancel {
        "spec.cancel is set. Unset it. To roll back, revert the commit".into()
    } else if let Some(it) = view.members.iter().find(|it| context.node(it.host_id).is_none()) {
        format!(
            "the member {} runs in none of the pods. A rollout needs all data centres in the \
             StatefulSets of one Group0Upgrade",
            it.node
        )
    } else if drift.is_managed {
        return Ok(());
    } else if jumps(context, drift) && is_behind(context) {
        "the new release needs a move to Raft first, and that needs restarts on the present one. \
         Revert the image, approve the move, and then commit the image again"
            .into()
    } else if ends_gossip(context, drift) {
        format!("it would also end {key}, which cannot be undone. Keep that setting for now")
    } else {
        return Ok(());
    }))
}

/// Returns the keys of this file that the pods lack, and those that no file has any more.
pub(super) fn changed_keys(file: &Configuration, drift: &Drift, stored: &Rollout) -> Settings {
    let gone =
        stored.former_keys.difference(&drift.keys).filter_map(|it| Some(it.rsplit_once('=')?.0));
    let new =
        file.hashed_keys().filter(|it| !stored.former_keys.contains(&it.1)).map(|it| it.0.as_str());
    gone.chain(new).map(|key| (key.into(), file.keys.get(key).map(ToString::to_string))).collect()
}

/// Judges the file of each rack by one of its servers, once in a run.
pub(super) fn settings(
    context: Context<'_>,
    view: &View<'_>,
    drift: &Drift,
    stored: &mut Rollout,
) -> Result<(), Wait> {
    if stored.has_checked_settings || drift.is_managed || drift.wanted == stored.former {
        return Ok(());
    } else if let Some(it) =
        context.verdict.findings.iter().find(|it| it.code == Code::BadConfiguration)
    {
        return Err(refused(&it.message));
    }
    let mut serving: Vec<_> =
        drift.outdated.iter().filter(|it| roll::process(view, **it).is_some()).collect();
    serving.sort_by_key(|host| stored.job.as_ref().is_none_or(|it| !it.former.contains_key(host)));
    let judges: BTreeMap<_, _> = serving
        .into_iter()
        .filter_map(|it| context.node(*it))
        .map(|it| (it.rack, it.clone()))
        .collect();
    for seen in judges.values().filter_map(|it| context.hosting().inspection(it)) {
        let Some(file) = seen.file() else { continue };
        let changed = changed_keys(file, drift, stored);
        let wait = match &seen.in_effect {
            _ if changed.is_empty() => None,
            Some(server) => hazard(context, drift, (file, &changed), server).map(refused),
            None => Some(
                Wait::on([Blocker::RollWaits { why: "a reading of system.config".into() }])
                    .lasting(SignedDuration::from_secs(1)),
            ),
        };
        if let Some(wait) = wait {
            return Err(wait.needing(judges.values().cloned()));
        }
    }
    stored.has_checked_settings = true;
    Ok(())
}

fn hazard(
    context: Context<'_>,
    drift: &Drift,
    (file, changed): (&Configuration, &Settings),
    server: &InEffect,
) -> Option<String> {
    let mut before = file.keys.clone();
    for key in changed.keys() {
        before.remove(key);
        let row = server.rows.get(key).filter(|[source, ..]| source == "config");
        before.extend(row.map(|[.., value]| (key.clone(), values::parsed(value))));
    }
    let unknown = changed
        .iter()
        .find(|it| it.1.is_some() && !drift.changes_image && !server.rows.contains_key(it.0));
    let unknown = unknown.map(|(key, _)| {
        format!("system.config has no key {key}.{}", meant(key, server.rows.keys().cloned()))
    });
    let change = Change::new(&before, changed);
    // Git shows the keys that a map loses.
    let risky =
        change.risks(context.orders.means.entrance, true).find(|it| it.0 == Risk::RiskySetting);
    let known = change.without_effect(server, false).or(risky.map(|it| it.1));
    // The second sentence of each has the options of a command.
    let why = unknown.or_else(|| Some(format!("{}.", known?.split(". ").next()?)))?;
    (!context.accepts(Risk::RiskySetting)).then(|| {
        format!(
            "{why} Correct scylla.yaml in {}, or {}",
            file.place,
            context.consent(Risk::RiskySetting)
        )
    })
}
