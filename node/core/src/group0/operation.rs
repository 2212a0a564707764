//! The state machine of one schema change through group 0. This node validates the change against
//! its own schema, and proposes it to the group as a command based on that schema. If another
//! change comes first, the leader rebuilds the command on the newer schema. If the leader cannot do
//! that, the command has no effect, and this node starts over, as long as the time limit allows.
//!
//! Before the node gives an answer that needs no command, such as "the table already exists", it
//! waits for a read barrier and validates the change again. Otherwise the answer could be wrong,
//! because this node's schema may lag behind the group. A command needs no such barrier: if it is
//! based on an outdated schema, it has no effect.
//!
//! If a proposal gets lost or its outcome is unknown, the node submits the identical command again.
//! The change cannot be applied twice: each command has an id, and a command whose id is already in
//! `system.group0_history` has no effect.

/// The progress of a change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation {
    /// Whether a read barrier has passed since the change began.
    has_passed_barrier: bool,
    phase: Phase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Queued,
    Barrier,
    Preparing,
    Proposed,
    Done,
}

/// An event for the change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// It is the turn of this change.
    Turn,
    /// It is the turn of this change, but group 0 seems to have no leader or no majority.
    TurnWithoutQuorum,
    /// The read barrier has passed.
    BarrierPassed,
    /// The change is valid, and its command is made.
    Prepared,
    /// According to the schema of this node, the change is invalid or changes nothing.
    Answered,
    /// The command took effect.
    Applied,
    /// The command was applied without effect, because another change was applied first. No copy of
    /// the command can take effect later.
    Superseded,
    /// It is unknown whether a command of this change took effect, because the history does not go
    /// back far enough.
    OutcomeUnknown,
    /// This node has not applied the command within the expected time.
    Unconfirmed,
    /// The time limit of the change has passed.
    Expired,
}

/// An action that the caller must carry out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Wait for the next turn of this change. A command that was made for it is outdated.
    Queue,
    /// Wait for a read barrier that starts after this moment.
    Barrier,
    /// Validate the change against the schema, and make its command.
    Prepare,
    /// Submit the command. If it was submitted before, submit the identical one.
    Submit,
    /// Send the client the answer that needs no command.
    Answer,
    /// Answer the client that the change succeeded.
    Succeed,
    /// Answer the client that the outcome is unknown.
    ReportUnknown,
    /// Tell the client that the time limit has passed. If a command was submitted, it is unknown
    /// whether the schema change takes effect, and the error says so. If no command was submitted,
    /// nothing was changed.
    TimeOut {
        /// Whether a command was submitted.
        submitted: bool,
    },
}

impl Operation {
    /// A new change, which waits for its turn.
    pub const fn new() -> Self {
        Self { has_passed_barrier: false, phase: Phase::Queued }
    }

    /// Whether the change waits for its turn.
    pub const fn is_queued(&self) -> bool {
        matches!(self.phase, Phase::Queued)
    }

    /// Whether the change waits for a read barrier.
    pub const fn awaits_barrier(&self) -> bool {
        matches!(self.phase, Phase::Barrier)
    }
}

impl Default for Operation {
    fn default() -> Self {
        Self::new()
    }
}

