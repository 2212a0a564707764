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

/// So many machines of each data centre get every write. With all, the cost of a roll would grow with the square
/// of its nodes.
const REPLICAS: usize = 3;
/// A machine that has just died delays a write by this time at most.
const ANSWER_WITHIN: Duration = Duration::from_secs(20);

/// The machines of the members that answer.
#[derive(Default)]
pub(crate) struct Copies {
    pub(super) routes: BTreeMap<Uuid, Route>,
    replicas: Vec<Uuid>,
    cluster: Identity,
}

/// The result of reading some machines.
#[derive(Default)]
pub(super) struct Found {
    /// The newest record of this cluster. Its counter is the highest of all files, so that it can replace them.
    pub record: Record,
    /// Why the newest record is unread or damaged, although it may have an open run.
    pub unread: Option<String>,
    /// Why no keeper has answered. The record may then be outdated.
    pub gap: Option<String>,
    pub is_of_later_release: bool,
    has_open: bool,
    has_ended: bool,
    is_running: bool,
}

/// Returns the format and the counter as `record.sh` reads them, also from a damaged file.
fn head(bytes: &[u8]) -> [u64; 2] {
    let words =
        bytes.split(|it| !it.is_ascii_alphanumeric() && *it != b'-').filter(|it| !it.is_empty());
    [1, 3].map(|at| {
        words
            .clone()
            .nth(at)
            .and_then(|it| str::from_utf8(it).ok()?.parse().ok())
            .unwrap_or_default()
    })
}

