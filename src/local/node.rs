//! Manages one node of a local cluster: its files, its process, and its template (the local
//! equivalent of a pod template).

use super::{
    folder,
    process::{Identity, Launch, Process},
    restarts::Restarts,
    subnet::Subnet,
};
use crate::{
    client::{follow::Follow, group0_node::stream},
    crd::{FLAG, HOLD},
    error::Error,
    group0_node::{NodeView, ObservedNode},
    observation::{KubernetesNode, NodeName, Part, Pod, PodState},
    stored::journal::Failure,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use std::{
    collections::BTreeMap,
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};
use tokio::sync::Notify;

/// The folder with the node's data, in the node's folder. A node that loses it becomes another
/// host.
const DATA: &str = "data";
/// The file in a node's folder which shows that the node was left running because of
/// `--keep-running`.
const KEPT: &str = "kept";

/// The settings that all nodes of a cluster share.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The name of the cluster, `cluster_name` in the configuration.
    pub name: String,
    /// The subnet in which the nodes listen.
    pub subnet: Subnet,
    /// How many there are.
    pub count: u32,
    /// The port of the Admin service.
    pub admin_port: u16,
    /// Further configuration keys for new nodes.
    pub settings: Vec<(String, String)>,
    /// The node's program.
    pub program: PathBuf,
    /// How long one call may take.
    pub limit: Duration,
    /// Notified of every change.
    pub changed: Arc<Notify>,
}

/// One node.
#[derive(Debug)]
pub struct Node {
    index: u32,
    name: NodeName,
    folder: PathBuf,
    cluster: Cluster,
    process: Process,
    since: Timestamp,
    follow: Follow<ObservedNode>,
    restarts: Restarts,
    /// Whether the node's process keeps running when this program ends. This is so if the node was
    /// left running because of `--keep-running`, or if another program has started it.
    keeps_running: bool,
    /// The version of the simulated pod of this node. It grows with every change.
    version: u64,
}

/// The content of the node's configuration file. The keys are those of scylla.yaml.
#[derive(Serialize)]
struct Config<'a> {
    cluster_name: &'a str,
    workdir: &'a Path,
    listen_address: Ipv4Addr,
    rpc_address: Ipv4Addr,
    admin_address: Ipv4Addr,
    admin_port: u16,
    api_address: Ipv4Addr,
    prometheus_address: Ipv4Addr,
    /// All nodes. The first one founds the ring. If it loses its data, it finds the ring through
    /// the others.
    seeds: Vec<Ipv4Addr>,
    #[serde(flatten)]
    settings: BTreeMap<&'a str, &'a str>,
}

/// The process that runs in this node's folder, if one does.
pub fn running(folder: &Path) -> Result<Option<Identity>, Error> {
    let recorded = recorded(folder)?.filter(|identity| identity.is_alive());
    Ok(recorded.or_else(|| Identity::of_config(&folder.join("node.yaml"))))
}

/// The process that last ran in this node's folder, as recorded there.
fn recorded(folder: &Path) -> Result<Option<Identity>, Error> {
    Ok(folder::read(&folder.join("pid"))?.and_then(|text| text.parse().ok()))
}

/// Whether the node's process must keep running when this program ends. This is so if the process
/// was left running because of `--keep-running`, or if another program has started it. Returns
/// `false` if the node has no process yet, because this program then starts one.
fn keeps_running(folder: &Path, running: Option<Identity>) -> Result<bool, Error> {
    let kept = folder.join(KEPT);
    if running.is_none() {
        folder::remove(&kept)?;
        return Ok(false);
    }
    Ok(kept.exists() || recorded(folder)? != running)
}

/// Records a process that was found running, because users stop nodes by the file `pid`.
fn adopt(folder: &Path, identity: Identity, keeps_running: bool) -> Result<(), Error> {
    if recorded(folder)? == Some(identity) {
        return Ok(());
    }
    // Once the process is recorded, only this mark says that another program has started it.
    if keeps_running {
        folder::replace(&folder.join(KEPT), "")?;
    }
    folder::replace(&folder.join("pid"), format!("{identity}\n"))
}

