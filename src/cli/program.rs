//! Reads the arguments of the program, and runs its subcommand.

use crate::{
    cli::{
        args::{Arguments, Command, CrdArguments},
        check, generated, health,
        kubectl::{
            self, CalledAs,
            args::Plugin,
            complete::{VARIABLE, with_candidates},
        },
        line,
        local::{
            self,
            args::{LocalCommand, LocalOther},
        },
        recover::recover,
        roll, snapshot,
        upgrade::upgrade,
    },
    crd,
    error::Error,
    kubernetes::{self, RunArguments},
    text::{kubectl::completed, manual},
};
use clap::CommandFactory as _;
use clap_complete::CompleteEnv;
use std::{
    fs,
    io::{IsTerminal as _, Write as _},
    process::ExitCode,
};
use tokio::runtime::Builder;
use tracing_subscriber::{EnvFilter, filter::LevelFilter};

/// Runs `group0-operator`, or the plugin if the program has that name. Returns the exit code.
pub fn main() -> ExitCode {
    match kubectl::called_as() {
        CalledAs::Plugin => {
            CompleteEnv::with_factory(|| with_candidates(Plugin::command()))
                .var(VARIABLE)
                .complete();
            return end(kubectl::NAME, run_plugin(&kubectl::parse()));
        }
        CalledAs::Completer => {
            kubectl::complete::answer_kubectl();
            return ExitCode::SUCCESS;
        }
        CalledAs::Operator => {
            let command = || Arguments::command().mut_subcommand("kubectl", with_candidates);
            CompleteEnv::with_factory(command).var(VARIABLE).complete();
        }
    }
    let done = |()| ExitCode::SUCCESS;
    let Arguments { docs_url, command } = match line::parse() {
        Ok(it) => it,
        Err(error) => return end("group0-operator", Err(error)),
    };
    docs_url.into_iter().for_each(manual::publish_at);
    let result = match command {
        Command::Check(arguments) => wait_for(check::run(&arguments)).map(ExitCode::from),
        Command::Crd(arguments) => write_crd(&arguments).map(done),
        Command::Explain(arguments) => kubectl::explain(&arguments).map(ExitCode::from),
        Command::Generate { share } => generated::write(&share).map(done),
        Command::Health(arguments) => wait_for(health::run(&arguments)).map(ExitCode::from),
        Command::OkToRemove(arguments) => {
            wait_for(health::ok_to_remove(&arguments)).map(ExitCode::from)
        }
        Command::OkToStop(arguments) => {
            wait_for(health::ok_to_stop(&arguments)).map(ExitCode::from)
        }
        Command::Recover(arguments) => wait_for(recover(&arguments)).map(ExitCode::from),
        Command::Roll(arguments) => wait_for(roll::run(&arguments)).map(ExitCode::from),
        Command::Snapshot(arguments) => wait_for(snapshot::run(&arguments)).map(ExitCode::from),
        Command::Upgrade(arguments) => wait_for(upgrade(&arguments)).map(ExitCode::from),
        Command::Kubectl(plugin) => run_plugin(&plugin),
        Command::Local(command) => run_local(command).map(done),
        Command::RecoveryPlan(arguments) => {
            wait_for(check::recovery::run(&arguments)).map(ExitCode::from)
        }
        Command::Run(arguments) => run_in_kubernetes(&arguments).map(done),
    };
    end("group0-operator", result)
}

/// Reports an error with the name of the program, and returns the exit code.
fn end(program: &str, result: Result<ExitCode, Error>) -> ExitCode {
    result.unwrap_or_else(|error| {
        eprintln!("{program}: {}", completed(&error.to_string()));
        ExitCode::from(error.exit_code())
    })
}

fn run_plugin(plugin: &Plugin) -> Result<ExitCode, Error> {
    block_on(kubectl::run(plugin)).map(ExitCode::from)
}

/// Runs a command that reads a cluster, and returns its exit code.
fn wait_for(command: impl Future<Output = Result<u8, Error>>) -> Result<u8, Error> {
    // Exit code 1 means that something is left to do on the cluster, so an error has code 2.
    block_on(command).map_err(|error| Error::mistake(error.to_string()))
}

fn block_on<T>(command: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let runtime = Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|e| Error::failure(format!("the program cannot start: {e}")))?;
    runtime.block_on(command)
}

fn run_local(command: LocalCommand) -> Result<(), Error> {
    let arguments = match (command.other, command.perform) {
        (Some(LocalOther::Set(arguments)), _) => return local::set(&arguments),
        (None, Some(arguments)) => arguments,
        (None, None) => {
            return Err(Error::mistake(
                "local: pass the Group0Upgrade file with -f, and the folder of the cluster with \
                 --dir",
            ));
        }
    };
    let filter =
        EnvFilter::builder().with_default_directive(LevelFilter::WARN.into()).from_env_lossy();
    log_to_stderr(filter);
    block_on(local::run(&arguments))
}

fn run_in_kubernetes(arguments: &RunArguments) -> Result<(), Error> {
    let filter = EnvFilter::new(without_secrets(&std::env::var("RUST_LOG").unwrap_or_default()));
    log_to_stderr(filter);
    let runtime = Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let runtime = runtime.map_err(|e| Error::failure(format!("the program cannot start: {e}")))?;
    runtime.block_on(kubernetes::run(arguments))
}

/// Writes the log to standard error, with colours only if that is a terminal.
fn log_to_stderr(filter: EnvFilter) {
    let log = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    if std::io::stderr().is_terminal() { log.init() } else { log.with_ansi(false).init() }
}

/// Returns the user's log filter, extended to keep Secrets out of the log. The extension limits the
/// library `kube` to the level `error`. At more verbose levels, `kube` logs in full any API server
/// response that it cannot parse, even one that contains a Secret. Exception: if `filter` names a
/// log target of `kube`, that target keeps the level that the user chose.
fn without_secrets(filter: &str) -> String {
    let filter = if filter.trim().is_empty() { "info" } else { filter };
    let unnamed =
        ["kube_client", "kube_runtime"].into_iter().filter(|target| !filter.contains(target));
    let quiet = unnamed.map(|target| format!("{target}=error"));
    std::iter::once(filter.to_owned()).chain(quiet).collect::<Vec<_>>().join(",")
}

fn write_crd(CrdArguments { dir }: &CrdArguments) -> Result<(), Error> {
    let text = crd::yaml()
        .map_err(|e| Error::failure(format!("the CRD cannot be written as YAML: {e}")))?;
    match dir {
        None => std::io::stdout().write_all(text.as_bytes()).map_err(|e| {
            Error::failure(format!("the CRD cannot be written to standard output: {e}"))
        }),
        Some(dir) => {
            let path = dir.join(crd::FILE_NAME);
            fs::create_dir_all(dir)
                .and_then(|()| fs::write(&path, text))
                .map_err(|e| Error::failure(format!("{}: cannot be written: {e}", path.display())))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kube_logs_only_errors_unless_its_target_is_named() {
        assert_eq!(without_secrets(""), "info,kube_client=error,kube_runtime=error");
        assert_eq!(without_secrets("debug"), "debug,kube_client=error,kube_runtime=error");
        assert_eq!(
            without_secrets("info,kube_client=trace"),
            "info,kube_client=trace,kube_runtime=error"
        );
    }
}
