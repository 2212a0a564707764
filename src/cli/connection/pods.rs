//! Finds the ScyllaDB clusters in a Kubernetes namespace. Queries the pods of all StatefulSets in
//! the namespace through port-forwards, and groups these pods into clusters. Members without a pod
//! in the namespace are queried at their addresses.

use super::{
    find::{self, AT_ONCE, Located},
    rollouts,
};
use crate::{
    client::{
        cql::Login,
        route::Route,
        scylla::{ask::Access, sample::Sampler},
    },
    crd::{ClusterRef, Group0Upgrade, ScyllaAccess},
    error::{Error, api_error_text},
    kubernetes::{
        api::{
            credentials,
            kubeconfig::{self, Choice},
            objects,
            server::ApiServer,
        },
        observe::{
            crashes,
            diagnostics::Subject,
            layout::{Disks, Rack, Revisions},
            network::Network,
            next_pod::{self, NextPod, Stop},
            scylla_operator::{self, CLUSTER_LABEL},
            server_container::server_in,
        },
        webhook,
    },
    observation::{Diagnostics, HostId, diagnostics::DIAGNOSED_MAX},
    scylla::{
        container,
        facts::{
            answer::{Node, ReadFailure},
            identity::{add_remote, keep_strangers_out, traced},
            pod::PodFacts,
        },
        instance::{Traces, Webhook, command_settings::Shell},
        recovery::refusal::{self, RecoveryReason, RestartedPod},
    },
    text::{kubectl::Kubectl, shell_word},
};
use futures::{StreamExt as _, future::join_all, stream};
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, Secret},
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use uuid::Uuid;

/// The Kubernetes namespace to check.
pub struct Namespace {
    client: Client,
    /// The client for the routes to its pods.
    forwards: Client,
    name: String,
    /// The StatefulSets to check, all of which run a database. `None` means those that seem to.
    sets: Option<Vec<String>>,
    /// The container that a `Group0Upgrade` names as that of the server.
    container: String,
    /// The options by which kubectl reaches the same API server.
    options: String,
}

/// The nodes of one cluster, and the container in which commands are run.
pub struct Found {
    /// The nodes, whether they answered or not.
    pub nodes: Vec<Node>,
    /// The container in which the database runs.
    pub container: String,
    /// The reasons for which its pods must not be restarted in a recovery.
    pub obstacles: Vec<RecoveryReason>,
    /// The place where a user runs commands for its nodes.
    pub(in crate::cli) shell: Shell,
    /// The way to each node, by its name.
    pub(crate) routes: BTreeMap<String, Route>,
    /// For each pod that scylla-operator manages, the ConfigMap with its settings.
    pub(super) config_maps: BTreeMap<String, String>,
    pub(super) pods: BTreeMap<String, PodFacts>,
    pub(super) diagnostics: BTreeMap<String, Diagnostics>,
}

impl Found {
    /// Creates the cluster of these nodes, which run on machines.
    pub(super) fn of_machines(nodes: Vec<Located>) -> Self {
        let routes = nodes.iter().map(|(node, route)| (node.name.clone(), route.clone())).collect();
        Self {
            nodes: nodes.into_iter().map(|(node, _)| node).collect(),
            container: String::new(),
            obstacles: Vec::new(),
            shell: Shell::Machine,
            routes,
            config_maps: BTreeMap::new(),
            pods: BTreeMap::new(),
            diagnostics: BTreeMap::new(),
        }
    }
}

/// A pod that should run a database node. Pods with the same `cluster` belong together.
struct Candidate {
    /// The name of the cluster, or of the StatefulSet.
    cluster: String,
    set: String,
    ordinal: i32,
    /// Whether the StatefulSet recreates this pod only while all pods with lower numbers are ready.
    ordered: bool,
    container: String,
    pod: String,
    /// The ConfigMap with its settings, if scylla-operator manages it.
    config_map: Option<String>,
}

impl Namespace {
    /// Returns the `Group0Upgrade`s. A cluster without the CRD has none.
    pub(super) async fn upgrades(&self) -> Result<Vec<Group0Upgrade>, String> {
        let objects = rollouts::list(&self.client, &self.name).await;
        objects.map_err(|why| format!("The Group0Upgrades cannot be listed: {why}"))
    }

