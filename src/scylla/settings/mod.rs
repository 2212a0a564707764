//! Reads and changes the text of a `scylla.yaml`. A library would write the file anew, without its comments. So
//! [`edit`] changes lines, and [`braces`] parts of a line. The parser verifies each result, as [`values`] and as a [`tree`] of texts.

mod braces;
mod edit;
#[cfg(test)]
mod property;
pub(crate) mod seeds;
mod tree;
pub(crate) mod values;

pub(crate) use edit::{edited, has_same_digits, written};

use group0_api::untyped::Untyped;
use std::{collections::BTreeSet, net::IpAddr};

/// Explains a refusal after [`has_fixed_seeds`].
pub(crate) const FIXED_SEEDS: &str = "the operator cannot change its seeds, and a seed does not \
                                      start during a replacement. Write them on a line of their \
                                      own, as - seeds: \"A,B\"";

/// Returns YAML with this only seed, or with the former seeds, which a comment keeps meanwhile. A replacement
/// needs a living seed, and refuses to be one itself.
pub(crate) fn with_seed(text: &str, seed: Option<IpAddr>) -> String {
    const KEPT: &str = " # before the recovery:";
    let changed = |line: &str| {
        let (start, value) =
            line.split_once("seeds:").filter(|it| it.0.trim_matches([' ', '-']).is_empty())?;
        let former = value.split_once(KEPT).map_or(value, |it| it.1);
        let new = seed.map_or_default(|seed| format!(" \"{seed}\"{KEPT}"));
        Some(format!("{start}seeds:{new}{former}"))
    };
    let result: String = text
        .split_inclusive('\n')
        .map(|line| changed(line).unwrap_or_else(|| line.into()))
        .collect();
    let others =
        |text| values::keys(text).ok().map(|mut it| (it.remove("seed_provider").is_some(), it));
    if others(text) == others(&result) { result } else { text.into() }
}

/// Whether [`with_seed`] can change the seeds of this YAML.
pub(crate) fn has_seeds(text: &str) -> bool {
    with_seed(text, Some(IpAddr::from([0; 4]))) != text
}

/// Whether this YAML has seeds in a form that [`with_seed`] cannot change.
pub(crate) fn has_fixed_seeds(text: &str) -> bool {
    let Untyped(keys) = serde_saphyr::from_str(text).unwrap_or_default();
    keys["seed_provider"].to_string().contains(r#""seeds":"#) && !has_seeds(text)
}

/// Returns the ports on which a node with this YAML may listen to its peers.
pub(crate) fn peer_ports(text: &str) -> BTreeSet<u16> {
    let Untyped(keys) = serde_saphyr::from_str(text).unwrap_or_default();
    let port = |(key, usual): (&str, u16)| {
        let given = keys[key].to_string().trim_matches('"').parse().ok();
        given.filter(|it| *it != 0).unwrap_or(usual)
    };
    [("storage_port", 7000), ("ssl_storage_port", 7001)].map(port).into()
}

/// The same as [`edited`] for the bytes of a file. ScyllaDB also accepts comments that are not UTF-8.
pub(crate) fn edited_bytes(
    bytes: &[u8],
    key: &str,
    value: Option<&str>,
) -> Result<Vec<u8>, &'static str> {
    as_text(bytes, |text, is_utf8| {
        let value =
            value.map(|value| if is_utf8 { value.into() } else { by_bytes(value.as_bytes()) });
        edited(text, key, value.as_deref())
    })
}

