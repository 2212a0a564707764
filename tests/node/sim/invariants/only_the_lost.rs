//! Checks that a recovery removes a host only if its machine was lost or a person has declared the
//! host dead. A recovery must never remove a host that is merely unreachable.
//!
//! Also checks that a recovery never deletes a group that still works, because such a group can
//! replace its lost members. A group still works if a majority of its voters have survived and have
//! completed the upgrade.
//!
//! Manual recoveries are not checked. The check also ignores a joining node that switches from one
//! group to another, because this switch is not part of a recovery plan.

use super::{Act, ClusterState, Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::{
    ids::{GroupId, HostId},
    status::PlanState,
    upgrade::UpgradeState,
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct OnlyTheLost {
    /// Hosts that were lost or declared dead when the journal was last written. No plan is based on
    /// anything later.
    dead: BTreeSet<HostId>,
    /// The last group of each host.
    group_of: BTreeMap<HostId, GroupId>,
    groups: BTreeMap<GroupId, Group>,
}

#[derive(Default)]
struct Group {
    /// The applied index of the node that reported the voters.
    applied: u64,
    voters: BTreeSet<HostId>,
    /// The members that have ever completed the upgrade in this group.
    finals: BTreeSet<HostId>,
}

impl OnlyTheLost {
    fn learn(&mut self, turn: &Turn) {
        let Some(member) = &turn.group else { return };
        self.group_of.insert(turn.host, member.id);
        let group = self.groups.entry(member.id).or_default();
        if member.applied >= group.applied {
            (group.applied, group.voters) = (member.applied, member.voters.clone());
        }
        if turn.upgrade_state == UpgradeState::PostRaft {
            group.finals.insert(turn.host);
        }
    }

    /// Checks whether this host may forget its group.
    fn reset(&self, host: HostId) -> Verdict {
        let Some(group) = self.group_of.get(&host).and_then(|id| self.groups.get(id)) else {
            return Ok(());
        };
        let going_on: Vec<_> = group
            .voters
            .iter()
            .filter(|it| group.finals.contains(it) && !self.dead.contains(it))
            .collect();
        if going_on.len() * 2 > group.voters.len() {
            return Err(format!(
                "it forgets a group in which {going_on:?} of {} voters are final and not lost",
                group.voters.len()
            ));
        }
        Ok(())
    }
}

impl Invariant for OnlyTheLost {
    fn name(&self) -> &'static str {
        "a recovery removes only lost hosts"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, _: &mut Events) -> Verdict {
        if let Act::Wrote { .. } = act {
            let declared =
                cluster.object.into_iter().flat_map(|object| &object.spec.recovery.confirm_dead);
            self.dead.extend(
                declared
                    .filter_map(|dead| dead.host_id.parse::<HostId>().ok())
                    .chain(cluster.gone.iter().copied()),
            );
        }
        Ok(())
    }

    fn on_turn(&mut self, turn: &Turn, events: &mut Events) -> Verdict {
        if turn.persist.points.is_empty() {
            return Ok(());
        }
        if let Some(stored) = turn.plan().filter(|stored| stored.state != PlanState::Withdrawn) {
            if let Some(host) = stored.plan.excluded.iter().find(|host| !self.dead.contains(host)) {
                return Err(format!(
                    "plan {} removes {host}, which is neither lost nor declared dead",
                    stored.plan.number
                ));
            }
            if turn.resets() {
                events.count("group forgotten by a plan");
                self.reset(turn.host)?;
            }
        }
        self.learn(turn);
        Ok(())
    }
}
