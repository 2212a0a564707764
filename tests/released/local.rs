//! Runs `group0-operator local` of any release and reads the status of its nodes. The cluster is
//! new, or comes from an archive.

use crate::{archive, release::Programs};
use group0_api::v1::{Evidence, Status};
use group0_operator::model::crd::{Group0Upgrade, Group0UpgradeStatus};
use group0_testkit::{
    cluster::{Node, WAIT_MAX},
    subnet::Subnet,
};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fmt::Write as _,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::time::sleep;

/// Nodes of each cluster.
pub const NODES: usize = 3;
/// How often the operator's status is read.
const PAUSE: Duration = Duration::from_millis(5);
/// The time limit for killed processes to disappear.
const DEATH_MAX: Duration = Duration::from_secs(10);

/// A folder with a `Group0Upgrade` and its cluster. Dropping it kills the operator and the nodes.
pub struct Local {
    operator: Option<Child>,
    /// Only for reading statuses: the operator starts the processes.
    nodes: Vec<Node>,
    subnet: String,
    folder: TempDir,
    _lock: Option<Subnet>,
}

impl Local {
    /// Creates a folder for a new cluster with this `Group0Upgrade`.
    pub fn new(upgrade: &str) -> Self {
        let local = Self::taken();
        fs::write(local.file(), upgrade).expect("the test's folder can be written");
        local
    }

    /// Unpacks an archived cluster, for a subnet of its own.
    pub fn unpacked(archive: &Path, programs: &Programs) -> Self {
        Self::taken().with(archive, programs)
    }

    /// Creates a cluster on the subnet of archives, from an archive or new.
    pub fn to_record(upgrade: &str, archive: Option<&Path>, programs: &Programs) -> Self {
        let local = Self::on(archive::SUBNET.to_owned(), None);
        if let Some(archive) = archive {
            return local.with(archive, programs);
        }
        fs::write(local.file(), upgrade).expect("the test's folder can be written");
        local
    }

    fn taken() -> Self {
        let lock = Subnet::take();
        let [a, b, c, _] = lock.host(0).octets();
        Self::on(format!("{a}.{b}.{c}"), Some(lock))
    }

    fn on(subnet: String, lock: Option<Subnet>) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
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

    /// The whole folder.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The user's file.
    pub fn file(&self) -> PathBuf {
        self.folder.path().join("upgrade.yaml")
    }

    /// The folder that the operator gets as `--dir`.
    pub fn cluster(&self) -> PathBuf {
        self.folder.path().join("cluster")
    }

    /// The folder of one node.
    pub fn node_folder(&self, index: usize) -> PathBuf {
        self.cluster().join("nodes").join(index.to_string())
    }

    /// All nodes, running or not.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Starts an operator, which stays when the upgrade is complete.
    pub fn start(&mut self, programs: &Programs) {
        assert!(self.operator.is_none(), "one operator at a time");
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.log())
            .expect("the test's folder can be written");
        let mut command = Command::new(&programs.operator);
        command.arg("local").arg("--file").arg(self.file()).arg("--dir").arg(self.cluster());
        command
            .args(["--stay", "--subnet", &self.subnet, "--node-binary"])
            .arg(&programs.node)
            .env("RUST_LOG", "info");
        self.operator = Some(
            command
                .stdout(Stdio::null())
                .stderr(log)
                .spawn()
                .expect("the operator's program starts"),
        );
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
        let began = Instant::now();
        // The databases stay locked until the processes are gone.
        while began.elapsed() < DEATH_MAX && self.kill_nodes() > 0 {
            thread::sleep(PAUSE);
        }
    }

    /// Kills all node processes of this cluster and returns how many there were. Finds them by the
    /// path of their configuration file, because the operator may not have recorded every process.
    fn kill_nodes(&self) -> usize {
        let configurations = format!("{}/", self.cluster().join("nodes").display());
        let pids = fs::read_dir("/proc")
            .into_iter()
            .flatten()
            .flatten()
            .filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let is_node = |pid: &i32| {
            let arguments = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&arguments).contains(&configurations)
        };
        let nodes = pids.filter(is_node).filter_map(Pid::from_raw);
        nodes.filter(|node| kill_process(*node, Signal::KILL).is_ok()).count()
    }

    /// Changes a field of spec by `local set`.
    pub fn set(&self, programs: &Programs, field: &str, value: &str) {
        let mut command = Command::new(&programs.operator);
        command.args(["local", "set", "--file"]).arg(self.file()).args([field, value]);
        assert!(
            command.status().expect("the operator's program starts").success(),
            "{field} {value}"
        );
    }

    /// The operator's last status.
    pub fn status(&self) -> Option<Group0UpgradeStatus> {
        let text = fs::read_to_string(self.cluster().join("status.yaml")).ok()?;
        serde_saphyr::from_str::<Group0Upgrade>(&text).expect("a Group0Upgrade").status
    }

    /// Waits for a status that fulfils a condition, and returns it.
    pub async fn until(
        &self,
        what: &str,
        holds: impl Fn(&Group0UpgradeStatus) -> bool,
    ) -> Group0UpgradeStatus {
        let begin = Instant::now();
        loop {
            let status = self.status();
            if let Some(status) = status.as_ref().filter(|status| holds(status)) {
                return status.clone();
            }
            let log = || fs::read_to_string(self.log()).unwrap_or_default();
            assert!(begin.elapsed() < WAIT_MAX, "not {what}: {status:#?}\n{}", log());
            sleep(PAUSE).await;
        }
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("operator.log")
    }

    /// The nodes that have their data, with their indexes. A node without data was lost and does
    /// not run.
    pub fn alive(&self) -> impl Iterator<Item = (usize, &Node)> {
        self.nodes
            .iter()
            .enumerate()
            .filter(|(index, _)| self.node_folder(*index).join("data/group0.redb").exists())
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
