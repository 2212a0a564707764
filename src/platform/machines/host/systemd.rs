//! The built-in form of a machine: ssh, sudo and systemd, as ScyllaDB's packages install them. Nothing here
//! touches the node's data.

use crate::{
    dialect::scylla::client::{
        ask::Access,
        ssh::{
            SshMachine,
            error::{Cause, last_line},
            shell::{Output, User, with_variables},
        },
    },
    model::{
        act::Failure,
        observe::{Configuration, Service},
        request::Settings,
    },
};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

#[derive(Clone, Copy)]
pub(super) struct Systemd<'a> {
    pub machine: &'a SshMachine,
    pub unit: &'a str,
    pub user: User,
}

fn succeeded(output: Output) -> Result<Output, Failure> {
    if output.is_success { Ok(output) } else { Err(Failure::Refused(last_line(&output.errors))) }
}

impl Systemd<'_> {
    async fn run(self, variables: &[(&str, &[u8])], script: &str) -> Result<Output, Failure> {
        self.machine.run(self.user, &with_variables(variables, script)).await.map_err(|why| {
            match why.cause {
                Cause::Broken(_) => Failure::Unknown(why.to_string()),
                _ => Failure::Refused(why.to_string()),
            }
        })
    }

    async fn attempt(self, task: &str, variables: &[(&str, &str)]) -> Result<Output, Failure> {
        let own = [("task", task), ("unit", self.unit)];
        let all: Vec<_> =
            own.iter().chain(variables).map(|(name, value)| (*name, value.as_bytes())).collect();
        self.run(&all, include_str!("systemd.sh")).await
    }

    async fn task(self, task: &str, variables: &[(&str, &str)]) -> Result<Output, Failure> {
        succeeded(self.attempt(task, variables).await?)
    }

    /// Fails unless ssh leads to the machine of this very node. A `HostName` in the user's settings
    /// can lead elsewhere.
    pub async fn identify(self, access: &Access, own: Uuid) -> Result<(), Failure> {
        let is_own = match access.host_on(self.machine).await {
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

    /// The error of an ended server is empty unless a command of a roll has failed.
    pub async fn inspect(self) -> Result<(Service, Result<Configuration, String>), Failure> {
        let output = self.task("inspect", &[]).await?;
        let mut parts = output.bytes.splitn(5, |it| *it == b'\n');
        let [state, detail, path, access] = [(); 4]
            .map(|()| String::from_utf8_lossy(parts.next().unwrap_or_default()).into_owned());
        let service = match state.as_str() {
            "active" => Service::Runs(detail),
            "failed" | "inactive" => Service::Ended(detail),
            _ => Service::Busy,
        };
        let file = match parts.next().filter(|_| access != "none") {
            Some(bytes) => Ok(Configuration {
                is_writable: access == "write",
                ..Configuration::new(path, bytes.into())
            }),
            None => Err(format!("{path} does not exist, or may not be read")),
        };
        Ok((service, file))
    }

    /// Returns the installed release, and the free KiB in this folder.
    pub async fn survey(self, folder: &str) -> Option<(String, String)> {
        let text = self.task("survey", &[("folder", folder)]).await.ok()?.text();
        text.split_once('\n').map(|(release, free)| (release.into(), free.into()))
    }

    /// Changes `scylla.yaml`. With a tag, one copy has the file from before all changes with that tag.
    pub async fn configure(self, settings: &Settings, tag: Option<&str>) -> Result<(), Failure> {
        let file = self.inspect().await?.1.map_err(Failure::Refused)?;
        let after = file.changed(settings).map_err(Failure::Refused)?;
        let copy = tag.map(|it| file.copy(it)).unwrap_or_default();
        if tag.is_some() {
            self.task("keep", &[("file", &file.place), ("copy", &copy)]).await?;
        }
        if file.has_all(settings) {
            return Ok(());
        }
        let sum = format!("{:x}", Sha256::digest(&file.bytes));
        let variables = [
            ("file", file.place.as_bytes()),
            ("sum", sum.as_bytes()),
            ("text", &after),
            ("kept", copy.as_bytes()),
        ];
        succeeded(self.run(&variables, include_str!("replace-file.sh")).await?).map(drop)
    }

    pub async fn prepare(self, command: &str) -> Result<(), Failure> {
        self.task("prepare", &[("command", command)]).await.map(drop)
    }

    /// Returns `false` if the start has failed.
    pub async fn restart(self, expected: &str, install: Option<&str>) -> Result<bool, Failure> {
        let output = self
            .task("restart", &[("expected", expected), ("command", install.unwrap_or_default())])
            .await?;
        Ok(output.text().trim() != "failed")
    }

    /// Returns the last lines with one of these signs.
    pub async fn log(self, seconds: &str, signs: &[&str]) -> Result<Output, Failure> {
        self.task("log", &[("seconds", seconds), ("signs", &signs.join("\n"))]).await
    }

    /// `arguments` are words with blanks between them.
    pub async fn nodetool(self, api_port: u16, arguments: &str) -> Result<Output, Failure> {
        Self { user: User::Own, ..self }
            .attempt("nodetool", &[("port", &api_port.to_string()), ("arguments", arguments)])
            .await
    }
}
