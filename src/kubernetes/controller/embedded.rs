//! The operator inside `kubectl group0 recover`, for a cluster in which no other one runs. It has
//! the user's permissions, serves one object, and carries out nothing but a recovery.
//!
//! A Lease elects one of several such commands. An installed operator stands by while one of them
//! attends the object. If it claims an epoch all the same, as a former release does, this one ends.

use super::{
    lease::{Candidate, Leadership},
    platform::KubernetesPlatform,
    task,
};
use crate::{
    crd::Group0Upgrade,
    kubernetes::{
        FIELD_MANAGER,
        api::{objects::namespace_of, presence::embedded_lease, server::ApiServer},
        observe::caches::{Caches, ClusterCaches},
    },
    reconcile::operator::{Operator, Reconciled},
    unique,
};
use kube::{ResourceExt as _, runtime::events::Recorder};
use std::{
    sync::Arc,
    thread::{self, JoinHandle},
    time::Duration,
};
use tokio::{
    runtime::Builder,
    sync::watch,
    time::{sleep, timeout},
};

/// The Lease of a killed command expires after 10 s. One that lasts longer belongs to a living one.
const ELECTION_MAX: Duration = Duration::from_secs(15);
/// No watch reports a change of the spec, so the object is read this often.
const READ_EVERY: Duration = Duration::from_secs(2);
/// Single conflicts are normal. An outage of the API server ends the Lease sooner, and so never counts.
const FAILURES_MAX: u32 = 15;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// The status may still be that of a former operator.
    Starting,
    /// This command, or another one, keeps the status up to date.
    Serving,
    /// Each reconcile fails, for this reason.
    Failing(String),
    /// An installed operator has taken over, or the object is gone.
    Ended,
}

pub(crate) struct Embedded {
    state: watch::Receiver<State>,
    thread: JoinHandle<()>,
}

impl Embedded {
    /// Returns once the status is current. It has a thread of its own, because the question of the
    /// command blocks the caller's.
    pub async fn start(server: ApiServer, object: Group0Upgrade) -> Self {
        let (sender, mut state) = watch::channel(State::Starting);

        let thread = thread::spawn(move || {
            let result = match Builder::new_current_thread().enable_all().build() {
                Ok(runtime) => runtime.block_on(Box::pin(run(&server, &object, &sender))),
                Err(error) => Err(error.to_string()),
            };
            sender.send_replace(result.map_or_else(State::Failing, |()| State::Ended));
        });

        drop(state.wait_for(|state| *state != State::Starting).await);
        Self { state, thread }
    }

    pub fn state(&self) -> State {
        self.state.borrow().clone()
    }

    /// Releases the Lease, so that the next command need not wait for it.
    pub fn stop(self) {
        drop(self.state);
        drop(self.thread.join());
    }
}

/// Returns the platform that has the user's permissions, and the count of the changes in its caches.
pub(crate) fn platform(
    server: &ApiServer,
    object: &Group0Upgrade,
) -> Result<(KubernetesPlatform, watch::Receiver<u64>), String> {
    let requests = server.client()?;
    let watches = server.watches()?;
    let forwards = server.forwards()?;

    let namespace = namespace_of(object);
    let caches = Arc::new(Caches::watch(&watches, namespace));
    let changed = caches.changed();
    let mut platform = KubernetesPlatform::new(
        [requests.clone(), forwards],
        &(namespace.to_owned(), object.name_any()),
        caches,
        Arc::new(ClusterCaches::watch(&watches)),
        Recorder::new(requests, FIELD_MANAGER.into()),
        format!("{namespace}/{}", embedded_lease(object)),
        false,
    );
    platform.embed();

    Ok((platform, changed))
}

async fn run(
    server: &ApiServer,
    object: &Group0Upgrade,
    state: &watch::Sender<State>,
) -> Result<(), String> {
    let requests = server.client()?;
    let identity = format!("kubectl-group0-{}", unique::id());
    let (mut candidate, leads) =
        Candidate::new(&requests, namespace_of(object), &embedded_lease(object), &identity);

    let (platform, changed) = platform(server, object)?;
    let mut task = Task { platform, changed, state };
    tokio::select! {
        () = candidate.run() => {}
        () = task.serve_when_elected(leads) => {}
        () = state.closed() => {}
    }

    // Otherwise the Lease expires.
    drop(candidate.release().await);
    Ok(())
}

struct Task<'a> {
    platform: KubernetesPlatform,
    /// Counts the changes of the caches.
    changed: watch::Receiver<u64>,
    state: &'a watch::Sender<State>,
}

impl Task<'_> {
    async fn serve_when_elected(&mut self, mut leads: Leadership) {
        self.platform.begin().await;

        loop {
            if timeout(ELECTION_MAX, leads.wait_for(Option::is_some)).await.is_err() {
                self.state.send_replace(State::Serving);
                continue;
            }

            tokio::select! {
                () = self.serve() => return,
                _ = leads.wait_for(Option::is_none) => {}
            }
        }
    }

    async fn serve(&mut self) {
        let mut operator = Operator::default();
        let mut failures = 0;

        loop {
            match Box::pin(operator.reconcile(&mut self.platform, &unique::id().to_string())).await
            {
                Ok(Reconciled::Planned(plan, _)) => {
                    failures = 0;
                    self.state.send_replace(State::Serving);

                    let wait = task::wait(&self.platform, &plan, &mut self.changed);
                    if plan.actions.is_empty() {
                        drop(timeout(READ_EVERY, wait).await);
                    } else {
                        wait.await;
                    }
                }
                Ok(Reconciled::Deposed | Reconciled::Deleted) => return,
                Err(failure) => {
                    failures += 1;
                    if failures >= FAILURES_MAX {
                        self.state.send_replace(State::Failing(failure.to_string()));
                    }
                    sleep(READ_EVERY / 2).await;
                }
            }
        }
    }
}
