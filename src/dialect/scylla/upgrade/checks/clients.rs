//! Gives the [`watch`] the counts of a run, and turns its verdict into the waits and faults of a roll.

use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::runner::Wait,
        roll,
        roll::{Batch, Fault},
        upgrade::step::Context,
        watch,
        watch::{Count, Pace, Role},
    },
    model::{
        guidance::{Needs, Notice},
        journal::{Job, Maintenance, Roll, Turn, TurnStage, watch::Verdict},
        observe::Traffic,
        outline::{Entry, Section, Short},
        request::Risk,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeMap, time::Duration};
use uuid::Uuid;

/// The first count before the plan, and the second, which follows if the first has found only a few requests.
const PROBE_FOR: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(10)];
const ENOUGH_REQUESTS: u64 = 100;

fn is_wanted(context: Context<'_>) -> bool {
    (context.hosting().inspects_on_demand || context.by_spec())
        && !context.is_rollback()
        && !context.orders.watch.is_zero()
}

fn statements(traffic: &Traffic) -> u64 {
    traffic.statements.unwrap_or(traffic.requests)
}

/// Records the counts of this observation, and the user's consent to the last halt.
pub(crate) fn note(context: Context<'_>, view: &View<'_>, run: &mut Maintenance) {
    let is_counted = context.hosting().homes.values().any(|it| it.traffic.is_some());
    if is_counted && (run.clients.is_none() || run.probe.is_empty()) {
        probe(context, view, run);
    }
    let Some((job, record)) = run.job.as_mut().zip(context.input.journal.roll.as_ref()) else {
        return;
    };
    if context.accepts(Risk::ClientErrors) && job.watch.trial.is_none() {
        job.watch.accept();
    }
    let clients = Clients { context, view, job, record };
    if is_counted
        && clients.are_watched()
        && record.turns.iter().all(|it| roll::process(view, it.host).is_some())
    {
        let (mut watch, nodes) = (job.watch.clone(), clients.nodes());
        if clients.has_begun() {
            watch.add(&nodes, clients.pace(), context.input.now);
        } else {
            watch.add_baseline(&nodes, clients.pace(), context.input.now);
        }
        job.watch = watch;
    }
}

/// Finds out whether the cluster has clients.
fn probe(context: Context<'_>, view: &View<'_>, run: &mut Maintenance) {
    let (is_second, mut failure) = (!run.probe.is_empty(), None);
    for member in &view.members {
        match context.home(member.host_id).and_then(|it| it.traffic.as_ref()) {
            Some(Ok(it)) => run.probe.entry(member.host_id).or_default().add(&Traffic {
                requests: statements(it),
                statements: None,
                ..it.clone()
            }),
            Some(Err(why)) => failure = Some(why),
            None => {}
        }
    }
    let count = run.probe.values().map(statements).fold(0, u64::saturating_add);
    run.clients = match run.probe.values().map(|it| it.millis).max() {
        None => failure.map(|why| {
            let cure = if context.by_spec() {
                "Open port 9180, or set spec.rollout.watchSeconds to 0"
            } else {
                "Check --metrics-port"
            };
            Err(format!("the metrics of no node can be read ({why}). {cure}"))
        }),
        Some(_) if !is_second && (1..ENOUGH_REQUESTS).contains(&count) => None,
        Some(millis) if count.saturating_mul(60_000) > watch::PER_MINUTE_MIN * millis => {
            Some(Ok(()))
        }
        Some(_) => Some(Err("no client sends CQL statements now".into())),
    };
}

/// The clients of one roll.
#[derive(Clone, Copy)]
pub(crate) struct Clients<'a> {
    pub context: Context<'a>,
    pub view: &'a View<'a>,
    pub job: &'a Job,
    pub record: &'a Roll,
}

impl<'a> Clients<'a> {
    /// Whether this host has restarted since this roll, or one that it corrects, has prepared it.
    fn has_restarted(self, host: Uuid) -> bool {
        self.job.former.get(&host).is_some_and(|it| it.process != roll::process(self.view, host))
    }

