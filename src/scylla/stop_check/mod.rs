//! Decides whether nodes may be stopped or removed now. Unknown members, views and replicas are a no.
//! A yes names every other fact that it lacks. Printed [`advice`] passes this gate, too.

pub(crate) mod advice;
pub(crate) mod answer;
mod outage;
mod replicas;
pub(crate) mod room;

use super::{
    cluster::{
        impediments::REMOVE_HOOK,
        members::{Member, State},
        view::View,
    },
    facts::{
        cluster::Barrier,
        gossip_key::disables_raft,
        pod::PodFacts,
        states::{Mode, Work},
    },
    findings::{
        finding::{ExplainedFinding, Fix},
        table::{Ban, Policy, policy},
    },
};
use crate::{
    observation::{FileSource, Layout},
    plan::finding::Code,
    text::{counted, listed},
};
use answer::{Consistency, Gap, Ground, Ruling, StopRemedy};
use std::collections::BTreeSet;
use uuid::Uuid;

/// A cluster, and the needs of its clients.
pub(crate) struct StopCheck<'a> {
    pub view: &'a View<'a>,
    pub findings: &'a [ExplainedFinding],
    pub levels: &'a [Consistency],
    /// The keyspaces that may become unavailable.
    pub ignored: &'a [String],
    /// The findings that the stop is meant to cure.
    pub allowed: &'a [Code],
}

fn names(members: &[&Member]) -> String {
    listed(&members.iter().map(|member| &member.node).collect::<Vec<_>>())
}

/// Returns the advice for members that run, and count as away only because a node does not see them. A node that has just
/// started can see none, and a restart of those would do harm.
fn await_sight(away: &[&Member], stopping: &BTreeSet<Uuid>) -> Option<String> {
    let is_unseen = |it: &&Member| it.failure.is_none() && !it.unseen_by.is_subset(stopping);
    (!away.is_empty() && away.iter().all(is_unseen))
        .then(|| format!("Wait until every node sees {} up", names(away)))
}

/// Returns the advice for members that are away, if an excluded one is among them.
fn replace_excluded(away: &[&Member]) -> Option<String> {
    let (excluded, others): (Vec<_>, Vec<_>) =
        away.iter().copied().partition(|member| member.state == State::Excluded);
    if excluded.is_empty() {
        return None;
    }

    let mut advice = format!(
        "First replace or remove {}, which is excluded and cannot return",
        names(&excluded)
    );
    if !others.is_empty() {
        advice = format!("{advice}, and bring {} back", names(&others));
    }
    Some(advice)
}

/// Whether a member stays, serves clients, and is seen up by every node that stays.
fn serves(member: &Member, stopping: &BTreeSet<Uuid>) -> bool {
    member.failure.is_none()
        && !stopping.contains(&member.host_id)
        && member.unseen_by.is_subset(stopping)
        && member.state != State::Joining
}

/// Returns the objections that stand for missing facts.
pub(crate) fn doubts(findings: &[ExplainedFinding]) -> Ruling {
    let mut ruling = Ruling::default();
    for it in findings.iter().filter(|it| it.is_doubt()) {
        ruling.object(Ground::Unknown, it.described());
    }
    ruling
}

/// Names the repairs that run. Each also works on other replicas than the node that leads it. A node whose REST API
/// answers, but not with its list of repairs, may lead one.
pub(super) fn repairs(view: &View<'_>) -> Option<String> {
    let leading =
        view.those(|it| view.vitals(it).is_some_and(|it| it.repairs.known() == Some(&true)));
    (!leading.is_empty())
        .then(|| {
            format!("A repair runs on {}. It fails if one of its replicas stops.", names(&leading))
        })
        .or_else(|| unread_repairs(view, |it| it.mode == Some(Mode::Normal)))
}

fn unread_repairs(view: &View<'_>, counts: impl Fn(&Member) -> bool) -> Option<String> {
    let unread = view
        .those(|it| counts(it) && view.vitals(it).is_some_and(|it| it.repairs.known().is_none()));
    (!unread.is_empty() && !view.reference.is_group0_node()).then(|| {
        let why = unread.iter().find_map(|it| view.vitals(it)?.repairs.failure());
        let why = why.map(|why| format!(" ({why})")).unwrap_or_default();
        let nodes =
            if unread.len() == view.members.len() { "any node".into() } else { names(&unread) };
        format!("A repair may run on {nodes}: the REST API gives no list of them{why}.")
    })
}

