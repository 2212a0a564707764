//! Checks that the schemas of all nodes are equal row by row, timestamps included. The check runs
//! at the end of a run, when all nodes have completed the upgrade and no change is in progress.
//! This is invariant S7 in `node/README.md`. Old tombstones may differ, because the nodes purge
//! them at different times.

use super::{Invariant, Verdict};
use crate::events::Events;
use group0_core::schema::{Rows, Schema};

pub struct EqualRows;

impl Invariant for EqualRows {
    fn name(&self) -> &'static str {
        "S7 schemas are equal"
    }

    fn at_end(&mut self, schemas: &[(String, Rows)], _: &mut Events) -> Verdict {
        let Some(((first, rows), others)) = schemas.split_first() else { return Ok(()) };
        let differs = |other: &Rows| other.cells != rows.cells || other.newest() != rows.newest();
        if let Some((name, other)) = others.iter().find(|(_, other)| differs(other)) {
            let (ours, theirs) = (
                Schema::from_rows(rows).rows_missing_from(other),
                Schema::from_rows(other).rows_missing_from(rows),
            );
            let keys = |missing: &Rows| {
                missing.keys().take(3).map(|key| format!("{key:?}")).collect::<Vec<_>>().join(" ")
            };
            return Err(format!(
                "{first} has [{}] over {name}, which has [{}] over it",
                keys(&ours),
                keys(&theirs)
            ));
        }
        Ok(())
    }
}
