//! Computes exactly which data lay on the lost hosts. This must happen before the recovery, because
//! a range without a living replica comes back empty, and ScyllaDB logs nothing about it.

use crate::{
    plan::quorum::Quorum,
    scylla::facts::placement::{AUDIT, AUTH, Location, Placement, Spread, keyspace_of, percent},
    stored::journal::{Exposure, LostRange, TableLoss},
    text::listed,
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const BILLION: f64 = 1e9;

/// The most entries that a text describes, and the most ranges that it shows for each. It names all.
const TABLES_MAX: usize = 20;
const RANGES_MAX: usize = 4;

/// Returns the loss of each table that had a replica on a lost host, the worst first.
pub(super) fn of(
    placement: &Placement,
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> Vec<TableLoss> {
    let all = placement
        .spreads(members, |name| name == AUDIT || placement.is_of_users(name))
        .map(|spread| loss(&spread, members, lost));
    let mut all: Vec<_> = all.filter(|loss| !loss.ranges.is_empty()).collect();

    // A loss names a view by itself, or by its keyspace.
    let mut views = BTreeMap::<String, Vec<&String>>::new();
    for view in &placement.views {
        views.entry(view.clone()).or_default().push(view);
        views.entry(format!("{}.*", keyspace_of(view))).or_default().push(view);
    }
    for loss in &mut all {
        let hit = loss.tables.iter().filter_map(|table| views.get(table)).flatten();
        loss.views = hit.copied().collect::<BTreeSet<_>>().into_iter().cloned().collect();
    }

    all.sort_by_cached_key(|loss| (loss.ranges[0].exposure, loss.tables.clone()));
    all
}

/// Whether a range of `system_auth` has no surviving replica.
pub(super) fn loses_roles(
    placement: &Placement,
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> bool {
    let mut spreads = placement.spreads(members, |name| name == AUTH);
    spreads.any(|spread| loss(&spread, members, lost).billionths.contains_key(&Exposure::Lost))
}

fn loss(
    spread: &Spread<'_>,
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> TableLoss {
    let (mut shares, mut ranges) = (BTreeMap::<_, f64>::new(), Vec::<LostRange>::new());
    for (after, range, share) in spread.parts() {
        let exposures = exposures(&range.replicas, members, lost);
        for exposure in &exposures {
            *shares.entry(*exposure).or_default() += share;
        }
        let Some(&exposure) = exposures.first() else { continue };
        match ranges
            .last_mut()
            .filter(|previous| (previous.last, previous.exposure) == (after, exposure))
        {
            Some(previous) => previous.last = range.last,
            None => ranges.push(LostRange { after, last: range.last, exposure }),
        }
    }

    ranges.sort_by_key(|range| range.exposure);
    let tables = spread.keyspaces.iter().flat_map(|keyspace| {
        let names = if spread.tables.is_empty() { &["*"] } else { &spread.tables[..] };
        names.iter().map(move |table| format!("{keyspace}.{table}"))
    });
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "at most a billion"
    )]
    let billionths = |share: f64| (share * BILLION).round().clamp(1.0, BILLION) as u32;

    let billionths =
        shares.into_iter().map(|(exposure, share)| (exposure, billionths(share))).collect();
    TableLoss { tables: tables.collect(), billionths, ranges, views: Vec::new() }
}

/// A write may be missing if all replicas that had to acknowledge it can be among the lost.
fn exposures(
    replicas: &[Uuid],
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> Vec<Exposure> {
    // Tablets name a replaced host until they are rebuilt.
    let describe = |host| match members.get(host) {
        Some(at) => (at.data_center.as_deref(), lost.contains(host)),
        None => (None, true),
    };
    let replicas: Vec<_> = replicas.iter().map(describe).collect();
    let gone = |counts: &dyn Fn(Option<&str>) -> bool| Quorum {
        up: replicas.iter().filter(|(place, is_gone)| counts(*place) && *is_gone).count(),
        voters: replicas.iter().filter(|(place, _)| counts(*place)).count(),
    };

    let all = gone(&|_| true);
    if all.up == 0 {
        return Vec::new();
    } else if all.up == all.voters {
        return vec![Exposure::Lost];
    }

    let is_local = replicas.iter().any(|(own, _)| gone(&|place| place == *own).is_majority());
    let levels = [
        (Exposure::Quorum, all.is_majority()),
        (Exposure::LocalQuorum, is_local),
        (Exposure::One, true),
    ];
    levels.into_iter().filter(|(_, holds)| *holds).map(|(exposure, _)| exposure).collect()
}

/// Adds the loss by a further host to an earlier one. The nodes may no longer show the earlier.
pub(super) fn merged(earlier: Vec<TableLoss>, now: Vec<TableLoss>) -> Vec<TableLoss> {
    let width = |after: i64, last: i64| last.wrapping_sub(after).wrapping_sub(1).cast_unsigned();
    let contains = |outer: &LostRange, inner: &LostRange| {
        let end = width(outer.after, inner.last);
        outer.exposure <= inner.exposure
            && (outer.after == outer.last
                || (end <= width(outer.after, outer.last) && width(inner.after, inner.last) <= end))
    };
    let covers = |outer: &TableLoss, inner: &TableLoss| {
        !inner.ranges.is_empty()
            && inner
                .ranges
                .iter()
                .all(|range| outer.ranges.iter().any(|other| contains(other, range)))
    };

    // Only losses of the same tables are compared, because there may be thousands of tables.
    let earlier_count = earlier.len();
    let mut by_tables = BTreeMap::<_, Vec<(usize, TableLoss)>>::new();
    for (position, loss) in earlier.into_iter().chain(now).enumerate() {
        let kept = by_tables.entry(loss.tables.clone()).or_default();
        if position < earlier_count {
            kept.push((position, loss));
        } else if !kept.iter().any(|(_, former)| covers(former, &loss)) {
            kept.retain(|(_, former)| !covers(&loss, former));
            kept.push((position, loss));
        }
    }

    let mut losses: Vec<_> = by_tables.into_values().flatten().collect();
    losses.sort_by_key(|(position, loss)| (loss.billionths.keys().next().copied(), *position));
    losses.into_iter().map(|(_, loss)| loss).collect()
}

/// Returns the loss with at most so many entries and ranges, for a journal. One further entry names the
/// other tables that must be restored.
pub(crate) fn bounded(loss: &[TableLoss]) -> Vec<TableLoss> {
    /// Together about 300 kB, of the 1,500 that an object may have.
    const KEPT_TABLES: usize = 500;
    const KEPT_RANGES: usize = 2_000;
    let mut left = KEPT_RANGES;
    let keep = |loss: &TableLoss| {
        let ranges: Vec<_> = loss.ranges.iter().copied().take(left).collect();
        left -= ranges.len();
        TableLoss { ranges, ..loss.clone() }
    };

    let rest = loss
        .iter()
        .skip(KEPT_TABLES)
        .filter(|loss| loss.billionths.contains_key(&Exposure::Lost))
        .cloned();
    let rest = rest.reduce(|mut all, mut more| {
        all.tables.append(&mut more.tables);
        all.views.append(&mut more.views);
        all
    });

    loss.iter()
        .take(KEPT_TABLES)
        .map(keep)
        .chain(rest.map(|loss| TableLoss { ranges: Vec::new(), ..loss }))
        .collect()
}

/// Returns a sentence for each table. None says that nothing is lost without naming the level.
pub(super) fn lines(all: &[TableLoss]) -> Vec<String> {
    let mut lines: Vec<_> = all.iter().take(TABLES_MAX).flat_map(line).collect();
    let (certain, possible): (Vec<_>, Vec<_>) =
        all.iter().skip(TABLES_MAX).partition(|loss| loss.billionths.contains_key(&Exposure::Lost));
    lines.extend(named(
        "Rows are also certainly lost in",
        certain.iter().flat_map(|loss| &loss.tables),
    ));

    lines.extend(named(
        "Acknowledged writes may also be missing in",
        possible.iter().flat_map(|loss| &loss.tables),
    ));
    lines.push(
        "Outside of what is certainly lost, every write that was acknowledged at ALL is on a \
         survivor. Another write is missing only if it never reached a surviving replica."
            .into(),
    );

    lines
}

/// Joins names into lists that each fit into a line of the status.
fn in_lines<'a>(names: impl IntoIterator<Item = &'a String>) -> Vec<String> {
    const LIST_BYTES_MAX: usize = 240;
    let mut lines = Vec::<String>::new();
    for name in names {
        match lines.last_mut().filter(|line| line.len() + name.len() < LIST_BYTES_MAX) {
            Some(line) => line.extend([", ", name]),
            None => lines.push(name.clone()),
        }
    }

    lines
}

fn named<'a>(words: &str, names: impl Iterator<Item = &'a String>) -> Vec<String> {
    in_lines(names.collect::<BTreeSet<_>>())
        .iter()
        .map(|names| format!("{words} {names}."))
        .collect()
}

fn share(loss: &TableLoss, exposure: Exposure) -> Option<String> {
    loss.billionths.get(&exposure).map(|share| percent(f64::from(*share) / BILLION))
}

fn line(loss: &TableLoss) -> impl Iterator<Item = String> {
    let levels = [
        (Exposure::Quorum, "QUORUM"),
        (Exposure::LocalQuorum, "LOCAL_QUORUM"),
        (Exposure::One, "ONE"),
    ];
    let doubts = levels
        .iter()
        .filter_map(|(exposure, name)| Some(format!("at {name} in {}", share(loss, *exposure)?)));
    let doubts = doubts.collect::<Vec<_>>().join(", ");

    let certain = share(loss, Exposure::Lost)
        .map(|share| format!("{share} of the tokens are certainly lost"));
    let doubts = (!doubts.is_empty())
        .then(|| format!("acknowledged writes may be missing {doubts} of the tokens"));
    let parts: Vec<_> = certain.into_iter().chain(doubts).collect();
    in_lines(&loss.tables).into_iter().map(move |names| format!("{names}: {}", parts.join("; ")))
}

/// Names every table that must be restored, the first ones with their ranges, and every view to recreate.
pub(crate) fn to_restore(all: &[TableLoss]) -> Vec<String> {
    fn tables(loss: &TableLoss) -> impl Iterator<Item = &String> {
        let views: BTreeSet<_> = loss.views.iter().collect();
        loss.tables.iter().filter(move |table| !views.contains(table))
    }
    let lost = || all.iter().filter_map(|loss| Some((loss, share(loss, Exposure::Lost)?)));
    let mut lines = Vec::new();

    for (loss, share) in lost().take(TABLES_MAX) {
        let ranges = loss.ranges.iter().filter(|range| range.exposure == Exposure::Lost);
        let mut ranges: Vec<_> = ranges
            .map(|range| {
                format!(
                    "({}, {}]",
                    if range.after == i64::MAX { i64::MIN } else { range.after },
                    range.last
                )
            })
            .collect();
        if ranges.len() > RANGES_MAX {
            ranges.splice(RANGES_MAX.., ["…".to_owned()]);
        }
        let effect = format!("{share} of the tokens come back empty: {}", ranges.join(" "));
        lines.extend(
            in_lines(tables(loss))
                .iter()
                .map(|tables| format!("Restore {tables} from a backup. {effect}")),
        );
    }

    lines.extend(named("Also restore", lost().skip(TABLES_MAX).flat_map(|(loss, _)| tables(loss))));
    lines.extend(named(
        "After the restore, drop and recreate the views and indexes",
        lost().flat_map(|(loss, _)| &loss.views),
    ));
    lines
}

/// Returns the loss in one sentence.
pub(super) fn summary(all: &[TableLoss]) -> String {
    let lost = all.iter().filter(|loss| loss.billionths.contains_key(&Exposure::Lost));
    let tables = Vec::from_iter(lost.flat_map(|loss| &loss.tables).collect::<BTreeSet<_>>());
    if tables.is_empty() {
        "Only writes that no survivor has received are lost.".into()
    } else {
        format!("Rows are certainly lost in {}.", listed(&tables))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::facts::placement::{Range, Replication, TabletTable};

    /// The loss of tables with two tablets each. Host 1 lives, 2 and 3 are members, and 9 has left.
    fn loss(count: u128, lost: &[u128]) -> Vec<TableLoss> {
        let range = |(last, hosts): (i64, [u128; 2])| Range {
            last,
            replicas: hosts.map(Uuid::from_u128).into(),
        };
        let table = |id| TabletTable {
            id: Uuid::from_u128(id),
            keyspace: "k".into(),
            name: format!("t{id}x"),
            base: None,
            tablets: [(0, [2, 9]), (i64::MAX, [2, 3])].map(range).into(),
        };
        let placement = Placement {
            keyspaces: [("k".into(), Replication::default())].into(),
            tables: (0..count).map(table).collect(),
            views: ["k.t0x".into()].into(),
            ..Placement::default()
        };
        of(
            &placement,
            &[1, 2, 3].map(|it| (Uuid::from_u128(it), Location::default())).into(),
            &lost.iter().copied().map(Uuid::from_u128).collect(),
        )
    }

    #[test]
    fn every_table_is_named_and_a_view_is_recreated() {
        let all = loss(700, &[2]);
        for text in [lines(&all), to_restore(&bounded(&all))] {
            assert!(text.iter().all(|line| line.len() < 512));
            let text = text.join("\n");
            assert!((0..700).all(|id| text.matches(&format!("k.t{id}x")).count() == 1), "{text}");
        }
        assert!(to_restore(&all).pop().unwrap().ends_with("views and indexes k.t0x."));
    }

    #[test]
    fn a_further_loss_names_no_table_twice() {
        let (half, whole) = (loss(2, &[2]), loss(2, &[2, 3]));
        assert_eq!(merged(half.clone(), half.clone()), half);
        assert_eq!(merged(half.clone(), whole.clone()), whole);
        assert_eq!(merged(whole.clone(), half), whole);
    }
}
