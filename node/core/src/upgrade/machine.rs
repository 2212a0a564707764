//! The upgrade procedure of a node as a state machine. The steps are numbered as in
//! [`UpgradeStep`].
//!
//! [`step`] takes the state of the procedure, an event, and a [`View`] of the node. It returns the
//! next state of the procedure and the actions for the caller. On [`Action::Abort`], the caller
//! must drop all pending requests. Otherwise, the state machine could receive late answers that
//! belong to an earlier step or attempt.

use super::{UpgradeState, UpgradeStep, View, WaitingOn};
use crate::ids::HostId;
use std::collections::BTreeSet;

#[cfg(test)]
mod tests;

/// The state of the procedure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Upgrade {
    /// The current phase.
    pub phase: Phase,
    /// Members of our group that reported a completed upgrade.
    upgraded: BTreeSet<HostId>,
    /// Members that reported `synchronize` or a completed upgrade.
    synchronized: BTreeSet<HostId>,
    /// Members that were still joining the cluster when they reported their upgrade state. The
    /// upgrade does not wait for them: they may be unable to continue until another member has
    /// completed the upgrade.
    joining: BTreeSet<HostId>,
    /// Why the current attempt has failed. Set until the back-off before the next attempt ends.
    failure: Option<String>,
}

/// The phases of the procedure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// Not started.
    #[default]
    Idle,
    /// Step 0.
    AskPeers(Round),
    /// Step 1.
    Join,
    /// Step 2.
    AwaitPeers,
    /// Step 3.
    Pull(Round),
    /// Step 4.
    AskMembers(Round),
    /// Step 6. Step 5 is complete.
    AwaitMembers,
    /// Steps 6 and 7 of the upgrade. Every member has reported the state `synchronize`. The node
    /// now does two things concurrently: it runs a read barrier, and it compares its schema with
    /// that of every member.
    Confirm(Confirm),
    /// A shortcut for when another member has already completed the upgrade. This node compares its
    /// schema only with that member, and then completes its own upgrade.
    Early(Early),
    /// The upgrade of this node is complete.
    Done,
    /// Failed in that step, for that reason. [`Event::Begin`] starts the procedure again.
    Failed(UpgradeStep, String),
}

/// The hosts that were asked in one attempt, and those that have answered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Round {
    requested: BTreeSet<HostId>,
    answered: BTreeSet<HostId>,
    /// In step 3: hosts with an equal schema whose answer also carried their upgrade state.
    equal: BTreeSet<HostId>,
}

/// The progress of steps 6 and 7 with these members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Confirm {
    members: BTreeSet<HostId>,
    barrier_passed: bool,
    equal: BTreeSet<HostId>,
    logged: Logged,
}

/// Whether this node has submitted its schema to the Raft log, which it must do if a host is
/// joining group 0.
///
/// The joining host takes no part in the members' schema comparison: it receives only a snapshot
/// and the log entries after it. Rows that were created in recovery mode bypassed the log, so the
/// host could miss them unless this node submits them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Logged {
    /// Not submitted: no joining node needs it so far.
    No,
    InProgress,
    Yes,
}

/// The progress of an early finish with `member`, which has completed the upgrade.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Early {
    member: HostId,
    phase: EarlyPhase,
}

/// The parts of an early finish.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum EarlyPhase {
    Barrier,
    Reconcile,
    MissingRows,
}

/// The outcome of comparing a member's schema with ours.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Comparison {
    /// The versions are equal. Holds the upgrade state of the member at that time.
    Equal(UpgradeState),
    /// The versions differed. Merging the member's rows changed our schema.
    Pulled,
    /// The schema versions differ, but only because the member lacks rows that this node has. The
    /// value is the member's upgrade state at the time of the comparison.
    Behind(UpgradeState),
}

