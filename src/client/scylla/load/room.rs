//! Checks before the first row of a load that every node has room for it.

use super::{
    disk::Disk,
    loader::{BATCH_BYTES, Loader, data_folder},
};
use crate::text::byte_size;

/// The bytes that a load adds to each node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Demand {
    /// The rows that all nodes receive together.
    streamed: u64,
    /// The largest set of files that waits in the folder `upload` of a node.
    staged: u64,
}

impl Demand {
    /// Each SSTable goes to all replicas. The copies of one row from several saved nodes take their space until
    /// compaction merges them.
    pub fn stream(&mut self, bytes: u64, replicas: usize) {
        self.streamed = self.streamed.saturating_add(bytes.saturating_mul(replicas.max(1) as u64));
    }

    pub fn stage(&mut self, bytes: u64) {
        self.staged = self.staged.max(bytes.min(BATCH_BYTES));
    }

    /// Adds a tenth, because the nodes never get equal shares.
    fn of_one(self, nodes: usize) -> u64 {
        let share = self.streamed / nodes.max(1) as u64;
        share.saturating_add(share / 10).saturating_add(self.staged)
    }
}

impl Loader {
    pub(super) async fn require_room(&self, demand: Demand) -> Result<(), String> {
        if self.transfer.accepts_little_space {
            return Ok(());
        }

        let needed = demand.of_one(self.nodes.len());
        for node in &self.nodes {
            let route = &node.route;
            let folder = data_folder(&self.transfer.access, route).await?;
            let disk = Disk { route, transfer: &self.transfer, folder };

            let free = disk.free_bytes().await?;
            if free < needed {
                return Err(format!(
                    "{route} has {} free in {}, but the load can need {} there. No row was \
                     loaded. Free some space, add nodes, or load fewer tables at a time with \
                     --table. To load anyway, run `snapshot load` with --accept little-space",
                    byte_size(free),
                    disk.folder,
                    byte_size(needed)
                ));
            }
        }

        Ok(())
    }
}
