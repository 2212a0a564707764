//! Decides the state of each member, from its own answer and from the views of the others.

use super::liveness::{Liveness, Views};
use crate::scylla::facts::{
    answer::{Node, ReadFailure},
    cluster::{Barrier, ClusterFacts, Probe, Vitals},
    disks::Disk,
    node::{Facts, Member as Listed, Migration},
    placement::Location,
    states::{Mode, Standing, TabletWork, Work},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// A node that has announced its stop counts as restarting for this time, and then as down.
pub(crate) const RESTART_MAX: SignedDuration = SignedDuration::from_mins(2);

/// A live node may keep its CQL port closed for this time after its start or its join.
pub(crate) const START_MAX: SignedDuration = SignedDuration::from_mins(30);

/// A new member opens its CQL port within this time after its join, unless it is known to wait for data.
const JOINED_MAX: SignedDuration = SignedDuration::from_mins(1);

/// A new node that its peers see down has failed once they have not heard of it for this time.
const JOINER_SILENT_MAX: SignedDuration = SignedDuration::from_secs(20);

/// Stands for a data centre or a rack that no node reports.
pub(crate) const UNKNOWN_PLACE: &str = "?";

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
    /// It works for the other nodes, but its CQL server is switched off.
    Closed,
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
    /// Whether `node` is merely the only pod without a host. No command may have such a name.
    #[serde(skip)]
    pub is_name_guessed: bool,
    /// The nodes that see it down.
    #[serde(skip)]
    pub unseen_by: BTreeSet<Uuid>,
    #[serde(skip)]
    pub liveness: Liveness,
    /// Why it cannot be read.
    #[serde(skip)]
    pub failure: Option<ReadFailure>,
    /// The mode of its process, if the REST API answers.
    #[serde(skip)]
    pub mode: Option<Mode>,
    /// Whether it has said which others it sees up.
    #[serde(skip)]
    pub is_witness: bool,
    /// The last news of it, if it is down.
    #[serde(skip)]
    pub heard: Option<Timestamp>,
    #[serde(skip)]
    pub disk: Option<Disk>,
    /// Whether it was joining, and is down or is being rolled back.
    #[serde(skip)]
    pub has_failed_to_join: bool,
}

impl Member {
    pub fn location(&self) -> Location {
        let (data_center, rack) = (Some(self.data_center.clone()), Some(self.rack.clone()));
        Location { address: self.node.clone(), data_center, rack }
    }

    /// Returns the name by which a printed command means it.
    pub fn certain_name(&self) -> String {
        if self.is_name_guessed { self.host_id.to_string() } else { self.node.clone() }
    }
}

/// Returns all members, in the order of their places and names.
pub(super) fn of(cluster_facts: &ClusterFacts, reference: &Facts, views: &Views) -> Vec<Member> {
    let judge = Judge::new(cluster_facts, reference, views);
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
    cluster_facts: &'a ClusterFacts,
    reference: &'a Facts,
    nodes: BTreeMap<Uuid, &'a Node>,
    /// The pods that do not answer, and whose hosts are not known.
    anonymous: Vec<&'a Node>,
    /// Whether one of these pods is left for one member.
    has_one_pair: bool,
    places: BTreeMap<Uuid, (Option<&'a str>, Option<&'a str>)>,
    views: &'a Views,
    leader: Option<Uuid>,
    /// The newest change of the reference's group that a node had applied in the first sample.
    applied_before: Option<Timestamp>,
    committed: Option<i64>,
}

