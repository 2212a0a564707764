//! The preparation and the stop of nodes on machines.

use super::Restarts;
use crate::{
    dialect::scylla::{
        cluster::caveats,
        procedure::{runner, runner::Wait},
        roll,
        roll::{Batch, text},
        upgrade::checks::{effect, packages, preflight, rollback},
    },
    model::{
        guidance::{Guidance, Needs, Notice},
        journal::{
            Action, Former, Install, Job, Maintenance, MaintenanceTask, Preparation, Turn,
            TurnStage,
        },
        observe::{Inspection, PodName, Service},
        outline::Entry,
        request::{Goal, Risk},
    },
};
use uuid::Uuid;

/// A node that ignores so many requests to stop ends the run.
const REQUESTS_MAX: u8 = 5;

impl Restarts<'_> {
    /// Finds the nodes that restart in whatever state they are: in a rollback, for another attempt at an install,
    /// and after a drain by their preparation.
    pub(super) fn find_stranded(&mut self) {
        let (context, view, is_rollback) = (self.context, self.view, self.job.undoes.is_some());
        for turn in self.record.turns.iter_mut().filter(|_| is_rollback && !self.is_stored) {
            turn.is_suspect = rollback::has_failed(context, turn.host);
        }
        let open = || {
            self.record
                .turns
                .iter()
                .filter(|it| matches!(it.stage, TurnStage::Waiting | TurnStage::Prepared))
        };
        // A server that a person has started may still replay its commit log.
        let stays_down = |turn: &Turn| {
            turn.stage == TurnStage::Prepared
                || context.inspection(turn.host).is_some_and(|it| {
                    matches!(it.service, None | Some(Service::Ended(_)))
                        || it.mishap.as_ref().is_some_and(|it| it.is_crash)
                })
        };
        let installs = matches!(self.job.goal, Goal::Release(_)) || context.rolls_out();
        let mut hosts: Batch = open()
            .filter(|it| {
                roll::process(view, it.host).is_none()
                    && (is_rollback
                        || rollback::is_drained(view, &self.job, it.host)
                        || (installs && it.is_suspect && stays_down(it)))
            })
            .map(|it| it.host)
            .collect();
        if hosts.is_empty() {
            hosts.extend(open().find(|it| is_rollback && it.is_suspect).map(|it| it.host));
        }
        if context.by_spec() {
            // With OrderedReady, a pod returns only after those before it.
            let outdated = hosts.intersection(&self.job.chosen).copied();
            hosts = outdated.min_by_key(|it| context.node(*it)).into_iter().collect();
        }
        // One request installs one release.
        if is_rollback && !self.job.former_releases.is_empty() {
            (hosts, self.terms.is_parallel) = (hosts.into_iter().take(1).collect(), false);
        }
        // Its peers may know a silent node by another name.
        for turn in self.record.turns.iter_mut().filter(|it| hosts.contains(&it.host)) {
            turn.node = view.name(turn.host);
        }
        self.terms.stranded = hosts;
    }

    /// Returns the release to install. All nodes get the latest patch level that any has, or else that of the plan.
    pub(super) fn release(&self, host: Uuid) -> Option<String> {
        let Goal::Release(target) = self.job.goal else {
            return self.job.restored_release_of(host).map(Into::into);
        };
        let known = self
            .view
            .facts()
            .filter_map(|it| it.version.parse().ok())
            .filter(|it| target.is(*it))
            .max()
            .or_else(|| packages::offered(self.context, target).pop_first());
        Some(known.map_or_else(|| target.to_string(), |it| it.to_string()))
    }

    /// Returns the keyspaces of a snapshot, or none for all.
    fn keyspaces(&self) -> Vec<String> {
        let exists =
            |name: &&str| self.view.placement.is_ok_and(|it| it.keyspaces.contains_key(*name));
        let replicated = [
            "system_auth",
            "system_distributed",
            "system_distributed_everywhere",
            "system_replicated_keys",
        ]
        .into_iter()
        .filter(exists);
        let is_limited = self.context.orders.snapshots_only_system;
        ["system", "system_schema"]
            .into_iter()
            .chain(replicated)
            .filter(|_| is_limited)
            .map(Into::into)
            .collect()
    }

    /// Returns the peers of this host, if its next release may not read its hints for them.
    fn hinted(&self, host: Uuid) -> Vec<std::net::IpAddr> {
        let jump =
            roll::release(self.view, host).zip(self.release(host).and_then(|it| it.parse().ok()));
        let is_needed = jump.is_some_and(|(from, to)| caveats::changes_hints(from, to))
            && !self.terms.stranded.contains(&host)
            && !self.context.accepts(Risk::LostHints);
        self.view
            .reference
            .members
            .iter()
            .filter(|it| is_needed && it.up && it.host_id != Some(host))
            .map(|it| it.peer)
            .collect()
    }

    pub(super) fn preparation(&self, node: PodName, host: Uuid) -> Result<Action, Wait> {
        // The journal needs the path of the file, and its present values.
        runner::reread(self.context.input, [node.clone()].into())?;
        preflight::recheck(self.context, &self.job, &[host].into())?;
        let (Job { goal, changes, snapshots, .. }, settings) = (&self.job, self.job.settings(host));
        let file = self
            .context
            .inspection(host)
            .and_then(Inspection::file)
            .filter(|_| self.job.undoes.is_some());
        let work = Preparation {
            settings: settings.clone(),
            replaced: file.map(|it| it.undoing(settings)).unwrap_or_default(),
            release: self.release(host),
            tag: self.job.tag(),
            keeps_packages: packages::are_kept(self.context, &self.job, host),
            snapshot: matches!(goal, Goal::Release(_))
                && !snapshots.contains(&host)
                && !(self.context.by_spec() && self.terms.stranded.contains(&host)),
            keyspaces: self.keyspaces(),
            command: changes.prepare.clone(),
            hinted: self.hinted(host),
        };
        Ok(Action::Maintain { node, task: MaintenanceTask::Prepare(work.into()) })
    }

    pub(super) fn restart(&self, batch: &Batch) -> Result<Action, Wait> {
        let context = self.context;
        // A killed run may have left a stop under way, whose node still serves.
        let stranded = context.nodes(self.terms.stranded.iter().copied());
        let locked = stranded
            .iter()
            .filter(|it| context.hosting().inspection(it).is_none_or(|it| it.claim.is_none()));
        let busy =
            effect::busy(context).filter(|it| !stranded.contains(it)).chain(locked).map(|it| {
                Entry::Item(format!(
                    "The server of {it} stops or starts, or a command of a roll still runs there."
                ))
            });
        let reasons: Vec<_> = busy.collect();
        if !reasons.is_empty() {
            let watched = effect::watched(context, &self.job, &self.record, batch);
            return Err(Wait::telling(Notice::Held(reasons))
                .needing(watched)
                .lasting(effect::INSPECT_EVERY));
        }
        preflight::recheck(context, &self.job, batch)?;
        if let Some(turn) = self
            .record
            .turns
            .iter()
            .find(|it| batch.contains(&it.host) && it.requests >= REQUESTS_MAX)
        {
            let why = format!(
                "{} still serves after {REQUESTS_MAX} requests to restart it. Check ssh and its \
                 service manager.",
                turn.node
            );
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(why)])));
        }
        let with_precondition = |node: PodName| match context.hosting().inspection(&node) {
            Some(Inspection { claim: Some(claim), .. }) if stranded.contains(&node) => {
                (node, claim.clone())
            }
            Some(Inspection { service: Some(Service::Runs(process)), .. }) => {
                (node, process.clone())
            }
            _ => (node, String::new()),
        };
        let nodes =
            context.nodes(batch.iter().copied()).into_iter().map(with_precondition).collect();
        let task = MaintenanceTask::Restart {
            nodes,
            install: self
                .job
                .changes
                .install
                .clone()
                .zip(batch.first().and_then(|it| self.release(*it)))
                .map(|(command, release)| Install { command, release }.into()),
            needs_clean_stop: stranded.is_empty() && !context.accepts(Risk::UncleanStop),
        };
        Ok(Action::Maintain { node: self.node(batch.first())?.clone(), task })
    }

    fn prepared_by(&self, action: &Action) -> Option<Uuid> {
        let Action::Maintain { node, task: MaintenanceTask::Prepare(_) } = action else {
            return None;
        };
        self.record.turns.iter().map(|it| it.host).find(|it| self.context.node(*it) == Some(node))
    }

    /// Records what a preparation replaces, and what it leaves on the machine.
    pub(super) fn record_preparation(&self, action: &Action, run: &mut Maintenance) {
        let Some((host, job)) = self.prepared_by(action).zip(run.job.as_mut()) else { return };
        let file = self.context.inspection(host).and_then(Inspection::file);
        if let Some(file) = file.filter(|_| run.request.means.keeps_copy) {
            job.copies.insert(host, [file.place.clone(), file.copy(&job.tag())]);
        }
        run.snapshot_tags.extend(matches!(job.goal, Goal::Release(_)).then(|| job.tag()));
        run.has_kept_packages |= packages::are_kept(self.context, job, host);
        if job.undoes.is_none() {
            let former = job
                .former
                .entry(host)
                .or_insert(Former { process: roll::process(self.view, host), ..Former::default() });
            // A second preparation finds the values of the first.
            if let Some(file) = file {
                former.settings = Some(
                    file.undoing(&job.changes.settings)
                        .into_iter()
                        .chain(former.settings.take().unwrap_or_default())
                        .collect(),
                );
            }
        }
    }

    /// `stopped` are the hosts that the action stops.
    pub(super) fn guidance(&self, action: &Action, stopped: &Batch) -> Guidance {
        let context = self.context;
        let Some(host) = self.prepared_by(action) else {
            let end = text::end_of_the_way_back(self.job.goal, self.view, stopped)
                .filter(|_| self.record.ends_with(stopped));
            let awaited = context.nodes(stopped.iter().copied());
            return Guidance {
                needs: Needs { machines: awaited.clone(), awaited, ..Needs::default() },
                notice: end.map(Notice::Remark),
                ..Guidance::default()
            };
        };
        let machines = effect::watched(context, &self.job, &self.record, &[host].into());
        let notice = (context.input.journal.times_made(action) > 0).then(|| {
            Notice::Remark(format!(
                "Another writer has reverted the change on {}, so it is made again.",
                self.view.name(host)
            ))
        });
        Guidance { needs: Needs { machines, ..Needs::default() }, notice, ..Guidance::default() }
    }
}
