//! Computes exactly which data lay on the lost hosts. This must happen before the recovery, because
//! a range without a living replica comes back empty, and ScyllaDB logs nothing about it.

use crate::{
    dialect::scylla::placement::{AUDIT, Location, Placement, Spread, percent},
    model::{
        journal::{Exposure, LostRange, TableLoss},
        quorum::Quorum,
        text::listed,
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const BILLION: f64 = 1e9;

/// The most tables that a text names, and the most ranges that it shows for each.
const TABLES_MAX: usize = 20;
const RANGES_MAX: usize = 4;

/// Returns the loss of each table that had a replica on a lost host, the worst first.
pub(super) fn of(
    placement: &Placement,
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> Vec<TableLoss> {
    let all = placement
        .spreads(members, |it| it == AUDIT || placement.is_of_users(it))
        .map(|spread| loss(&spread, members, lost));
    let mut all: Vec<_> = all.filter(|loss| !loss.ranges.is_empty()).collect();
    all.sort_by_cached_key(|loss| (loss.ranges[0].exposure, loss.tables.clone()));
    all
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
        match ranges.last_mut().filter(|it| (it.last, it.exposure) == (after, exposure)) {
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
    let billionths = shares.into_iter().map(|(it, share)| (it, billionths(share))).collect();
    TableLoss { tables: tables.collect(), billionths, ranges }
}

/// A write may be missing if all replicas that had to acknowledge it can be among the lost.
fn exposures(
    replicas: &[Uuid],
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> Vec<Exposure> {
    let place = |host: &Uuid| members.get(host).and_then(|at| at.data_center.as_deref());
    let gone = |counts: &dyn Fn(&Uuid) -> bool| Quorum {
        up: replicas.iter().filter(|host| counts(host) && lost.contains(*host)).count(),
        voters: replicas.iter().filter(|host| counts(host)).count(),
    };
    let all = gone(&|_| true);
    if all.up == 0 {
        return Vec::new();
    } else if all.up == all.voters {
        return vec![Exposure::Lost];
    }
    let is_local = replicas.iter().any(|own| gone(&|host| place(host) == place(own)).is_majority());
    let levels = [
        (Exposure::Quorum, all.is_majority()),
        (Exposure::LocalQuorum, is_local),
        (Exposure::One, true),
    ];
    levels.into_iter().filter(|(_, holds)| *holds).map(|(exposure, _)| exposure).collect()
}

/// Returns the loss with at most so many tables and ranges, for a journal.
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
    loss.iter().take(KEPT_TABLES).map(keep).collect()
}

/// Returns a sentence for each table. None says that nothing is lost without naming the level.
pub(super) fn lines(all: &[TableLoss]) -> Vec<String> {
    let mut lines: Vec<_> = all.iter().take(TABLES_MAX).map(line).collect();
    if all.len() > TABLES_MAX {
        let more = all.len() - TABLES_MAX;
        lines.push(format!("{more} further tables are hit; `recovery-plan -o json` lists all."));
    }
    lines.push(
        "Outside of what is certainly lost, every write that was acknowledged at ALL is on a survivor.".into(),
    );
    lines
}

fn share(loss: &TableLoss, exposure: Exposure) -> Option<String> {
    loss.billionths.get(&exposure).map(|share| percent(f64::from(*share) / BILLION))
}

fn line(loss: &TableLoss) -> String {
    let levels = [
        (Exposure::Quorum, "QUORUM"),
        (Exposure::LocalQuorum, "LOCAL_QUORUM"),
        (Exposure::One, "ONE"),
    ];
    let doubts =
        levels.iter().filter_map(|(it, name)| Some(format!("at {name} in {}", share(loss, *it)?)));
    let doubts = doubts.collect::<Vec<_>>().join(", ");
    let certain = share(loss, Exposure::Lost)
        .map(|share| format!("{share} of the tokens are certainly lost"));
    let doubts = (!doubts.is_empty())
        .then(|| format!("acknowledged writes may be missing {doubts} of the tokens"));
    let parts: Vec<_> = certain.into_iter().chain(doubts).collect();
    format!("{}: {}", listed(&loss.tables), parts.join("; "))
}

/// Returns the tables that must be restored, with their first ranges.
pub(crate) fn to_restore(all: &[TableLoss]) -> Vec<String> {
    let line = |loss: &TableLoss| {
        let share = share(loss, Exposure::Lost)?;
        let ranges = loss.ranges.iter().filter(|range| range.exposure == Exposure::Lost);
        let mut ranges: Vec<_> = ranges
            .map(|it| {
                format!("({}, {}]", if it.after == i64::MAX { i64::MIN } else { it.after }, it.last)
            })
            .collect();
        if ranges.len() > RANGES_MAX {
            ranges.splice(RANGES_MAX.., ["…".to_owned()]);
        }
        Some(format!(
            "Restore {} from a backup. {share} of the tokens come back empty: {}",
            listed(&loss.tables),
            ranges.join(" ")
        ))
    };
    all.iter().filter_map(line).take(TABLES_MAX).collect()
}
