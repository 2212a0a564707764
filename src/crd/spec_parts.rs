//! The parts of `spec`.

use super::meta::TimeSchema;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{KubeSchema, core::Duration};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;
use std::time;

/// The pattern of a duration.
pub const DURATION: &str = r"^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$";
/// The longest duration in an option.
pub(crate) const DURATION_MAX: time::Duration = time::Duration::from_hours(10 * 365 * 24);
/// The pattern of a time of the day.
pub const HOUR: &str = "^([01][0-9]|2[0-3]):[0-5][0-9]$";
pub(crate) const RELEASE: &str = r"^[0-9]{1,4}\.[0-9]{1,4}(\.[0-9]{1,4})?$";
/// The pattern of a host id.
pub const HOST_ID: &str = "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$";
/// The pattern of the name of an object: a DNS subdomain.
pub const OBJECT_NAME: &str = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";

/// The cluster: its StatefulSets, and how the operator reaches its nodes.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ClusterRef {
    /// The StatefulSets that together form the cluster: one, or one for each rack. They must be in
    /// the namespace of this Group0Upgrade. The list may change as long as one name stays, except
    /// during a recovery, or during the upgrade of the dialect Group0.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 63)))]
    #[x_kube(validation = Rule::new("self.exists(name, name in oldSelf)").message("statefulSets cannot be changed as a whole: keep one of them, or create another Group0Upgrade for another cluster"))]
    #[x_kube(validation = Rule::new("self.all(a, self.exists_one(b, a == b))").message("a StatefulSet is named twice"))]
    pub stateful_sets: Vec<String>,
    /// The software that the nodes run. Set ScyllaDB for a ScyllaDB cluster: the default, Group0,
    /// is for group0-node.
    #[serde(default)]
    #[x_kube(validation = Rule::new("self == oldSelf").message("dialect cannot be changed: create another Group0Upgrade for another cluster"))]
    pub dialect: Dialect,
    /// For ScyllaDB clusters only: how the operator reaches the nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scylla: Option<ScyllaAccess>,
    /// The container in which the node runs. For the dialect Group0, the operator sets two environment
    /// variables in this container: GROUP0_CONSISTENT_CLUSTER_MANAGEMENT and
    /// GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD. In a ScyllaDB pod without this container, the
    /// operator finds the server by its name, its image, its CQL port or its volume.
    #[serde(default = "container")]
    #[schemars(length(min = 1, max = 63))]
    pub container: String,
    /// For the dialect Group0 only: the port of the node's Admin service.
    #[serde(default = "admin_port")]
    #[schemars(range(min = 1, max = 65535))]
    pub admin_port: u16,
    /// A Secret with the client certificate for the Admin service (tls.crt, tls.key, ca.crt). If
    /// absent, the operator connects without TLS. For ScyllaDB clusters, the certificate is used
    /// for CQL. If the ScyllaDB nodes require no client certificate, ca.crt alone is enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub tls_secret_ref: Option<String>,
}

impl ClusterRef {
    /// A reference to these StatefulSets, with all other fields at their defaults.
    pub fn new(stateful_sets: Vec<String>) -> Self {
        let (container, admin_port) = (container(), admin_port());
        Self {
            stateful_sets,
            dialect: Dialect::default(),
            scylla: None,
            container,
            admin_port,
            tls_secret_ref: None,
        }
    }
}

/// The software that the nodes run. It decides how the cluster is upgraded to Raft.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Dialect {
    /// Nodes that offer the gRPC Admin service, such as group0-node. The operator restarts them
    /// with the setting consistent_cluster_management, and their schema is upgraded to Raft.
    #[default]
    Group0,
    /// ScyllaDB. Its schema is upgraded to Raft on 5.2 and 5.4, and its topology from 6.0 on.
    #[serde(rename = "ScyllaDB")]
    ScyllaDb,
}

impl Dialect {
    /// The pause between two requests to a node that reports no change.
    pub(crate) const fn poll_every(self) -> std::time::Duration {
        std::time::Duration::from_secs(match self {
            Self::Group0 => 1,
            // Each poll reads several tables.
            Self::ScyllaDb => 2,
        })
    }
}

