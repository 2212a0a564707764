//! Moves the topology to Raft. Three steps send the request, follow every node, and let the cluster rest.

use crate::{
    dialect::scylla::{
        cluster::{caveats, facts::Migration, release::Release},
        node::PlanInput,
        procedure::{
            runner,
            runner::{Step, Task, Wait},
        },
        readiness::verdict::Verdict,
        upgrade::{
            checks::{
                permission,
                permission::{LOOK_EVERY, not_ready, obstacles, unproven},
            },
            step::{Consent, Context, UpgradeStep},
        },
    },
    model::{
        blocker::{Approval, Blocker},
        crd::Phase,
        finding::{Code, Outcome},
        guidance::Guidance,
        journal::{Action, Advance, Comparison, Journal},
        observe::NodeFacts as _,
        outline::{Entry, Section, Short},
        quorum::Quorum,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// How long the cluster's membership must stay unchanged after every node has moved its topology to
/// Raft. ScyllaDB documents that data can be lost if somebody adds, removes or replaces nodes
/// during this time.
pub(crate) const SETTLING: SignedDuration = SignedDuration::from_mins(1);

pub(crate) struct Move<'a>(pub Context<'a>);

impl Step for Move<'_> {
    fn is_done(&self) -> bool {
        self.0.has_begun()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let of = Approval::Topology { run_id: self.0.input.journal.run_id.clone() };
        Ok(request(self.0, || permission::permit(self.0, of))?.into())
    }
}

/// Returns the request for a move that the approval of a recovery covers.
pub(crate) fn approved_move(input: &PlanInput<'_>, verdict: &Verdict) -> Result<Action, Wait> {
    let context = Context {
        input,
        orders: &super::super::drivers::spec::orders(input),
        verdict,
        view: None,
        lacks: &[],
    };
    request(context, || permission::prove_life(context))
}

fn request(
    context: Context<'_>,
    permit: impl FnOnce() -> Result<(), Wait>,
) -> Result<Action, Wait> {
    let waiting = obstacles(context);
    if !waiting.is_empty() {
        return Err(Wait::on(waiting));
    }
    permit()?;
    runner::reread(context.input, context.all_nodes())?;
    let with_rest = context.answering().find(|(_, node)| node.api.mode.is_some());
    let (node, _) = with_rest.ok_or_else(|| unproven(Vec::new()))?;
    Ok(Action::UpgradeTopology { node: node.clone() })
}

impl UpgradeStep for Move<'_> {
    fn name(&self) -> &'static str {
        "moveTopology"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let has_logins = self.0.facts().any(|it| it.needs_login != Some(false));
        let short = Short::Irreversible(
            "The topology never returns to gossip. The move needs every node.".into(),
        );
        let mut entries =
            vec![Entry::item("This cannot be undone. It needs every node.").in_short(short)];
        if has_logins {
            entries.push(Entry::item("New logins can fail for a moment, while the roles move."));
        }
        if let Some(release) = self.0.release_of_move() {
            let defects = caveats::defects_of_move(release, self.0.may_use_cdc());
            entries.extend(caveats::warning(release, &defects).map(Entry::Item));
            entries.extend(defects.iter().map(|it| Entry::detail(it.source())));
        }
        Ok(vec![Section::new("Move the topology to Raft.", entries)])
    }

    fn outlook(&self) -> Option<String> {
        Some(
            "ask one node to move the topology to Raft, once every member is known to be alive"
                .into(),
        )
    }

    fn record(
        &self,
        action: Option<&Action>,
        journal: &mut Journal,
        guidance: &mut Guidance,
    ) -> Result<Phase, Wait> {
        let now = self.0.input.now;
        guidance.needs.heartbeats = true;
        if obstacles(self.0).is_empty() {
            journal.preflight_passed_at.get_or_insert(now);
        }
        let Some(node) = action.and_then(Action::pod) else { return Ok(Phase::Preflight) };
        journal.nodes.entry(node.clone()).or_default().last_attempt_at = Some(now);
        // After a recovery, the roles are on Raft already, and the former tables are outdated.
        journal.comparison =
            self.0.facts().all(|it| it.auth == Migration::NotYet).then_some(Comparison::Due);
        Ok(moving(journal, now))
    }
}

