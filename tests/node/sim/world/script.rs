//! Scenarios: scripts of events in a simulated cluster without random faults.

use super::World;
use crate::{
    injector::Injection,
    kubernetes::api::ManualChange,
    process::{Ask, Parcel, Pid},
    queue::Event,
};
use group0_core::{cql::parse::parse, io::ClientRequest};
use std::{collections::BTreeSet, time::Duration};

/// The timeout of a request whose answer is ignored.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A step of a scenario. It happens once, a certain time after another event.
#[derive(Clone, Debug)]
pub struct Step {
    /// The event that the step follows.
    pub after: After,
    /// The time between that event and the step.
    pub delay: Duration,
    pub action: StepAction,
}

/// An event that steps can follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum After {
    /// The start of the world.
    Start,
    /// Operators have evicted this number of pods.
    Taken(usize),
    /// This event has been counted this number of times.
    Count(&'static str, u64),
}

/// The event of one step.
#[derive(Clone, Debug)]
pub enum StepAction {
    /// A fault occurs.
    Fault(Injection),
    /// A person changes something in Kubernetes.
    Person(ManualChange),
    /// A person sends a CQL statement to a node.
    Cql(Pid, &'static str),
    /// For this time, a node reports a newer release, whose states the operator does not know.
    Newer(Pid, Duration),
}

/// The steps of a scenario, and its progress.
#[derive(Debug, Default)]
pub struct Script {
    steps: Vec<Step>,
    /// The steps that are already scheduled.
    due: BTreeSet<usize>,
    done: usize,
}

impl Script {
    pub const fn new(steps: Vec<Step>) -> Self {
        Self { steps, due: BTreeSet::new(), done: 0 }
    }

    /// Whether this run has a scenario. If it has one, no random faults occur.
    pub const fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Whether all steps have happened.
    pub fn is_over(&self) -> Result<(), String> {
        let left = self.steps.len() - self.done;
        if left == 0 { Ok(()) } else { Err(format!("{left} steps of the script are to come")) }
    }
}

impl World {
    /// Schedules the steps whose event has occurred.
    pub(super) fn schedule_steps(&mut self) {
        for (number, step) in self.script.steps.iter().enumerate() {
            let has_come = match step.after {
                After::Start => true,
                After::Taken(count) => self.evictions.len() >= count,
                After::Count(event, count) => self.events.of(event) >= count,
            };
            if has_come && self.script.due.insert(number) {
                self.queue.put(self.now + step.delay, Event::ScriptStep(number));
            }
        }
    }

    pub(super) fn perform_step(&mut self, number: usize) {
        self.script.done += 1;
        match self.script.steps[number].action.clone() {
            StepAction::Fault(action) => self.inject(action),
            StepAction::Person(change) => {
                self.log.line(self.now, format_args!("a person: {change:?}"));
                self.with(self.kubernetes, |process, moment, out| {
                    if let Some(kubernetes) = process.kubernetes() {
                        kubernetes.person(moment, change, out);
                    }
                });
            }
            StepAction::Newer(pid, long) => {
                let until = self.now + long;
                if let Some(node) = self.slots[pid].process.node() {
                    node.newer_until = until;
                }
            }
            StepAction::Cql(node, text) => {
                let statement = parse(text).expect("it is CQL");
                let ask =
                    Ask::Client(ClientRequest { statement, text: text.into(), keyspace: None });
                // Kubernetes sends the request for the person. It uses token 0 for nothing else,
                // and ignores the answer.
                self.post(
                    self.kubernetes,
                    Parcel::Ask { token: 0, to: self.addresses[node], ask, within: TIMEOUT },
                );
            }
        }
    }
}
