//! Keeps a new roll from spreading a change that is on some nodes already, and may have failed
//! there.

use super::effect;
use crate::{
    scylla::{
        coverage::Check,
        instance::Inspection,
        settings::values::{self, Keys},
        upgrade::{
            context::ActiveRoll,
            reason::{command::CommandReason, wait::Wait},
            roll::{Batch, diff},
        },
    },
    stored::{
        journal::{Job, Turn},
        request::{Changes, Risk},
    },
};
use serde_json::Value;
use uuid::Uuid;

fn applies(active: ActiveRoll<'_>) -> bool {
    active.context.covers(Check::EarlierRuns)
        && !active.is_stored()
        && !active.context.is_rollback()
}

/// Returns the hosts that run with the change of a new roll, unless all do.
pub(crate) fn changed_hosts(active: ActiveRoll<'_>) -> Batch {
    if !applies(active) {
        return Batch::new();
    }

    let has_change = |&host: &Uuid| {
        let effect = effect::of(active, &Turn { host, ..Turn::default() });
        effect.miss.is_none() && !effect.is_reverted && !effect.is_unread
    };
    let (changed, others): (Batch, Batch) =
        active.view.facts().map(|facts| facts.host_id).partition(has_change);

    if others.is_empty() { Batch::new() } else { changed }
}

/// Fails if the change has failed before.
pub(crate) fn check(active: ActiveRoll<'_>) -> Result<(), Wait> {
    let context = active.context;
    if !applies(active) {
        return Ok(());
    }

    if let Some(earlier) = &context.run.job
        && earlier.undoes.is_none()
        && earlier.changes.overlaps(&active.job.changes)
    {
        for turn in context.run.turns() {
            check_halt(active, earlier, turn)?;
        }
    }

    for host in changed_hosts(active) {
        if let Some(Inspection { start_failure: Some(failure), .. }) = context.inspection(host)
            && failure.is_crash
            && !context.accepts(Risk::Crash)
        {
            return Err(Wait::refused(CommandReason::EarlierCrash {
                node: active.view.name(host),
                crash: failure.text.clone(),
            }));
        }
    }

    Ok(())
}

/// Fails if the halt of this node in the earlier roll forbids the new one.
fn check_halt(active: ActiveRoll<'_>, earlier: &Job, turn: &Turn) -> Result<(), Wait> {
    let is_accepted = turn.alarm.is_some_and(|risk| active.context.accepts(risk));
    if !turn.has_failed_with_change()
        || is_accepted
        || effect::is_reverted(active.context, earlier, turn.host)
    {
        return Ok(());
    }

    let risk = if repeats(&earlier.changes, &active.job.changes) { turn.alarm } else { None };
    if risk.is_none() && active.roll.hosts().any(|host| host == turn.host) {
        return Ok(());
    }

    Err(Wait::refused(CommandReason::EarlierHalt {
        node: turn.node.clone(),
        began_at: earlier.began_at,
        error: turn.error.clone(),
        risk,
    }))
}

/// Whether the second change leaves all of the first as it is, however its values are spelled.
fn repeats(first: &Changes, second: &Changes) -> bool {
    let is_same_command = first.prepare == second.prepare && first.scripts == second.scripts;
    if first.prepare.is_some() && !is_same_command {
        return false;
    }

    let after_first = diff::applied(&Keys::new(), &first.settings);
    let after_both = diff::applied(&after_first, &second.settings);
    let value = |keys: &Keys, key: &str| {
        let value = values::unquoted(values::get(keys, key)?);
        Some(value.as_f64().map_or(value, Value::from))
    };

    first.settings.keys().all(|key| value(&after_first, key) == value(&after_both, key))
}

#[test]
fn another_spelling_corrects_nothing() {
    let changes = |text: &str| Changes {
        settings: text
            .split(';')
            .map(|it| it.split_once('=').unwrap())
            .map(|(key, it)| (key.into(), Some(it.into())))
            .collect(),
        ..Changes::default()
    };
    for (second, is_same) in [
        ("a=100.0", true),
        ("a='100';b=1", true),
        ("m={k: yes}", true),
        ("a=101", false),
        ("m={j: 1}", false),
    ] {
        assert_eq!(repeats(&changes("a=100;m.k=true"), &changes(second)), is_same, "{second}");
    }
}
