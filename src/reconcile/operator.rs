//! Performs one reconcile: read → observe → plan → audit → write the intents → act → write the
//! outcomes.
//!
//! Between two reconciles, an operator process remembers only the epoch that it has claimed and the
//! time of its last write. It reads everything else again, so it may be killed at any moment.
//! [`decision`] contains the decisions, without I/O.

use super::{
    act::{Platform, perform},
    database::Observed,
    decision::{self, Start},
};
use crate::{crd::Group0UpgradeStatus, plan::Plan, stored::journal::Failure};
use k8s_openapi::jiff::Timestamp;
use std::hash::{Hash, Hasher};

/// One process of the operator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Operator {
    epoch: Option<u64>,
    written_at: LastWrite,
}

/// The time at which this operator process last wrote the status. The next write is delayed if
/// nothing has changed except measurements, such as times and log indexes. Comparisons of two
/// [`Operator`] values ignore this time.
#[derive(Clone, Copy, Debug, Default)]
struct LastWrite(Option<Timestamp>);

impl PartialEq for LastWrite {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for LastWrite {}

impl Hash for LastWrite {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The outcome of one reconcile.
#[derive(Debug)]
pub enum Reconciled {
    /// The plan, which was carried out as far as possible, and the status.
    Planned(Box<Plan>, Box<Group0UpgradeStatus>),
    /// Another operator has claimed a newer epoch. This operator stops acting until it becomes the
    /// leader again.
    Deposed,
    /// The object is deleted.
    Deleted,
}

impl Operator {
    /// Reconciles once. `run_id` names the run if this reconcile begins it.
    pub async fn reconcile(
        &mut self,
        platform: &mut impl Platform,
        run_id: &str,
    ) -> Result<Reconciled, Failure> {
        let Some(mut stored) = platform.read().await? else { return Ok(Reconciled::Deleted) };
        let observed_at = platform.now();
        let observed = platform.observe().await;
        let (object, now) = (&stored.object, platform.now());
        let start = match &observed {
            Observed::Group0(it) => decision::start(self.epoch, object, it, run_id, now),
            Observed::Scylla(it) => decision::start(self.epoch, object, it, run_id, now),
        };
        let journal = match start {
            Start::Deposed => {
                self.epoch = None;
                return Ok(Reconciled::Deposed);
            }
            Start::Continue(journal) => journal,
            Start::NewEpoch(journal, status) => {
                stored.version = platform.write(&stored.version, &status).await?;
                stored.object.status = Some(*status);
                self.epoch = Some(journal.epoch);
                journal
            }
        };
        let (object, now) = (&stored.object, platform.now());
        let mut decided = match &observed {
            Observed::Group0(it) => decision::decide(object, it, &journal, run_id, now),
            Observed::Scylla(it) => decision::decide(object, it, &journal, run_id, now),
        };
        if decided.plan.new_epoch {
            self.epoch = None;
        }
        if decided.change.is_due(self.written_at.0, platform.now()) {
            stored.version = platform.write(&stored.version, &decided.status).await?;
            self.written_at = LastWrite(Some(platform.now()));
        }
        if !decided.plan.actions.is_empty() {
            let outcomes =
                perform(platform, &decided.plan.actions, &decided.order, observed_at).await;
            decided.settle(&outcomes);
            platform.write(&stored.version, &decided.status).await?;
        }
        for event in &decided.events {
            platform.event(event).await;
        }
        Ok(Reconciled::Planned(Box::new(decided.plan), Box::new(decided.status)))
    }
}
