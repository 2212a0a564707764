//! Measures in turn: schema changes, etcd writes, disk writes and bare replication. Taking turns
//! ensures that load from other programs affects all of them alike.

use crate::{
    Why, bare,
    etcd::{Putting, Transacting},
    floor,
    load::{Load, Outcome},
    report::Beside,
    schema::{self, Changing, Statement, alter},
};
use std::{
    net::{IpAddr, SocketAddr},
    path::Path,
    time::Duration,
};

/// How often each system has its turn.
const TURNS: u32 = 4;
/// The maximum number of changes of a client in one turn. It bounds the size of the logs.
const CHANGES_MAX: usize = 20_000;

/// The work of the clients.
#[derive(Clone, Copy)]
pub enum Changes {
    /// `ALTER TABLE`, which does not make the schema grow.
    Alter,
    /// This `CREATE TABLE`, at most this often by one client in one turn. etcd also gets as many
    /// transactions with the same rows.
    Create(Statement, usize),
}

/// The servers to which the clients connect. The clients of each system take its servers in turn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Targets {
    /// The CQL addresses of nodes that have completed the upgrade, the leader first.
    pub nodes: Vec<SocketAddr>,
    /// Members of etcd, the leader first. Empty if etcd is not measured.
    pub members: Vec<IpAddr>,
}

impl Targets {
    /// The leader of each system.
    pub fn leaders(&self) -> Self {
        let Self { nodes, members } = self;
        Self {
            nodes: nodes.iter().take(1).copied().collect(),
            members: members.iter().take(1).copied().collect(),
        }
    }
}

/// The figures of loads that were measured in turns.
pub struct Turns {
    /// Schema changes.
    pub changes: Outcome,
    /// Writes to etcd.
    puts: Option<Outcome>,
    /// Transactions of etcd with the rows of a table.
    transactions: Option<Outcome>,
    /// Writes to disk.
    pub writes: Vec<Duration>,
    /// Writes with bare replication.
    pub replicated: Vec<Duration>,
}

impl Turns {
    /// The writes to etcd, to print them beside other figures.
    pub fn puts(&self) -> Beside<'static, &Outcome> {
        self.puts.as_ref().map(|puts| ("etcd put", puts))
    }

    /// The transactions of etcd, likewise.
    pub fn transactions(&self) -> Beside<'static, &Outcome> {
        self.transactions.as_ref().map(|transactions| ("etcd txn", transactions))
    }
}

/// Runs the given number of clients against each system: group 0 gets schema changes, and etcd gets
/// writes. Each system is measured for `time` in total. Both systems keep their data in `folder`.
pub async fn measure(
    targets: &Targets,
    clients: usize,
    changes: Changes,
    time: Duration,
    folder: &Path,
) -> Result<Turns, Why> {
    let (statement, changes_max, transacting): (Statement, _, _) = match changes {
        Changes::Alter => (alter, CHANGES_MAX, 0),
        Changes::Create(statement, most) => (statement, most, clients),
    };
    let rows = schema::created_rows()?;
    let transacting = Transacting::clients(&targets.members, transacting, &rows).await?;
    let (has_transactions, mut transacting) = (!transacting.is_empty(), Load::new(transacting));
    let mut changing = Load::new(Changing::clients(&targets.nodes, clients, statement).await?);
    let mut putting = Load::new(Putting::clients(&targets.members, clients).await?);
    let (has_etcd, mut writes) = (!targets.members.is_empty(), Vec::new());
    let mut replicated = Vec::new();
    for _ in 0..TURNS {
        replicated.extend(bare::writes(folder).await?);
        writes.extend(floor::writes(folder).await?);
        changing.run(time / TURNS, changes_max).await?;
        if has_etcd {
            transacting.run(time / TURNS, changes_max).await?;
            putting.run(time / TURNS, CHANGES_MAX).await?;
        }
    }
    Ok(Turns {
        changes: changing.outcome,
        puts: has_etcd.then_some(putting.outcome),
        transactions: has_transactions.then_some(transacting.outcome),
        writes,
        replicated,
    })
}
