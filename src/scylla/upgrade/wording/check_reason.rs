//! Words the reason of a check, with its remedy.

use super::{audience::Audience, command_reason, commit_reason, pod_reason, server_reason};
use crate::{
    scylla::upgrade::reason::{CheckReason, NodeFailure},
    stored::request::Risk,
    text::outline::Entry,
};

pub(crate) fn entries(reason: &CheckReason, audience: Audience<'_>) -> Vec<Entry> {
    let text = match reason {
        CheckReason::RunningRepair(repair) => format!(
            "{repair} {}, or {}.",
            audience.await_repair(),
            audience.accept(Risk::EndedRepair)
        ),
        CheckReason::UnreadableMetrics(error) => format!(
            "{error}, so the run could not see whether the change harms clients. {}. To continue \
             without that check, {}",
            audience.open_metrics(),
            audience.accept(Risk::Unwatched)
        ),
        CheckReason::ClientErrors(harm) => format!(
            "No node stops, because {harm}. Roll back, or {}.",
            audience.accept(Risk::ClientErrors)
        ),
        CheckReason::Unwatched => format!(
            "no client has tested the change. Start the clients, or {}",
            audience.accept(Risk::Unwatched)
        ),
        CheckReason::BrokenCheck(error) => format!("No node has the change yet, but {error}"),
        CheckReason::ChangedMetadata(comparison) => {
            let remedy = format!(
                "Restore what you need in cqlsh. To continue despite the difference, {}.",
                audience.accept(Risk::ChangedRoles)
            );
            return comparison.text().into_iter().chain([remedy]).map(Entry::Item).collect();
        }
        CheckReason::UnreadableAfterRestart(node) => {
            format!("{node} has had its restart, and cannot be read now. Bring it back.")
        }
        CheckReason::Servers { reasons, cluster_size } => {
            return server_reason::entries(reasons, *cluster_size);
        }
        CheckReason::Command(reason) => return command_reason::entries(reason),
        CheckReason::Pod(reason) => pod_reason::of_pod(reason, audience),
        CheckReason::Commit(reason) => commit_reason::text(reason, audience),
    };

    vec![Entry::Item(text)]
}

/// Says why a node has failed.
pub(crate) fn of_failure(failure: &NodeFailure) -> String {
    let error = failure.error.as_deref().unwrap_or("the journal has no cause");

    match &failure.log {
        Some(line) => format!("{error}. Its log says: {}", line.trim_end_matches('.')),
        None => error.into(),
    }
}
