//! Decides the state of each member, from its own answer and from the views of the others.

use super::liveness::{Liveness, Views};
use crate::{
    scylla::facts::{
        answer::{Node, ReadFailure},
        cluster::{Barrier, ClusterFacts, Probe, Vitals},
        disks::Disk,
        node::{Facts, Member as Listed, Migration},
        placement::Location,
        states::{Mode, Standing, TabletWork, Work},
    },
    text::listed,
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
    pub const fn answers(&self) -> bool {
        self.failure.is_none()
    }

    pub fn has_full_disk(&self) -> bool {
        self.disk.is_some_and(Disk::is_full)
    }

    pub fn location(&self) -> Location {
        Location {
            address: self.node.clone(),
            data_center: Some(self.data_center.clone()),
            rack: Some(self.rack.clone()),
        }
    }

    /// Returns the name by which a printed command means it.
    pub fn certain_name(&self) -> String {
        if self.is_name_guessed { self.host_id.to_string() } else { self.node.clone() }
    }
}

/// Lists the names of these members for a sentence.
pub(crate) fn names(members: &[&Member]) -> String {
    listed(&members.iter().map(|member| &member.node).collect::<Vec<_>>())
}

/// Returns all members, in the order of their data centres, racks and names.
pub(super) fn of(cluster_facts: &ClusterFacts, reference: &Facts, views: &Views) -> Vec<Member> {
    let classifier = Classifier::new(cluster_facts, reference, views);
    let entries: BTreeMap<_, _> =
        reference.members.iter().filter_map(|entry| Some((entry.host_id?, entry))).collect();

    let mut members: Vec<_> =
        entries.into_iter().map(|(host, entry)| classifier.member(host, entry)).collect();
    members.sort_by_cached_key(|Member { data_center, rack, node, .. }| {
        // The length puts db-9 before db-10.
        let address = node.parse::<std::net::IpAddr>().ok();
        (data_center.clone(), rack.clone(), address, node.len(), node.clone())
    });
    members
}

/// Returns the data centre and the rack of each host. A node's own word counts most.
fn places<'a>(
    cluster_facts: &'a ClusterFacts,
    reference: &'a Facts,
) -> BTreeMap<Uuid, (&'a str, Option<&'a str>)> {
    let mut places = BTreeMap::new();

    let joining = cluster_facts.activity.iter().flat_map(|activity| &activity.joining);
    for (host, (data_center, rack)) in joining {
        places.insert(*host, (data_center.as_str(), Some(rack.as_str())));
    }
    for peer in &reference.peers {
        if let (Some(host), Some(data_center)) = (peer.host_id, &peer.data_center) {
            places.insert(host, (data_center, peer.rack.as_deref()));
        }
    }
    for facts in cluster_facts.facts() {
        places.insert(facts.host_id, (&facts.data_center, facts.rack.as_deref()));
    }

    places
}

/// Returns when the peers last heard of each host that is down. The earliest report counts, because
/// a peer that has restarted since reports its own start.
fn last_heard(cluster_facts: &ClusterFacts) -> BTreeMap<Uuid, Timestamp> {
    let mut earliest = BTreeMap::new();
    for peer in cluster_facts.vitals.values() {
        let unannounced = peer.heard.iter().filter(|(host, _)| !peer.stopped.contains_key(host));
        for (&host, &at) in peer.stopped.iter().chain(unannounced) {
            let known = earliest.entry(host).or_insert(at);
            *known = at.min(*known);
        }
    }
    earliest
}

/// The facts that the states of all members depend on.
struct Classifier<'a> {
    cluster_facts: &'a ClusterFacts,
    reference: &'a Facts,
    views: &'a Views,
    nodes: BTreeMap<Uuid, &'a Node>,
    /// The first pod that does not answer, and whose host is not known.
    anonymous: Option<&'a Node>,
    /// Whether that is the only such pod, and one member is left for it.
    has_one_pair: bool,
    places: BTreeMap<Uuid, (&'a str, Option<&'a str>)>,
    leader: Option<Uuid>,
    /// The newest change of the reference's group that a node had applied in the first sample.
    applied_before: Option<Timestamp>,
    committed: Option<i64>,
    last_heard: BTreeMap<Uuid, Timestamp>,
}

