//! Runs `group0-operator local` of any release and reads the status of its nodes. The cluster is
//! new, or comes from an archive.

use crate::released::{archive, release::Programs};
use group0_api::v1::{Evidence, Status};
use group0_testkit::{cluster::Node, local::Folder, subnet::Subnet};
use std::{fmt::Write as _, path::Path, process::Child};

/// Nodes of each cluster.
pub const NODES: usize = 3;

/// A folder with a `Group0Upgrade` and its cluster. Dropping it kills the operator and the nodes.
pub struct Local {
    operator: Option<Child>,
    /// Only for reading statuses: the operator starts the processes.
    nodes: Vec<Node>,
    subnet: String,
    pub folder: Folder,
    _lock: Option<Subnet>,
}

impl Local {
    /// Creates a folder for a new cluster with this `Group0Upgrade`.
    pub fn new(upgrade: &str) -> Self {
        let lock = Subnet::take();
        let [a, b, c, _] = lock.host(0).octets();
        Self::on(upgrade, format!("{a}.{b}.{c}"), Some(lock))
    }

    /// Unpacks an archived cluster, for a subnet of its own.
    pub fn unpacked(archive: &Path, programs: &Programs) -> Self {
        Self::new("").with(archive, programs)
    }

    /// Creates a cluster on the subnet of archives, from an archive or new.
    pub fn to_record(upgrade: &str, archive: Option<&Path>, programs: &Programs) -> Self {
        let local = Self::on(upgrade, archive::SUBNET.to_owned(), None);
        if let Some(archive) = archive { local.with(archive, programs) } else { local }
    }

    fn on(upgrade: &str, subnet: String, lock: Option<Subnet>) -> Self {
        let folder = Folder::new(upgrade);
        let node = |index: usize| {
            let address = format!("{subnet}.{}", index + 1).parse().expect("an address");
            Node::new(address, address, folder.path().join("watched").join(index.to_string()), None)
        };
        Self { operator: None, nodes: (0..NODES).map(node).collect(), subnet, folder, _lock: lock }
    }

    fn with(self, archive: &Path, programs: &Programs) -> Self {
        archive::unpack(archive, self.folder.path(), &self.subnet, programs);
        self
    }

    /// All nodes, running or not.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Starts an operator, which stays when the upgrade is complete.
    pub fn start(&mut self, programs: &Programs) {
        assert!(self.operator.is_none(), "one operator at a time");
        let mut command = self.folder.command(&programs.operator, &programs.node);
        command.args(["--stay", "--subnet", &self.subnet]).env("RUST_LOG", "info");
        self.operator = Some(self.folder.spawn(&mut command));
    }

    /// Kills the operator. The nodes continue.
    pub fn kill_operator(&mut self) {
        if let Some(mut operator) = self.operator.take() {
            operator.kill().and_then(|()| operator.wait()).expect("a child can be killed");
        }
    }

    /// Kills the operator and then all nodes, like a power failure.
    pub fn kill(&mut self) {
        self.kill_operator();
        self.folder.kill_nodes();
    }

    /// The nodes that have their data, with their indexes. A node without data was lost and does
    /// not run.
    pub fn alive(&self) -> impl Iterator<Item = (usize, &Node)> {
        self.nodes
            .iter()
            .enumerate()
            .filter(|(index, _)| self.folder.node_folder(*index).join("data/group0.redb").exists())
    }

    /// The stored state of each node, one line each.
    pub async fn stored(&self) -> String {
        let mut text = String::new();
        for (index, node) in self.alive() {
            let status =
                node.until("to have read its database", |status| !status.host_id.is_empty()).await;
            writeln!(text, "db-{index}: {}", stored(&status)).expect("a string takes text");
        }
        text
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        self.kill();
    }
}

/// The part of a node's status that comes from its database.
fn stored(status: &Status) -> String {
    let Evidence { group_id, recovery_stored, in_recovery, plan, removed_host_ids, .. } =
        status.evidence.clone().unwrap_or_default();
    let state = status.evidence.as_ref().map_or("", |evidence| evidence.plan_state().as_str_name());
    let plan = plan.map_or_else(|| "none".to_owned(), |plan| format!("{} {state}", plan.number));
    format!(
        "host {}, epoch {}, {}, flag {:?}, held {}, proceed {}, feature {}, group '{group_id}', \
         recovery ordered {recovery_stored} and under way {in_recovery}, plan {plan}, removed \
         {removed_host_ids:?}",
        status.host_id,
        status.operator_epoch,
        status.upgrade_state,
        status.flag.unwrap_or_default(),
        status.held,
        status.proceed,
        status.feature_enabled,
    )
}
