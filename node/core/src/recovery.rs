//! The steps of a planned recovery on one survivor. This module decides which step is allowed in
//! which state of the plan, and what the step does.
//!
//! A survivor first stores the plan (`PrepareFence`), and then ignores the hosts that the plan
//! excludes (`Fence`). In recovery mode, it merges in the schema of the survivor that has the
//! longest Raft log (`RollForward`). Up to this point, the plan can be withdrawn, in which case the
//! cluster keeps its old group 0. `ResetGroup0` deletes that group. From then on, only this plan or
//! a later one can complete the recovery. Every step is idempotent.
//!
//! This module has no side effects. A node carries out the returned actions in [`crate::node`]; the
//! model checker does so in a simulated cluster.

use crate::{
    ids::HostId,
    io::{RecoveryPlan, RecoveryStep},
    status::{PlanState, StoredPlan},
    upgrade::UpgradeState,
};
use std::collections::BTreeSet;

/// Whether this process is in recovery mode. Setting or clearing the stored `recovery` state takes
/// effect only at the next start of the process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Mode {
    /// Not in recovery.
    #[default]
    No,
    /// Recovery was ordered after this process started. It begins with the next start.
    Requested,
    /// In recovery since this process started. The first start without the stored `recovery` state
    /// ends it.
    Yes,
}

/// The last stored plan, and what it has done on this node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Record {
    /// The plan and its state, as the status shows them.
    pub stored: StoredPlan,
    /// Whether the plan stored the `recovery` state. A person may have done it instead.
    pub ordered: bool,
    /// Whether this plan or an earlier one made the node forget its group, and no plan was
    /// completed after that.
    pub is_reset: bool,
}

/// The state of the node that a step depends on, besides the stored plan.
#[derive(Clone, Copy)]
pub struct View<'a> {
    /// This host.
    pub me: HostId,
    /// Whether this process is in recovery.
    pub mode: Mode,
    /// Whether `recovery` is stored, so that the next start is in recovery.
    pub is_recovery_stored: bool,
    /// Why the node could not continue in its group without the `recovery` state. `None` if it
    /// could continue.
    pub cannot_continue: Option<&'a str>,
    /// Whether this node sees that host up.
    pub is_up: &'a dyn Fn(HostId) -> bool,
}

/// An action for the node. One transaction stores the data of all actions that a step returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Store the `recovery` state.
    Enter,
    /// Clear the stored `recovery` state.
    Leave,
    /// Forget the group, its history and its discovery. The schema stays.
    ForgetGroup,
    /// Permanently remove that host.
    ForgetHost(HostId),
    /// Apply the log to its end.
    ApplyLog,
    /// Ask the donor for its schema. The caller then calls [`rolled_forward`], and answers the step
    /// only after that.
    PullSchema(HostId),
    /// Store this record.
    Store(Record),
}

/// Why the step was refused. Nothing was changed.
type Refused = String;

impl Record {
    /// Whether this node ignores that host.
    pub fn fences(&self, host: HostId) -> bool {
        matches!(self.stored.state, PlanState::Fenced | PlanState::Resetting)
            && self.stored.plan.excluded.contains(&host)
    }

    fn advanced(mut self, state: PlanState) -> Action {
        self.stored.state = state;
        Action::Store(self)
    }

    fn rolled_forward(mut self) -> Self {
        self.stored.rolled_forward = true;
        self
    }
}

/// Returns the actions for one step of a recovery plan, or the reason why the node refuses the
/// step. The plan is identified by its number; only the step `PrepareFence` needs its content. The
/// step `LiftFence` with plan number 0 clears a stored `recovery` state that belongs to no plan.
pub fn step(
    record: Option<&Record>,
    view: &View<'_>,
    number: u64,
    step: RecoveryStep,
    plan: Option<&RecoveryPlan>,
) -> Result<Vec<Action>, Refused> {
    match step {
        RecoveryStep::PrepareFence => {
            prepare_fence(record, view, plan.ok_or("the request contains no recovery plan")?)
        }
        RecoveryStep::RollForward { donor } => {
            roll_forward(record_of(record, number)?, view, donor)
        }
        RecoveryStep::LiftFence if number == 0 => clear_stray_recovery_state(record, view),
        step => carry_out(record_of(record, number)?, view, step),
    }
}

