//! Turns a schema into the statements that create it. `DESCRIBE` returns these statements. They
//! also form the schema backup that is taken before an upgrade.
//!
//! If the statements are executed on an empty schema, the result has the same rows, except for
//! timestamps and versions. With [`Ids::Hidden`], the result also has different table ids and lacks
//! the records of dropped columns.

use super::{
    Column, ColumnRole, DroppedColumn, Index, RowKey, Schema, SchemaTable, Table,
    ddl::{TABLETS_ENABLED, can_follow, extension_text, option_columns},
};
use crate::{
    names::{quote_name, quote_type_name},
    value::{CqlType, Value},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
};

/// Whether the statements for a table include the table's id and dropped columns, as with `DESCRIBE
/// … WITH INTERNALS`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ids {
    /// With `WITH ID = …`, for a backup.
    Shown,
    /// Without ids, for people.
    Hidden,
}

/// A statement, and the element that it creates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Creation {
    /// The keyspace of the element.
    pub keyspace: String,
    /// The kind of the element: `keyspace`, `type`, `table`, `index` or `materialized_view`.
    pub kind: &'static str,
    /// The name of the element.
    pub name: String,
    /// The statement, with its semicolon. With [`Ids::Shown`], `ALTER TABLE` statements may follow
    /// it.
    pub statement: String,
}

impl Schema {
    /// The statements for the whole schema, in an order in which they can be executed.
    pub fn creations(&self, ids: Ids) -> Vec<Creation> {
        self.keyspace_names()
            .iter()
            .flat_map(|keyspace| self.keyspace_creations(keyspace, ids))
            .collect()
    }

    /// The statements for a keyspace and everything in it.
    pub fn keyspace_creations(&self, keyspace: &str, ids: Ids) -> Vec<Creation> {
        let mut all = vec![self.keyspace_creation(keyspace)];
        all.extend(
            self.types_in_order(keyspace)
                .iter()
                .filter_map(|name| self.type_creation(keyspace, name)),
        );
        let tables = self.names(SchemaTable::Tables, keyspace);
        all.extend(tables.iter().flat_map(|table| self.table_creations(keyspace, table, ids)));
        all
    }

    /// The statements for a table, its indexes and its views. Empty if there is no such table.
    pub fn table_creations(&self, keyspace: &str, name: &str, ids: Ids) -> Vec<Creation> {
        let Some(table) = self.table(keyspace, name) else { return Vec::new() };
        let mut all = vec![self.table_creation(&table, ids)];
        let indexes = self.indexes(keyspace);
        all.extend(
            indexes
                .iter()
                .filter(|index| index.table == name)
                .map(|index| index_creation(self, keyspace, index)),
        );
        all.extend(self.views_of(keyspace, name).iter().map(|view| self.view_creation(view, ids)));
        all
    }

    /// The statement for a keyspace alone.
    pub fn keyspace_creation(&self, name: &str) -> Creation {
        let key = RowKey::new(SchemaTable::Keyspaces, [name]);
        let mut replication = self.text_map(&key, "replication");
        let class = replication.remove_entry("class");
        let durable = self.rows().value(&key, "durable_writes") != Some(Value::Boolean(false));
        let mut options = vec![
            format!("replication = {}", map_text(class.into_iter().chain(replication))),
            format!("durable_writes = {durable}"),
        ];
        let more = RowKey::new(SchemaTable::ScyllaKeyspaces, [name]);
        if let Some(Value::Int(initial)) = self.rows().value(&more, "initial_tablets") {
            options.push(format!("tablets = {{'initial': {initial}}}"));
        } else if self.rows().value(&more, TABLETS_ENABLED).is_some() {
            options.push("tablets = {'enabled': false}".to_owned());
        }
        if self.rows().value(&more, "storage_type").is_some() {
            let kind = ("type".to_owned(), self.text(&more, "storage_type"));
            let storage = std::iter::once(kind).chain(self.text_map(&more, "storage_options"));
            options.push(format!("storage = {}", map_text(storage)));
        }
        let statement =
            format!("CREATE KEYSPACE {} WITH {};", quote_name(name), options.join(" AND "));
        Creation { keyspace: name.to_owned(), kind: "keyspace", name: name.to_owned(), statement }
    }

