//! Finds the rows that a survivor has at the first write, and loses during the recovery. A new
//! group 0 finishes the work that was in flight, and deletes a replica without a look at the others.

use crate::{
    scylla::facts::{
        cluster::{ClusterFacts, Replicas, ReplicationChange, TabletMove},
        placement::{AUDIT, Location, Placement, Range, Spread, keyspace_of},
    },
    stored::journal::{Exposure, LostRange, TableLoss},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The stages in which the former replica of a tablet, or the unfinished one, is deleted already.
const CLEANED: [&str; 2] = ["end_migration", "revert_migration"];
/// From this step on, a join or a decommission goes forward even without its new replicas.
const FORWARD: &str = "write both read new";

/// The replicas of all data at one moment.
pub(super) struct Ranges<'a> {
    pub placement: &'a Placement,
    pub members: &'a BTreeMap<Uuid, Location>,
    pub lost: &'a BTreeSet<Uuid>,
}

/// Returns the tables whose `TRUNCATE` waits or runs.
pub(super) fn truncated(placement: &Placement, cluster_facts: &ClusterFacts) -> Vec<String> {
    let Some(activity) = &cluster_facts.activity else { return Vec::new() };

    let tables = placement.tables.iter().filter(|table| activity.truncations.contains(&table.id));
    tables.map(|table| format!("{}.{}", table.keyspace, table.name)).collect()
}

