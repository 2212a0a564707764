//! Lets one run at a time change a cluster through ssh.
//!
//! A run holds a lease on the servers of the first members that answer, by host id. Two runs so meet on a
//! server, and a lost one is left out. All take their leases in the same order, so one of them wins. A lease
//! ends with its connection, or after a silence.

use super::progress::Events;
use crate::{
    client::{
        route::Route,
        ssh::{SshMachine, dialogue::Dialogue, shell::with_variables},
    },
    text::{printable, shortened},
};
use futures::{StreamExt as _, stream::FuturesUnordered};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::BTreeMap,
    env, fs,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{
    sync::Mutex,
    time::{sleep, timeout},
};
use uuid::Uuid;

/// Two runs still meet if each misses another of these servers.
const LEASES: usize = 3;
/// A server ends the lease of a computer that has been silent for this time.
const LEASE: Duration = Duration::from_mins(1);
/// The time between two renewals, and for the answer to each.
const RENEW_EVERY: Duration = Duration::from_secs(10);
/// The wait for the lease of a run that was just killed, in seconds.
const FIRST_WAIT: &str = "2";
/// A run that has begun waits longer, so that a contender gives up first.
const LATER_WAIT: &str = "8";

/// `None` once it is lost.
type Lease = Arc<Mutex<Option<Dialogue>>>;

pub(crate) struct Lock {
    pub holder: String,
    events: Events,
    leases: BTreeMap<Uuid, Lease>,
    /// When each server has last failed to give a lease.
    failed: BTreeMap<Uuid, Instant>,
    was_held: bool,
    has_warned: bool,
}

/// Returns `false` if the lease is lost.
async fn renew(lease: &Lease) -> bool {
    let mut lease = lease.lock().await;
    if let Some(dialogue) = &mut *lease
        && !matches!(timeout(RENEW_EVERY, dialogue.ask()).await, Ok(Some(_)))
    {
        *lease = None;
    }

    lease.is_some()
}

/// A lease that is being renewed counts as held.
fn is_lost(lease: &Lease) -> bool {
    lease.try_lock().is_ok_and(|dialogue| dialogue.is_none())
}

/// Renews the lease in the background, until it is lost or dropped.
fn keep_renewed(lease: &Lease) {
    let weak = Arc::downgrade(lease);

    tokio::spawn(async move {
        while let Some(lease) = weak.upgrade()
            && renew(&lease).await
        {
            drop(lease);
            sleep(RENEW_EVERY).await;
        }
    });
}

impl Lock {
    pub fn new(command: &str, events: Events) -> Self {
        let user = ["SUDO_USER", "USER", "LOGNAME"]
            .into_iter()
            .find_map(|name| env::var(name).ok())
            .unwrap_or_else(|| format!("user {}", rustix::process::getuid().as_raw()));
        let computer = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        let holder = printable(&format!(
            "`{command}` of {user} on {}, process {}, since {:.0}",
            computer.trim(),
            std::process::id(),
            Timestamp::now()
        ));

        Self {
            holder,
            events,
            leases: BTreeMap::new(),
            failed: BTreeMap::new(),
            was_held: false,
            has_warned: false,
        }
    }

    /// Takes the leases that are missing, and returns whether it has taken any. Call it before each observation.
    /// The error names the other run.
    pub async fn hold(&mut self, answering: &BTreeMap<Uuid, Route>) -> Result<bool, String> {
        self.leases.retain(|_, lease| !is_lost(lease));

        // A run that has lost all its leases stands still, so it tries again sooner.
        let retry_after = if self.was_held && self.leases.is_empty() { RENEW_EVERY } else { LEASE };
        self.failed.retain(|_, at| at.elapsed() < retry_after);

        let mut held = 0;
        let mut has_taken = false;
        for (host, route) in answering {
            let Some(server) = route.ssh() else { continue };

            if self.leases.contains_key(host) {
                held += 1;
            } else if held < LEASES && !self.failed.contains_key(host) {
                if let Some(lease) = self.take(server).await? {
                    self.leases.insert(*host, lease);
                    held += 1;
                    has_taken = true;
                } else {
                    self.failed.insert(*host, Instant::now());
                }
            }
        }
        self.was_held |= held > 0;

        self.warn_once();
        Ok(has_taken)
    }

    fn warn_once(&mut self) {
        if self.has_warned || self.failed.is_empty() || !self.leases.is_empty() {
            return;
        }

        self.has_warned = true;
        self.events.say(if self.was_held {
            "waiting: ssh has broken, and with it the lock on the cluster. Nothing is changed \
             until a server grants it again."
        } else {
            "Not covered: no server grants the lock on the cluster, which needs a shell with flock \
             and timeout. Make sure that no other run changes this cluster."
        });
    }

    /// Returns `None` if this server gives no lease. The error names the run that holds it.
    async fn take(&self, server: &SshMachine) -> Result<Option<Lease>, String> {
        let Some(mut dialogue) = server.dialogue().await else { return Ok(None) };

        let seconds = LEASE.as_secs().to_string();
        let patience = if self.was_held { LATER_WAIT } else { FIRST_WAIT };
        let variables = [
            ("holder", self.holder.as_bytes()),
            ("lease", seconds.as_bytes()),
            ("patience", patience.as_bytes()),
        ];
        let script = with_variables(&variables, include_str!("lock.sh"));
        let Ok(Some(answer)) = timeout(2 * RENEW_EVERY, dialogue.start(&script)).await else {
            return Ok(None);
        };

        if let Some(other) = answer.strip_prefix("taken").map(str::trim) {
            let other = if other.is_empty() {
                "`sudo lslocks` there shows its process".into()
            } else {
                shortened(other, 300)
            };
            return Err(format!(
                "Another run changes this cluster, and holds the lock on {}: {other}. Wait for it, or \
                 end it. The lock ends with that run, or a minute after its computer has gone.",
                server.host()
            ));
        }

        let lease = Arc::new(Mutex::new(Some(dialogue)));
        keep_renewed(&lease);
        Ok(Some(lease))
    }

    /// Returns `false` if the lock has lapsed, so that another run may have acted since the observation.
    pub async fn is_held(&self) -> bool {
        // A server that has just died must not delay the write, so one answer is enough.
        let mut answers = FuturesUnordered::new();
        for lease in self.leases.values() {
            let lease = lease.clone();
            answers.push(tokio::spawn(async move { renew(&lease).await }));
        }

        while let Some(answer) = answers.next().await {
            if matches!(answer, Ok(true)) {
                return true;
            }
        }

        !self.was_held
    }
}
