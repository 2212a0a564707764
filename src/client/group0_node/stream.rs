//! Follows the status of one node.
//!
//! The node sends each change of its status over a stream. In addition, the operator requests the
//! status every second. The answer proves that the node is alive. It also shows how much the node's
//! clock differs from the operator's clock.

use super::{
    admin::{Admin, ErrorText},
    status::{clock_offset, observed_node},
    tls_mismatch,
};
use crate::{
    client::follow::{Follow, StatusSender},
    crd::Dialect,
    group0_node::node::ObservedNode,
};
use group0_api::{tls::Client, v1::Status};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    sync::Notify,
    time::{MissedTickBehavior, interval, sleep},
};
use tonic::Streaming;

/// The pause before the first attempt to reconnect. It doubles with each attempt.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// The longest pause between two attempts to reconnect.
const LONGEST_PAUSE: Duration = Duration::from_millis(200);

/// Starts to watch the status of the node at this address, with TLS if `tls` is set. `limit` is the
/// timeout of each call to the node. Notifies `changed` whenever the status changes.
pub fn follow(
    address: SocketAddr,
    limit: Duration,
    tls: Option<Client>,
    changed: Arc<Notify>,
) -> Follow<ObservedNode> {
    Follow::spawn(changed, |status_sender| async move {
        Follower { address, limit, tls, status_sender }.run().await;
    })
}

struct Follower {
    address: SocketAddr,
    limit: Duration,
    tls: Option<Client>,
    status_sender: StatusSender<ObservedNode>,
}

impl Follower {
    async fn run(&self) {
        let mut pause = FIRST_PAUSE;
        loop {
            let Err(why) = self.listen(&mut pause).await;
            self.status_sender.failed(why);
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    async fn open(&self) -> Result<(Admin, Streaming<Status>), ErrorText> {
        let admin = Admin::connect(self.address, self.limit, self.tls.as_ref()).await?;
        let stream = admin.watch().await?;
        Ok((admin, stream))
    }

    async fn listen(&self, pause: &mut Duration) -> Result<std::convert::Infallible, ErrorText> {
        let (admin, mut stream) = match self.open().await {
            Ok(opened) => opened,
            Err(why) => {
                let mismatch = tls_mismatch::find(self.address, self.tls.is_some()).await;
                return Err(mismatch.map_or(why, String::from));
            }
        };

        let mut ask = interval(Dialect::Group0.poll_every());
        ask.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (_, mut offset) = with_clock_offset(&admin).await?;
        loop {
            let status = tokio::select! {
                message = stream.message() => match message {
                    Ok(Some(status)) => status,
                    Ok(None) => return Err("the node closed its status stream".into()),
                    Err(status) => return Err(status.message().to_owned()),
                },
                _ = ask.tick() => {
                    let (status, measured) = with_clock_offset(&admin).await?;
                    offset = measured;
                    status
                }
            };
            self.status_sender.received(observed_node(&status, offset)?);
            *pause = FIRST_PAUSE;
        }
    }
}

/// Only an answer shows the clock: a message of the stream may have waited for any time.
async fn with_clock_offset(admin: &Admin) -> Result<(Status, SignedDuration), ErrorText> {
    let asked_at = Timestamp::now();
    let status = admin.status().await?;

    let offset = clock_offset(&status, asked_at, Timestamp::now())?;
    Ok((status, offset))
}
