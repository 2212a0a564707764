//! The way on which a cluster gets group 0 back, by the releases and the topology of its nodes.
//!
//! In a recovery with a version upgrade, each survivor gets a newer release in the restart that the procedure with
//! `recovery_leader` needs anyway. No other moment works: a node that remembers its group starts a
//! release with other features only with a majority.

use super::view::View;
use crate::{
    scylla::{
        facts::node::{Facts, Migration},
        release::{Behavior, Release},
    },
    stored::request::Target,
};
use std::{collections::BTreeSet, fmt};
use uuid::Uuid;

/// The first series to which a recovery has upgraded.
const FIRST_TARGET: Target = Target { series: (2026, 1), patch: None };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    RecoveryState,
    Leader,
    /// ScyllaDB's procedure has defects on these releases, so no program carries it out.
    LeaderByHand,
    Jump(Target),
    NewCluster,
}

fn releases(nodes: &[&Facts]) -> BTreeSet<Release> {
    nodes.iter().filter_map(|facts| facts.version.parse().ok()).collect()
}

impl Way {
    pub fn of(nodes: &[&Facts], has_tablets: bool) -> Self {
        let is_on_raft = nodes.iter().all(|facts| facts.stored_topology == Migration::Raft);
        if is_on_raft && nodes.iter().all(|facts| facts.has(Behavior::RecoveryLeader)) {
            let has_defects = nodes.iter().any(|facts| is_left_to_person(facts));
            return if has_defects { Self::LeaderByHand } else { Self::Leader };
        }

        let series: BTreeSet<_> = releases(nodes).into_iter().map(Release::series).collect();
        if series.len() <= 1 && !has_tablets {
            return Self::RecoveryState;
        }

        nearest_target(nodes).map_or(Self::NewCluster, Self::Jump)
    }
}

impl View<'_> {
    /// Returns the way of this cluster. No version upgrade leads to a release whose start would fail.
    pub fn way(&self, has_tablets: bool) -> Way {
        let way = Way::of(&self.facts().collect::<Vec<_>>(), has_tablets);
        let target = match way {
            Way::Jump(target) => Some(target),
            Way::Leader | Way::LeaderByHand | Way::RecoveryState => None,
            Way::NewCluster => return way,
        };

        let must_restart_first = self.starts().any(|(_, start)| {
            start.with_release(target).violations().iter().any(|found| found.needs_majority)
        });
        if must_restart_first { Way::NewCluster } else { way }
    }
}

impl fmt::Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RecoveryState => {
                f.write_str("in recovery mode, with two restarts of each survivor")
            }
            Self::Leader => f.write_str("with recovery_leader, on the present release"),
            Self::LeaderByHand => {
                write!(f, "with recovery_leader: by hand, or with an install of {FIRST_TARGET}")
            }
            Self::Jump(target) => write!(
                f,
                "only with an install of {target} on each survivor, which ScyllaDB does not document"
            ),
            Self::NewCluster => f.write_str("only by loading snapshots into a new cluster"),
        }
    }
}

/// Returns the oldest release with which all these nodes can rejoin.
pub(crate) fn nearest_target(nodes: &[&Facts]) -> Option<Target> {
    let newest = releases(nodes).pop_last()?;
    let target = if newest.series() < FIRST_TARGET.series { FIRST_TARGET } else { newest.into() };

    objection(target, nodes).is_none().then_some(target)
}

/// Says why these nodes must not rejoin with this release.
pub(crate) fn objection(target: Target, nodes: &[&Facts]) -> Option<String> {
    if nodes.iter().any(|facts| facts.stored_topology != Migration::Raft) {
        return Some("A recovery can change the release only if the topology is on Raft.".into());
    }

    let releases = releases(nodes);
    let runs_series = releases.iter().any(|release| release.series() == target.series);
    if target.series < FIRST_TARGET.series && !runs_series {
        return Some(format!("A recovery installs no release before {FIRST_TARGET}."));
    }
    if !Behavior::RecoveryLeader.holds(target.release()) || has_defects(target.release()) {
        return Some(format!("{target} cannot recover group 0 safely with recovery_leader."));
    }

    for release in releases.into_iter().filter(|release| !target.is(*release)) {
        if target.release() < release {
            return Some(format!("{target} is older than {release}, which a survivor runs."));
        }
        if let Some(missing_path) = target.missing_path(release) {
            return Some(missing_path.text);
        }
    }

    // Only a node that runs it proves that the cluster meets its conditions.
    if !target.starts_on_gossip() && !runs_series {
        return Some(format!("No survivor runs {target}, whose nodes may refuse to start."));
    }

    None
}

/// Whether a recovery with a leader is only printed for this node's release.
pub(crate) fn is_left_to_person(facts: &Facts) -> bool {
    facts.version.parse().is_ok_and(has_defects)
}

/// Whether this release has `recovery_leader` without its fixes.
pub(crate) fn has_defects(release: Release) -> bool {
    Behavior::RecoveryLeaderIsFaulty.holds(release)
}

impl Facts {
    /// Whether this host is in the node's topology, but not in its group 0. After a recovery, the
    /// lost hosts are.
    pub(crate) fn is_left_out(&self, host: Uuid) -> bool {
        self.in_topology.contains(&host) && !self.has_in_group(host)
    }

    /// Whether this host has neither been removed nor replaced, wherever the topology is stored.
    pub(crate) fn has_member(&self, host: Uuid) -> bool {
        if self.is_on_gossip() {
            self.member_ids().any(|member| member == host)
        } else {
            self.in_topology.contains(&host)
        }
    }

    /// Returns the other lost hosts that the removal or the replacement of this one must name.
    pub(crate) fn to_ignore(&self, host: Uuid) -> Vec<Uuid> {
        if self.has(Behavior::ExcludeNode) {
            return Vec::new();
        }

        let others = self.in_topology.iter().copied().filter(|other| *other != host);
        others.filter(|other| self.is_left_out(*other)).collect()
    }
}
