//! Compares each pod with the template and the `scylla.yaml` that its successor would get.

use crate::{
    dialect::scylla::{
        cluster::view::View,
        roll,
        roll::Batch,
        upgrade::{
            checks::inspections,
            context::Context,
            policy::scylla_operator,
            reason::{Pending, pod::SetupFault, wait::Wait},
        },
    },
    model::{
        journal::Ledger,
        observe::{Configuration, Image, PodState},
        request::{Settings, Target},
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

#[derive(Default)]
pub(crate) struct Drift {
    /// Changes with every template and file. Under scylla-operator, only the release counts.
    pub wanted: String,
    /// The keys of all files, as `KEY=HASH`.
    pub keys: BTreeSet<String>,
    /// A host whose pod ends or is missing is in neither set.
    pub outdated: Batch,
    pub current: Batch,
    pub image: ImageChange,
    /// The release of `image`, if only the changed pods tell it.
    pub reported: Option<Target>,
    pub is_managed: bool,
}

/// How the wanted images differ from those of the pods.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ImageChange {
    #[default]
    Same,
    To(Target),
    /// The racks do not all name one release.
    ToUnknown,
}

impl Drift {
    /// Records that all pods have the wanted state, so that a return to it is a rollback.
    pub fn record_as_former(&self, ledger: &mut Ledger) {
        ledger.former.clone_from(&self.wanted);
        ledger.former_keys.clone_from(&self.keys);
    }

    /// Whether a rack had no file that we could see, when all pods last had the wanted state.
    pub fn had_unseen_file(ledger: &Ledger) -> bool {
        !ledger.former.is_empty()
            && ledger.former.split(' ').any(|hash| hash == Ledger::UNSEEN_FILE)
    }

    /// Returns the keys of this file that the pods lack, and those that no file has any more.
    pub fn changed_keys(&self, file: &Configuration, ledger: &Ledger) -> Settings {
        let mut keys = Vec::new();
        for hashed in ledger.former_keys.difference(&self.keys) {
            keys.extend(hashed.rsplit_once('=').map(|(key, _)| key));
        }
        for (key, hashed) in file.hashed_keys() {
            if !ledger.former_keys.contains(&hashed) {
                keys.push(key);
            }
        }

        keys.into_iter()
            .map(|key| (key.into(), file.keys.get(key).map(ToString::to_string)))
            .collect()
    }

    fn add(&mut self, host: Uuid, is_current: bool) {
        if is_current {
            self.current.insert(host);
        } else {
            self.outdated.insert(host);
        }
    }
}

/// Returns the `scylla.yaml` that all pods of this rack share.
pub(crate) fn file_of(context: Context<'_>, rack: usize) -> Option<&Configuration> {
    let pod = context.hosting().homes.keys().find(|pod| pod.rack == rack)?;
    context.hosting().inspection(pod)?.file()
}

/// Also records which file each new server has read.
pub(crate) fn read(
    context: Context<'_>,
    view: &View<'_>,
    ledger: &mut Ledger,
) -> Result<Drift, Wait> {
    let input = context.input;
    let homes = &context.hosting().homes;

    let mut sets = Vec::new();
    for rack in 0..input.spec.cluster_ref.stateful_sets.len() {
        sets.push(input.set_of(rack).map_err(Wait::on)?);
    }

    let mut layouts = context.hosting().layouts().into_iter().flat_map(|all| all.pods.values());
    if let Some(reason) = layouts.find_map(|layout| layout.next.as_ref().err()) {
        return Err(Wait::on(SetupFault::UnknownServer(reason.clone())));
    }
    if sets.iter().any(|set| !set.settled) || homes.len() < context.cluster_size() {
        return Err(Wait::on(Pending::StatefulSets));
    }
    if homes.values().any(|home| home.is_managed) {
        return Ok(of_scylla_operator(context, view));
    }

    inspections::require_files(context, context.all_nodes())?;
    let mut drift = Drift { image: image_change(context), ..Drift::default() };
    let mut hashes = Vec::new();
    for rack in 0..sets.len() {
        if let Some(file) = file_of(context, rack) {
            hashes.push(file.fingerprint());
            drift.keys.extend(file.hashed_keys().map(|(_, hashed)| hashed));
        } else {
            hashes.push(Ledger::UNSEEN_FILE.into());
        }
    }
    drift.wanted = format!("{} {}", input.template_hash(), hashes.join(" "));

    ledger.loaded.retain(|name, _| homes.contains_key(name));
    for host in view.members.iter().map(|member| member.host_id) {
        if let Some(name) = context.node(host)
            && let Some(pod) = input.pod(name)
        {
            let hash = &hashes[name.rack];
            let loaded = ledger.record_server(name, &pod.uid, roll::process(view, host), hash);
            let is_current =
                loaded == Some(hash) && pod.template_hash == sets[name.rack].template_hash;

            if !matches!(pod.state, PodState::Ending | PodState::Hanging(_)) {
                drift.add(host, is_current);
            }
        }
    }
    ledger.files = hashes;

    Ok(drift)
}

fn image_change(context: Context<'_>) -> ImageChange {
    let images = || context.hosting().homes.values().map(|home| &home.image);
    if !images().any(|image| image.changes) {
        return ImageChange::Same;
    }

    match images().find_map(Image::next_target) {
        Some(target) if images().all(|image| image.next_target() == Some(target)) => {
            ImageChange::To(target)
        }
        _ => ImageChange::ToUnknown,
    }
}

/// scylla-operator changes one template after the other, so the newest release anywhere is the
/// wanted one.
fn of_scylla_operator(context: Context<'_>, view: &View<'_>) -> Drift {
    let mut drift = Drift { is_managed: true, ..Drift::default() };

    let release = |pod| scylla_operator::release(context.input, pod);
    let homes = context.hosting().homes.iter();
    let targets = homes.flat_map(|(pod, home)| [release(pod), home.image.next_target()]);

    // Without any release, nothing shows an upgrade that we could hold.
    let Some(newest) = targets.flatten().max_by_key(|target| target.release()) else {
        return drift;
    };
    drift.wanted = newest.to_string();

    for member in &view.members {
        if let Some(target) = context.node(member.host_id).and_then(release) {
            drift.add(member.host_id, target == newest);
        }
    }
    if !drift.outdated.is_empty() {
        drift.image = ImageChange::To(newest);
    }

    drift
}