    /// The statement for a user type.
    pub fn type_creation(&self, keyspace: &str, name: &str) -> Option<Creation> {
        let fields = self.user_type(keyspace, name)?;
        let fields: Vec<_> = fields
            .iter()
            .map(|(field, kind)| format!("    {} {kind}", quote_name(field)))
            .collect();
        let statement = format!(
            "CREATE TYPE {}.{} (\n{}\n);",
            quote_name(keyspace),
            quote_type_name(name),
            fields.join(",\n")
        );
        Some(Creation {
            keyspace: keyspace.to_owned(),
            kind: "type",
            name: name.to_owned(),
            statement,
        })
    }

    /// The names of all user types. Each comes after the types that it contains.
    fn types_in_order(&self, keyspace: &str) -> Vec<String> {
        let (mut ordered, mut left) = (Vec::new(), self.names(SchemaTable::Types, keyspace));
        while !left.is_empty() {
            let names: BTreeSet<_> = left.iter().cloned().collect();
            let waits = |name: &String| {
                let fields = self.user_type(keyspace, name).unwrap_or_default();
                fields
                    .iter()
                    .flat_map(|(_, kind)| super::ddl::named_in(kind))
                    .any(|used| names.contains(&used))
            };
            let (waiting, mut ready): (Vec<_>, Vec<_>) = left.into_iter().partition(waits);
            // Concurrent changes can lead to types that contain each other. No order is right for
            // those.
            let stuck = ready.is_empty();
            ordered.append(&mut ready);
            left = waiting;
            if stuck {
                ordered.append(&mut left);
            }
        }
        ordered
    }

    /// The statement for a table alone.
    pub fn table_creation(&self, table: &Table, ids: Ids) -> Creation {
        let name = full_name(&table.keyspace, &table.name);
        let mut dropped = match ids {
            Ids::Shown => self.dropped_columns(&table.keyspace, &table.name),
            Ids::Hidden => Vec::new(),
        };
        // The generated statements repeat each earlier drop of a column. Skip a drop if a key
        // column now has that name after a rename, because the node would refuse to drop a key
        // column.
        dropped.retain(|dropped| {
            table.column(&dropped.name).is_none_or(|column| !column.role.is_key())
        });
        // If a column was dropped and added again, the statements repeat that history. They create
        // the column with its former type, drop it, and add it with its present type.
        for former in &mut dropped {
            // `ALTER TYPE` may have made the two incompatible since. The time of the drop is what
            // hides old values, so the record keeps that, and gets the present type.
            if let Some(column) = table.column(&former.name)
                && !can_follow(self, &table.keyspace, &column.kind, &former.kind)
            {
                former.kind = column.kind.clone();
            }
        }
        let is_back = |column: &&Column| dropped.iter().any(|dropped| dropped.name == column.name);
        let columns = table.columns.iter().filter(|column| !is_back(column));
        let mut lines: Vec<_> =
            columns.map(column_text).chain(dropped.iter().map(dropped_text)).collect();
        lines.push(key_text(table));
        let mut statement = format!(
            "CREATE TABLE {name} (\n    {}\n) WITH {};",
            lines.join(",\n    "),
            self.option_texts(table, ids).join("\n    AND ")
        );
        for column in &dropped {
            let (column, at) = (quote_name(&column.name), column.at.0);
            let _ = write!(statement, "\nALTER TABLE {name} DROP {column} USING TIMESTAMP {at};");
        }
        for column in table.columns.iter().filter(is_back) {
            let _ = write!(statement, "\nALTER TABLE {name} ADD {};", column_text(column));
        }
        Creation {
            keyspace: table.keyspace.clone(),
            kind: "table",
            name: table.name.clone(),
            statement,
        }
    }

    /// The statement for a view.
    pub fn view_creation(&self, view: &Table, ids: Ids) -> Creation {
        let key = view.key();
        let all = self.rows().value(&key, "include_all_columns") == Some(Value::Boolean(true));
        let columns: Vec<_> = view.columns.iter().map(|column| quote_name(&column.name)).collect();
        // `SELECT *` is refused once the base table has got a static column.
        let base = view.base.as_ref().and_then(|base| self.table(&view.keyspace, base));
        let has_static =
            base.iter().flat_map(|base| &base.columns).any(|it| it.role == ColumnRole::Static);
        let columns = if all && !has_static { "*".to_owned() } else { columns.join(", ") };
        let base = full_name(&view.keyspace, view.base.as_deref().unwrap_or_default());
        let filter = match self.text(&key, "where_clause") {
            filter if filter.is_empty() => String::new(),
            filter => format!("\n    WHERE {filter}"),
        };
        let statement = format!(
            "CREATE MATERIALIZED VIEW {} AS\n    SELECT {columns}\n    FROM {base}{filter}\n    \
             {}\n WITH {};",
            full_name(&view.keyspace, &view.name),
            key_text(view),
            self.option_texts(view, ids).join("\n    AND "),
        );
        Creation {
            keyspace: view.keyspace.clone(),
            kind: "materialized_view",
            name: view.name.clone(),
            statement,
        }
    }

