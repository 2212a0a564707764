//! Connects one reconcile of the operator with the simulated cluster. The requests of the reconcile
//! wait here until the operator's process sends them. The answers wait here until the reconcile
//! reads them.

use crate::{
    clock::Clock,
    kubernetes::api::{Observed, Reply, Request, SetChange},
    process::{Answer, Ask, Pid},
};
use group0_core::{
    ids::{Generation, HostId},
    io::{self, AdminReply, AdminRequest, CallError},
};
use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeStatus},
    group0_node::{NodeView, Observation, ObservedNode},
    observation::{Environment, NodeName, Object, Part},
    plan::act::{Event, Order, Stored},
    reconcile::{act::Platform, database},
    stored::journal::{Action, Failure},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::BTreeMap,
    future::poll_fn,
    num::NonZeroU64,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Poll,
    time::Duration,
};

/// A request of a reconcile.
#[derive(Debug)]
pub struct Asked {
    /// The token of the answer.
    pub token: u64,
    /// The node that gets the request. `None` for the API server.
    pub of: Option<Pid>,
    pub ask: Ask,
    /// Whether the request changes anything.
    pub is_act: bool,
}

/// The requests and answers between a process and its reconcile.
#[derive(Debug)]
pub struct Mailbox {
    /// The requests to send.
    pub asked: Vec<Asked>,
    /// The answers that have arrived.
    pub answers: BTreeMap<u64, Result<Answer, CallError>>,
    /// The operator's wall clock.
    pub now: Timestamp,
    started: Duration,
    moment: Duration,
    token: u64,
    /// The last status of each node, and when it arrived.
    statuses: BTreeMap<Pid, (ObservedNode, Duration)>,
    names: Vec<NodeName>,
    /// The UID of the object that was read last.
    uid: String,
}

impl Mailbox {
    /// The mailbox of a process that starts.
    pub fn new(names: Vec<NodeName>, clock: &Clock, moment: Duration) -> Self {
        let mut mailbox = Self {
            asked: Vec::new(),
            answers: BTreeMap::new(),
            now: Timestamp::UNIX_EPOCH,
            started: moment,
            moment,
            token: 0,
            statuses: BTreeMap::new(),
            names,
            uid: String::new(),
        };
        mailbox.tick(clock, moment);
        mailbox
    }

    /// Updates the time.
    pub fn tick(&mut self, clock: &Clock, moment: Duration) {
        self.moment = moment;
        self.now = Timestamp::from_microsecond(clock.now(self.started, moment).wall.0)
            .unwrap_or(Timestamp::UNIX_EPOCH);
    }

    /// The time that remains until `then`.
    pub fn until(&self, then: Timestamp) -> Duration {
        Duration::try_from(then.duration_since(self.now)).unwrap_or_default()
    }

    /// Stores the status of a node, unless it is older than the last one. Returns whether it
    /// contains anything new.
    pub fn store_status(&mut self, node: Pid, status: ObservedNode, moment: Duration) -> bool {
        let before = self.statuses.get(&node).map(|(before, _)| before);
        let before = before.filter(|before| before.host == status.host).map(|it| it.sequence);
        if before.is_some_and(|before| status.sequence < before) {
            return false;
        }
        let is_new = before != Some(status.sequence);
        self.statuses.insert(node, (status, moment));
        is_new
    }

    fn node(&self, pid: Pid) -> Part<ObservedNode> {
        match self.statuses.get(&pid) {
            Some((status, at)) => {
                let age = SignedDuration::try_from(self.moment.saturating_sub(*at))
                    .unwrap_or(SignedDuration::MAX);
                Part::Known { value: status.clone(), age }
            }
            None => Part::Unknown("it has not answered yet".into()),
        }
    }

    fn pid(&self, name: &NodeName) -> Option<Pid> {
        self.names.iter().position(|known| known == name)
    }
}

