//! Decides whether the age of its container explains why a node does not answer.

use crate::{
    observation::{KubernetesNode, NodeName, Pod, PodState},
    scylla::{
        cluster::members::START_MAX,
        facts::cluster::{ClusterFacts, Downtime, Probe, Vitals},
        input::PlanInput,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use uuid::Uuid;

/// A node whose container has started counts as starting for this time. After that, it does so only while its peers
/// have not heard of it: a large node loads its tables before it gossips.
const CONTAINER_START_MAX: SignedDuration = SignedDuration::from_mins(5);

/// The last heartbeat of a process reaches all its peers within this time.
const GOSSIP_DELAY: SignedDuration = SignedDuration::from_secs(10);

/// A node that gossips, but that its peers still see down, is heard of within this time.
const SILENCE_MAX: SignedDuration = SignedDuration::from_secs(15);

/// Returns the sign of a start for a pod whose container may still be starting its node.
pub(super) fn probe(
    input: &PlanInput<'_>,
    cluster: &ClusterFacts,
    name: &NodeName,
) -> Option<Probe> {
    let pod = input.pod(name)?;
    let host = input.state.host_of(name).map(|host| host.0);
    let peers: Vec<_> = cluster.vitals.values().collect();

    may_be_starting(pod, host, &peers, input.now).then_some(Probe::Container { since: pod.since })
}

fn may_be_starting(pod: &Pod, host: Option<Uuid>, peers: &[&Vitals], now: Timestamp) -> bool {
    if !matches!(pod.state, PodState::Running | PodState::Changing) {
        return false;
    }
    // No kubelet updates such a pod, so its state is of the past.
    if pod.kubernetes_node != KubernetesNode::Exists {
        return false;
    }

    let heard_by = |peer: &Vitals| peer.heard.get(&host?).copied();
    let last_heard = peers.iter().filter_map(|peer| heard_by(peer)).max();

    // A peer dates its news of a dead member at its own start, so only later news are a sign of life.
    let has_gossiped = peers.iter().any(|peer| {
        heard_by(peer).zip(peer.started).is_some_and(|(heard, started)| {
            heard.duration_since(pod.since) > GOSSIP_DELAY
                && heard.duration_since(started) >= Downtime::MIN
        })
    });
    if has_gossiped && last_heard.is_some_and(|at| now.duration_since(at) > SILENCE_MAX) {
        return false;
    }

    let is_loading = last_heard.is_some_and(|at| at <= pod.since);
    now.duration_since(pod.since) < if is_loading { START_MAX } else { CONTAINER_START_MAX }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: Uuid = Uuid::from_u128(1);
    const MINUTE: i64 = 60;

    /// The container starts at zero.
    fn at(seconds: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + SignedDuration::from_hours(1) + SignedDuration::from_secs(seconds)
    }

    fn pod(kubernetes_node: KubernetesNode) -> Pod {
        Pod {
            uid: String::new(),
            version: 0,
            state: PodState::Running,
            since: at(0),
            flag: false,
            hold: false,
            template_hash: String::new(),
            kubernetes_node,
            volume_gone: false,
        }
    }

    fn starts(peer_started: i64, heard: i64, now: i64) -> bool {
        let peer = Vitals {
            started: Some(at(peer_started)),
            heard: [(HOST, at(heard))].into(),
            ..Vitals::default()
        };
        may_be_starting(&pod(KubernetesNode::Exists), Some(HOST), &[&peer], at(now))
    }

    #[test]
    fn a_start_may_take_twenty_minutes_but_a_death_after_it_is_no_start() {
        assert!(starts(-900, -MINUTE, 20 * MINUTE));
        assert!(!starts(-900, 8 * MINUTE, 20 * MINUTE));
        assert!(!starts(-900, -MINUTE, 40 * MINUTE));
    }

    #[test]
    fn a_node_that_has_gossiped_and_falls_silent_does_not_start_however_young_its_container() {
        assert!(starts(-900, 40, 42));
        assert!(!starts(-900, 40, 65));
        assert!(!starts(0, 2 * MINUTE, 3 * MINUTE));
    }

    #[test]
    fn a_peer_that_has_started_sooner_shows_no_life_of_a_slow_node() {
        assert!(starts(0, 30, 3 * MINUTE));
    }

    #[test]
    fn nothing_starts_on_a_deleted_kubernetes_node() {
        assert!(may_be_starting(&pod(KubernetesNode::Exists), None, &[], at(10)));
        assert!(!may_be_starting(&pod(KubernetesNode::Deleted), None, &[], at(10)));
    }
}
