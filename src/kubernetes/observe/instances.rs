//! Describes the place of each ScyllaDB pod for a rollout or a recovery: its image, its PVCs, its
//! Service and its machine.

use super::{
    kubernetes_node::{Machine, lacks_address},
    layout::{Disks, Rack, USERS_REVISION, command::CommandLine, image},
    network::{Names, Network},
    pod::{address, is_admitted, node_name},
    reader::{Cached, Reader},
    readiness, scylla_operator,
    server_container::server_of,
    template::{self, REVISION},
};
use crate::{
    crd::{ClusterRef, Group0Upgrade},
    kubernetes::api::presence::is_attended,
    observation::NodeName,
    scylla::{
        container::CONTAINER,
        instance::{
            FileSource, Inspection, Instance, Layout, Layouts, SeedRole, Seeding,
            command_settings::CommandSettings,
        },
        inventory::Pods,
        procedure::{commands::Commands, pods::NAME_LABEL},
    },
    stored::names::Pvc,
    text::shell_word,
};
use futures::future::join_all;
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Container, PersistentVolumeClaim, Pod, Probe},
    },
    apimachinery::pkg::util::intstr::IntOrString,
    jiff::Timestamp,
};
use kube::{Client, ResourceExt as _};
use serde_json::json;
use std::{collections::BTreeMap, net::IpAddr, sync::Arc};

/// The annotation of a StatefulSet with which a person vouches that the network plugin gives a new
/// pod its former IP.
const STABLE_POD_IPS: &str = "group0.dev/stable-pod-ips";

/// Returns the IP of a pod, unless its successor will have the same.
fn changing_address(set: &StatefulSet, pod: &Pod) -> Option<IpAddr> {
    let has_host_network = pod.spec.as_ref().and_then(|spec| spec.host_network) == Some(true);
    let has_stable_ips = set.annotations().get(STABLE_POD_IPS).is_some_and(|value| value == "true");
    if has_host_network || has_stable_ips {
        return None;
    }

    address(pod)
}

/// The objects of the namespace that are no part of the cluster.
pub(crate) struct Surroundings<'a> {
    pub network: &'a Network,
    pub names: Names<'a>,
}

/// Adds the instance and the layout of each pod. A pod whose objects cannot be read has no instance.
/// `layouts` has no pod yet.
pub(crate) async fn add(
    client: &Client,
    reader: &Reader,
    cached: &Cached,
    surroundings: &Surroundings<'_>,
    object: &Group0Upgrade,
    mut layouts: Layouts,
    inventory: &mut Pods,
) {
    let cluster = &object.spec.cluster_ref;
    inventory.is_attended = is_attended(object);

    let sets: Vec<_> = cluster.stateful_sets.iter().map(|name| reader.set(name).ok()).collect();
    let racks = sets.iter().map(async |set| Some(Rack::read(client, set.as_ref()?, cluster).await));
    let racks = join_all(racks).await;
    for file in racks.iter().flatten().filter_map(Rack::configuration) {
        inventory.observed.environment.shared.extend(file.shared.clone());
    }

    let mut probes = BTreeMap::new();
    for name in cached.members.keys() {
        let (Some(Some(rack)), Ok(pod)) = (racks.get(name.rack), reader.pod(&name.name)) else {
            continue;
        };

        // Without its revision, the layout calls the origin of the pod unknown.
        let revision = pod.as_ref().and_then(|pod| reader.revision_of(rack.set, pod).ok()?);
        let disks = Disks::cached(reader, pod.as_deref());
        let names = &surroundings.names;
        let layout = rack.layout(&name.name, pod.as_deref(), revision.as_deref(), names, &disks);

        if let Some(mut instance) =
            instance(reader, surroundings.network, rack, name, pod.as_deref(), &layout)
        {
            probes.insert(name.clone(), readiness::of(pod.as_deref(), Timestamp::now()));

            let origin =
                pod.and_then(|pod| template::origin(rack.set, &pod, revision.as_deref()).ok());
            instance.differs_only_in_seeds =
                origin.is_some_and(|origin| template::differs_only_for_recovery(rack.set, &origin));
            inventory.instances.insert(name.clone(), instance);
        }
        layouts.pods.insert(name.clone(), layout);
    }

    inventory.commands = command_settings(reader, cached, object);
    inventory.layouts = Some(layouts.into());
    inventory.readiness = probes;

    // The pods of jobs only lead to a command for a person, which can wait for the caches.
    if let Ok(set) = reader.rack(cluster, 0)
        && let Ok(pods) = reader.caches.pods.all()
    {
        inventory.job_pods = scylla_operator::job_pods(&set, &pods);
    }
}

