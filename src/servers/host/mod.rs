//! The one interface to the machine of a node, for rolls and recoveries alike. Each operation has two forms:
//! [`systemd`] through ssh, and the user's [`hooks`].

pub(crate) mod hooks;
pub(crate) mod inspections;
mod log;
pub(crate) mod restarts;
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
    observation::{Configuration, Inspection, Packages, Service},
    plan::act::Failure,
    scylla::request::Settings,
    text::shortened,
};
use hooks::{Hooks, lasting, shell};
use script::Script;
use std::{sync::Arc, time::Duration};
use systemd::Systemd;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

/// The most ssh sessions that run at the same time. Each takes a process.
pub(super) const SESSIONS_MAX: usize = 16;

/// The time for a command that only reads. The `nodetool` of earlier releases starts a JVM.
pub(super) const READING_MAX: Duration = Duration::from_mins(1);

/// The time for a package manager to read all its repositories twice.
const PACKAGES_MAX: Duration = Duration::from_mins(10);

/// A stop that takes longer is reported. The shipped unit waits for 15 minutes.
const SLOW_STOP: Duration = Duration::from_secs(15);

const ENDED: &str = "the server has ended";

/// A request to restart a server.
#[derive(Default)]
pub(crate) struct Restart {
    /// Under systemd nothing happens unless this text of an inspection is empty, or still holds.
    pub precondition: String,
    /// Runs while the server is stopped.
    pub install: Option<String>,
    pub needs_clean_stop: bool,
    /// Whether the node does not serve, so that the user's stop may find no server.
    pub is_down: bool,
    /// Whether a server that cannot close its CQL port is flushed and killed. systemd would kill it only after 15 minutes.
    pub ends_hung_stop: bool,
}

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
    pub data_center: String,
    pub rack: String,
    /// The lines of `scylla.yaml` in which it must agree with the survivors.
    pub settings: Vec<String>,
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
    timeout(READING_MAX, read).await.unwrap_or_else(|_| Err("its machine does not answer".into()))
}

#[derive(Clone, Copy)]
pub(crate) struct Host<'a> {
    pub access: &'a Access,
    pub hooks: &'a Hooks,
    pub route: &'a Route,
}

fn lacking(option: &str) -> Failure {
    Failure::Refused(format!("there is no route to its machine: add --ssh, or give {option}"))
}

fn needs_server(failure: &Failure) -> Failure {
    Failure::Refused(format!(
        "{}. The node was down before. If your --restart needs a server that runs, give --stop and \
         --start in its place",
        failure.reason()
    ))
}

