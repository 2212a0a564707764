//! Checks the values of table options that are stored as maps or strings.
//!
//! The rules are those of ScyllaDB. Values in a schema that was exported from Cassandra are valid,
//! too.

use super::{compaction, invalid, misconfigured, options};
use crate::{cql::ast::Term, io::CqlError, schema::json};
use std::collections::BTreeMap;

type Given = BTreeMap<String, String>;

/// Checks and completes the value of an option that is a map. `None` if the map has no effect.
pub(super) fn map(name: &str, term: &Term) -> Result<Option<Given>, CqlError> {
    let given = match (name, term) {
        ("caching", Term::Text(text)) => match json::object(text) {
            Some(given) => given,
            None => return misconfigured(format!("Invalid caching options: {text}")),
        },
        _ => options::text_map(name, term)?,
    };
    match name {
        "compaction" | "caching" if given.is_empty() => return Ok(None),
        "compaction" => compaction::check(&given)?,
        "compression" => check_compression(&given)?,
        "caching" => return caching(given).map(Some),
        _ => {}
    }
    Ok(Some(given))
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

/// The sub-options of the table option `compression`. Those listed after `crc_check_chance` exist
/// only in Cassandra, except for `compression_level`, which ScyllaDB also has.
const COMPRESSION: [&str; 11] = [
    "sstable_compression",
    "class",
    "chunk_length_in_kb",
    "chunk_length_kb",
    "crc_check_chance",
    "enabled",
    "min_compress_ratio",
    "lz4_compressor_type",
    "lz4_high_compressor_level",
    "compression_level",
    "max_compressed_length",
];

const COMPRESSORS: [&str; 5] =
    ["LZ4Compressor", "SnappyCompressor", "DeflateCompressor", "ZstdCompressor", "NoopCompressor"];

fn check_compression(given: &Given) -> Result<(), CqlError> {
    if let Some(other) = given.keys().find(|option| !COMPRESSION.contains(&option.as_str())) {
        return misconfigured(format!("Unknown compression option '{other}'."));
    }
    let is_off = given.get("enabled").is_some_and(|enabled| enabled == "false");
    let class = given.get("sstable_compression").or_else(|| given.get("class"));
    match class {
        None if given.is_empty() || is_off => return Ok(()),
        None => {
            return misconfigured(
                "Missing sub-option 'sstable_compression' for the 'compression' option.",
            );
        }
        Some(class) => {
            let short = class.strip_prefix("org.apache.cassandra.io.compress.").unwrap_or(class);
            if !short.is_empty() && !COMPRESSORS.contains(&short) {
                return misconfigured(format!("Unable to find compression class '{class}'"));
            }
            let is_foreign = |option: &&String| {
                (*option == "compression_level" && short != "ZstdCompressor")
                    || (option.starts_with("lz4_") && short != "LZ4Compressor")
            };
            if let Some(other) = given.keys().find(is_foreign) {
                return misconfigured(format!("Unknown compression option '{other}'."));
            }
        }
    }
    // Only Cassandra knows the option `class`, and it allows larger chunks.
    let most = if given.contains_key("class") { 1 << 20 } else { 128 };
    for name in ["chunk_length_in_kb", "chunk_length_kb"] {
        match given.get(name).map(|length| (length, length.parse::<i32>())) {
            Some((length, Err(_))) => return wrong_integer(name, length),
            Some((_, Ok(length))) if !(1..=most).contains(&length) || length.count_ones() != 1 => {
                return misconfigured(format!(
                    "{name} must be a power of 2 from 1 to {most} (got {length})"
                ));
            }
            _ => {}
        }
    }
    match given.get("crc_check_chance").map(|chance| (chance, chance.parse::<f64>())) {
        Some((chance, Err(_))) => {
            Err(CqlError::Syntax(format!("Invalid double value {chance} for crc_check_chance")))
        }
        Some((_, Ok(chance))) if !(0.0..=1.0).contains(&chance) => {
            misconfigured("crc_check_chance must be between 0.0 and 1.0.")
        }
        _ => Ok(()),
    }
}

fn wrong_integer<T>(name: &str, value: &str) -> Result<T, CqlError> {
    Err(CqlError::Syntax(format!("Invalid integer value {value} for {name}")))
}

/// Checks the value of an option that is a text.
pub(super) fn text(name: &str, text: String) -> Result<String, CqlError> {
    if name == "speculative_retry" && !is_retry_policy(&text) {
        return misconfigured(format!("Invalid value for '{name}': {text}"));
    }
    Ok(text)
}

/// Whether the text is a valid retry policy, such as `NONE`, `99PERCENTILE`, `99p`, `50ms` or
/// `MIN(99p, 50ms)`.
fn is_retry_policy(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    let hybrid = ["MIN(", "MAX("].iter().find_map(|start| text.strip_prefix(start));
    if let Some((first, second)) =
        hybrid.and_then(|rest| rest.strip_suffix(')')).and_then(|parts| parts.split_once(','))
    {
        return [first, second].iter().all(|part| is_threshold(part.trim()));
    }
    matches!(text.as_str(), "NONE" | "NEVER" | "ALWAYS") || is_threshold(&text)
}

fn is_threshold(text: &str) -> bool {
    let number = ["MS", "PERCENTILE", "P"].iter().find_map(|unit| text.strip_suffix(unit));
    number.is_some_and(|number| number.trim().parse::<f64>().is_ok())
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
