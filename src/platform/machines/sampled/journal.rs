//! The file of `roll` and `upgrade`. Every later release must read it, which `tests/project/released` checks.

use crate::{
    model::{
        crd::{Group0Upgrade, Group0UpgradeStatus},
        error::Error,
        journal::{Comparison, Job, Journal, Maintenance, Roll, TurnStage},
        request::{Goal, Request},
        unique,
    },
    platform::machines::standin,
};
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Grows when an earlier release would misread the file. Only a rollback needs format 2.
const FORMAT: u32 = 2;

/// The address and the CQL port of each member. The node of `--hosts` restarts, too.
pub(crate) type Members = BTreeMap<Uuid, (String, Option<u16>)>;

#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RollJournal {
    group0_roll: u32,
    #[serde(flatten)]
    run: Maintenance,
    pub members: Members,
    job: Option<StoredJob>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    comparison: Option<Comparison>,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct StoredJob {
    #[serde(flatten)]
    job: Job,
    roll: Roll,
}

impl RollJournal {
    /// Returns the stored journal if its run is unfinished or is to be undone, or else an empty one.
    pub fn needed(stored: Option<Self>, request: &Request) -> Result<Self, Error> {
        if stored.as_ref().is_some_and(|it| it.group0_roll > FORMAT) {
            return Err(Error::mistake(
                "a later release has written this journal; continue with that release",
            ));
        }
        Ok(stored.filter(|it| it.run.is_open || request.undoes.is_some()).unwrap_or_default())
    }

    /// Returns the object with which the engine continues it.
    pub fn resume(&self, request: Request, now: Timestamp) -> Group0Upgrade {
        let (mut job, mut roll) =
            self.job.as_ref().map(|it| (it.job.clone(), it.roll.clone())).unzip();
        if let Some(it) = &mut roll {
            it.resume(now);
        }
        // An install that has not worked on any node may be corrected in its release, too.
        if let Some((Job { goal: Goal::Release(former), .. }, target)) =
            job.as_mut().zip(request.target)
            && roll.iter().flat_map(|it| &it.turns).all(|it| {
                it.returned.is_none()
                    && !matches!(it.stage, TurnStage::Done | TurnStage::Restarting)
            })
        {
            *former = target;
        }
        let mut run = self.run.clone();
        // A former release has stored no tags.
        run.snapshot_tags.extend(job.iter().filter(|it| !it.snapshots.is_empty()).map(Job::tag));
        let maintenance = Some(Box::new(Maintenance { job, request, ..run }));
        // The person may have corrected a difference.
        let comparison = self
            .comparison
            .clone()
            .map(|it| if let Comparison::Differs(_) = it { Comparison::Due } else { it });
        let journal = Journal {
            roll,
            comparison,
            maintenance,
            ..Journal::begin(unique::id().to_string(), now)
        };
        let status =
            Group0UpgradeStatus { journal: Some(journal.into()), ..Group0UpgradeStatus::default() };
        Group0Upgrade { status: Some(status), ..standin::new_object() }
    }

    /// Returns the next content of the file, if it must be written. Nothing is before an approval, and a
    /// finished run keeps its values for a rollback, but no command.
    pub fn after(&self, status: &Group0UpgradeStatus, members: &Members) -> Option<Self> {
        let journal = status.journal.as_deref()?;
        let run = journal
            .maintenance
            .as_deref()
            .filter(|it| (it.is_open || self.run.is_open) && !it.request.is_dry_run)?;
        let mut job =
            run.job.clone().zip(journal.roll.clone()).map(|(job, roll)| StoredJob { job, roll });
        if let Some(it) = job.as_mut().filter(|_| !run.is_open).map(|it| &mut it.job.changes) {
            (it.prepare, it.install, it.scripts) = Default::default();
        }
        let group0_roll = if run.is_open && run.job.as_ref().is_some_and(|it| it.undoes.is_some()) {
            FORMAT
        } else {
            1
        };
        Some(Self {
            group0_roll,
            run: run.clone(),
            members: members.clone(),
            job,
            comparison: journal.comparison.clone(),
        })
        .filter(|it| it != self)
    }
}
