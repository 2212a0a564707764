//! The one view of a cluster, which every command and the operator ask. Only the audits count on
//! their own.

use super::{
    liveness::Views,
    members::{self, Member, State},
};
use crate::{
    scylla::{
        facts::{
            cluster::{Activity, Barrier, ClusterFacts, Vitals},
            node::{Facts, Member as Listed, Migration},
            placement::{Location, Placement, index::ReplicaIndex},
            quorum::Gossip,
        },
        release::{Behavior, Release},
    },
    text::span,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::{LazyLock, OnceLock},
};
use uuid::Uuid;

/// A cluster of which at least one node answers.
pub(crate) struct View<'a> {
    pub cluster_facts: &'a ClusterFacts,
    /// The node whose lists of hosts and voters count: the furthest that has returned them.
    pub reference: &'a Facts,
    /// The members in these lists.
    pub members: Vec<Member>,
    /// Every host that any node lists as a member, as the furthest of these nodes reports it.
    pub listed: BTreeMap<Option<Uuid>, &'a Listed>,
    pub views: Views,
    pub gossip: Gossip,
    /// The vitals of the node that is furthest.
    pub now: &'a Vitals,
    /// The same in the first sample, if there were two.
    pub before: Option<&'a Vitals>,
    /// Which hosts have the replicas, or why that is not known. [`Self::with_placement`] sets it.
    pub placement: Result<&'a Placement, &'a str>,
    /// The index of each host in `members`.
    positions: BTreeMap<Uuid, usize>,
    locations: OnceLock<BTreeMap<Uuid, Location>>,
    replicas: OnceLock<ReplicaIndex>,
}

impl<'a> View<'a> {
    /// Returns `None` if no node answers.
    pub fn of(cluster_facts: &'a ClusterFacts) -> Option<Self> {
        static UNREAD: LazyLock<Vitals> = LazyLock::new(Vitals::default);

        // A node that was asked only about itself has no commit index.
        let mut ranked: Vec<_> = cluster_facts.facts().collect();
        ranked.sort_by_cached_key(|facts| {
            (!facts.voters.is_empty(), facts.commit_index.is_some(), cluster_facts.rank(facts))
        });
        let reference = *ranked.last()?;

        // Some nodes were asked only for the addresses that they see down. Most give the same answer.
        let mut by_answer = BTreeMap::<&BTreeSet<IpAddr>, Vec<Uuid>>::new();
        for (host, vitals) in &cluster_facts.vitals {
            if let Some(down) = &vitals.unreachable {
                by_answer.entry(down).or_default().push(*host);
            }
        }

        let mut views = Views::of(cluster_facts.facts());
        for (down, witnesses) in by_answer {
            let is_up =
                |entry: &&Listed| !entry.peer.is_unspecified() && !down.contains(&entry.peer);
            let up = reference.members.iter().filter(is_up).filter_map(|entry| entry.host_id);
            views.add_all(&witnesses, &up.collect());
        }

        let mut lists: Vec<_> = ranked.iter().map(|facts| &facts.members).collect();
        lists.dedup();
        let mut listed = BTreeMap::new();
        for entry in lists.into_iter().flatten() {
            listed.insert(entry.host_id, entry);
        }

        let (furthest, now) = cluster_facts.furthest().unwrap_or((reference.host_id, &UNREAD));
        let members = members::of(cluster_facts, reference, &views);
        Some(Self {
            positions: members.iter().map(|member| member.host_id).zip(0..).collect(),
            locations: OnceLock::new(),
            gossip: Gossip::of(cluster_facts.facts()),
            before: cluster_facts.earlier.get(&furthest),
            placement: Err("they were not read"),
            replicas: OnceLock::new(),
            cluster_facts,
            reference,
            members,
            listed,
            views,
            now,
        })
    }

    pub fn with_placement(self, placement: Result<&'a Placement, &'a str>) -> Self {
        Self { placement, replicas: OnceLock::new(), ..self }
    }

