//! The options of tables and views (`WITH …`): their names, and the cells that store them. This
//! module checks numeric values. The module `option_values` checks maps and strings.

use super::{Draft, invalid, misconfigured, option_values};
use crate::{
    cql::{
        ast::{Options, Term},
        parse,
        reply::CqlError,
    },
    schema::{RowKey, SchemaTable, Table},
    value::Value,
};
use std::{collections::BTreeMap, fmt::Write as _};

/// The valid values of an option.
#[derive(Clone, Copy)]
enum Shape {
    Text,
    /// A number that is at least this.
    Int(i32),
    /// A number from 0 to 1.
    Chance,
    /// A number that is larger than [`FALSE_POSITIVES_MIN`], and at most 1.
    FalsePositives,
    Map,
}

/// The share of false positives in a bloom filter must be larger than this.
const FALSE_POSITIVES_MIN: f64 = 6.71e-5;

/// The options that have a column of their own.
const COLUMNS: [(&str, Shape); 12] = [
    ("bloom_filter_fp_chance", Shape::FalsePositives),
    ("caching", Shape::Map),
    ("comment", Shape::Text),
    ("compaction", Shape::Map),
    ("compression", Shape::Map),
    ("crc_check_chance", Shape::Chance),
    ("default_time_to_live", Shape::Int(0)),
    ("gc_grace_seconds", Shape::Int(0)),
    ("max_index_interval", Shape::Int(1)),
    ("memtable_flush_period_in_ms", Shape::Int(0)),
    ("min_index_interval", Shape::Int(1)),
    ("speculative_retry", Shape::Text),
];

/// Table options of newer releases of Cassandra and ScyllaDB. They have no column of their own in
/// `system_schema`. The text of each value is stored in the column `extensions`.
const EXTENSIONS: [&str; 12] = [
    "additional_write_policy",
    "allow_auto_snapshot",
    "cdc",
    "in_memory",
    "incremental_backups",
    "memtable",
    "paxos_grace_seconds",
    "per_partition_rate_limit",
    "read_repair",
    "scylla_tags",
    "synchronous_updates",
    "tombstone_gc",
];

/// Options of old releases, which have no effect. `DESCRIBE` omits them, because Cassandra 4
/// refuses them.
const OBSOLETE: [&str; 5] = [
    "dclocal_read_repair_chance",
    "read_repair_chance",
    "index_interval",
    "populate_io_cache_on_flush",
    "replicate_on_write",
];

/// The names of the options that have a column of their own.
pub(in crate::schema) fn option_columns() -> impl Iterator<Item = &'static str> {
    COLUMNS.iter().map(|(name, _)| *name)
}

/// The text of an entry of `extensions`, if a statement can give it as an option of its own. An
/// entry may hold any bytes, so only a single constant in its stored spelling counts.
pub(in crate::schema) fn extension_text<'a>(name: &str, stored: &'a [u8]) -> Option<&'a str> {
    let text = str::from_utf8(stored).ok().filter(|_| EXTENSIONS.contains(&name))?;
    let term = parse::single_term(text).filter(is_constant)?;
    (literal(&term) == text && option_values::check_extension(name, &term).is_ok()).then_some(text)
}

fn is_constant(term: &Term) -> bool {
    match term {
        Term::Text(_) | Term::Number(_) | Term::Boolean(_) | Term::Uuid(_) | Term::Blob(_) => true,
        Term::Map(pairs) => pairs.iter().all(|(key, value)| is_constant(key) && is_constant(value)),
        _ => false,
    }
}

/// The values of a new table for options that its statement does not set.
pub(super) fn defaults() -> Vec<(&'static str, Value)> {
    let (real, text) = (|number: f64| Value::Double(number.into()), |text: &str| Value::text(text));
    vec![
        ("bloom_filter_fp_chance", real(0.01)),
        ("caching", Value::text_map([("keys", "ALL"), ("rows_per_partition", "ALL")])),
        ("comment", text("")),
        ("compaction", Value::text_map([("class", "SizeTieredCompactionStrategy")])),
        (
            "compression",
            Value::text_map([(
                "sstable_compression",
                "org.apache.cassandra.io.compress.LZ4Compressor",
            )]),
        ),
        ("crc_check_chance", real(1.0)),
        ("dclocal_read_repair_chance", real(0.0)),
        ("default_time_to_live", Value::Int(0)),
        ("extensions", Value::Map(Vec::new())),
        ("gc_grace_seconds", Value::Int(864_000)),
        ("max_index_interval", Value::Int(2048)),
        ("memtable_flush_period_in_ms", Value::Int(0)),
        ("min_index_interval", Value::Int(128)),
        ("read_repair_chance", real(0.0)),
        ("speculative_retry", text("99.0PERCENTILE")),
    ]
}