    fn option_texts(&self, table: &Table, ids: Ids) -> Vec<String> {
        let key = table.key();
        let id = self.id(&key).filter(|_| ids == Ids::Shown).map(|id| format!("ID = {id}"));
        let compact = table.layout.is_compact().then(|| "COMPACT STORAGE".to_owned());
        let value = |name: &str| self.rows().value(&key, name);
        let columns = option_columns()
            .filter_map(|name| value(name).map(|value| format!("{name} = {}", value_text(&value))));
        let columns: Vec<_> = columns.collect();
        id.into_iter()
            .chain(compact)
            .chain(order_text(table))
            .chain(columns)
            .chain(extension_texts(value("extensions").as_ref()))
            .collect()
    }
}

/// The statement for an index.
pub fn index_creation(schema: &Schema, keyspace: &str, index: &Index) -> Creation {
    let mut options = index.options.clone();
    let target = options.remove("target").unwrap_or_default();
    let target = index.local().map_or(target, |(keys, column)| {
        let keys: Vec<_> = keys.iter().map(|key| quote_name(key)).collect();
        let table = schema.table(keyspace, &index.table);
        let kind =
            table.as_ref().and_then(|table| Some(table.column(&column)?.kind.without_frozen()));
        let (keys, column) = (keys.join(", "), quote_name(&column));
        match kind {
            Some(CqlType::List(_) | CqlType::Set(_) | CqlType::Map(..)) => {
                format!("({keys}), full({column})")
            }
            _ => format!("({keys}), {column}"),
        }
    });
    let (name, table) = (quote_name(&index.name), full_name(keyspace, &index.table));
    let statement = match options.remove("class_name") {
        None => format!("CREATE INDEX {name} ON {table} ({target});"),
        Some(class) => {
            let options = if options.is_empty() {
                String::new()
            } else {
                format!(" WITH OPTIONS = {}", map_text(options))
            };
            format!(
                "CREATE CUSTOM INDEX {name} ON {table} ({target}) USING {}{options};",
                text_literal(&class)
            )
        }
    };
    Creation { keyspace: keyspace.to_owned(), kind: "index", name: index.name.clone(), statement }
}

fn full_name(keyspace: &str, name: &str) -> String {
    format!("{}.{}", quote_name(keyspace), quote_name(name))
}

fn column_text(column: &Column) -> String {
    let suffix = if column.role == ColumnRole::Static { " static" } else { "" };
    format!("{} {}{suffix}", quote_name(&column.name), column.kind)
}

/// Returns the name and type of a dropped column. A user type is always written as `frozen<…>`,
/// because it may have changed after the column was dropped. It may now have fields that are
/// allowed only in a frozen type.
fn dropped_text(column: &DroppedColumn) -> String {
    let name = quote_name(&column.name);
    match &column.kind {
        kind @ CqlType::UserType(_) => format!("{name} frozen<{kind}>"),
        kind => format!("{name} {kind}"),
    }
}

fn names_of(table: &Table, wanted: impl Fn(&Column) -> bool) -> Vec<String> {
    table
        .columns
        .iter()
        .filter(|column| wanted(column))
        .map(|column| quote_name(&column.name))
        .collect()
}

fn key_text(table: &Table) -> String {
    let partition = names_of(table, |column| column.role == ColumnRole::PartitionKey);
    let partition = if partition.len() == 1 {
        partition.join("")
    } else {
        format!("({})", partition.join(", "))
    };
    let clustering = names_of(table, |column| matches!(column.role, ColumnRole::Clustering { .. }));
    let parts: Vec<_> = std::iter::once(partition).chain(clustering).collect();
    format!("PRIMARY KEY ({})", parts.join(", "))
}

