//! One step of a plan: its next task, and the record of each task that begins.

use super::gates;
use crate::{
    crd::Phase,
    observation::{HostId, NodeName},
    plan::{blocker::Blocker, step_failure::StepFailure},
    scylla::{
        findings::finding::NodeTask,
        inventory::Copied,
        observation,
        procedure::{
            request::{NodeRequest, Request},
            writes::REPLACE_KEY,
        },
        recovery::{
            run::{
                context::{Context, newest_replacement},
                due, interrupted, pacing,
                progress::{self, Count},
                repair, replacement, safeguard, unresponsive,
                waits::{self, by_a_person, running},
            },
            steps::{RecoveryStep, StepKind},
        },
        release::Behavior,
        upgrade::{self, Step, Wait},
    },
    stored::journal::{
        Action, Advance, DatabaseTask, KeyChange, LastTask, Mark, Milestone, RecoveryState, Write,
    },
};

/// So many pods of one name are deleted in one step. A kubelet may give the first an outdated ConfigMap.
const RESTARTS_MAX: usize = 3;

pub(super) struct Planned<'a> {
    pub context: Context<'a>,
    pub step: &'a RecoveryStep,
}

impl Step<RecoveryState> for Planned<'_> {
    fn name(&self) -> &'static str {
        self.step.kind.name()
    }

    /// A person isolates the lost nodes before the approval.
    fn is_done(&self) -> bool {
        self.step.is_done() || self.step.kind == StepKind::Isolate
    }

    fn next(&self) -> Result<Action, Wait> {
        let Self { context, step } = *self;
        if let Some(step_failure) = &step.step_failure {
            return Err(
                waits::failed(step_failure.clone()).until(due::after(context.input, step_failure))
            );
        }

        let order = self.order().ok_or_else(|| self.pending())?;
        if step.only_waits {
            let mut why = step.note.clone();
            if order.request == Request::Restart {
                // A login waits for a new node that has failed, and keeps the server from stopping in order.
                let has_failed = context.state.retries > 0 || context.state.replacing().is_some();
                let remedy = if has_failed { NodeTask::AnnouncedKill } else { NodeTask::Restart };

                let commands = observation::commands(context.input);
                let restart = commands.remedy(&order.node, &remedy).join("; ");
                why = format!("{why} On {}, that is: {restart}", order.node);
            }
            return Err(Wait::on(Blocker::RecoveryAwaitsAuditWrites { why }));
        }
        if step.kind == StepKind::AwaitSurvivors {
            return Err(Wait::on(interrupted::refusal(context.input, step, &order.node)));
        }

        let node = self.node(order)?;
        if let Some(action) = safeguard::action(context, node, &order.request) {
            return Ok(action);
        }

        let task = self.task(node, &order.request)?;
        if context.state.led.is_some() && !gates::is_whole(context) {
            return Err(self.pending());
        }
        gates::before_change(context, node, &task)?;
        if let Some(correction) = gates::leader_address(context, node, &task)? {
            return Ok(correction);
        }

        let task = self.prepared(node, task)?;
        if self.needs_person(node, &task) {
            // `record` hands it to that person.
            return Ok(pacing::action(node, &task));
        }

        let next = pacing::paced(context, node, &task, self.advance().as_ref());
        match (next, safeguard::awaiting_load(context, node, &task)) {
            (Err(Wait { pause, .. }), Some(wait)) => Err(Wait { pause, ..wait }),
            (next, _) => next,
        }
    }

    fn record(
        &self,
        next: &Result<Action, Wait>,
        state: &mut RecoveryState,
    ) -> Result<Phase, Wait> {
        state.advance = self.advance();

        if let Ok(Action::RecoverDatabase { node, task }) = next {
            let begun =
                LastTask { node: node.clone(), task: task.clone(), at: self.context.input.now };
            if self.needs_person(node, task) {
                return Err(self.hand_over(begun, state));
            }
            self.begin(begun, state);
        }

        Ok(Phase::Recovering)
    }
}

/// Choosing the task.
impl<'a> Planned<'a> {
    /// Returns the first order that is still to be sent. A node does not report that it has restarted to
    /// rejoin, so the journal says that.
    fn order(&self) -> Option<&'a NodeRequest> {
        let Context { input, state } = self.context;
        let has_restarted = |node: &str| {
            state.restarted.iter().any(|(name, uid)| {
                name.name == node
                    && input.inventory.incarnation(name).is_some_and(|present| present != *uid)
            })
        };
        let is_joining =
            |order: &NodeRequest| order.request == Request::Rejoin && has_restarted(&order.node);

