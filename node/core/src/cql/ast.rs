//! The syntax tree of a CQL statement. It is built without the schema, so names are not resolved
//! yet.

use super::paging::Page;
use crate::{ids::Micros, value::CqlType};

/// The maximum number of columns in a table or fields in a user type. It also limits each list of
/// columns or fields in a statement. Some checks compare each item with every other one, so longer
/// lists would take too long to check.
pub const COLUMNS_MAX: usize = 1_500;

/// One statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statement {
    /// `USE ks`
    Use(String),
    /// `CREATE KEYSPACE`
    CreateKeyspace(CreateKeyspace),
    /// `ALTER KEYSPACE`
    AlterKeyspace(AlterKeyspace),
    /// `CREATE TABLE`
    CreateTable(CreateTable),
    /// `ALTER TABLE`
    AlterTable(AlterTable),
    /// `CREATE TYPE`
    CreateType(CreateType),
    /// `ALTER TYPE`
    AlterType(AlterType),
    /// `CREATE INDEX`
    CreateIndex(CreateIndex),
    /// `CREATE MATERIALIZED VIEW`
    CreateView(CreateView),
    /// `ALTER MATERIALIZED VIEW`
    AlterView(AlterView),
    /// `DROP KEYSPACE | TABLE | TYPE | INDEX | MATERIALIZED VIEW`
    Drop(Drop),
    /// `SELECT`
    Select(Select),
    /// `INSERT`, `UPDATE`, `DELETE` and `TRUNCATE`
    Modify(Modify),
    /// `BEGIN BATCH … APPLY BATCH`. A batch with writes can be prepared, but not executed.
    Batch(Vec<Modify>),
    /// `DESCRIBE`
    Describe(Describe),
    /// A statement that a metadata node does not support, such as `GRANT` or
    /// `CREATE FUNCTION`. The text names the unsupported part.
    Unsupported(String),
}

impl Statement {
    /// Whether the statement changes the schema.
    pub const fn is_schema_change(&self) -> bool {
        matches!(
            self,
            Self::CreateKeyspace(_)
                | Self::AlterKeyspace(_)
                | Self::CreateTable(_)
                | Self::AlterTable(_)
                | Self::CreateType(_)
                | Self::AlterType(_)
                | Self::CreateIndex(_)
                | Self::CreateView(_)
                | Self::AlterView(_)
                | Self::Drop(_)
        )
    }
}

/// `[keyspace.]name`. Parts without quotes are already in lower case.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Name {
    /// If `None`, the keyspace of the session applies.
    pub keyspace: Option<String>,
    /// The name of a table, type, index or view.
    pub name: String,
}

/// A constant, a collection, a call, or a marker for a bound value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Term {
    /// `'…'` or `$$…$$`
    Text(String),
    /// An integer or a float, as written.
    Number(String),
    /// `true` or `false`
    Boolean(bool),
    /// `xxxxxxxx-xxxx-…`
    Uuid(uuid::Uuid),
    /// `0x…`
    Blob(Vec<u8>),
    /// `null`
    Null,
    /// `{k: v, …}`
    Map(Vec<(Term, Term)>),
    /// `{a, b}`
    Set(Vec<Term>),
    /// `[a, b]`
    List(Vec<Term>),
    /// `(a, b)`
    Tuple(Vec<Term>),
    /// `name(…)`
    Call(String, Vec<Term>),
    /// `?` or `:name`, with its position among the markers.
    Bind(usize),
    /// A bound value as the client sent it, encoded for the type that belongs here. A bound null is
    /// [`Term::Null`].
    Bound(Vec<u8>),
    /// One term that stands for a list of values, as in `IN ?`.
    Spread(Box<Term>),
}

/// `WITH a = b AND …`, in the order written.
pub type Options = Vec<(String, Term)>;

/// `CREATE KEYSPACE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateKeyspace {
    /// Its name.
    pub name: String,
    /// `IF NOT EXISTS`
    pub if_not_exists: bool,
    /// `replication`, `durable_writes` and others.
    pub options: Options,
}

/// `ALTER KEYSPACE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterKeyspace {
    /// Its name.
    pub name: String,
    /// `IF EXISTS`
    pub if_exists: bool,
    /// The options to change.
    pub options: Options,
}

/// A column of `CREATE TABLE` or `ALTER TABLE … ADD`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnDefinition {
    /// Its name.
    pub name: String,
    /// Its type.
    pub kind: CqlType,
    /// `STATIC`
    pub is_static: bool,
}

/// `CREATE TABLE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateTable {
    /// Its name.
    pub name: Name,
    /// `IF NOT EXISTS`
    pub if_not_exists: bool,
    /// The columns in the order written.
    pub columns: Vec<ColumnDefinition>,
    /// The number of `PRIMARY KEY` clauses. Exactly one is valid, but the grammar accepts any
    /// number.
    pub primary_keys: usize,
    /// The names of the columns in the partition key. Empty without a `PRIMARY KEY`.
    pub partition_key: Vec<String>,
    /// Names of the clustering columns.
    pub clustering: Vec<String>,
    /// `CLUSTERING ORDER BY`: each column, and whether it descends.
    pub clustering_order: Vec<(String, bool)>,
    /// `COMPACT STORAGE`
    pub compact_storage: bool,
    /// `comment`, `gc_grace_seconds`, … and `id`.
    pub options: Options,
}

