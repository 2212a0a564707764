//! Detects when this node's schema lags behind the cluster's. That happens if a snapshot does not
//! arrive, or if pulls of a peer's schema keep failing. Reports the lag to the driver loop for
//! `/readyz`, and logs it once a minute.

use super::Node;
use crate::{
    ids::HostId,
    io::{Apply, CallError, Lagging},
    upgrade::UpgradeState,
};
use std::{collections::BTreeMap, time::Duration};

/// How long the node waits for a snapshot or a peer's schema before it reports a lag. Even the
/// largest schema usually arrives within this time.
const LAG_MAX: Duration = Duration::from_secs(10);

/// How often the log repeats that the schema lags.
const LOG_EVERY: Duration = Duration::from_mins(1);

/// The missing copies of the schema.
#[derive(Debug, Default)]
pub struct Lag {
    /// This node's applied index and the time, both recorded when the leader of group 0 announced a
    /// snapshot. The node counts as lagging until its applied index changes.
    snapshot: Option<(u64, Duration)>,
    /// The hosts whose different schema could not be copied: since when, and the last error.
    failed: BTreeMap<HostId, (Duration, String)>,
    reported: Option<Lagging>,
    logged: Duration,
}

impl Lag {
    /// The schema of that host could not be copied.
    pub fn pull_failed(&mut self, host: HostId, now: Duration, error: &CallError) {
        self.failed.entry(host).or_insert((now, String::new())).1 = error.to_string();
    }

    /// The schema of that host was copied.
    pub fn pulled(&mut self, host: HostId) {
        self.failed.remove(&host);
    }

    /// Records that the leader of group 0 has announced a snapshot. The leader does so when this
    /// node needs log entries that the leader has already compacted.
    pub fn snapshot_announced(&mut self, applied: u64, now: Duration) {
        if self.snapshot.is_none_or(|(before, _)| before != applied) {
            self.snapshot = Some((applied, now));
        }
    }
}

impl Node {
    /// Reports whether the schema lags, if that has changed.
    pub(super) fn settle_lag(&mut self) {
        let lagging = self.lagging();
        match &lagging {
            Some(Lagging { why, .. })
                if self.lag.reported.is_none()
                    || self.now.elapsed >= self.lag.logged + LOG_EVERY =>
            {
                tracing::warn!(target: "schema", "{why}");
                self.lag.logged = self.now.elapsed;
            }
            None if self.lag.reported.is_some() => {
                tracing::info!(target: "schema", "the schema of this node no longer lags");
            }
            _ => {}
        }
        if self.lag.reported != lagging {
            self.lag.reported.clone_from(&lagging);
            self.effects.apply.push(Apply::Lagging(lagging));
        }
    }

    fn lagging(&mut self) -> Option<Lagging> {
        if !self.boot.is_completed() || self.shutdown.has_begun() {
            return None;
        }
        self.snapshot_lags().or_else(|| self.pulls_lag())
    }

    fn snapshot_lags(&mut self) -> Option<Lagging> {
        let applied = self.group0.raft.as_ref().map(|(_, group)| group.applied());
        self.lag.snapshot = self.lag.snapshot.filter(|(before, _)| applied == Some(*before));
        let (applied, since) = self.lag.snapshot?;
        let failure = self.group0.snapshots.pull_failure.as_deref();
        let why = failure.unwrap_or("the snapshot has not arrived yet");
        (self.now.elapsed >= since + LAG_MAX).then(|| Lagging {
            is_behind: true,
            why: format!(
                "the schema of this node is out of date. The node has applied the log only up to \
                 index {applied} and needs a snapshot of group 0: {why}. Use other nodes until the \
                 snapshot has arrived. If it does not arrive, check this node's connection to the \
                 leader of group 0"
            ),
        })
    }

    /// Returns the lag caused by failed schema pulls. Nodes pull schemas only before the upgrade.
    ///
    /// `is_behind` is set until the first pull after a start succeeds, because the node may have
    /// missed changes while it was down. After that pull, `is_behind` stays unset: the node cannot
    /// tell whether its own schema or the peer's is out of date.
    fn pulls_lag(&mut self) -> Option<Lagging> {
        if self.lag.failed.is_empty() {
            return None;
        }
        let (ours, is_final) =
            (self.schema_version(), self.upgrade_state() == UpgradeState::PostRaft);
        let (cluster, endpoints) = (&self.cluster, self.cluster.endpoints());
        self.lag.failed.retain(|host, _| {
            let differs = endpoints.get(host).is_some_and(|it| it.schema_version != ours);
            differs && !is_final && cluster.is_up(*host)
        });
        let (host, (_, error)) =
            self.lag.failed.iter().find(|(_, (since, _))| self.now.elapsed >= *since + LAG_MAX)?;
        Some(Lagging {
            is_behind: self.sync.pulled_from.is_empty(),
            why: format!(
                "the schema of this node differs from that of host {host}, and this node cannot \
                 copy that host's schema: {error}. Check the connection between the two nodes"
            ),
        })
    }
}
