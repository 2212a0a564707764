//! The steps that keep logins working during a roll: more replicas of `system_auth`, and their
//! repair.

use super::step::Step;
use crate::{
    crd::Phase,
    observation::PodState,
    scylla::{
        cluster::replication::alter,
        facts::placement::{AUTH, Replication},
        supervisor::Stop,
        upgrade::{
            checks::stop,
            context::{Context, approval::Subject},
            reason::{PendingReason, pod::SetupReason, wait::Wait},
        },
    },
    stored::journal::{Action, MaintenanceTask, RunState},
    text::outline::{Entry, Section, Short},
};

/// Demands the approval of the roll, unless that could not run anyway.
fn permit(context: Context<'_>, forecast: &Result<(), Wait>) -> Result<(), Wait> {
    context.approval.preconditions(context)?;
    forecast.clone()?;
    context.approve(Subject::Restart)
}

/// It is in a list only while replicas are missing.
pub(crate) struct ReplicateAuth<'a> {
    context: Context<'a>,
    statement: String,
    /// Whether the roll could run afterwards.
    forecast: Result<(), Wait>,
}

impl<'a> ReplicateAuth<'a> {
    pub const NAME: &'static str = "replicateAuth";

    pub fn new(
        context: Context<'a>,
        Replication(counts, _): &Replication,
        forecast: Result<(), Wait>,
    ) -> Self {
        let counts = counts.iter().map(|(data_center, count)| (data_center.as_str(), *count));
        Self { context, statement: alter(AUTH, &counts.collect()), forecast }
    }
}

impl Step for ReplicateAuth<'_> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn is_done(&self) -> bool {
        false
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        let statement = self.statement.clone();

        permit(context, &self.forecast)?;
        if let Some(veto) = context.run.auth.veto.clone() {
            return Err(Wait::on(SetupReason::TooFewAuthReplicas { veto, statement }));
        }

        // The new replicas must be repaired at once, and no repair begins beside another.
        stop::without_repair(context)?;
        context.uncontested(context.on_any_node(MaintenanceTask::RaiseLogins { statement })?)
    }

    /// A statement without an answer may have taken effect, so the debt is stored first.
    fn record(&self, next: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        run.auth.owes_repair |= next.is_ok();
        run.auth.has_repaired = false;
        Ok(Phase::Preflight)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = "Give system_auth more replicas. Otherwise a restart locks users out.";
        let short = "Give system_auth more replicas. Logins can fail for a moment.";
        let warning = "Logins and checks of permissions can fail for a moment, until the new \
                       replicas are filled.";

        let entries = [Entry::detail(warning), Entry::Command(self.statement.clone())];
        Ok(vec![Section::new(title, entries).in_short(Short::As(short.into()))])
    }

    fn outlook(&self) -> Option<String> {
        Some(format!(
            "give system_auth more replicas, during which logins can fail for a moment: {}",
            self.statement
        ))
    }
}

/// Replicas that were added by hand may still be empty, too. No node shows that.
pub(crate) struct RepairAuth<'a> {
    pub context: Context<'a>,
    /// Whether the roll could run afterwards.
    pub forecast: Result<(), Wait>,
}

impl<'a> RepairAuth<'a> {
    /// Returns the repair that comes before all else, because users may be locked out until its
    /// end.
    pub fn owed(context: Context<'a>) -> Option<Self> {
        context.run.auth.owes_repair.then_some(Self { context, forecast: Ok(()) })
    }
}

impl Step for RepairAuth<'_> {
    fn name(&self) -> &'static str {
        "repairAuth"
    }

    fn is_done(&self) -> bool {
        let auth = &self.context.run.auth;
        auth.has_repaired && !auth.owes_repair
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        if !context.run.auth.owes_repair {
            permit(context, &self.forecast)?;
        }

        if context.supervisor.stop != Stop::Service {
            return repair_in_pods(context);
        }

        stop::without_repair(context)?;
        context.on_any_node(MaintenanceTask::RepairLogins)
    }

    fn record(&self, _: &Result<Action, Wait>, _: &mut RunState) -> Result<Phase, Wait> {
        Ok(Phase::Preflight)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = "Repair system_auth, so that each of its replicas can serve logins.";
        Ok(vec![Section::new(title, [])])
    }

    fn outlook(&self) -> Option<String> {
        Some("repair system_auth, so that each of its replicas can serve logins".into())
    }
}

fn repair_in_pods(context: Context<'_>) -> Result<Action, Wait> {
    // A pod that cannot be read may run. If it does not, the repair fails, and is repeated.
    for name in context.all_nodes() {
        if context.input.pod(&name).is_some_and(|pod| pod.state != PodState::Running) {
            return Err(Wait::on(PendingReason::PodForRepair(name)));
        }
    }

    // The repair needs no credentials, and must stay the same action while it runs.
    let node = context.all_nodes().pop_first().ok_or_else(Wait::default)?;
    Ok(Action::Maintain { node, task: MaintenanceTask::RepairLogins })
}
