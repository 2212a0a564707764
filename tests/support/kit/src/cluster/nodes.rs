//! A cluster of real nodes, and operations on all of them.

use super::{Node, Start, brief, encryption::Encryption, subnet::Subnet};
use crate::running::eventually;
use group0_api::v1::Status;
use tempfile::TempDir;

/// The upgrade state of a node that has completed the upgrade.
pub const FINAL: &str = "use_post_raft_procedures";

/// The nodes of one cluster, on their own subnet. Dropping this value ends the processes and
/// removes the folder.
pub struct Cluster {
    // This field comes first because Rust drops fields in the order of their declaration. The node
    // processes must end before their folder is removed and before another test may use their
    // subnet.
    nodes: Vec<Node>,
    encryption: Option<Encryption>,
    _folder: TempDir,
    _subnet: Subnet,
}

impl Cluster {
    /// Creates a cluster whose nodes are not started yet.
    pub fn new(size: usize) -> Self {
        Self::of(size, false)
    }

    /// Creates a cluster with TLS between nodes and on their Admin services. The nodes are not
    /// started yet.
    pub fn encrypted(size: usize) -> Self {
        Self::of(size, true)
    }

    fn of(size: usize, encrypted: bool) -> Self {
        let (subnet, folder) = (Subnet::take(), tempfile::tempdir().expect("a temporary folder"));
        let encryption = encrypted.then(|| Encryption::new(folder.path().join("tls")));
        let seed = subnet.host(0);
        let node = |index| {
            let address = subnet.host(index);
            Node::new(address, seed, folder.path().join(address.to_string()), encryption.clone())
        };
        Self { nodes: (0..size).map(node).collect(), encryption, _folder: folder, _subnet: subnet }
    }

    /// The certificates of an encrypted cluster.
    pub fn encryption(&self) -> &Encryption {
        self.encryption.as_ref().expect("the cluster is encrypted")
    }

    /// The nodes.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// The node with this index.
    pub fn node(&mut self, index: usize) -> &mut Node {
        &mut self.nodes[index]
    }

    /// Waits until the cluster is healthy: every node serves clients and sees every other node as
    /// up. Each pair of nodes must also have compared schemas, and neither may have restarted since
    /// then. The operator waits for the same conditions between two restarts.
    pub async fn settled(&self) -> Vec<Status> {
        let mut seen = Vec::new();
        for node in &self.nodes {
            seen.push(node.until("to serve", |status| status.ready && status.bootstrapped).await);
        }
        let lives: Vec<(String, u64)> =
            seen.iter().map(|status| (status.host_id.clone(), status.generation)).collect();
        for node in &self.nodes {
            node.until("to see all others up", |status| sees(status, &lives)).await;
        }
        seen
    }

    /// Starts every node, and waits until the cluster is settled.
    pub async fn start(&mut self, start: &Start) -> Vec<Status> {
        self.nodes.iter_mut().for_each(|node| node.start(start));
        self.settled().await
    }

    /// Lets every node proceed, and waits as [`Self::complete`] does.
    pub async fn upgrade(&self) -> String {
        for node in &self.nodes {
            node.proceed().await.expect("a settled node proceeds");
        }
        self.complete().await
    }

    /// Restarts one node and waits until the cluster is settled.
    pub async fn roll(&mut self, index: usize, start: &Start) {
        self.nodes[index].stop().await;
        self.nodes[index].start(start);
        self.settled().await;
    }

    /// Waits until an injection has killed one of the nodes, and returns its index.
    pub async fn first_killed(&mut self) -> usize {
        let ends = self.nodes.iter_mut().map(|node| Box::pin(node.killed()));
        futures::future::select_all(ends).await.1
    }

    /// Waits until all nodes have completed the upgrade, and returns the id of their group 0. Fails
    /// if the nodes are in different groups. A node that was down may still lack the newest schema
    /// changes.
    pub async fn complete(&self) -> String {
        let mut groups = Vec::new();
        for node in &self.nodes {
            let status = node.until("to be final", |status| status.upgrade_state == FINAL).await;
            groups.push(status.group.unwrap_or_default().id);
        }
        assert!(
            groups.iter().all(|id| *id == groups[0] && !id.is_empty()),
            "more than one group: {groups:?}"
        );
        groups.remove(0)
    }

    /// Returns the schema rows of the cluster. Fails unless all nodes have the same rows. No client
    /// may change the schema during this call.
    pub async fn same_schema(&self) -> Vec<String> {
        same_schema(&self.nodes).await
    }
}

/// Waits until all nodes report one schema version, and returns the status of the first. Any node
/// may be behind, the first too.
async fn agreed(nodes: &[Node]) -> Status {
    eventually(async || {
        let mut statuses = Vec::new();
        for node in nodes {
            statuses.push(node.until("to answer", |_| true).await);
        }
        if statuses.iter().any(|status| status.schema_version != statuses[0].schema_version) {
            return Err((
                "the schema versions differ",
                statuses.iter().map(brief).collect::<Vec<_>>(),
            ));
        }
        Ok(statuses.remove(0))
    })
    .await
}

/// Returns the schema rows of these nodes. Fails unless all nodes have the same rows. No client may
/// change the schema during this call.
///
/// After the upgrade, the deletions of whole rows may differ, because each node purges them at its
/// own time.
pub async fn same_schema(nodes: &[Node]) -> Vec<String> {
    let is_final = agreed(nodes).await.upgrade_state == FINAL;
    let mut rows = Vec::new();
    for node in nodes {
        rows.push(node.schema().await.expect("a node that serves answers"));
    }
    // A row with cells ends with a brace, and the deletion of a row ends with its timestamp.
    let compared = |rows: &[String]| -> Vec<String> {
        rows.iter().filter(|row| !is_final || row.ends_with('}')).cloned().collect()
    };
    let expected = compared(&rows[0]);
    for (node, other) in nodes.iter().zip(&rows) {
        let other = compared(other);
        assert!(
            other == expected,
            "{} differs from the first node: {}",
            node.address(),
            difference(&expected, &other)
        );
    }
    rows.remove(0)
}

/// Whether the node with this status sees every peer as up and has compared schemas with it. A
/// comparison counts only if neither node has restarted since then. `lives` lists the host id and
/// the current gossip generation of each node.
fn sees(status: &Status, lives: &[(String, u64)]) -> bool {
    lives.iter().filter(|(host, _)| *host != status.host_id).all(|(host, generation)| {
        let same = |peer: &&group0_api::v1::PeerStatus| {
            peer.host_id == *host && peer.up && peer.generation == *generation
        };
        status
            .peers
            .iter()
            .find(same)
            .is_some_and(|peer| peer.pulled_from_generation == *generation)
    })
}

fn difference(one: &[String], other: &[String]) -> String {
    let only = |a: &[String], b: &[String]| {
        a.iter().filter(|row| !b.contains(row)).take(5).cloned().collect::<Vec<_>>()
    };
    format!("only here {:?}, only there {:?}", only(one, other), only(other, one))
}
