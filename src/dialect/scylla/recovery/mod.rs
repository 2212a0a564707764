//! Plans the manual recovery of group 0 in a ScyllaDB cluster that has permanently lost the
//! majority of its voters. The plan is computed from the answers of the nodes and from the hosts
//! that a person has declared lost. Making a plan changes nothing. The plan can be recomputed at any point of the recovery. The recomputed plan marks the
//! steps that are already done.
//!
//! The *former group 0* is the one that has lost its majority. A survivor *forgets* this group by
//! deleting the group's id and data. Only then can the survivor join the new group 0.
//!
//! [`survivors`] reads the progress of each surviving node. [`refusal`] explains why no plan can be
//! made. [`losses`] and [`exposure`] say which data is gone, and [`steps`] and [`leader`] list the commands.
//! Each survivor gets a snapshot as a [`net`]. [`dropped`] finds the rows that need it, and the [`forecast`] names them.
//! [`procedure`] chooses between these two, and [`text`] writes the plan for people.
//! A [`jump`] adds a newer release. [`snapshot`] is the way on where no procedure fits. [`run`] carries a plan out.

pub(crate) mod completion;
mod dropped;
pub(crate) mod exposure;
mod fitness;
pub(crate) mod forecast;
pub(crate) mod jump;
pub(crate) mod leader;
pub mod losses;
pub(crate) mod net;
mod procedure;
pub mod refusal;
pub mod rehearsal;
pub(super) mod run;
pub(crate) mod snapshot;
pub mod steps;
pub mod survivors;
pub(crate) mod text;

#[cfg(test)]
mod tests;

pub use super::procedure::{pods, writes};

use super::cluster::{
    answer::{Node, ReadFailure},
    facts::Migration,
    jump::Target,
    shortfall,
    survey::Survey,
};
use crate::model::{
    finding::RefusalCode,
    journal::{Completion, DatabaseRecovery, LeaderPlan, TableLoss},
    observe::{Claim, Configuration},
    text::listed,
};
use leader::LeaderRecovery;
use losses::ReplicaLoss;
use refusal::Refusal;
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use steps::RecoveryStep;
use survivors::{Details, RecoveryStage, Survivor};
use uuid::Uuid;

/// The first line of the ending of a recovery after which the cluster is not whole.
pub(crate) const INCOMPLETE: &str = "Group 0 works again, but the recovery is NOT complete.";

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
    /// Returns the input for one reading of a cluster. A node whose details are unread is no survivor, so nothing is
    /// concluded from its keyspaces or its log.
    pub(crate) fn of(
        survey: &Survey,
        mut details: BTreeMap<Uuid, Details>,
        lost: BTreeSet<Uuid>,
    ) -> Self {
        for (host, details) in &mut details {
            let both = survey.earlier.get(host).zip(survey.vitals.get(host));
            details.is_at_rest = details
                .is_at_rest
                .or(both.map(|(before, now)| before.position() == now.position()));
        }
        let seeds =
            survey.pods.iter().filter(|it| it.1.is_own_seed).map(|it| it.0.clone()).collect();
        Self { nodes: survey.nodes.clone(), details, lost, seeds, ..Self::default() }
    }

    /// Returns the nodes that answer in full, but have not been asked for their details yet.
    pub(crate) fn unread(&self) -> Vec<&String> {
        let is_unread = |node: &&Node| {
            node.answer
                .as_ref()
                .is_ok_and(|it| it.unread.is_empty() && !self.details.contains_key(&it.host_id))
        };
        self.nodes.iter().filter(is_unread).map(|node| &node.name).collect()
    }
}

/// The procedure that fits the cluster. It follows from where the topology is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Procedure {
    /// The survivors restart in recovery mode, remove the lost nodes through gossip, and form a new
    /// group 0.
    RecoveryState,
    /// One survivor creates a new group 0, and the others join it. The lost nodes are removed
    /// afterwards.
    RecoveryLeader,
    /// No node is lost, but some are in recovery mode. They return to the present group 0.
    LeaveRecovery,
}

