//! Checks the preconditions that no watch shows: that scylla-operator replaces no node by itself,
//! and that the API server would accept the writes of a recovery.

use super::replacement;
use crate::{
    crd::{ClusterRef, Group0Upgrade},
    kubernetes::observe::{
        layout::scylla_yaml, network::Network, reader::Reader, scylla_operator, stateful_set,
    },
    observation::{Part, Set},
    scylla::consent::Consent,
    stored::journal::Failure,
};
use kube::Client;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// Each check costs requests to the API server, so its result is kept for this time.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// The same for the Services, and for a refused dry run, while no recovery is near.
const CHECK_AT_REST_EVERY: Duration = Duration::from_mins(1);
/// Dry runs fill the audit log, so a cluster that has passed them gets them rarely.
const REHEARSE_AT_REST_EVERY: Duration = Duration::from_hours(1);

/// The last results for one cluster.
#[derive(Default)]
pub(crate) struct Preconditions {
    /// The generation of the spec for which they hold.
    generation: Option<i64>,
    /// The StatefulSets that they cover, each with the hash of its template.
    sets: Vec<(String, String)>,
    /// For each StatefulSet whose nodes scylla-operator may replace, how to turn that off.
    remedies: BTreeMap<String, String>,
    remedies_read_at: Option<Instant>,
    /// Read together with `remedies`. `None` while every pod answers.
    pub network: Option<Network>,
    /// The Services alone, which are read while every pod answers.
    services: Network,
    services_read_at: Option<Instant>,
    /// Why the dry run of a write has failed.
    refusal: Option<String>,
    rehearsed_at: Option<Instant>,
}

impl Preconditions {
    /// Drops the results if the spec or a template has changed, or if other StatefulSets can be read.
    ///
    /// `recover` changes the spec at each run. It must not demand what its user has just done. A
    /// StatefulSet that the last checks have missed must not count as one that has passed them.
    pub fn expire_on_change(&mut self, object: &Group0Upgrade, sets: &[Part<Set>]) {
        let generation = object.metadata.generation;
        let sets = sets.iter().filter_map(Part::known);
        let sets: Vec<_> = sets.map(|set| (set.name.clone(), set.template_hash.clone())).collect();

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
        if is_due(self.remedies_read_at, CHECK_EVERY) || (lacks_member && self.network.is_none()) {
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

    /// Reads the Services, unless `network` has them.
    pub async fn refresh_services(&mut self, client: &Client, namespace: &str) {
        if self.network.is_some() {
            self.services_read_at = None;
        } else if is_due(self.services_read_at, CHECK_AT_REST_EVERY) {
            self.services = Network::read_services(client, namespace).await;
            self.services_read_at = Some(Instant::now());
        }
    }

    /// Returns the newest reading of the Services.
    pub fn services(&self) -> &Network {
        self.network.as_ref().unwrap_or(&self.services)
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

    /// Returns why a write of a recovery would fail. Sends dry runs while a host is declared lost,
    /// and rarely under `spec.rollout`, whose status promises a recovery.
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
        let is_declared = match journal {
            Some(journal) => {
                let settled = journal.recovery_state().map(|state| state.settled_hosts());
                let is_open = |host| settled.as_ref().is_none_or(|hosts| !hosts.contains(&host));
                journal.declared_lost(options).any(is_open)
            }
            None => !options.confirm_dead.is_empty(),
        };

        let is_near = lacks_member || is_declared;
        let is_guarded = object.wants_rollouts() && !object.spec.dry_run;
        let is_wanted = if is_near {
            is_declared && Consent::WholePlan.powers(options).carries_out
        } else {
            is_guarded
        };
        if has_begun || !is_wanted {
            // An ordinary restart must not cost a further round of dry runs.
            if has_begun || !is_guarded {
                self.rehearsed_at = None;
            }
            return None;
        }

        let every = match (is_near, &self.refusal) {
            (true, _) => CHECK_EVERY,
            (false, Some(_)) => CHECK_AT_REST_EVERY,
            (false, None) => REHEARSE_AT_REST_EVERY,
        };
        if is_due(self.rehearsed_at, every) {
            let result = rehearse(client, reader, &object.spec.cluster_ref).await;
            self.refusal = result.err().map(|failure| failure.reason().into());
            self.rehearsed_at = Some(Instant::now());
        }

        self.refusal.clone()
    }
}

fn is_due(last_check: Option<Instant>, every: Duration) -> bool {
    last_check.is_none_or(|time| time.elapsed() >= every)
}

async fn rehearse(client: &Client, reader: &Reader, cluster: &ClusterRef) -> Result<(), Failure> {
    for name in &cluster.stateful_sets {
        // The observation itself shows an unreadable StatefulSet, and one without a ConfigMap.
        let Ok(set) = reader.set(name) else { continue };
        if stateful_set::replicas(&set) > 0
            && !scylla_yaml::find(client, &set, cluster).await.source.is_fixed()
        {
            replacement::rehearse(client, (&set, cluster)).await?;
        }
    }
    Ok(())
}
