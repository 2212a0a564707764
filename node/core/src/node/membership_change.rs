//! Handles requests from other hosts to change the Raft configuration of group 0. A member that is
//! not the leader forwards the request to the leader. The leader combines several requests into one
//! change.

use super::{Node, Purpose, RPC_LIMIT, Timer};
use crate::{
    ids::{GroupId, HostId},
    io::{CallError, PeerReply, PeerRequest, Refusal, Reply, RequestId},
    raft::{Configuration, Dropped, Group, MAX_MEMBERS, Member},
    status::Path,
    upgrade::UpgradeState,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long, at most, the founder of group 0 collects join requests before it proposes them as one
/// membership change. Usually, all other hosts send their requests within this time. Waiting for
/// them is faster than making a second membership change.
const GATHERING: Duration = Duration::from_millis(20);

/// The maximum number of waiting requests: one for each of the 100 members.
const MODIFICATIONS_MAX: usize = 100;

/// The requests that this node, as the leader, has not answered.
#[derive(Debug, Default)]
pub struct Changes(BTreeMap<RequestId, Modification>);

impl Changes {
    /// Proposes the requests that are new; returns those that cannot be carried out.
    fn propose(
        &mut self,
        group: &mut Group,
        removed: &BTreeSet<HostId>,
    ) -> Vec<(RequestId, Refusal)> {
        let mut refused = Vec::new();
        for (id, modification) in
            self.0.iter_mut().filter(|(_, modification)| !modification.is_proposed)
        {
            modification.is_proposed = true;
            if let Some(host) = modification.adds_removed(removed) {
                refused.push((*id, Refusal::RemovedHost(host)));
            } else if !modification.is_done(group.configuration())
                && let Err(dropped) = group.change(&modification.add, &modification.remove)
            {
                refused.push((
                    *id,
                    Refusal::NotNow(modification.why_dropped(dropped, group.configuration())),
                ));
            }
        }
        refused
    }

    /// The requests that this configuration satisfies.
    fn done(&self, configuration: &Configuration) -> Vec<RequestId> {
        self.0
            .iter()
            .filter(|(_, modification)| modification.is_done(configuration))
            .map(|(id, _)| *id)
            .collect()
    }
}

#[derive(Debug)]
struct Modification {
    is_proposed: bool,
    add: Vec<(Member, bool)>,
    remove: Vec<HostId>,
}

impl Modification {
    /// Whether the configuration is as requested. A voter satisfies a request for a non-voter.
    fn is_done(&self, configuration: &Configuration) -> bool {
        let added = |(member, can_vote): &(Member, bool)| match can_vote {
            true => configuration.voters.contains(&member.host),
            false => configuration.contains(&member.host),
        };
        self.add.iter().all(added) && !self.remove.iter().any(|host| configuration.contains(host))
    }

    /// Checks whether this request would add permanently removed hosts to group 0, and returns the
    /// first such host. The sender of the request may not know of the removal yet.
    fn adds_removed(&self, removed: &BTreeSet<HostId>) -> Option<HostId> {
        self.add.iter().map(|(member, _)| member.host).find(|host| removed.contains(host))
    }

    /// Returns why Raft refused the request. If group 0 is full, the text names the hosts that do
    /// not fit.
    fn why_dropped(&self, dropped: Dropped, configuration: &Configuration) -> String {
        let members = configuration.members();
        let added: Vec<_> = self
            .add
            .iter()
            .map(|(member, _)| member.host)
            .filter(|host| !members.contains(host))
            .collect();
        if dropped != Dropped::Impossible || members.len() + added.len() <= MAX_MEMBERS {
            return dropped.to_string();
        }
        let added: Vec<_> = added.iter().map(ToString::to_string).collect();
        format!(
            "group 0 has no room for [{}]: it has {} members, and at most {MAX_MEMBERS} are \
             supported. Remove lost hosts first",
            added.join(", "),
            members.len()
        )
    }
}

impl Node {
    /// Handles a peer's request to add members to group 0 or to remove them. The leader carries the
    /// request out. Any other member forwards it to the leader.
    pub(super) fn modify_config(
        &mut self,
        id: RequestId,
        group: GroupId,
        add: Vec<(Member, bool)>,
        remove: Vec<HostId>,
    ) {
        let refuse = |refusal| Reply::Peer { id, outcome: Err(refusal) };
        if self.upgrade_state() == UpgradeState::Recovery {
            let why = format!(
                "host {} is in recovery and cannot change the members of group 0. Ask another \
                 member",
                self.host
            );
            self.effects.reply.push(refuse(Refusal::NotNow(why)));
            return self.step_down_in_recovery();
        }
        let Some((_, raft)) = self.group0.raft.as_ref().filter(|(ours, _)| *ours == group) else {
            let ours = self.group0.raft.as_ref().map(|(id, _)| *id);
            return self.effects.reply.push(refuse(Refusal::OtherGroup { ours, theirs: group }));
        };
        let status = raft.status();
        if !status.is_leader {
            match status.leader.filter(|leader| *leader != self.host) {
                Some(leader) => {
                    let request = PeerRequest::Group0ModifyConfig { group, add, remove };
                    self.call(leader, request, Purpose::ForwardModify(id));
                }
                None => self.effects.reply.push(refuse(Refusal::NotNow(self.voters_report()))),
            }
        } else if self.group0.changes.0.len() >= MODIFICATIONS_MAX {
            self.effects.reply.push(refuse(Refusal::NotNow(
                "too many membership changes of group 0 are waiting. Try again later".into(),
            )));
        } else {
            self.lead_modification(id, Modification { is_proposed: false, add, remove });
        }
    }

    /// Runs on the leader and handles a request to change the members of group 0. If the leader is
    /// the only member, it has usually just founded the group. In that case it waits up to
    /// `GATHERING` for join requests from the other live hosts, and combines them into one change.
    fn lead_modification(&mut self, id: RequestId, modification: Modification) {
        self.group0.changes.0.insert(id, modification);
        self.timers.set(Timer::ModifyExpired(id), self.now.elapsed + RPC_LIMIT);
        let Some((_, group)) = &self.group0.raft else { return };
        let is_alone = group.configuration().members().len() == 1;
        let awaited = self.cluster.live_peers().count();
        if is_alone && self.group0.changes.0.len() < awaited {
            if !self.timers.is_set(Timer::ModifyGathered) {
                self.timers.set(Timer::ModifyGathered, self.now.elapsed + GATHERING);
            }
        } else {
            self.propose_modifications();
        }
    }

    /// Proposes the requests that are new.
    pub(super) fn propose_modifications(&mut self) {
        self.timers.unset(Timer::ModifyGathered);
        let Some((_, group)) = &mut self.group0.raft else { return };
        for (id, refusal) in self.group0.changes.propose(group, self.local.removed()) {
            self.end_modification(id, Err(refusal));
        }
    }

    /// Answers the requests that the applied configuration satisfies.
    pub(super) fn answer_modifications(&mut self) {
        let Some((_, group)) = &self.group0.raft else { return };
        for id in self.group0.changes.done(group.configuration()) {
            self.end_modification(id, Ok((PeerReply::Modified, self.figures.step())));
        }
    }

    fn end_modification(&mut self, id: RequestId, outcome: Result<(PeerReply, Path), Refusal>) {
        if self.group0.changes.0.remove(&id).is_some() {
            self.timers.unset(Timer::ModifyExpired(id));
            self.effects.reply.push(Reply::Peer { id, outcome });
        }
    }

    pub(super) fn modify_expired(&mut self, id: RequestId) {
        let cause = self.no_answer_report(RPC_LIMIT);
        self.end_modification(id, Err(Refusal::NotNow(cause)));
    }

    pub(super) fn refuse_modifications(&mut self, cause: &str) {
        let ids: Vec<_> = self.group0.changes.0.keys().copied().collect();
        for id in ids {
            self.end_modification(id, Err(Refusal::NotNow(cause.into())));
        }
    }

    pub(super) fn forwarded_modify_answered(
        &mut self,
        id: RequestId,
        outcome: Result<PeerReply, CallError>,
    ) {
        let outcome = match outcome {
            Ok(reply) => Ok((reply, self.figures.step())),
            Err(CallError::Refused(refusal)) => Err(refusal),
            Err(error) => {
                Err(Refusal::NotNow(format!("the leader of group 0 did not answer: {error}")))
            }
        };
        self.effects.reply.push(Reply::Peer { id, outcome });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_names_the_host_for_which_group_0_has_no_room() {
        let member =
            |number| Member { host: HostId::of(number), address: ([127, 0, 0, 1], 7000).into() };
        let full = Configuration {
            voters: (1..=100).map(HostId::of).collect(),
            ..Configuration::default()
        };
        let add = |number| Modification {
            is_proposed: true,
            add: vec![(member(number), true)],
            remove: vec![],
        };
        let why = add(101).why_dropped(Dropped::Impossible, &full);
        assert!(
            why.contains(&HostId::of(101).to_string()) && why.contains("at most 100 are supported"),
            "{why}"
        );
        assert_eq!(add(7).why_dropped(Dropped::Impossible, &full), Dropped::Impossible.to_string());
    }
}