/// `ALTER TABLE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterTable {
    /// Its name.
    pub name: Name,
    /// `IF EXISTS`
    pub if_exists: bool,
    /// The change.
    pub change: TableChange,
}

/// A change by `ALTER TABLE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TableChange {
    /// `ADD`
    Add {
        /// The new columns.
        columns: Vec<ColumnDefinition>,
        /// `IF NOT EXISTS`, about each column.
        if_not_exists: bool,
    },
    /// `DROP`
    Drop {
        /// The names of the columns.
        columns: Vec<String>,
        /// `IF EXISTS`, about each column.
        if_exists: bool,
        /// `USING TIMESTAMP`: older values of the columns are dropped. If `None`, all are.
        at: Option<Micros>,
    },
    /// `RENAME a TO b AND …`
    Rename {
        /// The former and the new name of each column.
        renames: Vec<(String, String)>,
        /// `IF EXISTS`, about each column.
        if_exists: bool,
    },
    /// `ALTER c TYPE t`
    Retype(String, CqlType),
    /// `WITH`
    Options(Options),
}

/// `CREATE TYPE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateType {
    /// Its name.
    pub name: Name,
    /// `IF NOT EXISTS`
    pub if_not_exists: bool,
    /// The fields in the order written.
    pub fields: Vec<(String, CqlType)>,
}

/// `ALTER TYPE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterType {
    /// Its name.
    pub name: Name,
    /// `IF EXISTS`
    pub if_exists: bool,
    /// The change.
    pub change: TypeChange,
}

/// A change by `ALTER TYPE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TypeChange {
    /// `ADD field type`
    Add {
        /// The name of the field.
        field: String,
        /// The type of the field.
        kind: CqlType,
        /// `IF NOT EXISTS`, about the field.
        if_not_exists: bool,
    },
    /// `ALTER field TYPE type`
    Retype(String, CqlType),
    /// `RENAME a TO b AND …`
    Rename {
        /// The former and the new name of each field.
        renames: Vec<(String, String)>,
        /// `IF EXISTS`, about each field.
        if_exists: bool,
    },
}

/// `CREATE INDEX`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateIndex {
    /// If `None`, the name will be `<table>_<column>_idx`.
    pub name: Option<String>,
    /// `IF NOT EXISTS`
    pub if_not_exists: bool,
    /// The table.
    pub table: Name,
    /// The indexed columns, such as `v` or `keys(m)`.
    pub targets: Vec<IndexTarget>,
    /// `CUSTOM`
    pub is_custom: bool,
    /// `USING 'class'`
    pub class: Option<String>,
    /// `WITH OPTIONS = {…}`
    pub options: Options,
}

/// The target of an index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IndexTarget {
    /// A column, or a part of a column with a collection.
    Column {
        /// The column.
        column: String,
        /// The part of the collection: `keys`, `values`, `entries` or `full`.
        part: Option<String>,
    },
    /// `(a, b)`: the partition key of the table, which makes the index local to each partition.
    PartitionKey(Vec<String>),
}

/// `CREATE MATERIALIZED VIEW`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateView {
    /// Its name.
    pub name: Name,
    /// `IF NOT EXISTS`
    pub if_not_exists: bool,
    /// The selected items; empty for `*`. Only columns without an alias are valid.
    pub items: Vec<SelectItem>,
    /// The base table. Without a keyspace, it is in that of the view.
    pub base: Name,
    /// The relations after `WHERE`.
    pub filter: Vec<Relation>,
    /// The text after `WHERE`, as written.
    pub filter_text: String,
    /// Names of the partition key's columns.
    pub partition_key: Vec<String>,
    /// Names of the clustering columns.
    pub clustering: Vec<String>,
    /// `CLUSTERING ORDER BY`: each column, and whether it descends.
    pub clustering_order: Vec<(String, bool)>,
    /// `COMPACT STORAGE`, which is not valid for a view.
    pub compact_storage: bool,
    /// Options as for tables.
    pub options: Options,
}

/// `ALTER MATERIALIZED VIEW`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterView {
    /// Its name.
    pub name: Name,
    /// `IF EXISTS`
    pub if_exists: bool,
    /// Options as for tables.
    pub options: Options,
}

/// `DROP …`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drop {
    /// The kind of the dropped element.
    pub kind: Kind,
    /// Its name. The name of a keyspace has no keyspace part.
    pub name: Name,
    /// `IF EXISTS`
    pub if_exists: bool,
}

/// The kinds of schema elements.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A keyspace.
    Keyspace,
    /// A table.
    Table,
    /// A user type.
    Type,
    /// A secondary index.
    Index,
    /// A materialized view.
    View,
}

