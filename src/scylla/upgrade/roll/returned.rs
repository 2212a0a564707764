//! Moves each turn of a roll on, from the evidence of one observation.

use super::options::RollOptions;
use crate::{
    scylla::{
        cluster::view::View,
        facts::{answer::ReadFailure, cluster::Downtime},
        release::Release,
        upgrade::reason::{
            ReleaseChange,
            returning::{ReturnReason, Returning},
        },
    },
    stored::{
        journal::{Roll, Turn, TurnStage},
        request::{Goal, Risk},
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use uuid::Uuid;

/// A start that keeps advancing fails after this time all the same.
const ADVANCE_MAX: SignedDuration = SignedDuration::from_hours(24);

/// A node may refuse logins for a moment after its start.
const REFUSAL_MAX: SignedDuration = SignedDuration::from_mins(1);

/// Returns the start of the process that serves CQL for this host. ScyllaDB never uses one twice.
pub(crate) fn process(view: &View<'_>, host: Uuid) -> Option<Timestamp> {
    view.cluster_facts.vitals.get(&host)?.started
}

/// Returns the release that this host runs.
pub(crate) fn release(view: &View<'_>, host: Uuid) -> Option<Release> {
    view.facts().find(|facts| facts.host_id == host)?.version.parse().ok()
}

/// Returns the advice for a node that was away for longer than its peers keep hints.
pub(crate) fn missed_writes(view: &View<'_>, turn: &Turn) -> Option<String> {
    let away = time_away(turn, process(view, turn.host))?;
    if away < Downtime::MIN || away <= view.hint_window(turn.host) {
        return None;
    }

    Some(format!(
        "it was away for {} min, which hints do not cover. After this run, repair it with {}",
        away.as_mins(),
        view.repair_text()
    ))
}

fn time_away(turn: &Turn, started: Option<Timestamp>) -> Option<SignedDuration> {
    Some(started?.duration_since(turn.away_since.or(turn.requested_at)?))
}

/// A sign that the change does not work on a node.
pub(crate) struct HaltReason {
    /// The journal keeps it for people.
    pub why: String,
    pub alarm: Option<Risk>,
}

impl HaltReason {
    /// A restart on a server has started packages that somebody had installed before.
    pub fn of_changed_release(ReleaseChange { expected, running }: ReleaseChange) -> Self {
        let why = format!(
            "its restart has changed its release from {expected} to {running}. Go on with \
             `upgrade --to {running}`, or back with `upgrade --rollback`"
        );

        Self { why, alarm: None }
    }
}

/// The evidence on whether one node has the change of its roll.
#[derive(Default)]
pub(crate) struct Effect {
    /// How its running process misses the change.
    pub miss: Option<String>,
    /// Whether the configuration of its next start lacks the change.
    pub is_reverted: bool,
    /// Whether its running process cannot be judged before another inspection.
    pub is_unread: bool,
    /// The error of its server, if nothing will start that.
    pub ended: Option<String>,
    pub fault: Option<HaltReason>,
    /// The bake time that it must still pass once it is back.
    pub bake_time: Option<ReturnReason>,
    /// Changes while its start advances.
    pub advance: Option<String>,
    /// Whether it is done without a restart.
    pub is_settled: bool,
    /// Whether a fault of ssh hides it, so that a missing answer proves nothing.
    pub is_hidden: bool,
}

/// Records which nodes are done, have failed, or need another turn. Returns what each restarting
/// node still lacks.
pub(crate) fn follow(
    roll: &mut Roll,
    view: &View<'_>,
    options: &RollOptions,
    evidence: impl Fn(&Turn) -> Effect,
) -> Vec<Returning> {
    // A host that has left the cluster needs no restart. A single node may list too few hosts.
    let is_whole = view.members.iter().all(|member| member.failure.is_none())
        && view.facts().all(|facts| facts.unread.is_empty());
    if is_whole {
        roll.turns.retain(|turn| {
            view.listed.contains_key(&Some(turn.host))
                || view.reference.in_group().any(|host| *host == turn.host)
        });
    }

    let mut returning = Vec::new();
    for turn in &mut roll.turns {
        let observed = Observed { view, options, effect: evidence(turn) };

        match turn.stage {
            TurnStage::Waiting | TurnStage::Prepared => observed.before_stop(turn),
            TurnStage::Restarting => {
                if let Some(lack) = observed.during_restart(turn) {
                    returning.push(Returning { node: turn.node.clone(), lack });
                }
            }
            TurnStage::Done => observed.after_bake_time(turn),
            TurnStage::Failed => {}
        }
    }

    returning
}

/// One node in one observation.
struct Observed<'a> {
    view: &'a View<'a>,
    options: &'a RollOptions,
    effect: Effect,
}

impl Observed<'_> {
    fn lack(&self, turn: &Turn) -> Option<ReturnReason> {
        ReturnReason::of(turn, self.view)
            .or(self.effect.is_unread.then_some(ReturnReason::RunningValues))
    }

    /// A process does not show every value, so a plain roll believes only one whose file has kept
    /// the change.
    fn needs_another_turn(&self, turn: &Turn) -> bool {
        let is_doubtful =
            self.options.goal == Goal::Restart && (self.effect.is_reverted || turn.was_reverted);
        self.effect.miss.is_some() || is_doubtful
    }

    fn before_stop(&self, turn: &mut Turn) {
        if self.effect.miss.is_some() {
            return;
        }
        if self.effect.is_settled {
            turn.stage = TurnStage::Done;
            return;
        }
        if self.options.goal == Goal::Restart || self.lack(turn).is_some() {
            return;
        }

        // It shows the goal, so somebody else has restarted or repaired it.
        if turn.alarm.is_some() {
            turn.stage = TurnStage::Failed;
            turn.requested_at = turn.watched_from;
        } else if turn.is_suspect {
            turn.watch_again(self.view.cluster_facts.at);
        } else {
            turn.stage = TurnStage::Done;
        }
    }

    fn during_restart(&self, turn: &mut Turn) -> Option<ReturnReason> {
        turn.was_reverted |= self.effect.is_reverted;

        if let Some(fault) = &self.effect.fault {
            fault.halt(turn);
            return None;
        }
        if let Some(error) = self.failed_start(turn) {
            turn.fail(error.clone());
            return None;
        }

        if let Some(lack) = self.lack(turn) {
            turn.back_at = None;
            let Some(patience) = self.exceeded_patience(turn) else {
                return Some(lack);
            };

            turn.fail(format!("it is not back after {patience:#} without progress: {lack}"));
            return None;
        }
        if self.needs_another_turn(turn) {
            turn.reset();
            return None;
        }

        let back_at = *turn.back_at.get_or_insert(self.view.cluster_facts.at);
        if self.view.age(back_at).abs() < self.options.pause {
            return Some(ReturnReason::BakeTime(self.options.pause));
        }
        if let Some(bake_time) = &self.effect.bake_time {
            return Some(bake_time.clone());
        }

        turn.stage = TurnStage::Done;
        turn.is_suspect = false;
        None
    }

    fn after_bake_time(&self, turn: &mut Turn) {
        if let Some(fault) = &self.effect.fault {
            fault.halt(turn);
        } else if self.needs_another_turn(turn) {
            turn.reset();
        }
    }

    /// Says why the server has not started, or has started without the change.
    fn failed_start(&self, turn: &Turn) -> Option<&String> {
        let has_successor =
            process(self.view, turn.host).is_some_and(|process| Some(process) != turn.process);
        if !has_successor {
            return self.effect.ended.as_ref();
        }

        // After a revert, another writer is to blame, and the node gets another turn.
        if turn.was_reverted || self.effect.is_unread { None } else { self.effect.miss.as_ref() }
    }

    /// Records the advance of a start. Returns the limit that the node has exceeded.
    fn exceeded_patience(&self, turn: &mut Turn) -> Option<SignedDuration> {
        let Self { view, options, effect } = self;

        let still_serves = turn.process.is_some() && process(view, turn.host) == turn.process;
        if still_serves || effect.is_hidden {
            return None;
        }

        // The log of a server that refuses us grows, too. So only its first refusal is an advance.
        let failure = view.member(turn.host).and_then(|member| member.failure.as_ref());
        let (sign, patience) = match failure {
            Some(ReadFailure::Other(_)) => (effect.advance.clone(), options.patience),
            Some(_) if effect.advance.is_some() => {
                (Some(String::new()), options.patience.min(REFUSAL_MAX))
            }
            _ => (None, options.patience),
        };

        let requested_at = turn.requested_at?;
        if let Some(sign) = sign
            && view.age(requested_at) < ADVANCE_MAX
            && turn.advance.as_ref().is_none_or(|(known, _)| *known != sign)
        {
            turn.advance = Some((sign, view.cluster_facts.at));
        }

        let mut waited = view.age(turn.advance.as_ref().map_or(requested_at, |(_, at)| *at));
        if turn.returned.is_some() {
            waited -= options.pause;
        }

        (waited >= patience).then_some(patience)
    }
}

impl HaltReason {
    fn halt(&self, turn: &mut Turn) {
        turn.fail(self.why.clone());
        turn.alarm = self.alarm;
    }
}

#[test]
fn the_hint_window_counts_from_the_first_stop() {
    let at = |hours: i64| Timestamp::from_second(3600 * hours).ok();
    let turn = Turn { requested_at: at(4), ..Turn::default() };
    assert_eq!(time_away(&turn, at(5)), Some(SignedDuration::from_hours(1)));
    let resumed = Turn { away_since: at(0), ..turn };
    assert_eq!(time_away(&resumed, at(5)), Some(SignedDuration::from_hours(5)));
}
