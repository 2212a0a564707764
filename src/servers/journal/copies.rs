//! Reads and writes the copies of the record through ssh.

use super::{
    record::{FORMAT, Identity, Kind, Record},
    recovery::RecoveryJournal,
    store::Sent,
};
use crate::{
    client::{
        route::Route,
        ssh::{
            SshMachine,
            error::last_line,
            shell::{Output, User, with_variables},
        },
        wire,
    },
    scylla::facts::node::Facts,
    servers::host::SESSIONS_MAX,
    stored::open_run::OpenRun,
};
use futures::{StreamExt as _, stream};
use group0_types::text::decode;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::timeout;
use uuid::Uuid;

/// So many servers of each data centre get every write. With all, the cost of a roll would grow with the square
/// of its nodes.
const REPLICAS: usize = 3;
/// A server that has just died delays a write by this time at most.
const ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// The servers of the members that answer.
#[derive(Default)]
pub(crate) struct Copies {
    pub(super) routes: BTreeMap<Uuid, Route>,
    replicas: Vec<Uuid>,
    cluster: Identity,
}

/// The servers that a read or a write reaches.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Targets {
    Replicas,
    All,
}

/// The result of reading some servers.
#[derive(Default)]
pub(super) struct Found {
    /// The newest record of this cluster. Its counter is the highest of all files, so that it can replace them.
    pub record: Record,
    /// Why the newest record is unread or damaged, although it may have an open run.
    pub unread: Option<String>,
    /// Why no replica has answered. The record may then be outdated.
    pub gap: Option<String>,
    pub is_of_later_release: bool,
    has_open: bool,
    has_ended: bool,
    is_running: bool,
}

/// Returns the format and the counter as `record.sh` reads them, also from a damaged file.
fn head(bytes: &[u8]) -> [u64; 2] {
    let is_separator = |byte: &u8| !byte.is_ascii_alphanumeric() && *byte != b'-';
    let words: Vec<_> = bytes.split(is_separator).filter(|word| !word.is_empty()).take(4).collect();
    let number = |position: usize| str::from_utf8(words.get(position)?).ok()?.parse().ok();

    // A file without these numbers is older than any record.
    [number(1).unwrap_or(0), number(3).unwrap_or(0)]
}

/// Runs a task of `record.sh` on one server. The error names the server.
async fn run_on(
    server: &SshMachine,
    host: Uuid,
    task: &str,
    user: User,
    variables: &[(&str, &str)],
) -> Result<Output, String> {
    wire::log(server.host(), format!("ssh: {task} the state file in /var/lib/group0"));

    let host = host.to_string();
    let mut all = vec![("task", task.as_bytes()), ("host", host.as_bytes())];
    all.extend(variables.iter().map(|(name, value)| (*name, value.as_bytes())));
    let script = with_variables(&all, include_str!("record.sh"));

    match timeout(ANSWER_WITHIN, server.run(user, &script)).await {
        Ok(Ok(output)) => Ok(output),
        Ok(Err(why)) => Err(format!("{}: {why}", server.host())),
        Err(_) => Err(format!("{}: it does not answer", server.host())),
    }
}

/// Chooses the replicas of each data centre from as many racks as possible.
fn replicas(members: &BTreeMap<Uuid, &Facts>) -> Vec<Uuid> {
    let mut rack_sizes = BTreeMap::<_, usize>::new();
    let mut data_centers = BTreeMap::<_, Vec<_>>::new();
    for (host, facts) in members {
        let position_in_rack = rack_sizes.entry((&facts.data_center, &facts.rack)).or_default();
        *position_in_rack += 1;
        data_centers.entry(&facts.data_center).or_default().push((*position_in_rack, *host));
    }

    let mut replicas = Vec::new();
    for mut hosts in data_centers.into_values() {
        hosts.sort_unstable();
        replicas.extend(hosts.into_iter().take(REPLICAS).map(|(_, host)| host));
    }
    replicas
}

fn identity(facts: &Facts) -> Identity {
    let addresses = facts.members.iter().filter_map(|member| Some((member.host_id?, member.peer)));
    Identity { name: facts.cluster.clone(), addresses: addresses.collect() }
}

impl Copies {
    pub fn of<'a>(answering: impl IntoIterator<Item = (&'a Facts, &'a Route)>) -> Self {
        let mut routes = BTreeMap::new();
        let mut members = BTreeMap::new();
        for (facts, route) in answering {
            if route.ssh().is_some() {
                routes.insert(facts.host_id, route.clone());
                members.insert(facts.host_id, facts);
            }
        }

        let mut cluster = Identity::default();
        for facts in members.values() {
            if cluster.addresses.is_empty() {
                cluster = identity(facts);
            }
        }

