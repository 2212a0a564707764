//! Carries out on machines what [`roll`] decides.

use super::{
    journal::Job,
    session::{ASK_EVERY, End, READING_MAX, SHOW_AFTER, STOPPED, Session, stopped, view},
    text,
};
use crate::{
    cli::{
        check::{args::GAP, source::Purpose},
        machines::events::{self, instruct, say},
    },
    dialect::scylla::{
        cluster::view::View,
        roll::{
            self, Batch, Next,
            terms::{Goal, Terms},
        },
    },
    model::{
        act::Failure,
        journal::{Roll, TurnStage},
        outline::item,
    },
    platform::machines::service::{Process, ServiceState},
};
use futures::future::join_all;
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

/// The pause between two readings once a server has started. It delays each node.
const RETURN_EVERY: Duration = Duration::from_millis(200);
/// The time between two questions to the machine of a node that is away. Each leaves a line in its log.
const PROBE_EVERY: Duration = Duration::from_secs(10);
/// A node that ignores so many requests to stop has failed.
const REQUESTS_MAX: usize = 5;

pub(super) struct Restarts<'s, 'a> {
    session: &'s mut Session<'a>,
    job: Job,
    terms: Terms,
    /// The record as the user has last seen it.
    shown: Roll,
    told: BTreeSet<String>,
    /// Each is read before the reading that permits its stop, so a request never hits a later process.
    processes: BTreeMap<Uuid, Process>,
    requests: JoinSet<(Uuid, Result<(), Failure>)>,
    sent: BTreeMap<Uuid, usize>,
}

impl<'s, 'a> Restarts<'s, 'a> {
    pub fn new(session: &'s mut Session<'a>, job: Job, terms: Terms) -> Self {
        let (told, processes, requests, sent) = Default::default();
        Self { shown: job.roll.clone(), session, job, terms, told, processes, requests, sent }
    }

    /// Waits for the nodes that an earlier run has stopped. Stops none.
    pub async fn resume(session: &'s mut Session<'a>) -> Result<(), End> {
        let Some(job) = &mut session.journal.job else { return Ok(()) };
        job.roll.resume(Timestamp::now());
        let (job, terms) = (job.clone(), session.options.terms(job.goal));
        if session.options.dry_run || job.roll.in_stage(TurnStage::Restarting).next().is_none() {
            return Ok(());
        }
        // This fails for the journal of another cluster.
        session.read(Purpose::Return).await?;
        say("An earlier run has not seen its last nodes return, so this one waits for them first.");
        Self::new(session, job, terms).await_return().await
    }

    /// Returns when every node is done.
    pub async fn run(mut self) -> Result<(), End> {
        self.save()?;
        let open = self.job.roll.turns.iter().filter(|it| it.stage != TurnStage::Done);
        self.probe(&open.map(|it| it.host).collect()).await;
        while !self.job.roll.is_done() {
            let cluster = self.session.read(Purpose::Gate).await?;
            let view = view(&cluster)?;
            roll::follow(&mut self.job.roll, &view, &self.terms);
            self.record()?;
            match roll::next(&self.job.roll, &view, &self.terms) {
                Next::Prepare(batch) => self.prepare(&batch).await?,
                Next::Stop(batch) => self.stop(&view, &batch).await?,
                Next::Wait => self.await_return().await?,
                Next::Refused(all) => self.session.hold(self.session.objections(&all)).await?,
                Next::Failed | Next::Done => {}
            }
        }
        Ok(())
    }

    fn save(&mut self) -> Result<(), End> {
        self.session.journal.job = Some(self.job.clone());
        self.session.save()
    }

    /// Stores and shows what has changed. Ends the run if a node has failed.
    fn record(&mut self) -> Result<(), End> {
        if self.job.roll != self.shown {
            self.save()?;
        }
        let roll = &self.job.roll;
        for turn in roll
            .turns
            .iter()
            .filter(|now| self.shown.turn(now.host).is_none_or(|it| it.stage != now.stage))
        {
            events::node(turn, roll.in_stage(TurnStage::Done).count(), roll.turns.len());
        }
        self.shown = roll.clone();
        if roll.in_stage(TurnStage::Failed).next().is_none() {
            return Ok(());
        }
        say(&text::states(roll));
        for turn in roll.in_stage(TurnStage::Failed) {
            let (text, commands) = text::failure(&self.job, turn);
            instruct(&text, &commands);
        }
        Err(End::Exit(STOPPED))
    }

    fn fail(&mut self, host: Uuid, error: String) {
        if let Some(turn) = self.job.roll.turn(host).filter(|it| it.stage != TurnStage::Done) {
            turn.fail(error);
        }
    }

    /// Asks the machines about their servers. Returns why some have no process to stop.
    async fn probe(&mut self, hosts: &Batch) -> Vec<String> {
        let ask = async |host: &Uuid| {
            timeout(READING_MAX, self.session.service(*host).ok()?.state()).await.ok()
        };
        let mut reasons = Vec::new();
        for (host, state) in hosts.iter().zip(join_all(hosts.iter().map(ask)).await) {
            let Some(turn) = self.job.roll.turn(*host) else { continue };
            self.processes.remove(host);
            match state {
                Some(Ok(ServiceState::Runs(process))) => {
                    drop(self.processes.insert(*host, process));
                }
                Some(Ok(ServiceState::Ended(error))) if turn.stage == TurnStage::Restarting => {
                    turn.fail(error);
                }
                Some(Err(why)) => reasons.push(item(format!("{}: {}", turn.node, why.reason()))),
                _ => reasons.push(item(format!(
                    "The machine of {} is silent, or its server stops or starts, or \
                     another roll works there.",
                    turn.node
                ))),
            }
        }
        reasons
    }

