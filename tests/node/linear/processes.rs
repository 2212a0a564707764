//! Upgrades three real nodes and kills them at random, while clients change and read the same few
//! tables through all nodes. The answers to the clients must be linearizable.
//!
//! The test runs `GROUP0_LINEAR_RUNS` times, by default once. `make linear` runs it 10 times. The
//! interval between kills is random. It is measured by the number of answers that clients receive,
//! not by the clock.

use crate::linear::corrupted;
use group0_core::{
    cql::frame::ErrorBody, group0::HistoryRow, ids::TimeUuid, random::Random, value::Value,
};
use group0_node::cql::client::{Answer, ClientError, CqlClient};
use group0_testkit::{
    cluster::{Cluster, FINAL, Node, Start},
    history::{self, Operation, OperationKind, Reply, Row, Statement},
};
use std::{env, net::SocketAddr, ops::Range, time::Duration};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval, timeout},
};

const NODES: usize = 3;
/// More clients than nodes, so that several wait for the same node.
const CLIENTS: u64 = 6;
/// How often one or two nodes are killed: first during the upgrade, if it takes that long, and then
/// after it.
const KILLS: [usize; 2] = [2, 5];
/// How long a node runs before the next kill (`UPTIME`), and how long it stays down (`DOWNTIME`).
/// Both are counts of the answers that clients receive, not durations. An attempt to connect counts
/// as an answer, too, even if it fails.
const UPTIME: Range<u64> = 5..300;
const DOWNTIME: Range<u64> = 0..150;
/// How long nodes stay down if two of the three were killed. It is measured by counting answers to
/// clients. The range is smaller than `DOWNTIME`, because answers are slow: a node without a
/// majority refuses a change only after a timeout.
const DOWNTIME_OF_TWO: Range<u64> = 0..12;
/// The time between two requests of a client.
const REQUEST_EVERY: Duration = Duration::from_millis(5);
/// The time limit of an answer: longer than a node may take for a change.
const ANSWER_MAX: Duration = Duration::from_secs(12);

#[test]
fn answers_are_linearizable_while_nodes_are_killed() {
    let (runs, seed) = (number("GROUP0_LINEAR_RUNS"), number("GROUP0_LINEAR_SEED"));
    let seed = seed.unwrap_or_else(|| std::process::id().into());
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    for number in 0..runs.unwrap_or(1) {
        runtime.block_on(run(seed + number));
    }
}

fn number(name: &str) -> Option<u64> {
    env::var(name).ok().map(|number| number.parse().expect("the variable is a number"))
}

async fn run(seed: u64) {
    println!("run {seed}: to repeat it, set GROUP0_LINEAR_SEED={seed}");
    let mut cluster = Cluster::new(NODES);
    cluster.start(&Start::held()).await;
    let clients = Clients::start(seed, &cluster);
    for node in cluster.nodes() {
        node.proceed().await.expect("a settled node proceeds");
    }
    let mut random = Random::seeded(seed);
    for kills in KILLS {
        for _ in 0..kills {
            kill_some(&mut cluster, &clients, &mut random).await;
        }
        cluster.complete().await;
    }
    clients.answered(UPTIME.end).await;
    let operations = clients.stop().await;
    cluster.same_schema().await;
    let order = order(&cluster).await;
    print_summary(&operations, &order);
    history::check(&order, &operations)
        .unwrap_or_else(|(_, anomaly)| panic!("run {seed}: {anomaly}"));
    corrupted::finds_every_corruption(&order, &operations);
}

async fn kill_some(cluster: &mut Cluster, clients: &Clients, random: &mut Random) {
    clients.answered(random.within(UPTIME)).await;
    let first = usize::try_from(random.within(0..NODES as u64)).expect("few nodes");
    let both = random.within(0..3) == 0;
    let victims = if both { vec![first, (first + 1) % NODES] } else { vec![first] };
    for victim in &victims {
        cluster.node(*victim).kill().await;
    }
    clients.answered(random.within(if both { DOWNTIME_OF_TWO } else { DOWNTIME })).await;
    for victim in victims {
        cluster.node(victim).start(&Start::held());
    }
}

/// Returns the rows of group 0's history, and fails unless they are the same on every node.
async fn order(cluster: &Cluster) -> Vec<Row> {
    let mut all = Vec::new();
    for node in cluster.nodes() {
        all.push(history_of(node).await);
    }
    for (node, history) in cluster.nodes().iter().zip(&all) {
        assert!(*history == all[0], "{} has another history than the first node", node.address());
    }
    all.remove(0)
}

async fn history_of(node: &Node) -> Vec<Row> {
    let mut client = node.client().await;
    let query = "SELECT state_id, description FROM system.group0_history";
    let set = client.query(query).await.expect("a complete cluster answers").into_rows();
    let row = |row: Vec<Option<Value>>| match row.as_slice() {
        [Some(Value::Uuid(state)), Some(Value::Text(text))] => {
            HistoryRow { state: TimeUuid(*state), description: text.clone() }
        }
        other => panic!("no row of a history: {other:?}"),
    };
    let mut rows: Vec<_> = set.rows.into_iter().map(row).collect();
    rows.sort_by_key(|row| row.state);
    rows.iter().map(Row::of).collect()
}

