//! Lets the clients and the user's check judge a change: the first node at length, and then all changed nodes.

use super::step::Context;
use crate::{
    dialect::scylla::{
        cluster::view::View,
        procedure::runner::Wait,
        roll::{self, Batch, Fault, clients::Count},
    },
    model::{
        guidance::Notice,
        journal::{Job, Maintenance, Roll, Turn, TurnStage},
        observe::Home,
        outline::{Entry, Section},
        request::Risk,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// A cluster with fewer requests in one count has no clients.
const REQUESTS_MIN: u64 = 3;
/// The counts before the first stop, and after a break. More follow while there are few requests.
const COUNTS: [u32; 2] = [2, 7];
const ENOUGH_REQUESTS: u64 = 1_000;
/// Drivers double their pause between two attempts. So they get twice the time of the outage, and this time more.
const RECONNECT_WITHIN: SignedDuration = SignedDuration::from_secs(70);

fn home(context: Context<'_>, host: Uuid) -> Option<&Home> {
    context.hosting().homes.get(context.node(host)?)
}

fn touched(job: &Job, record: &Roll) -> BTreeSet<Uuid> {
    let turns = record.turns.iter().filter(|it| it.is_touched());
    turns
        .map(|it| it.host)
        .chain(job.former.keys().copied().filter(|_| job.watch.requests_before() > 0))
        .collect()
}

fn counting() -> Wait {
    let mut wait = Wait::inspecting(BTreeSet::new());
    wait.guidance.needs.traffic = true;
    wait
}

/// Whether this run judges by its clients.
pub(super) fn watches(context: Context<'_>, job: &Job) -> bool {
    context.run().is_some_and(|it| {
        is_wanted(context)
            && it.clients.as_ref().map_or(job.watch.requests_before() > 0, Result::is_ok)
    })
}

fn is_wanted(context: Context<'_>) -> bool {
    context.hosting().inspects_on_demand
        && !context.is_rollback()
        && context.run().is_some_and(|it| !it.request.watch.is_zero())
}

/// Records the counts and the checks of this observation.
pub(super) fn note(context: Context<'_>, view: &View<'_>, run: &mut Maintenance) {
    let homes = || context.hosting().homes.values();
    run.has_tried_check |= homes().any(|it| it.check == Some(Ok(())));
    let results: Vec<_> = homes().filter_map(|it| it.traffic.as_ref()).collect();
    let Some(first) = results.first() else { return };
    let requests = results
        .iter()
        .filter_map(|it| it.as_ref().ok())
        .map(|it| it.requests)
        .reduce(u64::saturating_add);
    run.clients.get_or_insert_with(|| match (requests, first) {
        (Some(REQUESTS_MIN..), _) => Ok(()),
        (None, Err(why)) => {
            Err(format!("the metrics of no node can be read ({why}). Check --metrics-port"))
        }
        _ => Err("no client sends CQL requests now".into()),
    });
    let Some((job, record)) = run.job.as_mut().zip(context.input.journal.roll.as_ref()) else {
        return;
    };
    // Any node that is away causes errors on the others.
    if record.turns.iter().all(|it| roll::process(view, it.host).is_some()) {
        let count = |host| Count {
            host,
            process: roll::process(view, host),
            traffic: home(context, host).and_then(|it| it.traffic.as_ref()?.as_ref().ok()),
        };
        let (counts, touched): (Vec<_>, _) =
            (view.members.iter().map(|it| count(it.host_id)).collect(), touched(job, record));
        job.watch.add(&counts, &touched, context.input.now);
    }
}

/// Records the result for a node that has just finished.
pub(super) fn conclude(
    context: Context<'_>,
    job: &mut Job,
    record: &Roll,
    host: Uuid,
) -> Option<String> {
    let recent = job.watch.recent.get(&host).filter(|_| watches(context, job))?;
    if recent.has_clients.is_none() {
        return Some(
            "its metrics cannot be read, so the errors of its clients are not covered".into(),
        );
    }
    job.watch.is_proven |= has_served(context, recent.served_millis);
    job.watch.figures(host, &touched(job, record)).or_else(|| {
        (!job.watch.is_proven)
            .then(|| "no client has used it, so the errors of clients are not covered yet".into())
    })
}

fn has_served(context: Context<'_>, millis: u64) -> bool {
    context.run().is_none_or(|it| i128::from(millis) >= it.request.watch.as_millis())
}

/// Describes the watch for the plan.
pub(super) fn describe(
    context: Context<'_>,
    job: &Job,
    record: &Roll,
) -> Result<Option<Section>, Wait> {
    let Some(run) = context.run().filter(|_| is_wanted(context)) else { return Ok(None) };
    let text = match run.clients.as_ref().ok_or_else(|| counting().needing(context.all_nodes()))? {
        Err(why) => format!("The errors of clients are not covered: {why}."),
        Ok(()) if job.watch.requests_before() == 0 && !touched(job, record).is_empty() => {
            "The errors of clients are not covered: no request was counted before the first node \
             had the change."
                .into()
        }
        Ok(()) if context.accepts(Risk::ClientErrors) => {
            "The errors of clients are shown, and halt nothing.".into()
        }
        Ok(()) => format!(
            "Clients must use the first changed node for {:#}. A clear rise of their errors on \
             any changed node halts the run.",
            run.request.watch
        ),
    };
    Ok(Some(Section::new(text, [])))
}

/// Fails until the clients are counted, and the user's check is known to work.
pub(super) fn before_change(
    context: Context<'_>,
    job: &Job,
    record: &Roll,
    batch: &Batch,
) -> Result<(), Wait> {
    let is_first = touched(job, record).is_empty();
    let needed = COUNTS[usize::from(is_first && job.watch.requests_before() < ENOUGH_REQUESTS)];
    if is_first && context.run().is_some_and(|it| it.request.check.is_some() && !it.has_tried_check)
    {
        if let Some(why) =
            batch.iter().find_map(|it| home(context, *it)?.check.as_ref()?.as_ref().err())
        {
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(format!(
                "No node has the change yet, but {why}"
            ))])));
        }
        let mut wait = Wait::inspecting(BTreeSet::new());
        wait.guidance.needs.checks = context.nodes(batch.iter().copied());
        return Err(wait);
    }
    if watches(context, job) && job.watch.counts(context.input.now) < needed {
        Err(counting())
    } else {
        Ok(())
    }
}

