//! The file of `roll` and `upgrade`. Every later release must read it, which `tests/project/released` checks.

use super::{
    record::{Kind, Recorded},
    store::{JournalStore, Storage},
    trust::{self, Command, Trusted},
};
use crate::{
    error::Error,
    scylla::{request::Request, upgrade::roll::summary},
    stored::{
        journal::{Comparison, Job, Journal, Maintenance, Roll, Turn, TurnStage},
        open_run::{OpenRun, RunCommand},
        request::{Goal, Intent, Origin, Target},
    },
    text::listed,
    unique,
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Grows when an earlier release would misread the file. Only a rollback needs format 2.
const FORMAT: u32 = 2;

/// The address and the CQL port of each member. The node of `--hosts` restarts, too.
pub(crate) type Members = BTreeMap<Uuid, (String, Option<u16>)>;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RollJournal {
    group0_roll: u32,
    #[serde(flatten)]
    run: Maintenance,
    pub members: Members,
    job: Option<StoredJob>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    comparison: Option<Comparison>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    intent: Option<Intent>,
    /// The unfinished runs that another change has interrupted, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    aside: Vec<Self>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct StoredJob {
    #[serde(flatten)]
    job: Job,
    roll: Roll,
}

impl StoredJob {
    /// Lets the job install `target` in place of its own release, if that is the same install.
    fn retarget(&mut self, target: Target) {
        let Goal::Release(former) = &mut self.job.goal else { return };
        let has_release = |turn: &Turn| {
            turn.returned.is_some() || matches!(turn.stage, TurnStage::Done | TurnStage::Restarting)
        };

        // Another patch level keeps the halts of the install. So does any release while no node has one.
        if former.series == target.series || !self.roll.turns.iter().any(has_release) {
            *former = target;
        }
    }
}

impl RollJournal {
    fn job(&self) -> Option<&Job> {
        Some(&self.job.as_ref()?.job)
    }

    fn roll(&self) -> Option<&Roll> {
        Some(&self.job.as_ref()?.roll)
    }

    fn origin(&self) -> Origin {
        match (&self.intent, self.job()) {
            (Some(intent), _) => intent.origin,
            (None, Some(job)) => job.origin(),
            (None, None) => Origin::Upgrade,
        }
    }

    /// Whether this request continues, corrects or undoes its run.
    fn concerns(&self, request: &Request) -> bool {
        if self.origin() != request.origin() {
            return false;
        }

        if request.undoes.is_some() {
            let can_undo =
                self.job().is_some_and(|job| job.undoes.is_none() && !job.former.is_empty());
            return self.run.is_open || can_undo;
        }

        let overlaps = self.job().is_some_and(|job| job.changes.overlaps(&request.changes))
            || self.intent.as_ref().is_some_and(|intent| intent.changes.overlaps(&request.changes));
        self.run.is_open && (request.resumes || request.is_upgrade || overlaps)
    }

    fn has_node_away(&self) -> bool {
        self.run.is_open
            && self.roll().is_some_and(|roll| roll.in_stage(TurnStage::Restarting).next().is_some())
    }

    /// Returns the addresses at which the cluster of this request may be sought.
    pub fn addresses(&self, request: &Request) -> Members {
        if self.open_runs().is_empty() && request.undoes.is_none() {
            return Members::new();
        }

        // They may come from a record, and go to ssh and into `$NODE`.
        let mut members = self.members.clone();
        members.retain(|_, (address, _)| trust::is_address(address));
        members
    }

    /// Returns the journal with which this request begins: the local one, that of the record, or an empty one.
    pub fn valid(
        local: Option<Self>,
        journal_store: &mut JournalStore<impl Storage>,
        request: &Request,
    ) -> Result<Self, Error> {
        // A record must not bring back the commands of a run that has ended.
        if local.as_ref().is_none_or(|journal| journal.open_runs().is_empty()) {
            journal_store.trusted = Trusted::default();
        }

        let recorded = journal_store.newer(local.as_ref())?;
        if let Some(journal) = Self::needed(recorded.or(local), request)? {
            return Ok(journal);
        }

        journal_store.begin_anew();
        Ok(Self::default())
    }

    /// Puts the run on top that this request concerns. Returns `None` if it has no use for any.
    fn needed(stored: Option<Self>, request: &Request) -> Result<Option<Self>, Error> {
        let Some(mut top) = stored else { return Ok(None) };
        if top.group0_roll > FORMAT {
            return Err(Error::mistake(
                "a later release has written this journal; continue with that release",
            ));
        }

        let mut aside = std::mem::take(&mut top.aside);
        let concerned = aside.iter().chain([&top]).filter(|run| run.concerns(request)).count();
        if concerned > 1 && !request.resumes && request.undoes.is_none() {
            return Err(Error::mistake(
                "this change concerns several unfinished rolling restarts; first end them with \
                 --resume or --rollback",
            ));
        }

        if !top.concerns(request)
            && let Some(position) = aside.iter().rposition(|run| run.concerns(request))
        {
            if top.has_node_away() || top.run.owes_repair {
                return Err(Error::mistake(format!(
                    "a later run is in the middle of a step; first finish it with `{0} --resume`, \
                     or end it with `{0} --abandon`",
                    top.command().name()
                )));
            }
            let chosen = aside.remove(position);
            aside.push(std::mem::replace(&mut top, chosen));
        }

        if top.run.is_open || request.undoes.is_some() {
            Ok(Some(Self { aside, ..top }))
        } else if aside.is_empty() {
            Ok(None)
        } else {
            Ok(Some(Self { aside, ..Self::default() }))
        }
    }

    /// Completes a request with `--resume`. Fails for any request if the run on top is forged.
    pub fn complete(&self, request: &mut Request) -> Result<(), Error> {
        self.check().map_err(|value| {
            Error::mistake(format!(
                "the stored run has {value} that this program never writes; find out who has \
                 changed it. Then delete /var/lib/group0/run-*.json on each server, and give the \
                 whole command with an unused name for --journal"
            ))
        })?;

        if !request.resumes {
            return Ok(());
        }
        if !self.concerns(request) {
            return Err(Error::mistake(
                "this command has no unfinished run here; `health --ssh` shows the runs of the cluster",
            ));
        }

        let Some(intent) = self.intent.clone() else {
            return Err(Error::mistake(
                "a former release has begun this run; give its whole command in place of --resume",
            ));
        };
        request.resume(intent).map_err(Error::mistake)
    }

    fn check(&self) -> Result<(), &'static str> {
        if let Some(intent) = &self.intent {
            trust::check_changes(&intent.changes)?;
        }
        if let Some(stored) = &self.job {
            trust::check_job(&stored.job)?;
        }
        trust::check_tags(&self.run.expiring_snapshots.keys().cloned().collect())?;
        trust::check_tags(&self.run.snapshot_tags)
    }

    /// Returns the commands that this completed request takes from the run on top.
    pub fn inherited_commands(&mut self, request: &Request) -> Vec<Command> {
        if request.resumes {
            return Command::all_of(&request.changes);
        }
        let Some(StoredJob { job, .. }) = &mut self.job else { return Vec::new() };

        // A rollback that knows no former release would keep the stored install over the user's.
        let restores_release = job.former_release.is_some()
            && matches!(job.undoes.unwrap_or(job.goal), Goal::Release(_));
        if request.undoes.is_some() && request.changes.install.is_some() && !restores_release {
            job.changes.install = None;
        }
        Command::of_rollback(job, request)
    }

    /// Whether the commands of the run on top were written for a computer, and not for a server.
    pub fn had_hooks(&self) -> bool {
        self.intent.as_ref().is_some_and(|intent| intent.has_hooks)
    }

    /// Ends the run on top, if this request concerns it. Its former values stay for a rollback.
    pub fn abandoned(mut self, request: &Request) -> Option<Self> {
        if !self.concerns(request) {
            return None;
        }

        self.run.is_open = false;
        Some(self.without_commands())
    }

    fn without_commands(mut self) -> Self {
        if let Some(StoredJob { job, .. }) = &mut self.job {
            job.changes.prepare = None;
            job.changes.install = None;
            job.changes.scripts.clear();
        }

        Self { intent: None, ..self }
    }

    /// Returns the state with which this request continues the run on top.
    pub fn resume(&self, request: &Request, now: Timestamp) -> Journal {
        let mut run = Maintenance { job: None, ..self.run.clone() };
        let mut journal = Journal::begin(unique::id().to_string(), now);

        if let Some(mut stored) = self.job.clone() {
            stored.roll.resume(now);
            if let Some(target) = request.target {
                stored.retarget(target);
            }

            // A former release has stored no tags.
            if !stored.job.snapshots.is_empty() && run.is_open {
                run.snapshot_tags.insert(stored.job.tag());
            }
            run.job = Some(stored.job);
            journal.roll = Some(stored.roll);
        }
        journal.maintenance = Some(Box::new(run));

        // The person may have corrected a difference.
        journal.comparison = match &self.comparison {
            Some(Comparison::Differs(_)) => Some(Comparison::Due),
            other => other.clone(),
        };

        journal
    }

    /// Returns the next content of the file, if it must be written. Nothing is before an approval, and a
    /// finished run keeps its values for a rollback, but no command.
    pub fn after(&self, request: &Request, journal: &Journal, members: &Members) -> Option<Self> {
        let run = journal.maintenance.as_deref()?;
        if request.is_dry_run || !(run.is_open || self.run.is_open) {
            return None;
        }

        let is_rollback = run.is_open && run.job.as_ref().is_some_and(|job| job.undoes.is_some());
        let mut next = Self {
            group0_roll: if is_rollback { FORMAT } else { 1 },
            run: run.clone(),
            members: members.clone(),
            job: run
                .job
                .clone()
                .zip(journal.roll.clone())
                .map(|(job, roll)| StoredJob { job, roll }),
            comparison: journal.comparison.clone(),
            intent: self.intent.clone(),
            aside: self.aside.clone(),
        };

        if run.approved.is_some() {
            next.intent = Some(request.intent());
            next.take_over_from(self, request);
        } else if run.is_open {
            // Another release in --to may be a typing error.
            if self.job().zip(next.job()).is_some_and(|(old, new)| old.goal != new.goal) {
                return None;
            }
        } else if !self.concerns(request) {
            // A command that has found nothing to do does not end the run of another.
            return None;
        }

        // An unchanged journal counts, too: after a crash, the record may still lack it.
        Some(if run.is_open { next } else { next.without_commands() })
    }

    /// Sets the `former` run aside, if this approved one interrupts it.
    fn take_over_from(&mut self, former: &Self, request: &Request) {
        self.aside.retain(|other| other.run.is_open);

        let has_changes = former.origin() == Origin::Upgrade
            || former.job().is_some_and(|job| !job.former.is_empty());
        let is_unfinished = former.run.is_open && former.run.approved.is_none() && has_changes;
        if is_unfinished && !former.concerns(request) {
            self.aside.push(Self { aside: Vec::new(), ..former.clone() });
        }

        // A job belongs to one run only.
        if let Some(own) = self.job()
            && self.aside.iter().filter_map(Self::job).any(|job| job.began_at == own.began_at)
        {
            self.job = None;
        }
    }

    fn command(&self) -> RunCommand {
        match self.origin() {
            Origin::Roll => RunCommand::Roll,
            Origin::Upgrade => RunCommand::Upgrade,
        }
    }

    fn what(&self) -> String {
        let intent = self.intent.as_ref();

        if self.origin() == Origin::Upgrade {
            let installed = self.job().and_then(|job| match job.undoes.unwrap_or(job.goal) {
                Goal::Release(target) => Some(target),
                _ => None,
            });
            return match intent.and_then(|intent| intent.target).or(installed) {
                Some(target) => format!("the upgrade to {target}"),
                None => "the upgrade to Raft".into(),
            };
        }

        let changes = self.job().map(|job| &job.changes).or(intent.map(|intent| &intent.changes));
        let keys: Vec<_> = changes.iter().flat_map(|changes| changes.settings.keys()).collect();
        if keys.is_empty() {
            "a rolling restart".into()
        } else {
            format!("the rolling restart that changes {}", listed(&keys))
        }
    }

    fn progress(&self) -> String {
        let mut text = self.roll().map_or_else(|| "No node has restarted.".into(), summary::states);

        if self.run.owes_repair {
            text += " system_auth still needs its repair, so logins may fail.";
        }
        if self.run.moving_at.is_some() {
            text += " The upgrade to Raft has begun.";
        }
        text
    }

    fn open_run(&self) -> OpenRun {
        let intent = self.intent.as_ref();
        let is_rollback = match intent {
            Some(intent) => intent.is_rollback,
            None => self.job().is_some_and(|job| job.undoes.is_some()),
        };
        let can_roll_back = self.job.as_ref().is_some_and(|StoredJob { job, roll }| {
            summary::with_rollback("", job, roll).rollback.is_some()
        });

        let turns = self.roll().map_or(&[][..], |roll| &roll.turns);
        let halt = turns.iter().find_map(|turn| {
            Some(format!("{} has failed: {}", turn.node, turn.error.as_ref()?.lines().next()?))
        });
        let held = turns.iter().filter(|turn| turn.stage != TurnStage::Done && turn.is_touched());

        OpenRun {
            command: Some(self.command()),
            is_rollback,
            what: if is_rollback {
                format!("the rollback of {}", self.what())
            } else {
                self.what()
            },
            progress: self.progress(),
            halt,
            held: held.map(|turn| turn.host).collect(),
            can_roll_back,
            options: intent.map_or_default(|intent| intent.options.clone()),
            has_own_commands: intent.is_some_and(|intent| intent.has_hooks || intent.has_check),
            ..OpenRun::default()
        }
    }
}

impl Recorded for RollJournal {
    const KIND: Kind = Kind::Roll;

    fn open_runs(&self) -> Vec<OpenRun> {
        let latest_first = [self].into_iter().chain(self.aside.iter().rev());
        latest_first.filter(|journal| journal.run.is_open).map(Self::open_run).collect()
    }
}
