//! Checks the preconditions that no watch shows: that scylla-operator replaces no node by itself,
//! and that the API server would accept the writes of a recovery.

use super::{network::Network, observed::Reader, replacement, scylla_operator, set, settings};
use crate::model::{
    act::Failure,
    crd::{ClusterRef, Group0Upgrade},
    observe::{Part, Set},
};
use kube::Client;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// Each check costs requests to the API server, so its result is kept for this time.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// The last results for one cluster.
#[derive(Default)]
pub(super) struct Preconditions {
    /// The generation of the spec for which they hold.
    generation: Option<i64>,
    /// The StatefulSets that they cover.
    sets: Vec<String>,
    /// For each StatefulSet whose nodes scylla-operator may replace, how to turn that off.
    remedies: BTreeMap<String, String>,
    remedies_read_at: Option<Instant>,
    /// Read together with `remedies`. `None` while every pod answers.
    pub network: Option<Network>,
    /// Why the dry run of a write has failed.
    refusal: Option<String>,
    rehearsed_at: Option<Instant>,
}

impl Preconditions {
    /// Drops the results if the spec has changed, or if other StatefulSets can be read.
    ///
    /// `recover` changes the spec at each run. It must not demand what its user has just done. A
    /// StatefulSet that the last checks have missed must not count as one that has passed them.
    pub fn expire_on_change(&mut self, object: &Group0Upgrade, sets: &[Part<Set>]) {
        let generation = object.metadata.generation;
        let sets: Vec<_> =
            sets.iter().filter_map(Part::known).map(|set| set.name.clone()).collect();

        if self.generation != generation || self.sets != sets {
            *self = Self { generation, sets, ..Self::default() };
        }
    }

    /// Sets [`Set::replaces_nodes`] of each StatefulSet.
    pub async fn add_remedies(
        &mut self,
        client: &Client,
        reader: &Reader,
        sets: &mut [Part<Set>],
        lacks_member: bool,
    ) {
        if is_due(self.remedies_read_at) || (lacks_member && self.network.is_none()) {
            self.network = None;
            if lacks_member {
                self.network = Some(Network::read(client, &reader.namespace).await);
            }
            self.read_remedies(client, reader, sets).await;
        }

        for set in sets {
            if let Part::Known { value: set, .. } = set {
                set.replaces_nodes = self.remedies.get(&set.name).cloned();
            }
        }
    }

    async fn read_remedies(&mut self, client: &Client, reader: &Reader, sets: &[Part<Set>]) {
        self.remedies.clear();

        for Set { name, .. } in sets.iter().filter_map(Part::known) {
            let Ok(set) = reader.set(name) else { continue };
            let of_owner = scylla_operator::replacement(client, &reader.namespace, &set).await;
            let of_labels = self.network.as_ref().and_then(|network| network.replacement(&set));
            if let Some(remedy) = of_owner.or(of_labels) {
                self.remedies.insert(name.clone(), remedy);
            }
        }

        self.remedies_read_at = Some(Instant::now());
    }

    /// Returns why a write of a recovery would fail. Sends dry runs only while one may be about to
    /// begin.
    pub async fn refused_write(
        &mut self,
        client: &Client,
        reader: &Reader,
        object: &Group0Upgrade,
        lacks_member: bool,
    ) -> Option<String> {
        let options = &object.spec.recovery;
        let journal = object.status.as_ref().and_then(|status| status.journal.as_ref());
        let has_begun = journal.is_some_and(|journal| journal.active_database_recovery().is_some());
        let may_begin = options.carry_out && (lacks_member || !options.confirm_dead.is_empty());
        if has_begun || !may_begin {
            self.rehearsed_at = None;
            return None;
        }

        if is_due(self.rehearsed_at) {
            let result = rehearse(client, reader, &object.spec.cluster_ref).await;
            self.refusal = result.err().map(|failure| failure.reason().into());
            self.rehearsed_at = Some(Instant::now());
        }

        self.refusal.clone()
    }
}

fn is_due(last_check: Option<Instant>) -> bool {
    last_check.is_none_or(|time| time.elapsed() >= CHECK_EVERY)
}

async fn rehearse(client: &Client, reader: &Reader, cluster: &ClusterRef) -> Result<(), Failure> {
    for name in &cluster.stateful_sets {
        // The observation itself shows an unreadable StatefulSet, and one without a ConfigMap.
        let Ok(set) = reader.set(name) else { continue };
        if set::replicas(&set) > 0 && settings::source(&set, cluster).is_ok() {
            replacement::rehearse(client, (&set, cluster)).await?;
        }
    }
    Ok(())
}
