//! A namespace for one test. It has a StatefulSet with its disruption budget and its pods, and a
//! `Group0Upgrade`.

use crate::{
    control_plane,
    kubelet::{Kubelet, Machines, NETWORK, machine_name},
    operator::{self, Operator, Start},
    scylla_operator,
};
use group0_operator::testing::crd::{self, Group0Upgrade, Group0UpgradeStatus, Phase};
use group0_testkit::{
    binary,
    running::{eventually, until},
    subnet::Subnet,
};
use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        coordination::v1::Lease,
        core::v1::{Namespace, Node, PersistentVolumeClaim, Pod},
        policy::v1::PodDisruptionBudget,
    },
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, Resource, ResourceExt,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fmt::Debug,
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    sync::atomic::{AtomicU32, Ordering},
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::{task::JoinHandle, time::sleep};

/// The name of the StatefulSet.
pub const SET: &str = "db";
/// The name of the upgrade.
pub const UPGRADE: &str = "upgrade";
/// The longest time that a test waits for the operator. It is generous because several test
/// clusters share two CPU cores. Also, a disruption budget stays blocked for two minutes after it
/// has counted an eviction that did not take place.
pub const LIMIT: Duration = Duration::from_mins(3);
/// The number of pods that can have an address.
const PODS_MAX: usize = 128;
/// The number of Kubernetes nodes.
const MACHINES: usize = 3;
/// The last octet of the IP address of the first operator process. The proxy uses the next lower
/// address. Pods use neither address.
const OPERATORS: usize = 199;

/// The namespace, and everything that runs for it. All processes end when this value is dropped.
pub struct Scene {
    /// A client with all rights.
    pub client: Client,
    pub namespace: String,
    /// The folder in which all processes write.
    pub folder: TempDir,
    /// The address of the first pod.
    pub pod: Ipv4Addr,
    pods_at: Vec<Ipv4Addr>,
    kubeconfig: PathBuf,
    operators: Vec<SocketAddr>,
    host: Ipv4Addr,
    machines: Machines,
    pods: JoinHandle<()>,
}

impl Drop for Scene {
    fn drop(&mut self) {
        self.pods.abort();
    }
}

impl Scene {
    /// Creates a namespace with a cluster of `replicas` pods, and waits until all pods are Ready.
    pub async fn new(replicas: usize) -> Self {
        Self::of(replicas, |scene| stateful_set(SET, 0, replicas, &[scene.pod])).await
    }

    async fn of(replicas: usize, set: impl FnOnce(&Self) -> StatefulSet) -> Self {
        let scene = Self::empty().await;
        scene.add_cluster(set(&scene)).await;
        scene.until_ready(replicas).await;
        scene
    }

    /// Creates a cluster of nodes that imitate ScyllaDB. Their schema is already on Raft, and their
    /// topology is not. The StatefulSet looks as if scylla-operator had created it, and
    /// scylla-operator may replace nodes by itself.
    pub async fn of_scylla(replicas: usize) -> Self {
        let scene = Self::empty().await;
        let owners = scylla_operator::owners(&scene.client, &scene.namespace, true).await;
        let mut set = serde_json::to_value(stateful_set(SET, 0, replicas, &[scene.pod])).unwrap();
        scylla_operator::shape(&mut set, owners);
        // The kubelet of these tests keeps the data of a pod without any volume.
        set["metadata"]["annotations"]["group0.dev/lasting-data"] = json!("true");
        scene.add_cluster(as_scylla(serde_json::from_value(set).unwrap())).await;
        scene.until_ready(replicas).await;
        scene
    }

    /// Like [`Self::of_scylla`], but with local volumes, and with a StatefulSet that has no owner.
    pub async fn of_scylla_with_volumes(replicas: usize) -> Self {
        Self::of(replicas, |it| {
            as_scylla(on_volumes(stateful_set(SET, 0, replicas, &[it.pod]), None))
        })
        .await
    }

    /// Sets whether scylla-operator may replace nodes by itself.
    pub async fn replace_nodes(&self, may: bool) {
        scylla_operator::owners(&self.client, &self.namespace, may).await;
    }

    /// The same as `new`, but with volumes that move with their pods.
    pub async fn with_moving_volumes(replicas: usize) -> Self {
        Self::on(replicas, Some(NETWORK)).await
    }

    /// The same as `new`, but with local volumes.
    pub async fn with_volumes(replicas: usize) -> Self {
        Self::on(replicas, None).await
    }

    async fn on(replicas: usize, class: Option<&str>) -> Self {
        let set = |it: &Self| stateful_set(SET, 0, replicas, &it.pods_at[..replicas]);
        Self::of(replicas, |scene| on_volumes(set(scene), class)).await
    }

