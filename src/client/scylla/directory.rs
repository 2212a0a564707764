//! Shares one list of gossip among the nodes of a large cluster.
//!
//! Gossip has a figure for each table of each node, so its list can have megabytes. Each node still says which
//! addresses it sees up and down. If that fits the shared list, the hosts and their states come from there.
//! Heartbeats never do.

use super::gossip::{self, Endpoint};
use crate::client::{error::Error, rest::Connection};
use std::{
    collections::BTreeSet,
    net::IpAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::Mutex,
    time::{Instant, timeout},
};

const LIVE: &str = "/gossiper/endpoint/live/";
pub(super) const DOWN: &str = "/gossiper/endpoint/down/";

/// Up to this size, the whole list costs less than two further round trips.
const SMALL_BYTES: usize = 64 << 10;
/// How long a list is used. Joins and removals also show in the topology, or in lists of their own.
const SETTLED_FOR: Duration = Duration::from_mins(2);
/// The same, if a host in it is up but not normal.
const UNSETTLED_FOR: Duration = Duration::from_secs(5);

struct List {
    endpoints: Vec<Endpoint>,
    read_at: Instant,
}

impl List {
    fn fits(&self, live: &BTreeSet<IpAddr>, down: &BTreeSet<IpAddr>) -> bool {
        let addresses =
            |up| self.endpoints.iter().filter_map(|it| it.address_if(up)).collect::<BTreeSet<_>>();
        let limit = if self.endpoints.iter().all(Endpoint::is_settled) {
            SETTLED_FOR
        } else {
            UNSETTLED_FOR
        };
        // A host that has left is in neither of the short lists.
        self.read_at.elapsed() < limit
            && addresses(true) == *live
            && addresses(false).is_superset(down)
    }
}

/// Clones share their list.
#[derive(Clone, Default)]
pub(crate) struct Directory {
    list: Arc<Mutex<Option<List>>>,
    is_large: Arc<AtomicBool>,
}

impl Directory {
    pub(super) fn is_large(&self) -> bool {
        self.is_large.load(Ordering::Relaxed)
    }

    /// Returns the hosts that this node knows. The time is given if the whole list was read from that node.
    pub(super) async fn read(
        &self,
        rest: &mut Connection,
    ) -> Result<(Vec<Endpoint>, Option<Instant>), Error> {
        // One node fetches a list while the others wait, but not for a node that hangs.
        let patience = rest.limit() / 2;
        let lock = async || timeout(patience, self.list.lock()).await.ok();
        let mut held = lock().await.filter(|it| it.is_none());
        if held.is_none()
            && self.is_large()
            && let Ok(live) = rest.addresses(LIVE).await
            && let Ok(down) = rest.addresses(DOWN).await
        {
            held = lock().await;
            if let Some(list) =
                held.as_deref().and_then(Option::as_ref).filter(|it| it.fits(&live, &down))
            {
                return Ok((list.endpoints.clone(), None));
            }
        }
        let (read_at, before) = (Instant::now(), rest.received());
        let endpoints = gossip::endpoints(rest).await?;
        self.is_large.fetch_or(rest.received() - before > SMALL_BYTES, Ordering::Relaxed);
        if let Some(mut held) = held {
            *held = Some(List { endpoints: endpoints.clone(), read_at });
        }
        Ok((endpoints, Some(read_at)))
    }
}
