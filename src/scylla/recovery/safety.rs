//! Finds the reasons against a recovery. A wrong recovery can destroy a working cluster, so this
//! module refuses in case of doubt.

use super::{
    Procedure, Situation,
    losses::Location,
    refusal::{RecoveryReason, no_view, reasons},
    survivors::{self, RecoveryStage, Survivor, names},
};
use crate::{
    plan::{finding::RefusalCode, quorum::Quorum},
    scylla::{
        cluster::{liveness::Liveness, view::View},
        facts::{
            answer::{Node, ReadFailure},
            cluster::ClusterFacts,
            node::{Member, Migration},
            quorum,
            states::Standing,
        },
        findings::{self, STUCK_AFTER, finding::Grade, table::policy},
    },
    stored::request::Target,
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// How nodes return from recovery mode to their group 0.
const ROLLBACK: &str = "These nodes are in recovery mode, or will enter it at their next start. If \
                        the cluster has never finished upgrading its schema to Raft, follow \
                        ScyllaDB's manual. Otherwise, to return them to their group 0, run this \
                        statement on each node: UPDATE system.scylla_local SET value = \
                        'use_post_raft_procedures' WHERE key = 'group0_upgrade_state' IF value = \
                        'recovery'; then restart them, one after the other.";

/// Returns the procedure that fits, or all reasons against a recovery.
pub(super) fn procedure(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
    members: &BTreeMap<Uuid, Location>,
) -> Result<Procedure, Vec<RecoveryReason>> {
    let witnesses = witnesses(situation);
    let view = View::of(&witnesses).ok_or_else(Vec::new)?;
    let judge =
        SafetyChecks { situation, survivors, members, new_release: situation.new_release(), view };

    if survivors.iter().all(|node| node.facts.is_before_raft()) {
        let message = format!(
            "The cluster has no group 0 yet.{} Start the nodes that are down. Replace or remove \
             lost nodes in the usual way.",
            judge.start_warning()
        );
        return Err(vec![RecoveryReason::new(RefusalCode::NotNeeded, vec![], message)]);
    }

    if let Some(refusal) = judge.in_maintenance() {
        return Err(vec![refusal]);
    }

    let mut refusals = judge.unresponsive();
    if let Some(needless) = judge.majority(refusals.is_empty()) {
        return Err(vec![needless]);
    }
    if situation.lost.is_empty() && refusals.is_empty() {
        return judge.without_loss();
    }

    refusals.extend(judge.unknown());
    refusals.extend(judge.alive());
    refusals.extend(judge.running());
    refusals.extend(judge.unwitnessed());

    let procedure = judge.by_topology();
    refusals.extend(judge.survivors_in_order(procedure == Ok(Procedure::RecoveryLeader)));
    refusals.extend(judge.left_too_early());
    refusals.extend(situation.obstacles.iter().cloned());
    if procedure.is_ok() {
        refusals.extend(judge.without_return());
        refusals.extend(judge.against_new_group());
    }

    // The checks above have the more exact advice, but none sees a survivor that would not start.
    let has_others = !refusals.is_empty() || procedure.is_err();
    let of_findings = judge.forbidding().into_iter();
    refusals.extend(
        of_findings.filter(|found| !has_others || found.code == RefusalCode::WouldNotStart),
    );

    match procedure {
        Ok(procedure) if refusals.is_empty() => Ok(procedure),
        Ok(_) => Err(refusals),
        // With wrong host ids, the survivors seem to be in a new group already.
        Err(refusal)
            if refusal.code == RefusalCode::TopologyDiffers
                && refusals.iter().any(|other| other.code == RefusalCode::NotDeclaredLost) =>
        {
            Err(refusals)
        }
        Err(refusal) => {
            refusals.push(refusal);
            Err(refusals)
        }
    }
}

/// Returns the reasons against the replacement of a lost minority.
pub(super) fn of_minority(
    situation: &Situation<'_>,
    survivors: &[Survivor<'_>],
) -> Vec<RecoveryReason> {
    let witnesses = witnesses(situation);
    let Some(view) = View::of(&witnesses) else { return vec![no_view(Vec::new())] };
    let members = &survivors::members(survivors);
    let judge = SafetyChecks { situation, survivors, members, new_release: None, view };

    let mut refusals = judge.unresponsive();
    refusals.extend(judge.unknown());
    refusals.extend(judge.alive());
    refusals.extend(judge.running());
    refusals.extend(judge.unwitnessed());
    refusals.extend(judge.leaderless());
    refusals.extend(judge.against_replacement());
    match judge.changing() {
        Some(refusal) => refusals.push(refusal),
        None => refusals.extend(judge.survivors_in_order(false)),
    }

    // The advice of an obstacle can delete a disk, so the loss must be beyond doubt first.
    if refusals.is_empty() {
        refusals.extend(situation.obstacles.iter().cloned());
    }

    refusals
}

/// A node that lacks some other table still is a witness.
fn witnesses(situation: &Situation<'_>) -> ClusterFacts {
    let is_witness = |node: &&Node| {
        node.answer.as_ref().is_ok_and(|facts| !situation.lost.contains(&facts.host_id))
    };

    ClusterFacts::of(situation.nodes.iter().filter(is_witness).cloned().collect())
}

pub(super) struct SafetyChecks<'a> {
    pub situation: &'a Situation<'a>,
    pub survivors: &'a [Survivor<'a>],
    pub members: &'a BTreeMap<Uuid, Location>,
    /// The release with which the survivors rejoin.
    pub new_release: Option<Target>,
    view: View<'a>,
}

