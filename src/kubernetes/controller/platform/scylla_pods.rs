//! The parts of the platform that only ScyllaDB needs.

use super::KubernetesPlatform;
use crate::{
    crd::Group0Upgrade,
    kubernetes::{
        actions::{
            replacement::{Replacement, announce},
            requests::{self, PodStop},
            shared_file::SharedFile,
        },
        api::errors,
        observe::{
            crashes,
            instances::{self, Surroundings},
            layout::rack_name,
            member_volumes,
            network::Network,
            pod,
            reader::Cached,
            scylla::lacks_a_member,
            writers,
        },
    },
    observation::{Environment, NodeName, Object},
    scylla::{
        Observation, instance::Layouts, inventory::Pods, procedure::writes::REPLACE_KEY,
        settings::edited,
    },
    stored::{
        journal::{Action, Failure},
        names::Pvc,
    },
};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::{Api, api::ListParams};

/// ScyllaDB's image and scylla-operator give a node this time to stop.
const DRAIN_SECONDS: i64 = 900;

impl KubernetesPlatform {
    /// Observes the nodes of a ScyllaDB cluster, and the objects around their pods.
    pub(super) async fn observe_database(
        &mut self,
        upgrade: &Group0Upgrade,
        object: Object,
        cached: &mut Cached,
    ) -> Pods {
        let Self { client, reader, scylla, preconditions, lease, webhook, .. } = self;

        preconditions.expire_on_change(upgrade, &cached.sets);
        preconditions.refresh_services(client, &reader.namespace).await;
        let own_addresses = cached.members.keys().flat_map(|name| {
            let pod = reader.pod(&name.name).ok().flatten();
            preconditions.services().present_addresses(&name.name, pod.as_deref())
        });
        let own_addresses = own_addresses.collect();

        let nodes =
            scylla.observe(cached, upgrade, (client, &reader.namespace), own_addresses).await;
        let lacks_member = lacks_a_member(&nodes);

        preconditions.add_remedies(client, reader, &mut cached.sets, lacks_member).await;

        // While every pod answers, none has to be identified by its Service, or isolated.
        let unread = Network::default();
        let answers = nodes.values().filter_map(|view| view.node.known());
        let surroundings = Surroundings {
            network: preconditions.network.as_ref().unwrap_or(&unread),
            names: preconditions.services().names(answers.map(|node| &node.facts)),
        };

        // Only a rollout reports the guard, and a recovery must not wait for its proof.
        let journal = upgrade.status.as_ref().and_then(|status| status.journal.as_ref());
        let has_loss = upgrade.spec.recovery.declared_dead().next().is_some()
            || journal.is_some_and(|journal| journal.open_proven_loss().is_some());
        let is_recovering = lacks_member && has_loss;
        if upgrade.wants_rollouts() && !is_recovering {
            webhook.renew(client, &reader.namespace).await;
        }
        let layouts = Layouts {
            webhook: webhook.state(),
            metrics: scylla.probe_metrics(upgrade, &nodes).await,
            ..Layouts::default()
        };

        let environment = Environment {
            lease: Some(lease.clone()),
            unusable_secret: scylla.unusable_secret.clone(),
            ..Environment::default()
        };
        let observed = Observation {
            object,
            sets: cached.sets.clone(),
            budgets: cached.budgets.clone(),
            nodes,
            environment,
        };
        let mut pods = Pods::new(observed, &upgrade.spec.cluster_ref);
        instances::add(client, reader, cached, &surroundings, upgrade, layouts, &mut pods).await;
        pods.refused_write =
            preconditions.refused_write(client, reader, upgrade, lacks_member).await;
        pods.copied = scylla.copied(cached, upgrade).await;
        let places = member_volumes::read(reader, cached, upgrade, preconditions.services());
        pods.observed.environment.places = Some(places.into());

        pods.deployer = writers::marked(&upgrade.metadata);

        if is_recovering {
            let cluster = &upgrade.spec.cluster_ref;
            for name in &cluster.stateful_sets {
                if let Ok(set) = reader.set(name)
                    && let Some(rack) = rack_name::read(client, &set, cluster).await
                {
                    pods.rack_names.insert(name.clone(), rack);
                }
            }
        }

        scylla.measurements.hand_over(reader, &mut pods);
        crashes::add(client, reader, &upgrade.spec.cluster_ref, &mut pods).await;
        crashes::add_errors(client, reader, upgrade, &mut pods).await;

        scylla.add_reach(cached, &mut pods);

        pods
    }

