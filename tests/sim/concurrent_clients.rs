//! Simulates clients that change the same few tables through group 0. Each client sends every
//! request to a random node, and reads the tables between its changes.
//!
//! Each reply is checked against the order of the changes in the Raft log, and against the replies
//! to the other clients. A client cannot check its replies alone, because it does not know what the
//! other clients have changed.

use crate::{
    clients::{outcome, unanswered},
    process::{Answer, Arrival, Ask, Moment, Note, Outbox, Pid, Process},
    setup::Setup,
};
use group0_core::{
    cql,
    io::{AdminReply, AdminRequest, CallError, ClientReply, ClientRequest},
    random::Random,
    upgrade::UpgradeState,
};
use group0_testkit::{
    dice::Dice,
    history::{self, Operation, OperationKind, Reply, Statement},
};
use std::{ops::Range, time::Duration};

/// The timeout of a change. As in drivers, it is longer than a node needs for a change.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);
/// The timeout of a status request.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// The time between two checks whether a node has completed the upgrade.
const WAIT: Range<Duration> = Duration::from_secs(1)..Duration::from_secs(3);
/// The number of names that are reserved for each client.
const NUMBERS: u64 = 1_000;

pub struct ConcurrentClient {
    number: u64,
    name: String,
    node: Pid,
    nodes: usize,
    dice: Dice,
    random: Random,
    left: u32,
    /// The number of changes so far.
    made: u64,
    doing: Doing,
    token: u64,
}

#[derive(Clone, Debug)]
enum Doing {
    Thinking(Duration),
    /// Asks whether the node has completed the upgrade.
    Asking,
    Changing(Statement, Duration),
    Reading(Duration),
}

impl ConcurrentClient {
    /// The client with this number.
    pub fn new(number: u64, setup: &Setup) -> Self {
        let mut dice = Dice::of(setup.seed, 6_000 + number);
        Self {
            number,
            name: format!("r{}", number + 1),
            node: 0,
            nodes: setup.nodes,
            random: Random::seeded(dice.next()),
            dice,
            left: setup.changes.div_ceil(2),
            made: 0,
            doing: Doing::Thinking(Duration::MAX),
            token: 0,
        }
    }

    fn think(&mut self, moment: Moment<'_>) {
        let longest = Duration::from_millis(if moment.faults_occur { 2_000 } else { 100 });
        self.doing =
            Doing::Thinking(moment.now + Duration::from_millis(1) + self.dice.short_time(longest));
    }

    /// Waits before it checks again whether a node has completed the upgrade.
    fn wait(&mut self, moment: Moment<'_>) {
        self.doing = Doing::Thinking(moment.now + self.dice.time(WAIT));
    }

    fn go_on(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        if self.left == 0 {
            self.doing = Doing::Thinking(Duration::MAX);
        } else {
            self.node = self.dice.index(self.nodes);
            self.doing = Doing::Asking;
            self.ask(moment, Ask::Admin(AdminRequest::GetStatus), STATUS_TIMEOUT, out);
        }
    }

    fn ask(&mut self, moment: Moment<'_>, ask: Ask, within: Duration, out: &mut Outbox) {
        self.token += 1;
        out.ask(self.token, moment.addresses[self.node], ask, within);
    }

    fn act(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let mut text = history::query();
        self.doing = Doing::Reading(moment.now);
        if self.dice.chance(700_000) {
            let fresh = self.number * NUMBERS + self.made;
            let statement = if self.made == 0 {
                Statement::first()
            } else {
                Statement::random(&mut self.random, fresh)
            };
            self.made += 1;
            text = statement.text(&self.tag());
            self.doing = Doing::Changing(statement, moment.now);
        }
        match cql::parse::parse(&text) {
            Ok(statement) => {
                let request = ClientRequest { statement, text, keyspace: None };
                self.ask(moment, Ask::Client(request), REQUEST_TIMEOUT, out);
            }
            Err(error) => out.notes.push(Note::Violation("syntax", format!("{text}: {error}"))),
        }
    }

    /// The tag of the last request. It stays the same until the outcome of that request is known.
    fn tag(&self) -> String {
        format!("{} {}", self.name, self.left)
    }

    fn record(
        &mut self,
        moment: Moment<'_>,
        requested_at: Duration,
        kind: OperationKind,
        text: &str,
        out: &mut Outbox,
    ) {
        out.line(format!("{} at n{}: {kind:?} → {text}", self.name, self.node + 1));
        let operation = Operation {
            tag: self.tag(),
            node: self.node,
            requested_at,
            answered_at: moment.now,
            kind,
            was_final: false,
        };
        out.notes.push(Note::Operation(Box::new(operation)));
        self.left -= 1;
        self.think(moment);
    }

    fn answered(&mut self, moment: Moment<'_>, answer: Answer, out: &mut Outbox) {
        match (self.doing.clone(), answer) {
            (Doing::Asking, Answer::Admin(AdminReply::Status(status)))
                if status.upgrade_state == UpgradeState::PostRaft =>
            {
                self.act(moment, out);
            }
            (Doing::Changing(statement, since), Answer::Client(reply)) => {
                let (reply, text) = outcome(&reply, out);
                self.record(moment, since, OperationKind::Change(statement, reply), &text, out);
            }
            (Doing::Reading(since), Answer::Client(ClientReply::Rows(set))) => {
                self.record(moment, since, OperationKind::Columns(history::columns(&set)), "", out);
            }
            (Doing::Asking, _) => self.wait(moment),
            _ => self.think(moment),
        }
    }

    fn failed(&mut self, moment: Moment<'_>, error: &CallError, out: &mut Outbox) {
        match (self.doing.clone(), unanswered(error)) {
            (Doing::Changing(statement, since), Reply::Unknown) => {
                self.record(
                    moment,
                    since,
                    OperationKind::Change(statement, Reply::Unknown),
                    &error.to_string(),
                    out,
                );
            }
            _ => self.think(moment),
        }
    }
}

impl Process for ConcurrentClient {
    fn name(&self) -> &str {
        &self.name
    }

    fn start(&mut self, moment: Moment<'_>, _: &mut Outbox) {
        self.think(moment);
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Wake => self.go_on(moment, out),
                Arrival::Answered { token, answer, .. } if token == self.token => {
                    self.answered(moment, answer, out);
                }
                Arrival::Failed(token, error) if token == self.token => {
                    self.failed(moment, &error, out);
                }
                _ => {}
            }
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        match self.doing {
            Doing::Thinking(at) if at < Duration::MAX => Some(at),
            _ => None,
        }
    }

    fn is_done(&self) -> Result<(), String> {
        if self.left == 0 {
            Ok(())
        } else {
            Err(format!("{} has {} things to do: {:?}", self.name, self.left, self.doing))
        }
    }
}
