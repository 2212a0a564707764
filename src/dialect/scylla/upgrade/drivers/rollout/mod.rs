//! Lets one `Group0Upgrade` last: each change of the pods and each move to Raft gets a run of its own.
//!
//! [`drift`] finds the outdated pods, [`runs`] chooses the work, and [`checks`] refuses a bad change. The steps are
//! those of machines. Under scylla-operator, [`hold`] takes the place of the evictions.

mod checks;
mod drift;
pub(crate) mod hold;
mod runs;
mod text;

use super::spec;
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::{runner, runner::Wait},
        upgrade::{
            checks::{effect, permission::blockers},
            step,
            step::Context,
            steps::{list, logins, logins::RepairLogins, restarts::Restarts, views},
        },
    },
    model::{
        blocker::Blocker,
        crd::{Phase, RolloutSpec},
        journal::{Ended, Job, Journal, Rollout, Work},
        plan::Plan,
        request::{Entrance, Goal, Origin, Request, Risk, Source},
    },
};
use drift::Drift;
use k8s_openapi::jiff::SignedDuration;

/// The default of `watchSeconds`, as of `--watch`.
const WATCH_SECONDS: u32 = 15;
/// One commit reaches the API server in several writes. No pod stops before they had this time.
const SYNC_TAKES: SignedDuration = SignedDuration::from_secs(5);

/// Forgets a rollout whose field is gone. Its approval must not pass for that of a move.
pub(crate) fn switched_off(input: &PlanInput<'_>) -> Option<Plan> {
    input.journal.rollout.as_ref()?;
    let mut plan =
        Plan { new_run: input.journal.rolls_out(), ..input.wait(Phase::Pending, Vec::new()) };
    plan.journal.rollout = None;
    let owes_repair = input.journal.logins.as_ref().is_some_and(|it| it.owes_repair);
    (!owes_repair && !input.spec.dry_run).then_some(plan)
}

/// Adds the field and `spec.pacing` to the orders of a move.
fn orders(context: Context<'_>, field: &RolloutSpec) -> Request {
    let (spec, run) = (context.input.spec, &context.input.journal.run_id);
    let access = spec.cluster_ref.scylla.clone().unwrap_or_default();
    let has_certificate = spec.cluster_ref.tls_secret_ref.is_some();
    let mut orders = Request {
        accepted: Risk::ALL
            .into_iter()
            .filter(|it| field.accept.contains(&format!("{}@{run}", it.name())))
            .collect(),
        pause: Some(SignedDuration::from_secs(spec.pacing.bake_seconds.into()))
            .filter(|it| !it.is_zero()),
        snapshots_only_system: field.snapshot_only_system,
        ..context.orders.clone()
    };
    // The clients of a member without a pod cannot be counted.
    if context.facts().all(|it| context.node(it.host_id).is_some()) {
        orders.watch =
            SignedDuration::from_secs(field.watch_seconds.unwrap_or(WATCH_SECONDS).into());
    }
    orders.means.entrance = Entrance {
        has_login: access.credentials_secret_ref.is_some(),
        has_tls: has_certificate || access.ca_config_map_ref.is_some(),
        has_certificate,
        cql_port: access.cql_port,
        api_port: access.api_port,
        ..Entrance::default()
    };
    orders
}

pub(crate) fn decide(context: Context<'_>) -> Plan {
    let input = context.input;
    let context = Context {
        orders: &orders(context, &input.spec.rollout.clone().unwrap_or_default()),
        ..context
    };
    let mut journal = input.journal.clone();
    let mut stored = journal.rollout.take().unwrap_or_default();
    let mut plan = next(context, &mut journal, &mut stored)
        .unwrap_or_else(|wait| runner::plan(&input.with(&journal), Phase::Preflight, Err(wait)));
    text::as_blockers(&mut plan);
    plan.journal.rollout = Some(stored);
    plan
}

