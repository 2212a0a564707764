//! Chooses the next action in a list of steps. Only the first step that is not done can act: if it has
//! not failed, its gate is open, and its task has not been begun or may be repeated.

use crate::{
    dialect::scylla::node::PlanInput,
    model::{
        blocker::Blocker,
        crd::{DueCommand, Phase},
        guidance::Guidance,
        journal::{Action, Advance},
        observe::PodName,
        plan::{Plan, RECONCILE_EVERY},
        setback::Setback,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// One step of a procedure, as the present observation shows it.
pub(crate) trait Step {
    fn is_done(&self) -> bool;

    /// The sign that it has failed. A person must then choose the way on.
    fn failure(&self) -> Option<Setback> {
        None
    }

    fn progress(&self) -> Count {
        Count::Nothing
    }

    /// Returns the task, or why none may begin now. The gate is asked before each repetition, too.
    fn gate(&self, advance: Option<&Advance>) -> Result<Task, Wait>;
}

/// The work that a step has left.
pub(crate) enum Count {
    /// It has nothing that can be counted.
    Nothing,
    /// The count cannot be read now, so the last one stays.
    Unread,
    /// What it counts, and how many of these are left.
    Left(String, usize),
    /// The unit of the work, and the percentage that is done.
    Percent(String, usize),
}

pub(crate) struct Task {
    pub action: Action,
    pub begun: Option<Begun>,
}

impl From<Action> for Task {
    fn from(action: Action) -> Self {
        Self { action, begun: None }
    }
}

/// The last attempt at the same task, whose effect may still show.
pub(crate) struct Begun {
    pub at: Timestamp,
    /// The time after which it may be repeated, if the step is still not done. A task that must run only
    /// once is marked as done in the journal before it begins, so no gate returns it again.
    pub repeat_after: SignedDuration,
    /// What to report until then.
    pub meanwhile: Wait,
}

/// Why nothing is done now, and for how long at most.
pub(crate) struct Wait {
    pub blockers: Vec<Blocker>,
    pub pause: SignedDuration,
    /// The command by which a person ends the wait.
    pub due: Option<DueCommand>,
    pub guidance: Box<Guidance>,
}

impl Wait {
    pub fn on(blockers: impl Into<Vec<Blocker>>) -> Self {
        Self {
            blockers: blockers.into(),
            pause: RECONCILE_EVERY,
            due: None,
            guidance: Box::default(),
        }
    }

    /// Waits for nothing but an observation with these machines.
    pub fn inspecting(machines: BTreeSet<PodName>) -> Self {
        Self::on([]).lasting(SignedDuration::ZERO).needing(machines)
    }

    pub fn needing(mut self, machines: impl IntoIterator<Item = PodName>) -> Self {
        self.guidance.needs.machines.extend(machines);
        self
    }

    pub fn failed(setback: Setback) -> Self {
        Self::on([Blocker::RecoveryStepFailed { setback }])
    }

    pub fn until(self, due: Option<DueCommand>) -> Self {
        Self { due, ..self }
    }

    pub fn lasting(self, pause: SignedDuration) -> Self {
        Self { pause, ..self }
    }
}

/// Returns the first open step with its action, or `None` if all are done. Updates the stored `advance`.
/// The caller records the action in its journal, which the engine stores before it acts.
pub(crate) fn next<S: Step>(
    steps: impl IntoIterator<Item = S>,
    advance: &mut Option<Advance>,
    now: Timestamp,
) -> Option<(S, Result<Action, Wait>)> {
    let step = steps.into_iter().find(|step| !step.is_done())?;
    match step.progress() {
        Count::Nothing => *advance = None,
        Count::Unread => {}
        Count::Left(unit, left) => *advance = Some(advanced(advance.as_ref(), unit, left, now)),
        Count::Percent(unit, done) => {
            let left = 100_usize.saturating_sub(done);
            *advance = Some(Advance { total: 100, ..advanced(advance.as_ref(), unit, left, now) });
        }
    }
    let turn = turn(&step, advance.as_ref(), now);
    Some((step, turn))
}

/// Returns the action of an open step.
fn turn(step: &impl Step, advance: Option<&Advance>, now: Timestamp) -> Result<Action, Wait> {
    if let Some(setback) = step.failure() {
        return Err(Wait::failed(setback));
    }
    let Task { action, begun } = step.gate(advance)?;
    let recent = begun.filter(|it| now.duration_since(it.at) < it.repeat_after);
    let Some(Begun { at, repeat_after, meanwhile }) = recent else { return Ok(action) };
    let left = repeat_after - now.duration_since(at);
    Err(Wait { pause: left.min(meanwhile.pause), ..meanwhile })
}

fn advanced(before: Option<&Advance>, unit: String, left: usize, now: Timestamp) -> Advance {
    match before.filter(|it| it.unit == unit) {
        Some(same) if same.left == left => same.clone(),
        before => {
            Advance { total: before.map_or(left, |it| it.total.max(left)), unit, left, at: now }
        }
    }
}

/// Returns the plan that acts or waits.
pub(in crate::dialect::scylla) fn plan(
    input: &PlanInput<'_>,
    phase: Phase,
    turn: Result<Action, Wait>,
) -> Plan {
    match turn {
        Ok(action) => Plan { actions: vec![action], ..input.wait(phase, Vec::new()) },
        Err(Wait { blockers, pause, guidance, .. }) => {
            let mut plan = Plan { reconcile_at: input.now + pause, ..input.wait(phase, blockers) };
            plan.report.guidance = *guidance;
            plan
        }
    }
}

/// Fails unless this very observation has the configuration of these nodes, as far as the platform can read one.
pub(in crate::dialect::scylla) fn reread(
    input: &PlanInput<'_>,
    nodes: BTreeSet<PodName>,
) -> Result<(), Wait> {
    let hosting = &input.observed.reach.hosting;
    if nodes.iter().any(|it| hosting.is_outdated(it, SignedDuration::ZERO)) {
        return Err(Wait::inspecting(nodes));
    }
    let unread = |node: &PodName| {
        Some(Blocker::ConfigurationUnread {
            why: hosting.inspection(node)?.unread()?.clone(),
            node: node.clone(),
        })
    };
    let blockers: Vec<_> = nodes.iter().filter_map(unread).collect();
    if blockers.is_empty() { Ok(()) } else { Err(Wait::on(blockers).needing(nodes)) }
}

/// Fails if another writer keeps reverting the change of this action.
pub(in crate::dialect::scylla) fn uncontested(
    input: &PlanInput<'_>,
    action: Action,
) -> Result<Action, Wait> {
    if input.journal.is_contested(&action) {
        Err(Wait::on([input.reverted(action)]))
    } else {
        Ok(action)
    }
}
