//! Shows a change of `scylla.yaml` as a diff of values, without secrets.

use crate::{
    scylla::settings::values::{self, Keys},
    stored::request::Settings,
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const MASK: &str = "***";

fn is_secret(key: &str) -> bool {
    let key = key.to_lowercase();
    let without_bypass = key.replace("bypass", "");

    ["pass", "secret", "credential", "pwd"].iter().any(|part| without_bypass.contains(part))
        || ["token", "key", "key_id"].iter().any(|end| key.ends_with(end))
}

fn masked(key: &str, value: &Value) -> Value {
    if is_secret(key) {
        return MASK.into();
    }

    // A URL may have a login.
    if let Value::String(text) = value
        && let Some((scheme, rest)) = text.split_once("://")
        && let Some((_, place)) = rest.rsplit_once('@')
    {
        return format!("{scheme}://{MASK}@{place}").into();
    }

    match value {
        Value::Array(items) => items.iter().map(|item| masked("", item)).collect(),
        Value::Object(map) => {
            map.iter().map(|(key, value)| (key.clone(), masked(key, value))).collect()
        }
        _ => value.clone(),
    }
}

/// Returns each value that is no map, by its key with dots.
pub(super) fn leaves(keys: &Keys) -> BTreeMap<String, &Value> {
    let mut found = BTreeMap::new();
    for (key, value) in keys {
        if let Value::Object(map) = value
            && !map.is_empty()
        {
            for (inner, leaf) in leaves(map) {
                found.insert(format!("{key}.{inner}"), leaf);
            }
        } else {
            found.insert(key.clone(), value);
        }
    }

    found
}

/// The editor refuses a key that cannot be set, so it is left out here.
pub(crate) fn applied(before: &Keys, settings: &Settings) -> Keys {
    let mut after = before.clone();
    for (key, value) in settings {
        values::set(&mut after, key, value.as_deref());
    }

    after
}

/// `file` is `None` if it cannot be read.
pub(crate) fn lines(file: Option<&Keys>, settings: &Settings) -> Vec<String> {
    if let Some(before) = file {
        return between(before, &applied(before, settings));
    }

    // An unread file may have each key to remove, and may lack each new value.
    let removed = settings.iter().filter(|(_, value)| value.is_none());
    let before = removed.map(|(key, _)| (key.clone(), "(not read)".into())).collect();
    between(&before, &applied(&Keys::new(), settings))
}

fn between(before: &Keys, after: &Keys) -> Vec<String> {
    let before = leaves(before);
    let after = leaves(after);
    let mut lines = Vec::new();

    for key in before.keys().chain(after.keys()).collect::<BTreeSet<_>>() {
        let old = before.get(key).copied();
        let new = after.get(key).copied();

        if old.map(values::unquoted) != new.map(values::unquoted) {
            lines.extend(old.map(|value| format!("- {key}: {}", masked(key, value))));
            lines.extend(new.map(|value| format!("+ {key}: {}", masked(key, value))));
        }
    }

    lines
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
