//! Interprets schema rows as tables, columns, views, user types and indexes.
//!
//! If two nodes have changed the schema at the same time, its rows may contradict each other for a
//! while. Columns of a missing table are then ignored, and a type that cannot be parsed counts as a
//! custom type.

use super::{Cells, RowKey, Schema, SchemaTable, cells::EncodedCell, local_index};
use crate::{
    ids::Micros,
    value::{CqlType, Value},
};
use std::collections::BTreeMap;
use uuid::Uuid;

/// The role of a column in its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ColumnRole {
    /// Part of the partition key.
    PartitionKey,
    /// Part of the clustering key.
    Clustering {
        /// Whether the order is `DESC`.
        descending: bool,
    },
    /// A static column: it has one value for each partition.
    Static,
    /// A regular column.
    Regular,
}

impl ColumnRole {
    /// The name of the role in `system_schema.columns.kind`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::PartitionKey => "partition_key",
            Self::Clustering { .. } => "clustering",
            Self::Static => "static",
            Self::Regular => "regular",
        }
    }

    /// Whether the column is part of the primary key.
    pub const fn is_key(self) -> bool {
        matches!(self, Self::PartitionKey | Self::Clustering { .. })
    }

    /// The order in `system_schema.columns.clustering_order`.
    pub const fn order(self) -> &'static str {
        match self {
            Self::Clustering { descending: true } => "desc",
            Self::Clustering { descending: false } => "asc",
            _ => "none",
        }
    }

    const fn rank(self) -> u8 {
        match self {
            Self::PartitionKey => 0,
            Self::Clustering { .. } => 1,
            Self::Static => 2,
            Self::Regular => 3,
        }
    }
}

/// A column of a table or view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    /// The name of the column.
    pub name: String,
    /// The type of the column.
    pub kind: CqlType,
    /// The role of the column in its table.
    pub role: ColumnRole,
    /// The position in the partition key or the clustering key, from 0. Other columns have -1.
    pub position: i32,
}

impl Column {
    /// Whether this column is a placeholder without values. `system_schema` lists such a column for
    /// a table with `COMPACT STORAGE` if all columns of the table are in the primary key.
    pub(super) fn is_empty(&self) -> bool {
        self.kind == CqlType::UserType(EMPTY_TYPE.to_owned())
    }
}

/// The type of a column that has no value.
pub const EMPTY_TYPE: &str = "empty";

/// The storage format of a table. `COMPACT STORAGE` is older than CQL, and has three variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Layout {
    /// Without `COMPACT STORAGE`.
    Cql,
    /// `COMPACT STORAGE` without clustering columns.
    Static,
    /// `COMPACT STORAGE` with one clustering column.
    Dense,
    /// `COMPACT STORAGE` with several clustering columns.
    DenseCompound,
}

impl Layout {
    /// The value of `system_schema.tables.flags`. The flag of counter tables is not stored.
    pub const fn flags(self) -> &'static [&'static str] {
        match self {
            Self::Cql => &["compound"],
            Self::Static => &[],
            Self::Dense => &["dense"],
            Self::DenseCompound => &["compound", "dense"],
        }
    }

    /// Whether the table has `COMPACT STORAGE`.
    pub fn is_compact(self) -> bool {
        self != Self::Cql
    }

    /// Whether the table has `COMPACT STORAGE` and clustering columns.
    pub const fn is_dense(self) -> bool {
        matches!(self, Self::Dense | Self::DenseCompound)
    }

    fn of_flags(flags: Option<Value>) -> Self {
        let Some(Value::Set(flags)) = flags else { return Self::Cql };
        let flags: Vec<_> = flags.into_iter().map(|flag| plain(Some(flag))).collect();
        let has = |wanted: &str| flags.iter().any(|flag| flag == wanted);
        match (has("dense"), has("compound")) {
            (false, true) => Self::Cql,
            (false, false) => Self::Static,
            (true, false) => Self::Dense,
            (true, true) => Self::DenseCompound,
        }
    }

    /// Returns the columns that a client sees. A table with `COMPACT STORAGE` also stores internal
    /// columns, which CQL hides.
    fn visible(self, columns: Vec<Column>) -> Vec<Column> {
        let visible = |column: Column| match (self, column.role) {
            (Self::Static, ColumnRole::Clustering { .. } | ColumnRole::Regular) => None,
            (Self::Static, ColumnRole::Static) => {
                Some(Column { role: ColumnRole::Regular, ..column })
            }
            (Self::Dense | Self::DenseCompound, ColumnRole::Regular) if column.is_empty() => None,
            _ => Some(column),
        };
        columns.into_iter().filter_map(visible).collect()
    }
}

