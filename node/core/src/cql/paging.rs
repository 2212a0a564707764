//! Splits results into pages. The client gets a paging state with each page. To request the next
//! page, the client sends this paging state back, perhaps to another node.
//!
//! A paging state contains the key of the last row that was sent. The next page continues after
//! that key. So no row is skipped or sent twice, even if other rows are added or removed between
//! two pages. The node stores nothing between pages.

use super::{reply::ResultSet, select::Row};
use serde::{Deserialize, Serialize};

/// The first byte of each paging state that contains the key of a row. The paging states of release
/// 0.1.0 contain a row count instead, and begin with 0.
const BY_KEY: u8 = 1;

/// The page that a client asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The maximum number of rows in the page. `None` means all rows.
    pub size: Option<usize>,
    /// The position at which the page begins.
    pub start: Position,
}

/// A place between two rows of a result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The number of rows before this position. They count towards `LIMIT`.
    pub rows: usize,
    /// The values of the row before this position, in the columns that order the result.
    pub after: Option<Row>,
}

impl Page {
    /// Removes the rows that the client has already received, and keeps all others.
    ///
    /// This method is for results whose rows have no key, such as those of `DESCRIBE`. Usually it
    /// removes nothing: like ScyllaDB, this node sends such a result as a single page, because
    /// without a key it cannot tell exactly where a second page begins. The exception is a client
    /// that got its first page from a node of release 0.1.0, which does split such results.
    pub fn skip(&self, set: &mut ResultSet) {
        set.rows.drain(..self.start.rows.min(set.rows.len()));
    }
}

impl Position {
    /// Returns the position that a paging state describes, or `None` if the paging state is
    /// invalid.
    pub fn decode(state: &[u8]) -> Option<Self> {
        if let [BY_KEY, rest @ ..] = state {
            return postcard::from_bytes(rest).ok();
        }
        let rows = u64::from_be_bytes(state.try_into().ok()?);
        Some(Self { rows: usize::try_from(rows).ok()?, after: None })
    }

    /// Returns the paging state that describes this position.
    pub fn encode(&self) -> Vec<u8> {
        let mut state = vec![BY_KEY];
        state.extend(postcard::to_vec(self).unwrap_or_default());
        state
    }
}
