//! Gives the survivors of a recovery a newer release, by the means of `upgrade`.

use crate::{
    servers::host::{Host, script::Script},
    stored::{
        journal::Failure,
        request::{Changes, Target},
    },
};
use std::time::Duration;

/// The time for which a download may print nothing.
const DOWNLOAD_PATIENCE: Duration = Duration::from_mins(30);

/// The user's `--install`. No journal has it, so no record can bring a command to a server.
#[derive(Default)]
pub(crate) struct Installer {
    pub changes: Changes,
}

impl Installer {
    fn script(&self) -> Result<Script<'_>, Failure> {
        let Some(name) = &self.changes.install else {
            let why = "it needs the new release, so run this command with --install";
            return Err(Failure::Refused(why.into()));
        };

        Ok(Script { name, changes: &self.changes })
    }

    /// Fails if the install cannot work on this server. Changes nothing.
    pub(super) async fn check(&self, host: Host<'_>, target: Target) -> Result<(), String> {
        let script = self.script().map_err(|why| why.reason().to_owned())?;
        if !self.changes.installs_packages() {
            return host.check(script).await;
        }

        match host.packages(script, &target.to_string()).await?.error {
            Some(error) => Err(format!(
                "{} cannot install {target}: {error}. Add the repository of that release, and its \
                 key: `group0-operator explain scylladb/packages`",
                script.name
            )),
            None => Ok(()),
        }
    }

    /// Fetches the packages, so that no node waits for a repository while it is stopped.
    pub(super) async fn download(&self, host: Host<'_>, release: &str) -> Result<(), Failure> {
        let script = self.script()?;
        if !self.changes.installs_packages() {
            return Ok(());
        }

        host.prepare(&script.run(Some(release), "download"), DOWNLOAD_PATIENCE).await
    }

    /// Returns the command that runs while ScyllaDB is stopped. On the server itself, it fails
    /// if the former release is left, which must not start without its group.
    pub(super) fn command(&self, host: Host<'_>, target: Target) -> Result<String, Failure> {
        let install = self.script()?.run(Some(&target.to_string()), "");
        if host.hooks.run_server() {
            return Ok(install);
        }

        Ok(format!("(\n{install}\n)\nrelease={target}\n{}", include_str!("check-release.sh")))
    }
}
