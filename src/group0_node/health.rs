//! Decides whether a single node or StatefulSet is healthy. Unknown and outdated observations count
//! as unhealthy.

use super::{
    input::PlanInput,
    node::{NodeView, ObservedNode},
};
use crate::plan::timing::answer_max;
use crate::{
    observation::{NodeName, Pod, PodState, UpgradeState},
    plan::{blocker::Blocker, timing::signed},
};

/// A node that answers, in a running pod.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub name: &'a NodeName,
    pub pod: &'a Pod,
    pub node: &'a ObservedNode,
}

impl Member<'_> {
    pub fn wrong_state(&self, allowed: &[UpgradeState]) -> Option<Blocker> {
        let node = self.name.clone();

        match &self.node.state {
            Ok(UpgradeState::Recovery) => Some(Blocker::InRecovery { node }),
            Ok(state) if !allowed.contains(state) => {
                Some(Blocker::UnexpectedState { node, state: *state })
            }
            // An unknown state makes the node unhealthy.
            Ok(_) | Err(_) => None,
        }
    }

    /// Returns a blocker if this node sees the other one down, or has missed its latest restart.
    pub fn misses(&self, other: &Member<'_>) -> Option<Blocker> {
        let by = self.name.clone();
        let of = other.name.clone();

        match self.node.peers.get(&other.node.host) {
            Some(peer) if peer.up && peer.generation == other.node.generation => None,
            Some(peer) if peer.up => Some(Blocker::PeerKnowsEarlierStart { by, of }),
            _ => Some(Blocker::PeerSeesNodeDown { by, of }),
        }
    }
}

/// Returns an error if this release of the operator does not know the upgrade state that the node
/// reports.
pub(super) fn recognized(name: &NodeName, node: &ObservedNode) -> Result<(), Blocker> {
    match &node.state {
        Err(state) => Err(Blocker::UnknownNodeState { node: name.clone(), state: state.clone() }),
        Ok(_) => Ok(()),
    }
}

impl<'a> PlanInput<'a> {
    /// Returns the nodes that answer. Skips permanently removed nodes, because they still report
    /// the group from which they were removed.
    pub(super) fn members(&self) -> impl Iterator<Item = (&'a NodeName, &'a ObservedNode)> {
        let (age_max, removed) = (answer_max(self.spec), &self.cluster.removed);
        let answering = self
            .observed
            .nodes
            .iter()
            .filter_map(move |(name, view)| Some((name, view.node.fresh(age_max).ok()?)));
        answering.filter(|(_, node)| !removed.contains(&node.host))
    }

    /// Whether every member answers, no matter in which pod it runs.
    pub(super) fn all_members_answer(&self) -> bool {
        self.cluster.members.iter().all(|host| self.members().any(|(_, node)| node.host == *host))
    }

    /// Returns the node if its pod runs, its status is up to date, and it was not permanently
    /// removed. Otherwise returns which of these conditions fails.
    pub(super) fn answering<'b>(
        &self,
        name: &'b NodeName,
        view: &'b NodeView,
    ) -> Result<Member<'b>, Blocker> {
        let unknown = |why: String| Blocker::NodeUnknown { node: name.clone(), why };
        let pod = self.current_pod(name, view).map_err(unknown)?;
        match &pod.state {
            PodState::Down(why) => {
                return Err(Blocker::PodDown { node: name.clone(), why: why.clone() });
            }
            PodState::Broken(why) => {
                return Err(Blocker::PodBroken { node: name.clone(), why: why.clone() });
            }
            PodState::Changing => return Err(not_ready(name, "it is being started or stopped")),
            PodState::Ending => return Err(not_ready(name, "it is being deleted")),
            PodState::Hanging(kubernetes_node) => {
                return Err(Blocker::PodHangs {
                    node: name.clone(),
                    kubernetes_node: kubernetes_node.clone(),
                });
            }
            PodState::Running => {}
        }
        let node = self.fresh(&view.node).map_err(unknown)?;
        if node.sequence < self.journal.node(name).sequence {
            return Err(unknown(
                "the node's answer is outdated: the operator has already seen a newer answer"
                    .into(),
            ));
        }
        if self.cluster.removed.contains(&node.host) {
            return Err(Blocker::ExcludedAlive { node: name.clone(), host: node.host });
        }
        Ok(Member { name, pod, node })
    }

    /// Returns the pod if its observation is up to date. Returns an error if the observation is too
    /// old, or if the operator already knows of a newer version of the pod.
    pub(super) fn current_pod<'b>(
        &self,
        name: &NodeName,
        view: &'b NodeView,
    ) -> Result<&'b Pod, String> {
        let pod = self.fresh(&view.pod)?;
        if pod.version < self.journal.node(name).pod_version {
            return Err("the cached copy of its pod is outdated: the operator has already seen a \
                        newer version"
                .into());
        }
        Ok(pod)
    }

    /// Returns the node if it answers and serves clients as a full member. If its pod has the Raft
    /// flag (`consistent_cluster_management`), the process must also have been started with that
    /// flag. If one of these conditions fails, returns that condition as the error.
    pub(super) fn healthy<'b>(
        &self,
        name: &'b NodeName,
        view: &'b NodeView,
    ) -> Result<Member<'b>, Blocker> {
        let member = self.answering(name, view)?;
        let node = member.node;
        recognized(name, node)?;
        if let Err(why) = node.bootstrapped.as_ref().and(node.ready.as_ref()) {
            return Err(not_ready(name, why));
        }
        if member.pod.flag && !node.flag {
            return Err(Blocker::FlagNotTaken { node: name.clone() });
        }
        Ok(member)
    }

    /// Whether this node needs a restart, because it is down or has not become ready within
    /// `deadlines.podReady`. As exceptions, returns `false` in these cases:
    ///
    /// - The node was permanently removed or reports an unknown upgrade state. A restart would not
    ///   help.
    /// - The pod is terminating. Kubernetes recreates it anyway.
    /// - Nothing is known about the pod.
    pub(super) fn needs_restart(&self, name: &NodeName, view: &NodeView) -> bool {
        match self.healthy(name, view) {
            Ok(_)
            | Err(
                Blocker::UnknownNodeState { .. }
                | Blocker::ExcludedAlive { .. }
                | Blocker::PodHangs { .. },
            ) => false,
            Err(Blocker::PodDown { .. } | Blocker::PodBroken { .. }) => true,
            Err(_) => self
                .current_pod(name, view)
                .is_ok_and(|pod| pod.state != PodState::Ending && self.had_time(pod)),
        }
    }

    /// Whether this pod was started at least `deadlines.podReady` ago, so that it should be ready
    /// by now. If the clock was set back, the pod may seem to start in the future. The pod's age is
    /// then measured from the time when the upgrade last made progress.
    pub(super) fn had_time(&self, pod: &Pod) -> bool {
        let last_moved = self.journal.progress.as_ref().map_or(self.now, |progress| progress.since);
        let since = if pod.since > self.now { last_moved } else { pod.since };
        self.now.duration_since(since) >= signed(self.spec.deadlines.pod_ready.into())
    }
}

fn not_ready(name: &NodeName, why: &str) -> Blocker {
    Blocker::PodNotReady { node: name.clone(), why: why.into() }
}
