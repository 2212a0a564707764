//! Words the plan of a roll.

use super::{
    Batch,
    ending::STORE,
    terms::{GOSSIP_KEY, Terms},
};
use crate::{
    dialect::scylla::cluster::{view::View, voters::rack},
    model::{
        journal::Job,
        outline::{Entry, Section},
        request::{BeforeLast, Changes, Goal, Request},
        text::{counted, listed},
    },
};

/// Describes a roll in this order.
pub(crate) fn plan(
    job: &Job,
    request: &Request,
    view: &View<'_>,
    terms: &Terms,
    order: &[Batch],
) -> Section {
    let count = counted(order.iter().map(Batch::len).sum(), "node");
    let title = match job.goal {
        Goal::Release(target) => format!("Install {target} on {count}, in this order:"),
        _ if job.restored_release().is_some() && !job.former_releases.is_empty() => {
            format!("Roll {count} back to their own former patch levels, in this order:")
        }
        _ if let Some(release) = job.restored_release() => {
            format!("Roll {count} back to release {release}, in this order:")
        }
        _ if job.undoes.is_some() => format!("Roll the settings of {count} back, in this order:"),
        _ => format!("Restart {count}, in this order:"),
    };
    let batch = |hosts: &Batch| {
        let members = view.those(|it| hosts.contains(&it.host_id));
        Some(Entry::Batch {
            rack: rack(members.first()?),
            nodes: members.iter().map(|it| it.node.clone()).collect(),
            leader: members.iter().any(|it| it.leader == Some(true)),
        })
    };
    let mut entries: Vec<_> = order.iter().filter_map(batch).collect();
    if view.members.iter().all(|it| it.leader.is_none()) && !view.reference.is_raft_optional() {
        entries.push(Entry::item(
            "The leader of group 0 will go last. Without --ssh it is not known.",
        ));
    }
    entries.extend(terms.stranded.iter().map(|it| {
        Entry::Item(format!(
            "{} has failed or does not serve, so it restarts first, in whatever state it is.",
            view.name(*it)
        ))
    }));
    entries.push(Entry::Heading("For each of them:".into()));
    entries.extend(tasks(job, request));
    let pause = if terms.pause.is_zero() {
        String::new()
    } else {
        format!(", and has stayed so for {:#}", terms.pause)
    };
    entries.push(Entry::Item(format!(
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
    entries.extend(
        order.last().and_then(|it| end_of_the_way_back(job.goal, view, it)).map(Entry::Item),
    );
    Section::new(title, entries)
}

fn tasks(job: &Job, request: &Request) -> Vec<Entry> {
    let means = &request.means;
    let (changes, tag, mut all) = (&job.changes, job.tag(), Vec::new());
    let place = if means.has_hooks { "here, with $NODE" } else { "as root on its machine" };
    if !changes.is_empty() && means.keeps_copy {
        all.push(Entry::Item(format!("Copy scylla.yaml to scylla.yaml.before-group0-{tag}.")));
    }
    if !changes.settings.is_empty() {
        all.push(Entry::item("Change scylla.yaml as the diff below shows."));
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
             it is no backup."
        )));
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
        all.push(Entry::Item(format!(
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
        all.push(Entry::item(
            "Check that it may stop, stop it, install the release, and start it. Say how with \
             --install: apt, dnf, or your own command.",
        ));
    } else if means.has_hooks {
        all.push(Entry::item("Check that it may stop, and restart it with your command."));
    } else {
        all.push(Entry::Item(format!(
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

/// Describes what the gate keeps working, and what it leaves out.
pub(crate) fn promise(view: &View<'_>, terms: &Terms, order: &[Batch]) -> Section {
    let levels: Vec<_> = terms.levels.iter().map(|it| it.name()).collect();
    let caveats = order.iter().take(1).flat_map(|it| terms.gate(view, &[]).stop(it).caveats);
    let title = format!(
        "Each stop keeps the majority of group 0, and {} for clients.",
        levels.join(" and ")
    );
    Section::new(title, caveats.map(|it| Entry::Item(it.message)))
}

/// The cluster enables a feature once every node has it, and a node without it no longer starts. The forced
/// gossip hides the feature `TABLETS`.
pub(crate) fn end_of_the_way_back(goal: Goal, view: &View<'_>, last: &Batch) -> Option<String> {
    let loss = match goal {
        Goal::Restart => return None,
        Goal::WithoutForcedGossip => format!("no node can get {GOSSIP_KEY} again"),
        Goal::WithRaftSchema => "the schema moves to Raft, and no node starts without \
                                 consistent_cluster_management: true. That is the point of no \
                                 return"
            .into(),
        Goal::Release(_) => "only a backup brings the former release back".into(),
    };
    Some(format!(
        "Rollback ends with the last restart, that of {}. After it, {loss}.",
        listed(&last.iter().map(|it| view.name(*it)).collect::<Vec<_>>())
    ))
}
