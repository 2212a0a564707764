//! Runs one CQL client for each node. The clients change the schema continuously and record the
//! acknowledged changes.
//!
//! A client never repeats a statement. If a statement is refused or gets no answer, the client
//! continues with another table name. The final check accepts both outcomes of that statement: it
//! may or may not have taken effect.

use super::Node;
use group0_core::value::Value;
use group0_node::cql::client::{Answer, ClientError, CqlClient};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    net::SocketAddr,
    time::Duration,
};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval, sleep, timeout},
};

/// The time between two schema changes of a client. It is short enough that changes occur during
/// every step of an upgrade, and long enough to leave CPU time to the nodes.
const PERIOD: Duration = Duration::from_millis(25);
/// The time limit of an answer, so that a dead node does not block its client for longer.
const ANSWER_MAX: Duration = Duration::from_secs(10);
/// The time limit for a node that was down to catch up with the others.
const CATCHING_UP: Duration = Duration::from_secs(20);
/// The pause between two checks whether a node has caught up.
const PAUSE: Duration = Duration::from_millis(100);
/// The number of schema changes after which a client repeats its pattern. One of these changes adds
/// a column to a table, one drops a table, and the others create tables.
const ROUND: u32 = 4;

/// The keyspace of all tables.
const KEYSPACE: &str = "w";

/// The known state of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Known {
    /// Its creation was acknowledged.
    Created,
    /// The client asked for another column, and the outcome is unknown.
    Widening,
    /// The additional column was acknowledged.
    Widened,
    /// The client tried to drop it, and the outcome is unknown.
    Dropping,
    /// Its removal was acknowledged.
    Dropped,
}

/// The schema changes that clients know to have succeeded.
#[derive(Clone, Debug, Default)]
pub struct Acknowledged(BTreeMap<String, Known>);

impl fmt::Display for Acknowledged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count =
            |wanted: &[Known]| self.0.values().filter(|known| wanted.contains(known)).count();
        let (widened, dropped) = (count(&[Known::Widened]), count(&[Known::Dropped]));
        write!(
            f,
            "{} tables created, of which {widened} have another column and {dropped} are dropped",
            self.0.len()
        )
    }
}

impl Acknowledged {
    /// Records the state of a table, as a client knows it.
    pub fn record(&mut self, table: &str, known: Known) {
        self.0.insert(table.to_owned(), known);
    }

    /// Checks that `node` has all acknowledged changes. Waits up to 20 s for them, because a node
    /// that was down must first receive the log of group 0.
    pub async fn assert_on(&self, node: &Node) {
        let deadline = Instant::now() + CATCHING_UP;
        loop {
            let lost = self.lost_on(node).await;
            if lost.is_empty() {
                return;
            }
            let (lost_count, all) = (lost.len(), self.0.len());
            assert!(
                Instant::now() < deadline,
                "{} lost {lost_count} of {all} acknowledged changes: {lost:?}",
                node.address()
            );
            sleep(PAUSE).await;
        }
    }

    async fn lost_on(&self, node: &Node) -> Vec<(&String, &Known)> {
        let tables = names(
            node,
            &format!(
                "SELECT table_name FROM system_schema.tables WHERE keyspace_name = '{KEYSPACE}'"
            ),
        )
        .await;
        let columns = format!(
            "SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = \
             '{KEYSPACE}'"
        );
        self.lost(&tables, &names(node, &columns).await)
    }

    /// Returns the tables that differ from their acknowledged state. `columns` lists the columns
    /// that were read from a node, each as the table name, a space and the column name.
    pub fn lost(
        &self,
        tables: &BTreeSet<String>,
        columns: &BTreeSet<String>,
    ) -> Vec<(&String, &Known)> {
        let lost = |name: &&String, known: Known| match known {
            Known::Created | Known::Widening => !tables.contains(*name),
            Known::Widened => !tables.contains(*name) || !columns.contains(&format!("{name} wide")),
            Known::Dropping => false,
            Known::Dropped => tables.contains(*name),
        };
        self.0.iter().filter(|(name, known)| lost(name, **known)).collect()
    }

    fn first(&self, wanted: &[Known]) -> Option<String> {
        self.0.iter().find(|(_, known)| wanted.contains(known)).map(|(name, _)| name.clone())
    }
}

/// The running clients.
pub struct Workload {
    clients: JoinSet<Acknowledged>,
    counts: Vec<watch::Receiver<usize>>,
    stop: watch::Sender<bool>,
}

impl Workload {
    /// Creates the keyspace and starts one client on each node.
    pub async fn start(nodes: &[Node]) -> Self {
        create_keyspace(&nodes[0]).await;
        let (stop, stopped) = watch::channel(false);
        let (mut clients, mut counts) = (JoinSet::new(), Vec::new());
        for (number, node) in nodes.iter().enumerate() {
            let (count, counted) = watch::channel(0);
            counts.push(counted);
            clients.spawn(Client::new(number, node.cql(), count).work(stopped.clone()));
        }
        Self { clients, counts, stop }
    }

