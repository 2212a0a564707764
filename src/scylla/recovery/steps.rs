//! The steps of each recovery procedure, with the requests for every node.
//!
//! Most writes are conditional, so they do nothing if they are sent too late or twice. There are
//! two exceptions, which would harm a node that has already recovered:
//!
//! - The write that empties a table has no condition.
//! - The write that stores the `recovery` state has a condition that holds again after recovery.
//!
//! To detect a recovered node, each recovery plan records the id of the group 0 that it replaces.

use super::survivors::{RecoveryStage, Survivor};
use crate::{
    plan::step_failure::StepFailure,
    scylla::{findings::RESET_STATE, procedure::writes::DELETE_STATE, supervisor::Supervisor},
    stored::journal::Write,
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};
use uuid::Uuid;

pub use crate::scylla::procedure::request::{NodeRequest, Request};

/// The purpose of a step, by the name that `status.recovery.step` shows. `Refused`, `AwaitSurvivors` and `Done` are states
/// of a recovery that has no step now. `AwaitSurvivors` is also the step in which a person finishes an interrupted join.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum StepKind {
    Isolate,
    OrderRecovery,
    RestartInRecovery,
    RemoveHosts,
    ForgetGroup,
    CompareSchemas,
    EndRecovery,
    Rejoin,
    ConfirmLeader,
    NameLeader,
    RestartLeader,
    ExcludeHosts,
    ClearLeader,
    ReplaceHosts,
    Repair,
    DeleteLog,
    Verify,
    Refused,
    AwaitSurvivors,
    Done,
    MoveTopology,
    AddNodes,
    EndAuditWrites,
    TakeSnapshots,
    LoadSnapshot,
}

impl StepKind {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Isolate => "Isolate",
            Self::OrderRecovery => "OrderRecovery",
            Self::RestartInRecovery => "RestartInRecovery",
            Self::RemoveHosts => "RemoveHosts",
            Self::ForgetGroup => "ForgetGroup",
            Self::CompareSchemas => "CompareSchemas",
            Self::EndRecovery => "EndRecovery",
            Self::Rejoin => "Rejoin",
            Self::ConfirmLeader => "ConfirmLeader",
            Self::NameLeader => "NameLeader",
            Self::RestartLeader => "RestartLeader",
            Self::ExcludeHosts => "ExcludeHosts",
            Self::ClearLeader => "ClearLeader",
            Self::ReplaceHosts => "ReplaceHosts",
            Self::Repair => "Repair",
            Self::DeleteLog => "DeleteLog",
            Self::Verify => "Verify",
            Self::Refused => "Refused",
            Self::AwaitSurvivors => "AwaitSurvivors",
            Self::Done => "Done",
            Self::MoveTopology => "MoveTopology",
            Self::AddNodes => "AddNodes",
            Self::TakeSnapshots => "TakeSnapshots",
            Self::LoadSnapshot => "LoadSnapshot",
            Self::EndAuditWrites => "EndAuditWrites",
        }
    }
}

/// One step. It must be done on every node that it names before the next step begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryStep {
    /// Its purpose.
    pub kind: StepKind,
    /// A one-line summary of the step.
    pub title: String,
    /// The expected result, and the remedy if something else happens. Can be empty.
    pub note: String,
    /// Whether the step can be undone. After the first step that cannot be undone, the lost nodes
    /// can never return.
    pub reversible: bool,
    /// The requests, in their order.
    pub orders: Vec<NodeRequest>,
    /// The sign that it has failed.
    #[serde(skip)]
    pub step_failure: Option<StepFailure>,
    /// What its progress counts, and how many of these are left.
    #[serde(skip)]
    pub left: Option<(String, usize)>,
    /// Whether its requests have a cost that only a person may accept, so that a program waits instead.
    #[serde(skip)]
    pub only_waits: bool,
}

impl RecoveryStep {
    pub(super) fn new(kind: StepKind, title: &str, note: &str, orders: Vec<NodeRequest>) -> Self {
        Self {
            kind,
            title: title.into(),
            note: note.into(),
            reversible: true,
            orders,
            step_failure: None,
            left: None,
            only_waits: false,
        }
    }

    pub(super) fn irreversible(self) -> Self {
        Self { reversible: false, ..self }
    }