/// The platform of one reconcile.
#[derive(Debug)]
pub struct SimPlatform {
    /// The object that this reconcile has read.
    object: Option<Group0Upgrade>,
    mailbox: Arc<Mutex<Mailbox>>,
}

impl SimPlatform {
    /// The platform that uses this mailbox.
    pub const fn new(mailbox: Arc<Mutex<Mailbox>>) -> Self {
        Self { object: None, mailbox }
    }

    fn lock(&self) -> MutexGuard<'_, Mailbox> {
        self.mailbox.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn ask(&self, of: Option<Pid>, ask: Ask, is_act: bool) -> Result<Answer, Failure> {
        let token = {
            let mut mailbox = self.lock();
            mailbox.token += 1;
            let token = mailbox.token;
            mailbox.asked.push(Asked { token, of, ask, is_act });
            token
        };
        let answer =
            poll_fn(|_| self.lock().answers.remove(&token).map_or(Poll::Pending, Poll::Ready))
                .await;
        answer.map_err(|error| failure(&error))
    }

    async fn api(&self, request: Request, is_act: bool) -> Result<Reply, Failure> {
        match self.ask(None, Ask::Api(Box::new(request)), is_act).await? {
            Answer::Api(reply) => match *reply {
                Reply::Refused(why) => Err(Failure::Refused(why)),
                reply => Ok(reply),
            },
            other => Err(Failure::Unknown(format!("{other:?} is no answer of an API server"))),
        }
    }

    async fn admin(&self, node: &NodeName, request: AdminRequest) -> Result<(), Failure> {
        let pid = self
            .lock()
            .pid(node)
            .ok_or_else(|| Failure::Refused(format!("{node}: no such node")))?;
        match self.ask(Some(pid), Ask::Admin(request), true).await? {
            Answer::Admin(AdminReply::Done | AdminReply::Schema(_) | AdminReply::Evidence(_)) => {
                Ok(())
            }
            Answer::Admin(AdminReply::Refused(why)) => Err(Failure::Refused(why)),
            other => Err(Failure::Unknown(format!("{other:?} is no answer of a node"))),
        }
    }

    async fn change(&self, set: &str, version: u64, change: SetChange) -> Result<(), Failure> {
        self.api(Request::ChangeSet { set: set.into(), version, change }, true).await.map(drop)
    }
}

/// Converts the error of a call into a `Failure`. A request is known to have had no effect only if
/// it was never sent or was refused.
fn failure(error: &CallError) -> Failure {
    let was_not_sent = match error {
        CallError::Closed(why) => why == "connection refused",
        CallError::TimedOut { sent } | CallError::Aborted { sent } => !sent,
        CallError::Refused(_) => true,
    };
    if was_not_sent {
        Failure::Refused(error.to_string())
    } else {
        Failure::Unknown(error.to_string())
    }
}

impl Platform for SimPlatform {
    fn now(&self) -> Timestamp {
        self.lock().now
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        match self.api(Request::Read, false).await? {
            Reply::Object(stored) => {
                let uid = stored.as_ref().and_then(|stored| stored.object.metadata.uid.clone());
                self.lock().uid = uid.unwrap_or_default();
                self.object = stored.as_ref().map(|stored| stored.object.clone());
                Ok(stored.map(|stored| *stored))
            }
            other => Err(Failure::Unknown(format!("{other:?} is no object"))),
        }
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        let request = Request::Write { version: version.into(), status: Box::new(status.clone()) };
        match self.api(request, true).await? {
            Reply::Written(version) => Ok(version),
            other => Err(Failure::Unknown(format!("{other:?} is no version"))),
        }
    }

