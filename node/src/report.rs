//! Converts the node's status to a message of the Admin service.

use group0_api::{convert::texts, v1};
use group0_core::status::{Boot, GroupStatus, PeerStatus, Status, UpgradeFigures};
use std::time::Duration;

/// Converts the node's status to a message of the Admin service. `disk_free_bytes` is a separate
/// argument, because the core does not access disks. It is `None` if the free space cannot be
/// determined.
pub fn status(status: &Status, disk_free_bytes: Option<u64>) -> v1::Status {
    v1::Status {
        sequence: status.sequence,
        cluster_name: status.cluster_name.clone(),
        host_id: status.host.to_string(),
        generation: status.generation.0,
        address: status.address.to_string(),
        release: status.release.clone(),
        clock_micros: status.clock.0,
        ready: status.ready.is_ok(),
        not_ready_reason: status.ready.clone().err().unwrap_or_default(),
        bootstrapped: status.boot == Boot::Completed,
        boot_waiting: boot_waiting(&status.boot),
        flag: status.flag,
        held: status.held,
        proceed: status.proceed,
        feature_enabled: status.feature_enabled,
        upgrade_state: status.upgrade_state.name().to_owned(),
        procedure: Some((&status.procedure).into()),
        group: status.group.as_ref().map(group),
        schema_version: status.schema_version.to_string(),
        peers: status.peers.iter().map(|(host, status)| peer(host.to_string(), status)).collect(),
        upgrade_figures: status.upgrade_figures.as_ref().map(figures),
        round_trip_nanos: nanos(status.cost.round_trip),
        fsync_nanos: nanos(status.cost.fsync),
        operator_epoch: status.operator_epoch,
        disk_free_bytes,
        evidence: Some((&status.evidence).into()),
        state: v1::Stage::from(status.upgrade_state).into(),
    }
}

fn boot_waiting(boot: &Boot) -> String {
    match boot {
        Boot::Joining(waiting) => waiting.clone(),
        Boot::Completed => String::new(),
    }
}

fn group(group: &GroupStatus) -> v1::Group {
    v1::Group {
        id: group.group.to_string(),
        incarnation: group.incarnation.0,
        term: group.term,
        leader: group.leader.map_or_default(|host| host.to_string()),
        commit_index: group.commit,
        applied_index: group.applied,
        log_length: group.log_length,
        voters: texts(&group.voters),
        learners: texts(&group.learners),
        joint: group.joint,
        state_id: group.state_id.map_or_default(|state| state.to_string()),
    }
}

fn peer(host_id: String, peer: &PeerStatus) -> v1::PeerStatus {
    v1::PeerStatus {
        host_id,
        address: peer.address.to_string(),
        up: peer.up,
        status: peer.status.clone(),
        generation: peer.generation.0,
        schema_version: peer.schema_version.map_or_default(|version| version.to_string()),
        pulled_from_generation: peer.pulled_from_generation.map_or(0, |generation| generation.0),
    }
}

fn figures(figures: &UpgradeFigures) -> v1::UpgradeFigures {
    v1::UpgradeFigures {
        started_micros: figures.started.0,
        synchronize_micros: figures.synchronize.0,
        finished_micros: figures.finished.0,
        hops: figures.path.hops,
        fsyncs: figures.path.fsyncs,
        refused_hops: figures.refused_path.hops,
        refused_fsyncs: figures.refused_path.fsyncs,
    }
}

fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
