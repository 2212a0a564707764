//! Keeps text from servers and users as text: on a terminal, in a shell command and in CQL.

pub(crate) mod fold;
pub(crate) mod kubectl;
pub mod manual;
pub(crate) mod outline;
pub(crate) mod runbook;
pub(crate) mod secrets;
pub(crate) mod short_plan;
pub(crate) mod yaml;

use console::{Alignment::Left, measure_text_width, pad_str};
use k8s_openapi::jiff::Timestamp;
use sha2::{Digest as _, Sha256};
use std::fmt::Write as _;

/// Leaves out the lines of a log that may follow an error.
pub(crate) fn first_line(text: &str) -> &str {
    text.lines().next().unwrap_or(text)
}

/// Whether a terminal would act on this character instead of showing it. Besides control codes,
/// these are line separators and the marks that reverse the direction of text.
fn is_active(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Returns the text as one line, with escapes such as `\n` for characters that a terminal acts on.
pub fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        if is_active(character) {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    shown
}

/// Escapes the characters in JSON text that a terminal acts on and that JSON allows in strings.
pub fn printable_json(json: &str) -> String {
    let mut shown = String::with_capacity(json.len());
    for character in json.chars() {
        if character != '\n' && is_active(character) {
            let _ = write!(shown, "\\u{:04x}", u32::from(character));
        } else {
            shown.push(character);
        }
    }
    shown
}

/// Returns at most the first `count` characters, with `…` in place of the rest.
pub fn shortened(text: &str, count: usize) -> String {
    match text.char_indices().nth(count) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Returns the text as one word of a command for bash or zsh, on one line.
pub fn shell_word(text: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "_-./:,@%+".contains(it);
    if !text.is_empty() && text.chars().all(is_plain) {
        text.to_owned()
    } else if text.chars().any(is_active) {
        let escaped = text.bytes().map(|byte| match byte {
            b' '..=b'~' if !b"'\\!".contains(&byte) => char::from(byte).to_string(),
            _ => format!("\\x{byte:02x}"),
        });
        format!("$'{}'", escaped.collect::<String>())
    } else if text.contains(['"', '$', '`', '\\', '!']) {
        format!("'{}'", text.replace('\'', r"'\''"))
    } else {
        format!("\"{text}\"")
    }
}

/// Returns the text as a string literal of CQL.
pub fn cql_string(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Returns rows as lines with aligned columns. A row with fewer cells than the first may end with a
/// remark that extends over all other columns.
pub fn aligned(rows: &[Vec<String>]) -> Vec<String> {
    let rows: Vec<Vec<_>> =
        rows.iter().map(|row| row.iter().map(|cell| printable(cell)).collect()).collect();
    let columns = rows.first().map_or(0, Vec::len);
    let width = |column: usize| {
        let counted = rows.iter().filter(|row| column == 0 || row.len() == columns);
        counted.filter_map(|row| row.get(column)).map(|cell| measure_text_width(cell)).max()
    };
    let widths: Vec<_> = (0..columns).map(|column| width(column).unwrap_or_default()).collect();
    let line = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, width)| pad_str(cell, *width, Left, None));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

/// Returns the time between two moments in its two largest units, such as `2 h 5 min`.
pub fn span(from: Timestamp, to: Timestamp) -> String {
    let seconds = to.duration_since(from).as_secs().max(0);
    let (days, hours, minutes) = (seconds / 86_400, seconds / 3_600 % 24, seconds / 60 % 60);
    match (days, hours, minutes) {
        (0, 0, 0) => format!("{seconds} s"),
        (0, 0, minutes) => format!("{minutes} min {} s", seconds % 60),
        (0, hours, minutes) => format!("{hours} h {minutes} min"),
        (days, hours, _) => format!("{days} d {hours} h"),
    }
}

/// Returns names as a list for a sentence. A long list ends with the number of the others.
pub(crate) fn listed<T: AsRef<str>>(names: &[T]) -> String {
    const NAMED_MAX: usize = 6;
    let first: Vec<_> = names.iter().take(NAMED_MAX).map(AsRef::as_ref).collect();
    match names.len() - first.len() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

/// Returns a number with its noun, such as `1 voter` or `2 voters`.
pub(crate) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Returns the text as the start of a sentence.
pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// Returns " Did you mean NAME?" with the known name that is most similar to `text`, or an empty
/// string if no name is similar. The leading space lets the caller append it to a sentence.
pub fn meant(text: &str, known: impl IntoIterator<Item = String>) -> String {
    near(text, known).map_or_else(String::new, |name| format!(" Did you mean {name}?"))
}

/// Returns the known name that this text most resembles. Upper and lower case do not matter.
pub fn near(text: &str, known: impl IntoIterator<Item = String>) -> Option<String> {
    /// Below this similarity, a suggestion would rather confuse.
    const SIMILAR: f64 = 0.75;
    let text = text.to_lowercase();
    let alike = |name: String| (strsim::jaro_winkler(&text, &name.to_lowercase()), name);
    let best = known.into_iter().map(alike).max_by(|a, b| a.0.total_cmp(&b.0))?;
    (best.0 >= SIMILAR).then_some(best.1)
}

/// Returns a size with the decimal unit that fits it, such as `1.5 GB`.
pub(crate) fn byte_size(bytes: u64) -> String {
    let units =
        [(1_000_000_000_000, "TB"), (1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];

    match units.into_iter().find(|(unit, _)| bytes >= *unit) {
        Some((unit, name)) => format!("{}.{} {name}", bytes / unit, bytes % unit / (unit / 10)),
        None => format!("{bytes} bytes"),
    }
}

/// Returns SHA-256 of these bytes in hexadecimal digits, as `sha256sum` prints it.
pub(crate) fn sha256(bytes: impl AsRef<[u8]>) -> String {
    data_encoding::HEXLOWER.encode(&Sha256::digest(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    const ODD: [&str; 8] = [
        "",
        "ops team",
        "a'b\"c",
        "$(echo x)`echo y`$HOME!!",
        "two\nlines\u{1b}[31m'\\",
        "\u{9b}2J\u{202e}münchen",
        "*",
        "=~x;&|>y",
    ];

    #[test]
    fn a_shell_passes_each_word_on_unchanged() {
        for text in ODD {
            let word = shell_word(text);
            assert_eq!(printable(&word), word);
            let line = format!("printf '[%s]' {word}");
            let output = Command::new("bash").args(["-c", &line]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{text}]"), "{word}");
        }
    }

    #[test]
    fn a_terminal_gets_no_control_code() {
        assert_eq!(printable("a\u{1b}[31m\nü\u{202e}"), r"a\u{1b}[31m\nü\u{202e}");
        let json = printable_json(&serde_json::to_string(&ODD).unwrap());
        assert!(!json.chars().any(is_active));
        assert_eq!(serde_json::from_str::<Vec<String>>(&json).unwrap(), ODD);
    }
}