impl<'a> Judge<'a> {
    fn new(cluster_facts: &'a ClusterFacts, reference: &'a Facts, views: &'a Views) -> Self {
        let nodes: BTreeMap<_, _> =
            cluster_facts.nodes.iter().filter_map(|node| Some((node.host_id?, node))).collect();

        let peers = reference.peers.iter().filter_map(|it| {
            Some((it.host_id?, (Some(it.data_center.as_deref()?), it.rack.as_deref())))
        });
        let joining = cluster_facts.activity.iter().flat_map(|it| &it.joining);
        let joining = joining.map(|(host, (dc, rack))| (*host, (Some(&**dc), Some(&**rack))));
        let own = cluster_facts
            .facts()
            .map(|it| (it.host_id, (Some(&*it.data_center), it.rack.as_deref())));
        let in_group =
            |all: &'a BTreeMap<Uuid, Vitals>| all.values().filter(|it| it.group == reference.group);
        let is_silent = |node: &&Node| {
            let is_foreign =
                matches!(node.answer, Err(ReadFailure::Stranger { .. } | ReadFailure::NoMember(_)));
            node.host_id.is_none() && !is_foreign
        };
        let of_reference = nodes.get(&reference.host_id).and_then(|node| node.api.leader);
        let told = cluster_facts.nodes.iter().filter_map(|node| node.api.leader);
        let anonymous: Vec<_> = cluster_facts.nodes.iter().filter(is_silent).collect();
        let unmatched = reference.member_ids().filter(|it| !nodes.contains_key(it)).count();
        Self {
            has_one_pair: anonymous.len() == 1
                && unmatched == 1
                && !cluster_facts.may_hide_living_member(),
            anonymous,
            places: joining.chain(peers).chain(own).collect(),
            leader: of_reference.filter(|it| !it.is_nil()).or_else(|| told.max()),
            applied_before: in_group(&cluster_facts.earlier).filter_map(Vitals::changed).max(),
            committed: in_group(&cluster_facts.vitals).filter_map(|it| it.commit_index).max(),
            cluster_facts,
            reference,
            nodes,
            views,
        }
    }

    fn member(&self, host: Uuid, listed: &Listed) -> Member {
        let node =
            self.nodes.get(&host).or(self.anonymous.iter().min_by_key(|it| &it.name)).copied();
        let is_name_guessed = self.has_one_pair && !self.nodes.contains_key(&host);
        let named = if is_name_guessed { node } else { self.nodes.get(&host).copied() };
        let address = (!listed.peer.is_unspecified()).then(|| listed.peer.to_string());
        let (data_center, rack) = self.places.get(&host).copied().unwrap_or_default();
        let probed = match named.and_then(|it| self.cluster_facts.probes.get(&it.name)) {
            Some(Probe::Runs { mode, .. }) => Some(Mode::read(mode)),
            _ => None,
        };
        let news = self
            .cluster_facts
            .vitals
            .values()
            .filter_map(|it| it.stopped.get(&host).or(it.heard.get(&host)));
        let vitals =
            self.cluster_facts.vitals.get(&host).filter(|it| it.group == self.reference.group);
        let beats = self.cluster_facts.pulses.get(&host).is_some_and(|pulse| pulse.is_alive);
        let mut member = Member {
            host_id: host,
            node: named.map(|it| it.name.clone()).or(address).unwrap_or_else(|| host.to_string()),
            data_center: data_center.unwrap_or(UNKNOWN_PLACE).to_owned(),
            rack: rack.unwrap_or(UNKNOWN_PLACE).to_owned(),
            state: State::Joining,
            voter: self.reference.voters.contains(&host),
            leader: self.leader.map(|leader| leader == host),
            lag: vitals.and_then(|it| Some(self.committed?.saturating_sub(it.commit_index?))),
            liveness: if beats { Liveness::Alive } else { self.views.liveness(host) },
            is_name_guessed,
            unseen_by: self.views.unseen_by(host),
            mode: named.and_then(|it| it.api.mode()).or(probed),
            is_witness: self.views.is_witness(host),
            has_failed_to_join: false,
            // A peer that has restarted since reports its own start.
            heard: news.min().copied(),
            disk: self.cluster_facts.disks.known().and_then(|all| all.get(&host).copied()),
            failure: node.map_or_else(
                || Some(ReadFailure::Other("it was not asked".into())),
                |node| node.answer.as_ref().err().cloned(),
            ),
        };
        let standing = self.standing(listed, member.mode);
        member.state = match node.map(|node| &node.answer) {
            Some(Ok(facts)) => self.of_answering(facts, standing),
            Some(Err(why)) => self.of_silent(&member, why, standing),
            // It has become a member since the nodes were sought.
            None => State::Joining,
        };
        member.has_failed_to_join = standing == Standing::Joining && self.has_failed(&member);
        member
    }

