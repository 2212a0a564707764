//! Loads the SSTables of a snapshot into a cluster, and verifies that their rows have arrived.
//!
//! The [`loader`] streams one table. Its files lie [`in_place`], in a snapshot on the nodes of that
//! cluster, or in a [`folder`] on this computer, which also has the [`schema`] and the [`roles`]. [`save`]
//! writes such a folder, and [`restore`] plans and carries out its load.
//!
//! Before a load, [`definitions`] compares the tables by their [`statements`], [`room`] checks the free
//! space, and [`tombstones`] says whether deleted rows could return. A [`disk`] reaches the files of a
//! node, [`sstables`] reads their names and keys, and [`progress`] watches the long steps.

mod definitions;
mod disk;
pub(crate) mod folder;
pub(crate) mod in_place;
pub(crate) mod loader;
mod progress;
mod restore;
mod roles;
mod room;
pub(crate) mod save;
mod schema;
mod sstables;
mod statements;
mod tombstones;

use super::ask::Access;
use crate::{
    client::route::Route,
    stored::journal::{Failure, SnapshotLoad},
};
use loader::Loader;
use progress::Progress;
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
    /// Whether the user accepts that the disk of a node may fill.
    pub accepts_little_space: bool,
    pub say: Say,
    pub progress: Progress,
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
        Self {
            access,
            container: String::new(),
            accepts_deleted_rows: false,
            accepts_little_space: false,
            say,
            progress: Progress::default(),
        }
    }
}
