//! Shows a change of `scylla.yaml` as a diff of values, without secrets.

use crate::{
    dialect::scylla::settings::values::{self, Keys},
    model::request::Settings,
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const MASK: &str = "***";

fn is_secret(key: &str) -> bool {
    let key = key.to_lowercase();
    ["pass", "secret", "credential", "pwd"].iter().any(|it| key.replace("bypass", "").contains(it))
        || ["token", "key", "key_id"].iter().any(|it| key.ends_with(it))
}

fn masked(key: &str, value: &Value) -> Value {
    match value {
        _ if is_secret(key) => MASK.into(),
        Value::Array(all) => all.iter().map(|it| masked("", it)).collect(),
        Value::Object(all) => all.iter().map(|(key, it)| (key.clone(), masked(key, it))).collect(),
        // The login of a URL.
        Value::String(text)
            if let Some((scheme, rest)) = text.split_once("://")
                && let Some((_, place)) = rest.rsplit_once('@') =>
        {
            format!("{scheme}://{MASK}@{place}").into()
        }
        _ => value.clone(),
    }
}

/// Returns each value that is no map, by its key with dots.
pub(super) fn leaves(keys: &Keys) -> BTreeMap<String, &Value> {
    let mut all = BTreeMap::new();
    for (key, value) in keys {
        match value.as_object().filter(|it| !it.is_empty()) {
            Some(inner) => all
                .extend(leaves(inner).into_iter().map(|(name, it)| (format!("{key}.{name}"), it))),
            None => all.extend([(key.clone(), value)]),
        }
    }
    all
}

/// The editor refuses a key that cannot be set, so it is left out here.
pub(super) fn applied(before: &Keys, settings: &Settings) -> Keys {
    let mut after = before.clone();
    for (key, value) in settings {
        values::set(&mut after, key, value.as_deref());
    }
    after
}

/// `before` is `None` if the file cannot be read.
pub(crate) fn lines(before: Option<&Keys>, settings: &Settings) -> Vec<String> {
    let unknown: Keys = settings
        .iter()
        .filter(|it| it.1.is_none())
        .map(|it| (it.0.clone(), "(not read)".into()))
        .collect();
    let after = applied(before.unwrap_or(&Keys::new()), settings);
    let sides = [('-', leaves(before.unwrap_or(&unknown))), ('+', leaves(&after))];
    let value = |side: usize, key| sides[side].1.get(key).map(|it| values::unquoted(it));
    let changed: BTreeSet<_> = sides
        .iter()
        .flat_map(|it| it.1.keys())
        .filter(|it| value(0, *it) != value(1, *it))
        .collect();
    changed
        .into_iter()
        .flat_map(|key| {
            sides.iter().filter_map(move |(sign, all)| {
                Some(format!("{sign} {key}: {}", masked(key, all.get(key)?)))
            })
        })
        .collect()
}

#[test]
fn a_diff_has_only_changed_values_and_no_secret() {
    let before = values::keys("m: {on: yes, a: 1}\nldap_bind_passwd: old").unwrap();
    let settings = [
        ("m", "{on: true}"),
        ("ldap_bind_passwd", "new"),
        ("s3", "[{aws_secret_access_key: x}, 'ldap://me:x@a']"),
    ];
    assert_eq!(
        lines(Some(&before), &settings.map(|(key, it)| (key.into(), Some(it.into()))).into()),
        [
            r#"- ldap_bind_passwd: "***""#,
            r#"+ ldap_bind_passwd: "***""#,
            "- m.a: 1",
            r#"+ s3: [{"aws_secret_access_key":"***"},"ldap://***@a"]"#
        ]
    );
}
