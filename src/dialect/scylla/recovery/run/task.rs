//! Gives the steps of an approved recovery their gates and tasks, and records each task that begins.

use super::{
    due, interrupted, jump,
    repair::{by_table, placement},
    safeguard,
};
use crate::{
    dialect::scylla::{
        cluster::view::View,
        gate::room::lack_of_space,
        node::PlanInput,
        observation::answers,
        placement::Placement,
        procedure::{
            request::{NodeRequest, Request},
            runner::{self, Begun, Count, Step, Task, Wait},
            writes::{LEADER_KEY, REPLACE_KEY},
        },
        recovery::{
            self,
            leader::{jump::address_correction, stall},
            steps::{RecoveryStep, StepKind},
        },
    },
    model::{
        blocker::Blocker,
        crd::{DueCommand, DueKind, Phase},
        finding::RefusalCode,
        journal::{Action, Advance, DatabaseRecovery, DatabaseTask, LastTask, Write, change_key},
        observe::{Claim, Copied, HostId, NodeFacts, PodName},
        plan::Plan,
        setback::Setback,
        timing::fresh,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeSet, net::IpAddr};

/// If a task shows no effect, it is repeated after this time. Each task may be carried out twice.
const REPEAT_AFTER: SignedDuration = SignedDuration::from_secs(30);

/// The time after which a request to remove a host is repeated while the node seems to work on it. A
/// removal may take hours. Meanwhile, the node refuses each repeated request and logs it.
const REPEAT_REMOVAL_AFTER: SignedDuration = SignedDuration::from_mins(5);

/// The same for a task that has failed, or that asks how far a long one is.
const ASK_AGAIN_AFTER: SignedDuration = SignedDuration::from_secs(3);

/// The leader collects the figures of the disks once a minute.
const DISKS_MAX: SignedDuration = SignedDuration::from_mins(5);
/// So many pods of one name are deleted in one step. A kubelet may give the first an outdated ConfigMap.
const RESTARTS_MAX: usize = 3;
pub(super) const IN_ITS_POD: &str = "run the command in status.recovery.due, or kubectl group0 \
                                     recover. scylla-operator would not recreate the pod while \
                                     one with a lower ordinal is lost";
pub(super) const NO_SEED: &str = "the survivor would not start beside the pod of a job. Run the \
                                  command in status.recovery.due, or kubectl group0 recover";
const UNAPPROVED: &str = "a lost pod has a PVC that the approved plan does not name. If it is \
                          the disk of a lost node, run the command in status.recovery.due";
const NO_POD: &str =
    "nothing shows the pod of the next lost host, so replace it as status.recovery.plan says";
pub(super) const ON_A_DEAD_MACHINE: &str = "a lost pod ends only with its Node. Switch that machine off \
                                 permanently, and run the command in status.recovery.due";
pub(super) const BY_A_PERSON: &str = "a lost pod needs an empty disk. Run the command in \
                           status.recovery.due, or set spec.recovery.deleteLostClaims";

/// Returns the action for a task.
pub(super) fn action(node: &PodName, task: &DatabaseTask) -> Action {
    Action::RecoverDatabase { node: node.clone(), task: task.clone() }
}

/// Marks that the new node of this host may have started without its key.
pub(super) fn revert_mark(host: HostId) -> String {
    format!("revert of {REPLACE_KEY}={host}")
}

/// Whether the leader has founded the new group 0. Its crash passes that point of no return, too.
pub(super) fn has_founded(plan: &recovery::RecoveryPlan) -> bool {
    plan.steps.iter().any(|step| step.kind == StepKind::RestartLeader && step.is_done())
}

/// Returns the plan, and the command for which it waits.
pub(super) fn plan(
    input: &PlanInput<'_>,
    plan: &recovery::RecoveryPlan,
    mut recovery: DatabaseRecovery,
) -> (Plan, Option<DueCommand>) {
    recovery.is_irreversible |= has_founded(plan);
    // A plan that was just approved has no marks yet.
    interrupted::note(input, &mut recovery);
    recovery
        .served
        .extend(input.observed.answers().filter(|_| plan.led.is_some()).map(NodeFacts::host));
    let mut after = recovery.clone();
    let steps = plan.steps.iter().map(|step| Observed { input, recovery: &recovery, step });
    let turn = match runner::next(steps, &mut after.advance, input.now) {
        Some((Observed { step: RecoveryStep { setback: Some(it), .. }, .. }, Err(wait))) => {
            Err(wait.until(due::after(input, it)))
        }
        Some((step, turn)) => turn.and_then(|action| step.begin(action, &mut after)),
        None => Err(running("check that every survivor is in the new group 0")),
    };
    let due = turn.as_ref().err().and_then(|wait| wait.due.clone());
    let mut planned = runner::plan(input, Phase::Recovering, turn);
    if let [Action::RecoverDatabase { node, task: DatabaseTask::RestartPod { .. } }] =
        &planned.actions[..]
        && jump::is_due(input, recovery.jump(), node)
    {
        *planned.journal.changes.entry(change_key::of_install(node)).or_default() += 1;
    }
    planned.journal.database_recovery = Some(after);
    (planned, due)
}

/// Returns the address that the leader announces. A recreated pod may have another.
fn leader_address(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> Option<IpAddr> {
    let leader = recovery.led.as_ref()?.leader;
    let members = &input.observed.answers().find(|it| it.host() == leader)?.facts.members;
    members
        .iter()
        .find(|it| it.host_id == Some(leader.0))
        .map(|it| it.peer)
        .filter(|it| !it.is_unspecified())
}

/// Whether a survivor has stored only a former address of the leader. It would seek the new group 0 there.
fn would_miss_leader(input: &PlanInput<'_>, recovery: &DatabaseRecovery, node: &PodName) -> bool {
    let leader = recovery.led.as_ref().map(|it| it.leader.0);
    let stored: Vec<_> = input
        .node(node)
        .iter()
        .flat_map(|it| &it.facts.peers)
        .filter(|it| it.host_id == leader)
        .map(|it| it.peer)
        .collect();
    leader_address(input, recovery).is_some_and(|it| !stored.is_empty() && !stored.contains(&it))
}

/// Fails until this very observation has the configuration of the survivors. A replacement has a new host key,
/// which ssh may not trust yet, so a machine counts only while this recovery changes it.
pub(super) fn reread(input: &PlanInput<'_>) -> Result<(), Wait> {
    let recovery = input.journal.active_database_recovery();
    let is_survivor = |name: &&PodName| {
        let is_changed = |it: &DatabaseRecovery| {
            it.replacements().is_empty()
                || it.done.iter().any(|mark| mark.starts_with(&format!("{name} {LEADER_KEY}=")))
        };
        input.node(name).is_some()
            && (!input.observed.reach.hosting.is_on_machines || recovery.is_none_or(is_changed))
    };
    runner::reread(input, input.observed.nodes.keys().filter(is_survivor).cloned().collect())
}

/// Fails if the file of a survivor has a key with which it would refuse to start.
fn would_start(input: &PlanInput<'_>) -> Result<(), Wait> {
    let doomed: Vec<_> = answers::with_returned_gossip_key(input).cloned().collect();
    let key = answers::gossip_key(input);
    let why = format!(
        "Its scylla.yaml has {}, with which it would not start again. First {}.",
        key.setting(),
        key.change("that file")
    );
    let nodes = doomed.iter().map(ToString::to_string).collect();
    let refusal = Blocker::RecoveryRefused { code: RefusalCode::WouldNotStart, nodes, why };
    if doomed.is_empty() { Ok(()) } else { Err(Wait::on([refusal]).needing(doomed)) }
}

/// Fails before a task after which a node depends on its key, once a tool that still syncs has reverted one. The
/// kubelet may read the ConfigMap between the next revert and its repair.
fn unsynced(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    node: &PodName,
    task: &DatabaseTask,
) -> Result<(), Wait> {
    let shared =
        input.observed.reach.hosting.inspection(node).and_then(|it| it.file()?.shared.as_ref());
    let is_synced =
        shared.is_some_and(|it| !it.is_suspended()) && was_leader_reverted(input, recovery);
    let (key, host) = match (task, &recovery.led) {
        (DatabaseTask::Write { write: Write::ForgetMembership, .. }, Some(led)) => {
            (LEADER_KEY, led.leader)
        }
        (DatabaseTask::RestartPod { .. }, Some(led)) if recovery.without_group.contains(node) => {
            (LEADER_KEY, led.leader)
        }
        (DatabaseTask::Replace { host, .. }, _)
            if due::home(input, &node.name).is_some_and(|it| !it.is_managed) =>
        {
            (REPLACE_KEY, *host)
        }
        _ => return Ok(()),
    };
    let change = DatabaseTask::Configure { key: key.into(), value: Some(host.to_string()) };
    if is_synced { Err(Wait::on([input.reverted(action(node, &change))])) } else { Ok(()) }
}

/// Whether this recovery had to repeat a change of `recovery_leader`, or a start with it.
fn was_leader_reverted(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> bool {
    let leader = recovery.led.as_ref().map(|plan| plan.leader.to_string());
    let mut keys = input.observed.nodes.keys().flat_map(|node| {
        [
            change_key::of_setting(node, LEADER_KEY, leader.as_deref()),
            change_key::of_setting(node, LEADER_KEY, None),
            change_key::of_start(node),
        ]
    });
    keys.any(|key| input.journal.changes.get(&key).is_some_and(|count| *count > 1))
}

pub(super) fn running(step: impl Into<String>) -> Wait {
    Wait::on([Blocker::RecoveryStepRunning { step: step.into() }])
}

/// Describes a long step. A command on machines prints the progress apart, as an event.
fn with_advance(input: &PlanInput<'_>, step: &str, advance: &Advance) -> String {
    if input.observed.reach.hosting.is_on_machines {
        step.to_owned()
    } else {
        format!("{step}: {advance}")
    }
}

pub(super) fn by_a_person(why: &'static str) -> Wait {
    Wait::on([Blocker::RecoveryNeedsCommand { why }])
}

/// A step of either recovery, with the observation and the journal.
struct Observed<'a> {
    input: &'a PlanInput<'a>,
    recovery: &'a DatabaseRecovery,
    step: &'a RecoveryStep,
}

impl Step for Observed<'_> {
    /// A person isolates the lost nodes before the approval.
    fn is_done(&self) -> bool {
        self.step.is_done() || self.step.kind == StepKind::Isolate
    }

    fn failure(&self) -> Option<Setback> {
        self.step.setback.clone()
    }

    /// After a start of this program, the first reconciles know no replicas and no tables.
    fn progress(&self) -> Count {
        if let Some(Copied { percent, node }) = &self.input.observed.reach.hosting.copied
            && matches!(self.step.kind, StepKind::ReplaceHosts | StepKind::RemoveHosts)
        {
            return Count::Percent(format!("percent of the vnodes are copied to {node}"), *percent);
        }
        match (placement(self.input), self.step.left.clone()) {
            (None, _) => Count::Unread,
            (_, None) => Count::Nothing,
            (_, Some((unit, left))) => Count::Left(unit, left),
        }
    }

    fn gate(&self, advance: Option<&Advance>) -> Result<Task, Wait> {
        let Self { input, recovery, step } = *self;
        let pending = || self.pending(advance);
        let NodeRequest { node, request, .. } = self.order().ok_or_else(pending)?;
        if step.kind == StepKind::AwaitSurvivors {
            return Err(Wait::on([interrupted::refusal(input, step, node)]));
        }
        let name = input.observed.nodes.keys().find(|name| name.name == *node);
        let name = name.ok_or_else(|| match request {
            Request::Replace { .. } => by_a_person(NO_POD),
            _ => pending(),
        })?;
        if let Some(action) = safeguard::action(input, recovery, name, request) {
            return Ok(action.into());
        }
        // The pod of a lost node may be missing.
        let uid = input.pod(name).map(|pod| pod.uid.as_str());
        let uid = uid
            .or((step.kind == StepKind::ReplaceHosts).then_some(""))
            .ok_or_else(|| running(&step.title))?;
        let task = request.task(recovery.group, uid, recovery.led.as_ref()).ok_or_else(pending)?;
        if recovery.led.is_some() && !is_whole(input, recovery) {
            return Err(pending());
        }
        if matches!(
            task,
            DatabaseTask::RestartPod { .. }
                | DatabaseTask::Write { write: Write::ForgetMembership, .. }
        ) && let Some(due) = due::hiding(input)
        {
            return Err(by_a_person(NO_SEED).until(Some(due)));
        }
        if matches!(
            task,
            DatabaseTask::RestartPod { .. }
                | DatabaseTask::Replace { .. }
                | DatabaseTask::Write {
                    write: Write::ForgetMembership | Write::ForgetGroup | Write::ClearLeader,
                    ..
                }
        ) {
            reread(input)?;
            would_start(input)?;
        }
        runner::uncontested(input, action(name, &task))?;
        unsynced(input, recovery, name, &task)?;
        if let Some(correction) = self.address_correction(name, &task) {
            return Ok(correction.into());
        }
        let jumps = jump::is_due(input, recovery.jump(), name);
        match &task {
            DatabaseTask::Write { write: Write::ForgetMembership, .. }
                if would_miss_leader(input, recovery, name) =>
            {
                return Err(jump::await_address(name, jumps));
            }
            DatabaseTask::RestartPod { .. } if jumps => jump::may_install(input, name)?,
            DatabaseTask::Repair { .. } if placement(input).is_none() => return Err(pending()),
            // After a rebuild, nothing shows that a range had lost its last replica.
            DatabaseTask::Replace { .. } if placement(input).is_none() => {
                return Err(running("read which nodes have the replicas"));
            }
            DatabaseTask::RemoveExcluded { host } => has_room(input, recovery, *host, advance)?,
            DatabaseTask::Replace { host, .. } if !input.observed.reach.hosting.is_on_machines => {
                let claims = self.to_delete(name)?;
                // Without a claim to delete, nothing else ends a pod that began without the lost host's id.
                let is_stale =
                    claims.is_empty() && recovery.restarted.get(name).is_some_and(|it| it == uid);
                let task = if is_stale {
                    DatabaseTask::RestartPod { uid: uid.into() }
                } else {
                    DatabaseTask::Replace { host: *host, claims }
                };
                return Ok(self.task(name, &task, advance));
            }
            // A pod at the bootstrap barrier starts the replacement at once, and no person may delete it
            // then. A plain pod needs the key first: an empty seed would found a cluster of its own.
            DatabaseTask::Configure { value: Some(_), .. }
                if step.kind == StepKind::ReplaceHosts
                    && due::home(input, node).is_none_or(|it| it.is_managed) =>
            {
                self.to_delete(name)?;
            }
            DatabaseTask::RestartPod { .. }
                if recovery
                    .done
                    .iter()
                    .filter(|it| it.starts_with(&self.restart_mark(name, "")))
                    .count()
                    >= RESTARTS_MAX
                    && !recovery.done.contains(&self.restart_mark(name, uid)) =>
            {
                return Err(Wait::failed(Setback::SettingIgnored { pod: node.clone() }));
            }
            _ => {}
        }
        Ok(self.task(name, &by_table(input, recovery, name, task), advance))
    }
}

impl Observed<'_> {
    /// Returns the first order that is still to be sent. A node does not report that it has restarted to
    /// rejoin, so the journal says that.
    fn order(&self) -> Option<&NodeRequest> {
        let is_joining = |order: &NodeRequest| {
            order.request == Request::Rejoin
                && self.recovery.restarted.iter().any(|(name, uid)| {
                    name.name == order.node
                        && self.input.pod(name).is_some_and(|pod| pod.uid != *uid)
                })
        };
        self.step.orders.iter().find(|order| !order.done && !is_joining(order))
    }

    /// Returns the action that must precede this task, if the node would seek the leader at a former address.
    fn address_correction(&self, node: &PodName, task: &DatabaseTask) -> Option<Action> {
        if !matches!(task, DatabaseTask::Write { write: Write::ForgetMembership, .. }) {
            return None;
        }

        let leader = self.recovery.led.as_ref()?.leader.0;
        let address = leader_address(self.input, self.recovery)?;
        let task = address_correction(&self.input.node(node)?.facts, (leader, address))?;
        Some(Action::Maintain { node: node.clone(), task })
    }

    fn restart_mark(&self, pod: &PodName, uid: &str) -> String {
        format!("{pod} {} {uid}", self.step.kind.name())
    }

    /// Returns the approved claims of a lost pod, unless they are gone. Fails if a person must act first.
    fn to_delete(&self, pod: &PodName) -> Result<Vec<Claim>, Wait> {
        let (input, pod) = (self.input, &pod.name);
        if let Some(due) = due::fence(input, pod).filter(|it| it.kind == DueKind::DeleteNode) {
            return Err(by_a_person(ON_A_DEAD_MACHINE).until(Some(due)));
        }
        let home =
            due::home(input, pod).ok_or_else(|| running(format!("read the PVCs of {pod}")))?;
        let present = &home.claims;
        let mut fates = self.recovery.led.iter().flat_map(|led| led.fates.values());
        let Some(fate) = fates.find(|it| it.claims.iter().any(|it| present.contains(it))) else {
            // Release 0.2 named no claims of a pod that it had never seen. Such a claim is older than the plan.
            let is_unapproved = home
                .emptied_at
                .is_some_and(|it| it + SignedDuration::from_mins(1) < self.recovery.began_at);
            return if is_unapproved {
                Err(by_a_person(UNAPPROVED).until(Some(due::deletion(input, pod, present))))
            } else {
                Ok(Vec::new())
            };
        };
        if input.spec.recovery.delete_lost_claims {
            return Ok(fate.claims.clone());
        }
        let left: Vec<_> = present.iter().filter(|it| fate.claims.contains(it)).cloned().collect();
        Err(by_a_person(BY_A_PERSON).until(Some(due::deletion(input, pod, &left))))
    }

    /// Whether a person must carry this task out.
    fn needs_exec(&self, node: &PodName, task: &DatabaseTask) -> bool {
        self.step.kind != StepKind::ReplaceHosts && would_stay_away(self.input, node, task)
    }

    fn pending(&self, advance: Option<&Advance>) -> Wait {
        let RecoveryStep { title, note, .. } = self.step;
        running(match (away(self.input, self.recovery), advance) {
            (Some(node), _) => format!(
                "{node} has served during this recovery, and does not answer now. Start it. If it \
                 is lost, too, declare that"
            ),
            (_, Some(advance)) => with_advance(self.input, title, advance),
            _ => format!("{title}. {note}"),
        })
    }

    fn task(&self, node: &PodName, task: &DatabaseTask, advance: Option<&Advance>) -> Task {
        let paced = paced(self.input, self.recovery, node, task, advance);
        if self.needs_exec(node, task) { paced.action.into() } else { paced }
    }

    /// Records the action. Fails if a person must carry it out.
    fn begin(&self, action: Action, recovery: &mut DatabaseRecovery) -> Result<Action, Wait> {
        let Action::RecoverDatabase { node, task } = &action else { return Ok(action) };
        let begun = LastTask { node: node.clone(), task: task.clone(), at: self.input.now };
        if self.needs_exec(node, task) {
            // The status then explains the silence of the node. The task is recorded once for each container.
            let since = self.input.pod(node).map(|pod| pod.since);
            recovery.last = recovery
                .last
                .take()
                .filter(|last| last.task == *task && Some(last.at) > since)
                .or(Some(begun));
            return Err(by_a_person(IN_ITS_POD)
                .until(self.order().and_then(|it| due::restart(self.input, it))));
        }
        // The key of a running replacement is put back. That replacement stays the last task.
        if let (DatabaseTask::Configure { key, value: Some(value) }, Some((host, _))) =
            (task, recovery.replacing())
            && key == REPLACE_KEY
            && *value == host.to_string()
        {
            recovery.done.insert(revert_mark(host));
            return Ok(action);
        }
        if matches!(task, DatabaseTask::Write { write: Write::ForgetMembership, .. }) {
            recovery.without_group.insert(node.clone());
        }
        // Until the leader restarts, its group id can be written back.
        let can_be_undone = recovery.led.is_some() && self.step.kind == StepKind::ForgetGroup;
        recovery.is_irreversible |= !self.step.reversible && !can_be_undone;
        match (self.step.kind, task) {
            (StepKind::ReplaceHosts, DatabaseTask::Configure { key, value: Some(_) })
                if key == REPLACE_KEY =>
            {
                recovery
                    .restarted
                    .extend(self.input.pod(node).map(|pod| (node.clone(), pod.uid.clone())));
            }
            (StepKind::ReplaceHosts, _) => {}
            // Restarts without the key do not show that a pod ignores it.
            (StepKind::NameLeader | StepKind::ClearLeader, DatabaseTask::Configure { .. }) => {
                for pod in self.input.observed.nodes.keys() {
                    recovery.done.retain(|it| !it.starts_with(&self.restart_mark(pod, "")));
                }
                recovery.restarted.remove(node);
            }
            (StepKind::NameLeader | StepKind::ClearLeader, DatabaseTask::RestartPod { uid }) => {
                recovery.done.insert(self.restart_mark(node, uid));
            }
            (_, DatabaseTask::RestartPod { uid })
                if self.order().is_some_and(|it| it.request == Request::Rejoin) =>
            {
                recovery.restarted.insert(node.clone(), uid.clone());
            }
            _ => drop(recovery.restarted.remove(node)),
        }
        recovery.last = Some(begun);
        Ok(action)
    }
}

