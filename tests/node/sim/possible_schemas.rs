//! Tracks the possible states of a client's keyspace, given the replies that the client has
//! received.
//!
//! A change with an unknown outcome may take effect later, or never. For example, it may sit in the
//! log of a leader without a majority, or wait at a paused node. Such a change can no longer take
//! effect once both of these conditions hold:
//!
//! * A later change of the same client has succeeded.
//! * That later change began at least [`LATE_EFFECT_MAX`] after the uncertain one.

use group0_testkit::history::Reply;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    time::Duration,
};

/// The longest time that a client's request can be delayed before it enters a log of group 0. It is
/// a little more than the sum of three durations: the client's timeout, the longest random pause of
/// a process, and the node's own timeout.
const LATE_EFFECT_MAX: Duration = Duration::from_secs(40);

/// The tables by number, each with the numbers of its columns. `None` while the keyspace does not
/// exist.
pub type Tables = Option<BTreeMap<u8, BTreeSet<u32>>>;

/// A change of the schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Create the keyspace, if it is not there.
    Keyspace,
    /// Create a table.
    Create {
        table: u8,
        column: u32,
        /// Whether the statement has `IF NOT EXISTS`.
        careful: bool,
    },
    /// Add a column.
    Add { table: u8, column: u32 },
    /// Drop a column.
    Remove { table: u8, column: u32 },
    /// Drop a table.
    Drop {
        table: u8,
        /// Whether the statement has `IF EXISTS`.
        careful: bool,
    },
}

/// The effect of a change.
enum Effect {
    Changes(Tables),
    Nothing,
    Refused,
}

impl Change {
    /// The change as a CQL statement.
    pub fn text(self, keyspace: &str) -> String {
        match self {
            Self::Keyspace => format!(
                "CREATE KEYSPACE IF NOT EXISTS {keyspace} WITH replication = {{'class': \
                 'SimpleStrategy', 'replication_factor': 1}}"
            ),
            Self::Create { table, column, careful } => {
                let not = if careful { "IF NOT EXISTS " } else { "" };
                format!("CREATE TABLE {not}{keyspace}.t{table} (k int PRIMARY KEY, v{column} int)")
            }
            Self::Add { table, column } => {
                format!("ALTER TABLE {keyspace}.t{table} ADD v{column} int")
            }
            Self::Remove { table, column } => {
                format!("ALTER TABLE {keyspace}.t{table} DROP v{column}")
            }
            Self::Drop { table, careful } => {
                format!("DROP TABLE {}{keyspace}.t{table}", if careful { "IF EXISTS " } else { "" })
            }
        }
    }

    fn on(self, before: &Tables) -> Effect {
        let Some(tables) = before else {
            return if self == Self::Keyspace {
                Effect::Changes(Some(BTreeMap::new()))
            } else {
                self.without_keyspace()
            };
        };
        let mut after = tables.clone();
        match (self, after.get_mut(&self.table())) {
            (Self::Keyspace, _) => return Effect::Nothing,
            (Self::Create { careful, .. }, Some(_)) | (Self::Drop { careful, .. }, None) => {
                return if careful { Effect::Nothing } else { Effect::Refused };
            }
            (Self::Create { table, column, .. }, None) => {
                after.insert(table, [column].into());
            }
            (Self::Add { column, .. }, Some(columns)) if !columns.contains(&column) => {
                columns.insert(column);
            }
            (Self::Remove { column, .. }, Some(columns)) if columns.contains(&column) => {
                columns.remove(&column);
            }
            (Self::Drop { table, .. }, Some(_)) => drop(after.remove(&table)),
            (Self::Add { .. } | Self::Remove { .. }, _) => return Effect::Refused,
        }
        Effect::Changes(Some(after))
    }

    /// Returns `tables` with the column of this `CREATE TABLE` added to the existing table of the
    /// same name. This models two nodes that create the same table independently: the merged table
    /// has the columns of both definitions. Returns `None` if this change is not a `CREATE TABLE`,
    /// if `tables` lacks the table, or if the table already has the column.
    fn merged_with(self, tables: &Tables) -> Option<Tables> {
        let (Self::Create { table, column, .. }, Some(tables)) = (self, tables) else {
            return None;
        };
        let mut after = tables.clone();
        after.get_mut(&table)?.insert(column).then_some(Some(after))
    }