    /// Creates a namespace with `count` single-pod clusters, and waits until all pods are Ready.
    /// The clusters are named `db0`, `db1` and so on.
    pub async fn of_clusters(count: usize) -> Self {
        let scene = Self::empty().await;
        for number in 0..count {
            scene
                .add_cluster(stateful_set(
                    &format!("{SET}{number}"),
                    number,
                    1,
                    &scene.pods_at[number..=number],
                ))
                .await;
        }
        scene.until_ready(count).await;
        scene
    }

    /// Creates a namespace without a cluster.
    pub async fn empty() -> Self {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let client = control_plane::client().await;
        // The program may have to be built first.
        tokio::task::spawn_blocking(binary::group0_node).await.unwrap();
        let namespace = format!("test-{}", NUMBER.fetch_add(1, Ordering::Relaxed));
        let (folder, subnet) = (TempDir::new().unwrap(), Subnet::take());
        let operators = (0..4)
            .map(|number| SocketAddr::from((subnet.host(OPERATORS + number), 8080)))
            .collect();
        let pods_at: Vec<_> = (0..PODS_MAX).map(|number| subnet.host(number)).collect();
        let (pod, host) = (pods_at[0], subnet.host(OPERATORS - 1));
        install(&client, &namespace).await;
        let machines = Machines::default();
        let kubelet = Kubelet::new(
            &client,
            &namespace,
            folder.path().to_owned(),
            subnet,
            MACHINES,
            machines.clone(),
        );
        let kubeconfig = control_plane::kubeconfig().to_owned();
        let pods = tokio::spawn(kubelet.run());
        Self {
            client,
            namespace,
            folder,
            pod,
            pods_at,
            kubeconfig,
            operators,
            host,
            machines,
            pods,
        }
    }

    async fn add_cluster(&self, set: StatefulSet) {
        self.create(&set).await;
        self.create(&budget(&set.name_any())).await;
    }

    /// Simulates that a Kubernetes node is permanently without power. Its processes end, and
    /// nothing reports that.
    pub fn lose_machine(&self, number: usize) {
        self.machines.lose(number);
    }

    /// Marks this Kubernetes node as out of service, as a person would, and as not Ready.
    pub async fn declare_out_of_service(&self, number: usize) {
        let (nodes, name) =
            (Api::<Node>::all(self.client.clone()), machine_name(&self.namespace, number));
        let unready = json!({"status": {"conditions": [{"type": "Ready", "status": "Unknown", "reason": "Lost"}]}});
        nodes
            .patch_status(&name, &PatchParams::default(), &Patch::Strategic(unready))
            .await
            .unwrap();
        let taint = json!({"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"});
        let tainted = json!({"spec": {"taints": [taint]}});
        nodes.patch(&name, &PatchParams::default(), &Patch::Strategic(tainted)).await.unwrap();
    }

    /// Replaces the disruption budget, and then applies a spec that makes the operator recreate the
    /// pods a second time.
    ///
    /// The old budget might refuse every eviction for two minutes. This happens if its controller
    /// has missed the last recreation of a pod, which takes only milliseconds in these tests.
    pub async fn turn_round(&self, spec: Value) {
        self.make_budget_anew().await;
        self.edit(spec).await;
    }

    /// Replaces the disruption budget by a new one, which knows no earlier evictions.
    pub async fn make_budget_anew(&self) {
        self.api::<PodDisruptionBudget>().delete(SET, &DeleteParams::default()).await.unwrap();
        self.create(&budget(SET)).await;
    }

    /// Returns the API for one kind of objects in this namespace.
    pub fn api<K>(&self) -> Api<K>
    where
        K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>,
    {
        Api::namespaced(self.client.clone(), &self.namespace)
    }

    pub async fn create<K>(&self, object: &K)
    where
        K: Resource<Scope = k8s_openapi::NamespaceResourceScope, DynamicType = ()>
            + Clone
            + Debug
            + DeserializeOwned
            + Serialize,
    {
        self.api::<K>().create(&PostParams::default(), object).await.unwrap();
    }

    /// Applies an upgrade with these fields in its spec, besides the name of the StatefulSet.
    pub async fn upgrade(&self, spec: Value) {
        self.upgrade_of(UPGRADE, SET, spec).await;
    }

    /// Applies an upgrade with this name for this StatefulSet.
    pub async fn upgrade_of(&self, name: &str, set: &str, spec: Value) {
        let mut object = json!({"apiVersion": crd::API_VERSION, "kind": crd::KIND, "metadata": {"name": name}, "spec": spec});
        object["spec"]["clusterRef"]["statefulSets"] = json!([set]);
        let parameters = PatchParams::apply("person");
        self.api::<Group0Upgrade>().patch(name, &parameters, &Patch::Apply(&object)).await.unwrap();
    }

    /// Changes fields in the spec of the upgrade.
    pub async fn edit(&self, spec: Value) {
        self.try_edit(&spec).await.unwrap();
    }

