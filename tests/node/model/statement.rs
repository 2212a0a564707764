//! Models a schema change through group 0, using the core's real state machine. The command that
//! carries the change may be lost on its way to the log, or may be appended twice.

use crate::model::{
    driver::Driver,
    world::{LOGGED_DDL, NodeIndex, Rule, Setup, Statement, World},
};
use group0_core::{
    group0::operation::{Action, Event, Operation, step},
    upgrade::UpgradeState,
};

/// An event of the schema change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Transition {
    /// The change is validated against the schema of this node, and reads its last state id.
    Guard(NodeIndex),
    /// The read barrier has passed.
    Barrier(NodeIndex),
    /// The command is submitted and reaches the log.
    Submit(NodeIndex),
    /// The command is submitted and gets lost.
    SubmitInVain(NodeIndex),
    /// There is no answer, so the command is submitted again.
    Again(NodeIndex),
}

/// The possible next steps of the change on this node.
pub fn possible(setup: &Setup, world: &World, at: NodeIndex) -> Vec<Transition> {
    let node = world.node(at);
    let is_current = node.applied == world.log.len();
    match &world.process(at).statement {
        None => {
            let is_asked = setup.logged_ddl
                && node.upgrade_state == UpgradeState::PostRaft
                && world.logged_rows() & LOGGED_DDL == 0;
            is_asked.then_some(Transition::Guard(at)).into_iter().collect()
        }
        Some(statement) if statement.operation.awaits_barrier() => {
            is_current.then_some(Transition::Barrier(at)).into_iter().collect()
        }
        Some(statement) if statement.operation.is_queued() => vec![Transition::Guard(at)],
        Some(statement) if !statement.is_submitted => {
            let in_vain = (world.timeouts > 0).then_some(Transition::SubmitInVain(at));
            in_vain.into_iter().chain([Transition::Submit(at)]).collect()
        }
        Some(statement) => {
            let copies = world.log.iter().filter(|entry| **entry == statement.entry(at)).count();
            let may = copies == 0 || copies == 1 && world.timeouts > 0;
            may.then_some(Transition::Again(at)).into_iter().collect()
        }
    }
}

/// Carries out an event of the schema change.
pub fn perform(driver: &mut Driver<'_>, transition: Transition) {
    match transition {
        Transition::Guard(at) => guard(driver, at),
        Transition::Barrier(at) => drop(event(driver, at, Event::BarrierPassed)),
        Transition::Submit(at) => submit(driver, at, Event::Prepared),
        Transition::SubmitInVain(at) => {
            driver.world.timeouts -= 1;
            event(driver, at, Event::Prepared);
        }
        Transition::Again(at) => {
            let entry =
                driver.world.process(at).statement.as_ref().map(|statement| statement.entry(at));
            let is_there = entry.is_some_and(|entry| driver.world.log.contains(&entry));
            driver.world.timeouts -= u8::from(is_there);
            submit(driver, at, Event::Unconfirmed);
        }
    }
}

/// Starts an attempt at a schema change by reading the current state id of the schema. The Raft
/// command that carries the change takes effect only if this id is still current when the command
/// is applied.
///
/// As an exception, no command is sent if this node has already applied the same change from
/// another node. The client's statement only waits for a read barrier in that case.
fn guard(driver: &mut Driver<'_>, at: NodeIndex) {
    let applied = driver.world.node(at).applied;
    let based_on = driver.world.last_state(applied);
    let is_done = (0..applied).any(|index| driver.world.rows(index) & LOGGED_DDL != 0);
    let process = driver.world.process_mut(at);
    let operation = process.statement.take().map_or_else(Operation::new, |former| former.operation);
    process.statement = Some(Statement { operation, based_on, is_submitted: false });
    event(driver, at, Event::Turn);
    if is_done && event(driver, at, Event::Answered) == Some(Action::Answer) {
        driver.world.process_mut(at).statement = None;
    }
}

fn submit(driver: &mut Driver<'_>, at: NodeIndex, why: Event) {
    if event(driver, at, why) == Some(Action::Submit)
        && let Some(statement) = &driver.world.process(at).statement
    {
        let entry = statement.entry(at);
        driver.world.log.push(entry);
    }
}

/// Handles a command that this node has just applied. If the node submitted the command itself, and
/// has not crashed in the meantime, it learns whether the command had an effect.
pub fn applied(driver: &mut Driver<'_>, at: NodeIndex, index: usize) {
    let entry = driver.world.log[index];
    let is_ours = driver
        .world
        .process(at)
        .statement
        .as_ref()
        .is_some_and(|ours| ours.is_submitted && ours.entry(at) == entry);
    if !is_ours {
        return;
    }
    let is_known = (0..=index)
        .any(|before| driver.world.log[before] == entry && driver.world.rows(before) != 0);
    let took_effect = is_known || !driver.setup.enforces(Rule::ConflictIsNoticed);
    let event = if took_effect { Event::Applied } else { Event::Superseded };
    if self::event(driver, at, event) == Some(Action::Succeed) {
        driver.world.acknowledged |= LOGGED_DDL;
        driver.world.process_mut(at).statement = None;
    }
}

fn event(driver: &mut Driver<'_>, at: NodeIndex, event: Event) -> Option<Action> {
    let statement = driver.world.process_mut(at).statement.as_mut()?;
    let (operation, action) = step(&statement.operation, event);
    statement.operation = operation;
    statement.is_submitted |= action == Some(Action::Submit);
    action
}