    fn has_failed(&self, joiner: &Member) -> bool {
        let mut requests =
            self.cluster_facts.activity.iter().flat_map(|activity| &activity.requests);
        let is_rolled_back =
            requests.any(|it| it.host == Some(joiner.host_id) && it.error.is_some());
        let is_down = joiner.liveness == Liveness::Dead
            && joiner.mode.is_none()
            && joiner.heard.is_some()
            && !self.is_within(joiner.heard, JOINER_SILENT_MAX);

        joiner.failure.is_some() && (is_rolled_back || is_down)
    }

    fn standing(&self, listed: &Listed, mode: Option<Mode>) -> Standing {
        let lists = || self.cluster_facts.vitals.values().filter_map(|it| it.changing.known());
        if mode == Some(Mode::Leaving) || lists().any(|[_, leaving]| leaving.contains(&listed.peer))
        {
            Standing::Leaving
        } else if lists().any(|[joining, _]| joining.contains(&listed.peer)) {
            Standing::Joining
        } else {
            listed.standing()
        }
    }

    fn of_answering(&self, facts: &Facts, standing: Standing) -> State {
        let now = self.cluster_facts.vitals.get(&facts.host_id);
        let before = self.cluster_facts.earlier.get(&facts.host_id);
        let is_behind = now.zip(before).is_some_and(|(now, before)| {
            now.history == before.history
                && now.changed().is_some_and(|changed| Some(changed) < self.applied_before)
                && now.barrier.known() != Some(&Barrier::Passed)
        });
        let is_outside = (facts.schema == Migration::Recovery && facts.voters.is_empty())
            || (self.reference.schema == Migration::Raft
                && (facts.group != self.reference.group
                    || facts.voters.is_empty() != self.reference.voters.is_empty()));
        match now.and_then(|it| it.barrier.known()) {
            _ if is_outside && facts.unread.is_empty() => State::Outside,
            Some(Barrier::Stopped(_)) => State::Halted,
            _ if is_behind => State::Behind,
            _ if standing == Standing::Leaving => State::Leaving,
            _ if standing == Standing::Joining => State::Joining,
            _ => State::Up,
        }
    }

    fn is_within(&self, at: Option<Timestamp>, limit: SignedDuration) -> bool {
        at.is_some_and(|at| self.cluster_facts.at.duration_since(at) < limit)
    }

    fn of_silent(&self, member: &Member, why: &ReadFailure, standing: Standing) -> State {
        let host = member.host_id;
        let liveness = member.liveness;
        match (why, standing) {
            _ if self.views.liveness(host) != Liveness::Alive
                && self.is_excluded(host, standing) =>
            {
                State::Excluded
            }
            (ReadFailure::Other(_), Standing::Joining) => State::Joining,
            (ReadFailure::Other(_), Standing::Leaving) => State::Leaving,
            (ReadFailure::Other(_), _) => self.of_unreachable(member, liveness, standing),
            _ if liveness == Liveness::Dead => State::Down,
            _ => State::Unreadable,
        }
    }

