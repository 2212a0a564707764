//! Restarts a node, changes its `scylla.yaml` and runs its `nodetool`, as ScyllaDB's packages install
//! them. Nothing here touches the node's data.

use crate::{
    dialect::scylla::{
        client::ask::Access,
        client::ssh::{
            SshMachine,
            error::{Cause, last_line},
            shell::{Output, User, with_variables},
        },
        procedure::commands::RESTART,
        settings::edited_bytes,
    },
    model::{act::Failure, text::shortened},
};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

/// Fails unless systemd runs the node.
const IS_SERVICE: &str = "systemctl is-active scylla-server >/dev/null ||
    { echo 'systemd does not run the service scylla-server' >&2; exit 1; }";

/// Adds the server's own reason to a failed restart.
const WHY_IT_FAILED: &str = "{ journalctl -u scylla-server --since -10min -o cat |
    grep -E 'Startup failed|configuration file' | tail -n 1 >&2; exit 1; }";

/// Prints the starts and the ends of the server within the last `$seconds`.
const STARTS_AND_ENDS: &str = r#"journalctl -u scylla-server --since "-${seconds}s" -o cat |
    grep -E '^Scylla version|Startup failed|Bad configuration|configuration file|Aborting|Main process exited' | tail -n 20"#;
/// Prints the arguments of the server, and the variables that choose its settings, one a line.
const PROCESS: &str = r#"pid=$(systemctl show -p MainPID scylla-server); pid=${pid#*=}
    tr '\0' '\n' <"/proc/${pid:-0}/cmdline"
    tr '\0' '\n' <"/proc/${pid:-0}/environ" | grep -E '^SCYLLA_(CONF|HOME)='; true"#;

/// Prints `$file`, if it can be replaced.
const READ: &str = r#"cat -- "$file" || exit; file=$(readlink -f -- "$file")
    test -w "$file" && test -w "${file%/*}/" || { echo "$file cannot be written" >&2; exit 1; }"#;

/// The installation on one machine.
#[derive(Clone, Copy)]
pub(super) struct Packages<'a>(pub &'a SshMachine);

impl Change {
    /// Returns the seeds that the file lists.
    pub fn seeds(&self) -> Vec<String> {
        let text = String::from_utf8_lossy(&self.before);
        let lists =
            text.lines().filter_map(|it| Some(it.split('#').next()?.split_once("seeds:")?.1));
        lists
            .flat_map(|it| it.split(','))
            .map(|it| it.trim_matches([' ', '"', '\'', '}', ']']).to_owned())
            .collect()
    }
}

/// A change of `scylla.yaml` that is not written yet.
pub(super) struct Change {
    pub path: String,
    before: Vec<u8>,
    after: Vec<u8>,
}