impl<'a> Classifier<'a> {
    fn new(cluster_facts: &'a ClusterFacts, reference: &'a Facts, views: &'a Views) -> Self {
        let nodes: BTreeMap<_, _> =
            cluster_facts.nodes.iter().filter_map(|node| Some((node.host_id?, node))).collect();

        let is_anonymous = |node: &&Node| {
            let is_foreign =
                matches!(node.answer, Err(ReadFailure::Stranger { .. } | ReadFailure::NoMember(_)));
            node.host_id.is_none() && !is_foreign
        };
        let anonymous: Vec<_> = cluster_facts.nodes.iter().filter(is_anonymous).collect();
        let unmatched = reference.member_ids().filter(|host| !nodes.contains_key(host)).count();
        let has_one_pair =
            anonymous.len() == 1 && unmatched == 1 && !cluster_facts.may_hide_living_member();

        // The nil id says that a node knows no leader.
        let leader = match nodes.get(&reference.host_id).and_then(|node| node.api.leader) {
            Some(leader) if !leader.is_nil() => Some(leader),
            _ => cluster_facts.nodes.iter().filter_map(|node| node.api.leader).max(),
        };

        let is_in_group = |vitals: &&Vitals| vitals.group == reference.group;
        let before = cluster_facts.earlier.values().filter(is_in_group);
        let now = cluster_facts.vitals.values().filter(is_in_group);

        Self {
            cluster_facts,
            reference,
            views,
            nodes,
            anonymous: anonymous.into_iter().min_by_key(|node| &node.name),
            has_one_pair,
            places: places(cluster_facts, reference),
            leader,
            applied_before: before.filter_map(Vitals::changed).max(),
            committed: now.filter_map(|vitals| vitals.commit_index).max(),
            last_heard: last_heard(cluster_facts),
        }
    }

    fn member(&self, host: Uuid, entry: &Listed) -> Member {
        let cluster_facts = self.cluster_facts;

        // A member without a node shares the failure of an anonymous pod. It gets the pod's name
        // only if no other pairing is possible.
        let known = self.nodes.get(&host).copied();
        let answer = known.or(self.anonymous).map(|node| &node.answer);
        let is_name_guessed = known.is_none() && self.has_one_pair;
        let node = if is_name_guessed { self.anonymous } else { known };

        let name = match node {
            Some(node) => node.name.clone(),
            None if entry.peer.is_unspecified() => host.to_string(),
            None => entry.peer.to_string(),
        };
        let (data_center, rack) = self.places.get(&host).copied().unwrap_or((UNKNOWN_PLACE, None));
        let failure = match answer {
            Some(answer) => answer.as_ref().err().cloned(),
            None => Some(ReadFailure::Other("it was not asked".into())),
        };
        let has_heartbeat = cluster_facts.pulses.get(&host).is_some_and(|pulse| pulse.is_alive);

        let mut member = Member {
            host_id: host,
            node: name,
            data_center: data_center.into(),
            rack: rack.unwrap_or(UNKNOWN_PLACE).into(),
            state: State::Joining,
            voter: self.reference.voters.contains(&host),
            leader: self.leader.map(|leader| leader == host),
            lag: self.lag(host),
            liveness: if has_heartbeat { Liveness::Alive } else { self.views.liveness(host) },
            is_name_guessed,
            unseen_by: self.views.unseen_by(host),
            mode: node.and_then(|node| self.mode(node)),
            is_witness: self.views.is_witness(host),
            has_failed_to_join: false,
            heard: self.last_heard.get(&host).copied(),
            disk: cluster_facts.disks.known().and_then(|disks| disks.get(&host).copied()),
            failure,
        };

        let standing = self.standing(entry, member.mode);
        member.state = match answer {
            Some(Ok(facts)) => self.of_answering(facts, standing),
            Some(Err(failure)) => self.of_unresponsive(&member, failure, standing),
            // It has become a member since the nodes were sought.
            None => State::Joining,
        };
        member.has_failed_to_join = standing == Standing::Joining && self.has_failed(&member);
        member
    }

    fn lag(&self, host: Uuid) -> Option<i64> {
        let vitals = self.cluster_facts.vitals.get(&host)?;
        if vitals.group != self.reference.group {
            return None;
        }

        Some(self.committed?.saturating_sub(vitals.commit_index?))
    }

    fn mode(&self, node: &Node) -> Option<Mode> {
        match (node.api.mode(), self.cluster_facts.probes.get(&node.name)) {
            (None, Some(Probe::Runs { mode, .. })) => Some(Mode::read(mode)),
            (None, Some(Probe::Container { .. })) => Some(Mode::Starting),
            (mode, _) => mode,
        }
    }