/// A table or a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    /// The keyspace of the table.
    pub keyspace: String,
    /// The name of the table.
    pub name: String,
    /// The base table, if this is a view.
    pub base: Option<String>,
    /// How its rows are stored.
    pub layout: Layout,
    /// In the order of `SELECT *`: partition key, clustering key, static, regular.
    pub columns: Vec<Column>,
}

impl Table {
    /// A column by name.
    pub fn column(&self, name: &str) -> Option<&Column> {
        self.columns.iter().find(|column| column.name == name)
    }

    /// Whether this is a counter table.
    pub fn is_counter(&self) -> bool {
        self.columns.iter().any(|column| column.kind == CqlType::Counter)
    }

    /// The key of the schema row that describes this table.
    pub fn key(&self) -> RowKey {
        let table = if self.base.is_some() { SchemaTable::Views } else { SchemaTable::Tables };
        RowKey::new(table, [&self.keyspace, &self.name])
    }

    /// Sorts columns into the order of `SELECT *`.
    pub fn sort(columns: &mut [Column]) {
        columns.sort_by(|a, b| {
            (a.role.rank(), a.position, &a.name).cmp(&(b.role.rank(), b.position, &b.name))
        });
    }
}

/// A column that a table had before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DroppedColumn {
    /// The name of the column.
    pub name: String,
    /// The type that the column had.
    pub kind: CqlType,
    /// The time of the drop. Values that are not newer are gone. The schema stores milliseconds.
    pub at: Micros,
}

/// A secondary index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Index {
    /// The table that the index is on.
    pub table: String,
    /// The name of the index, unique in the keyspace.
    pub name: String,
    /// `COMPOSITES` or `CUSTOM`.
    pub kind: String,
    /// The options. `target` names the indexed column.
    pub options: BTreeMap<String, String>,
}

impl Index {
    /// The indexed column, from the option `target`.
    pub fn column(&self) -> Option<String> {
        let target = self.options.get("target")?;
        if let Some((_, column)) = self.local() {
            return Some(column);
        }
        let inner =
            target.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')')).unwrap_or(target);
        match inner.strip_prefix('"').and_then(|inner| inner.strip_suffix('"')) {
            Some(quoted) => Some(quoted.replace("\"\"", "\"")),
            None => Some(inner.to_owned()),
        }
    }

    /// The partition key and the indexed column of an index that is local to each partition.
    pub fn local(&self) -> Option<(Vec<String>, String)> {
        local_index::parse(self.options.get("target")?)
    }
}

impl Schema {
    /// Whether a user keyspace with this name exists.
    pub fn has_keyspace(&self, name: &str) -> bool {
        self.rows().is_live(&RowKey::new(SchemaTable::Keyspaces, [name]))
    }

    /// The names of all user keyspaces, in ascending order.
    pub fn keyspace_names(&self) -> Vec<String> {
        let all = RowKey::new(SchemaTable::Keyspaces, []);
        self.rows().live_below(&all).map(|(key, _)| key.part(0).to_owned()).collect()
    }

    /// The names of all elements of one kind in a keyspace, in ascending order.
    pub fn names(&self, table: SchemaTable, keyspace: &str) -> Vec<String> {
        self.rows()
            .live_below(&RowKey::new(table, [keyspace]))
            .map(|(key, _)| key.part(1).to_owned())
            .collect()
    }

    /// A table or view in a user keyspace.
    pub fn table(&self, keyspace: &str, name: &str) -> Option<Table> {
        let view = RowKey::new(SchemaTable::Views, [keyspace, name]);
        let base = self.rows().is_live(&view).then(|| self.text(&view, "base_table_name"));
        let layout = if base.is_some() {
            Layout::Cql
        } else {
            let row = self.rows().cells.get(&RowKey::new(SchemaTable::Tables, [keyspace, name]));
            Layout::of_flags(row.filter(|row| row.is_live())?.value("flags"))
        };
        let columns = layout.visible(self.columns(keyspace, name));
        Some(Table { keyspace: keyspace.to_owned(), name: name.to_owned(), base, layout, columns })
    }

    /// Like [`Table::is_counter`], but much faster than building the [`Table`] first.
    pub(crate) fn is_counter_table(&self, keyspace: &str, table: &str) -> bool {
        let above = RowKey::new(SchemaTable::Columns, [keyspace, table]);
        self.rows()
            .live_below(&above)
            .any(|(_, cells)| cells.find(b"type").and_then(EncodedCell::text) == Some(b"counter"))
    }

    fn columns(&self, keyspace: &str, table: &str) -> Vec<Column> {
        let rows = self.rows().live_below(&RowKey::new(SchemaTable::Columns, [keyspace, table]));
        let mut columns: Vec<_> = rows.map(|(key, cells)| column(key.part(2), cells)).collect();
        Table::sort(&mut columns);
        columns
    }

