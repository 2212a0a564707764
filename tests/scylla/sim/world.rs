//! The world of one random seed: the time, the servers, the objects and the operator's process.

use crate::sim::{
    kubernetes::Kubernetes,
    server::{Cluster, Host, Millis},
    story::Story,
    trace, truth,
};
use group0_operator::testing::{
    crd::{ConfirmedDead, Group0UpgradeStatus},
    plan::act::{Event, Order, Stored},
    reconcile::{
        act::Platform,
        database::Observed,
        operator::{Operator, Reconciled},
    },
    stored::journal::{Action, Failure},
};
use group0_testkit::dice::Dice;
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    future::pending,
    mem::take,
    pin::pin,
    task::{Context, Poll, Waker},
};
use uuid::Uuid;

/// The time until the successor of a killed operator has the lease.
const TAKEOVER: Millis = 15_000;

pub struct World<S: Story> {
    pub now: Millis,
    /// The time at which the operator's clock stands still, if it does.
    pub frozen: Option<Millis>,
    pub cluster: Cluster,
    /// The hosts that are lost with their disks.
    pub lost: BTreeSet<Uuid>,
    pub api: Kubernetes,
    pub dice: Dice,
    /// The future events, the earliest first.
    pub plan: Vec<(Millis, S::Happening)>,
    pub missing: Option<S::Missing>,
    pub story: S,
    /// How often each trap was armed.
    pub armed: BTreeMap<S::Trap, u32>,
    /// The requests that reached a node.
    pub requests: u32,
    operator: Operator,
    /// The time at which the operator's process will be killed, if it will be.
    dies_at: Option<Millis>,
}

impl<S: Story> World<S> {
    pub fn new(story: S, cluster: Cluster, dice: Dice, missing: Option<S::Missing>) -> Self {
        let (now, requests, frozen, dies_at, lost, plan, armed, operator) = Default::default();
        let api = Kubernetes::new();
        Self {
            now,
            frozen,
            cluster,
            lost,
            api,
            dice,
            plan,
            missing,
            story,
            armed,
            requests,
            operator,
            dies_at,
        }
    }

    pub fn schedule(&mut self, events: impl IntoIterator<Item = (Millis, S::Happening)>) {
        self.plan.extend(events);
        self.plan.sort_by_key(|(at, _)| *at);
    }

    /// Lets time pass, and carries out all events that are due.
    pub fn pass(&mut self, time: Millis) {
        let until = self.now + time;
        while self.now < until {
            self.now = (self.now + S::STEP).min(until);
            while self.plan.first().is_some_and(|(at, _)| *at <= self.now) {
                let (_, happening) = self.plan.remove(0);
                S::happen(self, happening);
            }
            self.cluster.pass(self.now);
            S::step(self, until - self.now);
        }
    }

    /// Reconciles once. Returns `None` if that fails, or if the operator is killed and replaced.
    pub fn reconcile(&mut self) -> Option<Reconciled> {
        if self.dies_at.is_none() && self.dice.chance(S::KILLS.0) {
            self.dies_at = Some(self.now + self.dice.signed(S::KILLS.1));
        }
        let mut operator = take(&mut self.operator);
        let run_id = format!("run-{}", self.now().as_millisecond());
        let polled =
            pin!(operator.reconcile(self, &run_id)).poll(&mut Context::from_waker(Waker::noop()));
        if let Poll::Ready(outcome) = polled {
            self.operator = operator;
            return outcome.ok();
        }
        (self.dies_at, self.frozen) = (None, None);
        self.story.forget();
        self.pass(TAKEOVER);
        None
    }

    /// Returns the time from now until `time`.
    pub fn until(&self, time: Timestamp) -> Millis {
        time.duration_since(self.now()).as_millis().try_into().unwrap()
    }

    pub const fn kill_operator(&mut self) {
        self.dies_at = Some(self.now);
    }

    pub fn is_operator_killed(&self) -> bool {
        self.dies_at.is_some_and(|at| at <= self.now)
    }

    /// Never returns once the operator's process is killed.
    async fn live(&mut self) {
        if self.is_operator_killed() {
            pending::<()>().await;
        }
    }

    pub fn lacks(&self, guard: S::Missing) -> bool {
        self.missing == Some(guard)
    }

    /// Counts the traps whose condition holds.
    pub fn arm(&mut self, traps: impl IntoIterator<Item = (S::Trap, bool)>) {
        for (trap, _) in traps.into_iter().filter(|(_, is_armed)| *is_armed) {
            *self.armed.entry(trap).or_default() += 1;
        }
    }

    /// Counts a request, and records as harm each reason against it whose condition holds.
    pub fn judge(&mut self, request: &dyn std::fmt::Debug, reasons: &[(bool, &str)]) {
        self.requests += 1;
        for (_, why) in reasons.iter().filter(|(holds, _)| *holds) {
            self.cluster.harm.push(format!("at {} ms: {request:?} although {why}", self.now));
        }
    }

    pub fn is_lost(&self, of: usize) -> bool {
        self.lost.contains(&self.cluster.hosts[of].id)
    }

    pub fn survivors(&self) -> impl Iterator<Item = &Host> + Clone {
        self.cluster.hosts.iter().filter(|host| !self.lost.contains(&host.id))
    }

    /// Ends a node for good, at this time.
    pub fn lose(&mut self, of: usize, at: Millis) {
        self.cluster.stop(of, false, at);
        self.lost.insert(self.cluster.hosts[of].id);
    }

    /// Loses random nodes a minute before the story, until `left` survive. Returns the numbers of
    /// the lost nodes and of the survivors.
    pub fn lose_all_but(&mut self, left: usize) -> (Vec<usize>, Vec<usize>) {
        let count = self.cluster.hosts.len();
        while self.lost.len() < count - left {
            let of = self.dice.index(count);
            self.lose(of, -60_000);
        }
        (0..count).partition(|of| self.is_lost(*of))
    }

    /// A person declares the lost hosts.
    pub fn declare(&mut self) {
        let reason = format!("burnt at {}", self.now);
        let dead =
            |host: &Uuid| ConfirmedDead { host_id: host.to_string(), reason: reason.clone() };
        self.api.edit().recovery.confirm_dead = self.lost.iter().map(dead).collect();
    }
}

impl<S: Story> Platform for World<S> {
    fn now(&self) -> Timestamp {
        Timestamp::from_millisecond(1_800_000_000_000 + self.frozen.unwrap_or(self.now)).unwrap()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        self.live().await;
        Ok(Some(S::read(self)))
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        S::write(self, status);

        // A new operator claims its epoch with a copy of the stored status, which states nothing new.
        let is_copy = self.api.object.status.as_ref().is_some_and(|it| it.epoch != status.epoch);
        if self.missing.is_none() && !is_copy {
            self.cluster.harm.extend(truth::untruth(status, &self.cluster, self.now));
        }

        self.live().await;
        self.api.write(version, status)
    }

    async fn observe(&mut self) -> Observed {
        self.frozen = None;
        S::observe(self)
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.live().await;
        trace::line(|| format!("action {} {action:?}", self.now));
        self.cluster.harm.extend(self.api.shown.check(action));
        let Some(outcome) = S::act(self, action) else {
            self.cluster.harm.extend(self.api.act(action));
            return Ok(());
        };
        self.live().await;
        outcome
    }

    async fn event(&mut self, _: &Event) {}
}