fn is_without_data(folder: &Path) -> bool {
    matches!(folder.join(DATA).try_exists(), Ok(false))
}

impl Cluster {
    fn admin(&self, index: u32) -> SocketAddr {
        SocketAddr::from((self.subnet.address(index), self.admin_port))
    }
}

impl Node {
    /// Attaches to the node's process if one runs. Otherwise starts one with the environment
    /// variables of the node's template. Does not start a node that has lost its data. The template
    /// of a new node does not set the Raft flag (`consistent_cluster_management`).
    pub fn open(
        index: u32,
        name: NodeName,
        folder: PathBuf,
        cluster: Cluster,
    ) -> Result<Self, Error> {
        let address = cluster.admin(index);
        write_config(&folder, &cluster, index)?;
        let changed = cluster.changed.clone();
        let running = running(&folder)?;
        let keeps_running = keeps_running(&folder, running)?;
        let process = match running {
            Some(identity) => {
                adopt(&folder, identity, keeps_running)?;
                Process::attach(identity, move || changed.notify_one())
            }
            None if is_without_data(&folder) => {
                Process::ended_before(recorded(&folder)?.unwrap_or_default())
            }
            None => start(&folder, &cluster)?,
        };
        let follow = stream::follow(address, cluster.limit, None, cluster.changed.clone());
        let stored =
            folder::read(&folder.join("version"))?.and_then(|text| text.trim().parse().ok());
        let version = stored.unwrap_or_else(initial_version);
        let (since, restarts) = (Timestamp::now(), Restarts::default());
        let mut node = Self {
            index,
            name,
            folder,
            cluster,
            process,
            since,
            follow,
            restarts,
            keeps_running,
            version,
        };
        // After an error the caller gets no node, so nobody else would end the process.
        node.next_version().inspect_err(|_| node.end_own())?;
        Ok(node)
    }

    /// The name of the pod that the node stands for.
    pub fn name(&self) -> &NodeName {
        &self.name
    }

    /// The address on which the node listens.
    pub fn address(&self) -> Ipv4Addr {
        self.cluster.subnet.address(self.index)
    }

    /// The address of its Admin service.
    pub fn admin(&self) -> SocketAddr {
        self.cluster.admin(self.index)
    }

    /// Whether the node keeps running when this program ends.
    pub fn keeps_running(&self) -> bool {
        self.keeps_running
    }

    /// Marks the node, so that later invocations of `local` leave it running.
    pub fn keep(&self) -> Result<(), Error> {
        folder::replace(&self.folder.join(KEPT), "")
    }

    /// Changes how long one call may take.
    pub fn set_limit(&mut self, limit: Duration) {
        self.cluster.limit = limit;
        self.reconnect();
    }

    fn reconnect(&mut self) {
        self.follow =
            stream::follow(self.admin(), self.cluster.limit, None, self.cluster.changed.clone());
    }

    /// Returns the observed state of the node and of its simulated pod.
    pub fn view(&self) -> NodeView {
        let identity = self.process.identity();
        let environment = identity.has_in_environment(FLAG).zip(identity.has_in_environment(HOLD));
        let pod = match (self.process.ended(), environment) {
            (None, Some((flag, hold))) => self.pod(PodState::Running, flag, hold),
            (None, None) => {
                Part::Unknown(format!("the environment of process {identity} cannot be read"))
            }
            (Some(how), _) => match self.template() {
                Ok((flag, hold)) => self.pod(PodState::Down(how), flag, hold),
                Err(error) => Part::Unknown(error.to_string()),
            },
        };
        NodeView { pod, node: self.follow.last() }
    }

