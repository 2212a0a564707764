//! Simulates the scheduler and the kubelets for one namespace. Each pod is a real `group0-node`,
//! which runs as a process with the environment from the pod's template. This code makes no
//! decisions of its own: it carries out the desired state from the API server, and reports the
//! actual state.
//!
//! By default, the volume of a pod is a folder on the Kubernetes node where the pod first ran, as
//! with local volumes. If this Kubernetes node is lost, the pod cannot run elsewhere. Volumes of
//! the class [`NETWORK`] can be used on every Kubernetes node, like a disk in a cloud.

use group0_testkit::{binary, subnet::Subnet};
use k8s_openapi::{
    api::{
        coordination::v1::{Lease, LeaseSpec},
        core::v1::{
            Binding, EnvVar, Node, ObjectReference, PersistentVolume, PersistentVolumeClaim, Pod,
        },
        policy::v1::PodDisruptionBudget,
    },
    apimachinery::pkg::apis::meta::v1::MicroTime,
    jiff::{SignedDuration, Timestamp},
};
use kube::{
    Api, Client, ResourceExt as _,
    api::{DeleteParams, ListParams, ObjectMeta, Patch, PatchParams, PostParams, Preconditions},
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, OpenOptions},
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    process::Stdio,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    net::TcpStream,
    process::{Child, Command},
    time::{sleep, timeout},
};

/// The interval at which the simulated kubelets read the pods. It is short compared with the start
/// of a node.
const EVERY: Duration = Duration::from_millis(50);
/// The interval of heartbeats. The control plane considers a Kubernetes node dead if they stop.
const HEARTBEAT: Duration = Duration::from_secs(10);
/// The storage class of volumes that move with their pod.
pub const NETWORK: &str = "network";
/// How long a volume of the class [`NETWORK`] takes to move to another Kubernetes node. In clouds
/// this takes minutes. Here it is long enough for the other database nodes to mark their moving
/// peer as down.
const MOVES_IN: SignedDuration = SignedDuration::from_secs(25);
/// The label by which local volumes name their Kubernetes node.
const HOSTNAME: &str = "kubernetes.io/hostname";
/// The image in the reported status of a pod.
const IMAGE: &str = "group0-node";

/// The lost Kubernetes nodes, by number. Clones share them.
#[derive(Clone, Default)]
pub struct Machines(Arc<Mutex<BTreeSet<usize>>>);

impl Machines {
    fn lost(&self) -> MutexGuard<'_, BTreeSet<usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Simulates that this Kubernetes node is permanently without power.
    pub fn lose(&self, machine: usize) {
        self.lost().insert(machine);
    }
}

/// The simulated scheduler and kubelets of one namespace.
pub struct Kubelet {
    client: Client,
    namespace: String,
    folder: PathBuf,
    subnet: Subnet,
    /// The addresses of real ScyllaDB nodes, one for each pod. Empty if the pods run as local
    /// processes instead.
    scylla: Vec<Ipv4Addr>,
    machines: usize,
    gone: Machines,
    /// The volumes, by the UID of their PersistentVolumeClaim.
    volumes: BTreeMap<String, Volume>,
    running: BTreeMap<String, Running>,
    beaten: Option<Instant>,
}

struct Volume {
    /// The number of the Kubernetes node that has it now.
    machine: usize,
    moves: bool,
}

struct Running {
    uid: String,
    /// The folder with its data.
    folder: PathBuf,
    process: Option<Child>,
    started: Timestamp,
    restarts: u32,
    told: Option<Value>,
}

impl Kubelet {
    /// Creates a simulation with the given number of Kubernetes nodes (`machines`). [`Self::run`]
    /// registers these nodes with the API server. The processes of the pods keep their files below
    /// `folder`.
    pub fn new(
        client: &Client,
        namespace: &str,
        folder: PathBuf,
        subnet: Subnet,
        machines: usize,
        gone: Machines,
    ) -> Self {
        let (client, namespace) = (client.clone(), namespace.to_owned());
        let (volumes, running) = (BTreeMap::new(), BTreeMap::new());
        let scylla = scylla_nodes();
        Self {
            client,
            namespace,
            folder,
            subnet,
            scylla,
            machines,
            gone,
            volumes,
            running,
            beaten: None,
        }
    }