    async fn prepare(&mut self, batch: &Batch) -> Result<(), End> {
        self.session.has_advanced();
        for &host in batch {
            let (service, route, tag) =
                (self.session.service(host)?, self.session.route(host)?, self.job.tag());
            let prepared = async {
                self.job.copies.insert(host, service.configure(&self.job.changes, &tag).await?);
                if matches!(self.job.goal, Goal::Release(_)) && !self.job.snapshots.contains(&host)
                {
                    self.session.access().snapshot(&route, &tag).await?;
                    self.job.snapshots.insert(host);
                }
                service.prepare(&self.job.changes).await
            };
            match timeout(self.terms.patience.unsigned_abs(), prepared).await {
                Ok(Ok(())) => self.job.roll.has_prepared(|it| it.host == host),
                Ok(Err(why)) => self.fail(host, why.reason().into()),
                Err(_) => {
                    self.fail(host, "its preparation takes longer than --return-within".into());
                }
            }
            self.record()?;
        }
        Ok(())
    }

    async fn stop(&mut self, view: &View<'_>, batch: &Batch) -> Result<(), End> {
        if !batch.iter().all(|it| self.processes.contains_key(it)) {
            let reasons = self.probe(batch).await;
            return if reasons.is_empty() { Ok(()) } else { self.session.hold(reasons).await };
        }
        if let Some(host) = batch.iter().find(|it| self.sent.get(it) >= Some(&REQUESTS_MAX)) {
            return Err(stopped(format!(
                "{} still serves after {REQUESTS_MAX} requests to restart it. Check ssh \
                 and systemd there",
                view.name(*host)
            )));
        }
        let is_last = self
            .job
            .roll
            .turns
            .iter()
            .all(|it| it.stage == TurnStage::Done || batch.contains(&it.host));
        if let Some(end) = text::end_of_the_way_back(self.job.goal, view, batch).filter(|_| is_last)
        {
            say(&end);
        }
        roll::begin(&mut self.job.roll, view, &self.terms, batch).map_err(|why| {
            stopped(format!(
                "the audit forbids {why}. This is a defect of this program, so report it"
            ))
        })?;
        self.record()?;
        for (host, process) in self.processes.extract_if(.., |host, _| batch.contains(host)) {
            let request =
                self.session.service(host)?.restart(process, self.job.changes.install.clone());
            self.requests.spawn(async move { (host, request.await) });
            *self.sent.entry(host).or_default() += 1;
        }
        self.session.has_advanced();
        self.await_return().await
    }

    /// Returns when no node restarts any more, or when a request must be repeated.
    async fn await_return(&mut self) -> Result<(), End> {
        let (began, mut probed, mut hurries_until) =
            (Instant::now(), Instant::now(), Instant::now());
        let mut rest_ends = None;
        loop {
            match timeout(SHOW_AFTER, self.requests.join_next()).await {
                Ok(Some(Ok((host, Err(Failure::Refused(why)))))) => self.fail(host, why),
                Ok(Some(_)) => hurries_until = Instant::now() + PROBE_EVERY,
                Ok(None) => {
                    let hurries = Instant::now() < hurries_until || rest_ends.is_some();
                    sleep(if hurries { RETURN_EVERY } else { ASK_EVERY }).await;
                }
                Err(_) => {}
            }
            let cluster = self.session.read(Purpose::Return).await?;
            let view = view(&cluster)?;
            for lack in roll::follow(&mut self.job.roll, &view, &self.terms) {
                if began.elapsed() >= PROBE_EVERY
                    && Instant::now() >= hurries_until
                    && self.told.insert(lack.clone())
                {
                    say(&format!("waiting for {lack}"));
                }
            }
            let mut away: Batch =
                self.job.roll.in_stage(TurnStage::Restarting).map(|it| it.host).collect();
            let is_over = away.is_empty() || !roll::unstopped(&self.job.roll, &view).is_empty();
            away.retain(|it| !view.survey.vitals.contains_key(it));
            if probed.elapsed() >= PROBE_EVERY {
                self.probe(&away).await;
                probed = Instant::now();
            }
            self.record()?;
            if is_over && !self.awaits_rest(&view, &mut rest_ends) {
                return Ok(());
            }
        }
    }

    /// Whether another reading may find the cluster at rest. The return of a node often sets a change off,
    /// beside which the gate would wait for a second sample, even if that change ends at once.
    fn awaits_rest(&self, view: &View<'_>, end: &mut Option<Instant>) -> bool {
        let roll = &self.job.roll;
        !view.survey.is_quiet()
            && !roll.is_done()
            && roll.in_stage(TurnStage::Restarting).next().is_none()
            && view.members.iter().all(|it| it.failure.is_none())
            && Instant::now() < *end.get_or_insert_with(|| Instant::now() + GAP)
    }
}
