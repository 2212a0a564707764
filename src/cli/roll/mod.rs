//! `roll` and [`mod@upgrade`]: restarts of a ScyllaDB cluster on machines.

pub mod args;
mod journal;
mod restarts;
mod session;
mod stall;
mod text;
mod upgrade;

use super::{
    check::{chosen, source::Purpose},
    machines::events::say,
};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        roll::{
            self,
            terms::{GOSSIP_KEY, Goal, Terms},
        },
    },
    model::{
        error::Error,
        finding::Code,
        journal::TurnStage,
        outline::item,
        text::{meant, printable},
    },
    platform::machines::service::Changes,
};
use args::{RollArguments, UpgradeArguments};
use journal::Job;
use restarts::Restarts;
use session::{End, Session, stopped, view};
use std::collections::{BTreeMap, BTreeSet};

/// Restarts nodes. Returns the exit code.
pub async fn run(arguments: &RollArguments) -> Result<u8, Error> {
    exit_code(Box::pin(restart(arguments)).await)
}

/// Does all that is left before the next release, and installs that. Returns the exit code.
pub async fn upgrade(arguments: &UpgradeArguments) -> Result<u8, Error> {
    exit_code(Box::pin(upgrade::run(arguments)).await)
}

fn exit_code(outcome: Result<(), End>) -> Result<u8, Error> {
    match outcome {
        Ok(()) => Ok(0),
        Err(End::Exit(code)) => Ok(code),
        Err(End::Error(error)) => Err(error),
    }
}

async fn restart(arguments: &RollArguments) -> Result<(), End> {
    let changes = changes(arguments)?;
    let cured = (changes.settings.get(GOSSIP_KEY) == Some(&None)).then_some(Code::GossipForced);
    let terms = Terms {
        allowed: arguments.allow.iter().copied().chain(cured).collect(),
        prepares: !changes.is_empty(),
        ..arguments.options.terms(Goal::Restart)
    };
    let mut session = Session::open(&arguments.options).await?;
    if session.journal.owes_repair {
        return Err(session.refuse(vec![item(
            "An interrupted `upgrade` has not repaired system_auth yet. Run it again.",
        )]));
    }
    Restarts::resume(&mut session).await?;
    let job = loop {
        let cluster = session.read(Purpose::Gate).await?;
        let view = view(&cluster)?;
        let mut job = job(arguments, &session, &view, &changes).await?;
        roll::follow(&mut job.roll, &view, &terms);
        let order = match roll::preview(&job.roll, &view, &terms) {
            Ok(_) if job.roll.is_done() => break job,
            Ok(order) => order,
            Err(all) => {
                session.hold(session.objections(&all)).await?;
                continue;
            }
        };
        check_keys(&session, &view, arguments).await?;
        session.try_machines(&view, &order.iter().flatten().copied().collect(), &changes).await?;
        let earlier = session.journal.job.iter().filter(|it| !it.roll.is_done()).map(|it| {
            let verb = if it.began_at == job.began_at { "continues" } else { "abandons" };
            format!("This plan {verb} the roll of {:.0}. {}", it.began_at, text::states(&it.roll))
        });
        let plan = [
            earlier.collect(),
            text::plan(&job, &view, &terms, &order),
            text::promise(&view, &terms, &order),
        ];
        session.approve(&plan.concat(), "Restart these nodes?").await?;
        break job;
    };
    Restarts::new(&mut session, job, terms).run().await?;
    say("The roll is complete.");
    session.close()
}

fn changes(RollArguments { set, unset, prepare, .. }: &RollArguments) -> Result<Changes, Error> {
    let mut settings = BTreeMap::new();
    for (key, value) in
        set.iter().map(|(key, value)| (key, Some(value))).chain(unset.iter().map(|key| (key, None)))
    {
        if settings.insert(key.clone(), value.cloned()).is_some() {
            return Err(Error::mistake(format!(
                "--set and --unset name {key} twice; name it once"
            )));
        }
    }
    Ok(Changes { settings, prepare: prepare.clone(), install: None })
}

/// Returns the unfinished roll of the journal if it is the same, or else a new one.
async fn job(
    arguments: &RollArguments,
    session: &Session<'_>,
    view: &View<'_>,
    changes: &Changes,
) -> Result<Job, End> {
    let chosen = match (arguments.data_center.as_deref(), arguments.rack.as_deref()) {
        (None, None) => chosen::named(view, &session.source, &arguments.nodes).await,
        (data_center, rack) => chosen::in_place(&view.members, data_center, rack),
    };
    let chosen = chosen.map_err(|why| Error::mistake(printable(&why)))?;
    let all: BTreeSet<_> = view.members.iter().map(|it| it.host_id).collect();
    if let Some(host) = chosen.difference(&all).next() {
        return Err(
            Error::mistake(format!("host {host} is no member; `health` says what to do")).into()
        );
    }
    let roll = roll::of(view, if chosen.is_empty() { &all } else { &chosen });
    match &session.journal.job {
        Some(it) if (it.goal, &it.changes, &it.chosen) == (Goal::Restart, changes, &chosen) => {
            Ok(it.clone())
        }
        Some(it) if it.roll.in_stage(TurnStage::Restarting).next().is_some() => {
            Err(session.refuse(vec![item(text::PENDING)]))
        }
        _ => Ok(Job { chosen, ..Job::new(Goal::Restart, changes.clone(), roll) }),
    }
}

/// ScyllaDB starts in spite of a mistyped key, so the whole roll would be in vain.
async fn check_keys(
    session: &Session<'_>,
    view: &View<'_>,
    arguments: &RollArguments,
) -> Result<(), End> {
    if arguments.set.is_empty() || !session.source.is_live() {
        return Ok(());
    }
    let known = session
        .access()
        .setting_names(&session.route(view.reference.host_id)?)
        .await
        .map_err(|it| stopped(it.reason()))?;
    arguments.set.iter().find(|(key, _)| !known.contains(key)).map_or(Ok(()), |(key, _)| {
        let hint = printable(&meant(key, known.iter().cloned()));
        Err(Error::mistake(format!(
            "--set: system.config has no key {key}.{hint} To write it all the same, use \
             --prepare"
        ))
        .into())
    })
}
