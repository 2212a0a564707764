//! The valid values of the option `compaction`: the strategies with their sub-options.

use super::misconfigured;
use crate::cql::reply::CqlError;
use std::collections::BTreeMap;

type Given = BTreeMap<String, String>;

/// The valid values of a sub-option.
#[derive(Clone, Copy)]
enum Shape {
    Flag,
    /// A whole number that is at least this.
    Whole(i64),
    /// A number in this range.
    Real(f64, f64),
    OneOf(&'static [&'static str]),
}

type Options = &'static [(&'static str, Shape)];

/// The sub-options of every strategy. The last three exist only in Cassandra.
const COMMON: Options = &[
    ("enabled", Shape::Flag),
    ("tombstone_compaction_interval", Shape::Whole(1)),
    ("tombstone_threshold", Shape::Real(0.0, 1.0)),
    ("unchecked_tombstone_compaction", Shape::Flag),
    ("log_all", Shape::Flag),
    ("only_purge_repaired_tombstones", Shape::Flag),
    (
        "provide_overlapping_tombstones",
        Shape::OneOf(&["NONE", "ROW", "CELL", "none", "row", "cell"]),
    ),
];

/// The sub-options of the strategies that compact sstables of similar size.
const SIZE_TIERED: Options = &[
    ("bucket_high", Shape::Real(1.0, f64::MAX)),
    ("bucket_low", Shape::Real(0.0, 1.0)),
    ("cold_reads_to_omit", Shape::Real(0.0, 1.0)),
    ("max_threshold", Shape::Whole(2)),
    ("min_sstable_size", Shape::Whole(0)),
    ("min_threshold", Shape::Whole(2)),
];

const LEVELED: Options = &[
    ("sstable_size_in_mb", Shape::Whole(1)),
    ("fanout_size", Shape::Whole(1)),
    ("single_sstable_uplevel", Shape::Flag),
];

const TIME_WINDOW: Options = &[
    ("compaction_window_size", Shape::Whole(1)),
    ("compaction_window_unit", Shape::OneOf(&["MINUTES", "HOURS", "DAYS"])),
    ("enable_optimized_twcs_queries", Shape::Flag),
    ("expired_sstable_check_frequency_seconds", Shape::Whole(0)),
    (
        "timestamp_resolution",
        Shape::OneOf(&["MICROSECONDS", "MILLISECONDS", "SECONDS", "NANOSECONDS"]),
    ),
    ("unsafe_aggressive_sstable_expiration", Shape::Flag),
];

/// The compaction strategies, each with its specific sub-options. `None` marks a strategy that
/// ScyllaDB 6 does not have; its sub-options are not checked.
const STRATEGIES: [(&str, Option<[Options; 2]>); 7] = [
    ("SizeTieredCompactionStrategy", Some([SIZE_TIERED, &[]])),
    ("LeveledCompactionStrategy", Some([SIZE_TIERED, LEVELED])),
    ("TimeWindowCompactionStrategy", Some([SIZE_TIERED, TIME_WINDOW])),
    ("NullCompactionStrategy", Some([&[], &[]])),
    ("DateTieredCompactionStrategy", None),
    ("IncrementalCompactionStrategy", None),
    ("UnifiedCompactionStrategy", None),
];

/// The package of the strategies. The schema stores a class without it.
const PACKAGE: &str = "org.apache.cassandra.db.compaction.";

/// Checks the sub-options, and returns them as the schema stores them.
pub(super) fn stored(mut given: Given) -> Result<Given, CqlError> {
    if let Some(class) = given.get_mut("class").filter(|class| class.starts_with(PACKAGE)) {
        class.drain(..PACKAGE.len());
    }
    check(&given).map(|()| given)
}

fn check(given: &Given) -> Result<(), CqlError> {
    let Some(class) = given.get("class") else {
        return misconfigured("Missing sub-option 'class' for the 'compaction' option.");
    };
    let Some((_, own)) = STRATEGIES.iter().find(|(strategy, _)| strategy == class) else {
        return misconfigured(format!("Unable to find compaction strategy class '{class}'"));
    };
    let Some(own) = own else { return Ok(()) };
    for (option, value) in given.iter().filter(|(option, _)| *option != "class") {
        let mut known = COMMON.iter().chain(own.iter().copied().flatten());
        match known.find(|(name, _)| name == option) {
            Some((_, shape)) => check_value(option, *shape, value)?,
            None => {
                return misconfigured(format!(
                    "Invalid compaction strategy options {{{option}}} for chosen strategy type"
                ));
            }
        }
    }
    let bound = |option: &str, default| {
        given.get(option).and_then(|value| value.parse::<f64>().ok()).unwrap_or(default)
    };
    let low = bound("bucket_low", 0.5);
    if low <= 0.0 || low >= 1.0 || bound("bucket_high", 1.5) <= 1.0 {
        return misconfigured(
            "bucket_low must be above 0 and below 1, and bucket_high must be above 1",
        );
    }
    Ok(())
}

fn check_value(option: &str, shape: Shape, value: &str) -> Result<(), CqlError> {
    let wrong = || Err(CqlError::Syntax(format!("Invalid value {value} for '{option}'")));
    let valid = match shape {
        Shape::Flag if matches!(value, "true" | "false") => return Ok(()),
        Shape::Flag => "\"true\" or \"false\"".to_owned(),
        Shape::OneOf(values) if values.contains(&value) => return Ok(()),
        Shape::OneOf(values) => format!("one of {}", values.join(", ")),
        Shape::Whole(least) => match value.parse::<i64>() {
            Ok(number) if number >= least => return Ok(()),
            Ok(_) => format!("at least {least}"),
            Err(_) => return wrong(),
        },
        Shape::Real(least, most) => match value.parse::<f64>() {
            Ok(number) if (least..=most).contains(&number) => return Ok(()),
            Ok(_) if most > 1.0 => format!("at least {least}"),
            Ok(_) => format!("between {least} and {most}"),
            Err(_) => return wrong(),
        },
    };
    misconfigured(format!("{option} value ({value}) must be {valid}"))
}
