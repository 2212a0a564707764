//! Checks that a node in `synchronize` never changes the schema for its clients. The rule also
//! covers changes that were in progress when the node entered `synchronize`. This is invariant S1
//! in `node/README.md`.

use super::{Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::upgrade::UpgradeState;

pub struct Drained;

impl Invariant for Drained {
    fn name(&self) -> &'static str {
        "S1 no schema change is in progress in synchronize"
    }

    fn on_turn(&mut self, turn: &Turn, events: &mut Events) -> Verdict {
        for change in &turn.changes {
            match (change.upgrade_state, change.wrote) {
                (UpgradeState::Synchronize, true) => {
                    return Err("it changed the schema for a client in synchronize".into());
                }
                (UpgradeState::Recovery, true) => events.count("schema change in recovery"),
                (UpgradeState::PreRaft, true) => events.count("schema change by gossip"),
                _ => {}
            }
        }
        Ok(())
    }
}
