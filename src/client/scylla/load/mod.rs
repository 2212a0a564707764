//! Loads the SSTables of a snapshot into a cluster, and verifies that their rows have arrived.
//!
//! The [`loader`] streams one table. Its files lie [`in_place`], in a snapshot on the nodes of that
//! cluster, or in a [`folder`] on this computer, which also has the [`schema`] and the [`roles`].
//! [`tombstones`] says whether a load can bring deleted rows back. A [`disk`] reaches the files of a
//! node, and [`sstables`] reads their names and keys.

mod disk;
pub(crate) mod folder;
pub(crate) mod in_place;
pub(crate) mod loader;
mod roles;
mod schema;
mod sstables;
mod tombstones;

use super::ask::Access;
use crate::{
    client::route::Route,
    stored::journal::{Failure, SnapshotLoad},
};
use loader::Loader;
use std::sync::Arc;

/// Shows one sentence of progress.
pub(crate) type Say = Arc<dyn Fn(String) + Send + Sync>;

/// The settings of one save or load.
#[derive(Clone)]
pub(crate) struct Transfer {
    pub access: Arc<Access>,
    /// The container of the server, if the nodes run in pods.
    pub container: String,
    /// Whether the user accepts that deleted rows return.
    pub accepts_deleted_rows: bool,
    pub say: Say,
}

impl Transfer {
    /// Carries out the load of a recovery, on the cluster behind these routes.
    pub async fn load(self, routes: Vec<Route>, load: SnapshotLoad) -> Result<(), Failure> {
        let mut loader = Loader::connect(self, routes).await.map_err(Failure::Refused)?;
        loader.load_in_place(&load).await.map(drop).map_err(Failure::Refused)
    }

    /// Fails with [`Failure::Running`] until another program has carried it out.
    pub async fn await_load(self, routes: Vec<Route>, load: SnapshotLoad) -> Result<(), Failure> {
        let mut loader = Loader::connect(self, routes).await.map_err(Failure::Refused)?;
        let open = loader.unloaded(&load).await.map_err(Failure::Refused)?;

        if open.is_empty() { Ok(()) } else { Err(Failure::Running) }
    }

    /// Returns the settings of a recovery that reaches no container, and accepts no risk.
    pub fn of_recovery(access: Arc<Access>, say: Say) -> Self {
        Self { access, container: String::new(), accepts_deleted_rows: false, say }
    }
}