/// Writes the options of a table or view into a draft. The option `id` must not be among them.
pub(super) fn write(
    draft: &mut Draft,
    key: &RowKey,
    options: &[(String, Term)],
) -> Result<(), CqlError> {
    let columns = COLUMNS.iter().map(|(name, _)| *name);
    let known: Vec<_> = columns.chain(EXTENSIONS).chain(OBSOLETE).chain(["extensions"]).collect();
    check_names(options, &known)?;
    let mut extensions = stored_extensions(draft, key);
    let stored = extensions.len();
    for (name, term) in options {
        if let Some((name, shape)) = COLUMNS.iter().find(|(column, _)| column == name) {
            if let Some(value) = value(name, *shape, term)? {
                draft.put_at(key, name, value);
            }
        } else if name == "extensions" {
            extensions.extend(extension_map(term)?);
        } else if !OBSOLETE.contains(&name.as_str()) {
            option_values::check_extension(name, term)?;
            extensions.insert(name.clone(), literal(term).into_bytes());
        }
    }
    if !extensions.is_empty() || stored > 0 {
        let blobs =
            extensions.into_iter().map(|(name, blob)| (Value::Text(name), Value::Blob(blob)));
        draft.put_at(key, "extensions", Value::Map(blobs.collect()));
    }
    check_intervals(draft, key)
}

pub(super) fn stored_extensions(draft: &Draft, key: &RowKey) -> BTreeMap<String, Vec<u8>> {
    let Some(Value::Map(pairs)) = draft.schema.rows().value(key, "extensions") else {
        return BTreeMap::new();
    };
    let pair = |pair: (Value, Value)| match pair {
        (Value::Text(name), Value::Blob(blob)) => Some((name, blob)),
        _ => None,
    };
    pairs.into_iter().filter_map(pair).collect()
}

fn extension_map(term: &Term) -> Result<BTreeMap<String, Vec<u8>>, CqlError> {
    let wrong = || {
        CqlError::Syntax(
            "Invalid value for property 'extensions'. It should be a map of blobs.".to_owned(),
        )
    };
    let entry = |(name, value): &(Term, Term)| match (name, value) {
        (Term::Text(name), Term::Blob(blob)) => Ok((name.clone(), blob.clone())),
        _ => Err(wrong()),
    };
    match term {
        Term::Map(pairs) => pairs.iter().map(entry).collect(),
        Term::Set(elements) if elements.is_empty() => Ok(BTreeMap::new()),
        _ => Err(wrong()),
    }
}

/// Checks that each option is known and appears only once.
pub(super) fn check_names(options: &[(String, Term)], known: &[&str]) -> Result<(), CqlError> {
    for (index, (name, _)) in options.iter().enumerate() {
        if !known.contains(&name.as_str()) {
            return Err(CqlError::Syntax(format!("Unknown property '{name}'")));
        }
        if options[..index].iter().any(|(former, _)| former == name) {
            return Err(CqlError::Syntax(format!("Multiple definition for property '{name}'")));
        }
    }
    Ok(())
}

/// Separates one option from the others. A repetition stays among the others, which refuse it.
pub(super) fn take<'a>(options: &'a Options, name: &str) -> (Option<&'a Term>, Options) {
    let mut rest = options.clone();
    if let Some(position) = options.iter().position(|(option, _)| option == name) {
        rest.remove(position);
    }
    (options.iter().find(|(option, _)| option == name).map(|(_, term)| term), rest)
}

/// The value to store. `None` if the stored value must not change.
fn value(name: &str, shape: Shape, term: &Term) -> Result<Option<Value>, CqlError> {
    let value = match shape {
        Shape::Text => Value::Text(option_values::text(name, scalar(name, term)?)?),
        Shape::Int(least) => Value::Int(integer(name, least, term)?),
        Shape::Chance => Value::Double(chance(name, term)?.into()),
        Shape::FalsePositives => {
            let chance = chance(name, term)?;
            if chance <= FALSE_POSITIVES_MIN {
                return misconfigured(format!(
                    "{name} must be larger than {FALSE_POSITIVES_MIN} and less than or equal to \
                     1.0 (got {chance})"
                ));
            }
            Value::Double(chance.into())
        }
        Shape::Map => return Ok(option_values::map(name, term)?.map(Value::text_map)),
    };
    Ok(Some(value))
}

pub(super) fn integer(name: &str, least: i32, term: &Term) -> Result<i32, CqlError> {
    let text = scalar(name, term)?;
    match text.parse() {
        Ok(number) if number >= least => Ok(number),
        Ok(number) => {
            misconfigured(format!("{name} must be greater than or equal to {least} (got {number})"))
        }
        Err(_) => Err(CqlError::Syntax(format!("Invalid integer value {text} for '{name}'"))),
    }
}

fn chance(name: &str, term: &Term) -> Result<f64, CqlError> {
    let text = scalar(name, term)?;
    let number: f64 = text
        .parse()
        .map_err(|_| CqlError::Syntax(format!("Invalid double value {text} for '{name}'")))?;
    if (0.0..=1.0).contains(&number) {
        return Ok(number);
    }
    misconfigured(format!(
        "{name} must be larger than or equal to 0 and less than or equal to 1.0 (got {text})"
    ))
}

