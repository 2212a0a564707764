//! Words an obstacle with its remedy.

use super::{audience::Audience, command_obstacle, commit_fault, machine_fault, pod_obstacle};
use crate::{
    scylla::{
        request::Risk,
        upgrade::reason::{NodeFailure, Obstacle},
    },
    text::outline::Entry,
};

pub(crate) fn entries(obstacle: &Obstacle, audience: Audience<'_>) -> Vec<Entry> {
    let text = match obstacle {
        Obstacle::RunningRepair(repair) => format!(
            "{repair} {}, or {}.",
            audience.await_repair(),
            audience.accept(Risk::EndedRepair)
        ),
        Obstacle::UnreadableMetrics(error) => format!("{error}. {}", audience.open_metrics()),
        Obstacle::ClientErrors(harm) => format!(
            "No node stops, because {harm}. Roll back, or {}.",
            audience.accept(Risk::ClientErrors)
        ),
        Obstacle::Unwatched => format!(
            "no client has tested the change. Start the clients, or {}",
            audience.accept(Risk::Unwatched)
        ),
        Obstacle::BrokenCheck(error) => format!("No node has the change yet, but {error}"),
        Obstacle::ChangedMetadata(comparison) => {
            let remedy = format!(
                "Restore what you need in cqlsh. To go on with a difference, {}.",
                audience.accept(Risk::ChangedRoles)
            );
            return comparison.text().into_iter().chain([remedy]).map(Entry::Item).collect();
        }
        Obstacle::UnreadableAfterRestart(node) => {
            format!("{node} has had its restart, and cannot be read now. Bring it back.")
        }
        Obstacle::Machines { faults, cluster_size } => {
            return machine_fault::entries(faults, *cluster_size);
        }
        Obstacle::Command(obstacle) => return command_obstacle::entries(obstacle),
        Obstacle::Pod(obstacle) => pod_obstacle::of_pod(obstacle, audience),
        Obstacle::Commit(fault) => commit_fault::text(fault, audience),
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
