//! Reads facts from one ScyllaDB node through CQL. Also uses the node's REST API if it is
//! reachable. Changes nothing on the node.

use super::{
    directory::Directory,
    gossip::{self, Endpoint},
};
use crate::{
    client::{
        cql::{Cell, Connection, CqlFailure, Login, Results},
        error::Error,
        rest,
        route::{Route, SshMachine, Stream},
        tls::Tls,
    },
    scylla::{
        cluster::start::is_optional_feature,
        facts::{
            answer::{Api, Node, ReadFailure},
            former_addresses,
            heartbeats::Heartbeats,
            node::{Answers, Facts, Migration, Query, Table, Unread},
            questions::{CLUSTER_STATUS, harmless, sample_of_group0, version, without_lists},
            rows::kept,
            safe_reading::may_read_cluster_status,
        },
        release::{Behavior, Release, catalog},
    },
    text::shortened,
};
use cassandra_protocol::frame::message_error::ErrorType;
use serde_json::Value;
use std::{collections::BTreeSet, net::IpAddr, time::Duration};
use tokio::{
    io::AsyncReadExt as _,
    time::{Instant, timeout},
};
use uuid::Uuid;

/// The rows of each table that are enough to decide what else to read.
const FIRST_ROWS: usize = 64;

/// Patch releases add only a few features, so this limit only bounds the answer of a faulty server.
const UNCOMMON_FEATURES_MAX: usize = 64;

/// The time in which the API server reports that a forwarded port is closed.
const FORWARD_ENDS_WITHIN: Duration = Duration::from_secs(1);

pub(super) const HOST_ID: &str = "/storage_service/hostid/local";

/// The settings for connections to the nodes of a cluster.
#[derive(Clone)]
pub struct Access {
    /// The role and its password, if the nodes ask for a login.
    pub login: Option<Login>,
    /// The TLS settings, if the CQL port is encrypted.
    pub tls: Option<Tls>,
    /// The port of CQL.
    pub cql_port: u16,
    /// The port of REST.
    pub api_port: u16,
    /// The timeout for each connection and for each answer.
    pub limit: Duration,
}

/// The connections to one node.
pub struct Session {
    pub(super) cql: Connection,
    /// The connection to the REST API, or the reason why there is none. Many nodes offer this API
    /// only on their loopback address.
    rest: Result<rest::Connection, Error>,
    /// Whether that connection goes to 127.0.0.1 instead of the node's address.
    is_rest_local: bool,
    /// Whether the REST API is known to be that of the node behind `cql`.
    is_rest_matched: bool,
    user: String,
    /// The commit index of a node that was asked only about itself.
    pub(super) commit_index: Option<i64>,
    /// The number of enabled features when the node's facts were last read.
    pub(super) features: Option<usize>,
    /// Those of them that an option can switch off.
    pub(super) optional_features: BTreeSet<String>,
    /// Those of them that some release of the node's series, or of a later one, lacks.
    pub(super) uncommon_features: BTreeSet<String>,
    /// The addresses without a member that kept it from enabling the feature for Raft.
    pub(super) former_addresses: BTreeSet<IpAddr>,
    /// The hosts that gossip knew when it was last read.
    pub(super) gossip: Vec<Endpoint>,
    /// When this very node was asked for that list. Only then are its heartbeats evidence.
    pub(super) heard_at: Option<Instant>,
    pub(super) directory: Directory,
    /// Whether `system.cluster_status` stands in for a missing REST API, where that is safe. It may
    /// still log an error on the node, so only commands that run once set this.
    pub(super) wants_view: bool,
}

impl Access {
    /// Connects to the node on this route and reads its facts.
    pub async fn ask(&self, route: &Route) -> Node {
        let asked = async {
            let mut session = self.open(route).await?;
            let facts = session.partial_facts().await?;
            let api = session.api(&facts).await;
            Ok((facts, api))
        };
        let (answer, api) = match asked.await {
            Ok((facts, api)) => (Ok(facts), api),
            Err(why) => (Err(why), Api::default()),
        };
        Node {
            name: route.to_string(),
            host_id: answer.as_ref().ok().map(|facts: &Facts| facts.host_id),
            answer,
            api,
        }
    }