/// Returns the names that printed commands need.
fn command_settings(reader: &Reader, cached: &Cached, object: &Group0Upgrade) -> CommandSettings {
    let cluster = &object.spec.cluster_ref;

    // If the usual name is wrong, kubectl refuses the command.
    let first_set = reader.rack(cluster, 0).ok();
    let server = first_set.as_ref().and_then(|set| server_of(set, cluster).ok());
    let container_name = server.map_or(CONTAINER, |server| &server.name);

    let Commands(mut settings) = Commands::in_pods(&reader.namespace, container_name, cluster);
    settings.upgrade = Some(object.name_any());
    for pod in cached.members.keys() {
        if let Ok(set) = reader.rack(cluster, pod.rack)
            && scylla_operator::manages(&set)
            && let Some(config_map) = scylla_operator::config_map(&set)
        {
            settings.config_maps.insert(pod.name.clone(), config_map);
        }
    }

    settings
}

/// Returns `None` if a part is unknown, because an instance without it would look harmless.
fn instance(
    reader: &Reader,
    network: &Network,
    rack: &Rack<'_>,
    name: &NodeName,
    pod: Option<&Pod>,
    layout: &Layout,
) -> Option<Instance> {
    let Rack { set, cluster, .. } = *rack;
    let pvcs = live_pvcs(reader, set, name).ok()?;
    let server = server_of(set, cluster).ok()?;

    let mut probes = server.liveness_probe.iter().chain(&server.startup_probe);
    let newest_pvc = pvcs.iter().filter_map(|pvc| pvc.creation_timestamp()).max();
    let mut instance = Instance {
        image: image::of(layout),
        reads_name: rack.reads_name(),
        is_own_seed: layout.is_own_seed(),
        seed_argument: template::seed_argument(set),
        inspection: Some(Inspection {
            configuration: rack.file.configuration.clone(),
            ..Inspection::default()
        }),
        pvcs: pvcs
            .iter()
            .filter_map(|pvc| Some(Pvc { name: pvc.name_any(), uid: pvc.uid()? }))
            .collect(),
        emptied_at: newest_pvc.map(|time| time.0),
        is_managed: layout.is_managed(),
        fixed_settings: layout.file.is_fixed().then_some(FileSource::NO_CONFIG_MAP),
        has_impatient_probe: probes.any(|probe| needs_cql(probe, cluster)),
        traces: network.traces(&name.name, pod),
        ..Instance::default()
    };

    // A missing pod needs no fence, and no other node waits for its address.
    let Some(pod) = pod else {
        instance.seeding = seeding(server, layout, false);
        if !pvcs.is_empty() {
            instance.creation = creation(set, name);
        }
        return Some(instance);
    };

    instance.is_admitted = is_admitted(pod);
    instance.revision = pod.annotations().get(USERS_REVISION).cloned();
    instance.pod_ip = changing_address(set, pod);

    // A lost node can return only with its PVCs.
    let needs_policy = !pvcs.is_empty() && !network.isolates(&name.name);
    let machine = Machine::of_pod(reader, pod);
    instance.kubernetes_node = node_name(pod).map(str::to_owned);
    instance.seeding = seeding(server, layout, lacks_address(pod, &machine));
    instance.fence = machine.fence(needs_policy);

    Some(instance)
}

