//! Simulates people who use the cluster. They create the `Group0Upgrade`, change its settings,
//! delete and drain pods, and break the template of the StatefulSet. In the end they repair every
//! problem that the status of the `Group0Upgrade` reports.

use crate::{
    kubernetes::{
        BAD_TEMPLATE, FIRST_TEMPLATE, NEXT_TEMPLATE,
        api::{self, ManualChange, Reply, Request},
        names, set_name,
    },
    members::{MemberChange, Step},
    process::{Answer, Arrival, Ask, Moment, Outbox, Parcel, Pid, Process},
    setup::{Disaster, Fault, Setup},
};
use group0_core::io::AdminRequest;
use group0_operator::testing::{
    crd::{
        ClusterRef, ConfirmedDead, Group0UpgradeSpec, Group0UpgradeStatus, GuardOverride, Mode,
        Phase, RecoveryMode, UnresponsiveHostStatus,
    },
    observation::NodeName,
};
use group0_testkit::dice::Dice;
use k8s_openapi::{apimachinery::pkg::apis::meta::v1::Time, jiff::Timestamp};
use std::{collections::BTreeSet, time::Duration};

/// The interval at which they read the object.
const READ_EVERY: Duration = Duration::from_secs(1);
/// The interval between two checks of the object while people wait for a certain moment.
const READ_OFTEN: Duration = Duration::from_millis(20);
/// The timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The things that people do without a reason, and the maximum number of each in a world.
const RANDOM_CHANGES: [(Fault, u64); 7] = [
    (Fault::Halt, 3),
    (Fault::Cancel, 2),
    (Fault::DeletePod, 4),
    (Fault::Drain, 6),
    (Fault::Recreate, 2),
    (Fault::BadTemplate, 2),
    (Fault::Pace, 3),
];

pub struct People {
    names: Vec<NodeName>,
    dice: Dice,
    begin: Duration,
    scale_up: Option<Duration>,
    /// The things that they will do without a reason, and when. The latest comes first.
    random_changes: Vec<(Duration, Fault)>,
    read_at: Duration,
    token: u64,
    first: Group0UpgradeSpec,
    /// Whether this is a fixed scenario. Kubernetes nodes are then lost at an exact moment.
    is_scripted: bool,
    /// The loss of Kubernetes nodes that is still to come.
    disaster: Option<Disaster>,
    /// The nodes that were lost.
    lost: Vec<Pid>,
    /// The host ids of these nodes.
    lost_hosts: BTreeSet<String>,
    /// Further events after the loss, and when they will happen.
    follow_ups: Vec<(Duration, ManualChange)>,
    member_change: Option<MemberChange>,
    /// Whether they may delete the object, which then forgets the volumes.
    recreates: bool,
    /// Whether they approve the operator's plan for a lost minority. Otherwise they remove it by hand.
    approves_removals: bool,
    /// The template that they will commit once the upgrade is complete.
    next_template: Option<&'static str>,
    complete: Result<(), String>,
}

impl People {
    pub fn new(setup: &Setup) -> Self {
        let mut dice = Dice::of(setup.seed, 7);
        let begin = Duration::from_secs(2) + dice.short_time(Duration::from_secs(4));
        let late = setup.fault_period / 8..setup.fault_period;
        let scale_up = setup.has(Fault::Latecomer).then(|| dice.time(late));
        let mut random_changes = Vec::new();
        for (fault, most) in RANDOM_CHANGES {
            let mut dice = Dice::of(setup.seed, 200 + fault as u64);
            for _ in 0..setup.up_to(fault, most) {
                random_changes.push((dice.time(begin..setup.fault_period), fault));
            }
        }
        random_changes.sort_unstable();
        random_changes.reverse();
        let first = spec(setup);
        let complete = Err("nobody has seen the object yet".into());
        let names = names(setup.nodes, setup.racks);
        let disaster = setup.disaster();
        Self {
            names,
            dice,
            begin,
            scale_up,
            random_changes,
            read_at: Duration::ZERO,
            token: 0,
            first,
            is_scripted: setup.planned_loss.is_some(),
            disaster,
            lost: Vec::new(),
            lost_hosts: BTreeSet::new(),
            follow_ups: Vec::new(),
            member_change: MemberChange::draw(setup),
            recreates: setup.has(Fault::Recreate),
            approves_removals: Dice::of(setup.seed, 8).coin(),
            next_template: next_template(setup),
            complete,
        }
    }