    /// Evicts a pod with enough time for the drain of its node, whatever its own grace period.
    ///
    /// A script between the kubelet and the server can swallow the signal to stop. The planner
    /// repeats the eviction while such a node serves, and the node then gets a request to drain.
    /// Its pod stays to the end of the grace period, because the kubelet does not shorten a stop
    /// that has begun.
    pub(super) async fn evict_database(
        &mut self,
        action: &Action,
        node: &NodeName,
        uid: &str,
        version: u64,
    ) -> Result<(), Failure> {
        let pod = self.reader.pod(&node.name).map_err(Failure::Refused)?;
        let pod = pod.filter(|pod| pod.metadata.uid.as_deref() == Some(uid));
        if pod.as_ref().is_some_and(|pod| pod.metadata.deletion_timestamp.is_some()) {
            return self.scylla.drain(node, action).await;
        }

        let spec = pod.as_ref().and_then(|pod| pod.spec.as_ref());
        let own_seconds = spec.and_then(|spec| spec.termination_grace_period_seconds);
        let stop = PodStop {
            pods: &self.pods(),
            name: &node.name,
            uid,
            version,
            grace_period_seconds: own_seconds.max(Some(DRAIN_SECONDS)),
        };

        let is_unready = pod.as_ref().is_some_and(|pod| {
            pod::version(pod.metadata.resource_version.as_ref()) == version
                && !pod::has_condition(pod, "Ready")
        });
        if is_unready { stop.evict_unready().await } else { stop.evict().await }
    }

    /// Sets a key for the next start of this node, or removes it.
    pub(super) async fn configure(
        &self,
        node: &NodeName,
        key: &str,
        value: Option<&str>,
    ) -> Result<(), Failure> {
        let Some(spec) = self.spec() else {
            return Err(Failure::Refused("the object has not been read".into()));
        };
        let cluster = &spec.cluster_ref;
        let set = self.reader.rack(cluster, node.rack).map_err(Failure::Refused)?;

        if key == REPLACE_KEY {
            let replacement = match value {
                Some(host) => Some(Replacement { host, survivor: self.recovery_leader()? }),
                None => None,
            };
            return announce(&self.client, (&set, cluster), &node.name, replacement).await;
        }

        let file = SharedFile::of(&self.client, &set, cluster, false).await?;
        file.change(|text| edited(text, key, value)).await
    }

    /// Returns the pod of the leader that the approved plan names.
    fn recovery_leader(&self) -> Result<&str, Failure> {
        let pod = self.object.as_ref().and_then(|object| {
            let journal = object.status.as_ref()?.journal.as_ref()?;
            let plan = journal.database_recovery.as_ref()?.led.as_ref()?;
            journal.pod_of(plan.leader)
        });

        match pod {
            Some(pod) => Ok(&pod.name),
            None => Err(Failure::Refused("the journal has no pod for the leader".into())),
        }
    }

    /// Gives the pod of a lost ScyllaDB node an empty disk. Once the pod has other claims than
    /// these, it may run the replacement, and is left alone. It is not evicted, because the lost
    /// pods have used up the disruption budget.
    pub(super) async fn replace_database(
        &self,
        node: &NodeName,
        pvcs: &[Pvc],
    ) -> Result<(), Failure> {
        // The pod is read first: one that uses new claims is younger than these, and has another
        // UID.
        let pod = self.reader.pod(&node.name).map_err(Failure::Refused)?;

        let api =
            Api::<PersistentVolumeClaim>::namespaced(self.client.clone(), &self.reader.namespace);
        let list = api.list_metadata(&ListParams::default()).await;
        let list = list.map_err(|error| errors::failure(&error))?;
        let uids: Vec<_> = list.into_iter().filter_map(|pvc| pvc.metadata.uid).collect();
        let old_claims: Vec<_> = pvcs.iter().filter(|pvc| uids.contains(&pvc.uid)).collect();
        if old_claims.is_empty() {
            return Ok(());
        }

        for Pvc { name, uid } in old_claims {
            requests::delete(&api, name, Some(uid)).await?;
        }
        if let Some(pod) = pod {
            requests::delete(&self.pods(), &node.name, pod.metadata.uid.as_deref()).await?;
        }
        Ok(())
    }
}
