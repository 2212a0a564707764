//! The one interface to the machine of a node, for rolls and recoveries alike. Each operation has two forms:
//! [`systemd`] through ssh, and the user's [`hooks`].

pub(crate) mod hooks;
mod systemd;

use crate::{
    dialect::scylla::client::{
        ask::Access,
        error::host_alive,
        route::Route,
        ssh::{error::last_line, shell::User},
    },
    model::{
        act::Failure,
        observe::{Configuration, Inspection, Service},
        request::Settings,
        text::shortened,
    },
};
use hooks::{Hooks, shell};
use std::{sync::Arc, time::Duration};
use systemd::Systemd;
use tokio::time::timeout;
use uuid::Uuid;

/// The time for a command that only reads. The `nodetool` of earlier releases starts a JVM.
pub(super) const READING_MAX: Duration = Duration::from_mins(1);

/// The first line of a server's log, and the signs of its end.
const START: &str = "Scylla version";
const SIGNS: [&str; 7] = [
    START,
    "Startup failed",
    "Bad configuration",
    "configuration file",
    "Aborting",
    "Segmentation fault",
    "process exited",
];

/// How far back the log of an ended server is searched, in seconds.
const DAY: i64 = 86_400;

#[derive(Clone, Copy)]
pub(super) struct Host<'a> {
    pub access: &'a Access,
    pub hooks: &'a Hooks,
    pub route: &'a Route,
}

fn lacking(option: &str) -> Failure {
    Failure::Refused(format!("there is no route to its machine: add --ssh, or give {option}"))
}

