//! Decides whether the local journal or the record is valid, and keeps both up to date.
//!
//! The local file gets every change. The servers get it before each action, when a node stops, returns or fails, and
//! at the end. They refuse it if another run has written since this one has read them.

use super::{
    file::Mark,
    record::{Entry, FORMAT, Kind, Record, Recorded},
    trust::Trusted,
};
use crate::{
    error::Error,
    servers::progress::Events,
    stored::{journal::Failure, open_run::OpenRun},
    unique,
};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

const OVERTAKEN: &str = "Another run has acted on this cluster since this one has read its state \
                         file. Ask that person, and see `health --ssh`, before you run any command \
                         again.";

/// The places of a journal.
pub(crate) trait Storage {
    fn now(&self) -> Timestamp;

    /// Names the user, the computer and the process.
    fn author(&self) -> String;

    /// Replaces the local file.
    async fn save(&mut self, journal: Value) -> Result<(), String>;

    /// Whether no other run can have the lock now.
    async fn has_lock(&mut self) -> bool;

    /// Replaces the copies on a few servers, or on all. A server refuses if another writer has gone above `base`.
    async fn send(&mut self, record: &mut Record, base: u64, to_all: bool) -> Sent;
}

pub(crate) enum Sent {
    /// At least one server has it, and none has refused.
    Kept,
    Overtaken,
    /// No server has it. There is no reason if the run has no ssh.
    Nowhere(Option<String>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Untried,
    Kept,
    /// The servers have an earlier state of this process, and take no newer one for now.
    Outdated,
    /// The run goes on with its local file alone.
    Local,
    Overtaken,
}

/// The journal that was written last.
#[derive(Clone)]
struct Written {
    kind: Kind,
    journal: Value,
    open_runs: Vec<OpenRun>,
}

pub(crate) struct JournalStore<S> {
    pub storage: S,
    /// Only the local file gets these.
    pub trusted: Trusted,
    record: Record,
    /// The highest counter that the servers had at the start.
    base: u64,
    mark: Mark,
    written: Option<Written>,
    /// Whether the servers lack it.
    is_due: bool,
    state: State,
    events: Events,
}

fn new_mark() -> Mark {
    Mark { run: unique::id(), counter: 0 }
}

/// Whether both have the same runs with the same halts.
fn are_alike(runs: &[OpenRun], others: &[OpenRun]) -> bool {
    runs.len() == others.len()
        && runs
            .iter()
            .zip(others)
            .all(|(run, other)| run.what == other.what && run.halt == other.halt)
}

impl<S: Storage> JournalStore<S> {
    /// `local` is the content of the local file, or null.
    pub fn new(storage: S, record: Record, local: &Value, events: Events) -> Self {
        let base = record.counter;
        let mark = Mark::of(local).unwrap_or_else(new_mark);
        let record = Record {
            format: FORMAT,
            counter: base.max(mark.counter),
            writer: unique::id(),
            ..record
        };

        Self {
            storage,
            trusted: Trusted::of(local),
            record,
            base,
            mark,
            written: None,
            is_due: false,
            state: State::Untried,
            events,
        }
    }

    /// Returns the journal of the record, if that takes the place of the local one.
    pub fn newer<J: Recorded>(&mut self, local: Option<&J>) -> Result<Option<J>, Error> {
        let Some(Entry { mark, open, journal }) = self.record.runs.get(&J::KIND) else {
            return Ok(None);
        };

        // Every run with ssh takes an open record over. So a recorded run that the record lacks has ended.
        let was_recorded = (1..mark.counter).contains(&self.mark.counter);
        let is_newer = match local.map(|journal| !journal.open_runs().is_empty()) {
            None => true,
            Some(_) if mark.run == self.mark.run => mark.counter > self.mark.counter,
            Some(true) if !was_recorded && !open.is_empty() => {
                return Err(Error::mistake(
                    "this journal has an unfinished run, and the servers have the state file of \
                     another; first end that one, with an unused name for --journal. `health \
                     --ssh` shows it",
                ));
            }
            Some(true) => was_recorded,
            Some(false) => !open.is_empty(),
        };
        if !is_newer {
            return Ok(None);
        }

        for run in open {
            self.events.say(format!(
                "The servers have the state file of {}, which is unfinished. Its last writer was \
                 {}.",
                run.what, run.by
            ));
        }

        self.mark = *mark;
        J::deserialize(journal).map(Some).map_err(|why| {
            Error::mistake(format!(
                "the state file on the servers has a journal that this release cannot read \
                 ({why}); use the release that has begun the run"
            ))
        })
    }

    /// Whether the servers know of a run that came after that of this journal.
    pub fn has_later(&self, kind: Kind) -> bool {
        let Some(Entry { mark, .. }) = self.record.runs.get(&kind) else { return false };
        mark.run != self.mark.run && mark.counter > self.mark.counter
    }