impl StopCheck<'_> {
    /// Says whether these members may stop together.
    pub fn stop(&self, hosts: &BTreeSet<Uuid>) -> Ruling {
        let view = self.view;
        let mut ruling = self.unknown(hosts);
        let named = view.those(|it| hosts.contains(&it.host_id));
        let running: BTreeSet<_> =
            named.iter().filter(|it| !it.state.is_dead()).map(|it| it.host_id).collect();
        let is_fixed = |it: &&ExplainedFinding| {
            matches!(it.fix, Fix::Stop | Fix::Interrupt)
                && hosts.iter().all(|host| it.hosts.contains(host))
        };
        let fixed: Vec<_> = self.findings.iter().filter(is_fixed).collect();
        if running.is_empty() {
            ruling.covers.push("It is down already.".into());
        } else {
            self.voters(hosts, &mut ruling);
        }
        for finding in self.forbidding(|it| it.stop, &named) {
            self.unless_allowed(
                Ground::Unhealthy,
                finding.described(),
                Vec::new(),
                fixed.contains(&finding).then_some(finding),
                &mut ruling,
            );
        }
        if running.is_empty() {
            return ruling;
        }
        let is_hit = |host: Option<Uuid>| host.is_some_and(|host| running.contains(&host));
        let moves = view.moves().iter().filter(|it| is_hit(it.source) || is_hit(it.target)).count();
        let moves = (moves > 0).then(|| {
            format!("A stop would interrupt the migration of {}.", counted(moves, "tablet"))
        });
        let cause = fixed
            .iter()
            .copied()
            .filter(|it| it.fix == Fix::Interrupt)
            .max_by_key(|it| self.allows(it.code));
        for message in self.operations(&mut ruling).into_iter().chain(moves) {
            self.unless_allowed(
                Ground::Operation,
                message,
                vec![StopRemedy::Wait],
                cause,
                &mut ruling,
            );
        }
        if let Some(text) = repairs(view).or_else(|| unread_repairs(view, |_| true)) {
            ruling.except(Gap::Repairs, text);
        }
        self.pods(&named, &mut ruling);
        self.unread_starts(&named, &mut ruling);
        if self.begins_schema_move(hosts) && !self.allows(Code::SchemaNotOnRaft) {
            let message = "This restart would begin the move of the schema to Raft, which cannot be \
                           undone: it gives consistent_cluster_management to the last node without \
                           it. Approve a Group0Upgrade with spec.rollout, or set that key to false. \
                           To move by hand, ask ok-to-stop with --allow SchemaNotOnRaft.";
            ruling.object(Ground::Unhealthy, message);
        }
        self.replicas(hosts, &running, &mut ruling);
        ruling
    }

    /// Judges what the pods of these members do at their stop, and says what is unknown about them.
    fn pods(&self, members: &[&Member], ruling: &mut Ruling) {
        if self.view.reference.is_group0_node() {
            return;
        }

        for member in members.iter().filter(|member| !member.state.is_dead()) {
            let layout =
                self.view.cluster_facts.pods.get(&member.node).and_then(|pod| pod.layout.as_ref());
            if let Some(container) = layout.and_then(Layout::decommissioning_container)
                && !self.allows(Code::StopHook)
            {
                let message = format!(
                    "StopHook: In {}, a stop hook of the container {container} decommissions the node, which \
                     then never starts again. {REMOVE_HOOK}",
                    member.node
                );
                ruling.object(Ground::Unhealthy, message);
            }
        }

        let mut pods =
            members.iter().filter_map(|member| self.view.cluster_facts.pods.get(&member.node));
        let is_unread = |pod: &PodFacts| {
            pod.file.is_none() && pod.layout.as_ref().is_none_or(|it| it.file != FileSource::Image)
        };
        if pods.any(is_unread) {
            ruling.except(
                Gap::Configuration,
                "The scylla.yaml of the pod's next start was not read. That needs a ConfigMap that you \
                 may get.",
            );
        }
    }

    /// Names what is unknown about the next start of these members.
    fn unread_starts(&self, members: &[&Member], ruling: &mut Ruling) {
        let cluster_facts = self.view.cluster_facts;
        if self.view.reference.is_group0_node() || cluster_facts.is_of_roll {
            return;
        }

        let mut names = members.iter().filter(|it| it.failure.is_none()).map(|it| &it.node);
        if cluster_facts.pods.is_empty() {
            if names.any(|name| !cluster_facts.files.contains_key(name)) {
                ruling.except(
                    Gap::Configuration,
                    "The running settings stand for those of the next start. To read scylla.yaml, \
                     add --ssh.",
                );
            }
            return;
        }

        let unread = names.find_map(|name| {
            cluster_facts.pods.get(name)?.layout.as_ref()?.storage.as_ref()?.pvcs.as_ref().err()
        });
        if let Some(reason) = unread {
            let text =
                format!("It is unknown whether the volume claims outlast the pod: {reason}.");
            ruling.except(Gap::Configuration, text);
        }
    }

    /// Whether these pods are the last that run without Raft, and would start with it.
    fn begins_schema_move(&self, hosts: &BTreeSet<Uuid>) -> bool {
        let mut without = self.view.facts().filter(|it| it.disables_raft).peekable();
        without.peek().is_some()
            && without.all(|node| {
                let pod = self.view.cluster_facts.pods.get(&self.view.name(node.host_id));
                let flag = pod.and_then(PodFacts::raft_flag);
                hosts.contains(&node.host_id) && flag.is_some_and(|flag| !disables_raft(flag, node))
            })
    }

    /// Says whether a dead host may be removed, or one that lives be decommissioned.
    pub fn removal(&self, host: Uuid) -> Ruling {
        let (view, hosts) = (self.view, BTreeSet::from([host]));
        let mut ruling = self.unknown(&hosts);
        // Group 0 may have a host that is no member.
        let (state, mode) = view.member(host).map_or((State::Down, None), |it| (it.state, it.mode));
        let is_dead = matches!(state, State::Down | State::Excluded);
        // A node that lives votes for its own removal.
        let off = if is_dead { hosts.clone() } else { BTreeSet::new() };
        self.voters(&off, &mut ruling);
        for finding in self.forbidding(|it| it.removal, view.member(host).as_slice()) {
            ruling.object(Ground::Unhealthy, finding.described());
        }
        if mode == Some(Mode::Maintenance) {
            ruling.object(
                Ground::Unhealthy,
                "The node runs in maintenance mode, so its data may be intact. Restart it without \
                 maintenance_mode. To give it up, stop it first.",
            );
        } else if state == State::Down && mode.is_some() {
            ruling.object(
                Ground::Unhealthy,
                "The node's process still runs, so its data may be intact. Restart it. To give it \
                 up, stop it first.",
            );
        } else if !is_dead
            && view.member(host).is_some_and(|it| state != State::Up || !serves(it, &off))
        {
            let state =
                if state == State::Up { "not seen up by all others".into() } else { state.name() };
            ruling.object(
                Ground::Unhealthy,
                format!(
                    "The node is {state}, so it is neither dead nor able to hand over its data. \
                     `health` says what to do."
                ),
            );
        }
        for message in self.operations(&mut ruling) {
            ruling.object_with(Ground::Operation, message, vec![StopRemedy::Wait]);
        }
        let away = view.those(|it| it.host_id != host && !serves(it, &off));
        // ScyllaDB ignores excluded nodes only in a removal and a replacement.
        let needed: Vec<_> =
            away.iter().copied().filter(|it| !is_dead || it.state != State::Excluded).collect();
        if !needed.is_empty() {
            let (deed, way) = if is_dead {
                ("removal", "exclude those that are permanently lost, which can then never return")
            } else {
                ("decommission", "first replace or remove those that are permanently lost")
            };
            ruling.object(
                Ground::Unhealthy,
                format!(
                    "A {deed} needs every other node, but these are not up: {}. Start them, or \
                     {way}.{}",
                    names(&needed),
                    view.start_warning()
                ),
            );
        }
        if view.members.iter().all(|it| it.host_id == host) {
            ruling.object(Ground::Voters, "It is the only node. Add another one first.");
        }
        if view.member(host).is_some_and(|it| it.state == State::Down)
            && view.members.iter().all(|it| it.mode.is_none())
        {
            ruling.except(
                Gap::Nodes,
                "It is unknown whether the node is drained, and still runs. Add --ssh.",
            );
        }
        self.room(host, &away, &mut ruling);
        if is_dead {
            self.replicas(&hosts, &hosts, &mut ruling);
        }
        ruling
    }

    fn allows(&self, finding: Code) -> bool {
        self.allowed.iter().any(|word| word.allows(finding))
    }

    fn forbidding(&self, column: fn(Policy) -> Ban, named: &[&Member]) -> Vec<&ExplainedFinding> {
        self.findings
            .iter()
            .filter(|it| !it.is_doubt() && it.forbids(column(policy(it.code)), named))
            .collect()
    }

    /// Objects, unless the stop is the remedy of a finding that the user has named.
    fn unless_allowed(
        &self,
        ground: Ground,
        message: String,
        mut remedies: Vec<StopRemedy>,
        fixed: Option<&ExplainedFinding>,
        ruling: &mut Ruling,
    ) {
        match fixed.map(|finding| finding.code) {
            Some(name) if self.allows(name) => {
                ruling.caveats.retain(|it| it.code != Gap::Allowed);
                let codes: Vec<_> = self.allowed.iter().map(Code::to_string).collect();
                ruling.except(
                    Gap::Allowed,
                    format!("You vouch that this stop is the remedy for {}.", listed(&codes)),
                );
            }
            // No message invites a stop that loses data. The manual has the steps before it.
            Some(Code::DataNotKept) | None => {
                ruling.object_with(ground, message, remedies);
            }
            Some(name) => {
                remedies.push(StopRemedy::Allow(name));
                ruling.object_with(ground, message, remedies);
            }
        }
    }

    fn unknown(&self, hosts: &BTreeSet<Uuid>) -> Ruling {
        let (view, mut ruling) = (self.view, doubts(self.findings));
        let blind =
            view.those(|it| it.failure.is_none() && !it.is_witness && !hosts.contains(&it.host_id));
        if !blind.is_empty() {
            ruling.object(
                Ground::Unknown,
                format!(
                    "These nodes do not say which others they see up: {}. Their REST API cannot \
                     be reached, and system.cluster_status fails, or is not read because \
                     abort_on_internal_error is on. Add --ssh.",
                    names(&blind)
                ),
            );
        }
        if ruling.objections.is_empty() && view.cluster_facts.activity.is_none() {
            ruling.object(Ground::Unknown, "No node says which operations run. Try again.");
        }
        let unread: Vec<_> = view
            .cluster_facts
            .nodes
            .iter()
            .filter(|it| it.answer.is_err())
            .map(|it| &it.name)
            .collect();
        if !unread.is_empty() {
            ruling.except(
                Gap::Nodes,
                format!("These nodes do not answer, and count as down: {}.", listed(&unread)),
            );
        }
        ruling
    }

    fn voters(&self, hosts: &BTreeSet<Uuid>, ruling: &mut Ruling) {
        let view = self.view;
        let votes =
            |it: &Member| serves(it, hosts) && matches!(it.state, State::Up | State::Leaving);
        let left = view.count(votes);
        if left.voters == 0 {
            return;
        }
        let count = format!("{} of {} voters of group 0", left.up, left.voters);
        if left.is_majority() {
            ruling.covers.push(format!("{count} stay, which is a majority."));
        } else {
            let away = view.those(|it| it.voter && !votes(it) && !hosts.contains(&it.host_id));
            let way = if let Some(way) = await_sight(&away, hosts).or(replace_excluded(&away)) {
                format!("{way}.")
            } else if !away.is_empty() {
                format!("Bring {} back first.{}", names(&away), view.start_warning())
            } else if hosts.len() > 1 {
                "Stop fewer nodes at a time.".into()
            } else {
                "Add nodes first, or do without schema changes meanwhile.".into()
            };
            ruling.object(
                Ground::Voters,
                format!("Only {count} would be left, which is no majority. {way}"),
            );
        }
        let untried = view.those(|it| {
            it.voter
                && votes(it)
                && view.vitals(it).is_none_or(|it| it.barrier.known() != Some(&Barrier::Passed))
        });
        if !untried.is_empty() {
            ruling.except(
                Gap::Voters,
                format!(
                    "No read barrier proves that Raft runs on {}. That needs the REST API (--ssh) \
                     of a release that offers one.",
                    names(&untried)
                ),
            );
        }
    }

    /// Returns an objection's text for each operation that is more than a migration of tablets.
    fn operations(&self, ruling: &mut Ruling) -> Vec<String> {
        if self.view.hides_operations() {
            ruling.except(
                Gap::Operations,
                "It is unknown whether a node leaves the cluster. Add --ssh, or look at `nodetool \
                 status`.",
            );
        }
        let all = self.view.operations().into_iter().filter(|it| it.work() != Work::Tablets);
        all.map(|it| format!("An operation runs ({}), and needs every node.", it.description))
            .collect()
    }
}
