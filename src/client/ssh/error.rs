//! Why ssh does not reach a machine, and what the user can do. OpenSSH ends with the code 255 after
//! every failure, so only its log tells the causes apart. That log is never translated.

use crate::text::{printable, shortened};
use std::{fmt, time::Duration};

/// The class of a failure. Each text is that of ssh or sudo.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// The client does not start, or refuses its settings.
    Client(String),
    Unreachable(String),
    /// A server has closed the connection before its greeting, as one does with too many logins.
    Dropped,
    UnknownHostKey,
    ChangedHostKey,
    KeyRefused(String),
    Forwarding,
    /// The machine could not connect to the port.
    Port(String),
    SudoPassword,
    /// The shell or sudo has not begun the script.
    NotRun(String),
    /// A script may have taken effect, or may still do so.
    Broken(String),
}

/// Returns the last line of a log, fit for a message.
pub(crate) fn last_line(log: &str) -> String {
    let line = log.lines().map(str::trim).rfind(|line| !line.is_empty());
    printable(&shortened(line.unwrap_or("no reason is given").trim_end_matches('.'), 300))
}

impl Cause {
    /// Reads the log of a client that has ended without a login.
    pub(super) fn of_login(log: &str) -> Self {
        let line = |signs: &[&str]| {
            log.lines().find(|line| signs.iter().any(|it| line.contains(it))).map(last_line)
        };
        if line(&["IDENTIFICATION HAS CHANGED", "REVOKED HOST KEY"]).is_some() {
            Self::ChangedHostKey
        } else if log.contains("Host key verification failed") {
            Self::UnknownHostKey
        } else if let Some(line) = line(&["Permission denied (", "Too many authentication"]) {
            Self::KeyRefused(line)
        } else if log.contains("administratively prohibited") {
            Self::Forwarding
        } else if let Some(line) = line(&["Bad configuration", "Bad owner", "user config file"]) {
            Self::Client(line)
        } else if let Some(line) = line(&["open failed: ", "ssh: "]) {
            Self::Unreachable(line)
        } else if line(&["_exchange_identification", "Connection reset", "Connection closed"])
            .is_some()
        {
            Self::Dropped
        } else {
            Self::Unreachable(last_line(log))
        }
    }

    /// Reads what the client has logged about a port that it could not forward.
    pub(super) fn of_forwarding(log: &str) -> Self {
        if log.contains("administratively prohibited") {
            return Self::Forwarding;
        }
        Self::Port(last_line(log).rsplit(": ").next().unwrap_or_default().to_lowercase())
    }

    /// Returns the time until the next login. Servers ban a client whose key they refuse often.
    pub(super) const fn pause(&self) -> Duration {
        Duration::from_secs(if matches!(self, Self::KeyRefused(_)) { 180 } else { 10 })
    }
}

/// A failure of ssh.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SshError {
    pub cause: Cause,
    /// The command with which the user logs in to the same machine.
    pub command: String,
}

impl fmt::Display for SshError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ssh = &self.command;
        match &self.cause {
            Cause::Client(why) => write!(f, "ssh does not run here ({why}). Install OpenSSH's client, or correct its settings"),
            Cause::Unreachable(why) => write!(f, "ssh does not reach the server ({why}). Try `{ssh} true`"),
            Cause::Dropped => write!(f, "the server or its jump host drops the ssh connection. Try `{ssh} true`"),
            Cause::UnknownHostKey => write!(f,
                "ssh does not know the host key. Run `{ssh} true` once, and compare the \
                 fingerprint. If ssh knows the server by a name, add that name to --hosts"),
            Cause::ChangedHostKey => write!(f,
                "ssh refuses the host key, because it has changed. Find out why before you trust it: \
                 `{ssh} true` shows the key"),
            Cause::KeyRefused(why) => write!(f,
                "the ssh server refuses your key ({why}). Load the key with ssh-add, or name the user \
                 with --ssh-user. `{ssh} true` must work without a question"),
            Cause::Forwarding => f.write_str(
                "the ssh server forbids port forwarding. Allow it for your user: see AllowTcpForwarding \
                 and PermitOpen in sshd_config, and the options of your key in authorized_keys"),
            Cause::Port(why) => write!(f, "through ssh: {why}"),
            Cause::SudoPassword => f.write_str(
                "sudo wants a password for `sh`. This program needs a root shell, so NOPASSWD for \
                 systemctl alone is not enough. Allow /bin/sh in sudoers, name another user with \
                 --ssh-user, or give your own commands with --restart and --configure"),
            Cause::NotRun(why) => write!(f, "the server does not run the command ({why}). Try `{ssh} sudo -n sh -c true`"),
            Cause::Broken(why) => write!(f, "the ssh connection has broken ({why})"),
        }
    }
}