    /// Connects and logs in.
    pub async fn open(&self, route: &Route) -> Result<Session, ReadFailure> {
        let (mut cql, (mut rest, mut is_rest_local)) =
            tokio::try_join!(self.open_cql(route), async { Ok(self.open_rest(route).await) })?;
        cql.peer = route.to_string();
        // A server opens its REST API before CQL.
        if rest.is_err() && route.ssh().is_some_and(|it| it.expect_open(self.api_port)) {
            (rest, is_rest_local) = Box::pin(self.open_rest(route)).await;
        }
        let user = self.login.as_ref().map_or("anonymous", |login| &login.user).to_owned();
        Ok(Session {
            cql,
            rest,
            is_rest_local,
            is_rest_matched: false,
            user,
            commit_index: None,
            features: None,
            optional_features: BTreeSet::new(),
            uncommon_features: BTreeSet::new(),
            former_addresses: BTreeSet::new(),
            gossip: Vec::new(),
            heard_at: None,
            directory: Directory::default(),
            wants_view: false,
        })
    }

    async fn open_cql(&self, route: &Route) -> Result<Connection, ReadFailure> {
        let port = route.cql_port().unwrap_or(self.cql_port);
        let is_forwarded = matches!(route, Route::Pod { .. });
        let credentials =
            self.login.as_ref().filter(|login| is_forwarded || !login.is_only_for_pods);
        let is_stranger_possible = matches!(route, Route::Former { .. }) && self.tls.is_none();
        let log_in = async |mut stream: Stream| {
            if let Some(tls) = &self.tls {
                stream = tls.handshake(stream, &route.names(self.limit).await, self.limit).await?;
            }
            let harmless = Box::pin(self.await_harmless_login(route));
            Connection::open_after(stream, credentials, self.limit, harmless).await
        };
        let attempt = async || {
            let link = self.connect_cql(route, port).await;
            let link = link.map_err(|why| CqlFailure::Unreachable(why.to_string()))?;
            let refusal = match link.tunnel_failure {
                Some(why) => format!(
                    "the server asks for a password, which goes only through ssh or TLS, but {why}"
                ),
                None if is_stranger_possible => format!(
                    "a server at {route} asks for a password, and has got none, because that address \
                     may no longer belong to the cluster. Find out what runs there"
                ),
                None => return log_in(link.stream).await,
            };

            match Connection::open(link.stream, None, self.limit).await {
                Err(CqlFailure::Login(_)) => Err(CqlFailure::Login(refusal)),
                other => other,
            }
        };
        // A port-forward accepts a connection even if nothing listens in the pod.
        let opened = match attempt().await {
            // A node that stops closes its connections, too. Only one that runs does so twice.
            Err(CqlFailure::Broken(_)) if !is_forwarded => attempt().await,
            closed @ Err(CqlFailure::Broken(_)) => match Box::pin(self.relay(route, port)).await {
                Some(stream) => log_in(stream.map_err(unanswered)?).await,
                None => closed,
            },
            first => first,
        };

        let why = match opened {
            Err(CqlFailure::Broken(why)) => why,
            other => return other.map_err(unanswered),
        };
        let cause = Tls::cause_of_close(self.tls.as_ref());
        let hang_up = format!("port {port} is open, but {why}; {cause}");

        Err(if !is_forwarded {
            ReadFailure::Refused(hang_up)
        } else if Box::pin(self.forward_lasts(route, port)).await {
            ReadFailure::Other(hang_up)
        } else {
            ReadFailure::Other(format!("port {port} is closed in the pod"))
        })
    }

    /// A server waits for the first bytes of a client, whereas the forward to a closed port ends at once.
    async fn forward_lasts(&self, route: &Route, port: u16) -> bool {
        let Ok(mut stream) = route.open(port, self.limit).await else { return false };
        timeout(FORWARD_ENDS_WITHIN, stream.read_u8()).await.is_err()
    }

    /// Whether the CQL port accepts a connection. That costs the server no login.
    pub(crate) async fn is_listening(&self, route: &Route) -> bool {
        route.open(route.cql_port().unwrap_or(self.cql_port), self.limit).await.is_ok()
    }

    /// Reads a text from the REST API on this machine.
    pub(super) async fn read_on(&self, machine: &SshMachine, path: &str) -> Option<String> {
        let (stream, _) = machine.open(self.api_port).await.ok()?;
        let mut rest =
            rest::Connection::start(stream, self.limit).await.ok()?.named(machine.host());
        rest.read(path).await.ok()?.as_str().map(str::to_owned)
    }

    /// Returns the host id of the node that runs on this machine.
    pub(crate) async fn host_on(&self, machine: &SshMachine) -> Option<Uuid> {
        self.read_on(machine, HOST_ID).await?.parse().ok()
    }

    /// Reads the facts of a node, with its view of the others wherever that is safe to read.
    pub(crate) async fn facts_with_view(&self, route: &Route) -> Result<Facts, ReadFailure> {
        Session { wants_view: true, ..self.open(route).await? }.partial_facts().await
    }

