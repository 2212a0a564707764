//! Defines the reasons for which the operator waits. Each reason is one row of the table below. The
//! status, conditions, events, metrics and the manual are all derived from that table.
//!
//! To add a reason, add its row below and run `UPDATE=1 cargo test --workspace --test plan`. That
//! command writes the reason into `docs/operator/reasons.md`.

use super::{
    blocker_row::{Row, blockers, row},
    finding::{FindingSummary, RefusalCode},
    remedy::Remedy,
    step_failure::StepFailure,
};
use crate::{
    crd::{Dialect, FLAG, HOLD},
    observation::{HostId, NodeName, UpgradeState},
    stored::journal::{Action, ReplanEvent, ReplanReason},
    text::runbook::{Deployment, Runbook},
};
use k8s_openapi::jiff::Timestamp;
use std::fmt;

pub use super::{
    approval::{Approval, Remover},
    blocker_row::Ends,
};

const KEEPS_TRYING: &str =
    "if the cause in the reason lasts, remove it. The operator keeps trying meanwhile";

blockers! {
    /// `spec.paused` is set. Ends when it is unset.
    Paused: ByDecision => row("spec.paused is set, so the operator begins no action: unset it to \
                               continue")
    .next(Remedy::change("continue the upgrade").plugin("resume")),
    /// `spec.dryRun` is set: `status.plan` shows the steps and the result of each preflight check, and
    /// nothing is changed. Ends when `spec.dryRun` is unset.
    DryRun: AsSpecified => row("spec.dryRun is set, so the operator only shows its plan and \
                                changes nothing: unset it to begin")
    .next(Remedy::wait("nothing, unless you want to begin. Then unset spec.dryRun")),
    /// `spec.window` is closed. Ends at the time in the message.
    OutsideWindow { until: Timestamp }: AsSpecified => row(format!(
        "the next step waits until {until}, when spec.window opens"
    ))
    .next(Remedy::wait_until(*until)),
    /// The time zone of `spec.window` is unknown, so the window never opens. Ends when the name of
    /// the time zone is corrected.
    WindowUnknown { zone: String }: ByDecision => row(format!(
        "the time zone '{zone}' in spec.window.timeZone is not in the IANA database, so the \
         window never opens"
    )).so(Remedy::change(
        "use a name such as Europe/Berlin"
    )),
    /// `pacing.minSecondsBetweenNodes` has not passed since the last restart. Ends at the time in
    /// the message.
    Pacing { until: Timestamp }: AsSpecified => row(format!(
        "the next restart waits until {until}, because spec.pacing.minSecondsBetweenNodes requires \
         a pause between two restarts"
    ))
    .next(Remedy::wait_until(*until)),
    /// The nodes have not been healthy for `pacing.bakeSeconds` without a break yet. Ends at the
    /// time in the message.
    Baking { until: Timestamp }: AsSpecified => row(format!(
        "the next step waits until {until}, because all nodes must first stay healthy for \
         spec.pacing.bakeSeconds"
    ))
    .next(Remedy::wait_until(*until)),
    /// The operator waits for a person's approval, either to pass the point of no return or to
    /// carry out a recovery plan. Ends when `spec.approvedRunID` or `recovery.approvedPlanHash` is
    /// set to the value in the message.
    AwaitingApproval { of: Approval }: ByDecision => match of {
        Approval::Run { .. } | Approval::Topology { .. } | Approval::Roll { .. } | Approval::Schema { .. } | Approval::Release { .. }
        | Approval::DatabaseRecovery { .. } | Approval::Removal { .. } => row(of.to_string()),
        Approval::Plan { .. } => row(of.to_string()).page("Approve"),
    }.next(Remedy::irreversible("review and approve the plan").plugin("approve")),
    /// `spec.cancel` was set after the point of no return, and the upgrade continues. Ends when
    /// `spec.cancel` is unset.
    CancelRefused: ByItself => row(
        "spec.cancel has no effect, because it was set after the point of no return. The upgrade \
         continues."
    ).so(Remedy::change(
        "unset spec.cancel"
    ).plugin("retry")),
    /// The run is cancelled. Ends when `spec.cancel` is unset: a new run begins.
    Cancelled: ByDecision => row(
        "the upgrade was cancelled"
    ).so(Remedy::change(
        "unset spec.cancel to begin it again"
    ).plugin("retry")),

    /// A problem prevents the topology of this ScyllaDB cluster from being upgraded to Raft;
    /// `group0-operator check` reports the same problem. Ends when the problem is fixed.
    ClusterNotReady { finding: FindingSummary }: ByItself => row(if finding.nodes.is_empty() {
        finding.message.clone()
    } else {
        format!("{}: {}", finding.nodes.join(", "), finding.message)
    }),
    /// Some pods of a StatefulSet do not have its present pod template yet. Ends when the rolling
    /// restart that replaces them is finished.
    RollUnderWay { set: String }: ByItself => row(format!(
        "some pods of the StatefulSet {set} do not have its present pod template yet"
    )).so(Remedy::wait(
        "wait until a rolling restart has recreated them, or recreate them yourself"
    )),
    /// A ScyllaDB pod that the operator has evicted is not back yet. Ends when it serves, all nodes see it
    /// up, and it has caught up in group 0.
    RollWaits { why: String }: ByItself => row(format!("the rolling restart waits for {why}")),
    /// Another writer has reverted the same change of `scylla.yaml` or of a pod template again and again, so the
    /// operator no longer repeats it. Ends when the object has the change, or when that writer is
    /// [suspended](gitops.md#if-a-change-is-reverted).
    ChangeReverted { action: Action, fix: String }: ByRepair => row(format!(
        "another writer keeps reverting this change: {action}. {fix}. Restart no node until then"
    ))
    .next(Remedy::change("stop the other writer, then continue").plugin("retry")),
    /// The next step depends on the `scylla.yaml` with which a ScyllaDB node would start. Ends when its
    /// ConfigMap can be read.
    ConfigurationUnread { node: NodeName, why: String }: ByItself => row(format!(
        "the next step needs scylla.yaml of {node}, which cannot be read: {why}"
    )).of(node)
    .next(Remedy::look(KEEPS_TRYING)),
    /// The next ScyllaDB pod of a rolling restart must not stop. Ends when the cause in the message does.
    StopRefused { why: String }: ByItself => row(format!("the next pod must not stop now: {why}")),
    /// No ScyllaDB pod of a rolling restart may stop, although all nodes are up. Ends when a person has made the change
    /// in the message.
    StopNeedsChange { why: String }: ByRepair => row(format!("the next pod must not stop: {why}")),
    /// A ScyllaDB pod that the operator has evicted is not back after 30 minutes, or still forces gossip. Ends
    /// when it serves without that key.
    RollFailed { pod: String, why: String }: ByRepair => row(format!(
        "{pod} has failed after its restart, so no further pod stops: {why}."
    )).so(Remedy::change(format!(
        "read its log with `kubectl logs --all-containers {pod}`, also with --previous, and fix \
         the cause. Then delete the pod once `kubectl group0 ok-to-stop {pod}` says yes"
    ))),
    /// With `spec.rollout`, a pod starts, clients are counted, or `spec.pacing` applies. Ends by itself, or with
    /// `RolloutHalted`.
    RolloutWaits { why: String }: AsSpecified => row(format!("the rollout waits for {why}")),
    /// The new image or `scylla.yaml` must reach no further pod. Ends with the commit that the message names.
    RolloutRefused { why: String }: ByRepair => row(format!("no further pod gets the change: {why}")),
    /// `spec.rollout` is on, but the StatefulSet lacks `OnDelete`, the `ScyllaCluster` lacks the readiness gate, or the
    /// server's container is not found. Ends with the change that the message names.
    RolloutUnguarded { why: String }: ByRepair => row(format!("spec.rollout protects nothing yet: {why}"))
    .next(Remedy::change("make the change that the reason names")),
    /// A pod has failed with the new image or `scylla.yaml`. Ends when the change is reverted or corrected.
    RolloutHalted { pod: String, why: String, way: String, remedy: Box<Remedy> }: ByRepair => row(format!(
        "the rollout has halted at {pod}: {why}. {way}"
    ))
    .next((**remedy).clone()),
    /// scylla-operator may replace a node by itself. If it did so during the upgrade, both the
    /// replacement and the upgrade would hang. Ends when automatic replacement is turned off.
    NodesReplaced { set: String, remedy: String }: ByRepair => row(format!(
        "scylla-operator may replace nodes of the StatefulSet {set} by itself: {remedy}"
    ))
    .next(Remedy::change(remedy)),
    /// The node of a pod has left the cluster, and the pod is still there. Ends when `replicas` is
    /// lowered, or when the pod gets an empty volume.
    ScaleDownDue { node: NodeName }: AsSpecified => row(format!(
        "the node of {node} has left the cluster, and its pod waits for the scale-down"
    )).of(node),
    /// A repair or a topology change is under way on a node. Ends when it is finished.
    WorkUnderWay { node: NodeName, what: String }: ByItself => row(format!(
        "{node} reports that {what}"
    )).so(Remedy::wait(
        "wait until this is finished"
    )).of(node),
    /// Too few nodes have received recent heartbeats from the members listed in the message. Before
    /// the topology is upgraded to Raft, heartbeats must prove that every member is alive. Ends by itself
    /// if the listed members are alive.
    NoProofOfLife { hosts: Vec<HostId> }: ByItself => row(format!(
        "waiting for heartbeats to prove that these hosts are alive: {}. If one of them is down, \
         start it",
        hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    )),
    /// The operator has asked a node to upgrade the topology to Raft, but no node reports the upgrade
    /// yet. Ends by itself, when a node reports the upgrade. If no node does so by the time in the
    /// message, the operator repeats the request.
    TopologyRequested { until: Timestamp }: ByItself => row(format!(
        "the operator has asked a node to upgrade the topology to Raft; if no node reports the \
         upgrade by {until}, the operator asks again"
    ))
    .next(Remedy::wait_until(*until)),
    /// A node does not answer while the topology is upgraded to Raft, and the upgrade needs every node.
    /// Ends when the node is up again.
    NodeNeeded { name: String }: ByItself => row(format!(
        "{name} does not answer, and the upgrade needs every node."
    )).so(Remedy::change(
        "start this node again. Do not replace it, and do not delete its PVC"
    )),
    /// The topology is on Raft, but nodes must not be added, removed or replaced yet. Ends a
    /// minute after the last node has completed the upgrade.
    TopologySettling { until: Timestamp }: AsSpecified => row(format!(
        "every node has upgraded its topology to Raft: do not add, remove or replace nodes until \
         {until}"
    ))
    .next(Remedy::wait_until(*until)),

    /// Nodes of a ScyllaDB cluster are declared lost, and the problem in the
    /// message prevents or interrupts their recovery. Ends when that problem is fixed.
    RecoveryRefused { code: RefusalCode, nodes: Vec<String>, why: String }: ByRepair => row(if nodes.is_empty() {
        why.clone()
    } else {
        format!("{}: {why}", nodes.join(", "))
    }),
    /// A ScyllaDB cluster has permanently lost nodes, and the operator cannot carry out the plan for them.
    /// Ends when the cause in the message is gone, or when people have followed the plan. If the cause is a stored
    /// `recovery.carryOut: false`, it also ends when that field is true or removed.
    RecoveryByHand { why: &'static str, keeps_group: bool }: ByRepair => row(if *keeps_group {
        format!("group 0 has its majority, but the operator cannot replace the lost nodes: {why}")
    } else {
        format!(
            "group 0 has lost its majority and needs a recovery: run group0-operator recovery-plan \
             and follow the steps that it prints; {why}"
        )
    })
    .next(Remedy::look(
        "do what the reason says, or follow the plan by hand"
    ).plugin("plan")),
    /// The operator carries out the recovery of a ScyllaDB cluster, but leaves the command in
    /// `status.recovery.due` to a person. Ends when the nodes show its effect.
    RecoveryNeedsCommand { why: &'static str }: ByRepair => row(format!(
        "the recovery waits for a person: {why}"
    )),
    /// A step in the recovery of a ScyllaDB cluster has failed, and is not repeated. Ends when a person
    /// has done what the message says.
    RecoveryStepFailed { step_failure: StepFailure }: ByRepair => row(step_failure.to_string()),
    /// Audit writes of logins wait for a lost ScyllaDB node, and block its replacement. Ends at the
    /// time that the message states, or when each node that has such writes has restarted.
    RecoveryAwaitsAuditWrites { why: String }: AsSpecified => row(why.clone())
    .next(Remedy::wait(
        "wait until the time that the reason states, or restart the nodes at the cost that it \
         names"
    )),
    /// The operator waits for the effect of a step in the recovery of a ScyllaDB cluster. Removing
    /// a node or starting a node may take hours. Ends when the nodes show the effect.
    RecoveryStepRunning { step: String }: AsSpecified => row(format!(
        "the recovery of group 0 waits for the end of this step: {step}"
    )),

    /// A node reports that another operator process with a newer epoch has taken over, so this
    /// process has stopped acting. Ends by itself, when an operator process takes over again with
    /// an even newer epoch.
    NewerOperator { node: NodeName, epoch: u64 }: AsSpecified => row(format!(
        "{node} reports that another operator process has taken over (epoch {epoch}), so this \
         process has stopped acting"
    )).of(node),
    /// The outcome of an earlier action is not known. Ends by itself, once the operator sees the
    /// outcome or has made sure that the action can no longer take effect.
    IntentOpen { action: Action }: ByItself => row(if action.is_lost() {
        "making sure that no request of an earlier Group0Upgrade can still take effect".into()
    } else {
        format!("waiting until it is known whether an earlier action took effect: {action}")
    }),
    /// The last attempt at the present action failed. Ends by itself, once the problem in the
    /// message is gone: the operator tries again.
    NotDone { action: Action, why: String }: ByItself => row(format!(
        "an action failed and will be repeated: {action}; reason: {why}"
    ))
    .next(Remedy::look(KEEPS_TRYING)),
    /// The operator checks each plan by separate rules before it acts. These rules forbid the
    /// present plan, so the operator does nothing. A forbidden plan is a defect of the operator, so
    /// report it. Ends when a later plan passes the rules.
    AuditFailed { violation: String }: ByRepair => row(format!(
        "the operator does nothing, because its own safety rules forbid what it has planned: \
         {violation}. This is a defect of the operator: report it"
    ))
    .next(Remedy::look(
        "report this defect, and attach the output of this command"
    ).plugin("report")),
    /// The schema of a node is not backed up yet. Ends by itself, with the backup.
    BackupPending { node: NodeName }: ByItself => row(format!(
        "the upgrade waits until the schema of {node} is backed up"
    )).of(node),
    /// The first pod that was restarted with `consistent_cluster_management` did not become ready,
    /// and the operator rolls this setting back. Ends when a person fixes the cause and then
    /// changes `spec` or the pod template.
    CanaryFailed { node: NodeName, why: String }: ByDecision => row(format!(
        "{node} did not become ready with consistent_cluster_management, so the operator rolls \
         this setting back. Cause: {why}. After you have fixed the cause, any change of spec or of \
         the pod template makes the operator try again"
    )).of(node)
    .next(Remedy::change(format!(
        "remove the cause for which {node} did not become ready, and begin again"
    )).plugin("retry")),

    /// A StatefulSet cannot be read, or only in an outdated version. Ends when its present version
    /// is read.
    SetUnknown { set: String, why: String }: ByItself => row(format!(
        "the StatefulSet {set} cannot be read: {why}"
    ))
    .next(Remedy::look(KEEPS_TRYING)),
    /// Another `Group0Upgrade` owns a StatefulSet. Ends when the owner's run is cancelled, or when
    /// one of the two `Group0Upgrade` objects is deleted.
    ClusterTaken { set: String, by: String }: ByDecision => row(format!(
        "the StatefulSet {set} belongs to another Group0Upgrade, {by}"
    )).so(Remedy::change(
        "delete one of the two Group0Upgrades, and keep the StatefulSet"
    )),
    /// The pods run another database than `clusterRef.dialect` says. Ends when the `Group0Upgrade` is
    /// created again with the right dialect.
    OtherDatabase { set: String, runs: Dialect }: ByRepair => row(format!(
        "the StatefulSet {set} runs {}. A dialect cannot be changed, so delete this Group0Upgrade, \
         and create it again",
        match runs {
            Dialect::Group0 => "group0-node, which needs spec.clusterRef.dialect: Group0",
            Dialect::ScyllaDb => "ScyllaDB, which needs spec.clusterRef.dialect: ScyllaDB",
        }
    ))
    .next(Remedy::change("delete this Group0Upgrade, and create it with the other dialect")),
    /// A StatefulSet restarts its pods by itself. Ends when `updateStrategy.type` is `OnDelete`.
    NotOnDelete { set: String }: ByRepair => row(format!(
        "the StatefulSet {set} restarts its pods by itself when its template changes"
    )).so(Remedy::change(
        "set updateStrategy.type to OnDelete in its manifest"
    )),
    /// A StatefulSet starts its pods one after the other. Ends when it is recreated with
    /// `podManagementPolicy: Parallel`.
    OrderedReady { set: String }: ByRepair => row(format!(
        "the StatefulSet {set} starts each pod only when the previous pod is ready. This \
         deadlocks if a pod cannot become ready without later pods."
    )).so(Remedy::change(
        "delete the StatefulSet with --cascade=orphan and recreate it with podManagementPolicy: \
         Parallel"
    )),
    /// Somebody else has set `GROUP0_CONSISTENT_CLUSTER_MANAGEMENT` or
    /// `GROUP0_CONSISTENT_CLUSTER_MANAGEMENT_HOLD` in a pod template that must have neither
    /// variable. Ends when both are removed from the template.
    FlagOfOthers { set: String }: ByRepair => row(format!(
        "somebody else has set {FLAG} or {HOLD} in the pod template of the StatefulSet {set}, and \
         the operator removes only its own settings."
    )).so(Remedy::change(format!(
        "remove both variables where they were set, or run kubectl set env statefulset/{set} \
         {FLAG}- {HOLD}-"
    ))),
    /// The StatefulSets are scaled to zero. Ends when they are scaled up.
    NoPods: ByRepair => row(
        "all StatefulSets in spec.clusterRef.statefulSets are scaled to zero"
    ).so(Remedy::change(
        "scale them up"
    )),
    /// The controller of a StatefulSet has not processed its template yet. Ends by itself.
    TemplateUnsettled { set: String }: ByItself => row(format!(
        "waiting until Kubernetes has processed the pod template of the StatefulSet {set}"
    )),
    /// The pod template was changed during the run. Ends when the change is undone.
    TemplateChanged { set: String }: ByRepair => row(format!(
        "the pod template of the StatefulSet {set} was changed during the upgrade"
    )).so(Remedy::revert(
        "undo the change. To apply the change in the upgrade's rolling restart instead, override \
         TemplateChanged in spec.overrides"
    )),
    /// A StatefulSet does not have as many pods as it should have. Ends by itself, when the number
    /// is right.
    Scaling { set: String, pods: usize, replicas: u32 }: ByItself => row(format!(
        "the StatefulSet {set} has {pods} pods and should have {replicas}: the upgrade continues \
         when the two numbers match"
    )),
    /// The PodDisruptionBudgets cannot be read. Ends when they are read.
    BudgetsUnknown { why: String }: ByItself => row(format!(
        "PodDisruptionBudgets cannot be read: {why}"
    ))
    .next(Remedy::look(KEEPS_TRYING)),
    /// No PodDisruptionBudget selects the pods. Ends when there is one.
    BudgetMissing: ByRepair => row(
        "no PodDisruptionBudget selects the pods"
    ).so(Remedy::change(
        "create one with maxUnavailable: 1 and unhealthyPodEvictionPolicy: AlwaysAllow"
    )),
    /// More than one PodDisruptionBudget selects the pods. Ends when only one is left.
    BudgetsOverlap { budgets: Vec<String> }: ByRepair => row(format!(
        "more than one PodDisruptionBudget selects the pods, so no pod can be evicted: keep only \
         one of {}",
        budgets.join(", ")
    ))
    .next(Remedy::change("keep only one of the PodDisruptionBudgets")),

    /// A pod cannot be scheduled, or its container cannot start. Ends when that cause is gone. After a
    /// correction of the template, the pod is replaced at once.
    PodBroken { node: NodeName, why: String }: ByItself => row(format!(
        "{node} cannot run: {why}. If its pod template is the cause, correct the template. The \
         operator then recreates the pod"
    )).of(node)
    .next(Remedy::change(format!(
        "if a change of the pod template keeps {node} from running, revert it. Otherwise remove \
         the fault"
    )).describing(&node.name)),
    /// A pod does not run. Ends when it runs again, or when its node is found to be [permanently
    /// lost](../node/stalls.md#nodedownrestartable).
    PodDown { node: NodeName, why: String }: ByItself => row(format!(
        "{node} does not run: {why}"
    )).of(node),
    /// A pod was deleted, and its Kubernetes node does not confirm that the pod has ended. Ends
    /// when the Kubernetes node answers, or when a person marks it as out of service.
    PodHangs { node: NodeName, kubernetes_node: String }: ByRepair => row(format!(
        "{node} was deleted, but its Kubernetes node {kubernetes_node} does not confirm that the \
         pod has ended. Bring {kubernetes_node} back, or make sure that it is powered off and then \
         run: kubectl taint nodes {kubernetes_node} \
         node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
    )).of(node)
    .next(Remedy::change(format!(
        "bring {kubernetes_node} back. If it can never return, switch it off, and then mark it"
    )).running(format!(
        "kubectl taint nodes {kubernetes_node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
    ))),
    /// A pod is being started or stopped, or its node does not serve clients yet. Ends when the
    /// node serves clients.
    PodNotReady { node: NodeName, why: String }: ByItself => row(format!(
        "{node} is not ready: {why}"
    )).of(node),
    /// A pod or node does not answer, or its last answer is too old. Ends when it answers.
    NodeUnknown { node: NodeName, why: String }: ByItself => row(format!(
        "the state of {node} is not known: {why}"
    )).of(node),
    /// A node reports an upgrade state that this release of the operator does not know. Ends when
    /// the operator is upgraded to a release that knows the state.
    UnknownNodeState { node: NodeName, state: String }: ByRepair => row(format!(
        "{node} reports the upgrade state '{state}', which the running operator does not know"
    )).so(Remedy::change(
        "install a newer release of the operator"
    )).of(node),
    /// A node runs without `consistent_cluster_management`, although its pod has this setting. Ends
    /// when the node has restarted with the setting. See [what to
    /// check](../node/stalls.md#wrongconfig).
    FlagNotTaken { node: NodeName }: ByItself => row(format!(
        "{node} runs without consistent_cluster_management, although its pod has this setting"
    )).so(Remedy::change(
        "check that the container passes its environment to the node's process, then restart the \
         node"
    )).of(node),
    /// A pod has `consistent_cluster_management` without the setting that holds the upgrade back,
    /// so its node could begin the upgrade by itself. This operator always sets the two together,
    /// so somebody else configured this pod. Ends when a person cancels the run, which removes
    /// `consistent_cluster_management`.
    LeftoverRun { node: NodeName }: ByRepair => row(format!(
        "{node} has consistent_cluster_management without consistent_cluster_management_hold, so \
         it could begin the upgrade by itself"
    )).so(Remedy::change(
        "set spec.cancel, wait for phase Cancelled, then unset spec.cancel"
    )).of(node),
    /// A node does not see another node up. Ends by itself, when it sees that node up.
    PeerSeesNodeDown { by: NodeName, of: NodeName }: ByItself => row(format!(
        "{by} does not see {of} up"
    )).of(of),
    /// A node has not noticed the restart of another node. Ends by itself, when it has noticed the
    /// restart.
    PeerKnowsEarlierStart { by: NodeName, of: NodeName }: ByItself => row(format!(
        "{by} has not noticed the last restart of {of} yet"
    )).of(of),
    /// Two nodes have not compared their schemas since one of them last started. Ends by itself,
    /// when the two schemas have been compared.
    SchemaNotExchanged { by: NodeName, from: NodeName }: ByItself => row(format!(
        "{by} has not compared its schema with that of {from} since one of them last started"
    )).of(by),
    /// The clock of a node is off by more than a second. Ends when the clock is synchronized.
    ClockOff { node: NodeName, millis: i64 }: ByRepair => row(format!(
        "the clock of {node} is off by {millis} ms, and at most 1000 ms are allowed"
    )).so(Remedy::change(
        "synchronize the clock"
    )).of(node),
    /// A node has less than 64 MiB of free disk space. Ends when the node has at least 64 MiB.
    DiskFull { node: NodeName, free: u64 }: ByRepair => row(format!(
        "{node} has {} MiB of free disk space and needs 64 MiB: free some space",
        free >> 20
    )).of(node)
    .next(Remedy::change(format!("free some space on the disk of {node}"))),
    /// Two nodes run different releases. Ends when all nodes run the same release.
    ReleaseDiffers { node: NodeName, other: NodeName, releases: Box<[String; 2]> }: ByRepair =>
        row(format!(
            "{node} runs release {}, {other} runs {}: bring all nodes to one release first",
            releases[0], releases[1]
        )).of(node)
    .next(Remedy::change("bring all nodes to one release")),
    /// The nodes report a host that does not run in any pod of the StatefulSets. Ends when the host
    /// is [removed](../node/remove-a-node.md), or when `spec.clusterRef.statefulSets` also names the
    /// host's StatefulSet.
    ForeignMembers { by: NodeName, host: HostId }: ByRepair => row(format!(
        "{by} knows host {host}, which does not run in any pod of the listed StatefulSets."
    )).so(Remedy::change(
        "if the host runs in another StatefulSet, add that to spec.clusterRef.statefulSets. If \
         the host is permanently lost, remove it from the cluster"
    )).of(by).how_to("node/remove-a-node"),
    /// A node is in recovery mode. Ends when [its recovery is
    /// finished](../node/recover-by-hand.md#put-one-node-into-recovery-and-take-it-out).
    InRecovery { node: NodeName }: ByRepair => row(format!(
        "{node} is in recovery mode"
    )).so(Remedy::change(
        "finish its recovery first"
    )).of(node).how_to("node/recover-by-hand#put-one-node-into-recovery-and-take-it-out"),
    /// A node is in an upgrade state that is not expected now. Ends when the node has completed the
    /// upgrade, or when a person has [changed its state by hand](../node/recover-by-hand.md#put-one-node-into-recovery-and-take-it-out).
    UnexpectedState { node: NodeName, state: UpgradeState }: ByRepair => row(format!(
        "{node} is in upgrade state {state}, which is not expected now"
    )).so(Remedy::look(
        "wait until it has completed the upgrade, or change the state by hand"
    )).of(node).how_to("node/recover-by-hand#put-one-node-into-recovery-and-take-it-out"),
    /// A node has not enabled the cluster feature `SUPPORTS_RAFT_CLUSTER_MANAGEMENT` yet, and the
    /// upgrade cannot begin without it. Ends by itself, once every node advertises the feature.
    FeatureNotEnabled { node: NodeName }: ByItself => row(format!(
        "{node} has not enabled the cluster feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT yet: it does \
         so once every node supports it"
    )).of(node),
    /// A node is in a step of its upgrade procedure. Ends by itself, when the condition in the
    /// message is met.
    ProcedureRunning { node: NodeName, step: String, waiting: String }: ByItself => row(
        match step.as_str() {
            "" => format!("the upgrade of {node} has not started yet"),
            step if waiting.is_empty() => format!("the upgrade of {node} is in step {step}"),
            step => format!("the upgrade of {node} is in step {step}, waiting for {waiting}"),
        }
    ).of(node),
    /// The upgrade procedure of a node has failed. Ends by itself, when a retry by the operator
    /// succeeds. If all retries fail, a person must [repair the
    /// node](../node/stalls.md#upgradefiberfailed).
    UpgradeFiberFailed { node: NodeName, cause: String }: ByItself => row(format!(
        "the upgrade of {node} has failed: {cause}. The operator retries it. If it keeps failing, \
         fix the cause and restart the node"
    )).of(node)
    .next(Remedy::look(KEEPS_TRYING)),
    /// A node that has completed the upgrade does not list another node as a voter of group 0 yet.
    /// Ends by itself, when the Raft configuration of the first node lists the second as a voter.
    NotVoter { node: NodeName, of: NodeName }: ByItself => row(format!(
        "according to {of}, {node} is not a voter of group 0 yet"
    )).of(node),
    /// Two nodes are in different Raft groups, because one of them was recovered by hand without
    /// the other. Ends when [all nodes are recovered](../node/recovery-steps.md#freeze).
    GroupsDiffer { node: NodeName, other: NodeName }: ByRepair => row(format!(
        "{node} and {other} are in different Raft groups, because one of them was recovered by \
         hand without the other"
    )).so(Remedy::irreversible(
        "recover all nodes"
    )).of(node).how_to("node/recover-by-hand"),
    /// A member of the cluster answers in no pod. Ends when the member answers, or when it is
    /// removed.
    HostMissing { host: HostId }: ByItself => row(format!(
        "host {host} is a member of the cluster, but none of the pods that answer runs this host: \
         start the host again, or remove it if it is permanently lost"
    )),

    /// Nodes are permanently lost, and no node is a member of group 0 yet. Ends when the lost nodes
    /// are [removed from the ring](../node/stalls.md#nodelost).
    RemoveLost { lost: Vec<String>, by: Remover }: ByRepair => row(format!(
        "{} permanently lost, and group 0 does not exist yet: {by}. New nodes can join once all \
         remaining nodes have completed the upgrade",
        are(lost)
    )),
    /// Nodes are permanently lost, and group 0 works without them. Ends when the lost nodes are
    /// [removed from the ring](../node/stalls.md#minoritylost).
    ReplaceLost { lost: Vec<String>, by: Remover }: ByRepair => row(format!(
        "{} permanently lost, but group 0 still has a majority: {by}. A new \
         node can then join",
        are(lost)
    )),
    /// Some nodes are permanently lost, and group 0 needs them. Ends with a recovery; the other
    /// reasons in `status` say what the recovery waits for.
    RecoveryRequired { lost: Vec<String> }: ByRepair => row(format!(
        "{} permanently lost, and group 0 needs a recovery that removes exactly the lost nodes: \
         status.recovery says what the recovery waits for",
        are(lost)
    )),
    /// `recovery.mode` is `Disabled`, so that the operator makes no recovery plan. Ends when
    /// another mode is set.
    RecoveryDisabled: ByRepair => row(
        "spec.recovery.mode is Disabled, so the operator prepares no recovery plan"
    ).so(Remedy::change(
        "set the mode to Approve"
    )).refuses_recovery("Freeze"),
    /// No member answers, so that there is nothing to recover from. Ends when a member is back with
    /// its volume.
    NobodyLeft: ByRepair => row(
        "no node of the cluster answers, so there is nothing to recover from"
    ).so(Remedy::change(
        "bring a node back with its volume, or create a new cluster. If there is a schema backup \
         (spec.backup), use it to recreate the schema by hand"
    )).refuses_recovery("Freeze"),
    /// A host does not answer, and does not count as permanently lost. Ends when the host is back,
    /// or when its loss is [proven or declared](members.md#declare-a-loss).
    NotProvenDead { host: HostId, name: String, why: String }: ByRepair => row(format!(
        "{name} (host {host}) does not answer, but does not count as permanently lost: {why}"
    )).refuses_recovery("Freeze")
    .next(Remedy::change(format!(
        "bring {name} back. If its data is permanently lost, the reason says how to declare that"
    ))),
    /// Other nodes see a host up, but the host does not answer the operator. Ends when the host
    /// answers the operator.
    MemberUnreachable { host: HostId, name: String, why: String }: ByRepair => row(format!(
        "{name} (host {host}) does not answer the operator, but is alive ({why}). A recovery \
         needs every live node"
    )).so(Remedy::change(
        "restore the connection between the operator and this node"
    )).refuses_recovery("Freeze"),
    /// Two survivors belong to different Raft groups, because one of them was recovered by hand.
    /// Ends when [all nodes are recovered](../node/recovery-steps.md#freeze).
    ForeignGroup { node: NodeName, other: NodeName }: ByRepair => row(format!(
        "{node} and {other} belong to different Raft groups, and the operator cannot choose \
         between them"
    )).so(Remedy::change(
        "finish the recovery that was begun by hand"
    )).of(node).refuses_recovery("Freeze"),
    /// A member has not finished joining. Ends when the member has joined, or when it is removed.
    StillJoining { node: NodeName }: ByRepair => row(format!(
        "{node} has not finished joining the cluster"
    )).so(Remedy::wait(
        "wait until it has, or remove it"
    )).of(node).refuses_recovery("Freeze"),
    /// The recovery plan is larger than nodes can store. Ends with a recovery [by
    /// hand](../node/recover-by-hand.md).
    PlanTooLarge { bytes: usize }: ByRepair => row(format!(
        "the recovery plan has {bytes} bytes, which is more than nodes can store"
    )).so(Remedy::irreversible(
        "recover the cluster by hand"
    )).refuses_recovery("Freeze"),
    /// A node has stored a recovery plan that is not in the status of this `Group0Upgrade`. Ends
    /// when this `Group0Upgrade` [withdraws](../node/recovery-steps.md#fence) its own recovery plan and
    /// makes a new one. A withdrawal is possible only before the plan's point of no return.
    OtherPlan { node: NodeName, number: u64, may_be_withdrawn: bool }: ByRepair => row(format!(
        "{node} has stored recovery plan {number}, which is not the one in the status of this \
         Group0Upgrade. Find out who made the node's plan. {}",
        if *may_be_withdrawn {
            "Then set spec.recovery.mode to Disabled to withdraw the plan of this Group0Upgrade. \
             When status.history says Withdrawn, set the mode to Approve to get a new plan"
        } else {
            "The plan of this Group0Upgrade can no longer be withdrawn"
        }
    )).of(node).refuses_recovery("Fence"),
    /// A survivor was lost during a recovery, so a new recovery plan replaces the current one. Ends
    /// when the new plan is approved.
    SurvivorLost { text: String }: ByItself => row(text).page("Approve"),
    /// The recovery had chosen to keep the Raft log of one survivor, and that survivor was then
    /// lost. Choosing another log needs a new recovery plan. Ends when the new plan is approved.
    DonorLost { text: String }: ByItself => row(text).page("Approve"),
    /// A recovery plan excludes a host as lost, but the host is alive. The next plan counts this
    /// host as a survivor. Ends when the next plan is approved.
    Returned { text: String }: ByItself => row(text).page("Approve"),
    /// The longest remaining Raft log lacks entries that are known to be committed. Ends when a
    /// lost host that has these entries is back, or when this check is overridden.
    DonorBehindKnownCommit { donor: NodeName, index: u64, commit: u64 }: ByRepair => row(format!(
        "some committed schema changes exist only on lost hosts: index {commit} is known to be \
         committed, but the longest remaining Raft log (on {donor}) ends at index {index}."
    )).so(Remedy::change(
        "bring a lost host back. To continue without these changes instead, override \
         DonorBehindKnownCommit in spec.overrides"
    )).of(donor).refuses_recovery("RollForward"),
    /// The nodes have begun a recovery plan that is not in the status of this `Group0Upgrade`, for
    /// example because the object was recreated. The operator takes the plan over. Ends by itself,
    /// with the next reconcile.
    Adopted { number: u64 }: ByItself => row(format!(
        "recovery plan {number} is stored on the nodes, but not in this Group0Upgrade: the \
         operator adopts the plan"
    )).page("Approve"),
    /// A recovery plan is being withdrawn. Ends by itself, when all nodes have undone the plan's
    /// steps: they no longer ignore the excluded hosts, and are no longer in recovery mode for this
    /// plan.
    Withdrawing { number: u64, why: String }: ByItself => row(format!(
        "recovery plan {number} is being withdrawn: {why}"
    )).page("Withdraw"),
    /// A node is in recovery mode without a recovery plan, while the other nodes work. Ends when
    /// the person who is recovering the node has finished, or when [the stored `recovery` state is
    /// deleted](../node/stalls.md#strayrecovery). With mode `Automatic` the operator deletes
    /// this state after `recovery.deadAfter`.
    StrayMarker { node: NodeName, is_stored: bool }: ByRepair => row(if *is_stored {
        format!(
            "{node} is in recovery mode without a recovery plan. If somebody is recovering it by \
             hand, let that person finish. Otherwise run DELETE value FROM system.scylla_local \
             WHERE key = 'group0_upgrade_state' on this node, then restart the node. If \
             spec.recovery.mode is Automatic, the operator takes both steps itself after \
             spec.recovery.deadAfter"
        )
    } else {
        format!("{node} is still in recovery mode, which ends with its next start: restart it")
    }).of(node).page("StrayRecovery"),
    /// A permanently removed host is running, but its peers ignore it. Ends when the volume and the
    /// pod of this host are deleted.
    ExcludedAlive { node: NodeName, host: HostId }: ByRepair => row(format!(
        "{node} runs host {host}, which was permanently removed from the cluster, so the other \
         nodes ignore it."
    )).so(Remedy::irreversible(
        "to start a new node in its place, delete its PVC and its pod"
    )).of(node).page("Replace"),
}