    /// Notes that the next journal continues no earlier one.
    pub fn begin_anew(&mut self) {
        self.mark = new_mark();
    }

    /// Returns the open runs of this journal, as the servers know them.
    fn recorded(&self, kind: Kind) -> &[OpenRun] {
        match self.record.runs.get(&kind) {
            Some(entry) if entry.mark.run == self.mark.run => &entry.open,
            _ => &[],
        }
    }

    /// Writes the local file. The servers get the journal at once if a run has begun, halted or
    /// ended, or holds other nodes. Otherwise they get it before the next action.
    pub async fn write<J: Recorded>(&mut self, journal: &J) -> Result<(), Failure> {
        let next =
            Written { kind: J::KIND, journal: json!(journal), open_runs: journal.open_runs() };
        if self.written.as_ref().is_some_and(|last| last.journal == next.journal) {
            return Ok(());
        }

        let recorded = self.recorded(J::KIND);
        let is_urgent = !are_alike(&next.open_runs, recorded)
            || next.open_runs.iter().zip(recorded).any(|(run, before)| run.held != before.held);
        self.is_due = is_urgent || !next.open_runs.is_empty();

        self.written = Some(next);
        if let Err(why) = self.save().await {
            self.written = None;
            return Err(Failure::Refused(why));
        }

        if is_urgent {
            self.flush().await;
        }
        Ok(())
    }

    async fn save(&mut self) -> Result<(), String> {
        let Some(written) = &self.written else { return Ok(()) };

        let mut journal = written.journal.clone();
        journal["record"] = json!(self.mark);
        self.trusted.store_in(&mut journal);
        self.storage.save(journal).await
    }

    /// Sends the journal to the servers, if they lack it.
    async fn flush(&mut self) {
        if !self.is_due || matches!(self.state, State::Local | State::Overtaken) {
            return;
        }
        let Some(Written { kind, journal, mut open_runs }) = self.written.clone() else { return };
        if !self.storage.has_lock().await {
            return;
        }

        // Every server learns of a new writer, of a halt and of the end, so that these outlive any loss.
        let to_all = self.state != State::Kept || !are_alike(&open_runs, self.recorded(kind));

        for run in &mut open_runs {
            run.by = self.storage.author();
            run.at = Some(self.storage.now());
        }
        let mut next = Record { counter: self.record.counter + 1, ..self.record.clone() };
        let mark = Mark { counter: next.counter, ..self.mark };
        next.runs.insert(kind, Entry { mark, open: open_runs, journal });

        self.state = match (self.storage.send(&mut next, self.base, to_all).await, self.state) {
            (Sent::Kept, _) => {
                self.record = next;
                self.mark = mark;
                self.is_due = false;

                // If this fails, the next run takes the same journal from the record.
                drop(self.save().await);
                State::Kept
            }
            (Sent::Overtaken, _) => State::Overtaken,
            (Sent::Nowhere(None), _) => State::Local,
            (Sent::Nowhere(Some(why)), State::Untried) => {
                self.events.say(format!(
                    "Not covered: no server keeps the state file of this run ({why}). Only this \
                     journal continues or undoes it."
                ));
                State::Local
            }
            (Sent::Nowhere(Some(why)), State::Kept) => {
                self.events.say(format!(
                    "waiting: no server stores the state file of this run ({why}). Nothing is \
                     changed until one does."
                ));
                State::Outdated
            }
            (Sent::Nowhere(_), state) => state,
        };
    }

    /// Fails unless this run has the lock, and the servers have its journal. Call it right before each action.
    pub async fn confirm(&mut self) -> Result<(), Failure> {
        self.flush().await;
        if self.is_due && self.state != State::Local {
            return Err(Failure::Running);
        }

        self.confirm_lock().await
    }

    /// The same for an action that no later run needs to know of.
    pub async fn confirm_lock(&mut self) -> Result<(), Failure> {
        let is_unsure = matches!(self.state, State::Outdated | State::Overtaken);
        if !is_unsure && self.storage.has_lock().await { Ok(()) } else { Err(Failure::Running) }
    }

    /// Fails if another run has acted. Call it before each observation, with whether the lock was taken anew.
    pub async fn verify(&mut self, was_unlocked: bool) -> Result<(), String> {
        if was_unlocked && self.state == State::Kept {
            self.is_due = true;
            self.state = State::Outdated;
        }
        if self.state == State::Outdated {
            self.flush().await;
        }

        if self.state == State::Overtaken { Err(OVERTAKEN.into()) } else { Ok(()) }
    }

    /// Records the last state of a process that has acted, and why it has stopped.
    pub async fn close(&mut self, reason: Option<String>) {
        if let Some(run) = self.written.as_mut().and_then(|written| written.open_runs.first_mut())
            && run.halt.is_none()
            && reason.is_some()
        {
            run.halt = reason;
            self.is_due = true;
        }

        if self.state != State::Untried {
            self.flush().await;
        }
    }
}
