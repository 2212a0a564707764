//! Tests that an operator can restart a real node in place, without a new pod. The process id,
//! arguments, environment and ports must stay the same. The gossip generation must grow.

use group0_api::v1::Status;
use group0_node::cql::client::CqlClient;
use group0_operator::testing::{
    client::group0_node::admin::Admin, plan::act::Order, stored::journal::Failure,
};
use group0_testkit::cluster::{Cluster, Node, Start, WAIT_MAX};
use std::{fs, net::SocketAddr};

/// The maximum number of attempts. On a busy machine an answer may get lost, but not this often in
/// a row.
const TRIES: usize = 5;

/// The properties of a process that must survive a restart in place.
#[derive(Debug, PartialEq, Eq)]
struct Same {
    pid: u32,
    started: String,
    arguments: Vec<u8>,
    environment: Vec<u8>,
}

impl Same {
    fn of(node: &Node) -> Self {
        let pid = node.pid();
        let read = |file: &str| fs::read(format!("/proc/{pid}/{file}")).expect("the process runs");
        let stat = String::from_utf8(read("stat")).expect("numbers and the name of the program");
        // The fields after the program's name, which is in parentheses. The start time is the
        // twentieth of them.
        let started = stat
            .rsplit_once(')')
            .expect("a name")
            .1
            .split_whitespace()
            .nth(19)
            .expect("a start")
            .to_owned();
        Self { pid, started, arguments: read("cmdline"), environment: read("environ") }
    }
}

async fn connect(node: &Node) -> Result<Admin, String> {
    Admin::connect(SocketAddr::from((node.address(), 7001)), WAIT_MAX, None).await
}

async fn claim(node: &Node, epoch: u64) -> Result<(), Failure> {
    connect(node).await.expect("a settled node listens").claim_epoch(epoch).await
}

/// Requests a restart of a node. If there is no answer, repeats the request, as an operator does. A
/// repeated request cannot restart the node twice, because the request names the generation of the
/// process that must stop.
async fn restart(node: &Node, epoch: u64, generation: u64) -> Result<(), Failure> {
    for _ in 0..TRIES {
        node.until("to answer", |_| true).await;
        let answer = match connect(node).await {
            Ok(admin) => {
                admin
                    .restart(&Order { run_id: "test".to_owned(), epoch, plan: None }, generation)
                    .await
            }
            Err(why) => Err(Failure::Unknown(why)),
        };
        match answer {
            Err(Failure::Unknown(why)) => println!("{why}; once more"),
            answer => return answer,
        }
    }
    Err(Failure::Unknown(format!("no answer in {TRIES} tries")))
}

/// Waits until the node has started again and is ready.
async fn started_again(node: &Node, before: &Status) -> Status {
    let generation = before.generation;
    node.until("to start again", |status| status.generation > generation && status.ready).await
}

#[tokio::test]
async fn a_node_is_restarted_in_place() {
    let mut cluster = Cluster::new(2);
    let before = cluster.start(&Start::held()).await.remove(0);
    let node = &cluster.nodes()[0];
    let same = Same::of(node);
    claim(node, 5).await.expect("nobody has claimed one");

    let refused = restart(node, 4, before.generation).await;
    assert!(
        matches!(&refused, Err(Failure::Refused(why) | Failure::HostAlive(why)) if why.contains("this request, 4, is lower")),
        "{refused:?}"
    );
    let refused = restart(node, 5, before.generation + 1).await;
    assert!(matches!(&refused, Err(Failure::Refused(_))), "{refused:?}");

    restart(node, 5, before.generation).await.expect("it drains and begins anew");
    let after = started_again(node, &before).await;
    assert_eq!((after.host_id.as_str(), after.operator_epoch), (before.host_id.as_str(), 5));
    assert_eq!((after.flag, after.held), (Some(true), true));
    assert!(after.disk_free_bytes > Some(0));
    assert_eq!(Same::of(node), same);
    CqlClient::connect(node.cql()).await.expect("CQL is served on the same port");
    cluster.settled().await;

    restart(node, 5, before.generation).await.expect("that start has ended already");
    assert_eq!(node.status().await.expect("it runs").generation, after.generation);
    restart(node, 5, after.generation).await.expect("a second time too");
    started_again(node, &after).await;
    cluster.node(0).stop().await;
}

/// The claimed epoch must be stored even if the process dies right after its reply.
#[tokio::test]
async fn a_claimed_epoch_is_durable_before_the_reply() {
    let mut cluster = Cluster::new(1);
    cluster.start(&Start::default()).await;
    claim(&cluster.nodes()[0], 7).await.expect("nobody has claimed one");
    cluster.node(0).kill().await;
    cluster.node(0).start(&Start::default());
    let status = cluster.settled().await.remove(0);
    assert_eq!(status.operator_epoch, 7);
    let refused = claim(&cluster.nodes()[0], 6).await;
    assert!(matches!(refused, Err(Failure::Refused(_))), "{refused:?}");
}
