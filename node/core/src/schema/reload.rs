//! A round-trip test of `DESCRIBE`. It generates a schema, describes it, and runs the resulting
//! statements on an empty schema. The two schemas must then be equal.

use super::{ColumnRole, Ids, RowKey, Schema, SchemaTable, ddl::tests::World};
use crate::{names::quote_name, value::Value};
use proptest::{prelude::*, sample::select, strategy::ValueTree as _};
use std::collections::BTreeMap;

/// The names that all statements choose from, so that they concern the same elements.
const NAMES: [&str; 7] = ["a", "b", "c", "key", "\"Odd name\"", "\"cast\"", "\"to\""];
const TABLES: [&str; 3] = ["t", "u", "\"T\""];
const TYPES: [&str; 3] = ["address", "phone", "\"count\""];

/// One step in the generation of a schema.
#[derive(Clone, Debug)]
enum Step {
    Statement(String),
    /// Creates a view of the table with the given number. The view's key consists of the table's
    /// key columns, plus one regular column if the table has any. The field `other` chooses that
    /// column. The field `all` says whether the view selects every column or only its key columns.
    View {
        name: &'static str,
        table: usize,
        other: usize,
        all: bool,
    },
}

fn name() -> impl Strategy<Value = String> {
    select(&NAMES[..]).prop_map(str::to_owned)
}

/// The type of a column in a key.
fn key_kind() -> impl Strategy<Value = String> {
    select(vec!["int", "text", "ascii", "timeuuid", "frozen<list<int>>", "frozen<address>"])
        .prop_map(str::to_owned)
}

fn kind() -> impl Strategy<Value = String> {
    let native = ["int", "text", "ascii", "varint", "timeuuid", "uuid", "blob", "duration", "date"];
    let native = select(native.to_vec()).prop_map(str::to_owned);
    let user_type = select(&TYPES[..]).prop_map(|name| format!("frozen<{name}>"));
    let inner = prop_oneof![4 => native.clone(), 1 => user_type.clone(), 1 => key_kind()];
    prop_oneof![
        4 => native,
        2 => user_type,
        1 => select(&TYPES[..]).prop_map(str::to_owned),
        1 => inner.clone().prop_map(|inner| format!("list<{inner}>")),
        1 => inner.clone().prop_map(|inner| format!("set<{inner}>")),
        1 => (key_kind(), inner.clone()).prop_map(|(k, v)| format!("map<{k}, {v}>")),
        1 => (inner.clone(), inner).prop_map(|(a, b)| format!("tuple<{a}, {b}>")),
    ]
}

fn options() -> impl Strategy<Value = String> {
    let all = vec![
        "comment = 'it''s'",
        "gc_grace_seconds = 3",
        "compaction = {'class': 'LeveledCompactionStrategy', 'sstable_size_in_mb': 20}",
        "compression = {}",
        "caching = {'keys': 'NONE'}",
        "cdc = {'enabled':true}",
        "speculative_retry = 'ALWAYS'",
        "bloom_filter_fp_chance = 0.5",
        "extensions = {'mine': 0xcafe}",
        "tombstone_gc = {'mode': 'timeout'}",
    ];
    proptest::sample::subsequence(all, 1..4).prop_map(|options| options.join(" AND "))
}

fn create_table(table: &'static str) -> impl Strategy<Value = Step> {
    let column = (key_kind(), kind(), any::<bool>());
    let columns = prop::collection::btree_map(name(), column, 1..7);
    let key = (1..3_usize, 0..3_usize, any::<bool>());
    let more = (prop::option::weighted(0.2, Just("COMPACT STORAGE")), options());
    (columns, key, more).prop_map(
        move |(columns, (partition, clustering, descends), (compact, options))| {
            let names: Vec<_> = columns.keys().cloned().collect();
            let partition = partition.min(names.len());
            let clustering = clustering.min(names.len() - partition);
            let mut definitions = Vec::new();
            for (index, (name, (key_kind, kind, is_static))) in columns.iter().enumerate() {
                let is_key = index < partition + clustering;
                let is_static = *is_static && !is_key && clustering > 0 && compact.is_none();
                let kind = if is_key || compact.is_some() { key_kind } else { kind };
                definitions
                    .push(format!("{name} {kind}{}", if is_static { " static" } else { "" }));
            }
            // A table with compact storage has one value column if it has clustering columns.
            if compact.is_some() && clustering > 0 {
                definitions.truncate(partition + clustering + 1);
            }
            let clustered = &names[partition..partition + clustering];
            let order = clustered.first().filter(|_| descends);
            let order = order.map(|column| format!("CLUSTERING ORDER BY ({column} DESC)"));
            let properties: Vec<_> =
                [Some(options), order, compact.map(str::to_owned)].into_iter().flatten().collect();
            let rest = clustered.iter().fold(String::new(), |rest, column| rest + ", " + column);
            Step::Statement(format!(
                "CREATE TABLE {table} ({}, PRIMARY KEY (({}){rest})) WITH {}",
                definitions.join(", "),
                names[..partition].join(", "),
                properties.join(" AND ")
            ))
        },
    )
}

