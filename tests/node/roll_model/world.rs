//! The state of the model: three pods of one StatefulSet, the stored `Group0Upgrade`, and up to two
//! operators. `moves` defines the possible events, and `verbs` the effects of the operator's
//! actions.

use crate::roll_model::{
    operator::{Answer, Seen, Sight},
    seen,
};
use group0_operator::testing::{
    reconcile::operator::Operator,
    stored::journal::{Action, Journal},
};
use std::{collections::BTreeSet, sync::Arc};

/// The number of pods.
pub const PODS: usize = 3;

/// The highest epoch when the journal was lost.
const FORMER_EPOCH: u32 = 7;

/// The ordinal of a pod.
pub type Place = usize;

/// The faults and settings of a search.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// The number of crashes of a pod.
    pub crashes: u8,
    /// How often all pods crash at the same time.
    pub outages: u8,
    /// How often somebody deletes a pod, which is recreated from the current template.
    pub deletions: u8,
    /// How often another operator becomes the leader, while the former leader may continue, as
    /// after a pause.
    pub elections: u8,
    /// How often an action gets no answer. It may take effect at any later time, or never.
    pub unknowns: u8,
    /// How often the answer to a successful write is lost.
    pub lost_writes: u8,
    /// How often the operator observes a pod or node in the state before it last went away.
    pub stale: u8,
    /// How often the object is deleted and created again without a status.
    pub deletes_of_object: u8,
    /// How often `spec.cancel` is set or cleared.
    pub cancels: u8,
    /// A pod that runs but is not ready until it is recreated.
    pub sick: Option<Place>,
    /// Whether schemas are backed up before the point of no return.
    pub backup: bool,
    /// Whether there was an earlier run whose object is deleted. Two of its actions may still take
    /// effect.
    pub is_record_lost: bool,
    /// Whether the search begins right before the operator sends the first `Proceed`.
    pub from_no_return: bool,
    /// Whether to explore fewer states. If set, a node starts and compares schemas with its peers
    /// in a single step, and harmless actions take effect at once. Other searches run without this
    /// option, to verify that the shortcuts do not change the result.
    pub lean: bool,
    /// The rule that is switched off, to prove that the checker notices it.
    pub off: Option<Rule>,
    /// Names of `sometimes` properties that this setup must reach.
    pub reaches: Vec<&'static str>,
}

/// Rules on which the operators rely.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A pod is evicted only if its version is the one that the operator observed.
    PodVersionIsChecked,
    /// A node refuses requests with an older epoch.
    EpochIsChecked,
    /// The object is written only if its version is the one that was read.
    ObjectVersionIsChecked,
    /// Intents are stored in the object before the operator acts.
    IntentsAreWritten,
    /// Pods that went away come back.
    PodsComeBack,
}

/// The whole state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    /// The pods, by ordinal.
    pub pods: [Pod; PODS],
    /// The StatefulSet.
    pub set: Set,
    /// The object, while there is one.
    pub object: Option<Arc<Object>>,
    /// The number of objects that were deleted.
    pub former_objects: u8,
    /// The operators.
    pub operators: [Process; 2],
    /// Actions without an answer that may still take effect, each with its epoch.
    pub late: BTreeSet<(Action, u64)>,
    /// Whether all nodes have enabled the Raft feature.
    pub enabled: bool,
    /// Whether any stored status has ever recorded the point of no return.
    pub no_return_was_stored: bool,
    /// The number of remaining faults of each kind.
    pub left: Left,
    /// The invariant that the last event violated. The search does not continue from such a state.
    pub broken: Option<Breach>,
}

/// The number of remaining faults of each kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Left {
    pub crashes: u8,
    pub outages: u8,
    pub deletions: u8,
    pub elections: u8,
    pub unknowns: u8,
    pub lost_writes: u8,
    pub stale: u8,
    pub deletes_of_object: u8,
    pub cancels: u8,
}

/// Violations that are visible only during an event, not in the state after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Breach {
    /// An operator restarted a pod while another one that it had restarted was not healthy again.
    TwoTaken,
    /// A node received `Proceed` before the point of no return was stored.
    ProceedTooEarly,
    /// A node received `Proceed` although the run is cancelled.
    ProceedAfterCancel,
    /// A harmful action took effect that is not in the stored journal, although the run has begun.
    Unexplained,
}

/// A pod with its node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Pod {
    /// The current state.
    pub now: View,
    /// The state before the pod last went away. Kept while an operator may still observe it.
    pub before: Option<View>,
    /// Whether an operator has restarted it and it is not healthy again.
    pub taken: bool,
}

/// The visible state of a pod and its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct View {
    /// Grows when the pod is recreated.
    pub uid: u8,
    /// Grows when the pod is recreated or modified.
    pub version: u8,
    /// Whether the pod has both Raft settings: the flag `consistent_cluster_management` and the
    /// hold. The hold keeps the node from starting the upgrade until it receives `Proceed`.
    pub flag: bool,
    /// Grows with each start of the process.
    pub generation: u8,
    /// The state of the process.
    pub stage: Stage,
    /// The epoch that was claimed on the node.
    pub epoch: u32,
    /// Whether the node has received `Proceed`, so that it may begin the upgrade.
    pub proceed: bool,
    /// Whether the node has completed the upgrade.
    pub is_final: bool,
}

