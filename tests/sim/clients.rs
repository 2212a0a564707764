//! Simulates clients that change the schema. Each client has its own keyspace, makes one change
//! after another, and remembers the replies. Every reply, and the final schema, must be consistent
//! with the client's earlier replies (see [`PossibleSchemas`]).
//!
//! Each client always uses the same node, because changes made on different nodes have no order
//! before the upgrade. The exception is one roaming client. It sends its requests to any node that
//! has completed the upgrade, and waits while there is no such node.

use crate::{
    possible_schemas::{Change, PossibleSchemas},
    process::{Answer, Arrival, Ask, Moment, Note, Outbox, Pid, Process},
    setup::{Fault, Setup},
};
use group0_core::{
    cql,
    io::{AdminReply, AdminRequest, CallError, ClientReply, ClientRequest},
    schema::{Schema, SchemaTable},
    upgrade::UpgradeState,
};
use group0_testkit::{
    dice::Dice,
    history::{self, Operation, OperationKind, Reply},
};
use std::{collections::BTreeMap, time::Duration};

/// The invariant that is violated if the schema contradicts the replies to a client.
pub const CHANGES_KEPT: &str = "S5 acknowledged changes are kept";
/// The timeout of a change. As in drivers, it is longer than a node needs for a change.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(12);
/// The timeout of a status request.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of tables of each client.
const TABLES: u64 = 3;
/// The maximum number of changes whose outcome a client does not know. Each such change doubles the
/// number of states in which the schema can be.
const UNKNOWN_MAX: usize = 5;

/// The nodes to which a client sends its requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Plan {
    /// Always the same node.
    AtHome,
    /// Any node that has completed the upgrade.
    Roaming,
}

pub struct Client {
    name: String,
    keyspace: String,
    plan: Plan,
    node: Pid,
    nodes: usize,
    dice: Dice,
    left: u32,
    possible: PossibleSchemas,
    doing: Doing,
    token: u64,
    columns: u32,
    /// Whether the client's node is decommissioned in this run. Then the client need not make all
    /// its changes.
    is_left_alone: bool,
}

#[derive(Clone, Debug)]
enum Doing {
    Thinking(Duration),
    Asking,
    Changing(Change, Duration),
}

impl Client {
    /// The client with this number. The node with the same number is its home.
    pub fn new(number: usize, plan: Plan, setup: &Setup) -> Self {
        Self {
            name: format!("c{}", number + 1),
            keyspace: format!("c{}", number + 1),
            plan,
            node: number % setup.nodes,
            nodes: setup.nodes,
            dice: Dice::of(setup.seed, 2_000 + number as u64),
            left: setup.changes,
            possible: PossibleSchemas::new(setup.has(Fault::Marker) || setup.has(Fault::Disaster)),
            doing: Doing::Thinking(Duration::MAX),
            token: 0,
            columns: 0,
            is_left_alone: plan == Plan::AtHome && setup.leaver() == Some(number % setup.nodes),
        }
    }

    fn think(&mut self, moment: Moment<'_>) {
        let longest = Duration::from_millis(if moment.faults_occur { 4_000 } else { 400 });
        self.doing =
            Doing::Thinking(moment.now + Duration::from_millis(10) + self.dice.short_time(longest));
    }

    fn go_on(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        if self.left == 0 {
            self.doing = Doing::Thinking(Duration::MAX);
        } else if self.possible.unknown(moment.now) >= UNKNOWN_MAX {
            self.doing = Doing::Thinking(moment.now + Duration::from_secs(1));
        } else if self.plan == Plan::Roaming {
            self.node = self.dice.index(self.nodes);
            self.doing = Doing::Asking;
            self.ask(moment, Ask::Admin(AdminRequest::GetStatus), STATUS_TIMEOUT, out);
        } else {
            self.change(moment, out);
        }
    }

    fn ask(&mut self, moment: Moment<'_>, ask: Ask, within: Duration, out: &mut Outbox) {
        self.token += 1;
        out.ask(self.token, moment.addresses[self.node], ask, within);
    }

    fn change(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let change = self.choose();
        let text = history::tagged(&change.text(&self.keyspace), &self.tag());
        match cql::parse::parse(&text) {
            Ok(statement) => {
                let request = ClientRequest { statement, text, keyspace: None };
                self.doing = Doing::Changing(change, moment.now);
                self.ask(moment, Ask::Client(request), REQUEST_TIMEOUT, out);
            }
            Err(error) => out.notes.push(Note::Violation("syntax", format!("{text}: {error}"))),
        }
    }

    /// The tag that identifies the last chosen change in the history.
    fn tag(&self) -> String {
        format!("{} {}", self.name, self.columns)
    }