/// Refuses a `default_time_to_live` that this table or view cannot have. The draft must already
/// contain the options.
pub(super) fn check_time_to_live(draft: &Draft, table: &Table) -> Result<(), CqlError> {
    match draft.rows.value(&table.key(), "default_time_to_live") {
        None | Some(Value::Int(0)) => Ok(()),
        _ if table.is_counter() => {
            invalid("Cannot set default_time_to_live on a table with counters")
        }
        _ if table.base.is_some() => {
            invalid("Cannot set default_time_to_live for a materialized view")
        }
        _ => Ok(()),
    }
}

/// Refuses `gc_grace_seconds = 0` for a view, and for a table with views. The draft must already
/// contain the options.
pub(super) fn check_grace(draft: &Draft, table: &Table) -> Result<(), CqlError> {
    let is_zero = draft.rows.value(&table.key(), "gc_grace_seconds") == Some(Value::Int(0));
    if is_zero && (table.base.is_some() || has_views(draft, table)) {
        return invalid(
            "Cannot set gc_grace_seconds to 0 for a materialized view or its base table, since \
             this value is used to TTL undelivered updates",
        );
    }
    Ok(())
}

/// Whether the table has views, or indexes, which ScyllaDB builds from views.
fn has_views(draft: &Draft, table: &Table) -> bool {
    let indexes = RowKey::new(SchemaTable::Indexes, [&table.keyspace, &table.name]);
    draft.schema.rows().live_below(&indexes).next().is_some()
        || !draft.schema.views_of(&table.keyspace, &table.name).is_empty()
}

/// Refuses options that only a view, or only a table, can have.
pub(super) fn check_kind(options: &[(String, Term)], is_view: bool) -> Result<(), CqlError> {
    let given = |name: &str| options.iter().find(|(option, _)| option == name);
    // Cassandra describes every view with `cdc = false`.
    if is_view && given("cdc").is_some_and(|(_, term)| *term != Term::Boolean(false)) {
        return invalid("Cannot enable CDC for a materialized view");
    }
    match given("synchronous_updates") {
        Some((name, term)) if !is_view && option_values::is_true(&scalar(name, term)?) => invalid(
            "The synchronous_updates option is only applicable to materialized views, not to base \
             tables",
        ),
        _ => Ok(()),
    }
}

fn check_intervals(draft: &Draft, key: &RowKey) -> Result<(), CqlError> {
    let interval = |column| match draft
        .rows
        .value(key, column)
        .or_else(|| draft.schema.rows().value(key, column))
    {
        Some(Value::Int(interval)) => Some(interval),
        _ => None,
    };
    match (interval("min_index_interval"), interval("max_index_interval")) {
        (Some(min), Some(max)) if max < min => misconfigured(format!(
            "max_index_interval must be greater than or equal to min_index_interval ({min}) (got \
             {max})"
        )),
        _ => Ok(()),
    }
}

/// The text of a constant. Fails for a collection.
pub(super) fn scalar(name: &str, term: &Term) -> Result<String, CqlError> {
    match term {
        Term::Text(text) | Term::Number(text) => Ok(text.clone()),
        Term::Boolean(flag) => Ok(flag.to_string()),
        Term::Uuid(_) | Term::Blob(_) | Term::Null => Ok(literal(term)),
        _ => Err(CqlError::Syntax(format!(
            "Invalid value for property '{name}'. It should be a string."
        ))),
    }
}

/// A map of constants.
pub(super) fn text_map(name: &str, term: &Term) -> Result<BTreeMap<String, String>, CqlError> {
    match term {
        Term::Map(pairs) => pairs
            .iter()
            .map(|(key, value)| Ok((scalar(name, key)?, scalar(name, value)?)))
            .collect(),
        Term::Set(elements) if elements.is_empty() => Ok(BTreeMap::new()),
        _ => Err(CqlError::Syntax(format!(
            "Invalid value for property '{name}'. It should be a map."
        ))),
    }
}

/// A constant as a statement writes it.
fn literal(term: &Term) -> String {
    let list = |terms: &[Term]| terms.iter().map(literal).collect::<Vec<_>>().join(", ");
    match term {
        Term::Text(text) => format!("'{}'", text.replace('\'', "''")),
        Term::Number(text) => text.clone(),
        Term::Boolean(flag) => flag.to_string(),
        Term::Uuid(uuid) => uuid.to_string(),
        Term::Blob(bytes) => bytes.iter().fold("0x".to_owned(), |mut text, byte| {
            let _ = write!(text, "{byte:02x}");
            text
        }),
        Term::Map(pairs) => {
            let pairs: Vec<_> = pairs
                .iter()
                .map(|(key, value)| format!("{}: {}", literal(key), literal(value)))
                .collect();
            format!("{{{}}}", pairs.join(", "))
        }
        Term::Set(elements) => format!("{{{}}}", list(elements)),
        Term::List(elements) => format!("[{}]", list(elements)),
        Term::Tuple(elements) => format!("({})", list(elements)),
        Term::Call(name, arguments) => format!("{name}({})", list(arguments)),
        // Options cannot contain bound values.
        Term::Null | Term::Bind(_) | Term::Bound(_) | Term::Spread(_) => "null".to_owned(),
    }
}
