//! Decides which recovery procedure fits the cluster, or why none does. A wrong procedure can
//! destroy a working cluster, so this module refuses to choose one in case of doubt.

use super::{
    Procedure, Situation, names, reasons,
    survivors::{Location, Reached, Survivor},
};
use crate::readiness::{
    facts::{Member, Progress},
    release::{Release, Rule},
    verdict::{Node, Unanswered, is_up},
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The class of a refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs, reason = "each refusal has a message")]
pub enum Code {
    NoSurvivor,
    NotNeeded,
    NotDeclaredLost,
    AlreadyBegun,
    LostNodeAlive,
    UnknownHost,
    MissingRights,
    SurvivorStarting,
    SurvivorUnstable,
    SurvivorsApart,
    UnknownRelease,
    MixedReleases,
    TopologyDiffers,
    Tablets,
    GroupsDiffer,
    TemplatePending,
    OrderedPods,
    NodesReplaced,
}

/// One reason why there is no plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Refusal {
    /// Its class.
    pub code: Code,
    /// The nodes that it concerns. Empty if it concerns the whole cluster.
    pub nodes: Vec<String>,
    /// The reason, and what to do, as text for people.
    pub message: String,
}

impl Refusal {
    /// Creates a refusal.
    pub fn new(code: Code, nodes: Vec<String>, message: impl Into<String>) -> Self {
        Self { code, nodes, message: message.into() }
    }
}

/// Returns a refusal for each kind of pod that must not be restarted. Kubernetes would recreate the
/// `outdated` pods from a changed template. It would not recreate the `blocked` pods at all.
pub fn of_pods(outdated: Vec<String>, blocked: Vec<String>) -> Vec<Refusal> {
    let outdated_message = "The template of the StatefulSet has changed since the pod was created, \
                            so a restart would also change its release or settings. Undo that \
                            change first (kubectl rollout undo statefulset NAME).";
    let blocked_message = "The recovery must restart this pod, but Kubernetes would not recreate \
                           it. A pod with a lower ordinal is lost, and the StatefulSet has \
                           podManagementPolicy OrderedReady. Delete the StatefulSet but keep its \
                           pods: kubectl delete statefulset NAME --cascade=orphan. Then create it \
                           again with podManagementPolicy Parallel.";
    [
        (Code::TemplatePending, outdated, outdated_message),
        (Code::OrderedPods, blocked, blocked_message),
    ]
    .into_iter()
    .filter(|(_, nodes, _)| !nodes.is_empty())
    .map(|(code, nodes, message)| Refusal::new(code, nodes, message))
    .collect()
}

/// How nodes return from recovery mode to their group 0.
const WAY_BACK: &str = "These nodes are in recovery mode, or will enter it at their next start. If \
                        the cluster has never finished moving its schema to Raft, follow \
                        ScyllaDB's manual. Otherwise, to return them to their group 0, run this \
                        statement on each node: UPDATE system.scylla_local SET value = \
                        'use_post_raft_procedures' WHERE key = 'group0_upgrade_state' IF value = \
                        'recovery'; then restart them, one after the other.";

/// The first release that recovers with the setting `recovery_leader`.
pub const RECOVERY_LEADER_FROM: Release = Release::new(2025, 2, 0);

/// Returns the procedure that fits, or all reasons against a recovery.
pub(super) fn procedure(
    situation: &Situation,
    survivors: &[Survivor<'_>],
    members: &BTreeMap<Uuid, Location>,
) -> Result<Procedure, Vec<Refusal>> {
    let judge = Judge { situation, survivors, members };
    let mut refusals = judge.silent();
    if let Some(needless) = judge.majority(refusals.is_empty()) {
        return Err(vec![needless]);
    }
    if situation.lost.is_empty() && refusals.is_empty() {
        return judge.without_loss();
    }
    refusals.extend(judge.unknown());
    refusals.extend(judge.alive());
    refusals.extend(judge.survivors_in_order());
    refusals.extend(judge.left_too_early());
    refusals.extend(situation.obstacles.iter().cloned());
    match judge.by_topology() {
        Ok(procedure) if refusals.is_empty() => Ok(procedure),
        Ok(_) => Err(refusals),
        Err(refusal) => {
            refusals.push(refusal);
            Err(refusals)
        }
    }
}

struct Judge<'a> {
    situation: &'a Situation,
    survivors: &'a [Survivor<'a>],
    members: &'a BTreeMap<Uuid, Location>,
}

