//! The options of a recovery in which the survivors get a newer release.

use crate::{
    cli::options::{
        recover::{RecoverArguments, UNDOCUMENTED},
        values::script,
    },
    error::Error,
    scylla::recovery::{Situation, version_upgrade},
    servers::{actions::install::Installer, journal::recovery::RecoveryJournal},
    stored::request::{Changes, Target},
};

pub(super) fn installer(arguments: &RecoverArguments) -> Result<Installer, Error> {
    let mut changes = Changes { install: arguments.install.clone(), ..Changes::default() };
    if let Some(name) = &arguments.install
        && let Some(path) = name.strip_prefix('@')
    {
        changes.scripts.insert(name.clone(), script(path)?);
    }

    Ok(Installer { changes })
}

/// Returns the new release, which may be that of a recovery that has begun. Fails if an option
/// for it is missing.
pub(super) fn checked(
    arguments: &RecoverArguments,
    situation: &Situation<'_>,
) -> Result<Option<Target>, Error> {
    if situation.options.release.is_none() && arguments.install.is_some() {
        return Err(Error::mistake("--install needs the release: add --to, such as --to 2026.1"));
    }

    let Some(target) = situation.new_release() else { return Ok(None) };
    if arguments.to.is_some_and(|to| to != target) {
        return Err(Error::mistake(format!(
            "this recovery has begun with --to {target}; finish it with that release"
        )));
    }

    let is_due =
        situation.survivors().iter().any(|node| version_upgrade::lacks(node.facts, target));
    if is_due && arguments.install.is_none() && !arguments.dry_run {
        return Err(Error::mistake(format!(
            "a survivor needs {target}, so give --install: apt, dnf, or your command that installs \
             the release"
        )));
    }

    Ok(Some(target))
}

/// Whether the plan may only be shown, because nobody has consented to its version upgrade.
pub(in crate::cli) fn lacks_consent(
    arguments: &RecoverArguments,
    begun: Option<&RecoveryJournal>,
) -> bool {
    let is_approved =
        begun.and_then(RecoveryJournal::active).is_some_and(|state| state.new_release.is_some());
    let is_wanted =
        arguments.to.is_some() || begun.is_some_and(|object| object.recovery.to_release.is_some());

    is_wanted && !is_approved && !arguments.accepts(UNDOCUMENTED)
}
