//! Lists the work that remains for a person once the survivors have their new group 0.

use super::{
    Procedure, Situation,
    completion::FIRST_NODE,
    leader, safety_snapshot,
    survivors::{self, Survivor},
};
use crate::{
    scylla::{
        facts::{
            answer::{Node, ReadFailure},
            node::Migration,
        },
        findings::{finding::Finding, shortfall},
        procedure::{commands::Commands, pods},
        release::Behavior,
    },
    stored::journal::{Completion, RecoveryState},
    text::{
        listed,
        outline::{Entry, Section},
    },
};
use std::collections::BTreeSet;
use uuid::Uuid;

#[derive(Default)]
pub(crate) struct Remaining {
    pub tasks: Vec<String>,
    /// The commands of the last task.
    pub commands: Vec<String>,
}

/// How a printed command reaches the pods. Both are words of a shell.
pub(crate) struct Kubectl {
    /// `kubectl` with its options.
    pub program: String,
    pub namespace: String,
}

impl Remaining {
    /// `done` is the work that a program has taken over. There are commands only with `kubectl`.
    pub fn of(situation: &Situation<'_>, kubectl: Option<&Kubectl>, done: &Completion) -> Self {
        let survivors = &situation.survivors();
        let is_on_raft = survivors.iter().all(|node| node.facts.stored_topology == Migration::Raft);
        let procedure =
            if is_on_raft { Procedure::RecoveryLeader } else { Procedure::RecoveryState };

        let mut tasks = afterwards(procedure, survivors, situation.lost.len(), done);
        tasks.extend(failing_clients(survivors, &situation.lost));

        let of_pods = kubectl
            .and_then(|kubectl| lost_pods(situation, survivors, kubectl))
            .unwrap_or_default();
        tasks.extend(of_pods.tasks);
        Self { tasks, commands: of_pods.commands }
    }

    pub fn sections(self) -> Vec<Section> {
        let mut sections: Vec<_> = self.tasks.into_iter().map(Section::text).collect();
        if let Some(last) = sections.last_mut() {
            last.entries.extend(self.commands.into_iter().map(Entry::Command));
        }

        sections
    }
}