/// Returns the state after the event, and the next action.
pub fn step(state: &Operation, event: Event) -> (Operation, Option<Action>) {
    let with = |phase, action| (Operation { phase, ..*state }, Some(action));
    match (state.phase, event) {
        (Phase::Queued, Event::TurnWithoutQuorum) | (Phase::Preparing, Event::Answered)
            if !state.has_passed_barrier =>
        {
            with(Phase::Barrier, Action::Barrier)
        }
        (Phase::Queued, Event::Turn | Event::TurnWithoutQuorum) => {
            with(Phase::Preparing, Action::Prepare)
        }
        (Phase::Barrier, Event::BarrierPassed) => {
            let next = Operation { has_passed_barrier: true, phase: Phase::Queued };
            (next, Some(Action::Queue))
        }
        (Phase::Preparing, Event::Answered) => with(Phase::Done, Action::Answer),
        (Phase::Preparing, Event::Prepared) | (Phase::Proposed, Event::Unconfirmed) => {
            with(Phase::Proposed, Action::Submit)
        }
        (Phase::Proposed, Event::Applied) => with(Phase::Done, Action::Succeed),
        (Phase::Proposed, Event::Superseded) => with(Phase::Queued, Action::Queue),
        (Phase::Proposed, Event::OutcomeUnknown) => with(Phase::Done, Action::ReportUnknown),
        (Phase::Queued | Phase::Barrier | Phase::Preparing, Event::Expired) => {
            with(Phase::Done, Action::TimeOut { submitted: false })
        }
        (Phase::Proposed, Event::Expired) => with(Phase::Done, Action::TimeOut { submitted: true }),
        _ => (state.clone(), None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(events: &[Event]) -> Option<Action> {
        let (mut state, mut last) = (Operation::new(), None);
        for event in events {
            (state, last) = step(&state, *event);
        }
        last
    }

    #[test]
    fn an_unconfirmed_command_is_resubmitted_and_a_conflict_starts_over() {
        use Event::{Applied, Prepared, Superseded, Turn, Unconfirmed};
        assert_eq!(run(&[Turn, Prepared, Unconfirmed]), Some(Action::Submit));
        assert_eq!(run(&[Turn, Prepared, Superseded]), Some(Action::Queue));
        assert_eq!(
            run(&[Turn, Prepared, Superseded, Turn, Prepared, Applied]),
            Some(Action::Succeed)
        );
    }

    #[test]
    fn a_read_barrier_comes_before_an_answer_without_a_command() {
        use Event::{Answered, BarrierPassed, Turn};
        assert_eq!(run(&[Turn, Answered]), Some(Action::Barrier));
        assert_eq!(run(&[Turn, Answered, BarrierPassed, Turn, Answered]), Some(Action::Answer));
    }

    #[test]
    fn nothing_is_submitted_while_the_group_seems_to_have_no_quorum() {
        use Event::{BarrierPassed, Expired, TurnWithoutQuorum};
        assert_eq!(run(&[TurnWithoutQuorum]), Some(Action::Barrier));
        assert_eq!(run(&[TurnWithoutQuorum, Expired]), Some(Action::TimeOut { submitted: false }));
        assert_eq!(
            run(&[TurnWithoutQuorum, BarrierPassed, TurnWithoutQuorum]),
            Some(Action::Prepare),
            "the group has answered"
        );
    }

    #[test]
    fn only_the_time_limit_ends_a_change_that_others_overtake() {
        let mut events = [Event::Turn, Event::Prepared, Event::Superseded].repeat(100);
        assert_eq!(run(&events), Some(Action::Queue));
        events.push(Event::Expired);
        assert_eq!(run(&events), Some(Action::TimeOut { submitted: false }));
    }

    #[test]
    fn an_outcome_older_than_the_history_is_reported_as_unknown() {
        use Event::{OutcomeUnknown, Prepared, Superseded, Turn, Unconfirmed};
        assert_eq!(
            run(&[Turn, Prepared, Unconfirmed, OutcomeUnknown]),
            Some(Action::ReportUnknown)
        );
        assert_eq!(
            run(&[Turn, Prepared, Superseded, Turn, Prepared, OutcomeUnknown]),
            Some(Action::ReportUnknown)
        );
    }

    #[test]
    fn a_timeout_says_whether_the_outcome_is_unknown() {
        use Event::{Answered, BarrierPassed, Expired, Prepared, Superseded, Turn};
        assert_eq!(run(&[Expired]), Some(Action::TimeOut { submitted: false }));
        assert_eq!(run(&[Turn, Prepared, Expired]), Some(Action::TimeOut { submitted: true }));
        assert_eq!(
            run(&[Turn, Prepared, Superseded, Expired]),
            Some(Action::TimeOut { submitted: false }),
            "a superseded command never takes effect"
        );
        assert_eq!(run(&[Turn, Answered, BarrierPassed, Turn, Answered, Expired]), None);
    }
}