/// An event for the procedure.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// Start the upgrade procedure. The caller reports this event once the Raft feature is enabled
    /// and the node is in the ring. The same event starts the procedure again after a failure.
    Begin,
    /// The [`View`] has changed.
    Changed,
    /// A host reported its upgrade state. The host is not in another group 0 than this node.
    StateReported(HostId, UpgradeState),
    /// A host did not answer, for that reason.
    Unresponsive(HostId, String),
    /// The applied configuration contains this host.
    Joined,
    /// The comparison with that host is complete.
    Compared(HostId, Comparison),
    /// Gossip reports a new schema version of that host.
    VersionChanged(HostId),
    /// A read barrier passed, or failed for that reason.
    Barrier(Result<(), String>),
    /// This node has merged in the schema of a member that has completed the upgrade. The value is
    /// true if that member lacks some of this node's rows.
    Reconciled(bool),
    /// Group 0 has committed the submitted rows, and this node has applied them.
    MissingRowsCommitted,
    /// Group 0 has not committed the submitted rows, for that reason.
    MissingRowsFailed(String),
    /// The upgrade state was persisted.
    Entered(UpgradeState),
    /// The stored upgrade state is not the expected one, because recovery was ordered.
    StateConflict(UpgradeState),
    /// The back-off has ended.
    Retry,
    /// An error that no retry can fix.
    Fatal(String),
}

/// An action that the caller must carry out.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Drop all calls of the last attempt, and its back-off.
    Abort,
    /// Send `GetGroup0UpgradeState`.
    Ask(HostId),
    /// Join group 0; [`Event::Joined`] follows.
    Join,
    /// Compare schemas with that host. If they differ, pull its schema.
    Compare(HostId),
    /// Perform a read barrier.
    Barrier,
    /// Get the schema of the given host, which has completed the upgrade. Merge the rows that this
    /// node lacks, and find the rows that only this node has.
    Reconcile(HostId),
    /// Submit the rows that the reconciled member lacks.
    SubmitMissingRows,
    /// Submit all rows. [`Event::MissingRowsCommitted`] or [`Event::MissingRowsFailed`] follows.
    SubmitSchema,
    /// Store the new upgrade state (`to`), but only if the stored state is the expected one
    /// (`from`). In the same turn of the driver loop, the caller reports the outcome:
    /// [`Event::Entered`] on success, or [`Event::StateConflict`] if another state is stored.
    Enter {
        /// The state that must be stored.
        from: UpgradeState,
        /// The state to store.
        to: UpgradeState,
    },
    /// Start a back-off. It is twice as long as the last one, up to a limit. [`Event::Retry`]
    /// follows.
    Backoff,
    /// Reset the back-off to its first value, since the procedure has made progress.
    ResetBackoff,
}

type Actions = Vec<Action>;

impl Upgrade {
    /// The current step. `None` unless the procedure is running.
    pub fn step(&self) -> Option<UpgradeStep> {
        Some(match &self.phase {
            Phase::Idle | Phase::Done | Phase::Failed(..) => return None,
            Phase::AskPeers(_) => UpgradeStep::AskPeers,
            Phase::Join => UpgradeStep::JoinGroup0,
            Phase::AwaitPeers => UpgradeStep::AwaitPeersInGroup0,
            Phase::Pull(_) => UpgradeStep::PullSchema,
            Phase::AskMembers(_) => UpgradeStep::AskMembers,
            Phase::AwaitMembers => UpgradeStep::AwaitMembers,
            Phase::Confirm(_) => UpgradeStep::SynchronizeSchema,
            Phase::Early(_) => UpgradeStep::EarlyFinish,
        })
    }

    /// Whether this node must postpone merging the schema rows that other nodes send. Once it has
    /// compared its schema with those of other members, its schema must not change until its
    /// upgrade is complete.
    pub const fn defers_rows(&self) -> bool {
        matches!(self.phase, Phase::Confirm(_) | Phase::Early(_))
    }

    /// Everything that the procedure waits for. Hosts are ordered by id.
    pub fn waiting_on(&self, view: &View<'_>) -> Vec<WaitingOn> {
        let mut waiting = self.phase_waits_on(view);
        waiting.extend(self.failure.clone().map(WaitingOn::Retry));
        waiting
    }

