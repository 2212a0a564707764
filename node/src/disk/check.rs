//! Decides whether the three files of a store belong together, and if not, which one is wrong.

use super::{
    FILE,
    stamp::{Relation, Stamp},
    tables::{FORMAT_WITHOUT_WAL, Meta, Phase},
    wal::{self, Logged},
    witness::{self, Count},
};

/// The state of the log or of the count.
#[derive(Debug)]
pub enum Found<T> {
    /// The file is missing or empty.
    Missing,
    Damaged,
    Intact(T),
}

impl<T> Found<T> {
    pub const fn intact(&self) -> Option<&T> {
        if let Self::Intact(content) = self { Some(content) } else { None }
    }

    fn map<U>(&self, part: impl FnOnce(&T) -> U) -> Found<U> {
        match self {
            Self::Missing => Found::Missing,
            Self::Damaged => Found::Damaged,
            Self::Intact(content) => Found::Intact(part(content)),
        }
    }
}

/// The name of the file that keeps a store from opening, and why.
#[derive(Debug)]
pub enum Fault {
    /// See [`super::DiskError::Mismatch`].
    Mismatch(&'static str, String),
    /// See [`super::DiskError::Corrupt`].
    Corrupt(&'static str, String),
}

/// Checks a store without a database. It is new only if no other file has a transaction.
pub fn new(log: &Found<Logged>, count: &Found<Count>) -> Result<(), Fault> {
    let other = match (log, count) {
        (Found::Missing, Found::Missing | Found::Intact(Count { commits: 0, .. })) => return Ok(()),
        (Found::Missing, _) => witness::FILE,
        _ => wal::FILE,
    };
    Err(Fault::Mismatch(FILE, format!("is missing, but {other} of its store is there")))
}

/// Checks a store with this database. `count` is `None` for a store that never has one.
pub fn store(meta: &Meta, log: &Found<Logged>, count: Option<&Found<Count>>) -> Result<(), Fault> {
    let mut others = vec![(wal::FILE, log.map(|log| log.stamp))];
    others.extend(count.map(|count| (witness::FILE, count.map(|count| count.stamp))));
    stamps(meta, &others)?;
    let log = log.intact().filter(|log| log.stamp == meta.stamp);
    let count = count.and_then(Found::intact).filter(|count| count.stamp == meta.stamp);
    if count.is_some_and(|count| count.commits < meta.witnessed) {
        return Err(Fault::Mismatch(witness::FILE, format!("is older than {FILE}")));
    }
    let stored = meta.commits + log.map_or(0, |log| log.count);
    let durable = log.map_or(0, |log| log.durable).max(count.map_or(0, |count| count.commits));
    if stored >= durable {
        return Ok(());
    }
    let is_database =
        meta.format == FORMAT_WITHOUT_WAL || count.is_some_and(|it| it.checkpointed > meta.commits);
    Err(Fault::Corrupt(
        if is_database { FILE } else { wal::FILE },
        format!(
            "it is damaged or older than the other files: {FILE} and {} contain only {stored} of \
             the {durable} transactions that were made durable",
            wal::FILE
        ),
    ))
}

fn stamps(meta: &Meta, others: &[(&'static str, Found<Stamp>)]) -> Result<(), Fault> {
    let is_alone = others.iter().all(|(_, found)| matches!(found, Found::Missing));
    let needs_others = match meta.phase {
        Phase::Running => meta.format > FORMAT_WITHOUT_WAL,
        Phase::Opening => false,
        Phase::Closed => !is_alone,
    };
    // If the other two files agree with each other, the database is the odd one.
    let is_outvoted = matches!(others, [(_, Found::Intact(a)), (_, Found::Intact(b))] if a == b);
    for &(file, ref found) in others {
        let odd = if is_outvoted { FILE } else { file };
        return Err(match found.map(|stamp| stamp.relation_to(meta.stamp)) {
            Found::Intact(Relation::Same) => continue,
            Found::Missing | Found::Damaged | Found::Intact(Relation::Older) if !needs_others => {
                continue;
            }
            Found::Missing => Fault::Mismatch(file, "is missing or empty".into()),
            Found::Damaged => Fault::Corrupt(file, "its size or its checksum is wrong".into()),
            Found::Intact(Relation::Older) => {
                Fault::Mismatch(file, format!("is older than {FILE}"))
            }
            Found::Intact(Relation::Newer) => {
                Fault::Mismatch(FILE, format!("is older than {file}"))
            }
            Found::Intact(Relation::OtherCopy) => Fault::Mismatch(
                odd,
                "is from another copy of this store than the other files".into(),
            ),
            Found::Intact(Relation::OtherStore) => {
                Fault::Mismatch(odd, "belongs to another node than the other files".into())
            }
        });
    }
    Ok(())
}
