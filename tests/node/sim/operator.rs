//! Runs the operator's real `reconcile` as a simulated process. All its requests go over the
//! simulated network, and the process may die during any request.
//!
//! A reconcile is one Rust future, which continues whenever an answer arrives. If the process dies,
//! the future is dropped at that point. Independently of reconciles, the process watches the status
//! of every node, and also polls it regularly. It also renews its lease.

use crate::{
    clock::Clock,
    kubernetes::api::{self, Reply, Request},
    mailbox::{Asked, Mailbox, SimPlatform},
    node::NEWER,
    process::{Answer, Arrival, Ask, End, Moment, Note, Outbox, Pid, Process},
    setup::{Fault, Setup},
};
use group0_core::io::{AdminReply, AdminRequest, CallError};
use group0_operator::testing::{
    client::group0_node::status::{clock_offset, observed_node},
    crd::Phase,
    observation::NodeName,
    plan::{Plan, blocker::Blocker},
    reconcile::operator::{Operator, Reconciled},
    stored::journal::Failure,
};
use group0_testkit::dice::Dice;
use std::{
    collections::{BTreeMap, VecDeque},
    pin::Pin,
    sync::{Arc, Mutex, PoisonError},
    task::{Context, Poll, Waker},
    time::Duration,
};

/// The interval at which it requests statuses and the lease, and restarts watches that have ended.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// The timeout of a request.
pub const TIMEOUT: Duration = Duration::from_secs(2);
/// Status changes that arrive within this time lead to one reconcile.
const DEBOUNCE: Duration = Duration::from_millis(5);
/// The delay after a failed reconcile.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The first token of the requests between reconciles. Requests of a reconcile have smaller tokens.
const BETWEEN: u64 = 1 << 40;

/// The name under which the simulator counts the requests of operators that change something.
pub const ACT: &str = "action of an operator";

type Reconcile = Pin<Box<dyn Future<Output = (Operator, Result<Reconciled, Failure>)> + Send>>;

/// The action at which an operator is killed: a request that changes something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OperatorKill {
    /// The number of the action, from 0.
    pub number: u32,
    /// Whether the operator is killed when the answer arrives, or when the request has been sent.
    pub answered: bool,
}

pub struct OperatorProcess {
    name: String,
    pid: Pid,
    names: Vec<NodeName>,
    clock: Clock,
    dice: Dice,
    life: Option<Life>,
    kill: Option<OperatorKill>,
    /// The number of actions so far.
    acts: u32,
    /// Detects actions that merely repeat a recent one. `kills.rs` kills the operator at a
    /// different action in each run, and skips these repeats because a kill there would show
    /// nothing new. `None` unless the run is a fixed scenario with a planned loss of nodes.
    repeated: Option<Repeated>,
    complete: bool,
}

/// The recent pairs of successive actions. All writes of the status count as the same action.
#[derive(Default)]
struct Repeated {
    last: String,
    steps: VecDeque<(String, String)>,
}

/// The number of pairs that are remembered. A repetition consists of some writes and one or two
/// other actions.
const STEPS: usize = 4;

impl Repeated {
    fn is_new(&mut self, of: Option<Pid>, ask: &Ask) -> bool {
        let is_write =
            matches!(ask, Ask::Api(request) if matches!(**request, Request::Write { .. }));
        let kind = if is_write { "write".to_owned() } else { format!("{of:?} {ask:?}") };
        let step = (std::mem::replace(&mut self.last, kind.clone()), kind);
        if self.steps.contains(&step) {
            return false;
        }
        if self.steps.len() == STEPS {
            self.steps.pop_front();
        }
        self.steps.push_back(step);
        true
    }
}

/// The operator while its process runs. A crash loses all of it.
struct Life {
    mailbox: Arc<Mutex<Mailbox>>,
    operator: Operator,
    reconcile: Option<Reconcile>,
    reconcile_at: Duration,
    /// Whether the last reconcile took any action.
    has_acted: bool,
    ask_at: Duration,
    leads: bool,
    /// The requests between reconciles. Each has its node, or `None` for the lease.
    asked: BTreeMap<u64, Option<Pid>>,
    watched: BTreeMap<u64, Pid>,
    token: u64,
    /// The request at whose answer the process is killed.
    fatal: Option<u64>,
}

impl OperatorProcess {
    /// The operator with this number.
    pub fn new(number: usize, pid: Pid, names: Vec<NodeName>, setup: &Setup) -> Self {
        let mut dice = Dice::of(setup.seed, 3_000 + number as u64);
        let clock =
            if setup.has(Fault::Drift) { Clock::drifting(&mut dice) } else { Clock::exact() };
        let repeated = setup.planned_loss.as_ref().map(|_| Repeated::default());
        let (name, kill) =
            (format!("operator{}", number + 1), setup.operator_kill.filter(|_| number == 0));
        Self { name, pid, names, clock, dice, life: None, kill, acts: 0, repeated, complete: false }
    }

