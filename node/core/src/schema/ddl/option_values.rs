//! Checks the values of table options that are stored as maps or strings.
//!
//! The rules are those of ScyllaDB. Values in a schema that was exported from Cassandra are valid,
//! too.

use super::{compaction, compression, invalid, misconfigured, options};
use crate::cql::{ast::Term, reply::CqlError};
use std::collections::BTreeMap;

type Given = BTreeMap<String, String>;

/// Checks and completes the value of an option that is a map. `None` if the map has no effect.
pub(super) fn map(name: &str, term: &Term) -> Result<Option<Given>, CqlError> {
    let given = match (name, term) {
        ("caching", Term::Text(text)) => match serde_json::from_str::<Given>(text) {
            Ok(given) if !given.is_empty() => given,
            _ => return misconfigured(format!("Invalid caching options: {text}")),
        },
        _ => options::text_map(name, term)?,
    };
    match name {
        "compaction" | "caching" if given.is_empty() => Ok(None),
        "compaction" => compaction::stored(given).map(Some),
        "compression" => compression::stored(given).map(Some),
        "caching" => caching(given).map(Some),
        _ => Ok(Some(given)),
    }
}

fn caching(mut given: Given) -> Result<Given, CqlError> {
    for (option, value) in &given {
        let is_valid = match option.as_str() {
            "keys" => matches!(value.as_str(), "ALL" | "NONE"),
            "rows_per_partition" => {
                matches!(value.as_str(), "ALL" | "NONE") || value.parse::<u64>().is_ok()
            }
            "enabled" => true,
            _ => return misconfigured(format!("Invalid caching option: {option}")),
        };
        if !is_valid {
            return misconfigured(format!("Invalid value for caching option {option}: {value}"));
        }
    }
    for part in ["keys", "rows_per_partition"] {
        given.entry(part.to_owned()).or_insert_with(|| "ALL".to_owned());
    }
    Ok(given)
}

/// Checks the value of an option that is a text.
pub(super) fn text(name: &str, text: String) -> Result<String, CqlError> {
    match name {
        "speculative_retry" if is_retry_policy(&text) => Ok(stored_retry_policy(&text)),
        "speculative_retry" => misconfigured(format!("Invalid value for '{name}': {text}")),
        _ => Ok(text),
    }
}

/// A valid retry policy in ScyllaDB's spelling, which Cassandra reads too. Unlike ScyllaDB, this does
/// not round.
fn stored_retry_policy(text: &str) -> String {
    let text = text.to_ascii_uppercase();
    let with_digits = |number: f64, digits: usize| {
        let rounded = format!("{number:.digits$}");
        if rounded.parse() == Ok(number) { rounded } else { number.to_string() }
    };
    match threshold(&text) {
        Some((number, "MS")) => format!("{}ms", with_digits(number, 2)),
        Some((number, _)) => format!("{}PERCENTILE", with_digits(number, 1)),
        None if text == "NEVER" => "NONE".to_owned(),
        None => text,
    }
}

/// Whether the text is a valid retry policy, such as `NONE`, `99PERCENTILE`, `99p`, `50ms` or
/// `MIN(99p, 50ms)`.
fn is_retry_policy(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    let hybrid = ["MIN(", "MAX("].iter().find_map(|start| text.strip_prefix(start));
    if let Some((first, second)) =
        hybrid.and_then(|rest| rest.strip_suffix(')')).and_then(|parts| parts.split_once(','))
    {
        return [first, second].iter().all(|part| threshold(part.trim()).is_some());
    }
    matches!(text.as_str(), "NONE" | "NEVER" | "ALWAYS") || threshold(&text).is_some()
}

/// The number and the unit of an upper-case threshold such as `50MS`.
fn threshold(text: &str) -> Option<(f64, &'static str)> {
    let with_unit = |unit| Some((text.strip_suffix(unit)?.trim().parse().ok()?, unit));
    ["MS", "PERCENTILE", "P"].into_iter().find_map(with_unit)
}

