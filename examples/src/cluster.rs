//! Runs the operator and its cluster as child processes. Both demos use this file.

use crate::{
    Why,
    progress::{self, Progress},
    screen,
};
use group0_operator::testing::{
    client::group0_node::admin::Admin,
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
};
use std::{
    env, fs,
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    process::{Child, Command},
    sync::watch,
    time::{sleep, timeout},
};

/// The file in which the operator stores the object.
const STATUS: &str = "status.yaml";
/// The time limit of a call to the Admin service.
const CALL: Duration = Duration::from_secs(5);
/// How often the files of the operator are checked.
const LOOK_EVERY: Duration = Duration::from_millis(10);
const DRAW_EVERY: Duration = Duration::from_millis(50);
/// The time limit for the operator to stop its nodes and exit.
const END: Duration = Duration::from_secs(20);

/// The path of another program of this project, from the same build folder.
pub fn program(name: &str) -> Result<PathBuf, Why> {
    let example = env::current_exe().map_err(|error| error.to_string())?;
    let bin = example
        .parent()
        .and_then(Path::parent)
        .ok_or("this program is not in Cargo's build folder")?;
    Ok(bin.join(name))
}

/// A running operator and its cluster.
pub struct Cluster {
    operator: Child,
    folder: PathBuf,
    file: PathBuf,
    addresses: Vec<IpAddr>,
    pub(crate) progress: watch::Receiver<Progress>,
}

impl Cluster {
    /// Starts `group0-operator local` with `nodes` nodes, in a new folder under `demo/`. `example`
    /// names a `Group0Upgrade` manifest in `examples/`; the operator uses a copy of it.
    pub async fn start(nodes: u8, example: &str, settings: &[&str]) -> Result<Self, Why> {
        let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new("."));
        let folder = checkout.join("demo").join(std::process::id().to_string());
        let file = folder.join(example);
        let copied = fs::create_dir_all(&folder)
            .and_then(|()| fs::copy(checkout.join("examples").join(example), &file));
        copied.map_err(|error| format!("{}: {error}", file.display()))?;
        let mut command = Command::new(program("group0-operator")?);
        command.arg("local").arg("--file").arg(&file).arg("--dir").arg(&folder);
        command
            .args(["--nodes", &nodes.to_string(), "--stay", "--node-binary"])
            .arg(program("group0-node")?);
        command.args(settings.iter().flat_map(|setting| ["--node-setting", setting]));
        command.args(screen::is_verbose().then_some("--verbose"));
        let progress = progress::follow(folder.join(STATUS));
        if screen::is_drawn() {
            command.stdout(Stdio::null());
            tokio::spawn(draw(progress.clone()));
        }
        let operator = command
            .stdin(Stdio::null())
            .spawn()
            .map_err(|error| format!("group0-operator: {error}; run make build first"))?;
        let mut cluster = Self { operator, folder, file, addresses: Vec::new(), progress };
        match cluster.find_addresses(nodes).await {
            Ok(()) => Ok(cluster),
            Err(why) => cluster.stop().await.and(Err(why)),
        }
    }

    async fn find_addresses(&mut self, nodes: u8) -> Result<(), Why> {
        let path = self.folder.join("subnet");
        let subnet = loop {
            match fs::read_to_string(&path) {
                Ok(text) => break text,
                Err(_) => self.still_runs()?,
            }
            sleep(LOOK_EVERY).await;
        };
        let address = |index| {
            format!("{}.{index}", subnet.trim())
                .parse()
                .map_err(|_| format!("{}: '{subnet}' is not a subnet", path.display()))
        };
        self.addresses = (1..=nodes).map(address).collect::<Result<_, Why>>()?;
        Ok(())
    }

    /// Returns an error if the operator has exited.
    pub fn still_runs(&mut self) -> Result<(), Why> {
        match self.operator.try_wait() {
            Ok(None) => Ok(()),
            Ok(Some(status)) => {
                Err(format!("group0-operator has exited ({status}); its messages are above"))
            }
            Err(error) => Err(error.to_string()),
        }
    }

    /// The addresses of the nodes.
    pub fn addresses(&self) -> &[IpAddr] {
        &self.addresses
    }

    /// The folder with the files of operator and nodes.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Waits until the operator reports the phase Complete.
    pub async fn completed(&mut self) -> Result<(), Why> {
        while self.phase() != Phase::Complete {
            self.still_runs()?;
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// The phase in the status file of the operator.
    pub fn phase(&self) -> Phase {
        self.status().map_or(Phase::Pending, |status| status.phase)
    }

    /// The status that the operator wrote last; `None` before the first time.
    pub fn status(&self) -> Option<Group0UpgradeStatus> {
        self.progress.borrow().status.clone()
    }

    /// The operator's own copy of the example.
    pub fn file(&self) -> &Path {
        &self.file
    }

    /// A connection to the Admin service of each node.
    pub async fn admins(&self) -> Result<Vec<Admin>, Why> {
        let mut admins = Vec::new();
        for address in &self.addresses {
            admins.push(Admin::connect(SocketAddr::new(*address, 7001), CALL, None).await?);
        }
        Ok(admins)
    }

    /// Stops the operator, which stops its nodes.
    pub async fn stop(&mut self) -> Result<(), Why> {
        let pid = self
            .operator
            .id()
            .and_then(|pid| i32::try_from(pid).ok())
            .and_then(rustix::process::Pid::from_raw);
        if let Some(pid) = pid {
            // An error means that the operator has exited already.
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        }
        match timeout(END, self.operator.wait()).await {
            Ok(Ok(status)) if status.success() => Ok(()),
            Ok(Ok(status)) => Err(format!("group0-operator has ended with {status}")),
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => {
                Err(format!("group0-operator has not ended {} s after SIGTERM", END.as_secs()))
            }
        }
    }

    /// Removes the cluster's folder, and `demo/` if it is empty then.
    pub fn remove(&self) {
        // Ignore errors: git ignores `demo/`, so leftovers do no harm.
        let _ = fs::remove_dir_all(&self.folder);
        let _ = self.folder.parent().map(fs::remove_dir);
    }
}

/// The status that the operator of this folder wrote last.
pub fn status_in(folder: &Path) -> Option<Group0UpgradeStatus> {
    parsed_status(&fs::read_to_string(folder.join(STATUS)).ok()?)
}

/// Goes through JSON, whose code for this type the operator's library has already.
pub(crate) fn parsed_status(yaml: &str) -> Option<Group0UpgradeStatus> {
    let json = serde_saphyr::from_str::<serde_json::Value>(yaml).ok()?.to_string();
    serde_json::from_str::<Group0Upgrade>(&json).ok()?.status
}

/// Keeps the screen up to date. It changes no more once the operator has ended.
async fn draw(progress: watch::Receiver<Progress>) {
    loop {
        progress.borrow().status.iter().for_each(screen::draw);
        sleep(DRAW_EVERY).await;
    }
}
