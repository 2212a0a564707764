//! Decides the state of each member, from its own answer and from the views of the others.

use super::survey::{Barrier, Probe, Survey, Vitals};
use crate::dialect::scylla::{
    placement::Location,
    readiness::{
        facts::{Facts, Member as Listed, Migration},
        liveness::{Liveness, Views},
        quorum,
        verdict::{Node, ReadFailure},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// A node that has announced its stop counts as restarting for this time, and then as down.
pub(super) const RESTART_MAX: SignedDuration = SignedDuration::from_mins(2);

/// A live node may keep its CQL port closed for this time after its start or its join.
const START_MAX: SignedDuration = SignedDuration::from_mins(30);

/// The same for a new member, if nothing shows whether it lives.
const UNSEEN_JOIN_MAX: SignedDuration = SignedDuration::from_mins(1);

/// The states of a host that joins, in the topology and in gossip.
const JOINING: [&str; 5] = ["NONE", "BOOTSTRAPPING", "REPLACING", "BOOT", "hibernate"];

/// The states of a host that leaves.
const LEAVING: [&str; 4] = ["DECOMMISSIONING", "REMOVING", "LEAVING", "removing"];

/// The state of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    Up,
    /// It serves clients, but applies no changes of group 0.
    Behind,
    /// It serves clients, but its Raft server has stopped.
    Halted,
    /// It serves clients, but is in no group 0, or in a former one.
    Outside,
    Joining,
    Leaving,
    Restarting,
    /// It seems to live, but this program cannot read it.
    Unreadable,
    /// This program cannot reach it, and no node says whether it lives.
    Unknown,
    Frozen,
    Down,
    /// It is down, and marked as permanently so.
    Excluded,
}

impl State {
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Whether the node does nothing for its cluster until a person acts.
    pub const fn is_dead(self) -> bool {
        matches!(self, Self::Frozen | Self::Down | Self::Excluded)
    }
}

/// A member of the cluster.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Member {
    pub host_id: Uuid,
    pub node: String,
    pub data_center: String,
    pub rack: String,
    pub state: State,
    pub voter: bool,
    /// `None` if no node says who leads.
    pub leader: Option<bool>,
    /// The committed entries that it lacks.
    pub lag: Option<i64>,
    /// The nodes that see it down.
    #[serde(skip)]
    pub unseen_by: BTreeSet<Uuid>,
    #[serde(skip)]
    pub liveness: Liveness,
    /// Why it cannot be read.
    #[serde(skip)]
    pub failure: Option<ReadFailure>,
}

impl Member {
    pub fn location(&self) -> Location {
        let (data_center, rack) = (Some(self.data_center.clone()), Some(self.rack.clone()));
        Location { address: self.node.clone(), data_center, rack }
    }
}

/// Returns the node whose lists of hosts count.
pub(super) fn reference(survey: &Survey) -> Option<&Facts> {
    let all = || survey.nodes.iter().filter_map(|node| node.answer.as_ref().ok());
    let furthest = quorum::furthest(all());
    // The commit index of a halted node can be the highest, although it applies nothing.
    let applied = |facts: &&Facts| survey.vitals.get(&facts.host_id).map(Vitals::position);
    let whole = all().filter(|it| it.commit_index.is_some() && !it.voters.is_empty());
    let applied_most = whole.chain(furthest).max_by_key(applied);
    applied_most.or_else(|| all().max_by_key(|facts| facts.members.len()))
}

/// Returns all members, in the order of their places and names.
pub(super) fn of(survey: &Survey, reference: &Facts) -> Vec<Member> {
    let judge = Judge::new(survey, reference);
    let listed = reference.members.iter().filter_map(|it| Some((it.host_id?, it)));
    let listed: BTreeMap<_, _> = listed.collect();
    let mut members: Vec<_> = listed.into_iter().map(|(host, it)| judge.member(host, it)).collect();
    members.sort_by_cached_key(|it| {
        let address = it.node.parse::<std::net::IpAddr>().ok();
        (it.data_center.clone(), it.rack.clone(), address, it.node.len(), it.node.clone())
    });
    members
}

struct Judge<'a> {
    survey: &'a Survey,
    reference: &'a Facts,
    nodes: BTreeMap<Uuid, &'a Node>,
    /// The pods that do not answer, and whose hosts are not known.
    anonymous: Vec<&'a Node>,
    /// The number of members that are none of `nodes`.
    unmatched: usize,
    places: BTreeMap<Uuid, (Option<&'a str>, Option<&'a str>)>,
    /// For each host, the nodes that see it down.
    unseen_by: BTreeMap<Uuid, BTreeSet<Uuid>>,
    views: Views,
    leader: Option<Uuid>,
    /// The newest change of the reference's group that a node had applied in the first sample.
    applied_before: Option<Timestamp>,
    committed: Option<i64>,
}