impl Judge<'_> {
    fn those(&self, holds: impl Fn(&Survivor<'_>) -> bool) -> Vec<String> {
        names(self.survivors.iter().filter(|node| holds(node)))
    }

    fn if_any(
        &self,
        code: Code,
        holds: impl Fn(&Survivor<'_>) -> bool,
        message: &str,
    ) -> Option<Refusal> {
        let nodes = self.those(holds);
        (!nodes.is_empty()).then(|| Refusal::new(code, nodes, message))
    }

    fn has_forgotten(&self) -> bool {
        self.survivors.iter().any(|node| node.reached >= Reached::Forgot)
    }

    /// Refuses a recovery if some members did not answer and nobody has declared them lost. Such a
    /// member may be alive behind a broken network. If the CQL role lacks the permission to read a
    /// node, reports the missing permission instead.
    fn silent(&self) -> Vec<Refusal> {
        let answered: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.host_id).collect();
        let voters = self.survivors.iter().flat_map(|node| &node.facts.voters);
        let known: BTreeSet<_> = self.members.keys().chain(voters).copied().collect();
        let is_silent =
            |host: &&Uuid| !answered.contains(*host) && !self.situation.lost.contains(*host);
        let silent: Vec<_> = known.iter().filter(is_silent).collect();
        let without_rights: Vec<_> = self
            .situation
            .nodes
            .iter()
            .filter(|node| matches!(node.answer, Err(Unanswered::NoRights(_))))
            .collect();
        let mut refusals = Vec::new();
        if let Some(Node { answer: Err(why), .. }) = without_rights.first() {
            let nodes = without_rights.iter().map(|node| node.name.clone()).collect();
            let message = format!("The node cannot be read: {why}");
            refusals.push(Refusal::new(Code::MissingRights, nodes, message));
        } else if !silent.is_empty() {
            let name = |host: &&Uuid| {
                let at = self.members.get(*host).map(|member| format!(" ({})", member.address));
                format!("{host}{}", at.unwrap_or_default())
            };
            let ids: Vec<_> = silent.iter().map(ToString::to_string).collect();
            let why = reasons(self.situation);
            let why = if why.is_empty() { why } else { format!(" ({why})") };
            let message = format!(
                "These members do not answer{why}, but they may be alive or able to restart. Try \
                 to bring them back: group 0 works again as soon as a majority of its voters is \
                 up. Declare them lost only if their disks or machines are permanently gone. To do \
                 so, add their host ids to --lost, or to spec.recovery.confirmDead in the \
                 Group0Upgrade: {}",
                ids.join(",")
            );
            let nodes = silent.iter().map(name).collect();
            refusals.push(Refusal::new(Code::NotDeclaredLost, nodes, message));
        }
        refusals
    }

    /// Decides for a cluster in which every member answers.
    fn without_loss(&self) -> Result<Procedure, Vec<Refusal>> {
        let refuse = |code, nodes, message: &str| Err(vec![Refusal::new(code, nodes, message)]);
        let begun = self.those(|node| node.reached != Reached::Nothing);
        if begun.is_empty() {
            let message = "Every member answers, so there is nothing to recover. If schema changes \
                           fail, run `group0-operator check`.";
            return refuse(Code::NotNeeded, vec![], message);
        }
        let groups: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.group).collect();
        let has_one_group = groups.len() == 1 && !groups.contains(&None) && !self.has_forgotten();
        if self.situation.none_lost && has_one_group {
            return Ok(Procedure::LeaveRecovery);
        }
        let message = "Every member answers, but this node is in recovery mode, is about to enter \
                       it, or has just left it. If a recovery is under way, repeat this command \
                       with the --lost value that you used to start it. If no node was lost, and \
                       recovery mode was requested by mistake, repeat this command with --lost \
                       none.";
        refuse(Code::AlreadyBegun, begun, message)
    }

    fn unknown(&self) -> Option<Refusal> {
        let removed: BTreeSet<_> =
            self.survivors.iter().flat_map(|node| &node.facts.removed).collect();
        let voters: BTreeSet<_> =
            self.survivors.iter().flat_map(|node| &node.facts.voters).collect();
        let is_unknown = |host: &&Uuid| {
            !self.members.contains_key(host) && !removed.contains(host) && !voters.contains(host)
        };
        // A survivor that has restarted no longer lists the hosts that were removed before.
        let unknown: Vec<_> = self.situation.lost.iter().filter(is_unknown).collect();
        let has_begun = self.survivors.iter().any(|node| node.reached > Reached::Ordered);
        (!unknown.is_empty() && !has_begun).then(|| {
            let members: Vec<_> = self
                .members
                .iter()
                .map(|(host, location)| format!("{host} ({})", location.address))
                .collect();
            let message = format!(
                "No survivor knows this host. Correct the host id in --lost, or in \
                 spec.recovery.confirmDead in the Group0Upgrade. The members are: {}",
                members.join(", ")
            );
            let nodes = unknown.into_iter().map(ToString::to_string).collect();
            Refusal::new(Code::UnknownHost, nodes, message)
        })
    }

    /// Refuses a recovery if a host is declared lost but shows a sign of life. After the first lost
    /// host has been removed, the recovery cannot be undone, so the other lost hosts must stay off.
    fn alive(&self) -> Option<Refusal> {
        let lost = &self.situation.lost;
        let is_removed = |host: &Uuid| !self.members.contains_key(host);
        // Before the recovery begins, a declared host that is no member is only a mistake.
        let has_begun = self.survivors.iter().any(|node| node.reached >= Reached::InRecovery);
        let is_final = self.has_forgotten() || (has_begun && lost.iter().any(is_removed));
        let answers = |host: &Uuid| {
            let mut nodes = self.situation.nodes.iter();
            nodes.any(|node| node.host_id == Some(*host) && node.answer.is_ok())
        };
        let seen = |host: &Uuid| {
            self.survivors
                .iter()
                .any(|node| node.facts.members.iter().any(|member| is_up(member, *host)))
        };
        // A host that is cut off from the survivors may still answer this program. Such a host does
        // no harm once the survivors have forgotten the former group 0.
        let is_alive = |host: &&Uuid| seen(host) || (!self.has_forgotten() && answers(host));
        let alive: Vec<_> = lost.iter().filter(is_alive).map(ToString::to_string).collect();
        let message = if is_final {
            "The host is declared lost, but it answers, or a survivor sees it up. The recovery can \
             no longer be undone: switch this host off, and keep it off."
        } else {
            "The host is declared lost, but it answers, or a survivor sees it up. If it has just \
             stopped, try again in half a minute. If it is running, keep it running, do not start \
             a recovery, and withdraw the declaration. On the command line, remove its host id \
             from --lost. In a Group0Upgrade, remove its host id from spec.recovery.confirmDead, \
             and delete spec.recovery.approvedPlanHash."
        };
        (!alive.is_empty()).then(|| Refusal::new(Code::LostNodeAlive, alive, message))
    }

    /// Refuses a recovery if group 0 still has a majority of its voters. Normally, every voter that
    /// is not declared lost counts toward that majority. If some member is unresponsive but not
    /// declared lost (`is_known` is false), only the voters that answer count. Nobody knows whether
    /// such a member can come back.
    ///
    /// As an exception, a recovery is allowed despite a majority while the schema or the topology
    /// is moving to Raft. A lost member blocks such a move, and only a recovery can unblock it.
    fn majority(&self, is_known: bool) -> Option<Refusal> {
        let lost = &self.situation.lost;
        let entered =
            self.those(|node| matches!(node.reached, Reached::Ordered | Reached::InRecovery));
        let is_stuck = |node: &Survivor<'_>| {
            let is_moving = |progress: &Progress| matches!(progress, Progress::Moving(_));
            is_moving(&node.facts.stored_topology) || is_moving(&node.facts.schema)
        };
        if self.survivors.iter().any(is_stuck) || (lost.is_empty() && is_known) {
            return None;
        }
        let have_joined = self.survivors.iter().all(|node| node.reached == Reached::Joined);
        let reports = |node: &&Survivor<'_>| have_joined || node.reached <= Reached::Ordered;
        let voters = self.survivors.iter().filter(reports).map(|node| &node.facts.voters);
        let Some(voters) = voters.max_by_key(|voters| voters.len()) else {
            return self.entered_with_majority();
        };
        let answered: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.host_id).collect();
        let left = if is_known {
            voters.difference(lost).count()
        } else {
            voters.intersection(&answered).count()
        };
        if left * 2 > voters.len() && !entered.is_empty() {
            let message =
                format!("A majority of the voters is left, so no recovery is needed. {WAY_BACK}");
            return Some(Refusal::new(Code::AlreadyBegun, entered, message));
        }
        (left * 2 > voters.len()).then(|| {
            let message = format!(
                "{left} of {} voters of group 0 are left, which is a majority: group 0 works \
                 whenever these voters are up. Replace or remove the lost nodes in the usual way.",
                voters.len()
            );
            Refusal::new(Code::NotNeeded, vec![], message)
        })
    }

    /// Refuses to continue if all survivors are in recovery mode although only a minority is lost.
    /// A node in recovery mode does not report the voters, so every member is counted as a voter
    /// here.
    fn entered_with_majority(&self) -> Option<Refusal> {
        let is_majority = self.survivors.len() > self.situation.lost.len();
        (is_majority && !self.has_forgotten()).then(|| {
            let message =
                format!("The survivors form a majority, so no recovery is needed. {WAY_BACK}");
            Refusal::new(Code::AlreadyBegun, names(self.survivors), message)
        })
    }

    /// Refuses to continue if a survivor has already left recovery mode but still lists a lost host
    /// as a member. The lost host can be removed only after that survivor is back in recovery mode.
    /// A person has to put it back, by storing the `recovery` state and restarting the node. The
    /// operator cannot, because the node's answers do not show whether it has restarted.
    fn left_too_early(&self) -> Option<Refusal> {
        let is_lost = |member: &Member| {
            member.host_id.is_some_and(|host| self.situation.lost.contains(&host))
        };
        let has_left = |node: &Survivor<'_>| {
            node.reached == Reached::Left && node.facts.members.iter().any(is_lost)
        };
        let message = "A lost host is still a member, but this node's stored state `recovery` was \
                       already deleted. To store it again, run this statement on the node: \
                       UPDATE system.scylla_local SET value = 'recovery' WHERE key = \
                       'group0_upgrade_state' IF value = null; then restart the node, and continue \
                       the recovery.";
        self.if_any(Code::AlreadyBegun, has_left, message)
    }

    fn survivors_in_order(&self) -> Vec<Refusal> {
        let starting = "The node is starting. Try again when it has started.";
        let unstable = "The node is joining or leaving the cluster. Wait until it has finished. If \
                        it cannot finish, stop it, and add its host id to --lost, or to \
                        spec.recovery.confirmDead in the Group0Upgrade.";
        let apart = "At least one survivor does not see this node up. Try again in half a minute. \
                     If nothing has changed by then, repair the network between the survivors.";
        let own = |node: &Survivor<'_>| {
            node.facts
                .members
                .iter()
                .find(|member| member.host_id == Some(node.facts.host_id))
                .map_or("NORMAL", |member| &member.status)
                .to_owned()
        };
        let is_apart = |node: &Survivor<'_>| {
            self.survivors.iter().any(|other| {
                !other.facts.members.iter().any(|member| is_up(member, node.facts.host_id))
            })
        };
        let is_starting = |node: &Survivor<'_>| node.mode.is_some_and(|mode| mode != "NORMAL");
        let mut found: Vec<_> = [
            self.if_any(Code::SurvivorStarting, is_starting, starting),
            self.if_any(Code::SurvivorUnstable, |node| own(node) != "NORMAL", unstable),
        ]
        .into_iter()
        .flatten()
        .collect();
        if found.is_empty() {
            found.extend(self.if_any(Code::SurvivorsApart, is_apart, apart));
        }
        let groups: BTreeSet<_> =
            self.survivors.iter().filter_map(|node| node.facts.group).collect();
        if groups.len() > 1 && !self.has_forgotten() {
            let message = "The survivors are not all in the same group 0. Perhaps one survivor was \
                           removed from the cluster in the past, or went through an earlier \
                           recovery. Ask ScyllaDB's support which survivor has the right data.";
            found.push(Refusal::new(Code::GroupsDiffer, vec![], message));
        }
        found
    }

    /// Chooses the procedure according to whether the topology is on Raft or on gossip. Ignores
    /// survivors in recovery mode, because they may already have emptied `system.topology`, even if
    /// they still store the id of their former group 0.
    fn by_topology(&self) -> Result<Procedure, Refusal> {
        let release = self.release()?;
        let remembers = |node: &&Survivor<'_>| node.reached < Reached::InRecovery;
        let (on_raft, not): (Vec<_>, Vec<_>) = self
            .survivors
            .iter()
            .filter(remembers)
            .partition(|node| node.facts.stored_topology == Progress::Raft);
        if !on_raft.is_empty() && !not.is_empty() {
            let message = "These survivors have their topology on Raft, and the others do not. No \
                           known recovery procedure covers this case. Ask ScyllaDB's support.";
            return Err(Refusal::new(Code::TopologyDiffers, names(on_raft), message));
        }
        let has_begun = self.survivors.iter().any(|node| node.reached != Reached::Nothing);
        if !on_raft.is_empty() && release >= RECOVERY_LEADER_FROM && !has_begun {
            return self.leader_can_be_chosen().map_or(Ok(Procedure::RecoveryLeader), Err);
        }
        // The state `recovery` clears this table on every survivor. The other procedure does not.
        let led = self.those(|node| {
            node.reached == Reached::Joined && node.facts.stored_topology == Progress::Raft
        });
        if release >= RECOVERY_LEADER_FROM && !led.is_empty() {
            let message = "The node is already in a new group 0. Continue with the recovery plan \
                           that was printed earlier.";
            return Err(Refusal::new(Code::AlreadyBegun, led, message));
        }
        let tablets = self.those(|node| node.details.has_tablets);
        if !tablets.is_empty() {
            let message = "Some tables use tablets. After a recovery through the state `recovery`, \
                           the cluster would look healthy but crash at the next CREATE TABLE. \
                           The other procedure needs release 2025.2, and survivors that have not \
                           begun this one. Copy the data out while it can be read, and ask \
                           ScyllaDB's support.";
            return Err(Refusal::new(Code::Tablets, tablets, message));
        }
        Ok(Procedure::RecoveryState)
    }

    /// Refuses to choose a recovery leader unless every survivor reports its commit index. A
    /// missing index may mean that a recovery is already under way and has deleted that survivor's
    /// group 0 data. The leader of that recovery must not change.
    fn leader_can_be_chosen(&self) -> Option<Refusal> {
        let is_unknown = |node: &Survivor<'_>| {
            node.facts.group.is_none_or(|group| !node.details.committed.contains_key(&group))
        };
        let message = "The node does not report its group 0 commit index, so no recovery leader \
                       can be chosen. If a recovery is under way, continue with the plan that was \
                       printed earlier, because the recovery leader must not change.";
        self.if_any(Code::AlreadyBegun, is_unknown, message)
    }

    fn release(&self) -> Result<Release, Refusal> {
        let versions: BTreeSet<_> =
            self.survivors.iter().map(|node| node.facts.version.as_str()).collect();
        let releases: BTreeSet<_> = versions.iter().map(|text| text.parse::<Release>()).collect();
        match releases.into_iter().collect::<Vec<_>>().as_slice() {
            [Ok(release)]
                if !matches!(release.rule(), None | Some(Rule::Move { topology: false, .. })) =>
            {
                Ok(*release)
            }
            [_] => {
                let message = format!(
                    "This program has no recovery procedure for release {}. It supports 6.0 to \
                     6.2, and 2024.2 and later. Follow ScyllaDB's manual for your release.",
                    versions.into_iter().collect::<Vec<_>>().join(", ")
                );
                Err(Refusal::new(Code::UnknownRelease, vec![], message))
            }
            _ => {
                let message = format!(
                    "The survivors run different releases: {}. Install the same release on all of \
                     them first, because a restart during the recovery must not change a node's \
                     release.",
                    versions.into_iter().collect::<Vec<_>>().join(", ")
                );
                Err(Refusal::new(Code::MixedReleases, vec![], message))
            }
        }
    }
}