fn by_bytes(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

/// Applies `edit` to the text of a file. Unless that is UTF-8, each of its bytes is one character.
pub(crate) fn as_text(
    bytes: &[u8],
    edit: impl FnOnce(&str, bool) -> Result<String, &'static str>,
) -> Result<Vec<u8>, &'static str> {
    if bytes.contains(&0) {
        return Err("it is UTF-16, or no text; save it as UTF-8");
    } else if let Ok(text) = str::from_utf8(bytes) {
        return edit(text, true).map(String::into_bytes);
    }
    let (mark, body) = bytes.split_at(if bytes.starts_with(b"\xEF\xBB\xBF") { 3 } else { 0 });
    let text = edit(&by_bytes(body), false)?;
    Ok(mark.iter().copied().chain(text.chars().filter_map(|it| it.try_into().ok())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_return_after_the_replacements() {
        let text = "# seeds: x\r\nseed_provider:\r\n- parameters:\r\n  - seeds: db-0.db # ours\r\n";
        let twice = with_seed(&with_seed(text, "::1".parse().ok()), "10.0.0.2".parse().ok());
        let Untyped(parsed) = serde_saphyr::from_str(&twice).unwrap();
        assert_eq!(parsed["seed_provider"][0]["parameters"][0]["seeds"], "10.0.0.2");
        assert_eq!(with_seed(&twice, None), text);
        let folded = "seed_provider:\n- parameters:\n  - seeds: >\n      db-0.db\n";
        assert_eq!(with_seed(folded, "::1".parse().ok()), folded);
        assert_eq!([text, &twice, folded, ""].map(has_seeds), [true, true, false, false]);
        let inline = "seed_provider:\n- parameters: [{seeds: db-0.db}]\n";
        assert_eq!([text, folded, inline, ""].map(has_fixed_seeds), [false, true, true, false]);
    }

    #[test]
    fn a_key_is_set_and_removed_and_the_rest_stays() {
        for (text, with) in [
            (&b"# note\n---\na: 1\nb:\n  k: 2"[..], &b"# note\n---\nk: v\na: 1\nb:\n  k: 2"[..]),
            (b"a: 1\r\n...\r\n", b"k: v\r\na: 1\r\n...\r\n"),
            (b"", b"k: v\n"),
            (b"\xEF\xBB\xBFa: 1", b"\xEF\xBB\xBFk: v\na: 1"),
            (b"# J\xFCrgen\n# k: 1\n\"a\": 1\n", b"# J\xFCrgen\n# k: 1\nk: v\n\"a\": 1\n"),
            (
                b"%YAML 1.1\n--- # ours\n  a: |\n    k: 1\n",
                b"%YAML 1.1\n--- # ours\n  k: v\n  a: |\n    k: 1\n",
            ),
            (b"a: 1\na: 2\n", b"k: v\na: 1\na: 2\n"),
        ] {
            assert_eq!(edited_bytes(text, "k", Some("v")).as_deref(), Ok(with));
            assert_eq!(edited_bytes(with, "k", Some("v")).as_deref(), Ok(with));
            assert_eq!(edited_bytes(with, "k", None).as_deref(), Ok(text));
        }
    }

    #[test]
    fn a_former_value_goes_and_its_comments_stay() {
        let text = "a: 1\n\"k\" : # why\n  old\n# next\nb: 2\nk: older";
        assert_eq!(edited(text, "k", None).as_deref(), Ok("a: 1\n# why\n# next\nb: 2\n"));
        assert_eq!(edited("# only", "k", Some("v")).as_deref(), Ok("# only\nk: v\n"));
    }

    #[test]
    fn a_value_changes_in_its_place() {
        for (text, key, value, result) in [
            ("a: 1\nk: 'x #y' # why\n", "k", Some("2"), "a: 1\nk: 2 # why\n"),
            ("a:\n- 1\nk:\n- 2\na: [3]\n", "k", None, "a:\n- 1\na: [3]\n"),
            (
                "m: # tls\n    on: yes\nb: 1",
                "m.k",
                Some("v"),
                "m: # tls\n    k: v\n    on: yes\nb: 1",
            ),
            ("m:\n  a: 007\nm:\n", "m.k", Some("v"), "m:\n  k: v\n  a: 007\n"),
            ("m: {a: 007}\n", "m.k", Some("v"), "m: {k: v, a: 007}\n"),
            ("m: { a: 1e3, k: 0x10 } # why\n", "m.k", None, "m: { a: 1e3 } # why\n"),
            ("m: {k: 1, a: 1.10, k: 2}\n", "m.k", None, "m: {a: 1.10}\n"),
            ("m: {k:, a: 1e3}\n", "m.k", Some("a,b"), "m: {k: \"a,b\", a: 1e3}\n"),
            ("m: {n: {k: 1}, a: 1e3}\n", "m.n.k", None, "m: {a: 1e3}\n"),
            ("m: &x\n  a: 1e3\n", "m.k", Some("v"), "m: &x\n  k: v\n  a: 1e3\n"),
            ("x: &x\n  a: 1e3\nm: *x\n", "m.k", Some("v"), "x: &x\n  a: 1e3\nm: {k: v, a: 1e3}\n"),
            ("m: ~\n", "m.n.k", Some("1e3"), "m: {n: {k: 1e3}}\n"),
            ("\"k\" :   1\n", "k", Some("2"), "\"k\" :   2\n"),
            ("a: 1\nm:\n  k: v\n", "m.k", None, "a: 1\n"),
        ] {
            assert_eq!(edited(text, key, value).as_deref(), Ok(result));
        }
        assert_eq!(written("m:\n  k: 1.10 # why\n", "m.k").as_deref(), Some("1.10"));
    }

    #[test]
    fn a_value_of_several_lines_keeps_each_text() {
        let text = "m:\n  z: 1e3\n  a:\n  - 12345678901234567890123\n  - ldap://h?x # why\n  - 'it''s'\n  \
                    b: !!str 0x10\n  c: |\n    two\n    lines\n  d:\n";
        assert_eq!(
            written(text, "m").unwrap(),
            r#"{z: 1e3, a: [12345678901234567890123, "ldap://h?x", 'it''s'], b: !!str 0x10, c: "two\nlines\n", d: ~}"#
        );
    }

    #[test]
    fn an_empty_text_with_a_tag_stays_empty() {
        let text = "k:\n- !\n- !!str\n- !!other\n";
        let line = written(text, "k").unwrap();

        assert_eq!(line, "[! , !!str , !!other ]");
        assert_eq!(values::keys(&edited(text, "k", Some(&line)).unwrap()), values::keys(text));
    }

    #[test]
    fn a_file_that_the_change_would_break_is_refused() {
        for text in ["{\"a\": 1}", "--- {a: 1}\n", "a: 1\rb: 2\r", "a\0:\0", "k: &x 1\na: *x\n"] {
            assert!(edited_bytes(text.as_bytes(), "k", Some("v")).is_err(), "{text}");
        }
    }

    #[test]
    fn a_key_that_begins_with_three_dashes_begins_no_document() {
        let changed = edited("---:\n  a\nm:\nb:\n", "m.k", Some("v")).unwrap();

        assert_eq!(changed, "---:\n  a\nm:\n  k: v\nb:\n");
        assert_eq!(edited(&changed, "m.k", Some("v")), Ok(changed));
    }

    #[test]
    fn the_last_value_of_a_key_counts_also_after_a_numeric_key() {
        let keys = values::keys("k: a\n0:\nk: b\nk:\n").unwrap();

        assert_eq!(keys["k"], "b");
    }
}