    /// Connects as kubectl does with these options, or with the service account of this pod.
    pub(crate) async fn chosen(choice: &Choice, name: &str) -> Result<Self, Error> {
        Kubectl { options: choice.words(), namespace: Some(name.into()) }.choose();

        let server = ApiServer::chosen(choice).await.map_err(|why| kubeconfig::missing(&why))?;
        let client = server.client().map_err(|why| kubeconfig::missing(&why))?;
        Ok(Self::new(&server, client, name, None)?.by(choice))
    }

    /// Makes printed commands repeat the options by which the client was chosen.
    pub(crate) fn by(self, choice: &Choice) -> Self {
        Self { options: choice.words(), ..self }
    }

    /// Takes the caller's client of `server`, because each new one runs the exec plugin. If `sets` is given, only the
    /// StatefulSets with these names are checked.
    pub(crate) fn new(
        server: &ApiServer,
        client: Client,
        name: &str,
        sets: Option<Vec<String>>,
    ) -> Result<Self, Error> {
        Ok(Self {
            client,
            forwards: server.forwards().map_err(|why| kubeconfig::missing(&why))?,
            name: name.to_owned(),
            sets,
            container: String::new(),
            options: String::new(),
        })
    }

    /// Prefers this container to the signs by which the server is found.
    pub(crate) fn with_container(self, container: String) -> Self {
        Self { container, ..self }
    }

    pub(super) async fn webhook(&self) -> Webhook {
        webhook::state(&self.client, &self.name).await
    }

    /// Returns what a `Group0Upgrade` would say about the pods.
    fn reference(&self, access: &Access) -> ClusterRef {
        ClusterRef {
            container: self.container.clone(),
            scylla: Some(ScyllaAccess { cql_port: access.cql_port, ..ScyllaAccess::default() }),
            ..ClusterRef::new(Vec::new())
        }
    }

    /// Returns the login in a Secret with the keys `username` and `password`.
    pub async fn login(&self, secret: &str) -> Result<Login, Error> {
        let secrets = Api::<Secret>::namespaced(self.client.clone(), &self.name);
        let data = credentials::read(&secrets, secret).await.map_err(Error::mistake)?;
        credentials::login(&data).map_err(Error::mistake)
    }

    /// Queries all pods that should run a database node, and returns the clusters that they form.
    pub(super) async fn sample(&self, sampler: &Sampler<'_>) -> Result<Vec<Found>, Error> {
        let access = sampler.access;
        let failed = |error: &kube::Error| {
            Error::mistake(format!("the namespace {}: {}", self.name, api_error_text(error)))
        };
        let sets = Api::<StatefulSet>::namespaced(self.client.clone(), &self.name);
        let sets = sets.list(&ListParams::default()).await.map_err(|error| failed(&error))?;
        let is_wanted = |set: &&StatefulSet| {
            self.sets.as_ref().is_none_or(|wanted| wanted.contains(&set.name_any()))
        };
        let is_known = self.sets.is_some();
        let sets: Vec<_> = sets.items.iter().filter(is_wanted).collect();
        let reference = self.reference(access);
        let candidates: Vec<_> =
            sets.iter().flat_map(|set| candidates(set, &reference, is_known)).collect();
        if candidates.is_empty() {
            let port = access.cql_port;
            let message = format!(
                "no StatefulSet of the namespace {} has a container named {}, with an image of \
                 that name, or with port {port}. Check the namespace, or give the CQL port with \
                 --cql-port. For other pods, name them in a Group0Upgrade, and use `kubectl group0`",
                self.name,
                container::CONTAINER
            );
            return Err(Error::mistake(message));
        }
        let bar = find::progress();
        bar.set_length(candidates.len() as u64);
        let asked = candidates.into_iter().map(|candidate| async {
            let node = sampler.ask(&self.route(&candidate.pod)).await;
            bar.inc(node.answer.is_ok().into());
            (candidate, node)
        });
        let asked = stream::iter(asked).buffered(AT_ONCE).collect().await;
        drop(bar);
        let pods = Api::<Pod>::namespaced(self.client.clone(), &self.name);
        let running = pods.list(&ListParams::default()).await.map_err(|error| failed(&error))?;
        let mut found = Vec::new();
        for pods in clusters(asked) {
            found.push(self.cluster(sampler, pods, &sets, &running.items).await);
        }
        Ok(found)
    }

