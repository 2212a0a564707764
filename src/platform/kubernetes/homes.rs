//! Describes the place of each ScyllaDB pod for a recovery: its claims, its Service and its machine.

use super::{
    image,
    observed::{Cached, REVISION, Reader},
    pod::{OUT_OF_SERVICE, is_admitted},
    scylla_operator,
    settings::{command_text, container, place, values},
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
        error::api_error_text,
        observe::{Claim, Configuration, Fence, Home, HostId, Hosting, PodName, Seeding, Traces},
        text::shell_word,
    },
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Container, Node, Pod, Probe, Service},
        networking::v1::NetworkPolicy,
    },
    apimachinery::pkg::util::intstr::IntOrString,
    jiff::Timestamp,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

/// The annotation of a StatefulSet with which a person vouches that the network plugin gives a new pod its former IP.
const STABLE_POD_IPS: &str = "group0.dev/stable-pod-ips";

/// The annotation of a pod template that `status.completedRevision` repeats.
const USERS_REVISION: &str = "group0.dev/revision";

/// The objects of a namespace that are not watched, because they matter only while a pod is silent.
#[derive(Default)]
pub(crate) struct Network {
    services: BTreeMap<String, Service>,
    policies: BTreeSet<String>,
    /// Why the Services cannot be read, if they cannot.
    failure: Option<String>,
}

impl Network {
    /// A NetworkPolicy that cannot be read counts as missing.
    pub async fn read(client: &Client, namespace: &str) -> Self {
        let all = ListParams::default();
        let services = Api::<Service>::namespaced(client.clone(), namespace).list(&all).await;
        let policies =
            Api::<NetworkPolicy>::namespaced(client.clone(), namespace).list_metadata(&all).await;
        Self {
            failure: services.as_ref().err().map(api_error_text),
            services: services.into_iter().flatten().map(|it| (it.name_any(), it)).collect(),
            policies: policies.into_iter().flatten().map(|it| it.name_any()).collect(),
        }
    }

    /// Says why the Services cannot be read, if they cannot.
    pub fn take_failure(&mut self) -> Option<String> {
        self.failure.take()
    }

    /// Returns the traces in a pod, and in the Service of its name.
    pub fn traces(&self, name: &str, pod: Option<&Pod>) -> Traces {
        let service = self.services.get(name);
        let noted = service
            .and_then(|it| it.annotations().get(scylla_operator::HOST_ANNOTATION)?.parse().ok());
        let addresses =
            [service.and_then(|it| it.spec.as_ref()?.cluster_ip.as_ref()), pod.and_then(address)];
        Traces {
            noted: noted.map(HostId),
            addresses: addresses.into_iter().filter_map(|it| it?.parse().ok()).collect(),
        }
    }

    /// Returns what a person must do so that no label lets scylla-operator delete claims of this StatefulSet.
    pub fn replacement(&self, set: &StatefulSet) -> Option<String> {
        if !scylla_operator::manages(set) {
            return None;
        }
        let unread = self.failure.as_ref().map(|why| {
            format!(
                "the Services cannot be read: {why}. The operator gets that right from its chart, \
                 with scylla.portForward=true"
            )
        });
        unread.or_else(|| scylla_operator::leftover_label(set, self.services.values()))
    }
}

fn address(pod: &Pod) -> Option<&String> {
    pod.status.as_ref()?.pod_ip.as_ref()
}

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

/// The Kubernetes node of a pod.
enum Machine {
    /// The pod is not scheduled.
    None,
    /// A person has deleted the Node, or has marked it as out of service, and so has vouched that it is
    /// off. Kubernetes deletes the pod within a minute.
    Off,
    Silent(String),
    /// It works, or cannot be read.
    Other,
}

impl Machine {
    fn of(node: Option<&Node>) -> Self {
        let is_in_service = |node: &&Node| {
            node.spec.iter().flat_map(|it| &it.taints).flatten().all(|it| it.key != OUT_OF_SERVICE)
        };
        let Some(node) = node.filter(is_in_service) else { return Self::Off };
        let mut conditions = node.status.iter().flat_map(|it| &it.conditions).flatten();
        if conditions.any(|it| it.type_ == "Ready" && it.status == "Unknown") {
            Self::Silent(node.name_any())
        } else {
            Self::Other
        }
    }

    fn fence(self, needs_policy: bool) -> Option<Fence> {
        match self {
            Self::None | Self::Off => None,
            Self::Silent(name) => Some(Fence::Machine(name)),
            Self::Other => needs_policy.then_some(Fence::Policy),
        }
    }
}

fn machine(reader: &Reader, pod: &Pod) -> Machine {
    let Some(name) = pod.spec.as_ref().and_then(|it| it.node_name.as_ref()) else {
        return Machine::None;
    };
    let node = reader.cluster_caches.kubernetes_nodes.get(None, name);
    node.map_or(Machine::Other, |it| Machine::of(it.as_deref()))
}

/// The address of a pod on a machine that is off would vanish in the middle of a recovery.
fn lacks_address((pod, machine): (&Pod, &Machine)) -> bool {
    address(pod).is_none() || matches!(machine, Machine::Off)
}

