//! The record of the runs of a cluster, which its machines keep so that anybody can see, continue or undo a run.
//!
//! It has the last journal of each [`Kind`]. Only the holder of the lock writes it, and the copy with the highest
//! counter is the valid one. The [`journal_store`] decides, [`store`] has the file and the lock, and [`copies`] the machines.
//! [`trust`] keeps its text from running. Every later release must read it.

pub(crate) mod copies;
pub(crate) mod file;
pub(crate) mod recovery;
pub(crate) mod roll;
pub(crate) mod storage;
pub(crate) mod store;
pub(crate) mod trust;

use crate::stored::open_run::OpenRun;
use file::Mark;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{collections::BTreeMap, net::IpAddr};
use uuid::Uuid;

/// Grows when an earlier release would misread the file.
const FORMAT: u64 = 1;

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
    format: u64,
    pub counter: u64,
    /// The process that has written it.
    writer: Uuid,
    cluster: Identity,
    runs: BTreeMap<Kind, Entry>,
}

/// A cluster that was cloned from disks has the same hosts, but another name or other addresses.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Identity {
    name: String,
    addresses: BTreeMap<Uuid, IpAddr>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Entry {
    mark: Mark,
    open: Vec<OpenRun>,
    journal: Value,
}

impl Record {
    fn open_runs(&self) -> impl Iterator<Item = &OpenRun> {
        self.runs.values().flat_map(|it| &it.open)
    }
}

impl Identity {
    fn matches(&self, other: &Self) -> bool {
        self.name == other.name
            && self.addresses.iter().any(|(host, at)| other.addresses.get(host) == Some(at))
    }
}
