//! Checks that the upgrade state of a node only advances: from `use_pre_raft_procedures` to
//! `synchronize`, and then to `use_post_raft_procedures`. The exceptions are:
//!
//! * A node that is alone in its group may pass through all states in one transaction, because no
//!   other node has to see them.
//! * A node may enter `recovery`, but only at a person's request or as part of a recovery plan. On
//!   leaving `recovery`, it resumes its previous state. A node that had completed the upgrade goes
//!   back to `synchronize` instead.
//! * A node that has deleted its group begins the upgrade again.

use super::{Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::{ids::HostId, store::Point, upgrade::UpgradeState};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct OneWay {
    /// The greatest state that each host has reached, and whether the host is in recovery.
    hosts: BTreeMap<HostId, (UpgradeState, bool)>,
}

impl Invariant for OneWay {
    fn name(&self) -> &'static str {
        "states go one way"
    }

    fn on_turn(&mut self, turn: &Turn, _: &mut Events) -> Verdict {
        let (before, in_recovery) =
            self.hosts.get(&turn.host).copied().unwrap_or((UpgradeState::PreRaft, false));
        // A host that forgets its group while it joins the ring begins anew.
        let before = if turn.passes(Point::GroupForgotten) && !in_recovery {
            UpgradeState::PreRaft
        } else {
            before
        };
        let is_alone = turn.group.as_ref().is_some_and(|group| group.hosts.iter().eq([&turn.host]));
        let is_legal = match (turn.upgrade_state, in_recovery) {
            (UpgradeState::Recovery, _) => in_recovery || turn.passes(Point::Recovery),
            (upgrade_state, true) => upgrade_state >= before.min(UpgradeState::Synchronize),
            (upgrade_state, false) => {
                upgrade_state >= before
                    && (before > UpgradeState::PreRaft
                        || upgrade_state < UpgradeState::PostRaft
                        || is_alone)
            }
        };
        let before =
            if turn.passes(Point::GroupForgotten) { UpgradeState::PreRaft } else { before };
        let reached =
            if turn.upgrade_state == UpgradeState::Recovery { before } else { turn.upgrade_state };
        self.hosts.insert(turn.host, (reached, turn.upgrade_state == UpgradeState::Recovery));
        if is_legal {
            Ok(())
        } else {
            Err(format!(
                "it went from {before} to {}, in recovery before: {in_recovery}",
                turn.upgrade_state
            ))
        }
    }
}