/// How the operator reaches ScyllaDB nodes: at the addresses of their pods, or else through
/// port-forwards.
#[skip_serializing_none]
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ScyllaAccess {
    /// The port of CQL.
    #[serde(default = "cql_port")]
    #[schemars(range(min = 1, max = 65535))]
    pub cql_port: u16,
    /// The port of the REST API.
    #[serde(default = "api_port")]
    #[schemars(range(min = 1, max = 65535))]
    pub api_port: u16,
    /// A Secret with the username and password of a CQL role that may read the `system` keyspace.
    /// A recovery needs a superuser. Leave it out if the nodes need no authentication.
    #[schemars(length(min = 1, max = 253))]
    pub credentials_secret_ref: Option<String>,
    /// A ConfigMap with the certificate authority of the nodes, in the key ca-bundle.crt or ca.crt.
    /// CQL then uses TLS, and the Secret in tlsSecretRef needs no ca.crt.
    #[schemars(length(min = 1, max = 253))]
    pub ca_config_map_ref: Option<String>,
    /// Accept every certificate that the authority has issued, whatever name it has.
    pub skip_name_check: Option<bool>,
}

impl Default for ScyllaAccess {
    fn default() -> Self {
        Self {
            cql_port: cql_port(),
            api_port: api_port(),
            credentials_secret_ref: None,
            ca_config_map_ref: None,
            skip_name_check: None,
        }
    }
}

fn cql_port() -> u16 {
    9042
}

fn api_port() -> u16 {
    10_000
}

fn container() -> String {
    "node".into()
}

fn admin_port() -> u16 {
    7001
}

/// Whether a person must approve the point of no return.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// The run continues when all safety checks pass.
    #[default]
    Automatic,
    /// The run also needs the approval of a person before the point of no return.
    Supervised,
}

/// The rolling restart that prepares ScyllaDB nodes for an upgrade to Raft.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct RollSpec {
    /// After the approval, change the key in the ConfigMap, and evict each pod that needs it, one at a
    /// time. If the nodes require authentication, first give system_auth enough replicas, and repair it.
    /// No eviction takes the majority of group 0, QUORUM, LOCAL_QUORUM or authentication away.
    #[serde(default)]
    pub enabled: bool,
    /// Deprecated: use eviction.ignoreKeyspaces. The keyspaces of both lists may become unavailable during any stop.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 192)))]
    pub ignore_keyspaces: Vec<String>,
}

/// How fast the rolling restart may go.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Pacing {
    /// Seconds that must pass between the restarts of two nodes.
    #[serde(default)]
    #[schemars(range(max = 86400))]
    pub min_seconds_between_nodes: u32,
    /// How long the cluster must stay continuously healthy, in seconds. The operator waits for this
    /// period before it restarts the next node, and before the point of no return. Healthy means
    /// that all nodes see each other as up and have exchanged their schemas. For a new release of
    /// ScyllaDB, 0 means two minutes for each pod.
    #[serde(default)]
    #[schemars(range(max = 86400))]
    pub bake_seconds: u32,
}

/// The days and hours in which the operator may restart nodes and pass the point of no return.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Window {
    /// The days on which the window opens; empty means every day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 7))]
    pub days: Vec<Weekday>,
    /// When the window opens, as HH:MM.
    #[schemars(regex(pattern = HOUR), length(max = 5))]
    pub start: String,
    /// When the window closes, as HH:MM. If that is not later than start, the window closes on the
    /// next day.
    #[schemars(regex(pattern = HOUR), length(max = 5))]
    pub end: String,
    /// The time zone of start and end, by its name in the IANA database, such as Europe/Berlin.
    #[serde(default = "utc")]
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: String,
}

fn utc() -> String {
    "UTC".into()
}

/// A day of the week.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "their names say it all")]
pub enum Weekday {
    Monday,
    Tuesday,
    Wednesday,
    Thursday,
    Friday,
    Saturday,
    Sunday,
}