    /// Runs the simulation until the returned future is dropped. The processes of the pods end
    /// then, too.
    pub async fn run(mut self) {
        self.register().await;
        loop {
            self.beat().await;
            // A failed request is repeated in the next pass. Tests break the API server only for
            // the operator.
            if let Ok(pods) = self.pods().list(&ListParams::default()).await {
                for pod in &pods.items {
                    self.attend(pod).await;
                }
                self.running.retain(|name, _| pods.items.iter().any(|pod| pod.name_any() == *name));
            }
            sleep(EVERY).await;
        }
    }

    fn pods(&self) -> Api<Pod> {
        Api::namespaced(self.client.clone(), &self.namespace)
    }

    fn machine(&self, number: usize) -> String {
        machine_name(&self.namespace, number)
    }

    /// The Kubernetes nodes that work, beginning with `first`.
    fn machines_from(&self, first: usize) -> impl Iterator<Item = usize> {
        let lost = self.gone.lost().clone();
        (0..self.machines)
            .map(move |more| (first + more) % self.machines)
            .filter(move |number| !lost.contains(number))
    }

    async fn register(&self) {
        let (machines, leases) = (Api::<Node>::all(self.client.clone()), self.leases());
        for number in 0..self.machines {
            let name = self.machine(number);
            let labels = Some([(HOSTNAME.to_owned(), name.clone())].into());
            let metadata = ObjectMeta { name: Some(name), ..ObjectMeta::default() };
            let node =
                Node { metadata: ObjectMeta { labels, ..metadata.clone() }, ..Node::default() };
            machines.create(&PostParams::default(), &node).await.unwrap();
            let ready = json!({"status": {"conditions": [{"type": "Ready", "status": "True", "reason": "StandIn",
                "lastHeartbeatTime": Timestamp::now(), "lastTransitionTime": Timestamp::now()}]}});
            machines
                .patch_status(&self.machine(number), &PatchParams::default(), &Patch::Merge(ready))
                .await
                .unwrap();
            leases.create(&PostParams::default(), &Lease { metadata, spec: None }).await.unwrap();
        }
    }

    fn leases(&self) -> Api<Lease> {
        Api::namespaced(self.client.clone(), "kube-node-lease")
    }

    async fn beat(&mut self) {
        if self.beaten.is_some_and(|at| at.elapsed() < HEARTBEAT) {
            return;
        }
        self.beaten = Some(Instant::now());
        for number in self.machines_from(0) {
            let spec =
                LeaseSpec { renew_time: Some(MicroTime(Timestamp::now())), ..LeaseSpec::default() };
            let lease = json!({ "spec": spec });
            let _ = self
                .leases()
                .patch(&self.machine(number), &PatchParams::default(), &Patch::Merge(lease))
                .await;
        }
    }

    async fn attend(&mut self, pod: &Pod) {
        let (name, uid) = (pod.name_any(), pod.uid().unwrap_or_default());
        if self.is_on_lost_machine(pod) {
            // No kubelet is left there that could end the process properly or report its end.
            return drop(self.running.remove(&name));
        }
        if pod.metadata.deletion_timestamp.is_some() {
            return self.end(&name, &uid).await;
        }
        if pod.spec.as_ref().is_none_or(|spec| spec.node_name.is_none()) {
            return self.bind(pod).await;
        }
        if self.running.get(&name).is_none_or(|running| running.uid != uid) {
            let folder = self.folder.join(self.claim(pod).await.unwrap_or_else(|| name.clone()));
            let fresh = Running {
                uid,
                folder,
                process: None,
                started: Timestamp::now(),
                restarts: 0,
                told: None,
            };
            self.running.insert(name.clone(), fresh);
        }
        self.keep_running(pod, &name);
        self.tell(pod, &name).await;
    }

    fn is_on_lost_machine(&self, pod: &Pod) -> bool {
        let machine = pod.spec.as_ref().and_then(|spec| spec.node_name.as_ref());
        machine.is_some_and(|machine| {
            self.gone.lost().iter().any(|lost| self.machine(*lost) == *machine)
        })
    }

    /// The UID of the claim for the pod's data, if it has one.
    async fn claim(&self, pod: &Pod) -> Option<String> {
        let volumes = pod.spec.as_ref()?.volumes.as_ref()?;
        let name = volumes
            .iter()
            .find_map(|volume| Some(&volume.persistent_volume_claim.as_ref()?.claim_name))?;
        let claims: Api<PersistentVolumeClaim> =
            Api::namespaced(self.client.clone(), &self.namespace);
        claims.get_opt(name).await.ok()??.uid()
    }

