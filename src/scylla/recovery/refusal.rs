//! The reasons why a recovery has no plan, and those that pods give.

use crate::{plan::finding::RefusalCode, scylla::facts::answer::Node};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};

/// One reason why there is no plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryReason {
    /// Its class.
    pub code: RefusalCode,
    /// The nodes that it concerns. Empty if it concerns the whole cluster.
    pub nodes: Vec<String>,
    /// The reason, and what to do, as text for people.
    pub message: String,
    /// The steps to which its message refers.
    #[serde(skip)]
    pub(crate) next_step: Option<NextStep>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    /// The snapshots of the nodes fill a new cluster.
    NewCluster,
    /// The rows of the nodes are saved before these are given up.
    SaveRows,
}

impl RecoveryReason {
    pub fn new(code: RefusalCode, nodes: Vec<String>, message: impl Into<String>) -> Self {
        Self { code, nodes, message: message.into(), next_step: None }
    }

    pub(super) fn leading_to(self, next_step: NextStep) -> Self {
        Self { next_step: Some(next_step), ..self }
    }
}

/// Returns the distinct reasons why nodes cannot be read. An unreadable node is not necessarily
/// down: after the loss of a majority, a login may fail even on a running node.
pub(super) fn reasons<'a>(nodes: impl Iterator<Item = &'a Node>) -> String {
    let reason = |node: &Node| match &node.answer {
        Ok(facts) => facts.unread.values().next().cloned(),
        Err(failure) => Some(failure.to_string()),
    };

    let distinct: BTreeSet<_> = nodes.filter_map(reason).collect();
    Vec::from_iter(distinct).join("; ")
}

/// A pod that a recovery may have to recreate.
pub(crate) struct RestartedPod {
    pub name: String,
    /// Its StatefulSet and its ordinal.
    pub place: (String, i64),
    /// Whether its node answers as a survivor.
    pub answers: bool,
    /// Whether its StatefulSet has another template now.
    pub is_outdated: bool,
    /// Whether its StatefulSet recreates it only while all pods with lower ordinals are ready.
    pub is_ordered: bool,
}

/// Returns the reasons against recreating the pods of the survivors. `kubectl` has its options and the namespace.
pub(crate) fn against_restarts(pods: &[RestartedPod], kubectl: &str) -> Vec<RecoveryReason> {
    let is_blocked = |pod: &RestartedPod| {
        let is_before =
            |other: &&RestartedPod| other.place.0 == pod.place.0 && other.place.1 < pod.place.1;
        pod.is_ordered && pods.iter().filter(is_before).any(|other| !other.answers)
    };
    let of_set = |set: &String| {
        let own = || pods.iter().filter(|pod| pod.answers && pod.place.0 == *set);
        let name = |pod: &RestartedPod| pod.name.clone();
        let outdated = own().filter(|pod| pod.is_outdated).map(name).collect();
        of_set(outdated, own().filter(|pod| is_blocked(pod)).map(name).collect(), kubectl, set)
    };

    pods.iter()
        .map(|pod| &pod.place.0)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .flat_map(of_set)
        .collect()
}

/// Returns a refusal for each kind of pod that must not be restarted. Kubernetes would recreate the
/// `outdated` pods from a changed template. It would not recreate the `blocked` pods at all.
fn of_set(
    outdated: Vec<String>,
    blocked: Vec<String>,
    kubectl: &str,
    set: &str,
) -> Vec<RecoveryReason> {
    let outdated_message = format!(
        "The template of the StatefulSet has changed since the pod was created, so a restart \
         would also change its release or settings. If only the seeds or the source of \
         scylla.yaml have changed, delete these pods one after the other, once no other refusal is left. Otherwise undo that change: \
         {kubectl} rollout undo statefulset/{set}"
    );

    let blocked_message = format!(
        "The recovery must restart this pod, but Kubernetes would not recreate it. A pod with a \
         lower ordinal is lost, and the StatefulSet has podManagementPolicy OrderedReady. For the \
         pods of scylla-operator, follow `group0-operator recovery-plan --namespace`, which \
         restarts containers. Otherwise suspend Flux or Argo CD, and put Parallel into Git. Then \
         recreate the StatefulSet, which keeps its pods and PVCs: {}",
        crate::scylla::procedure::pods::parallel_start(kubectl, set)
    );

    [
        (RefusalCode::TemplatePending, outdated, outdated_message),
        (RefusalCode::OrderedPods, blocked, blocked_message),
    ]
    .into_iter()
    .filter(|(_, nodes, _)| !nodes.is_empty())
    .map(|(code, nodes, message)| RecoveryReason::new(code, nodes, message))
    .collect()
}

/// Returns the refusals for StatefulSets whose nodes scylla-operator may replace by itself. Each
/// comes with its remedy, which the racks of a cluster may share.
pub(crate) fn replaced(
    remedies: impl IntoIterator<Item = (String, String)>,
) -> Vec<RecoveryReason> {
    let mut sets = BTreeMap::<String, Vec<String>>::new();
    for (set, remedy) in remedies {
        sets.entry(remedy).or_default().push(set);
    }

    let refusal = |(remedy, sets)| {
        let message = format!("scylla-operator may replace lost nodes by itself: {remedy}");
        RecoveryReason::new(RefusalCode::NodesReplaced, sets, message)
    };
    sets.into_iter().map(refusal).collect()
}

/// Returns the refusal for nodes of which nobody knows whether they live.
pub(super) fn no_view(nodes: Vec<String>) -> RecoveryReason {
    let message = "No survivor says whether it sees these nodes up. They may work behind a \
                   firewall, and a recovery would then split the cluster. Add --ssh, or give \
                   `recover` the option --nodetool. If neither can work, run `nodetool status` on \
                   each survivor. Only if all of them show these nodes down, add --assume-down.";
    RecoveryReason::new(RefusalCode::NoView, nodes, message)
}
