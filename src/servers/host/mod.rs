//! The one interface to the server of a node, for all commands. Each operation has two forms:
//! [`systemd`] through ssh, and the user's [`hooks`].

mod diagnostics;
pub(crate) mod hooks;
mod inspect;
pub(crate) mod inspections;
mod log;
pub(crate) mod restart;
pub(super) mod script;
mod systemd;

use super::progress::Events;
use crate::{
    client::{
        error::host_alive,
        route::Route,
        scylla::ask::Access,
        ssh::{
            error::{Cause, last_line},
            shell::User,
        },
    },
    scylla::instance::Packages,
    stored::{journal::Failure, request::Settings},
    text::shortened,
};
use hooks::{Hooks, lasting, shell};
use script::Script;
use std::{sync::Arc, time::Duration};
use systemd::Systemd;
use tokio::time::timeout;
use uuid::Uuid;

/// The most ssh sessions that run at the same time. Each takes a process.
pub(super) const SESSIONS_MAX: usize = 16;

/// The time for a command that only reads. The `nodetool` of earlier releases starts a JVM.
pub(super) const READING_MAX: Duration = Duration::from_mins(1);

/// The time for a package manager to read all its repositories twice.
const PACKAGES_MAX: Duration = Duration::from_mins(10);

/// The folder of ScyllaDB's packages for all its data.
const USUAL_FOLDER: &str = "/var/lib/scylla";

const ENDED: &str = "ScyllaDB has ended";

/// The new node in the place of a lost host.
pub(crate) struct Replacement {
    pub lost: Uuid,
    /// ScyllaDB replaces a node without tokens only by another such node.
    pub is_arbiter: bool,
    /// Addresses, with commas.
    pub seeds: String,
    pub release: String,
    /// The other lost hosts, on a release that cannot exclude them.
    pub ignored: Vec<Uuid>,
    /// `None` if no survivor lists it.
    pub location: Option<Location>,
    /// The lines of `scylla.yaml` in which it must agree with the survivors.
    pub settings: Vec<String>,
}

pub(crate) struct Location {
    pub data_center: String,
    pub rack: String,
}

/// The means to reach the nodes, their servers, and the user.
#[derive(Clone)]
pub(crate) struct Connections {
    pub access: Arc<Access>,
    pub hooks: Hooks,
    pub events: Events,
}

impl Connections {
    pub fn host<'a>(&'a self, route: &'a Route) -> Host<'a> {
        Host { access: &self.access, hooks: &self.hooks, route }
    }
}

/// Limits a read of a server to [`READING_MAX`].
pub(super) async fn read_in_time<T>(
    read: impl Future<Output = Result<T, String>>,
) -> Result<T, String> {
    timeout(READING_MAX, read).await.unwrap_or_else(|_| Err("its server does not answer".into()))
}

#[derive(Clone, Copy)]
pub(crate) struct Host<'a> {
    pub access: &'a Access,
    pub hooks: &'a Hooks,
    pub route: &'a Route,
}

fn lacking(option: &str) -> Failure {
    Failure::Refused(format!("there is no access to its server: add --ssh, or give {option}"))
}

