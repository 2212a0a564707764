//! Reads and writes the tables of the database.

use super::wal::Change;
use group0_core::io::{Image, Table};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition, TableError};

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

/// Makes the changes and `meta` durable in one transaction. Creates missing tables.
pub fn write(database: &Database, changes: &[Change], meta: Meta) -> Result<(), redb::Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_durability(redb::Durability::Immediate)?;
    for (index, table) in Table::ALL.into_iter().enumerate() {
        let mut table = transaction.open_table(definition(table))?;
        for change in changes {
            match *change {
                Change::Put(of, key, value) if of == index => drop(table.insert(key, value)?),
                Change::Delete(of, key) if of == index => drop(table.remove(key)?),
                Change::DeleteRange(of, from, to) if of == index && from < to => {
                    table.retain_in(from..to, |_, _| false)?;
                }
                _ => {}
            }
        }
    }
    for (key, value) in META_KEYS.into_iter().zip([meta.format, meta.commits, meta.checkpoints]) {
        transaction.open_table(META)?.insert(key, value)?;
    }
    Ok(transaction.commit()?)
}

fn definition(table: Table) -> TableDefinition<'static, &'static [u8], &'static [u8]> {
    TableDefinition::new(table.name())
}