    /// The same as `edit`, but returns the reason if the API server refuses the change.
    pub async fn try_edit(&self, spec: &Value) -> Result<(), String> {
        let patch = json!({ "spec": spec });
        let edited = self
            .api::<Group0Upgrade>()
            .patch(UPGRADE, &PatchParams::default(), &Patch::Merge(patch))
            .await;
        edited.map(drop).map_err(|error| error.to_string())
    }

    /// Deletes the upgrade.
    pub async fn delete(&self) {
        self.api::<Group0Upgrade>().delete(UPGRADE, &DeleteParams::default()).await.unwrap();
    }

    /// Starts the operator with this number.
    pub fn operator(&self, number: usize) -> Operator {
        Operator::start(&self.start(number))
    }

    /// Returns the settings for the operator with this number.
    pub fn start(&self, number: usize) -> Start {
        Start {
            kubeconfig: self.kubeconfig.clone(),
            namespace: self.namespace.clone(),
            http: self.operators[number],
            identity: format!("operator-{number}"),
            log: self.log(),
        }
    }

    /// Returns the address of the pod with this ordinal.
    pub fn address(&self, ordinal: usize) -> Ipv4Addr {
        self.pods_at[ordinal]
    }

    /// Returns an address at which a test may listen.
    pub fn host(&self) -> Ipv4Addr {
        self.host
    }

    /// Everything that the operators in this namespace have logged.
    pub fn logged(&self) -> String {
        fs::read_to_string(self.log()).unwrap_or_default()
    }

    fn log(&self) -> PathBuf {
        self.folder.path().join("operator.log")
    }

    /// Returns the upgrade as it is now.
    pub async fn object(&self) -> Option<Group0Upgrade> {
        self.api::<Group0Upgrade>().get_opt(UPGRADE).await.unwrap()
    }

    /// Waits for a status that satisfies `holds`. `what` names this state in the message of a
    /// failure.
    pub async fn until(
        &self,
        what: &str,
        holds: impl Fn(&Group0UpgradeStatus) -> bool,
    ) -> Group0UpgradeStatus {
        let begin = Instant::now();
        loop {
            let status = self.object().await.and_then(|object| object.status);
            if let Some(status) = status.as_ref().filter(|status| holds(status)) {
                return status.clone();
            }
            if begin.elapsed() > LIMIT {
                // It names the evictions that it still counts.
                let budget = self.api::<PodDisruptionBudget>().get(SET).await.map(|it| it.status);
                panic!("not {what}: {budget:?}\n{status:#?}\n{}", operator::tail(&self.log()));
            }
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// Waits until the run or the recovery waits for an approval.
    pub async fn awaiting_approval(&self) -> Group0UpgradeStatus {
        self.until("waiting for approval", |status| is_true(status, "AwaitingApproval")).await
    }

    /// Waits until the operator reports that the upgrade is complete. Then checks that every node
    /// has completed the upgrade, and that all nodes are in the same group 0.
    pub async fn complete(&self) -> Group0UpgradeStatus {
        let status = self.until("complete", |status| status.phase == Phase::Complete).await;
        let groups: Vec<_> = status
            .nodes
            .iter()
            .map(|node| node.raft.as_ref().map(|raft| raft.group_id.clone()))
            .collect();
        assert!(
            groups.iter().all(|group| group.is_some() && *group == groups[0]),
            "more than one group: {groups:?}"
        );
        assert!(
            status
                .nodes
                .iter()
                .all(|node| node.upgrade_state.as_deref() == Some("use_post_raft_procedures")),
            "{status:#?}"
        );
        status
    }

    async fn until_ready(&self, replicas: usize) {
        until("the pods are Ready", async || self.pods_ready().await >= replicas).await;
    }

    /// Returns the number of pods that are Ready.
    pub async fn pods_ready(&self) -> usize {
        let is_ready = |pod: &&Pod| {
            let conditions =
                pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
            conditions
                .into_iter()
                .any(|condition| condition.type_ == "Ready" && condition.status == "True")
        };
        self.pods().await.iter().filter(is_ready).count()
    }

    /// Returns the StatefulSet as it is now.
    pub async fn set(&self) -> StatefulSet {
        self.api::<StatefulSet>().get(SET).await.unwrap()
    }

    /// Whether the pod template sets `consistent_cluster_management`.
    pub async fn template_has_the_flag(&self) -> bool {
        let containers = self.set().await.spec.unwrap().template.spec.unwrap().containers;
        containers
            .iter()
            .flat_map(|container| container.env.iter().flatten())
            .any(|variable| variable.name == crd::FLAG)
    }

    /// Returns the operator that holds the lease.
    pub async fn leader(&self) -> String {
        let lease = self.api::<Lease>().get("group0-operator").await.unwrap();
        lease.spec.and_then(|spec| spec.holder_identity).unwrap_or_default()
    }

    /// Returns the UID of each claim.
    pub async fn claims(&self) -> BTreeSet<String> {
        let claims =
            self.api::<PersistentVolumeClaim>().list(&ListParams::default()).await.unwrap();
        claims.items.into_iter().filter_map(|claim| claim.metadata.uid).collect()
    }

    /// Returns all pods, by name.
    pub async fn pods(&self) -> Vec<Pod> {
        self.api::<Pod>().list(&ListParams::default()).await.unwrap().items
    }

    /// Returns how often the node of each pod was started. All pods with the same name write the
    /// same log.
    pub fn starts(&self, replicas: usize) -> Vec<usize> {
        let log = |number| {
            fs::read_to_string(self.folder.path().join(format!("{SET}-{number}/log")))
                .unwrap_or_default()
        };
        (0..replicas)
            .map(|number| {
                log(number).lines().filter(|line| line.contains("starting stage=")).count()
            })
            .collect()
    }
}

async fn install(client: &Client, namespace: &str) {
    let parameters = PatchParams::apply("test").force();
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let definition: Value = serde_saphyr::from_str(&crd::yaml().unwrap()).unwrap();
    definitions
        .patch("group0upgrades.group0.dev", &parameters, &Patch::Apply(&definition))
        .await
        .unwrap();
    let object = serde_json::from_value(json!({"metadata": {"name": namespace}})).unwrap();
    Api::<Namespace>::all(client.clone()).create(&PostParams::default(), &object).await.unwrap();
    let upgrades: Api<Group0Upgrade> = Api::namespaced(client.clone(), namespace);
    eventually(async || upgrades.list(&ListParams::default()).await).await;
}

/// Returns a StatefulSet like that of the chart, with additional fields for the simulated kubelet.
/// The ordinal of its first pod is `first`.
fn stateful_set(name: &str, first: usize, replicas: usize, seeds: &[Ipv4Addr]) -> StatefulSet {
    let seeds: Vec<_> = seeds.iter().map(ToString::to_string).collect();
    let at_pod = |name: &str| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}});
    let labels = json!({"app": name});
    let mut env: Vec<_> = ["LISTEN", "RPC", "ADMIN", "API", "PROMETHEUS"]
        .iter()
        .map(|of| at_pod(&format!("GROUP0_{of}_ADDRESS")))
        .collect();
    env.push(json!({"name": "GROUP0_SEEDS", "value": seeds.join(",")}));
    serde_json::from_value(json!({
        "metadata": {"name": name},
        "spec": {
            "replicas": replicas,
            "ordinals": {"start": first},
            "serviceName": name,
            "podManagementPolicy": "Parallel",
            "updateStrategy": {"type": "OnDelete"},
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "node", "image": "group0-node", "env": env}]}},
        },
    }))
    .unwrap()
}

