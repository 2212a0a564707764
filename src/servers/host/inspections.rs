//! Keeps the last inspection of each server. A plan asks for a new one, because each costs a session and sudo.

use super::{Host, SESSIONS_MAX, hooks::Hooks};
use crate::{
    client::{route::Route, scylla::ask::Access},
    observation::NodeName,
    scylla::{instance::Inspection, inventory::Servers},
    stored::journal::Action,
};
use futures::{StreamExt as _, stream};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Inspects each server once that ssh reaches, for a command that has no plan yet.
pub(crate) async fn read<'a>(
    access: &Access,
    hooks: &Hooks,
    routes: impl Iterator<Item = (&'a String, &'a Route)>,
) -> Vec<(&'a String, Inspection)> {
    let mut sessions = Vec::new();
    for (name, route) in routes.filter(|(_, route)| route.ssh().is_some()) {
        sessions.push(async move { (name, Host { access, hooks, route }.inspect(None).await) });
    }

    stream::iter(sessions).buffered(SESSIONS_MAX).collect().await
}

#[derive(Default)]
pub(crate) struct Inspections {
    all: BTreeMap<NodeName, (Inspection, Timestamp)>,
    /// The servers that were inspected for the present observation.
    fresh: BTreeSet<NodeName>,
}

impl Inspections {
    pub fn add_to(&self, servers: &mut Servers, now: Timestamp) {
        for (name, server) in &mut servers.all {
            server.inspection = self.of(name, now);
        }
    }

    /// Begins an observation with these inspections.
    pub fn renew(&mut self, new: impl IntoIterator<Item = (NodeName, Inspection)>, now: Timestamp) {
        self.fresh.clear();
        for (node, inspection) in new {
            self.fresh.insert(node.clone());
            self.all.insert(node, (inspection, now));
        }
    }

    /// Forgets the file that a successful action has changed.
    pub fn outdate(&mut self, action: &Action) {
        if action.can_be_reverted()
            && let Some(node) = action.pod()
        {
            self.all.remove(node);
        }
    }

    pub fn of(&self, node: &NodeName, now: Timestamp) -> Option<Inspection> {
        let (inspection, at) = self.all.get(node)?;

        // The age zero tells a step that the inspection belongs to its own observation.
        let age = if self.fresh.contains(node) {
            SignedDuration::ZERO
        } else {
            now.duration_since(*at).abs().max(SignedDuration::from_millis(1))
        };
        Some(Inspection { age, ..inspection.clone() })
    }
}