    fn phase_waits_on(&self, view: &View<'_>) -> Vec<WaitingOn> {
        let ask = |host| WaitingOn::Answer { host, verb: "GetGroup0UpgradeState" };
        match &self.phase {
            Phase::Idle | Phase::Done | Phase::Failed(..) => vec![],
            Phase::AskPeers(round) => {
                let unlisted_hosts =
                    view.unlisted_hosts().into_iter().map(WaitingOn::UnknownToPeersTable);
                unlisted_hosts.chain(round.missing(view.peers).into_iter().map(ask)).collect()
            }
            Phase::Join => vec![WaitingOn::Discovery],
            Phase::AwaitPeers => {
                let joint = view.is_joint().then_some(WaitingOn::JointConfiguration);
                view.peers_outside_group0()
                    .into_iter()
                    .map(WaitingOn::Membership)
                    .chain(joint)
                    .collect()
            }
            Phase::Pull(round) => {
                let missing = round.missing(&view.others()).into_iter();
                missing.map(|host| WaitingOn::Answer { host, verb: "SchemaCheck" }).collect()
            }
            Phase::AskMembers(round) => {
                round.missing(&view.others()).into_iter().map(ask).collect()
            }
            Phase::AwaitMembers => self
                .awaited(view)
                .difference(&self.synchronized)
                .copied()
                .map(WaitingOn::Synchronize)
                .collect(),
            Phase::Confirm(confirm) => {
                let barrier = (!confirm.barrier_passed).then_some(WaitingOn::ReadBarrier);
                let behind = confirm
                    .members
                    .difference(&confirm.equal)
                    .copied()
                    .map(WaitingOn::SchemaAgreement);
                let missing_rows =
                    (confirm.logged == Logged::InProgress).then_some(WaitingOn::MissingRows);
                barrier.into_iter().chain(behind).chain(missing_rows).collect()
            }
            Phase::Early(early) => vec![match early.phase {
                EarlyPhase::Barrier => WaitingOn::ReadBarrier,
                EarlyPhase::Reconcile => {
                    WaitingOn::Answer { host: early.member, verb: "MigrationRequest" }
                }
                EarlyPhase::MissingRows => WaitingOn::MissingRows,
            }],
        }
    }
}

impl Round {
    /// Asks each of these hosts that was not asked in this attempt.
    fn ask(&mut self, hosts: &BTreeSet<HostId>, action: fn(HostId) -> Action) -> Actions {
        let fresh: Vec<_> = hosts.difference(&self.requested).copied().collect();
        self.requested.extend(&fresh);
        fresh.into_iter().map(action).collect()
    }

    fn missing(&self, hosts: &BTreeSet<HostId>) -> BTreeSet<HostId> {
        hosts.difference(&self.answered).copied().collect()
    }

    fn is_complete(&self, hosts: &BTreeSet<HostId>) -> bool {
        hosts.is_subset(&self.answered)
    }
}

impl Confirm {
    fn of(members: BTreeSet<HostId>) -> Self {
        Self { members, barrier_passed: false, equal: BTreeSet::new(), logged: Logged::No }
    }

    fn requests(&self) -> Actions {
        let compare = self.members.iter().copied().map(Action::Compare);
        std::iter::once(Action::Barrier).chain(compare).collect()
    }
}

/// Returns the state after the event, and the actions in order.
pub fn step(state: &Upgrade, view: &View<'_>, event: Event) -> (Upgrade, Actions) {
    let mut next = state.clone();
    let mut actions = Vec::new();
    next.handle(view, event, &mut actions);
    (next, actions)
}

impl Upgrade {
    fn handle(&mut self, view: &View<'_>, event: Event, actions: &mut Actions) {
        match event {
            Event::Begin => self.begin(view, actions),
            Event::Changed => {}
            Event::StateReported(host, state) => self.state_reported(view, host, state),
            Event::Unresponsive(host, cause) => self.unresponsive(host, &cause, actions),
            Event::Joined => self.joined(actions),
            Event::Compared(host, comparison) => self.compared(host, comparison, actions),
            Event::VersionChanged(host) => self.version_changed(host, actions),
            Event::Barrier(outcome) => self.barrier(outcome, actions),
            Event::Reconciled(has_missing_rows) => self.reconciled(view, has_missing_rows, actions),
            Event::MissingRowsCommitted => self.missing_rows_committed(view, actions),
            Event::MissingRowsFailed(cause) => self.missing_rows_failed(cause, actions),
            Event::Entered(state) => self.entered(state, actions),
            Event::StateConflict(state) => {
                self.fail(
                    format!("recovery was requested: restart this node (stored state: {state})"),
                    actions,
                );
            }
            Event::Retry => self.retry(actions),
            Event::Fatal(cause) => self.fail(cause, actions),
        }
        self.advance(view, actions);
    }

    /// Starts at the step that follows from the persisted upgrade state.
    fn begin(&mut self, view: &View<'_>, actions: &mut Actions) {
        if !matches!(self.phase, Phase::Idle | Phase::Failed(..)) {
            return;
        }
        *self = Self::default();
        actions.push(Action::Abort);
        self.phase = match view.upgrade_state {
            UpgradeState::Recovery => Phase::Idle,
            UpgradeState::PreRaft => Phase::AskPeers(Round::default()),
            UpgradeState::Synchronize => join(actions),
            UpgradeState::PostRaft => Phase::Done,
        };
    }

