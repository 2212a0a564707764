//! `kubectl group0`, the plugin for monitoring and controlling upgrades. kubectl finds the program
//! by the name `kubectl-group0`. The plugin can also be run as `group0-operator kubectl`.
//!
//! Three modules do no I/O. [`change`] checks a command and computes its change to `spec`. [`view`]
//! summarizes an upgrade, and [`screen`] formats both as text. The
//! other modules talk to the API server ([`place`]) and run the commands.

pub mod args;
pub mod change;
pub mod check;
pub mod complete;
mod decommission;
pub mod explain;
mod folded_plan;
mod health;
mod place;
mod presence;
mod recover;
pub mod report;
mod rollout;
pub mod screen;
mod status;
mod status_plan;
pub mod view;
pub mod write;

use super::{
    consent::Consent,
    health::gate::Question,
    snapshot::{self, args::SnapshotTarget},
    terminal::{self, Layout},
};
use crate::{error::Error, text::manual};
use args::{
    ConfirmAliveArguments, ConfirmDeadArguments, ExplainArguments, OverrideArguments, Plugin,
    PluginCommand, Target,
};
use change::Request;
use clap::{CommandFactory as _, FromArgMatches as _};
use k8s_openapi::jiff::Timestamp;
use place::Cluster;
use std::{env, path::Path};

/// The command by which people call the plugin.
pub const NAME: &str = "kubectl group0";
/// The file name by which kubectl finds the plugin.
pub const PROGRAM: &str = "kubectl-group0";
/// The file name by which kubectl finds the program that completes the plugin's arguments.
pub const COMPLETER: &str = "kubectl_complete-group0";

/// The role of the program, which the name of its file decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CalledAs {
    /// The plugin.
    Plugin,
    /// The program that completes the plugin's arguments for kubectl.
    Completer,
    /// `group0-operator`, or any other name.
    Operator,
}

/// Returns the role of the program in this call.
pub fn called_as() -> CalledAs {
    let path = env::args_os().next().unwrap_or_default();
    match Path::new(&path).file_name().and_then(|name| name.to_str()) {
        Some(PROGRAM) => CalledAs::Plugin,
        Some(COMPLETER) => CalledAs::Completer,
        _ => CalledAs::Operator,
    }
}

/// Reads the arguments of the plugin. Ends the process with a message if they are wrong.
pub fn parse() -> Plugin {
    // A URL that the operator would refuse is ignored here: only links depend on it.
    let url = env::var("GROUP0_DOCS_URL").ok().and_then(|url| manual::parse_url(&url).ok());
    url.into_iter().for_each(manual::publish_at);
    let mut command = Plugin::command().bin_name(NAME);
    let parsed = Plugin::from_arg_matches(&command.get_matches_mut());
    parsed.unwrap_or_else(|error| error.format(&mut command).exit())
}

/// Carries out a command. Returns the exit code.
pub async fn run(plugin: &Plugin) -> Result<u8, Error> {
    match &plugin.command {
        PluginCommand::Explain(ExplainArguments { topic, dialect }) => {
            let layout = Layout::of_stdout();
            let text = topic.as_ref().map_or_else(
                || Ok(explain::list(layout)),
                |it| explain::explain_for(it, *dialect, layout),
            );
            terminal::write(&text.map_err(Error::mistake)?);
            return Ok(0);
        }
        PluginCommand::Completion(arguments) => {
            return complete::script(arguments.shell).map(|()| 0);
        }
        PluginCommand::Health(arguments) => return health::show(&plugin.place, arguments).await,
        PluginCommand::OkToStop(it) => {
            return health::gate(&plugin.place, Question::Stop(&it.stop), &it.about).await;
        }
        PluginCommand::OkToRemove(it) => {
            return health::gate(&plugin.place, Question::Remove(&it.remove), &it.about).await;
        }
        _ => {}
    }
    let cluster = &Cluster::connect(&plugin.place).await?;
    let (change, request, consent) = match &plugin.command {
        PluginCommand::Status(arguments) => {
            return status::run(cluster, arguments).await.map(|()| 0);
        }
        PluginCommand::Plan(target) => return plan(cluster, target).await,
        PluginCommand::Check(arguments) => {
            return Box::pin(check::run(cluster, &arguments.target)).await;
        }
        PluginCommand::Recover(arguments) => {
            return Box::pin(recover::run(cluster, arguments)).await;
        }
        PluginCommand::Decommission(arguments) => {
            return Box::pin(decommission::run(cluster, arguments)).await;
        }
        PluginCommand::Snapshot(SnapshotTarget { options, upgrade }) => {
            let object = check::object(cluster, &Target { name: upgrade.clone() }).await?;
            let source = check::source(cluster, object.as_ref()).await?;
            return Box::pin(snapshot::of_source(source, options)).await;
        }
        PluginCommand::Report(arguments) => return report::run(cluster, arguments).await,
        PluginCommand::Approve(arguments) => {
            (&arguments.change, Request::Approve, arguments.consent.clone())
        }
        PluginCommand::Pause(change) => (change, Request::Pause, Consent::default()),
        PluginCommand::Resume(change) => (change, Request::Resume, Consent::default()),
        PluginCommand::Cancel(change) => (change, Request::Cancel, Consent::default()),
        PluginCommand::Retry(change) => (change, Request::Retry, Consent::default()),
        PluginCommand::ConfirmDead(ConfirmDeadArguments { host, change, reason, consent }) => {
            let request = Request::ConfirmDead { host: host.clone(), reason: reason.clone() };
            (change, request, consent.clone())
        }
        PluginCommand::ConfirmAlive(ConfirmAliveArguments { host, change }) => {
            (change, Request::ConfirmAlive { host: host.clone() }, Consent::default())
        }
        PluginCommand::Override(OverrideArguments { guard, change, valid_for, reason }) => {
            let until = Timestamp::now().checked_add(*valid_for);
            let until = until.map_err(|_| Error::mistake("--for: the override would never end"))?;
            let (guard, reason) = (guard.clone(), reason.clone());
            (change, Request::Override { guard, reason, until }, Consent::default())
        }
        PluginCommand::Explain(_)
        | PluginCommand::Completion(_)
        | PluginCommand::Health(_)
        | PluginCommand::OkToStop(_)
        | PluginCommand::OkToRemove(_) => return Ok(0),
    };
    write::run(cluster, change, &request, &consent).await
}

/// Prints a topic of the manual, or the list of all topics. Returns the exit code.
pub fn explain(ExplainArguments { topic, dialect }: &ExplainArguments) -> Result<u8, Error> {
    let text = explain::for_servers(topic.as_deref(), *dialect, Layout::of_stdout());
    terminal::write(&text.map_err(Error::mistake)?);
    Ok(0)
}

async fn plan(cluster: &Cluster, target: &Target) -> Result<u8, Error> {
    let object = cluster.find(target).await?;
    terminal::write(&screen::plan(&object, Layout::of_stdout()));
    Ok(0)
}

#[cfg(test)]
mod tests;
