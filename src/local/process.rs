//! Starts, finds and ends the process of a node.
//!
//! A process is identified by its pid and its start time. This prevents signals to an unrelated
//! process that has reused the pid.

use crate::error::Error;
use rustix::process::{Pid, Signal, kill_process};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::{
    process::{Child, Command},
    sync::watch,
    time::{sleep, timeout},
};

/// How long a node may take to end after SIGTERM, before it gets SIGKILL.
const SIGTERM_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a killed process may take to disappear. If it takes longer, the machine has a problem.
const SIGKILL_TIMEOUT: Duration = Duration::from_secs(5);
/// How often to check whether a process still runs, if this program has not started it.
const CHECK_EVERY: Duration = Duration::from_millis(50);

/// Pid and start time (in ticks since the machine was started).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Identity {
    pid: i32,
    started: u64,
}

impl Identity {
    /// The process that has this pid now, unless it has ended.
    fn of(pid: i32) -> Option<Self> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        // The name of the program is in parentheses and may contain anything; state is the first
        // field after it.
        let fields: Vec<_> = stat.rsplit_once(')')?.1.split_whitespace().collect();
        let started = fields.get(19)?.parse().ok()?;
        (!matches!(fields.first(), Some(&("Z" | "X")))).then_some(Self { pid, started })
    }

    /// Finds the process that was started with this configuration file. This is needed if an
    /// earlier invocation of `local` was killed before it could record the pid of the process.
    pub fn of_config(config: &Path) -> Option<Self> {
        let is_it = |pid: &i32| {
            let arguments = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let arguments: Vec<_> = arguments.split(|byte| *byte == 0).collect();
            arguments.windows(2).any(|pair| {
                pair[0] == b"--config" && pair[1] == config.as_os_str().as_encoded_bytes()
            })
        };
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        let mut pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        pids.find(is_it).and_then(Self::of)
    }

    /// Whether it still runs.
    pub fn is_alive(self) -> bool {
        Self::of(self.pid) == Some(self)
    }

    /// Whether this variable is `true` in the environment that it was started with.
    pub fn has_in_environment(self, variable: &str) -> Option<bool> {
        let environment = fs::read(format!("/proc/{}/environ", self.pid)).ok()?;
        let entry = format!("{variable}=true");
        Some(environment.split(|byte| *byte == 0).any(|found| found == entry.as_bytes()))
    }

    fn signal(self, signal: Signal) {
        if let (true, Some(pid)) = (self.is_alive(), Pid::from_raw(self.pid)) {
            // The process may have ended since the check, which is fine.
            let _ = kill_process(pid, signal);
        }
    }
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.pid, self.started)
    }
}

impl std::str::FromStr for Identity {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (pid, started) = text.trim().split_once(' ').ok_or(())?;
        Ok(Self { pid: pid.parse().map_err(drop)?, started: started.parse().map_err(drop)? })
    }
}

/// A process, and how it ended once it has.
#[derive(Debug)]
pub struct Process {
    identity: Identity,
    ended: watch::Receiver<Option<String>>,
    /// Whether this program has started it.
    pub ours: bool,
}

/// How to start a process.
#[derive(Debug)]
pub struct Launch {
    /// The program.
    pub program: PathBuf,
    /// Its configuration.
    pub config: PathBuf,
    /// The file for its output.
    pub log: PathBuf,
    /// Environment variables for the process. In addition, the process inherits the environment of
    /// this program, except variables that begin with `GROUP0_`.
    pub environment: Vec<(String, String)>,
}

impl Process {
    /// Starts the process in its own process group. Ctrl-C in the terminal then reaches only this
    /// program, which shuts the nodes down gracefully.
    pub fn start(launch: &Launch, on_end: impl Fn() + Send + 'static) -> Result<Self, Error> {
        let failed = |what: &Path, error: std::io::Error| {
            Error::failure(format!("{}: {error}", what.display()))
        };
        let log = fs::OpenOptions::new().create(true).append(true).open(&launch.log);
        let log = log.map_err(|error| failed(&launch.log, error))?;
        let errors = log.try_clone().map_err(|error| failed(&launch.log, error))?;
        let mut command = Command::new(&launch.program);
        for (name, _) in
            std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("GROUP0_"))
        {
            command.env_remove(name);
        }
        command.arg("--config").arg(&launch.config).envs(launch.environment.iter().cloned());
        command.stdin(Stdio::null()).stdout(log).stderr(errors).process_group(0);
        let child = command.spawn().map_err(|error| failed(&launch.program, error))?;
        let pid = child.id().and_then(|pid| i32::try_from(pid).ok()).unwrap_or_default();
        // A child that ended at once is a zombie until it is waited for. Its start time is not
        // needed then.
        let identity = Identity::of(pid).unwrap_or(Identity { pid, started: 0 });
        let (sender, ended) = watch::channel(None);
        tokio::spawn(wait(child, sender, on_end));
        Ok(Self { identity, ended, ours: true })
    }

    /// Attaches to a process that already runs.
    pub fn attach(identity: Identity, on_end: impl Fn() + Send + 'static) -> Self {
        let (sender, ended) = watch::channel(None);
        tokio::spawn(async move {
            while identity.is_alive() && !sender.is_closed() {
                sleep(CHECK_EVERY).await;
            }
            sender.send_replace(Some("its process has ended".into()));
            on_end();
        });
        Self { identity, ended, ours: false }
    }

    /// A process that ended before this program was started, and that is not started again.
    pub fn ended_before(identity: Identity) -> Self {
        let (_, ended) = watch::channel(Some("its process has ended".into()));
        Self { identity, ended, ours: false }
    }

    /// The identity of the process.
    pub fn identity(&self) -> Identity {
        self.identity
    }

    /// How it ended, once it has.
    pub fn ended(&self) -> Option<String> {
        self.ended.borrow().clone()
    }

    /// Sends SIGTERM to the process.
    pub fn terminate(&self) {
        self.identity.signal(Signal::TERM);
    }

    /// Waits until it has ended after [`Self::terminate`]; kills it when it takes too long.
    pub async fn wait_until_ended(&mut self, name: &str) -> Result<(), Error> {
        if self.ends_within(SIGTERM_TIMEOUT).await {
            return Ok(());
        }
        tracing::warn!(
            name,
            "the process is still running {} s after SIGTERM; killing it",
            SIGTERM_TIMEOUT.as_secs()
        );
        self.identity.signal(Signal::KILL);
        if self.ends_within(SIGKILL_TIMEOUT).await {
            return Ok(());
        }
        Err(Error::failure(format!(
            "{name}: process {} does not end, even after SIGKILL; check the disk, or restart the \
             computer",
            self.identity.pid
        )))
    }

    async fn ends_within(&mut self, limit: Duration) -> bool {
        timeout(limit, self.ended.wait_for(Option::is_some)).await.is_ok()
    }
}

async fn wait(mut child: Child, sender: watch::Sender<Option<String>>, on_end: impl Fn()) {
    let how = match child.wait().await {
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    sender.send_replace(Some(how));
    on_end();
}