impl Ranges<'_> {
    fn spreads(&self) -> impl Iterator<Item = Spread<'_>> {
        let placement = self.placement;
        placement.spreads(self.members, move |name| name == AUDIT || placement.is_of_users(name))
    }

    /// Tablets name a replaced host until they are rebuilt.
    fn survives(&self, host: &Uuid) -> bool {
        !self.lost.contains(host) && self.members.contains_key(host)
    }

    /// Returns the tables that a snapshot can fill. Views follow their tables, and the state of
    /// Paxos must not return.
    fn loadable(&self, spread: &Spread<'_>) -> Vec<String> {
        let mut names: Vec<_> = if spread.tables.is_empty() {
            let all = self.placement.table_names.iter();
            all.filter(|name| spread.keyspaces.contains(&keyspace_of(name))).cloned().collect()
        } else {
            spread.tables.iter().map(|table| format!("{}.{table}", spread.keyspaces[0])).collect()
        };

        names.retain(|name| !self.placement.views.contains(name) && !name.ends_with("$paxos"));
        names
    }

    /// Returns each table that will lose a last surviving replica, with the share of its tokens.
    pub fn expected(&self, cluster_facts: &ClusterFacts) -> BTreeMap<String, f64> {
        let mut tables = BTreeMap::new();
        let Some(activity) = &cluster_facts.activity else { return tables };

        let goes_forward = cluster_facts
            .vitals
            .values()
            .any(|vitals| vitals.transition.as_deref() == Some(FORWARD));
        if activity.moves.is_empty() && activity.changes.is_empty() && !goes_forward {
            return tables;
        }

        let mut moves = BTreeMap::<&str, Vec<_>>::new();
        for transition in &activity.moves {
            moves.entry(&transition.table).or_default().push(transition);
        }

        for spread in self.spreads() {
            let keyspace = spread.keyspaces[0];
            let changes: Vec<_> =
                activity.changes.iter().filter(|change| change.keyspace == keyspace).collect();
            let own =
                spread.tables.iter().find_map(|table| moves.get(&*format!("{keyspace}.{table}")));
            let transitions = Transitions::new(own.map_or(&[], Vec::as_slice), &spread.ranges);

            let mut share = 0.0;
            for (_, range, part) in spread.parts() {
                // The former owners of a vnode keep its rows until their next cleanup.
                let is_dropped = if spread.tables.is_empty() {
                    goes_forward && !range.replicas.iter().any(|host| self.survives(host))
                } else {
                    self.is_dropped(range, transitions.of(range), &changes)
                };
                share += if is_dropped { part } else { 0.0 };
            }

            if share > 0.0 {
                tables.extend(self.loadable(&spread).into_iter().map(|name| (name, share)));
            }
        }

        for name in truncated(self.placement, cluster_facts) {
            tables.remove(&name);
        }
        tables
    }

    /// Whether a survivor has rows of this tablet now, and none has when ScyllaDB is done with it.
    fn is_dropped(
        &self,
        tablet: &Range,
        transition: Option<&TabletMove>,
        changes: &[&ReplicationChange],
    ) -> bool {
        let (mut holders, mut keepers) = (tablet.replicas.clone(), tablet.replicas.clone());

        if let Some(transition) = transition {
            if !CLEANED.contains(&transition.stage.as_str()) {
                holders.extend(transition.source.into_iter().chain(transition.target));
            }

            match (transition.source, transition.target) {
                // A lowering streams nothing, so it never rolls back.
                (Some(source), None) => keepers.retain(|host| *host != source),
                // The target takes the place of its source in the list.
                (Some(source), Some(target))
                    if self.survives(&source) && self.survives(&target) =>
                {
                    keepers
                        .iter_mut()
                        .filter(|host| **host == source)
                        .for_each(|host| *host = target);
                }
                _ => {}
            }
        }
        for change in changes {
            self.apply(change, &mut keepers);
        }

        holders.iter().any(|host| self.survives(host))
            && !keepers.iter().any(|host| self.survives(host))
    }

    /// Keeps the first replicas of each data centre, or those in the named racks, as ScyllaDB does.
    fn apply(&self, change: &ReplicationChange, replicas: &mut Vec<Uuid>) {
        let mut counts = BTreeMap::<&String, usize>::new();

        replicas.retain(|host| {
            let Some(Location { data_center: Some(place), rack, .. }) = self.members.get(host)
            else {
                return true;
            };
            let count = counts.entry(place).or_default();
            *count += 1;

            match change.places.get(place) {
                Some(Replicas::Count(wanted)) => *count <= *wanted,
                Some(Replicas::Racks(racks)) => {
                    rack.as_ref().is_some_and(|rack| racks.contains(rack))
                }
                None => true,
            }
        });
    }

    /// Returns the tables with a range that has no surviving replica, although the plan has
    /// promised one.
    pub fn beyond(&self, promised: &[TableLoss]) -> Vec<String> {
        let mut losses = BTreeMap::<&str, Vec<_>>::new();
        for loss in promised.iter().filter(|loss| loss.billionths.contains_key(&Exposure::Lost)) {
            for table in &loss.tables {
                losses.entry(table).or_default().push(loss);
            }
        }

        let is_empty = |range: &Range| {
            !range.replicas.is_empty() && range.replicas.iter().all(|host| self.lost.contains(host))
        };
        let mut tables = Vec::new();

        for spread in self.spreads().filter(|spread| spread.ranges.iter().any(is_empty)) {
            let name = format!("{}.{}", spread.keyspaces[0], spread.tables.first().unwrap_or(&"*"));
            let promise = Promise::new(losses.get(name.as_str()).map_or(&[], Vec::as_slice));

            let empty = spread.parts().filter(|(_, range, _)| is_empty(range));
            if !promise.covers(empty.map(|(after, range, share)| (after, range.last, share))) {
                tables.extend(self.loadable(&spread));
            }
        }

        tables
    }
}

/// The transitions of one table, by the last token of their tablets.
struct Transitions<'a>(BTreeMap<i64, &'a TabletMove>);

impl<'a> Transitions<'a> {
    /// Facts of a former release lack the tokens. Each of their transitions goes to a tablet of its
    /// source, which is exact if all tablets have one.
    fn new(moves: &[&'a TabletMove], tablets: &[Range]) -> Self {
        let mut known = BTreeMap::new();

        for transition in moves {
            let is_free = |tablet: &&Range| {
                !known.contains_key(&tablet.last)
                    && transition.source.is_some_and(|host| tablet.replicas.contains(&host))
            };
            let last = transition.last_token.or_else(|| Some(tablets.iter().find(is_free)?.last));
            known.extend(last.map(|last| (last, *transition)));
        }

        Self(known)
    }

    fn of(&self, tablet: &Range) -> Option<&'a TabletMove> {
        self.0.get(&tablet.last).copied()
    }
}

