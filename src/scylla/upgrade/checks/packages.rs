//! Judges what the package managers would do, and whether each machine can keep the packages for a
//! rollback.

use crate::{
    scylla::{
        instance::Packages,
        release::Release,
        upgrade::{
            context::Context,
            reason::server::{PackageRemedy, ServerReason, SigningKey},
            roll,
        },
    },
    stored::{
        journal::Job,
        request::{Risk, Target},
    },
};
use uuid::Uuid;

pub(crate) fn answer(context: Context<'_>, host: Uuid) -> Option<&Packages> {
    context.inspection(host)?.packages.as_deref()
}

pub(crate) fn answers(context: Context<'_>) -> impl Iterator<Item = &Packages> {
    context.facts().filter_map(move |facts| answer(context, facts.host_id))
}

/// Returns the oldest patch level of this release that a machine would get.
pub(crate) fn offered(context: Context<'_>, target: Target) -> Option<Release> {
    if !context.request.changes.installs_packages() {
        return None;
    }

    answers(context)
        .filter_map(|answer| answer.server()?.parse().ok())
        .filter(|release| target.is(*release))
        .min()
}

/// Returns the release to install. All nodes get the latest patch level that any has, or else that
/// of the plan.
pub(crate) fn release_for(context: Context<'_>, job: &Job, host: Uuid) -> Option<String> {
    let Some(target) = job.target() else {
        return job.restored_release_of(host).map(Into::into);
    };

    let running = context.releases().filter(|release| target.is(*release)).max();
    match running.or_else(|| offered(context, target)) {
        Some(release) => Some(release.to_string()),
        None => Some(target.to_string()),
    }
}

/// Returns the release of a node that the roll has not touched yet. Only then are its packages
/// those of a rollback.
pub(crate) fn untouched(context: Context<'_>, job: &Job, host: Uuid) -> Option<Release> {
    let former = job.former_releases.get(&host).or(job.former_release.as_ref())?;
    let running = roll::release(context.view?, host)?;

    (running.to_string() == *former && !job.snapshots.contains(&host)).then_some(running)
}

fn can_keep(answer: &Packages) -> bool {
    answer.unavailable.is_empty() && !answer.installed.is_empty()
}

/// Whether the preparation of this host stores its packages.
pub(crate) fn are_kept(context: Context<'_>, job: &Job, host: Uuid) -> bool {
    job.installs()
        && untouched(context, job, host).is_some()
        && answer(context, host).is_some_and(can_keep)
}

pub(crate) fn fault(context: Context<'_>, job: &Job, host: Uuid) -> Option<ServerReason> {
    let target = job.target()?;

    if let Some(flags) = &context.inspection(host)?.missing_flags
        && target.needs_newer_processor()
    {
        return Some(ServerReason::OldProcessor { target, missing_flags: flags.clone() });
    }

    of_install(context, job, host, target).or_else(|| of_rollback(context, job, host, target))
}

fn of_install(context: Context<'_>, job: &Job, host: Uuid, target: Target) -> Option<ServerReason> {
    // A preparation may bring the repository or its key.
    if !job.changes.installs_packages() || job.changes.prepare.is_some() {
        return None;
    }

    let answer = answer(context, host)?;
    let Some(error) = &answer.error else {
        let own: Release = answer.server()?.parse().ok()?;
        let least = offered(context, target)?;
        return (own != least).then_some(ServerReason::UnequalPatches { own, least });
    };

    let releases: Vec<_> = answer
        .offered
        .iter()
        .rev()
        .filter_map(|version| version.parse::<Release>().ok())
        .filter(|release| release.series() == target.series)
        .collect();
    let remedy = if let Some(key) = rejected_key(job, answer, &answer.log, target.series) {
        PackageRemedy::Trust(key)
    } else if releases.iter().any(|release| target.is(*release)) || answer.installed.is_empty() {
        PackageRemedy::Mend
    } else if releases.is_empty() {
        PackageRemedy::AddRepository { log: first_error(&answer.log) }
    } else {
        PackageRemedy::ChooseRelease(releases)
    };

    Some(ServerReason::CannotInstall { error: error.clone(), remedy })
}

fn of_rollback(
    context: Context<'_>,
    job: &Job,
    host: Uuid,
    target: Target,
) -> Option<ServerReason> {
    let former = untouched(context, job, host)?;
    if context.accepts(Risk::NoRollback) {
        return None;
    }
    if target.rollback_restores_tables(former) {
        return Some(ServerReason::RollbackNeedsTables(target));
    }

    let answer = answer(context, host)?;
    if can_keep(answer) {
        return None;
    }

    let remedy = if let Some(key) = rejected_key(job, answer, &answer.former_log, former.series()) {
        PackageRemedy::Trust(key)
    } else if answer.unavailable.is_empty() {
        PackageRemedy::UsePackages
    } else {
        PackageRemedy::Copy {
            names: answer.unavailable.clone(),
            release: former,
            log: first_error(&answer.former_log),
        }
    };

    Some(ServerReason::NoFormerPackages { former, remedy })
}

/// Leaves out the errors of other repositories.
fn own_lines(log: &[String]) -> impl Iterator<Item = &String> {
    log.iter().filter(|line| line.contains("scylla") && !line.contains("-manager"))
}

fn first_error(log: &[String]) -> Option<String> {
    own_lines(log).next().or(log.first()).cloned()
}

/// Finds a missing or expired key in the output of apt or dnf.
fn rejected_key(
    job: &Job,
    answer: &Packages,
    log: &[String],
    series: (u32, u32),
) -> Option<SigningKey> {
    const EXPIRED: &str = "EXPKEYSIG ";

    for line in own_lines(log) {
        for sign in ["NO_PUBKEY ", "Missing key ", EXPIRED] {
            let Some((_, rest)) = line.split_once(sign) else {
                continue;
            };

            let id: String = rest.chars().take_while(char::is_ascii_hexdigit).collect();
            return Some(SigningKey {
                id: id.to_uppercase(),
                has_expired: sign == EXPIRED,
                series,
                is_for_rpm: job.changes.package_manager() == Some("dnf"),
                keyring: answer.keyring.clone(),
            });
        }
    }

    None
}
