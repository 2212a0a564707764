//! One run of `roll` or `upgrade`: its readings, its journal, its waits and its question.

use super::{
    args::Options,
    journal::{FORMAT, Journal},
};
use crate::{
    cli::{
        check::{
            args::Host,
            source::{Cluster, Purpose, Source},
        },
        machines::{
            NOT_CONFIRMED,
            events::{self, say, show},
        },
    },
    dialect::scylla::{
        client::{ask::Access, route::Route},
        cluster::view::View,
        gate::answer::Objection,
    },
    model::{
        error::Error,
        outline::item,
        text::{listed, printable},
    },
    platform::machines::{
        file::JournalFile,
        service::{Changes, Service},
    },
};
use futures::future::join_all;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};
use uuid::Uuid;

/// Exit codes.
pub(super) const FORBIDDEN: u8 = 1;
pub(super) const STOPPED: u8 = 2;

/// The default of `--wait` once the work has begun.
const WAIT: Duration = Duration::from_mins(10);
pub(super) const ASK_EVERY: Duration = Duration::from_secs(1);
/// A reason to wait is shown once the wait has lasted this long. Most pass within a moment.
pub(super) const SHOW_AFTER: Duration = Duration::from_secs(5);
/// The time for a command on a machine that only reads.
pub(super) const READING_MAX: Duration = Duration::from_mins(1);

/// The early end of a run.
pub(super) enum End {
    /// The user has read why.
    Exit(u8),
    Error(Error),
}

impl From<Error> for End {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

/// Ends the run after a request has failed.
pub(super) fn stopped(why: impl Display) -> End {
    say(&format!("Stopped: {why}. Fix that, and the same command goes on."));
    End::Exit(STOPPED)
}

pub(super) fn view(cluster: &Cluster) -> Result<View<'_>, End> {
    cluster.view().ok_or_else(|| Error::mistake(unread(cluster)).into())
}

fn unread(cluster: &Cluster) -> String {
    let why = cluster
        .survey
        .nodes
        .iter()
        .find_map(|it| Some(format!(": {}: {}", it.name, it.answer.as_ref().err()?)));
    printable(&format!("no node can be read{}", why.unwrap_or_default()))
}

pub(super) struct Session<'a> {
    pub options: &'a Options,
    pub source: Source,
    pub journal: Journal,
    /// `None` in a dry run.
    file: Option<JournalFile>,
    /// Whether the person has approved a plan in this run.
    is_approved: bool,
    /// Since when the next step is forbidden, and the reasons that were shown.
    held: Option<(Instant, BTreeSet<String>)>,
}

impl<'a> Session<'a> {
    pub async fn open(options: &'a Options) -> Result<Self, End> {
        let Options { cluster, dry_run, journal: path, .. } = options;
        let wrong = |text: &str| Err(Error::mistake(text).into());
        if cluster.hosts.is_empty() && cluster.from.is_none() {
            return wrong(
                "give the address of a node with --hosts; in Kubernetes, a Group0Upgrade \
                 with spec.roll does this",
            );
        } else if !cluster.ssh && !dry_run {
            return wrong(
                "add --ssh, by which the nodes are restarted, or --dry-run to see the \
                 plan",
            );
        }
        events::choose(cluster.output);
        let source = Source::of(cluster).await?;
        let is_needed = !dry_run || (source.is_live() && path.exists());
        let (file, stored) =
            is_needed.then(|| JournalFile::open::<Journal>(path)).transpose()?.unzip();
        let journal = match stored.flatten() {
            Some(it) if it.group0_roll > FORMAT => {
                return wrong(
                    "a later release has written this journal; continue with that release",
                );
            }
            Some(it) if it.is_open => it,
            _ => Journal { group0_roll: FORMAT, ..Journal::default() },
        };
        Ok(Self {
            options,
            source,
            journal,
            file: file.filter(|_| !dry_run),
            is_approved: false,
            held: None,
        })
    }

    pub const fn access(&self) -> &Access {
        &self.source.settings.access
    }

    pub fn save(&self) -> Result<(), End> {
        self.file.iter().try_for_each(|it| it.write(&self.journal)).map_err(stopped)
    }

    /// Call this after the last message: the same command then begins anew.
    pub fn close(mut self) -> Result<(), End> {
        if std::mem::take(&mut self.journal.is_open) { self.save() } else { Ok(()) }
    }

    pub fn route(&self, host: Uuid) -> Result<Route, End> {
        let (name, port) = self
            .journal
            .members
            .get(&host)
            .ok_or_else(|| stopped(format!("host {host} has no address")))?;
        Ok(Route::to_machine(
            name,
            port.unwrap_or(self.access().cql_port),
            self.source.ssh.as_ref(),
        ))
    }

    pub fn service(&self, host: Uuid) -> Result<Service, End> {
        self.route(host)?.ssh().cloned().map(Service).ok_or_else(|| stopped("--ssh is missing"))
    }

