//! Follows a plan as far as the spec and a person's approval permit.

use super::{
    automatic::{self, Verdict},
    changes,
    context::Context,
    due,
    expiry::{self, Room},
    hash, minority,
    outcome::Outcome,
    report::Report,
    situation,
    steps::{self, has_founded},
    summary,
};
use crate::{
    crd::{DueCommand, Phase, RecoveryMode},
    observation::{GroupId, HostId},
    plan::{
        blocker::{Approval, Blocker},
        details::Brief,
        finding::RefusalCode,
    },
    scylla::{
        cluster::way::is_left_to_person,
        consent::Consent,
        facts::{
            cluster::ClusterFacts,
            node::{Facts, Migration},
        },
        input::{Draft, PlanInput},
        observation,
        recovery::{
            RecoveryPlan, Situation, exposure, forecast,
            steps::{RecoveryStep, StepKind},
            survivors::Survivor,
            text, version_upgrade,
        },
        state::State,
    },
    stored::{
        journal::{Fate, Mark, Milestone, RecoveryState},
        request::Target,
    },
    text::outline::Section,
};
use std::collections::{BTreeMap, BTreeSet};

const OLDER_RELEASE: &str = "ScyllaDB's recovery has known defects before 2025.2.4 and 2025.3.3. \
                             With --to 2026.1, or spec.recovery.toRelease, the survivors rejoin with a \
                             release that has the fixes";
const NEWER_RELEASE: &str = "the release is newer than this program knows. If its manual has the \
                             same steps, --accept newer-release or spec.recovery.allowNewerRelease \
                             carries the plan out";
const READING: &str = "read which nodes have the replicas, check the permission to write, and wait \
                       until the logs of the survivors stop changing";
const REMOTE_SURVIVOR: &str =
    "the operator cannot carry out this plan, because a survivor runs in none of its pods";
const UNLISTED_MEMBER: &str = "The operator cannot carry out this plan, because a member runs in none \
                               of its pods. If that belongs to a new rack, add the rack to \
                               spec.clusterRef.statefulSets. Otherwise follow status.recovery.plan by hand.";
const BEGUN_BY_HAND: &str = "the operator cannot carry out this plan, because the survivors have \
                             already deleted the id of the old group 0";
const SCHEMA_MOVES: &str =
    "the operator cannot carry out this plan, because the schema is still being upgraded to Raft";
const STOPPED: &str = "The recovery is stopped, but its finished steps are not undone. Undo them \
                       as the first open step says, before any survivor restarts.";
const NOT_ORDERED: &str =
    "alternatively, set spec.recovery.carryOut to true to let the operator carry out the plan";
const MINORITY_NOT_ORDERED: &str = "The operator does not carry this plan out, because \
                                    spec.recovery.carryOut is false. Set it to true, or follow \
                                    status.recovery.plan by hand.";
const IN_DRY_RUN: &str = "An approval carries this plan out, although spec.dryRun is set.";
const NO_SHRINKING: &str = "This procedure cannot shrink a cluster in pods, so it replaces each lost \
                            pod. Decommission the nodes that you do not need afterwards.";