impl Copies {
    pub fn of<'a>(answering: impl IntoIterator<Item = (&'a Facts, &'a Route)>) -> Self {
        let members: BTreeMap<_, _> = answering
            .into_iter()
            .filter(|it| it.1.ssh().is_some())
            .map(|it| (it.0.host_id, it))
            .collect();
        let (mut all, mut places, mut racks) =
            (Self::default(), BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, usize>::new());
        for (host, (facts, route)) in members {
            let in_rack = racks.entry((&facts.data_center, &facts.rack)).or_default();
            *in_rack += 1;
            places.entry(&facts.data_center).or_default().push((*in_rack, host));
            all.routes.insert(host, route.clone());
            if all.cluster.addresses.is_empty() {
                let addresses =
                    facts.members.iter().filter_map(|it| Some((it.host_id?, it.peer))).collect();
                all.cluster = Identity { name: facts.cluster.clone(), addresses };
            }
        }
        for mut place in places.into_values() {
            place.sort_unstable();
            all.replicas.extend(place.iter().take(REPLICAS).map(|it| it.1));
        }
        all
    }

    /// Each error names its machine.
    async fn run(
        &self,
        on_all: bool,
        (task, user): (&str, User),
        variables: &[(&str, &str)],
    ) -> Vec<(Uuid, Result<Output, String>)> {
        let chosen = self.routes.iter().filter(|it| on_all || self.replicas.contains(it.0));
        let each = chosen.filter_map(|(host, route)| Some((*host, route.ssh()?))).map(
            |(host, machine)| async move {
                wire::log(machine.host(), format!("ssh: {task} the record in /var/lib/group0"));
                let id = host.to_string();
                let all: Vec<_> = [("task", task), ("host", &id)]
                    .iter()
                    .chain(variables)
                    .map(|it| (it.0, it.1.as_bytes()))
                    .collect();
                let ended = timeout(
                    ANSWER_WITHIN,
                    machine.run(user, &with_variables(&all, include_str!("record.sh"))),
                )
                .await;
                let ended = ended.map_or_else(
                    |_| Err("it does not answer".into()),
                    |it| it.map_err(|why| why.to_string()),
                );
                (host, ended.map_err(|why| format!("{}: {why}", machine.host())))
            },
        );
        stream::iter(each.collect::<Vec<_>>()).buffered(SESSIONS_MAX).collect().await
    }

    pub(super) async fn read(&self, on_all: bool, also_ended: bool) -> Found {
        let answers = self
            .run(
                on_all,
                ("read", User::Own),
                &[("also_ended", if also_ended { "yes" } else { "" })],
            )
            .await;
        let of_replicas = || {
            answers.iter().filter(|it| self.replicas.contains(&it.0)).map(|it| it.1.as_ref().err())
        };
        let gap = of_replicas()
            .next()
            .flatten()
            .filter(|_| of_replicas().all(|it| it.is_some()))
            .cloned();
        let (mut found, mut highest) = (Found { gap, ..Found::default() }, 0);
        for (host, output) in answers.iter().filter_map(|it| Some((it.0, it.1.as_ref().ok()?))) {
            let mut parts = output.bytes.splitn(2, |it| *it == b'\n');
            let [state, content] = [(); 2].map(|()| parts.next().unwrap_or_default());
            let ([format, counter], is_open) =
                (head(content), matches!(state, b"open" | b"running"));
            highest = counter.max(highest);
            found.is_of_later_release |= format > FORMAT;
            found.has_open |= is_open;
            found.has_ended |= state == b"ended";
            found.is_running |= state == b"running";
            match decode(content)
                .ok()
                .and_then(|(text, _)| serde_json::from_str::<Record>(&text).ok())
            {
                Some(it)
                    if it.counter > found.record.counter && it.cluster.matches(&self.cluster) =>
                {
                    found.record = it;
                }
                None if is_open => {
                    let why = if output.is_success {
                        "it is damaged".into()
                    } else {
                        last_line(&output.errors)
                    };
                    found.unread = Some(format!(
                        "/var/lib/group0/run-{host}.json on {}: {why}",
                        self.routes[&host]
                    ));
                }
                _ => {}
            }
        }
        found.unread.take_if(|_| found.record.counter > 0);
        found.record.counter = highest.max(found.record.counter);
        found
    }

    pub(super) async fn write(&self, record: &mut Record, base: u64, to_all: bool) -> Sent {
        record.cluster.clone_from(&self.cluster);
        let [counter, base] = [record.counter, base].map(|it| it.to_string());
        let (writer, text) =
            (record.writer.to_string(), serde_json::to_string(record).unwrap_or_default());
        let mode = if record.open_runs().next().is_some() { "600" } else { "400" };
        let variables = [
            ("counter", &*counter),
            ("base", &base),
            ("writer", &writer),
            ("text", &text),
            ("mode", mode),
        ];
        let mut sent = Sent::Nowhere(None);
        for (host, answer) in self.run(to_all, ("write", User::Root), &variables).await {
            sent = match (answer, sent) {
                (Ok(it), _) if it.text().trim() == "overtaken" => return Sent::Overtaken,
                (Ok(Output { is_success: true, .. }), _) | (_, Sent::Kept) => Sent::Kept,
                (Ok(it), _) => Sent::Nowhere(Some(format!(
                    "{}: {}",
                    self.routes[&host],
                    last_line(&it.errors)
                ))),
                (Err(why), _) => Sent::Nowhere(Some(why)),
            };
        }
        sent
    }

    /// Returns the journal of the last recovery, which may have ended. It needs sudo.
    pub async fn last_recovery(&self) -> Option<RecoveryJournal> {
        let mut record = self.read(false, true).await.record;
        serde_json::from_value(record.runs.remove(&Kind::Recovery)?.journal).ok()
    }

    /// Returns the unfinished runs. It needs sudo only if there are any.
    pub async fn open_runs(&self) -> Vec<OpenRun> {
        let mut found = self.read(false, false).await;
        // A machine may have missed the start or the end of a run.
        if found.has_open && found.has_ended {
            found = self.read(false, true).await;
        }
        let unread = found.unread.map(|why| OpenRun {
            what: "a run".into(),
            progress: format!("Its record cannot be read: {why}."),
            held: self.cluster.addresses.keys().copied().collect(),
            ..OpenRun::default()
        });
        let mut all: Vec<_> = found.record.open_runs().cloned().chain(unread).collect();
        all.iter_mut().take(1).for_each(|it| it.is_running = found.is_running);
        all
    }
}
