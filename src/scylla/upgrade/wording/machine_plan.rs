//! Describes for a plan what the inspections of the machines show.

use crate::{
    scylla::{
        stop_check::room::gigabytes,
        upgrade::{
            checks::earlier,
            context::{ActiveRoll, Context},
            roll::{Batch, diff},
        },
    },
    stored::journal::Job,
    text::{
        listed,
        outline::{Entry, Section, Short},
    },
};
use std::collections::BTreeMap;

/// Names these nodes in a sentence.
pub(crate) fn named(nodes: &[&String], cluster_size: usize) -> String {
    if nodes.len() > 1 && nodes.len() == cluster_size { "all nodes".into() } else { listed(nodes) }
}

/// Shows the change of `scylla.yaml`, once for all nodes on which it is the same.
pub(crate) fn diffs(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    if job.changes.settings.is_empty() {
        return Vec::new();
    }

    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for &host in hosts {
        let lines = diff::lines(context.file(host).map(|file| &file.keys), job.settings(host));
        let foreign_keys: Vec<_> =
            job.former.get(&host).into_iter().flat_map(|former| &former.foreign).collect();
        groups
            .entry((lines, foreign_keys))
            .or_default()
            .extend(context.node(host).map(|node| &node.name));
    }

    let mut entries = Vec::new();
    for ((lines, foreign_keys), mut nodes) in groups {
        nodes.sort();
        let nodes = named(&nodes, context.cluster_size());
        let verb = if lines.is_empty() { "stays as it is." } else { "changes:" };

        entries.push(Entry::Heading(format!("scylla.yaml of {nodes} {verb}")));
        entries.extend(lines.into_iter().map(Entry::Diff));
        for key in foreign_keys {
            entries.push(Entry::Item(format!(
                "Somebody else has changed {key} since the rolling restart. That edit stays, and \
                 the restart puts it into effect."
            )));
        }
    }

    entries
}

/// Names the nodes that have the change without a record of it.
pub(crate) fn partly_changed(active: ActiveRoll<'_>) -> Option<Section> {
    let nodes: Vec<_> = earlier::changed_hosts(active)
        .into_iter()
        .filter(|host| !active.job.former.contains_key(host))
        .map(|host| active.view.name(host))
        .collect();
    if nodes.is_empty() {
        return None;
    }

    let title = format!(
        "The cluster is partly changed: the change is on {} already, and no unfinished run is \
         known.",
        listed(&nodes)
    );
    let advice = "An earlier run may have halted there. Only its journal has the reason and the \
                  former values: give it with --journal.";
    Some(Section::new(title, [Entry::item(advice)]))
}

/// Describes the installed releases and the fullest disk, as far as the machines tell.
pub(crate) fn summary(context: Context<'_>, job: &Job, hosts: &Batch) -> Option<Section> {
    let nodes = context.nodes(hosts.iter().copied());
    let snapshots_data = job.installs() && !context.request.snapshots_only_system;

    let mut releases = BTreeMap::<_, Vec<_>>::new();
    let mut disks = Vec::new();
    let mut unread_releases = Vec::new();
    let mut unread_disks = Vec::new();
    for node in &nodes {
        let Some(inspection) = context.inventory().inspection(node) else {
            continue;
        };

        if let Some(release) = &inspection.release {
            releases.entry(release).or_default().push(&node.name);
        }
        if let Some(bytes) = inspection.free_bytes {
            disks.push((bytes, node));
        }

        // Without a view of the service, the table of checks names these gaps.
        if inspection.service.is_none() {
            continue;
        }
        if inspection.release.is_none() {
            unread_releases.push(&node.name);
        }
        if snapshots_data && (inspection.data_bytes.is_none() || inspection.free_bytes.is_none()) {
            unread_disks.push(&node.name);
        }
    }

    let mut entries = Vec::new();
    for (release, nodes) in releases {
        let nodes = named(&nodes, context.cluster_size());
        entries.push(Entry::detail(format!("Release {release} is installed on {nodes}.")));
    }
    if let Some((bytes, node)) = disks.into_iter().min() {
        entries.push(Entry::Item(format!(
            "{node} has the least free space for data: {}.",
            gigabytes(bytes)
        )));
    }
    entries.extend(unread(context, "The installed release", &unread_releases));
    entries.extend(unread(context, "The space for the snapshot", &unread_disks));

    if entries.is_empty() {
        return None;
    }
    Some(Section::new("The servers report:", entries).in_short(Short::Omitted))
}

fn unread(context: Context<'_>, fact: &str, nodes: &[&String]) -> Option<Entry> {
    if nodes.is_empty() {
        return None;
    }

    let text = format!("{fact} of {} cannot be read", named(nodes, context.cluster_size()));
    Some(Entry::Item(format!("{text}, and is not covered.")).in_short(Short::Gap(text + ".")))
}
