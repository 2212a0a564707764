//! Uses a Kubernetes Lease to elect a leader among the operator processes. A candidate becomes the
//! leader when it creates the Lease. If the Lease has expired or was released, the first candidate
//! to update it becomes the leader.
//!
//! The Lease counts as expired if it has not changed for its whole duration. Each candidate
//! measures this time by its own clock, so the clocks need not be synchronized.

use crate::{
    error::{Error, api_error_text},
    kubernetes::api::objects::acquired,
};
use k8s_openapi::{
    api::coordination::v1::{Lease, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::MicroTime,
    jiff::Timestamp,
};
use kube::{
    Api, Client,
    api::{ObjectMeta, PostParams},
};
use std::time::{Duration, Instant};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

/// How often the leader renews the lease.
const RENEW_EVERY: Duration = Duration::from_secs(2);
/// How long the lease lasts without being renewed.
const DURATION: Duration = Duration::from_secs(10);
/// The leader stops by itself when the lease expires in less than this time.
const MARGIN: Duration = Duration::from_secs(3);

/// When this process last knew that it leads. `None` while it does not.
pub type Leadership = watch::Receiver<Option<Instant>>;

/// A process that takes part in the election.
#[derive(Debug)]
pub struct Candidate {
    api: Api<Lease>,
    name: String,
    identity: String,
    /// The version of the lease that was last read, and when it was first read.
    observed: Option<(String, Instant)>,
    renewed: Option<Instant>,
    leads: watch::Sender<Option<Instant>>,
}

impl Candidate {
    /// A candidate with the name `identity` for the lease `name`. The second value shows whether it
    /// leads.
    pub fn new(client: &Client, namespace: &str, name: &str, identity: &str) -> (Self, Leadership) {
        let (leads, receiver) = watch::channel(None);
        let api = Api::namespaced(client.clone(), namespace);
        (
            Self {
                api,
                name: name.into(),
                identity: identity.into(),
                observed: None,
                renewed: None,
                leads,
            },
            receiver,
        )
    }

    /// Takes the lease when that is possible, and renews it. Never returns by itself.
    pub async fn run(&mut self) {
        loop {
            let begun = Instant::now();
            match timeout(RENEW_EVERY.min(self.remaining()), self.attempt()).await {
                Ok(Ok(true)) => {
                    self.renewed = Some(begun);
                    self.leads.send_replace(Some(begun));
                }
                Ok(Ok(false)) => self.step_down(),
                Ok(Err(error)) => {
                    tracing::warn!(
                        lease = self.name,
                        error = api_error_text(&error),
                        "the lease could not be taken or renewed; the operator tries again"
                    );
                }
                Err(_) => tracing::warn!(lease = self.name, "the API server does not answer"),
            }
            let pause = RENEW_EVERY.saturating_sub(begun.elapsed()).max(Duration::from_millis(100));
            sleep(pause.min(self.remaining())).await;
            if self.remaining().is_zero() {
                self.step_down();
            }
        }
    }

    /// How long this process may still consider itself the leader. `Duration::MAX` if it does not
    /// lead.
    fn remaining(&self) -> Duration {
        self.renewed.map_or(Duration::MAX, |renewed| {
            DURATION.saturating_sub(MARGIN).saturating_sub(renewed.elapsed())
        })
    }

    fn step_down(&mut self) {
        self.renewed = None;
        self.leads.send_if_modified(|leads| leads.take().is_some());
    }

    /// Tries once to take or renew the lease. Returns whether this process holds it.
    async fn attempt(&mut self) -> Result<bool, kube::Error> {
        let Some(mut lease) = self.api.get_opt(&self.name).await? else {
            let lease = Lease {
                metadata: ObjectMeta { name: Some(self.name.clone()), ..ObjectMeta::default() },
                spec: Some(self.spec(0)),
            };
            return acquired(self.api.create(&PostParams::default(), &lease).await);
        };
        let version = lease.metadata.resource_version.clone().unwrap_or_default();
        if self.observed.as_ref().is_none_or(|(observed, _)| *observed != version) {
            self.observed = Some((version, Instant::now()));
        }
        let spec = lease.spec.clone().unwrap_or_default();
        let holder = spec.holder_identity.unwrap_or_default();
        let has_ended = holder.is_empty()
            || self.observed.as_ref().is_some_and(|(_, since)| since.elapsed() >= DURATION);
        if holder != self.identity && !has_ended {
            return Ok(false);
        }
        let transitions = spec.lease_transitions.unwrap_or_default();
        lease.spec =
            Some(self.spec(if holder == self.identity { transitions } else { transitions + 1 }));
        acquired(self.api.replace(&self.name, &PostParams::default(), &lease).await)
    }

    fn spec(&self, transitions: i32) -> LeaseSpec {
        LeaseSpec {
            holder_identity: Some(self.identity.clone()),
            lease_duration_seconds: i32::try_from(DURATION.as_secs()).ok(),
            acquire_time: None,
            renew_time: Some(MicroTime(Timestamp::now())),
            lease_transitions: Some(transitions),
            ..LeaseSpec::default()
        }
    }

    /// Releases the lease, so that the next leader need not wait until it expires.
    pub async fn release(&mut self) -> Result<(), Error> {
        if self.renewed.is_none() {
            return Ok(());
        }
        self.step_down();
        let failed = |error: kube::Error| {
            Error::failure(format!(
                "lease {}: cannot be released: {}",
                self.name,
                api_error_text(&error)
            ))
        };
        let mut lease = self.api.get(&self.name).await.map_err(failed)?;
        if let Some(spec) = lease
            .spec
            .as_mut()
            .filter(|spec| spec.holder_identity.as_deref() == Some(&self.identity))
        {
            spec.holder_identity = Some(String::new());
            acquired(self.api.replace(&self.name, &PostParams::default(), &lease).await)
                .map_err(failed)?;
        }
        Ok(())
    }
}
