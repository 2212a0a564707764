//! Compares the editor with a YAML parser, on files that are written from a known tree in many styles.

use super::{edited, tree::texts, written};
use group0_api::untyped::Untyped;
use proptest::{prelude::*, sample::select, test_runner::RngSeed};
use serde_json::{Value, json};
use serde_saphyr::options::DuplicateKeyPolicy;
use std::collections::BTreeMap;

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
    let Untyped(value) = serde_saphyr::from_str_with_options(text, options).unwrap();
    leaves(&value, "")
}

/// Returns the source of a scalar that a YAML library would write otherwise, and its text.
fn scalar() -> impl Strategy<Value = (String, Value)> {
    let plain = prop_oneof![
        "[1-9][0-9]{0,25}",
        "[+-]?[0-9]{1,3}\\.[0-9]{0,20}0",
        "[1-9][eE][+-]?[0-9]{1,2}",
        "0[xo]?[0-7]{1,4}",
        "True|FALSE|yes|Off|1_000|ü x|http://h/p",
    ];
    let quoted = "[ -~ü]{0,8}".prop_flat_map(|text| {
        let spellings = vec![json!(text).to_string(), format!("'{}'", text.replace('\'', "''"))];
        select(spellings).prop_map(move |source| (source, json!(text)))
    });

    prop_oneof![3 => plain.prop_map(|text| (text.clone(), json!(text))), 1 => quoted]
}

/// Returns a map of scalars and of such maps, between braces.
fn braces() -> impl Strategy<Value = (String, Value)> {
    let map = |value| {
        let entries = prop::collection::btree_map(select(NAMES), value, 1..4);
        (entries, select(&[", ", ",", " ,  "][..]), select(&["", " "][..])).prop_map(
            |(entries, comma, pad): (BTreeMap<_, (String, Value)>, _, _)| {
                let sources: Vec<_> =
                    entries.iter().map(|(name, (source, _))| format!("{name}: {source}")).collect();
                let value = entries.into_iter().map(|(name, (_, value))| (name, value)).collect();
                (format!("{{{pad}{}{pad}}}", sources.join(comma)), value)
            },
        )
    };

    map(prop_oneof![2 => scalar(), 1 => map(scalar().boxed())].boxed())
}

/// Returns the lines of a map whose values are scalars, maps between braces, lists, and maps in lines.
fn lines() -> impl Strategy<Value = (String, Value)> {
    let map = |value| {
        prop::collection::btree_map(select(NAMES), value, 1..4).prop_map(
            |entries: BTreeMap<_, (String, Value)>| {
                let text =
                    entries.iter().flat_map(|(name, (source, _))| [*name, ":", source]).collect();
                (text, entries.into_iter().map(|(name, (_, value))| (name, value)).collect())
            },
        )
    };
    let inline = prop_oneof![scalar(), braces()]
        .prop_map(|(source, value)| (format!(" {source} # why\n"), value));
    let list = scalar().prop_map(|(source, value)| (format!("\n- {source}\n"), json!([value])));
    let leaf = prop_oneof![3 => inline, 1 => list].boxed();
    let inner = map(leaf.clone()).prop_map(|(text, value): (String, Value)| {
        (text.lines().fold("\n".to_owned(), |all, line| all + "  " + line + "\n"), value)
    });

    map(prop_oneof![leaf, inner].boxed())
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

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::with_cases(400)
    })]

    #[test]
    fn no_edit_and_no_rollback_respells_a_scalar(
        (text, tree) in lines(),
        path in prop::collection::vec(select(NAMES), 1..4),
        new in prop::option::of(scalar()),
    ) {
        let (key, before) = (path.join("."), leaves(&tree, ""));
        let own = format!("{key}.");
        let read = |text: &str| leaves(&texts(text).into(), "");
        prop_assert_eq!(&read(&text), &before);
        if before.iter().any(|(leaf, _)| own.starts_with(leaf) && own != *leaf) {
            return Ok(());
        }

        let result = edited(&text, &key, new.as_ref().map(|(source, _)| source.as_str())).unwrap();
        let mut wanted: Vec<_> = before.iter().filter(|(leaf, _)| !leaf.starts_with(&own)).cloned().collect();
        wanted.extend(new.as_ref().map(|(_, value)| (own, value.to_string())));
        wanted.sort();
        prop_assert_eq!(read(&result), wanted);

        let former = written(&text, &key);
        let restored = edited(&result, &key, former.as_deref()).unwrap();
        prop_assert_eq!(read(&restored), before);

        // Only a removed key and a value of several lines come back in another layout.
        if new.is_some() && former.is_none_or(|former| text.contains(&former)) {
            prop_assert_eq!(restored, text);
        }
    }
}