    /// Completes the cluster of these pods with its members that have no pod here.
    async fn cluster(
        &self,
        sampler: &Sampler<'_>,
        pods: Vec<(Candidate, Node)>,
        sets: &[&StatefulSet],
        running: &[Pod],
    ) -> Found {
        let kubectl = format!("kubectl{} -n {}", self.options, shell_word(&self.name));
        let (pods, mut nodes): (Vec<_>, Vec<_>) = pods.into_iter().unzip();
        let sets: Vec<_> = sets
            .iter()
            .copied()
            .filter(|set| pods.iter().any(|pod| pod.set == set.name_any()))
            .collect();

        // scylla-operator chooses the seeds, so its Services matter only while a pod is unresponsive.
        let lacks_member = nodes.iter().any(|node| node.answer.is_err());
        let mut network = if lacks_member {
            Network::read(&self.client, &self.name).await
        } else if sets.iter().all(|set| scylla_operator::manages(set)) {
            Network::default()
        } else {
            Network::read_services(&self.client, &self.name).await
        };

        let reference = self.reference(sampler.access);
        let mut facts = self.facts(&pods, &sets, running, &reference, (&network, &nodes)).await;
        if let Some(why) = network.take_failure()
            && lacks_member
        {
            eprintln!(
                "The Services cannot be read: {}. Before a recovery, make sure that none has the \
                 label scylla/replace.",
                why.escape_debug()
            );
        }

        let mut remedies = Vec::new();
        for set in &sets {
            let of_owner = scylla_operator::replacement(&self.client, &self.name, set).await;
            let Some(remedy) = of_owner.or_else(|| network.replacement(set)) else { continue };

            for pod in pods.iter().filter(|pod| pod.set == set.name_any()) {
                facts.entry(pod.pod.clone()).or_default().replacement_remedy = Some(remedy.clone());
            }
            remedies.push((set.name_any(), remedy));
        }

        keep_strangers_out(&mut nodes, &sampler.own_hosts);
        let owned = running
            .iter()
            .flat_map(|pod| network.present_addresses(&pod.name_any(), Some(pod)))
            .collect();
        let Found { nodes: mut remote, mut routes, .. } =
            Found::of_machines(find::others(sampler, &nodes, owned).await);
        for node in &mut remote {
            if let Err(ReadFailure::Other(why)) = &mut node.answer {
                *why = format!("it has no pod in this namespace, and at its address: {why}");
            }
        }
        routes.extend(pods.iter().map(|pod| (pod.pod.clone(), self.route(&pod.pod))));
        let traces = self.traces(&nodes, &network, running).await;
        name_hosts(&mut nodes, &mut remote, &mut routes, &traces);
        name_former_hosts(&mut nodes, &traces);

        let mut obstacles = obstacles(&pods, &nodes, &facts, &kubectl);
        obstacles.extend(refusal::replaced(remedies));

        add_remote(&mut nodes, remote);
        let container = pods.first().map_or_default(|pod| pod.container.clone());
        let (namespace, options) = (self.name.clone(), self.options.clone());
        self.add_crashes(&mut facts, &nodes, running, &container).await;
        let diagnostics = Box::pin(self.diagnose(&pods, &nodes, running, &reference)).await;
        Found {
            nodes,
            diagnostics,
            shell: Shell::Pod { namespace, container: container.clone(), options },
            container,
            obstacles,
            routes,
            pods: facts,
            config_maps: pods.into_iter().filter_map(|it| Some((it.pod, it.config_map?))).collect(),
        }
    }

    /// Returns what Kubernetes remembers of the nodes in the silent pods.
    async fn traces(
        &self,
        nodes: &[Node],
        network: &Network,
        running: &[Pod],
    ) -> BTreeMap<String, Traces> {
        let is_anonymous = |node: &&Node| {
            node.host_id.is_none() && !matches!(node.answer, Err(ReadFailure::Stranger { .. }))
        };
        let mut all = BTreeMap::new();
        for Node { name, .. } in nodes.iter().filter(is_anonymous) {
            let pod = running.iter().find(|pod| pod.name_any() == *name);
            all.insert(name.clone(), network.traces(name, pod));
        }
        if all.is_empty() {
            return all;
        }

        // Without the permission to read these objects, the addresses are left.
        let objects = rollouts::list(&self.client, &self.name).await.unwrap_or_default();
        let statuses = objects.iter().flat_map(|object| &object.status);
        let members =
            statuses.flat_map(|status| status.members.iter().chain(&status.former_members));
        for (name, traces) in &mut all {
            let in_pod: Vec<_> =
                members.clone().filter(|member| member.pod_name.as_ref() == Some(name)).collect();
            if let (None, [member]) = (traces.noted, &in_pod[..]) {
                traces.noted = member.host_id.parse().ok().map(HostId);
            }
        }

        all
    }