fn order_text(table: &Table) -> Option<String> {
    let order = |column: &Column| match column.role {
        ColumnRole::Clustering { descending } => Some(format!(
            "{} {}",
            quote_name(&column.name),
            if descending { "DESC" } else { "ASC" }
        )),
        _ => None,
    };
    let orders: Vec<_> = table.columns.iter().filter_map(order).collect();
    (!orders.is_empty()).then(|| format!("CLUSTERING ORDER BY ({})", orders.join(", ")))
}

fn extension_texts(extensions: Option<&Value>) -> Vec<String> {
    let Some(Value::Map(pairs)) = extensions else { return Vec::new() };
    let (mut texts, mut others) = (Vec::new(), Vec::new());
    for (name, value) in pairs {
        match (name, value) {
            (Value::Text(name), Value::Blob(blob))
                if let Some(text) = extension_text(name, blob) =>
            {
                texts.push(format!("{name} = {text}"));
            }
            _ => others.push(format!("{}: {}", value_text(name), value_text(value))),
        }
    }
    if !others.is_empty() {
        texts.push(format!("extensions = {{{}}}", others.join(", ")));
    }
    texts
}

fn text_literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

fn map_text(pairs: impl IntoIterator<Item = (String, String)>) -> String {
    let pairs: Vec<_> = pairs
        .into_iter()
        .map(|(key, value)| format!("{}: {}", text_literal(&key), text_literal(&value)))
        .collect();
    format!("{{{}}}", pairs.join(", "))
}

