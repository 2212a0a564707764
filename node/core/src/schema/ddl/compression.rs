//! The valid values of the option `compression`: the compressors with their sub-options.

use super::misconfigured;
use crate::cql::reply::CqlError;
use std::{collections::BTreeMap, ops::RangeInclusive};

type Given = BTreeMap<String, String>;

/// The package of the compressors.
const PACKAGE: &str = "org.apache.cassandra.io.compress.";

/// The values of `compression_level` that Zstandard has.
const LEVELS: RangeInclusive<i32> = -131_072..=22;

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

/// Checks the sub-options, and returns them as the schema stores them. Those in Cassandra's spelling,
/// with `class`, stay as they are.
pub(super) fn stored(mut given: Given) -> Result<Given, CqlError> {
    check(&given)?;
    match given.get_mut("sstable_compression") {
        None => return Ok(given),
        Some(class) if class.is_empty() => return Ok(Given::new()),
        Some(class) if class.starts_with(PACKAGE) => {}
        Some(class) => class.insert_str(0, PACKAGE),
    }
    if let Some(length) = given.remove("chunk_length_kb") {
        given.entry("chunk_length_in_kb".to_owned()).or_insert(length);
    }
    Ok(given)
}

fn check(given: &Given) -> Result<(), CqlError> {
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
            let short = class.strip_prefix(PACKAGE).unwrap_or(class);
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
    match given.get("compression_level").map(|level| (level, level.parse::<i32>())) {
        Some((level, Err(_))) => return wrong_integer("compression_level", level),
        Some((_, Ok(level))) if !LEVELS.contains(&level) => {
            let (least, most) = LEVELS.into_inner();
            return misconfigured(format!(
                "compression_level must be between {least} and {most} (got {level})"
            ));
        }
        _ => {}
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