impl<'a> Host<'a> {
    fn built_in(self) -> Option<Systemd<'a>> {
        let user = if self.hooks.only_reads { User::Own } else { User::Root };
        Some(Systemd {
            server: self.route.ssh()?,
            unit: self.hooks.unit(),
            file: self.hooks.config_file.as_deref(),
            user,
        })
    }

    /// Returns systemd, unless hooks start and stop ScyllaDB.
    fn manager(self) -> Option<Systemd<'a>> {
        if self.hooks.run_server() { None } else { self.built_in() }
    }

    /// Returns the built-in editor of `scylla.yaml`, unless a hook changes the file.
    fn editor(self) -> Option<Systemd<'a>> {
        if self.hooks.configure.is_some() { None } else { self.built_in() }
    }

    /// Returns the error of ssh, if a key keeps this program off a server that is alive.
    pub fn lockout(self) -> Option<String> {
        let why = self.route.ssh()?.failure()?;
        matches!(why.cause, Cause::KeyRefused(_) | Cause::UnknownHostKey | Cause::ChangedHostKey)
            .then(|| why.to_string())
    }

    /// A lockout is no failure of the node. The next plan names it, and repeats the task once it has ended.
    pub fn unless_locked_out(self, why: Failure) -> Failure {
        let is_locked_out = self.manager().is_some() && self.lockout().is_some();
        if is_locked_out { Failure::Running } else { why }
    }

    /// Changes `scylla.yaml`. A roll gives its tag, for which the built-in form keeps one copy, and the values
    /// that the file must still have.
    pub async fn configure(
        self,
        settings: &Settings,
        roll: Option<(&str, &Settings)>,
    ) -> Result<(), Failure> {
        if let Some(systemd) = self.editor() {
            return systemd.configure(settings, roll).await;
        }

        for (key, value) in settings {
            let command = self.hooks.configure.as_ref().ok_or_else(|| lacking("--configure"))?;

            // An empty value removes the key.
            let mut hook = lasting(command, self.route);
            hook.env("KEY", key).env("VALUE", value.as_deref().unwrap_or(""));
            self.hooks.act(&mut hook).await?;
        }
        Ok(())
    }

    /// A command of the user sets only whole keys, so it leaves the seeds to a person.
    pub async fn tidy(self, lost: &[String], seeds: &[String]) -> Result<(), Failure> {
        match self.editor() {
            Some(systemd) => systemd.tidy(lost, seeds).await,
            None => Err(Failure::Refused("that needs --ssh, and no --configure".into())),
        }
    }

    /// Asks a shipped script what its install would do.
    pub async fn packages(self, script: Script<'_>, release: &str) -> Result<Packages, String> {
        let systemd = self.manager().ok_or("add --ssh")?;
        let name = script.name;

        match timeout(PACKAGES_MAX, systemd.packages(&script.run(Some(release), "plan"))).await {
            Ok(Ok(output)) => Ok(Packages::parse(&output)),
            Ok(Err(why)) => Err(format!("{name} cannot be asked: {}", why.reason())),
            Err(_) => Err(format!("{name} does not answer. Check its repositories")),
        }
    }

    /// Fails if this script certainly cannot run.
    pub async fn check(self, script: Script<'_>) -> Result<(), String> {
        let result = match self.manager() {
            Some(systemd) => systemd.check(&script.check()).await.map_err(|failure| {
                format!(
                    "{}. Correct that on the server. To send a script from this computer, write \
                     @FILE",
                    failure.reason()
                )
            }),
            None if self.hooks.run_server() => {
                hooks::read("check", &mut shell(&script.check(), self.route)).await.map(drop)
            }
            None => Ok(()),
        };

        result.map_err(|why| format!("`{}` cannot run: {why}", shortened(script.name, 80)))
    }

    /// Runs the user's `--check` on this computer.
    pub async fn run_check(self, command: &str) -> Result<(), String> {
        let mut hook = shell(&format!("exec >&2\n{command}"), self.route);
        hooks::read("--check", &mut hook).await.map(drop)
    }

    /// Fails if the command prints nothing for this time. On this computer, that is all the time that it has.
    pub async fn prepare(self, command: &str, patience: Duration) -> Result<(), Failure> {
        let mut work = Box::pin(self.run_preparation(command));
        let mut left = patience;

        while !left.is_zero() {
            if let Ok(result) = timeout(left, &mut work).await {
                return result;
            }

            let silence = timeout(READING_MAX, async { self.manager()?.silence().await }).await;
            left = match silence {
                Ok(Some(silence)) => patience.saturating_sub(silence),
                Ok(None) | Err(_) => Duration::ZERO,
            };
        }

        Err(Failure::Refused(
            "its preparation has shown no progress for the time of --return-within".into(),
        ))
    }

    async fn run_preparation(self, command: &str) -> Result<(), Failure> {
        match self.manager() {
            Some(systemd) => systemd.prepare(command).await,
            None => self.hooks.act(&mut shell(&format!("set -e\n{command}"), self.route)).await,
        }
    }

    /// A replacement wipes a disk or orders a server, so it is never built in.
    pub async fn replace(self, replacement: &Replacement) -> Result<(), Failure> {
        let command = self.hooks.replace.as_ref().ok_or_else(|| lacking("--replace"))?;

        // A node in another rack cannot replace the lost one, and the hook may wipe a disk first.
        let Some(location) = &replacement.location else {
            return Err(Failure::Refused(
                "no survivor lists its data centre and its rack in system.peers, so your --replace \
                 has not run. Leave that option out, and start the new node when you are asked"
                    .into(),
            ));
        };
        let ignored: Vec<_> = replacement.ignored.iter().map(Uuid::to_string).collect();

        let mut hook = lasting(command, self.route);
        hook.env("HOST_ID", replacement.lost.to_string())
            .env("SEEDS", &replacement.seeds)
            .env("DC", &location.data_center)
            .env("RACK", &location.rack)
            .env("RELEASE", &replacement.release)
            .env("JOIN_RING", (!replacement.is_arbiter).to_string())
            .env("IGNORE", ignored.join(","));
        self.hooks.act(&mut hook).await
    }

    /// Runs `nodetool`, and returns its output.
    pub async fn nodetool(self, arguments: &str) -> Result<String, Failure> {
        let output = match (&self.hooks.nodetool, self.built_in()) {
            (Some(command), _) => {
                let mut hook = shell(command, self.route);
                let (output, _) = hooks::captured(hook.env("ARGUMENTS", arguments)).await?;
                output
            }
            (_, Some(systemd)) => systemd.nodetool(self.access.api_port, arguments).await?,
            _ => {
                return Err(Failure::Refused(
                    "its REST API cannot be reached, and CQL gives no view".into(),
                ));
            }
        };

        let all = format!("{}\n{}", output.text(), output.errors);
        match host_alive(&all) {
            Some(answer) => Err(Failure::HostAlive(answer)),
            None if output.is_success => Ok(output.text()),
            None => Err(Failure::Refused(format!(
                "`nodetool {arguments}` has failed: {}",
                last_line(&all)
            ))),
        }
    }
}