    /// Creates the volume for a pod's PersistentVolumeClaim. Returns `None` if a request failed.
    async fn provision(&self, pod: &Pod, uid: &str, machine: usize) -> Option<Volume> {
        let volumes = pod.spec.as_ref()?.volumes.as_ref()?;
        let claim = volumes
            .iter()
            .find_map(|volume| Some(&volume.persistent_volume_claim.as_ref()?.claim_name))?;
        let claims: Api<PersistentVolumeClaim> =
            Api::namespaced(self.client.clone(), &self.namespace);
        let class = claims.get(claim).await.ok()?.spec?.storage_class_name;
        let moves = class.as_deref() == Some(NETWORK);
        let here = json!([{"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": [self.machine(machine)]}]}]);
        let mut volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": format!("pv-{uid}")}, "spec": {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "claimRef": {"namespace": self.namespace, "name": claim, "uid": uid},
            "local": {"path": "/data"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": here}},
        }});
        if moves {
            volume["spec"]["storageClassName"] = json!(NETWORK);
            volume["spec"].as_object_mut()?.remove("nodeAffinity");
            volume["spec"].as_object_mut()?.remove("local");
            volume["spec"]["hostPath"] = json!({"path": "/data"});
        }
        let volumes = Api::<PersistentVolume>::all(self.client.clone());
        volumes
            .patch(
                &format!("pv-{uid}"),
                &PatchParams::apply("test").force(),
                &Patch::Apply(&volume),
            )
            .await
            .ok()?;
        let bound = json!({"spec": {"volumeName": format!("pv-{uid}")}});
        claims.patch(claim, &PatchParams::default(), &Patch::Merge(bound)).await.ok()?;
        Some(Volume { machine, moves })
    }

    /// Binds the pod to a Kubernetes node that works and can use the pod's volume.
    async fn bind(&mut self, pod: &Pod) {
        let name = pod.name_any();
        let Some(mut machine) = self.machines_from(ordinal(&name)).next() else { return };
        if let Some(claim) = self.claim(pod).await {
            if !self.volumes.contains_key(&claim) {
                let Some(volume) = self.provision(pod, &claim, machine).await else { return };
                self.volumes.insert(claim.clone(), volume);
            }

            let Some(volume) = self.volumes.get_mut(&claim) else { return };
            if volume.moves && volume.machine != machine {
                let created = pod.creation_timestamp().map(|time| time.0);
                if created.is_some_and(|at| Timestamp::now().duration_since(at) < MOVES_IN) {
                    return;
                }
                volume.machine = machine;
            }
            machine = volume.machine;
        }
        if self.gone.lost().contains(&machine) {
            return;
        }
        let target = ObjectReference {
            kind: Some("Node".into()),
            name: Some(self.machine(machine)),
            ..ObjectReference::default()
        };
        let binding = Binding {
            metadata: ObjectMeta { name: Some(name.clone()), ..ObjectMeta::default() },
            target,
        };
        let _: Result<Value, _> = self
            .pods()
            .create_subresource("binding", &name, &PostParams::default(), &binding)
            .await;
    }

    async fn end(&mut self, name: &str, uid: &str) {
        if let Some(Running { process: Some(mut process), .. }) = self.running.remove(name) {
            terminate(&mut process).await;
        }
        if !self.has_budget_noticed(name).await {
            return;
        }

        let preconditions = Preconditions { uid: Some(uid.into()), resource_version: None };
        let now = DeleteParams { grace_period_seconds: Some(0), ..DeleteParams::default() };
        let _ = self.pods().delete(name, &now.preconditions(preconditions)).await;
    }

    /// Whether no disruption budget still expects this pod to end. A real pod takes seconds to end.
    /// If its successor comes sooner, the budget misses the end, and refuses evictions for two minutes.
    async fn has_budget_noticed(&self, pod: &str) -> bool {
        let api = Api::<PodDisruptionBudget>::namespaced(self.client.clone(), &self.namespace);
        let Ok(budgets) = api.list(&ListParams::default()).await else { return false };

        let mut expected = budgets.into_iter().filter_map(|budget| budget.status?.disrupted_pods);
        !expected.any(|pods| pods.contains_key(pod))
    }

    /// Starts the process again after it has ended, as with `restartPolicy: Always`.
    fn keep_running(&mut self, pod: &Pod, name: &str) {
        let (address, logs) = (self.address(name), self.folder.join(name));
        let Some(running) = self.running.get_mut(name) else { return };
        if !self.scylla.is_empty() {
            return;
        }
        match running.process.as_mut().map(Child::try_wait) {
            Some(Ok(None)) => return,
            Some(_) => running.restarts += 1,
            None => {}
        }
        running.process = Some(start(pod, address, &logs, &running.folder));
        running.started = Timestamp::now();
    }

    fn address(&self, name: &str) -> Ipv4Addr {
        let number = ordinal(name);
        self.scylla.get(number).copied().unwrap_or_else(|| self.subnet.host(number))
    }

    async fn tell(&mut self, pod: &Pod, name: &str) {
        let container = pod.spec.as_ref().map(|spec| &spec.containers[0].name);
        let address = self.address(name);
        let ready = !self.scylla.is_empty() || is_ready(address).await;
        let Some(running) = self.running.get_mut(name) else { return };
        let word = if ready { "True" } else { "False" };
        let status = json!({"status": {
            "phase": "Running",
            "podIP": address,
            "podIPs": [{"ip": address}],
            "conditions": [{"type": "Ready", "status": word}, {"type": "ContainersReady", "status": word}],
            "containerStatuses": [{"name": container, "image": IMAGE, "imageID": "", "ready": ready, "started": true,
                "restartCount": running.restarts, "state": {"running": {"startedAt": running.started}}}],
        }});
        if running.told.as_ref() != Some(&status) {
            let pods = Api::<Pod>::namespaced(self.client.clone(), &self.namespace);
            if pods
                .patch_status(name, &PatchParams::default(), &Patch::Strategic(&status))
                .await
                .is_ok()
            {
                running.told = Some(status);
            }
        }
    }
}

