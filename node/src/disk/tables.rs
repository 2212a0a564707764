//! Reads and writes the tables of the database.

use super::wal::Change;
use group0_core::io::{Image, Table};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, TableError};
use std::{collections::BTreeMap, ops::Range};

const META: TableDefinition<&str, u64> = TableDefinition::new("meta");
const META_KEYS: [&str; 3] = ["format", "commits", "checkpoints"];

/// The table `meta`. A missing value is 0.
#[derive(Clone, Copy, Debug, Default)]
pub struct Meta {
    /// The format version of the store.
    pub format: u64,
    /// The number of transactions of the node.
    pub commits: u64,
    /// The number of checkpoints of the write-ahead log.
    pub checkpoints: u64,
}

/// Reads the table `meta`.
pub fn meta(database: &Database) -> Result<Meta, redb::Error> {
    let table = match database.begin_read()?.open_table(META) {
        Err(TableError::TableDoesNotExist(_)) => return Ok(Meta::default()),
        table => table?,
    };
    let [format, commits, checkpoints] =
        META_KEYS.map(|key| table.get(key).map(|found| found.map_or(0, |it| it.value())));
    Ok(Meta { format: format?, commits: commits?, checkpoints: checkpoints? })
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
    for (key, value) in META_KEYS.into_iter().zip([meta.format, meta.commits, meta.checkpoints]) {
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
