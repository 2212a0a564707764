//! Judges and describes what the package managers would do, and whether each machine can keep a way back.

use crate::{
    dialect::scylla::{
        cluster::{jump, release::Release},
        roll,
        roll::{Batch, ending::STORE},
        upgrade::step::Context,
    },
    model::{
        journal::Job,
        observe::Packages,
        outline::{Entry, Short},
        request::{Goal, Risk, Target},
        text::{listed, shell_word},
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Why a machine cannot have its turn, and the commands that cure it there.
pub(crate) type Refusal = (String, Vec<String>);

fn answer(context: Context<'_>, host: Uuid) -> Option<&Packages> {
    context.inspection(host)?.packages.as_deref()
}

fn answers(context: Context<'_>) -> impl Iterator<Item = &Packages> {
    context.facts().filter_map(move |it| answer(context, it.host_id))
}

/// Returns the releases that the machines would get.
pub(crate) fn offered(context: Context<'_>, target: Target) -> BTreeSet<Release> {
    if !context.orders.changes.installs_packages() {
        return BTreeSet::new();
    }
    answers(context)
        .filter_map(|it| it.server()?.parse().ok())
        .filter(|it| target.is(*it))
        .collect()
}

/// Returns the release of a node that the roll has not touched yet. Only then are its packages those of a rollback.
fn untouched(context: Context<'_>, job: &Job, host: Uuid) -> Option<Release> {
    let former = job.former_releases.get(&host).or(job.former_release.as_ref())?;
    roll::release(context.view?, host)
        .filter(|it| it.to_string() == *former && !job.snapshots.contains(&host))
}

fn can_keep(answer: &Packages) -> bool {
    answer.unavailable.is_empty() && !answer.installed.is_empty()
}

/// Whether the preparation of this host stores its packages.
pub(crate) fn are_kept(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    matches!(job.goal, Goal::Release(_))
        && untouched(context, job, host).is_some()
        && answer(context, host).is_some_and(can_keep)
}

pub(crate) fn refusal(context: Context<'_>, job: &Job, host: Uuid) -> Option<Refusal> {
    let Goal::Release(target) = job.goal else { return None };
    if let Some(flags) = &context.inspection(host)?.missing_flags
        && target.needs_newer_processor()
    {
        let why = format!(
            "{target} needs x86-64-v3, and the processor lacks {flags}. Give the \
            machine a newer type of processor, or replace it"
        );
        return Some((why, Vec::new()));
    }
    of_install(context, job, host, target).or_else(|| of_rollback(context, job, host, target))
}

fn of_install(context: Context<'_>, job: &Job, host: Uuid, target: Target) -> Option<Refusal> {
    // A preparation may bring the repository or its key.
    if !job.changes.installs_packages() || job.changes.prepare.is_some() {
        return None;
    }
    let answer = answer(context, host)?;
    let Some(error) = &answer.error else {
        let (own, least): (Release, _) =
            (answer.server()?.parse().ok()?, offered(context, target).pop_first()?);
        let why = format!("it would get {own}, but others {least}. Name the patch level in --to");
        return (own != least).then_some((why, Vec::new()));
    };
    let releases = answer.offered.iter().rev().filter_map(|it| it.parse::<Release>().ok());
    let releases: Vec<_> = releases.filter(|it| it.series() == target.series).collect();
    let cure = if releases.iter().any(|it| target.is(*it)) || answer.installed.is_empty() {
        "Mend that, or give your own --install".into()
    } else if releases.is_empty() {
        format!("Add a repository with that release{}", quoted(&answer.log))
    } else {
        format!(
            "Give --to one of {}",
            listed(&releases.iter().map(Release::to_string).collect::<Vec<_>>())
        )
    };
    of_key(job, answer, &answer.log, target.series)
        .or(Some((format!("{error}. {cure}"), Vec::new())))
}

fn of_rollback(context: Context<'_>, job: &Job, host: Uuid, target: Target) -> Option<Refusal> {
    let former = untouched(context, job, host)?;
    let consent = format!("add --accept {}", Risk::NoRollback.name());
    if context.accepts(Risk::NoRollback) {
        return None;
    } else if target.rollback_restores_tables(former) {
        let why = format!(
            "ScyllaDB's guide restores the system tables in a rollback from \
            {target}, and --rollback restores only packages. To do that part by hand if you \
            need it, {consent}"
        );
        return Some((why, Vec::new()));
    }
    let answer = answer(context, host).filter(|it| !can_keep(it))?;
    let (cure, commands) =
        of_key(job, answer, &answer.former_log, former.series()).unwrap_or_else(|| {
            let names = listed(&answer.unavailable);
            let cure = if names.is_empty() {
                "install ScyllaDB from packages, or let --install use $RELEASE".into()
            } else {
                format!("copy {names} to {STORE}/{former}{}", quoted(&answer.former_log))
            };
            (cure, Vec::new())
        });
    let why = format!(
        "the packages of {former} cannot be had for a rollback. To go on without \
        them, {consent}. Otherwise: {cure}"
    );
    Some((why, commands))
}

/// Leaves out the errors of other repositories.
fn own_lines(log: &[String]) -> impl Iterator<Item = &String> {
    log.iter().filter(|it| it.contains("scylla") && !it.contains("-manager"))
}

fn quoted(log: &[String]) -> String {
    own_lines(log)
        .next()
        .or(log.first())
        .map(|it| format!(". The package manager says: {it}"))
        .unwrap_or_default()
}

/// Names a missing or expired key. Its id comes from the repository, so it is compared with that of the guide.
fn of_key(job: &Job, answer: &Packages, log: &[String], series: (u32, u32)) -> Option<Refusal> {
    let signs = [
        ("NO_PUBKEY ", "is missing"),
        ("Missing key ", "is missing"),
        ("EXPKEYSIG ", "has expired"),
    ];
    let (rest, state) = own_lines(log).find_map(|line| {
        signs.iter().find_map(|(sign, state)| Some((line.split_once(sign)?.1, state)))
    })?;
    let key = rest.split(|it: char| !it.is_ascii_hexdigit()).next()?.to_uppercase();
    let origin = match jump::signing_key(series) {
        Some(known) if key.ends_with(known) => "ScyllaDB's guide names that key".into(),
        Some(known) => format!("ScyllaDB's guide names {known}, so find out whose key this is"),
        None => "Compare it with ScyllaDB's guide".into(),
    };
    let ring = answer.keyring.as_deref().unwrap_or("/etc/apt/trusted.gpg.d/scylladb.asc");
    let file = shell_word(ring);
    let trust = if job.changes.package_manager() == Some("dnf") {
        format!("gpg --export --armor {key} >{key}.asc && sudo rpm --import {key}.asc")
    } else if ring.rsplit('.').next() == Some("asc") {
        format!("gpg --export --armor {key} | sudo tee -a {file} >/dev/null")
    } else {
        format!("gpg --export {key} | sudo gpg --no-default-keyring --keyring {file} --import")
    };
    let why = format!(
        "the signing key {key} of {} {state}. {origin}. To trust it beside the \
        other keys, run there:",
        Target { series, patch: None }
    );
    Some((
        why,
        vec![format!("gpg --keyserver hkps://keyserver.ubuntu.com --recv-keys {key}"), trust],
    ))
}

fn changes(answer: &Packages) -> String {
    let Some(version) = answer.server() else {
        let why = answer.error.as_deref().unwrap_or_default();
        return format!("Not covered: {why}. Your --prepare must mend that.");
    };
    let Packages { installed, new, removed, held, .. } = answer;
    let release = |it: &str| it.parse::<Release>().ok();
    let stays = |name: &&String| {
        !new.contains_key(*name)
            && !removed.contains(*name)
            && release(&installed[*name]) != release(version)
    };
    let lists: [(_, Vec<_>); 4] = [
        ("Added", new.keys().filter(|it| !installed.contains_key(*it)).cloned().collect()),
        ("Removed", removed.iter().cloned().collect()),
        ("Left over", installed.keys().filter(stays).cloned().collect()),
        ("Held again afterwards", held.clone()),
    ];
    let each = lists
        .iter()
        .filter(|it| !it.1.is_empty())
        .map(|(verb, names)| format!("{verb}: {}.", names.join(", ")));
    [format!("The version is {version}.")].into_iter().chain(each).collect::<Vec<_>>().join(" ")
}

/// Describes the install, once for all machines on which it is the same.
pub(crate) fn describe(context: Context<'_>, job: &Job, hosts: &Batch) -> Vec<Entry> {
    let (mut all, mut without) = (BTreeMap::<_, Batch>::new(), Batch::new());
    for &host in hosts {
        let Some(answer) = answer(context, host) else { continue };
        if job.changes.installs_packages() {
            all.entry(changes(answer)).or_default().insert(host);
        }
        if are_kept(context, job, host) {
            all.entry(format!("The former ones stay in {STORE} for a rollback."))
                .or_default()
                .insert(host);
        } else if untouched(context, job, host).is_some() {
            without.insert(host);
        }
    }
    let warning = (!without.is_empty()).then(|| {
        let text = format!(
            "The former packages of {} cannot be had, so there is no rollback.",
            context.names(&without)
        );
        Entry::item(&text).in_short(Short::Irreversible(text))
    });
    let mut joined = BTreeMap::<_, Vec<_>>::new();
    for (text, hosts) in all.into_iter().rev() {
        joined.entry(context.names(&hosts)).or_default().push(text);
    }
    let each =
        joined.iter().map(|(nodes, texts)| format!("Packages of {nodes}: {}", texts.join(" ")));
    each.chain(pins(context)).map(Entry::Item).chain(warning).collect()
}

/// Warns of the files that would bring the former release back.
pub(crate) fn pins(context: Context<'_>) -> Option<String> {
    let files: BTreeSet<_> = answers(context).flat_map(|it| &it.pins).collect();
    (!files.is_empty()).then(|| {
        format!(
            "ScyllaDB's packages are pinned in {}. Unless that pin allows the new release, \
            change it, also in the tool that writes it: an update could bring the former release \
            back.",
            listed(&Vec::from_iter(files))
        )
    })
}
