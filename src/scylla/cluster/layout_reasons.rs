//! Finds the reasons against a recovery in the layout of pods. They apply whichever nodes are lost.
//!
//! The recovery refuses for these reasons. `health` and the condition `RecoveryPossible` name the
//! same ones while the cluster is whole.

use crate::scylla::{
    facts::{
        node::{Facts, Migration},
        pod::PodFacts,
    },
    instance::FileSource,
    release::Behavior,
};
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LayoutReason {
    /// The text says why the server's container is not found.
    UnknownServer(String),
    /// A restart of a survivor would decommission it, in this container.
    StopHook(String),
    /// No ConfigMap has `scylla.yaml`, so no survivor can learn the leader.
    FixedFile,
    /// The text says why a write to a ConfigMap or a Service would fail.
    RefusedWrite(String),
    /// scylla-operator may replace lost nodes by itself. The text says how to end that.
    ReplacedNodes(String),
}

/// Whether the recovery of these nodes needs `recovery_leader` in `scylla.yaml`.
pub(crate) fn needs_leader<'a>(mut nodes: impl Iterator<Item = &'a Facts>) -> bool {
    nodes.all(|facts| facts.has(Behavior::RecoveryLeader) && facts.topology == Migration::Raft)
}

/// Returns each reason with the pods that have it.
pub(crate) fn of(
    pods: &BTreeMap<String, PodFacts>,
    needs_leader: bool,
) -> BTreeMap<LayoutReason, Vec<String>> {
    let mut reasons = BTreeMap::<_, Vec<_>>::new();
    for (name, pod) in pods {
        for reason in of_pod(pod, needs_leader) {
            reasons.entry(reason).or_default().push(name.clone());
        }
    }

    reasons
}

fn of_pod(pod: &PodFacts, needs_leader: bool) -> Vec<LayoutReason> {
    let mut reasons =
        Vec::from_iter(pod.replacement_remedy.clone().map(LayoutReason::ReplacedNodes));
    if needs_leader {
        reasons.extend(pod.refused_write.clone().map(LayoutReason::RefusedWrite));
    }

    // Facts that a former release has saved have no layout.
    let Some(layout) = &pod.layout else { return reasons };

    if let Err(reason) = &layout.next {
        reasons.push(LayoutReason::UnknownServer(reason.clone()));
    }
    if let Some(container) = layout.decommissioning_container() {
        reasons.push(LayoutReason::StopHook(container.into()));
    }
    if needs_leader && layout.file.is_fixed() {
        reasons.push(LayoutReason::FixedFile);
    }

    reasons
}

impl LayoutReason {
    pub fn cause(&self) -> String {
        match self {
            Self::UnknownServer(reason) => format!("A recovery cannot restart the pods: {reason}."),
            Self::StopHook(container) => format!(
                "A stop hook of the container {container} decommissions the node, so a recovery \
                 cannot restart the survivors."
            ),
            Self::FixedFile => {
                format!("A recovery must set recovery_leader, but {}.", FileSource::NO_CONFIG_MAP)
            }
            Self::RefusedWrite(reason) => {
                format!("The recovery would fail at one of its writes: {reason}.")
            }
            Self::ReplacedNodes(_) => "scylla-operator may replace lost nodes by itself.".into(),
        }
    }

    pub fn remedy(&self) -> String {
        let text = match self {
            Self::UnknownServer(_) => NAME_CONTAINER,
            Self::StopHook(_) => REMOVE_HOOK,
            Self::FixedFile => {
                "Mount that file from a ConfigMap: `group0-operator explain scylladb/layouts` \
                 has the steps."
            }
            Self::RefusedWrite(_) => {
                "Remove that cause. If the operator lacks a permission, upgrade its chart, with \
                 scylla.portForward=true."
            }
            Self::ReplacedNodes(remedy) => &format!("To end that, {remedy}"),
        };

        text.into()
    }
}

pub(crate) const NAME_CONTAINER: &str =
    "Name the server's container in spec.clusterRef.container of the Group0Upgrade.";
pub(crate) const REMOVE_HOOK: &str = "Remove the hook without running it: `group0-operator explain \
                                      scylladb/layouts` has the steps.";