    /// Returns the members that must reach the state `synchronize` before this node can continue.
    /// Excludes hosts that are still joining. They cannot finish joining until some member has
    /// completed the upgrade, so waiting for them could cause a deadlock.
    fn awaited(&self, view: &View<'_>) -> BTreeSet<HostId> {
        let mut members = view.others();
        members.retain(|host| !(self.joining.contains(host) && view.is_joining(*host)));
        members
    }

    fn state_reported(&mut self, view: &View<'_>, host: HostId, state: UpgradeState) {
        self.joining.remove(&host);
        if state != UpgradeState::PostRaft && view.is_joining(host) {
            self.joining.insert(host);
        }
        match state {
            UpgradeState::PostRaft => {
                self.upgraded.insert(host);
                self.synchronized.insert(host);
            }
            UpgradeState::Synchronize => {
                self.synchronized.insert(host);
                self.upgraded.remove(&host);
            }
            UpgradeState::PreRaft | UpgradeState::Recovery => {
                self.upgraded.remove(&host);
                self.synchronized.remove(&host);
            }
        }
        if let Phase::AskPeers(round) | Phase::AskMembers(round) = &mut self.phase
            && round.requested.contains(&host)
        {
            round.answered.insert(host);
        }
    }

    /// Handles a failed call to `host`. If the current step needs the answer, the attempt has
    /// failed, and is repeated after a back-off. Step 3 (pulling schemas) does not need the answer
    /// and continues. Its only purpose is to speed up the schema comparison in step 7.
    fn unresponsive(&mut self, host: HostId, cause: &str, actions: &mut Actions) {
        match &mut self.phase {
            Phase::Pull(round) => {
                round.answered.insert(host);
            }
            Phase::AskPeers(_) | Phase::AskMembers(_) | Phase::Confirm(_) => {
                self.attempt_failed(format!("{host}: {cause}"), actions);
            }
            Phase::Early(early) if early.member == host => {
                self.upgraded.remove(&host);
                self.attempt_failed(format!("{host}: {cause}"), actions);
            }
            _ => {}
        }
    }

    /// Ends the current attempt: the caller must drop its pending requests and cancel its back-off
    /// timer. Also clears the recorded error of the attempt. Normally the error is cleared when
    /// that timer fires, but a cancelled timer never fires.
    fn end_attempt(&mut self, actions: &mut Actions) {
        self.failure = None;
        actions.push(Action::Abort);
    }

    fn attempt_failed(&mut self, cause: String, actions: &mut Actions) {
        if self.failure.is_none() {
            self.failure = Some(cause);
            actions.push(Action::Backoff);
        }
    }

    fn joined(&mut self, actions: &mut Actions) {
        if self.phase == Phase::Join {
            self.phase = Phase::AwaitPeers;
            self.upgraded.clear(); // reported before we had a group to compare with
            self.synchronized.clear();
            actions.push(Action::ResetBackoff);
        }
    }

    fn compared(&mut self, host: HostId, comparison: Comparison, actions: &mut Actions) {
        if comparison == Comparison::Behind(UpgradeState::PostRaft) {
            // Record `host` as upgraded, so that `Phase::Early` can begin. That phase submits the
            // rows that `host` lacks to group 0, because an upgraded host no longer pulls them. A
            // failed attempt may have removed `host` from `upgraded`, and `host` will not report
            // its upgrade state a second time.
            self.upgraded.insert(host);
        }
        match (&mut self.phase, comparison) {
            (Phase::Pull(round), comparison) => {
                round.answered.insert(host);
                if matches!(comparison, Comparison::Equal(_)) {
                    round.equal.insert(host);
                }
            }
            (
                Phase::Confirm(confirm),
                Comparison::Equal(UpgradeState::Synchronize | UpgradeState::PostRaft),
            ) => {
                confirm.equal.insert(host);
            }
            (Phase::Confirm(_), _) if !self.upgraded.is_empty() => {
                // Another member has completed the upgrade, so clients can change the schema again.
                // From now on, there may never be a moment when all members have the same schema.
                // Continue with `Phase::Early`, which compares schemas with that member alone.
                self.phase = Phase::AwaitMembers;
                self.end_attempt(actions);
            }
            (Phase::Confirm(confirm), Comparison::Pulled) => {
                // Our schema has changed, so earlier comparisons no longer count.
                *confirm = Confirm::of(confirm.members.clone());
                let again = confirm.requests();
                self.end_attempt(actions);
                actions.extend(again);
            }
            (Phase::Confirm(_), Comparison::Behind(_) | Comparison::Equal(_)) => {
                self.attempt_failed(
                    format!("host {host} is not in state synchronize yet, or its schema differs"),
                    actions,
                );
            }
            _ => {}
        }
    }

