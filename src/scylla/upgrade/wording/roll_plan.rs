//! Describes a roll for a plan: its order, the work on each node, and what each stop keeps working.

use crate::{
    plan::effects::Effect,
    scylla::{
        cluster::{members::Member, view::View, voters::rack},
        release::Release,
        release::catalog,
        request::{BeforeLast, Request},
        stop_check::verdict::{Warning, WarningCode},
        upgrade::{
            context::{ActiveRoll, Context},
            roll::{Batch, options::RollOptions, summary::STORE},
        },
    },
    stored::{
        journal::{Job, TurnStage},
        request::Goal,
    },
    text::{
        counted, listed,
        outline::{Entry, Section, Short},
    },
};

/// Describes a roll in this order.
pub(crate) fn section(active: ActiveRoll<'_>, order: &[Batch]) -> Section {
    let ActiveRoll { context: Context { request, .. }, view, job, options, .. } = active;

    let mut entries = batches(active, order);
    entries.push(Entry::Heading("For each of them:".into()).in_short(Short::Omitted));
    entries.extend(before_stop(job, request));
    entries.extend(restart(job, request));
    entries.extend(after_restart(options, request));

    if let Some(limit) = options.limit {
        entries.push(Entry::Item(format!(
            "This run ends with the change on {}.",
            counted(limit, "node")
        )));
    } else if request.before_last == BeforeLast::Ask && job.installs() {
        entries.push(Entry::item("You are asked again before the last node."));
    }

    if let Some(age) = newer_release(active.context) {
        entries.push(Entry::item(&age).in_short(Short::Gap(age)));
    }

    let last: Vec<_> = order.last().into_iter().flatten().map(|host| view.name(*host)).collect();
    if let Some(text) = end_of_rollback(job, &last)
        && let Some(loss) = loss(job)
    {
        let short = Short::Irreversible(format!("After the last restart, {loss}."));
        entries.push(Entry::Item(text).in_short(short));
    }

    let title = title(job, order);
    Section::new(format!("{title}, in this order:"), entries)
        .in_short(Short::As(format!("{title}{}.", pace(options, order))))
}

/// Says how old our knowledge is, if a node runs a later series.
pub(crate) fn newer_release(context: Context<'_>) -> Option<String> {
    context.releases().max().filter(|release| release.is_newer_than_catalog()).map(catalog::age)
}

/// Describes it in one line of a status.
pub(crate) fn outlook(active: ActiveRoll<'_>) -> String {
    let open: Vec<_> = active
        .roll
        .turns
        .iter()
        .filter(|turn| turn.stage != TurnStage::Done)
        .map(|turn| &turn.node)
        .collect();
    let pods = listed(&open);

    let leader = match active.job.goal {
        Goal::Restart | Goal::Release(_) => {
            return format!("evict these pods one at a time, and halt if one fails: {pods}");
        }
        Goal::WithRaftSchema => "",
        Goal::WithoutForcedGossip => ". Their order can differ, to restart the leader last",
    };
    let change = active.context.gossip_key().change("the ConfigMap");

    format!("{change} unless that is done, and evict these pods one at a time: {pods}{leader}")
}

fn title(job: &Job, order: &[Batch]) -> String {
    let nodes = counted(order.iter().map(Batch::len).sum(), "node");
    if let Some(target) = job.target() {
        return format!("Install {target} on {nodes}");
    }

    match job.restored_release() {
        Some(release) if job.former_releases.is_empty() => {
            format!("Roll {nodes} back to release {release}")
        }
        Some(_) => format!("Roll {nodes} back to their own former patch releases"),
        None if job.undoes.is_some() => format!("Roll the settings of {nodes} back"),
        None => format!("Restart {nodes}"),
    }
}

fn pace(options: &RollOptions, order: &[Batch]) -> String {
    let together = match order.iter().map(Batch::len).max() {
        Some(most @ 2..) => format!(", up to {most} of one rack at a time"),
        _ if order.len() > 1 => ", one at a time".into(),
        _ => String::new(),
    };
    if options.pause.is_zero() {
        return together;
    }

    let total = options.pause.saturating_mul(order.len().try_into().unwrap_or(i32::MAX));
    format!("{together}, with pauses of {total:#} in all")
}

