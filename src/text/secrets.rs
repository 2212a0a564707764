//! Leaves out the text that follows a sign of a secret, such as `password=` or `--token`.
//!
//! The rest of the line goes with it, because no filter knows how each program quotes a value. A
//! secret without such a sign stays.

use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Stands for text that was left out.
const LEFT_OUT: &str = "(left out)";

/// The ends of the names of secrets.
const NAME: &str = "(?:password|passwd|passphrase|pwd|secret|token|authorization|credentials?|\
                    (?:api|access|secret|private)[_-]?key)";

/// The secrets that take several lines. Each match has the group `secret`, which is left out.
static BLOCKS: LazyLock<[Regex; 4]> = LazyLock::new(|| {
    compiled([
        r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(?<secret>.*?)(?:-----END|\z)".to_owned(),
        // The tail of a log can begin in the middle of a key.
        r"(?m)^(?<secret>(?:.*[A-Za-z0-9+/]{40,}=*\r?\n)+(?:.*\n)?).*-----END [A-Z ]*PRIVATE KEY"
            .to_owned(),
        // A block of YAML, and a lone value below its name.
        format!(
            r"(?i){NAME}:[ \t]*[|>][-+]?\r?\n(?<secret>[ \t]+\S.*(?:\n[ \t]+[^\s:]+\r?(?m:$))*)"
        ),
        format!(r#"(?im){NAME}["']?[ \t]*[:=][ \t]*\r?\n[ \t]+(?<secret>[^\s:]+)\r?$"#),
    ])
});

/// The same for those within one line.
static LINES: LazyLock<[Regex; 2]> = LazyLock::new(|| {
    let sign = format!(
        r#"{NAME}\\*["']?[ \t]*[:=]|(?:^|\W)-[\w-]*{NAME}\b|password(?:[ \t]+['$])|\s-p[ \t]|\bbearer[ \t]"#
    );
    compiled([
        format!(r"(?im)(?:{sign})[ \t]*(?<secret>\S[^\r\n]*)"),
        // The login of a URL. An image with a tag and a digest has the same form.
        r#"(?:://[^\s:/@]*|[\w.-]+):(?<secret>[^\s/"']+)@(?<digest>sha\d+:)?"#.to_owned(),
    ])
});

#[expect(clippy::expect_used, reason = "the patterns are constant, and a test uses each")]
fn compiled<const N: usize>(patterns: [String; N]) -> [Regex; N] {
    patterns.map(|pattern| Regex::new(&pattern).expect("the pattern is valid"))
}

/// Returns the text without its colours and its secrets, and the number of the secrets.
pub(crate) fn leave_out(text: &str) -> (String, usize) {
    without(text, BLOCKS.iter().chain(LINES.iter()))
}

/// Returns a log without its colours, and without the secrets that no single line shows as such. Call it before
/// choosing lines, and [`leave_out`] for each chosen line.
pub(crate) fn leave_out_blocks(log: &str) -> String {
    without(log, BLOCKS.iter()).0
}

fn without<'a>(text: &str, patterns: impl Iterator<Item = &'a Regex>) -> (String, usize) {
    // Loggers put colour codes between a name and its value.
    let mut text = console::strip_ansi_codes(text).into_owned();
    let mut count = 0;

    for pattern in patterns {
        let replace = |found: &Captures<'_>| {
            let (whole, secret) = (found.get_match(), found.name("secret"));
            let mut kept = whole.as_str().to_owned();
            if let Some(secret) = secret.filter(|_| found.name("digest").is_none()) {
                let start = secret.start() - whole.start();
                kept.replace_range(start..start + secret.len(), LEFT_OUT);
                count += 1;
            }
            kept
        };
        text = pattern.replace_all(&text, replace).into_owned();
    }

    (text, count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_with_a_sign_are_left_out() {
        for line in [
            "CREATE ROLE a WITH PASSWORD = 'it''s LEAK' AND LOGIN",
            "CREATE USER a WITH PASSWORD 'LEAK'",
            r#"{"token":"LEAK"}"#,
            r#"{"body": "{\"password\": \"LEAK\"}"}"#,
            "cqlsh --password LEAK",
            "cqlsh -u a -p LEAK",
            "AWS_SECRET_ACCESS_KEY=LEAK",
            "api_key: LEAK",
            "sent Bearer LEAK",
            "redis://user:LEAK@cache, redis://:a@LEAK@cache and user:LEAK@host",
            "-----BEGIN EC PRIVATE KEY-----\nLEAK\n-----END EC PRIVATE KEY-----",
            "0123456789012345678901234567890123456789LEAK\nLEAK==\n-----END PRIVATE KEY-----",
            "failed \u{1b}[3mpassword\u{1b}[0m\u{1b}[2m=\u{1b}[0mLEAK",
            "password: |\n  a LEAK\n  LEAK",
            "\"token\":\n  \"LEAK\"",
        ] {
            let (text, count) = leave_out(&format!("before\n{line}\nafter"));
            assert!(count > 0 && !text.contains("LEAK"), "{text}");
            assert!(text.starts_with("before\n") && text.ends_with("\nafter"), "{text}");
        }
    }

    #[test]
    fn names_of_secrets_and_images_stay() {
        let text =
            "secretName: b\nsecret \"db-tls\" not found\nnum_tokens: 1\nnode:0.2.0@sha256:01";
        assert_eq!(leave_out(text), (text.to_owned(), 0));
    }
}