/// Says whether a plan may be followed now, and by whom.
enum Standing<'a> {
    /// No step of this recovery is left.
    Finished(&'a RecoveryState),
    Disabled,
    /// No program can carry it out, for this reason, so nobody can approve it.
    OnlyByHand(&'static str),
    /// A person must follow it, as long as this reason holds.
    ByHand(&'static str),
    /// `spec.recovery.carryOut` leaves it to a person.
    NotOrdered,
    /// These hosts have been alive since they were declared lost.
    Returned(Vec<HostId>),
    /// Facts are missing that the approval would cover.
    Unread,
    Unapproved,
    Approved(GroupId),
}

/// A plan, beside the recovery that the journal has.
struct Proposal<'a> {
    input: &'a PlanInput<'a>,
    situation: &'a Situation<'a>,
    plan: &'a RecoveryPlan,
    active: Option<&'a RecoveryState>,
    lost: BTreeSet<HostId>,
    new_release: Option<Target>,
    /// The former group 0. `None` if every survivor has forgotten it.
    group: Option<GroupId>,
    /// The active recovery, if it has this plan and is past its first deletion. Its hash then stays,
    /// although the evidence of the loss goes.
    frozen: Option<&'a RecoveryState>,
    /// Empty without a group.
    hash: String,
}

/// Returns the meaning of an approval, before a recovery has begun. An approval from release 0.5 holds only
/// if that release would act on it now. Otherwise the plan needs a new one.
pub(super) fn consent(
    input: &PlanInput<'_>,
    cluster_facts: &ClusterFacts,
    lost: &BTreeSet<HostId>,
) -> Consent {
    let spec = &input.request.recovery;
    let Some(approved) = &spec.approved_plan_hash else { return Consent::WholePlan };

    let powers = Consent::ByField.powers(spec);
    let is_inert = !powers.carries_out || (input.request.is_dry_run && !powers.acts_in_dry_run);
    if Consent::of(approved) == Consent::WholePlan || is_inert {
        return Consent::WholePlan;
    }

    let former = situation::of(input, cluster_facts, lost, None, Consent::ByField);
    match former.plan() {
        Ok(plan) if Proposal::new(input, &former, &plan).hash == *approved => Consent::ByField,
        _ => Consent::WholePlan,
    }
}

/// Explains why the entries of these hosts in `confirmDead` count no longer.
pub(super) fn after_return(hosts: &[HostId]) -> Option<Blocker> {
    let why = "The host has been alive since it was declared lost, which has ended that declaration. \
               Start it if it is down. Only if it is permanently lost now, run `kubectl group0 \
               recover`, or give it a new reason in spec.recovery.confirmDead.";

    (!hosts.is_empty()).then(|| Blocker::RecoveryRefused {
        code: RefusalCode::NotDeclaredLost,
        nodes: hosts.iter().map(HostId::to_string).collect(),
        why: why.into(),
    })
}

pub(super) fn follow(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
    plan: &RecoveryPlan,
) -> Outcome {
    let proposal = Proposal::new(input, situation, plan);
    let room = Room::of(input, situation.cluster_facts, plan);
    let remarks: Vec<_> = forecast::of(situation, plan)
        .into_iter()
        .chain(version_upgrade::warning(situation))
        .chain(minority::warning(input, plan))
        .chain(proposal.overruled_fields())
        .chain(if let Room::Doubtful(text) = &room { Some(Section::text(text)) } else { None })
        .chain(expiry::remark(plan).filter(|_| situation.options.is_carried_out))
        .collect();
    let mut report = proposal.report(&remarks);
    let leave = |blocker, report| {
        Outcome::without_recovery(input.state.clone(), vec![blocker], Some(report))
    };

    let by_hand = |why| Blocker::RecoveryByHand { why, keeps_group: plan.keeps_group() };

    let verdict = automatic::judge(input, plan, &proposal.lost, proposal.begun(), (&report, &room));
    let mut planned = match proposal.standing(&verdict) {
        Standing::Finished(state) => {
            return summary::after_last_step(Context { input, state }, situation);
        }
        // The journal stays, because its leader must lead again.
        Standing::Disabled => {
            report.sections.splice(0..0, proposal.active.map(|_| Section::text(STOPPED)));
            return leave(Blocker::RecoveryDisabled, Report { hash: None, ..report });
        }
        Standing::OnlyByHand(why) => {
            return leave(by_hand(why), Report { hash: None, ..report });
        }
        Standing::ByHand(_) if plan.keeps_group() => {
            let (code, why) = (RefusalCode::UnknownState, UNLISTED_MEMBER.into());
            return leave(Blocker::RecoveryRefused { code, nodes: Vec::new(), why }, report);
        }
        Standing::ByHand(why) => return leave(by_hand(why), report),
        Standing::NotOrdered if plan.keeps_group() => {
            let (code, why) = (RefusalCode::WriteRefused, MINORITY_NOT_ORDERED.into());
            return leave(Blocker::RecoveryRefused { code, nodes: Vec::new(), why }, report);
        }
        Standing::NotOrdered => return leave(by_hand(NOT_ORDERED), report),
        Standing::Returned(hosts) => {
            report.hash = None;
            input.wait(Phase::Recovering, Vec::from_iter(after_return(&hosts)))
        }
        Standing::Unread => {
            report.hash = None;
            let step =
                if plan.keeps_group() { "read which nodes have the replicas" } else { READING };
            input.wait(Phase::Recovering, vec![Blocker::RecoveryStepRunning { step: step.into() }])
        }
        Standing::Unapproved if matches!(verdict, Verdict::Measuring) => {
            let step = "read the free space of the survivors".into();
            let mut waiting =
                input.wait(Phase::Recovering, vec![Blocker::RecoveryStepRunning { step }]);
            waiting.report.needs.space = true;
            waiting
        }
        Standing::Unapproved => {
            let changes = proposal
                .active
                .and_then(|state| changes::between(state, plan, proposal.new_release));
            report.sections.splice(0..0, changes.clone());

            let mut asking = proposal.question(&remarks, changes);
            asking.report.needs.space = input.inventory.pods().is_some();
            if let Verdict::NeedsPerson(why) = verdict {
                asking.report.status.remark =
                    Some(format!("The mode Automatic does not approve this plan, because {why}"));
            }
            asking
        }
        Standing::Approved(group) => {
            let (planned, due) = proposal.carry_out(group);
            report.due = Vec::from_iter(due);
            planned
        }
    };

    report.attach(&mut planned);
    Outcome::Recover(planned)
}

impl<'a> Proposal<'a> {
    fn new(input: &'a PlanInput<'a>, situation: &'a Situation<'a>, plan: &'a RecoveryPlan) -> Self {
        let active = situation.begun.as_ref();
        let lost: BTreeSet<_> = situation.lost.iter().copied().map(HostId).collect();
        let new_release = situation.new_release();

        // Without a leader, only the journal still knows the group that the survivors have forgotten.
        let group = match active {
            Some(state) if plan.led.is_none() => Some(state.group),
            _ => plan.group.map(GroupId),
        };

        let has_plan = |state: &&RecoveryState| {
            state.led.is_some()
                && state.led == plan.led
                && state.lost == lost
                && state.new_release == new_release
        };
        let frozen = active.filter(|state| has_plan(state) && situation.has_begun_with_leader());
        let hash = match (frozen, group) {
            (Some(state), _) => state.plan_hash.clone(),
            (None, Some(group)) => hash::of(group, &lost, plan, new_release, situation.consent),
            (None, None) => String::new(),
        };

        Self { input, situation, plan, active, lost, new_release, group, frozen, hash }
    }

    /// Returns the active recovery, if it was approved with this very plan.
    fn begun(&self) -> Option<&'a RecoveryState> {
        self.active.filter(|state| state.plan_hash == self.hash)
    }

    fn standing(&self, verdict: &Verdict) -> Standing<'a> {
        if let Some(state) = self.frozen
            && self.plan.steps.iter().all(RecoveryStep::is_done)
        {
            return Standing::Finished(state);
        }

        let spec = &self.input.request.recovery;
        let is_past_no_return =
            self.active.is_some_and(|state| state.is_irreversible() || has_founded(self.plan));
        if spec.mode == RecoveryMode::Disabled && !is_past_no_return {
            return Standing::Disabled;
        }

        let Some(group) = self.group else { return Standing::ByHand(BEGUN_BY_HAND) };
        if let Some(why) = self.only_by_hand() {
            return Standing::OnlyByHand(why);
        }
        if let Some(why) = self.obstacle() {
            return Standing::ByHand(why);
        }

        let must_finish = is_past_no_return && self.begun().is_some();
        if !self.situation.options.is_carried_out && !must_finish {
            return Standing::NotOrdered;
        }
        if let Some(state) = self.active
            && !is_past_no_return
        {
            let returned = Context { input: self.input, state }.returned_hosts();
            if !returned.is_empty() {
                return Standing::Returned(returned);
            }
        }
        if self.lacks_facts() {
            return Standing::Unread;
        }

        let is_approved = spec.approved_plan_hash.as_ref() == Some(&self.hash);
        if must_finish || is_approved || matches!(verdict, Verdict::Approved) {
            Standing::Approved(group)
        } else {
            Standing::Unapproved
        }
    }

    /// Names the fields of the spec that seem to forbid a part of the plan, but do not.
    fn overruled_fields(&self) -> Vec<Section> {
        let Self { input, situation, plan, .. } = *self;
        let powers = situation.consent.powers(&input.request.recovery);
        let mut remarks = Vec::new();

        // The plugin's own operator always has both fields.
        if input.request.is_dry_run
            && powers.acts_in_dry_run
            && input.request.recovery.despite_dry_run.is_none()
        {
            remarks.push(Section::text(IN_DRY_RUN));
        }

        let mut fates = plan.led.iter().flat_map(|led| led.fates.values());
        if !input.request.recovery.replace_lost_nodes
            && situation.supervisor.keeps_places
            && fates.any(|fate| fate.is_replaced)
        {
            remarks.push(Section::text(NO_SHRINKING));
        }

        remarks
    }

    fn only_by_hand(&self) -> Option<&'static str> {
        self.plan.led.as_ref()?;

        // A minority is replaced by ScyllaDB's regular procedure, and its obstacles name the files that it needs.
        if self.plan.keeps_group() {
            return None;
        }
        if self.new_release.is_none() && self.situation.answers().any(is_left_to_person) {
            return Some(OLDER_RELEASE);
        }

        let is_newer = self.situation.answers().any(Facts::is_newer_than_catalog);
        if is_newer && !self.input.request.recovery.allow_newer_release {
            return Some(NEWER_RELEASE);
        }

        self.input.inventory.each_instance().find_map(|instance| instance.fixed_settings)
    }

    fn obstacle(&self) -> Option<&'static str> {
        let survivors = self.situation.survivors();

        // The first write overwrites the stored state. Without another sign of the unfinished move, the next reconcile
        // would find a majority, and call the recovery needless.
        let moves_schema = |node: &Survivor<'_>| {
            matches!(node.facts.schema, Migration::Moving(_)) && !node.has_unfinished_move()
        };
        if self.plan.led.is_none() && survivors.iter().any(moves_schema) {
            return Some(SCHEMA_MOVES);
        }

        let is_remote =
            |node: &Survivor<'_>| self.input.inventory.names().all(|pod| pod.name != node.name);
        survivors.iter().any(is_remote).then_some(REMOTE_SURVIVOR)
    }

    /// The hash covers the loss, so nothing can be approved before that is known.
    fn lacks_facts(&self) -> bool {
        let plan = self.plan;

        // Without a leader, a failed reading forbids nothing. But it must have been tried.
        if self.active.is_none()
            && self.situation.details.values().all(|details| details.defers_placement)
        {
            return true;
        }
        if plan.led.is_none() {
            return false;
        }

        let had_loss = self.active.is_some_and(|state| state.loss.is_some());
        if had_loss && self.frozen.is_none() && plan.data.is_none() {
            return true;
        }

        let is_rehearsed = plan.keeps_group()
            || self.input.inventory.answers().all(|node| node.rehearsal.is_some());
        let is_at_rest =
            plan.steps.iter().all(|step| step.kind != StepKind::ConfirmLeader || step.is_done());
        let is_read = plan.data.is_some() && is_rehearsed && is_at_rest;
        !is_read && !self.situation.has_begun_with_leader()
    }

    fn report(&self, remarks: &[Section]) -> Report {
        let Self { input, plan, active, .. } = *self;
        let fates = || plan.led.iter().flat_map(|led| led.fates.values());

        // The commands name only the PVCs that the approval covers.
        let mut commands = observation::commands(input);
        let names = |fate: &Fate| fate.pvcs.iter().map(|pvc| pvc.name.clone()).collect();
        commands.0.pvcs = fates().map(|fate| (fate.node.clone(), names(fate))).collect();

        // An approval confirms that the lost nodes are isolated.
        let is_open = |step: &&RecoveryStep| {
            !step.is_done() && (active.is_none() || step.kind != StepKind::Isolate)
        };
        let kind =
            plan.steps.iter().find(is_open).map_or(StepKind::AwaitSurvivors, |step| step.kind);

        let mut report = Report::new(kind.name(), active);
        report.sections = text::open(plan, remarks, &commands);
        report.hash = Some(self.hash.clone());
        report.keeps_group = plan.keeps_group();
        if active.is_none() {
            let mut pods: Vec<_> = fates().map(|fate| fate.node.clone()).collect();

            // A pod that gets no new node would serve its old data if it returned.
            if let Some(work) = &plan.completion {
                pods.extend(work.pods.keys().cloned());
                pods.extend(self.situation.names_of_the_lost());
            }

            report.due = due::fences(input, pods.iter().map(String::as_str));
            report.due.retain(|fence| !minority::is_needless(input, plan, fence));
        }

        report
    }

    fn question(&self, remarks: &[Section], changes: Option<Section>) -> Draft {
        let approved = self.input.request.recovery.approved_plan_hash.clone();
        let of = Approval::DatabaseRecovery { hash: self.hash.clone(), approved };

        let mut asking = self.input.wait(Phase::Recovering, vec![Blocker::AwaitingApproval { of }]);
        asking.report.terminal.brief = Some(match changes {
            Some(changes) => Brief::Changes(vec![changes, text::summary(self.plan)]),
            None => Brief::Steps(text::brief(self.plan, remarks, self.new_release.is_some())),
        });
        asking
    }

    /// Returns the plan of this reconcile, and the command for which it waits.
    fn carry_out(&self, group: GroupId) -> (Draft, Option<DueCommand>) {
        let Some(begun) = self.begun() else {
            // The reverts of another writer count anew.
            let state = State { changes: BTreeMap::new(), ..self.input.state.clone() };
            return steps::of_plan(&self.input.with(&state), self.plan, self.new_state(group));
        };

        let mut state = begun.clone();
        state.new_release = state.new_release.or(self.new_release);
        steps::of_plan(self.input, self.plan, state)
    }

    /// Returns the state of a plan that was just approved.
    fn new_state(&self, group: GroupId) -> RecoveryState {
        let Self { input, plan, .. } = *self;

        let mut state = RecoveryState::new(self.hash.clone(), group, self.lost.clone(), input.now);
        state.new_release = self.new_release;
        state.led.clone_from(&plan.led);
        state.completion.clone_from(&plan.completion);
        state.loss = plan.data.as_deref().map(exposure::bounded);
        if let Some(tag) = expiry::tag(plan) {
            state.note(Mark::ExpiringSnapshot { tag: tag.clone() });
        }
        if self.situation.loses_roles() {
            state.note(Mark::DamagedRoles);
        }

        if plan.led.is_none() && self.situation.has_forgotten() {
            state.pass(Milestone::NoReturn);
        }
        if let Some(active) = self.active {
            state.inherit(active);
        } else if plan.keeps_group() {
            for node in self.situation.survivors() {
                state.note(Mark::InMajority(HostId(node.facts.host_id)));
            }
        }

        // A person dismisses the tables of a former recovery by withdrawing its declarations.
        if let Some(former) = input.state.recovery.clone() {
            state.earlier_hosts = former.settled_hosts();
            if input
                .request
                .recovery
                .declared_dead()
                .any(|host| state.earlier_hosts.contains(&host))
            {
                state.earlier_tables = former.to_restore();
            }
        }

        state
    }
}