fn batches(active: ActiveRoll<'_>, order: &[Batch]) -> Vec<Entry> {
    let view = active.view;
    let short = Short::As(sequence(view, order));
    let mut entries = Vec::new();

    for batch in order {
        let members = view.those(|member| batch.contains(&member.host_id));
        if let Some(first) = members.first() {
            let entry = Entry::Batch {
                rack: rack(first),
                nodes: members.iter().map(|member| member.node.clone()).collect(),
                leader: members.iter().any(|member| member.leader == Some(true)),
            };
            entries.push(entry.in_short(short.clone()));
        }
    }

    if view.members.iter().all(|member| member.leader.is_none())
        && !view.reference.is_raft_optional()
    {
        let text = "The leader of group 0 will go last. Without --ssh it is not known.";
        entries.push(Entry::item(text).in_short(Short::As(text.into())));
    }

    for host in &active.options.restarts_first {
        let state =
            if active.serves(*host) { "has not passed its checks" } else { "does not serve" };
        entries.push(Entry::Item(format!(
            "{} {state}, so it restarts first, in whatever state it is.",
            view.name(*host)
        )));
    }

    entries
}

/// Names the nodes in their order. A roll of a whole larger cluster names its racks, and its two
/// ends.
fn sequence(view: &View<'_>, order: &[Batch]) -> String {
    let members: Vec<_> = order.iter().flatten().filter_map(|host| view.member(*host)).collect();
    let name = |member: &&Member| {
        if member.leader == Some(true) {
            format!("the leader {}", member.node)
        } else {
            member.node.clone()
        }
    };

    if let [first, _, _, .., last] = &members[..]
        && members.len() == view.members.len()
    {
        let mut racks = Vec::new();
        for member in &members {
            if !racks.contains(&rack(member)) {
                racks.push(rack(member));
            }
        }
        return format!(
            "Order: all of {}; first {}, last {}.",
            racks.join(", "),
            name(first),
            name(last)
        );
    }

    format!("Order: {}.", listed(&members.iter().map(name).collect::<Vec<_>>()))
}

/// Says where the user's commands run.
const fn place(request: &Request) -> &'static str {
    if request.access.has_hooks { "here, with $NODE" } else { "as root on its server" }
}

fn before_stop(job: &Job, request: &Request) -> Vec<Entry> {
    let tag = job.tag();
    let mut entries = Vec::new();

    if !job.changes.is_empty() && request.access.keeps_copy {
        entries
            .push(Entry::detail(format!("Copy scylla.yaml to scylla.yaml.before-group0-{tag}.")));
    }
    if !job.changes.settings.is_empty() {
        entries.push(Entry::detail("Change scylla.yaml as the diff below shows."));
    }
    if let Some(command) = &job.changes.prepare {
        entries.push(Entry::Item(format!("Run {}:", place(request))));
        entries.push(Entry::Command(command.clone()));
    }

    if job.installs() {
        let tables = if request.snapshots_only_system { "the system" } else { "all" };
        let end = end_of_snapshot(&tag);
        let text = format!(
            "Take the snapshot group0-{tag} of {tables} tables. It stays on the node's disk, so it \
             is not a backup. The run will {end}."
        );
        let short = format!(
            "Each first takes a snapshot of {tables} tables. That is not a backup, and is deleted at the end."
        );
        entries.push(Entry::Item(text).in_short(Short::As(short)));
    }

    entries
}

fn restart(job: &Job, request: &Request) -> Vec<Entry> {
    let entry = match &job.changes.install {
        Some(command) if !job.changes.installs_packages() => {
            return own_install(job, request, command);
        }
        Some(manager) if job.undoes.is_some() => Entry::Item(format!(
            "Check that it may stop, stop it, restore its packages from {STORE}, and start it. If \
             that folder lacks them, download them first with {manager}."
        )),
        Some(manager) => Entry::detail(format!(
            "Download the packages with {manager}. Check that it may stop, stop it, install them, \
             and start it."
        )),
        None if job.installs() => {
            let advice = "Say how with --install: apt, dnf, or your own command.";
            let text = format!(
                "Check that it may stop, stop it, install the release, and start it. {advice}"
            );
            Entry::Item(text).in_short(Short::As(advice.into()))
        }
        None if request.access.has_hooks => {
            Entry::detail("Check that it may stop, and restart it with your command.")
        }
        None => Entry::detail(format!(
            "Check that it may stop, and restart the service {}. Its stop drains it.",
            request.access.unit
        )),
    };

    vec![entry]
}

