//! The record of the runs of a cluster, which its servers keep. Every later release must read it.
//!
//! It has the last journal of each [`Kind`]. Only the holder of the lock writes it, and the copy with
//! the highest counter is the valid one.

use super::file::Mark;
use crate::stored::open_run::OpenRun;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{collections::BTreeMap, net::IpAddr};
use uuid::Uuid;

/// Grows when an earlier release would misread the file.
pub(super) const FORMAT: u64 = 1;

/// A recovery may interrupt an upgrade, so both have a place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Kind {
    Recovery,
    Roll,
}

/// A journal that the record can have.
pub(crate) trait Recorded: Serialize + DeserializeOwned {
    const KIND: Kind;

    /// Describes its unfinished runs, the latest first.
    fn open_runs(&self) -> Vec<OpenRun>;
}

/// `record.sh` reads the first three fields by their position.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Record {
    #[serde(rename = "group0Record")]
    pub(super) format: u64,
    pub counter: u64,
    /// The process that has written it.
    pub(super) writer: Uuid,
    pub(super) cluster: Identity,
    pub(super) runs: BTreeMap<Kind, Entry>,
}

/// A cluster that was cloned from disks has the same hosts, but another name or other addresses.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Identity {
    pub name: String,
    pub addresses: BTreeMap<Uuid, IpAddr>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    pub mark: Mark,
    pub open: Vec<OpenRun>,
    pub journal: Value,
}

impl Record {
    pub(super) fn open_runs(&self) -> impl Iterator<Item = &OpenRun> {
        self.runs.values().flat_map(|entry| &entry.open)
    }
}

impl Identity {
    pub fn matches(&self, other: &Self) -> bool {
        self.name == other.name
            && self.addresses.iter().any(|(host, at)| other.addresses.get(host) == Some(at))
    }
}
