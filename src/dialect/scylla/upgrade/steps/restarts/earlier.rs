//! Keeps a new roll from spreading a change that is on some nodes already, and may have failed there.

use super::Restarts;
use crate::{
    dialect::scylla::{
        procedure::runner::Wait,
        roll::Batch,
        settings::{values, values::Keys},
        upgrade::checks::effect,
    },
    model::{
        guidance::Notice,
        journal::{Job, Turn, TurnStage},
        outline::{Entry, Section},
        request::{Changes, Risk},
        text::listed,
    },
};
use serde_json::Value;

/// Whether the second change leaves all of the first as it is, however its values are spelled.
fn repeats(first: &Changes, second: &Changes) -> bool {
    let values = |all: &[&Changes]| -> Vec<Option<Value>> {
        let mut keys = Keys::new();
        for (key, value) in all.iter().flat_map(|it| &it.settings) {
            values::set(&mut keys, key, value.as_deref());
        }
        let plain = |it: Value| it.as_f64().map_or(it, Value::from);
        first
            .settings
            .keys()
            .map(|key| values::get(&keys, key).map(values::unquoted).map(plain))
            .collect()
    };
    let corrects_command = first.prepare.is_some()
        && (&first.prepare, &first.scripts) != (&second.prepare, &second.scripts);
    !corrects_command && values(&[first]) == values(&[first, second])
}

impl Restarts<'_> {
    /// Returns the hosts that run with the change, unless all do, or the journal has this roll.
    pub(super) fn early(&self) -> Batch {
        if self.is_stored || self.context.by_spec() || self.context.is_rollback() {
            return Batch::new();
        }
        let has_change = |&host: &_| {
            let effect =
                effect::of(self.context, self.view, &self.job, &Turn { host, ..Turn::default() });
            effect.miss.is_none() && !effect.is_reverted && !effect.is_unread
        };
        let (early, others): (Batch, Batch) =
            self.view.facts().map(|it| it.host_id).partition(has_change);
        if others.is_empty() { others } else { early }
    }

    /// Says why the halt of this node in the journal's roll forbids this one.
    fn inherited_halt(&self, earlier: &Job, turn: &Turn) -> Option<String> {
        let has_failed = turn.is_suspect || (turn.stage == TurnStage::Failed && turn.was_stopped());
        if !has_failed
            || turn.alarm.is_some_and(|it| self.context.accepts(it))
            || effect::is_reverted(self.context, earlier, turn.host)
        {
            return None;
        }
        let way = match turn.alarm.filter(|_| repeats(&earlier.changes, &self.job.changes)) {
            Some(risk) => {
                format!(
                    "This command has the same change. Correct it, or add --accept {}",
                    risk.name()
                )
            }
            None if self.record.turns.iter().any(|it| it.host == turn.host) => return None,
            None => "Name that node, too: it must go first".into(),
        };
        let error = turn
            .error
            .iter()
            .filter_map(|it| it.lines().next())
            .flat_map(|it| [": ", it])
            .collect::<String>();
        Some(format!(
            "{} has failed in the roll of {:.0}{error}. {way}. `roll --resume` continues that roll, and `roll --rollback` undoes it.",
            turn.node, earlier.began_at
        ))
    }

    /// Fails if the change has failed before. Otherwise tells the plan which nodes have it without a record.
    pub(super) fn judge_earlier(&self) -> Result<Option<Section>, Wait> {
        let (context, early) = (self.context, self.early());
        let earlier = context.memory().and_then(|it| it.job.as_ref()).filter(|it| {
            !self.is_stored
                && !context.is_rollback()
                && it.undoes.is_none()
                && it.changes.overlaps(&self.job.changes)
        });
        let mut turns = context.input.journal.roll.iter().flat_map(|it| &it.turns);
        let crash = || {
            early.iter().filter(|_| !context.accepts(Risk::Crash)).find_map(|&host| {
                let mishap = context.inspection(host)?.mishap.as_ref().filter(|it| it.is_crash)?;
                Some(format!(
                    "{} has this change already, and {}. To spread the change all the same, add --accept crash.",
                    self.view.name(host),
                    mishap.text.lines().next()?
                ))
            })
        };
        if let Some(why) = turns.find_map(|it| self.inherited_halt(earlier?, it)).or_else(crash) {
            return Err(Wait::telling(Notice::Refused(vec![Entry::Item(why)])));
        }
        let unknown: Vec<_> = early
            .iter()
            .filter(|it| !self.job.former.contains_key(it))
            .map(|it| self.view.name(*it))
            .collect();
        Ok((!unknown.is_empty()).then(|| {
            Section::new(
                format!(
                    "The cluster is partly changed: the change is on {} already, and no unfinished run is known.",
                    listed(&unknown)
                ),
                [Entry::item("An earlier run may have halted there. Only its journal has the reason and the former values: give it with --journal.")],
            )
        }))
    }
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