fn prepare_fence(
    before: Option<&Record>,
    view: &View<'_>,
    plan: &RecoveryPlan,
) -> Result<Vec<Action>, Refused> {
    if let Some(stored) =
        before.map(|record| &record.stored.plan).filter(|stored| stored.number >= plan.number)
    {
        return if stored == plan {
            Ok(vec![])
        } else {
            Err(format!(
                "this node has already stored recovery plan {}. Recovery plan {} differs from it \
                 and does not have a higher number. Give the new plan a higher number",
                stored.number, plan.number
            ))
        };
    }
    if !plan.survivors.contains(&view.me) || plan.excluded.contains(&view.me) {
        return Err(format!(
            "recovery plan {} does not list this host, {}, as a survivor",
            plan.number, view.me
        ));
    }
    check_excluded_are_down(view, plan)?;
    let (ordered, is_reset) =
        before.map_or((false, false), |record| (record.ordered, record.is_reset));
    let stored =
        StoredPlan { plan: plan.clone(), state: PlanState::Prepared, rolled_forward: false };
    Ok(vec![Action::Store(Record { stored, ordered, is_reset })])
}

/// Returns an error if an excluded host is up, because the plan assumes that all excluded hosts are
/// dead.
fn check_excluded_are_down(view: &View<'_>, plan: &RecoveryPlan) -> Result<(), Refused> {
    match plan.excluded.iter().find(|host| (view.is_up)(**host)) {
        Some(host) => Err(format!(
            "recovery plan {} removes host {host}, but this node sees that host up. Make a new \
             plan with that host as a survivor",
            plan.number
        )),
        None => Ok(()),
    }
}

fn record_of(record: Option<&Record>, number: u64) -> Result<Record, Refused> {
    match record {
        Some(record) if record.stored.plan.number == number => Ok(record.clone()),
        Some(record) => Err(format!(
            "this node has stored recovery plan {}, and the request is for plan {number}",
            record.stored.plan.number
        )),
        None => Err(format!(
            "this node has stored no recovery plan. Send PrepareFence with plan {number} first"
        )),
    }
}

fn carry_out(record: Record, view: &View<'_>, step: RecoveryStep) -> Result<Vec<Action>, Refused> {
    let state = record.stored.state;
    match (step, state) {
        (RecoveryStep::Fence, PlanState::Prepared) => fence(record, view),
        (RecoveryStep::LiftFence, PlanState::Prepared | PlanState::Fenced) => {
            lift_fence(record, view)
        }
        (RecoveryStep::EnterRecovery, PlanState::Fenced) if view.is_recovery_stored => Ok(vec![]),
        (RecoveryStep::EnterRecovery, PlanState::Fenced) => {
            Ok(vec![Action::Enter, Action::Store(Record { ordered: true, ..record })])
        }
        (RecoveryStep::ResetGroup0, PlanState::Fenced) => reset_group0(record, view),
        (RecoveryStep::LeaveRecovery, PlanState::Resetting) => Ok(vec![Action::Leave]),
        (RecoveryStep::CloseRecovery, PlanState::Resetting) => close_recovery(record, view),
        (RecoveryStep::LiftFence, PlanState::Withdrawn)
        | (
            RecoveryStep::Fence | RecoveryStep::EnterRecovery | RecoveryStep::ResetGroup0,
            PlanState::Resetting | PlanState::Done,
        )
        | (RecoveryStep::Fence, PlanState::Fenced)
        | (RecoveryStep::LeaveRecovery | RecoveryStep::CloseRecovery, PlanState::Done) => {
            Ok(vec![])
        }
        _ => Err(not_allowed(&record, step)),
    }
}

