//! Drives the operator's engine from a terminal: reconciles, asks, and shows progress and waits.

use super::events::{self, say};
use crate::{
    cli::check::{
        source::{Cluster, Source},
        ssh::Warnings,
    },
    engine::reconcile::{Operator, Reconciled},
    model::{
        blocker::Blocker, crd::Group0Upgrade, error::Error, journal::Advance, plan::Plan, unique,
    },
    platform::machines::{Machines, file::JournalFile, hooks::Hooks},
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// A reason to wait is shown once it has lasted this long. Most pass within a moment.
const SHOW_AFTER: Duration = Duration::from_secs(3);

/// Progress is shown at most so often, and again after a minute without any.
const ADVANCE_EVERY: Duration = Duration::from_secs(5);
const STANDSTILL_EVERY: Duration = Duration::from_mins(1);

pub(super) struct Run {
    operator: Operator,
    pub platform: Machines,
    warnings: Warnings,
    is_confirmed: bool,
    /// The present reason to wait, and since when it holds.
    waiting: Option<(String, Instant)>,
    /// The reasons that were shown since the last task that has succeeded.
    shown: BTreeSet<String>,
    /// The progress that was shown last, and when.
    advance: Option<(Advance, Instant)>,
}

impl Run {
    pub fn new(
        mut journal: (Option<JournalFile>, Group0Upgrade),
        source: &mut Source,
        cluster: Cluster,
        hooks: Hooks,
        is_confirmed: bool,
    ) -> Self {
        let commands = source.commands(&cluster);
        let (access, routes) = (source.settings.access.clone(), cluster.found.routes);
        journal.1.spec.deadlines.rpc = access.limit.into();
        let members = cluster.survey.nodes.into_iter().filter(|node| node.host_id.is_some());
        let nodes = members
            .filter_map(|it| Some((it.name.clone(), routes.get(&it.name)?.clone(), it.host_id)));
        let mut platform = Machines::new(journal, access, nodes.collect(), hooks);
        (platform.announce, platform.instruct, platform.ssh) =
            (say, events::instruct, source.ssh.clone());
        platform.commands = commands;
        Self {
            operator: Operator::default(),
            platform,
            warnings: std::mem::take(&mut source.warnings),
            is_confirmed,
            waiting: None,
            shown: BTreeSet::new(),
            advance: None,
        }
    }

    pub async fn reconcile(&mut self) -> Result<Box<Plan>, Error> {
        match Box::pin(self.operator.reconcile(&mut self.platform, &unique::id().to_string())).await
        {
            Ok(Reconciled::Planned(plan, _)) => Ok(plan),
            Ok(_) => Err(Error::failure("the journal has changed; run the command again")),
            Err(why) => Err(Error::failure(format!("{why}; fix that, and run the command again"))),
        }
    }

    /// Asks the person. `--yes` answers only the first question, because a second one is about a plan
    /// that has changed.
    pub async fn confirms(&mut self, question: &str) -> bool {
        std::mem::take(&mut self.is_confirmed) || events::confirms(question).await
    }

    /// Shows why the plan waits, and waits. Returns for how long that reason has held.
    pub async fn wait(&mut self, plan: &Plan) -> Duration {
        for line in self.warnings.unseen(self.platform.failing_routes()) {
            say(&line);
        }
        let advance = plan.journal.active_database_recovery().and_then(|it| it.advance.as_ref());
        let is_due = |now: &&Advance| {
            self.advance.as_ref().is_none_or(|(last, at)| {
                last.unit != now.unit
                    || at.elapsed() >= if last == *now { STANDSTILL_EVERY } else { ADVANCE_EVERY }
            })
        };
        if let Some(now) = advance.filter(is_due) {
            events::progress(now);
            self.advance = Some((now.clone(), Instant::now()));
        }
        let text = plan.report.blockers.first().map(|blocker| match blocker {
            Blocker::RecoveryStepRunning { step } => {
                advance.map_or_else(|| step.clone(), |it| step.replace(&format!(": {it}"), ""))
            }
            other => other.to_string(),
        });
        let same =
            self.waiting.take().filter(|(known, ..)| text.as_ref().is_none_or(|it| it == known));
        self.waiting = same.or(text.map(|text| (text, Instant::now())));
        if !plan.actions.is_empty() && plan.journal.failed_action.is_none() {
            self.shown.clear();
            self.waiting = None;
        }
        let mut lasted = Duration::ZERO;
        if let Some((text, since)) = &self.waiting {
            lasted = since.elapsed();
            if lasted >= SHOW_AFTER && plan.actions.is_empty() && self.shown.insert(text.clone()) {
                say(&format!("waiting: {text}"));
            }
        }
        let left = Duration::try_from(plan.reconcile_at.duration_since(Timestamp::now()))
            .unwrap_or_default();
        self.platform.changed(left.min(Duration::from_secs(1))).await;
        lasted
    }
}
