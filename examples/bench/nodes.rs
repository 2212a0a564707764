//! Three nodes, which `group0-operator local` starts, upgrades and leaves running.

use crate::Why;
use group0_examples::cluster::{program, status_in};
use group0_operator::testing::{client::group0_node::admin::Admin, plan::act::Order};
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs::{self, File},
    io,
    net::{IpAddr, SocketAddr},
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    process::{Child, Command},
    time::{Instant, sleep, timeout},
};

/// The file with the `Group0Upgrade`.
const FILE: &str = "upgrade.yaml";
/// The number of nodes, and of members of etcd.
pub const NODES: u8 = 3;
/// The time limit of an upgrade.
const UPGRADE_MAX: Duration = Duration::from_mins(5);
/// The time limit for a node to become ready after its restart.
const RESTART_MAX: Duration = Duration::from_mins(1);
/// The time limit of an election. It takes about a second.
const ELECTION_MAX: Duration = Duration::from_secs(20);
/// The time limit of a call to the Admin service.
const CALL_MAX: Duration = Duration::from_secs(10);
/// The time limit for a node to disappear after SIGKILL.
const KILL_MAX: Duration = Duration::from_secs(10);
/// The pause between two checks of a state that takes tens of milliseconds to change.
const PAUSE: Duration = Duration::from_millis(5);

/// The nodes of one cluster, and their operator while it runs.
pub struct Nodes {
    folder: PathBuf,
    operator: Option<Child>,
}

/// The memory of a process, in MB.
pub struct Memory {
    /// At present.
    pub now: u64,
    /// The most since the process started.
    pub peak: u64,
}

impl Nodes {
    /// Prepares a cluster in this folder, which must not exist yet. Starts nothing.
    pub fn new(folder: &Path) -> Result<Self, Why> {
        let example = Path::new(env!("CARGO_MANIFEST_DIR"))
            .parent()
            .unwrap_or(Path::new("."))
            .join("examples/upgrade.yaml");
        fs::create_dir(folder)
            .and_then(|()| fs::copy(example, folder.join(FILE)))
            .map_err(|error| format!("{}: {error}", folder.display()))?;
        Ok(Self { folder: folder.to_owned(), operator: None })
    }

    /// Starts the nodes without upgrading them.
    pub async fn start(&mut self) -> Result<(), Why> {
        self.set_dry_run(true).await?;
        self.operate().await?;
        self.set_dry_run(false).await
    }

    /// Upgrades the nodes to group 0. Starts them before if they do not run.
    pub async fn upgrade(&mut self) -> Result<(), Why> {
        self.operate().await
    }

    /// Edits the file with the `Group0Upgrade`. In a dry run, the operator only starts the nodes.
    async fn set_dry_run(&mut self, is_set: bool) -> Result<(), Why> {
        let (file, value) = (self.folder.join(FILE), is_set.to_string());
        self.run(&["local", "set", "--file", &file.to_string_lossy(), "dryRun", &value]).await
    }

    async fn operate(&mut self) -> Result<(), Why> {
        let (file, dir, nodes) = (self.folder.join(FILE), self.folder.clone(), NODES.to_string());
        let (file, dir) = (file.to_string_lossy(), dir.to_string_lossy());
        self.run(&["local", "--keep-running", "--nodes", &nodes, "--file", &file, "--dir", &dir])
            .await
    }