/// The plan for one cluster.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryPlan {
    /// The procedure.
    pub procedure: Procedure,
    /// The id of the group 0 that the survivors were in. The plan is wrong for any other group.
    pub group: Option<Uuid>,
    /// The permanently lost hosts. Each has the address under which the survivors know it.
    pub lost: BTreeMap<Uuid, String>,
    /// The replicas that are lost, at worst.
    pub losses: Vec<ReplicaLoss>,
    /// The steps, in their order.
    pub steps: Vec<RecoveryStep>,
    /// The work that remains after the last step.
    pub afterwards: Vec<String>,
    /// The leader, and the fate of each lost host. `None` in a procedure without a leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub led: Option<LeaderPlan>,
    /// The exact loss of each table that is hit. `None` if the replicas of the data are not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<Vec<TableLoss>>,
    /// The work that a program does after the steps of the procedure with the state `recovery`.
    #[serde(skip)]
    pub completion: Option<Completion>,
    /// The titles of that work.
    #[serde(skip)]
    pub later_steps: Vec<String>,
    /// The lost nodes to replace, in whose place a node of another cluster runs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub strangers: Vec<String>,
}

/// Returns the plan, or all reasons why there is none.
pub fn plan(situation: &RecoveryInput) -> Result<RecoveryPlan, Vec<Refusal>> {
    plan_with(situation, jump::target(situation, None), &Survey::default())
}

/// The same for survivors that rejoin with this release. The survey adds the processes, the settings
/// and the operations.
pub(crate) fn plan_with(
    situation: &RecoveryInput,
    jump: Option<Target>,
    survey: &Survey,
) -> Result<RecoveryPlan, Vec<Refusal>> {
    let survivors = survivors::of(situation);
    let Some(first) = survivors.first() else {
        let names = situation.nodes.iter().map(|node| node.name.clone()).collect();
        let message = format!(
            "No node can be read: {}. Start at least one node, or fix this error.",
            reasons(situation.nodes.iter())
        );
        return Err(vec![Refusal::new(RefusalCode::NoSurvivor, names, message)]);
    };
    leader::is_present(situation, &survivors)?;
    if let Some(recovery) = LeaderRecovery::begun(situation, &survivors, jump) {
        let refusals = recovery.refusals();
        return if refusals.is_empty() { Ok(recovery.plan(true)) } else { Err(refusals) };
    }
    let known = survivors::members(&survivors);
    let procedure = refusal::procedure(situation, &survivors, &known, (jump, survey))?;
    if let Some(recovery) = LeaderRecovery::new(situation, &survivors, jump)
        .filter(|_| procedure == Procedure::RecoveryLeader)
    {
        return Ok(recovery.plan(false));
    }
    let lost: BTreeMap<Uuid, String> = situation
        .lost
        .iter()
        .map(|host| {
            (*host, known.get(host).map_or_else(|| host.to_string(), |at| at.address.clone()))
        })
        .collect();
    let lost_names = names_of_the_lost(situation);
    let former = survivors.iter().filter(|node| node.reached != RecoveryStage::Joined);
    // The nil id stands for a group 0 that was never formed.
    let is_unformed =
        survivors.iter().any(|it| it.has_unfinished_move() && it.reached < RecoveryStage::Forgot);
    let group = former.filter_map(|node| node.facts.group).min().or(is_unformed.then(Uuid::nil));
    // A survivor that lags may lack keyspaces.
    let newest = leader::choose(&survivors).unwrap_or(first);
    // The first removal overwrites the evidence.
    let is_intact = situation.lost.iter().all(|host| known.contains_key(host));
    let placement =
        survivors::placement(&survivors, newest).filter(|_| is_intact && !lost.is_empty());
    let stored = situation.begun.as_ref().and_then(|begun| begun.loss.clone());
    let data = stored.or_else(|| Some(exposure::of(placement?, &known, &situation.lost)));
    let mut members = known;
    members.retain(|host, _| !newest.details.without_tokens.contains(host));
    let mut keyspaces = newest.details.keyspaces.clone();
    if newest.facts.auth == Migration::Raft {
        // Every node then has the roles, and this keyspace is not used.
        keyspaces.remove("system_auth");
    }
    let completion =
        completion::of(situation, &survivors).filter(|_| procedure == Procedure::RecoveryState);
    let covered = completion::wanted(completion.as_ref(), situation);
    let mut afterwards = steps::afterwards(procedure, &survivors, lost.len(), &covered);
    if !covered.adds_nodes() {
        afterwards.extend(failing_clients(&survivors, &situation.lost));
        afterwards.extend(completion::offer(situation));
    }
    afterwards.extend(data.iter().flat_map(|data| exposure::to_restore(data)));
    let steps = if procedure == Procedure::LeaveRecovery {
        steps::leave_recovery(&survivors)
    } else {
        let mut steps = steps::recovery_state(&survivors, &lost, &lost_names, situation.is_in_pods);
        let former = situation.begun.as_ref().map(|begun| begun.group.0).or(group);
        let place = (steps::StepKind::OrderRecovery, former.unwrap_or_default());
        let is_past = net::is_past_in_recovery_mode(situation, &survivors);

        // Only the isolation comes earlier.
        steps.splice(1..1, net::step(situation, survivors.iter(), place, is_past));
        steps
    };
    Ok(RecoveryPlan {
        procedure,
        group,
        losses: losses::of(&keyspaces, &members, &situation.lost),
        afterwards,
        lost,
        steps,
        led: None,
        data,
        completion,
        strangers: Vec::new(),
        later_steps: completion::titles(&covered, situation),
    })
}

