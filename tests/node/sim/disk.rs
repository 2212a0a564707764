//! The simulated disk of a node. Its content survives when the node's process dies. Transactions
//! are atomic, even in a crash. A crash may lose the latest transactions if they have not been
//! synced to disk yet.
//!
//! Most disks store the tables in a map in memory. The other disks use the redb database, like a
//! real node. On these disks, redb runs on simulated storage that may lose unsynced writes in a
//! crash. Such a disk also keeps the expected rows in a map, to check the content of redb.

use crate::storage::SimulatedStorage;
use group0_core::store::{Image, Persist, Table, Write};
use group0_node::disk::Disk;
use group0_testkit::dice::Dice;
use std::{collections::BTreeMap, path::Path};

type Rows = BTreeMap<(Table, Vec<u8>), Vec<u8>>;

/// The store of a node.
#[derive(Debug, Default)]
pub struct Store {
    rows: Rows,
    /// The transactions after `rows`, which may not be durable yet.
    deferred: Vec<Persist>,
    redb: Option<Redb>,
}

#[derive(Debug, Default)]
struct Redb {
    wal: SimulatedStorage,
    storage: SimulatedStorage,
    disk: Option<Disk>,
}

impl Store {
    /// An empty store that uses redb.
    pub fn redb() -> Self {
        Self { redb: Some(Redb::default()), ..Self::default() }
    }

    /// A store with these rows.
    pub fn with(image: Image) -> Self {
        let rows = image.into_iter().map(|(table, key, value)| ((table, key), value)).collect();
        Self { rows, ..Self::default() }
    }

    /// All rows, for a process that starts. Fails if redb has other rows than it should.
    pub fn open(&mut self) -> Result<Image, String> {
        if let Some(redb) = &mut self.redb {
            let found = redb.open()?;
            if found != self.rows {
                return Err(format!(
                    "the store has {} rows, {} were durable",
                    found.len(),
                    self.rows.len()
                ));
            }
        }
        Ok(self.image())
    }

    /// All durable rows.
    pub fn image(&self) -> Image {
        self.rows.iter().map(|((table, key), value)| (*table, key.clone(), value.clone())).collect()
    }

    /// Makes a transaction and all earlier ones durable, unless the transaction is deferred.
    pub fn commit(&mut self, persist: &Persist) -> Result<(), String> {
        if let Some(Redb { disk: Some(disk), .. }) = &self.redb {
            disk.commit(persist).map_err(|error| error.to_string())?;
        }
        if persist.is_deferred {
            self.deferred.push(persist.clone());
        } else {
            self.deferred.drain(..).for_each(|earlier| apply(&mut self.rows, &earlier));
            apply(&mut self.rows, persist);
        }
        Ok(())
    }

    /// Simulates a crash of the process. `during` is the transaction that was being written, if
    /// any. This transaction and the other unsynced ones survive up to a random point in their
    /// sequence, and the later ones are lost. Returns how many unsynced transactions survive.
    pub fn crash(&mut self, during: Option<&Persist>, dice: &mut Dice) -> Result<usize, String> {
        let deferred = std::mem::take(&mut self.deferred);
        let open = deferred.iter().chain(during);
        let Some(redb) = &mut self.redb else {
            let durable: Vec<_> = open.take_while(|_| dice.coin()).collect();
            for persist in &durable {
                apply(&mut self.rows, persist);
            }
            return Ok(durable.len());
        };
        redb.crash(during, dice);
        let found = redb.open()?;
        redb.disk = None;
        let mut durable = (found == self.rows).then_some(0);
        for (count, persist) in (1..).zip(open) {
            apply(&mut self.rows, persist);
            durable = (found == self.rows).then_some(count).or(durable);
        }
        self.rows = found;
        durable.ok_or_else(|| "half a transaction is durable, or less than before it".into())
    }

    /// Whether a crash may lose or tear unsynced writes.
    pub const fn is_torn(&self) -> bool {
        self.redb.is_some()
    }
}

impl Redb {
    fn open(&mut self) -> Result<Rows, String> {
        let disk = match self.disk.take() {
            Some(disk) => disk,
            None => Disk::with_wal_on(self.storage.clone(), self.wal.clone(), Path::new("storage"))
                .map_err(|error| error.to_string())?,
        };
        let image = disk.load().map_err(|error| error.to_string())?;
        self.disk = Some(disk);
        Ok(image.into_iter().map(|(table, key, value)| ((table, key), value)).collect())
    }

    /// Runs the transaction up to one of its syncs. Then the host loses power, or only the process
    /// dies.
    fn crash(&mut self, during: Option<&Persist>, dice: &mut Dice) {
        if let (Some(disk), Some(persist)) = (&self.disk, during) {
            self.storage.die_at_sync(dice.within(0..3));
            self.wal.die_at_sync(dice.within(0..2));
            drop(disk.commit(persist));
        }
        self.storage.die();
        self.disk = None;
        self.storage.revive(dice);
        self.wal.revive(dice);
    }
}

fn apply(rows: &mut Rows, persist: &Persist) {
    for write in &persist.writes {
        match write {
            Write::Put(table, key, value) => {
                rows.insert((*table, key.clone()), value.clone());
            }
            Write::Delete(table, key) => drop(rows.remove(&(*table, key.clone()))),
            Write::DeleteRange(table, from, to) if from < to => {
                let gone: Vec<_> = rows
                    .range((*table, from.clone())..(*table, to.clone()))
                    .map(|(key, _)| key.clone())
                    .collect();
                for key in &gone {
                    rows.remove(key);
                }
            }
            Write::DeleteRange(..) => {}
        }
    }
}
