//! Models the schema as a hierarchy of names. Statements create and drop names, and the model
//! records at which positions of the log each name exists.
//!
//! `k` is a keyspace, `k.t` is a table and `k.t.c` is a column. Dropping a name also drops
//! everything below it.

use super::Reply;
use group0_core::{cql::reply::ResultSet, random::Random, value::Value};
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    iter,
};

/// The keyspace of all tables.
const KEYSPACE: &str = "shared";
/// The number of tables. There are few, so that the changes of clients conflict.
const TABLES: u64 = 3;

/// A change of the schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Statement {
    /// `CREATE`, or `ALTER TABLE … ADD`.
    Create {
        /// The name.
        name: String,
        /// Names below it that the statement also creates.
        with: Vec<String>,
        /// `IF NOT EXISTS`
        conditional: bool,
    },
    /// `DROP`
    Drop {
        /// The name.
        name: String,
        /// `IF EXISTS`
        conditional: bool,
    },
}

impl Statement {
    /// Draws a random statement. `unique` is a number that no other statement uses.
    pub fn random(random: &mut Random, unique: u64) -> Self {
        let name = format!("{KEYSPACE}.t{}", random.within(0..TABLES));
        let column = format!("{name}.v{unique}");
        let conditional = random.within(0..4) == 0;
        match random.within(0..40) {
            0 => Self::Drop { name: KEYSPACE.into(), conditional },
            1..6 => Self::first(),
            6..20 => Self::Create { with: vec![format!("{name}.k"), column], name, conditional },
            20..26 => Self::Drop { name, conditional },
            _ => Self::Create { name: column, with: Vec::new(), conditional: false },
        }
    }

    /// The first statement of each client: it creates the keyspace.
    pub fn first() -> Self {
        Self::Create { name: KEYSPACE.into(), with: Vec::new(), conditional: true }
    }

    /// The statement as CQL, with the tag as a comment.
    pub fn text(&self, tag: &str) -> String {
        let (name, conditional, make) = match self {
            Self::Create { name, conditional, .. } => {
                (name, if *conditional { "IF NOT EXISTS " } else { "" }, true)
            }
            Self::Drop { name, conditional } => {
                (name, if *conditional { "IF EXISTS " } else { "" }, false)
            }
        };
        let text = match (name.split('.').collect::<Vec<_>>().as_slice(), make) {
            ([keyspace, table, column], _) => {
                format!("ALTER TABLE {keyspace}.{table} ADD {column} int")
            }
            ([_, _], true) => format!(
                "CREATE TABLE {conditional}{name} (k int PRIMARY KEY, {} int)",
                self.last_column()
            ),
            ([_, _], false) => format!("DROP TABLE {conditional}{name}"),
            (_, true) => format!(
                "CREATE KEYSPACE {conditional}{name} WITH replication = {{'class': 'SimpleStrategy', \
                 'replication_factor': 1}}"
            ),
            (_, false) => format!("DROP KEYSPACE {conditional}{name}"),
        };
        super::tagged(&text, tag)
    }

    /// Whether the statement creates this name.
    pub fn creates(&self, created: &str) -> bool {
        matches!(self, Self::Create { name, with, .. } if name == created || with.iter().any(|name| name == created))
    }

    fn last_column(&self) -> &str {
        let Self::Create { with, .. } = self else { return "v" };
        with.last().and_then(|column| column.rsplit('.').next()).unwrap_or("v")
    }

    fn name(&self) -> &str {
        let (Self::Create { name, .. } | Self::Drop { name, .. }) = self;
        name
    }

    /// The answer to this statement, given which names exist.
    fn reply(&self, is_there: impl Fn(&str) -> bool) -> Reply {
        let has_parent = parent(self.name()).is_none_or(&is_there);
        let finds = is_there(self.name());
        match self {
            Self::Create { .. } if has_parent && !finds => Reply::Changed,
            Self::Drop { .. } if finds => Reply::Changed,
            Self::Create { conditional: true, .. } if has_parent => Reply::Nothing,
            Self::Drop { conditional: true, .. } => Reply::Nothing,
            Self::Create { .. } | Self::Drop { .. } => Reply::Refused,
        }
    }
}

/// A query that returns all columns.
pub fn query() -> String {
    format!(
        "SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = \
         '{KEYSPACE}'"
    )
}