        self.step.orders.iter().find(|order| !order.done && !is_joining(order))
    }

    fn node(&self, order: &NodeRequest) -> Result<&'a NodeName, Wait> {
        let node = self.context.input.inventory.names().find(|node| node.name == order.node);

        node.ok_or_else(|| match order.request {
            Request::Replace { .. } => by_a_person(waits::NO_POD, None),
            _ => self.pending(),
        })
    }

    fn task(&self, node: &NodeName, request: &Request) -> Result<DatabaseTask, Wait> {
        let Context { input, state } = self.context;

        let uid = match input.inventory.incarnation(node) {
            Some(uid) => uid,
            // The pod of a lost node may be missing.
            None if self.step.kind == StepKind::ReplaceHosts => String::new(),
            None => return Err(running(&self.step.title)),
        };

        // Without an exclusion, only the request tells a group that stays which hosts are lost.
        if let Request::Remove { host, ignore } = request
            && state.keeps_group()
            && !input.node(node).is_some_and(|node| {
                node.facts.has(Behavior::ExcludeNode) && node.facts.excluded.contains(host)
            })
        {
            let ignore = ignore.iter().copied().map(HostId).collect();
            return Ok(DatabaseTask::RemoveHost { host: HostId(*host), ignore });
        }

        request.task(state.group, &uid, state.led.as_ref()).ok_or_else(|| self.pending())
    }

    /// Checks what only this kind of task needs, and adds what the plan does not know.
    fn prepared(&self, node: &NodeName, task: DatabaseTask) -> Result<DatabaseTask, Wait> {
        let context = self.context;
        let supervisor = context.supervisor(node);

        match &task {
            DatabaseTask::RestartPod { .. } if context.gets_new_release(node) => {
                if let Some(why) = (supervisor.install_failure)(context.input, node) {
                    return Err(Wait::on(waits::would_not_start(node, why)));
                }
            }
            // The plan has judged this very reading of its next start.
            DatabaseTask::RestartPod { .. } if self.step.kind == StepKind::EndAuditWrites => {
                let holders = self.step.orders.iter().filter_map(|order| self.node(order).ok());
                upgrade::reread(context.input, holders.cloned().collect())?;
            }
            DatabaseTask::RestartPod { uid } => self.limit_restarts(node, uid)?,
            DatabaseTask::Repair { .. } if context.placement().is_none() => {
                return Err(self.pending());
            }
            DatabaseTask::Repair { tablets } => {
                return Ok(repair::by_table(context, node, *tablets));
            }
            DatabaseTask::Refill { ignore, .. } => {
                let except = safeguard::unloaded_keyspaces(context.state);
                return Ok(DatabaseTask::Refill { ignore: ignore.clone(), except });
            }
            // After a rebuild, nothing shows that a range had lost its last replica.
            DatabaseTask::Replace { .. } if context.placement().is_none() => {
                return Err(running("read which nodes have the replicas"));
            }
            DatabaseTask::Replace { host, .. } if supervisor.keeps_places => {
                return replacement::in_pod(context, node, *host);
            }
            DatabaseTask::Configure { value: Some(_), .. }
                if self.step.kind == StepKind::ReplaceHosts =>
            {
                replacement::before_key(context, node)?;
            }
            DatabaseTask::RemoveExcluded { host } => {
                gates::has_room(context, *host, self.advance().as_ref())?;
            }
            _ => {}
        }

        Ok(task)
    }

    /// Returns the change of `recovery_leader` that this step makes.
    const fn key_change(&self) -> Option<KeyChange> {
        match self.step.kind {
            StepKind::NameLeader => Some(KeyChange::NameLeader),
            StepKind::ClearLeader => Some(KeyChange::ClearLeader),
            _ => None,
        }
    }

    /// Fails if several pods in a row have ignored that change.
    fn limit_restarts(&self, node: &NodeName, next: &str) -> Result<(), Wait> {
        let mut deleted = Vec::new();
        for mark in self.context.state.marks() {
            if let Mark::KeyRestart { pod, change, uid } = mark
                && *pod == node.name
                && Some(*change) == self.key_change()
            {
                deleted.push(uid.as_str());
            }
        }

        if deleted.len() >= RESTARTS_MAX && !deleted.contains(&next) {
            return Err(waits::failed(StepFailure::SettingIgnored { pod: node.name.clone() }));
        }
        Ok(())
    }

    fn needs_person(&self, node: &NodeName, task: &DatabaseTask) -> bool {
        self.step.kind != StepKind::ReplaceHosts && self.context.needs_person(node, task)
    }

    /// After a start of this program, the first reconciles know no replicas and no tables.
    fn advance(&self) -> Option<Advance> {
        // The count of the step stands still during this repair, which would look like a stall.
        if self.order().is_some_and(|order| matches!(order.request, Request::Refill(_))) {
            return None;
        }

        let copies = matches!(self.step.kind, StepKind::ReplaceHosts | StepKind::RemoveHosts);

        let count = match (self.context.inventory().copied(), &self.step.left) {
            (Some(Copied { percent, node }), _) if copies => {
                Count::Percent(format!("percent of the vnodes are copied to {node}"), *percent)
            }
            _ if self.context.placement().is_none() => Count::Unread,
            (_, Some((unit, left))) => Count::Left(unit.clone(), *left),
            (_, None) => Count::Nothing,
        };
        count.advance(self.context)
    }

    /// Returns the wait for an effect that no task hastens.
    fn pending(&self) -> Wait {
        let context = self.context;
        let RecoveryStep { title, note, .. } = self.step;

        let is_restarting = matches!(
            context.state.last,
            Some(LastTask { task: DatabaseTask::RestartPod { .. }, .. })
        );
        if !is_restarting
            && let Some(node) = context.input.inventory.names().find(|node| context.is_missed(node))
        {
            if !context
                .surviving_host(node)
                .is_some_and(|host| unresponsive::is_down(context, host))
            {
                return running(unresponsive::awaited(context, &[node]));
            }
            return running(format!(
                "{node} has served during this recovery, and is down now. Start it. If it \
                 is lost, too, declare that"
            ));
        }

        let in_part = |node| Some((node, context.input.node(node)?.facts.unread.values().next()?));
        if let Some((node, why)) = context.input.inventory.names().find_map(in_part) {
            return running(format!(
                "{node} answers only in part: {why}. If that lasts, read its log"
            ));
        }

        match self.advance() {
            Some(advance) => running(progress::described(context, title, Some(&advance))),
            None => running(format!("{title}. {note}")),
        }
    }
}