fn print_summary(operations: &[Operation], order: &[Row]) {
    let count = |reply: Reply| {
        let has = |operation: &&Operation| matches!(&operation.kind, OperationKind::Change(_, received) if *received == reply);
        operations.iter().filter(has).count()
    };
    let reads = operations
        .iter()
        .filter(|operation| matches!(operation.kind, OperationKind::Columns(_)))
        .count();
    println!(
        "{} rows of history; {} changes done, {} with nothing to do, {} refused, {} not done, {} \
         unknown; {reads} reads",
        order.len(),
        count(Reply::Changed),
        count(Reply::Nothing),
        count(Reply::Refused),
        count(Reply::NotDone),
        count(Reply::Unknown),
    );
}

/// The running clients.
struct Clients {
    tasks: JoinSet<Vec<Operation>>,
    answers: watch::Receiver<u64>,
    stop: watch::Sender<bool>,
}

impl Clients {
    fn start(seed: u64, cluster: &Cluster) -> Self {
        let nodes: Vec<SocketAddr> = cluster.nodes().iter().map(Node::cql).collect();
        let ((answered, answers), (stop, stopped)) = (watch::channel(0), watch::channel(false));
        let (mut tasks, begin) = (JoinSet::new(), Instant::now());
        for number in 0..CLIENTS {
            let random = Random::seeded(seed ^ number.rotate_right(8));
            let client = Client {
                number,
                nodes: nodes.clone(),
                random,
                begin,
                next: 0,
                connection: None,
                done: Vec::new(),
            };
            tasks.spawn(client.work(answered.clone(), stopped.clone()));
        }
        Self { tasks, answers, stop }
    }

    /// Waits for `more` further answers.
    async fn answered(&self, more: u64) {
        let mut answers = self.answers.clone();
        let goal = *answers.borrow() + more;
        let reached =
            timeout(group0_testkit::cluster::WAIT_MAX, answers.wait_for(|count| *count >= goal))
                .await
                .is_ok();
        assert!(reached, "{more} more answers did not arrive");
    }

    async fn stop(mut self) -> Vec<Operation> {
        self.stop.send_replace(true);
        let mut all = Vec::new();
        while let Some(one) = self.tasks.join_next().await {
            all.append(&mut one.expect("a client does not panic"));
        }
        all
    }
}

/// A client that switches between nodes.
struct Client {
    number: u64,
    nodes: Vec<SocketAddr>,
    random: Random,
    begin: Instant,
    next: u64,
    connection: Option<(usize, CqlClient)>,
    done: Vec<Operation>,
}

impl Client {
    async fn work(
        mut self,
        answered: watch::Sender<u64>,
        stopped: watch::Receiver<bool>,
    ) -> Vec<Operation> {
        let mut ticks = interval(REQUEST_EVERY);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !*stopped.borrow() {
            ticks.tick().await;
            if self.random.within(0..16) == 0 {
                self.connection = None;
            }
            match self.connection.take() {
                Some((node, client)) => self.connection = self.send(node, client).await,
                None => self.connection = self.connect().await,
            }
            answered.send_modify(|count| *count += 1);
        }
        self.done
    }

    /// Connects to a random node. Returns `None` if the node has not completed the upgrade or does
    /// not answer.
    async fn connect(&mut self) -> Option<(usize, CqlClient)> {
        let node =
            usize::try_from(self.random.within(0..self.nodes.len() as u64)).expect("few nodes");
        let connected = timeout(ANSWER_MAX, async {
            let mut client = CqlClient::connect(self.nodes[node]).await?;
            let query = "SELECT value FROM system.scylla_local WHERE key = 'group0_upgrade_state'";
            let is_final =
                client.query(query).await?.into_rows().rows == [[Some(Value::text(FINAL))]];
            Ok::<_, ClientError>(is_final.then_some((node, client)))
        });
        connected.await.ok()?.ok()?
    }

    async fn send(&mut self, node: usize, mut client: CqlClient) -> Option<(usize, CqlClient)> {
        self.next += 1;
        let tag = format!("{}-{}", self.number, self.next);
        let statement = match self.random.within(0..4) {
            0 => None,
            _ => Some(Statement::random(&mut self.random, self.next * CLIENTS + self.number)),
        };
        let text = statement.as_ref().map_or_else(history::query, |statement| statement.text(&tag));
        let requested_at = self.begin.elapsed();
        let answer = timeout(ANSWER_MAX, client.query(&text)).await;
        let answered_at = self.begin.elapsed();
        let is_connected = matches!(answer, Ok(Ok(_) | Err(ClientError::Server(_))));
        let kind = match statement {
            Some(statement) => Some(OperationKind::Change(statement, reply(answer.ok()))),
            None => answer
                .ok()
                .and_then(Result::ok)
                .map(|answer| OperationKind::Columns(history::columns(&answer.into_rows()))),
        };
        self.done.extend(kind.map(|kind| Operation {
            tag,
            node,
            requested_at,
            answered_at,
            kind,
            was_final: true,
        }));
        is_connected.then_some((node, client))
    }
}

fn reply(answer: Option<Result<Answer, ClientError>>) -> Reply {
    match answer {
        Some(Ok(Answer::SchemaChange(_))) => Reply::Changed,
        Some(Ok(_)) => Reply::Nothing,
        Some(Err(ClientError::Server(ErrorBody::Cql(error)))) => Reply::of(&error),
        Some(Err(_)) | None => Reply::Unknown,
    }
}
