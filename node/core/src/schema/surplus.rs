//! Finds and deletes cells that the cluster has dropped, after their deletion was purged.

use super::{Cells, Merged, RowKey, Rows, Schema};
use crate::ids::Micros;

impl Rows {
    /// The first row with a cell that was written at or before `horizon`.
    pub(crate) fn first_cell_until(&self, horizon: Micros) -> Option<&RowKey> {
        let is_old = |cells: &Cells| cells.encoded().any(|cell| cell.at <= horizon);
        self.cells.iter().find_map(|(key, cells)| is_old(cells).then_some(key))
    }

    /// The cells that were written at or before `horizon`.
    pub(crate) fn cells_until(&self, horizon: Micros) -> Self {
        let old = |cells: &Cells| Cells::join(cells.encoded().filter(|cell| cell.at <= horizon));
        let rows = self.cells.iter().map(|(key, cells)| (key.clone(), old(cells)));
        Self { cells: rows.filter(|(_, cells)| !cells.is_empty()).collect(), ..Self::default() }
    }
}

impl Schema {
    /// Deletes the cells of `surplus`, and leaves no deletion. The caller must then merge rows that
    /// are at least as new, so that [`Self::newest`] stays right.
    pub(crate) fn delete_cells(&mut self, surplus: &Rows) -> Merged {
        let mut merged = Merged::default();
        for (key, deleted) in &surplus.cells {
            let Some(cells) = self.rows.cells.remove(key) else { continue };
            let (gone, kept): (Vec<_>, Vec<_>) =
                cells.encoded().partition(|cell| deleted.find(cell.column).is_some());
            for (part, rows) in [(gone, &mut merged.gone), (kept, &mut self.rows)] {
                if !part.is_empty() {
                    rows.cells.insert(key.clone(), Cells::join(part));
                }
            }
        }
        self.account_for(&merged);
        merged
    }
}