/// Recording the task.
impl Planned<'_> {
    /// Leaves a restart to a person. Its record lets the status explain why the node is unresponsive.
    fn hand_over(&self, begun: LastTask, state: &mut RecoveryState) -> Wait {
        let input = self.context.input;

        // It is recorded once for each container.
        let since = input.pod(&begun.node).map(|pod| pod.since);
        if !state.last.as_ref().is_some_and(|last| last.task == begun.task && Some(last.at) > since)
        {
            state.last = Some(begun);
        }

        by_a_person(waits::IN_ITS_POD, self.order().and_then(|order| due::restart(input, order)))
    }

    fn begin(&self, begun: LastTask, state: &mut RecoveryState) {
        let LastTask { node, task, .. } = &begun;

        // The key of a running replacement is put back. That replacement stays the last task.
        if let DatabaseTask::Configure { key, value: Some(value) } = task
            && let Some((host, _)) = state.replacing()
            && key == REPLACE_KEY
            && *value == host.to_string()
        {
            state.note(Mark::RevertedKey(host));
            return;
        }

        // The task is repeated while a person sets the new node up, so its time says nothing about a request.
        if let DatabaseTask::Replace { host, .. } = *task
            && state.replacing().is_none_or(|(former, _)| former != host)
        {
            let newest = newest_replacement(self.context.input);
            let millis = newest.map_or(0, |request| request.began.as_millisecond());
            state.forget(|mark| matches!(mark, Mark::EarlierRequest { .. }));
            state.note(Mark::EarlierRequest { host, millis });
        }

        if matches!(task, DatabaseTask::Write { write: Write::ForgetMembership, .. }) {
            state.without_group.insert(node.clone());
        }

        // Until the leader restarts, its group id can be written back.
        let can_be_undone = state.led.is_some() && self.step.kind == StepKind::ForgetGroup;
        if !self.step.reversible && !can_be_undone {
            state.pass(Milestone::NoReturn);
        }

        self.note_restart(node, task, state);
        state.last = Some(begun);
    }

    /// Remembers the pods that a later observation must tell from their replacements.
    fn note_restart(&self, node: &NodeName, task: &DatabaseTask, state: &mut RecoveryState) {
        if self.step.kind == StepKind::EndAuditWrites {
            let vitals = self.context.input.node(node).and_then(|it| it.samples.vitals.as_ref());
            let started = vitals.and_then(|vitals| vitals.started).unwrap_or_default().as_second();
            state.note(Mark::AuditRestart { node: node.name.clone(), started });
            return;
        }

        if self.step.kind == StepKind::ReplaceHosts {
            // This pod has started before its settings named the host to replace.
            if matches!(task, DatabaseTask::Configure { key, value: Some(_) } if key == REPLACE_KEY)
                && let Some(uid) = self.context.inventory().incarnation(node)
            {
                state.restarted.insert(node.clone(), uid);
            }
            return;
        }

        let rejoins = self.order().is_some_and(|order| order.request == Request::Rejoin);
        match (task, self.key_change()) {
            // Restarts without the key do not show that a pod ignores it.
            (DatabaseTask::Configure { .. }, Some(repeated)) => {
                state.forget(
                    |mark| matches!(mark, Mark::KeyRestart { change, .. } if *change == repeated),
                );
                state.restarted.remove(node);
            }
            (DatabaseTask::RestartPod { uid }, Some(change)) => {
                state.note(Mark::KeyRestart { pod: node.name.clone(), change, uid: uid.clone() });
            }
            (DatabaseTask::RestartPod { uid }, None) if rejoins => {
                state.restarted.insert(node.clone(), uid.clone());
            }
            _ => {
                state.restarted.remove(node);
            }
        }
    }
}