    fn ask(&mut self, request: Request, out: &mut Outbox) {
        self.token += 1;
        let ask = Ask::Api(Box::new(request));
        out.ask(self.token, api::ADDRESS, ask, TIMEOUT);
    }

    fn act(&mut self, change: ManualChange, out: &mut Outbox) {
        out.line(format!("people: {change:?}").chars().take(120).collect::<String>());
        self.ask(Request::Person(change), out);
    }

    fn tick(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        self.read_at = moment.now
            + if self.is_scripted && self.disaster.is_some() { READ_OFTEN } else { READ_EVERY };
        if self.scale_up.is_some_and(|at| at <= moment.now || !moment.faults_occur) {
            self.scale_up = moment.faults_occur.then_some(moment.now + READ_EVERY * 5);
            self.act(ManualChange::ScaleUp, out);
        }
        self.ask(Request::Read, out);
    }

    /// Reacts to the object, which people have just read.
    fn read(
        &mut self,
        moment: Moment<'_>,
        object: Option<(Group0UpgradeSpec, Option<Group0UpgradeStatus>)>,
        out: &mut Outbox,
    ) {
        if moment.now < self.begin {
            return;
        }
        let Some((spec, status)) = object else {
            self.complete = Err("there is no object".into());
            let first = Box::new(self.first.clone());
            return self.act(ManualChange::Create(first), out);
        };
        let status = status.unwrap_or_default();
        let said =
            || format!("the object says {} {}: {}", status.phase, status.progress, status.message);
        self.complete = if status.phase == Phase::Complete && status.blocked_by.is_empty() {
            Ok(())
        } else {
            Err(said())
        };
        if let Some(disaster) = self.due_disaster(status.phase) {
            self.complete = Err("machines are lost".into());
            return self.destroy_nodes(moment.now, disaster, &status, out);
        }
        if let Some(at) = self.follow_ups.iter().position(|(at, _)| *at <= moment.now) {
            self.complete = Err("more comes of what was lost".into());
            let (_, change) = self.follow_ups.remove(at);
            if let ManualChange::Destroy { machines, .. } = &change {
                self.note_lost(machines, &status);
                if status.phase == Phase::Recovering {
                    out.event("another loss during a recovery");
                }
            }
            return self.act(change, out);
        }
        if let Some(template) = self.next_template.take_if(|_| status.completed_at.is_some()) {
            self.complete = Err("a rollout begins".into());
            out.event(format!("people: the template {template} after the upgrade"));
            return self.act(ManualChange::Template(template.into()), out);
        }
        if !self.follow_ups.is_empty() {
            self.complete = Err("more will come of what was lost".into());
        }
        self.change_members(moment, &status, out);
        if status.history.iter().any(|run| run.result == "Recovered") {
            out.event("recovered by the operator");
        }
        if let Some((_, change)) = self.random_changes.pop_if(|(at, _)| *at <= moment.now)
            && moment.faults_occur
        {
            self.make_random_change(change, spec, out);
        } else if !moment.faults_occur || self.dice.chance(300_000) {
            self.repair(moment, spec, &status, out);
        }
    }

    fn change_members(
        &mut self,
        moment: Moment<'_>,
        status: &Group0UpgradeStatus,
        out: &mut Outbox,
    ) {
        let Some(change) = &mut self.member_change else { return };
        if !change.is_over() {
            self.complete = Err(format!("the members still change: {}", status.message));
        }

        let step = change.next(moment.now, status);
        if let Some(host) = change.wiped().filter(|_| self.recreates) {
            self.lost_hosts.insert(host.clone());
        }

        match step {
            Some(Step::Change(change)) => self.act(change, out),
            Some(Step::Ask(pid, ask)) => {
                self.token += 1;
                out.ask(self.token, moment.addresses[pid], ask, TIMEOUT * 10);
            }
            None => {}
        }
    }