impl Blocker {
    /// Returns the code of the finding that this reason stands for, with the nodes that it names.
    pub(crate) fn finding(&self) -> Option<(&'static str, &[String])> {
        match self {
            Self::ClusterNotReady { finding } => Some((finding.code.name(), &finding.nodes)),
            Self::RecoveryRefused { code, nodes, .. } => Some((code.name(), nodes)),
            _ => None,
        }
    }

    /// The most specific code: that of the finding, if there is one.
    pub(crate) fn reason(&self) -> &'static str {
        self.finding().map_or(self.code(), |(code, _)| code)
    }

    /// Returns what a person should do. A finding has its own remedy, so its reason has none.
    pub(crate) fn remedy(&self) -> Option<Remedy> {
        if matches!(self, Self::ClusterNotReady { .. }) {
            return None;
        }

        self.row().remedy.or(Some(match self.ends() {
            Ends::ByDecision | Ends::ByRepair => Remedy::change("do what the reason says"),
            Ends::AsSpecified => Remedy::wait("nothing: this wait is intended"),
            Ends::ByItself => Remedy::wait("nothing: this wait usually ends by itself"),
        }))
    }

    /// Returns the node that the reason concerns, if it concerns one.
    pub fn node(&self) -> Option<&NodeName> {
        self.row().node
    }

    /// Returns the page of the manual that explains this reason, as the name of a recovery step or
    /// a stall class. Returns `None` for reasons that are not part of a recovery.
    pub fn page(&self) -> Option<&'static str> {
        self.row().page
    }

    /// Returns the page of the manual that says how to end the wait, for
    /// [`manual::link`](crate::text::manual::link).
    pub fn how_to(&self) -> Option<&'static str> {
        self.how_to_on(Deployment::Pods)
    }

    pub(crate) fn how_to_on(&self, deployment: Deployment) -> Option<&'static str> {
        let runbook = match self {
            // These waits are short, and leave nothing to do.
            Self::RolloutWaits { .. }
            | Self::ScaleDownDue { .. }
            | Self::TopologyRequested { .. }
            | Self::TopologySettling { .. } => None,
            Self::AwaitingApproval { of: Approval::DatabaseRecovery { .. } } => {
                Some(Runbook::Recovery)
            }
            Self::ClusterNotReady { finding } => {
                Runbook::of(finding.code.name()).or(Runbook::of(self.code()))
            }
            _ => Runbook::of(self.code()),
        };
        runbook.map(|runbook| runbook.page(deployment)).or_else(|| self.row().how_to)
    }

    /// Whether the reason is part of a recovery.
    pub fn is_of_recovery(&self) -> bool {
        self.page().is_some()
    }

    /// Whether the reason is a guard that forbids a recovery. `status.recovery.blockedBy` lists
    /// these.
    pub fn refuses_recovery(&self) -> bool {
        self.row().refuses_recovery || matches!(self, Self::RecoveryRefused { .. })
    }

    /// Whether the wait is intended, so that it never becomes a stall.
    pub const fn is_intended(&self) -> bool {
        matches!(self.ends(), Ends::ByDecision | Ends::AsSpecified)
    }

    /// Whether only a person can end the wait.
    pub const fn needs_human(&self) -> bool {
        matches!(self.ends(), Ends::ByDecision | Ends::ByRepair)
    }
}

impl fmt::Display for Blocker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.row().text)
    }
}

impl From<ReplanReason> for Blocker {
    fn from(ReplanReason { event, text }: ReplanReason) -> Self {
        match event {
            ReplanEvent::SurvivorLost => Self::SurvivorLost { text },
            ReplanEvent::DonorLost => Self::DonorLost { text },
            ReplanEvent::Returned => Self::Returned { text },
        }
    }
}

/// `db-1 is`, or `db-1, db-2 are`.
fn are(names: &[String]) -> String {
    format!("{} {}", names.join(", "), if names.len() == 1 { "is" } else { "are" })
}
