//! Describes a node in one line, for the report of a run that does not end.

use group0_core::{
    ids::HostId,
    status::{Procedure, Status},
};

/// The state of a node, and what it waits for. Host ids are shortened.
pub fn standing(status: &Status) -> String {
    let short = |host: &HostId| host.to_string().split('-').next().unwrap_or_default().to_owned();
    let waits = match &status.procedure {
        Procedure::Running { step, waiting, .. } => {
            let waiting: Vec<_> = waiting.iter().map(ToString::to_string).collect();
            format!("{} waits for {}", step.name(), waiting.join("; "))
        }
        other => format!("{other:?}"),
    };
    let peers: Vec<_> = status
        .peers
        .iter()
        .map(|(host, peer)| {
            format!("{} {} {}", short(host), peer.status, if peer.up { "up" } else { "down" })
        })
        .collect();
    let group = status.group.as_ref().map(|group| {
        let voters: Vec<_> = group.voters.iter().map(short).collect();
        let leader = group.leader.as_ref().map(short);
        format!(
            "{} of voters {} led by {leader:?} in {}",
            group.group,
            voters.join(" "),
            group.term
        )
    });
    format!(
        "{}, {}, flag {:?} held {} enabled {}, boot {:?}: {waits}; group {group:?}; peers {}",
        short(&status.host),
        status.upgrade_state,
        status.flag,
        status.held,
        status.feature_enabled,
        status.boot,
        peers.join(", ")
    )
}