    /// Returns the planned loss of nodes if it is due now. A loss is planned to happen either
    /// during the upgrade or after it. In the first case, the loss is cancelled if the upgrade
    /// completes before the loss is due.
    fn due_disaster(&mut self, phase: Phase) -> Option<Disaster> {
        let disaster = self.disaster.take()?;
        match (phase, disaster.is_early) {
            (Phase::Synchronizing, true) => Some(disaster),
            (Phase::Complete, false) if self.complete.is_ok() => Some(disaster),
            (Phase::Complete, true) => None,
            _ => {
                self.complete = Err("machines will be lost".into());
                self.disaster = Some(disaster);
                None
            }
        }
    }

    /// Records the loss of these nodes, with their host ids if those are known.
    fn note_lost(&mut self, machines: &[Pid], status: &Group0UpgradeStatus) {
        for pid in machines {
            let node = status.nodes.iter().find(|node| node.pod_name == self.names[*pid].name);
            self.lost_hosts.extend(node.and_then(|node| node.host_id.clone()));
        }
        self.lost.extend(machines);
    }

    fn destroy_nodes(
        &mut self,
        now: Duration,
        disaster: Disaster,
        status: &Group0UpgradeStatus,
        out: &mut Outbox,
    ) {
        let Disaster { lost, another, returns, .. } = disaster;
        self.note_lost(&lost, status);
        if let Some((after, pid)) = another {
            self.follow_ups.push((
                now + after,
                ManualChange::Destroy { machines: vec![pid], with_disks: true },
            ));
        }
        if let Some(after) = returns {
            self.follow_ups.push((now + after, ManualChange::Return(lost.clone())));
        }
        self.act(ManualChange::Destroy { machines: lost, with_disks: returns.is_none() }, out);
    }

    fn make_random_change(&mut self, change: Fault, mut spec: Group0UpgradeSpec, out: &mut Outbox) {
        out.event(format!("people: {}", change.name()));
        let pid = self.dice.index(self.names.len());
        match change {
            Fault::Halt => spec.paused = true,
            Fault::Cancel => spec.cancel = true,
            Fault::Pace => {
                spec.pacing.bake_seconds =
                    u32::try_from(self.dice.within(0..4)).unwrap_or_default();
                spec.pacing.min_seconds_between_nodes =
                    u32::try_from(self.dice.within(0..6)).unwrap_or_default();
            }
            Fault::DeletePod => return self.act(ManualChange::DeletePod(pid), out),
            Fault::Drain => return self.act(ManualChange::Drain(pid), out),
            Fault::Recreate => return self.act(ManualChange::Delete, out),
            _ => return self.act(ManualChange::Template(BAD_TEMPLATE.into()), out),
        }
        self.act(ManualChange::Edit(Box::new(spec)), out);
    }

    /// Removes the lost hosts from the ring and replaces them. Group 0 continues without these
    /// hosts, so no recovery is needed.
    fn replace_lost(&mut self, moment: Moment<'_>, status: &Group0UpgradeStatus, out: &mut Outbox) {
        // Identify lost hosts by their ids, because other hosts may run in their pods by now. Ask a
        // random node to remove the lost hosts. The chosen node may be down, so the simulated
        // people repeat the request.
        let is_named =
            |host: &str| status.stall.as_ref().is_some_and(|stall| stall.evidence.contains(host));
        let is_lost = |host: &&UnresponsiveHostStatus| {
            !host.gone.is_empty()
                || self.lost_hosts.contains(&host.host_id)
                || is_named(&host.host_id)
        };
        for host in
            status.silent.iter().filter(is_lost).filter_map(|host| host.host_id.parse().ok())
        {
            self.token += 1;
            let ask =
                Ask::Admin(AdminRequest::RemoveNode { order: None, host, ignore: Vec::new() });
            let to = moment.addresses[self.dice.index(self.names.len())];
            out.send.push(Parcel::Ask { token: self.token, to, ask, within: TIMEOUT * 10 });
        }
        for pid in self.lost.clone() {
            self.act(ManualChange::DeleteClaim(pid), out);
        }
    }

