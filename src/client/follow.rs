//! Keeps the last answer of one node, which a task of its own receives or polls for.

use crate::observation::{NodeFacts, Part};
use k8s_openapi::jiff::SignedDuration;
use std::{sync::Arc, time::Instant};
use tokio::{
    sync::{Notify, watch},
    task::JoinHandle,
};

/// The last status of one node's process. The node is followed until this value is dropped.
#[derive(Debug)]
pub struct Follow<N> {
    last: watch::Receiver<Last<N>>,
    task: JoinHandle<()>,
}

#[derive(Clone, Debug)]
enum Last<N> {
    Pending,
    Received { node: Box<N>, at: Instant },
    Failed { why: String, ever_answered: bool },
}

impl<N: NodeFacts> Follow<N> {
    /// Runs a task that reports each answer of the node. `changed` is notified of every change.
    pub fn spawn<T>(changed: Arc<Notify>, task: impl FnOnce(StatusSender<N>) -> T) -> Self
    where
        T: Future<Output = ()> + Send + 'static,
    {
        let (sender, last) = watch::channel(Last::Pending);
        Self { last, task: tokio::spawn(task(StatusSender { sender, changed })) }
    }

    /// The last status and its age.
    pub fn last(&self) -> Part<N> {
        match &*self.last.borrow() {
            Last::Received { node, at } => Part::Known { value: (**node).clone(), age: age(*at) },
            Last::Failed { why, .. } => Part::Unknown(why.clone()),
            Last::Pending => Part::Unknown("it has not answered yet".into()),
        }
    }

    /// Waits until the node has answered, or the first attempt has failed.
    pub async fn first_answer(&self) {
        drop(self.last.clone().wait_for(|last| !matches!(last, Last::Pending)).await);
    }

    /// Whether the first attempt is still under way.
    pub(crate) fn is_pending(&self) -> bool {
        matches!(&*self.last.borrow(), Last::Pending)
    }

    /// Whether the node has ever answered.
    pub fn ever_answered(&self) -> bool {
        !matches!(&*self.last.borrow(), Last::Pending | Last::Failed { ever_answered: false, .. })
    }
}

impl<N> Drop for Follow<N> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn age(at: Instant) -> SignedDuration {
    SignedDuration::try_from(at.elapsed()).unwrap_or(SignedDuration::MAX)
}

/// Stores the answers of a node, and notifies of changes.
pub struct StatusSender<N> {
    sender: watch::Sender<Last<N>>,
    changed: Arc<Notify>,
}

impl<N: NodeFacts> StatusSender<N> {
    /// Stores the status that the node has sent, and notifies `changed` if the status has changed.
    ///
    /// Ignores a status that is older than the stored one. The stored status keeps aging in that
    /// case, so the planner stops trusting it unless a current status arrives.
    pub fn received(&self, node: N) {
        let is_change = self.sender.send_if_modified(|last| {
            let before = if let Last::Received { node, .. } = last { Some(node) } else { None };
            // The numbers of two different hosts cannot be compared.
            let before =
                before.filter(|before| before.host() == node.host()).map(|it| it.sequence());
            if before.is_some_and(|before| node.sequence() < before) {
                return false;
            }
            let is_change = before != Some(node.sequence());
            *last = Last::Received { node: Box::new(node), at: Instant::now() };
            is_change
        });
        if is_change {
            self.changed.notify_one();
        }
    }

    /// Stores why the node does not answer.
    pub fn failed(&self, why: String) {
        let is_change = self.sender.send_if_modified(|last| {
            let ever_answered =
                !matches!(last, Last::Pending | Last::Failed { ever_answered: false, .. });
            let had_failed = matches!(last, Last::Failed { .. });
            *last = Last::Failed { why, ever_answered };
            !had_failed
        });
        if is_change {
            self.changed.notify_one();
        }
    }
}