/// Records that the move is unfinished, so that the minute of rest is still to come.
pub(crate) fn moving(journal: &mut Journal, now: Timestamp) -> Phase {
    journal.point_of_no_return_at.get_or_insert(now);
    journal.gate_held_since = None;
    if let Some(run) = &mut journal.maintenance {
        run.moving_at.get_or_insert(now);
    }
    Phase::Synchronizing
}

pub(crate) struct Follow<'a>(pub Context<'a>);

impl Step for Follow<'_> {
    fn is_done(&self) -> bool {
        !self.0.is_behind() && self.0.early_install().is_none()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        Err(following(self.0))
    }
}

impl UpgradeStep for Follow<'_> {
    fn name(&self) -> &'static str {
        "awaitRaft"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let has_views = self.0.release_of_move().is_some_and(Release::moves_views);
        let parts = if has_views { "topology, roles and views" } else { "topology and roles" };
        Ok(vec![Section::new(
            format!("Wait until {parts} are on Raft, and then one more minute."),
            [Entry::detail(
                "Compare roles, grants, service levels and built views with those before.",
            )],
        )])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }

    fn record(
        &self,
        _: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        Ok(moving(journal, self.0.input.now))
    }
}

pub(crate) struct Settle<'a>(pub Context<'a>);

impl Settle<'_> {
    pub const NAME: &'static str = "rest";

    /// A command has checked the findings before it comes to a step.
    fn is_ready(&self) -> bool {
        !self.0.by_spec() || (self.0.verdict.outcome == Outcome::Ready && self.0.has_begun())
    }
}

impl Step for Settle<'_> {
    fn is_done(&self) -> bool {
        let input = self.0.input;
        let is_needless = self.0.orders.is_dry_run
            || (!self.0.by_spec() && self.0.memory().is_some_and(|it| it.moving_at.is_none()));
        self.is_ready() && (is_needless || was_on_raft(input) || settled_at(input) <= input.now)
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        if !self.is_ready() {
            return Err(following(self.0));
        }
        let until = settled_at(self.0.input);
        Err(Wait::on([Blocker::TopologySettling { until }])
            .lasting(until.duration_since(self.0.input.now)))
    }
}

impl UpgradeStep for Settle<'_> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        Ok(Vec::new())
    }

    fn outlook(&self) -> Option<String> {
        let text = "wait until every node has moved its topology to Raft, and then one more \
                    minute. Do not add, remove or replace nodes from the start of the move until \
                    that minute is over";
        Some(text.into())
    }

    fn consent(&self) -> Consent {
        Consent::Needless
    }

    fn record(
        &self,
        _: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        let (now, since) = (self.0.input.now, journal.gate_held_since);
        let phase = moving(journal, now);
        journal.gate_held_since = self.is_ready().then(|| since.unwrap_or(now));
        Ok(phase)
    }
}

pub(crate) fn following(context: Context<'_>) -> Wait {
    Wait::on(awaited(context)).lasting(LOOK_EVERY)
}

/// Returns what keeps the topology from being on Raft on every node.
fn awaited(context: Context<'_>) -> Vec<Blocker> {
    let verdict = context.verdict;
    // Once the topology has moved, a dead node may be replaced, as its finding says.
    let has_moved =
        context.answering().next().is_some() && context.answering().all(|it| it.1.has_moved());
    let away = verdict
        .findings
        .iter()
        .filter(|finding| finding.code == Code::NoAnswer && !has_moved)
        .flat_map(|finding| &finding.nodes);
    let mut waiting: Vec<_> = away.map(|name| Blocker::NodeNeeded { name: name.clone() }).collect();
    // A lost majority matters more than the nodes that the move waits for.
    let at = if verdict.quorum.is_none_or(Quorum::is_majority) { waiting.len() } else { 0 };
    waiting.splice(at..at, not_ready(verdict));
    if let Some(until) = context.requested_until().filter(|_| waiting.is_empty()) {
        waiting.push(Blocker::TopologyRequested { until });
    }
    waiting
}

/// A recovery with a leader begins on Raft topology, and has itself changed the membership since.
fn was_on_raft(input: &PlanInput<'_>) -> bool {
    input.journal.database_recovery.as_ref().is_some_and(|it| it.led.is_some())
}

fn settled_at(input: &PlanInput<'_>) -> Timestamp {
    let since = input.journal.gate_held_since.unwrap_or(input.now);
    since.saturating_add(SETTLING).unwrap_or(since)
}
