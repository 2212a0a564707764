//! Stores `system.peers`, the durable list of the other hosts of the ring. The first step of the
//! upgrade waits until all these hosts have answered.

use crate::{
    gossip::Endpoint,
    ids::HostId,
    store::{Persist, Table, Write},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The table, by host id. Clones share their rows.
#[derive(Clone, Debug, Default)]
pub struct Peers {
    rows: Arc<BTreeMap<HostId, Endpoint>>,
    hosts: Arc<BTreeSet<HostId>>,
}

impl Peers {
    /// Reads the stored rows. Damaged ones are logged and left out, since gossip restores them.
    ///
    /// Releases up to 0.4.0 can store a row for the `own` host, for which its upgrade would wait
    /// forever. That row is left out, too.
    pub fn load<'a>(rows: impl Iterator<Item = (&'a [u8], &'a [u8])>, own: HostId) -> Self {
        let mut peers = Self::default();
        for (key, value) in rows {
            match postcard::from_bytes::<Endpoint>(value) {
                Ok(endpoint) if endpoint.host == own => {}
                Ok(endpoint) => peers.insert(endpoint),
                Err(error) => {
                    tracing::error!(
                        target: "storage", ?key, %error,
                        "ignoring a damaged row of system.peers; gossip will restore it"
                    );
                }
            }
        }
        peers
    }

    fn insert(&mut self, endpoint: Endpoint) {
        Arc::make_mut(&mut self.hosts).insert(endpoint.host);
        Arc::make_mut(&mut self.rows).insert(endpoint.host, endpoint);
    }

    /// Updates the row of a host from its gossip state. Does nothing if only the schema version or
    /// the gossip version has changed, because these change often. Read them from gossip.
    pub fn update(&mut self, persist: &mut Persist, endpoint: &Endpoint) {
        let lasting =
            |e: &Endpoint| Endpoint { version: 0, schema_version: uuid::Uuid::nil(), ..e.clone() };
        if self.rows.get(&endpoint.host).map(lasting) != Some(lasting(endpoint)) {
            let value = postcard::to_vec(endpoint).unwrap_or_default();
            persist.writes.push(Write::Put(
                Table::Peers,
                endpoint.host.0.as_bytes().to_vec(),
                value,
            ));
            self.insert(endpoint.clone());
        }
    }

    /// Removes a host's row.
    pub fn remove(&mut self, persist: &mut Persist, host: HostId) -> Option<Endpoint> {
        Arc::make_mut(&mut self.hosts).remove(&host);
        let row = Arc::make_mut(&mut self.rows).remove(&host);
        if row.is_some() {
            persist.writes.push(Write::Delete(Table::Peers, host.0.as_bytes().to_vec()));
        }
        row
    }

    /// The ids of all hosts in the table.
    pub fn hosts(&self) -> &BTreeSet<HostId> {
        &self.hosts
    }

    /// All rows, by host id.
    pub fn rows(&self) -> &BTreeMap<HostId, Endpoint> {
        &self.rows
    }
}