/// Returns the task with the time after which it may be repeated.
pub(super) fn paced(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    node: &PodName,
    task: &DatabaseTask,
    advance: Option<&Advance>,
) -> Task {
    let action = action(node, task);
    let failure = input.journal.failed_action.as_ref().filter(|it| it.action == action.request());
    let is_running = failure.is_some_and(|failed| failed.is_running);
    let repeat_after = match task {
        DatabaseTask::RemoveHost { .. } if !is_idle(input, node) => REPEAT_REMOVAL_AFTER,
        DatabaseTask::Exclude { .. } if failure.is_some() => ASK_AGAIN_AFTER,
        // Another writer has reverted it.
        DatabaseTask::Configure { .. }
            if failure.is_none() && input.journal.times_made(&action) > 0 =>
        {
            SignedDuration::ZERO
        }
        _ if is_running => ASK_AGAIN_AFTER,
        _ => REPEAT_AFTER,
    };
    let meanwhile = match (failure.filter(|_| !is_running), advance) {
        (Some(it), _) => {
            Wait::on([Blocker::NotDone { action: action.clone(), why: it.error.clone() }])
        }
        (_, Some(advance)) => running(with_advance(input, &action.to_string(), advance)),
        _ => running(action.to_string()),
    };
    let last = recovery.last.as_ref().filter(|it| it.node == *node && it.task == *task);
    Task { action, begun: last.map(|it| Begun { at: it.at, repeat_after, meanwhile }) }
}