impl SafetyChecks<'_> {
    pub fn those(&self, holds: impl Fn(&Survivor<'_>) -> bool) -> Vec<String> {
        names(self.survivors.iter().filter(|node| holds(node)))
    }

    pub fn if_any(
        &self,
        code: RefusalCode,
        holds: impl Fn(&Survivor<'_>) -> bool,
        message: &str,
    ) -> Option<RecoveryReason> {
        let nodes = self.those(holds);
        (!nodes.is_empty()).then(|| RecoveryReason::new(code, nodes, message))
    }

    /// Returns the findings that forbid a recovery to begin. Its own steps cause such findings later.
    fn forbidding(&self) -> Vec<RecoveryReason> {
        if self.survivors.iter().any(|node| node.reached != RecoveryStage::Nothing) {
            return Vec::new();
        }

        let all = findings::of(&self.view, STUCK_AFTER)
            .into_iter()
            .filter(|finding| matches!(finding.grade, Grade::Certain | Grade::Doubt));

        // The choice of the procedure has judged the releases.
        let is_judged = |code: &RefusalCode| {
            *code == RefusalCode::MixedReleases
                || (*code == RefusalCode::Tablets && self.new_release.is_some())
        };

        all.filter_map(|finding| {
            Some(RecoveryReason::new(
                policy(finding.code).recovery.filter(|code| !is_judged(code))?,
                finding.nodes.clone(),
                format!("A recovery restarts each survivor. {}", finding.text()),
            ))
        })
        .collect()
    }

    /// The view of the witnesses lacks the times and the tables.
    fn start_warning(&self) -> String {
        View::of(self.situation.cluster_facts).map_or_default(|view| view.start_warning())
    }

    fn has_forgotten(&self) -> bool {
        self.survivors.iter().any(|node| node.reached >= RecoveryStage::Forgot)
    }

    /// Refuses a recovery if some members did not answer and nobody has declared them lost. Such a
    /// member may be alive behind a broken network. A member that shows a sign of life is never
    /// offered as lost.
    fn unresponsive(&self) -> Vec<RecoveryReason> {
        let answered: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.host_id).collect();
        let voters = self.survivors.iter().flat_map(|node| &node.facts.voters);
        let known: BTreeSet<_> = self.members.keys().chain(voters).copied().collect();
        let is_unresponsive =
            |host: &&Uuid| !answered.contains(*host) && !self.situation.lost.contains(*host);
        let (living, unresponsive): (Vec<_>, Vec<_>) =
            known.iter().filter(is_unresponsive).partition(|host| self.is_unreadable(**host));

        let without_rights: Vec<_> = self
            .situation
            .nodes
            .iter()
            .filter(|node| matches!(node.answer, Err(ReadFailure::NoRights(_))))
            .collect();

        let mut refusals = Vec::new();
        if let Some(Node { answer: Err(why), .. }) = without_rights.first() {
            let nodes = without_rights.iter().map(|node| node.name.clone()).collect();
            let message = format!("The node cannot be read: {why}");
            refusals.push(RecoveryReason::new(RefusalCode::MissingRights, nodes, message));
            return refusals;
        }

        let name = |host: &&Uuid| {
            let at = self.members.get(*host).map(|member| format!(" ({})", member.address));
            format!("{host}{}", at.unwrap_or_default())
        };
        let reasons = |hosts: &[&Uuid]| {
            let is_meant = |node: &&Node| node.host_id.is_none_or(|host| hosts.contains(&&host));
            let why = reasons(self.situation.nodes.iter().filter(is_meant));
            if why.is_empty() { why } else { format!(" ({why})") }
        };
        if !living.is_empty() {
            let why = reasons(&living);
            let message = format!(
                "These members cannot be read{why}, but they answer, or a survivor sees them up. \
                 Do not declare them lost. If they have just stopped, try again in half a minute. \
                 Otherwise fix the error, add --ssh, or give an address at which they answer. The \
                 one exception is a node that was still joining or replacing another when the \
                 majority was lost. It never opens CQL: stop it, and then declare it lost."
            );
            let nodes = living.iter().map(name).collect();
            refusals.push(RecoveryReason::new(RefusalCode::SurvivorUnreadable, nodes, message));
        }

        let (unknown, unresponsive): (Vec<_>, Vec<_>) =
            unresponsive.into_iter().partition(|host| self.is_in_doubt(**host));
        refusals.extend(self.without_view(unknown.into_iter()));
        if !unresponsive.is_empty() {
            let why = reasons(&unresponsive);
            let ids: Vec<_> = unresponsive.iter().map(ToString::to_string).collect();
            let message = format!(
                "These members do not answer{why}, but they may be alive or able to restart.{} Try \
                 to bring them back: group 0 works again as soon as a majority of its voters is \
                 up. Declare them lost only if their disks or servers are permanently gone. To do \
                 so, add their host ids to --lost, or to spec.recovery.confirmDead in the \
                 Group0Upgrade: {}",
                self.start_warning(),
                ids.join(",")
            );
            let nodes = unresponsive.iter().map(name).collect();
            refusals.push(RecoveryReason::new(RefusalCode::NotDeclaredLost, nodes, message));
        }

        refusals
    }

    fn is_in_doubt(&self, host: Uuid) -> bool {
        self.view.views.liveness(host) == Liveness::Unknown && !self.situation.is_assumed_down
    }

    /// Names these hosts by their addresses, so that nobody copies their ids to `--lost`.
    fn without_view<'h>(&self, hosts: impl Iterator<Item = &'h Uuid>) -> Option<RecoveryReason> {
        let nodes: Vec<_> = hosts.map(|host| survivors::address(self.members, *host)).collect();
        (!nodes.is_empty()).then(|| no_view(nodes))
    }

    /// Refuses a recovery while a declared host could take part again, and nothing shows it down.
    fn unwitnessed(&self) -> Option<RecoveryReason> {
        let is_open = |host: &&Uuid| {
            self.is_in_doubt(**host) && self.survivors.iter().any(|node| node.facts.admits(**host))
        };
        self.without_view(self.situation.lost.iter().filter(is_open))
    }

    /// Whether a host that is no readable survivor shows a sign of life.
    fn is_unreadable(&self, host: Uuid) -> bool {
        let answers = |node: &Node| {
            node.host_id == Some(host)
                && matches!(node.answer, Ok(_) | Err(ReadFailure::Refused(_)))
        };
        self.view.views.liveness(host) == Liveness::Alive
            || self.situation.nodes.iter().any(answers)
    }

    /// Returns the declared hosts that answer, or that a survivor sees up. A host that is cut off
    /// from the survivors may still answer this program. Such a host does no harm once the survivors
    /// have forgotten the former group 0.
    fn living(&self) -> Vec<String> {
        let answers = |host: &Uuid| {
            let mut nodes = self.situation.nodes.iter();
            nodes.any(|node| node.host_id == Some(*host) && node.answer.is_ok())
        };
        let is_seen = |host: &Uuid| self.view.views.liveness(*host) == Liveness::Alive;
        let is_alive = |host: &&Uuid| is_seen(host) || (!self.has_forgotten() && answers(host));
        self.situation.lost.iter().filter(is_alive).map(ToString::to_string).collect()
    }

    /// Refuses to call a recovery unnecessary while group 0 visibly does not work.
    fn leaderless(&self) -> Option<RecoveryReason> {
        let message = "Enough voters are left for a majority, but no node knows a leader of group \
                       0. Start the voters that are down, and try again in a minute. If nothing \
                       has changed by then, check the network between the voters, and their logs.";
        self.view
            .is_leaderless()
            .then(|| RecoveryReason::new(RefusalCode::NoLeader, vec![], message))
    }

    /// Decides for a cluster in which every member answers.
    fn without_loss(&self) -> Result<Procedure, Vec<RecoveryReason>> {
        let refuse =
            |code, nodes, message: &str| Err(vec![RecoveryReason::new(code, nodes, message)]);
        let begun = self.those(|node| node.reached != RecoveryStage::Nothing);
        if begun.is_empty() {
            let message = "Every member answers, so there is nothing to recover. If schema \
                           changes fail, run `group0-operator check`.";
            return Err(vec![self.leaderless().unwrap_or(RecoveryReason::new(
                RefusalCode::NotNeeded,
                vec![],
                message,
            ))]);
        }

        let groups: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.group).collect();
        let has_one_group = groups.len() == 1 && !groups.contains(&None) && !self.has_forgotten();
        if self.situation.none_lost
            && (has_one_group || self.survivors.iter().all(Survivor::has_unfinished_move))
        {
            return Ok(Procedure::LeaveRecovery);
        }

        let message = "Every member answers, but this node is in recovery mode, is about to enter \
                       it, or has just left it. If a recovery is under way, repeat this command \
                       with the --lost value that you used to start it. If no node was lost, and \
                       recovery mode was requested by mistake, repeat this command with --lost \
                       none.";
        refuse(RefusalCode::AlreadyBegun, begun, message)
    }

    fn unknown(&self) -> Option<RecoveryReason> {
        let removed: BTreeSet<_> =
            self.survivors.iter().flat_map(|node| &node.facts.removed).collect();
        let voters: BTreeSet<_> =
            self.survivors.iter().flat_map(|node| node.facts.in_group()).collect();
        let is_unknown = |host: &&Uuid| {
            !self.members.contains_key(host) && !removed.contains(host) && !voters.contains(host)
        };

        // A survivor that has restarted no longer lists the hosts that were removed before.
        let unknown: Vec<_> = self.situation.lost.iter().filter(is_unknown).collect();
        let has_begun = self.survivors.iter().any(|node| node.reached > RecoveryStage::Ordered);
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
            RecoveryReason::new(RefusalCode::UnknownHost, nodes, message)
        })
    }

    /// Refuses a recovery if a host is declared lost but shows a sign of life. After the first lost
    /// host has been removed, the recovery cannot be undone, so the other lost hosts must stay off.
    fn alive(&self) -> Option<RecoveryReason> {
        let lost = &self.situation.lost;
        let is_removed = |host: &Uuid| !self.members.contains_key(host);

        // Before the recovery begins, a declared host that is no member is only a mistake.
        let has_begun = self.survivors.iter().any(|node| node.reached >= RecoveryStage::InRecovery);
        let is_final = self.has_forgotten() || (has_begun && lost.iter().any(is_removed));
        let alive = self.living();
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

        (!alive.is_empty()).then(|| RecoveryReason::new(RefusalCode::LostNodeAlive, alive, message))
    }

    /// Refuses a recovery if group 0 still has a majority of its voters. Normally, every voter that
    /// is not declared lost counts toward that majority. If some member is unresponsive but not
    /// declared lost (`is_known` is false), only the voters that answer count. Nobody knows whether
    /// such a member can come back.
    ///
    /// As an exception, a recovery is allowed despite a majority while the schema or the topology
    /// is moving to Raft. A lost member blocks such a move, and only a recovery can unblock it.
    fn majority(&self, is_known: bool) -> Option<RecoveryReason> {
        let lost = &self.situation.lost;
        let entered = self.those(|node| {
            matches!(node.reached, RecoveryStage::Ordered | RecoveryStage::InRecovery)
        });
        let is_stuck = |node: &Survivor<'_>| {
            let is_moving = |progress: &Migration| matches!(progress, Migration::Moving(_));
            is_moving(&node.facts.stored_topology)
                || (is_moving(&node.facts.schema) && !node.facts.has_interrupted_join())
                || node.has_unfinished_move()
        };

        if self.survivors.iter().any(is_stuck) || (lost.is_empty() && is_known) {
            return None;
        }

        let have_joined = self.survivors.iter().all(|node| node.reached == RecoveryStage::Joined);
        let reports = |node: &&Survivor<'_>| have_joined || node.reached <= RecoveryStage::Ordered;
        let reporting = self.survivors.iter().filter(reports).map(|node| node.facts);
        let Some(furthest) = reporting
            .filter(|facts| !facts.voters.is_empty())
            .max_by_key(|facts| self.view.cluster_facts.rank(facts))
        else {
            return self.entered_with_majority();
        };

        let answered: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.host_id).collect();
        let counts = |host| if is_known { !lost.contains(&host) } else { answered.contains(&host) };
        let left = Some(quorum::count(furthest, counts)).filter(|left| left.is_majority())?;
        if !entered.is_empty() {
            let message =
                format!("A majority of the voters is left, so no recovery is needed. {ROLLBACK}");
            return Some(RecoveryReason::new(RefusalCode::AlreadyBegun, entered, message));
        }

        let advice = match self.living().as_slice() {
            [] if have_joined => String::new(),
            [] => self.offer_for_minority(),
            living => format!(
                " These hosts are declared lost, but answer or are seen up. Do not replace them: \
                 {}",
                living.join(", ")
            ),
        };

        let Quorum { up, voters } = left;
        let message = format!(
            "{up} of {voters} voters of group 0 are left, which is a majority: group 0 works \
             whenever these voters are up.{advice}"
        );
        self.leaderless().or(Some(RecoveryReason::new(RefusalCode::NotNeeded, vec![], message)))
    }

    /// Only a member that the survivors see down is offered as lost.
    fn offer_for_minority(&self) -> String {
        let is_dead = |host: &&Uuid| self.view.views.liveness(**host) == Liveness::Dead;
        let dead: Vec<_> = self.members.keys().filter(is_dead).map(Uuid::to_string).collect();
        let hosts = if dead.is_empty() { "HOST_ID".to_owned() } else { dead.join(",") };

        format!(
            "{} Start the nodes that are down. If their data is permanently lost, `recover` \
             replaces or removes them with: --lost {hosts}",
            self.start_warning()
        )
    }

    /// Refuses to continue if all survivors are in recovery mode although only a minority is lost.
    /// A node in recovery mode does not report the voters, so every member is counted as a voter
    /// here.
    fn entered_with_majority(&self) -> Option<RecoveryReason> {
        let is_majority = self.survivors.len() > self.situation.lost.len();
        (is_majority && !self.has_forgotten()).then(|| {
            let message =
                format!("The survivors form a majority, so no recovery is needed. {ROLLBACK}");
            RecoveryReason::new(RefusalCode::AlreadyBegun, names(self.survivors), message)
        })
    }

    /// Refuses to continue if a survivor has already left recovery mode but still lists a lost host
    /// as a member. The lost host can be removed only after that survivor is back in recovery mode.
    /// A person has to put it back, by storing the `recovery` state and restarting the node. The
    /// operator cannot, because the node's answers do not show whether it has restarted.
    fn left_too_early(&self) -> Option<RecoveryReason> {
        let is_lost = |member: &Member| {
            member.host_id.is_some_and(|host| self.situation.lost.contains(&host))
        };
        let has_left = |node: &Survivor<'_>| {
            node.reached == RecoveryStage::Left && node.facts.members.iter().any(is_lost)
        };

        let message = "A lost host is still a member, but this node's stored state `recovery` was \
                       already deleted. To store it again, run this statement on the node: UPDATE \
                       system.scylla_local SET value = 'recovery' WHERE key = \
                       'group0_upgrade_state' IF value = null; then restart the node, and \
                       continue the recovery.";
        self.if_any(RefusalCode::AlreadyBegun, has_left, message)
    }

    /// Returns the survivors that each witness sees up, and in the ring.
    fn seen_by_all(&self) -> BTreeSet<Uuid> {
        let is_seen = |member: &&Member| {
            member.up && matches!(member.standing(), Standing::Normal | Standing::Leaving)
        };

        let mut hosts: BTreeSet<_> = self.survivors.iter().map(|node| node.facts.host_id).collect();
        for facts in self.view.facts().filter(|facts| !facts.lacks_gossip) {
            let seen: BTreeSet<_> =
                facts.members.iter().filter(is_seen).filter_map(|member| member.host_id).collect();
            hosts.retain(|host| seen.contains(host));
        }
        hosts
    }

    fn survivors_in_order(&self, is_led: bool) -> Vec<RecoveryReason> {
        let apart = "At least one survivor does not see this node up. Try again in half a minute. \
                     If nothing has changed by then, repair the network between the survivors.";
        let seen = self.seen_by_all();
        let is_apart = |node: &Survivor<'_>| !seen.contains(&node.facts.host_id);

        let mut found = self.unsteady(is_led);
        if found.is_empty() {
            found.extend(self.if_any(RefusalCode::SurvivorsApart, is_apart, apart));
        }
        let groups: BTreeSet<_> =
            self.survivors.iter().filter_map(|node| node.facts.group).collect();
        if groups.len() > 1 && !self.has_forgotten() {
            let message = "The survivors are not all in the same group 0. Perhaps one survivor \
                           was removed from the cluster in the past, or went through an earlier \
                           recovery. Ask ScyllaDB's support which survivor has the right data.";
            found.push(RecoveryReason::new(RefusalCode::GroupsDiffer, vec![], message));
        }
        found
    }
}
