//! The pre-stop check, which decides whether nodes may stop now. `ok-to-stop`, the eviction webhook
//! and every run ask it, and printed [`advice`] passes it, too. [`removal`] answers `ok-to-remove`.
//!
//! Unknown members, views and replicas are a no. A yes names every other fact that it lacks.
//!
//! A new check is a method that adds to the [`Verdict`], and one call in [`StopCheck::stop`].

pub(crate) mod advice;
mod next_start;
mod outage;
mod removal;
mod replicas;
pub(crate) mod room;
pub(crate) mod verdict;

use super::{
    cluster::{
        members::{Member, State, names},
        view::View,
    },
    facts::{
        cluster::{Barrier, TabletMove},
        states::{Mode, Work},
    },
    findings::{
        finding::{Finding, Fix},
        table::{Ban, Policy, policy},
    },
};
use crate::{
    crd::Consistency,
    plan::finding::Code,
    scylla::facts::node::Facts,
    text::{counted, listed},
};
use std::collections::BTreeSet;
use uuid::Uuid;
use verdict::{StopCode, StopRemedy, Verdict, WarningCode};

/// A cluster, and the needs of its clients.
pub(crate) struct StopCheck<'a> {
    pub view: &'a View<'a>,
    pub findings: &'a [Finding],
    pub levels: &'a [Consistency],
    /// The keyspaces that may become unavailable.
    pub ignored: &'a [String],
    /// The findings that the stop is meant to fix.
    pub allowed: &'a [Code],
}