    fn has_failed(&self, joiner: &Member) -> bool {
        let mut requests =
            self.cluster_facts.activity.iter().flat_map(|activity| &activity.requests);
        let is_rolled_back =
            requests.any(|request| request.host == Some(joiner.host_id) && request.error.is_some());
        let is_down = joiner.liveness == Liveness::Dead
            && joiner.mode.is_none()
            && joiner.heard.is_some()
            && !self.is_within(joiner.heard, JOINER_SILENT_MAX);

        !joiner.answers() && (is_rolled_back || is_down)
    }

    fn standing(&self, entry: &Listed, mode: Option<Mode>) -> Standing {
        let changes =
            || self.cluster_facts.vitals.values().filter_map(|vitals| vitals.changing.known());
        let is_leaving = changes().any(|[_, leaving]| leaving.contains(&entry.peer));

        if is_leaving || mode == Some(Mode::Leaving) {
            Standing::Leaving
        } else if changes().any(|[joining, _]| joining.contains(&entry.peer)) {
            Standing::Joining
        } else {
            entry.standing()
        }
    }

    fn of_answering(&self, facts: &Facts, standing: Standing) -> State {
        let reference = self.reference;
        let is_in_recovery_mode = facts.schema == Migration::Recovery && facts.voters.is_empty();
        let has_other_group = facts.group != reference.group
            || facts.voters.is_empty() != reference.voters.is_empty();
        let is_outside =
            is_in_recovery_mode || (reference.schema == Migration::Raft && has_other_group);
        if is_outside && facts.unread.is_empty() {
            return State::Outside;
        }

        if let Some(now) = self.cluster_facts.vitals.get(&facts.host_id) {
            if let Some(Barrier::Stopped(_)) = now.barrier.known() {
                return State::Halted;
            }
            if self.is_behind(facts.host_id, now) {
                return State::Behind;
            }
        }

        match standing {
            Standing::Leaving => State::Leaving,
            Standing::Joining => State::Joining,
            _ => State::Up,
        }
    }

    /// Whether a node has applied nothing between the samples, although it lacked a change in the
    /// first one.
    fn is_behind(&self, host: Uuid, now: &Vitals) -> bool {
        self.cluster_facts.earlier.get(&host).is_some_and(|before| before.history == now.history)
            && now.changed().is_some_and(|changed| Some(changed) < self.applied_before)
            && now.barrier.known() != Some(&Barrier::Passed)
    }

    fn is_within(&self, at: Option<Timestamp>, limit: SignedDuration) -> bool {
        at.is_some_and(|at| self.cluster_facts.at.duration_since(at) < limit)
    }

    fn of_unresponsive(&self, member: &Member, failure: &ReadFailure, standing: Standing) -> State {
        let host = member.host_id;
        if self.views.liveness(host) != Liveness::Alive && self.is_excluded(host, standing) {
            return State::Excluded;
        }

        match (failure, standing) {
            (ReadFailure::Other(_), Standing::Joining) => State::Joining,
            (ReadFailure::Other(_), Standing::Leaving) => State::Leaving,
            (ReadFailure::Other(_), _) => self.of_unreachable(member, standing),
            _ if member.liveness == Liveness::Dead => State::Down,
            _ => State::Unreadable,
        }
    }

    fn of_unreachable(&self, member: &Member, standing: Standing) -> State {
        let cluster_facts = self.cluster_facts;
        let host = member.host_id;
        let is_dead = member.liveness == Liveness::Dead;
        let probe = cluster_facts.probes.get(&member.node);
        let is_silent = probe == Some(&Probe::Silent);

        match member.mode {
            Some(Mode::Bootstrapping) => return State::Joining,
            Some(Mode::Maintenance) => return State::Down,
            _ => {}
        }

        // Kubernetes shows that no start will help.
        let has_crashed = cluster_facts.crash(&member.node).is_some();
        let has_new_pvc = || !cluster_facts.emptied_pods(&member.node, member.heard).is_empty();
        if is_dead && (has_crashed || has_new_pvc()) {
            return State::Down;
        }

        // A node that cannot run is in no restart, however recent its stop.
        let is_blocked = is_dead && cluster_facts.fault(&member.node).is_some();
        if !is_blocked && self.is_starting(member, standing) {
            return State::Restarting;
        }
        if is_dead && is_silent {
            return State::Frozen;
        }
        if is_blocked {
            return State::Down;
        }

        // A node that still joins has not opened its CQL port yet, and sends heartbeats.
        let has_fallen_silent = is_silent
            || cluster_facts.earlier.contains_key(&host)
            || (probe.is_none() && cluster_facts.has_stopped_beating(host));
        if !is_dead && !has_fallen_silent && self.is_new(member) {
            return State::Joining;
        }
        if self.has_just_started(member) || self.has_just_stopped(host, standing) {
            return State::Restarting;
        }

        match member.liveness {
            Liveness::Dead => State::Down,
            Liveness::Unknown => State::Unknown,
            // It may have died seconds ago, which its peers notice later.
            _ if member.mode.is_none() && cluster_facts.has_stopped_beating(host) => {
                State::Unreadable
            }
            _ if !is_silent && self.has_restarted(host) => State::Restarting,
            _ if matches!(probe, Some(Probe::Runs { serves_cql: Some(false), .. })) => {
                State::Closed
            }
            Liveness::Alive => State::Unreadable,
        }
    }

