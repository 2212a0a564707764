//! All that the planner knows: the answers of the nodes, their platform, and what a person has declared.

use super::{
    exposure, pairing,
    refusal::RecoveryReason,
    survivors::{self, Details, RecoveryStage, Survivor},
};
use crate::{
    scylla::{
        consent::Consent,
        facts::{
            answer::{Node, ReadFailure},
            cluster::ClusterFacts,
            node::{Facts, Migration},
        },
        instance::Configuration,
        procedure::pods,
        supervisor::Supervisor,
    },
    stored::{journal::RecoveryState, names::Pvc, request::Target},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    sync::Arc,
};
use uuid::Uuid;

#[derive(Clone, Debug)]
pub(crate) struct Situation<'a> {
    /// All known nodes of the cluster, whether they answered or not.
    pub nodes: &'a [Node],
    /// The whole reading, with processes, settings and operations. It is empty if a caller has only
    /// the answers.
    pub cluster_facts: &'a ClusterFacts,
    /// More facts about the nodes that answered, by host id.
    pub details: BTreeMap<Uuid, Details>,
    pub supervisor: &'static Supervisor,
    /// The recovery that a program carries out.
    pub begun: Option<RecoveryState>,

    /// The hosts that a person has declared permanently lost.
    pub lost: BTreeSet<Uuid>,
    /// Whether a person has declared that no host is lost.
    pub none_lost: bool,
    /// Whether a person vouches that the lost hosts are down, in case no survivor gives its view.
    pub is_assumed_down: bool,
    pub options: RecoveryOptions,
    /// The meaning of an approval of the plan.
    pub consent: Consent,

    /// Reasons outside of the database that forbid a plan.
    pub obstacles: Vec<RecoveryReason>,
    /// The PVCs of each lost host whose pod is known.
    pub pvcs: BTreeMap<Uuid, Vec<Pvc>>,
    /// The PVCs of each pod.
    pub pods: BTreeMap<String, Vec<Pvc>>,
    /// The rack of each StatefulSet, where its template or its label names one.
    pub racks: BTreeMap<String, String>,
    /// The pods that their own template or `scylla.yaml` names as a seed.
    pub seeds: BTreeSet<String>,
    /// Whether Kubernetes would restart a node that keeps its CQL port closed for long.
    pub has_impatient_probes: bool,
    /// The error of the replacement that was begun last, if that has failed.
    pub rolled_back: Option<String>,
    /// The `scylla.yaml` with which each node would start, by its name, where that is known.
    pub configurations: BTreeMap<String, Arc<Configuration>>,
    /// Why a restart would not bring a node back as it is, by its name.
    pub restart_hazards: BTreeMap<String, &'static str>,
}

/// The choices of the user.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub(crate) struct RecoveryOptions {
    /// Whether a program carries the plan out, and not a person.
    pub is_carried_out: bool,
    /// The release with which the survivors should rejoin.
    pub release: Option<Target>,
    /// The lost hosts that get a new node even if the cluster could do without them.
    pub to_replace: BTreeSet<Uuid>,
    /// Whether new nodes follow the procedure with the state `recovery`.
    pub adds_nodes: bool,
    /// Whether another tool does the final repair.
    pub skips_repair: bool,
    pub skips_snapshots: bool,
    /// Whether the user accepts features with which no recovery has been tested.
    pub allows_untested_features: bool,
    /// Whether lost hosts get a plan although group 0 has its majority.
    pub replaces_minority: bool,
}

impl<'a> Situation<'a> {
    /// Returns the situation of one reading. A node whose details are unread is no survivor, so nothing
    /// is concluded from its keyspaces or its log.
    pub fn new(
        cluster_facts: &'a ClusterFacts,
        mut details: BTreeMap<Uuid, Details>,
        lost: BTreeSet<Uuid>,
        supervisor: &'static Supervisor,
    ) -> Self {
        for (host, details) in &mut details {
            if let (None, Some(before), Some(now)) = (
                details.is_at_rest,
                cluster_facts.earlier.get(host),
                cluster_facts.vitals.get(host),
            ) {
                details.is_at_rest = Some(before.position() == now.position());
            }
        }

        let seeds = cluster_facts
            .pods
            .iter()
            .filter(|(_, pod)| pod.is_own_seed)
            .map(|(name, _)| name.clone());

        Self {
            nodes: &cluster_facts.nodes,
            cluster_facts,
            details,
            supervisor,
            begun: None,
            lost,
            none_lost: false,
            is_assumed_down: false,
            options: RecoveryOptions::default(),
            consent: Consent::WholePlan,
            obstacles: Vec::new(),
            pvcs: BTreeMap::new(),
            pods: BTreeMap::new(),
            racks: BTreeMap::new(),
            seeds: seeds.collect(),
            has_impatient_probes: false,
            rolled_back: None,
            configurations: BTreeMap::new(),
            restart_hazards: BTreeMap::new(),
        }
    }

