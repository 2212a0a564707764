//! The built-in form of a server: ssh, sudo and systemd, as ScyllaDB's packages install them. Nothing here
//! touches the node's data.

use super::restart::Restart;
use crate::{
    client::{
        scylla::ask::Access,
        ssh::{
            SshMachine,
            error::{Cause, last_line},
            shell::{Output, User, with_variables},
        },
        wire,
    },
    observation::diagnostics::LOG_LINES,
    scylla::{
        instance::{Configuration, Inspection, Service, SnitchFile, StartFailure},
        procedure::writes::{IGNORE_KEY, REPLACE_KEY},
        settings::{as_text, seeds::without_lost},
    },
    stored::{journal::Failure, request::Settings},
    text::{counted, sha256},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::time::Duration;
use uuid::Uuid;

#[derive(Clone, Copy)]
pub(super) struct Systemd<'a> {
    pub server: &'a SshMachine,
    pub unit: &'a str,
    /// The path of `scylla.yaml`, if the user has given it.
    pub file: Option<&'a str>,
    pub user: User,
}

const fn flag(is_set: bool) -> &'static str {
    if is_set { "yes" } else { "" }
}

fn succeeded(output: Output) -> Result<Output, Failure> {
    if output.is_success { Ok(output) } else { Err(Failure::Refused(last_line(&output.errors))) }
}

/// Keeps all lines of an error that the script has worded.
fn reported(output: Output) -> Result<Output, Failure> {
    let is_own = |line: &str| line.starts_with("the ") || line.starts_with("it ");
    let own: Vec<_> = output.errors.lines().skip_while(|line| !is_own(line)).collect();

    if output.is_success || own.is_empty() {
        succeeded(output)
    } else {
        Err(Failure::Refused(own.join("\n")))
    }
}

fn before(time: Timestamp, millis: &str) -> Option<Timestamp> {
    time.checked_sub(SignedDuration::from_millis(millis.parse().ok()?)).ok()
}

/// Reads a line of the script. An ended server gets its text from the log.
fn start_failure(line: &str, asked_at: Timestamp) -> Option<StartFailure> {
    let (kind, rest) = line.split_once(' ')?;
    let (age, text) = rest.split_once(' ')?;

    let text = match kind {
        "crash" => format!(
            "the server has crashed {}, and systemd has started it again",
            counted(text.parse().ok()?, "time")
        ),
        _ => text.replace('\r', "\n"),
    };
    Some(StartFailure { at: before(asked_at, age)?, is_crash: kind == "crash", text })
}