    fn has_begun(self) -> bool {
        self.record.turns.iter().any(Turn::is_touched)
            || self.job.former.keys().any(|it| self.has_restarted(*it))
    }

    /// A roll that has begun with clients stays watched, also if they have all gone.
    pub fn are_watched(self) -> bool {
        let has_clients = || self.context.memory().is_some_and(|it| it.clients == Some(Ok(())));
        is_wanted(self.context)
            && if self.has_begun() { self.job.watch.has_baseline() } else { has_clients() }
    }

    fn role(self, host: Uuid) -> Role {
        let has_change = self.has_restarted(host) || self.job.early.contains(&host);
        match self.record.turns.iter().find(|it| it.host == host) {
            Some(turn) if turn.stage == TurnStage::Restarting => Role::OnTrial,
            Some(turn) if turn.stage == TurnStage::Done || turn.was_stopped() => Role::Changed,
            Some(turn) if has_change || turn.is_suspect => Role::Stale,
            None if has_change => Role::Changed,
            _ => Role::Untouched,
        }
    }

    /// Returns the hosts that have an earlier form of the change, and still get their turn.
    pub fn stale(self) -> Batch {
        self.record
            .turns
            .iter()
            .map(|it| it.host)
            .filter(|it| self.role(*it) == Role::Stale)
            .collect()
    }

    /// Returns the hosts with a fair part of the traffic: a tenth of the busiest, in a data centre with a tenth of
    /// the busiest.
    pub fn busy(self) -> Batch {
        let Some(run) = self.context.memory().filter(|_| self.are_watched()) else {
            return Batch::new();
        };
        let of = |host| run.probe.get(&host).map_or(0, statements);
        let mut places = BTreeMap::<_, u64>::new();
        for it in &self.view.members {
            *places.entry(&it.data_center).or_default() += of(it.host_id);
        }
        let [most_of_place, most] =
            [places.values().copied().max(), run.probe.values().map(statements).max()]
                .map(Option::unwrap_or_default);
        let busy = self
            .view
            .those(|it| of(it.host_id) > most / 10 && places[&it.data_center] > most_of_place / 10);
        busy.iter().map(|it| it.host_id).collect()
    }

