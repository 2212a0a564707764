//! A folder for `group0-operator local`, of any release.

use crate::running::eventually;
use group0_operator::testing::crd::{Group0Upgrade, Group0UpgradeStatus};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};
use tempfile::TempDir;

/// The smallest `Group0Upgrade`. More fields of its spec can be appended.
pub const UPGRADE: &str = "\
apiVersion: group0.dev/v1alpha1
kind: Group0Upgrade
metadata:
  name: demo
spec:
  clusterRef:
    statefulSets: [db]
";

/// A `Group0Upgrade` and its cluster. Dropping it kills the nodes that still run.
pub struct Folder(TempDir);

impl Folder {
    /// Creates a folder with this `Group0Upgrade`.
    pub fn new(upgrade: &str) -> Self {
        let folder = Self(TempDir::new().unwrap());
        fs::write(folder.file(), upgrade).unwrap();
        folder
    }

    /// The whole folder.
    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// The user's file.
    pub fn file(&self) -> PathBuf {
        self.path().join("upgrade.yaml")
    }

    /// The folder that the operator gets as `--dir`.
    pub fn dir(&self) -> PathBuf {
        self.path().join("cluster")
    }

    /// The folder of one node.
    pub fn node_folder(&self, index: usize) -> PathBuf {
        self.dir().join("nodes").join(index.to_string())
    }

    /// Returns the command `local` with these programs.
    pub fn command(&self, operator: impl AsRef<Path>, node: impl AsRef<Path>) -> Command {
        let mut command = Command::new(operator.as_ref());
        command.arg("local").arg("--file").arg(self.file()).arg("--dir").arg(self.dir());
        command.arg("--node-binary").arg(node.as_ref());
        command
    }

    /// Starts such a command, which adds to [`Self::log`].
    pub fn spawn(&self, command: &mut Command) -> Child {
        let log = File::options().create(true).append(true).open(self.path().join("operator.log"));
        command.stdout(Stdio::null()).stderr(log.unwrap()).spawn().unwrap()
    }

    /// The log output of the operators.
    pub fn log(&self) -> String {
        fs::read_to_string(self.path().join("operator.log")).unwrap_or_default()
    }

    /// Changes a field of the spec by `local set`. Names the file without its folder, as the manual does.
    pub fn set(&self, operator: impl AsRef<Path>, field: &str, value: &str) {
        let mut command = Command::new(operator.as_ref());
        command.args(["local", "set", "--file", "upgrade.yaml", field, value]);
        assert!(command.current_dir(self.path()).status().unwrap().success(), "{field} {value}");
    }

    /// The operator's last status.
    pub fn status(&self) -> Option<Group0UpgradeStatus> {
        let text = fs::read_to_string(self.dir().join("status.yaml")).ok()?;
        let json = serde_saphyr::from_str::<serde_json::Value>(&text).unwrap().to_string();
        serde_json::from_str::<Group0Upgrade>(&json).unwrap().status
    }

    /// Waits for a status that fulfils a condition, and returns it.
    pub async fn until(
        &self,
        what: &str,
        holds: impl Fn(&Group0UpgradeStatus) -> bool,
    ) -> Group0UpgradeStatus {
        eventually(async || match self.status() {
            Some(status) if holds(&status) => Ok(status),
            other => Err((what, other, self.log())),
        })
        .await
    }

    /// The processes of the nodes. They are found by the path of their configuration file, because
    /// the operator may not have recorded every process.
    pub fn processes(&self) -> Vec<Pid> {
        let configurations = format!("{}/", self.dir().join("nodes").display());
        let is_node = |pid: &i32| {
            let arguments = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&arguments).contains(&configurations)
        };
        let all = fs::read_dir("/proc").unwrap().flatten();
        let pids = all.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        pids.filter(is_node).filter_map(Pid::from_raw).collect()
    }

    /// Kills the nodes. Waits up to 10 s until they are gone, because their databases stay locked.
    pub fn kill_nodes(&self) {
        for _ in 0..2_000 {
            let nodes = self.processes().into_iter();
            if nodes.filter(|node| kill_process(*node, Signal::KILL).is_ok()).count() == 0 {
                return;
            }
            thread::sleep(Duration::from_millis(5));
        }
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        self.kill_nodes();
    }
}