fn not_allowed(record: &Record, step: RecoveryStep) -> Refused {
    let StoredPlan { plan, state, .. } = &record.stored;
    format!(
        "recovery plan {} is in the state {} on this node, which does not allow the step {}",
        plan.number,
        state.name(),
        step.name()
    )
}

fn fence(record: Record, view: &View<'_>) -> Result<Vec<Action>, Refused> {
    check_excluded_are_down(view, &record.stored.plan)?;
    Ok(vec![record.advanced(PlanState::Fenced)])
}

/// Withdraws the recovery plan. The node remembers the plan's number, so the next plan needs a
/// higher one.
///
/// Also clears the stored `recovery` state if this plan set it. The exception is a node that cannot
/// return to its Raft group: it stays in recovery, and the other survivors continue without it.
fn lift_fence(record: Record, view: &View<'_>) -> Result<Vec<Action>, Refused> {
    if record.is_reset {
        return Err("this node has already deleted its group 0, so the recovery plan cannot be \
                    withdrawn. Complete the plan, or replace it with one that has a higher number"
            .into());
    }
    let leave = (record.ordered && view.cannot_continue.is_none()).then_some(Action::Leave);
    let withdrawn = Record { ordered: false, ..record }.advanced(PlanState::Withdrawn);
    Ok(leave.into_iter().chain([withdrawn]).collect())
}

/// Clears a stored `recovery` state that a person has set and that belongs to no plan. After its
/// next start, the node returns to its Raft group. Fails if the state belongs to a recovery plan,
/// or if the node would be unable to return to its group.
fn clear_stray_recovery_state(
    record: Option<&Record>,
    view: &View<'_>,
) -> Result<Vec<Action>, Refused> {
    match record.filter(|record| record.ordered || record.is_reset) {
        Some(record) => Err(format!(
            "this node's recovery belongs to plan {}. Repeat the request with that plan's number",
            record.stored.plan.number
        )),
        None => {
            view.cannot_continue.map_or_else(|| Ok(vec![Action::Leave]), |why| Err(why.to_owned()))
        }
    }
}

/// Deletes group 0 and permanently removes the excluded hosts. From then on, the plan cannot be
/// withdrawn.
fn reset_group0(record: Record, view: &View<'_>) -> Result<Vec<Action>, Refused> {
    is_in_recovery(view)?;
    let lost = record.stored.plan.excluded.clone();
    let reset = Record { is_reset: true, ..record }.advanced(PlanState::Resetting);
    Ok([Action::ForgetGroup]
        .into_iter()
        .chain(lost.into_iter().map(Action::ForgetHost))
        .chain([reset])
        .collect())
}

fn close_recovery(record: Record, view: &View<'_>) -> Result<Vec<Action>, Refused> {
    if view.is_recovery_stored || view.mode != Mode::No {
        return Err(
            "this node is still in recovery. Send LeaveRecovery and restart the node first".into(),
        );
    }
    Ok(vec![Record { ordered: false, is_reset: false, ..record }.advanced(PlanState::Done)])
}

fn is_in_recovery(view: &View<'_>) -> Result<(), Refused> {
    if view.mode == Mode::Yes {
        Ok(())
    } else {
        Err("this node is not in recovery. Send EnterRecovery and restart the node first".into())
    }
}

/// Brings this node's schema up to date with the Raft log of the donor, the survivor with the
/// longest log. That log may contain changes that were acknowledged to clients but are not applied
/// yet.
/// - If this node is the donor, it applies its own log.
/// - Otherwise, it pulls the donor's schema and merges it into its own.
fn roll_forward(record: Record, view: &View<'_>, donor: HostId) -> Result<Vec<Action>, Refused> {
    match record.stored.state {
        PlanState::Withdrawn => {
            return Err(not_allowed(&record, RecoveryStep::RollForward { donor }));
        }
        PlanState::Resetting | PlanState::Done => return Ok(vec![]),
        PlanState::Prepared | PlanState::Fenced if record.stored.rolled_forward => {
            return Ok(vec![]);
        }
        PlanState::Prepared | PlanState::Fenced => is_in_recovery(view)?,
    }
    if !record.stored.plan.survivors.contains(&donor) {
        return Err(format!(
            "host {donor} cannot be the source of the schema, because it is not a survivor of \
             recovery plan {}",
            record.stored.plan.number
        ));
    }
    Ok(if donor == view.me {
        vec![Action::ApplyLog, Action::Store(record.rolled_forward())]
    } else {
        vec![Action::PullSchema(donor)]
    })
}