/// Says which requests fail once the lost hosts are removed, and no new node has come.
fn failing_clients(survivors: &[Survivor<'_>], lost: &BTreeSet<Uuid>) -> Vec<String> {
    let Some(newest) = leader::choose(survivors).or(survivors.first()) else { return Vec::new() };
    let mut members = survivors::members(survivors);
    members.retain(|host, _| !lost.contains(host));
    let places = members.values().map(|at| at.data_center.as_deref());
    let all = shortfall::of(&newest.details.keyspaces, places);
    all.iter().map(|it| format!("{} {}", it.message, it.remedy)).collect()
}

/// Returns the distinct reasons why nodes cannot be read. An unreadable node is not necessarily
/// down: after the loss of a majority, a login may fail even on a running node.
fn reasons<'a>(nodes: impl Iterator<Item = &'a Node> + Clone) -> String {
    let failed = nodes.clone().filter_map(|node| node.answer.as_ref().err());
    let answered = nodes.filter_map(|node| node.answer.as_ref().ok());
    let unread = answered.filter_map(|facts| facts.unread.values().next().cloned());
    let reasons: BTreeSet<_> = failed.map(ToString::to_string).chain(unread).collect();
    reasons.into_iter().collect::<Vec<_>>().join("; ")
}

/// Whether every survivor is in a group 0 without the lost hosts, and has none of them in its
/// topology, so that the recovery is over.
pub fn is_over(situation: &RecoveryInput) -> bool {
    let survivors = survivors::of(situation);
    let is_done = |node: &Survivor<'_>| {
        node.reached == RecoveryStage::Joined && node.facts.in_topology.is_disjoint(&situation.lost)
    };
    !survivors.is_empty() && survivors.iter().all(is_done)
}

/// Whether every voter answers and has its schema on Raft. ScyllaDB lists the voters of a new group 0
/// seconds earlier. Until then it changes the schema through gossip, or refuses changes.
pub fn is_on_raft(situation: &RecoveryInput) -> bool {
    let survivors = survivors::of(situation);
    let has_moved = |host: &Uuid| {
        let mut all = survivors.iter().map(|node| node.facts);
        all.any(|facts| facts.host_id == *host && facts.schema == Migration::Raft)
    };
    survivors
        .iter()
        .all(|node| has_moved(&node.facts.host_id) && node.facts.voters.iter().all(has_moved))
}

