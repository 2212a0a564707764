//! Refuses a template whose server would run as a user who does not own the data.
//!
//! ScyllaDB refuses each file of another owner, unless it runs as root (`utils/directories.cc`).
//! So `fsGroup` does not help.

use super::drift::{Drift, ImageChange};
use crate::{
    scylla::{
        instance::{Layout, Server, User},
        observation::answers,
        release::{Behavior, Release},
        upgrade::{
            context::Context,
            reason::pod::{Account, OwnerChange},
            wording::commit_reason,
        },
    },
    stored::request::Risk,
};

pub(crate) fn change(context: Context<'_>, drift: &Drift) -> Option<OwnerChange> {
    if context.accepts(Risk::OtherUser) {
        return None;
    }

    // Only a node that serves proves that its user may have the files.
    drift.outdated.iter().find_map(|host| {
        let pod = context.node(*host)?;
        let running = answers::running_release(context.input, pod)?;
        let next_release = match drift.image {
            ImageChange::To(target) => target.release(),
            ImageChange::Same | ImageChange::ToUnknown => running,
        };

        of_pod(context.inventory().layout(pod)?, running, next_release)
    })
}

/// Words that refusal for a pod in a recovery, which has no consent to it.
pub(crate) fn other_owner(layout: &Layout, running: Release, next: Release) -> Option<String> {
    Some(commit_reason::of_owner(&of_pod(layout, running, next)?, None))
}

fn of_pod(layout: &Layout, running: Release, next_release: Release) -> Option<OwnerChange> {
    let (present, next) = (layout.present.as_ref().ok()?, layout.next.as_ref().ok()?);

    let from = account(present.user, running);
    let to = account(next.user, next_release);
    if from == to || to == Account::Id(0) || gives_files_to(next, to) {
        return None;
    }

    Some(OwnerChange {
        namespace: layout.namespace.clone(),
        set: layout.set.clone(),
        from,
        to,
        image: next.image.clone(),
        mounts: next.data_mounts.clone(),
    })
}

/// Whether an init container may give the files to this user. Only the image knows the id of a name.
fn gives_files_to(server: &Server, user: Account) -> bool {
    match (server.new_owner.as_deref(), user) {
        (None, _) => server.changes_owner,
        (Some("" | "root" | "0"), _) => false,
        (Some(owner), Account::Id(id)) => owner.parse().map_or(true, |owner: i64| owner == id),
        (Some(owner), Account::Scylla) => owner == "scylla" || owner.parse::<i64>().is_ok(),
    }
}

/// An image of another maker may have any user. Its operator then accepts the risk.
fn account(user: User, release: Release) -> Account {
    match user {
        User::Id(id) => Account::Id(id),
        User::OfImage if Behavior::UnprivilegedImage.holds(release) => Account::Scylla,
        User::OfImage => Account::Id(0),
    }
}
