//! Follows one node and keeps its last status.
//!
//! A node with the Admin service sends each change of its status over a stream. In addition, the
//! operator requests the status every second. The answer proves that the node is alive. It also
//! shows how much the node's clock differs from the operator's clock. ScyllaDB nodes have no Admin
//! service and are polled.

use super::{ObservedNode, POLL_EVERY, Part, admin::observed_node};
use crate::admin::{Admin, ErrorText};
use group0_api::tls::Client;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    sync::{Notify, watch},
    task::JoinHandle,
    time::{MissedTickBehavior, interval, sleep},
};

/// The pause before the first attempt to reconnect. It doubles with each attempt.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// After a failed request the pause is this many times longer: a wrong password must not fill the
/// node's log.
const AFTER_FAILURE: u32 = 5;
/// The longest pause between two attempts to reconnect.
const LONGEST_PAUSE: Duration = Duration::from_millis(200);

/// Reads the status of a node that offers no stream of it.
pub trait StatusSource: Send + 'static {
    /// The node's present status, or why there is none.
    fn ask(&mut self) -> impl Future<Output = Result<ObservedNode, ErrorText>> + Send;
}

/// The last status of one node's process. The node is followed until this value is dropped.
#[derive(Debug)]
pub struct Follow {
    last: watch::Receiver<Last>,
    task: JoinHandle<()>,
}

#[derive(Clone, Debug)]
enum Last {
    Pending,
    Received { node: Box<ObservedNode>, at: Instant },
    Failed { why: ErrorText, ever_answered: bool },
}

impl Follow {
    /// Starts to watch the status of the node at this address, with TLS if `tls` is set. `limit` is
    /// the timeout of each call to the node. Notifies `changed` whenever the status changes.
    pub fn start(
        address: SocketAddr,
        limit: Duration,
        tls: Option<Client>,
        changed: Arc<Notify>,
    ) -> Self {
        let (sender, last) = watch::channel(Last::Pending);
        let status_sender = StatusSender { sender, changed };
        let task =
            tokio::spawn(
                async move { Follower { address, limit, tls, status_sender }.run().await },
            );
        Self { last, task }
    }

    /// Polls a node, with the pause `every` after each answer.
    pub fn poll(mut source: impl StatusSource, every: Duration, changed: Arc<Notify>) -> Self {
        let (sender, last) = watch::channel(Last::Pending);
        let status_sender = StatusSender { sender, changed };
        let task = tokio::spawn(async move {
            loop {
                let pause = match source.ask().await {
                    Ok(node) => {
                        status_sender.received(node);
                        every
                    }
                    Err(why) => {
                        status_sender.failed(why);
                        every * AFTER_FAILURE
                    }
                };
                sleep(pause).await;
            }
        });
        Self { last, task }
    }

    /// The last status and its age.
    pub fn last(&self) -> Part<ObservedNode> {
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

    /// Whether the node has ever answered.
    pub fn ever_answered(&self) -> bool {
        !matches!(&*self.last.borrow(), Last::Pending | Last::Failed { ever_answered: false, .. })
    }
}

impl Drop for Follow {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn age(at: Instant) -> SignedDuration {
    SignedDuration::try_from(at.elapsed()).unwrap_or(SignedDuration::MAX)
}

struct Follower {
    address: SocketAddr,
    limit: Duration,
    tls: Option<Client>,
    status_sender: StatusSender,
}

/// Stores the answers of a node, and notifies of changes.
struct StatusSender {
    sender: watch::Sender<Last>,
    changed: Arc<Notify>,
}

impl Follower {
    async fn run(&self) {
        let mut pause = FIRST_PAUSE;
        loop {
            let Err(why) = self.listen(&mut pause).await;
            self.status_sender.failed(why);
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    async fn listen(&self, pause: &mut Duration) -> Result<std::convert::Infallible, ErrorText> {
        let admin = Admin::connect(self.address, self.limit, self.tls.as_ref()).await?;
        let mut stream = admin.watch().await?;
        let mut ask = interval(POLL_EVERY);
        ask.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let status = tokio::select! {
                message = stream.message() => match message {
                    Ok(Some(status)) => status,
                    Ok(None) => return Err("the node closed its status stream".into()),
                    Err(status) => return Err(status.message().to_owned()),
                },
                _ = ask.tick() => admin.status().await?,
            };
            self.status_sender.received(observed_node(&status, Timestamp::now())?);
            *pause = FIRST_PAUSE;
        }
    }
}

impl StatusSender {
    /// Stores the status that the node has sent, and notifies `changed` if the status has changed.
    ///
    /// Ignores a status that is older than the stored one. The stored status keeps aging in that
    /// case, so the planner stops trusting it unless a current status arrives.
    fn received(&self, node: ObservedNode) {
        let is_change = self.sender.send_if_modified(|last| {
            let before = if let Last::Received { node, .. } = last { Some(node) } else { None };
            if before.as_ref().is_some_and(|before| node.is_older_than(before)) {
                return false;
            }
            let is_change = before.is_none_or(|before| node.differs_from(before));
            *last = Last::Received { node: Box::new(node), at: Instant::now() };
            is_change
        });
        if is_change {
            self.changed.notify_one();
        }
    }

    fn failed(&self, why: ErrorText) {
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