    async fn facts(
        &self,
        candidates: &[Candidate],
        sets: &[&StatefulSet],
        running: &[Pod],
        reference: &ClusterRef,
        (network, nodes): (&Network, &[Node]),
    ) -> BTreeMap<String, PodFacts> {
        let names = network.names(nodes.iter().flat_map(|node| &node.answer));
        let revisions = Revisions::read(&self.client, &self.name, sets, running).await;

        let is_candidate = |pod: &&Pod| candidates.iter().any(|it| it.pod == pod.name_any());
        let pods: Vec<_> = running.iter().filter(is_candidate).collect();
        let disks = Disks::read(&self.client, &self.name, &pods).await;

        let mut facts = BTreeMap::new();
        for set in sets {
            let rack = Rack::read(&self.client, set, reference).await;

            for candidate in candidates.iter().filter(|candidate| candidate.set == set.name_any()) {
                let pod = running.iter().find(|pod| pod.name_any() == candidate.pod);
                let revision = pod.and_then(|pod| revisions.of(set, pod));
                let layout = rack.layout(&candidate.pod, pod, revision, &names, &disks);

                let is_ordered = candidate.ordered && candidate.ordinal > 0 && !layout.is_managed();
                facts.insert(
                    candidate.pod.clone(),
                    PodFacts { is_ordered, ..rack.facts(layout, pod) },
                );
            }
        }

        rollouts::add(&self.client, &self.name, &mut facts).await;
        facts
    }

    async fn add_crashes(
        &self,
        all: &mut BTreeMap<String, PodFacts>,
        nodes: &[Node],
        running: &[Pod],
        container: &str,
    ) {
        let pods = &Api::namespaced(self.client.clone(), &self.name);
        let mut reads = Vec::new();
        for (name, facts) in all {
            if nodes.iter().any(|it| it.name == *name && it.answer.is_err())
                && let Some(pod) = running.iter().find(|it| it.name_any() == *name)
            {
                reads.push(async move {
                    facts.crash =
                        crashes::crash(pods, pod, container.into()).await.map(|it| it.text);
                });
            }
        }
        join_all(reads).await;
    }

    /// Returns the diagnostics of the pods whose nodes do not answer.
    async fn diagnose(
        &self,
        candidates: &[Candidate],
        nodes: &[Node],
        running: &[Pod],
        reference: &ClusterRef,
    ) -> BTreeMap<String, Diagnostics> {
        let is_unresponsive = |candidate: &&Candidate| {
            nodes.iter().any(|node| node.name == candidate.pod && node.is_unresponsive())
        };

        let mut reads = Vec::new();
        for candidate in candidates.iter().filter(is_unresponsive).take(DIAGNOSED_MAX) {
            reads.push(async move {
                let cluster =
                    ClusterRef { container: candidate.container.clone(), ..reference.clone() };
                let subject = Subject {
                    client: &self.client,
                    cluster: &cluster,
                    namespace: &self.name,
                    set: &candidate.set,
                    name: &candidate.pod,
                    pod: running.iter().find(|pod| pod.name_any() == candidate.pod),
                    log_timeout: Duration::from_secs(8),
                };
                (candidate.pod.clone(), subject.read().await)
            });
        }
        join_all(reads).await.into_iter().collect()
    }

    /// Asks Kubernetes whether it would bring this pod back.
    pub(super) async fn next_pod(&self, name: &str, is_drain: bool) -> NextPod {
        match objects::find(Api::<Pod>::namespaced(self.client.clone(), &self.name), name).await {
            Ok(Some(pod)) => {
                next_pod::check(
                    &self.client,
                    &pod,
                    if is_drain { Stop::Drain } else { Stop::Restart },
                )
                .await
            }
            Ok(None) => NextPod::Unknown(format!("The pod {name} has just been deleted.")),
            Err(error) => NextPod::Unknown(error),
        }
    }

    /// Returns the way to a pod of this namespace.
    pub fn route(&self, pod: &str) -> Route {
        let pods = Api::<Pod>::namespaced(self.forwards.clone(), &self.name);
        Route::Pod { pods, name: pod.to_owned(), address: None }
    }
}