/// Checks an option whose text is stored in `extensions`.
pub(super) fn check_extension(name: &str, term: &Term) -> Result<(), CqlError> {
    match (name, term) {
        ("cdc", Term::Map(_)) => check_cdc(&options::text_map(name, term)?),
        ("cdc", _) => match options::scalar(name, term)?.as_str() {
            "true" | "false" => Ok(()),
            other => misconfigured(format!("Invalid value for CDC option \"enabled\": {other}")),
        },
        ("tombstone_gc", _) => check_tombstone_gc(&options::text_map(name, term)?),
        ("per_partition_rate_limit", _) => check_rate_limit(&options::text_map(name, term)?),
        ("paxos_grace_seconds", _) => options::integer(name, 0, term).map(drop),
        ("read_repair", _) => match options::scalar(name, term)?.to_ascii_uppercase().as_str() {
            "NONE" | "BLOCKING" => Ok(()),
            other => misconfigured(format!("{name} must be NONE or BLOCKING (got {other})")),
        },
        ("additional_write_policy", _) if !is_retry_policy(&options::scalar(name, term)?) => {
            misconfigured(format!("Invalid value for '{name}'"))
        }
        _ => Ok(()),
    }
}

fn check_cdc(given: &Given) -> Result<(), CqlError> {
    for (option, value) in given {
        let (option, lower) = (option.to_ascii_lowercase(), value.to_ascii_lowercase());
        let is_flag = matches!(lower.as_str(), "true" | "1" | "false" | "0");
        let is_valid = match option.as_str() {
            "enabled" | "postimage" => is_flag,
            "preimage" => is_flag || lower == "full",
            "delta" => matches!(lower.as_str(), "keys" | "full"),
            "ttl" => value.parse::<i32>().is_ok_and(|seconds| seconds >= 0),
            _ => return misconfigured(format!("Invalid CDC option: {option}")),
        };
        if !is_valid {
            return misconfigured(format!("Invalid value for CDC option \"{option}\": {value}"));
        }
    }
    Ok(())
}

/// Refuses an `ALTER TABLE` that changes options of CDC, but does not say whether CDC is enabled.
pub(super) fn check_altered_cdc(options: &[(String, Term)]) -> Result<(), CqlError> {
    let cdc = options.iter().find(|(option, _)| option == "cdc");
    let Some((name, term @ Term::Map(_))) = cdc else { return Ok(()) };
    let given = options::text_map(name, term)?;
    if given.keys().any(|option| option.eq_ignore_ascii_case("enabled")) {
        return Ok(());
    }
    invalid("Altering CDC options requires specifying \"enabled\" flag")
}

fn check_tombstone_gc(given: &Given) -> Result<(), CqlError> {
    for (option, value) in given {
        let is_valid = match option.as_str() {
            "mode" => matches!(value.as_str(), "disabled" | "repair" | "timeout" | "immediate"),
            "propagation_delay_in_seconds" => value.parse::<i64>().is_ok_and(|delay| delay >= 0),
            _ => return misconfigured(format!("Invalid tombstone_gc option: {option}")),
        };
        if !is_valid {
            return misconfigured(format!(
                "Invalid value for tombstone_gc option {option}: {value}"
            ));
        }
    }
    Ok(())
}

fn check_rate_limit(given: &Given) -> Result<(), CqlError> {
    for (option, value) in given {
        if !matches!(option.as_str(), "max_writes_per_second" | "max_reads_per_second") {
            return misconfigured(format!(
                "Unknown keys in map for per_partition_rate_limit extension: {option}"
            ));
        }
        if value.parse::<u32>().is_err() {
            return misconfigured(format!(
                "Invalid value for {option} option: expected a non-negative number"
            ));
        }
    }
    Ok(())
}

/// Whether ScyllaDB reads this text as true.
pub(super) fn is_true(text: &str) -> bool {
    matches!(text.to_ascii_lowercase().as_str(), "true" | "1" | "yes")
}
