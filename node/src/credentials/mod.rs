//! Checks the passwords of CQL and REST clients, and follows changes of their files.
//!
//! The credentials are no part of the replicated state, so a login needs neither a quorum nor a peer.

mod files;

pub use files::InvalidFile;

use files::Accepted;
use group0_api::log_limit::LogLimit;
use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};
use tokio::{task::spawn_blocking, time::sleep};

/// The time between two readings of the files.
const READ_EVERY: Duration = Duration::from_secs(1);

/// The credentials that a node accepts. Clones share them.
#[derive(Clone, Debug)]
pub struct Credentials(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    directory: PathBuf,
    accepted: RwLock<Accepted>,
    refusals: LogLimit,
}

impl Credentials {
    /// Reads the files of this folder.
    pub fn read(directory: &Path) -> Result<Self, InvalidFile> {
        Ok(Self(Arc::new(Shared {
            directory: directory.to_owned(),
            accepted: RwLock::new(Accepted::read(directory)?),
            refusals: LogLimit::default(),
        })))
    }

    /// Whether this client may log in. The log of a refusal omits the username, because people
    /// sometimes type the password in its place.
    pub fn admit(&self, client: SocketAddr, username: &[u8], password: &[u8]) -> bool {
        let accepted = self.0.accepted.read().unwrap_or_else(PoisonError::into_inner);
        if accepted.includes(username, password) {
            return true;
        }

        if let Some(logins) = self.0.refusals.count() {
            tracing::warn!(target: "cql", logins, last_client = %client, "logins were refused, because the username or the password was wrong");
        }
        false
    }

    /// Loads changed files until the task is dropped. Invalid files leave the previous credentials
    /// in force.
    pub async fn follow(self) {
        let mut previous = None;
        let mut handled = None;
        loop {
            sleep(READ_EVERY).await;
            let directory = self.0.directory.clone();
            let reading = spawn_blocking(move || Accepted::read(&directory)).await.ok();

            // A reading during an update can mix old and new files, so two readings must agree.
            if reading == previous && reading != handled {
                match &reading {
                    Some(Ok(accepted)) => self.replace(accepted),
                    Some(Err(error)) => {
                        tracing::warn!(target: "config", %error, "the new credentials are invalid, so the previous ones stay in force. Correct the file");
                    }
                    None => {}
                }
                handled.clone_from(&reading);
            }
            previous = reading;
        }
    }

    fn replace(&self, new: &Accepted) {
        let mut accepted = self.0.accepted.write().unwrap_or_else(PoisonError::into_inner);
        if *accepted != *new {
            accepted.clone_from(new);
            tracing::info!(target: "config", "credentials reloaded; new logins need them");
        }
    }
}