fn next(context: Context<'_>, journal: &mut Journal, stored: &mut Rollout) -> Result<Plan, Wait> {
    let (input, findings) = (context.input, || blockers(context.verdict.findings.clone()));
    if logins::owes_repair(context) {
        return Ok(step::take(input, &RepairLogins { context, obstacles: Vec::new() }));
    }
    let view = context.view.ok_or_else(|| Wait::on(findings()))?;
    let drift = drift::read(context, view, stored)?;
    if input.journal.rollout.as_ref().is_none_or(|it| it.generation == 0) {
        // The object may be in the middle of an approved move.
        (stored.wanted, stored.former_keys) = (drift.wanted.clone(), drift.keys.clone());
        stored.work = Work::Move;
        if !drift.outdated.is_empty() {
            stored.wanted.clear();
        }
    }
    runs::retry(context, stored, journal.roll.as_mut());
    let is_complete = journal.completed_at.is_some();
    if stored.work != Work::Change && journal.point_of_no_return_at.is_some() && !is_complete {
        return Ok(with_steps(context, journal, stored, spec::decide));
    }
    let due = runs::due(context, &drift, stored);
    if due != Work::Change && drift.outdated.is_empty() {
        (stored.former, stored.former_keys) = (drift.wanted.clone(), drift.keys.clone());
    }
    checks::set_up(context, &drift)?;
    let is_over = due == Work::Nothing && (is_complete || journal.roll.is_none());
    if is_over {
        (stored.work, stored.wanted, stored.job) = (due, drift.wanted, None);
        let mut plan = input.wait(Phase::Complete, findings());
        plan.report.outlook.extend(text::clean_up(stored));
        return Ok(plan);
    } else if (due, &drift.wanted) != (stored.work, &stored.wanted) || is_complete {
        runs::begin(context, &drift, due, stored)?;
        let mut plan = Plan { new_run: true, ..input.wait(Phase::Pending, Vec::new()) };
        plan.report.outlook = text::outlook(context, &drift, stored);
        return Ok(plan);
    } else if due == Work::Move {
        checks::settings(context, view, &drift, stored)?;
        return Ok(with_steps(context, journal, stored, spec::decide));
    }
    runs::update(context, view, &drift, stored, journal.roll.get_or_insert_default());
    let job = stored.job.clone().ok_or_else(|| Wait::on([]))?;
    if job.undoes.is_none()
        && journal.started_at.is_some_and(|at| input.now.duration_since(at).abs() < SYNC_TAKES)
    {
        return Err(Wait::on([Blocker::RolloutWaits { why: "the rest of the commit".into() }]));
    }
    checks::change(context, view, &drift)?;
    checks::settings(context, view, &drift, stored)?;
    Ok(change(context, &drift, &job, journal, stored))
}

/// Lends the steps their memory for one decision.
fn with_steps(
    context: Context<'_>,
    journal: &mut Journal,
    stored: &mut Rollout,
    decide: impl FnOnce(Context<'_>) -> Plan,
) -> Plan {
    journal.maintenance = Some(stored.lend(context.orders.clone()).into());
    let mut plan =
        effect::followed(Context { input: &context.input.with(journal), ..context }, decide);
    if let Some(memory) = plan.journal.maintenance.take() {
        stored.take_back(*memory);
    }
    plan.report.guidance.needs.machines.clear();
    plan
}

fn change(
    context: Context<'_>,
    drift: &Drift,
    job: &Job,
    journal: &mut Journal,
    stored: &mut Rollout,
) -> Plan {
    let target = if let Goal::Release(it) = job.goal { Some(it) } else { None };
    let orders = &Request {
        source: Source::Rollout,
        is_upgrade: target.is_some(),
        target,
        postpones_move: true,
        undoes: job.undoes.map(|_| Origin::Roll),
        allowed: Vec::new(),
        ..context.orders.clone()
    };
    let context = Context { orders, ..context };
    stored.owes_views |= views::follow_install(context);
    let mut plan = with_steps(context, journal, stored, |context| {
        let input = context.input;
        if drift.is_managed
            && let Some(roll) = Restarts::of(context, job.goal, 0).filter(|it| !it.record.is_done())
        {
            return runner::plan(input, Phase::Rolling, hold::next(context, &roll));
        }
        let steps = list::open(context);
        let mut plan = match steps.first() {
            Some(first) => step::take(input, first.as_ref()),
            None => Plan {
                new_run: drift.outdated.is_empty(),
                ..input.wait(Phase::Rolling, Vec::new())
            },
        };
        plan.report.outlook = steps.iter().filter_map(|it| it.outlook()).collect();
        plan
    });
    plan.report.outlook.splice(0..0, text::outlook(context, drift, stored));
    let at = context.input.now;
    if target.is_some() && drift.current.len() == context.hosting().homes.len() {
        plan.journal.point_of_no_return_at.get_or_insert(at);
    }
    if plan.new_run {
        let (run_id, started_at) = (journal.run_id.clone(), journal.started_at.unwrap_or(at));
        stored.ended = Some(Ended { run_id, started_at, at, is_rollback: job.undoes.is_some() });
        (stored.work, stored.job, stored.trial, stored.owes_views) = Default::default();
        (stored.former, stored.former_keys) = (drift.wanted.clone(), drift.keys.clone());
    }
    plan
}
