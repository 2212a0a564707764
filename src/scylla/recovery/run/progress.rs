//! Counts the work that a long step has left.

use super::context::Context;
use crate::{scylla::supervisor::Supervisor, stored::journal::Advance};

pub(super) enum Count {
    /// It has nothing that can be counted.
    Nothing,
    /// The count cannot be read now, so the last one stays.
    Unread,
    /// The unit of the work, and how many units are left.
    Left(String, usize),
    /// The unit of the work, and the percentage that is done.
    Percent(String, usize),
}

impl Count {
    /// Returns the progress to store.
    pub fn advance(self, context: Context<'_>) -> Option<Advance> {
        match self {
            Self::Nothing => None,
            Self::Unread => context.state.advance.clone(),
            Self::Left(unit, left) => Some(advanced(context, unit, left)),
            Self::Percent(unit, done) => Some(Advance {
                total: 100,
                ..advanced(context, unit, 100_usize.saturating_sub(done))
            }),
        }
    }
}

fn advanced(context: Context<'_>, unit: String, left: usize) -> Advance {
    let before = context.state.advance.as_ref().filter(|before| before.unit == unit);

    match before {
        Some(same) if same.left == left => same.clone(),
        _ => {
            let total = before.map_or(left, |before| before.total.max(left));
            Advance { unit, left, total, at: context.input.now }
        }
    }
}

/// Describes a step that runs.
pub(super) fn described(context: Context<'_>, step: &str, advance: Option<&Advance>) -> String {
    match advance {
        Some(advance) if !Supervisor::of(context.inventory()).shows_progress_apart => {
            format!("{step}: {advance}")
        }
        _ => step.to_owned(),
    }
}