/// `names` are those that can resolve to the pod's own address: its own, and that of its headless Service.
fn seeding(container: &Container, names: [&str; 2], lacks_address: bool) -> Option<Seeding> {
    let text = command_text(container);
    if text.contains("--nodes-broadcast-address-type=podip") {
        return lacks_address.then_some(Seeding::NoAddress);
    }
    names_seed(values(&text, "seeds"), names).then_some(Seeding::InTemplate)
}

fn names_seed<'a>(lists: impl Iterator<Item = &'a str>, names: [&str; 2]) -> bool {
    let mut seeds = lists.flat_map(|it| it.split(','));
    seeds.any(|seed| seed.trim().split('.').next().is_some_and(|it| names.contains(&it)))
}

/// Whether a pod would be its own seed, as far as names show that. Arguments win over the file.
/// scylla-operator chooses the seeds at each start.
pub(crate) fn is_own_seed(
    set: &StatefulSet,
    cluster: &ClusterRef,
    pod: &str,
    file: Option<&Configuration>,
) -> bool {
    let text = container(set, cluster).map(command_text).unwrap_or_default();
    let mut lists: Vec<_> = values(&text, "seeds").collect();
    if lists.is_empty() {
        let provider = file.and_then(|file| file.keys.get("seed_provider"));
        lists.extend(provider.and_then(|it| it.pointer("/0/parameters/0/seeds")?.as_str()));
    }
    let service = set.spec.as_ref().and_then(|it| it.service_name.as_deref()).unwrap_or(pod);
    !scylla_operator::manages(set) && names_seed(lists.into_iter(), [pod, service])
}

/// Whether a probe may fail while the CQL port is closed. A command or a named port could be anything.
fn needs_cql(probe: &Probe, cluster: &ClusterRef) -> bool {
    let api_port = IntOrString::Int(cluster.scylla.clone().unwrap_or_default().api_port.into());
    probe.exec.is_some() || probe.tcp_socket.as_ref().is_some_and(|it| it.port != api_port)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    #[test]
    fn the_arguments_or_else_the_file_name_a_pod_as_its_own_seed() {
        let file = b"seed_provider:\n- parameters:\n  - seeds: 'db-10.db, db-1.db'\n";
        let file = Configuration::new("scylla.yaml".into(), file.into());
        let cluster = ClusterRef { container: "scylla".into(), ..ClusterRef::new(Vec::new()) };
        for (arguments, seeds) in [
            (json!(["--seeds", "db-0.db.prod.svc"]), [true, false]),
            (json!(["--seeds=db-2.db"]), [false, false]),
            (json!(["--seeds=db"]), [true, true]),
            (json!([]), [false, true]),
        ] {
            let pod = json!({"spec": {"containers": [{"name": "scylla", "args": arguments}]}});
            let set = json!({"spec": {"serviceName": "db", "selector": {}, "template": pod}});
            let set = serde_json::from_str(&set.to_string()).unwrap();
            assert_eq!(
                ["db-0", "db-1"].map(|pod| is_own_seed(&set, &cluster, pod, Some(&file))),
                seeds
            );
        }
    }

    #[test]
    fn the_fence_takes_the_address_of_a_pod_that_still_shows_one() {
        let pod = serde_json::from_value(json!({"status": {"podIP": "10.0.0.1"}})).unwrap();
        let silent = json!({"conditions": [{"type": "Ready", "status": "Unknown"}]});
        let out = json!({"taints": [{"key": OUT_OF_SERVICE, "effect": "NoExecute"}]});
        for (node, is_lacking, fence) in [
            (json!({}), false, Some(Fence::Policy)),
            (
                json!({"metadata": {"name": "m"}, "status": silent}),
                false,
                Some(Fence::Machine("m".into())),
            ),
            (json!({"spec": out, "status": silent}), true, None),
            (Value::Null, true, None),
        ] {
            let node: Option<Node> = serde_json::from_value(node).unwrap();
            let machine = Machine::of(node.as_ref());
            assert_eq!((lacks_address((&pod, &machine)), machine.fence(true)), (is_lacking, fence));
        }
    }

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

    #[test]
    fn the_template_shows_which_pod_is_needed_as_a_seed() {
        let of = |container: Value| {
            seeding(&serde_json::from_value(container).unwrap(), ["db-1", "db"], true)
        };
        assert_eq!(of(json!({"args": ["--seeds", "db-0.db,db-1.db"]})), Some(Seeding::InTemplate));
        assert_eq!(
            of(json!({"env": [{"name": "SEEDS", "value": "db-1"}]})),
            Some(Seeding::InTemplate)
        );
        assert_eq!(of(json!({"args": ["--seeds=db.shop.svc"]})), Some(Seeding::InTemplate));
        assert_eq!(of(json!({"args": ["--seeds=db-10.db,db-seed", "db-1"]})), None);
        assert_eq!(
            of(json!({"command": ["sidecar --nodes-broadcast-address-type=PodIP"]})),
            Some(Seeding::NoAddress)
        );
    }
}
