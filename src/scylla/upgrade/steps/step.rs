//! The contract of a step.

use crate::{
    crd::Phase,
    scylla::{
        input::{Draft, PlanInput},
        upgrade::{
            context::Context,
            reason::wait::Wait,
            wording::worded::{self, Worded},
        },
    },
    stored::journal::{Action, RunState},
    text::outline::Section,
};
use uuid::Uuid;

/// `State` is what the journal keeps of its run, or of its recovery.
pub(crate) trait Step<State = RunState> {
    /// Its name in an approval and in JSON. It never changes.
    fn name(&self) -> &'static str;

    fn is_done(&self) -> bool;

    /// Returns its action, or why it has none now. It is asked before each repetition of an action,
    /// too.
    fn next(&self) -> Result<Action, Wait>;

    /// Records that it is the present step, before its action begins. Returns the phase.
    fn record(&self, next: &Result<Action, Wait>, run: &mut State) -> Result<Phase, Wait>;

    /// Describes it for a whole plan. Further sections are remarks on that plan. Fails if it could
    /// not run after the steps before it.
    fn describe(&self) -> Result<Vec<Section>, Wait> {
        Ok(Vec::new())
    }

    /// Describes it in one line, unless a finding or another step does.
    fn outlook(&self) -> Option<String> {
        None
    }

    fn consent(&self) -> Consent {
        Consent::Named
    }

    fn needs_heartbeats(&self) -> bool {
        false
    }

    /// Whether its own checks judge the cluster now, in place of the preconditions of the upgrade.
    fn is_under_way(&self) -> bool {
        false
    }

    /// Whether it brings a failed node back, for which no obstacle of the upgrade counts.
    fn revives_node(&self) -> bool {
        false
    }

    /// Whether the user's limit ends the run in it.
    fn ends_run(&self) -> bool {
        false
    }

    /// Returns the hosts that it restarts, in their order.
    fn order(&self) -> Vec<Uuid> {
        Vec::new()
    }
}

/// The place that a step needs in an approved plan.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consent {
    /// It only reads or waits.
    Needless,
    /// It belongs to every upgrade.
    Implied,
    /// The plan must have shown it.
    Named,
}

/// The result of one decision, before it is worded and stored.
pub(crate) struct Decision {
    pub next: Result<Action, Wait>,
    pub phase: Phase,
    pub run: RunState,
    needs_heartbeats: bool,
}

impl Decision {
    /// Lets an open step act, or say why it waits.
    pub fn of(context: Context<'_>, step: &dyn Step) -> Self {
        let next = step.next();
        let mut run = context.run.clone();

        match step.record(&next, &mut run) {
            Ok(phase) => Self { next, phase, run, needs_heartbeats: step.needs_heartbeats() },
            Err(wait) => Self::waiting(context.run, Phase::Rolling, wait),
        }
    }

    pub fn waiting(run: &RunState, phase: Phase, wait: Wait) -> Self {
        Self { next: Err(wait), phase, run: run.clone(), needs_heartbeats: false }
    }

    /// Words the reasons, and stores the state of the run in the plan's journal.
    pub fn into_plan(self, input: &PlanInput<'_>, word: impl FnOnce(Wait) -> Worded) -> Draft {
        let mut plan = worded::plan(input, self.phase, self.next.map_err(word));
        plan.report.needs.heartbeats = self.needs_heartbeats;
        plan.state.run = self.run;
        plan
    }
}
