//! Keeps the command, and so its operator, alive while the API server is away or refuses the credentials.

use super::{READ_EVERY, Run};
use crate::error::Error;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// The upgrade of a managed control plane with one replica takes some minutes.
const OUTAGE_MAX: Duration = Duration::from_mins(30);
/// An outage has ended once the command has worked for this time.
const STEADY_AFTER: Duration = Duration::from_mins(1);

impl Run<'_> {
    /// Each step is decided from the object, so [`Self::follow`] can begin anew at any point.
    pub(super) async fn follow_through_outages(&mut self) -> Result<u8, Error> {
        let mut outage_began = None;

        loop {
            let resumed_at = Instant::now();
            let error = match self.follow().await {
                Err(error) if error.is_outage() => error,
                outcome => return outcome,
            };

            if resumed_at.elapsed() >= STEADY_AFTER {
                outage_began = None;
            }
            self.say(&format!(
                "This command keeps trying for {} minutes: {error}",
                OUTAGE_MAX.as_secs() / 60
            ));
            self.await_api_server(*outage_began.get_or_insert_with(Instant::now), error).await?;

            self.say("the API server answers again");
            self.advanced_at = Instant::now();
        }
    }

    async fn await_api_server(&mut self, began: Instant, mut last: Error) -> Result<(), Error> {
        while began.elapsed() < OUTAGE_MAX {
            sleep(READ_EVERY).await;
            if !self.cluster.is_ready().await {
                continue;
            }

            match self.refresh().await {
                Err(error) if error.is_outage() => last = error,
                outcome => return outcome,
            }
        }

        Err(Error::failure(format!("{last}. The same command then continues the recovery")))
    }
}