/// Time limits: for a restarted node to become ready, for the run to make progress, and for a call
/// to a node.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Deadlines {
    /// How long a restarted node may take to become ready. ScyllaDB gets at least 30 minutes to serve.
    #[serde(default = "pod_ready")]
    #[x_kube(validation = Rule::new("duration(self) >= duration('1s')").message("must be at least 1s"))]
    #[schemars(with = "String", regex(pattern = DURATION), length(max = 32))]
    pub pod_ready: Duration,
    /// The run counts as stalled after this much time without any progress. The total duration of
    /// the run does not matter.
    #[serde(default = "no_progress")]
    #[x_kube(validation = Rule::new("duration(self) >= duration('1s')").message("must be at least 1s"))]
    #[schemars(with = "String", regex(pattern = DURATION), length(max = 32))]
    pub no_progress: Duration,
    /// How long one call to a node may take.
    #[serde(default = "rpc")]
    #[x_kube(validation = Rule::new("duration(self) >= duration('100ms') && duration(self) <= duration('1m')").message("must be from 100ms to 1m"))]
    #[schemars(with = "String", regex(pattern = DURATION), length(max = 32))]
    pub rpc: Duration,
}

impl Default for Deadlines {
    fn default() -> Self {
        Self { pod_ready: pod_ready(), no_progress: no_progress(), rpc: rpc() }
    }
}

fn pod_ready() -> Duration {
    time::Duration::from_mins(5).into()
}

fn no_progress() -> Duration {
    time::Duration::from_mins(2).into()
}

fn rpc() -> Duration {
    time::Duration::from_secs(5).into()
}

/// The CEL rule that lists the safety checks (guards) that may be overridden. A test compares this
/// list with the guards of the planner.
const OVERRIDABLE: &str = "self in ['OnDelete', 'OrderedReady', 'TemplateChanged', 'Scaling', \
                           'OneBudget', 'LeftoverRun', 'ClockOff', 'OneRelease', 'DiskFull', \
                           'ForeignMembers', 'DonorBehindKnownCommit']";

/// The override of one preflight check.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct GuardOverride {
    /// The name of the safety check, as in status.plan.
    #[schemars(length(min = 1, max = 63))]
    #[x_kube(validation = Rule::new(OVERRIDABLE).message("this safety check cannot be overridden; these can: OnDelete, OrderedReady, TemplateChanged, Scaling, OneBudget, LeftoverRun, ClockOff, OneRelease, DiskFull, ForeignMembers, DonorBehindKnownCommit"))]
    pub guard: String,
    /// Why the upgrade may continue although the safety check fails.
    #[schemars(length(min = 1, max = 1024))]
    pub reason: String,
    /// When the override ends.
    #[schemars(with = "TimeSchema")]
    pub expires_at: Time,
}

/// Backups of each node's schema: the rows of its schema tables, with their timestamps. The
/// operator makes them before the point of no return, and before a recovery changes anything. It
/// makes none for ScyllaDB clusters.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// Whether backups are made.
    #[serde(default = "yes")]
    pub enabled: bool,
    /// The prefix of the names of the ConfigMaps that hold the backups. The backup of a pod is in
    /// the ConfigMap PREFIX-POD. A backup that does not fit into one ConfigMap continues in
    /// PREFIX-POD-2 and so on. The default is the name of this Group0Upgrade followed by -schema.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = OBJECT_NAME), length(min = 1, max = 180))]
    pub config_map_name: Option<String>,
}

impl Default for Backup {
    fn default() -> Self {
        Self { enabled: true, config_map_name: None }
    }
}

fn yes() -> bool {
    true
}

