//! Words the plan of a roll.

use super::{Batch, ending::STORE, terms::Terms};
use crate::{
    dialect::scylla::{
        cluster::{gossip_key::GOSSIP_KEY, members::Member, view::View, voters::rack},
        gate::answer::{Caveat, Gap},
    },
    model::{
        journal::Job,
        outline::{Entry, Section, Short},
        request::{BeforeLast, Changes, Goal, Request},
        text::{counted, listed},
    },
};
use std::collections::BTreeSet;

/// Describes a roll in this order.
pub(crate) fn plan(
    job: &Job,
    request: &Request,
    view: &View<'_>,
    terms: &Terms,
    order: &[Batch],
) -> Section {
    let count = order.iter().map(Batch::len).sum();
    let nodes = counted(count, "node");
    let deed = match job.goal {
        Goal::Release(target) => format!("Install {target} on {nodes}"),
        _ if job.restored_release().is_some() && !job.former_releases.is_empty() => {
            format!("Roll {nodes} back to their own former patch levels")
        }
        _ if let Some(release) = job.restored_release() => {
            format!("Roll {nodes} back to release {release}")
        }
        _ if job.undoes.is_some() => format!("Roll the settings of {nodes} back"),
        _ => format!("Restart {nodes}"),
    };
    let sequence = sequence(view, order);
    let batch = |hosts: &Batch| {
        let members = view.those(|it| hosts.contains(&it.host_id));
        let batch = Entry::Batch {
            rack: rack(members.first()?),
            nodes: members.iter().map(|it| it.node.clone()).collect(),
            leader: members.iter().any(|it| it.leader == Some(true)),
        };
        Some(batch.in_short(Short::As(sequence.clone())))
    };
    let mut entries: Vec<_> = order.iter().filter_map(batch).collect();
    if view.members.iter().all(|it| it.leader.is_none()) && !view.reference.is_raft_optional() {
        let text = "The leader of group 0 will go last. Without --ssh it is not known.";
        entries.push(Entry::item(text).in_short(Short::As(text.into())));
    }
    entries.extend(terms.stranded.iter().map(|it| {
        Entry::Item(format!(
            "{} has failed or does not serve, so it restarts first, in whatever state it is.",
            view.name(*it)
        ))
    }));
    entries.push(Entry::Heading("For each of them:".into()).in_short(Short::Omitted));
    entries.extend(tasks(job, request));
    let pause = if terms.pause.is_zero() {
        String::new()
    } else {
        format!(", and has stayed so for {:#}", terms.pause)
    };
    entries.push(Entry::detail(format!(
        "Wait until it serves CQL, is seen up by all, and has caught up in group 0{pause}."
    )));
    entries.extend(request.check.iter().flat_map(|it| {
        [Entry::item("Run your check here, with $NODE:"), Entry::Command(it.clone())]
    }));
    if terms.limit < usize::MAX {
        entries.push(Entry::Item(format!(
            "This run ends with the change on {}.",
            counted(terms.limit, "node")
        )));
    } else if request.before_last == BeforeLast::Ask && matches!(job.goal, Goal::Release(_)) {
        entries.push(Entry::item("You are asked again before the last node."));
    }
    let end = order.last().and_then(|it| end_of_the_way_back(job.goal, view, it));
    entries.extend(end.zip(loss(job.goal)).map(|(text, loss)| {
        Entry::Item(text).in_short(Short::Irreversible(format!("After the last restart, {loss}.")))
    }));
    Section::new(format!("{deed}, in this order:"), entries)
        .in_short(Short::As(format!("{deed}{}.", pace(terms, order))))
}

fn pace(terms: &Terms, order: &[Batch]) -> String {
    let together = match order.iter().map(Batch::len).max() {
        Some(most @ 2..) => format!(", up to {most} of one rack at a time"),
        _ if order.len() > 1 => ", one at a time".into(),
        _ => String::new(),
    };
    if terms.pause.is_zero() {
        return together;
    }
    let total = terms.pause.saturating_mul(order.len().try_into().unwrap_or(i32::MAX));
    format!("{together}, with pauses of {total:#} in all")
}

/// Names the nodes in their order. A roll of a whole larger cluster names its racks, and its two ends.
fn sequence(view: &View<'_>, order: &[Batch]) -> String {
    let members: Vec<_> = order.iter().flatten().filter_map(|it| view.member(*it)).collect();
    let name = |it: &&Member| {
        if it.leader == Some(true) { format!("the leader {}", it.node) } else { it.node.clone() }
    };
    match &members[..] {
        [first, _, _, .., last] if members.len() == view.members.len() => {
            let mut seen = BTreeSet::new();
            let racks: Vec<_> =
                members.iter().map(|it| rack(it)).filter(|it| seen.insert(it.clone())).collect();
            format!(
                "Order: all of {}; first {}, last {}.",
                racks.join(", "),
                name(first),
                name(last)
            )
        }
        _ => format!("Order: {}.", listed(&members.iter().map(name).collect::<Vec<_>>())),
    }
}