impl Systemd<'_> {
    /// `purpose` stands for the script in the log, because its text and its values may have passwords.
    async fn run(
        self,
        purpose: &str,
        variables: &[(&str, &[u8])],
        script: &str,
    ) -> Result<Output, Failure> {
        let user = if matches!(self.user, User::Root) { " as root" } else { "" };
        wire::log(self.server.host(), format!("ssh{user}: {purpose}"));

        let result = self.server.run(self.user, &with_variables(variables, script)).await;
        result.map_err(|why| match why.cause {
            Cause::Broken(_) => Failure::Unknown(why.to_string()),
            _ => Failure::Refused(why.to_string()),
        })
    }

    /// Runs a task of `systemd.sh`, and leaves its exit code to the caller.
    async fn attempt(self, task: &str, variables: &[(&str, &str)]) -> Result<Output, Failure> {
        let own = [("task", task), ("unit", self.unit), ("given_file", self.file.unwrap_or(""))];
        let all: Vec<_> =
            own.iter().chain(variables).map(|(name, value)| (*name, value.as_bytes())).collect();

        let purpose = format!("systemd.sh {task} {}", self.unit);
        self.run(&purpose, &all, include_str!("systemd.sh")).await
    }

    async fn task(self, task: &str, variables: &[(&str, &str)]) -> Result<Output, Failure> {
        succeeded(self.attempt(task, variables).await?)
    }

    /// Fails unless ssh leads to the server of this very node. A `HostName` in the user's settings
    /// can lead elsewhere.
    pub async fn identify(self, access: &Access, own: Uuid) -> Result<(), Failure> {
        let is_own = if let Some(host) = access.host_on(self.server).await {
            host == own
        } else {
            let info = self.nodetool(access.api_port, "info").await?.text();
            info.contains(&own.to_string()) || self.has_crashed_at_own_address().await?
        };

        if is_own {
            return Ok(());
        }
        Err(Failure::Refused(format!(
            "on the server that ssh reaches, neither the REST API nor `nodetool info` shows host \
             {own}. If the node has just crashed, run this command again. Otherwise check your \
             settings of ssh, and --api-port"
        )))
    }

    /// A server in a crash loop can answer a reading, and be gone a moment later. Only the address
    /// then shows whose server this is.
    async fn has_crashed_at_own_address(self) -> Result<bool, Failure> {
        let addresses = self.task("crashed-at", &[]).await?.text();
        Ok(addresses.split_whitespace().any(|address| address == self.server.host()))
    }

    /// Returns the state of the service without anything from the log, and the file.
    pub async fn inspect(self) -> Result<(Inspection, Result<Configuration, String>), Failure> {
        let asked_at = Timestamp::now();
        let output = self.task("inspect", &[]).await?;

        // Eight lines come first. The rest is the file.
        let mut parts = output.bytes.splitn(9, |byte| *byte == b'\n');
        let [state, detail, process_token, last, downtime, snitch, path, access] = [(); 8]
            .map(|()| String::from_utf8_lossy(parts.next().unwrap_or_default()).into_owned());

        let file = match parts.next() {
            Some(bytes) if access != "none" => Ok(Configuration {
                is_writable: access == "write",
                snitch: SnitchFile::read(&snitch),
                ..Configuration::new(path, bytes.into())
            }),
            _ => Err(format!("{path} does not exist, or may not be read")),
        };

        let service = match state.as_str() {
            "active" => Service::Runs(detail),
            "failed" | "inactive" => Service::Ended(detail),
            _ => Service::Busy,
        };
        let mut inspection = Inspection {
            service: Some(service),
            shows_crashes_since: last.strip_prefix("none ").and_then(|age| before(asked_at, age)),
            downtime: downtime
                .split_once(' ')
                .and_then(|(stop, start)| before(asked_at, stop).zip(before(asked_at, start))),
            ..Inspection::default()
        };
        if !process_token.is_empty() {
            inspection.process_token = Some(process_token);
            inspection.start_failure = start_failure(&last, asked_at);
        }

        Ok((inspection, file))
    }

    /// Returns four lines: the missing CPU flags, the release, the free space, and the size of the data.
    pub async fn release_and_space(self, folder: &str, measures_data: bool) -> Option<[String; 4]> {
        let variables = [("folder", folder), ("measures", flag(measures_data))];
        let text = self.task("survey", &variables).await.ok()?.text();

        let mut lines = text.lines();
        Some([(); 4].map(|()| lines.next().unwrap_or_default().into()))
    }

    pub async fn advance(self) -> Option<String> {
        Some(self.task("advance", &[]).await.ok()?.text())
    }

    /// Returns for how long the running command has printed nothing.
    pub async fn silence(self) -> Option<Duration> {
        let seconds = self.task("silence", &[]).await.ok()?.text();
        seconds.trim().parse().ok().map(Duration::from_secs)
    }

    pub async fn packages(self, script: &str) -> Result<String, Failure> {
        Ok(succeeded(self.run("ask the package manager", &[], script).await?)?.text())
    }

    pub async fn check(self, script: &str) -> Result<(), Failure> {
        let purpose = "check that the script of the install or the preparation can run";
        succeeded(self.run(purpose, &[], script).await?).map(drop)
    }

    async fn read_file(self) -> Result<Configuration, Failure> {
        let (_, file) = self.inspect().await?;
        file.map_err(Failure::Refused)
    }

    /// Changes `scylla.yaml`. With a tag, one copy has the file from before all changes with that tag.
    pub async fn configure(
        self,
        settings: &Settings,
        roll: Option<(&str, &Settings)>,
    ) -> Result<(), Failure> {
        let (tag, replaced) = roll.unzip();
        let file = self.read_file().await?;
        let after = file.changed(settings).map_err(Failure::Refused)?;

        let mut copy = String::new();
        if let Some(tag) = tag {
            copy = file.copy(tag);
            self.task("keep", &[("file", &file.place), ("copy", &copy)]).await?;
        }

        if file.has_all(settings) {
            return Ok(());
        }
        if replaced.is_some_and(|expected| !file.has_all(expected)) {
            return Err(Failure::Refused(format!("{} was changed meanwhile", file.place)));
        }
        self.replace_file(&file, &after, &copy).await
    }

    /// Takes the key of a replacement and the `lost` seeds out of `scylla.yaml`.
    pub async fn tidy(self, lost: &[String], seeds: &[String]) -> Result<(), Failure> {
        let file = self.read_file().await?;
        let keys = [REPLACE_KEY, IGNORE_KEY].map(|key| (key.to_owned(), None));
        let without_keys = file.changed(&keys.into()).map_err(Failure::Refused)?;

        let after = as_text(&without_keys, |text, _| without_lost(text, lost, seeds))
            .map_err(|why| Failure::Refused(format!("{} cannot be changed: {why}", file.place)))?;
        if after == file.bytes {
            return Ok(());
        }
        self.replace_file(&file, &after, "").await
    }

    /// Fails if another writer has changed the file since it was read.
    async fn replace_file(
        self,
        file: &Configuration,
        after: &[u8],
        copy: &str,
    ) -> Result<(), Failure> {
        let sum = sha256(&file.bytes);
        let variables = [
            ("file", file.place.as_bytes()),
            ("sum", sum.as_bytes()),
            ("text", after),
            ("kept", copy.as_bytes()),
        ];

        let output =
            self.run("replace scylla.yaml", &variables, include_str!("replace-file.sh")).await?;
        succeeded(output).map(drop)
    }

    pub async fn prepare(self, command: &str) -> Result<(), Failure> {
        reported(self.attempt("prepare", &[("command", command)]).await?).map(drop)
    }

    /// Returns `false` if the start has failed.
    pub async fn restart(self, order: &Restart) -> Result<bool, Failure> {
        let variables = [
            ("expected", order.precondition.as_str()),
            ("command", order.install.as_deref().unwrap_or_default()),
            ("needs_clean_stop", flag(order.needs_clean_stop)),
        ];

        let output = reported(self.attempt("restart", &variables).await?)?;
        Ok(output.text().trim() != "failed")
    }

    /// Returns the last step of the stop in the log, while the server stops.
    pub async fn stopping(self) -> Option<String> {
        Some(self.task("stopping", &[]).await.ok()?.text())
    }

    /// Whether the server stops, and still waits for the requests of its clients.
    pub async fn hangs_at_clients(self) -> bool {
        let step = self.stopping().await;
        step.is_some_and(|line| line.trim_end().ends_with("Shutting down native transport server"))
    }

    /// Kills the server, unless its stop has ended meanwhile.
    pub async fn end_stop(self) -> Result<(), Failure> {
        self.task("end-stop", &[]).await.map(drop)
    }

    /// Returns the last lines with one of these signs, each with some lines before it.
    pub async fn log(self, seconds: &str, signs: &[&str]) -> Result<Output, Failure> {
        self.task("log", &[("seconds", seconds), ("signs", &signs.join("\n"))]).await
    }

    /// Returns the properties of the unit and of the disk with this folder, an empty line, and the log.
    pub async fn diagnose(self, folder: &str) -> Result<String, Failure> {
        let variables = [("folder", folder), ("lines", &LOG_LINES.to_string())];
        Ok(self.task("diagnose", &variables).await?.text())
    }

    /// `arguments` are words with blanks between them.
    pub async fn nodetool(self, api_port: u16, arguments: &str) -> Result<Output, Failure> {
        Self { user: User::Own, ..self }
            .attempt("nodetool", &[("port", &api_port.to_string()), ("arguments", arguments)])
            .await
    }
}
