//! Consecutive rows of the history, with compressed descriptions. A block has the same form in memory
//! and on disk, so a starting node does not decompress it.

use crate::{group0::HistoryRow, ids::TimeUuid};
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;

/// The number of rows in a new block. Statements repeat their keywords and names, so this many of
/// them compress well.
pub const ROWS: usize = 256;

/// Rows of the history, oldest first. The encoding in postcard is part of the on-disk format.
#[derive(Debug, Serialize, Deserialize)]
pub struct Block {
    pub states: Box<[TimeUuid]>,
    /// The largest of `states`.
    pub newest: Option<TimeUuid>,
    /// The descriptions as a list in postcard, compressed with LZ4 and preceded by their size.
    descriptions: bytes::Bytes,
    #[serde(skip)]
    unpacked: OnceLock<Vec<HistoryRow>>,
}

impl Block {
    pub fn pack<'a>(rows: impl Iterator<Item = &'a HistoryRow>) -> Self {
        let (states, texts): (Vec<_>, Vec<_>) =
            rows.map(|row| (row.state, &row.description)).unzip();
        let texts = postcard::to_vec(&texts).unwrap_or_default();
        // The copy frees the compressor's buffer, which is as large as the uncompressed texts.
        let descriptions =
            bytes::Bytes::copy_from_slice(&lz4_flex::block::compress_prepend_size(&texts));
        let newest = states.iter().max().copied();
        Self { states: states.into(), newest, descriptions, unpacked: OnceLock::new() }
    }

    /// The size of the descriptions without compression, in bytes.
    pub fn text_bytes(&self) -> usize {
        lz4_flex::block::uncompressed_size(&self.descriptions).map_or(0, |(size, _)| size)
    }

    pub fn unpack(&self) -> impl Iterator<Item = HistoryRow> {
        // The checksums of the store protect the bytes, so decoding does not fail.
        let texts =
            lz4_flex::block::decompress_size_prepended(&self.descriptions).unwrap_or_default();
        let mut texts = postcard::from_bytes::<Vec<String>>(&texts).unwrap_or_default().into_iter();
        self.states
            .iter()
            .map(move |&state| HistoryRow { state, description: texts.next().unwrap_or_default() })
    }

    /// Like [`Self::unpack`], but the rows stay in memory as long as the block.
    pub fn rows(&self) -> &[HistoryRow] {
        self.unpacked.get_or_init(|| self.unpack().collect())
    }
}
