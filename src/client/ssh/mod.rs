//! Reaches the machines of a cluster with the user's own OpenSSH client.
//!
//! Each machine gets one connection, its [`master`]. That connection carries forwarded ports
//! ([`mux`]) and scripts ([`shell`]). An [`error`] says nothing about the node on the machine.

pub(crate) mod dialogue;
pub(crate) mod error;
mod master;
mod mux;
mod ports;
pub(crate) mod shell;

use super::tcp::{HEAD_START, LOOPBACK, Stream, is_own, is_this_machine, prefer};
use dialogue::Dialogue;
use error::{Cause, SshError};
use futures::{
    FutureExt as _,
    future::{BoxFuture, Shared},
};
use master::Master;
pub(crate) use master::Options;
use ports::Port;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use shell::{Output, User};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Instant,
};
use tokio::{
    process::{Child, Command},
    sync::Semaphore,
    time::timeout,
};

/// The logins that run at the same time. By default, the sshd of a jump host begins to drop
/// connections when ten have not logged in (`MaxStartups`).
const LOGINS_AT_ONCE: usize = 8;

/// A login that runs or has ended. A failed one has the time of its end.
type Login = Shared<BoxFuture<'static, Result<Arc<Master>, (Cause, Instant)>>>;

/// The connections of one command. They end with the last clone, or with this process.
#[derive(Clone)]
pub(crate) struct Ssh {
    options: Arc<Options>,
    turns: Arc<Semaphore>,
    logins: Arc<Mutex<BTreeMap<String, Login>>>,
}

impl Ssh {
    /// Connects to a machine only when it is needed.
    pub fn new(options: Options) -> Self {
        // Each machine takes up to eight files, and the usual soft limit is 1,024.
        let maximum = getrlimit(Resource::Nofile).maximum;
        let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
        let turns = Arc::new(Semaphore::new(LOGINS_AT_ONCE));
        Self { options: Arc::new(options), turns, logins: Arc::default() }
    }

    pub fn machine(&self, host: &str) -> SshMachine {
        SshMachine { ssh: self.clone(), host: host.to_owned() }
    }

    /// Ends the connections to all other hosts.
    pub fn retain(&self, is_needed: impl Fn(&str) -> bool) {
        self.logins().retain(|host, _| is_needed(host));
    }

    fn logins(&self) -> MutexGuard<'_, BTreeMap<String, Login>> {
        self.logins.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the present login to a host, or begins one. It goes on if the caller gives up.
    fn login(&self, host: &str) -> Login {
        let mut logins = self.logins();
        let holds = |login: &&Login| match (*login).clone().now_or_never() {
            None => true,
            Some(Ok(master)) => master.runs(),
            Some(Err((cause, at))) => at.elapsed() < cause.pause(),
        };
        if let Some(login) = logins.get(host).filter(holds) {
            return login.clone();
        }
        let (options, turns, name) = (self.options.clone(), self.turns.clone(), host.to_owned());
        let task = tokio::spawn(async move {
            let _turn = turns.acquire().await;
            super::wire::log(&name, format!("log in: {}", options.command_line(&name)));
            let master = Master::connect(&options, &name).await;
            master.map(Arc::new).map_err(|cause| (cause, Instant::now()))
        });
        let ended =
            |why: tokio::task::JoinError| Err((Cause::Broken(why.to_string()), Instant::now()));
        let login = task.map(move |it| it.unwrap_or_else(ended)).boxed().shared();
        logins.insert(host.to_owned(), login.clone());
        login
    }
}

/// The machine of a node, which ssh reaches.
#[derive(Clone)]
pub struct SshMachine {
    ssh: Ssh,
    host: String,
}

impl SshMachine {
    /// Returns the address or the name that ssh is given.
    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    fn error(&self, cause: Cause) -> SshError {
        SshError { cause, command: self.ssh.options.command_line(&self.host) }
    }

    async fn master(&self) -> Result<Arc<Master>, SshError> {
        self.ssh.login(&self.host).await.map_err(|(cause, _)| self.error(cause))
    }

    /// Returns why the last login or the last forwarding has failed. A closed port is no such failure.
    pub(crate) fn failure(&self) -> Option<SshError> {
        let login = self.ssh.logins().get(&self.host)?.clone();
        match login.now_or_never()? {
            Ok(master) => master.is_forbidden().then(|| self.error(Cause::Forwarding)),
            // This very machine needs no login.
            Err(_) if self.host.parse().is_ok_and(is_own) => None,
            Err((cause, _)) => Some(self.error(cause)),
        }
    }