    /// Returns the ranges of each host, if the placement is known. They are computed once.
    pub fn replicas(&self) -> Option<&ReplicaIndex> {
        let placement = self.placement.ok()?;
        Some(self.replicas.get_or_init(|| ReplicaIndex::new(placement, self.locations())))
    }

    pub fn facts(&self) -> impl Iterator<Item = &'a Facts> {
        self.cluster_facts.facts()
    }

    pub fn is_schema_moving(&self) -> bool {
        self.facts().any(Facts::is_schema_moving)
    }

    /// Whether schema or topology are on their way to Raft. That needs every member.
    pub fn is_moving(&self) -> bool {
        self.is_schema_moving()
            || self.facts().any(|facts| matches!(facts.stored_topology, Migration::Moving(_)))
    }

    pub fn member(&self, host: Uuid) -> Option<&Member> {
        self.members.get(*self.positions.get(&host)?)
    }

    pub fn member_named(&self, node: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.node == node)
    }

    pub fn first_up(&self) -> Option<&Member> {
        self.members.iter().find(|member| member.state == State::Up)
    }

    pub fn has_dead_member(&self) -> bool {
        self.members.iter().any(|member| member.state.is_dead())
    }

    pub fn those(&self, holds: impl Fn(&Member) -> bool) -> Vec<&Member> {
        self.members.iter().filter(|member| holds(member)).collect()
    }

    pub fn in_state(&self, state: State) -> Vec<&Member> {
        self.those(|member| member.state == state)
    }

    pub fn vitals(&self, member: &Member) -> Option<&'a Vitals> {
        self.cluster_facts.vitals.get(&member.host_id)
    }

    pub fn read_barrier(&self, member: &Member) -> Option<&'a Barrier> {
        self.vitals(member)?.barrier.known()
    }

    /// Whether the read barrier of any node had this result.
    pub fn has_read_barrier(&self, result: &Barrier) -> bool {
        self.cluster_facts.vitals.values().any(|vitals| vitals.barrier.known() == Some(result))
    }

    /// Whether this member leads a repair. `None` if that was not read.
    pub fn runs_repair(&self, member: &Member) -> Option<bool> {
        self.vitals(member)?.repairs.known().copied()
    }

    pub fn oldest_release(&self) -> Option<Release> {
        self.facts().filter_map(|facts| facts.version.parse().ok()).min()
    }

    /// Whether another node has removed this host from the cluster.
    pub fn is_removed(&self, host: Uuid) -> bool {
        self.facts().any(|by| by.host_id != host && by.removed.contains(&host))
    }

    /// Returns the operations, if these include a migration from vnodes to tablets.
    pub fn migration(&self) -> Option<&'a Activity> {
        let activity = self.cluster_facts.activity.as_ref()?;
        let is_possible = self.reference.has(Behavior::MigrationToTablets);

        (is_possible && !activity.migrating.is_empty()).then_some(activity)
    }

    pub fn is_arbiter(&self, host: Uuid) -> bool {
        self.cluster_facts.activity.iter().any(|activity| activity.arbiters.contains(&host))
    }

    pub fn locations(&self) -> &BTreeMap<Uuid, Location> {
        self.locations.get_or_init(|| {
            self.members.iter().map(|member| (member.host_id, member.location())).collect()
        })
    }

    /// Returns the name of a host's node, or else its address, or else its id.
    pub fn name(&self, host: Uuid) -> String {
        if let Some(member) = self.member(host) {
            return member.node.clone();
        }
        if let Some(node) = self.cluster_facts.nodes.iter().find(|node| node.host_id == Some(host))
        {
            return node.name.clone();
        }

        match self.listed.get(&Some(host)) {
            Some(entry) if !entry.peer.is_unspecified() => entry.peer.to_string(),
            _ => host.to_string(),
        }
    }

    pub fn age(&self, since: Timestamp) -> SignedDuration {
        self.cluster_facts.at.duration_since(since)
    }

    /// Returns the time since then, for people.
    pub fn ago(&self, since: Timestamp) -> String {
        span(since, self.cluster_facts.at)
    }
}
