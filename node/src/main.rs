//! The program `group0-node`: arguments, configuration, signals and exit codes. Everything else is
//! in the library.

use clap::Parser;
use futures::FutureExt as _;
use group0_node::{
    config::{Config, ConfigError, Layers, default_path},
    descriptors, disk, huge_pages,
    node::{Ended, Running, StartError},
    program::Program,
    readiness_wait, telemetry,
};
use std::{
    env, io, panic,
    path::{Path, PathBuf},
    process::ExitCode,
};
use tokio::signal::unix::{Signal, SignalKind, signal};

/// mimalloc returns freed memory to the operating system. The glibc allocator keeps freed memory in
/// per-thread pools. With glibc, a node's memory use would stay doubled after several reads of a
/// large schema.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The environment variable with the work directory, in which `conf/scylla.yaml` is looked for.
const WORKDIR: &str = "GROUP0_WORKDIR";

/// A node of a cluster that keeps its schema in group 0.
#[derive(Debug, Parser)]
#[command(version = env!("FULL_VERSION"))]
struct Arguments {
    /// Path of the configuration file. The default is conf/scylla.yaml in the work directory or, if
    /// that file does not exist, /etc/group0/node.yaml. Both are optional
    #[arg(long)]
    config: Option<PathBuf>,
    /// Print the man page.
    #[arg(long, hide = true)]
    man: bool,
    /// Run no node. Open the REST port once the name of --at has so many addresses.
    #[arg(long, hide = true, requires = "at")]
    await_nodes: Option<usize>,
    /// The name of a headless Service.
    #[arg(long, hide = true, requires = "await_nodes")]
    at: Option<String>,
}

/// How the process ends. A supervisor can distinguish a wrong configuration (exit code 2) from a
/// failure (1).
enum Exit {
    Done,
    Failure,
    Misconfigured,
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        match exit {
            Exit::Done => Self::SUCCESS,
            Exit::Failure => Self::FAILURE,
            Exit::Misconfigured => Self::from(2),
        }
    }
}

fn main() -> ExitCode {
    let program = Program::present();
    let arguments = Arguments::parse();
    if arguments.man {
        let page = clap_mangen::Man::new(<Arguments as clap::CommandFactory>::command());
        return page
            .render(&mut std::io::stdout())
            .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    telemetry::start();
    if let (Some(nodes), Some(name)) = (arguments.await_nodes, &arguments.at) {
        return failed(&readiness_wait::open_after(name, nodes), Exit::Failure).into();
    }
    report_damage();
    descriptors::raise();
    huge_pages::allow(true);
    let runtime = match tokio::runtime::Runtime::new() {
        Ok(runtime) => runtime,
        Err(error) => return failed(&error, Exit::Failure).into(),
    };
    let exit = runtime.block_on(run(arguments.config, &program));
    // A DNS lookup in progress would delay the end of the process.
    runtime.shutdown_background();
    exit.into()
}

async fn run(path: Option<PathBuf>, program: &Program) -> Exit {
    let workdir = env::var(WORKDIR).unwrap_or_else(|_| ".".to_owned());
    let path = path.or_else(|| default_path(Path::new(&workdir)));
    let config = match read(path.as_deref()) {
        Ok(config) => config,
        Err(error) => return failed(&error, Exit::Misconfigured),
    };
    config.warn_of_unknown();
    let mut signals = match Signals::new() {
        Ok(signals) => signals,
        Err(error) => return failed(&error, Exit::Failure),
    };
    let started = tokio::select! {
        started = group0_node::run(config.clone()) => started,
        () = signals.end.recv() => return Exit::Done,
    };
    let running = match started {
        Ok(running) => running,
        Err(error @ StartError::Config(_)) => return failed(&error, Exit::Misconfigured),
        Err(error) => return failed(&error, Exit::Failure),
    };
    huge_pages::allow(false);
    match attend(&running, &mut signals, path.as_deref(), config).await {
        Some(Ended::Restart) => restart(running, &mut signals.end, program).await,
        Some(ended) => {
            running.stop().await;
            exit(&ended)
        }
        None => {
            tracing::info!("shutting down");
            exit(&running.shutdown().await)
        }
    }
}

/// Waits until the node ends by itself, and returns how it ended. Returns `None` if a termination
/// signal arrives first.
async fn attend(
    running: &Running,
    signals: &mut Signals,
    path: Option<&Path>,
    mut config: Config,
) -> Option<Ended> {
    loop {
        tokio::select! {
            ended = running.ended() => return Some(ended),
            _ = signals.reread.recv() => config = read_again(path, config),
            () = signals.end.recv() => return None,
        }
    }
}

/// Stops the node, and starts the program again in the same process. Returns only if the restart
/// fails, or if a termination signal has arrived meanwhile. In both cases the process must end.
async fn restart(running: Running, end: &mut End, program: &Program) -> Exit {
    tracing::info!(program = %program.path().display(), "restarting in place");
    running.stop().await;
    if end.recv().now_or_never().is_some() {
        return Exit::Done;
    }
    let error = program.execute();
    failed(
        &format!(
            "cannot execute {} again: {error}. Start the node again",
            program.path().display()
        ),
        Exit::Failure,
    )
}

fn exit(ended: &Ended) -> Exit {
    match ended {
        Ended::Drained | Ended::Restart => Exit::Done,
        Ended::Undrained => {
            failed(&"the node ended without announcing the shutdown to its peers", Exit::Failure)
        }
        Ended::Fatal(reason) => failed(reason, Exit::Failure),
    }
}

fn read(path: Option<&Path>) -> Result<Config, ConfigError> {
    let environment = env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    Config::read(Layers::read(path, environment)?)
}

/// Reads the configuration again after the signal SIGHUP, and logs the changed keys. Changes take
/// effect only at the next start. Returns the new configuration. If the new configuration is
/// invalid, logs the error and returns the old one.
fn read_again(path: Option<&Path>, old: Config) -> Config {
    match read(path) {
        Ok(new) => {
            let changed = old.changed_keys(&new).join(", ");
            if !changed.is_empty() {
                tracing::warn!(target: "config", keys = changed, "the configuration has changed; restart the node to apply the changed keys");
            }
            tracing::info!(target: "config", "completed re-reading configuration file");
            new
        }
        Err(error) => {
            tracing::error!(target: "config", %error, "failed to re-read the configuration; the previous configuration stays in effect. Correct the error and send SIGHUP again");
            old
        }
    }
}

struct Signals {
    end: End,
    reread: Signal,
}

struct End {
    terminate: Signal,
    interrupt: Signal,
}

impl Signals {
    fn new() -> io::Result<Self> {
        Ok(Self {
            end: End {
                terminate: signal(SignalKind::terminate())?,
                interrupt: signal(SignalKind::interrupt())?,
            },
            reread: signal(SignalKind::hangup())?,
        })
    }
}

impl End {
    /// Waits for a signal that asks the process to end.
    async fn recv(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

/// Reports a corrupt database that redb detects by a panic, and what to do about it.
fn report_damage() {
    let before = panic::take_hook();
    panic::set_hook(Box::new(move |info| match disk::report_panic() {
        Some(error) => {
            tracing::error!("{error}");
            std::process::exit(1);
        }
        None => before(info),
    }));
}

fn failed(cause: &impl ToString, exit: Exit) -> Exit {
    tracing::error!("{}", cause.to_string());
    exit
}
