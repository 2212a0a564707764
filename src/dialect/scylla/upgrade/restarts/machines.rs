//! The preparation and the stop of nodes on machines.

use super::Restarts;
use crate::{
    dialect::scylla::{
        procedure::runner::{self, Wait},
        roll::{Batch, text},
        upgrade::{effect, preflight},
    },
    model::{
        guidance::{Guidance, Needs, Notice},
        journal::{Action, Job, MaintenanceTask, Preparation},
        observe::{Inspection, PodName, Service},
        outline::Entry,
        request::Goal,
    },
};
use uuid::Uuid;

/// A node that ignores so many requests to stop ends the run.
const REQUESTS_MAX: u8 = 5;

impl Restarts<'_> {
    pub(super) fn preparation(&self, node: PodName, host: Uuid) -> Result<Action, Wait> {
        // The journal needs the path of the file.
        if self.context.inspection(host).is_none_or(|it| it.unread().is_some()) {
            runner::reread(self.context.input, [node.clone()].into())?;
        }
        let Job { goal, changes, snapshots, .. } = &self.job;
        let work = Preparation {
            settings: changes.settings.clone(),
            tag: self.job.tag(),
            snapshot: matches!(goal, Goal::Release(_)) && !snapshots.contains(&host),
            command: changes.prepare.clone(),
        };
        Ok(Action::Maintain { node, task: MaintenanceTask::Prepare(work.into()) })
    }

    pub(super) fn restart(&self, batch: &Batch) -> Result<Action, Wait> {
        let context = self.context;
        // A killed run may have left a stop under way, whose node still serves.
        let busy = effect::busy(context).map(|it| {
            Entry::Item(format!(
                "The server of {it} stops or starts, or a command of a roll still runs there."
            ))
        });
        let reasons: Vec<_> = busy.chain(preflight::faults(context, &self.job, batch)).collect();
        if !reasons.is_empty() {
            let watched = effect::watched(context, &self.job, &self.record, batch);
            return Err(Wait::telling(Notice::Held(reasons))
                .needing(watched)
                .lasting(effect::INSPECT_EVERY));
        }
        if let Some(turn) = self
            .record
            .turns
            .iter()
            .find(|it| batch.contains(&it.host) && it.requests >= REQUESTS_MAX)
        {
            let why = format!(
                "{} still serves after {REQUESTS_MAX} requests to restart it. Check ssh and its service manager.",
                turn.node
            );
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(why)])));
        }
        let with_precondition = |node: PodName| match context
            .hosting()
            .inspection(&node)
            .and_then(|it| it.service.as_ref())
        {
            Some(Service::Runs(process)) => (node, process.clone()),
            _ => (node, String::new()),
        };
        let nodes =
            context.nodes(batch.iter().copied()).into_iter().map(with_precondition).collect();
        let task = MaintenanceTask::Restart { nodes, install: self.job.changes.install.clone() };
        Ok(Action::Maintain { node: self.node(batch.first())?.clone(), task })
    }

    fn prepared_by(&self, action: &Action) -> Option<Uuid> {
        let Action::Maintain { node, task: MaintenanceTask::Prepare(_) } = action else {
            return None;
        };
        Some(self.context.input.node(node)?.facts.host_id)
    }

    /// Returns the job with the copy that this action makes.
    pub(super) fn job_with(&self, action: &Action, keeps_copy: bool) -> Job {
        let mut job = self.job.clone();
        if let Some(host) = self.prepared_by(action).filter(|_| keeps_copy)
            && let Some(file) = self.context.inspection(host).and_then(Inspection::file)
        {
            job.copies.insert(host, [file.place.clone(), file.copy(&job.tag())]);
        }
        job
    }

    /// `stopped` are the hosts that the action stops.
    pub(super) fn guidance(&self, action: &Action, stopped: &Batch) -> Guidance {
        let context = self.context;
        let Some(host) = self.prepared_by(action) else {
            let end = text::end_of_the_way_back(self.job.goal, self.view, stopped)
                .filter(|_| self.record.ends_with(stopped));
            let awaited = context.nodes(stopped.iter().copied());
            return Guidance {
                needs: Needs { machines: awaited.clone(), awaited, heartbeats: false },
                notice: end.map(Notice::Remark),
            };
        };
        let machines = effect::watched(context, &self.job, &self.record, &[host].into());
        let notice = (context.input.journal.times_made(action) > 0).then(|| {
            Notice::Remark(format!(
                "Another writer has reverted the change on {}, so it is made again.",
                self.view.name(host)
            ))
        });
        Guidance { needs: Needs { machines, ..Needs::default() }, notice }
    }
}
