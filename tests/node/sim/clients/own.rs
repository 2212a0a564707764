//! Simulates clients that change the schema. Each client has its own keyspace, makes one change
//! after another, and remembers the replies. Every reply, and the final schema, must be consistent
//! with the client's earlier replies (see [`PossibleSchemas`]).
//!
//! Each client always uses the same node, because changes made on different nodes have no order
//! before the upgrade. The exception is one roaming client. It sends its requests to any node that
//! has completed the upgrade, and waits while there is no such node.

use super::{Client, Exchange, Work, outcome};
use crate::{
    possible_schemas::{Change, PossibleSchemas},
    process::{Note, Outbox},
    setup::{Fault, Setup},
};
use group0_core::schema::{Schema, SchemaTable};
use group0_testkit::{
    dice::Dice,
    history::{self, OperationKind, Reply},
};
use std::{collections::BTreeMap, time::Duration};

/// The invariant that is violated if the schema contradicts the replies to a client.
pub const CHANGES_KEPT: &str = "S5 acknowledged changes are kept";
/// The number of tables of each client.
const TABLES: u64 = 3;
/// The maximum number of changes whose outcome a client does not know. Each such change doubles the
/// number of states in which the schema can be.
const UNKNOWN_MAX: usize = 5;

pub struct Own {
    keyspace: String,
    possible: PossibleSchemas,
    columns: u32,
}

impl Own {
    /// The client with this number. The node with the same number is its home. Without such a
    /// node, the client roams.
    pub fn client(number: usize, setup: &Setup) -> Client<Self> {
        let name = format!("c{}", number + 1);
        let possible = PossibleSchemas::new(setup.has(Fault::Marker) || setup.has(Fault::Disaster));
        let work = Self { keyspace: name.clone(), possible, columns: 0 };
        let roams = (number >= setup.nodes).then_some(setup.nodes);
        let dice = Dice::of(setup.seed, 2_000 + number as u64);
        Client {
            node: number,
            is_left_alone: setup.leaver() == Some(number),
            ..Client::with(name, work, roams, dice, setup.changes)
        }
    }

    /// The tag that identifies the last chosen change in the history.
    fn tag(&self) -> String {
        format!("{} {}", self.keyspace, self.columns)
    }

    /// Chooses the next change. It usually makes sense, as far as the client knows the schema.
    fn choose(&mut self, dice: &mut Dice) -> Change {
        self.columns += 1;
        let (column, table) =
            (self.columns, u8::try_from(dice.within(0..TABLES)).unwrap_or_default());
        let careful = dice.chance(300_000);
        let Some(tables) = self.possible.one() else { return Change::Keyspace };
        match (tables.get(&table), dice.within(0..10)) {
            (_, 0) | (Some(_), 4 | 5) => Change::Drop { table, careful },
            (None, _) | (Some(_), 1) => Change::Create { table, column, careful },
            (Some(columns), 2 | 3) if columns.len() > 1 => {
                let columns: Vec<u32> = columns.iter().copied().collect();
                Change::Remove { table, column: dice.pick(&columns) }
            }
            (Some(_), _) => Change::Add { table, column },
        }
    }
}

impl Work for Own {
    type Request = Change;
    const PAUSE: [u64; 3] = [10, 400, 4_000];

    fn next(Client { work, dice, .. }: &mut Client<Self>) -> (Change, String) {
        let change = work.choose(dice);
        (change, history::tagged(&change.text(&work.keyspace), &work.tag()))
    }

    fn replied(client: &mut Client<Self>, exchange: Exchange<Change>, out: &mut Outbox) {
        let (reply, text) = outcome(&exchange.reply, out);
        let asked = exchange.request.text(&client.work.keyspace);
        out.line(format!("{} at n{}: {asked} → {text}", client.name, client.node + 1));
        client.record(client.work.tag(), &exchange, OperationKind::Other(reply), out);
        match reply {
            Reply::NotDone => {}
            Reply::Unknown => out.event("schema change with unknown outcome"),
            _ => client.left -= 1,
        }
        let Client { name, work: Self { possible, .. }, .. } = client;
        if !possible.record(exchange.request, exchange.requested_at, exchange.answered_at, reply) {
            let why = format!("{name} was told '{text}' to {asked}, and expected {possible}");
            out.notes.push(Note::Violation(CHANGES_KEPT, why));
        }
    }

    fn is_ready(&self, now: Duration) -> bool {
        self.possible.unknown(now) < UNKNOWN_MAX
    }

    fn judge(&self, schema: &Schema) -> Result<(), String> {
        let mut found = None;
        if schema.has_keyspace(&self.keyspace) {
            let mut tables = BTreeMap::new();
            for name in schema.names(SchemaTable::Tables, &self.keyspace) {
                let columns =
                    schema.table(&self.keyspace, &name).map_or_default(|table| table.columns);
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
