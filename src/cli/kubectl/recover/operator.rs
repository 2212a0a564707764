//! Sees to it that some operator serves the object.

use super::{Run, object, setup::missing_permissions};
use crate::{
    cli::kubectl::presence::doubt,
    error::Error,
    kubernetes::{
        api::presence::was_embedded,
        controller::embedded::{Embedded, State},
    },
    text::listed,
};
use std::time::{Duration, Instant};

/// An operator writes the first status of an object within this time, also beside dead pods.
const FIRST_STATUS_MAX: Duration = Duration::from_secs(15);

impl Run<'_> {
    /// Whether no operator has written the status yet. The CRD gives it a default.
    pub(super) fn is_new(&self) -> bool {
        self.object.status.as_ref().is_none_or(|status| status.observed_generation < 1)
    }

    /// Starts the embedded operator if no other one serves the object. `is_alone` says that none can.
    pub(super) async fn ensure_operator(&mut self, is_alone: bool) -> Result<(), Error> {
        if let Some(embedded) = &self.embedded {
            return match embedded.state() {
                State::Failing(why) => Err(Error::failure(format!(
                    "the recovery cannot continue: {why}. Remove that cause, and run this command \
                     again"
                ))),
                State::Starting | State::Serving | State::Ended => Ok(()),
            };
        }

        if self.lacks_permissions {
            return Ok(());
        }

        let is_unserved = self.is_new() && self.advanced_at.elapsed() >= FIRST_STATUS_MAX;
        let absence = if is_alone || is_unserved || was_embedded(&self.object) {
            Some("no operator serves this cluster".to_owned())
        } else {
            doubt(self.cluster, &self.object).await
        };
        let Some(absence) = absence else { return Ok(()) };

        if !self.is_of_scylla() {
            return Err(Error::failure(format!(
                "{absence}. Only an operator can recover group0-node: start it, and run this \
                 command again"
            )));
        }

        let missing = missing_permissions(self.cluster).await;
        if !missing.is_empty() {
            self.lacks_permissions = true;
            self.say(&format!(
                "{absence}. This command could do its work, but you lack the permissions to {}.",
                listed(&missing)
            ));
            return Ok(());
        }

        self.say(
            "No operator serves this cluster, so this command does its work. Keep it running.",
        );
        let attended = object::attend(self.cluster, &self.object).await?;

        self.embedded = Some(Embedded::start(self.cluster.api_server.clone(), attended).await);
        self.object = object::attend(self.cluster, &self.object).await?;
        self.advanced_at = Instant::now();
        Ok(())
    }
}