/// The state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stage {
    /// The process has crashed.
    Down,
    /// The pod is being recreated.
    Away,
    /// The process runs, but never becomes ready.
    Sick,
    /// The process serves clients, but has not exchanged schemas since its start.
    Back,
    /// The node is healthy.
    Whole,
}

/// The relevant part of the StatefulSet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Set {
    /// Grows with each change.
    pub version: u8,
    /// Whether its template has the Raft settings.
    pub flag: bool,
    /// The `uid` of the object that owns it; 0 for none.
    pub owner: u8,
}

/// The stored `Group0Upgrade`. The model reduces its status to the journal, because the planner
/// reads nothing else from the status.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Object {
    /// The number of the object, from 1.
    pub uid: u8,
    /// Grows with each change of the spec.
    pub generation: u8,
    /// `spec.cancel`
    pub cancel: bool,
    /// The journal in its status; `None` until an operator has written one.
    pub journal: Option<Journal>,
}

/// A process of the operator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Process {
    /// Whether the process considers itself the leader.
    pub leads: bool,
    /// The memory that it keeps between two reconciles.
    pub operator: Operator,
    /// The answers that the current reconcile has received.
    pub answers: Vec<Answer>,
    /// Whether nobody else has written the object since this process read or wrote it.
    pub is_current: bool,
}

impl World {
    /// The initial state: all pods run without the Raft settings, and the first operator is the
    /// leader.
    pub fn initial(setup: &Setup) -> Self {
        let Setup {
            crashes,
            outages,
            deletions,
            elections,
            unknowns,
            lost_writes,
            stale,
            deletes_of_object,
            cancels,
            ..
        } = *setup;
        let pod = |place: Place| Pod {
            now: View {
                uid: 1,
                version: 1,
                flag: false,
                generation: 1,
                stage: if setup.sick == Some(place) { Stage::Sick } else { Stage::Whole },
                epoch: if setup.is_record_lost { FORMER_EPOCH } else { 0 },
                proceed: false,
                is_final: false,
            },
            before: None,
            taken: false,
        };
        let lost = setup.is_record_lost;
        let process = |leads| Process {
            leads,
            operator: Operator::default(),
            answers: Vec::new(),
            is_current: false,
        };
        Self {
            pods: std::array::from_fn(pod),
            set: Set { version: 1, flag: false, owner: u8::from(lost) },
            object: Some(Arc::new(Object {
                uid: 1 + u8::from(lost),
                generation: 1,
                cancel: false,
                journal: None,
            })),
            former_objects: u8::from(lost),
            operators: [process(true), process(false)],
            late: if lost { former_acts() } else { BTreeSet::new() },
            enabled: false,
            no_return_was_stored: false,
            left: Left {
                crashes,
                outages,
                deletions,
                elections,
                unknowns,
                lost_writes,
                stale,
                deletes_of_object,
                cancels,
            },
            broken: None,
        }
    }

    /// The current observation, without outdated parts. `None` if there is no object.
    pub fn seen(&self) -> Option<Seen> {
        let object = self.object.as_ref()?;
        Some(Seen {
            object: (object.uid, object.generation),
            exists: self.set.owner == object.uid,
            set: self.set,
            pods: self.pods.each_ref().map(|pod| Sight {
                pod: pod.now,
                node: pod.now,
                truth: pod.now,
            }),
            enabled: self.enabled,
        })
    }

    /// Whether the goal is reached: the upgrade is complete, or it is cancelled as requested.
    pub fn is_goal(&self) -> bool {
        let Some(object) = &self.object else { return false };
        let Some(journal) = &object.journal else { return false };
        let is_complete =
            journal.completed_at.is_some() && self.pods.iter().all(|pod| pod.now.is_final);
        let has_none = !self.set.flag && self.pods.iter().all(|pod| !pod.now.flag);
        let is_cancelled =
            object.cancel && journal.cancelled_at.is_some() && has_none && self.set.owner == 0;
        is_complete || is_cancelled
    }
}

/// The unfinished actions of the earlier run whose journal is lost.
fn former_acts() -> BTreeSet<(Action, u64)> {
    let set = Action::SetTemplate { set: "db".into(), version: 1, flag: true };
    let pod = Action::Recreate { node: seen::names()[2].clone(), uid: "1".into(), version: 1 };
    [set, pod].map(|action| (action, FORMER_EPOCH.into())).into()
}

impl Setup {
    /// Whether this rule is in force.
    pub fn keeps(&self, rule: Rule) -> bool {
        self.off != Some(rule)
    }
}

impl View {
    /// Whether its Admin service answers.
    pub fn answers(&self) -> bool {
        matches!(self.stage, Stage::Sick | Stage::Back | Stage::Whole)
    }
}