/// Returns a member that has served, and is silent now for another reason than its restart.
fn away(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> Option<String> {
    if matches!(recovery.last, Some(LastTask { task: DatabaseTask::RestartPod { .. }, .. })) {
        return None;
    }
    let is_needed =
        |host: HostId| recovery.served.contains(&host) && !recovery.lost.contains(&host);
    let mut silent =
        input.observed.nodes.iter().filter(|(_, view)| input.fresh(&view.node).is_err());
    silent
        .find(|(name, _)| input.journal.node(name).host.is_some_and(is_needed))
        .map(|(name, _)| name.to_string())
}

/// Fails until the disks of the survivors were read, and have room for the tablets of this host.
fn has_room(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    host: HostId,
    advance: Option<&Advance>,
) -> Result<(), Wait> {
    let survey = answers::survey(input);
    let (view, placement) = (View::of(&survey), placement(input));
    let is_removing =
        recovery.last.as_ref().is_some_and(|it| it.task == DatabaseTask::RemoveExcluded { host })
            && view.as_ref().is_some_and(|it| !it.operations().is_empty());
    if is_removing || placement.is_some_and(|it| !it.names(host.0)) {
        return Ok(());
    }
    let is_read = |(view, placement): &(View<'_>, &Placement)| {
        view.members
            .iter()
            .all(|it| it.failure.is_some() || it.disk.is_some() || !placement.stores(it.host_id))
    };
    let why = match view.zip(placement).filter(is_read) {
        Some((view, placement)) => lack_of_space(&view, placement, host.0),
        None if advance.is_some_and(|it| input.now.duration_since(it.at) > DISKS_MAX) => {
            Some("system.load_per_node does not show the disks of the survivors.".into())
        }
        None => {
            return Err(
                running("read the free disk space of the survivors").lasting(ASK_AGAIN_AFTER)
            );
        }
    };
    why.map_or(Ok(()), |why| Err(Wait::failed(Setback::NoRoom { host, why })))
}

/// Whether scylla-operator's StatefulSet would not recreate the pod after this task. The operator has
/// no right to run a command in a pod, so a person restarts its container.
pub(super) fn would_stay_away(input: &PlanInput<'_>, pod: &PodName, task: &DatabaseTask) -> bool {
    let is_managed =
        input.observed.reach.hosting.homes.get(pod).is_some_and(|home| home.is_managed);
    let mut before = input
        .observed
        .nodes
        .iter()
        .filter(|(it, _)| it.rack == pod.rack && it.ordinal < pod.ordinal);
    matches!(task, DatabaseTask::RestartPod { .. })
        && is_managed
        && !input.set_of(pod.rack).is_ok_and(|set| set.parallel)
        && before.any(|(_, view)| fresh(input.spec, &view.node).is_err())
}

/// Whether every member that is not lost answers, or waits for the next replacement. Any other may
/// be a replacement that rebuilds its data.
fn is_whole(input: &PlanInput<'_>, recovery: &DatabaseRecovery) -> bool {
    let answers =
        || input.observed.nodes.values().filter_map(|view| fresh(input.spec, &view.node).ok());
    let leader = recovery.led.as_ref().map(|led| led.leader);
    let stalled = match (answers().find(|node| Some(node.host()) == leader), placement(input)) {
        (Some(leader), Some(placement)) => {
            stall::awaiting_next_node(recovery, &leader.facts, placement)
        }
        _ => BTreeSet::new(),
    };

    let mut members = answers().flat_map(|node| node.facts.member_ids());
    members.all(|host| {
        recovery.lost.contains(&HostId(host))
            || stalled.contains(&host)
            || answers().any(|it| it.facts.host_id == host)
    })
}

/// Whether the node reports that no host is leaving and no repair runs. A request to remove a host
/// was then refused, or has never reached the node.
fn is_idle(input: &PlanInput<'_>, name: &PodName) -> bool {
    let node = input.observed.nodes.get(name).and_then(|view| fresh(input.spec, &view.node).ok());
    node.is_some_and(|it| it.under_way.is_empty())
}
