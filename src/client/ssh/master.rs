//! The process `ssh` that holds the connection to one machine.

use super::{error::Cause, mux, ports::Ports};
use crate::{client::tcp::Stream, text::shell_word};
use rustix::process::{Pid, Signal, kill_process_group};
use std::{
    ffi::OsStr,
    fs::{self, File, Permissions},
    io::{self, Read as _, Seek as _, SeekFrom},
    os::unix::fs::PermissionsExt as _,
    path::PathBuf,
    process::Stdio,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::{
    process::{Child, Command},
    time::sleep,
};

/// The settings that win over the user's. None of them concerns host keys.
const SETTINGS: [&str; 8] = [
    "BatchMode=yes",
    "ControlMaster=yes",
    "ControlPersist=no",
    "ClearAllForwardings=yes",
    "RemoteCommand=none",
    "LogLevel=INFO",
    "ServerAliveInterval=10",
    "ServerAliveCountMax=6",
];

/// Ends its process group once its input closes. So ssh and its helpers end even if this program is
/// killed.
const GUARD: &str = r#"trap '' HUP TTIN TTOU; read -r _; rm -rf -- "$0"; kill -s KILL 0"#;

/// The path of a socket has at most 107 bytes, of which ssh and the names below need 42.
const FOLDER_BYTES_MAX: usize = 60;

/// The most bytes of the log that are read at once.
const LOG_BYTES_MAX: u64 = 64 << 10;

/// The pauses before a dropped connection is tried again. Other users share a jump host's limit.
const PAUSES: [Duration; 2] = [Duration::from_millis(300), Duration::from_secs(1)];

/// The pause between two checks for the control socket, which appears after the login.
const CHECK_EVERY: Duration = Duration::from_millis(10);

/// How the user calls ssh.
pub(crate) struct Options {
    pub config: Option<PathBuf>,
    pub user: Option<String>,
    /// The time for one answer. The greeting of a server gets twice that, and a login six times.
    pub limit: Duration,
}

impl Options {
    fn words(&self) -> impl Iterator<Item = &OsStr> {
        let config = self.config.iter().flat_map(|path| ["-F".as_ref(), path.as_os_str()]);
        config.chain(self.user.iter().flat_map(|user| ["-l", user].map(OsStr::new)))
    }

    /// Returns the command with which the user logs in to this host.
    pub(super) fn command_line(&self, host: &str) -> String {
        let words = [OsStr::new("ssh")].into_iter().chain(self.words()).chain([host.as_ref()]);
        words.map(|word| shell_word(&word.to_string_lossy())).collect::<Vec<_>>().join(" ")
    }
}

/// A connection, which ends when this value is dropped.
pub(super) struct Master {
    ssh: Mutex<Child>,
    guard: Child,
    /// Has the control socket and the log. Only this user may enter it.
    folder: TempDir,
    is_forbidden: AtomicBool,
    pub ports: Ports,
}

impl Drop for Master {
    fn drop(&mut self) {
        // Nothing has waited for the guard, so no other process can have its id.
        if let Some(group) = group_of(&self.guard) {
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

fn group_of(guard: &Child) -> Option<Pid> {
    Pid::from_raw(guard.id()?.try_into().ok()?)
}

fn private_folder() -> io::Result<TempDir> {
    // ssh would expand % and $ in the path of its socket.
    let fits = |path: &str| path.len() <= FOLDER_BYTES_MAX && !path.contains(['%', '$']);
    let parent = Some(std::env::temp_dir()).filter(|path| path.to_str().is_some_and(fits));
    tempfile::Builder::new()
        .prefix("group0-ssh")
        .permissions(Permissions::from_mode(0o700))
        .tempdir_in(parent.unwrap_or_else(|| "/tmp".into()))
}

impl Master {
    pub async fn connect(options: &Options, host: &str) -> Result<Self, Cause> {
        for pause in PAUSES {
            match Self::log_in(options, host).await {
                Err(Cause::Dropped) => sleep(pause).await,
                other => return other,
            }
        }
        Self::log_in(options, host).await
    }

    async fn log_in(options: &Options, host: &str) -> Result<Self, Cause> {
        let master = Self::spawn(options, host).map_err(|why| Cause::Client(why.to_string()))?;
        let (began, limit) = (Instant::now(), options.limit.saturating_mul(6));
        while !master.socket().exists() {
            if !master.runs() {
                return Err(Cause::of_login(&master.log_from(0)));
            } else if began.elapsed() > limit {
                return Err(Cause::Unreachable(format!(
                    "no login within {} s",
                    limit.as_secs_f32()
                )));
            }
            sleep(CHECK_EVERY).await;
        }
        Ok(master)
    }

    fn spawn(options: &Options, host: &str) -> io::Result<Self> {
        let folder = private_folder()?;
        let mut guard = Command::new("/bin/sh");
        guard.args(["-c", GUARD]).arg(folder.path()).process_group(0);
        let guard =
            guard.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let greeting = options.limit.saturating_mul(2).as_secs().clamp(1, 3600);
        let ssh = Command::new("ssh")
            .args(options.words())
            .args(SETTINGS.iter().flat_map(|setting| ["-o", setting]))
            .args(["-o", &format!("ConnectTimeout={greeting}"), "-N", "-S"])
            .arg(folder.path().join("socket"))
            .args(["--", host])
            // The client for a jump host does not inherit BatchMode. This fails its questions.
            .envs([("SSH_ASKPASS", "false"), ("SSH_ASKPASS_REQUIRE", "force")])
            .process_group(Pid::as_raw(group_of(&guard)))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(folder.path().join("log"))?)
            .spawn()?;
        Ok(Self {
            ssh: Mutex::new(ssh),
            guard,
            folder,
            is_forbidden: AtomicBool::new(false),
            ports: Ports::default(),
        })
    }

    fn socket(&self) -> PathBuf {
        self.folder.path().join("socket")
    }

    fn log_from(&self, start: u64) -> String {
        let mut bytes = Vec::new();
        drop(File::open(self.folder.path().join("log")).and_then(|mut log| {
            log.seek(SeekFrom::Start(start))?;
            log.take(LOG_BYTES_MAX).read_to_end(&mut bytes)
        }));
        String::from_utf8_lossy(&bytes).into_owned()
    }

    pub fn runs(&self) -> bool {
        matches!(self.ssh.lock().unwrap_or_else(PoisonError::into_inner).try_wait(), Ok(None))
    }

    /// Whether the server has forbidden the last forwarding.
    pub fn is_forbidden(&self) -> bool {
        self.is_forbidden.load(Ordering::Relaxed)
    }

    /// Connects from the machine to this address.
    pub async fn forward(&self, address: &str, port: u16) -> Result<Stream, Cause> {
        let start = fs::metadata(self.folder.path().join("log")).map_or(0, |log| log.len());
        let opened = mux::forward(&self.socket(), address, port).await;
        let opened = opened.map_err(|why| Cause::Broken(why.to_string()))?;
        // The answer has no reason. The client logs that before it answers.
        let opened = opened.ok_or_else(|| Cause::of_forwarding(&self.log_from(start)));
        self.is_forbidden.store(matches!(opened, Err(Cause::Forwarding)), Ordering::Relaxed);
        opened
    }

    /// Returns a command that runs its next argument on the machine. It fails if this connection has
    /// ended, instead of opening another one.
    pub fn session(&self) -> Command {
        let mut ssh = Command::new("ssh");
        ssh.args(["-F", "/dev/null", "-o", "ProxyCommand=false", "-T", "-S"]);
        ssh.arg(self.socket()).arg("machine").process_group(Pid::as_raw(group_of(&self.guard)));
        ssh
    }
}