/// The same StatefulSet, with a claim of this storage class for each pod.
fn on_volumes(set: StatefulSet, class: Option<&str>) -> StatefulSet {
    let mut set = serde_json::to_value(set).unwrap();
    set["spec"]["volumeClaimTemplates"] = json!([{
        "metadata": {"name": "data"},
        "spec": {"storageClassName": class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }]);
    set["spec"]["template"]["spec"]["containers"][0]["volumeMounts"] =
        json!([{"name": "data", "mountPath": "/data"}]);
    serde_json::from_value(set).unwrap()
}

/// The same StatefulSet, with nodes that imitate ScyllaDB.
fn as_scylla(set: StatefulSet) -> StatefulSet {
    let mut set = serde_json::to_value(set).unwrap();
    set["spec"]["template"]["spec"]["containers"][0]["ports"] = json!([{"containerPort": 9042}]);
    let env = set["spec"]["template"]["spec"]["containers"][0]["env"].as_array_mut().unwrap();
    env.push(json!({"name": "GROUP0_SCYLLA_RELEASE", "value": "6.0.4"}));
    env.push(json!({"name": "GROUP0_CONSISTENT_CLUSTER_MANAGEMENT", "value": "true"}));
    serde_json::from_value(set).unwrap()
}

fn budget(name: &str) -> PodDisruptionBudget {
    serde_json::from_value(json!({
        "metadata": {"name": name},
        "spec": {"maxUnavailable": 1, "unhealthyPodEvictionPolicy": "AlwaysAllow", "selector": {"matchLabels": {"app": name}}},
    }))
    .unwrap()
}

/// Returns the UID of each pod.
pub fn uids(pods: &[Pod]) -> Vec<String> {
    pods.iter().filter_map(ResourceExt::uid).collect()
}

/// Whether this condition is true.
pub fn is_true(status: &Group0UpgradeStatus, condition: &str) -> bool {
    status.conditions.iter().any(|it| it.type_ == condition && it.status == "True")
}