impl<'a> Host<'a> {
    fn built_in(self) -> Option<Systemd<'a>> {
        let user = if self.hooks.only_reads { User::Own } else { User::Root };
        Some(Systemd {
            machine: self.route.ssh()?,
            unit: self.hooks.unit(),
            file: self.hooks.config_file.as_deref(),
            user,
        })
    }

    /// Returns the built-in form if it runs the server.
    fn manager(self) -> Option<Systemd<'a>> {
        self.built_in().filter(|_| !self.hooks.run_server())
    }

    /// Returns the built-in form if it changes the file.
    fn editor(self) -> Option<Systemd<'a>> {
        self.built_in().filter(|_| self.hooks.configure.is_none())
    }

    /// Returns the error of ssh, if a key keeps this program off a machine that is alive.
    pub fn lockout(self) -> Option<String> {
        let why = self.route.ssh()?.failure()?;
        matches!(why.cause, Cause::KeyRefused(_) | Cause::UnknownHostKey | Cause::ChangedHostKey)
            .then(|| why.to_string())
    }

    /// A lockout is no failure of the node. The next plan names it, and repeats the task once it has ended.
    pub fn unless_locked_out(self, why: Failure) -> Failure {
        self.manager().and(self.lockout()).map_or(why, |_| Failure::Running)
    }

    /// Fails if ssh leads to another machine than that of this host.
    pub async fn identify(self, own: Uuid) -> Result<(), Failure> {
        let Some(machine) = self.built_in() else { return Ok(()) };
        machine.identify(self.access, own).await
    }

    /// Reads the state and the configuration. With the node's id, it also checks that ssh leads to that node.
    pub async fn inspect(self, own: Option<Uuid>) -> Inspection {
        let mut seen = Inspection { process_token: Some(String::new()), ..Inspection::default() };
        let read = async {
            self.read_state(&mut seen).await?;
            let Some(own) = own.filter(|_| self.manager().or(self.editor()).is_some()) else {
                return Ok(());
            };
            self.identify(own).await.map_err(|it| it.reason().to_owned())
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
                Ok((state, file)) => {
                    if self.manager().is_some() {
                        *seen = state;
                    }
                    seen.configuration = self.editor().map(|_| file.map(Arc::new));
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
        if let Some(it) = seen.start_failure.as_mut().filter(|it| it.is_crash || it.text.is_empty())
        {
            let text = if it.is_crash { &it.text } else { ENDED };
            it.text = self.explained(text).await.unwrap_or_else(|| text.into());
        }
        if let Some(Service::Ended(error)) = &mut seen.service {
            let state = || {
                self.manager().map_or_else(
                    || ENDED.into(),
                    |it| format!("systemd does not run the service {}", it.unit),
                )
            };
            *error = match &seen.start_failure {
                Some(it) => it.text.clone(),
                None => self.explained(ENDED).await.unwrap_or_else(state),
            };
        }
        Ok(())
    }

    /// Returns a text that changes while an install or a start advances.
    pub async fn advance(self) -> Option<String> {
        match self.manager() {
            Some(machine) => machine.advance().await,
            None => self.last_message().await,
        }
    }

    /// Adds the installed release and the free disk space. If it `measures`, it also adds the size of the data.
    pub async fn add_release_and_space(
        self,
        seen: &mut Inspection,
        measures: bool,
    ) -> Result<(), String> {
        let folder = seen.file().and_then(Configuration::data_folder).unwrap_or("/var/lib/scylla");
        let built_in = async { self.manager()?.cluster_facts(folder, measures).await };
        let [flags, mut release, mut free, data] = built_in.await.unwrap_or_default();
        seen.missing_flags = Some(flags.trim().to_owned()).filter(|it| !it.is_empty());
        if let Some(command) = &self.hooks.show_release {
            release = hooks::read("--show-release", &mut shell(command, self.route)).await?.text();
        }
        if let Some(command) = &self.hooks.show_free_space {
            free = hooks::read("--show-free-space", &mut shell(command, self.route)).await?.text();
        }
        seen.release = release.split_whitespace().next().map(|it| shortened(it, 64));
        [seen.free_bytes, seen.data_bytes] = [free, data]
            .map(|it| it.split_whitespace().last()?.parse::<u64>().ok()?.checked_mul(1024));
        Ok(())
    }

    /// Changes `scylla.yaml`. A roll gives its tag, for which the built-in form keeps one copy, and the values
    /// that the file must still have.
    pub async fn configure(
        self,
        settings: &Settings,
        roll: Option<(&str, &Settings)>,
    ) -> Result<(), Failure> {
        if let Some(machine) = self.editor() {
            return machine.configure(settings, roll).await;
        }
        for (key, value) in settings {
            let command = self.hooks.configure.as_ref().ok_or_else(|| lacking("--configure"))?;
            self.hooks
                .act(
                    lasting(command, self.route)
                        .env("KEY", key)
                        .env("VALUE", value.as_deref().unwrap_or_default()),
                )
                .await?;
        }
        Ok(())
    }

    /// A command of the user sets only whole keys, so it leaves the seeds to a person.
    pub async fn tidy(self, lost: &[String], seeds: &[String]) -> Result<(), Failure> {
        match self.editor() {
            Some(machine) => machine.tidy(lost, seeds).await,
            None => Err(Failure::Refused("that needs --ssh, and no --configure".into())),
        }
    }

    /// Asks a shipped script what its install would do.
    pub async fn packages(self, script: Script<'_>, release: &str) -> Result<Packages, String> {
        let (machine, name) = (self.manager().ok_or("add --ssh")?, script.name);
        match timeout(PACKAGES_MAX, machine.packages(&script.run(Some(release), "plan"))).await {
            Ok(Ok(output)) => Ok(Packages::parse(&output)),
            Ok(Err(why)) => Err(format!("{name} cannot be asked: {}", why.reason())),
            Err(_) => Err(format!("{name} does not answer. Check its repositories")),
        }
    }

    /// Fails if this script certainly cannot run.
    pub async fn check(self, script: Script<'_>) -> Result<(), String> {
        let result = match self.manager() {
            Some(machine) => machine.check(&script.check()).await.map_err(|it| {
                format!(
                    "{}. Correct that on the machine. To send a script from this computer, write \
                     @FILE",
                    it.reason()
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
        hooks::read("--check", &mut shell(&format!("exec >&2\n{command}"), self.route))
            .await
            .map(drop)
    }

    /// Fails if the command prints nothing for this time. On this computer, that is all the time that it has.
    pub async fn prepare(self, command: &str, patience: Duration) -> Result<(), Failure> {
        let (mut work, mut left) = (Box::pin(self.run_preparation(command)), patience);
        while !left.is_zero() {
            if let Ok(result) = timeout(left, &mut work).await {
                return result;
            }
            let silence = timeout(READING_MAX, async { self.manager()?.silence().await }).await;
            left = patience.saturating_sub(silence.ok().flatten().unwrap_or(patience));
        }
        Err(Failure::Refused(
            "its preparation has shown no advance for the time of --return-within".into(),
        ))
    }

    async fn run_preparation(self, command: &str) -> Result<(), Failure> {
        match self.manager() {
            Some(machine) => machine.prepare(command).await,
            None => self.hooks.act(&mut shell(&format!("set -e\n{command}"), self.route)).await,
        }
    }

    /// Stops the server, runs `install`, and starts the server. These go on together if this program is killed.
    pub async fn restart(self, order: &Restart, events: &Events) -> Result<(), Failure> {
        let mut restart = Box::pin(self.stop_and_start(order));

        tokio::select! {
            outcome = &mut restart => return outcome,
            () = Box::pin(self.attend_stop(order, events)) => {}
        }
        restart.await
    }

    /// Explains a stop that takes long, and ends one that hangs.
    async fn attend_stop(self, order: &Restart, events: &Events) {
        sleep(SLOW_STOP).await;

        if order.ends_hung_stop
            && let Some(machine) = self.manager()
            && machine.hangs_at_clients().await
        {
            events.say(format!(
                "{} still stops, because a login or a request waits for a lost node. If that lasts, \
                 this command flushes its tables, and ends its process.",
                self.route
            ));
            sleep(SLOW_STOP).await;

            if !machine.hangs_at_clients().await
                || (self.nodetool("flush").await.is_ok() && machine.end_stop().await.is_ok())
            {
                return;
            }
        }

        if let Ok(Some((text, kill))) = timeout(READING_MAX, self.slow_stop()).await {
            events.instruct(text, vec![kill]);
        }
    }

    async fn stop_and_start(self, order: &Restart) -> Result<(), Failure> {
        let install = order.install.as_deref();
        match (self.hooks, install) {
            (Hooks { restart: Some(command), .. }, None) => {
                let outcome = self.hooks.act(&mut lasting(command, self.route)).await;
                outcome
                    .map_err(|failure| if order.is_down { needs_server(&failure) } else { failure })
            }
            (Hooks { stop: Some(stop), start: Some(start), .. }, _) => {
                let state = if order.is_down && !self.may_run().await { "down" } else { "" };
                let mut all = shell(include_str!("restart-by-hooks.sh"), self.route);
                all.args(["sh", stop, install.unwrap_or_default(), start, state]);
                self.hooks.act(&mut all).await
            }
            _ if self
                .manager()
                .ok_or_else(|| lacking("--stop and --start"))?
                .restart(order)
                .await? =>
            {
                Ok(())
            }
            _ => Err(Failure::Refused(self.explained(ENDED).await.unwrap_or_else(|| ENDED.into()))),
        }
    }

    /// A server that starts does not serve yet, and only the user's `--is-running` shows it.
    async fn may_run(self) -> bool {
        let Some(command) = &self.hooks.is_running else {
            return false;
        };

        let outcome = hooks::captured(&mut shell(command, self.route)).await;
        !matches!(outcome, Ok((_, Some(1 | 3))))
    }

    /// A replacement wipes a disk or orders a machine, so it is never built in.
    pub async fn replace(self, successor: &Replacement) -> Result<(), Failure> {
        let command = self.hooks.replace.as_ref().ok_or_else(|| lacking("--replace"))?;
        let ignored: Vec<_> = successor.ignored.iter().map(Uuid::to_string).collect();

        let mut hook = lasting(command, self.route);
        hook.env("HOST_ID", successor.lost.to_string())
            .env("SEEDS", &successor.seeds)
            .env("DC", &successor.data_center)
            .env("RACK", &successor.rack)
            .env("RELEASE", &successor.release)
            .env("JOIN_RING", (!successor.is_arbiter).to_string())
            .env("IGNORE", ignored.join(","));
        self.hooks.act(&mut hook).await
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