    /// Declares lost hosts dead in the spec of the `Group0Upgrade`. The simulated people know which
    /// machines were destroyed, even if the cluster has forgotten the hosts that ran on them. They
    /// declare no host dead while a lost host may still return.
    fn confirm_dead(&self, spec: &mut Group0UpgradeSpec, status: &Group0UpgradeStatus) {
        if self.follow_ups.iter().any(|(_, change)| matches!(change, ManualChange::Return(_))) {
            return;
        }

        // The deletion of a volume is a proof, which needs no person.
        if self.member_change.is_some() && !self.recreates {
            return;
        }

        let evidence = status
            .stall
            .as_ref()
            .and_then(|stall| Some(stall.evidence.split_once("; the hosts [")?.1));
        let guards =
            status.recovery.iter().flat_map(|recovery| &recovery.blocked_by).map(String::as_str);
        let displaced: Vec<_> = evidence
            .into_iter()
            .chain(guards.filter(|guard| guard.contains("another host runs in its pod")))
            .collect();
        let is_known = |host: &str| {
            self.lost_hosts.contains(host) || displaced.iter().any(|text| text.contains(host))
        };
        let unproven =
            status.silent.iter().filter(|host| host.gone.is_empty() && is_known(&host.host_id));
        let declare = |host: &UnresponsiveHostStatus| ConfirmedDead {
            host_id: host.host_id.clone(),
            reason: format!("it has burnt down at {:?}", host.since),
        };
        spec.recovery.confirm_dead = unproven.map(declare).collect();
    }

    fn pid_of(&self, pod: &str) -> Option<Pid> {
        self.names.iter().position(|known| known.name == pod)
    }

    /// Fixes one problem after another, as the status says.
    fn repair(
        &mut self,
        moment: Moment<'_>,
        mut spec: Group0UpgradeSpec,
        status: &Group0UpgradeStatus,
        out: &mut Outbox,
    ) {
        let before = spec.clone();
        spec.paused = false;
        let broken = status
            .nodes
            .iter()
            .find(|node| node.blocked_by == "PodBroken")
            .map(|node| &node.pod_name);
        // The first reason in the status may itself be caused by a broken pod, so people fix that
        // first.
        let blocked_by = if broken.is_some() { "PodBroken" } else { status.blocked_by.as_str() };
        match (status.phase, blocked_by) {
            (Phase::Cancelled, _) | (_, "CancelRefused") => spec.cancel = false,
            (_, "LeftoverRun") => spec.cancel = true,
            (
                Phase::Stalled | Phase::Recovering,
                "AwaitingApproval" | "SurvivorLost" | "DonorLost" | "Returned",
            ) => {
                let hash = status.recovery.as_ref().map(|recovery| recovery.plan_hash.clone());
                // Sometimes people approve the hash of another plan.
                let mistaken = self.dice.chance(200_000);
                if mistaken {
                    out.event("a wrong hash approved");
                }
                spec.recovery.approved_plan_hash =
                    if mistaken { Some("another".into()) } else { hash };
            }
            (_, "NotProvenDead") => self.confirm_dead(&mut spec, status),
            (_, "PodNotReady" | "NodeUnknown" | "PodDown" | "HostMissing")
                if status
                    .stall
                    .as_ref()
                    .is_some_and(|stall| stall.evidence.contains("confirmDead")) =>
            {
                self.confirm_dead(&mut spec, status);
            }
            (_, "PodDown")
                if status
                    .stall
                    .as_ref()
                    .is_some_and(|stall| stall.evidence.contains("delete its PVC")) =>
            {
                for pid in self.lost.clone() {
                    self.act(ManualChange::DeleteClaim(pid), out);
                }
            }
            (_, "ExcludedAlive") => {
                let alive = status.nodes.iter().filter(|node| node.blocked_by == blocked_by);
                let pids: Vec<_> = alive.filter_map(|node| self.pid_of(&node.pod_name)).collect();
                for pid in pids {
                    self.act(ManualChange::Discard(pid), out);
                }
            }
            (_, "ReplaceLost" | "RemoveLost") => match &status.recovery {
                Some(removal) if removal.keeps_group && self.approves_removals => {
                    out.event("a removal approved");
                    spec.recovery.approved_plan_hash = Some(removal.plan_hash.clone());
                }
                _ => self.replace_lost(moment, status, out),
            },
            (_, "AwaitingApproval") => spec.approved_run_id = Some(status.run_id.clone()),
            // Sometimes people delete the broken pod instead of correcting the template.
            (_, "PodBroken") if self.dice.chance(250_000) => {
                if let Some(pid) = broken.and_then(|name| self.pid_of(name)) {
                    self.act(ManualChange::DeletePod(pid), out);
                }
            }
            // Sometimes people override these two safety checks, which can otherwise block forever:
            // - `TemplateChanged`, if the StatefulSet's template was broken when the upgrade began
            // - `DonorBehindKnownCommit`, if some committed schema changes existed only on dead
            //   hosts
            (_, "TemplateChanged" | "DonorBehindKnownCommit") if self.dice.chance(250_000) => {
                let expires_at = Time(Timestamp::MAX);
                spec.overrides = vec![GuardOverride {
                    guard: blocked_by.to_owned(),
                    reason: "it is right now".into(),
                    expires_at,
                }];
            }
            (_, "TemplateChanged" | "PodBroken" | "CanaryFailed" | "RolloutHalted") => {
                self.act(ManualChange::Template(FIRST_TEMPLATE.into()), out);
                if blocked_by == "CanaryFailed" {
                    spec.pacing.bake_seconds = (spec.pacing.bake_seconds + 1) % 3;
                }
            }
            _ => {}
        }
        if spec != before {
            self.act(ManualChange::Edit(Box::new(spec)), out);
        }
    }
}