impl StopCheck<'_> {
    /// Says whether these members may stop together.
    pub fn stop(&self, hosts: &BTreeSet<Uuid>) -> Verdict {
        let members = self.view.those(|member| hosts.contains(&member.host_id));
        let living = members.iter().filter(|member| !member.state.is_dead());
        let running: BTreeSet<_> = living.map(|member| member.host_id).collect();

        let mut verdict = self.missing_facts(hosts);
        if running.is_empty() {
            verdict.covers.push("It is down already.".into());
            self.check_findings(hosts, &members, &mut verdict);
            return verdict;
        }

        if self.view.members.len() == 1 {
            self.check_downtime(&mut verdict);
        } else {
            self.check_voters(hosts, &mut verdict);
        }
        self.check_findings(hosts, &members, &mut verdict);
        self.check_operations(hosts, &running, &mut verdict);
        self.check_repairs(&mut verdict);
        self.check_next_start(hosts, &members, &mut verdict);
        if self.view.members.len() > 1 {
            self.check_replicas(hosts, &running, &mut verdict);
        }
        verdict
    }

    /// Says whether these members may restart although they have failed. Their other findings are the reason for
    /// that restart, so only a start that would damage data is refused.
    pub fn revival(&self, hosts: &BTreeSet<Uuid>) -> Verdict {
        let members = self.view.those(|member| hosts.contains(&member.host_id));
        let mut verdict = Verdict::default();

        for finding in self.forbidding(|policy| policy.stop, &members) {
            if policy(finding.code).stop == Ban::Harmful {
                self.refuse_for(finding, hosts, &mut verdict);
            }
        }
        self.check_volumes(&members, &mut verdict);
        verdict
    }

    fn missing_facts(&self, hosts: &BTreeSet<Uuid>) -> Verdict {
        let view = self.view;
        let mut verdict = doubts(self.findings);
        for finding in self.findings.iter().filter(|finding| finding.code == Code::UntestedRelease)
        {
            verdict.warn(WarningCode::Release, finding.message.clone());
        }

        let without_view = view.those(|member| {
            member.answers() && !member.is_witness && !hosts.contains(&member.host_id)
        });
        if !without_view.is_empty() {
            let message = format!(
                "These nodes do not say which others they see up: {}. Their REST API cannot be \
                 reached, and system.cluster_status fails, or is not read because \
                 abort_on_internal_error is on. Add --ssh.",
                names(&without_view)
            );
            verdict.refuse(StopCode::Unknown, message);
        }
        if verdict.reasons.is_empty() && view.cluster_facts.activity.is_none() {
            verdict.refuse(
                StopCode::Unknown,
                "No node says which operations are running. Try \
                again.",
            );
        }

        let unread = view.cluster_facts.nodes.iter().filter(|node| node.answer.is_err());
        let unread: Vec<_> = unread.map(|node| &node.name).collect();
        if !unread.is_empty() {
            let message =
                format!("These nodes do not answer, and count as down: {}.", listed(&unread));
            verdict.warn(WarningCode::Nodes, message);
        }

        verdict
    }

    /// The only node of a cluster has all votes and all replicas, so one decision covers both.
    fn check_downtime(&self, verdict: &mut Verdict) {
        if self.allows(Code::SingleNode) {
            let message =
                "The cluster has one node, and you accept that it serves nobody meanwhile.";
            verdict.warn(WarningCode::Clients, message);
        } else {
            let message =
                "The cluster has only this node, so it would serve nobody during the stop.";
            verdict.refuse_with(StopCode::Voters, message.into(), vec![StopRemedy::AllowDowntime]);
        }
    }

    fn check_voters(&self, hosts: &BTreeSet<Uuid>, verdict: &mut Verdict) {
        let view = self.view;
        let votes = |member: &Member| {
            serves(member, hosts) && matches!(member.state, State::Up | State::Leaving)
        };
        let left = view.count(votes);
        if left.voters == 0 {
            return;
        }

        let count = format!("{} of {} voters of group 0", left.up, left.voters);
        if left.is_majority() {
            let verb = if hosts.is_empty() { "are up" } else { "stay" };
            verdict.covers.push(format!("{count} {verb}, which is a majority."));
        } else {
            let away = view
                .those(|member| member.voter && !votes(member) && !hosts.contains(&member.host_id));
            let remedy = if let Some(advice) = instead_of_start(&away, hosts) {
                format!("{advice}.")
            } else if !away.is_empty() {
                format!("Bring {} back first.{}", names(&away), view.start_warning())
            } else if hosts.len() > 1 {
                "Stop fewer nodes at a time.".into()
            } else {
                "Add nodes first, or do without schema changes meanwhile.".into()
            };

            let message = format!("Only {count} would be left, which is not a majority. {remedy}");
            verdict.refuse(StopCode::Voters, message);
        }

        let unproven = view.those(|member| {
            member.voter && votes(member) && view.read_barrier(member) != Some(&Barrier::Passed)
        });
        if !unproven.is_empty() && !view.facts().any(Facts::is_group0_node) {
            let message = format!(
                "No read barrier proves that Raft runs on {}. That needs the REST API (--ssh) of a \
                 release that offers one.",
                names(&unproven)
            );
            verdict.warn(WarningCode::Voters, message);
        }
    }

    fn check_findings(&self, hosts: &BTreeSet<Uuid>, members: &[&Member], verdict: &mut Verdict) {
        for finding in self.forbidding(|policy| policy.stop, members) {
            self.refuse_for(finding, hosts, verdict);
        }
    }

    fn refuse_for(&self, finding: &Finding, hosts: &BTreeSet<Uuid>, verdict: &mut Verdict) {
        let fixed = is_fixed_by_stop(finding, hosts).then_some(finding.code);
        self.unless_allowed(StopCode::Unhealthy, finding.described(), Vec::new(), fixed, verdict);
    }

    fn check_operations(
        &self,
        hosts: &BTreeSet<Uuid>,
        running: &BTreeSet<Uuid>,
        verdict: &mut Verdict,
    ) {
        let mut messages = self.operations(verdict);

        let is_interrupted = |tablet: &&TabletMove| {
            [tablet.source, tablet.target].iter().flatten().any(|host| running.contains(host))
        };
        let tablets = self.view.moves().iter().filter(is_interrupted).count();
        if tablets > 0 {
            let tablets = counted(tablets, "tablet");
            messages.push(format!("A stop would interrupt the migration of {tablets}."));
        }

        // The operations may wait for these very nodes. A finding that the user has named wins.
        let fixed = self
            .findings
            .iter()
            .filter(|finding| finding.fix == Fix::Interrupt && is_fixed_by_stop(finding, hosts))
            .map(|finding| finding.code)
            .max_by_key(|code| self.allows(*code));
        for message in messages {
            self.unless_allowed(
                StopCode::Operation,
                message,
                vec![StopRemedy::Wait],
                fixed,
                verdict,
            );
        }
    }

    /// Describes each operation that is more than a migration of tablets.
    fn operations(&self, verdict: &mut Verdict) -> Vec<String> {
        if self.view.hides_operations() {
            let message = "It is unknown whether a node is leaving the cluster. Add --ssh, or look \
                           at `nodetool status`.";
            verdict.warn(WarningCode::Operations, message);
        }

        let mut messages = Vec::new();
        for operation in self.view.operations() {
            if operation.work() != Work::Tablets {
                let name = operation.description;
                messages.push(format!("An operation is running ({name}), and needs every node."));
            }
        }
        messages
    }

    fn check_repairs(&self, verdict: &mut Verdict) {
        if let Some(message) = repairs(self.view).or_else(|| unread_repairs(self.view, |_| true)) {
            verdict.warn(WarningCode::Repairs, message);
        }
    }

    fn allows(&self, finding: Code) -> bool {
        self.allowed.iter().any(|word| word.allows(finding))
    }

    /// Returns the findings that forbid an act on these members, by that column of the table.
    fn forbidding(&self, column: fn(Policy) -> Ban, members: &[&Member]) -> Vec<&Finding> {
        let known = self.findings.iter().filter(|finding| !finding.is_doubt());
        known.filter(|finding| finding.forbids(column(policy(finding.code)), members)).collect()
    }

    /// Refuses, unless the user has named the finding that is `fixed` by the stop.
    fn unless_allowed(
        &self,
        code: StopCode,
        message: String,
        mut remedies: Vec<StopRemedy>,
        fixed: Option<Code>,
        verdict: &mut Verdict,
    ) {
        if fixed.is_some_and(|finding| self.allows(finding)) {
            let codes: Vec<_> = self.allowed.iter().map(Code::to_string).collect();
            let message =
                format!("You confirm that this stop is the remedy for {}.", listed(&codes));
            verdict.warnings.retain(|warning| warning.code != WarningCode::Allowed);
            verdict.warn(WarningCode::Allowed, message);
            return;
        }

        // No message invites a stop that loses data. The manual has the steps before it.
        if let Some(finding) = fixed
            && finding != Code::DataNotKept
        {
            remedies.push(StopRemedy::Allow(finding));
        }
        verdict.refuse_with(code, message, remedies);
    }
}