    fn process_start(&self, member: &Member) -> Option<Timestamp> {
        self.cluster_facts.probes.get(&member.node)?.since()
    }

    /// Whether its process has followed soon after its last sign of life. The process of a node that
    /// crashes in each start is always young, so the absence counts.
    fn is_prompt(&self, member: &Member) -> bool {
        let began = self.process_start(member).unwrap_or(self.cluster_facts.at);

        member.liveness == Liveness::Alive
            || member.heard.is_none_or(|at| began.duration_since(at) < RESTART_MAX)
    }

    fn is_starting(&self, member: &Member, standing: Standing) -> bool {
        if member.mode != Some(Mode::Starting) || !self.is_prompt(member) {
            return false;
        }

        // The cause of a crash, such as a full disk, often holds the next start up, too.
        let has_crashed = member.liveness == Liveness::Dead
            && member.heard.is_some()
            && self.cluster_facts.stopped_at(member.host_id).is_none()
            && standing != Standing::Shutdown;
        let limit = if has_crashed { RESTART_MAX } else { START_MAX };

        let began = self.process_start(member);
        began.is_none() || self.is_within(began, limit)
    }

    /// A node has the mode `NORMAL` shortly before it opens its CQL port.
    fn has_just_started(&self, member: &Member) -> bool {
        member.mode == Some(Mode::Normal)
            && self.is_prompt(member)
            && self.is_within(self.process_start(member), RESTART_MAX)
    }

    fn has_just_stopped(&self, host: Uuid, standing: Standing) -> bool {
        let stopped = self.cluster_facts.stopped_at(host);
        if stopped.is_some() {
            return self.is_within(stopped, RESTART_MAX);
        }

        // Without the time of its stop, the first sample must show it up.
        let mut before = self.cluster_facts.earlier.values();
        standing == Standing::Shutdown && before.any(|peer| peer.sees_down(host) == Some(false))
    }

    /// Whether this host is excluded, or in the topology but not in a group 0 that was recovered.
    fn is_excluded(&self, host: Uuid, standing: Standing) -> bool {
        let facts = self.reference;
        let is_left_out = standing == Standing::Normal
            && facts.in_topology.contains(&host)
            && !facts.voters.is_empty()
            && !facts.has_in_group(host);

        is_left_out || (facts.excluded.contains(&host) && standing != Standing::Leaving)
    }

    /// Whether this host has just become a member, or still receives its first tablets.
    fn is_new(&self, member: &Member) -> bool {
        let host = Some(member.host_id);
        let Some(activity) = &self.cluster_facts.activity else { return false };
        let Some(request) = activity.requests.iter().find(|request| request.host == host) else {
            return false;
        };

        let is_recent = |limit| request.ended.is_none() || self.is_within(request.ended, limit);
        let is_rebuilt = activity.moves.iter().any(|tablet| {
            tablet.target == host && TabletWork::read(&tablet.kind) == TabletWork::Rebuild
        });

        match (Work::read(&request.kind), member.liveness) {
            (Work::Replace, Liveness::Alive) => is_rebuilt || is_recent(START_MAX),
            (Work::Join | Work::Replace, _) => is_recent(JOINED_MAX),
            _ => false,
        }
    }

    /// Whether a host that lives has just started, or has just closed its CQL port.
    fn has_restarted(&self, host: Uuid) -> bool {
        let ClusterFacts { vitals, earlier, pulses, .. } = self.cluster_facts;
        let started = pulses.get(&host).and_then(|pulse| pulse.started);

        // One peer must have changed its view. Peers that merely disagree show no start.
        let is_back = earlier.iter().any(|(peer, before)| {
            before.sees_down(host) == Some(true)
                && vitals.get(peer).and_then(|now| now.sees_down(host)) == Some(false)
        });

        earlier.contains_key(&host) || is_back || self.is_within(started, RESTART_MAX)
    }
}
