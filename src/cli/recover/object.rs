//! The stand-in for a `Group0Upgrade`, which is the journal of `recover`.

use super::args::{NEWER_RELEASE, NO_SNAPSHOT, RecoverArguments};
use crate::{
    crd::{ConfirmedDead, Group0Upgrade},
    error::Error,
    servers::{
        journal::{
            record::Recorded as _,
            recovery::sanitized,
            store::{JournalStore, Storage},
        },
        standin::new_object,
    },
    stored::journal::RecoveryState,
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// Returns the journal with the last recovery: the local one, or that of the record.
pub(in crate::cli) fn valid(
    local: Option<Group0Upgrade>,
    journal_store: &mut JournalStore<impl Storage>,
) -> Result<Option<Group0Upgrade>, Error> {
    let local = local.filter(|object| last_recovery(object).is_some());
    let stored = journal_store.newer(local.as_ref())?.or(local).map(sanitized);

    if stored.as_ref().is_none_or(|object| object.open_runs().is_empty()) {
        journal_store.begin_anew();
    }
    Ok(stored)
}

pub(super) fn last_recovery(object: &Group0Upgrade) -> Option<RecoveryState> {
    object.status.as_ref()?.journal.as_ref()?.recovery_state()
}

pub(super) fn active_recovery(object: &Group0Upgrade) -> Option<RecoveryState> {
    object.status.as_ref()?.journal.as_ref()?.active_recovery_state()
}

/// Returns the object for these options. It continues the `begun` one.
pub(in crate::cli) fn declared(
    arguments: &RecoverArguments,
    begun: Option<Group0Upgrade>,
    lost: &BTreeSet<Uuid>,
) -> Group0Upgrade {
    let mut object = begun.unwrap_or_else(new_object);

    let spec = &mut object.spec.recovery;
    spec.confirm_dead = lost
        .iter()
        .map(|host| ConfirmedDead { host_id: host.to_string(), reason: "--lost".into() })
        .collect();
    spec.skip_repair = arguments.skip_repair;
    spec.skip_snapshot = arguments.accepts(NO_SNAPSHOT);
    spec.allow_newer_release |= arguments.accepts(NEWER_RELEASE);
    // An approved choice stays until an option changes it.
    if arguments.replaces_none() {
        spec.replace_lost_nodes = false;
        spec.add_nodes = None;
    }
    if let Some(target) = arguments.to {
        spec.to_release = Some(target.to_string());
    }

    if let Some(journal) = object.status.as_mut().and_then(|status| status.journal.as_mut()) {
        // The person may have suspended another writer since, or switched a host off.
        journal.changes.clear();
        journal.update_recovery(|state| {
            state.contradiction = None;
            if arguments.retry == Some(state.retries + 1) {
                state.retry();
            }
        });
    }

    object
}