    /// Runs `group0-operator` until it ends.
    async fn run(&mut self, arguments: &[&str]) -> Result<(), Why> {
        let log = self.folder.join("operator.log");
        let output = File::create(&log).and_then(|log| Ok((log.try_clone()?, log)));
        let (errors, output) = output.map_err(|error| format!("{}: {error}", log.display()))?;
        let mut command = Command::new(program("group0-operator")?);
        command.args(arguments).stdin(Stdio::null()).stdout(output).stderr(errors);
        // Ctrl-C in a terminal must reach only this program, which ends the others in order.
        let operator = command.process_group(0).kill_on_drop(true).spawn();
        let operator = operator.map_err(|error| format!("group0-operator: {error}"))?;
        let ended = timeout(UPGRADE_MAX, self.operator.insert(operator).wait()).await;
        let how = match ended {
            Ok(Ok(status)) if status.success() => return Ok(()),
            Ok(Ok(status)) => status.to_string(),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("not done within {} s", UPGRADE_MAX.as_secs()),
        };
        let text = fs::read_to_string(&log).unwrap_or_default();
        let last = text.lines().last().unwrap_or("(none)");
        Err(format!("group0-operator local: {how}; the last line of its output: {last}"))
    }

    /// How long the nodes refused schema changes during the upgrade, as the operator reports it.
    pub fn synchronize_window(&self) -> Result<Duration, Why> {
        let millis = status_in(&self.folder).and_then(|status| status.synchronize_window_millis);
        let millis = millis.and_then(|millis| u64::try_from(millis).ok());
        let missing =
            || format!("{}: the status has no synchronizeWindowMillis", self.folder.display());
        millis.map(Duration::from_millis).ok_or_else(missing)
    }

    /// Restarts a follower: the last node in [`Self::leader_first`]. Returns the time until the
    /// node is ready again.
    pub async fn restart(&self) -> Result<Duration, Why> {
        let nodes = self.leader_first().await?;
        let address = nodes.last().ok_or("there is no node")?.ip();
        let admin = admin(address).await?;
        let status = admin.status().await?;
        let order = Order { run_id: "bench".into(), epoch: status.operator_epoch, plan: None };
        let start = Instant::now();
        admin.restart(&order, status.generation).await.map_err(|error| error.to_string())?;
        let mut has_stopped = false;
        loop {
            let is_ready = is_ready(address).await;
            if is_ready && has_stopped {
                return Ok(start.elapsed());
            }
            has_stopped |= !is_ready;
            if start.elapsed() > RESTART_MAX {
                return Err(format!(
                    "{address} is not ready {} s after its restart",
                    RESTART_MAX.as_secs()
                ));
            }
            sleep(Duration::from_millis(1)).await;
        }
    }

    /// The memory of each node.
    pub fn memory(&self) -> Result<Vec<Memory>, Why> {
        let of_node = |index| {
            let pid = self.pid(index).ok_or_else(|| format!("node {index} does not run"))?;
            let path = format!("/proc/{}/status", pid.as_raw_nonzero());
            let text = fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;
            let field = |name: &str| {
                let line = text.lines().find_map(|line| line.strip_prefix(name))?;
                let kilobytes: u64 =
                    line.trim_start_matches(':').trim().strip_suffix(" kB")?.parse().ok()?;
                Some(kilobytes * 1024 / 1_000_000)
            };
            let both = field("VmRSS").zip(field("VmHWM"));
            let memory = both.map(|(now, peak)| Memory { now, peak });
            memory.ok_or_else(|| format!("{path}: no VmRSS or VmHWM"))
        };
        (0..NODES).map(of_node).collect()
    }

    /// The processor time that the threads of all nodes have used so far.
    pub fn processor_time(&self) -> Result<Duration, Why> {
        let of_thread = |thread: fs::DirEntry| {
            let text = fs::read_to_string(thread.path().join("schedstat")).ok()?;
            text.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
        };
        let of_node = |index| {
            let pid = self.pid(index).ok_or_else(|| format!("node {index} does not run"))?;
            let path = format!("/proc/{}/task", pid.as_raw_nonzero());
            let threads = fs::read_dir(&path).map_err(|error| format!("{path}: {error}"))?;
            Ok(threads.flatten().filter_map(of_thread).sum::<Duration>())
        };
        (0..NODES).map(of_node).sum()
    }