    /// Connects to the REST API. Also returns whether it was found at 127.0.0.1 of the node's machine.
    pub(super) async fn open_rest(&self, route: &Route) -> (Result<rest::Connection, Error>, bool) {
        match route.open_api(self.api_port, self.limit).await {
            Ok((stream, is_local)) => (
                rest::Connection::start(stream, self.limit).await.map(|it| it.named(route)),
                is_local,
            ),
            Err(why) => (Err(why), false),
        }
    }
}

/// Tells a node that does not answer from one that answers with a refusal.
fn unanswered(failure: CqlFailure) -> ReadFailure {
    match failure {
        CqlFailure::Unreachable(_) | CqlFailure::Broken(_) => {
            ReadFailure::Other(failure.to_string())
        }
        other => ReadFailure::Refused(other.to_string()),
    }
}

impl Session {
    /// Reads the system tables of the node. Fails unless the node returns all of them.
    pub async fn facts(&mut self) -> Result<Facts, ReadFailure> {
        let facts = self.partial_facts().await?;
        facts.unread.values().next().cloned().map(ReadFailure::Refused).map_or(Ok(facts), Err)
    }

    /// Reads the system tables of the node, as far as it returns them.
    pub(crate) async fn partial_facts(&mut self) -> Result<Facts, ReadFailure> {
        let mut questions = harmless();
        let mut results = self.send(&questions).await;
        let (mut first, unread) = self.sort(&questions, &results, FIRST_ROWS)?;
        let own = first.get(&Table::Local).and_then(|rows| rows.first()?.get("host_id")?.as_str());
        self.match_rest(own.and_then(|id| id.parse().ok())).await;
        let avoids_table = version(&first).and_then(|it| Behavior::ClusterStatusCanAbort.of(it));
        let has_gossip = avoids_table != Some(false) && self.read_gossip().await.is_ok();
        first.extend(has_gossip.then(|| (Table::Gossip, Vec::new())));
        let is_on_gossip = may_read_cluster_status(&first, &unread);
        let stands_in = self.wants_view
            && !has_gossip
            && !is_on_gossip
            && Facts::read_partly(&first, unread).is_ok_and(|it| it.survives_internal_errors);
        if is_on_gossip || stands_in {
            results.extend(self.send(&[CLUSTER_STATUS]).await);
            questions.push(CLUSTER_STATUS);
        }
        let (mut answers, mut unread) = self.sort(&questions, &results, usize::MAX)?;
        let mut has_unnamed_joiner = false;
        if has_gossip {
            answers.insert(Table::Gossip, self.gossip.iter().map(Endpoint::row).collect());
        } else if stands_in {
            let rows = answers.remove(&Table::ClusterStatus);
            answers.extend(rows.map(|rows| (Table::Gossip, rows)));
            unread.remove(&Table::ClusterStatus);
            has_unnamed_joiner = results.has_read_failure(questions.len() - 1);
        }
        let facts = Facts::read_partly(&answers, unread).map_err(ReadFailure::Refused)?;
        self.note_features(&answers);
        let is_ambiguous = facts.schema == Migration::Recovery
            && facts.group.is_none()
            && facts.has_raft_only_for_schema()
            && facts.members.iter().any(|it| !it.up);
        let awaits_restart =
            is_ambiguous && self.is_state_newer_than_process().await.map_err(unanswered)?;
        Ok(Facts { has_unnamed_joiner, awaits_restart, ..facts })
    }

    fn note_features(&mut self, answers: &Answers) {
        let names = enabled_features(answers).map(|list| list.split(','));
        self.features = names.clone().map(Iterator::count);

        // The catalog cannot name the features of a release without public source.
        let release = version(answers).and_then(|version| version.parse::<Release>().ok());
        self.uncommon_features.clear();
        if let Some(release) =
            release.filter(|release| release.lineage() == release.series() && release.can_recover())
        {
            let uncommon = names
                .clone()
                .into_iter()
                .flatten()
                .filter(|name| !name.is_empty() && !catalog::is_common_feature(release, name));
            self.uncommon_features.extend(uncommon.take(UNCOMMON_FEATURES_MAX).map(kept));
        }

        let optional = names.into_iter().flatten().filter(|name| is_optional_feature(name));
        self.optional_features = optional.map(str::to_owned).collect();

        let former = enabled_features(answers).map(|it| former_addresses::in_the_way(answers, it));
        self.former_addresses = former.unwrap_or_default();
    }