        Self { routes, replicas: replicas(&members), cluster }
    }

    async fn run(
        &self,
        targets: Targets,
        task: &str,
        user: User,
        variables: &[(&str, &str)],
    ) -> Vec<(Uuid, Result<Output, String>)> {
        let mut sessions = Vec::new();
        for (&host, route) in &self.routes {
            if let Some(server) = route.ssh()
                && (targets == Targets::All || self.replicas.contains(&host))
            {
                sessions
                    .push(async move { (host, run_on(server, host, task, user, variables).await) });
            }
        }

        stream::iter(sessions).buffered(SESSIONS_MAX).collect().await
    }

    pub(super) async fn read(&self, targets: Targets, also_ended: bool) -> Found {
        let variables = [("also_ended", if also_ended { "yes" } else { "" })];
        let answers = self.run(targets, "read", User::Own, &variables).await;

        let mut found = Found { gap: self.gap(&answers), ..Found::default() };
        let mut highest_counter = 0;
        for (host, answer) in &answers {
            if let Ok(output) = answer {
                highest_counter = highest_counter.max(self.add_copy(&mut found, *host, output));
            }
        }

        // One sound copy is enough.
        if found.record.counter > 0 {
            found.unread = None;
        }
        found.record.counter = found.record.counter.max(highest_counter);
        found
    }

    /// Returns the first error of the replicas, if none of them has answered.
    fn gap(&self, answers: &[(Uuid, Result<Output, String>)]) -> Option<String> {
        let mut first_error = None;
        for (_, answer) in answers.iter().filter(|(host, _)| self.replicas.contains(host)) {
            match answer {
                Ok(_) => return None,
                Err(why) => first_error = first_error.or(Some(why)),
            }
        }

        first_error.cloned()
    }

    /// Takes the output of one server into account: a line with the state, and then the file. Returns
    /// the counter of that file.
    fn add_copy(&self, found: &mut Found, host: Uuid, output: &Output) -> u64 {
        let mut parts = output.bytes.splitn(2, |byte| *byte == b'\n');
        let state = parts.next().unwrap_or_default();
        let content = parts.next().unwrap_or_default();
        let [format, counter] = head(content);
        let is_open = matches!(state, b"open" | b"running");

        found.is_of_later_release |= format > FORMAT;
        found.has_open |= is_open;
        found.has_ended |= state == b"ended";
        found.is_running |= state == b"running";

        let text = decode(content).ok();
        if let Some(copy) = text.and_then(|(text, _)| serde_json::from_str::<Record>(&text).ok()) {
            if copy.counter > found.record.counter && copy.cluster.matches(&self.cluster) {
                found.record = copy;
            }
        } else if is_open {
            let why =
                if output.is_success { "it is damaged".into() } else { last_line(&output.errors) };
            let server = &self.routes[&host];
            found.unread = Some(format!("/var/lib/group0/run-{host}.json on {server}: {why}"));
        }

        counter
    }

    pub(super) async fn write(&self, record: &mut Record, base: u64, targets: Targets) -> Sent {
        record.cluster.clone_from(&self.cluster);
        let text = match serde_json::to_string(record) {
            Ok(text) => text,
            Err(why) => return Sent::Nowhere(Some(why.to_string())),
        };

        // The mode shows a user without sudo whether a run is unfinished.
        let mode = if record.open_runs().next().is_some() { "600" } else { "400" };
        let variables = [
            ("counter", &*record.counter.to_string()),
            ("base", &base.to_string()),
            ("writer", &record.writer.to_string()),
            ("text", &text),
            ("mode", mode),
        ];

        let mut is_kept = false;
        let mut last_error = None;
        for (host, answer) in self.run(targets, "write", User::Root, &variables).await {
            match answer {
                Ok(output) if output.text().trim() == "overtaken" => return Sent::Overtaken,
                Ok(output) if output.is_success => is_kept = true,
                Ok(output) => {
                    last_error =
                        Some(format!("{}: {}", self.routes[&host], last_line(&output.errors)));
                }
                Err(why) => last_error = Some(why),
            }
        }

        if is_kept { Sent::Kept } else { Sent::Nowhere(last_error) }
    }

    /// Returns the journal of the last recovery, which may have ended. It needs sudo.
    pub async fn last_recovery(&self) -> Option<RecoveryJournal> {
        let mut record = self.read(Targets::Replicas, true).await.record;
        serde_json::from_value(record.runs.remove(&Kind::Recovery)?.journal).ok()
    }

    /// Returns the unfinished runs. It needs sudo only if there are any.
    pub async fn open_runs(&self) -> Vec<OpenRun> {
        let mut found = self.read(Targets::Replicas, false).await;

        // A server may have missed the start or the end of a run.
        if found.has_open && found.has_ended {
            found = self.read(Targets::Replicas, true).await;
        }

        let mut runs: Vec<_> = found.record.open_runs().cloned().collect();
        if let Some(why) = found.unread {
            runs.push(OpenRun {
                what: "a run".into(),
                progress: format!("Its state file cannot be read: {why}."),
                held: self.cluster.addresses.keys().copied().collect(),
                ..OpenRun::default()
            });
        }
        if let Some(first) = runs.first_mut() {
            first.is_running = found.is_running;
        }

        runs
    }
}
