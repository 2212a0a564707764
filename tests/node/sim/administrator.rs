//! A script that upgrades the simulated cluster in runs without an operator. It restarts the nodes
//! one after another with `consistent_cluster_management` enabled, and then sends them `Proceed`,
//! which starts the upgrade. It also carries out the [`maintenance`] tasks.

use crate::{
    kubernetes::api::{self, ManualChange, Request},
    maintenance::{self, Statuses, Task, TaskAction},
    process::{Answer, Arrival, Ask, Moment, Order, Outbox, Pid, Process},
    setup::{Fault, Setup},
};
use group0_core::{
    io::{self, AdminReply, AdminRequest},
    status::{Procedure, Status},
    upgrade::UpgradeState,
};
use group0_testkit::dice::Dice;
use std::{collections::BTreeMap, time::Duration};

/// The interval between two decisions.
const TICK: Duration = Duration::from_millis(400);
/// The timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum age of a status. An older one counts as unknown.
const FRESH: Duration = Duration::from_millis(1_500);

pub struct Administrator {
    nodes: usize,
    hold: bool,
    hasty: bool,
    dice: Dice,
    begin: Duration,
    scale_up: Option<Duration>,
    tasks: Vec<Task>,
    left: Option<Pid>,
    next_tick: Duration,
    statuses: Statuses,
    /// The node that is being restarted, and since when.
    restarting: Option<(Pid, Duration)>,
    /// Before each restart, the script waits for all nodes to be healthy. This is the time at which
    /// the current wait began. If the wait lasts too long, the script restarts the next node
    /// anyway.
    waiting_since: Option<Duration>,
    asked: BTreeMap<u64, Pid>,
    token: u64,
}

impl Administrator {
    pub fn new(setup: &Setup) -> Self {
        let mut dice = Dice::of(setup.seed, 5);
        Self {
            nodes: setup.nodes,
            hold: !setup.has(Fault::Unheld),
            hasty: setup.has(Fault::Haste),
            begin: Duration::from_secs(2) + dice.short_time(Duration::from_secs(6)),
            scale_up: setup
                .has(Fault::Latecomer)
                .then(|| dice.time(setup.fault_period / 8..setup.fault_period)),
            tasks: maintenance::draw(setup, &mut dice),
            left: None,
            dice,
            next_tick: Duration::ZERO,
            statuses: BTreeMap::new(),
            restarting: None,
            waiting_since: None,
            asked: BTreeMap::new(),
            token: 0,
        }
    }

    fn tick(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        self.next_tick = moment.now + TICK;
        for node in self.staying() {
            self.ask(node, AdminRequest::GetStatus, moment, out);
        }
        for at in (0..self.tasks.len()).rev() {
            if let Some(action) = self.tasks[at].next(moment.now, &self.statuses) {
                self.perform(at, action, moment, out);
            }
        }
        if self.scale_up.is_some_and(|at| at <= moment.now || !moment.faults_occur) {
            self.scale_up = moment.faults_occur.then_some(moment.now + TICK * 10);
            self.person(ManualChange::ScaleUp, out);
        }
        if moment.now >= self.begin {
            self.decide(moment, out);
        }
    }

    fn perform(&mut self, at: usize, action: TaskAction, moment: Moment<'_>, out: &mut Outbox) {
        self.tasks[at].asks(self.token + 1);
        match action {
            TaskAction::Order(node, request) => self.ask(node, request, moment, out),
            TaskAction::Cql(node, request) => self.put(node, Ask::Client(request), moment, out),
            TaskAction::Restart(node) => self.person(ManualChange::DeletePod(node), out),
            TaskAction::Lose(node, host) => out.orders.push(Order::Lose { node, host }),
            TaskAction::Isolate(node, long) => out.orders.push(Order::Isolate { node, long }),
            TaskAction::Done(what) => {
                out.event(what);
                let task = self.tasks.remove(at);
                self.left = self.left.or_else(|| task.removes_node().then_some(task.node()));
            }
        }
    }

    fn answered(&mut self, token: u64, answer: &Answer, moment: Moment<'_>, out: &mut Outbox) {
        for at in (0..self.tasks.len()).rev() {
            if let Some(action) = self.tasks[at].answered(token, answer, &self.statuses) {
                self.perform(at, action, moment, out);
            }
        }
    }

    fn staying(&self) -> Vec<Pid> {
        (0..self.nodes).filter(|node| self.left != Some(*node)).collect()
    }

    fn ask(&mut self, node: Pid, request: AdminRequest, moment: Moment<'_>, out: &mut Outbox) {
        self.put(node, Ask::Admin(request), moment, out);
    }