/// Returns the updated record of the recovery plan. The caller stores it when it merges the schema
/// of the donor (the survivor whose schema the others copy). Returns an error if the donor was not
/// in recovery when it sent the schema. In that case, the caller must not merge the schema.
pub fn rolled_forward(
    record: Option<&Record>,
    number: u64,
    donor: UpgradeState,
) -> Result<Record, Refused> {
    let record = record_of(record, number)?;
    if donor == UpgradeState::Recovery {
        Ok(record.rolled_forward())
    } else {
        Err("cannot copy the schema, because the source host is not in recovery. Send \
             EnterRecovery to that host and restart it first"
            .into())
    }
}

impl std::fmt::Display for Record {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let list = |hosts: &BTreeSet<HostId>| {
            hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
        };
        let StoredPlan { plan, state, rolled_forward } = &self.stored;
        writeln!(f, "{}", state.name())?;
        writeln!(
            f,
            "rolled_forward={rolled_forward} ordered={} is_reset={}",
            self.ordered, self.is_reset
        )?;
        write!(
            f,
            "{}\n{}\n{}\n{}",
            plan.number,
            list(&plan.survivors),
            list(&plan.excluded),
            plan.text
        )
    }
}

impl std::str::FromStr for Record {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let mut lines = text.splitn(6, '\n');
        let mut line = || lines.next().ok_or(());
        let state = PlanState::parse(line()?).ok_or(())?;
        let flags: Vec<bool> =
            line()?.split(' ').filter_map(|flag| flag.split_once('=')?.1.parse().ok()).collect();
        let &[rolled_forward, ordered, is_reset] = flags.as_slice() else { return Err(()) };
        let number = line()?.parse().map_err(drop)?;
        let hosts = |list: &str| {
            let ids = list.split(',').filter(|id| !id.is_empty());
            ids.map(|id| id.parse().map_err(drop)).collect::<Result<BTreeSet<HostId>, ()>>()
        };
        let (survivors, excluded) = (hosts(line()?)?, hosts(line()?)?);
        let plan = RecoveryPlan { number, survivors, excluded, text: line()?.into() };
        Ok(Self { stored: StoredPlan { plan, state, rolled_forward }, ordered, is_reset })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NUMBER: u64 = 7;

    fn plan() -> RecoveryPlan {
        let survivors = BTreeSet::from([HostId::of(1), HostId::of(2)]);
        RecoveryPlan {
            number: NUMBER,
            survivors,
            excluded: [HostId::of(3)].into(),
            text: "what people\nhave read".into(),
        }
    }

    fn record(state: PlanState) -> Record {
        let is_reset = state == PlanState::Resetting;
        Record {
            stored: StoredPlan { plan: plan(), state, rolled_forward: false },
            ordered: false,
            is_reset,
        }
    }