fn change() -> impl Strategy<Value = Step> {
    let table = || select(&TABLES[..]);
    let user_type = || select(&TYPES[..]);
    prop_oneof![
        (user_type(), name(), kind()).prop_map(|(t, a, k)| format!("CREATE TYPE {t} ({a} {k})")),
        (user_type(), name(), kind()).prop_map(|(t, a, k)| format!("ALTER TYPE {t} ADD {a} {k}")),
        (user_type(), name(), name())
            .prop_map(|(t, a, b)| format!("ALTER TYPE {t} RENAME {a} TO {b}")),
        (user_type(), name(), kind())
            .prop_map(|(t, a, k)| format!("ALTER TYPE {t} ALTER {a} TYPE {k}")),
        user_type().prop_map(|t| format!("DROP TYPE {t}")),
        (table(), name(), kind()).prop_map(|(t, a, k)| format!("ALTER TABLE {t} ADD {a} {k}")),
        (table(), name(), 0..9_000_000_i64)
            .prop_map(|(t, a, at)| format!("ALTER TABLE {t} DROP {a} USING TIMESTAMP {at}")),
        (table(), name(), name())
            .prop_map(|(t, a, b)| format!("ALTER TABLE {t} RENAME {a} TO {b}")),
        (table(), options()).prop_map(|(t, options)| format!("ALTER TABLE {t} WITH {options}")),
        (table(), name()).prop_map(|(t, a)| format!("CREATE INDEX ON {t} ({a})")),
        (table(), name()).prop_map(|(t, a)| format!("CREATE INDEX ON {t} (keys({a}))")),
        (table(), name(), name()).prop_map(|(t, a, b)| format!("CREATE INDEX ON {t} (({a}), {b})")),
        table().prop_map(|t| format!("DROP TABLE {t}")),
        any::<bool>().prop_map(|on| format!("ALTER KEYSPACE ks WITH durable_writes = {on}")),
    ]
    .prop_map(Step::Statement)
}

fn view() -> impl Strategy<Value = Step> {
    (select(vec!["v", "w"]), any::<usize>(), any::<usize>(), any::<bool>())
        .prop_map(|(name, table, other, all)| Step::View { name, table, other, all })
}

/// Statements that add a column, drop it, and add it again.
fn again() -> impl Strategy<Value = Vec<Step>> {
    (select(&TABLES[..]), name(), kind(), kind()).prop_map(|(table, column, kind, other)| {
        let changes = [
            format!("ADD {column} {kind}"),
            format!("DROP {column}"),
            format!("ADD {column} {other}"),
        ];
        changes.map(|change| Step::Statement(format!("ALTER TABLE {table} {change}"))).to_vec()
    })
}

/// Statements that create every table, followed by random changes.
fn steps() -> impl Strategy<Value = Vec<Step>> {
    let tables = TABLES.map(|table| create_table(table).boxed()).to_vec();
    let table = select(&TABLES[..]).prop_flat_map(create_table);
    let change = prop_oneof![1 => table, 8 => change(), 2 => view()].prop_map(|step| vec![step]);
    let changes = prop::collection::vec(prop_oneof![8 => change, 1 => again()], 0..30);
    (tables, changes).prop_map(|(tables, changes)| {
        tables.into_iter().chain(changes.into_iter().flatten()).collect()
    })
}