    fn ask(life: &mut Life, of: Option<Pid>, moment: Moment<'_>, ask: Ask, out: &mut Outbox) {
        life.token += 1;
        life.asked.insert(life.token, of);
        let to = of.map_or(api::ADDRESS, |pid| moment.addresses[pid]);
        out.ask(life.token, to, ask, TIMEOUT);
    }

    /// Does everything that is due.
    fn go_on(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let Some(life) = &mut self.life else { return };
        if life.ask_at <= moment.now {
            life.ask_at = moment.now + POLL_EVERY;
            Self::ask(life, None, moment, Ask::Api(Box::new(Request::Lease(self.pid))), out);
            for node in 0..self.names.len() {
                Self::ask(life, Some(node), moment, Ask::Admin(AdminRequest::GetStatus), out);
                if !life.watched.values().any(|watched| *watched == node) {
                    Self::ask(life, Some(node), moment, Ask::Admin(AdminRequest::WatchStatus), out);
                    life.watched.insert(life.token, node);
                }
            }
        }
        if life.leads && life.reconcile.is_none() && life.reconcile_at <= moment.now {
            life.reconcile_at = Duration::MAX;
            let run_id = format!("run-{:x}", self.dice.next());
            let mut platform = SimPlatform::new(life.mailbox.clone());
            let mut operator = std::mem::take(&mut life.operator);
            life.reconcile = Some(Box::pin(async move {
                let outcome = Box::pin(operator.reconcile(&mut platform, &run_id)).await;
                (operator, outcome)
            }));
        }
        self.poll(moment, out);
    }

    fn poll(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let Some(life) = &mut self.life else { return };
        lock(&life.mailbox).tick(&self.clock, moment.now);
        let polled = life
            .reconcile
            .as_mut()
            .map(|reconcile| reconcile.as_mut().poll(&mut Context::from_waker(Waker::noop())));
        if let Some(Poll::Ready((operator, outcome))) = polled {
            life.reconcile = None;
            life.operator = operator;
            self.reconciled(moment, outcome, out);
        }
        self.post(moment, out);
    }

    /// Sends the requests of the reconcile.
    fn post(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        let Some(life) = &mut self.life else { return };
        let asked = std::mem::take(&mut lock(&life.mailbox).asked);
        for Asked { token, of, ask, is_act } in asked {
            let is_act =
                is_act && self.repeated.as_mut().is_none_or(|repeated| repeated.is_new(of, &ask));
            let to = of.map_or(api::ADDRESS, |pid| moment.addresses[pid]);
            out.ask(token, to, ask, TIMEOUT);
            if is_act {
                self.acts += 1;
                out.event(ACT);
                match self.kill.filter(|kill| kill.number + 1 == self.acts) {
                    Some(OperatorKill { answered: true, .. }) => life.fatal = Some(token),
                    Some(_) => {
                        out.end = Some(End::Crash("killed once its act was on its way".into()));
                    }
                    None => {}
                }
            }
        }
    }

    fn reconciled(
        &mut self,
        moment: Moment<'_>,
        outcome: Result<Reconciled, Failure>,
        out: &mut Outbox,
    ) {
        let Some(life) = &mut self.life else { return };
        match outcome {
            Ok(Reconciled::Planned(plan, _)) => {
                report_plan(&self.name, &plan, out);
                life.has_acted = !plan.actions.is_empty();
                let until = lock(&life.mailbox).until(plan.reconcile_at);
                let is_begun_anew = plan.new_run || plan.new_epoch;
                let then = moment.now
                    + if is_begun_anew {
                        Duration::ZERO
                    } else {
                        until.clamp(DEBOUNCE, RETRY_AFTER * 10)
                    };
                // A status change normally brings the next reconcile forward. After an action, keep
                // the planned time instead, because the effect of the action has to become visible
                // first.
                life.reconcile_at =
                    if plan.actions.is_empty() { life.reconcile_at.min(then) } else { then };
                self.complete =
                    plan.report.phase == Phase::Complete && plan.report.blockers.is_empty();
            }
            Ok(Reconciled::Deposed) => {
                out.event("operator deposed");
                out.line(format!("{} is deposed", self.name));
                life.leads = false;
                life.reconcile_at = moment.now;
            }
            Ok(Reconciled::Deleted) => life.reconcile_at = moment.now + RETRY_AFTER,
            Err(failure) => {
                out.event("reconcile failed");
                out.line(format!("{}: {failure}", self.name));
                life.reconcile_at = moment.now + RETRY_AFTER;
            }
        }
    }