impl<'a> Host<'a> {
    fn built_in(self) -> Option<Systemd<'a>> {
        let user = if self.hooks.only_reads { User::Own } else { User::Root };
        Some(Systemd { machine: self.route.ssh()?, unit: self.hooks.unit(), user })
    }

    /// Returns the built-in form if it runs the server.
    fn manager(self) -> Option<Systemd<'a>> {
        self.built_in().filter(|_| !self.hooks.run_server())
    }

    /// Returns the built-in form if it changes the file.
    fn editor(self) -> Option<Systemd<'a>> {
        self.built_in().filter(|_| self.hooks.configure.is_none())
    }

    /// Fails if ssh leads to another machine than that of this host.
    pub async fn identify(self, own: Uuid) -> Result<(), Failure> {
        let Some(machine) = self.built_in() else { return Ok(()) };
        machine.identify(self.access, own).await
    }

    /// Reads the state and the configuration. With the node's id, it also checks that ssh leads to that node,
    /// and reads the installed release and the free disk space.
    pub async fn inspect(self, own: Option<Uuid>) -> Inspection {
        let mut seen = Inspection::default();
        let read = async {
            self.read_state(&mut seen).await?;
            if let Some(own) = own {
                self.read_installation(own, &mut seen).await?;
            }
            Ok(())
        };
        seen.fault = timeout(READING_MAX, read)
            .await
            .unwrap_or_else(|_| Err("its machine does not answer".into()))
            .err();
        if self.editor().is_some() || self.hooks.show_config.is_some() {
            seen.configuration = seen.fault.clone().map(Err).or(seen.configuration);
        }
        seen
    }

    async fn read_state(self, seen: &mut Inspection) -> Result<(), String> {
        if let Some(machine) = self.manager().or(self.editor()) {
            match machine.inspect().await {
                Ok((service, file)) => {
                    (seen.service, seen.configuration) = (
                        self.manager().map(|_| service),
                        self.editor().map(|_| file.map(Arc::new)),
                    );
                }
                // A plain restart by the user's command needs no file.
                Err(why) if self.manager().is_none() => {
                    seen.configuration = Some(Err(why.reason().into()));
                }
                Err(why) => return Err(why.reason().into()),
            }
        }
        if let Some(command) = &self.hooks.show_config {
            let read = hooks::read("--show-config", &mut shell(command, self.route)).await;
            seen.configuration =
                Some(read.map(|it| Arc::new(Configuration::new("scylla.yaml".into(), it.bytes))));
        }
        if let Some(command) = self.hooks.is_running.as_ref().filter(|_| seen.service.is_none()) {
            seen.service = match hooks::captured(&mut shell(command, self.route))
                .await
                .map_err(|it| it.reason().to_owned())?
            {
                (_, Some(0)) => Some(Service::Runs(String::new())),
                (_, Some(1 | 3)) => Some(Service::Ended(String::new())),
                (output, _) => {
                    return Err(format!(
                        "your --is-running has failed: {}",
                        last_line(&output.errors)
                    ));
                }
            };
        }
        if let Some(Service::Ended(error)) = &mut seen.service
            && error.is_empty()
        {
            let state = self.manager().map_or_else(
                || "the server has ended".into(),
                |it| format!("systemd does not run the service {}", it.unit),
            );
            *error = self
                .last_error(DAY)
                .await
                .map_or(state, |it| format!("the server has ended: {it}"));
        }
        Ok(())
    }

    async fn read_installation(self, own: Uuid, seen: &mut Inspection) -> Result<(), String> {
        if self.manager().or(self.editor()).is_some() {
            self.identify(own).await.map_err(|it| it.reason().to_owned())?;
        }
        let (mut release, mut free) = (String::new(), String::new());
        if let Some(machine) = self.manager() {
            let folder =
                seen.file().and_then(Configuration::data_folder).unwrap_or("/var/lib/scylla");
            (release, free) = machine.survey(folder).await.unwrap_or_default();
        }
        if let Some(command) = &self.hooks.show_release {
            release = hooks::read("--show-release", &mut shell(command, self.route)).await?.text();
        }
        if let Some(command) = &self.hooks.show_free_space {
            free = hooks::read("--show-free-space", &mut shell(command, self.route)).await?.text();
        }
        seen.release = release.split_whitespace().next().map(|it| shortened(it, 64));
        seen.free_bytes =
            free.split_whitespace().last().and_then(|it| it.parse::<u64>().ok()?.checked_mul(1024));
        Ok(())
    }

    /// Returns the lines of the log that show a start or an end.
    async fn log(self, seconds: i64) -> Option<Vec<String>> {
        let seconds = seconds.to_string();
        let output = match &self.hooks.show_log {
            Some(command) => {
                hooks::read("--show-log", shell(command, self.route).env("LOG_SECONDS", seconds))
                    .await
                    .ok()?
            }
            None => self.built_in()?.log(&seconds, &SIGNS).await.ok()?,
        };
        let all = output.text() + &output.errors;
        Some(
            all.lines()
                .filter(|line| SIGNS.iter().any(|it| line.contains(it)))
                .map(|it| shortened(it, 300))
                .collect(),
        )
    }

    /// Returns the first error of the newest process, if it has started within this time, and has ended.
    pub async fn last_error(self, seconds: i64) -> Option<String> {
        let lines = self.log(seconds).await?;
        lines.get(lines.iter().rposition(|it| it.contains(START))? + 1).cloned()
    }

    /// Changes `scylla.yaml`. `tag` names the roll, for which the built-in form keeps one copy.
    pub async fn configure(self, settings: &Settings, tag: Option<&str>) -> Result<(), Failure> {
        if let Some(machine) = self.editor() {
            return machine.configure(settings, tag).await;
        }
        for (key, value) in settings {
            let command = self.hooks.configure.as_ref().ok_or_else(|| lacking("--configure"))?;
            self.hooks
                .act(
                    shell(command, self.route)
                        .env("KEY", key)
                        .env("VALUE", value.as_deref().unwrap_or_default()),
                )
                .await?;
        }
        Ok(())
    }

    pub async fn prepare(self, command: &str) -> Result<(), Failure> {
        match self.manager() {
            Some(machine) => machine.prepare(command).await,
            None => self.hooks.act(&mut shell(&format!("set -e\n{command}"), self.route)).await,
        }
    }

    /// Stops the server, runs `install`, and starts the server. These go on together if this program is killed.
    /// Under systemd nothing happens unless the `precondition` of an inspection is empty, or still holds.
    pub async fn restart(self, precondition: &str, install: Option<&str>) -> Result<(), Failure> {
        match (self.hooks, install) {
            (Hooks { restart: Some(command), .. }, None) => {
                self.hooks.act(&mut shell(command, self.route)).await
            }
            (Hooks { stop: Some(stop), start: Some(start), .. }, _) => {
                let mut all = shell(include_str!("restart-by-hooks.sh"), self.route);
                self.hooks.act(all.args(["sh", stop, install.unwrap_or_default(), start])).await
            }
            _ if self
                .manager()
                .ok_or_else(|| lacking("--stop and --start"))?
                .restart(precondition, install)
                .await? =>
            {
                Ok(())
            }
            _ => {
                // systemd may have begun the next attempt already.
                let lines = self.log(DAY).await.unwrap_or_default();
                let error = lines.rsplit(|it| it.contains(START)).take(2).find_map(<[_]>::first);
                Err(Failure::Refused(format!(
                    "the server has ended{}",
                    error.map(|it| format!(": {it}")).unwrap_or_default()
                )))
            }
        }
    }

    /// A replacement wipes a disk or orders a machine, so it is never built in.
    pub async fn replace(self, lost: Uuid, seeds: &str) -> Result<(), Failure> {
        let command = self.hooks.replace.as_ref().ok_or_else(|| lacking("--replace"))?;
        self.hooks
            .act(shell(command, self.route).env("HOST_ID", lost.to_string()).env("SEEDS", seeds))
            .await
    }

    /// Runs `nodetool`, and returns its output.
    pub async fn nodetool(self, arguments: &str) -> Result<String, Failure> {
        let output = match (&self.hooks.nodetool, self.built_in()) {
            (Some(command), _) => {
                hooks::captured(shell(command, self.route).env("ARGUMENTS", arguments)).await?.0
            }
            (_, Some(machine)) => machine.nodetool(self.access.api_port, arguments).await?,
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
