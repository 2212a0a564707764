//! The record of a rolling restart of ScyllaDB nodes, on machines and in pods.

use crate::{stored::names::NodeName, stored::request::Risk};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::collections::BTreeSet;
use uuid::Uuid;

/// The nodes of one roll.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Roll {
    pub(crate) turns: Vec<Turn>,
}

/// The restart of one node.
#[skip_serializing_none]
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Turn {
    pub host: Uuid,
    pub node: String,
    pub stage: TurnStage,
    /// The start time of the process that must stop, by the node's own clock.
    pub process: Option<Timestamp>,
    /// The UID of that process's pod.
    pub pod: Option<String>,
    /// When the stop was last requested.
    pub requested_at: Option<Timestamp>,
    /// When a stop was requested after which the node has failed to return.
    pub away_since: Option<Timestamp>,
    /// Since when the node is back without a break.
    pub back_at: Option<Timestamp>,
    /// The first line says why it has failed. Further lines are from a log.
    pub error: Option<String>,
    /// The risk that the user must accept before the roll goes on beside this node.
    pub alarm: Option<Risk>,
    /// The UID of the pod that has raised that alarm.
    pub failed_pod: Option<String>,
    /// A crash from this time on counts against the change.
    pub watched_from: Option<Timestamp>,
    /// The start time of the first process that has served after the stop, and the UID of its pod.
    pub returned: Option<(Timestamp, String)>,
    /// The release that it ran before the stop.
    pub release: Option<String>,
    /// Whether it has failed after its stop in an earlier turn.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_suspect: bool,
    /// Whether it was down or not Ready before its stop, and before any change of a roll.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_unwell: bool,
    /// The last sign that its start advances, and when that was first seen.
    #[serde(skip)]
    pub advance: Option<(String, Timestamp)>,
    /// Whether this run has already given it another chance.
    #[serde(skip)]
    pub is_retried: bool,
    /// The terminal prints this text when the node is done.
    #[serde(skip)]
    pub remark: Option<String>,
    /// Whether its configuration has lacked the change at some time during its restart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_reverted: bool,
    /// How often this process has requested the stop.
    #[serde(skip)]
    pub requests: u8,
}

#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "lowercase")]
pub(crate) enum TurnStage {
    #[default]
    Waiting,
    /// Its settings are changed, and its process still runs.
    Prepared,
    /// Stored before the stop is requested.
    Restarting,
    Done,
    Failed,
}

impl TurnStage {
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

impl Turn {
    pub fn fail(&mut self, error: String) {
        self.stage = TurnStage::Failed;
        self.error = Some(error);

        if self.away_since.is_none() && self.returned.is_none() {
            self.away_since = self.requested_at;
        }
    }

    pub fn has_prepared(&mut self) {
        if self.stage == TurnStage::Waiting {
            self.stage = TurnStage::Prepared;
        }
    }

    /// Lets the node have its turn again.
    pub fn reset(&mut self) {
        let is_suspect = self.has_failed_with_change();
        *self = Self {
            host: self.host,
            node: std::mem::take(&mut self.node),
            is_suspect,
            away_since: self.away_since,
            is_retried: self.is_retried,
            ..Self::default()
        };
    }

    /// The same, but the halt returns if the node serves with this change again without that turn.
    pub fn reset_keeping_alarm(&mut self) {
        let failed = self.clone();
        self.reset();

        self.alarm = failed.alarm;
        self.error = failed.error;
        self.watched_from = failed.watched_from.or(failed.requested_at);
    }

    /// Whether it has failed after its stop, in this turn or an earlier one.
    pub fn has_failed_with_change(&self) -> bool {
        self.is_suspect || (self.stage == TurnStage::Failed && self.was_stopped())
    }

    pub const fn awaits_stop(&self) -> bool {
        matches!(self.stage, TurnStage::Waiting | TurnStage::Prepared)
    }

    pub const fn was_stopped(&self) -> bool {
        self.requested_at.is_some()
    }

    /// Whether the node may have run with the change.
    pub fn is_touched(&self) -> bool {
        self.was_stopped() || self.is_suspect || self.stage == TurnStage::Done
    }

    /// Lets a node that has the change prove itself again, without a restart.
    pub fn watch_again(&mut self, now: Timestamp) {
        self.reset();
        self.stage = TurnStage::Restarting;
        self.requested_at = Some(now);
        self.watched_from = Some(now);
    }
}

impl Roll {
    pub(crate) fn in_stage(&self, stage: TurnStage) -> impl Iterator<Item = &Turn> {
        self.turns.iter().filter(move |turn| turn.stage == stage)
    }