/// The tokens of one table that the plan has called lost.
struct Promise {
    /// The first and the last token of each stretch. No two touch.
    stretches: BTreeMap<i64, i64>,
    share: f64,
    /// Whether the journal has kept only some of its ranges.
    is_cut: bool,
}

/// Returns the tokens above `after`, up to `last`, as stretches that do not wrap around.
fn stretches(after: i64, last: i64) -> Vec<(i64, i64)> {
    match after.checked_add(1) {
        Some(first) if after < last => vec![(first, last)],
        Some(first) => vec![(i64::MIN, last), (first, i64::MAX)],
        None => vec![(i64::MIN, last)],
    }
}

impl Promise {
    /// A share is stored in billionths.
    const ROUNDING: f64 = 1e-8;

    fn new(losses: &[&TableLoss]) -> Self {
        const TOKENS: f64 = 18_446_744_073_709_551_616.0;

        let ranges = losses.iter().flat_map(|loss| &loss.ranges);
        let lost = ranges.filter(|range| range.exposure == Exposure::Lost);
        let parts: BTreeSet<_> =
            lost.flat_map(|LostRange { after, last, .. }| stretches(*after, *last)).collect();

        let mut joined = BTreeMap::<i64, i64>::new();
        for (first, last) in parts {
            match joined.values_mut().next_back().filter(|end| first.saturating_sub(1) <= **end) {
                Some(end) => *end = last.max(*end),
                None => drop(joined.insert(first, last)),
            }
        }

        #[expect(clippy::cast_precision_loss, reason = "a share needs few digits")]
        let kept: f64 =
            joined.iter().map(|(first, last)| last.abs_diff(*first) as f64 / TOKENS).sum();
        let shares = losses.iter().filter_map(|loss| loss.billionths.get(&Exposure::Lost));
        let share = f64::from(shares.max().copied().unwrap_or_default()) / 1e9;

        Self { stretches: joined, share, is_cut: kept + Self::ROUNDING < share }
    }

