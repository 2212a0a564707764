//! Prepares and restarts the node of one machine for a roll. `service.sh` goes on if this program is killed.

use super::packages::Packages;
use crate::{
    dialect::scylla::client::{ask::Access, ssh::SshMachine},
    model::act::Failure,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Copies `$file` once for each `$tag`, and prints the path of the copy.
const KEEP: &str = r#"set -e; file=$(readlink -f -- "$file"); copy=$file.before-group0-$tag
    [ -e "$copy" ] || { cp -a -- "$file" "$copy.new"; sync -- "$copy.new"; mv -- "$copy.new" "$copy"; }
    printf %s "$copy""#;

/// The changes that a roll makes to each node. The commands run as root on its machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Changes {
    /// The keys of `scylla.yaml`. One without a value is removed.
    pub settings: BTreeMap<String, Option<String>>,
    /// Runs while the node still serves.
    pub prepare: Option<String>,
    /// Runs while the node is stopped.
    pub install: Option<String>,
}

impl Changes {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn edits(&self) -> Vec<(&str, Option<&str>)> {
        self.settings.iter().map(|(key, value)| (key.as_str(), value.as_deref())).collect()
    }
}

/// Tells one process of the server from all others on its machine.
#[derive(Clone)]
pub(crate) struct Process(String);

pub(crate) enum ServiceState {
    Runs(Process),
    /// It stops or starts, or a command of a roll runs.
    Busy,
    /// Nothing will start it. The text is its error.
    Ended(String),
}

/// The service `scylla-server` on one machine.
#[derive(Clone)]
pub(crate) struct Service(pub SshMachine);

impl Service {
    async fn task(
        &self,
        task: &str,
        command: Option<&String>,
        process: &str,
    ) -> Result<String, Failure> {
        let variables =
            [("task", task), ("command", command.map_or("", String::as_str)), ("process", process)];
        let variables = variables.map(|(name, value)| (name, value.as_bytes()));
        Ok(Packages(&self.0).as_root(&variables, include_str!("service.sh")).await?.text())
    }

    /// Fails unless this is the machine of this host, and these changes could be made.
    pub async fn check(
        &self,
        access: &Access,
        host: Uuid,
        changes: &Changes,
    ) -> Result<(), Failure> {
        let packages = Packages(&self.0);
        packages.check_service().await?;
        packages.check_machine(access, host).await?;
        if !changes.is_empty() {
            packages.prepare(&changes.edits()).await?;
        }
        Ok(())
    }

    pub async fn state(&self) -> Result<ServiceState, Failure> {
        /// How far back the log is searched, in seconds.
        const DAY: i64 = 86_400;
        let text = self.task("state", None, "").await?;
        Ok(match text.split_once('\n').map(|(state, rest)| (state, rest.trim())) {
            Some(("active", process)) => ServiceState::Runs(Process(process.into())),
            Some(("failed" | "inactive", "")) => {
                let error = Packages(&self.0).last_error(DAY).await.map(|it| format!(": {it}"));
                ServiceState::Ended(format!("the server has ended{}", error.unwrap_or_default()))
            }
            Some(("failed" | "inactive", error)) => ServiceState::Ended(error.into()),
            _ => ServiceState::Busy,
        })
    }

    /// Changes `scylla.yaml`. Returns its path, and that of its copy from before the roll with this tag.
    pub async fn configure(&self, changes: &Changes, tag: &str) -> Result<[String; 2], Failure> {
        let packages = Packages(&self.0);
        let change = packages.prepare(&changes.edits()).await?;
        let copy = packages
            .as_root(&[("file", change.path.as_bytes()), ("tag", tag.as_bytes())], KEEP)
            .await?
            .text();
        packages.write(&change, &copy).await?;
        Ok([change.path, copy])
    }

    pub async fn prepare(&self, changes: &Changes) -> Result<(), Failure> {
        if changes.prepare.is_some() {
            self.task("prepare", changes.prepare.as_ref(), "").await?;
        }
        Ok(())
    }

    /// Restarts the server if it is still this process. [`Self::state`] shows the outcome.
    pub async fn restart(
        self,
        Process(process): Process,
        install: Option<String>,
    ) -> Result<(), Failure> {
        self.task("restart", install.as_ref(), &process).await.map(drop)
    }
}