    pub(crate) fn turn(&mut self, host: Uuid) -> Option<&mut Turn> {
        self.turns.iter_mut().find(|turn| turn.host == host)
    }

    pub(crate) fn turn_of(&mut self, node: &NodeName) -> Option<&mut Turn> {
        self.turns.iter_mut().find(|turn| turn.node == node.name)
    }

    pub(crate) fn hosts(&self) -> impl Iterator<Item = Uuid> {
        self.turns.iter().map(|turn| turn.host)
    }

    pub(crate) fn hosts_in(&self, stage: TurnStage) -> BTreeSet<Uuid> {
        self.in_stage(stage).map(|turn| turn.host).collect()
    }

    pub(crate) fn count(&self, stage: TurnStage) -> usize {
        self.in_stage(stage).count()
    }

    pub(crate) fn has(&self, stage: TurnStage) -> bool {
        self.in_stage(stage).next().is_some()
    }

    /// Whether any node may have run with the change.
    pub(crate) fn is_touched(&self) -> bool {
        self.turns.iter().any(Turn::is_touched)
    }

    pub(crate) fn is_done(&self) -> bool {
        self.turns.iter().all(|turn| turn.stage == TurnStage::Done)
    }

    /// Estimates the rest of the roll from its finished nodes. The median ignores a pause between
    /// two runs.
    pub(crate) fn time_left(&self, now: Timestamp) -> Option<SignedDuration> {
        let mut stops: Vec<_> =
            self.in_stage(TurnStage::Done).filter_map(|turn| turn.requested_at).collect();
        let finished = stops.len();
        let left = self.turns.len() - self.count(TurnStage::Done);

        // Nodes that have stopped together are one batch, which lasts until the next stop.
        let present_stop = self.in_stage(TurnStage::Restarting).find_map(|turn| turn.requested_at);
        stops.push(present_stop.unwrap_or(now));
        stops.sort_unstable();
        stops.dedup();

        let mut times: Vec<_> =
            stops.windows(2).map(|pair| pair[1].duration_since(pair[0])).collect();
        times.sort_unstable();
        let median = times.get(times.len().checked_sub(1)? / 2)?;

        let batches_left = (left * times.len()).div_ceil(finished);
        median.checked_mul(batches_left.try_into().ok()?)
    }

    /// Changes only with the next stop, so a status that shows it needs no further write.
    pub(crate) fn estimated_end(&self) -> Option<Timestamp> {
        let stopped = self.in_stage(TurnStage::Restarting).find_map(|turn| turn.requested_at)?;
        stopped.checked_add(self.time_left(stopped)?).ok()
    }

    /// Whether all other nodes are done.
    pub(crate) fn ends_with(&self, hosts: &BTreeSet<Uuid>) -> bool {
        self.turns.iter().all(|turn| turn.stage == TurnStage::Done || hosts.contains(&turn.host))
    }

    /// Continues after a person has run the command again.
    pub(crate) fn resume(&mut self, now: Timestamp) {
        for turn in &mut self.turns {
            match turn.stage {
                // The person may have undone the change.
                TurnStage::Prepared => turn.stage = TurnStage::Waiting,
                TurnStage::Restarting => turn.requested_at = Some(now),
                TurnStage::Waiting | TurnStage::Done | TurnStage::Failed => {}
            }
        }
    }
}

#[test]
fn the_time_left_ignores_a_pause_and_counts_batches() {
    let at = |minutes: i64| Timestamp::from_second(60 * minutes).unwrap();
    let left = |stops: &[i64], now| {
        let done = stops.iter().map(|it| Turn {
            stage: TurnStage::Done,
            requested_at: Some(at(*it)),
            ..Turn::default()
        });
        Roll { turns: done.chain(vec![Turn::default(); 4]).collect() }
            .time_left(at(now))
            .map(|it| it.as_mins())
    };
    assert_eq!(
        [left(&[], 5), left(&[0, 10, 900], 910), left(&[0, 0], 10)],
        [None, Some(40), Some(20)]
    );
}

#[test]
fn an_estimated_end_needs_one_finished_node() {
    let at = |minutes: i64| Timestamp::from_second(60 * minutes).ok();
    let turn = |stage, minutes| Turn { stage, requested_at: at(minutes), ..Turn::default() };
    let mut roll = Roll { turns: vec![turn(TurnStage::Restarting, 10), Turn::default()] };
    assert_eq!(roll.estimated_end(), None);
    roll.turns.push(turn(TurnStage::Done, 0));
    assert_eq!(roll.estimated_end(), at(30));
}
