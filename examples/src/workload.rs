//! A client that changes the schema through every node.
//!
//! A node that refuses a statement has changed nothing, so the client sends the statement again. If
//! a statement gets no answer, its outcome is unknown. The client then never repeats the statement,
//! but continues with a new table name. At the end, `make demo` reports how many unanswered
//! statements took effect.

use crate::{Why, cluster::Cluster, progress::Progress};
use group0_core::value::Value;
use group0_node::cql::client::{ClientError, CqlClient};
use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{sleep, timeout},
};

/// The keyspace of the demo.
const KEYSPACE: &str = "demo";
/// The pause between two statements through one node.
const PACE: Duration = Duration::from_millis(20);
/// The pause after a refusal.
const PAUSE: Duration = Duration::from_millis(20);
/// A statement without an answer within this time has an unknown outcome.
const ANSWER: Duration = Duration::from_secs(10);
/// The beginning of a node's error while it refuses schema changes.
const REFUSED: &str = "Cannot perform schema or topology changes during this time";

/// The tables that one node was asked to create.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    /// Acknowledged tables, with the time in microseconds since the Unix epoch.
    pub acknowledged: Vec<(String, i64)>,
    /// How many of the acknowledged statements were sent after the upgrade was complete.
    pub after_complete: usize,
    /// Tables whose statement has no answer.
    pub unknown: Vec<String>,
    /// Errors other than refusals.
    pub errors: Vec<String>,
    /// How often a statement was refused and sent again.
    pub refusals: usize,
}

