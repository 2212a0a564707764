//! Compares each pod with the template and the `scylla.yaml` that its successor would get.

use super::first_sight;
use crate::{
    observation::{NodeName, PodState},
    scylla::{
        instance::{Configuration, Image},
        observation::answers,
        release::catalog::is_ignored,
        upgrade::{
            checks::inspections,
            context::Context,
            reason::{PendingReason, pod::SetupReason, wait::Wait},
            restarter::scylla_operator,
            roll::{self, Batch},
        },
    },
    stored::{
        journal::RolloutHistory,
        request::{Settings, Target},
    },
};
use std::collections::{BTreeMap, BTreeSet};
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
    /// The outdated pods in which no known member runs.
    pub strays: BTreeSet<NodeName>,
    /// Whether any pod has another template than its StatefulSet.
    pub changes_template: bool,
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
    pub fn record_as_former(&self, history: &mut RolloutHistory) {
        history.former.clone_from(&self.wanted);
        history.former_keys.clone_from(&self.keys);
    }

    /// Whether a rack had no file that we could see, when all pods last had the wanted state.
    pub fn had_unseen_file(history: &RolloutHistory) -> bool {
        !history.former.is_empty()
            && history.former.split(' ').any(|hash| hash == RolloutHistory::UNSEEN_FILE)
    }

    /// Returns the keys of this file that the pods lack, and those that no file has any more.
    pub fn changed_keys(&self, file: &Configuration, history: &RolloutHistory) -> Settings {
        let mut keys = Vec::new();
        for hashed in history.former_keys.difference(&self.keys) {
            keys.extend(hashed.rsplit_once('=').map(|(key, _)| key));
        }
        for (key, hashed) in file.hashed_keys() {
            if !history.former_keys.contains(&hashed) {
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

/// Also records which file each new server has read.
pub(crate) fn read(context: Context<'_>, history: &mut RolloutHistory) -> Result<Drift, Wait> {
    let input = context.input;
    let inventory = context.inventory();

    let racks = input.racks().ok_or_else(Wait::default)?;
    let sets: Vec<_> = racks.all().collect::<Result<_, _>>().map_err(Wait::on)?;

    let mut layouts = context.inventory().layouts().into_iter().flat_map(|all| all.pods.values());
    if let Some(reason) = layouts.find_map(|layout| layout.next.as_ref().err()) {
        return Err(Wait::on(SetupReason::UnknownServer(reason.clone())));
    }
    if sets.iter().any(|set| !set.settled) || inventory.instances().count() < context.cluster_size()
    {
        return Err(Wait::on(PendingReason::StatefulSets));
    }
    if inventory.is_managed() {
        return Ok(of_scylla_operator(context));
    }

    inspections::require_files(context, context.all_nodes())?;
    let mut drift = Drift { image: image_change(context), ..Drift::default() };
    let mut hashes = Vec::new();
    for rack in 0..sets.len() {
        if let Some(file) = context.file_of_rack(rack) {
            hashes.push(file.fingerprint());
            drift.keys.extend(file.hashed_keys().map(|(_, hashed)| hashed));
        } else {
            hashes.push(RolloutHistory::UNSEEN_FILE.into());
        }
    }
    drift.wanted = format!("{} {}", racks.template_hash(), hashes.join(" "));

    if has_same_effect(context, &drift, &hashes, history) {
        history.rename_file(&hashes[0]);
    }
    record_pods(context, &hashes, history)?;
    history.files = hashes;

    let mut hosts = BTreeMap::new();
    for member in context.view.iter().flat_map(|view| &view.members) {
        hosts.extend(context.node(member.host_id).map(|name| (name, member.host_id)));
    }

    for (name, loaded) in &history.loaded {
        let pod = input.pod(name);
        let Some(pod) =
            pod.filter(|pod| !matches!(pod.state, PodState::Ending | PodState::Hanging(_)))
        else {
            continue;
        };

        let has_template = pod.template_hash == sets[name.rack].template_hash;
        let is_current = has_template && loaded.file.as_ref() == Some(&history.files[name.rack]);
        drift.changes_template |= !has_template;

        match hosts.get(name) {
            Some(host) => drift.add(*host, is_current),
            None if !is_current => drop(drift.strays.insert(name.clone())),
            None => {}
        }
    }

    Ok(drift)
}

/// Whether a commit changes only keys that each server ignores. The rollout history has the keys of all racks
/// together, so it shows that only if they share their file.
fn has_same_effect(
    context: Context<'_>,
    drift: &Drift,
    hashes: &[String],
    history: &RolloutHistory,
) -> bool {
    let is_shared = |all: &[String]| {
        all.iter().all(|hash| *hash == all[0] && hash != RolloutHistory::UNSEEN_FILE)
    };
    let has_last_file =
        !history.files.is_empty() && history.former.ends_with(&history.files.join(" "));
    if hashes == history.files || !has_last_file || !is_shared(hashes) || !is_shared(&history.files)
    {
        return false;
    }

    let oldest = context.releases().min();
    let mut changed = history.former_keys.symmetric_difference(&drift.keys);
    changed.all(|hashed| hashed.rsplit_once('=').is_some_and(|(key, _)| is_ignored(key, oldest)))
}

/// Records the file and the release with which the server of each pod has started.
fn record_pods(
    context: Context<'_>,
    hashes: &[String],
    history: &mut RolloutHistory,
) -> Result<(), Wait> {
    let input = context.input;
    let inventory = context.inventory();
    let compared = first_sight::compare(context, history)?;

    history.loaded.retain(|name, _| inventory.instance(name).is_some());
    for (name, instance) in inventory.instances() {
        let Some(pod) = input.pod(name) else { continue };
        let host = input.state.host_of(name);
        let process = context.view.zip(host).and_then(|(view, host)| roll::process(view, host.0));
        let loaded = history.record_server(name, &pod.uid, process, &hashes[name.rack]);

        let may_have_started = pod.state == PodState::Running || pod.state.has_crashed();
        match answers::running_release(input, name) {
            Some(release) => loaded.release = Some(release.to_string()),
            None if may_have_started && loaded.release != instance.image.release => {
                loaded.release = None;
            }
            None => {}
        }

        if let Some(keys) = compared.get(name) {
            history.record_check(name, &hashes[name.rack], keys.clone());
        }
    }

    Ok(())
}

fn image_change(context: Context<'_>) -> ImageChange {
    let images = || context.inventory().each_instance().map(|instance| &instance.image);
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
fn of_scylla_operator(context: Context<'_>) -> Drift {
    let mut drift = Drift { is_managed: true, ..Drift::default() };

    let release = |pod| scylla_operator::release(context.input, pod);
    let instances = context.inventory().instances();
    let targets =
        instances.flat_map(|(pod, instance)| [release(pod), instance.image.next_target()]);

    // Without any release, nothing shows an upgrade that we could hold.
    let Some(newest) = targets.flatten().max_by_key(|target| target.release()) else {
        return drift;
    };
    drift.wanted = newest.to_string();

    for member in context.view.iter().flat_map(|view| &view.members) {
        if let Some(target) = context.node(member.host_id).and_then(release) {
            drift.add(member.host_id, target == newest);
        }
    }
    if !drift.outdated.is_empty() {
        drift.image = ImageChange::To(newest);
    }

    drift
}