fn tasks(job: &Job, request: &Request) -> Vec<Entry> {
    let means = &request.means;
    let (changes, tag, mut all) = (&job.changes, job.tag(), Vec::new());
    let place = if means.has_hooks { "here, with $NODE" } else { "as root on its machine" };
    if !changes.is_empty() && means.keeps_copy {
        all.push(Entry::detail(format!("Copy scylla.yaml to scylla.yaml.before-group0-{tag}.")));
    }
    if !changes.settings.is_empty() {
        all.push(Entry::detail("Change scylla.yaml as the diff below shows."));
    }
    all.extend(
        changes
            .prepare
            .iter()
            .flat_map(|it| [Entry::Item(format!("Run {place}:")), Entry::Command(it.clone())]),
    );
    if let Goal::Release(_) = job.goal {
        let tables = if request.snapshots_only_system { "the system" } else { "all" };
        all.push(Entry::Item(format!(
            "Take the snapshot group0-{tag} of {tables} tables. It stays on the node's disk, so \
             it is no backup.")).in_short(Short::As(format!("Each first takes a snapshot of {tables} tables. That is no backup."))));
    }
    if let Some(install) = &changes.install
        && changes.installs_packages()
        && job.undoes.is_some()
    {
        all.push(Entry::Item(format!(
            "Check that it may stop, stop it, restore its packages from {STORE}, \
             and start it. If that folder lacks them, download them first with {install}."
        )));
    } else if let Some(install) = changes.install.as_ref().filter(|_| changes.installs_packages()) {
        all.push(Entry::detail(format!(
            "Download the packages with {install}. Check that it may stop, stop it, install them, \
             and start it."
        )));
    } else if let Some(install) = &changes.install {
        all.extend([
            Entry::Item(format!(
                "Check that it may stop, stop it, run this {place}, and start it:"
            )),
            Entry::Command(install.into()),
        ]);
        if job.undoes.is_none() {
            all.push(Entry::Item(way_back(changes)));
        }
    } else if matches!(job.goal, Goal::Release(_)) {
        all.push(
            Entry::item(
                "Check that it may stop, stop it, install the release, and start it. Say how with \
             --install: apt, dnf, or your own command.",
            )
            .in_short(Short::As("Say how with --install: apt, dnf, or your own command.".into())),
        );
    } else if means.has_hooks {
        all.push(Entry::detail("Check that it may stop, and restart it with your command."));
    } else {
        all.push(Entry::detail(format!(
            "Check that it may stop, and restart the service {}. Its stop drains it.",
            means.unit
        )));
    }
    all
}

/// Says which command would undo the user's own install.
fn way_back(changes: &Changes) -> String {
    match (changes.package_manager(), changes.reinstall()) {
        (Some(name), _) => {
            format!("That command lacks $RELEASE, so a rollback uses --install {name}.")
        }
        (_, Some(_)) => {
            "A rollback runs it with the former $RELEASE. No packages are kept for it.".into()
        }
        _ => "That command lacks $RELEASE, so a rollback will need its own --install.".into(),
    }
}

/// Describes what the gate keeps working, and what it leaves out. `knows_space` says that all machines report their disks.
pub(crate) fn promise(
    view: &View<'_>,
    terms: &Terms,
    order: &[Batch],
    knows_space: bool,
) -> Section {
    let levels: Vec<_> = terms.levels.iter().map(|it| it.name()).collect();
    let caveats = order.iter().take(1).flat_map(|it| terms.gate(view, &[]).stop(it).caveats);
    let title = format!(
        "Each stop keeps the majority of group 0, and {} for clients.",
        levels.join(" and ")
    );
    let entry = |Caveat { code, message }| {
        // The gate names the nodes that stay during the first stop.
        let short = match code {
            Gap::Disks if knows_space => Short::Omitted,
            Gap::Disks => Short::Gap("The free disk space, which ScyllaDB does not report.".into()),
            Gap::Voters => {
                Short::Gap("Whether Raft runs on each voter: no read barrier proves it.".into())
            }
            _ => Short::Gap(message.clone()),
        };
        Entry::Item(message).in_short(short)
    };
    let short = format!("Each stop keeps the majority of group 0, {}.", levels.join(" and "));
    Section::new(title, caveats.map(entry)).in_short(Short::As(short))
}

/// The cluster enables a feature once every node has it, and a node without it no longer starts. The forced
/// gossip hides the feature `TABLETS`.
fn loss(goal: Goal) -> Option<String> {
    Some(match goal {
        Goal::Restart => return None,
        Goal::WithoutForcedGossip => format!("no node can get {GOSSIP_KEY} again"),
        Goal::WithRaftSchema => "the schema moves to Raft, and no node starts without \
                                 consistent_cluster_management: true. That is the point of no \
                                 return"
            .into(),
        Goal::Release(_) => "only a backup brings the former release back".into(),
    })
}

pub(crate) fn end_of_the_way_back(goal: Goal, view: &View<'_>, last: &Batch) -> Option<String> {
    let loss = loss(goal)?;
    Some(format!(
        "Rollback ends with the last restart, that of {}. After it, {loss}.",
        listed(&last.iter().map(|it| view.name(*it)).collect::<Vec<_>>())
    ))
}