/// Gives each silent pod the host that its traces show. That member is then none without a pod. If it has
/// answered at its address, the pod gets that answer and that route.
fn name_hosts(
    nodes: &mut [Node],
    remote: &mut Vec<Node>,
    routes: &mut BTreeMap<String, Route>,
    traces: &BTreeMap<String, Traces>,
) {
    let answers: Vec<_> = nodes.iter().flat_map(|node| &node.answer).collect();

    for (name, host) in traced(&answers, traces.iter()) {
        let Some(pod) = nodes.iter_mut().find(|node| node.name == *name) else { continue };
        pod.host_id = Some(host);

        for member in remote.extract_if(.., |member| member.host_id == Some(host)) {
            if member.answer.is_ok()
                && let Some(route) = routes.remove(&member.name)
            {
                routes.insert(name.clone(), route);
                *pod = Node { name: name.clone(), ..member };
            }
        }
    }
}

/// Gives each silent pod that is left the host that has run in it, if that host has left the cluster.
fn name_former_hosts(nodes: &mut [Node], traces: &BTreeMap<String, Traces>) {
    let answers = nodes.iter().flat_map(|node| &node.answer);
    let removed: BTreeSet<_> = answers.flat_map(|facts| facts.removed.iter().copied()).collect();

    for node in nodes.iter_mut().filter(|node| node.host_id.is_none()) {
        let noted = traces.get(&node.name).and_then(|traces| traces.noted);
        node.host_id = noted.map(|host| host.0).filter(|host| removed.contains(host));
    }
}

/// Returns the reasons why pods cannot be restarted safely. Considers only pods whose database node
/// answers. One reason is that a restart would also apply a changed pod template. The other is that
/// Kubernetes would not recreate the pod, because a pod with a lower ordinal is not ready. Neither
/// holds under scylla-operator, where the plan restarts the container and keeps the pod.
fn obstacles(
    pods: &[Candidate],
    nodes: &[Node],
    facts: &BTreeMap<String, PodFacts>,
    kubectl: &str,
) -> Vec<RecoveryReason> {
    let restarted = |(pod, node): (&Candidate, &Node)| {
        let is_recreated = pod.config_map.is_none();

        // A pod of unknown origin may differ from its successor in anything.
        let layout = facts.get(&pod.pod).and_then(|facts| facts.layout.as_ref());
        let is_outdated = layout.is_some_and(|layout| layout.is_outdated != Ok(false));

        RestartedPod {
            name: pod.pod.clone(),
            place: (pod.set.clone(), pod.ordinal.into()),
            answers: node.answer.is_ok(),
            is_outdated: is_recreated && is_outdated,
            is_ordered: is_recreated && pod.ordered,
        }
    };

    refusal::against_restarts(&pods.iter().zip(nodes).map(restarted).collect::<Vec<_>>(), kubectl)
}

/// Returns one candidate pod for each replica of this StatefulSet, whether or not the pod exists.
/// Returns nothing if the StatefulSet seems to run no database, unless the caller knows that it does
/// (`is_known`).
fn candidates(set: &StatefulSet, reference: &ClusterRef, is_known: bool) -> Vec<Candidate> {
    let Some((spec, pod)) =
        set.spec.as_ref().and_then(|spec| Some((spec, spec.template.spec.as_ref()?)))
    else {
        return Vec::new();
    };
    let cql_port = reference.scylla.clone().unwrap_or_default().cql_port;
    if !is_known && !container::has_server(pod, cql_port) {
        return Vec::new();
    }

    // The nodes can be read without their container. The layout says that it is not found.
    let Some(container) = server_in(pod, reference).ok().or(pod.containers.first()) else {
        return Vec::new();
    };
    let (name, first) = (
        set.name_any(),
        spec.ordinals.as_ref().and_then(|ordinals| ordinals.start).unwrap_or_default(),
    );
    let cluster = set.labels().get(CLUSTER_LABEL).unwrap_or(&name).clone();
    let ordered = spec.pod_management_policy.as_deref() != Some("Parallel");
    let replicas = first..first + spec.replicas.unwrap_or(1);
    let candidate = |index| Candidate {
        cluster: cluster.clone(),
        set: name.clone(),
        ordinal: index,
        ordered,
        container: container.name.clone(),
        pod: format!("{name}-{index}"),
        config_map: scylla_operator::config_map(set).filter(|_| scylla_operator::manages(set)),
    };
    replicas.map(candidate).collect()
}

/// The names of one cluster, the hosts that its nodes know, and its pods.
type Group = (BTreeSet<String>, BTreeSet<Uuid>, Vec<(Candidate, Node)>);

