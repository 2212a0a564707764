//! The answer of a package manager to the question what an install would do.

use crate::text::shortened;
use std::collections::{BTreeMap, BTreeSet};

/// The output of `plan` in a script of `packaging/install`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Packages {
    /// The version of each installed package of ScyllaDB.
    pub(crate) installed: BTreeMap<String, String>,
    /// The version of each package that would be added or replaced.
    pub(crate) new: BTreeMap<String, String>,
    pub(crate) removed: BTreeSet<String>,
    /// The versions of the server in the repository, the newest last.
    pub(crate) offered: Vec<String>,
    /// The files that tie packages to a version.
    pub(crate) pins: Vec<String>,
    pub(crate) held: Vec<String>,
    /// The file with the keys that apt trusts for this repository.
    pub(crate) keyring: Option<String>,
    /// Why the install would fail, and the package manager's own errors.
    pub(crate) error: Option<String>,
    pub(crate) log: Vec<String>,
    /// The installed packages that cannot be had for a rollback, and the errors of their repository.
    pub(crate) unavailable: Vec<String>,
    pub(crate) former_log: Vec<String>,
}

impl Packages {
    pub(crate) fn parse(output: &str) -> Self {
        let mut all = Self::default();
        for (kind, rest) in output.lines().filter_map(|line| line.split_once(' ')) {
            let pair = rest.split_once(' ').map(|(name, version)| (name.into(), version.into()));
            let text = shortened(rest, 500);
            match kind {
                "has" => all.installed.extend(pair),
                "gets" => all.new.extend(pair),
                "drops" => all.removed.extend([text]),
                "offers" => all.offered.push(text),
                "pin" => all.pins.push(text),
                "hold" => all.held.push(text),
                "keyring" => all.keyring = Some(text),
                "error" => all.error = Some(text),
                "log" => all.log.push(text),
                "lacks" => all.unavailable.push(text),
                "former-log" => all.former_log.push(text),
                _ => {}
            }
        }
        all
    }

    /// Returns the version of the server after the install.
    pub(crate) fn server(&self) -> Option<&String> {
        let mut all = self.new.iter().chain(&self.installed);
        all.find(|(name, _)| {
            self.error.is_none() && name.starts_with("scylla") && name.ends_with("-server")
        })
        .map(|it| it.1)
    }
}
