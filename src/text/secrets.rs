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

/// Each match has the group `secret`, which is left out.
#[expect(clippy::expect_used, reason = "the patterns are constant, and a test uses each")]
static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    let sign = format!(
        r#"{NAME}\\*["']?[ \t]*[:=]|(?:^|\W)-[\w-]*{NAME}\b|password(?:[ \t]+['$])|\s-p[ \t]|\bbearer[ \t]"#
    );
    [
        r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(?<secret>.*?)(?:-----END|\z)".to_owned(),
        format!(r"(?im)(?:{sign})[ \t]*(?<secret>\S[^\r\n]*)"),
        // The login of a URL. An image with a tag and a digest has the same form.
        r#"(?:://[^\s:/@]*|[\w.-]+):(?<secret>[^\s/"']+)@(?<digest>sha\d+:)?"#.to_owned(),
    ]
    .map(|pattern| Regex::new(&pattern).expect("the pattern is valid"))
});

/// Returns the text without its secrets, and their number.
pub(crate) fn leave_out(text: &str) -> (String, usize) {
    let (mut text, mut count) = (text.to_owned(), 0);
    for pattern in PATTERNS.iter() {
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
