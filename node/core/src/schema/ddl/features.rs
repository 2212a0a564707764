//! Checks the ScyllaDB table options whose validity depends on the table or on its keyspace: change
//! data capture (CDC) and `tombstone_gc`. Unlike ScyllaDB, a metadata node creates no log table for
//! CDC.

use super::{Draft, invalid, misconfigured, option_values, options};
use crate::{
    cql::{ast::Term, reply::CqlError},
    schema::{RowKey, SchemaTable, Table},
};

/// The name of a log table is the name of its base table with this suffix.
const LOG_SUFFIX: &str = "_scylla_cdc_log";

/// Refuses the options in `given` that this table or view cannot have.
pub(super) fn check(
    draft: &Draft,
    table: &Table,
    given: &[(String, Term)],
) -> Result<(), CqlError> {
    check_repair(draft, &table.keyspace, given)?;
    if sub_option(given, "cdc", "enabled").is_some_and(|flag| option_values::is_true(&flag)) {
        return check_cdc(draft, table);
    }
    Ok(())
}

/// Refuses a `tombstone_gc` that waits for repairs in a keyspace that has nothing to repair.
pub(super) fn check_repair(
    draft: &Draft,
    keyspace: &str,
    given: &[(String, Term)],
) -> Result<(), CqlError> {
    if sub_option(given, "tombstone_gc", "mode").is_some_and(|mode| mode == "repair")
        && replicas(draft, keyspace) == 1
    {
        return misconfigured(format!(
            "tombstone_gc with mode = repair needs more than one replica, but keyspace {keyspace} \
             has only one"
        ));
    }
    Ok(())
}

fn sub_option(given: &[(String, Term)], option: &str, key: &str) -> Option<String> {
    let (_, term) = given.iter().find(|(name, _)| name == option)?;
    let mut pairs = options::text_map(option, term).ok()?.into_iter();
    pairs.find(|(name, _)| name.eq_ignore_ascii_case(key)).map(|(_, value)| value)
}

fn replicas(draft: &Draft, keyspace: &str) -> u64 {
    let key = RowKey::new(SchemaTable::Keyspaces, [keyspace]);
    let replication = draft.schema.text_map(&key, "replication");
    replication.values().filter_map(|factor| factor.parse::<u32>().ok()).map(u64::from).sum()
}

fn check_cdc(draft: &Draft, table: &Table) -> Result<(), CqlError> {
    let Table { keyspace, name, .. } = table;
    let key = RowKey::new(SchemaTable::ScyllaKeyspaces, [keyspace]);
    let obstacle = if table.is_counter() {
        "it has counters"
    } else if draft.schema.rows().value(&key, "initial_tablets").is_some() {
        "its keyspace uses tablets"
    } else if draft.schema.table(keyspace, &format!("{name}{LOG_SUFFIX}")).is_some() {
        "the name that the log table needs is taken by another table"
    } else {
        return Ok(());
    };
    invalid(format!("Cannot create a CDC log for table {keyspace}.{name}: {obstacle}"))
}

/// Whether this is the name of the log of a table with options for CDC.
pub(super) fn is_cdc_log(draft: &Draft, keyspace: &str, name: &str) -> bool {
    let base = name.strip_suffix(LOG_SUFFIX).and_then(|base| draft.schema.table(keyspace, base));
    let cdc = base.and_then(|base| options::stored_extensions(draft, &base.key()).remove("cdc"));
    cdc.is_some_and(|text| text.starts_with(b"{"))
}