/// Returns the addresses of the real ScyllaDB nodes to test against, from the comma-separated list
/// in `GROUP0_SCYLLA_NODES`. If the list is empty, the test uses nodes that imitate ScyllaDB.
pub fn scylla_nodes() -> Vec<Ipv4Addr> {
    let list = std::env::var("GROUP0_SCYLLA_NODES").unwrap_or_default();
    list.split(',').filter(|one| !one.is_empty()).map(|one| one.parse().unwrap()).collect()
}

/// Returns the program in `GROUP0_SCYLLA_PROGRAM`, which starts a real ScyllaDB node. If there is one,
/// it runs in each pod instead of `group0-node`, with the same environment.
pub fn scylla_program() -> Option<PathBuf> {
    std::env::var_os("GROUP0_SCYLLA_PROGRAM").map(PathBuf::from)
}

/// The number at the end of a pod's name.
fn ordinal(name: &str) -> usize {
    name.rsplit('-').next().and_then(|text| text.parse().ok()).unwrap_or_default()
}

/// The name of the Kubernetes node with this number.
pub fn machine_name(namespace: &str, number: usize) -> String {
    format!("{namespace}-{number}")
}

fn start(pod: &Pod, address: Ipv4Addr, logs: &Path, folder: &Path) -> Child {
    fs::create_dir_all(logs).unwrap();
    fs::create_dir_all(folder).unwrap();
    let log = OpenOptions::new().create(true).append(true).open(logs.join("log")).unwrap();
    let variables = pod.spec.iter().flat_map(|spec| &spec.containers[0].env).flatten();
    let value = |variable: &EnvVar| variable.value.clone().unwrap_or_else(|| address.to_string());
    let mut command =
        Command::new(scylla_program().unwrap_or_else(|| binary::group0_node().into()));
    command.env_clear().envs(variables.map(|variable| (variable.name.clone(), value(variable))));
    command.env("GROUP0_WORKDIR", folder).current_dir(folder).kill_on_drop(true);
    command.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap()
}

async fn terminate(process: &mut Child) {
    if let Some(id) = process.id().and_then(|id| rustix::process::Pid::from_raw(id.cast_signed())) {
        let _ = rustix::process::kill_process(id, rustix::process::Signal::TERM);
    }
    if timeout(Duration::from_secs(30), process.wait()).await.is_err() {
        let _ = process.kill().await;
    }
}

/// The result of the readiness probe.
async fn is_ready(address: Ipv4Addr) -> bool {
    if scylla_program().is_some() {
        return TcpStream::connect(SocketAddr::from((address, 9042))).await.is_ok();
    }
    let asked = group0_testkit::http::is_ready((address, 10_000).into());
    timeout(Duration::from_millis(500), asked).await.unwrap_or(false)
}