    async fn observe(&mut self) -> database::Observed {
        let seen = match self.api(Request::Observe, false).await {
            Ok(Reply::Observed(seen)) => Ok(*seen),
            Ok(other) => Err(format!("{other:?} is nothing to see")),
            Err(failure) => Err(failure.to_string()),
        };
        let mailbox = self.lock();
        let Observed { object, sets, budgets, pods, volumes } = match seen {
            Ok(seen) => seen,
            Err(why) => return database::Observed::Group0(nothing(&mailbox, &why)),
        };

        let view = |(name, pod)| {
            let node = mailbox.node(mailbox.pid(&name)?);
            Some((name, NodeView { pod, node }))
        };
        let nodes = pods.into_iter().filter_map(view).collect();
        let observation =
            Observation { environment: Environment::default(), object, sets, budgets, nodes };

        let mut observed = database::Observed::Group0(observation);
        if let Some(upgrade) = &self.object {
            volumes.show(upgrade, &mut observed);
        }
        observed
    }

    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure> {
        let owner = Some(self.lock().uid.clone());
        let by = || io::Order { run_id: order.run_id.clone(), epoch: order.epoch };
        match action {
            Action::Own { set, version } => {
                self.change(set, *version, SetChange::Owner(owner)).await
            }
            Action::Disown { set, version } => {
                self.change(set, *version, SetChange::Owner(None)).await
            }
            Action::TouchSet { set, version } => self.change(set, *version, SetChange::Touch).await,
            Action::SetTemplate { set, version, flag } => {
                self.change(set, *version, SetChange::Flag(*flag)).await
            }
            Action::TouchPod { node, uid } => self
                .api(Request::Touch { pod: node.clone(), uid: uid.clone() }, true)
                .await
                .map(drop),
            Action::Recreate { node, uid, version } => {
                let request =
                    Request::Evict { pod: node.clone(), uid: uid.clone(), version: *version };
                self.api(request, true).await.map(drop)
            }
            Action::ClaimEpoch { node } => {
                let epoch = NonZeroU64::new(order.epoch)
                    .ok_or_else(|| Failure::Refused("epoch 0".into()))?;
                self.admin(node, AdminRequest::ClaimEpoch(epoch)).await
            }
            Action::Restart { node, generation } => {
                let request =
                    AdminRequest::Restart { order: by(), generation: Generation(*generation) };
                self.admin(node, request).await
            }
            Action::Backup { node } => self.admin(node, AdminRequest::GetSchema).await,
            Action::Proceed { node } => self.admin(node, AdminRequest::Proceed(by())).await,
            Action::RetryUpgrade { node } => {
                self.admin(node, AdminRequest::RetryUpgrade(by())).await
            }
            Action::Recover { node, plan, verb } => {
                let (number, step) = (*plan, *verb);
                let plan = order.plan.clone();
                self.admin(node, AdminRequest::Recover { order: by(), number, step, plan }).await
            }
            Action::RemoveHost { node, host, ignore } => {
                let ignore = ignore.iter().map(|host| HostId(host.0)).collect();
                self.admin(
                    node,
                    AdminRequest::RemoveNode { order: Some(by()), host: HostId(host.0), ignore },
                )
                .await
            }
            Action::UpgradeTopology { .. }
            | Action::RemoveForcedGossip { .. }
            | Action::EnableRaftSchema { .. }
            | Action::Maintain { .. }
            | Action::RecoverDatabase { .. } => {
                Err(Failure::Refused("these nodes have no such request".into()))
            }
            Action::Replace { node, uid } => self
                .api(Request::Replace { pod: node.clone(), uid: uid.clone() }, true)
                .await
                .map(drop),
        }
    }

    async fn event(&mut self, _: &Event) {}
}

/// The observation while the API server does not answer.
fn nothing(mailbox: &Mailbox, why: &str) -> Observation {
    let view = |(pid, name): (Pid, &NodeName)| {
        (name.clone(), NodeView { pod: Part::Unknown(why.to_owned()), node: mailbox.node(pid) })
    };
    Observation {
        environment: Environment::default(),
        object: Object::default(),
        sets: Vec::new(),
        budgets: Part::Unknown(why.to_owned()),
        nodes: mailbox.names.iter().enumerate().map(view).collect(),
    }
}
