//! Compares each pod with the template and the `scylla.yaml` that its successor would get.

use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::{runner, runner::Wait},
        roll,
        roll::Batch,
        upgrade::step::Context,
    },
    model::{
        blocker::Blocker,
        journal::{Loaded, Rollout},
        observe::{Configuration, Home, PodName, PodState},
        request::Target,
    },
};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Drift {
    /// Changes with every template and file. Under scylla-operator, only the release counts.
    pub wanted: String,
    /// The keys of all files, as `KEY=HASH`.
    pub keys: BTreeSet<String>,
    /// A host whose pod ends or is missing is in neither set.
    pub outdated: Batch,
    pub current: Batch,
    pub changes_image: bool,
    /// The release of the wanted images, if all racks name the same.
    pub release: Option<Target>,
    pub is_managed: bool,
}

pub(super) fn file(home: &Home) -> Option<&Configuration> {
    home.inspection.as_ref()?.file()
}

pub(super) fn parsed(release: Option<&String>) -> Option<Target> {
    release?.parse().ok()
}

/// Also records which file each new server has read.
pub(super) fn read(
    context: Context<'_>,
    view: &View<'_>,
    stored: &mut Rollout,
) -> Result<Drift, Wait> {
    let (input, homes) = (context.input, &context.hosting().homes);
    let mut sets = Vec::new();
    for rack in 0..input.spec.cluster_ref.stateful_sets.len() {
        sets.push(input.set_of(rack).map_err(|why| Wait::on([why]))?);
    }
    if sets.iter().any(|it| !it.settled) || homes.len() < input.observed.nodes.len() {
        return Err(Wait::on([Blocker::RollWaits {
            why: "the present state of the StatefulSets".into(),
        }]));
    } else if homes.values().any(|it| it.is_managed) {
        return Ok(managed(context, view));
    }
    runner::reread(input, context.all_nodes())?;
    let files: Vec<_> =
        (0..sets.len()).map(|rack| file(homes.iter().find(|it| it.0.rack == rack)?.1)).collect();
    let hashes: Vec<_> =
        files.iter().map(|it| it.map(Configuration::fingerprint).unwrap_or_default()).collect();
    let releases: BTreeSet<_> = homes.values().map(|it| it.image.next_release.as_ref()).collect();
    let mut drift = Drift {
        wanted: format!("{} {}", input.template_hash(), hashes.join(" ")),
        keys: files.iter().flatten().flat_map(|it| it.hashed_keys()).map(|it| it.1).collect(),
        changes_image: homes.values().any(|it| it.image.changes),
        release: if let [one] = Vec::from_iter(releases)[..] { parsed(one) } else { None },
        ..Drift::default()
    };
    stored.loaded.retain(|name, _| homes.contains_key(name));
    for host in view.members.iter().map(|it| it.host_id) {
        let Some((name, pod)) = context.node(host).and_then(|it| Some((it, input.pod(it)?))) else {
            continue;
        };
        let now = Loaded {
            pod: pod.uid.clone(),
            process: roll::process(view, host),
            file: Some(hashes[name.rack].clone()),
        };
        let is_current =
            has_file(stored, name, now) && pod.template_hash == sets[name.rack].template_hash;
        if !matches!(pod.state, PodState::Ending | PodState::Hanging(_)) {
            if is_current { &mut drift.current } else { &mut drift.outdated }.insert(host);
        }
    }
    stored.files = hashes;
    Ok(drift)
}

/// A new pod has the file that was there before and after its creation. A server that starts again in its pod may
/// read either file, depending on the mount.
fn has_file(stored: &mut Rollout, name: &PodName, now: Loaded) -> bool {
    let is_steady = stored.files.get(name.rack).is_none_or(|it| Some(it) == now.file.as_ref());
    let known = stored.loaded.entry(name.clone()).or_default();
    if known.pod != now.pod {
        *known = Loaded { file: if is_steady { now.file } else { None }, ..now };
        return is_steady;
    }
    if now.process.is_some() && known.process != now.process {
        known.process = now.process;
        known.file.take_if(|it| Some(&*it) != now.file.as_ref());
    }
    known.file == now.file
}

/// scylla-operator changes one template after the other, so the newest release anywhere is the wanted one.
fn managed(context: Context<'_>, view: &View<'_>) -> Drift {
    let all =
        context.hosting().homes.values().flat_map(|it| [&it.image.release, &it.image.next_release]);
    let release = all.filter_map(|it| parsed(it.as_ref())).max_by_key(|it| it.release());
    let mut drift = Drift {
        wanted: release.map(|it| it.to_string()).unwrap_or_default(),
        release,
        is_managed: true,
        ..Drift::default()
    };
    for host in view.members.iter().map(|it| it.host_id) {
        if let own @ Some(_) = context.home(host).and_then(|it| parsed(it.image.release.as_ref())) {
            if own == release { &mut drift.current } else { &mut drift.outdated }.insert(host);
        }
    }
    drift.changes_image = !drift.outdated.is_empty();
    drift
}
