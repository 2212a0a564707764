//! Decides whether the age of its container explains why a node does not answer.

use crate::{
    observation::{KubernetesNode, NodeName, Pod, PodState},
    scylla::{
        cluster::members::START_MAX,
        facts::cluster::{ClusterFacts, Probe},
        input::PlanInput,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// A node whose container has started counts as starting for this time. After that, it does so only while its peers
/// have not heard of it: a large node loads its tables before it gossips.
const CONTAINER_START_MAX: SignedDuration = SignedDuration::from_mins(5);

/// A container and its process get their times in whole seconds from the same machine.
const ROUNDING: SignedDuration = SignedDuration::from_secs(1);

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
    let news = News {
        process_started: host.and_then(|host| cluster.pulses.get(&host)?.started),
        last_heard: cluster
            .vitals
            .values()
            .filter_map(|peer| peer.heard.get(&host?))
            .max()
            .copied(),
    };

    may_be_starting(pod, news, input.now).then_some(Probe::Container { since: pod.since })
}

/// What its peers know of a node.
#[derive(Clone, Copy, Default)]
struct News {
    /// The start of its last process that has gossiped.
    process_started: Option<Timestamp>,
    /// `None` unless a peer sees it down.
    last_heard: Option<Timestamp>,
}

fn may_be_starting(pod: &Pod, news: News, now: Timestamp) -> bool {
    if !matches!(pod.state, PodState::Running | PodState::Changing) {
        return false;
    }
    // No kubelet updates such a pod, so its state is of the past.
    if pod.kubernetes_node != KubernetesNode::Exists {
        return false;
    }

    let has_gossiped =
        news.process_started.is_some_and(|at| at.duration_since(pod.since) >= -ROUNDING);
    if has_gossiped && news.last_heard.is_some_and(|at| now.duration_since(at) > SILENCE_MAX) {
        return false;
    }

    let is_loading = news.last_heard.is_some_and(|at| at <= pod.since);
    now.duration_since(pod.since) < if is_loading { START_MAX } else { CONTAINER_START_MAX }
}

#[cfg(test)]
mod tests {
    use super::*;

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

    fn starts(process_started: i64, heard: i64, now: i64) -> bool {
        let news = News { process_started: Some(at(process_started)), last_heard: Some(at(heard)) };
        may_be_starting(&pod(KubernetesNode::Exists), news, at(now))
    }

    #[test]
    fn a_start_may_take_twenty_minutes_but_a_death_after_it_is_no_start() {
        assert!(starts(-900, -MINUTE, 20 * MINUTE));
        assert!(!starts(5, 8 * MINUTE, 20 * MINUTE));
        assert!(!starts(-900, -MINUTE, 40 * MINUTE));
    }

    #[test]
    fn a_node_that_has_gossiped_and_falls_silent_does_not_start_however_young_its_container() {
        assert!(starts(5, 20, 22));
        assert!(!starts(5, 20, 45));
    }

    /// A peer dates its news of a dead member at its own start.
    #[test]
    fn a_peer_that_has_started_sooner_shows_no_life_of_a_slow_node() {
        assert!(starts(-900, 30, 3 * MINUTE));
    }

    #[test]
    fn nothing_starts_on_a_deleted_kubernetes_node() {
        assert!(may_be_starting(&pod(KubernetesNode::Exists), News::default(), at(10)));
        assert!(!may_be_starting(&pod(KubernetesNode::Deleted), News::default(), at(10)));
    }
}