fn is_fixed_by_stop(finding: &Finding, hosts: &BTreeSet<Uuid>) -> bool {
    matches!(finding.fix, Fix::Stop | Fix::Interrupt)
        && hosts.iter().all(|host| finding.hosts.contains(host))
}

/// Whether a member stays, serves clients, and is seen up by every node that stays.
fn serves(member: &Member, stopping: &BTreeSet<Uuid>) -> bool {
    member.answers()
        && !stopping.contains(&member.host_id)
        && member.unseen_by.is_subset(stopping)
        && member.state != State::Joining
}

/// Returns the advice for members that count as away, if a start would not bring them back.
fn instead_of_start(away: &[&Member], stopping: &BTreeSet<Uuid>) -> Option<String> {
    // A node that has just started may see no other, and a restart of those would do harm.
    let is_unseen = |member: &&Member| member.answers() && !member.unseen_by.is_subset(stopping);
    if !away.is_empty() && away.iter().all(is_unseen) {
        return Some(format!("Wait until every node sees {} up", names(away)));
    }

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

/// Refuses for each finding that stands for missing facts.
pub(crate) fn doubts(findings: &[Finding]) -> Verdict {
    let mut verdict = Verdict::default();
    for finding in findings.iter().filter(|finding| finding.is_doubt()) {
        verdict.refuse(StopCode::Unknown, finding.described());
    }

    verdict
}

/// Names the repairs that run. Each also works on other replicas than the node that leads it.
pub(super) fn repairs(view: &View<'_>) -> Option<String> {
    let leading = view.those(|member| view.runs_repair(member) == Some(true));
    if leading.is_empty() {
        // A node whose REST API answers, but not with its list of repairs, may lead one.
        return unread_repairs(view, |member| member.mode == Some(Mode::Normal));
    }

    Some(format!(
        "A repair is running on {}. It fails if one of its replicas stops.",
        names(&leading)
    ))
}

fn unread_repairs(view: &View<'_>, counts: impl Fn(&Member) -> bool) -> Option<String> {
    let unread = view.those(|member| {
        counts(member) && view.vitals(member).is_some() && view.runs_repair(member).is_none()
    });
    if unread.is_empty() || view.reference.is_group0_node() {
        return None;
    }

    let nodes = if unread.len() == view.members.len() { "any node".into() } else { names(&unread) };
    let cause = match unread.iter().find_map(|member| view.vitals(member)?.repairs.failure()) {
        Some(error) => format!(" ({error})"),
        None => String::new(),
    };
    Some(format!("A repair may be running on {nodes}: the REST API gives no list of them{cause}."))
}
