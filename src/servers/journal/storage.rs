//! The real places of a journal: its file, and the servers under their lock.

use super::{
    copies::{Copies, Targets},
    file::JournalFile,
    record::Record,
    store::{JournalStore, Sent, Storage},
};
use crate::{
    error::Error,
    servers::{lock::Lock, progress::Events},
    text::printable,
};
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;
use std::path::Path;

pub(crate) struct LiveStorage {
    /// `None` in a dry run, which stores nothing and takes no lock.
    file: Option<JournalFile>,
    lock: Lock,
    copies: Copies,
}

/// The facts that a command has before it reads the record.
pub(crate) struct Opening {
    pub command: &'static str,
    pub file: Option<JournalFile>,
    pub is_dry_run: bool,
    pub copies: Copies,
    pub events: Events,
}

impl JournalStore<LiveStorage> {
    /// Reads the record on every server. Also returns why an open one cannot be read.
    pub async fn open(
        Opening { command, file, is_dry_run, copies, events }: Opening,
    ) -> Result<(Self, Option<String>), Error> {
        let found = copies.read(Targets::All, true).await;
        if found.is_of_later_release {
            return Err(Error::mistake(
                "a later release has written the state file on the servers; continue with that \
                 release",
            ));
        }
        if let Some(why) = found.gap {
            events.say(format!(
                "Not covered: the state file of an unfinished run may be unread ({why})."
            ));
        }

        let local = file.as_ref().map_or(Value::Null, |file| file.content.clone());
        let storage = LiveStorage {
            file: if is_dry_run { None } else { file },
            lock: Lock::new(command, events.clone()),
            copies,
        };

        let unread = found.unread.map(|why| {
            printable(&format!("a run is unfinished, and its state file cannot be read ({why})"))
        });
        Ok((Self::new(storage, found.record, &local, events), unread))
    }

    pub const fn is_dry_run(&self) -> bool {
        self.storage.file.is_none()
    }

    /// Returns the path of the local file. A dry run has none.
    pub fn path(&self) -> Option<&Path> {
        Some(&self.storage.file.as_ref()?.path)
    }

    /// Takes the lock, or its lost leases, on the servers that answer now. The error names the other run.
    pub async fn hold(&mut self, copies: Copies) -> Result<(), String> {
        if self.is_dry_run() {
            return Ok(());
        }

        let was_unlocked = self.storage.lock.hold(&copies.routes).await?;
        if !copies.routes.is_empty() {
            self.storage.copies = copies;
        }

        self.verify(was_unlocked).await
    }
}

impl Storage for LiveStorage {
    fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    fn author(&self) -> String {
        self.lock.holder.clone()
    }

    async fn save(&mut self, journal: Value) -> Result<(), String> {
        self.file.as_ref().map_or(Ok(()), |file| file.write(&journal))
    }

    async fn has_lock(&mut self) -> bool {
        self.file.is_some() && self.lock.is_held().await
    }

    async fn send(&mut self, record: &mut Record, base: u64, to_all: bool) -> Sent {
        let targets = if to_all { Targets::All } else { Targets::Replicas };
        Box::pin(self.copies.write(record, base, targets)).await
    }
}