/// Groups the queried nodes into clusters. Two nodes belong together if the labels of their
/// StatefulSets name the same cluster. They also belong together if some host is known to both.
fn clusters(asked: Vec<(Candidate, Node)>) -> Vec<Vec<(Candidate, Node)>> {
    let mut clusters: Vec<Group> = Vec::new();
    for (candidate, node) in asked {
        let mut hosts = known(&node);
        let related = |(names, others, _): &mut Group| {
            names.contains(&candidate.cluster) || !others.is_disjoint(&hosts)
        };
        let mut joined = (BTreeSet::from([candidate.cluster.clone()]), BTreeSet::new(), Vec::new());
        let earlier: Vec<_> = clusters.extract_if(.., related).collect();
        for (names, others, pods) in earlier {
            joined.0.extend(names);
            joined.1.extend(others);
            joined.2.extend(pods);
        }
        joined.1.append(&mut hosts);
        joined.2.push((candidate, node));
        clusters.push(joined);
    }
    clusters.into_iter().map(|(.., pods)| pods).collect()
}

fn known(node: &Node) -> BTreeSet<Uuid> {
    let facts = node.answer.iter();
    facts
        .flat_map(|facts| {
            facts.members.iter().filter_map(|member| member.host_id).chain([facts.host_id])
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{plan::finding::RefusalCode, scylla::facts::recorded::recorded};
    use serde_json::{Value, json};

    /// Returns the codes of the obstacles for a StatefulSet of three pods, of which only the last
    /// one answers. `is_outdated` is the reading of that pod.
    fn refusals(policy: &str, is_outdated: &Value) -> Vec<RefusalCode> {
        let set: Value = json!({
            "metadata": {"name": "db"},
            "spec": {
                "podManagementPolicy": policy, "replicas": 3, "serviceName": "db", "selector": {},
                "template": {"spec": {"containers": [{"name": "scylla"}]}},
            },
        });
        let nodes = recorded("r0-majority-lost");
        let answering = nodes.iter().find(|node| node.answer.is_ok()).unwrap();
        let silent = nodes.iter().find(|node| node.answer.is_err()).unwrap();
        let pods =
            candidates(&serde_json::from_value(set).unwrap(), &ClusterRef::new(Vec::new()), false);
        let layout = json!({
            "namespace": "shop", "set": "db", "updater": "nobody", "isOutdated": is_outdated,
            "next": {"Err": ""}, "present": {"Err": ""}, "seed": {"Ok": "none"},
            "file": "image", "unwatched": [],
        });
        let facts = serde_json::from_value(json!({"db-2": {"layout": layout}})).unwrap();

        let refusals =
            obstacles(&pods, &[silent, silent, answering].map(Node::clone), &facts, "kubectl");
        refusals
            .into_iter()
            .map(|refusal| {
                assert_eq!(refusal.nodes, ["db-2"]);
                refusal.code
            })
            .collect()
    }

    /// The port-forward to `db-1` fails, while its node answers at the pod's IP.
    #[test]
    fn a_pod_whose_node_answers_at_its_address_is_that_member() {
        let text = include_str!("../../../examples/dead-node.json");
        let file: Value = serde_json::from_str(text).unwrap();
        let mut remote: Vec<Node> =
            serde_json::from_value(file["clusters"][0]["survey"]["nodes"].clone()).unwrap();
        let first = Node { name: "db-0".into(), ..remote.remove(0) };
        let living = remote.iter().find(|node| node.answer.is_ok()).unwrap().clone();

        let answer = Err(ReadFailure::Other("no answer".into()));
        let silent = Node { name: "db-1".into(), host_id: None, answer, ..first.clone() };
        let traces = Traces { noted: None, addresses: vec![living.name.parse().unwrap()] };
        let mut routes = [(living.name.clone(), Route::Direct(living.name.clone()))].into();

        let mut nodes = [first, silent];
        name_hosts(&mut nodes, &mut remote, &mut routes, &[("db-1".into(), traces)].into());

        assert_eq!((nodes[1].host_id, nodes[1].answer.is_ok()), (living.host_id, true));
        assert!(remote.iter().all(|node| node.host_id != living.host_id));
        assert_eq!(routes["db-1"].to_string(), living.name);
    }

    #[test]
    fn a_recovery_restarts_no_pod_that_would_change_or_stay_away() {
        let current = json!({"Ok": false});
        assert_eq!(refusals("Parallel", &current), []);
        assert_eq!(refusals("OrderedReady", &current), [RefusalCode::OrderedPods]);

        for outdated in [json!({"Ok": true}), json!({"Err": "there is no ControllerRevision"})] {
            assert_eq!(refusals("Parallel", &outdated), [RefusalCode::TemplatePending]);
        }
    }
}