    const VIEW: View<'static> = View {
        me: HostId::of(1),
        mode: Mode::Yes,
        is_recovery_stored: false,
        cannot_continue: None,
        is_up: &|_| false,
    };

    fn step(
        record: Option<&Record>,
        view: &View<'_>,
        number: u64,
        step: RecoveryStep,
    ) -> Result<Vec<Action>, Refused> {
        super::step(record, view, number, step, None)
    }

    fn refusal(
        record: Option<&Record>,
        view: &View<'_>,
        number: u64,
        verb: RecoveryStep,
    ) -> String {
        step(record, view, number, verb).expect_err("it is done")
    }

    /// The table in this test shows the outcome of each step in each state of the recovery plan.
    /// The states are in the order of [`PlanState::ALL`]. A step either returns actions (`acts`),
    /// has nothing left to do (`done`), or is refused (`-`).
    #[test]
    fn each_step_is_allowed_only_in_its_states() {
        let donor = HostId::of(1);
        let table = [
            (RecoveryStep::Fence, ["acts", "done", "done", "done", "-"]),
            (RecoveryStep::EnterRecovery, ["-", "acts", "done", "done", "-"]),
            (RecoveryStep::RollForward { donor }, ["acts", "acts", "done", "done", "-"]),
            (RecoveryStep::ResetGroup0, ["-", "acts", "done", "done", "-"]),
            (RecoveryStep::LeaveRecovery, ["-", "-", "acts", "done", "-"]),
            (RecoveryStep::CloseRecovery, ["-", "-", "-", "done", "-"]),
            (RecoveryStep::LiftFence, ["acts", "acts", "-", "-", "done"]),
        ];
        for (verb, expected) in table {
            let outcome = |state| match step(Some(&record(state)), &VIEW, NUMBER, verb) {
                Ok(actions) if actions.is_empty() => "done",
                Ok(_) => "acts",
                Err(why) => {
                    assert!(
                        why.contains("which does not allow") || why.contains("still in recovery"),
                        "{why}"
                    );
                    "-"
                }
            };
            assert_eq!(PlanState::ALL.map(outcome), expected, "{}", verb.name());
            assert!(refusal(None, &VIEW, NUMBER, verb).contains("with plan 7 first"));
            assert!(
                refusal(Some(&record(PlanState::Fenced)), &VIEW, NUMBER + 1, verb)
                    .contains("plan 7, and the request is for plan 8")
            );
        }
    }

    #[test]
    fn recovery_begins_only_with_a_restart() {
        let requested = View { mode: Mode::Requested, is_recovery_stored: true, ..VIEW };
        for verb in [RecoveryStep::RollForward { donor: HostId::of(2) }, RecoveryStep::ResetGroup0]
        {
            let why = refusal(Some(&record(PlanState::Fenced)), &requested, NUMBER, verb);
            assert!(why.contains("restart the node first"), "{why}");
        }
        let close = |view| {
            step(Some(&record(PlanState::Resetting)), view, NUMBER, RecoveryStep::CloseRecovery)
        };
        assert!(
            close(&View { mode: Mode::No, is_recovery_stored: true, ..VIEW }).is_err()
                && close(&VIEW).is_err()
        );
        let closed = Record { is_reset: false, ..record(PlanState::Done) };
        assert_eq!(close(&View { mode: Mode::No, ..VIEW }), Ok(vec![Action::Store(closed)]));
        let entered =
            step(Some(&record(PlanState::Fenced)), &requested, NUMBER, RecoveryStep::EnterRecovery);
        assert_eq!(entered, Ok(vec![]));
    }

    #[test]
    fn a_plan_is_accepted_only_by_survivors_while_the_excluded_are_down() {
        let prepare = |before: Option<&Record>, view, plan: RecoveryPlan| {
            super::step(before, view, 0, RecoveryStep::PrepareFence, Some(&plan))
        };
        assert_eq!(
            prepare(None, &VIEW, plan()),
            Ok(vec![Action::Store(record(PlanState::Prepared))])
        );
        assert_eq!(prepare(Some(&record(PlanState::Fenced)), &VIEW, plan()), Ok(vec![]));
        let before = record(PlanState::Resetting);
        let next = RecoveryPlan { number: NUMBER + 1, ..plan() };
        let Ok(actions) = prepare(Some(&before), &VIEW, next) else {
            panic!("a successor takes over")
        };
        assert!(
            matches!(actions.as_slice(), [Action::Store(Record { is_reset: true, .. })]),
            "it cannot be withdrawn either"
        );
        let another = RecoveryPlan { text: "another".into(), ..plan() };
        let outside = View { me: HostId::of(4), ..VIEW };
        let is_up = View { is_up: &|host| host == HostId::of(3), ..VIEW };
        for (refused, why) in [
            (prepare(Some(&before), &VIEW, another), "does not have a higher number"),
            (prepare(None, &outside, plan()), "as a survivor"),
            (prepare(None, &is_up, plan()), "this node sees that host up"),
            (
                step(Some(&record(PlanState::Prepared)), &is_up, NUMBER, RecoveryStep::Fence),
                "this node sees that host up",
            ),
        ] {
            assert!(refused.as_ref().is_err_and(|text| text.contains(why)), "{refused:?}");
        }
    }

    #[test]
    fn only_a_survivor_in_recovery_provides_the_schema() {
        let fenced = record(PlanState::Fenced);
        let roll = |donor| step(Some(&fenced), &VIEW, NUMBER, RecoveryStep::RollForward { donor });
        assert_eq!(roll(HostId::of(2)), Ok(vec![Action::PullSchema(HostId::of(2))]));
        assert!(roll(HostId::of(3)).is_err_and(|why| why.contains("not a survivor")));
        assert!(rolled_forward(Some(&fenced), NUMBER, UpgradeState::Synchronize).is_err());
        assert!(rolled_forward(Some(&fenced), NUMBER + 1, UpgradeState::Recovery).is_err());
        let rolled = rolled_forward(Some(&fenced), NUMBER, UpgradeState::Recovery)
            .expect("it is in recovery");
        assert_eq!(
            step(Some(&rolled), &VIEW, NUMBER, RecoveryStep::RollForward { donor: HostId::of(1) }),
            Ok(vec![])
        );
    }

    #[test]
    fn withdrawing_a_plan_undoes_only_its_own_changes() {
        let lift = |record: Option<&Record>, view, number| {
            step(record, view, number, RecoveryStep::LiftFence)
        };
        let ordered = Record { ordered: true, ..record(PlanState::Fenced) };
        let withdrawn = Action::Store(record(PlanState::Withdrawn));
        assert_eq!(lift(Some(&ordered), &VIEW, NUMBER), Ok(vec![Action::Leave, withdrawn.clone()]));
        assert_eq!(
            lift(Some(&record(PlanState::Fenced)), &VIEW, NUMBER),
            Ok(vec![withdrawn.clone()]),
            "a recovery state that a person has set stays"
        );
        let stuck = View { cannot_continue: Some("its history is gone"), ..VIEW };
        assert_eq!(lift(Some(&ordered), &stuck, NUMBER), Ok(vec![withdrawn]));
        let next_plan = Record { is_reset: true, ..record(PlanState::Prepared) };
        assert!(
            lift(Some(&next_plan), &VIEW, NUMBER)
                .is_err_and(|why| why.contains("cannot be withdrawn"))
        );
        assert_eq!(lift(None, &VIEW, 0), Ok(vec![Action::Leave]), "of no plan");
        assert!(lift(Some(&ordered), &VIEW, 0).is_err_and(|why| why.contains("belongs to plan 7")));
        assert!(lift(None, &stuck, 0).is_err_and(|why| why == "its history is gone"));
    }

    #[test]
    fn a_record_survives_a_round_trip_and_damaged_ones_are_refused() {
        for state in PlanState::ALL {
            let record = Record { ordered: true, ..record(state) };
            assert_eq!(record.to_string().parse(), Ok(record));
        }
        let whole = record(PlanState::Fenced).to_string();
        let cut = whole.lines().count() - plan().text.lines().count();
        for lines in 0..cut {
            let part: Vec<_> = whole.lines().take(lines).collect();
            assert!(part.join("\n").parse::<Record>().is_err(), "{part:?}");
        }
        assert!(
            whole.replace("fenced", "fence").parse::<Record>().is_err()
                && whole.replace('7', "x").parse::<Record>().is_err()
        );
    }
}