/// The running client, with one task for each node.
pub struct Workload {
    phase: Arc<watch::Sender<Order>>,
    workers: Vec<(watch::Receiver<Changes>, JoinHandle<()>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Order {
    Work,
    Completed,
    Stop,
}

impl Workload {
    /// Starts the client. It waits for nodes that do not listen yet.
    ///
    /// Each node gets at most `burst` tables after each advance of the cluster. Otherwise a slow
    /// machine would create more tables, which slow it further. [`Self::mark_complete`] lifts that limit.
    pub fn start(cluster: &Cluster, burst: usize) -> Self {
        let (phase, _) = watch::channel(Order::Work);
        let phase = Arc::new(phase);
        let worker = |(index, address): (usize, &IpAddr)| {
            let (sender, receiver) = watch::channel(Changes::default());
            let worker = Worker {
                index,
                address: SocketAddr::new(*address, 9042),
                client: None,
                changes: sender,
                order: phase.subscribe(),
                progress: cluster.progress.clone(),
            };
            (receiver, tokio::spawn(worker.run(burst)))
        };
        let workers = cluster.addresses().iter().enumerate().map(worker).collect();
        Self { phase, workers }
    }

    /// Marks the upgrade as complete, to count later statements separately.
    pub fn mark_complete(&self) {
        self.phase.send_replace(Order::Completed);
    }

    /// Waits until enough schema changes are acknowledged. Both conditions must hold:
    /// - Every node has acknowledged at least `each` changes that were sent after the upgrade.
    /// - The nodes together have acknowledged at least `all` changes, sent at any time.
    ///
    /// Returns an error if a schema change fails before that.
    pub async fn enough(&mut self, each: usize, all: usize) -> Result<(), Why> {
        loop {
            let changes: Vec<_> =
                self.workers.iter().map(|(changes, _)| changes.borrow().clone()).collect();
            let total: usize = changes.iter().map(|changes| changes.acknowledged.len()).sum();
            if total >= all && changes.iter().all(|changes| changes.after_complete >= each) {
                return Ok(());
            }
            if let Some(error) = changes.iter().flat_map(|changes| &changes.errors).next() {
                return Err(format!("a schema change failed: {error}"));
            }
            sleep(PACE).await;
        }
    }

    /// Waits for the last statements and returns the changes by node.
    pub async fn stop(self) -> Result<Vec<Changes>, Why> {
        self.phase.send_replace(Order::Stop);
        let mut all = Vec::new();
        for (changes, task) in self.workers {
            task.await.map_err(|error| error.to_string())?;
            all.push(changes.borrow().clone());
        }
        Ok(all)
    }
}

struct Worker {
    index: usize,
    address: SocketAddr,
    client: Option<CqlClient>,
    changes: watch::Sender<Changes>,
    order: watch::Receiver<Order>,
    progress: watch::Receiver<Progress>,
}

enum Outcome {
    Acknowledged,
    /// The statement changed nothing: it was not sent, or the node refused it.
    Refused,
    Unknown,
    Error(String),
}

impl Worker {
    async fn run(mut self, burst: usize) {
        let keyspace = format!(
            "CREATE KEYSPACE IF NOT EXISTS {KEYSPACE} WITH replication = {{'class': \
             'SimpleStrategy', 'replication_factor': 3}}"
        );
        while !matches!(self.send(&keyspace).await, Outcome::Acknowledged) && !self.is_stopped() {
            sleep(PAUSE).await;
        }
        let (mut number, mut allowed, mut advances) = (0, burst, 0);
        while !self.is_stopped() {
            let now = self.progress.borrow().advances;
            if now > advances {
                (allowed, advances) = (number + burst, now);
            }
            if number < allowed || *self.order.borrow() == Order::Completed {
                self.create(&format!("n{}_{number}", self.index)).await;
                number += 1;
            }
            sleep(PACE).await;
        }
    }

    fn is_stopped(&self) -> bool {
        *self.order.borrow() == Order::Stop
    }

    /// Creates one table. Repeats the statement as long as it is refused.
    async fn create(&mut self, table: &str) {
        let statement = format!("CREATE TABLE {KEYSPACE}.{table} (k int PRIMARY KEY, v text)");
        loop {
            let after_complete = *self.order.borrow() == Order::Completed;
            let outcome = self.send(&statement).await;
            self.changes.send_modify(|changes| match &outcome {
                Outcome::Acknowledged => {
                    changes.acknowledged.push((table.to_owned(), now_micros()));
                    changes.after_complete += usize::from(after_complete);
                }
                Outcome::Refused => changes.refusals += 1,
                Outcome::Unknown => changes.unknown.push(table.to_owned()),
                Outcome::Error(error) => {
                    changes.errors.push(format!("{}: {statement}: {error}", self.address));
                }
            });
            if !matches!(outcome, Outcome::Refused) || self.is_stopped() {
                return;
            }
            sleep(PAUSE).await;
        }
    }

    async fn send(&mut self, statement: &str) -> Outcome {
        let mut client = match self.client.take() {
            Some(client) => client,
            None => match timeout(ANSWER, CqlClient::connect(self.address)).await {
                Ok(Ok(client)) => client,
                Ok(Err(_)) | Err(_) => return Outcome::Refused,
            },
        };
        match timeout(ANSWER, client.query(statement)).await {
            Ok(Ok(_)) => {
                self.client = Some(client);
                Outcome::Acknowledged
            }
            Ok(Err(ClientError::Server(error))) => {
                self.client = Some(client);
                judge(error.code(), error.message())
            }
            Ok(Err(ClientError::Transport(_) | ClientError::Protocol(_))) | Err(_) => {
                Outcome::Unknown
            }
        }
    }
}

/// Classifies an error of the CQL protocol. The first matching case applies:
/// - `Refused`: `message` says that the node currently refuses schema changes. Nothing was changed.
/// - `Error`: the code is 0x2000 or higher, which means that the statement is wrong.
/// - `Unknown`: the code is lower, so the server failed. The statement may have taken effect.
fn judge(code: i32, message: String) -> Outcome {
    match code {
        _ if message.starts_with(REFUSED) => Outcome::Refused,
        0x2000.. => Outcome::Error(message),
        _ => Outcome::Unknown,
    }
}

/// The names of the demo's tables that all these nodes have.
pub async fn everywhere(nodes: &[IpAddr]) -> Result<BTreeSet<String>, Why> {
    let mut each = Vec::new();
    for node in nodes {
        each.push(tables(SocketAddr::new(*node, 9042)).await?);
    }
    Ok(each.into_iter().reduce(|all, one| &all & &one).unwrap_or_default())
}

async fn tables(address: SocketAddr) -> Result<BTreeSet<String>, Why> {
    let why = |error| format!("{address}: {error}");
    let mut client = CqlClient::connect(address).await.map_err(why)?;
    let query =
        format!("SELECT table_name FROM system_schema.tables WHERE keyspace_name = '{KEYSPACE}'");
    let rows = client.query(&query).await.map_err(why)?.into_rows().rows;
    let name = |row: Vec<Option<Value>>| match row.into_iter().next().flatten() {
        Some(Value::Text(name)) => Some(name),
        _ => None,
    };
    Ok(rows.into_iter().filter_map(name).collect())
}

fn now_micros() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_micros()).unwrap_or(i64::MAX)
}
