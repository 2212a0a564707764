//! Reads and writes the tables of the database.

use super::{stamp::Stamp, wal::Change};
use group0_core::store::{Image, Table};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, TableError};
use std::{collections::BTreeMap, ops::Range};

const META: TableDefinition<&str, u64> = TableDefinition::new("meta");
const META_KEYS: [&str; 8] =
    ["format", "commits", "checkpoints", "store", "start", "nonce", "witnessed", "phase"];

/// The format of a database without a write-ahead log. Release 0.1.0 writes it.
pub const FORMAT_WITHOUT_WAL: u64 = 1;
/// The current format. Each format can hold the rows of the formats before it:
/// - From format 2 on, the latest transactions are in a write-ahead log.
/// - From format 3 on, the log is larger, and the history of group 0 may have compressed blocks.
/// - From format 4 on, each file has a [`Stamp`], and the log has two segments.
pub const FORMAT: u64 = 4;

/// The table `meta`. A missing value is 0.
#[derive(Clone, Copy, Debug, Default)]
pub struct Meta {
    /// The format version of the store.
    pub format: u64,
    /// The number of the last transaction that the database contains.
    pub commits: u64,
    /// In formats 2 and 3: the number of checkpoints of the write-ahead log.
    pub checkpoints: u64,
    pub stamp: Stamp,
    /// A count that was durable in the file of [`super::witness`] before this checkpoint.
    pub witnessed: u64,
    pub phase: Phase,
}

/// How much the database depends on the other two files. The numbers are stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// The log may have further transactions.
    #[default]
    Running = 0,
    /// The database has every transaction. The other files are being stamped.
    Opening = 1,
    /// The database has every transaction, because the node has stopped cleanly.
    Closed = 2,
}

impl Meta {
    const fn values(&self) -> [u64; META_KEYS.len()] {
        let Self { format, commits, checkpoints, stamp, witnessed, phase } = *self;
        let Stamp { store, start, nonce } = stamp;
        [format, commits, checkpoints, store, start, nonce, witnessed, phase as u64]
    }
}

/// Reads the table `meta`.
pub fn meta(database: &Database) -> Result<Meta, redb::Error> {
    let table = match database.begin_read()?.open_table(META) {
        Err(TableError::TableDoesNotExist(_)) => return Ok(Meta::default()),
        table => table?,
    };
    let mut values = [0; META_KEYS.len()];
    for (value, key) in values.iter_mut().zip(META_KEYS) {
        *value = table.get(key)?.map_or(0, |found| found.value());
    }
    let [format, commits, checkpoints, store, start, nonce, witnessed, phase] = values;
    let phase = [Phase::Opening, Phase::Closed].into_iter().find(|it| *it as u64 == phase);
    let (stamp, phase) = (Stamp { store, start, nonce }, phase.unwrap_or_default());
    Ok(Meta { format, commits, checkpoints, stamp, witnessed, phase })
}

/// Reads all rows of the node's tables.
pub fn load(database: &Database) -> Result<Image, redb::Error> {
    let (transaction, mut image) = (database.begin_read()?, Image::new());
    for table in Table::ALL {
        for row in transaction.open_table(definition(table))?.iter()? {
            let (key, value) = row?;
            image.push((table, key.value().to_vec(), value.value().to_vec()));
        }
    }
    Ok(image)
}

/// Makes the changes and `meta` durable in one transaction. Creates missing tables. Returns the
/// number of bytes by which the keys and values have grown.
pub fn write(database: &Database, changes: &[Change], meta: Meta) -> Result<i64, redb::Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_durability(redb::Durability::Immediate)?;
    let mut growth = 0;
    for (index, table) in Table::ALL.into_iter().enumerate() {
        let mut table = transaction.open_table(definition(table))?;
        let Net { ranges, rows } = Net::of(changes, index);
        for range in ranges {
            table.retain_in(range, |key, value| {
                growth -= row_bytes(key, value);
                false
            })?;
        }
        for (key, value) in rows {
            let former = match value {
                Some(value) => table.insert(key, value)?,
                None => table.remove(key)?,
            };
            growth += value.map_or(0, |value| row_bytes(key, value));
            growth -= former.map_or(0, |former| row_bytes(key, former.value()));
        }
    }
    let mut table = transaction.open_table(META)?;
    for (key, value) in META_KEYS.into_iter().zip(meta.values()) {
        table.insert(key, value)?;
    }
    drop(table);
    transaction.commit()?;
    Ok(growth)
}

/// The net effect of many changes on one table. Each key is written once, and in ascending order,
/// which costs the B-tree least.
#[derive(Default)]
struct Net<'a> {
    /// The ranges to delete first.
    ranges: Vec<Range<&'a [u8]>>,
    /// The last value of each key. `None` deletes the row.
    rows: BTreeMap<&'a [u8], Option<&'a [u8]>>,
}

impl<'a> Net<'a> {
    fn of(changes: &[Change<'a>], table: usize) -> Self {
        let mut net = Self::default();
        for change in changes {
            match *change {
                Change::Put(of, key, value) if of == table => {
                    net.rows.insert(key, Some(value));
                }
                Change::Delete(of, key) if of == table => {
                    net.rows.insert(key, None);
                }
                Change::DeleteRange(of, from, to) if of == table && from < to => {
                    net.rows.extract_if(from..to, |_, _| true).for_each(drop);
                    net.ranges.push(from..to);
                }
                _ => {}
            }
        }
        net
    }
}

const fn row_bytes(key: &[u8], value: &[u8]) -> i64 {
    ((key.len() + value.len()) as u64).cast_signed()
}

fn definition(table: Table) -> TableDefinition<'static, &'static [u8], &'static [u8]> {
    TableDefinition::new(table.name())
}