    fn nodes(self) -> Vec<Count<'a>> {
        let serving = self.view.members.iter().filter(|it| it.failure.is_none());
        serving
            .map(|it| Count {
                host: it.host_id,
                name: &it.node,
                data_center: &it.data_center,
                process: roll::process(self.view, it.host_id),
                role: self.role(it.host_id),
                traffic: self
                    .context
                    .home(it.host_id)
                    .and_then(|it| it.traffic.as_ref()?.as_ref().ok()),
            })
            .collect()
    }

    fn pace(self) -> Pace {
        let outages = self
            .record
            .in_stage(TurnStage::Restarting)
            .filter_map(|it| Some(it.back_at?.duration_since(it.requested_at?)));
        Pace {
            watch: self.context.orders.watch,
            outage: outages.fold(SignedDuration::ZERO, Ord::max),
        }
    }

    fn verdict(self) -> Option<&'a Verdict> {
        self.job.watch.verdict(&self.nodes(), self.context.input.now)
    }

    /// Asks for the next count. The latency is read once for the baseline, and once for each node on trial.
    fn count(self, needs: &mut Needs) {
        let (nodes, watch) = (self.nodes(), &self.job.watch);
        needs.traffic =
            Some(watch.next_count(&nodes, self.pace(), self.context.input.now).unsigned_abs());
        let timed = nodes.iter().filter(|it| it.role == Role::OnTrial || !self.has_begun());
        if self.verdict().is_none() {
            needs.latencies = self.context.nodes(timed.map(|it| it.host));
        }
    }

    /// Asks for a count if the restarted nodes are back, and their pause draws to its end.
    pub fn count_if_due(self, needs: &mut Needs) {
        let pause = self.context.terms(self.job.goal).map(|it| it.pause).unwrap_or_default();
        let back = self
            .record
            .in_stage(TurnStage::Restarting)
            .map(|it| it.back_at.map(|at| self.view.age(at).abs()));
        let Some(left) = back.min().flatten().map(|it| pause - it).filter(|_| self.are_watched())
        else {
            return;
        };
        if left <= self.pace().watch
            && (left.is_positive() || self.verdict() != Some(&Verdict::Pass))
        {
            self.count(needs);
        }
    }

    /// Describes the watch for the plan.
    pub fn describe(self) -> Result<Option<Section>, Wait> {
        let Some(run) = self.context.memory().filter(|_| is_wanted(self.context)) else {
            return Ok(None);
        };
        let gap = |why: &str| {
            Section::new(format!("The errors of clients are not covered: {why}."), [])
                .in_short(Short::Gap(format!("The errors of clients: {why}.")))
        };
        let mut section = match &run.clients {
            None => {
                let mut wait = Wait::inspecting(self.context.all_nodes());
                wait.guidance.needs.traffic = Some(PROBE_FOR[usize::from(!run.probe.is_empty())]);
                return Err(wait);
            }
            _ if self.are_watched() => {
                let text = format!(
                    "CQL clients must use the first changed node of each data centre for {:#}. The \
                     run halts if they keep getting more errors on any node, or stay away from a \
                     changed one.",
                    run.request.watch
                );
                let short = "The run halts if clients get more errors, or avoid a changed node.";
                Section::new(text, []).in_short(Short::As(short.into()))
            }
            Some(Err(why)) => gap(why),
            Some(Ok(())) => gap("no request was counted before the first node had the change"),
        };
        let consent = self
            .context
            .accepts(Risk::ClientErrors)
            .then(|| Entry::item("--accept client-errors covers only what a halt has shown. --watch 0 ignores clients."));
        section.entries.extend(consent);
        Ok(Some(section))
    }

    /// Fails until it is known whether the cluster has clients. Nobody reads the plan of a rollout, so metrics that
    /// cannot be read hold it back.
    pub fn find(self) -> Result<(), Wait> {
        self.describe()?;
        let Some(Maintenance { clients: Some(Err(why)), probe, .. }) = self.context.memory() else {
            return Ok(());
        };
        if !probe.is_empty() || !is_wanted(self.context) {
            return Ok(());
        }
        let mut wait = Wait::telling(Notice::Refused(vec![Entry::item(why)]));
        wait.guidance.needs.traffic = Some(PROBE_FOR[0]);
        Err(wait)
    }

    /// Fails unless the clients permit the change of these hosts now.
    pub fn permit(self, batch: &Batch) -> Result<(), Wait> {
        if !self.are_watched() || (self.has_begun() && batch.is_subset(&self.stale())) {
            return Ok(());
        }
        let lacks = match self.verdict() {
            Some(Verdict::Pass) => return Ok(()),
            Some(Verdict::Fail(why)) => {
                let text = format!(
                    "No node stops, because {why}. Roll back, or {}.",
                    self.context.consent(Risk::ClientErrors)
                );
                return Err(Wait::telling(Notice::Refused(vec![Entry::Item(text)])));
            }
            Some(Verdict::Wait(why)) => vec![format!("the clients: {why}")],
            None => Vec::new(),
        };
        let mut wait = Wait::telling(Notice::Returning(lacks));
        self.count(&mut wait.guidance.needs);
        Err(wait)
    }

    /// Returns what the clients must still show of this node. Harm counts against the nodes that were changed last.
    pub fn judge(self, turn: &Turn) -> Result<Option<String>, Fault> {
        let is_last = || self.record.turns.iter().all(|it| it.requested_at <= turn.requested_at);
        if !(turn.stage == TurnStage::Restarting || is_last()) || !self.are_watched() {
            return Ok(None);
        }
        match self.verdict() {
            Some(Verdict::Pass) => Ok(None),
            Some(Verdict::Fail(why)) => {
                Err(Fault { why: why.clone(), alarm: Some(Risk::ClientErrors) })
            }
            Some(Verdict::Wait(why)) => Ok(Some(format!("it is back, and {why}"))),
            None => Ok(Some("it is back, and the requests of clients are counted".into())),
        }
    }
}
