//! Splits results into pages. The client gets a paging state with each page. To request the next
//! page, the client sends this paging state back, perhaps to another node.
//!
//! A paging state contains the key of the last row that was sent. The next page continues after
//! that key. So no row is skipped or sent twice, even if other rows are added or removed between
//! two pages. The node stores nothing between pages.

use super::select::Row;
use serde::{Deserialize, Serialize};

/// The first byte of each paging state, which names its format.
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

impl Position {
    /// Returns the position that a paging state describes, or `None` if the paging state is
    /// invalid.
    pub fn decode(state: &[u8]) -> Option<Self> {
        postcard::from_bytes(state.strip_prefix(&[BY_KEY])?).ok()
    }

    /// Returns the paging state that describes this position.
    pub fn encode(&self) -> Vec<u8> {
        let mut state = vec![BY_KEY];
        state.extend(postcard::to_vec(self).unwrap_or_default());
        state
    }
}
