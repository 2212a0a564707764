//! Simulates clients that change the same few tables through group 0. Each client sends every
//! request to a random node, and reads the tables between its changes.
//!
//! Each reply is checked against the order of the changes in the Raft log, and against the replies
//! to the other clients. A client cannot check its replies alone, because it does not know what the
//! other clients have changed.

use super::{Client, Exchange, Work, outcome};
use crate::{process::Outbox, setup::Setup};
use group0_core::{cql::reply::ClientReply, random::Random};
use group0_testkit::{
    dice::Dice,
    history::{self, OperationKind, Reply, Statement},
};
use std::{ops::Range, time::Duration};

/// The time between two checks whether a node has completed the upgrade.
const WAIT: Range<Duration> = Duration::from_secs(1)..Duration::from_secs(3);
/// The number of names that are reserved for each client.
const NUMBERS: u64 = 1_000;

pub struct Shared {
    number: u64,
    random: Random,
    /// The number of changes so far.
    made: u64,
}

impl Shared {
    /// The client with this number.
    pub fn client(number: u64, setup: &Setup) -> Client<Self> {
        let mut dice = Dice::of(setup.seed, 6_000 + number);
        let work = Self { number, random: Random::seeded(dice.next()), made: 0 };
        let name = format!("r{}", number + 1);
        Client::with(name, work, Some(setup.nodes), dice, setup.changes.div_ceil(2))
    }
}

/// The tag of the last request. It stays the same until the outcome of that request is known.
fn tag(client: &Client<Shared>) -> String {
    format!("{} {}", client.name, client.left)
}

impl Work for Shared {
    /// A change, or `None` for a read.
    type Request = Option<Statement>;
    const PAUSE: [u64; 3] = [1, 100, 2_000];

    fn next(client: &mut Client<Self>) -> (Self::Request, String) {
        if !client.dice.chance(700_000) {
            return (None, history::query());
        }
        let Self { number, random, made } = &mut client.work;
        let fresh = *number * NUMBERS + *made;
        let statement =
            if *made == 0 { Statement::first() } else { Statement::random(random, fresh) };
        *made += 1;
        let text = statement.text(&tag(client));
        (Some(statement), text)
    }

    fn replied(client: &mut Client<Self>, exchange: Exchange<Self::Request>, out: &mut Outbox) {
        let (kind, text) = match (&exchange.request, &exchange.reply) {
            (Some(statement), reply) => match outcome(reply, out) {
                (Reply::NotDone, _) if reply.is_err() => return,
                (reply, text) => (OperationKind::Change(statement.clone(), reply), text),
            },
            (None, Ok(ClientReply::Rows(set))) => {
                (OperationKind::Columns(history::columns(set)), String::new())
            }
            (None, _) => return,
        };
        out.line(format!("{} at n{}: {kind:?} → {text}", client.name, client.node + 1));
        client.record(tag(client), &exchange, kind, out);
        client.left -= 1;
    }

    fn wait(dice: &mut Dice) -> Option<Duration> {
        Some(dice.time(WAIT))
    }
}
