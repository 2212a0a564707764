//! Runs the real operator and suspends it at each `await`, so that other events can happen in
//! between.
//!
//! The model checker must clone and hash every state, but a suspended reconcile is a Rust future,
//! which allows neither. So the model stores only the answers that the reconcile has received. They
//! determine its next request, which the model finds by rerunning the reconcile from the beginning.
//! The results are cached, because the same sequence of answers occurs in many states.

use crate::roll_model::{
    seen,
    world::{PODS, Set, View},
};
use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeStatus},
    plan::act::{Event, Order, Stored},
    reconcile::{
        act::Platform,
        database::Observed,
        operator::{Operator, Reconciled},
        status,
    },
    stored::journal::{Action, Failure, Journal},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::HashMap,
    future::pending,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    pin::pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, Waker},
};

/// An answer of the platform to the operator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The object.
    Object(Option<Arc<crate::roll_model::world::Object>>),
    /// The observation of the cluster.
    Seen(Arc<Seen>),
    /// Whether the write succeeded, as far as the operator knows.
    Written(bool),
    /// The outcome of an action.
    Acted(Outcome),
}

/// The outcome of an action, as the operator knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The action took effect.
    Done,
    /// The action was refused and had no effect.
    Refused,
    /// There was no answer.
    Unknown,
}

/// The observation of one reconcile.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Seen {
    /// Number and generation of the object.
    pub object: (u8, u8),
    /// Whether the owner of the StatefulSet exists.
    pub exists: bool,
    /// The StatefulSet.
    pub set: Set,
    /// Each pod.
    pub pods: [Sight; PODS],
    /// Whether all nodes have enabled the Raft feature.
    pub enabled: bool,
}

/// One pod, as a reconcile observes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sight {
    /// The pod object, which may be outdated.
    pub pod: View,
    /// The status of the node, which may be outdated.
    pub node: View,
    /// The current state, as the other nodes see it.
    pub truth: View,
}

/// The next request of an operator to the platform.
#[derive(Clone, Debug, PartialEq)]
pub enum Asks {
    /// Read the object.
    Read,
    /// Observe the cluster.
    Observe,
    /// Write this journal.
    Write(Box<Journal>),
    /// Carry out this action, with this epoch.
    Act(Action, u64),
    /// The reconcile has ended and makes no further request. The first field is the state that the
    /// operator keeps for its next reconcile. The second says whether it noticed that another
    /// operator has taken over.
    Nothing(Operator, bool),
}

/// Computes and caches the next request after a sequence of answers.
#[derive(Default)]
pub struct Operators {
    asked: Mutex<HashMap<u64, Arc<Asks>, BuildHasherDefault<DefaultHasher>>>,
    backup: bool,
    forget_versions: bool,
}

impl Operators {
    /// Creates the operators for one search of the model checker. `backup` sets
    /// `spec.backup.enabled`. With `forget_versions`, the operators do not remember the resource
    /// versions of observed pods, so the search has fewer states. Use `forget_versions` only if the
    /// operators never observe outdated pods.
    pub fn new(backup: bool, forget_versions: bool) -> Self {
        Self { backup, forget_versions, ..Self::default() }
    }

    /// The next request of this operator after these answers.
    pub fn ask(&self, operator: &Operator, answers: &[Answer]) -> Arc<Asks> {
        let key = BuildHasherDefault::<DefaultHasher>::default().hash_one((operator, answers));
        if let Some(known) = self.asked.lock().unwrap().get(&key) {
            return known.clone();
        }
        let asks = Arc::new(self.replay(operator.clone(), answers));
        self.asked.lock().unwrap().insert(key, asks.clone());
        asks
    }

    fn replay(&self, mut operator: Operator, answers: &[Answer]) -> Asks {
        let mut script = Script { answers: answers.iter(), operators: self, asks: None };
        let ended = {
            let mut look = pin!(operator.reconcile(&mut script, "run"));
            match look.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(ended) => Some(matches!(ended, Ok(Reconciled::Deposed))),
                Poll::Pending => None,
            }
        };
        match ended {
            Some(is_deposed) => Asks::Nothing(operator, is_deposed),
            None => script.asks.expect("it waits for something"),
        }
    }

    /// Reads the journal from a status. Leaves out the records of progress and of unresponsive
    /// hosts. The operator uses these records only to measure time, which does not advance in this
    /// model.
    fn journal(&self, status: &Group0UpgradeStatus) -> Journal {
        let mut journal = status::journal(status, seen::names());
        journal.progress = None;
        for node in journal.nodes.values_mut() {
            if self.forget_versions {
                (node.pod_version, node.sequence) = (0, 0);
            }
        }
        journal.unresponsive.clear();
        journal
    }
}

/// A platform that returns the recorded answers, and then never answers again.
struct Script<'a> {
    answers: std::slice::Iter<'a, Answer>,
    operators: &'a Operators,
    asks: Option<Asks>,
}

impl<'a> Script<'a> {
    async fn next(&mut self, asks: Asks) -> &'a Answer {
        if let Some(answer) = self.answers.next() {
            return answer;
        }
        self.asks = Some(asks);
        pending().await
    }
}

fn wrong(answer: &Answer) -> ! {
    panic!("that was not asked: {answer:?}")
}

impl Platform for Script<'_> {
    fn now(&self) -> Timestamp {
        seen::now()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        match self.next(Asks::Read).await {
            Answer::Object(object) => {
                Ok(object.as_ref().map(|object| self.operators.stored(object)))
            }
            other => wrong(other),
        }
    }

    async fn write(&mut self, _: &str, status: &Group0UpgradeStatus) -> Result<String, Failure> {
        let journal = self.operators.journal(status);
        match self.next(Asks::Write(Box::new(journal))).await {
            Answer::Written(true) => Ok(String::new()),
            Answer::Written(false) => Err(Failure::Refused("conflict".into())),
            other => wrong(other),
        }
    }

    async fn observe(&mut self) -> Observed {
        match self.next(Asks::Observe).await {
            Answer::Seen(seen) => Observed::Group0(seen::observation(seen)),
            other => wrong(other),
        }
    }

    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
        match self.next(Asks::Act(action.clone(), order.epoch)).await {
            Answer::Acted(Outcome::Done) => Ok(()),
            Answer::Acted(Outcome::Refused) => Err(Failure::Refused("precondition".into())),
            Answer::Acted(Outcome::Unknown) => Err(Failure::Unknown("timeout".into())),
            other => wrong(other),
        }
    }

    async fn event(&mut self, _: &Event) {}
}

impl Operators {
    fn stored(&self, object: &crate::roll_model::world::Object) -> Stored {
        let mut spec = seen::spec();
        spec.cancel = object.cancel;
        spec.backup.enabled = self.backup;
        let status = object.journal.as_ref().map(|journal| {
            let mut status = Group0UpgradeStatus::default();
            status::write_journal(journal, &mut status);
            status
        });
        Stored {
            object: Group0Upgrade { status, ..Group0Upgrade::new("upgrade", spec) },
            version: String::new(),
        }
    }
}