    fn version_changed(&mut self, host: HostId, actions: &mut Actions) {
        if let Phase::Confirm(confirm) = &self.phase
            && self.failure.is_some()
            && confirm.members.contains(&host)
            && !confirm.equal.contains(&host)
        {
            actions.push(Action::Compare(host));
        }
    }

    fn barrier(&mut self, outcome: Result<(), String>, actions: &mut Actions) {
        match (&mut self.phase, outcome) {
            (Phase::Confirm(confirm), Ok(())) => confirm.barrier_passed = true,
            (Phase::Early(early), Ok(())) if early.phase == EarlyPhase::Barrier => {
                early.phase = EarlyPhase::Reconcile;
                actions.push(Action::Reconcile(early.member));
            }
            (Phase::Confirm(_) | Phase::Early(_), Err(cause)) => {
                self.attempt_failed(
                    format!("the read barrier of group 0 failed: {cause}"),
                    actions,
                );
            }
            _ => {}
        }
    }

    fn reconciled(&mut self, view: &View<'_>, has_missing_rows: bool, actions: &mut Actions) {
        if let Phase::Early(early) = &mut self.phase
            && early.phase == EarlyPhase::Reconcile
        {
            if has_missing_rows {
                early.phase = EarlyPhase::MissingRows;
                actions.push(Action::SubmitMissingRows);
            } else {
                self.finish_early(view, actions);
            }
        }
    }

    fn finish_early(&self, view: &View<'_>, actions: &mut Actions) {
        if matches!(self.phase, Phase::Early(_)) {
            actions.push(Action::Enter { from: view.upgrade_state, to: UpgradeState::PostRaft });
        }
    }

    /// Records that group 0 has committed the schema rows that this node submitted. Completes the
    /// upgrade if nothing else is pending. Does nothing if another part of the same attempt has
    /// failed: the next attempt checks everything again.
    fn missing_rows_committed(&mut self, view: &View<'_>, actions: &mut Actions) {
        if let Phase::Confirm(confirm) = &mut self.phase
            && confirm.logged == Logged::InProgress
            && self.failure.is_none()
        {
            confirm.logged = Logged::Yes;
        }
        let is_awaited =
            matches!(&self.phase, Phase::Early(early) if early.phase == EarlyPhase::MissingRows);
        if is_awaited && self.failure.is_none() {
            self.finish_early(view, actions);
        }
    }

    fn missing_rows_failed(&mut self, cause: String, actions: &mut Actions) {
        if let Phase::Confirm(confirm) = &mut self.phase {
            confirm.logged = Logged::No;
        }
        if matches!(self.phase, Phase::Early(_) | Phase::Confirm(_)) {
            self.attempt_failed(cause, actions);
        }
    }

    fn entered(&mut self, state: UpgradeState, actions: &mut Actions) {
        match state {
            UpgradeState::Synchronize if matches!(self.phase, Phase::AskMembers(_)) => {
                self.phase = Phase::AwaitMembers;
            }
            UpgradeState::PostRaft => {
                self.phase = Phase::Done;
                self.end_attempt(actions);
            }
            _ => {}
        }
    }

    /// Starts a new attempt after a failed one.
    fn retry(&mut self, actions: &mut Actions) {
        if self.failure.is_none() {
            return;
        }
        self.end_attempt(actions);
        match &mut self.phase {
            Phase::AskPeers(round) | Phase::AskMembers(round) => *round = Round::default(),
            // Confirms everything again, including the read barrier, since time has passed.
            Phase::Confirm(_) | Phase::Early(_) => self.phase = Phase::AwaitMembers,
            _ => {}
        }
    }

    fn fail(&mut self, cause: String, actions: &mut Actions) {
        if let Some(step) = self.step() {
            self.phase = Phase::Failed(step, cause);
            self.end_attempt(actions);
        }
    }