    fn pod(&self, state: PodState, flag: bool, hold: bool) -> Part<Pod> {
        let pod = Pod {
            uid: self.process.identity().to_string(),
            version: self.version,
            state,
            since: self.since,
            flag,
            hold,
            template_hash: self.cluster.program.display().to_string().replace(' ', "_"),
            kubernetes_node: KubernetesNode::Exists,
            volume_gone: self.has_lost_its_data(),
        };
        Part::Known { value: pod, age: SignedDuration::ZERO }
    }

    /// Whether the node's process has ended and its data was deleted. Its host is then permanently
    /// lost.
    fn has_lost_its_data(&self) -> bool {
        self.process.ended().is_some() && is_without_data(&self.folder)
    }

    fn next_version(&mut self) -> Result<(), Error> {
        self.version += 1;
        folder::replace_without_waiting(
            &self.folder.join("version"),
            &format!("{}\n", self.version),
        )
    }

    /// Gives the pod with this UID a new version, so that requests for older versions fail.
    pub fn touch(&mut self, uid: &str) -> Result<(), Failure> {
        self.require(uid)?;
        self.next_version().map_err(|error| Failure::Unknown(error.to_string()))
    }

    fn require(&self, uid: &str) -> Result<(), Failure> {
        let present = self.process.identity().to_string();
        if present != uid {
            return Err(Failure::Refused(format!(
                "the pod was recreated in the meantime: its UID is {present}, and the request was \
                 for UID {uid}"
            )));
        }
        Ok(())
    }

    fn template(&self) -> Result<(bool, bool), Error> {
        let template = folder::read(&self.folder.join("env"))?.unwrap_or_default();
        let has = |variable: &str| template.lines().any(|line| line == format!("{variable}=true"));
        Ok((has(FLAG), has(HOLD)))
    }

    /// Stops the node's process and starts a new one, which simulates the recreation of a pod.
    /// Fails unless the pod has this UID and this version. If `flag` is true, the new process gets
    /// two settings: the Raft flag, and the hold that delays the upgrade. The new environment is
    /// written to disk first, so that each later start uses it.
    pub async fn recreate(&mut self, uid: &str, version: u64, flag: bool) -> Result<(), Failure> {
        let present = self.process.identity().to_string();
        if present != uid || self.version != version {
            let text = format!(
                "the pod has changed in the meantime: it has UID {present} and version {}, and the \
                 request was for UID {uid} and version {version}",
                self.version
            );
            return Err(Failure::Refused(text));
        }
        self.replace_process(flag).await.map_err(|error| Failure::Unknown(error.to_string()))
    }

    /// Starts the node again with an empty folder for its data, so that it becomes another host.
    /// Fails unless the pod has this UID, its process has ended, and its data was deleted.
    pub fn replace(&mut self, uid: &str, flag: bool) -> Result<(), Failure> {
        self.require(uid)?;
        if !self.has_lost_its_data() {
            return Err(Failure::Refused(
                "the node cannot be replaced: its pod is still running or still has its data"
                    .into(),
            ));
        }
        self.start_with_new_data(flag).map_err(|error| Failure::Unknown(error.to_string()))
    }

    fn start_with_new_data(&mut self, flag: bool) -> Result<(), Error> {
        self.write_environment(flag)?;
        make_data(&self.folder)?;
        self.restart()
    }

    fn write_environment(&self, flag: bool) -> Result<(), Error> {
        let environment = if flag { format!("{FLAG}=true\n{HOLD}=true\n") } else { String::new() };
        folder::replace(&self.folder.join("env"), &environment)
    }

    async fn replace_process(&mut self, flag: bool) -> Result<(), Error> {
        self.write_environment(flag)?;
        self.process.terminate();
        self.process.wait_until_ended(&self.name.name).await?;
        self.restart()
    }

