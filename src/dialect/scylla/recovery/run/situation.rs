//! Turns an observation into the situation of the planner.

use super::{context::Context, due, minority, obstacles, rescue, supervisor};
use crate::{
    dialect::scylla::{
        cluster::{states::Work, survey::Survey},
        node::PlanInput,
        observation::answers,
        recovery::{Situation, policy::Policy, situation::Wishes, survivors::Details},
    },
    model::{
        consent::Consent,
        journal::RecoveryState,
        observe::{Configuration, HostId},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use uuid::Uuid;

pub(super) fn of<'a>(
    input: &PlanInput<'_>,
    survey: &'a Survey,
    lost: &BTreeSet<HostId>,
    begun: Option<RecoveryState>,
    consent: Consent,
) -> Situation<'a> {
    let hosting = &input.observed.reach.hosting;
    let homes = || hosting.homes.values();
    let lost = lost.iter().map(|host| host.0).collect();

    let rolled_back = begun.as_ref().and_then(|state| {
        let context = Context { input, state };
        rolled_back(context)
            .or_else(|| rescue::unbegun_replacement(context))
            .or_else(|| minority::failed_start(context))
    });
    let mut situation = Situation {
        begun,
        wishes: wishes(input, consent),
        consent,
        is_assumed_down: homes().any(|home| home.is_assumed_down),
        has_impatient_probes: homes().any(|home| home.has_impatient_probe),
        pods: hosting
            .homes
            .iter()
            .map(|(pod, home)| (pod.name.clone(), home.claims.clone()))
            .collect(),
        racks: hosting.racks.clone(),
        rolled_back,
        configurations: configurations(input),
        ..Situation::new(survey, details(input), lost, Policy::of(hosting))
    };

    situation.obstacles = if situation.keeps_group() {
        minority::obstacles(input, &situation)
    } else {
        obstacles::of(input, &situation)
    };
    for (host, pod) in situation.lost.iter().zip(situation.names_of_the_lost()) {
        if let Some(home) = due::home(input, &pod) {
            situation.claims.insert(*host, home.claims.clone());
        }
    }

    situation
}

fn wishes(input: &PlanInput<'_>, consent: Consent) -> Wishes {
    let spec = &input.spec.recovery;
    let powers = consent.powers(spec);
    let to_replace =
        input.observed.reach.hosting.homes.values().filter(|home| home.wants_replacement);

    Wishes {
        is_carried_out: powers.carries_out,
        release: spec.to_release.as_ref().and_then(|text| text.parse().ok()),
        to_replace: to_replace.filter_map(|home| Some(home.host?.0)).collect(),
        adds_nodes: powers.adds_nodes,
        skips_repair: spec.skip_repair,
        skips_snapshots: spec.skip_snapshot,
        replaces_minority: powers.replaces_minority,
    }
}

fn details(input: &PlanInput<'_>) -> BTreeMap<Uuid, Details> {
    let local = input.observed.nodes.values().filter_map(|view| input.fresh(&view.node).ok());
    let remote =
        input.observed.reach.remote.values().filter_map(|node| answers::remote_answer(node).ok());

    local
        .chain(remote)
        .filter_map(|node| Some((node.facts.host_id, node.details.clone()?)))
        .collect()
}

fn configurations(input: &PlanInput<'_>) -> BTreeMap<String, Arc<Configuration>> {
    let mut files = BTreeMap::new();

    for (name, home) in &input.observed.reach.hosting.homes {
        let is_read = input.node(name).is_some() || supervisor::of(input, name).replaces_by_file();
        if is_read
            && let Some(Ok(file)) =
                home.inspection.as_ref().and_then(|seen| seen.configuration.as_ref())
        {
            files.insert(name.name.clone(), file.clone());
        }
    }

    files
}

/// Returns ScyllaDB's error, if its newest replacement has failed since the last one was begun.
fn rolled_back(Context { input, state }: Context<'_>) -> Option<String> {
    let (_, last) = state.replacing()?;
    let emptied_at = due::home(input, &last.node.name).and_then(|home| home.emptied_at);

    let activities = input.observed.answers().flat_map(|node| &node.samples.activity);
    let requests = activities.flat_map(|activity| &activity.requests);
    let newest = requests
        .filter(|request| Work::read(&request.kind) == Work::Replace)
        .max_by_key(|request| request.began)?;

    if Some(newest.began) < emptied_at.max(Some(last.at)) {
        return None;
    }
    newest.error.clone()
}