    /// The disk space that the data of the first node takes, in MB.
    pub fn disk_megabytes(&self) -> Result<u64, Why> {
        let folder = self.folder.join("nodes/0/data");
        let blocks: io::Result<u64> = fs::read_dir(&folder)
            .and_then(|files| files.map(|file| Ok(file?.metadata()?.blocks())).sum());
        Ok(blocks.map_err(|error| format!("{}: {error}", folder.display()))? * 512 / 1_000_000)
    }

    /// The address of each node.
    pub fn addresses(&self) -> Result<Vec<IpAddr>, Why> {
        let path = self.folder.join("subnet");
        let subnet = fs::read_to_string(&path).unwrap_or_default();
        let address = |index| format!("{}.{index}", subnet.trim()).parse();
        let addresses = (1..=NODES).map(address).collect::<Result<_, _>>();
        addresses.map_err(|_| format!("{}: '{subnet}' is not a subnet", path.display()))
    }

    /// The CQL addresses of the nodes.
    pub fn cql(&self) -> Result<Vec<SocketAddr>, Why> {
        Ok(self.addresses()?.into_iter().map(cql).collect())
    }

    /// The CQL addresses of the nodes, the leader of group 0 first. Waits for an election.
    pub async fn leader_first(&self) -> Result<Vec<SocketAddr>, Why> {
        let since = Instant::now();
        while since.elapsed() < ELECTION_MAX {
            let (mut leaders, mut others) = (Vec::new(), Vec::new());
            for address in self.addresses()? {
                let status = admin(address).await?.status().await?;
                let leads = status.group.is_some_and(|group| group.leader == status.host_id);
                if leads { &mut leaders } else { &mut others }.push(cql(address));
            }
            if leaders.len() == 1 {
                leaders.append(&mut others);
                return Ok(leaders);
            }
            sleep(PAUSE).await;
        }
        Err(format!("group 0 has no leader for {} s", ELECTION_MAX.as_secs()))
    }

    /// Ends the operator and all nodes.
    pub async fn stop(&mut self) -> Result<(), Why> {
        // The operator first, because it would start the nodes again.
        if let Some(mut operator) = self.operator.take() {
            operator.kill().await.map_err(|error| format!("group0-operator: {error}"))?;
        }
        let killed = Instant::now();
        for index in 0..NODES {
            while let Some(pid) = self.pid(index) {
                // An error means that the process has just ended.
                let _ = kill_process(pid, Signal::KILL);
                if killed.elapsed() > KILL_MAX {
                    return Err(format!("process {pid:?} does not end after SIGKILL"));
                }
                sleep(PAUSE).await;
            }
        }
        Ok(())
    }

    /// The process of a node, found by its configuration file. It is not a child of this process.
    fn pid(&self, index: u8) -> Option<Pid> {
        let config = self.folder.join("nodes").join(index.to_string()).join("node.yaml");
        let is_it = |pid: &i32| {
            let arguments = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let mut arguments = arguments.split(|byte| *byte == 0);
            arguments.any(|argument| argument == b"--config")
                && arguments.next() == Some(config.as_os_str().as_encoded_bytes())
        };
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        let mut pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        pids.find(is_it).and_then(Pid::from_raw)
    }
}

fn cql(address: IpAddr) -> SocketAddr {
    SocketAddr::new(address, 9042)
}

async fn admin(address: IpAddr) -> Result<Admin, Why> {
    Admin::connect(SocketAddr::new(address, 7001), CALL_MAX, None).await
}

/// Asks the `/readyz` of a node.
async fn is_ready(address: IpAddr) -> bool {
    let ask = async {
        let mut socket = TcpStream::connect((address, 10000)).await?;
        socket.write_all(b"GET /readyz HTTP/1.0\r\n\r\n").await?;
        let mut answer = String::new();
        socket.read_to_string(&mut answer).await?;
        Ok::<_, io::Error>(answer.contains(" 200 "))
    };
    matches!(timeout(CALL_MAX, ask).await, Ok(Ok(true)))
}
