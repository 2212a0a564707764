//! The two ways to read the nodes.
//!
//! A recovery must not wait for dead nodes, so each node is [`polled`] alone. A stop needs one fresh
//! reading of a cluster of any size, so the nodes of a rolling restart are [`sampled`] together.

pub(crate) mod polled;
pub(crate) mod sampled;

use super::{
    host::Connections,
    journal::{RunJournal, copies::Copies, storage::LiveStorage},
};
use crate::{
    client::route::Route, observation::NodeName, scylla::inventory::Servers,
    stored::journal::Failure,
};
use k8s_openapi::jiff::Timestamp;
use polled::PolledReader;
use sampled::SampledReader;
use std::collections::BTreeSet;
use uuid::Uuid;

pub(crate) enum Reader {
    /// For `recover` and `upgrade --only-topology`.
    Polled(PolledReader),
    /// For `roll` and `upgrade`.
    Sampled(SampledReader),
}

impl Reader {
    /// Returns the present time, or that of a saved reading.
    pub(super) fn now(&self) -> Timestamp {
        match self {
            Self::Polled(_) => Timestamp::now(),
            Self::Sampled(reader) => reader.saved_at.unwrap_or_else(Timestamp::now),
        }
    }

    pub(super) fn route(&self, node: &NodeName) -> Result<Route, Failure> {
        let route = match self {
            Self::Polled(reader) => {
                reader.route(node).ok_or_else(|| format!("{node} is not a member"))
            }
            Self::Sampled(reader) => reader.route(node).ok_or("the node has no address".into()),
        };

        route.cloned().map_err(Failure::Refused)
    }

    /// Returns the route to each member.
    pub(super) fn routes(&self) -> Vec<Route> {
        match self {
            Self::Polled(reader) => reader.routes().cloned().collect(),
            Self::Sampled(reader) => reader.routes().cloned().collect(),
        }
    }

    /// Returns the servers that can hold the lock and the record now.
    pub(super) async fn copies(&self, lost: &BTreeSet<Uuid>) -> Copies {
        match self {
            Self::Polled(reader) => {
                reader.await_first_answers().await;
                let survivors = reader.survivors(lost);
                Copies::of(survivors.iter().map(|survivor| (&survivor.facts, &survivor.route)))
            }
            Self::Sampled(reader) => Copies::of(reader.answering()),
        }
    }

    pub(super) async fn reading(
        &mut self,
        connections: &Connections,
        journal: &RunJournal<LiveStorage>,
    ) -> Servers {
        match self {
            Self::Polled(reader) => reader.reading(connections, journal).await,
            Self::Sampled(reader) => reader.reading(connections),
        }
    }

    /// Returns the reader that knows the survivors of a recovery.
    pub(super) fn polled(&self) -> Result<&PolledReader, Failure> {
        match self {
            Self::Polled(reader) => Ok(reader),
            Self::Sampled(_) => Err(Failure::Refused("only a recovery does that".into())),
        }
    }
}
