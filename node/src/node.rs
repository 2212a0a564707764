//! Starts and stops a node. Its parts start in such an order that failures appear as early as
//! possible.

use crate::{
    admin,
    clients::{Clients, Listener},
    config::{CREDENTIALS, Config, ConfigError},
    cost::RoundTrips,
    credentials::Credentials,
    disk::{self, Disk, DiskError},
    driver::{Clock, Driver, DriverIo, Machine},
    health::Health,
    http::{self, Sources},
    injection::{BEFORE_SYNCHRONIZE, Injections},
    listeners::{Addresses, Back, Front, ListenError},
    port::{self, Port},
    rpc::{client::Network, server},
    seeds::{self, Seeds},
    settings,
    tls::Tls,
};
use futures::future;
use group0_api::tls::{Identity, Server};
use group0_core::{
    ids::Now,
    io::{Apply, Effects, Input, Settings},
    store::Image,
};
use std::{fmt, io, net::SocketAddr, path::PathBuf, pin::pin, thread, time::Duration};
use tokio::{
    net::TcpListener,
    runtime,
    sync::{mpsc, watch},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

/// The time limit for announcing a shutdown to peers.
const DRAIN: Duration = Duration::from_secs(5);
/// The time that connections get to close gracefully when the node stops.
const FAREWELL: Duration = Duration::from_millis(100);
/// The part of [`FAREWELL`] that passes even if the services have ended. The node sends its last
/// messages to peers in this time, and the peers do not confirm them.
const FAREWELL_MIN: Duration = Duration::from_millis(20);

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The configuration is wrong.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The store cannot be used.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// The node cannot listen on an address.
    #[error(transparent)]
    Listen(#[from] ListenError),
    /// The core refuses the settings or the stored state.
    #[error("{0}")]
    Refused(String),
    /// Another call to the operating system failed.
    #[error("the node cannot start, because a call to the operating system failed: {0}")]
    System(#[from] io::Error),
}

/// How a node ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ended {
    /// It was asked to stop, and announced its shutdown.
    Drained,
    /// It was asked to stop, but could not announce its shutdown.
    Undrained,
    /// The process must start again, for one of two reasons. In the first case, a restart was
    /// requested and the node has announced its shutdown. In the second, the store failed on a full
    /// disk, which now has free space again.
    Restart,
    /// The core stopped it, for this reason.
    Fatal(String),
}

/// A node that runs until it is stopped or dropped.
#[derive(Debug)]
pub struct Running {
    /// The addresses on which it listens.
    pub addresses: Addresses,
    /// Sends requests to the node from within this process.
    pub port: Port,
    /// Its health and metrics.
    pub sources: Sources,
    ended: watch::Receiver<Option<Ended>>,
    stop: CancellationToken,
    /// The tasks that end by themselves once the driver loop has stopped.
    tasks: JoinSet<()>,
    /// The tasks that run until they are aborted.
    background: JoinSet<()>,
    driver: Option<thread::JoinHandle<()>>,
}

/// Starts a node. `make` creates its state machine from the settings, the stored data and the
/// current time.
pub async fn start<M: Machine>(
    mut config: Config,
    make: impl FnOnce(Settings, Image, Now) -> Result<(M, Effects), String>,
) -> Result<Running, StartError> {
    let Tls { peers, to_peers, admin, cql, identities } = Tls::read(&config)?;
    let injections = Injections::new(config.injections.clone(), config.enable_injections);
    let sources = Sources {
        injections: injections.clone(),
        credentials: credentials(&config)?,
        imitates_scylla: config.scylla_release.is_some(),
        ..Sources::default()
    };
    let (mut tasks, mut background) = (JoinSet::new(), JoinSet::new());
    if let Some(credentials) = sources.credentials.clone() {
        background.spawn(credentials.follow());
    }
    let front = Front::open(&config).await?;
    let shown = serve_front(&mut background, front, &config, &sources)?;
    let (disk, image) = open_disk(&config).await?;
    settings::keep_cluster_name(&mut config, &image);
    settings::check_schema_commit_log(&config, &image)?;
    settings::check_first_boot(&config, &image)?;
    sources.health.set_missing(config.missing.clone());
    let back = Back::open(&config).await?;
    let addresses = Addresses::of(shown, &back)?;
    let own = SocketAddr::new(config.broadcast, addresses.peer.port());
    let seeds = resolve(&config, own, &image).await?;
    let clock = Clock::start();
    let settings = settings::of(&config, own, seeds);
    let (machine, first) = make(settings, image, clock.now()).map_err(StartError::Refused)?;
    let (port, inbox) = port::open();
    let (apply, applied) = mpsc::unbounded_channel();
    let (stop, round_trips) = (CancellationToken::new(), RoundTrips::default());
    let (listeners, workdir) = (Listener::all(&config, cql), config.workdir.clone());
    let service = admin::Admin::new(port.clone(), workdir.clone(), config.allows_node_certificate);
    let clients =
        Clients::new(listeners, sources.credentials.clone(), port.clone(), sources.metrics.clone());
    let outgoing = Network::new(
        port.clone(),
        sources.metrics.clone(),
        round_trips.clone(),
        own,
        config.seeds,
        to_peers,
    );
    let driver_io = DriverIo {
        clock,
        store: disk,
        outgoing,
        inbox,
        applied: apply,
        events: clients.events(),
        health: sources.health.clone(),
        metrics: sources.metrics.clone(),
        round_trips,
        injections: injections.clone(),
        stop: stop.clone(),
    };
    let driver =
        run_driver(Driver::new(machine, driver_io), first, back.peer, peers, port.clone())?;
    drop(sources.port.set(port.clone()));
    spawn(&mut tasks, "Admin", service.serve(back.admin, admin));
    tasks.spawn(follow(identities, port.clone()));
    let (end, ended) = watch::channel(None);
    background.spawn(restart_after_full_disk(sources.health.clone(), workdir, end.clone()));
    tasks.spawn(attend(
        applied,
        Audience { clients, health: sources.health.clone(), injections, end },
    ));
    Ok(Running { addresses, port, sources, ended, stop, tasks, background, driver: Some(driver) })
}

fn credentials(config: &Config) -> Result<Option<Credentials>, ConfigError> {
    let Some(directory) = &config.credentials_directory else { return Ok(None) };
    let credentials = Credentials::read(directory).map_err(|error| {
        ConfigError::bad(format!("{CREDENTIALS}: {error}. Correct the file, and start again"))
    })?;
    Ok(Some(credentials))
}

async fn open_disk(config: &Config) -> Result<(Disk, Image), StartError> {
    let workdir = config.workdir.clone();
    let opened = tokio::task::spawn_blocking(move || {
        let disk = Disk::open(&workdir)?;
        let image = disk.load()?;
        Ok::<_, DiskError>((disk, image))
    });
    Ok(opened.await.map_err(io::Error::other)??)
}

async fn resolve(config: &Config, own: SocketAddr, image: &Image) -> Result<Seeds, ConfigError> {
    let resolve = async || seeds::resolve(&config.seeds, own).await;
    let seeds = if image.is_empty() { seeds::await_all(resolve).await } else { resolve().await };
    seeds::check(&seeds, image)?;
    Ok(seeds)
}

/// Runs the driver loop and the connections to peers in a thread of their own, because each
/// transaction blocks that thread.
fn run_driver<M: Machine>(
    driver: Driver<M, Disk, Network>,
    first: Effects,
    listener: TcpListener,
    tls: Option<Server>,
    port: Port,
) -> io::Result<thread::JoinHandle<()>> {
    let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
    let listener = {
        let _entered = runtime.enter();
        TcpListener::from_std(listener.into_std()?)?
    };

    let run = async move {
        let mut tasks = JoinSet::new();
        spawn(&mut tasks, "Peer", server::serve(listener, tls, port.clone()));
        let last_messages = async {
            port.stopped().await;
            farewell(&mut tasks).await;
        };
        drop(future::join(tokio::spawn(driver.run(first)), last_messages).await);
    };
    thread::Builder::new().name("driver".to_owned()).spawn(move || {
        runtime.block_on(run);
        // A DNS lookup in progress would delay the end of the process.
        runtime.shutdown_background();
    })
}

/// Gives the connections of these tasks time to close gracefully.
async fn farewell(tasks: &mut JoinSet<()>) {
    let ended = async {
        sleep(FAREWELL_MIN).await;
        while tasks.join_next().await.is_some() {}
    };
    drop(timeout(FAREWELL, ended).await);
}

/// Returns the addresses of REST and of metrics. `prometheus_port: 0` turns the port for metrics
/// off, as in ScyllaDB. The REST port still serves them.
fn serve_front(
    tasks: &mut JoinSet<()>,
    front: Front,
    config: &Config,
    sources: &Sources,
) -> io::Result<(SocketAddr, SocketAddr)> {
    let (api, prometheus) = front.addresses()?;
    tasks.spawn(http::serve(front.api, sources.clone()));
    if config.prometheus.port() == 0 {
        return Ok((api, api));
    }
    tasks.spawn(http::serve_reads(front.prometheus, sources.clone()));
    Ok((api, prometheus))
}

/// Restarts the node once a full disk has free space again. The restart is needed because the store
/// cannot continue after a failed transaction. No change that the node has acknowledged is lost.
async fn restart_after_full_disk(
    health: Health,
    workdir: PathBuf,
    end: watch::Sender<Option<Ended>>,
) {
    health.full().await;
    disk::await_space(&workdir).await;
    tracing::warn!(target: "storage", "the disk was full and has space again; restarting the node");
    end.send_replace(Some(Ended::Restart));
}

/// Reloads certificates whose files have changed, until the driver loop of the node stops.
async fn follow(identities: Vec<Identity>, port: Port) {
    let all = future::join_all(identities.iter().map(Identity::follow));
    future::select(pin!(all), pin!(port.stopped())).await;
}

fn spawn<E: fmt::Display>(
    tasks: &mut JoinSet<()>,
    name: &'static str,
    service: impl Future<Output = Result<(), E>> + Send + 'static,
) {
    tasks.spawn(async move {
        if let Err(error) = service.await {
            tracing::error!(target: "rpc", service = name, %error, "a gRPC service of this node has failed; restart the node");
        }
    });
}

/// The parts of the node that react to what the core applies.
struct Audience {
    clients: Clients,
    health: Health,
    injections: Injections,
    end: watch::Sender<Option<Ended>>,
}

/// Carries out the decisions of the core that concern other parts of the process, such as opening
/// the CQL port. Ends when the driver loop of the node stops.
async fn attend(mut applied: mpsc::UnboundedReceiver<Apply>, mut audience: Audience) {
    while let Some(apply) = applied.recv().await {
        audience.hear(apply).await;
    }
    audience.clients.close().await;
}

impl Audience {
    async fn hear(&mut self, apply: Apply) {
        match apply {
            Apply::Drained => self.end(Ended::Drained),
            Apply::Restart => self.end(Ended::Restart),
            Apply::FaultOccurred => self.injections.set(BEFORE_SYNCHRONIZE, None),
            Apply::Fatal(reason) => self.end(Ended::Fatal(reason)),
            Apply::Lagging(lagging) => self.health.set_lagging(lagging),
            Apply::Ready(Ok(())) => match self.clients.open().await {
                Ok(()) => self.health.set(Ok(())),
                Err(error) => self.end(Ended::Fatal(error.to_string())),
            },
            Apply::Ready(Err(reason)) => {
                tracing::info!(target: "cql", reason, "CQL cannot be used");
                self.health.set(Err(reason));
                self.clients.close().await;
            }
            Apply::SchemaChanged(_) | Apply::HostChanged { .. } | Apply::RingChanged { .. } => {}
        }
    }

    fn end(&self, ended: Ended) {
        self.end.send_replace(Some(ended));
    }
}

impl Running {
    /// Waits until the node ends by itself.
    pub async fn ended(&self) -> Ended {
        let mut ended = self.ended.clone();
        match ended.wait_for(Option::is_some).await.map(|end| end.clone()) {
            Ok(Some(end)) => end,
            Ok(None) | Err(_) => std::future::pending().await,
        }
    }

    /// Announces the shutdown to peers, for at most [`DRAIN`], and stops the node.
    pub async fn shutdown(self) -> Ended {
        self.port.tell(Input::Shutdown);
        let ended = if self.sources.health.is_broken() {
            Ended::Undrained
        } else {
            timeout(DRAIN, self.ended()).await.unwrap_or(Ended::Undrained)
        };
        self.stop().await;
        ended
    }

    /// Stops the node without announcing the shutdown to its peers. When this function returns, the
    /// store is closed, unless the disk does not answer.
    pub async fn stop(mut self) {
        self.stop.cancel();
        let driver = self.driver.take();
        let stopped = tokio::task::spawn_blocking(move || driver.map(thread::JoinHandle::join));
        drop(future::join(timeout(2 * DRAIN, stopped), farewell(&mut self.tasks)).await);
        self.tasks.shutdown().await;
        self.background.shutdown().await;
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}