/// The actions that the operator may take when nodes are permanently lost, or when a node was left
/// in recovery mode.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    /// What the operator does when nodes are permanently lost. Disabled: only report the loss.
    /// Approve: prepare a recovery plan and wait for approval. Automatic: carry out the plan as
    /// soon as the loss of each node is proven. For ScyllaDB, that covers one node of a plain StatefulSet
    /// at a time, while the majority lives and no row is lost.
    #[serde(default)]
    pub mode: RecoveryMode,
    /// How long a host must be unresponsive before it counts as permanently lost by itself. Kubernetes
    /// must also prove the loss: the volume is deleted, or the Kubernetes node of a local volume is out
    /// of service or deleted. A declaration in confirmDead needs neither.
    #[serde(default = "dead_after")]
    #[x_kube(validation = Rule::new("duration(self) >= duration('1s')").message("must be at least 1s"))]
    #[schemars(with = "String", regex(pattern = DURATION), length(max = 32))]
    pub dead_after: Duration,
    /// Hosts that a person declares permanently lost. A declaration ends when its host answers again.
    /// To declare that host once more, change its reason. status.declaredLost lists those in force.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub confirm_dead: Vec<ConfirmedDead>,
    /// The hash of the recovery plan that a person approved, copied from status.recovery.planHash.
    /// It permits all that the plan shows, including the deletion of the PVCs that the plan names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 128))]
    pub approved_plan_hash: Option<String>,
    /// Give each lost pod an empty disk and a new node. This deletes the PVCs of the lost hosts. Set it
    /// to false to shrink the cluster instead. ScyllaDB can shrink only in the procedure with
    /// the state recovery.
    #[serde(default = "yes")]
    pub replace_lost_nodes: bool,
    /// For ScyllaDB clusters only: leave the final repair to another tool, such as ScyllaDB Manager.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_repair: bool,
    /// For ScyllaDB clusters only: take no snapshot before a recovery, and load none. A row that ScyllaDB
    /// drops during the recovery is then lost. With toRelease, the snapshot is still taken.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skip_snapshot: bool,
    /// For ScyllaDB clusters only: create a new group 0 on a release that is newer than this operator
    /// knows. Compare the plan with the manual of that release first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_newer_release: bool,
    /// For ScyllaDB clusters only: recover a cluster that uses an experimental feature or a keyspace option
    /// with which no recovery has been tested. Try the recovery on a copy of the cluster first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_untested_features: bool,
    /// For ScyllaDB clusters only: the release with which the survivors rejoin, such as 2026.1. The pod
    /// template must have its image. ScyllaDB does not document this procedure, and this field is your consent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = RELEASE), length(max = 14))]
    pub to_release: Option<String>,
    /// Deprecated: the approval of a plan is the only consent. If this is false, the operator only
    /// describes the recovery of a ScyllaDB cluster. Release 0.5 stored false by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carry_out: Option<bool>,
    /// Deprecated: the approval of a plan is the only consent. If this is false, the operator prints
    /// the commands that delete the PVCs of lost ScyllaDB nodes, and waits for a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delete_lost_claims: Option<bool>,
    /// Deprecated: the approval of a plan is the only consent. If this is false, dryRun also holds
    /// an approved recovery back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub despite_dry_run: Option<bool>,
    /// Deprecated: the approval of a plan is the only consent. If this is false, lost ScyllaDB nodes
    /// get no plan while group 0 has its majority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replace_minority: Option<bool>,
    /// Deprecated: use replaceLostNodes. For ScyllaDB clusters, this field overrides it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub add_nodes: Option<bool>,
}

impl Default for Recovery {
    fn default() -> Self {
        Self {
            mode: RecoveryMode::default(),
            dead_after: dead_after(),
            confirm_dead: Vec::new(),
            approved_plan_hash: None,
            replace_lost_nodes: true,
            carry_out: None,
            delete_lost_claims: None,
            skip_repair: false,
            skip_snapshot: false,
            add_nodes: None,
            allow_newer_release: false,
            allow_untested_features: false,
            despite_dry_run: None,
            to_release: None,
            replace_minority: None,
        }
    }
}

fn dead_after() -> Duration {
    time::Duration::from_mins(5).into()
}

/// How far a recovery may go without a person.
#[derive(JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RecoveryMode {
    /// Only report the loss.
    Disabled,
    /// Prepare the plan and wait until a person approves its hash.
    #[default]
    Approve,
    /// Carry out the recovery plan as soon as every host that it removes is proven lost. ScyllaDB
    /// never gets a new group 0 that way. If somebody has left a group0-node in recovery mode, restart
    /// it in normal mode.
    Automatic,
}

/// A host that a person declares permanently lost.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ConfirmedDead {
    /// The host id.
    #[serde(rename = "hostID")]
    #[schemars(regex(pattern = HOST_ID), length(max = 36))]
    pub host_id: String,
    /// Why the host will not come back.
    #[schemars(length(min = 1, max = 1024))]
    pub reason: String,
}

impl Recovery {
    /// Returns the hosts that `confirmDead` names. Only the journal knows which of these declarations hold.
    pub(crate) fn declared_dead(&self) -> impl Iterator<Item = group0_types::HostId> {
        self.confirm_dead
            .iter()
            .filter_map(|dead| dead.host_id.parse().ok().map(group0_types::HostId))
    }
}