    fn arrived(
        &mut self,
        moment: Moment<'_>,
        token: u64,
        answer: Result<Answer, CallError>,
        out: &mut Outbox,
    ) {
        let Some(life) = &mut self.life else { return };
        if token < BETWEEN {
            if life.fatal == Some(token) {
                out.end = Some(End::Crash("killed once its act was answered".into()));
            } else {
                lock(&life.mailbox).answers.insert(token, answer);
            }
            return;
        }
        let of = if life.watched.contains_key(&token) && answer.is_ok() {
            life.asked.get(&token).copied()
        } else {
            life.watched.remove(&token);
            life.asked.remove(&token)
        };
        match (of, answer) {
            (Some(Some(node)), Ok(Answer::Admin(AdminReply::Status(status)))) => {
                let wall = lock(&life.mailbox).now;
                let mut message = group0_node::report::status(&status, None);
                if message.release == NEWER {
                    (message.state, message.upgrade_state) = (i32::MAX, "dancing".into());
                }
                let is_new = clock_offset(&message, wall, wall)
                    .and_then(|offset| observed_node(&message, offset))
                    .map(|status| lock(&life.mailbox).store_status(node, status, moment.now));
                match is_new {
                    Ok(true) if !life.has_acted => {
                        life.reconcile_at = life.reconcile_at.min(moment.now + DEBOUNCE);
                    }
                    Ok(_) => {}
                    Err(why) => out.notes.push(Note::Violation("border", why)),
                }
            }
            (Some(None), Ok(Answer::Api(reply))) => {
                let Reply::Leader(leader) = *reply else { return };
                let leads = leader == self.pid;
                if leads != life.leads {
                    out.line(format!(
                        "{} {}",
                        self.name,
                        if leads { "leads" } else { "leads no more" }
                    ));
                    life.reconcile = life.reconcile.take().filter(|_| leads);
                    life.operator = Operator::default();
                    life.leads = leads;
                    life.reconcile_at = moment.now;
                }
            }
            _ => {}
        }
    }
}

fn lock(mailbox: &Mutex<Mailbox>) -> std::sync::MutexGuard<'_, Mailbox> {
    mailbox.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reports the result of a reconcile to the log, the counters and the checks.
fn report_plan(name: &str, plan: &Plan, out: &mut Outbox) {
    let report = &plan.report;
    let done: Vec<_> = plan.actions.iter().map(ToString::to_string).collect();
    let why = report.blockers.first().map_or_default(ToString::to_string);
    out.line(format!("{name} {}: [{}] {why}", report.phase, done.join("; ")));
    out.event(format!("phase {}", report.phase));
    for action in &plan.actions {
        out.event(format!("planned {}", action.verb()));
    }
    if let Some(stall) = &report.stall {
        out.event(format!("stall {}", stall.class));
    }
    for waiting in &report.blockers {
        out.event(format!("waits for {}", waiting.code()));
        if matches!(waiting, Blocker::NodeUnknown { why, .. } if why.contains("outdated")) {
            out.event("status older than an earlier decision");
        }
        if let Blocker::AuditFailed { violation } = waiting {
            out.notes.push(Note::Violation("the plan passes its audit", violation.clone()));
        }
    }
}

impl Process for OperatorProcess {
    fn name(&self) -> &str {
        &self.name
    }

    fn start(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        self.life = Some(Life {
            mailbox: Arc::new(Mutex::new(Mailbox::new(
                self.names.clone(),
                &self.clock,
                moment.now,
            ))),
            operator: Operator::default(),
            reconcile: None,
            reconcile_at: moment.now,
            has_acted: false,
            ask_at: moment.now,
            leads: false,
            asked: BTreeMap::new(),
            watched: BTreeMap::new(),
            token: BETWEEN,
            fatal: None,
        });
        self.go_on(moment, out);
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Answered { token, answer, .. } => {
                    self.arrived(moment, token, Ok(answer), out);
                }
                Arrival::Failed(token, error) => self.arrived(moment, token, Err(error), out),
                _ => {}
            }
            if out.end.is_none() {
                self.poll(moment, out);
            }
        }
        if out.end.is_none() {
            self.go_on(moment, out);
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        let life = self.life.as_ref()?;
        let is_idle = life.leads && life.reconcile.is_none();
        Some(if is_idle { life.reconcile_at.min(life.ask_at) } else { life.ask_at })
    }

    fn crash(&mut self, _: Moment<'_>, out: &mut Outbox) {
        if self.life.take().is_some_and(|life| life.reconcile.is_some()) {
            out.event("operator dies during a reconcile");
        }
    }

    fn clock(&mut self) -> Option<&mut Clock> {
        Some(&mut self.clock)
    }
}