    /// Restarts the node's process if it has ended by itself, as a kubelet does. Does nothing if
    /// the node has lost its data, just as a pod cannot start without its volume.
    ///
    /// Returns an error instead of restarting in two cases:
    ///
    /// - The process has ended too often ([`Restarts`]).
    /// - This invocation of `local` started the process, and the process never answered. A new one
    ///   would fail in the same way. (A process from an earlier invocation is restarted even if it
    ///   never answered, because that invocation may have stopped it.)
    pub fn restart_ended(&mut self) -> Result<(), Error> {
        let Some(how) = self.process.ended().filter(|_| !self.has_lost_its_data()) else {
            return Ok(());
        };
        let has_never_run = self.process.ours && !self.follow.ever_answered();
        if has_never_run
            || !self.restarts.is_one_more_allowed(Timestamp::now().duration_since(self.since))
        {
            return Err(self.never_ran_error(&how));
        }
        tracing::warn!(node = %self.name, how, "the node's process has ended; starting it again");
        self.restart()
    }

    fn restart(&mut self) -> Result<(), Error> {
        self.process = start(&self.folder, &self.cluster)?;
        self.since = Timestamp::now();
        self.next_version()?;
        // The status of the ended process no longer counts.
        self.reconnect();
        Ok(())
    }

    fn never_ran_error(&self, how: &str) -> Error {
        let log = self.folder.join("log");
        let text = fs::read_to_string(&log).unwrap_or_default();
        let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("(none)");
        Error::failure(format!(
            "{} does not run ({how}). The last line of its log: {last}\n  The whole log: {}. Fix the \
             cause and run the same command again",
            self.name,
            log.display()
        ))
    }

    fn end_own(&self) {
        if self.process.ours {
            self.terminate();
        }
    }

    /// Sends SIGTERM to the process.
    pub fn terminate(&self) {
        self.process.terminate();
    }

    /// Waits until the process has ended.
    pub async fn wait_until_ended(&mut self) -> Result<(), Error> {
        self.process.wait_until_ended(&self.name.name).await
    }
}

/// Returns the present time as the version number for a pod that has no recorded version. The time
/// is higher than any earlier version of the pod, which the journal may still hold after the node's
/// `version` file is lost. The operator would ignore a pod whose version is lower than the one in
/// the journal.
fn initial_version() -> u64 {
    Timestamp::now().as_millisecond().unsigned_abs()
}

fn write_config(folder: &Path, cluster: &Cluster, index: u32) -> Result<(), Error> {
    let path = folder.join("node.yaml");
    if path.exists() {
        return Ok(());
    }
    let data = make_data(folder)?;
    let own = cluster.subnet.address(index);
    let config = Config {
        cluster_name: &cluster.name,
        workdir: &data,
        listen_address: own,
        rpc_address: own,
        admin_address: own,
        admin_port: cluster.admin_port,
        api_address: own,
        prometheus_address: own,
        seeds: (0..cluster.count).map(|index| cluster.subnet.address(index)).collect(),
        settings: cluster
            .settings
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect(),
    };
    let text = serde_saphyr::to_string(&config)
        .map_err(|error| Error::failure(format!("{}: {error}", path.display())))?;
    folder::replace(&path, &text)
}

fn make_data(folder: &Path) -> Result<PathBuf, Error> {
    let data = folder.join(DATA);
    fs::create_dir_all(&data).map_err(|error| {
        Error::failure(format!("{}: cannot be created: {error}", data.display()))
    })?;
    Ok(data)
}

fn start(folder: &Path, cluster: &Cluster) -> Result<Process, Error> {
    let template = folder::read(&folder.join("env"))?.unwrap_or_default();
    let variable =
        |line: &str| line.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned()));
    let launch = Launch {
        program: cluster.program.clone(),
        config: folder.join("node.yaml"),
        log: folder.join("log"),
        environment: template.lines().filter_map(variable).collect(),
    };
    let changed = cluster.changed.clone();
    let process = Process::start(&launch, move || changed.notify_one())?;
    let recorded = folder::replace(&folder.join("pid"), format!("{}\n", process.identity()));
    // After an error the caller gets no process, so nobody else would end it.
    recorded.inspect_err(|_| process.terminate())?;
    Ok(process)
}
