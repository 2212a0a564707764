//! Takes JSON from a server piece by piece, and keeps little of it. The list of gossip endpoints has
//! every token of every node, which are megabytes that this program does not need.

/// The most bytes that are kept of one string. Error messages are the longest that matter.
const STRING_BYTES_MAX: usize = 600;
/// The most bytes that are kept of one value, after its strings were cut.
const VALUE_BYTES_MAX: usize = 64 << 10;

/// Why an answer cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Malformed {
    #[error("a value has more than {VALUE_BYTES_MAX} bytes")]
    LargeValue,
    #[error("the answer is not a list")]
    NoList,
    #[error("the list has no end")]
    NoEnd,
    #[error("the list has more than {0} items")]
    LongList(usize),
    #[error(transparent)]
    Item(#[from] serde_json::Error),
}

/// Cuts long strings, and splits a list into its items.
#[derive(Default)]
pub(crate) struct Splitter {
    /// Whether a list at the top is split. Otherwise the whole text is one value.
    splits: bool,
    value: Vec<u8>,
    depth: usize,
    /// The length of the string that is being read.
    string: Option<usize>,
    /// How many bytes of an escape are still to come. A backslash alone counts one.
    escape: u8,
    is_cutting: bool,
    is_closed: bool,
}

impl Splitter {
    /// Creates a splitter for a text that must be a list.
    pub fn of_list() -> Self {
        Self { splits: true, ..Self::default() }
    }

    /// Takes the next bytes, and passes each item that they complete to `item`.
    pub fn feed(
        &mut self,
        bytes: &[u8],
        item: &mut impl FnMut(&[u8]) -> Result<(), Malformed>,
    ) -> Result<(), Malformed> {
        for &byte in bytes {
            if let Some(length) = self.string {
                self.in_string(byte, length);
            } else if !byte.is_ascii_whitespace() {
                self.between_strings(byte, item)?;
            }
            if self.value.len() > VALUE_BYTES_MAX {
                return Err(Malformed::LargeValue);
            }
        }
        Ok(())
    }

    fn in_string(&mut self, byte: u8, length: usize) {
        // A character is not cut in two, in UTF-8 or as a pair of escapes.
        let follows_half = matches!(
            self.value[..],
            [.., b'\\', b'u', b'd' | b'D', b'8' | b'9' | b'a' | b'b' | b'A' | b'B', _, _]
        );
        let is_continuation = byte & 0xC0 == 0x80 || follows_half;
        self.is_cutting |= length >= STRING_BYTES_MAX && self.escape == 0 && !is_continuation;
        self.string = Some(length + 1);
        match (self.escape, byte) {
            (0, b'"') => (self.string, self.is_cutting) = (None, false),
            (0, b'\\') => self.escape = 1,
            (1, b'u') => self.escape = 4,
            (left, _) => self.escape = left.saturating_sub(1),
        }
        if !self.is_cutting {
            self.value.push(byte);
        }
    }

    fn between_strings(
        &mut self,
        byte: u8,
        item: &mut impl FnMut(&[u8]) -> Result<(), Malformed>,
    ) -> Result<(), Malformed> {
        match (self.splits, self.depth, byte) {
            (true, 0, b'[') if !self.is_closed => self.depth = 1,
            (true, 0, _) => return Err(Malformed::NoList),
            (true, 1, b',' | b']') => {
                if !self.value.is_empty() {
                    item(&std::mem::take(&mut self.value))?;
                }
                self.is_closed = byte == b']';
                self.depth = usize::from(!self.is_closed);
            }
            _ => {
                match byte {
                    b'"' => self.string = Some(0),
                    b'[' | b'{' => self.depth += 1,
                    b']' | b'}' => self.depth = self.depth.saturating_sub(1),
                    _ => {}
                }
                self.value.push(byte);
            }
        }
        Ok(())
    }

    /// Returns the text that is no item of a split list. Fails if that list has not ended.
    pub fn finish(self) -> Result<Vec<u8>, Malformed> {
        if self.splits && !self.is_closed { Err(Malformed::NoEnd) } else { Ok(self.value) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::{Value, json};

    fn items(text: &[u8], piece: usize) -> Result<Vec<Value>, Malformed> {
        let (mut splitter, mut items) = (Splitter::of_list(), Vec::new());
        for bytes in text.chunks(piece) {
            splitter.feed(bytes, &mut |item| {
                items.push(serde_json::from_slice(item)?);
                Ok(())
            })?;
        }
        splitter.finish().map(|_| items)
    }

    proptest! {
        #[test]
        fn items_arrive_whole_and_strings_keep_their_beginning(
            texts in prop::collection::vec("[a,\\]\\[{}\"\\\\ü😀\n\u{1} ]{0,700}", 0..4),
            piece in 1..50_usize,
        ) {
            let list: Vec<_> = texts.iter().map(|text| json!({"k": [text, 1]})).collect();
            let found = items(&serde_json::to_vec_pretty(&list).unwrap(), piece).unwrap();
            prop_assert_eq!(found.len(), texts.len());
            for (item, text) in found.iter().zip(&texts) {
                let kept = item["k"][0].as_str().unwrap();
                prop_assert!(text.starts_with(kept) && kept.len() < STRING_BYTES_MAX + 4);
                prop_assert!(kept == text || kept.len() >= STRING_BYTES_MAX / 6);
            }
        }
    }

    #[test]
    fn a_pair_of_escapes_is_not_cut_in_two() {
        for length in STRING_BYTES_MAX - 12..=STRING_BYTES_MAX {
            let text = format!(r#"["{}\ud83d\ude00\ud83d\ude00"]"#, "x".repeat(length));
            assert_eq!(items(text.as_bytes(), 7).unwrap().len(), 1, "{length}");
        }
    }

    #[test]
    fn what_is_no_whole_list_is_refused() {
        for text in ["", "\"starting\"", "[1, 2", "[1] [2]", &"[".repeat(1_000_000)] {
            assert!(items(text.as_bytes(), 100).is_err());
        }
    }
}
