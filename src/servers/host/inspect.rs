//! Reads the state of a server: its service, its `scylla.yaml`, its release and its disk.

use super::{
    ENDED, Host, USUAL_FOLDER,
    hooks::{self, shell},
    read_in_time,
};
use crate::{
    client::ssh::error::last_line,
    scylla::instance::{Configuration, Inspection, Service},
    stored::journal::Failure,
    text::shortened,
};
use std::sync::Arc;
use uuid::Uuid;

/// Reads the last word of a text as KiB, and returns bytes.
fn bytes(text: &str) -> Option<u64> {
    text.split_whitespace().last()?.parse::<u64>().ok()?.checked_mul(1024)
}

impl Host<'_> {
    /// Fails if ssh leads to another server than that of this host.
    pub async fn identify(self, own: Uuid) -> Result<(), Failure> {
        let Some(systemd) = self.built_in() else { return Ok(()) };
        systemd.identify(self.access, own).await
    }

    /// Reads the state and the configuration. With the node's id, it also checks that ssh leads to that node.
    pub async fn inspect(self, own: Option<Uuid>) -> Inspection {
        let mut inspection =
            Inspection { process_token: Some(String::new()), ..Inspection::default() };
        let result = read_in_time(self.fill(&mut inspection, own)).await;

        if let Err(why) = result {
            if self.editor().is_some() || self.hooks.show_config.is_some() {
                inspection.configuration = Some(Err(why.clone()));
            }
            inspection.fault = Some(why);
        }
        inspection
    }

    async fn fill(self, inspection: &mut Inspection, own: Option<Uuid>) -> Result<(), String> {
        self.read_by_ssh(inspection).await?;
        self.read_by_hooks(inspection).await?;
        self.explain_failures(inspection).await;

        let uses_ssh = self.manager().or(self.editor()).is_some();
        match own {
            Some(own) if uses_ssh => {
                self.identify(own).await.map_err(|failure| failure.reason().into())
            }
            _ => Ok(()),
        }
    }

    async fn read_by_ssh(self, inspection: &mut Inspection) -> Result<(), String> {
        let Some(systemd) = self.manager().or(self.editor()) else { return Ok(()) };

        match systemd.inspect().await {
            Ok((state, file)) => {
                if self.manager().is_some() {
                    *inspection = state;
                }
                if self.editor().is_some() {
                    inspection.configuration = Some(file.map(Arc::new));
                }
            }
            // A plain restart by the user's command needs no file.
            Err(why) if self.manager().is_none() => {
                inspection.configuration = Some(Err(why.reason().into()));
            }
            Err(why) => return Err(why.reason().into()),
        }

        Ok(())
    }

    async fn read_by_hooks(self, inspection: &mut Inspection) -> Result<(), String> {
        if let Some(command) = &self.hooks.show_config {
            let output = hooks::read("--show-config", &mut shell(command, self.route)).await;
            let file = output.map(|output| Configuration::new("scylla.yaml".into(), output.bytes));
            inspection.configuration = Some(file.map(Arc::new));
        }

        if inspection.service.is_none()
            && let Some(command) = &self.hooks.is_running
        {
            inspection.service = Some(self.service_by_hook(command).await?);
        }

        Ok(())
    }

    /// Runs the user's `--is-running`.
    pub(super) async fn service_by_hook(self, command: &str) -> Result<Service, String> {
        let result = hooks::captured(&mut shell(command, self.route)).await;
        let (output, exit_code) = result.map_err(|failure| failure.reason().to_owned())?;

        match exit_code {
            Some(0) => Ok(Service::Runs(String::new())),
            Some(1 | 3) => Ok(Service::Ended(String::new())),
            _ => Err(format!("your --is-running has failed: {}", last_line(&output.errors))),
        }
    }

    /// Adds the last error in ScyllaDB's log to a failed start, and to a service that has ended.
    async fn explain_failures(self, inspection: &mut Inspection) {
        if let Some(failure) = &mut inspection.start_failure
            && (failure.is_crash || failure.text.is_empty())
        {
            let text = if failure.is_crash { &failure.text } else { ENDED };
            failure.text = self.explained(text).await.unwrap_or_else(|| text.into());
        }

        let Some(Service::Ended(error)) = &mut inspection.service else { return };
        *error = if let Some(failure) = &inspection.start_failure {
            failure.text.clone()
        } else if let Some(text) = self.explained(ENDED).await {
            text
        } else if let Some(systemd) = self.manager() {
            format!("systemd does not run the service {}", systemd.unit)
        } else {
            ENDED.into()
        };
    }

    /// Returns a text that changes while an install or a start advances.
    pub async fn advance(self) -> Option<String> {
        match self.manager() {
            Some(systemd) => systemd.advance().await,
            None => self.last_message().await,
        }
    }

    /// Adds the installed release and the free disk space, and on request the size of the data. A
    /// value that cannot be read stays `None`.
    pub async fn add_release_and_space(
        self,
        inspection: &mut Inspection,
        measures_data: bool,
    ) -> Result<(), String> {
        let folder = inspection.file().and_then(Configuration::data_folder).unwrap_or(USUAL_FOLDER);
        let by_ssh = async { self.manager()?.release_and_space(folder, measures_data).await };
        let [flags, mut release, mut free, data] = by_ssh.await.unwrap_or_default();
        inspection.missing_flags = Some(flags.trim().to_owned()).filter(|flags| !flags.is_empty());

        if let Some(command) = &self.hooks.show_release {
            release = hooks::read("--show-release", &mut shell(command, self.route)).await?.text();
        }
        if let Some(command) = &self.hooks.show_free_space {
            free = hooks::read("--show-free-space", &mut shell(command, self.route)).await?.text();
        }

        inspection.release = release.split_whitespace().next().map(|word| shortened(word, 64));
        inspection.free_bytes = bytes(&free);
        inspection.data_bytes = bytes(&data);
        Ok(())
    }
}