    /// Takes every step whose condition now holds.
    fn advance(&mut self, view: &View<'_>, actions: &mut Actions) {
        // After a failure, wait for the end of the back-off. `Phase::Confirm` is an exception: if
        // one of its concurrent requests fails, the others continue. Their late answers may
        // complete the attempt before the back-off ends.
        if self.failure.is_some() && !matches!(self.phase, Phase::Confirm(_)) {
            return;
        }
        self.start_early_finish(view, actions);
        let awaited = self.awaited(view);
        match &mut self.phase {
            Phase::AskPeers(round) => {
                actions.extend(round.ask(view.peers, Action::Ask));
                if round.is_complete(view.peers) && view.unlisted_hosts().is_empty() {
                    self.phase = join(actions);
                }
            }
            Phase::AwaitPeers if view.upgrade_state == UpgradeState::Synchronize => {
                self.phase = Phase::AwaitMembers;
                self.advance(view, actions);
            }
            Phase::AwaitPeers if view.peers_outside_group0().is_empty() && !view.is_joint() => {
                self.phase = Phase::Pull(Round::default());
                self.advance(view, actions);
            }
            Phase::Pull(round) => {
                actions.extend(round.ask(&view.others(), Action::Compare));
                if round.is_complete(&view.others()) {
                    actions.extend([Action::Abort, Action::ResetBackoff]);
                    // Each answer to a schema comparison includes the member's upgrade state if the
                    // schemas are equal. So if all schemas were equal in this attempt, step 4
                    // (asking each member for its upgrade state) is already complete.
                    let round = if view.others().is_subset(&round.equal) {
                        std::mem::take(round)
                    } else {
                        Round::default()
                    };
                    self.phase = Phase::AskMembers(round);
                    self.advance(view, actions);
                }
            }
            Phase::AskMembers(round) => {
                actions.extend(round.ask(&view.others(), Action::Ask));
                if round.is_complete(&view.others())
                    && view.peers_outside_group0().is_empty()
                    && view.upgrade_state == UpgradeState::PreRaft
                {
                    actions.push(Action::Enter {
                        from: UpgradeState::PreRaft,
                        to: UpgradeState::Synchronize,
                    });
                }
            }
            Phase::AwaitMembers if awaited.is_subset(&self.synchronized) => {
                self.confirm(view, actions);
            }
            Phase::Confirm(confirm) if confirm.members != awaited => {
                // The set of members to wait for has changed: step 6 starts again.
                self.end_attempt(actions);
                self.phase = Phase::AwaitMembers;
                self.advance(view, actions);
            }
            Phase::Confirm(confirm)
                if confirm.barrier_passed && confirm.members.is_subset(&confirm.equal) =>
            {
                if confirm.logged == Logged::Yes || awaited == view.others() {
                    actions.push(Action::Enter {
                        from: UpgradeState::Synchronize,
                        to: UpgradeState::PostRaft,
                    });
                } else if confirm.logged == Logged::No && self.failure.is_none() {
                    confirm.logged = Logged::InProgress;
                    actions.push(Action::SubmitSchema);
                }
            }
            _ => {}
        }
    }

    fn confirm(&mut self, view: &View<'_>, actions: &mut Actions) {
        let members = self.awaited(view);
        let confirm = Confirm::of(members);
        actions.push(Action::ResetBackoff);
        actions.extend(confirm.requests());
        self.phase = Phase::Confirm(confirm);
    }

    /// Switches to `Phase::Early` once a member of the same group has completed the upgrade. In
    /// that phase, this node completes its upgrade with the help of that member alone.
    fn start_early_finish(&mut self, view: &View<'_>, actions: &mut Actions) {
        // Do not interrupt `Phase::Confirm`, because it would finish sooner than a newly started
        // `Phase::Early`. If `Phase::Confirm` fails, `Phase::Early` begins after it.
        let waiting = matches!(
            self.phase,
            Phase::AwaitPeers | Phase::Pull(_) | Phase::AskMembers(_) | Phase::AwaitMembers
        );
        let Some(member) =
            self.upgraded.intersection(&view.others()).next().copied().filter(|_| waiting)
        else {
            return;
        };
        self.end_attempt(actions);
        self.phase = Phase::Early(Early { member, phase: EarlyPhase::Barrier });
        if view.upgrade_state == UpgradeState::PreRaft {
            actions
                .push(Action::Enter { from: UpgradeState::PreRaft, to: UpgradeState::Synchronize });
        }
        actions.push(Action::Barrier);
    }
}

fn join(actions: &mut Actions) -> Phase {
    actions.extend([Action::Abort, Action::ResetBackoff, Action::Join]);
    Phase::Join
}
