//! Judges the machines of a roll: before the question, and again before each stop.

use super::step::Context;
use crate::{
    dialect::scylla::{
        gate::room::gigabytes,
        plan::answers::with_returned_gossip_key,
        procedure::runner::Wait,
        roll::{Batch, terms::GOSSIP_KEY},
    },
    model::{
        guidance::Notice,
        journal::Job,
        observe::{PodName, Service},
        outline::{Entry, Section},
        request::Goal,
        text::listed,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};

/// Fails unless this very observation has inspected these machines.
pub(super) fn inspected(context: Context<'_>, nodes: BTreeSet<PodName>) -> Result<(), Wait> {
    let is_due = nodes.iter().any(|it| context.hosting().is_outdated(it, SignedDuration::ZERO));
    if is_due { Err(Wait::inspecting(nodes)) } else { Ok(()) }
}

/// Refuses a plan that would fail on one of these hosts.
pub(super) fn check(context: Context<'_>, job: &Job, hosts: &Batch) -> Result<(), Wait> {
    inspected(context, context.all_nodes())?;
    let all = faults(context, job, hosts);
    if all.is_empty() { Ok(()) } else { Err(Wait::telling(Notice::Refused(all))) }
}

/// Returns the reasons for which these hosts cannot have their turn, each with its nodes.
pub(super) fn faults(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let endangered: BTreeSet<_> = with_returned_gossip_key(context.input).collect();
    let fault = |node: &PodName| {
        let seen = context.hosting().inspection(node)?;
        if seen.fault.is_some() {
            return seen.fault.clone();
        } else if !job.changes.settings.is_empty()
            && context.run().is_some_and(|it| !it.request.means.can_configure)
        {
            return Some("its scylla.yaml must change. Add --ssh, or give --configure".into());
        } else if let Some(Service::Ended(why)) = &seen.service {
            return Some(format!(
                "the node answers, but its machine reports this: {why}. Name its systemd unit \
                 with --unit, or check your --restart and --is-running"
            ));
        } else if job.goal == Goal::Restart
            && endangered.contains(node)
            && !job.changes.settings.contains_key(GOSSIP_KEY)
        {
            return Some(format!(
                "the node runs without {GOSSIP_KEY}, but its scylla.yaml has that key, so it may \
                 not start again. Add --unset {GOSSIP_KEY}"
            ));
        }
        match seen.configuration.as_ref().filter(|_| !job.changes.is_empty())? {
            Err(why) => Some(why.clone()),
            Ok(file) => context
                .run()
                .filter(|it| it.request.means.keeps_copy)
                .and(file.changed(&job.changes.settings).err()),
        }
    };
    let mut all = BTreeMap::<String, Vec<_>>::new();
    for node in context.nodes(hosts.iter().copied()) {
        if let Some(why) = fault(&node) {
            all.entry(why).or_default().push(node.name);
        }
    }
    all.iter().map(|(why, nodes)| Entry::Item(format!("{}: {why}", listed(nodes)))).collect()
}

/// Describes the installed releases and the fullest disk, as far as the machines tell.
pub(super) fn summary(context: Context<'_>, hosts: &Batch) -> Option<Section> {
    let nodes = context.nodes(hosts.iter().copied());
    let seen = || nodes.iter().filter_map(|it| Some((it, context.hosting().inspection(it)?)));
    let mut releases = BTreeMap::<_, Vec<_>>::new();
    for (node, release) in seen().filter_map(|(node, it)| Some((node, it.release.as_ref()?))) {
        releases.entry(release).or_default().push(&node.name);
    }
    let least = seen().filter_map(|(node, it)| Some((it.free_bytes?, node))).min();
    let entries: Vec<_> = releases
        .iter()
        .map(|(release, nodes)| format!("Release {release} is installed on {}.", listed(nodes)))
        .chain(least.map(|(bytes, node)| {
            format!("{node} has the least free space for data: {}.", gigabytes(bytes))
        }))
        .map(Entry::Item)
        .collect();
    (!entries.is_empty()).then(|| Section::new("The machines report:", entries))
}