    const fn without_keyspace(self) -> Effect {
        if let Self::Drop { careful: true, .. } = self { Effect::Nothing } else { Effect::Refused }
    }

    const fn table(self) -> u8 {
        match self {
            Self::Keyspace => u8::MAX,
            Self::Create { table, .. }
            | Self::Add { table, .. }
            | Self::Remove { table, .. }
            | Self::Drop { table, .. } => table,
        }
    }
}

/// A possible state: the tables, and the changes of unknown outcome that may still take effect.
type Possibility = (Tables, BTreeSet<usize>);

/// All possible states.
#[derive(Clone, Debug)]
pub struct PossibleSchemas {
    possible: BTreeSet<Possibility>,
    /// Changes of unknown outcome, each with the time at which it began.
    unknown: Vec<(Change, Duration)>,
    /// Whether this run may put a node into recovery mode for a while. Such a node changes its
    /// schema locally, without group 0. When it leaves recovery, its changes are merged with those
    /// that were made through group 0 meanwhile.
    merges: bool,
}

impl PossibleSchemas {
    /// The possible states for a client that has not received any reply yet.
    pub fn new(merges: bool) -> Self {
        Self { possible: [(None, BTreeSet::new())].into(), unknown: Vec::new(), merges }
    }

    /// The tables of one possible state.
    pub fn one(&self) -> Tables {
        self.possible.first().and_then(|(tables, _)| tables.clone())
    }

    /// The number of changes that may still take effect.
    pub fn unknown(&self, now: Duration) -> usize {
        let waiting: BTreeSet<usize> =
            self.possible.iter().flat_map(|(_, waiting)| waiting).copied().collect();
        waiting.into_iter().filter(|id| now < self.unknown[*id].1 + LATE_EFFECT_MAX).count()
    }

    /// Whether these tables are possible.
    pub fn allows(&self, tables: &Tables) -> bool {
        self.closed().iter().any(|(possible, _)| possible == tables)
    }

    /// Takes a reply into account. Returns false if no possible state explains it.
    pub fn record(&mut self, change: Change, since: Duration, now: Duration, reply: Reply) -> bool {
        match reply {
            Reply::NotDone => return true,
            Reply::Unknown => {
                let id = self.unknown.len();
                self.unknown.push((change, since));
                let with_it = |(tables, waiting): &Possibility| {
                    (tables.clone(), waiting.iter().copied().chain([id]).collect())
                };
                self.possible = self.possible.iter().map(with_it).collect();
                return true;
            }
            Reply::Changed | Reply::Nothing | Reply::Refused => {}
        }
        let mut possible = BTreeSet::new();
        for (tables, mut waiting) in self.closed() {
            match (change.on(&tables), reply) {
                (Effect::Changes(after), Reply::Changed) => {
                    waiting.retain(|id| since < self.unknown[*id].1 + LATE_EFFECT_MAX);
                    possible.insert((after, waiting));
                }
                (Effect::Nothing, Reply::Nothing) | (Effect::Refused, Reply::Refused) => {
                    possible.insert((tables, waiting));
                }
                _ => {}
            }
        }
        let _ = now;
        if possible.is_empty() {
            return false;
        }
        self.possible = possible;
        true
    }

    /// The possible states, and those that follow from them if changes of unknown outcome have
    /// taken effect.
    fn closed(&self) -> BTreeSet<Possibility> {
        let (mut all, mut fresh) = (self.possible.clone(), self.possible.clone());
        while let Some((tables, waiting)) = fresh.pop_first() {
            for id in &waiting {
                let change = self.unknown[*id].0;
                let merged = if self.merges { change.merged_with(&tables) } else { None };
                let on_top = if let Effect::Changes(after) = change.on(&tables) {
                    Some(after)
                } else {
                    merged
                };
                if let Some(after) = on_top {
                    let rest = waiting.iter().copied().filter(|other| other != id).collect();
                    let next = (after, rest);
                    if all.insert(next.clone()) {
                        fresh.insert(next);
                    }
                }
            }
        }
        all
    }
}

impl fmt::Display for PossibleSchemas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let possible: BTreeSet<_> = self.closed().into_iter().map(|(tables, _)| tables).collect();
        let texts: Vec<_> = possible.iter().map(|tables| format!("{tables:?}")).collect();
        f.write_str(&texts.join(" or "))
    }
}
