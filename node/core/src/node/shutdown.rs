//! Shuts this node down before its process ends, on a signal or at the operator's request. Also
//! drains the node on request: a drained node stops taking part in the cluster, but its process
//! keeps running.

use super::{Node, boot, timers::Timers};
use crate::{gossip::GossipInput, io::Apply};

/// The progress of a shutdown.
#[derive(Debug, Default)]
pub struct Shutdown {
    /// A person has drained this node: the shutdown is announced, and the process stays.
    is_drained: bool,
    /// The effect that will end the process. `None` until the end of the process is ordered.
    then: Option<Apply>,
    /// Whether the effect `then` was passed on.
    is_over: bool,
}

impl Shutdown {
    /// Whether the shutdown is announced.
    pub const fn has_begun(&self) -> bool {
        self.is_drained || self.then.is_some()
    }

    /// Why this node takes part in nothing any more, for error messages.
    pub const fn reason(&self) -> Option<&'static str> {
        if self.is_drained {
            Some(boot::DRAINED)
        } else if self.then.is_some() {
            Some("the node is shutting down")
        } else {
            None
        }
    }

    /// Whether a person has drained this node.
    pub const fn is_drained(&self) -> bool {
        self.is_drained
    }

    /// Whether the process ends in order to start again.
    pub fn is_restart(&self) -> bool {
        self.then == Some(Apply::Restart)
    }
}

impl Node {
    /// Whether this node still takes part in group 0. After announcing its shutdown, a node takes
    /// part only to hand over leadership. The handover ends when the next leader has the whole log.
    pub(super) fn takes_part(&self) -> bool {
        !self.shutdown.has_begun()
            || self.group0.raft.as_ref().is_some_and(|(_, group)| group.is_handing_over())
    }

    /// Announces the shutdown of this node. The argument (`then`) says whether the process exits or
    /// restarts afterwards. If this function is called more than once, the first call decides.
    pub(super) fn shut_down(&mut self, then: Apply) {
        if self.shutdown.then.is_none() {
            let is_announced = self.shutdown.has_begun();
            self.shutdown.then = Some(then);
            if !is_announced {
                self.announce_shutdown();
            }
        }
    }

    /// Tells the process to end as soon as group 0 no longer needs this node. A leader must stay
    /// until the next leader has the whole log.
    pub(super) fn settle_end(&mut self) {
        if let Some(then) =
            self.shutdown.then.clone().filter(|_| !self.shutdown.is_over && !self.takes_part())
        {
            self.shutdown.is_over = true;
            self.effects.apply.push(then);
        }
    }

    /// Announces the shutdown and stops taking part in the cluster. The process continues to run.
    pub(super) fn drain(&mut self) {
        if !self.shutdown.has_begun() {
            self.shutdown.is_drained = true;
            self.announce_shutdown();
        }
    }

    /// Announces the shutdown. Also ends all operations that are waiting for an answer from a peer,
    /// because this node accepts no answers from now on.
    fn announce_shutdown(&mut self) {
        let why = self.shutdown.reason().unwrap_or_default();
        tracing::info!(target: "gossip", "draining: announcing the shutdown");
        self.hand_over_leadership(|_| true);
        self.end_departure(&Err(format!(
            "{why}. After this node has restarted, repeat the request to continue the removal from \
             where it stopped"
        )));
        self.end_barriers(why);
        self.end_schema_copies(why);
        self.forget_calls(|_| true);
        self.end_operations(why);
        self.settle_endpoint();
        self.gossip_step(GossipInput::Shutdown);
        self.timers = Timers::default();
    }
}
