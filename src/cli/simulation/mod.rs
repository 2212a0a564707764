//! Runs the commands for machines in a simulated world, with their own options, driver, planner and journal.
//! Only the connections are left out.

mod operator;
mod volumes;

pub use operator::{Webhook, measurements};
pub use volumes::{BoundPvc, Volumes};

use super::{
    check::args::Lost,
    connection::ssh::Warnings,
    driver::{console::Console, drive, inherited, roll::Rolling},
    recover::{
        args::RecoverArguments,
        dialogue::Terms,
        object::{declared, valid},
        procedure::Recovery,
        version_upgrade::lacks_consent,
    },
    roll::args::RollArguments,
    upgrade::args::UpgradeArguments,
};
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus},
    error::Error,
    observation::{Home, HostId, Hosting, Part, PodName},
    plan::{
        act::{Event, Failure, Order, Stored},
        details::Needs,
    },
    reconcile::{act::Platform, database::Observed},
    scylla::{
        ScyllaNode,
        facts::cluster::{Activity, Samples},
    },
    servers::{
        host::inspections::Inspections,
        journal::{
            Record,
            roll::{Members, RollJournal},
            store::{JournalStore, Sent, Storage},
        },
        platform::{Replacements, RunError, ServerPlatform},
        progress::Events,
        standin,
    },
    stored::journal::Action,
};
use clap::Parser;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, mpsc::Sender},
    time::Duration,
};

/// A cluster on machines. A future that never ends stands for a kill.
#[expect(async_fn_in_trait, reason = "it runs on one thread")]
pub trait World {
    /// The clock.
    fn time(&self) -> Timestamp;
    /// Lets at least this time pass.
    fn wait(&mut self, pause: Duration);
    /// Returns the answer of each member, and its machine.
    fn look(&mut self) -> BTreeMap<PodName, (Part<ScyllaNode>, Home)>;
    /// Inspects one machine.
    fn inspect(&self, node: &PodName) -> crate::observation::Inspection;
    /// Carries an action out.
    async fn apply(&mut self, action: &Action) -> Result<(), Failure>;
    /// Replaces the file of the journal.
    async fn store(&mut self, journal: Value);
    /// Returns the record on the machines, or null.
    fn record(&self) -> Value;
    /// Replaces that record.
    async fn keep(&mut self, record: Value);
    /// Returns the flag that is set while the lock of this run has lapsed.
    fn is_unlocked(&mut self) -> &mut bool;
}

#[derive(Parser)]
#[command(no_binary_name = true)]
enum Line {
    Roll(RollArguments),
    Upgrade(UpgradeArguments),
    Recover(RecoverArguments),
}

fn wrong(why: impl std::fmt::Display) -> Error {
    Error::mistake(why.to_string())
}

/// Returns the samples of a node with these vitals, in the form of `--save`, in a cluster without operations.
pub fn samples(vitals: Value) -> Result<Samples, Error> {
    Ok(Samples {
        vitals: serde_json::from_value(vitals).map_err(wrong)?,
        activity: Some(Activity::default()),
        ..Samples::default()
    })
}

/// Reads a journal of `roll`, and returns it as this release writes it.
pub fn reopened(journal: Value) -> Result<Value, Error> {
    Ok(json!(serde_json::from_value::<RollJournal>(journal).map_err(wrong)?))
}

/// Reads a record of the machines, or null, and returns it as this release writes it.
pub fn reopened_record(record: Value) -> Result<Value, Error> {
    Ok(json!(serde_json::from_value::<Option<Record>>(record).map_err(wrong)?))
}

/// Runs a command line with this journal, and returns the exit code. Nobody answers a question but `--yes`.
pub async fn run(
    line: &[&str],
    journal: Value,
    world: &mut impl World,
    output: Sender<Value>,
) -> Result<u8, Error> {
    let events = Events(Arc::new(move |it| drop(output.send(json!(it)))));
    let console = Console {
        events,
        is_confirmed: line.contains(&"--yes"),
        has_input: false,
        cluster: String::new(),
    };
    let (inspections, needs) = Default::default();
    let record = serde_json::from_value::<Option<Record>>(world.record())
        .map_err(wrong)?
        .unwrap_or_default();
    let journal_store = JournalStore::new(world, record, &journal, console.events.clone());
    let mut platform =
        Simulated { journal_store, object: standin::new_object(), roll: None, inspections, needs };
    let mut request = match Line::try_parse_from(line).map_err(wrong)? {
        Line::Roll(it) => it.request()?,
        Line::Upgrade(it) => it.request()?,
        Line::Recover(it) => {
            let lost = it.lost.iter().flat_map(|Lost(hosts)| hosts).copied().collect();
            let stored = valid(
                serde_json::from_value(journal).map_err(wrong)?,
                &mut platform.journal_store,
            )?;
            let terms =
                Terms { is_dry_run: false, lacks_consent: lacks_consent(&it, stored.as_ref()) };
            let procedure = Recovery::new(Vec::new(), false, terms);
            platform.object = declared(&it, stored, &lost);
            return drive(&mut platform, procedure, console, Warnings::default())
                .await
                .map(|it| it.exit_code);
        }
    };
    let local = serde_json::from_value(journal).map_err(wrong)?;
    let stored = RollJournal::valid(local, &mut platform.journal_store, &request)?;
    if line.contains(&"--abandon") {
        if let Some(ended) = stored.abandoned(&request) {
            platform.journal_store.write(&ended).await.map_err(wrong)?;
            platform
                .journal_store
                .confirm()
                .await
                .map_err(|_| wrong("the record is not confirmed"))?;
        }
        return Ok(0);
    }

    let stored = platform.roll.insert(stored);
    stored.complete(&mut request)?;
    if let Err(end) =
        inherited::confirm(stored, &request, &mut platform.journal_store.trusted, &console).await
    {
        return Ok(end.exit_code);
    }
    platform.object = stored.resume(request, platform.journal_store.storage.time());
    let procedure = Rolling::at(&mut platform, false);
    drive(&mut platform, procedure, console, Warnings::default()).await.map(|it| it.exit_code)
}

