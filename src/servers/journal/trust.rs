//! Decides which text of a stored run may reach a shell.
//!
//! Root on any one server can write the record, and a run copies the record into its local
//! journal. So neither proves who has written a command. Only [`Trusted`] does, because it never
//! leaves the user's computer.

use crate::{
    scylla::{release::Release, request::Request},
    stored::{
        journal::Job,
        request::{Changes, Origin, is_setting_key},
    },
    text::sha256,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The key of [`Trusted`] in the local journal.
const KEY: &str = "trustedCommands";

/// Where `--prepare` and `--install` run.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
pub(crate) enum Place {
    Computer,
    Machines,
}

impl Place {
    pub const fn of(has_hooks: bool) -> Self {
        if has_hooks { Self::Computer } else { Self::Machines }
    }
}

/// The value of `--prepare` or `--install`.
pub(crate) struct Command {
    pub option: &'static str,
    pub line: String,
    /// The text of the file that `line` names.
    pub script: Option<String>,
}

impl Command {
    const INSTALL: &str = "--install";
    const PREPARE: &str = "--prepare";

    pub fn all_of(changes: &Changes) -> Vec<Self> {
        let mut commands = Vec::new();
        for (option, line) in [(Self::PREPARE, &changes.prepare), (Self::INSTALL, &changes.install)]
        {
            if let Some(line) = line {
                let script = changes.scripts.get(line).cloned();
                commands.push(Self { option, line: line.clone(), script });
            }
        }
        commands
    }

    /// Returns the commands that a rollback takes from this job, because the user has given none.
    pub fn of_rollback(job: &Job, request: &Request) -> Vec<Self> {
        if request.undoes != Some(job.origin()) {
            return Vec::new();
        }

        let mut inherited = job.changes.clone();
        if job.undoes.is_none() {
            inherited.install = job.changes.reinstall().map(Into::into);
            inherited.prepare = None;
        }
        if request.changes.install.is_some() {
            inherited.install = None;
        }
        if request.changes.prepare.is_some() {
            inherited.prepare = None;
        }
        Self::all_of(&inherited)
    }

    fn is_shipped(&self) -> bool {
        self.option == Self::INSTALL && matches!(self.line.as_str(), "apt" | "dnf")
    }

    fn digest(&self, place: Place) -> String {
        let text = json!([place, self.option, self.line, self.script]).to_string();
        sha256(text)
    }
}

/// The digests of the commands that the user has given or confirmed, each for one [`Place`].
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Trusted(BTreeSet<String>);

impl Trusted {
    /// Reads them from a local journal. One of a former release has none, and so trusts nothing.
    pub fn of(journal: &Value) -> Self {
        Self::deserialize(&journal[KEY]).unwrap_or_default()
    }

    pub(super) fn store_in(&self, journal: &mut Value) {
        if !self.0.is_empty() {
            journal[KEY] = json!(self);
        }
    }

    pub fn add(&mut self, commands: &[Command], place: Place) {
        for command in commands {
            if !self.allows(command, place) {
                self.0.insert(command.digest(place));
            }
        }
    }

    pub fn allows(&self, command: &Command, place: Place) -> bool {
        (place == Place::Machines && command.is_shipped())
            || self.0.contains(&command.digest(place))
    }
}

/// Whether this name or address is neither an option of ssh nor code for a shell.
pub(crate) fn is_address(text: &str) -> bool {
    let is_harmless = |letter: char| letter.is_alphanumeric() || ".-_:%[]@".contains(letter);
    !text.starts_with('-') && text.chars().all(is_harmless)
}

/// Fails with the name of a value that this program never stores. So do the next two functions.
pub(crate) fn check_tags(tags: &BTreeSet<String>) -> Result<(), &'static str> {
    // A tag becomes part of a printed command.
    if tags.iter().flat_map(|tag| tag.chars()).all(|letter| letter.is_ascii_alphanumeric()) {
        Ok(())
    } else {
        Err("a snapshot tag")
    }
}

pub(crate) fn check_changes(changes: &Changes) -> Result<(), &'static str> {
    // Under another name, a script would stand in for a command that the user has typed.
    if !changes.scripts.keys().all(|name| name.starts_with('@')) {
        return Err("a script name");
    }
    if !changes.settings.keys().all(|key| is_setting_key(key)) {
        return Err("a key of scylla.yaml");
    }
    Ok(())
}

pub(crate) fn check_job(job: &Job) -> Result<(), &'static str> {
    check_changes(&job.changes)?;
    if job.origin() == Origin::Roll && job.changes.install.is_some() {
        return Err("an install");
    }

    // Scripts make paths and patterns from `$RELEASE`. The parser alone would accept any suffix.
    let is_release =
        |text: &String| text.parse().is_ok_and(|release: Release| release.to_string() == *text);
    if !job.former_release.iter().chain(job.former_releases.values()).all(is_release) {
        return Err("a release name");
    }

    let mut former_settings = job.former.values().flat_map(|former| &former.settings).flatten();
    if !former_settings.all(|(key, _)| is_setting_key(key)) {
        return Err("a key of scylla.yaml");
    }
    Ok(())
}