    /// The dropped columns of a table, by name. A column that was added again is still listed.
    pub fn dropped_columns(&self, keyspace: &str, table: &str) -> Vec<DroppedColumn> {
        let above = RowKey::new(SchemaTable::DroppedColumns, [keyspace, table]);
        let dropped = |(key, cells): (&RowKey, &Cells)| {
            let millis = match cells.value("dropped_time") {
                Some(Value::Timestamp(millis)) => millis,
                _ => 0,
            };
            DroppedColumn {
                name: key.part(2).to_owned(),
                kind: kind_of(&plain(cells.value("type"))),
                at: Micros(millis.saturating_mul(1000)),
            }
        };
        self.rows().live_below(&above).map(dropped).collect()
    }

    /// The fields of a user type.
    pub fn user_type(&self, keyspace: &str, name: &str) -> Option<Vec<(String, CqlType)>> {
        let key = RowKey::new(SchemaTable::Types, [keyspace, name]);
        let texts = |column| match self.rows().value(&key, column) {
            Some(Value::List(texts)) => {
                Some(texts.into_iter().map(|text| plain(Some(text))).collect::<Vec<_>>())
            }
            _ => None,
        };
        let kinds = texts("field_types")?.into_iter().map(|text| kind_of(&text));
        Some(texts("field_names")?.into_iter().zip(kinds).collect())
    }

    /// The user types of a keyspace with their fields. Result sets need them to describe their
    /// columns.
    pub fn user_types(&self, keyspace: &str) -> BTreeMap<String, Vec<(String, CqlType)>> {
        let names = self.names(SchemaTable::Types, keyspace).into_iter();
        names
            .filter_map(|name| self.user_type(keyspace, &name).map(|fields| (name, fields)))
            .collect()
    }

    /// The views of a table.
    pub fn views_of(&self, keyspace: &str, base: &str) -> Vec<Table> {
        let views = self.rows().live_below(&RowKey::new(SchemaTable::Views, [keyspace]));
        let is_of_base = |view: &Cells| {
            view.find(b"base_table_name").and_then(EncodedCell::text) == Some(base.as_bytes())
        };
        let views = views.filter(|(_, view)| is_of_base(view));
        views.filter_map(|(key, _)| self.table(keyspace, key.part(1))).collect()
    }

    /// The indexes of a keyspace, by table and name.
    pub fn indexes(&self, keyspace: &str) -> Vec<Index> {
        let rows = self.rows().live_below(&RowKey::new(SchemaTable::Indexes, [keyspace]));
        let index = |(key, cells): (&RowKey, &Cells)| Index {
            table: key.part(1).to_owned(),
            name: key.part(2).to_owned(),
            kind: plain(cells.value("kind")),
            options: map_of(cells.value("options")),
        };
        rows.map(index).collect()
    }

    /// A text value of a row. Empty if absent.
    pub fn text(&self, key: &RowKey, column: &str) -> String {
        plain(self.rows().value(key, column))
    }

    /// A `map<text, text>` value of a row. Empty if absent.
    pub fn text_map(&self, key: &RowKey, column: &str) -> BTreeMap<String, String> {
        map_of(self.rows().value(key, column))
    }

    /// The id of a table or view.
    pub fn id(&self, key: &RowKey) -> Option<Uuid> {
        match self.rows().value(key, "id") {
            Some(Value::Uuid(id)) => Some(id),
            _ => None,
        }
    }
}

fn column(name: &str, cells: &Cells) -> Column {
    let (mut order, mut role, mut kind, mut position) = (None, None, None, -1);
    for cell in cells.encoded() {
        match cell.column {
            b"clustering_order" => order = cell.text(),
            b"kind" => role = cell.text(),
            b"type" => kind = cell.text().and_then(|text| str::from_utf8(text).ok()),
            b"position" if let Some(Value::Int(stored)) = cell.value() => position = stored,
            _ => {}
        }
    }

    let role = match role {
        Some(b"partition_key") => ColumnRole::PartitionKey,
        Some(b"clustering") => ColumnRole::Clustering { descending: order == Some(b"desc") },
        Some(b"static") => ColumnRole::Static,
        _ => ColumnRole::Regular,
    };
    Column { name: name.to_owned(), kind: kind_of(kind.unwrap_or("")), role, position }
}

fn kind_of(text: &str) -> CqlType {
    text.parse().unwrap_or_else(|_| CqlType::Custom(text.into()))
}

fn plain(value: Option<Value>) -> String {
    if let Some(Value::Text(text)) = value { text } else { String::new() }
}

fn map_of(value: Option<Value>) -> BTreeMap<String, String> {
    let Some(Value::Map(pairs)) = value else { return BTreeMap::new() };
    pairs.into_iter().map(|(key, value)| (plain(Some(key)), plain(Some(value)))).collect()
}
