//! Reads the file in which a user names connections. Its keys are the names of options. No message quotes a value,
//! because somebody may have put a secret there.

use super::connection::files::{read_text, unreadable};
use crate::{
    error::Error,
    text::{listed, meant, printable},
};
use group0_api::untyped::Untyped;
use serde_json::{Map, Value};
use std::{
    env,
    ffi::OsString,
    path::{Path, PathBuf},
};

const FLAGS: [&str; 2] = ["ssh", "skip-name-check"];
const PATHS: [&str; 7] =
    ["ssh-config", "cqlshrc", "password-file", "ca", "cert", "key", "key-password-file"];
const OTHERS: [&str; 9] = [
    "hosts",
    "ssh-user",
    "unit",
    "user",
    "server-name",
    "cql-port",
    "api-port",
    "metrics-port",
    "timeout",
];
const CURRENT: &str = "current-context";

pub(super) struct Context {
    pub name: String,
    pub file: PathBuf,
    /// Each key with its word for the command line.
    pub options: Vec<(&'static str, OsString)>,
}

fn variable(name: &str) -> Option<PathBuf> {
    env::var_os(name).filter(|it| !it.is_empty()).map(Into::into)
}

/// Returns the context of this name, or else the current one, if there is one.
pub(super) fn read(name: Option<&str>) -> Result<Option<Context>, Error> {
    let folder = variable("XDG_CONFIG_HOME")
        .unwrap_or_else(|| env::home_dir().unwrap_or_default().join(".config"));
    let named = variable("GROUP0_CONTEXTS");
    let file = named.clone().unwrap_or_else(|| folder.join("group0/contexts.yaml"));
    if file.exists() {
        choose(&read_text(&file)?, &file, name).map_err(|why| unreadable(&file, &printable(&why)))
    } else if name.is_none() && named.is_none() {
        Ok(None)
    } else {
        Err(unreadable(
            &file,
            "does not exist. `group0-operator explain scylladb/connect` shows how to write it. A \
             context of kubectl needs --namespace",
        ))
    }
}

fn choose(text: &str, file: &Path, name: Option<&str>) -> Result<Option<Context>, String> {
    let options = serde_saphyr::options! { strict_booleans: true, leading_zero_numbers_as_strings: true, allow_numeric_underscores: false };
    let Untyped(top) = serde_saphyr::from_str_with_options(text, options).map_err(|why| {
        format!(
            "is not valid YAML at line {}. Look for a tab, a no-break space, a missing colon, or a \
             key that appears twice",
            why.location().map_or(1, |it| it.line())
        )
    })?;
    for key in map(&top, "the file")?.keys() {
        known(key, &[CURRENT, "contexts"])?;
    }
    let mut all = Vec::new();
    for (name, keys) in map(&top["contexts"], "contexts")? {
        let options =
            map(keys, name)?.iter().filter_map(|(key, value)| word(key, value, file).transpose());
        let options =
            options.collect::<Result<_, _>>().map_err(|why| format!("context {name}: {why}"))?;
        all.push(Context { name: name.clone(), file: file.into(), options });
    }
    let Some(name) = name.map(str::to_owned).or_else(|| scalar(&top[CURRENT])) else {
        return Ok(None);
    };
    let names = listed(&all.iter().map(|it| &it.name).collect::<Vec<_>>());
    all.into_iter()
        .find(|it| it.name == name)
        .map(Some)
        .ok_or_else(|| format!("has no context {name}. It has: {names}"))
}

fn map<'a>(value: &'a Value, name: &str) -> Result<&'a Map<String, Value>, String> {
    value.as_object().ok_or_else(|| {
        format!(
            "{name} must have lines of the form `key: value`. `group0-operator explain \
             scylladb/connect` has an example"
        )
    })
}

fn known(key: &str, all: &[&'static str]) -> Result<&'static str, String> {
    all.iter().find(|it| **it == key).copied().ok_or_else(|| {
        // Without a blank after the colon, the value is a part of the key.
        let key = key.split([':', '=', ' ']).next().unwrap_or_default();
        if matches!(key, "password" | "key-password") {
            return format!(
                "this file holds no secret. Put it into a file of its own, and name that with \
                 {key}-file"
            );
        }
        format!(
            "the key {key} is unknown.{} The keys are: {}",
            meant(key, all.iter().map(ToString::to_string)),
            all.join(", ")
        )
    })
}

fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.trim().to_owned())
            .filter(|it| !it.is_empty() && !it.contains('\n') && !it.starts_with("-----")),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

/// Returns `None` for a flag that is off.
fn word(key: &str, value: &Value, file: &Path) -> Result<Option<(&'static str, OsString)>, String> {
    let key = known(key, &[&OTHERS[..], &FLAGS, &PATHS].concat())?;
    let text = match value {
        Value::Array(all) if key == "hosts" => {
            all.iter().map(scalar).collect::<Option<Vec<_>>>().map(|it| it.join(","))
        }
        one => scalar(one),
    };
    let is_path = PATHS.contains(&key);
    let text = text.ok_or_else(|| {
        format!(
            "{key} needs {}",
            if is_path { "the path of a file" } else { "a value of one line" }
        )
    })?;
    if text.contains(['“', '”', '‘', '’']) {
        return Err(format!("{key} has typographic quotes. Remove them"));
    } else if FLAGS.contains(&key) {
        return match &*text.to_lowercase() {
            "true" | "yes" | "on" => Ok(Some((key, format!("--{key}").into()))),
            "false" | "no" | "off" => Ok(None),
            _ => Err(format!("{key} must be true or false")),
        };
    }
    let mut word = OsString::from(format!("--{key}="));
    word.push(match text.strip_prefix("~/").zip(env::home_dir()) {
        _ if !is_path => PathBuf::from(&text),
        Some((rest, home)) => home.join(rest),
        None => file.with_file_name(&text),
    });
    Ok(Some((key, word)))
}
