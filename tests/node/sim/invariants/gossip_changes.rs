//! Checks that after a node has completed the upgrade, no other node changes the schema through
//! gossip. The only exceptions are nodes in recovery mode, and nodes that have deleted their group
//! for a recovery. This is invariant S6 in `node/README.md`.

use super::{Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::{
    ids::{HostId, Incarnation},
    store::Point,
    upgrade::UpgradeState,
};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct GossipChanges {
    /// The name of the first node that completed the upgrade in each incarnation of the group.
    first: BTreeMap<Incarnation, String>,
    /// Hosts that have deleted their group for a recovery. The value is the incarnation of that
    /// group, a number that grows with each new group. Such a host may change the schema through
    /// gossip until it joins the new group.
    forgotten: BTreeMap<HostId, Incarnation>,
}

impl Invariant for GossipChanges {
    fn name(&self) -> &'static str {
        "S6 no schema change by gossip once a node is final"
    }

    fn on_turn(&mut self, turn: &Turn, _: &mut Events) -> Verdict {
        if turn.passes(Point::GroupForgotten) {
            self.forgotten.insert(turn.host, turn.incarnation);
        }
        // Treat a host that was never in a group (incarnation 0) as a member of the first group
        // (incarnation 1). Such a host may have missed the upgrade. Even so, it must not change the
        // schema by gossip once a member of the first group has completed the upgrade. These tests
        // in `tests/node/model/traces.rs` show how a host could miss the upgrade:
        // - `trace_53_a_joining_node_that_founds_a_group`
        // - `trace_71_a_join_approval_that_is_not_recorded`
        // - `trace_71_a_join_approval_that_comes_too_late`
        let era = turn.incarnation.max(Incarnation(1));
        let changed = turn
            .changes
            .iter()
            .any(|change| change.wrote && change.upgrade_state != UpgradeState::Recovery);
        let counts = changed && self.forgotten.get(&turn.host) != Some(&turn.incarnation);
        if let Some(first) = self.first.get(&era).filter(|_| counts) {
            return Err(format!("it changed the schema by gossip, and {first} is final"));
        }
        if turn.passes(Point::Final) {
            self.first.entry(turn.incarnation).or_insert_with(|| turn.name.clone());
        }
        Ok(())
    }
}
