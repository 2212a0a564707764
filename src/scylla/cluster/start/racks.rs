//! The start conditions for keyspaces with tablets: their replicas must fit the racks
//! (`assert_rf_rack_valid_keyspace` in `locator/tablets.cc`). A dead member counts like any other.

use super::{Start, Violation};
use crate::{
    scylla::{
        cluster::members::{Member, State, UNKNOWN_PLACE},
        facts::{cluster::TabletKeyspace, placement::Replication, states::Standing},
    },
    text::counted,
};
use std::collections::{BTreeMap, BTreeSet};

const OPTION: &str = "rf_rack_valid_keyspaces";
/// From this series on, a view makes the check fatal, and a rack can be in transition.
const STRICT: (u32, u32) = (2026, 1);

/// The racks of one data centre whose nodes have tokens.
#[derive(Default)]
struct Racks<'a> {
    normal: BTreeSet<&'a str>,
    /// Those with a node that joins or leaves.
    changing: BTreeSet<&'a str>,
}

impl Racks<'_> {
    /// Says why these replicas do not fit.
    fn misfit(&self, place: &str, replication: &Replication) -> Option<String> {
        if let Some(named) = replication.1.get(place) {
            let missing = named.iter().find(|rack| !self.normal.contains(rack.as_str()))?;
            return Some(format!("names the rack {missing}, in which {place} has no node"));
        }

        let (copies, racks) = (*replication.0.get(place)?, self.normal.len());
        let is_changing = !self.changing.is_subset(&self.normal);
        if (copies == 1 && racks > 0) || (copies == racks && !is_changing) {
            return None;
        }

        let change = if is_changing { ", and a rack joins or leaves" } else { "" };
        Some(format!(
            "has {} in {place}, which has {}{change}",
            counted(copies, "replica"),
            counted(racks, "rack")
        ))
    }
}

impl<'a> Start<'a> {
    fn is_strict(&self) -> bool {
        self.release.lineage() >= STRICT
    }

    fn tablet_keyspaces(
        &self,
    ) -> impl Iterator<Item = (&'a String, &'a TabletKeyspace, &'a Replication)> + use<'a> {
        self.view.cluster_facts.activity.iter().flat_map(|activity| {
            let all = activity.tablet_keyspaces.iter();
            all.filter_map(|(name, keyspace)| Some((name, keyspace, activity.keyspaces.get(name)?)))
        })
    }

    /// Returns the racks of each data centre. `None` if the place of a member is unknown, or if no
    /// keyspace has tablets.
    fn racks(&self) -> Option<BTreeMap<&'a str, Racks<'a>>> {
        self.tablet_keyspaces().next()?;

        let mut places = BTreeMap::<_, Racks<'_>>::new();
        for member in &self.view.members {
            if member.data_center == UNKNOWN_PLACE || member.rack == UNKNOWN_PLACE {
                return None;
            }

            let racks = places.entry(member.data_center.as_str()).or_default();
            if self.view.is_arbiter(member.host_id) {
                continue;
            }

            match (self.standing(member), self.is_strict()) {
                (Standing::Joining | Standing::Leaving, true) => {
                    racks.changing.insert(&member.rack)
                }
                (Standing::Joining, false) => false,
                _ => racks.normal.insert(&member.rack),
            };
        }

        Some(places)
    }

    /// A request to leave counts from the moment in which it is queued.
    fn standing(&self, member: &Member) -> Standing {
        let mut open =
            self.view.requests().filter(|request| request.ended.is_none() && !request.is_abandoned);
        let request = open.find(|request| request.host == Some(member.host_id));

        match request.map(|request| request.kind.as_str()) {
            Some("leave" | "remove") => Standing::Leaving,
            Some("join") => Standing::Joining,
            _ if member.state == State::Leaving => Standing::Leaving,
            _ => Standing::Normal,
        }
    }
}

pub(super) fn validity(start: &Start<'_>) -> Vec<Violation> {
    let Some(places) = start.racks() else { return Vec::new() };
    let is_demanded = start.options.flag(OPTION, false) == Some(true);

    let mut violations = Vec::new();
    for (name, keyspace, replication) in start.tablet_keyspaces() {
        let misfit = places.iter().find_map(|(place, racks)| racks.misfit(place, replication));
        let Some(misfit) = misfit else { continue };

        if keyspace.has_views && start.is_strict() {
            violations.push(Violation {
                cause: format!(
                    "the keyspace {name} has tablets and a view or an index, and {misfit}"
                ),
                remedy: "Drop the views and indexes of that keyspace, or give it one replica in \
                         each rack."
                    .into(),
                needs_majority: true,
            });
        } else if is_demanded {
            violations.push(Violation::of_options(
                format!("{OPTION} is on, and the keyspace {name} {misfit}"),
                format!("Set {OPTION} to false, or give that keyspace one replica in each rack."),
            ));
        }
    }

    violations
}

pub(super) fn unknown_place(start: &Start<'_>) -> Vec<Violation> {
    let is_fatal = start.is_strict() || start.options.flag(OPTION, false) == Some(true);
    let Some(places) = start.racks().filter(|_| is_fatal) else { return Vec::new() };

    let of_keyspace = |(name, keyspace, replication): (_, &TabletKeyspace, &Replication)| {
        let mut named = replication.0.keys().chain(&keyspace.unused_places);
        let place = named.find(|place| !places.contains_key(place.as_str()))?;

        let cause =
            format!("the keyspace {name} has tablets, and names {place}, which has no node");
        Some(if start.is_strict() {
            let remedy = format!("Take {place} out of its replication with ALTER KEYSPACE.");
            Violation { cause, remedy, needs_majority: true }
        } else {
            Violation::of_options(cause, format!("Set {OPTION} to false."))
        })
    };
    start.tablet_keyspaces().filter_map(of_keyspace).collect()
}

pub(super) fn rack_lists(start: &Start<'_>) -> Vec<Violation> {
    if start.options.flag("enforce_rack_list", false) != Some(true) {
        return Vec::new();
    }

    let mut violations = Vec::new();
    for (name, keyspace, replication) in start.tablet_keyspaces() {
        let has_number = replication.0.keys().any(|place| !replication.1.contains_key(place));
        if has_number || !keyspace.unused_places.is_empty() {
            violations.push(Violation::of_options(
                format!("enforce_rack_list is on, and the keyspace {name} names no racks"),
                "Set enforce_rack_list to false, until each keyspace with tablets names its racks.",
            ));
        }
    }

    violations
}
