//! The public functions of the planner. Their input converts to a [`Situation`].

use super::{
    RecoveryPlan, Situation,
    policy::Policy,
    refusal::{self, Refusal},
    situation::Wishes,
    survivors::{self, Details, Survivor},
};
use crate::{
    dialect::scylla::cluster::{answer::Node, survey::Survey},
    model::{
        journal::{DatabaseRecovery, RecoveryState},
        observe::{Claim, Configuration},
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    sync::{Arc, LazyLock},
};
use uuid::Uuid;

/// The facts from which a plan is made.
#[derive(Clone, Debug, Default)]
pub struct RecoveryInput {
    /// All nodes of the cluster that are known, whether they answered or not.
    pub nodes: Vec<Node>,
    /// More facts about the nodes that answered, by host id.
    pub details: BTreeMap<Uuid, Details>,
    /// The hosts that a person has declared permanently lost.
    pub lost: BTreeSet<Uuid>,
    /// Whether a person has declared that no host is lost.
    pub none_lost: bool,
    /// Reasons outside of the database that forbid a plan.
    pub obstacles: Vec<Refusal>,
    /// The journal of the recovery that is under way, if a program carries one out.
    pub begun: Option<DatabaseRecovery>,
    /// Whether the nodes run in pods.
    pub is_in_pods: bool,
    /// The volume claims of each lost host whose pod is known.
    pub claims: BTreeMap<Uuid, Vec<Claim>>,
    /// The pods that their own template or `scylla.yaml` names as a seed.
    pub seeds: BTreeSet<String>,
    /// Whether Kubernetes would restart a node that keeps its CQL port closed for long.
    pub has_impatient_probes: bool,
    /// Whether the user vouches that the lost hosts are down, in case no survivor gives its view.
    pub is_assumed_down: bool,
    /// The lost hosts that get a new node even if the cluster could do without them.
    pub to_replace: BTreeSet<Uuid>,
    /// Whether another tool does the final repair.
    pub skips_repair: bool,
    /// Whether a program carries the plan out, and not a person.
    pub is_carried_out: bool,
    /// Whether the user wants new nodes after the procedure with the state `recovery`.
    pub adds_nodes: bool,
    /// The volume claims of each pod.
    pub pods: BTreeMap<String, Vec<Claim>>,
    /// ScyllaDB's error, if it has rolled back the replacement that was begun last.
    pub rolled_back: Option<String>,
    /// The `scylla.yaml` with which each node would start, by its name, where that is known.
    pub configurations: BTreeMap<String, Arc<Configuration>>,
}

impl RecoveryInput {
    pub(crate) fn situation(&self) -> Situation<'_> {
        static NO_SURVEY: LazyLock<Survey> = LazyLock::new(Survey::default);

        Situation {
            nodes: &self.nodes,
            survey: &NO_SURVEY,
            details: self.details.clone(),
            policy: if self.is_in_pods { &Policy::PODS } else { &Policy::MACHINES },
            begun: self.begun.clone().map(RecoveryState::load),
            lost: self.lost.clone(),
            none_lost: self.none_lost,
            is_assumed_down: self.is_assumed_down,
            wishes: Wishes {
                to_replace: self.to_replace.clone(),
                skips_repair: self.skips_repair,
                is_carried_out: self.is_carried_out,
                adds_nodes: self.adds_nodes,
                ..Wishes::default()
            },
            obstacles: self.obstacles.clone(),
            claims: self.claims.clone(),
            pods: self.pods.clone(),
            racks: BTreeMap::new(),
            seeds: self.seeds.clone(),
            has_impatient_probes: self.has_impatient_probes,
            rolled_back: self.rolled_back.clone(),
            configurations: self.configurations.clone(),
        }
    }
}

/// Returns the plan, or all reasons why there is none.
pub fn plan(situation: &RecoveryInput) -> Result<RecoveryPlan, Vec<Refusal>> {
    situation.situation().plan().map_err(refusal::released)
}

/// Returns the survivors that have returned all their tables, in the order of their names.
pub fn survivors_of(situation: &RecoveryInput) -> Vec<Survivor<'_>> {
    survivors::among(&situation.nodes, &situation.details, &situation.lost)
}

/// Whether every survivor is in a group 0 without the lost hosts, and has none of them in its
/// topology, so that the recovery is over.
pub fn is_over(situation: &RecoveryInput) -> bool {
    situation.situation().is_over()
}

/// Whether every voter answers and has its schema on Raft. ScyllaDB lists the voters of a new group 0
/// seconds earlier. Until then it changes the schema through gossip, or refuses changes.
pub fn is_on_raft(situation: &RecoveryInput) -> bool {
    situation.situation().is_on_raft()
}

/// Whether any survivor has forgotten its former group 0. Then the recovery must be finished.
pub fn is_irreversible(situation: &RecoveryInput) -> bool {
    situation.situation().has_forgotten()
}