    /// Each range has the token before it, its last token, and its share. A split or a merge changes
    /// the ranges, so only their tokens count.
    fn covers(&self, mut ranges: impl Iterator<Item = (i64, i64, f64)>) -> bool {
        if self.is_cut {
            return ranges.map(|(.., share)| share).sum::<f64>() <= self.share + Self::ROUNDING;
        }

        let has = |(first, last): (i64, i64)| {
            self.stretches.range(..=first).next_back().is_some_and(|(_, end)| last <= *end)
        };
        ranges.all(|(after, last, _)| stretches(after, last).into_iter().all(has))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::{
        facts::{
            cluster::Activity,
            placement::{Replication, TabletTable},
        },
        recovery::exposure,
    };

    fn host(number: u128) -> Uuid {
        Uuid::from_u128(number)
    }

    /// Hosts 1 and 2 survive, and 3 and 4 are lost. Each is in a rack of its own.
    fn judged<T>(tablets: &[(i64, &[u128])], judge: impl Fn(&Ranges<'_>) -> T) -> T {
        let range = |(last, hosts): &(i64, &[u128])| Range {
            last: *last,
            replicas: hosts.iter().copied().map(host).collect(),
        };
        let table = TabletTable {
            keyspace: "shop".into(),
            name: "rows".into(),
            tablets: tablets.iter().map(range).collect(),
            ..TabletTable::default()
        };
        let placement = Placement {
            keyspaces: [("shop".into(), Replication::default())].into(),
            tables: vec![table],
            ..Placement::default()
        };
        let member = |number| {
            let rack = Some(format!("r{number}"));
            (host(number), Location { data_center: Some("dc".into()), rack, ..Location::default() })
        };

        let (members, lost) = ([1, 2, 3, 4].map(member).into(), [3, 4].map(host).into());
        judge(&Ranges { placement: &placement, members: &members, lost: &lost })
    }

    fn is_expected(replicas: &[u128], activity: Activity) -> bool {
        let cluster_facts = ClusterFacts { activity: Some(activity), ..ClusterFacts::default() };
        judged(&[(i64::MAX, replicas)], |ranges| {
            ranges.expected(&cluster_facts).contains_key("shop.rows")
        })
    }

    #[test]
    fn a_transition_drops_the_last_survivor_only_if_it_goes_forward() {
        // From `write_both_read_new` on, the placement has the new replicas.
        for (replicas, stage, source, target, is_dropped) in [
            (&[3, 4, 1][..], "allow_write_both_read_old", Some(1), None, true),
            (&[3, 2, 1], "allow_write_both_read_old", Some(1), None, false),
            (&[3, 1], "streaming", Some(1), Some(4), false),
            (&[3, 1], "streaming", Some(1), Some(2), false),
            (&[3, 4], "streaming", Some(4), Some(1), true),
            (&[3, 4], "write_both_read_new", Some(1), Some(4), true),
            (&[3, 4], "cleanup", Some(1), Some(4), true),
            (&[3, 4], "end_migration", Some(1), Some(4), false),
            (&[3, 4], "repair", None, None, false),
        ] {
            let transition = TabletMove {
                table: "shop.rows".into(),
                stage: stage.into(),
                source: source.map(host),
                target: target.map(host),
                last_token: Some(i64::MAX),
                ..TabletMove::default()
            };
            let activity = Activity { moves: vec![transition], ..Activity::default() };

            assert_eq!(is_expected(replicas, activity), is_dropped, "{replicas:?} {stage}");
        }
    }

    #[test]
    fn a_queued_lowering_keeps_the_first_replicas_or_the_named_racks() {
        let racks = |names: [&str; 2]| Replicas::Racks(names.map(Into::into).into());

        for (replicas, wanted, is_truncated, is_dropped) in [
            ([3, 4, 1], Replicas::Count(2), false, true),
            ([3, 4, 1], Replicas::Count(2), true, false),
            ([3, 1, 4], Replicas::Count(2), false, false),
            ([3, 4, 1], Replicas::Count(4), false, false),
            ([1, 3, 4], racks(["r3", "r4"]), false, true),
            ([3, 4, 1], racks(["r1", "r4"]), false, false),
        ] {
            let change = ReplicationChange {
                keyspace: "shop".into(),
                places: [("dc".into(), wanted)].into(),
            };
            let activity = Activity {
                changes: vec![change],
                truncations: is_truncated.then(Uuid::nil).into_iter().collect(),
                ..Activity::default()
            };

            assert_eq!(is_expected(&replicas, activity), is_dropped, "{replicas:?}");
        }
    }

    #[test]
    fn only_a_range_outside_of_the_promised_loss_counts() {
        let before: &[(i64, &[u128])] = &[(-10, &[3, 4]), (0, &[3, 4]), (i64::MAX, &[3, 1])];
        let promised = judged(before, |it| exposure::of(it.placement, it.members, it.lost));
        let cut: Vec<_> =
            promised.iter().map(|it| TableLoss { ranges: vec![], ..it.clone() }).collect();

        let merged: &[(i64, &[u128])] = &[(0, &[3, 4]), (i64::MAX, &[3, 1])];
        let split: &[(i64, &[u128])] = &[(-20, &[3, 4]), (0, &[3, 4]), (i64::MAX, &[3, 2])];
        let lowered: &[(i64, &[u128])] = &[(-10, &[3]), (0, &[3]), (i64::MAX, &[3])];

        for promise in [&promised, &cut] {
            for (after, tables) in [(before, 0), (merged, 0), (split, 0), (lowered, 1)] {
                assert_eq!(
                    judged(after, |ranges| ranges.beyond(promise)).len(),
                    tables,
                    "{after:?}"
                );
            }
        }
        assert_eq!(judged(before, |ranges| ranges.beyond(&[])), ["shop.rows"]);
    }
}
