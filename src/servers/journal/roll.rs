//! The file of `roll` and `upgrade`. Every later release must read it, which `tests/project/released` checks.

use super::{
    record::{Kind, Recorded},
    store::{JournalStore, Storage},
    trust::{self, Command, Trusted},
};
use crate::{
    error::Error,
    scylla::{
        request::{Goal, Intent, Origin, Request},
        upgrade::roll::summary,
    },
    stored::{
        journal::{Comparison, Job, Journal, Maintenance, Roll, TurnStage},
        open_run::{OpenRun, RunCommand},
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

impl RollJournal {
    fn origin(&self) -> Origin {
        let of_job = self.job.as_ref().map_or(Origin::Upgrade, |it| it.job.origin());
        self.intent.as_ref().map_or(of_job, |it| it.origin)
    }

    /// Whether this request continues, corrects or undoes its run.
    fn concerns(&self, request: &Request) -> bool {
        let job = self.job.as_ref().map(|it| &it.job);
        let mut changes =
            job.map(|it| &it.changes).into_iter().chain(self.intent.as_ref().map(|it| &it.changes));
        self.origin() == request.origin()
            && if request.undoes.is_some() {
                self.run.is_open
                    || job.is_some_and(|it| it.undoes.is_none() && !it.former.is_empty())
            } else {
                self.run.is_open
                    && (request.resumes
                        || request.is_upgrade
                        || changes.any(|it| it.overlaps(&request.changes)))
            }
    }

    fn has_node_away(&self) -> bool {
        self.run.is_open
            && self.job.iter().any(|it| it.roll.in_stage(TurnStage::Restarting).next().is_some())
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
        Ok(Self::needed(recorded.or(local), request)?.unwrap_or_else(|| {
            journal_store.begin_anew();
            Self::default()
        }))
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
        let concerned = aside.iter().chain([&top]).filter(|it| it.concerns(request)).count();
        if concerned > 1 && !request.resumes && request.undoes.is_none() {
            return Err(Error::mistake(
                "this change concerns several unfinished rolls; first end them with --resume or --rollback",
            ));
        } else if let Some(at) =
            aside.iter().rposition(|it| it.concerns(request)).filter(|_| !top.concerns(request))
        {
            if top.has_node_away() || top.run.owes_repair {
                return Err(Error::mistake(format!(
                    "a later run is in the middle of a step; first finish it with `{0} --resume`, \
                     or give it up with `{0} --abandon`",
                    top.command().name()
                )));
            }
            let chosen = aside.remove(at);
            aside.push(std::mem::replace(&mut top, chosen));
        }
        Ok(if top.run.is_open || request.undoes.is_some() {
            Some(Self { aside, ..top })
        } else {
            (!aside.is_empty()).then(|| Self { aside, ..Self::default() })
        })
    }

    /// Completes a request with `--resume`. Fails for any request if the run on top is forged.
    pub fn complete(&self, request: &mut Request) -> Result<(), Error> {
        self.check().map_err(|value| {
            Error::mistake(format!(
                "the stored run has {value} that this program never writes; find out who has \
                 changed it. Then delete /var/lib/group0/run-*.json on each machine, and give the \
                 whole command with an unused name for --journal"
            ))
        })?;

        let intent = match &self.intent {
            _ if !request.resumes => return Ok(()),
            _ if !self.concerns(request) => Err(
                "this command has no unfinished run here; `health --ssh` shows the runs of the cluster",
            ),
            None => Err(
                "a former release has begun this run; give its whole command in place of --resume",
            ),
            Some(it) => Ok(it.clone()),
        };
        intent.and_then(|it| request.resume(it)).map_err(Error::mistake)
    }

    fn check(&self) -> Result<(), &'static str> {
        if let Some(intent) = &self.intent {
            trust::check_changes(&intent.changes)?;
        }
        if let Some(stored) = &self.job {
            trust::check_job(&stored.job)?;
        }
        trust::check_tags(&self.run.snapshot_tags)
    }

    /// Returns the commands that this completed request takes from the run on top.
    pub fn hand_down(&mut self, request: &Request) -> Vec<Command> {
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

    /// Whether the commands of the run on top were written for a computer, and not for a machine.
    pub fn had_hooks(&self) -> bool {
        self.intent.as_ref().is_some_and(|intent| intent.has_hooks)
    }

    /// Ends the run on top, if this request concerns it. Its former values stay for a rollback.
    pub fn abandoned(mut self, request: &Request) -> Option<Self> {
        self.concerns(request).then(|| {
            self.run.is_open = false;
            self.without_commands()
        })
    }

    fn without_commands(mut self) -> Self {
        if let Some(it) = self.job.as_mut().map(|it| &mut it.job.changes) {
            (it.prepare, it.install, it.scripts) = Default::default();
        }
        Self { intent: None, ..self }
    }

    /// Returns the state with which this request continues it.
    pub fn resume(&self, request: &Request, now: Timestamp) -> Journal {
        let (mut job, mut roll) =
            self.job.as_ref().map(|it| (it.job.clone(), it.roll.clone())).unzip();
        if let Some(it) = &mut roll {
            it.resume(now);
        }
        // Another patch level is the same install, with the same halts. So is any release while no node has one.
        if let Some((Job { goal: Goal::Release(former), .. }, target)) =
            job.as_mut().zip(request.target)
            && (former.series == target.series
                || roll.iter().flat_map(|it| &it.turns).all(|it| {
                    it.returned.is_none()
                        && !matches!(it.stage, TurnStage::Done | TurnStage::Restarting)
                }))
        {
            *former = target;
        }
        let mut run = self.run.clone();
        // A former release has stored no tags.
        run.snapshot_tags.extend(job.iter().filter(|it| !it.snapshots.is_empty()).map(Job::tag));
        let maintenance = Some(Box::new(Maintenance { job, ..run }));
        // The person may have corrected a difference.
        let comparison = self
            .comparison
            .clone()
            .map(|it| if let Comparison::Differs(_) = it { Comparison::Due } else { it });
        Journal { roll, comparison, maintenance, ..Journal::begin(unique::id().to_string(), now) }
    }

    /// Returns the next content of the file, if it must be written. Nothing is before an approval, and a
    /// finished run keeps its values for a rollback, but no command.
    pub fn after(&self, request: &Request, journal: &Journal, members: &Members) -> Option<Self> {
        let run = journal
            .maintenance
            .as_deref()
            .filter(|it| (it.is_open || self.run.is_open) && !request.is_dry_run)?;
        let mut job =
            run.job.clone().zip(journal.roll.clone()).map(|(job, roll)| StoredJob { job, roll });
        let (mut intent, mut aside) = (self.intent.clone(), self.aside.clone());
        if run.approved.is_some() {
            aside.retain(|it| it.run.is_open);
            let has_changes = self.origin() == Origin::Upgrade
                || self.job.iter().any(|it| !it.job.former.is_empty());
            if self.run.is_open
                && self.run.approved.is_none()
                && has_changes
                && !self.concerns(request)
            {
                aside.push(Self { aside: Vec::new(), ..self.clone() });
            }
            job.take_if(|own| {
                aside.iter().flat_map(|it| &it.job).any(|it| it.job.began_at == own.job.began_at)
            });
            intent = Some(request.intent());
        } else if run.is_open
            && self
                .job
                .as_ref()
                .zip(job.as_ref())
                .is_some_and(|(old, new)| old.job.goal != new.job.goal)
        {
            // Another release in --to may be a typing error.
            return None;
        } else if !run.is_open && !self.concerns(request) {
            // A command that has found nothing to do does not end the run of another.
            return None;
        }
        let group0_roll = if run.is_open && run.job.as_ref().is_some_and(|it| it.undoes.is_some()) {
            FORMAT
        } else {
            1
        };
        let next = Self {
            group0_roll,
            run: run.clone(),
            members: members.clone(),
            job,
            comparison: journal.comparison.clone(),
            intent,
            aside,
        };
        Some(if run.is_open { next } else { next.without_commands() }).filter(|it| it != self)
    }

    fn command(&self) -> RunCommand {
        match self.origin() {
            Origin::Roll => RunCommand::Roll,
            Origin::Upgrade => RunCommand::Upgrade,
        }
    }

    fn what(&self) -> String {
        let (job, intent) = (self.job.as_ref().map(|it| &it.job), self.intent.as_ref());
        let installed = job.and_then(|it| {
            if let Goal::Release(to) = it.undoes.unwrap_or(it.goal) { Some(to) } else { None }
        });
        let changes = job.map(|it| &it.changes).or(intent.map(|it| &it.changes));
        let keys: Vec<_> = changes.iter().flat_map(|it| it.settings.keys()).collect();
        match (self.origin(), intent.and_then(|it| it.target).or(installed)) {
            (Origin::Upgrade, Some(to)) => format!("the upgrade to {to}"),
            (Origin::Upgrade, None) => "the upgrade to Raft".into(),
            (Origin::Roll, _) if keys.is_empty() => "a rolling restart".into(),
            (Origin::Roll, _) => format!("the roll that changes {}", listed(&keys)),
        }
    }

    fn open_run(&self) -> OpenRun {
        let (job, intent) = (self.job.as_ref(), self.intent.as_ref());
        let turns = || job.iter().flat_map(|it| &it.roll.turns);
        let is_rollback =
            intent.map_or(job.is_some_and(|it| it.job.undoes.is_some()), |it| it.is_rollback);
        let owed = [
            (self.run.owes_repair, "system_auth still needs its repair, so logins may fail."),
            (self.run.moving_at.is_some(), "The move to Raft has begun."),
        ];
        let states =
            job.map_or_else(|| "No node has restarted.".into(), |it| summary::states(&it.roll));
        OpenRun {
            command: Some(self.command()),
            is_rollback,
            what: if is_rollback {
                format!("the rollback of {}", self.what())
            } else {
                self.what()
            },
            progress: owed
                .iter()
                .filter(|it| it.0)
                .fold(states, |all, it| format!("{all} {}", it.1)),
            halt: turns().find_map(|it| {
                Some(format!("{} has failed: {}", it.node, it.error.as_ref()?.lines().next()?))
            }),
            held: turns()
                .filter(|it| it.stage != TurnStage::Done && it.is_touched())
                .map(|it| it.host)
                .collect(),
            can_roll_back: job
                .is_some_and(|it| summary::with_rollback("", &it.job, &it.roll).rollback.is_some()),
            options: intent.map(|it| it.options.clone()).unwrap_or_default(),
            has_own_commands: intent.is_some_and(|it| it.has_hooks || it.has_check),
            ..OpenRun::default()
        }
    }
}

impl Recorded for RollJournal {
    const KIND: Kind = Kind::Roll;

    fn open_runs(&self) -> Vec<OpenRun> {
        [self]
            .into_iter()
            .chain(self.aside.iter().rev())
            .filter(|it| it.run.is_open)
            .map(Self::open_run)
            .collect()
    }
}