/// Returns the statement for a view of an existing table. `None` if there is no table.
fn view_of(schema: &Schema, name: &str, table: usize, other: usize, all: bool) -> Option<String> {
    let tables = schema.names(SchemaTable::Tables, "ks");
    let base = schema.table("ks", tables.get(table.checked_rem(tables.len())?)?)?;
    let (key, others): (Vec<_>, Vec<_>) =
        base.columns.iter().partition(|column| column.role.is_key());
    let others: Vec<_> =
        others.into_iter().filter(|column| column.role == ColumnRole::Regular).collect();
    let other = other.checked_rem(others.len()).and_then(|other| others.get(other));
    let key: Vec<_> =
        other.into_iter().chain(&key).map(|column| quote_name(&column.name)).collect();
    let filter: Vec<_> = key.iter().map(|column| format!("{column} IS NOT NULL")).collect();
    Some(format!(
        "CREATE MATERIALIZED VIEW {name} AS SELECT {} FROM {} WHERE {} PRIMARY KEY ({})",
        if all { "*".to_owned() } else { key.join(", ") },
        quote_name(&base.name),
        filter.join(" AND "),
        key.join(", ")
    ))
}

/// Returns the cells without their timestamps, and without dropped columns. The test checks dropped
/// columns separately, by comparing the output of `DESCRIBE`.
fn timeless(schema: &Schema) -> BTreeMap<(RowKey, String), Option<Value>> {
    let rows = schema.rows().cells.iter();
    let cells =
        rows.flat_map(|(key, cells)| cells.iter().map(move |(name, cell)| (key, name, cell)));
    cells
        .filter(|(_, _, cell)| cell.value.is_some())
        .filter(|(key, ..)| key.table != SchemaTable::DroppedColumns)
        .map(|(key, name, cell)| ((key.clone(), name.to_owned()), cell.value))
        .collect()
}

/// Executes the steps. Many statements are refused, because they do not fit the schema at that
/// point.
fn world_of(steps: Vec<Step>) -> World {
    let mut world = World::with(&[
        "CREATE TYPE address (a int)",
        "CREATE TYPE phone (a text, key frozen<address>)",
        "CREATE TYPE \"count\" (b int)",
    ]);
    for step in steps {
        let statement = match step {
            Step::Statement(statement) => Some(statement),
            Step::View { name, table, other, all } => {
                view_of(&world.schema, name, table, other, all)
            }
        };
        let _ = statement.map(|statement| world.run(&statement));
    }
    world
}

/// Checks that the generated schemas contain all kinds of elements. The property test below would
/// prove nothing about a kind that is never generated.
#[test]
fn generated_schemas_have_all_elements() {
    let mut runner = proptest::test_runner::TestRunner::deterministic();
    let mut found = BTreeMap::new();
    for _ in 0..300 {
        let world = world_of(steps().new_tree(&mut runner).unwrap().current());
        for creation in world.schema.creations(Ids::Shown) {
            for part in ["COMPACT", " DROP ", " ADD ", " static", "counter", "), ", "frozen<"] {
                let has = creation.statement.contains(part);
                *found.entry((creation.kind, part)).or_insert(0) += usize::from(has);
            }
            *found.entry((creation.kind, "")).or_insert(0) += 1;
        }
    }
    for element in [
        ("type", ""),
        ("table", ""),
        ("table", "COMPACT"),
        ("table", " DROP "),
        ("table", " ADD "),
        ("table", " static"),
        ("index", ""),
        ("index", "), "),
        ("materialized_view", ""),
    ] {
        assert!(found.get(&element).is_some_and(|count| *count > 0), "{element:?}: {found:?}");
    }
}

fn assert_reloads(steps: Vec<Step>) {
    let (world, mut loaded) = (world_of(steps), World::default());
    for creation in world.schema.creations(Ids::Shown) {
        for statement in creation.statement.split_inclusive(";\n") {
            if let Err(error) = loaded.run(statement) {
                panic!("{error}: {statement}");
            }
        }
    }
    assert_eq!(timeless(&world.schema), timeless(&loaded.schema));
    assert_eq!(world.schema.creations(Ids::Shown), loaded.schema.creations(Ids::Shown));
}

#[test]
fn a_column_loads_after_the_type_of_its_predecessor_has_grown() {
    let statements = [
        "CREATE TABLE t (a int PRIMARY KEY, b map<text, frozen<\"count\">>)",
        "ALTER TABLE t DROP b",
        "ALTER TABLE t ADD b map<text, frozen<address>>",
        "ALTER TYPE \"count\" ADD c int",
    ];
    assert_reloads(statements.map(|it| Step::Statement(it.into())).into());
}

proptest! {
    #[test]
    fn a_description_loads_as_the_same_schema(steps in steps()) {
        assert_reloads(steps);
    }
}