    /// Returns the survivors that have returned all their tables, in the order of their names.
    pub fn survivors(&self) -> Vec<Survivor<'_>> {
        survivors::among(self.nodes, &self.details, &self.lost)
    }

    pub fn answers(&self) -> impl Iterator<Item = &'a Facts> + use<'a> {
        self.nodes.iter().flat_map(|node| &node.answer)
    }

    /// Returns the nodes that answer in full, but have not been asked for their details yet.
    pub fn unread(&self) -> Vec<&'a String> {
        let is_unread =
            |facts: &Facts| facts.unread.is_empty() && !self.details.contains_key(&facts.host_id);

        let nodes = self.nodes.iter().filter(|node| node.answer.as_ref().is_ok_and(is_unread));
        nodes.map(|node| &node.name).collect()
    }

    /// Whether every survivor is in a group 0 without the lost hosts, and has none of them in its topology.
    pub fn is_over(&self) -> bool {
        let survivors = self.survivors();
        let is_done = |node: &Survivor<'_>| {
            node.reached == RecoveryStage::Joined && node.facts.in_topology.is_disjoint(&self.lost)
        };

        !survivors.is_empty() && survivors.iter().all(is_done)
    }

    /// Whether every voter answers, and has its schema on Raft.
    pub fn is_on_raft(&self) -> bool {
        let survivors = self.survivors();
        let has_moved = |host: &Uuid| {
            survivors
                .iter()
                .any(|node| node.facts.host_id == *host && node.facts.schema == Migration::Raft)
        };

        survivors
            .iter()
            .all(|node| has_moved(&node.facts.host_id) && node.facts.voters.iter().all(has_moved))
    }

    /// Whether any survivor has forgotten its former group 0.
    pub fn has_forgotten(&self) -> bool {
        self.survivors().iter().any(|node| node.reached >= RecoveryStage::Forgot)
    }

    /// Whether clients log in with roles of which some may have been only on the lost hosts.
    pub fn loses_roles(&self) -> bool {
        let survivors = self.survivors();
        let has_legacy_roles = |node: &Survivor<'_>| {
            node.facts.needs_login == Some(true) && node.facts.auth != Migration::Raft
        };
        let placement = survivors.iter().find_map(|node| node.details.placement.as_deref());

        survivors.iter().any(has_legacy_roles)
            && placement.is_some_and(|placement| {
                exposure::loses_roles(placement, &survivors::members(&survivors), &self.lost)
            })
    }

    /// Whether any node runs with `recovery_leader`.
    pub fn names_leader(&self) -> bool {
        self.answers().any(|facts| facts.recovery_leader.is_some())
    }

    /// Returns the name of each lost host's node, or else the host's address.
    pub fn names_of_the_lost(&self) -> Vec<String> {
        let members = survivors::members(&self.survivors());
        let is_unresponsive =
            |node: &&Node| !matches!(node.answer, Ok(_) | Err(ReadFailure::NoMember(_)));
        let unresponsive: Vec<_> = self.nodes.iter().filter(is_unresponsive).collect();

        let node_of = |host: &Uuid| {
            let is_place = |name: &str| {
                name != host.to_string() && (!self.supervisor.keeps_places || pods::is_pod(name))
            };
            unresponsive
                .iter()
                .copied()
                .find(|node| node.host_id == Some(*host) && is_place(&node.name))
        };

        let unplaced = self.lost.iter().filter(|host| node_of(host).is_none());
        let hosts: Vec<_> = unplaced.filter_map(|host| Some((*host, members.get(host)?))).collect();

        // A plan deletes the PVC of the pod that a lost host gets here.
        let may_pair = self.begun.is_some() || !self.cluster_facts.may_hide_living_member();
        let vacant = unresponsive.iter().filter(|node| may_pair && node.host_id.is_none());
        let vacant: Vec<_> =
            vacant.map(|node| (node.name.as_str(), self.rack_of(&node.name))).collect();
        let pairs = pairing::pairs(&hosts, &vacant);

        let name = |host: &Uuid| match (node_of(host), pairs.get(host)) {
            (Some(node), _) => node.name.clone(),
            (None, Some(node)) => (*node).to_owned(),
            (None, None) => survivors::address(&members, *host),
        };
        self.lost.iter().map(name).collect()
    }

    fn rack_of(&self, pod: &str) -> Option<&String> {
        self.racks.get(pod.rsplit_once('-')?.0)
    }
}