    async fn is_state_newer_than_process(&mut self) -> Result<bool, CqlFailure> {
        let (mut written, mut started) = (None, None);
        let statement =
            "SELECT WRITETIME(value) FROM system.scylla_local WHERE key = 'group0_upgrade_state'";
        self.cql
            .each_row(statement, &mut |[micros]: [Cell<'_>; 1]| written = micros.bigint())
            .await?;
        self.cql
            .scan("system.local", ["gossip_generation"], 0, |[seconds]| started = seconds.int())
            .await?;
        Ok(written > started.map(|it| i64::from(it) * 1_000_000))
    }

    /// Reads only what the node says of itself, so that the cost does not grow with the cluster.
    pub(crate) async fn own_facts(&mut self) -> Result<Facts, ReadFailure> {
        let questions = without_lists();
        let results = self.send(&questions).await;
        let (mut answers, unread) = self.sort(&questions, &results, FIRST_ROWS)?;

        // The one row of `system.raft_state` may belong to the Raft group of a tablet.
        if let Some(statement) = sample_of_group0(&answers) {
            let rows = self.cql.select(&statement).await.map_err(unanswered)?;
            answers.insert(Table::RaftState, rows);
        }

        let mut facts = Facts::read_partly(&answers, unread).map_err(ReadFailure::Refused)?;
        self.commit_index = facts.commit_index;
        self.note_features(&answers);
        forget_others(&mut facts);
        self.match_rest(Some(facts.host_id)).await;
        Ok(facts)
    }

    /// Runs these statements and returns their rows by table. If an optional statement reads a
    /// table that the node's release does not have, the result omits that table.
    pub async fn answers(&mut self, questions: &[Query]) -> Result<Answers, ReadFailure> {
        let results = self.send(questions).await;
        let (answers, unread) = self.sort(questions, &results, usize::MAX)?;
        unread.into_values().next().map(ReadFailure::Refused).map_or(Ok(answers), Err)
    }

    async fn send(&mut self, questions: &[Query]) -> Results {
        let statements: Vec<_> = questions.iter().map(|question| question.statement).collect();
        self.cql.select_all(&statements).await
    }

    /// Decodes at most `most` rows of each table, and tells the tables that were returned from those
    /// that were not. Fails if the node cannot be identified, or if the role lacks a permission.
    fn sort(
        &self,
        questions: &[Query],
        results: &Results,
        most: usize,
    ) -> Result<(Answers, Unread), ReadFailure> {
        // These tables can be large, and only their first row matters.
        let is_sample = |table| matches!(table, Table::Tablets | Table::History);
        let rows = results.rows(|number| if is_sample(questions[number].table) { 1 } else { most });
        let (mut answers, mut unread) = (Answers::new(), Unread::new());
        for (&Query { table, optional, .. }, rows) in questions.iter().zip(rows) {
            let failure = match rows {
                Ok(rows) => {
                    answers.insert(table, rows);
                    continue;
                }
                Err(failure) => failure,
            };
            match (table, failure) {
                (_, CqlFailure::Refused { code: ErrorType::Invalid, .. }) if optional => {}
                (
                    Table::Permission,
                    CqlFailure::Refused { code: ErrorType::Unauthorized, message },
                ) => {
                    return Err(ReadFailure::NoWriteRights { user: self.user.clone(), message });
                }
                (_, CqlFailure::Refused { code: ErrorType::Unauthorized, .. }) => {
                    return Err(ReadFailure::NoRights(self.user.clone()));
                }
                (Table::Versions, CqlFailure::Refused { code: ErrorType::Invalid, message }) => {
                    let why = format!("it speaks CQL but is not ScyllaDB ({message})");
                    return Err(ReadFailure::Refused(why));
                }
                (Table::Versions | Table::Local, failure) => return Err(unanswered(failure)),
                (_, failure) => {
                    let limit = if matches!(failure, CqlFailure::Unreachable(_)) {
                        " (--timeout, or spec.deadlines.rpc)"
                    } else {
                        ""
                    };
                    unread.insert(table, format!("{table} cannot be read: {failure}{limit}"));
                }
            }
        }
        Ok((answers, unread))
    }

    /// Stops using the REST API if it is another node's. That happens if several nodes share an
    /// address, each with a CQL port of its own.
    async fn match_rest(&mut self, own: Option<Uuid>) {
        let Some(rest) = self.rest.as_mut().ok().filter(|_| !self.is_rest_matched) else { return };
        let answer = rest.read(HOST_ID).await;
        self.is_rest_matched = true;
        let other = answer.ok().and_then(|id| id.as_str()?.parse::<Uuid>().ok());
        if other != own && (other.is_some() || self.is_rest_local) {
            self.rest = Err(Error::OtherServer);
        }
    }

    /// Takes a new result of [`Access::open_rest`].
    pub(super) fn use_rest(&mut self, (rest, is_local): (Result<rest::Connection, Error>, bool)) {
        (self.rest, self.is_rest_local, self.is_rest_matched) = (rest, is_local, false);
    }

    /// Stops using the REST API, whose connection is in an unknown state.
    pub(super) fn give_up_rest(&mut self, why: Error) {
        self.rest = Err(why);
    }

    pub(super) fn rest(&mut self) -> Result<&mut rest::Connection, Error> {
        self.rest.as_mut().map_err(|why| Error::NoRest(Box::new(why.clone())))
    }

    pub(crate) fn forget_gossip(&mut self) {
        (self.gossip, self.heard_at) = (Vec::new(), None);
    }

    pub(super) async fn read_gossip(&mut self) -> Result<(), Error> {
        self.forget_gossip();
        (self.gossip, self.heard_at) = Box::pin(self.directory.clone().read(self.rest()?)).await?;
        Ok(())
    }

    /// Returns the last heartbeat that this node has received from each host, and when it was asked.
    pub(crate) async fn last_heartbeats(&mut self) -> Result<(Instant, Heartbeats), Error> {
        let known = self.heard_at.take();
        let at = known.unwrap_or_else(Instant::now);
        if known.is_none() {
            self.gossip = gossip::endpoints(self.rest()?).await?;
        }
        Ok((at, gossip::heartbeats(&self.gossip)))
    }

    /// Whether the CQL connection can carry further statements.
    pub(crate) const fn is_usable(&self) -> bool {
        self.cql.is_usable()
    }

    /// Reads facts from the REST API of the node. Asks for the leader of group 0 only if the node
    /// has started and runs group 0. Otherwise, this request would raise an internal error.
    pub async fn api(&mut self, facts: &Facts) -> Api {
        let Ok(rest) = &mut self.rest else { return Api::default() };
        let mode = match rest.read("/storage_service/operation_mode").await {
            Ok(Value::String(mode)) => kept(&mode),
            Ok(other) => return odd(&format!("operation_mode is {other}")),
            Err(why) => return odd(&why.to_string()),
        };
        let is_up = mode == "NORMAL" && facts.schema != Migration::Recovery;
        let runs_group = is_up && !facts.voters.is_empty();
        let leader = if runs_group { rest.read("/raft/leader_host").await.ok() } else { None };
        let leader =
            leader.and_then(|leader| leader.as_str().and_then(|id| id.parse::<Uuid>().ok()));
        Api { mode: Some(mode), leader, complaint: None, is_local: self.is_rest_local }
    }
}

fn odd(why: &str) -> Api {
    let complaint = format!("its REST API gives no usable answer: {}", shortened(why, 200));
    Api { complaint: Some(complaint), ..Api::default() }
}

fn enabled_features(answers: &Answers) -> Option<&str> {
    let rows = answers.get(&Table::ScyllaLocal)?;
    let row =
        rows.iter().find(|row| row.get("key").is_some_and(|key| key == "enabled_features"))?;

    row.get("value")?.as_str()
}

/// Keeps only what a node says of itself. In a large cluster, the lists of all members from all
/// members would not fit into memory. Some other nodes supply these lists.
pub(super) fn forget_others(facts: &mut Facts) {
    let own = facts.host_id;
    facts.members = facts.members.iter().filter(|it| it.host_id == Some(own)).cloned().collect();
    (facts.peers, facts.joiners, facts.lacks_gossip) = (Vec::new().into(), Vec::new(), true);
    // One host of each list shows that the node has a topology on Raft, and that it runs group 0.
    // Without a commit index, this configuration never counts.
    facts.in_topology = facts.in_topology.iter().copied().take(1).collect();
    facts.voters = facts.in_group().copied().take(1).collect();
    facts.removed.clear();
    facts.non_voters.clear();
    (facts.joint, facts.commit_index) = (None, None);
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    /// Asks a server that closes so many connections, and its port before the last of them.
    async fn failure_after(connections: usize) -> ReadFailure {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let cql_port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            for _ in 1..connections {
                listener.accept().await.unwrap();
            }
            let _last = listener.accept().await.unwrap();
            drop(listener);
        });
        let limit = Duration::from_secs(30);
        let access = Access { login: None, tls: None, cql_port, api_port: 0, limit };
        access.open_cql(&Route::Direct("127.0.0.1".into())).await.err().unwrap()
    }

    #[tokio::test]
    async fn a_node_that_stops_during_the_login_has_refused_nothing() {
        assert!(matches!(failure_after(1).await, ReadFailure::Other(_)));
        assert!(matches!(failure_after(2).await, ReadFailure::Refused(_)));
    }
}