/// The result of that query, as names.
pub fn columns(set: &ResultSet) -> BTreeSet<String> {
    let name = |row: &Vec<Option<Value>>| {
        let parts = row
            .iter()
            .map(|value| if let Some(Value::Text(text)) = value { text.as_str() } else { "?" });
        iter::once(KEYSPACE).chain(parts).collect::<Vec<_>>().join(".")
    };
    set.rows.iter().map(name).collect()
}

fn parent(name: &str) -> Option<&str> {
    name.rsplit_once('.').map(|(parent, _)| parent)
}

/// The names that exist at one moment.
#[derive(Clone, Debug, Default)]
pub struct Names(BTreeSet<String>);

impl Names {
    /// The answer to a statement that is carried out now.
    pub fn reply(&self, statement: &Statement) -> Reply {
        statement.reply(|name| self.0.contains(name))
    }

    /// Carries out a statement. Returns the names that it creates or drops.
    pub fn change(&mut self, statement: &Statement) -> Vec<String> {
        match statement {
            Statement::Create { name, with, .. } => {
                let created: Vec<_> = iter::once(name).chain(with).cloned().collect();
                self.0.extend(created.iter().cloned());
                created
            }
            Statement::Drop { name, .. } => {
                // The byte after '.' is '/'.
                let under = self.0.range(format!("{name}.")..format!("{name}/"));
                let dropped: Vec<_> = iter::once(name).chain(under).cloned().collect();
                self.0.retain(|name| !dropped.contains(name));
                dropped
            }
        }
    }

    /// The columns, as [`query`] returns them.
    pub fn columns(&self) -> BTreeSet<String> {
        self.0.iter().filter(|name| is_column(name)).cloned().collect()
    }
}

fn is_column(name: &str) -> bool {
    name.matches('.').count() == 2
}

fn hash(name: &str) -> u64 {
    if is_column(name) { BuildHasherDefault::<DefaultHasher>::default().hash_one(name) } else { 0 }
}

/// The names at every position of an order. Position `n` is the state after its first `n` rows.
#[derive(Debug, Default)]
pub struct Timeline {
    /// For each name, the positions at which it is created and dropped, alternately.
    changes: BTreeMap<String, Vec<usize>>,
    /// For each digest of a set of columns, the positions at which exactly these columns exist.
    positions: BTreeMap<u64, Vec<usize>>,
    digest: u64,
    length: usize,
}

impl Timeline {
    /// A timeline without rows.
    pub fn new() -> Self {
        Self { positions: [(0, vec![0])].into(), ..Self::default() }
    }

    /// Adds a row, with the names that it creates or drops.
    pub fn push(&mut self, changed: Vec<String>) {
        self.length += 1;
        for name in changed {
            self.digest ^= hash(&name);
            match self.changes.entry(name) {
                Entry::Occupied(mut known) => known.get_mut().push(self.length),
                Entry::Vacant(slot) => drop(slot.insert(vec![self.length])),
            }
        }
        self.positions.entry(self.digest).or_default().push(self.length);
    }

    fn changes_until(&self, name: &str, position: usize) -> (usize, Option<usize>) {
        let changes = self.changes.get(name).map_or_default(Vec::as_slice);
        let count = changes.partition_point(|change| *change <= position);
        (count, changes.get(count).copied())
    }

    /// The first position, starting at `from`, at which this statement gets this answer.
    pub fn first_reply(&self, from: usize, statement: &Statement, reply: Reply) -> Option<usize> {
        let names = [Some(statement.name()), parent(statement.name())];
        let next = |position: &usize| {
            names.iter().flatten().filter_map(|name| self.changes_until(name, *position).1).min()
        };
        let is_there = |position| move |name: &str| self.changes_until(name, position).0 % 2 == 1;
        iter::successors(Some(from), next)
            .find(|position| statement.reply(is_there(*position)) == reply)
    }

    /// The first position, starting at `from`, at which exactly these columns exist.
    pub fn first_columns(&self, from: usize, columns: &BTreeSet<String>) -> Option<usize> {
        let digest = columns.iter().fold(0, |digest, name| digest ^ hash(name));
        let positions = self.positions.get(&digest)?;
        positions.get(positions.partition_point(|position| *position < from)).copied()
    }
}