    /// Reads the cluster until a node answers.
    pub async fn read(&mut self, purpose: Purpose) -> Result<Cluster, End> {
        for attempt in 0.. {
            let Ok([cluster]) = <[Cluster; 1]>::try_from(self.source.read(purpose).await?) else {
                break;
            };
            if cluster.name().is_some() {
                self.remember(&cluster)?;
                return Ok(cluster);
            }
            // A mistyped address of another cluster must not lead to the cluster of this journal.
            let is_member =
                |given: &Host| self.journal.members.values().any(|it| it.0 == given.name);
            if self.is_approved {
                self.hold(vec![item(unread(&cluster))]).await?;
            } else if attempt == 0 && self.options.cluster.hosts.iter().any(is_member) {
                self.ask_members();
            } else {
                return Err(Error::mistake(unread(&cluster)).into());
            }
        }
        Err(Error::mistake("the file must have the facts of exactly one cluster").into())
    }

    fn remember(&mut self, Cluster { survey, found, .. }: &Cluster) -> Result<(), End> {
        let known = &self.journal.members;
        if !known.is_empty() && survey.facts().all(|it| !known.contains_key(&it.host_id)) {
            return Err(Error::mistake(
                "the journal belongs to another cluster; give another file with --journal",
            )
            .into());
        }
        let members = survey.nodes.iter().filter_map(|node| {
            let (host, route) = (node.host_id?, found.routes.get(&node.name)?);
            // The others know a silent node only by the address that it announces.
            let former = known.get(&host).filter(|_| node.answer.is_err()).cloned();
            Some((host, former.unwrap_or_else(|| (route.to_string(), route.cql_port()))))
        });
        self.journal.members = members.collect();
        if self.source.is_live() {
            self.ask_members();
        }
        Ok(())
    }

    fn ask_members(&mut self) {
        self.source.ask_at(
            self.journal
                .members
                .values()
                .cloned()
                .map(|(name, port)| Host { name, port })
                .collect(),
        );
    }

    fn patience(&self) -> Duration {
        let usual = (self.journal.is_open && !self.options.dry_run).then_some(WAIT);
        self.options.gate.wait.or(usual).filter(|_| self.source.is_live()).unwrap_or_default()
    }

    pub fn objections(&self, all: &[Objection]) -> Vec<String> {
        all.iter()
            .map(|it| {
                item(if self.patience().is_zero() {
                    it.message.clone()
                } else {
                    it.while_waiting()
                })
            })
            .collect()
    }

    /// Waits a moment for these reasons, which are lines of an outline. Ends the run once `--wait` has passed.
    pub async fn hold(&mut self, reasons: Vec<String>) -> Result<(), End> {
        let patience = self.patience();
        let (since, shown) = self.held.get_or_insert_with(|| (Instant::now(), BTreeSet::new()));
        if since.elapsed() >= patience {
            return Err(self.refuse(reasons));
        }
        if let Some(first) = reasons
            .first()
            .filter(|it| since.elapsed() >= SHOW_AFTER && shown.insert((*it).clone()))
        {
            say(&format!("waiting: {}", first.trim_start()));
        }
        sleep(ASK_EVERY).await;
        Ok(())
    }

    /// Notes that a step has begun, so that the next wait gets its own time.
    pub fn has_advanced(&mut self) {
        self.held = None;
    }

    pub fn refuse(&self, reasons: Vec<String>) -> End {
        let (heading, code) = if self.is_approved {
            ("The run has stopped. Resolve this, and the same command goes on:", STOPPED)
        } else {
            ("This forbids the plan, so it was not begun:", FORBIDDEN)
        };
        events::refuse_plan(&[vec![heading.into()], reasons].concat());
        End::Exit(code)
    }

    /// Tries ssh, sudo, systemd and `scylla.yaml` on these hosts, if `--ssh` was given.
    pub async fn try_machines(
        &self,
        view: &View<'_>,
        hosts: &BTreeSet<Uuid>,
        changes: &Changes,
    ) -> Result<(), End> {
        let failure = async |host: &Uuid| {
            let service = self.service(*host).ok()?;
            let checked = timeout(READING_MAX, service.check(self.access(), *host, changes)).await;
            checked.map_or_else(
                |_| Some("its machine does not answer".into()),
                |it| Some(it.err()?.reason().to_owned()),
            )
        };
        let mut failures = BTreeMap::<String, Vec<_>>::new();
        for (host, why) in hosts
            .iter()
            .zip(join_all(hosts.iter().filter(|_| self.options.cluster.ssh).map(failure)).await)
        {
            if let Some(why) = why {
                failures.entry(why).or_default().push(view.name(*host));
            }
        }
        let lines: Vec<_> =
            failures.iter().map(|(why, nodes)| item(format!("{}: {why}", listed(nodes)))).collect();
        if lines.is_empty() { Ok(()) } else { Err(self.refuse(lines)) }
    }

    /// Shows a plan, and asks. `--yes` answers only the first question of a run.
    pub async fn approve(&mut self, plan: &[String], question: &str) -> Result<(), End> {
        show(plan);
        if self.options.dry_run {
            return Err(End::Exit(0));
        } else if (self.is_approved || !self.options.yes) && !events::confirms(question).await {
            return Err(End::Exit(NOT_CONFIRMED));
        }
        (self.is_approved, self.journal.is_open) = (true, true);
        self.has_advanced();
        self.save()
    }
}