    /// Whether all requests of the step are done.
    pub fn is_done(&self) -> bool {
        self.orders.iter().all(|order| order.done)
    }
}

/// Creates a request for each survivor. It counts as done on nodes that have come as far as
/// `after`.
fn each(
    survivors: &[Survivor<'_>],
    after: RecoveryStage,
    request: impl Fn(&Survivor<'_>) -> Request,
) -> Vec<NodeRequest> {
    let order = |node: &Survivor<'_>| NodeRequest {
        done: node.reached >= after,
        ..NodeRequest::new(node.name, request(node))
    };
    survivors.iter().map(order).collect()
}

/// Creates the orders for these writes on each survivor.
fn write(survivors: &[Survivor<'_>], after: RecoveryStage, write: Write) -> Vec<NodeRequest> {
    let request =
        |node: &Survivor<'_>| Request::Write { write, statements: write.statements(node.facts) };
    each(survivors, after, request)
}

/// Creates the orders to restart each survivor.
fn restart(
    survivors: &[Survivor<'_>],
    after: RecoveryStage,
    restart: &Request,
) -> Vec<NodeRequest> {
    each(survivors, after, |_| restart.clone())
}

pub(super) fn isolate(
    lost: &[String],
    supervisor: &Supervisor,
    has_begun: bool,
    survivors: &[Survivor<'_>],
) -> RecoveryStep {
    let order =
        |name: &String| NodeRequest { done: has_begun, ..NodeRequest::new(name, Request::Isolate) };
    let mut note = "If a lost node came back, clients could read and write its old data, so \
                    isolate each lost node. Leave its disk as it is, so that no new node starts \
                    in its place yet."
        .to_owned();
    note += supervisor.wording.isolation;

    let joiners = survivors.iter().flat_map(|node| &node.facts.joiners).filter(|joiner| joiner.up);
    let joiners: BTreeSet<_> = joiners.map(|joiner| joiner.peer.to_string()).collect();
    if !joiners.is_empty() {
        note += " Stop the nodes that try to join: ";
        note += &(Vec::from_iter(joiners).join(", ") + ".");
    }
    if survivors.iter().all(|node| node.facts.lacks_gossip) {
        note +=
            " No survivor gives its view, so only --assume-down says that these nodes are down.";
    }
    RecoveryStep::new(
        StepKind::Isolate,
        "Keep the lost nodes out",
        &note,
        lost.iter().map(order).collect(),
    )
}

/// Returns one removal request for each lost host that a survivor still lists. Each request tells
/// ScyllaDB to ignore exactly those lost hosts that later requests remove. ScyllaDB refuses a
/// removal if another member is down and not ignored, and also if an ignored host has already been
/// removed.
fn remove(survivors: &[Survivor<'_>], lost: &BTreeMap<Uuid, String>) -> Vec<NodeRequest> {
    let Some(first) = survivors.first() else { return Vec::new() };
    let members: BTreeSet<_> = survivors
        .iter()
        .flat_map(|node| &node.facts.members)
        .filter_map(|member| member.host_id)
        .collect();
    let mut left: Vec<_> = lost.keys().filter(|host| members.contains(host)).collect();

    let mut orders = Vec::new();
    while !left.is_empty() {
        let host = left.remove(0);
        let ignore: Vec<_> = left.iter().map(|host| **host).collect();
        orders.push(NodeRequest::new(first.name, Request::Remove { host: *host, ignore }));
    }

    orders
}

const REMOVAL: &str = "A removal copies data and may take hours. If the connection breaks, or the \
                       answer is an error, send the same request again. If the answer is then 'in \
                       progress', wait. If it is 'Node … not found', the removal is done. Right \
                       after a restart, the request may be refused until the survivors see each \
                       other as up.";

/// The procedure with the state `recovery`. `names` has the names of the lost nodes.
pub(super) fn recovery_state(
    survivors: &[Survivor<'_>],
    lost: &BTreeMap<Uuid, String>,
    names: &[String],
    supervisor: &Supervisor,
) -> Vec<RecoveryStep> {
    let versions: BTreeSet<_> =
        survivors.iter().filter_map(|node| node.facts.schema_version).collect();
    let compare =
        |_: &Survivor<'_>| Request::Cql(vec!["SELECT schema_version FROM system.local".to_owned()]);
    let has_left = survivors.iter().any(|node| node.reached >= RecoveryStage::Left);
    let has_cleared = survivors.iter().all(|node| node.reached >= RecoveryStage::Forgot);

    let mut comparison = each(survivors, RecoveryStage::Left, compare);
    for order in &mut comparison {
        order.done = has_left || (has_cleared && versions.len() == 1);
    }

    vec![
        isolate(
            names,
            supervisor,
            survivors.iter().any(|node| node.reached != RecoveryStage::Nothing),
            survivors,
        ),
        RecoveryStep::new(
            StepKind::OrderRecovery,
            "Request recovery mode on every survivor",
            "Do this on all survivors before you restart any of them. Do not change the schema \
             from now until the recovery is finished.",
            write(survivors, RecoveryStage::Ordered, Write::OrderRecovery),
        ),
        RecoveryStep::new(
            StepKind::RestartInRecovery,
            "Restart the survivors, one after the other",
            &format!(
                "After its restart, each survivor runs in recovery mode, and its log says \
                 RECOVERY. You can still cancel the recovery at this step. To cancel, run this \
                 statement on every survivor: {}; then restart the survivors, one after the other.",
                cancellation(survivors)
            ),
            restart(survivors, RecoveryStage::InRecovery, &Request::Restart),
        ),
        RecoveryStep::new(
            StepKind::RemoveHosts,
            "Remove the lost nodes from the cluster",
            REMOVAL,
            remove(survivors, lost),
        )
        .irreversible(),
        RecoveryStep::new(
            StepKind::ForgetGroup,
            "Forget the former group 0 on every survivor",
            "Do this only on nodes in recovery mode. On a recovered node it would delete the \
             topology.",
            write(survivors, RecoveryStage::Forgot, Write::ForgetGroup),
        )
        .irreversible(),
        RecoveryStep::new(
            StepKind::CompareSchemas,
            "Compare the schema versions",
            "All survivors must report the same schema version. If the versions differ for more \
             than a minute, restart the survivors once more.",
            comparison,
        ),
        RecoveryStep::new(
            StepKind::EndRecovery,
            "Leave recovery on every survivor",
            "Do this on every survivor: a node that stays in recovery mode never joins the new \
             group 0.",
            write(survivors, RecoveryStage::Left, Write::LeaveRecovery),
        )
        .irreversible(),
        RecoveryStep::new(
            StepKind::Rejoin,
            "Restart the survivors again, one after the other",
            "The first restarted node waits for the others. Seconds after the last restart, all \
             survivors are in the new group 0.",
            restart(survivors, RecoveryStage::Joined, &Request::Rejoin),
        )
        .irreversible(),
    ]
}

/// Returns the statement that withdraws the state `recovery`. It must not call an unfinished move finished.
fn cancellation(survivors: &[Survivor<'_>]) -> &'static str {
    if survivors.iter().all(Survivor::has_unfinished_move) { DELETE_STATE } else { RESET_STATE }
}

/// The rollback for nodes that are in recovery mode although no node is lost.
pub(super) fn leave_recovery(survivors: &[Survivor<'_>]) -> Vec<RecoveryStep> {
    let there = |node: &&Survivor<'_>| node.reached != RecoveryStage::Nothing;
    let order = |node: &Survivor<'_>, request| NodeRequest::new(node.name, request);
    let runs_in_mode = |node: &&Survivor<'_>| node.reached > RecoveryStage::Ordered;
    vec![
        RecoveryStep::new(
            StepKind::EndRecovery,
            "Withdraw the request to enter recovery mode",
            "Every node still belongs to its group 0. Only schema changes that were made in \
             recovery mode are lost.",
            survivors
                .iter()
                .filter(there)
                .map(|node| order(node, Request::Cql(vec![cancellation(survivors).into()])))
                .collect(),
        ),
        RecoveryStep::new(
            StepKind::Rejoin,
            "Restart these nodes, one after the other",
            "",
            survivors
                .iter()
                .filter(runs_in_mode)
                .map(|node| order(node, Request::Restart))
                .collect(),
        ),
    ]
}
