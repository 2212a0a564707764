//! Opens the journal of `recover`, and writes the options into it.

use crate::{
    cli::options::recover::{NEWER_RELEASE, NO_SNAPSHOT, RecoverArguments, UNTESTED_FEATURES},
    crd::ConfirmedDead,
    error::Error,
    servers::journal::{
        record::Recorded as _,
        recovery::RecoveryJournal,
        store::{JournalStore, Storage},
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the journal with the last recovery: the local one, or that of the record.
pub(in crate::cli) fn valid(
    local: Option<RecoveryJournal>,
    journal_store: &mut JournalStore<impl Storage>,
) -> Result<Option<RecoveryJournal>, Error> {
    let local = local.filter(|stored| stored.last().is_some());
    let stored = journal_store.newer(local.as_ref())?.or(local).map(RecoveryJournal::sanitized);

    if stored.as_ref().is_none_or(|stored| stored.open_runs().is_empty()) {
        journal_store.begin_anew();
    }
    Ok(stored)
}

/// Returns the journal for these options. It continues the `begun` one.
pub(in crate::cli) fn declared(
    arguments: &RecoverArguments,
    begun: Option<RecoveryJournal>,
    lost: &BTreeSet<Uuid>,
) -> RecoveryJournal {
    let mut stored = begun.unwrap_or_default();

    let request = &mut stored.recovery;
    request.confirm_dead = lost
        .iter()
        .map(|host| ConfirmedDead { host_id: host.to_string(), reason: "--lost".into() })
        .collect();
    request.skip_repair = arguments.skip_repair;
    request.skip_snapshot = arguments.accepts(NO_SNAPSHOT);
    request.allow_newer_release |= arguments.accepts(NEWER_RELEASE);
    request.allow_untested_features |= arguments.accepts(UNTESTED_FEATURES);
    // An approved choice stays until an option changes it.
    if arguments.replaces_none() {
        request.replace_lost_nodes = false;
        request.add_nodes = None;
    }
    if let Some(target) = arguments.to {
        request.to_release = Some(target.to_string());
    }

    if let Some(journal) = &mut stored.state {
        // The person may have suspended another writer since, or switched a host off.
        journal.changes.clear();
        journal.update_recovery(|state| {
            state.contradiction = None;
            if arguments.retry == Some(state.retries + 1) {
                state.retry();
            }
        });
    }

    stored
}
