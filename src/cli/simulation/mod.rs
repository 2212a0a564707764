//! Runs the commands for servers in a simulated world, with their own options, driver, planner and journal.
//! Only the connections are left out.

mod operator;
mod volumes;

pub use operator::{Webhook, measurements};
pub use volumes::{BoundPvc, Volumes};

use super::{
    connection::ssh::Warnings,
    driver::{Procedure, console::Console, drive, end::COMPLETE, inherited, roll::Rolling},
    options::{
        recover::{Lost, RecoverArguments},
        roll::RollArguments,
        upgrade::UpgradeArguments,
    },
    recover::{
        dialogue::Terms,
        object::{declared, valid},
        procedure::Recovery,
        version_upgrade::lacks_consent,
    },
};
use crate::{
    error::Error,
    observation::{NodeName, Part},
    plan::details::Needs,
    scylla::{
        facts::cluster::{Activity, Samples},
        inventory::{Server, Servers},
        request::Request,
    },
    servers::{
        host::inspections::Inspections,
        journal::{
            RunJournal,
            record::Record,
            roll::{Members, RollJournal},
            store::{JournalStore, Sent, Storage},
        },
        platform::{RunError, ServerPlatform},
        progress::{End, Events},
    },
    stored::journal::{Action, Failure},
};
use clap::Parser;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{Arc, mpsc::Sender},
    time::Duration,
};

/// A cluster on servers. A future that never ends stands for a kill.
#[expect(async_fn_in_trait, reason = "it runs on one thread")]
pub trait World {
    /// The clock.
    fn time(&self) -> Timestamp;
    /// Lets at least this time pass.
    fn wait(&mut self, pause: Duration);
    /// Returns each server, with the answer of its node.
    fn look(&mut self) -> BTreeMap<NodeName, Server>;
    /// Inspects one server.
    fn inspect(&self, node: &NodeName) -> crate::scylla::instance::Inspection;
    /// Carries an action out.
    async fn apply(&mut self, action: &Action) -> Result<(), Failure>;
    /// Replaces the file of the journal.
    async fn store(&mut self, journal: Value);
    /// Returns the record on the servers, or null.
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

/// Reads a record of the servers, or null, and returns it as this release writes it.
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
    let events = Events(Arc::new(move |event| drop(output.send(json!(event)))));
    let console = Console {
        events,
        is_confirmed: line.contains(&"--yes"),
        has_input: false,
        cluster: String::new(),
    };

    let record: Option<Record> = serde_json::from_value(world.record()).map_err(wrong)?;
    let store =
        JournalStore::new(world, record.unwrap_or_default(), &journal, console.events.clone());

    let abandons = line.contains(&"--abandon");
    let end = match Line::try_parse_from(line).map_err(wrong)? {
        Line::Roll(arguments) => {
            roll(arguments.request()?, abandons, journal, store, console).await
        }
        Line::Upgrade(arguments) => {
            roll(arguments.request()?, abandons, journal, store, console).await
        }
        Line::Recover(arguments) => recover(&arguments, journal, store, console).await,
    };
    Ok(end?.exit_code)
}

async fn roll(
    mut request: Request,
    abandons: bool,
    local: Value,
    mut store: JournalStore<&mut impl World>,
    console: Console,
) -> Result<End, Error> {
    let local = serde_json::from_value(local).map_err(wrong)?;
    let mut stored = RollJournal::valid(local, &mut store, &request)?;

    if abandons {
        if let Some(ended) = stored.abandoned(&request) {
            store.write(&ended).await.map_err(wrong)?;
            store.confirm().await.map_err(|_| wrong("the state file is not confirmed"))?;
        }
        return Ok(COMPLETE);
    }

    stored.complete(&mut request)?;
    if let Err(end) = inherited::confirm(&mut stored, &request, &mut store.trusted, &console).await
    {
        return Ok(end);
    }

    let journal = RunJournal::of_roll(store, stored, request, Members::new());
    let procedure = Rolling::new(&journal, false);
    simulate(journal, procedure, console).await
}

async fn recover(
    arguments: &RecoverArguments,
    local: Value,
    mut store: JournalStore<&mut impl World>,
    console: Console,
) -> Result<End, Error> {
    let stored = valid(serde_json::from_value(local).map_err(wrong)?, &mut store)?;
    let terms =
        Terms { is_dry_run: false, lacks_consent: lacks_consent(arguments, stored.as_ref()) };

    let lost = arguments.lost.iter().flat_map(|Lost(hosts)| hosts).copied().collect();
    let journal = RunJournal::of_recovery(store, declared(arguments, stored, &lost));
    simulate(journal, Recovery::new(Vec::new(), false, terms), console).await
}

async fn simulate(
    journal: RunJournal<&mut impl World>,
    procedure: impl Procedure,
    console: Console,
) -> Result<End, Error> {
    let mut platform = Simulated { journal, inspections: Inspections::default(), needs: None };
    Box::pin(drive(&mut platform, procedure, console, Warnings::default())).await
}

struct Simulated<'a, W> {
    /// Its storage is the world.
    journal: RunJournal<&'a mut W>,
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

    /// `tests/scylla/ssh` runs the script that makes this comparison on a server.
    async fn send(&mut self, record: &mut Record, base: u64, _: bool) -> Sent {
        let old = self.record();
        let new = json!(record);

        if old["writer"] != new["writer"] && old["counter"].as_u64() > Some(base) {
            Sent::Overtaken
        } else {
            self.keep(new).await;
            Sent::Kept
        }
    }
}

impl<W: World> ServerPlatform for Simulated<'_, W> {
    fn now(&self) -> Timestamp {
        self.journal.store.storage.time()
    }

    /// Withholds what the last plan has not asked for.
    async fn observe(&mut self) -> Servers {
        let needs = self.needs.as_ref();
        let is_roll = self.journal.is_roll();
        let is_brief = is_roll && needs.is_none_or(|needs| !needs.awaited.is_empty());
        let has_heartbeats = !is_roll || needs.is_some_and(|needs| needs.heartbeats);
        let has_traffic = needs.is_some_and(|needs| needs.traffic.is_some());

        let all = self.journal.store.storage.look();
        let mut servers = Servers { all, is_brief, ..Servers::default() };

        for server in servers.all.values_mut() {
            if let Part::Known { value, .. } = &mut server.answer {
                if is_brief {
                    value.details = None;
                }
                if !has_heartbeats {
                    value.heartbeats = None;
                }
            }
            if !has_traffic {
                server.traffic = None;
            }
        }

        self.inspections.add_to(&mut servers, self.now());
        servers
    }

    async fn act(&mut self, action: &Action) -> Result<(), Failure> {
        self.journal.store.confirm().await?;
        self.journal.store.storage.apply(action).await?;

        self.inspections.outdate(action);
        Ok(())
    }

    fn journal(&mut self) -> &mut RunJournal<impl Storage> {
        &mut self.journal
    }

    async fn lock(&mut self) -> Result<(), RunError> {
        let was_unlocked = std::mem::take(self.journal.store.storage.is_unlocked());
        self.journal.store.verify(was_unlocked).await.map_err(RunError::Locked)
    }

    async fn refresh(&mut self, needs: &Needs, pause: Duration) -> Result<(), RunError> {
        self.journal.store.storage.wait(pause);
        self.lock().await?;

        let world = &self.journal.store.storage;
        let inspected = needs.machines.iter().map(|node| (node.clone(), world.inspect(node)));
        self.inspections.renew(inspected, world.time());

        self.needs = Some(needs.clone());
        Ok(())
    }
}