    /// Connects from the machine to this address.
    pub(crate) async fn forward(&self, address: &str, port: u16) -> Result<Stream, SshError> {
        let master = self.master().await?;
        let opened = timeout(self.ssh.options.limit, master.forward(address, port)).await;
        let opened = opened.unwrap_or_else(|_| Err(Cause::Port("no connection".into())));
        opened.map_err(|cause| self.error(cause))
    }

    /// Connects to a port of the machine's node. Also returns whether that is at the loopback address.
    pub(crate) async fn open(&self, port: u16) -> Result<(Stream, bool), SshError> {
        let master = self.master().await?;
        let at = async |address: String| {
            Ok::<_, SshError>((self.forward(&address, port).await?, address))
        };
        let listening = async || {
            let mut all =
                master.ports.listening(master.session(), port, self.ssh.options.limit).await?;
            // Several nodes may share a machine.
            all.retain(|it| {
                it.to_string() == self.host
                    || !self.ssh.logins().contains_key(&it.to_string())
                    || self.host.parse::<IpAddr>().is_err()
            });
            Some(all)
        };
        let known = master.ports.known().get(&port).cloned();
        let opened = match known {
            Some(Port::Open(address)) => at(address).await,
            Some(Port::Closed(tried)) if !ports::is_due(tried, listening().await.as_deref()) => {
                return Err(self.error(Cause::Port("connection refused".into())));
            }
            _ => match prefer(at(self.host.clone()), HEAD_START, at(LOOPBACK.into())).await {
                // An alias of ssh, or an address behind NAT, means nothing on the machine itself.
                Err((_, why)) if matches!(why.cause, Cause::Port(_)) => {
                    match listening().await.as_deref() {
                        Some([only]) => at(only.to_string()).await,
                        _ => Err(why),
                    }
                }
                other => other.map_err(|(_, why)| why),
            },
        };
        match &opened {
            Ok((_, address)) => {
                drop(master.ports.known().insert(port, Port::Open(address.clone())));
            }
            Err(SshError { cause: Cause::Port(_), .. }) => master.ports.close(port).await,
            Err(_) => drop(master.ports.known().remove(&port)),
        }
        opened.map(|(stream, address)| (stream, address == LOOPBACK && address != self.host))
    }

    pub(crate) async fn lists_sockets(&self) -> bool {
        let Ok(master) = self.master().await else { return false };
        master.ports.has_list().await
    }

    /// Forgets that a port was closed a while ago, so that it is tried at once. Returns whether it was.
    pub(crate) fn expect_open(&self, port: u16) -> bool {
        let login = self.ssh.logins().get(&self.host).cloned();
        let Some(Ok(master)) = login.and_then(Login::now_or_never) else { return false };
        let mut known = master.ports.known();
        matches!(known.get(&port), Some(Port::Closed(_))) && known.remove(&port).is_some()
    }

    /// Few people can log in to a machine from itself, so a script for this very machine also runs without ssh.
    async fn local_shell(&self, why: SshError) -> Result<Command, SshError> {
        let mut command = Command::new("sh");
        command.arg("-c");
        if is_this_machine(&self.host).await { Ok(command) } else { Err(why) }
    }

    /// Runs a script for `sh`.
    pub(crate) async fn run(&self, user: User, script: &[u8]) -> Result<Output, SshError> {
        let ended = match self.master().await {
            Ok(master) => {
                let _session = master.ports.sessions.read().await;
                shell::run(master.session(), user, script).await
            }
            Err(why) => shell::run(self.local_shell(why).await?, user, script).await,
        };
        ended.map_err(|cause| self.error(cause))
    }

    /// Starts a shell for a script that streams files. See [`shell::READS_SCRIPT`].
    pub(crate) async fn root_shell(&self) -> Result<Child, SshError> {
        let command = match self.master().await {
            Ok(master) => master.session(),
            Err(why) => self.local_shell(why).await?,
        };
        shell::start_as_root(command).map_err(|cause| self.error(cause))
    }

    /// Opens a shell of the user that stays. A machine that has refused the first login gets no second.
    pub(crate) async fn dialogue(&self) -> Option<Dialogue> {
        if let Err(why) = self.master().await {
            return Dialogue::open(self.local_shell(why).await.ok()?, None);
        }
        let master = Master::connect(&self.ssh.options, &self.host).await.ok()?;
        Dialogue::open(master.session(), Some(master))
    }
}
