//! Compares the editor with a YAML parser, on files that are written from a known tree in many styles.

use super::{edited, written};
use proptest::{prelude::*, sample::select, test_runner::RngSeed};
use serde_json::{Value, json};
use serde_saphyr::options::DuplicateKeyPolicy;

const NAMES: &[&str] = &["a", "ab", "b", "c_d"];

/// Returns the text after a key's colon, for a key without a margin, and its value.
fn value() -> impl Strategy<Value = (String, Value)> {
    let plain = select(vec![
        (" 1\n", json!(1)),
        (" true # why\n", json!(true)),
        (" 'x #y: z'\n", json!("x #y: z")),
        ("\n- 1\n# between\n- a: 2\n  b: 3\n", json!([1, {"a": 2, "b": 3}])),
        ("\n    - ü\n\n", json!(["ü"])),
        (" [\n  1,\n]\n", json!([1])),
        (" {a: 1, b: {a: 2}}\n", json!({"a": 1, "b": {"a": 2}})),
        (" |-\n  a: 1\n  - b\n", json!("a: 1\n- b")),
        ("\n  two\n  lines\n", json!("two lines")),
    ]);
    plain.prop_map(|(text, it)| (text.to_owned(), it)).prop_recursive(2, 12, 3, |inner| {
        (map(inner), select(&["  ", "    "][..])).prop_map(|((text, it), margin)| {
            (text.lines().fold(" # a map\n".to_owned(), |all, line| all + margin + line + "\n"), it)
        })
    })
}

/// Its keys may be doubled.
fn map(value: impl Strategy<Value = (String, Value)>) -> impl Strategy<Value = (String, Value)> {
    prop::collection::vec((select(NAMES), select(&["", "\""][..]), value), 1..5).prop_map(|all| {
        let text =
            all.iter().flat_map(|(name, quote, it)| [*quote, name, quote, ":", &it.0]).collect();
        (text, all.into_iter().map(|(name, _, it)| (name, it.1)).collect())
    })
}

fn leaves(value: &Value, path: &str) -> Vec<(String, String)> {
    let mut all = match value {
        Value::Null => Vec::new(),
        Value::Object(map) => {
            map.iter().flat_map(|(key, it)| leaves(it, &format!("{path}{key}."))).collect()
        }
        _ => vec![(path.to_owned(), value.to_string())],
    };
    all.sort();
    all
}

fn read(text: &str) -> Vec<(String, String)> {
    let options = serde_saphyr::options! { duplicate_keys: DuplicateKeyPolicy::LastWins };
    leaves(&serde_saphyr::from_str_with_options(text, options).unwrap(), "")
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(1_000)
    })]

    #[test]
    fn an_edit_changes_one_key_and_can_be_undone(
        (body, tree) in map(value()),
        head in select(&["", "\u{feff}", "# a: 1\n---\n"][..]),
        end in select(&["\n", "\r\n"][..]),
        has_last_end: bool,
        path in prop::collection::vec(select(NAMES), 1..4),
        new in select(&[None, Some("7"), Some("[1,\"a: b\"]")][..]),
    ) {
        let text = [head, if has_last_end { &body } else { body.trim_end() }].concat().replace('\n', end);
        let (key, before) = (path.join("."), leaves(&tree, ""));
        let (own, result) = (format!("{key}."), edited(&text, &key, new));
        if new.is_some() && before.iter().any(|it| own.starts_with(&it.0) && own != it.0) {
            prop_assert!(result.is_err());
            return Ok(());
        }
        let mut wanted: Vec<_> = before.iter().filter(|it| !it.0.starts_with(&own)).cloned().collect();
        wanted.extend(new.map(|it| (own, it.to_owned())));
        wanted.sort();
        let result = result.unwrap();
        prop_assert_eq!(read(&result), wanted);
        prop_assert_eq!(result.matches("# why").count(), text.matches("# why").count());
        prop_assert_eq!(read(&edited(&result, &key, written(&text, &key).as_deref()).unwrap()), before);
    }
}
