//! Describes the place of each ScyllaDB pod for a recovery: its claims, its Service and its machine.

use super::{
    container::container,
    image,
    machine::{lacks_address, machine},
    network::Network,
    observed::{Cached, REVISION, Reader},
    pod::{address, is_admitted},
    scylla_operator,
    seeds::seeding,
    settings::place,
    template,
};
use crate::{
    dialect::scylla::{
        CONTAINER,
        procedure::{
            commands::Commands,
            pods::{NAME_LABEL, policy_of},
        },
    },
    model::{
        crd::{ATTENDED_UNTIL, ClusterRef, Group0Upgrade},
        observe::{Claim, Home, Hosting, PodName},
        text::shell_word,
    },
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Pod, Probe},
    },
    apimachinery::pkg::util::intstr::IntOrString,
    jiff::Timestamp,
};
use kube::ResourceExt as _;
use serde_json::json;
use std::net::IpAddr;

/// The annotation of a StatefulSet with which a person vouches that the network plugin gives a new pod its former IP.
const STABLE_POD_IPS: &str = "group0.dev/stable-pod-ips";

/// The annotation of a pod template that `status.completedRevision` repeats.
const USERS_REVISION: &str = "group0.dev/revision";

/// Returns the IP of a pod, unless its successor will have the same.
fn changing_address(set: &StatefulSet, pod: &Pod) -> Option<IpAddr> {
    let stays = pod.spec.as_ref().and_then(|it| it.host_network) == Some(true)
        || set.annotations().get(STABLE_POD_IPS).is_some_and(|it| it == "true");
    address(pod).filter(|_| !stays)?.parse().ok()
}

/// Returns the place of each pod. A pod whose objects cannot be read has none.
pub(super) fn hosting(
    reader: &Reader,
    cached: &Cached,
    network: &Network,
    object: &Group0Upgrade,
) -> Hosting {
    let (cluster, namespace) = (&object.spec.cluster_ref, Some(reader.namespace.as_str()));
    let set_of = |rack: usize| reader.set(cluster.stateful_sets.get(rack)?).ok();
    let home = |name: &PodName| {
        let (set, pod) = (set_of(name.rack)?, reader.caches.pods.get(namespace, &name.name).ok()?);
        let mut claims = Vec::new();
        for template in set.spec.iter().flat_map(|spec| &spec.volume_claim_templates).flatten() {
            claims.extend(
                reader
                    .caches
                    .claims
                    .get(namespace, &format!("{}-{name}", template.name_any()))
                    .ok()?,
            );
        }
        claims.retain(|it| it.metadata.deletion_timestamp.is_none());
        let container = container(&set, cluster)?;
        let probes = [&container.liveness_probe, &container.startup_probe];
        let needs_policy = !claims.is_empty() && !network.policies.contains(&policy_of(&name.name));
        let service =
            set.spec.as_ref().and_then(|it| it.service_name.as_deref()).unwrap_or(&name.name);
        let machine = pod.as_deref().map(|it| machine(reader, it));
        let lacks_address = pod.as_deref().zip(machine.as_ref()).is_some_and(lacks_address);
        let revision = pod.as_ref().and_then(|it| {
            reader.caches.revisions.get(namespace, it.labels().get(REVISION)?).ok()?
        });
        let home = Home {
            image: image::of(&set, pod.as_deref(), cluster),
            reads_name: image::reads_name(&set, cluster),
            is_admitted: pod.as_deref().and_then(is_admitted),
            revision: pod.as_ref().and_then(|it| it.annotations().get(USERS_REVISION).cloned()),
            seed_argument: template::seed_argument(&set),
            differs_only_in_seeds: revision
                .is_some_and(|it| template::differs_only_in_seeds(&set, &it)),
            claims: claims
                .iter()
                .filter_map(|it| Some(Claim { name: it.name_any(), uid: it.uid()? }))
                .collect(),
            emptied_at: claims.iter().filter_map(|it| Some(it.creation_timestamp()?.0)).max(),
            machine: pod.as_ref().and_then(|it| it.spec.as_ref()?.node_name.clone()),
            pod_ip: pod.as_deref().and_then(|it| changing_address(&set, it)),
            is_managed: scylla_operator::manages(&set),
            fixed_settings: place(&set, cluster).err(),
            has_impatient_probe: probes.into_iter().flatten().any(|it| needs_cql(it, cluster)),
            traces: network.traces(&name.name, pod.as_deref()),
            fence: machine.and_then(|it| it.fence(needs_policy)),
            seeding: seeding(container, [&name.name, service], lacks_address),
            creation: (pod.is_none() && !claims.is_empty()).then(|| creation(&set, name)).flatten(),
            ..Home::default()
        };
        Some((name.clone(), home))
    };
    let server = set_of(0).and_then(|set| Some(container(&set, cluster)?.name.clone()));
    let Commands(mut place) =
        Commands::in_pods(&reader.namespace, server.as_deref().unwrap_or(CONTAINER), cluster);
    place.upgrade = Some(object.name_any());
    place.config_maps.extend(cached.members.keys().filter_map(|pod| {
        let set = set_of(pod.rack).filter(|set| scylla_operator::manages(set))?;
        Some((pod.name.clone(), scylla_operator::config_map(&set)?))
    }));
    Hosting {
        job_pods: set_of(0)
            .map(|set| {
                scylla_operator::job_pods(&set, &reader.caches.pods.all().unwrap_or_default())
            })
            .unwrap_or_default(),
        is_attended: object.annotations().get(ATTENDED_UNTIL).and_then(|it| it.parse().ok())
            > Some(Timestamp::now()),
        workplace: Some(place.into()),
        homes: cached.members.keys().filter_map(home).collect(),
        ..Hosting::default()
    }
}