    /// Chooses the next change. It usually makes sense, as far as the client knows the schema.
    fn choose(&mut self) -> Change {
        self.columns += 1;
        let (column, table) =
            (self.columns, u8::try_from(self.dice.within(0..TABLES)).unwrap_or_default());
        let careful = self.dice.chance(300_000);
        let Some(tables) = self.possible.one() else { return Change::Keyspace };
        match (tables.get(&table), self.dice.within(0..10)) {
            (_, 0) | (Some(_), 4 | 5) => Change::Drop { table, careful },
            (None, _) | (Some(_), 1) => Change::Create { table, column, careful },
            (Some(columns), 2 | 3) if columns.len() > 1 => {
                let columns: Vec<u32> = columns.iter().copied().collect();
                Change::Remove { table, column: self.dice.pick(&columns) }
            }
            (Some(_), _) => Change::Add { table, column },
        }
    }

    fn changed(
        &mut self,
        moment: Moment<'_>,
        change: Change,
        since: Duration,
        outcome: Outcome,
        out: &mut Outbox,
    ) {
        let (reply, text) = outcome;
        out.line(format!(
            "{} at n{}: {} → {text}",
            self.name,
            self.node + 1,
            change.text(&self.keyspace)
        ));
        let (requested_at, answered_at, kind) = (since, moment.now, OperationKind::Other(reply));
        let operation = Operation {
            tag: self.tag(),
            node: self.node,
            requested_at,
            answered_at,
            kind,
            was_final: false,
        };
        out.notes.push(Note::Operation(Box::new(operation)));
        match reply {
            Reply::NotDone => {}
            Reply::Unknown => out.event("schema change with unknown outcome"),
            _ => self.left -= 1,
        }
        if !self.possible.record(change, since, moment.now, reply) {
            let why = format!(
                "{} was told '{text}' to {}, and expected {}",
                self.name,
                change.text(&self.keyspace),
                self.possible
            );
            out.notes.push(Note::Violation(CHANGES_KEPT, why));
        }
        self.think(moment);
    }

    fn answered(&mut self, moment: Moment<'_>, answer: Answer, out: &mut Outbox) {
        match (self.doing.clone(), answer) {
            (Doing::Changing(change, since), Answer::Client(reply)) => {
                let outcome = outcome(&reply, out);
                self.changed(moment, change, since, outcome, out);
            }
            (Doing::Asking, Answer::Admin(AdminReply::Status(status)))
                if status.upgrade_state == UpgradeState::PostRaft =>
            {
                self.change(moment, out);
            }
            (Doing::Asking, _) => self.think(moment),
            _ => {}
        }
    }

    fn failed(&mut self, moment: Moment<'_>, error: &CallError, out: &mut Outbox) {
        match self.doing.clone() {
            Doing::Changing(change, since) => {
                self.changed(moment, change, since, (unanswered(error), error.to_string()), out);
            }
            Doing::Asking => self.think(moment),
            Doing::Thinking(_) => {}
        }
    }
}

/// A reply as a value, and as text.
type Outcome = (Reply, String);

/// The outcome of a change, according to the reply.
pub fn outcome(reply: &ClientReply, out: &mut Outbox) -> Outcome {
    match reply {
        ClientReply::SchemaChange(event) => (Reply::Changed, format!("{:?}", event.change)),
        ClientReply::Void => (Reply::Nothing, "nothing to do".into()),
        ClientReply::Error(error) => {
            if error.to_string().starts_with("Cannot perform schema") {
                out.event("schema change refused in synchronize");
            }
            (Reply::of(error), error.to_string())
        }
        other => (Reply::Unknown, format!("{other:?}")),
    }
}

/// The outcome of a change that got no reply.
pub fn unanswered(error: &CallError) -> Reply {
    let is_unsent = match error {
        CallError::Closed(why) => why == "connection refused",
        CallError::TimedOut { sent } | CallError::Aborted { sent } => !sent,
        CallError::Refused(_) => false,
    };
    if is_unsent { Reply::NotDone } else { Reply::Unknown }
}

impl Process for Client {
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
        // While a change is in progress, its outcome is not known yet.
        let rests = self.is_left_alone && matches!(self.doing, Doing::Thinking(_));
        if self.left == 0 || rests {
            Ok(())
        } else {
            Err(format!("{} has {} changes to make: {:?}", self.name, self.left, self.doing))
        }
    }

    fn judge(&self, schema: &Schema) -> Result<(), String> {
        let mut found = None;
        if schema.has_keyspace(&self.keyspace) {
            let mut tables = BTreeMap::new();
            for name in schema.names(SchemaTable::Tables, &self.keyspace) {
                let columns = schema
                    .table(&self.keyspace, &name)
                    .map(|table| table.columns)
                    .unwrap_or_default();
                let numbers =
                    columns.iter().filter_map(|column| column.name.strip_prefix('v')?.parse().ok());
                tables.insert(
                    name.trim_start_matches('t').parse().unwrap_or(u8::MAX),
                    numbers.collect(),
                );
            }
            found = Some(tables);
        }
        if self.possible.allows(&found) {
            return Ok(());
        }
        Err(format!(
            "keyspace {} is {found:?}; its client expects {}",
            self.keyspace, self.possible
        ))
    }
}