    fn put(&mut self, node: Pid, ask: Ask, moment: Moment<'_>, out: &mut Outbox) {
        self.token += 1;
        self.asked.insert(self.token, node);
        out.ask(self.token, moment.addresses[node], ask, TIMEOUT);
    }

    fn person(&mut self, change: ManualChange, out: &mut Outbox) {
        self.token += 1;
        let ask = Ask::Api(Box::new(Request::Person(change)));
        out.ask(self.token, api::ADDRESS, ask, TIMEOUT);
    }

    fn fresh(&self, node: Pid, now: Duration) -> Option<&Status> {
        self.statuses
            .get(&node)
            .filter(|(at, _)| now < *at + FRESH)
            .map(|(_, status)| status.as_ref())
    }

    fn decide(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let has_flag = |node: &Pid| {
            self.statuses.get(node).is_some_and(|(_, status)| status.flag == Some(true))
        };
        if let Some((node, since)) = self.restarting {
            let back = has_flag(&node) && self.fresh(node, moment.now).is_some();
            let patience = Duration::from_secs(if self.hasty { 1 } else { 8 });
            if !back && moment.now < since + patience {
                return;
            }
            self.restarting = None;
        }
        let next = self.staying().into_iter().find(|node| !has_flag(node));
        match next {
            Some(node) if self.may_restart(node, moment) => {
                self.restarting = Some((node, moment.now));
                self.waiting_since = None;
                self.person(ManualChange::Flag { hold: self.hold }, out);
                self.person(ManualChange::DeletePod(node), out);
            }
            Some(_) => {}
            None => self.proceed(moment, out),
        }
    }

    /// Whether the script may restart this node now. The script waits until all other nodes are
    /// ready and see all their peers as up. If this takes too long, it restarts the node anyway.
    fn may_restart(&mut self, node: Pid, moment: Moment<'_>) -> bool {
        let since = *self.waiting_since.get_or_insert(moment.now);
        let patience = if self.hasty {
            self.dice.short_time(Duration::from_secs(2))
        } else {
            Duration::from_secs(10)
        };
        let statuses: Vec<_> = self
            .staying()
            .into_iter()
            .filter(|other| *other != node)
            .map(|other| self.fresh(other, moment.now))
            .collect();
        let well =
            |status: &&Status| status.ready.is_ok() && status.peers.values().all(|peer| peer.up);
        let all_well = statuses.iter().all(|status| status.as_ref().is_some_and(well));
        all_well || moment.now >= since + patience
    }

    fn proceed(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        for node in self.staying() {
            let Some(status) = self.fresh(node, moment.now) else { continue };
            let (held, failed) =
                (status.held, matches!(status.procedure, Procedure::Failed { .. }));
            if held {
                out.line(format!("admin: n{} proceed", node + 1));
                self.ask(node, AdminRequest::Proceed(io::Order::default()), moment, out);
            }
            if failed {
                out.event("upgrade retried");
                self.ask(node, AdminRequest::RetryUpgrade(io::Order::default()), moment, out);
            }
        }
    }

    fn is_final(&self) -> bool {
        self.staying().into_iter().all(|node| {
            self.statuses
                .get(&node)
                .is_some_and(|(_, status)| status.upgrade_state == UpgradeState::PostRaft)
        })
    }
}

impl Process for Administrator {
    fn name(&self) -> &'static str {
        "admin"
    }

    fn start(&mut self, moment: Moment<'_>, _: &mut Outbox) {
        self.next_tick = moment.now;
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Wake => self.tick(moment, out),
                Arrival::Answered { token, answer, .. } => {
                    let node = self.asked.remove(&token);
                    self.answered(token, &answer, moment, out);
                    if let (Some(node), Answer::Admin(AdminReply::Status(status))) = (node, answer)
                    {
                        self.statuses.insert(node, (moment.now, status));
                    }
                }
                Arrival::Failed(token, _) => drop(self.asked.remove(&token)),
                _ => {}
            }
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        Some(self.next_tick)
    }

    fn is_done(&self) -> Result<(), String> {
        let known = || {
            self.statuses
                .iter()
                .map(|(node, (_, status))| format!("n{} {}", node + 1, status.upgrade_state))
                .collect::<Vec<_>>()
        };
        if self.is_final() && self.tasks.is_empty() {
            Ok(())
        } else {
            let tasks = self.tasks.len();
            Err(format!(
                "the administrator has {tasks} tasks left and has seen {}",
                known().join(", ")
            ))
        }
    }
}