struct Simulated<'a, W> {
    journal_store: JournalStore<&'a mut W>,
    object: Group0Upgrade,
    /// `None` in a recovery.
    roll: Option<RollJournal>,
    inspections: Inspections,
    /// `None` before the first plan.
    needs: Option<Needs>,
}

impl<W: World> Storage for &mut W {
    fn now(&self) -> Timestamp {
        self.time()
    }

    fn author(&self) -> String {
        "the simulator".into()
    }

    async fn save(&mut self, journal: Value) -> Result<(), String> {
        self.store(journal).await;
        Ok(())
    }

    async fn has_lock(&mut self) -> bool {
        !*self.is_unlocked()
    }

    /// `tests/scylla/ssh` runs the script that makes this comparison on a machine.
    async fn send(&mut self, record: &mut Record, base: u64, _: bool) -> Sent {
        let (old, new) = (self.record(), json!(record));
        if old["writer"] != new["writer"] && old["counter"].as_u64() > Some(base) {
            Sent::Overtaken
        } else {
            self.keep(new).await;
            Sent::Kept
        }
    }
}

impl<W: World> Platform for Simulated<'_, W> {
    fn now(&self) -> Timestamp {
        self.journal_store.storage.time()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(Some(Stored { object: self.object.clone(), version: String::new() }))
    }

    async fn write(&mut self, _: &str, status: &Group0UpgradeStatus) -> Result<String, Failure> {
        self.object.status = Some(status.clone());
        match self.roll.as_ref().map(|it| it.after(status, &Members::new())) {
            None => self.journal_store.write(&self.object).await?,
            Some(Some(next)) => self.journal_store.write(self.roll.insert(next)).await?,
            Some(None) => {}
        }
        Ok(String::new())
    }

    /// Withholds what the last plan has not asked for.
    async fn observe(&mut self) -> Observed {
        let is_brief =
            self.roll.is_some() && self.needs.as_ref().is_none_or(|it| !it.awaited.is_empty());
        let has_heartbeats =
            self.roll.is_none() || self.needs.as_ref().is_some_and(|it| it.heartbeats);
        let (mut nodes, mut hosting) =
            (BTreeMap::new(), Hosting { inspects_on_demand: true, is_brief, ..Hosting::default() });
        for (name, (mut node, home)) in self.journal_store.storage.look() {
            if let Part::Known { value, .. } = &mut node {
                value.details.take_if(|_| is_brief);
                value.heartbeats.take_if(|_| !has_heartbeats);
            }
            let traffic = home
                .traffic
                .clone()
                .filter(|_| self.needs.as_ref().is_some_and(|it| it.traffic.is_some()));
            hosting.homes.insert(
                name.clone(),
                Home { inspection: self.inspections.of(&name, self.now()), traffic, ..home },
            );
            nodes.insert(name, node);
        }
        standin::observed(nodes, BTreeSet::new(), hosting)
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        self.journal_store.confirm().await?;
        self.journal_store
            .storage
            .apply(action)
            .await
            .inspect(|()| self.inspections.outdate(action))
    }

    async fn event(&mut self, _: &Event) {}
}

impl<W: World> ServerPlatform for Simulated<'_, W> {
    fn object(&mut self) -> &mut Group0Upgrade {
        &mut self.object
    }

    async fn lock(&mut self) -> Result<(), RunError> {
        let was_unlocked = std::mem::take(self.journal_store.storage.is_unlocked());
        self.journal_store.verify(was_unlocked).await.map_err(RunError::Locked)
    }

    async fn close(&mut self, reason: Option<String>) {
        self.journal_store.close(reason).await;
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError> {
        self.journal_store.storage.wait(pause);
        self.lock().await?;
        self.inspections.renew(
            needs.machines.iter().map(|it| (it.clone(), self.journal_store.storage.inspect(it))),
            self.journal_store.storage.time(),
        );
        self.needs = Some(needs.clone());
        Ok(())
    }
}

/// `tests/scylla/recover` has replacements that fail.
impl<W> Replacements for Simulated<'_, W> {
    fn awaits_replacement(&self, _: HostId) -> bool {
        false
    }

    fn failed_hook(&mut self) -> Option<String> {
        None
    }

    async fn last_error(&self, _: &str, _: Timestamp) -> Option<String> {
        None
    }
}