/// The value of an option, as a statement writes it.
fn value_text(value: &Value) -> String {
    match value {
        Value::Text(text) => text_literal(text),
        Value::Int(number) => number.to_string(),
        Value::Boolean(flag) => flag.to_string(),
        Value::Double(real) => format!("{:?}", f64::from(*real)),
        Value::Blob(bytes) => bytes.iter().fold("0x".to_owned(), |mut text, byte| {
            let _ = write!(text, "{byte:02x}");
            text
        }),
        Value::Map(pairs) => {
            let pairs: BTreeMap<_, _> =
                pairs.iter().map(|(key, value)| (value_text(key), value_text(value))).collect();
            let pairs: Vec<_> =
                pairs.into_iter().map(|(key, value)| format!("{key}: {value}")).collect();
            format!("{{{}}}", pairs.join(", "))
        }
        _ => "null".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::{Rows, ddl::tests::World};

    const STATEMENTS: [&str; 10] = [
        "CREATE KEYSPACE other WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3} \
         AND durable_writes = false
            AND tablets = {'initial': 8} AND storage = {'type': 'S3', 'bucket': 'b', 'endpoint': \
         'e'}",
        "CREATE TYPE z (\"Zip Code\" int)",
        "CREATE TYPE a (z frozen<z>, l list<frozen<z>>)",
        "CREATE TABLE plain (k int PRIMARY KEY)",
        "CREATE TABLE \"Odd name\" (\"select\" int, b text, c int, d timeuuid, s frozen<a> \
         static, v map<text, frozen<list<int>>>,
            t tuple<int, text>, PRIMARY KEY ((\"select\", b), c, d)) WITH CLUSTERING ORDER BY (c \
         DESC, d ASC)
            AND comment = 'it''s' AND bloom_filter_fp_chance = 0.1 AND compaction = {'class': \
         'LeveledCompactionStrategy'}
            AND cdc = {'enabled': true, 'ttl': 10} AND extensions = {'mine': 0xCAFE} AND caching = \
         {'keys': 'NONE'}",
        "CREATE TABLE counters (k text PRIMARY KEY, n counter)",
        "CREATE INDEX ON plain2 (v)",
        "CREATE CUSTOM INDEX sasi ON plain2 (keys(m)) USING 'org.S' WITH OPTIONS = {'mode': \
         'PREFIX'}",
        "CREATE MATERIALIZED VIEW everything AS SELECT * FROM plain2 WHERE v IS NOT NULL AND k IS \
         NOT NULL PRIMARY KEY (v, k)
            WITH CLUSTERING ORDER BY (k DESC) AND comment = 'all'",
        "CREATE MATERIALIZED VIEW some AS SELECT v FROM plain2 WHERE v > 1 AND k IS NOT NULL \
         PRIMARY KEY (k, v)",
    ];

    fn world() -> World {
        let mut world =
            World::with(&["CREATE TABLE plain2 (k int PRIMARY KEY, v int, m map<text, int>)"]);
        for statement in STATEMENTS {
            let statement = statement.replace("\"Odd name\"", "odd_name");
            let _ = world.ok(&statement);
        }
        world
    }

    /// Returns the cells without their timestamps. Leaves out the ids of views.
    fn timeless(schema: &Schema) -> BTreeMap<(RowKey, String), Option<Value>> {
        let rows: &Rows = schema.rows();
        let cells = rows
            .cells
            .iter()
            .flat_map(|(key, cells)| cells.iter().map(move |(column, cell)| (key, column, cell)));
        let kept =
            cells.filter(|(key, column, _)| key.table != SchemaTable::Views || *column != "id");
        kept.map(|(key, column, cell)| ((key.clone(), column.to_owned()), cell.value)).collect()
    }

    #[test]
    fn creations_make_the_same_schema_again() {
        let first = world();
        let mut second = World::default();
        for creation in first.schema.creations(Ids::Shown) {
            let _ = second.ok(&creation.statement);
        }
        assert_eq!(timeless(&first.schema), timeless(&second.schema));
        assert_eq!(first.schema.creations(Ids::Hidden), second.schema.creations(Ids::Hidden));
    }

    #[test]
    fn late_static_columns_and_local_indexes_are_loaded_again() {
        let first = World::with(&[
            "CREATE TABLE t (k int, c int, l frozen<list<int>>, PRIMARY KEY (k, c))",
            "CREATE INDEX ON t ((k), full(l))",
            "CREATE MATERIALIZED VIEW v AS SELECT * FROM t WHERE c > 0 PRIMARY KEY (c, k)",
            "ALTER TABLE t ADD s int static",
        ]);
        let mut second = World::default();
        for creation in first.schema.creations(Ids::Shown) {
            let _ = second.ok(&creation.statement);
        }
        assert_eq!(first.schema.creations(Ids::Shown), second.schema.creations(Ids::Shown));
    }

    #[test]
    fn no_option_becomes_a_statement() {
        let blob = |text: &str| value_text(&Value::Blob(text.into()));
        let mut options = Vec::new();
        for text in ["{'enabled': false}; DROP TABLE ks.t", "1 AND comment = 'x'", "1 --", "'", ""]
        {
            let entry = |name| format!("extensions = {{'{name}': {}}}", blob(text));
            options.extend(["cdc", "memtable", "scylla_tags"].map(entry));
        }
        for option in options {
            let first =
                World::with(&[&format!("CREATE TABLE t (k int PRIMARY KEY) WITH {option}")]);
            let mut second = World::default();
            for creation in first.schema.creations(Ids::Shown) {
                assert_eq!(creation.statement.matches(';').count(), 1, "{}", creation.statement);
                let _ = second.ok(&creation.statement);
            }
            assert_eq!(timeless(&first.schema), timeless(&second.schema), "{option}");
        }
    }

    #[test]
    fn a_table_is_written_as_people_expect() {
        let table = world().schema.table_creations("ks", "odd_name", Ids::Hidden);
        expect_test::expect![[r#"
            CREATE TABLE ks.odd_name (
                "select" int,
                b text,
                c int,
                d timeuuid,
                s frozen<a> static,
                t frozen<tuple<int, text>>,
                v map<text, frozen<list<int>>>,
                PRIMARY KEY (("select", b), c, d)
            ) WITH CLUSTERING ORDER BY (c DESC, d ASC)
                AND bloom_filter_fp_chance = 0.1
                AND caching = {'keys': 'NONE', 'rows_per_partition': 'ALL'}
                AND comment = 'it''s'
                AND compaction = {'class': 'LeveledCompactionStrategy'}
                AND compression = {'sstable_compression': 'org.apache.cassandra.io.compress.LZ4Compressor'}
                AND crc_check_chance = 1.0
                AND default_time_to_live = 0
                AND gc_grace_seconds = 864000
                AND max_index_interval = 2048
                AND memtable_flush_period_in_ms = 0
                AND min_index_interval = 128
                AND speculative_retry = '99.0PERCENTILE'
                AND cdc = {'enabled': true, 'ttl': 10}
                AND extensions = {'mine': 0xcafe};"#]]
        .assert_eq(&table[0].statement);
    }
}
