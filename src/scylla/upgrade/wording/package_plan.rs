//! Describes the install of a release for a plan.

use super::machine_plan;
use crate::{
    scylla::{
        instance::Packages,
        release::{Release, warnings},
        upgrade::{
            checks::packages,
            context::Context,
            roll::{Batch, summary::STORE},
        },
    },
    stored::journal::Job,
    text::{
        listed,
        outline::{Entry, Short},
    },
};
use std::collections::{BTreeMap, BTreeSet};

const POSTPONED: &str = "The topology stays on gossip. ScyllaDB's guides expect it on Raft from \
                         6.1 on, and its nodes demand that from 2026.2 on.";

pub(crate) fn entries(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let (Some(target), Some(oldest)) = (job.target(), context.releases().min()) else {
        return Vec::new();
    };

    let mut entries = by_machine(context, job, hosts);
    if target.patch.is_none()
        && let Some(exact) = context.releases().filter(|release| target.is(*release)).max()
    {
        entries.push(Entry::Item(format!(
            "Each gets {exact}, which a node runs already. For a later patch release, name it in \
             --to."
        )));
    }

    for caveat in warnings::of_jump(oldest, target.release()) {
        let short = if caveat.is_handled() {
            Short::As("Each first delivers its hints, which the new release may not read.".into())
        } else {
            Short::Whole
        };
        entries.push(Entry::item(caveat.to_string()).in_short(short));
        entries.push(Entry::detail(caveat.source()));
    }

    if context.postpones_move() {
        entries.push(Entry::item(POSTPONED));
    }

    entries
}

/// Describes the packages, once for all machines on which they are the same.
fn by_machine(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let mut hosts_by_text = BTreeMap::<_, Batch>::new();
    let mut without_rollback = Batch::new();
    for &host in hosts {
        let Some(answer) = packages::answer(context, host) else {
            continue;
        };

        if job.changes.installs_packages() {
            hosts_by_text.entry(changes(answer)).or_default().insert(host);
        }
        if packages::are_kept(context, job, host) {
            let text = format!("The former ones stay in {STORE} for a rollback.");
            hosts_by_text.entry(text).or_default().insert(host);
        } else if packages::untouched(context, job, host).is_some() {
            without_rollback.insert(host);
        }
    }

    let mut texts_by_nodes = BTreeMap::<_, Vec<_>>::new();
    for (text, hosts) in hosts_by_text.into_iter().rev() {
        texts_by_nodes.entry(names(context, hosts)).or_default().push(text);
    }

    let mut entries = Vec::new();
    for (nodes, texts) in texts_by_nodes {
        entries.push(Entry::Item(format!("Packages of {nodes}: {}", texts.join(" "))));
    }
    entries.extend(pins(context).map(Entry::Item));
    if !without_rollback.is_empty() {
        let text = format!(
            "The former packages of {} are not available, so there is no rollback.",
            names(context, without_rollback)
        );
        entries.push(Entry::item(&text).in_short(Short::Irreversible(text)));
    }

    entries
}

fn names(context: Context<'_>, hosts: Batch) -> String {
    let nodes = context.nodes(hosts);
    let names: Vec<_> = nodes.iter().map(|node| &node.name).collect();
    machine_plan::named(&names, context.cluster_size())
}

fn changes(answer: &Packages) -> String {
    let Some(version) = answer.server() else {
        let why = answer.error.as_deref().unwrap_or("the package manager names no version");
        return format!("Not covered: {why}. Your --prepare must fix that.");
    };

    let Packages { installed, new, removed, held, .. } = answer;
    let release = |version: &str| version.parse::<Release>().ok();
    let is_left_over = |name: &&String| {
        !new.contains_key(*name)
            && !removed.contains(*name)
            && release(&installed[*name]) != release(version)
    };
    let lists: [(_, Vec<_>); 4] = [
        ("Added", new.keys().filter(|name| !installed.contains_key(*name)).cloned().collect()),
        ("Removed", removed.iter().cloned().collect()),
        ("Left over", installed.keys().filter(is_left_over).cloned().collect()),
        ("Held again afterwards", held.clone()),
    ];

    let mut sentences = vec![format!("The version is {version}.")];
    for (title, names) in lists {
        if !names.is_empty() {
            sentences.push(format!("{title}: {}.", names.join(", ")));
        }
    }

    sentences.join(" ")
}

/// Warns of the files that would bring the former release back.
pub(crate) fn pins(context: Context<'_>) -> Option<String> {
    let files: BTreeSet<_> = packages::answers(context).flat_map(|answer| &answer.pins).collect();
    if files.is_empty() {
        return None;
    }

    Some(format!(
        "ScyllaDB's packages are pinned in {}. Unless that pin allows the new release, change it, \
         also in the tool that writes it: an update could bring the former release back.",
        listed(&Vec::from_iter(files))
    ))
}
