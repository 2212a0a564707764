//! Polls one ScyllaDB node, and keeps its last answer.

pub(crate) mod focus;
pub(crate) mod idle;
pub(crate) mod pace;

use super::{
    ask::{Access, Session, forget_others},
    read::login_audit::LastCount,
    sample::DISKS_MAX,
    stillness::{Position, Stillness},
};
use crate::{
    client::{
        follow::{Follow, StatusSender},
        route::Route,
    },
    crd::{Dialect, MAX_NODES},
    scylla::{
        facts::{
            answer::{Api, ReadFailure},
            cluster::Samples,
            details::{Details, questions, suggest_recovery},
            fact::Fact,
            heartbeats::HeartbeatLog,
            node::{Facts, Table},
            placement::Placement,
            quorum,
            rehearsal::{self, Rehearsal},
        },
        node::ScyllaNode,
    },
};
use focus::Focus;
use idle::LastAnswer;
use k8s_openapi::jiff::Timestamp;
use pace::Outcome;
use std::{
    collections::BTreeSet,
    fmt::{self, Write as _},
    hash::{DefaultHasher, Hasher as _},
    net::IpAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::{
    sync::{Notify, RwLock},
    time::{sleep, timeout},
};
use uuid::Uuid;

/// The pause between two polls of a member without a pod.
const POLL_REMOTE_EVERY: Duration = Duration::from_secs(5);
/// The time between two samples of a node for the health of its cluster.
const SAMPLE_EVERY: Duration = Duration::from_secs(10);

/// The time between two requests to the process of a node whose CQL port is closed.
const PROBE_EVERY: Duration = Duration::from_secs(5);

/// The least time between two readings of the tablets, of which there may be a million.
const PLACEMENT_EVERY: Duration = Duration::from_secs(3);

/// The time after which a REST API that should answer is sought again.
const SEEK_REST_AFTER: Duration = Duration::from_secs(5);

/// The time between two rehearsals of a recovery on each node.
const REHEARSE_EVERY: Duration = Duration::from_hours(1);
/// The same after a failed rehearsal, so that the status soon shows a granted permission.
const REHEARSE_AGAIN_AFTER: Duration = Duration::from_mins(1);

/// Whether the last poll of a node has failed for another reason than an outage.
#[derive(Clone, Default)]
pub struct Refuses(Arc<AtomicBool>);

impl Refuses {
    pub fn get(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// The things that all pollers of a cluster share.
#[derive(Clone)]
pub struct Shared {
    pub access: Arc<Access>,
    pub focus: Focus,
    /// Notified of every change of a node.
    pub changed: Arc<Notify>,
    /// Each poll holds this for reading. A count of clients takes it, so that it counts no poll.
    pub quiet: Arc<RwLock<()>>,
}

/// Polls the node of a pod.
pub fn pod(shared: &Shared, route: Route) -> (Refuses, Follow<ScyllaNode>) {
    Poll::new(shared, vec![route], None).start(Dialect::ScyllaDb.poll_every())
}

/// Polls the node of a machine, whose REST API may be out of reach. `stillness` is that of an earlier reading.
pub fn machine(
    shared: &Shared,
    route: Route,
    every: Duration,
    stillness: Option<Stillness>,
) -> (Refuses, Follow<ScyllaNode>) {
    let mut poll = Poll::new(shared, vec![route], None);
    poll.stillness = stillness;
    poll.needs_rest = false;
    poll.start(every)
}

/// Polls a member at the first of these addresses at which this very host answers. A member of a
/// large cluster is asked only about itself, because the work would grow with the square of the
/// members.
pub fn remote(
    shared: &Shared,
    (host, at): (Uuid, &[IpAddr]),
    owned: &BTreeSet<IpAddr>,
    is_large: bool,
) -> (Refuses, Follow<ScyllaNode>) {
    let port = shared.access.cql_port;
    let routes = at.iter().map(|address| Route::to_member(*address, port, owned)).collect();
    let mut poll = Poll::new(shared, routes, Some(host));
    poll.is_brief = is_large;
    poll.start(POLL_REMOTE_EVERY)
}

struct Poll {
    shared: Shared,
    /// The usual pause between two polls.
    every: Duration,
    /// Whether a poll fails if the REST API does not answer.
    needs_rest: bool,
    /// The replicas of the data, and when they were read.
    placement: Option<(Arc<Placement>, Instant)>,
    stillness: Option<Stillness>,
    routes: Vec<Route>,
    /// The host that must answer, if the node runs in no pod.
    remote: Option<Uuid>,
    /// Whether the node is asked only about itself.
    is_brief: bool,
    /// The connections of the last poll, and their route. The next poll reuses them, because logging
    /// in puts more load on the server than all the queries of one poll.
    session: Option<(Session, Route)>,
    /// When these connections were opened.
    opened: Instant,
    /// Whether the REST API has ever answered.
    had_rest: bool,
    refuses: Refuses,
    /// The moment from which the times in `heartbeats` are measured.
    since: Instant,
    heartbeats: HeartbeatLog,
    /// The digest of the last answer without its heartbeats, and the number of this answer.
    last: Option<(u64, u64)>,
    /// The last rehearsal of a recovery, and when it took place.
    rehearsed: Option<(Rehearsal, Instant)>,
    samples: Samples,
    /// When the last of these was taken.
    sampled: Option<Instant>,
    /// Whether the node had to read the replicas at that time.
    was_focus: bool,
    /// How many members it saw down in the last poll.
    peers_down: usize,
    audit_writes: LastCount,
    /// When its process was last asked in place of CQL.
    probed: Option<Instant>,
    /// Only the node of an idle cluster has one.
    idle: Option<LastAnswer>,
}

impl Poll {
    async fn repeat(mut self, sender: StatusSender<ScyllaNode>) {
        loop {
            let outcome = match self.ask().await {
                Ok(node) => {
                    sender.received(node);
                    Outcome::Answer
                }
                Err(why) => {
                    sender.failed(why.to_string());
                    if self.refuses.get() { Outcome::Refusal } else { Outcome::Outage }
                }
            };

            // No recovery acts on a member without a pod.
            let hurry = self.shared.focus.hurry().filter(|_| self.remote.is_none());
            sleep(pace::pause(outcome, self.every, hurry)).await;
        }
    }

    async fn ask(&mut self) -> Result<ScyllaNode, ReadFailure> {
        // The quick polls of a machine only shorten the restarts, and would slow its streams down.
        if self.shared.focus.is_slow() {
            sleep(Dialect::ScyllaDb.poll_every().saturating_sub(self.every)).await;
        }

        let _turn = self.shared.quiet.clone().read_owned().await;
        if let Some(node) = self.confirm_idle().await {
            return Ok(node);
        }

        let answer = self.poll().await;
        self.probe(matches!(answer, Err(ReadFailure::Other(_)))).await;

        let is_idle = self.shared.focus.is_idle();
        self.idle = answer.as_ref().ok().filter(|_| is_idle).and_then(LastAnswer::of);

        let refuses = !matches!(answer, Ok(_) | Err(ReadFailure::Other(_)));
        self.refuses.0.store(refuses, Ordering::Relaxed);
        answer
    }
}

impl Drop for Poll {
    fn drop(&mut self) {
        if let Some(route) = self.routes.first() {
            self.shared.focus.note_probe(route, None);
        }
    }
}

impl Poll {
    fn start(mut self, every: Duration) -> (Refuses, Follow<ScyllaNode>) {
        self.every = every;
        let (refuses, changed) = (self.refuses.clone(), self.shared.changed.clone());
        (refuses, Follow::spawn(changed, |sender| self.repeat(sender)))
    }

    fn new(shared: &Shared, routes: Vec<Route>, remote: Option<Uuid>) -> Self {
        Self {
            shared: shared.clone(),
            every: Duration::ZERO,
            needs_rest: remote.is_none(),
            placement: None,
            stillness: None,
            routes,
            remote,
            is_brief: false,
            session: None,
            opened: Instant::now(),
            had_rest: false,
            refuses: Refuses::default(),
            since: Instant::now(),
            heartbeats: HeartbeatLog::default(),
            last: None,
            rehearsed: None,
            samples: Samples::default(),
            sampled: None,
            was_focus: false,
            peers_down: 0,
            audit_writes: LastCount::default(),
            probed: None,
            idle: None,
        }
    }

    /// Asks the process of a silent node, if that is due.
    async fn probe(&mut self, is_silent: bool) {
        let Some(route) = self.routes.first() else { return };

        if !is_silent {
            self.shared.focus.note_probe(route, None);
        } else if self.probed.is_none_or(|at| at.elapsed() >= PROBE_EVERY) {
            let probe = Box::pin(self.shared.access.probe(route)).await;
            self.shared.focus.note_probe(route, probe);
            self.probed = Some(Instant::now());
        }
    }

    async fn confirm_idle(&mut self) -> Option<ScyllaNode> {
        let last = self.idle.as_mut().filter(|_| self.shared.focus.is_idle())?;
        let (session, _) = self.session.as_mut()?;

        self.heartbeats = HeartbeatLog::default();
        last.confirm(session).await
    }

    async fn poll(&mut self) -> Result<ScyllaNode, ReadFailure> {
        self.seek_rest().await;
        // The server may have closed the idle connection, so a failure is repeated with a new one.
        if let Some((session, route)) = self.session.take()
            && let Ok(node) = self.read(session, route).await
        {
            return Ok(node);
        }
        // The node may have restarted.
        self.samples = Samples::default();
        self.stillness = self.stillness.filter(Stillness::knows_process);
        self.opened = Instant::now();
        let mut failure = None;
        for route in self.routes.clone() {
            let read = match self.shared.access.open(&route).await {
                Ok(session) => self.read(session, route).await,
                Err(why) => Err(why),
            };
            match read {
                Ok(node) => return Ok(node),
                Err(why) => drop(failure.get_or_insert(why)),
            }
        }
        Err(failure.unwrap_or_else(|| ReadFailure::Other("it has no address".into())))
    }

    /// Connects to the REST API again if only that connection is missing, as after a failure of ssh.
    async fn seek_rest(&mut self) {
        let Some((session, route)) = &mut self.session else { return };
        let is_expected = self.had_rest || route.ssh().is_some();
        if is_expected && session.rest().is_err() && self.opened.elapsed() >= SEEK_REST_AFTER {
            // A login goes on meanwhile. To wait for it would let the node's answer grow old.
            let access = &self.shared.access;
            if let Ok(opened) = timeout(access.limit / 4, access.open_rest(route)).await {
                session.use_rest(opened);
            }
            self.opened = Instant::now();
        }
    }

    async fn read(
        &mut self,
        mut session: Session,
        route: Route,
    ) -> Result<ScyllaNode, ReadFailure> {
        let asked_at = Instant::now();
        session.forget_gossip();
        session.directory = self.shared.focus.directory();
        let facts =
            if self.is_brief { session.own_facts().await } else { session.partial_facts().await };
        let mut facts = facts?;
        if self.remote.is_some() && facts.members.len() > MAX_NODES {
            self.is_brief = true;
            forget_others(&mut facts);
        }
        if self.remote.is_some_and(|host| host != facts.host_id) {
            return Err(ReadFailure::Other(format!(
                "another node answers, host {}",
                facts.host_id
            )));
        }
        let api = session.api(&facts).await;
        self.had_rest |= api.mode.is_some();
        let (mut reading, mut under_way) = (None, Vec::new());
        if self.remote.is_none() {
            if let Some(why) = api.complaint {
                return Err(ReadFailure::Refused(why));
            }
            if self.needs_rest || api.mode.is_some() {
                if session.gossip.is_empty() {
                    session.read_gossip().await?;
                }
                if self.shared.focus.listens(facts.host_id) {
                    let (at, heartbeats) = session.last_heartbeats().await?;
                    reading =
                        Some((at.into_std().saturating_duration_since(self.since), heartbeats));
                } else {
                    self.heartbeats = HeartbeatLog::default();
                }
            }
            self.rehearse(&route).await;
        }
        if api.mode.is_some() {
            under_way = session.work(&facts).await?;
        }
        let mut details = None;
        if self.shared.focus.reader().is_some() || (!self.is_brief && suggest_recovery(&facts)) {
            let answers = session.answers(&questions()).await.map_err(|why| why.to_string());
            match answers.and_then(|answers| Details::read(&answers)) {
                Ok(read) => details = Some(self.complete(read, &mut session, &facts).await),
                Err(why) => drop(facts.unread.insert(Table::Keyspaces, why)),
            }
        }
        let rehearsal = self.rehearsed.as_ref().map(|(rehearsal, _)| rehearsal.clone());
        self.sample(&mut session, &route, &facts, &api).await;
        if let Some(details) = &mut details {
            details.is_at_rest = Some(self.is_at_rest(&facts, details, asked_at));
        }
        let samples = Samples { signs: self.shared.focus.signs(), ..self.samples.clone() };
        let node = ScyllaNode {
            sequence: 0,
            facts,
            api,
            heartbeats: None,
            under_way,
            rehearsal,
            details,
            samples,
        };
        // A REST API that does not answer now may do so on a new connection.
        let is_whole = node.api.complaint.is_none() && session.is_usable();
        self.session = is_whole.then_some((session, route));
        let digest = digest(&node);
        let sequence = match self.last {
            Some((last, sequence)) if last == digest => sequence,
            // The number of a status is the present time, so that numbers also grow across restarts
            // of the operator.
            _ => u64::try_from(Timestamp::now().as_microsecond()).unwrap_or_default(),
        };
        self.last = Some((digest, sequence));
        let heartbeats = reading.and_then(|(now, after)| self.heartbeats.add(now, after));
        Ok(ScyllaNode { sequence, heartbeats, ..node })
    }

    /// The rest lasts from the end of the first poll with this position to the start of the present one.
    fn is_at_rest(&mut self, facts: &Facts, details: &Details, asked_at: Instant) -> bool {
        let position = Position {
            started: self.samples.vitals.as_ref().and_then(|vitals| vitals.started),
            commit_index: facts.commit_index,
            history: details.history,
        };

        let stillness = Stillness::after(self.stillness, position, Instant::now());
        self.stillness.insert(stillness).is_at_rest(asked_at)
    }

    /// Adds the replicas of the data, if it is this node's turn.
    async fn complete(
        &mut self,
        details: Details,
        session: &mut Session,
        facts: &Facts,
    ) -> Details {
        let history = details.history;
        let is_due = |(known, at): &(Arc<Placement>, Instant)| {
            // A ring on gossip changes without group 0.
            (known.history != history || facts.is_on_gossip()) && at.elapsed() >= PLACEMENT_EVERY
        };
        let defers_placement = self.shared.focus.reader() != Some(facts.host_id);
        if defers_placement {
            self.placement = None;
        } else if self.placement.as_ref().is_none_or(is_due) {
            let read = session.placement().await;
            let read = read.inspect_err(|why| {
                tracing::warn!(why = why.to_string(), "the replicas of the data are not known");
            });
            self.placement = read.ok().map(|it| (Arc::new(it), Instant::now()));
        }
        let placement = self.placement.as_ref().map(|(placement, _)| placement.clone());
        Details { placement, defers_placement, ..details }
    }

    /// Takes a sample for the health of the cluster, if that is due.
    async fn sample(&mut self, session: &mut Session, route: &Route, facts: &Facts, api: &Api) {
        let age = self.sampled.map(|at| at.elapsed());
        let is_focus = self.shared.focus.reader() == Some(facts.host_id);

        // The plan of a recovery needs the operations as soon as it has the replicas.
        let is_new_focus = is_focus && !self.was_focus;
        let down = facts.members.iter().filter(|member| !member.up).count();
        let has_lost_peer = down > std::mem::replace(&mut self.peers_down, down);

        if age.is_some_and(|age| age < SAMPLE_EVERY)
            && let Some(vitals) = &mut self.samples.vitals
            && !is_new_focus
        {
            // A replacement may begin before the next sample.
            if has_lost_peer {
                Box::pin(self.shared.access.count_audit_writes(route, vitals)).await;
                self.audit_writes.complete(vitals);
            }
            return;
        }
        self.was_focus = is_focus;

        // A sample from before an outage of the node says nothing about its progress now.
        let has_answered = self.idle.is_some() || age < Some(3 * SAMPLE_EVERY);
        let earlier = self.samples.vitals.take().filter(|_| has_answered);
        // Without a majority a barrier only waits, and fills the node's log.
        let is_up = |host| facts.members.iter().any(|it| it.host_id == Some(host) && it.up);
        let mut vitals =
            session.vitals(facts, api, quorum::count(facts, is_up).is_majority()).await;
        Box::pin(self.shared.access.add_audit_writes(route, &mut vitals)).await;
        self.audit_writes.complete(&mut vitals);
        if let Some(earlier) = &earlier {
            vitals.note_downtimes(earlier, Timestamp::now());
        }
        let is_same = earlier.as_ref().is_some_and(|it| {
            (it.history, it.schema_version) == (vitals.history, vitals.schema_version)
                && it.down == vitals.down
        });
        let activity = match self.samples.activity.take() {
            _ if api.leader != Some(facts.host_id) && !is_focus => None,
            // Requests and tablets change only through group 0, and keyspaces with the schema.
            Some(known) if is_same && !is_new_focus => Some(known),
            _ => session.activity(&mut vitals).await,
        };
        let mut disks = Fact::Absent;
        if is_focus && !facts.excluded.is_empty() && vitals.transition.is_none() {
            // A reading that hangs must not block the connection of the polls.
            let read = async { self.shared.access.open(route).await.ok()?.disks().await.ok() };
            disks = timeout(self.shared.access.limit.min(DISKS_MAX), Box::pin(read))
                .await
                .ok()
                .flatten()
                .filter(|it| !it.is_empty())
                .map_or_else(
                    || Fact::Unread { why: "system.load_per_node gave no figures".into() },
                    Fact::Known,
                );
        }
        self.samples = Samples { vitals: Some(vitals), earlier, activity, disks, signs: None };
        self.sampled = Some(Instant::now());
    }

    /// Checks with a new login whether a recovery would be possible, if that is due. Changes nothing.
    async fn rehearse(&mut self, route: &Route) {
        let is_due = |(last, at): &(Rehearsal, Instant)| {
            let has_failed = last.has_tablets.is_err();
            at.elapsed() >= if has_failed { REHEARSE_AGAIN_AFTER } else { REHEARSE_EVERY }
        };
        if self.rehearsed.as_ref().is_none_or(is_due) {
            let answers = async {
                self.shared.access.open(route).await?.answers(&rehearsal::QUESTIONS).await
            };
            let answers = answers.await;
            let is_denied = matches!(answers, Err(ReadFailure::NoWriteRights { .. }));
            let answers = answers.map_err(|why| why.to_string());
            let role = self.shared.access.login.as_ref().map(|login| login.user.clone());
            self.rehearsed =
                Some((Rehearsal { is_denied, ..Rehearsal::new(role, answers) }, Instant::now()));
        }
    }
}

/// Returns a number that changes with the answer, so that no second copy of it has to be kept.
fn digest(node: &ScyllaNode) -> u64 {
    struct Digest(DefaultHasher);
    impl fmt::Write for Digest {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0.write(text.as_bytes());
            Ok(())
        }
    }
    let mut digest = Digest(DefaultHasher::new());
    let _ = write!(digest, "{node:?}");
    digest.0.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{facts::recorded::recorded, readiness::judge};

    #[test]
    fn the_verdict_needs_the_lists_of_only_some_nodes() {
        for state in ["a-legacy-healthy", "e-done"] {
            let mut nodes = recorded(state);
            let whole = judge(&nodes);
            for node in &mut nodes[2..] {
                forget_others(node.answer.as_mut().unwrap());
            }
            assert_eq!(judge(&nodes), whole, "{state}");
        }
    }
}