impl<'a> Judge<'a> {
    fn new(survey: &'a Survey, reference: &'a Facts) -> Self {
        let nodes: BTreeMap<_, _> =
            survey.nodes.iter().filter_map(|node| Some((node.host_id?, node))).collect();
        let answers = || survey.nodes.iter().filter_map(|node| node.answer.as_ref().ok());
        let peers = reference.peers.iter().filter_map(|it| {
            Some((it.host_id?, (Some(it.data_center.as_deref()?), it.rack.as_deref())))
        });
        let joining = survey.activity.iter().flat_map(|it| &it.joining);
        let joining = joining.map(|(host, (dc, rack))| (*host, (Some(&**dc), Some(&**rack))));
        let own = answers().map(|it| (it.host_id, (Some(&*it.data_center), it.rack.as_deref())));
        let mut unseen_by = BTreeMap::<_, BTreeSet<_>>::new();
        for facts in answers().filter(|facts| !facts.lacks_gossip) {
            for member in &facts.members {
                let Some(host) = member.host_id.filter(|it| *it != facts.host_id) else { continue };
                unseen_by.entry(host).or_default().extend((!member.up).then_some(facts.host_id));
            }
        }
        let in_group =
            |all: &'a BTreeMap<Uuid, Vitals>| all.values().filter(|it| it.group == reference.group);
        let is_silent = |node: &&Node| {
            let is_foreign =
                matches!(node.answer, Err(ReadFailure::Stranger { .. } | ReadFailure::NoMember(_)));
            node.host_id.is_none() && !is_foreign
        };
        let of_reference = nodes.get(&reference.host_id).and_then(|node| node.api.leader);
        let told = survey.nodes.iter().filter_map(|node| node.api.leader);
        Self {
            anonymous: survey.nodes.iter().filter(is_silent).collect(),
            unmatched: reference.member_ids().filter(|it| !nodes.contains_key(it)).count(),
            places: joining.chain(peers).chain(own).collect(),
            leader: of_reference.filter(|it| !it.is_nil()).or_else(|| told.max()),
            applied_before: in_group(&survey.earlier).filter_map(Vitals::changed).max(),
            committed: in_group(&survey.vitals).filter_map(|it| it.commit_index).max(),
            survey,
            reference,
            nodes,
            unseen_by,
            views: Views::of(answers()),
        }
    }

    fn member(&self, host: Uuid, listed: &Listed) -> Member {
        let node = self.nodes.get(&host).or(self.anonymous.first()).copied();
        let is_named = self.nodes.contains_key(&host) || self.unmatched + self.anonymous.len() == 2;
        let named = node.filter(|_| is_named);
        let address = (!listed.peer.is_unspecified()).then(|| listed.peer.to_string());
        let (data_center, rack) = self.places.get(&host).copied().unwrap_or_default();
        let unseen_by = self.unseen_by.get(&host).cloned().unwrap_or_default();
        let vitals = self.survey.vitals.get(&host).filter(|it| it.group == self.reference.group);
        let mut member = Member {
            host_id: host,
            node: named.map(|it| it.name.clone()).or(address).unwrap_or_else(|| host.to_string()),
            data_center: data_center.unwrap_or("?").to_owned(),
            rack: rack.unwrap_or("?").to_owned(),
            state: State::Joining,
            voter: self.reference.voters.contains(&host),
            leader: self.leader.map(|leader| leader == host),
            lag: vitals.and_then(|it| Some(self.committed?.saturating_sub(it.commit_index?))),
            liveness: self.views.liveness(host),
            unseen_by,
            failure: node.and_then(|node| node.answer.as_ref().err().cloned()),
        };
        member.state = match node.map(|node| &node.answer) {
            Some(Ok(facts)) => self.of_answering(facts, &listed.status),
            Some(Err(why)) => self.of_silent(&member, why, &listed.status),
            // It has become a member since the nodes were sought.
            None => State::Joining,
        };
        member
    }

    fn of_answering(&self, facts: &Facts, status: &str) -> State {
        let now = self.survey.vitals.get(&facts.host_id);
        let before = self.survey.earlier.get(&facts.host_id);
        let is_behind = now.zip(before).is_some_and(|(now, before)| {
            now.history == before.history
                && now.changed().is_some_and(|changed| Some(changed) < self.applied_before)
                && now.barrier != Some(Barrier::Passed)
        });
        let is_outside = facts.schema == Migration::Recovery
            || (self.reference.schema == Migration::Raft && facts.group != self.reference.group);
        match now.and_then(|it| it.barrier.as_ref()) {
            _ if is_outside && facts.unread.is_empty() => State::Outside,
            Some(Barrier::Stopped(_)) => State::Halted,
            _ if is_behind => State::Behind,
            _ if LEAVING.contains(&status) => State::Leaving,
            _ if JOINING.contains(&status) => State::Joining,
            _ => State::Up,
        }
    }