/// A smaller cluster gets no rollout.
fn next_template(setup: &Setup) -> Option<&'static str> {
    let is_good = Dice::of(setup.seed, 9).coin();
    let template = if is_good { NEXT_TEMPLATE } else { BAD_TEMPLATE };

    (setup.has(Fault::BadTemplate) && setup.nodes >= 3).then_some(template)
}

/// The spec that people create. Its deadlines are short enough to pass within a run.
fn spec(setup: &Setup) -> Group0UpgradeSpec {
    let cluster_ref = ClusterRef::new((0..setup.racks).map(set_name).collect());
    let mut spec = Group0UpgradeSpec::new_for(cluster_ref);
    spec.deadlines.pod_ready = Duration::from_secs(15).into();
    spec.deadlines.no_progress = Duration::from_secs(20).into();
    spec.pacing.min_seconds_between_nodes = setup.between;
    spec.deadlines.rpc = Duration::from_secs(2).into();
    spec.rollout.get_or_insert_default().watch_seconds = Some(2);
    spec.recovery.dead_after = Duration::from_secs(5).into();
    if (setup.up_to(Fault::Disaster, 100) + setup.up_to(Fault::Wipe, 100)).is_multiple_of(3) {
        spec.recovery.mode = RecoveryMode::Automatic;
    }
    if setup.has(Fault::Supervised) {
        spec.mode = Mode::Supervised;
    }
    spec
}

impl Process for People {
    fn name(&self) -> &'static str {
        "people"
    }

    fn start(&mut self, moment: Moment<'_>, _: &mut Outbox) {
        self.read_at = moment.now;
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Wake => self.tick(moment, out),
                Arrival::Answered { answer: Answer::Api(reply), .. } => {
                    if let Reply::Object(stored) = *reply {
                        let object =
                            stored.map(|stored| (stored.object.spec, stored.object.status));
                        self.read(moment, object, out);
                    }
                }
                _ => {}
            }
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        Some(self.read_at)
    }

    fn is_done(&self) -> Result<(), String> {
        self.complete.clone()
    }
}