impl Packages<'_> {
    async fn run(self, user: User, script: &[u8]) -> Result<Output, Failure> {
        self.0.run(user, script).await.map_err(|why| match why.cause {
            Cause::Broken(_) => Failure::Unknown(why.to_string()),
            _ => Failure::Refused(why.to_string()),
        })
    }

    pub async fn as_root(
        self,
        variables: &[(&str, &[u8])],
        script: &str,
    ) -> Result<Output, Failure> {
        let output = self.run(User::Root, &with_variables(variables, script)).await?;
        if output.is_success {
            Ok(output)
        } else {
            Err(Failure::Refused(last_line(&output.errors)))
        }
    }

    /// Fails unless ssh leads to the machine of this very node. A `HostName` in the user's settings
    /// can lead elsewhere.
    pub async fn check_machine(self, access: &Access, own: Uuid) -> Result<(), Failure> {
        let is_own = match access.host_on(self.0).await {
            Some(host) => host == own,
            None => self.nodetool(access.api_port, "info").await?.text().contains(&own.to_string()),
        };
        is_own.then_some(()).ok_or_else(|| {
            Failure::Refused(format!(
                "on the machine that ssh reaches, neither the REST API nor `nodetool info` shows \
                 host {own}. Check your settings of ssh, and --api-port"
            ))
        })
    }

    /// Fails if a restart could not work. Changes nothing.
    pub async fn check_service(self) -> Result<(), Failure> {
        self.as_root(&[], IS_SERVICE).await.map(drop)
    }

    /// Returns when the node serves again.
    pub async fn restart(self) -> Result<(), Failure> {
        self.as_root(&[], &format!("{RESTART} || {WHY_IT_FAILED}")).await.map(drop)
    }

    /// Returns the first error of the newest process, if it has started within this time, and has ended.
    pub async fn last_error(self, seconds: i64) -> Option<String> {
        let log = self
            .as_root(&[("seconds", seconds.to_string().as_bytes())], STARTS_AND_ENDS)
            .await
            .ok()?
            .text();
        Some(shortened(log.rsplit_once("Scylla version")?.1.lines().nth(1)?, 300))
    }

    /// `arguments` are words with blanks between them.
    pub async fn nodetool(self, api_port: u16, arguments: &str) -> Result<Output, Failure> {
        let script = format!("set -f; nodetool -p {api_port} $arguments");
        self.run(User::Own, &with_variables(&[("arguments", arguments.as_bytes())], &script)).await
    }

    /// Reads the file that the running server has read, and prepares its change.
    pub async fn prepare(self, edits: &[(&str, Option<&str>)]) -> Result<Change, Failure> {
        let path = settings_path(&self.as_root(&[], PROCESS).await?.text());
        let before = self.as_root(&[("file", path.as_bytes())], READ).await?.bytes;
        let after = edits
            .iter()
            .try_fold(before.clone(), |text, (key, value)| edited_bytes(&text, key, *value))
            .map_err(|why| Failure::Refused(format!("{path} cannot be changed: {why}")))?;
        Ok(Change { path, before, after })
    }

    /// Sets a key of `scylla.yaml`, or removes it.
    pub async fn configure(self, key: &str, value: Option<&str>) -> Result<(), Failure> {
        self.write(&self.prepare(&[(key, value)]).await?, "").await
    }

    /// `kept` is the path of a copy that the caller has made. If it is empty, a copy is made now.
    pub async fn write(self, change: &Change, kept: &str) -> Result<(), Failure> {
        if change.after == change.before {
            return Ok(());
        }
        let sum = format!("{:x}", Sha256::digest(&change.before));
        let variables = [
            ("file", change.path.as_bytes()),
            ("sum", sum.as_bytes()),
            ("text", &change.after),
            ("kept", kept.as_bytes()),
        ];
        self.as_root(&variables, include_str!("replace-file.sh")).await.map(drop)
    }
}

/// Finds `scylla.yaml` as the server does, in the output of [`PROCESS`].
fn settings_path(process: &str) -> String {
    let after = |start| process.lines().find_map(|line| line.strip_prefix(start));
    let option = process.lines().skip_while(|line| *line != "--options-file").nth(1);
    match (option.or(after("--options-file=")), after("SCYLLA_CONF="), after("SCYLLA_HOME=")) {
        (Some(file), ..) => file.to_owned(),
        (_, Some(folder), _) => format!("{folder}/scylla.yaml"),
        (.., Some(home)) => format!("{home}/conf/scylla.yaml"),
        _ => "/etc/scylla/scylla.yaml".into(),
    }
}

#[test]
fn the_settings_are_found_as_the_server_finds_them() {
    for (process, path) in [
        ("", "/etc/scylla/scylla.yaml"),
        ("scylla\nSCYLLA_HOME=/h\n", "/h/conf/scylla.yaml"),
        ("scylla\nSCYLLA_HOME=/h\nSCYLLA_CONF=/c\n", "/c/scylla.yaml"),
        ("scylla\n--options-file\n/a b\nSCYLLA_CONF=/c\n", "/a b"),
        ("scylla\n--options-file=/a\n", "/a"),
    ] {
        assert_eq!(settings_path(process), path);
    }
}