/// Says which requests fail once the lost hosts are removed, and no new node has come.
pub(super) fn failing_clients(survivors: &[Survivor<'_>], lost: &BTreeSet<Uuid>) -> Vec<String> {
    let Some(newest) = leader::choose(survivors).or(survivors.first()) else { return Vec::new() };

    let mut members = survivors::members(survivors);
    members.retain(|host, _| !lost.contains(host));
    let places = members.values().map(|member| member.data_center.as_deref());

    let shortfalls = shortfall::of(&newest.details.keyspaces, places);
    shortfalls.iter().map(Finding::text).collect()
}

/// Returns the work that gives the first lost pod a new node.
fn lost_pods(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
    kubectl: &Kubectl,
) -> Option<Remaining> {
    let Kubectl { program, namespace } = kubectl;

    // While a member is unresponsive, a pod that seems lost could belong to a survivor or to a joining node.
    let answers = |host: &Uuid| survivors.iter().any(|node| node.facts.host_id == *host);
    let mut voters = survivors.iter().flat_map(|node| &node.facts.voters);
    if !survivors::members(survivors).keys().all(answers) || !voters.all(answers) {
        return None;
    }

    let is_lost = |node: &&Node| {
        // A stranger may have taken writes since, or may be the true survivor.
        let is_unresponsive = !matches!(node.answer, Ok(_) | Err(ReadFailure::Stranger { .. }));
        is_unresponsive
            && pods::is_pod(&node.name)
            && node.host_id.is_none_or(|host| situation.lost.contains(&host))
    };
    let lost: Vec<_> = situation.nodes.iter().filter(is_lost).map(|node| &node.name).collect();
    let (name, later) = lost.split_first()?;
    let survivor = survivors.first()?.name;

    let is_survivor = |pod: &str| survivors.iter().any(|node| node.name == pod);
    if let Some(seed) = situation.seeds.iter().find(|pod| !is_survivor(pod)) {
        let task = format!(
            "Delete no PVC yet. The seeds name {seed}, which is not a member: with an empty disk \
             it bootstraps a new, empty cluster. Run the command below, so that an edit restarts \
             no pod. Then make {survivor} the only seed, in the pod template or in scylla.yaml, \
             and in Git. Read this plan again afterwards: it then has the commands for {}.",
            listed(&lost)
        );
        return Some(Remaining {
            tasks: vec![task],
            commands: vec![pods::without_rollout(program, namespace, seed)],
        });
    }

    let mut tasks = Vec::new();
    if !later.is_empty() {
        tasks.push(format!(
            "Once the new node in {name} has joined, read this plan again for {}.",
            listed(later)
        ));
    }
    tasks.push(format!(
        "The node in pod {name} is lost. Unless a new node is already starting in that pod, run \
         the commands below, which delete the data of the lost node. They assume that the volume \
         claim template is named 'data'. Under scylla-operator, do not set the label \
         scylla/replace: the host was removed, so a node that replaces it would not start."
    ));

    Some(Remaining { tasks, commands: pods::replacement(program, namespace, name) })
}

/// Returns all that a recovery which has ended leaves to do. The rows that are missing come before
/// the usual `tasks`.
pub(crate) fn after(
    ended: &RecoveryState,
    tasks: Vec<Section>,
    commands: &Commands,
) -> Vec<Section> {
    let mut sections: Vec<_> = ended.gaps().map(Section::text).collect();

    sections.extend(safety_snapshot::to_load(ended, commands));
    sections.extend(tasks);
    sections.extend(safety_snapshot::to_delete(ended));
    sections
}

/// Returns the work that remains after the last step, and after the steps of `covered`.
pub(super) fn afterwards(
    procedure: Procedure,
    survivors: &[Survivor<'_>],
    lost: usize,
    covered: &Completion,
) -> Vec<String> {
    if procedure == Procedure::LeaveRecovery {
        return vec!["Run `group0-operator check`.".into()];
    }

    let has_tablets =
        |node: &Survivor<'_>| node.details.has_tablets && node.facts.has(Behavior::ClusterRepair);
    let tablets = if survivors.iter().any(has_tablets) {
        ", and once the tables with tablets (`nodetool cluster repair`)"
    } else {
        ""
    };

    let mut left =
        vec!["Run `group0-operator check`. It must find a quorum among the survivors.".to_owned()];
    left.push(if covered.adds_nodes() {
        "Do not start a lost node with its old disk.".into()
    } else {
        format!(
            "Add a new node with an empty disk for each lost node that was removed ({lost} at \
             most), one at a time. Its seeds must name a survivor, or it may bootstrap a cluster \
             of its own. {FIRST_NODE} Do not start a lost node with its old disk."
        )
    });

    left.extend(covered.repair_error.iter().map(|why| {
        format!("The data is NOT repaired, so reads can miss rows. The repair has failed: {why}")
    }));
    if !covered.repairs {
        left.push(format!(
            "Repair every keyspace on every node (`nodetool repair -pr`){tablets}. If all \
             replicas of some data were lost, restore that data from a backup."
        ));
    } else if !covered.adds_nodes() {
        left.push(
            "If you add nodes, repair once more (`nodetool repair -pr` on every node).".into(),
        );
    }

    if procedure == Procedure::RecoveryState {
        if !covered.moves_topology && !survivors.iter().any(|node| node.facts.is_raft_optional()) {
            left.insert(
                1,
                "The topology is not on Raft any more. Once all nodes are up, upgrade it again \
                 with `group0-operator upgrade` or a Group0Upgrade."
                    .into(),
            );
        }
        let copies: usize =
            survivors.first().map_or_default(|node| node.facts.auth_copies.values().sum());
        let on_raft = survivors.iter().any(|node| node.facts.stored_topology == Migration::Raft);
        if !on_raft && copies <= lost {
            left.push(
                "Roles may be missing, because a role is gone if all its replicas were lost. \
                 Check the roles immediately with `LIST ROLES`. If the role cassandra was lost, \
                 ScyllaDB has recreated it as a superuser with the password cassandra. In that \
                 case, change the password."
                    .into(),
            );
        }
    }

    left
}