    fn of_silent(&self, member: &Member, why: &ReadFailure, status: &str) -> State {
        let (survey, host) = (self.survey, member.host_id);
        let is_within = |at: Option<Timestamp>, limit| {
            at.is_some_and(|at| survey.at.duration_since(at) < limit)
        };
        let pulse = survey.pulses.get(&host);
        let has_view = member.liveness != Liveness::Unknown;
        let is_seen = member.liveness == Liveness::Alive;
        let lives = is_seen || pulse.is_some_and(|pulse| pulse.is_alive);
        let is_dead = has_view && !lives;
        let probe = survey.probes.get(&member.node);
        let (mode, since) = match probe {
            Some(Probe::Runs { mode, since }) => (mode.as_str(), *since),
            _ => ("", None),
        };
        let stopped = survey.vitals.values().filter_map(|it| it.stopped.get(&host)).min().copied();
        let was_up = survey
            .earlier
            .values()
            .any(|it| it.down.as_ref().is_some_and(|down| !down.contains(&host)));
        let join_max = if lives { START_MAX } else { UNSEEN_JOIN_MAX };
        match why {
            _ if !is_seen && self.is_excluded(host, status) => State::Excluded,
            ReadFailure::Other(_) if JOINING.contains(&status) => State::Joining,
            ReadFailure::Other(_) if LEAVING.contains(&status) => State::Leaving,
            ReadFailure::Other(_) => match mode {
                "BOOTSTRAP" => State::Joining,
                "STARTING" | "JOINING" if since.is_none() || is_within(since, START_MAX) => {
                    State::Restarting
                }
                _ if probe == Some(&Probe::Silent) && is_dead => State::Frozen,
                _ if (lives || !has_view) && self.is_new(host, join_max) => State::Joining,
                "NORMAL" if lives || is_within(since, RESTART_MAX) => State::Restarting,
                _ if is_within(stopped, RESTART_MAX) => State::Restarting,
                _ if stopped.is_none() && status == "shutdown" && was_up => State::Restarting,
                _ if is_dead => State::Down,
                _ if !lives => State::Unknown,
                // It may have died seconds ago, which its peers notice later.
                _ if pulse.is_some_and(|it| !it.is_alive) => State::Unreadable,
                _ if probe.is_none() && self.has_restarted(host) => State::Restarting,
                _ => State::Unreadable,
            },
            _ if is_dead => State::Down,
            _ => State::Unreadable,
        }
    }

    /// Whether this host is excluded, or in the topology but not in a group 0 that was recovered.
    fn is_excluded(&self, host: Uuid, status: &str) -> bool {
        let facts = self.reference;
        let is_left_out = quorum::is_settled(status)
            && facts.in_topology.contains(&host)
            && !facts.voters.is_empty()
            && facts.in_group().all(|other| *other != host);
        is_left_out || (facts.excluded.contains(&host) && !LEAVING.contains(&status))
    }

    /// Whether this host has just become a member, or still receives its first tablets.
    fn is_new(&self, host: Uuid, limit: SignedDuration) -> bool {
        let Some(activity) = &self.survey.activity else { return false };
        let Some(request) = activity.requests.iter().find(|it| it.host == Some(host)) else {
            return false;
        };
        let is_rebuilt = limit == START_MAX
            && activity.moves.iter().any(|it| it.target == Some(host) && it.kind != "migration");
        matches!(&*request.kind, "join" | "replace")
            && (is_rebuilt
                || request.ended.is_none_or(|at| self.survey.at.duration_since(at) < limit))
    }

    /// Whether a host that lives has just started, or has just closed its CQL port.
    fn has_restarted(&self, host: Uuid) -> bool {
        let survey = self.survey;
        let started = survey.pulses.get(&host).and_then(|pulse| pulse.started);
        let is_down = |it: &Vitals| Some(it.down.as_ref()?.contains(&host));
        // Peers that merely disagree show no start.
        let is_back = |(peer, before)| {
            is_down(before) == Some(true)
                && survey.vitals.get(peer).and_then(is_down) == Some(false)
        };
        survey.earlier.contains_key(&host)
            || survey.earlier.iter().any(is_back)
            || started.is_some_and(|at| survey.at.duration_since(at) < RESTART_MAX)
    }
}