/// Returns the command that creates a pod as its StatefulSet would, which then adopts it.
fn creation(set: &StatefulSet, pod: &PodName) -> Option<String> {
    const TEMPLATE: &str = r#"jsonpath=apiVersion: v1{"\n"}kind: Pod{"\n"}metadata: {.spec.template.metadata}{"\n"}spec: {.spec.template.spec}"#;
    let spec =
        set.spec.as_ref().filter(|it| it.pod_management_policy.as_deref() != Some("Parallel"))?;
    // A changed template could change the release.
    let revision = set
        .status
        .as_ref()
        .filter(|it| it.current_revision == it.update_revision)?
        .current_revision
        .as_ref()?;
    let volume = |name: String| json!({"name": name, "persistentVolumeClaim": {"claimName": format!("{name}-{pod}")}});
    let volumes: Vec<_> =
        spec.volume_claim_templates.iter().flatten().map(|it| volume(it.name_any())).collect();
    let patch = json!({
        "metadata": {"name": pod.name, "labels": {REVISION: revision, NAME_LABEL: pod.name}},
        "spec": {"hostname": pod.name, "subdomain": spec.service_name, "volumes": volumes},
    });
    let [namespace, set, template, patch] =
        [set.namespace()?, set.name_any(), TEMPLATE.into(), patch.to_string()]
            .map(|it| shell_word(&it));
    Some(format!(
        "kubectl get -n {namespace} statefulset/{set} -o {template} | kubectl patch --local -f - \
         -o json -p {patch} | kubectl create -n {namespace} -f -"
    ))
}

/// Whether a probe may fail while the CQL port is closed. A command or a named port could be anything.
fn needs_cql(probe: &Probe, cluster: &ClusterRef) -> bool {
    let api_port = IntOrString::Int(cluster.scylla.clone().unwrap_or_default().api_port.into());
    probe.exec.is_some() || probe.tcp_socket.as_ref().is_some_and(|it| it.port != api_port)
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
            let (set, pod) =
                (serde_json::from_value(set).unwrap(), serde_json::from_value(pod).unwrap());
            assert_eq!(changing_address(&set, &pod).is_some(), changes);
        }
    }
}
