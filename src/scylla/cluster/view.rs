//! The one view of a cluster, which every command and the operator ask. Only the audits count on
//! their own.

use super::{
    liveness::Views,
    members::{self, Member, State},
};
use crate::{
    scylla::{
        facts::{
            cluster::{Activity, ClusterFacts, Vitals},
            node::{Facts, Member as Listed, Migration},
            placement::{Location, Placement},
            quorum::Gossip,
        },
        release::Behavior,
    },
    text::span,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeMap, sync::LazyLock};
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
    /// Which hosts have the replicas, or why that is not known.
    pub placement: Result<&'a Placement, &'a str>,
}

impl<'a> View<'a> {
    /// Returns `None` if no node answers.
    pub fn of(cluster_facts: &'a ClusterFacts) -> Option<Self> {
        static UNREAD: LazyLock<Vitals> = LazyLock::new(Vitals::default);
        let mut ranked: Vec<_> = cluster_facts.facts().collect();
        // A node that was asked only about itself has no commit index.
        ranked.sort_by_cached_key(|it| {
            (!it.voters.is_empty(), it.commit_index.is_some(), cluster_facts.rank(it))
        });
        let reference = *ranked.last()?;
        let mut views = Views::of(cluster_facts.facts());
        for (host, vitals) in &cluster_facts.vitals {
            let Some(down) = &vitals.unreachable else { continue };
            let up = reference
                .members
                .iter()
                .filter(|it| !it.peer.is_unspecified() && !down.contains(&it.peer));
            views.add(*host, &up.filter_map(|it| it.host_id).collect());
        }
        let mut listed = BTreeMap::new();
        listed.extend(ranked.iter().flat_map(|it| &it.members).map(|it| (it.host_id, it)));
        let (host, now) = cluster_facts.furthest().unwrap_or((reference.host_id, &UNREAD));
        Some(Self {
            members: members::of(cluster_facts, reference, &views),
            gossip: Gossip::of(cluster_facts.facts()),
            before: cluster_facts.earlier.get(&host),
            placement: Err("they were not read"),
            cluster_facts,
            reference,
            listed,
            views,
            now,
        })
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
            || self.facts().any(|it| matches!(it.stored_topology, Migration::Moving(_)))
    }

    pub fn member(&self, host: Uuid) -> Option<&Member> {
        self.members.iter().find(|member| member.host_id == host)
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

    pub fn locations(&self) -> BTreeMap<Uuid, Location> {
        self.members.iter().map(|it| (it.host_id, it.location())).collect()
    }

    /// Returns the name of a host's node, or else its address, or else its id.
    pub fn name(&self, host: Uuid) -> String {
        let node = || {
            self.cluster_facts.nodes.iter().find(|it| it.host_id == Some(host)).map(|it| &it.name)
        };
        let address =
            self.listed.get(&Some(host)).map(|it| it.peer).filter(|it| !it.is_unspecified());
        let name = self.member(host).map(|it| &it.node).or_else(node).cloned();
        name.or(address.map(|it| it.to_string())).unwrap_or_else(|| host.to_string())
    }

    pub fn age(&self, since: Timestamp) -> SignedDuration {
        self.cluster_facts.at.duration_since(since)
    }

    /// Returns the time since then, for people.
    pub fn ago(&self, since: Timestamp) -> String {
        span(since, self.cluster_facts.at)
    }
}
