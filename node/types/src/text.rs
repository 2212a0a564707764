//! Text files as people save them: editors put a byte order mark first, and PowerShell writes
//! UTF-16.

/// How a text is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8.
    #[default]
    Utf8,
    /// UTF-8 after a byte order mark.
    Utf8Marked,
    /// UTF-16, little-endian, after a byte order mark.
    Utf16Low,
    /// UTF-16, big-endian, after a byte order mark.
    Utf16High,
}

const UTF8_MARK: [u8; 3] = [0xEF, 0xBB, 0xBF];
const UTF16_LOW_MARK: [u8; 2] = [0xFF, 0xFE];
const UTF16_HIGH_MARK: [u8; 2] = [0xFE, 0xFF];

/// Decodes a file. Returns its text without the byte order mark, and the encoding.
pub fn decode(bytes: &[u8]) -> Result<(String, Encoding), &'static str> {
    let utf8 = |bytes: &[u8]| {
        String::from_utf8(bytes.to_vec()).map_err(|_| "is neither UTF-8 nor UTF-16 text")
    };
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, odd) = bytes.as_chunks::<2>();
        let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
        String::from_utf16(&units)
            .ok()
            .filter(|_| odd.is_empty())
            .ok_or("has a UTF-16 byte order mark, but is not valid UTF-16 text")
    };
    if let Some(rest) = bytes.strip_prefix(&UTF8_MARK) {
        return Ok((utf8(rest)?, Encoding::Utf8Marked));
    }
    if let Some(rest) = bytes.strip_prefix(&UTF16_LOW_MARK) {
        return Ok((utf16(rest, u16::from_le_bytes)?, Encoding::Utf16Low));
    }
    if let Some(rest) = bytes.strip_prefix(&UTF16_HIGH_MARK) {
        return Ok((utf16(rest, u16::from_be_bytes)?, Encoding::Utf16High));
    }
    Ok((utf8(bytes)?, Encoding::Utf8))
}

/// Decodes a PEM file, and returns its lines without blanks around them. Files that were joined may
/// have a byte order mark in the middle.
pub fn decode_pem(bytes: &[u8]) -> Result<String, String> {
    let (text, _) = decode(bytes).map_err(|why| format!("the file {why}; it must be PEM"))?;
    let lines = text.split(['\n', '\r', '\u{feff}']).map(str::trim).filter(|it| !it.is_empty());
    Ok(lines.flat_map(|line| [line, "\n"]).collect())
}

/// Encodes a text in this encoding, with the byte order mark if the encoding has one.
pub fn encode(text: &str, encoding: Encoding) -> Vec<u8> {
    let utf16 = |mark: [u8; 2], bytes: fn(u16) -> [u8; 2]| {
        mark.into_iter().chain(text.encode_utf16().flat_map(bytes)).collect()
    };
    match encoding {
        Encoding::Utf8 => text.into(),
        Encoding::Utf8Marked => [&UTF8_MARK, text.as_bytes()].concat(),
        Encoding::Utf16Low => utf16(UTF16_LOW_MARK, u16::to_le_bytes),
        Encoding::Utf16High => utf16(UTF16_HIGH_MARK, u16::to_be_bytes),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_survives_a_round_trip_in_every_encoding() {
        for encoding in
            [Encoding::Utf8, Encoding::Utf8Marked, Encoding::Utf16Low, Encoding::Utf16High]
        {
            let text = "dc=münchen 😀\r\n";
            assert_eq!(decode(&encode(text, encoding)), Ok((text.to_owned(), encoding)));
        }
        assert!(decode(&[0xC3]).is_err() && decode(&[0xFF, 0xFE, 0x00]).is_err());
    }
}
