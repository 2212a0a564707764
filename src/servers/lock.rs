//! Lets one run at a time change a cluster through ssh.
//!
//! A run holds a lease on the machines of the first members that answer, by host id. Two runs so meet on a
//! machine, and a lost one is left out. All take their leases in the same order, so one of them wins. A lease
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

/// Two runs still meet if each misses another of these machines.
const MACHINES: usize = 3;
/// A machine ends the lease of a computer that has been silent for this time.
const LEASE: Duration = Duration::from_mins(1);
/// The time between two renewals, and for the answer to each.
const RENEW_EVERY: Duration = Duration::from_secs(10);
/// The wait for the lease of a run that was just killed. A run that has begun waits longer, so that a
/// contender gives up first.
const PATIENCE: [&str; 2] = ["2", "8"];

/// `None` once it is lost.
type Lease = Arc<Mutex<Option<Dialogue>>>;

pub(crate) struct Lock {
    pub holder: String,
    events: Events,
    leases: BTreeMap<Uuid, Lease>,
    /// When each machine has last failed to give a lease.
    failed: BTreeMap<Uuid, Instant>,
    was_held: bool,
    has_warned: bool,
}

async fn renew(lease: &Lease) -> bool {
    let mut lease = lease.lock().await;
    if let Some(dialogue) = &mut *lease
        && !matches!(timeout(RENEW_EVERY, dialogue.ask()).await, Ok(Some(_)))
    {
        *lease = None;
    }
    lease.is_some()
}

impl Lock {
    pub fn new(command: &str, events: Events) -> Self {
        let user = ["SUDO_USER", "USER", "LOGNAME"].into_iter().find_map(|it| env::var(it).ok());
        let holder = printable(&format!(
            "`{command}` of {} on {}, process {}, since {:.0}",
            user.unwrap_or_else(|| format!("user {}", rustix::process::getuid().as_raw())),
            fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default().trim(),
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
        self.leases.retain(|_, it| !it.try_lock().is_ok_and(|it| it.is_none()));
        let pause = if self.was_held && self.leases.is_empty() { RENEW_EVERY } else { LEASE };
        self.failed.retain(|_, at| at.elapsed() < pause);
        let (mut held, before) = (0, self.leases.len());
        for (host, machine) in answering.iter().filter_map(|(host, it)| Some((*host, it.ssh()?))) {
            if held < MACHINES
                && !self.leases.contains_key(&host)
                && !self.failed.contains_key(&host)
            {
                match self.take(machine).await? {
                    Some(lease) => drop(self.leases.insert(host, lease)),
                    None => drop(self.failed.insert(host, Instant::now())),
                }
            }
            held += usize::from(self.leases.contains_key(&host));
        }
        self.was_held |= held > 0;
        if self.was_held
            && self.leases.is_empty()
            && !self.failed.is_empty()
            && !std::mem::replace(&mut self.has_warned, true)
        {
            self.events.say("waiting: ssh has broken, and with it the lock on the cluster. Nothing is changed until a machine gives it again.");
        } else if !self.was_held
            && !self.failed.is_empty()
            && !std::mem::replace(&mut self.has_warned, true)
        {
            self.events.say(
                "Not covered: no machine gives the lock on the cluster, which needs a shell with flock \
                 and timeout. Make sure that no other run changes this cluster.",
            );
        }
        Ok(self.leases.len() > before)
    }

    async fn take(&self, machine: &SshMachine) -> Result<Option<Lease>, String> {
        let Some(mut dialogue) = machine.dialogue().await else { return Ok(None) };
        let lease = LEASE.as_secs().to_string();
        let variables = [
            ("holder", &*self.holder),
            ("lease", &lease),
            ("patience", PATIENCE[usize::from(self.was_held)]),
        ];
        let script = with_variables(
            &variables.map(|(name, it)| (name, it.as_bytes())),
            include_str!("lock.sh"),
        );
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
                machine.host()
            ));
        }
        let lease = Arc::new(Mutex::new(Some(dialogue)));
        let weak = Arc::downgrade(&lease);
        tokio::spawn(async move {
            while let Some(lease) = weak.upgrade()
                && renew(&lease).await
            {
                drop(lease);
                sleep(RENEW_EVERY).await;
            }
        });
        Ok(Some(lease))
    }

    /// Returns `false` if the lock has lapsed, so that another run may have acted since the observation.
    pub async fn is_held(&self) -> bool {
        // A machine that has just died must not delay the write, so one answer is enough.
        let mut answers: FuturesUnordered<_> = self
            .leases
            .values()
            .cloned()
            .map(|it| tokio::spawn(async move { renew(&it).await }))
            .collect();
        while let Some(answer) = answers.next().await {
            if matches!(answer, Ok(true)) {
                return true;
            }
        }
        !self.was_held
    }
}