    /// Waits until each node has acknowledged `more` further changes.
    pub async fn each_acknowledged(&self, more: usize) {
        for count in &self.counts {
            let mut count = count.clone();
            let goal = *count.borrow() + more;
            let reached =
                timeout(super::WAIT_MAX, count.wait_for(|count| *count >= goal)).await.is_ok();
            assert!(reached, "{goal} changes were not acknowledged, {} were", *count.borrow());
        }
    }

    /// Stops the clients, and checks that these nodes have every acknowledged change.
    pub async fn assert_kept(self, nodes: &[Node]) {
        let acknowledged = self.stop().await;
        for node in nodes {
            acknowledged.assert_on(node).await;
        }
    }

    /// Does the same after further changes, and also checks that all nodes have the same schema.
    pub async fn finish(self, nodes: &[Node]) {
        self.each_acknowledged(super::members::CHANGES_MIN).await;
        self.assert_kept(nodes).await;
        super::same_schema(nodes).await;
    }

    /// Stops the clients and returns the acknowledged changes.
    pub async fn stop(mut self) -> Acknowledged {
        self.stop.send_replace(true);
        let mut all = Acknowledged::default();
        while let Some(one) = self.clients.join_next().await {
            all.0.append(&mut one.expect("a client does not panic").0);
        }
        all
    }
}

/// One client.
struct Client {
    number: usize,
    address: SocketAddr,
    connection: Option<CqlClient>,
    next: u32,
    told: Acknowledged,
    count: watch::Sender<usize>,
}

impl Client {
    fn new(number: usize, address: SocketAddr, count: watch::Sender<usize>) -> Self {
        Self { number, address, connection: None, next: 0, told: Acknowledged::default(), count }
    }

    async fn work(mut self, stopped: watch::Receiver<bool>) -> Acknowledged {
        let mut ticks = interval(PERIOD);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !*stopped.borrow() {
            ticks.tick().await;
            self.next += 1;
            let done = match self.next % ROUND {
                0 => self.drop_one().await,
                1 => self.widen_one().await,
                _ => self.create_one().await,
            };
            if done {
                self.count.send_modify(|count| *count += 1);
            }
        }
        self.told
    }

    async fn create_one(&mut self) -> bool {
        let name = format!("t{}_{:05}", self.number, self.next);
        let done = self
            .change(&format!("CREATE TABLE {KEYSPACE}.{name} (a int PRIMARY KEY, b text)"))
            .await;
        if done {
            self.told.0.insert(name, Known::Created);
        }
        done
    }

    async fn widen_one(&mut self) -> bool {
        let Some(name) = self.told.first(&[Known::Created]) else { return false };
        let text = format!("ALTER TABLE {KEYSPACE}.{name} ADD wide bigint");
        self.change_known(name, Known::Widening, Known::Widened, &text).await
    }

    async fn drop_one(&mut self) -> bool {
        let Some(name) = self.told.first(&[Known::Created, Known::Widening, Known::Widened]) else {
            return false;
        };
        let text = format!("DROP TABLE {KEYSPACE}.{name}");
        self.change_known(name, Known::Dropping, Known::Dropped, &text).await
    }

    /// Changes an existing table. Its state is uncertain until the change is acknowledged.
    async fn change_known(&mut self, name: String, asked: Known, done: Known, text: &str) -> bool {
        self.told.0.insert(name.clone(), asked);
        let acknowledged = self.change(text).await;
        if acknowledged {
            self.told.0.insert(name, done);
        }
        acknowledged
    }

    async fn change(&mut self, text: &str) -> bool {
        change(&mut self.connection, self.address, text).await
    }
}

/// Creates the keyspace of all tables.
pub async fn create_keyspace(node: &Node) {
    let text = format!(
        "CREATE KEYSPACE {KEYSPACE} WITH replication = {{'class': 'SimpleStrategy', \
         'replication_factor': 3}}"
    );
    assert!(change(&mut None, node.cql(), &text).await, "a settled cluster takes a keyspace");
}

/// Sends a schema change and returns whether it was acknowledged. A change that was not
/// acknowledged may still take effect. After a connection error, the next change opens a new
/// connection.
async fn change(connection: &mut Option<CqlClient>, address: SocketAddr, text: &str) -> bool {
    let taken = connection.take();
    let answered = timeout(ANSWER_MAX, async {
        let mut client = match taken {
            Some(client) => client,
            None => CqlClient::connect(address).await?,
        };
        let answer = client.query(text).await;
        Ok::<_, ClientError>((client, answer))
    });
    let Ok(Ok((client, answer))) = answered.await else { return false };
    if matches!(answer, Ok(_) | Err(ClientError::Server(_))) {
        *connection = Some(client);
    }
    matches!(answer, Ok(Answer::SchemaChange(_)))
}

/// The rows of a query, each with its values separated by blanks.
async fn names(node: &Node, query: &str) -> BTreeSet<String> {
    let mut client = node.client().await;
    let set = client.query(query).await.expect("a complete cluster answers").into_rows();
    set.rows
        .iter()
        .map(|row| row.iter().map(|value| text(value.as_ref())).collect::<Vec<_>>().join(" "))
        .collect()
}

fn text(value: Option<&Value>) -> String {
    match value {
        Some(Value::Text(text)) => text.clone(),
        other => format!("{other:?}"),
    }
}