/// Says how the start of other nodes depends on this pod.
fn seeding(server: &Container, layout: &Layout, lacks_address: bool) -> Option<Seeding> {
    if CommandLine::of(server).text().contains("--nodes-broadcast-address-type=podip") {
        return lacks_address.then_some(Seeding::NoAddress);
    }

    (layout.seed == Ok(SeedRole::InTemplate)).then_some(Seeding::InTemplate)
}

/// Returns the PVCs of a pod that exist, and are not being deleted.
fn live_pvcs(
    reader: &Reader,
    set: &StatefulSet,
    pod: &NodeName,
) -> Result<Vec<Arc<PersistentVolumeClaim>>, String> {
    let mut pvcs = Vec::new();
    for template in set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten() {
        let name = format!("{}-{pod}", template.name_any());
        if let Some(pvc) = reader.pvc(&name)?
            && pvc.metadata.deletion_timestamp.is_none()
        {
            pvcs.push(pvc);
        }
    }
    Ok(pvcs)
}

/// Returns the command that creates a pod as its StatefulSet would, which then adopts it.
fn creation(set: &StatefulSet, pod: &NodeName) -> Option<String> {
    const TEMPLATE: &str = concat!(
        r#"jsonpath=apiVersion: v1{"\n"}kind: Pod{"\n"}"#,
        r#"metadata: {.spec.template.metadata}{"\n"}spec: {.spec.template.spec}"#
    );

    // With this policy, the StatefulSet creates the pod without waiting for the others.
    let spec = set.spec.as_ref()?;
    if spec.pod_management_policy.as_deref() == Some("Parallel") {
        return None;
    }

    // A changed template could change the release.
    let status = set.status.as_ref()?;
    if status.current_revision != status.update_revision {
        return None;
    }
    let revision = status.current_revision.as_ref()?;

    let mut volumes = Vec::new();
    for template in spec.volume_claim_templates.iter().flatten() {
        let name = template.name_any();
        let pvc = format!("{name}-{pod}");
        volumes.push(json!({"name": name, "persistentVolumeClaim": {"claimName": pvc}}));
    }
    let patch = json!({
        "metadata": {"name": pod.name, "labels": {REVISION: revision, NAME_LABEL: pod.name}},
        "spec": {"hostname": pod.name, "subdomain": spec.service_name, "volumes": volumes},
    });

    let namespace = shell_word(&set.namespace()?);
    let set = shell_word(&set.name_any());
    let template = shell_word(TEMPLATE);
    let patch = shell_word(&patch.to_string());
    Some(format!(
        "kubectl get -n {namespace} statefulset/{set} -o {template} | kubectl patch --local -f - \
         -o json -p {patch} | kubectl create -n {namespace} -f -"
    ))
}

/// Whether a probe may fail while the CQL port is closed. A command or a named port could be
/// anything.
fn needs_cql(probe: &Probe, cluster: &ClusterRef) -> bool {
    let api_port = IntOrString::Int(cluster.scylla.clone().unwrap_or_default().api_port.into());
    probe.exec.is_some() || probe.tcp_socket.as_ref().is_some_and(|socket| socket.port != api_port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_stays_on_the_hosts_network_or_if_a_person_vouches_for_it() {
        for (host_network, vouched, changes) in
            [(false, "", true), (false, "false", true), (false, "true", false), (true, "", false)]
        {
            let set = json!({"metadata": {"annotations": {STABLE_POD_IPS: vouched}}});
            let spec = json!({"containers": [], "hostNetwork": host_network});
            let pod = json!({"spec": spec, "status": {"podIP": "10.0.0.1"}});
            let set = serde_json::from_value(set).unwrap();
            let pod = serde_json::from_value(pod).unwrap();
            assert_eq!(changing_address(&set, &pod).is_some(), changes);
        }
    }
}