    fn of_unreachable(&self, member: &Member, liveness: Liveness, standing: Standing) -> State {
        let (cluster_facts, host) = (self.cluster_facts, member.host_id);
        let probe = cluster_facts.probes.get(&member.node);
        let (since, serves_cql) = match probe {
            Some(Probe::Runs { since, serves_cql, .. }) => (*since, *serves_cql),
            _ => (None, None),
        };
        let stopped =
            cluster_facts.vitals.values().filter_map(|it| it.stopped.get(&host)).min().copied();
        let was_up = cluster_facts
            .earlier
            .values()
            .any(|it| it.down.as_ref().is_some_and(|down| !down.contains(&host)));
        // The process of a node that crashes in each start is always young, so the absence counts.
        let began = since.unwrap_or(cluster_facts.at);
        let is_prompt = liveness == Liveness::Alive
            || member.heard.is_none_or(|at| began.duration_since(at) < RESTART_MAX);
        // The cause of a crash, such as a full disk, often holds the next start up, too.
        let has_crashed = liveness == Liveness::Dead
            && member.heard.is_some()
            && stopped.is_none()
            && standing != Standing::Shutdown;
        let start_max = if has_crashed { RESTART_MAX } else { START_MAX };
        // A node that still joins has not opened its CQL port yet, and sends heartbeats.
        let has_fallen_silent = probe == Some(&Probe::Silent)
            || cluster_facts.earlier.contains_key(&host)
            || (probe.is_none() && cluster_facts.pulses.get(&host).is_some_and(|it| !it.is_alive));
        match (member.mode, liveness) {
            (Some(Mode::Bootstrapping), _) => State::Joining,
            (Some(Mode::Maintenance), _) => State::Down,
            (_, Liveness::Dead) if cluster_facts.crash(&member.node).is_some() => State::Down,
            (_, Liveness::Dead)
                if !cluster_facts.emptied_pods(&member.node, member.heard).is_empty() =>
            {
                State::Down
            }
            (Some(Mode::Starting), _) if is_prompt && self.is_within(Some(began), start_max) => {
                State::Restarting
            }
            (_, Liveness::Dead) if probe == Some(&Probe::Silent) => State::Frozen,
            (_, Liveness::Alive | Liveness::Unknown)
                if self.is_new(host, liveness) && !has_fallen_silent =>
            {
                State::Joining
            }
            (Some(Mode::Normal), _) if is_prompt && self.is_within(since, RESTART_MAX) => {
                State::Restarting
            }
            _ if self.is_within(stopped, RESTART_MAX) => State::Restarting,
            _ if stopped.is_none() && standing == Standing::Shutdown && was_up => State::Restarting,
            (_, Liveness::Dead) => State::Down,
            (_, Liveness::Unknown) => State::Unknown,
            // It may have died seconds ago, which its peers notice later.
            (None, _) if cluster_facts.pulses.get(&host).is_some_and(|it| !it.is_alive) => {
                State::Unreadable
            }
            _ if probe != Some(&Probe::Silent) && self.has_restarted(host) => State::Restarting,
            _ if serves_cql == Some(false) => State::Closed,
            _ => State::Unreadable,
        }
    }

    /// Whether this host is excluded, or in the topology but not in a group 0 that was recovered.
    fn is_excluded(&self, host: Uuid, standing: Standing) -> bool {
        let facts = self.reference;
        let is_left_out = standing == Standing::Normal
            && facts.in_topology.contains(&host)
            && !facts.voters.is_empty()
            && facts.in_group().all(|other| *other != host);
        is_left_out || (facts.excluded.contains(&host) && standing != Standing::Leaving)
    }

    /// Whether this host has just become a member, or still receives its first tablets.
    fn is_new(&self, host: Uuid, liveness: Liveness) -> bool {
        let Some(activity) = &self.cluster_facts.activity else { return false };
        let Some(request) = activity.requests.iter().find(|it| it.host == Some(host)) else {
            return false;
        };
        let is_recent = |limit| request.ended.is_none() || self.is_within(request.ended, limit);
        let is_rebuilt = activity
            .moves
            .iter()
            .any(|it| it.target == Some(host) && TabletWork::read(&it.kind) == TabletWork::Rebuild);
        match (Work::read(&request.kind), liveness) {
            (Work::Replace, Liveness::Alive) => is_rebuilt || is_recent(START_MAX),
            (Work::Join | Work::Replace, _) => is_recent(JOINED_MAX),
            _ => false,
        }
    }

    /// Whether a host that lives has just started, or has just closed its CQL port.
    fn has_restarted(&self, host: Uuid) -> bool {
        let cluster_facts = self.cluster_facts;
        let started = cluster_facts.pulses.get(&host).and_then(|pulse| pulse.started);
        let is_down = |it: &Vitals| Some(it.down.as_ref()?.contains(&host));
        // Peers that merely disagree show no start.
        let is_back = |(peer, before)| {
            is_down(before) == Some(true)
                && cluster_facts.vitals.get(peer).and_then(is_down) == Some(false)
        };
        cluster_facts.earlier.contains_key(&host)
            || cluster_facts.earlier.iter().any(is_back)
            || self.is_within(started, RESTART_MAX)
    }
}
