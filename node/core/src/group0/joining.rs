//! The state machine by which a node joins group 0. The node has joined when it appears in the Raft
//! configuration that it has applied. Knowing the group id is not enough.
//!
//! Every node begins with discovery. What follows depends on whether the node has a group id:
//! - Without an id, the node adopts the id of the group that it finds, or founds a group.
//! - With an id, the node looks for members of exactly that group, and asks them to add it until it
//!   has joined. If the node finds another group instead, joining fails.

use crate::{
    discovery::{self, Discovery},
    ids::{GroupId, HostId, Incarnation},
    raft::Member,
};

#[cfg(test)]
mod tests;

/// The state of joining.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Joining {
    /// The group id, once it is persisted.
    group: Option<GroupId>,
    discovery: Discovery,
    phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Idle,
    Searching,
    Adding(Member),
    Awaiting,
    Joined,
    Failed,
}

/// An event for joining.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// The upgrade procedure needs this node in group 0.
    Begin,
    /// An event for discovery. Discovery also handles events that arrive before joining has begun.
    Discovery(discovery::Event),
    /// This node has durably founded that group.
    Founded(GroupId),
    /// On the first boot of this node, a member of the ring named that group. This node has durably
    /// adopted it.
    Adopted(GroupId),
    /// The answer of the member that was asked to add this node.
    Modified(Result<(), ModifyFailure>),
    /// The applied configuration contains us.
    InConfiguration,
    /// The back-off has passed.
    Retry,
}

/// The reason why a member did not add this node to the group.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ModifyFailure {
    /// Another try may succeed, with this member or another one.
    Transient(String),
    /// No retry helps: the member is in another group, or refuses permanently.
    OtherGroup(String),
}

/// An action that the caller must carry out.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Make the peers that discovery knows durable before any other action of this step.
    Persist(Vec<crate::discovery::DiscoveryPeer>),
    /// Exchange lists of known peers with the host at this address.
    Exchange(std::net::SocketAddr, Option<HostId>),
    /// Create group 0 with this node as its only member. The group id, the node's role `founder`
    /// and the first snapshot must become durable in one transaction. After that, the caller
    /// reports [`Event::Founded`].
    Found,
    /// Persist the group id with the role `joiner`, and start Raft for the group.
    Adopt {
        /// The group.
        group: GroupId,
        /// The incarnation of the group.
        incarnation: Incarnation,
    },
    /// Ask a member to add this node.
    Modify {
        /// The group that the member must be in.
        group: GroupId,
        /// The member to ask.
        member: Member,
    },
    /// Wait for a back-off time, and then report [`Event::Retry`]. The text says what failed.
    /// `None` means that nothing failed: a member has added this node, and this node waits for the
    /// new configuration. The configuration may arrive before the back-off ends.
    Backoff(Option<String>),
    /// This node has joined group 0.
    Joined,
    /// Joining has failed, and no retry helps.
    Fail(String),
}

impl Joining {
    /// Starts from the durable state: the group id, if there is one, and the peers that discovery
    /// knows.
    pub fn new(group: Option<GroupId>, discovery: Discovery) -> Self {
        let discovery = if group.is_some() { discovery.seeking_members() } else { discovery };
        Self { group, discovery, phase: Phase::Idle }
    }

    /// The group id, once it is persisted.
    pub const fn group(&self) -> Option<GroupId> {
        self.group
    }

    /// The state of discovery.
    pub const fn discovery(&self) -> &Discovery {
        &self.discovery
    }

    /// Whether the node is searching for a group, or for members of its own group.
    pub const fn is_searching(&self) -> bool {
        matches!(self.phase, Phase::Searching)
    }

    /// Whether joining is in progress.
    pub const fn is_active(&self) -> bool {
        matches!(self.phase, Phase::Searching | Phase::Adding(_) | Phase::Awaiting)
    }
}

/// Returns the state after the event, and the actions in order.
pub fn step(state: &Joining, event: Event) -> (Joining, Vec<Action>) {
    let mut next = state.clone();
    let mut actions = Vec::new();
    match event {
        Event::Begin => next.begin(&mut actions),
        Event::Discovery(event) => next.discover(event, &mut actions),
        Event::Founded(group) | Event::Adopted(group) => next.group = Some(group),
        Event::Modified(outcome) => next.modified(outcome, &mut actions),
        Event::InConfiguration => next.joined(&mut actions),
        Event::Retry => next.retry(&mut actions),
    }
    (next, actions)
}

impl Joining {
    fn begin(&mut self, actions: &mut Vec<Action>) {
        if self.phase == Phase::Joined {
            actions.push(Action::Joined);
        } else {
            self.search(actions);
        }
    }

    /// Asks all known hosts for a group that this node can join. If this node already has a group
    /// id, discovery starts again, because it may find a different member of the group this time.
    fn search(&mut self, actions: &mut Vec<Action>) {
        self.phase = Phase::Searching;
        if self.group.is_some() {
            self.discovery = self.discovery.clone().seeking_members();
        }
        self.discover(discovery::Event::Ask, actions);
    }

    fn discover(&mut self, event: discovery::Event, actions: &mut Vec<Action>) {
        let (discovery, found) = discovery::step(&self.discovery, event);
        self.discovery = discovery;
        for action in found {
            match action {
                discovery::Action::Persist(known) => actions.push(Action::Persist(known)),
                discovery::Action::Ask(address, host) => {
                    actions.push(Action::Exchange(address, host));
                }
                discovery::Action::Found => actions.push(Action::Found),
                discovery::Action::Join { group, incarnation, member } => {
                    self.found(group, incarnation, member, actions);
                }
            }
        }
    }

    fn found(
        &mut self,
        group: GroupId,
        incarnation: Incarnation,
        member: Member,
        actions: &mut Vec<Action>,
    ) {
        if self.phase != Phase::Searching {
            return;
        }
        match self.group {
            Some(ours) if ours != group => {
                self.phase = Phase::Failed;
                actions.push(Action::Fail(format!(
                    "Group0Id mismatch: this node is in group 0 {ours}, host {} is in group 0 \
                     {group}",
                    member.host
                )));
            }
            Some(_) => self.ask(group, member, actions),
            None => {
                self.group = Some(group);
                self.discovery = self.discovery.clone().seeking_members();
                actions.push(Action::Adopt { group, incarnation });
                self.ask(group, member, actions);
            }
        }
    }

    fn ask(&mut self, group: GroupId, member: Member, actions: &mut Vec<Action>) {
        self.phase = Phase::Adding(member);
        actions.push(Action::Modify { group, member });
    }

    fn modified(&mut self, outcome: Result<(), ModifyFailure>, actions: &mut Vec<Action>) {
        if !matches!(self.phase, Phase::Adding(_)) {
            return;
        }
        match outcome {
            Ok(()) => {
                self.phase = Phase::Awaiting;
                actions.push(Action::Backoff(None));
            }
            Err(ModifyFailure::Transient(cause)) => actions.push(Action::Backoff(Some(cause))),
            Err(ModifyFailure::OtherGroup(cause)) => {
                self.phase = Phase::Failed;
                actions.push(Action::Fail(cause));
            }
        }
    }

    fn joined(&mut self, actions: &mut Vec<Action>) {
        if self.phase != Phase::Joined {
            let wanted = self.is_active();
            self.phase = Phase::Joined;
            if wanted {
                actions.push(Action::Joined);
            }
        }
    }

    fn retry(&mut self, actions: &mut Vec<Action>) {
        if self.is_active() {
            self.search(actions);
        }
    }
}