/// Returns what the clients must still show of a node that is back.
fn by_clients(
    context: Context<'_>,
    view: &View<'_>,
    job: &Job,
    turn: &Turn,
) -> Result<Option<String>, Fault> {
    let Some(record) = context.input.journal.roll.as_ref().filter(|_| watches(context, job)) else {
        return Ok(None);
    };
    let (watch, halts) = (&job.watch, !context.accepts(Risk::ClientErrors));
    let alarm = |why| Err(Fault { why, alarm: Some(Risk::ClientErrors) });
    let pending = Ok(Some("it is back, and its clients are counted".into()));
    let Some(recent) = watch
        .recent
        .get(&turn.host)
        .filter(|it| it.process == roll::process(view, turn.host) && it.process != turn.process)
    else {
        return pending;
    };
    if halts && watch.has_risen(turn.host) {
        return alarm(format!(
            "its clients get more errors: {}",
            watch.figures(turn.host, &touched(job, record)).unwrap_or_default()
        ));
    } else if !halts
        || watch.is_proven
        || turn.stage == TurnStage::Done
        || recent.has_clients.is_none()
        || !watch.had_clients(turn.host)
        || has_served(context, recent.served_millis)
    {
        return Ok(None);
    }
    let Some((back, stopped)) = turn.back_at.zip(turn.requested_at) else { return pending };
    let patience = RECONNECT_WITHIN + back.duration_since(stopped).max(SignedDuration::ZERO) * 2;
    let others_serve = watch.recent.values().any(|it| it.has_clients == Some(true));
    if recent.has_clients == Some(true) {
        pending
    } else if view.age(back.max(stopped)) < patience {
        Ok(Some("it is back, and its clients have not connected again".into()))
    } else if recent.served_millis == 0 && others_serve {
        alarm(format!(
            "its clients have not returned within {} s, although they use other nodes. Perhaps \
             they cannot connect or log in",
            patience.as_secs()
        ))
    } else {
        Ok(None)
    }
}

/// Whether only the user's check is left for this node.
pub(super) fn is_check_due(context: Context<'_>, view: &View<'_>, job: &Job, turn: &Turn) -> bool {
    let pause = context.terms(job.goal).map(|it| it.pause).unwrap_or_default();
    turn.back_at.is_some_and(|it| view.age(it).abs() >= pause)
        && matches!(by_clients(context, view, job, turn), Ok(None))
}

/// Returns the trial that a node must still pass.
pub(super) fn of(
    context: Context<'_>,
    view: &View<'_>,
    job: &Job,
    turn: &Turn,
) -> Result<Option<String>, Fault> {
    let check = match home(context, turn.host).and_then(|it| it.check.as_ref()) {
        Some(Err(why)) => return Err(Fault { why: why.clone(), alarm: None }),
        Some(Ok(())) => None,
        None => context
            .run()
            .and_then(|it| it.request.check.as_ref())
            .map(|_| "it is back, and your check runs".into()),
    };
    Ok(by_clients(context, view, job, turn)?.or(check))
}