/// `SELECT`
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Select {
    /// `SELECT JSON`
    pub json: bool,
    /// `DISTINCT`
    pub distinct: bool,
    /// The selected items. Empty for `*`.
    pub items: Vec<SelectItem>,
    /// The table.
    pub from: Name,
    /// The relations after `WHERE`. All of them must hold.
    pub filter: Vec<Relation>,
    /// `GROUP BY`
    pub groups: Vec<String>,
    /// `PER PARTITION LIMIT`
    pub partition_limit: Option<Term>,
    /// `ORDER BY`: each column, and whether it descends.
    pub order: Vec<(String, bool)>,
    /// `LIMIT`
    pub limit: Option<Term>,
    /// `ALLOW FILTERING`
    pub allow_filtering: bool,
    /// The page that the client requests. It comes from the request, not from the text of the
    /// statement.
    pub page: Page,
}

/// One selected item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelectItem {
    /// The selected value.
    pub expression: SelectExpression,
    /// `AS name`
    pub alias: Option<String>,
}

/// A selected value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SelectExpression {
    /// A column.
    Column(String),
    /// `count(*)`, `count(1)`
    CountAll,
    /// `count(column)`
    Count(String),
    /// `column[key]`
    Element(String, Term),
    /// `value.field`, with the names of all nested fields.
    Field(Box<SelectExpression>, Vec<String>),
    /// `CAST(value AS type)`
    Cast(Box<SelectExpression>, CqlType),
    /// Any other function.
    Call(String, Vec<SelectExpression>),
}

/// `column operator term`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relation {
    /// The column. There are several for `(a, b) = (…)`.
    pub columns: Vec<String>,
    /// Whether the relation is about `token(a, b)`, not about the columns themselves.
    pub of_token: bool,
    /// The operator.
    pub operator: Operator,
    /// The right-hand side of the relation. For `IN (…)`, it holds one term per listed value. For
    /// `m[key] = value`, it holds a single term: the function call `element(key, value)`.
    pub terms: Vec<Term>,
}

/// Operators of a WHERE clause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `IN`
    In,
    /// `CONTAINS`
    Contains,
    /// `CONTAINS KEY`
    ContainsKey,
    /// `LIKE`
    Like,
    /// `IS NOT NULL`
    IsNotNull,
}

/// `INSERT`, `UPDATE`, `DELETE`, `TRUNCATE`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Modify {
    /// The table.
    pub table: Name,
    /// The change to its rows.
    pub change: Modification,
    /// `IF …`: the change is made only if the stored row satisfies all these relations. Empty if
    /// the change has no condition.
    pub condition: Vec<Relation>,
    /// `IF EXISTS` or `IF NOT EXISTS`. Such a write can be prepared, but not executed.
    pub checks_existence: bool,
}

/// A change to the rows of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Modification {
    /// `INSERT INTO t (columns) VALUES (terms)`. Empty for `INSERT INTO t JSON …`.
    Insert(Vec<(String, Term)>),
    /// `UPDATE t SET … WHERE …`
    Update {
        /// `SET`
        set: Vec<(String, Term)>,
        /// `WHERE`
        filter: Vec<Relation>,
    },
    /// `DELETE [columns] FROM t WHERE …`
    Delete {
        /// The columns to delete. Empty if whole rows are deleted.
        columns: Vec<String>,
        /// `WHERE`
        filter: Vec<Relation>,
    },
    /// `TRUNCATE [TABLE] t`
    Truncate,
}

/// `DESCRIBE …`
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Describe {
    /// `DESCRIBE CLUSTER`
    Cluster,
    /// `DESCRIBE [FULL] SCHEMA`. With `FULL`, it includes the system keyspaces.
    Schema {
        /// `FULL`
        full: bool,
    },
    /// `DESCRIBE KEYSPACES`
    Keyspaces,
    /// `DESCRIBE [ONLY] KEYSPACE [name]`
    Keyspace {
        /// If `None`, the keyspace of the session is described.
        name: Option<String>,
        /// `ONLY`: leaves out the elements of the keyspace.
        only: bool,
    },
    /// `DESCRIBE TABLES`
    Tables,
    /// `DESCRIBE TABLE name`
    Table(Name),
    /// `DESCRIBE TYPES`
    Types,
    /// `DESCRIBE TYPE name`
    Type(Name),
    /// `DESCRIBE INDEX name`
    Index(Name),
    /// `DESCRIBE MATERIALIZED VIEW name`
    View(Name),
    /// `DESCRIBE FUNCTIONS` and `DESCRIBE AGGREGATES`. A metadata node has neither.
    Functions,
    /// `DESCRIBE FUNCTION name` and `DESCRIBE AGGREGATE name`
    Function(Name),
    /// `DESCRIBE name`, for any element with this name.
    Element(Name),
    /// `DESCRIBE … WITH INTERNALS`: with the ids of tables, and with dropped columns.
    Internals(Box<Describe>),
}
