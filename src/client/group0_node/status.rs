//! Converts a status of the Admin service into [`ObservedNode`]. A status that cannot be parsed is
//! an error.

use crate::{
    group0_node::node::{Group, ObservedNode, Peer, UpgradeTimes},
    observation::{HostId, Procedure},
};
use group0_api::{
    convert::{self, InvalidField, host, hosts},
    v1,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// Returns the smallest offset of the node's clock that this answer proves. The node has read its clock
/// at some moment between the request and the answer.
pub fn clock_offset(
    status: &v1::Status,
    asked_at: Timestamp,
    answered_at: Timestamp,
) -> Result<SignedDuration, String> {
    let clock = time(status.clock_micros)?;
    Ok(clock.duration_since(clock.min(answered_at).max(asked_at)))
}

/// Converts a status of a node whose clock has this offset.
pub fn observed_node(
    status: &v1::Status,
    clock_offset: SignedDuration,
) -> Result<ObservedNode, String> {
    Ok(ObservedNode {
        sequence: status.sequence,
        host: host("host_id", &status.host_id).map_err(text)?,
        generation: status.generation,
        release: status.release.clone(),
        clock_offset,
        ready: unless(status.ready, &status.not_ready_reason),
        bootstrapped: unless(status.bootstrapped, &status.boot_waiting),
        flag: status.flag == Some(true),
        proceed: status.proceed,
        held: status.held,
        feature_enabled: status.feature_enabled,
        state: status.state().try_into().map_err(|_| status.upgrade_state.clone()),
        procedure: status
            .procedure
            .as_ref()
            .map_or(Ok(Procedure::Idle), TryInto::try_into)
            .map_err(text)?,
        group: status.group.as_ref().map(group).transpose().map_err(text)?,
        schema_version: status.schema_version.clone(),
        peers: status
            .peers
            .iter()
            .map(peer)
            .collect::<Result<BTreeMap<_, _>, _>>()
            .map_err(text)?,
        upgrade_times: status.upgrade_figures.as_ref().map(upgrade_times).transpose()?,
        epoch: status.operator_epoch,
        disk_free: status.disk_free_bytes,
        evidence: status
            .evidence
            .as_ref()
            .map(TryInto::try_into)
            .transpose()
            .map_err(text)?
            .unwrap_or_default(),
    })
}

#[expect(clippy::needless_pass_by_value, reason = "given to map_err")]
fn text(error: InvalidField) -> String {
    format!("its status cannot be read: {error}")
}

fn unless(holds: bool, why_not: &str) -> Result<(), String> {
    match (holds, why_not) {
        (true, _) => Ok(()),
        (false, "") => Err("it gives no reason".into()),
        (false, why) => Err(why.into()),
    }
}

fn time(micros: i64) -> Result<Timestamp, String> {
    Timestamp::from_microsecond(micros)
        .map_err(|error| format!("its status has the invalid time '{micros}': {error}"))
}

fn group(group: &v1::Group) -> Result<Group, InvalidField> {
    let leader = if group.leader.is_empty() { None } else { Some(host("leader", &group.leader)?) };
    Ok(Group {
        id: convert::group("group.id", &group.id)?,
        leader,
        voters: hosts("voters", &group.voters)?,
        learners: hosts("learners", &group.learners)?,
        joint: group.joint,
        commit: group.commit_index,
        state_id: group.state_id.clone(),
    })
}

fn peer(peer: &v1::PeerStatus) -> Result<(HostId, Peer), InvalidField> {
    let peer_state = Peer {
        up: peer.up,
        status: peer.status.clone(),
        generation: peer.generation,
        pulled_from_generation: peer.pulled_from_generation,
    };
    Ok((host("peers.host_id", &peer.host_id)?, peer_state))
}

fn upgrade_times(upgrade_times: &v1::UpgradeFigures) -> Result<UpgradeTimes, String> {
    Ok(UpgradeTimes {
        started: time(upgrade_times.started_micros)?,
        synchronize: time(upgrade_times.synchronize_micros)?,
        finished: time(upgrade_times.finished_micros)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_status_field_is_named() {
        let status = v1::Status { host_id: "nobody".into(), ..v1::Status::default() };
        let why = observed_node(&status, SignedDuration::ZERO).unwrap_err();
        assert_eq!(why, "its status cannot be read: host_id 'nobody' is not a UUID");
        let procedure = v1::Procedure { phase: 77, ..v1::Procedure::default() };
        let status = v1::Status {
            host_id: HostId::of(1).to_string(),
            procedure: Some(procedure),
            ..v1::Status::default()
        };
        let why = observed_node(&status, SignedDuration::ZERO).unwrap_err();
        assert_eq!(why, "its status cannot be read: phase '77' is not known to this release");
    }

    #[test]
    fn a_slow_answer_is_no_wrong_clock() {
        let at = |second| Timestamp::from_second(second).unwrap();
        let offset = |second: i64| {
            let status = v1::Status { clock_micros: second * 1_000_000, ..v1::Status::default() };
            clock_offset(&status, at(10), at(14)).unwrap().as_secs()
        };

        assert_eq!([7, 10, 14, 16].map(offset), [-3, 0, 0, 2]);
    }

    #[test]
    fn unknown_disk_space_differs_from_a_full_disk() {
        for free in [None, Some(0), Some(1 << 30)] {
            let status = v1::Status {
                host_id: HostId::of(1).to_string(),
                procedure: Some(v1::Procedure {
                    phase: v1::procedure::Phase::Idle.into(),
                    ..v1::Procedure::default()
                }),
                disk_free_bytes: free,
                ..v1::Status::default()
            };
            assert_eq!(observed_node(&status, SignedDuration::ZERO).unwrap().disk_free, free);
        }
    }
}