/// Shows the user's own install, and says which command would undo it.
fn own_install(job: &Job, request: &Request, command: &str) -> Vec<Entry> {
    let text =
        format!("Check that it may stop, stop it, run this {}, and start it:", place(request));
    let mut entries = vec![Entry::Item(text), Entry::Command(command.into())];
    if job.undoes.is_some() {
        return entries;
    }

    let rollback = if let Some(manager) = job.changes.package_manager() {
        format!("That command lacks $RELEASE, so a rollback uses --install {manager}.")
    } else if job.changes.reinstall().is_some() {
        "A rollback runs it with the former $RELEASE. No packages are kept for it.".into()
    } else {
        "That command lacks $RELEASE, so a rollback will need its own --install.".into()
    };
    entries.push(Entry::Item(rollback));

    entries
}

fn after_restart(options: &RollOptions, request: &Request) -> Vec<Entry> {
    let pause = if options.pause.is_zero() {
        String::new()
    } else {
        format!(", and has stayed so for {:#}", options.pause)
    };
    let mut entries = vec![Entry::detail(format!(
        "Wait until it serves CQL, is seen up by all, and has caught up in group 0{pause}."
    ))];

    if let Some(command) = &request.check {
        entries.push(Entry::item("Run your check here, with $NODE:"));
        entries.push(Entry::Command(command.clone()));
    }

    entries
}

/// Describes what the pre-stop check keeps working, and what it leaves out.
pub(crate) fn promise(active: ActiveRoll<'_>, order: &[Batch]) -> Section {
    let ActiveRoll { context, view, options, .. } = active;
    let knows_space = view.members.iter().all(|member| {
        context.inspection(member.host_id).is_some_and(|inspection| inspection.free_bytes.is_some())
    });

    // The pre-stop check names the nodes that stay during the first stop. The short plan speaks of all stops.
    let warnings =
        order.iter().take(1).flat_map(|batch| options.stop_check(view, &[]).stop(batch).warnings);
    let entries = warnings.map(|Warning { code, message }| {
        let short = match code {
            WarningCode::Disks if knows_space => Short::Omitted,
            WarningCode::Disks => {
                Short::Gap("ScyllaDB does not report the free disk space.".into())
            }
            WarningCode::Voters => {
                Short::Gap("Whether Raft runs on each voter: no read barrier proves it.".into())
            }
            _ => Short::Gap(message.clone()),
        };
        Entry::Item(message).in_short(short)
    });

    let levels = options.levels.iter().map(|level| level.name()).collect::<Vec<_>>().join(" and ");
    let title = format!("Each stop keeps the majority of group 0, and {levels} for clients.");
    let short = format!("Each stop keeps the majority of group 0, {levels}.");
    Section::new(title, entries).in_short(Short::As(short))
}

/// The cluster enables a feature once every node has it, and a node without it no longer starts.
/// The forced gossip hides the feature `TABLETS`.
fn loss(job: &Job) -> Option<&'static str> {
    let former = job.former_release.as_ref().and_then(|text| text.parse::<Release>().ok());

    match job.goal {
        Goal::Restart => None,
        Goal::WithoutForcedGossip => Some("no node can get force_gossip_topology_changes again"),
        Goal::WithRaftSchema => Some(
            "the schema is upgraded to Raft, and no node starts without \
             consistent_cluster_management: true. That is the point of no return",
        ),
        Goal::Release(target) if former.is_some_and(|it| it.series() == target.series) => Some(
            "the former patch release returns only with your consent, and only if the cluster has \
             enabled no new feature",
        ),
        Goal::Release(_) => Some("only a backup brings the former release back"),
    }
}

pub(crate) fn end_of_rollback(job: &Job, last: &[String]) -> Option<String> {
    let loss = loss(job)?;
    Some(format!(
        "Rollback ends with the last restart, that of {}. After it, {loss}.",
        listed(last)
    ))
}

/// Says in a plan what becomes of the snapshot with this tag.
pub(crate) fn end_of_snapshot(tag: &str) -> String {
    let effect = Effect::DeleteSnapshot(tag.into());
    format!("{effect} once every node runs the new release, and has passed all checks")
}
