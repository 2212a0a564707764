//! Turns an observation into the situation of the planner.

use super::{
    context::{Context, newest_replacement},
    due, minority, obstacles, rescue,
};
use crate::{
    observation::{HostId, NodeName},
    scylla::{
        cluster::view::View,
        consent::Consent,
        facts::cluster::ClusterFacts,
        input::PlanInput,
        instance::Configuration,
        inventory::Inventory,
        observation::answers,
        procedure::writes::REPLACE_KEY,
        recovery::{Situation, situation::RecoveryOptions, survivors::Details},
        release::Release,
        supervisor::Supervisor,
    },
    stored::journal::{Mark, RecoveryState},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use uuid::Uuid;

pub(super) fn of<'a>(
    input: &PlanInput<'_>,
    cluster_facts: &'a ClusterFacts,
    lost: &BTreeSet<HostId>,
    begun: Option<RecoveryState>,
    consent: Consent,
) -> Situation<'a> {
    let inventory = input.inventory;
    let lost = lost.iter().map(|host| host.0).collect();

    let rolled_back = begun.as_ref().and_then(|state| {
        let context = Context { input, state };
        rolled_back(context, cluster_facts)
            .or_else(|| rescue::unbegun_replacement(context))
            .or_else(|| minority::failed_start(context))
    });
    let mut situation = Situation {
        begun,
        options: options(input, consent),
        consent,
        is_assumed_down: inventory.each_server().any(|server| server.is_assumed_down),
        has_impatient_probes: inventory
            .each_instance()
            .any(|instance| instance.has_impatient_probe),
        pods: inventory
            .instances()
            .map(|(pod, instance)| (pod.name.clone(), instance.pvcs.clone()))
            .collect(),
        racks: inventory.pods().map_or_default(|pods| pods.rack_names.clone()),
        rolled_back,
        configurations: configurations(input),
        restart_hazards: restart_hazards(input),
        ..Situation::new(cluster_facts, details(input), lost, Supervisor::of(inventory))
    };

    situation.obstacles = if situation.keeps_group() {
        minority::obstacles(input, &situation)
    } else {
        obstacles::of(input, &situation)
    };
    for (host, pod) in situation.lost.iter().zip(situation.names_of_the_lost()) {
        if let Some(instance) = due::instance(input, &pod) {
            situation.pvcs.insert(*host, instance.pvcs.clone());
        }
    }

    situation
}

fn options(input: &PlanInput<'_>, consent: Consent) -> RecoveryOptions {
    let spec = &input.request.recovery;
    let powers = consent.powers(spec);
    let to_replace = input.inventory.each_server().filter(|server| server.wants_replacement);

    RecoveryOptions {
        is_carried_out: powers.carries_out,
        release: spec.to_release.as_ref().and_then(|text| text.parse().ok()),
        to_replace: to_replace.filter_map(|server| Some(server.host?.0)).collect(),
        adds_nodes: powers.adds_nodes,
        skips_repair: spec.skip_repair,
        skips_snapshots: spec.skip_snapshot,
        allows_untested_features: spec.allow_untested_features,
        replaces_minority: powers.replaces_minority,
    }
}

fn details(input: &PlanInput<'_>) -> BTreeMap<Uuid, Details> {
    let local = input.answering().map(|(_, node)| node);
    let remote = input.inventory.remote().filter_map(|(_, node)| answers::remote_answer(node).ok());

    local
        .chain(remote)
        .filter_map(|node| Some((node.facts.host_id, node.details.clone()?)))
        .collect()
}

fn configurations(input: &PlanInput<'_>) -> BTreeMap<String, Arc<Configuration>> {
    let mut files = BTreeMap::new();

    for name in input.inventory.names() {
        let is_read = input.node(name).is_some()
            || Supervisor::of_node(input.inventory, name).replaces_by_file;
        if is_read
            && let Some(Ok(file)) =
                input.inventory.inspection(name).and_then(|seen| seen.configuration.as_ref())
        {
            files.insert(name.name.clone(), file.clone());
        }
    }

    files
}

fn restart_hazards(input: &PlanInput<'_>) -> BTreeMap<String, &'static str> {
    let hazard = |name: &NodeName| match input.inventory {
        Inventory::Servers(_) => hazard_of_server(input, name),
        Inventory::Pods(_) => hazard_of_pod(input, name),
    };

    input.inventory.names().filter_map(|name| Some((name.name.clone(), hazard(name)?))).collect()
}

fn hazard_of_pod(input: &PlanInput<'_>, name: &NodeName) -> Option<&'static str> {
    let instance = input.inventory.instance(name)?;

    let is_current =
        input.inventory.layout(name).is_some_and(|layout| layout.is_outdated == Ok(false));
    if !is_current || instance.image.changes {
        return Some("its pod may get a change that no rollout has checked");
    }
    if !input.set_of(name).is_some_and(|set| set.parallel) {
        return Some("its StatefulSet may not create the pod again beside a lost one");
    }

    let file = instance.inspection.as_ref()?.file()?;
    let has_known_seeds = instance.seed_argument.is_some() || !file.has("seed_provider", None);
    let may_be_own_seed = instance.is_own_seed || !has_known_seeds;
    (may_be_own_seed && !file.has(REPLACE_KEY, None))
        .then_some("it may be its own seed, which does not start during a replacement")
}

fn hazard_of_server(input: &PlanInput<'_>, name: &NodeName) -> Option<&'static str> {
    let inspection = input.inventory.inspection(name)?;
    if inspection.file().is_some_and(|file| file.invalid_line.is_some()) {
        return Some("its scylla.yaml is not valid YAML");
    }

    let running: Release = input.node(name)?.facts.version.parse().ok()?;
    let installed: Release = inspection.release.as_ref()?.parse().ok()?;
    (installed != running).then_some("it would start with another release")
}

/// Returns the error of the newest replacement, if that has failed since the last one was begun.
fn rolled_back(
    Context { input, state }: Context<'_>,
    cluster_facts: &ClusterFacts,
) -> Option<String> {
    let (lost, attempt) = state.replacing()?;
    let newest = newest_replacement(input)?;

    // Release 0.5 stored no such mark.
    let earlier = state.marks().find_map(|mark| match mark {
        Mark::EarlierRequest { host, millis } if *host == lost => Some(*millis),
        _ => None,
    });
    let is_earlier = match earlier {
        Some(millis) => newest.began.as_millisecond() <= millis,
        None => newest.began < attempt.at,
    };
    let emptied_at =
        due::instance(input, &attempt.node.name).and_then(|instance| instance.emptied_at);
    if is_earlier || Some(newest.began) < emptied_at {
        return None;
    }

    newest.error.clone().or_else(|| {
        let view = View::of(cluster_facts)?;
        let joiner = view.member(newest.host?).filter(|joiner| joiner.has_failed_to_join)?;
        Some(view.join_failure(joiner))
    })
}