/// Returns the manual work that remains once [`is_over`] is true, and the commands that replace one
/// lost pod. `place` has `kubectl` with its options, and the namespace. There are commands only if it
/// is given and every remaining member answers. While a member does not answer, a pod that seems lost
/// could belong to a survivor or a joining node, and the commands would delete its data.
pub(crate) fn remaining(
    situation: &RecoveryInput,
    place: Option<(String, String)>,
    done: &Completion,
) -> (Vec<String>, Vec<String>) {
    let survivors = survivors::of(situation);
    let is_on_raft = survivors.iter().all(|node| node.facts.stored_topology == Migration::Raft);
    let procedure = if is_on_raft { Procedure::RecoveryLeader } else { Procedure::RecoveryState };
    let mut lines = steps::afterwards(procedure, &survivors, situation.lost.len(), done);
    lines.extend(failing_clients(&survivors, &situation.lost));
    let answers = |host: &Uuid| survivors.iter().any(|node| node.facts.host_id == *host);
    let is_complete = survivors::members(&survivors).keys().all(answers)
        && survivors.iter().flat_map(|node| &node.facts.voters).all(answers);
    let lost = situation.nodes.iter().filter(|node| {
        let is_lost = node.host_id.is_none_or(|host| situation.lost.contains(&host));
        // A stranger may have taken writes since, or may be the true survivor.
        let is_silent = !matches!(node.answer, Ok(_) | Err(ReadFailure::Stranger { .. }));
        is_lost && is_silent && pods::is_pod(&node.name)
    });
    let lost: Vec<_> = lost.map(|node| &node.name).collect();
    let (true, Some((kubectl, namespace)), Some((name, later)), Some(survivor)) =
        (is_complete, place, lost.split_first(), survivors.first())
    else {
        return (lines, Vec::new());
    };
    let is_survivor = |pod: &str| survivors.iter().any(|node| node.name == pod);
    if let Some(seed) = situation.seeds.iter().find(|pod| !is_survivor(pod)) {
        lines.push(format!(
            "Delete no PVC yet. The seeds name {seed}, which is no member: with an empty disk it \
             founds a new, empty cluster. Run the command below, so that an edit restarts no pod. \
             Then make {} the only seed, in the pod template or in scylla.yaml, and in Git. Read \
             this plan again afterwards: it then has the commands for {}.",
            survivor.name,
            listed(&lost)
        ));
        return (lines, vec![pods::without_rollout(&kubectl, &namespace, seed)]);
    }
    if !later.is_empty() {
        lines.push(format!(
            "Once the new node in {name} has joined, read this plan again for {}.",
            listed(later)
        ));
    }
    lines.push(format!(
        "The node in pod {name} is lost. Unless a new node is already starting in that pod, run \
         the commands below, which delete the data of the lost node. They assume that the volume \
         claim template is named 'data'. Under scylla-operator, do not set the label \
         scylla/replace: the host was removed, so a node that replaces it would not start."
    ));
    (lines, pods::replacement(&kubectl, &namespace, name))
}

/// Whether a recovery with a leader is past its first deletion.
pub(crate) fn has_begun(situation: &RecoveryInput) -> bool {
    let jump = jump::target(situation, None);
    LeaderRecovery::begun(situation, &survivors::of(situation), jump).is_some()
}

/// Whether any survivor has forgotten its former group 0. Then the recovery must be finished.
pub fn is_irreversible(situation: &RecoveryInput) -> bool {
    survivors::of(situation).iter().any(|node| node.reached >= RecoveryStage::Forgot)
}

/// Returns the name of each lost host's node, or else the host's address. Hosts whose nodes are unknown get
/// the nodes whose hosts are unknown only if every pairing has the same effect: they are equally many, and
/// all these hosts were in one rack.
pub(crate) fn names_of_the_lost(situation: &RecoveryInput) -> Vec<String> {
    let known = survivors::members(&survivors::of(situation));
    let is_silent = |node: &&Node| !matches!(node.answer, Ok(_) | Err(ReadFailure::NoMember(_)));
    let silent = || situation.nodes.iter().filter(is_silent);
    let address =
        |host: &Uuid| known.get(host).map_or_else(|| host.to_string(), |at| at.address.clone());
    let own = |host: &Uuid| {
        let has_name =
            |name: &str| name != host.to_string() && (!situation.is_in_pods || pods::is_pod(name));
        silent().find(|node| node.host_id == Some(*host) && has_name(&node.name))
    };
    let is_open = |host: &&Uuid| own(host).is_none() && known.contains_key(host);
    let racks: Vec<_> = situation
        .lost
        .iter()
        .filter(is_open)
        .filter_map(|host| known.get(host))
        .map(|at| (&at.data_center, &at.rack))
        .collect();
    let mut unnamed: Vec<_> = silent().filter(|node| node.host_id.is_none()).rev().collect();
    if unnamed.len() != racks.len() || racks.iter().any(|it| Some(it) != racks.first()) {
        unnamed.clear();
    }
    let name = |host| {
        let node = if is_open(&host) { unnamed.pop() } else { own(host) };
        node.map_or_else(|| address(host), |node| node.name.clone())
    };
    situation.lost.iter().map(name).collect()
}

/// Returns the names of these survivors.
fn names<'a>(survivors: impl IntoIterator<Item = &'a Survivor<'a>>) -> Vec<String> {
    survivors.into_iter().map(|node| node.name.to_owned()).collect()
}
