//! Writes a plan for people. `recovery-plan`, `recover` and `status.recovery.plan` show the same text and
//! the same commands. [`crate::model::outline`] defines their form.

use super::{
    Procedure, RecoveryPlan, exposure,
    losses::{Level, ReplicaLoss},
    steps::StepKind,
};
use crate::{
    dialect::scylla::procedure::{
        commands::Commands,
        request::{NodeRequest, Request},
    },
    model::{
        observe::HostId,
        outline::{command, item},
        text::listed,
    },
};
use uuid::Uuid;

/// The number of keyspaces in one line. A line of the status has room for so many names of the
/// maximum length.
const NAMED_MAX: usize = 6;

/// Returns the text of a plan. `order` writes the lines for one request. A step that is done has only
/// its title.
pub(crate) fn lines(
    plan: &RecoveryPlan,
    order: impl Fn(&NodeRequest) -> Vec<String>,
) -> Vec<String> {
    let heading = str::to_owned;
    let mut lines = vec![heading(match plan.procedure {
        Procedure::RecoveryState => {
            "Group 0 needs hosts that are lost. The survivors can form a new group 0: they enter \
             recovery mode, forget the former group, and leave recovery mode again."
        }
        Procedure::RecoveryLeader => {
            "Group 0 has lost its majority. One survivor can create a new group, which the others \
             join."
        }
        Procedure::LeaveRecovery => {
            "Every member answers, but some are in recovery mode. The steps below return them to \
             normal mode."
        }
    })];
    lines.extend(lost(plan));
    let former = plan.group.filter(|group| !group.is_nil());
    lines.extend(
        former.map(|group| format!("This plan is valid only for the former group 0 {group}.")),
    );
    lines.extend(plan.led.as_ref().map(|led| format!("The leader is host {}.", led.leader)));
    lines.push(heading(
        "Save this plan, because the first replacement or removal erases the evidence of the \
         loss. Read it anew after each step: it marks the completed steps, and detects changes in \
         the cluster.",
    ));
    let no_return = point_of_no_return(plan);
    for (index, step) in plan.steps.iter().enumerate() {
        if Some(index) == no_return {
            let text =
                "--- From here on there is no rollback: the lost nodes can never return. ---";
            lines.push(heading(text));
        }
        let done = if step.is_done() { "  [done]" } else { "" };
        lines.push(format!("{}. {}{done}", index + 1, step.title));
        if !step.is_done() {
            lines.extend((!step.note.is_empty()).then(|| item(&step.note)));
            lines.extend(step.orders.iter().flat_map(&order));
        }
    }
    lines.extend(later_steps(plan));
    lines.push(heading("Afterwards:"));
    lines.extend(plan.afterwards.iter().map(item));
    lines.extend(no_return.map(|_| summary(plan)));
    lines
}

/// Puts further lines before the summary, which ends a plan.
pub(crate) fn warned(mut lines: Vec<String>, warnings: &[String]) -> Vec<String> {
    let at = lines.len().saturating_sub(1);
    lines.splice(at..at, warnings.iter().cloned());
    lines
}

/// A leader that has only forgotten its group can get it back, so its next start decides.
fn point_of_no_return(plan: &RecoveryPlan) -> Option<usize> {
    plan.steps.iter().position(|step| {
        !step.reversible && (plan.led.is_none() || step.kind != StepKind::ForgetGroup)
    })
}

fn later_steps(plan: &RecoveryPlan) -> impl Iterator<Item = String> {
    plan.later_steps
        .iter()
        .zip(plan.steps.len() + 1..)
        .map(|(title, number)| format!("{number}. {title}"))
}

/// Describes the lost hosts, and their data.
fn lost(plan: &RecoveryPlan) -> Vec<String> {
    let (mut lines, heading) = (Vec::new(), str::to_owned);
    if !plan.lost.is_empty() {
        lines.push(heading("These hosts are declared lost, and must never return:"));
        let fate =
            |host: &Uuid| match plan.led.as_ref().and_then(|led| led.fates.get(&HostId(*host))) {
                Some(fate) if fate.is_replaced => {
                    let claims = fate
                        .claims
                        .iter()
                        .map(|claim| format!(", and loses the PVC {}", claim.name));
                    let pod = if super::pods::is_pod(&fate.node) {
                        format!(" in {}", fate.node)
                    } else {
                        String::new()
                    };
                    format!("  is replaced{pod}{}", claims.collect::<String>())
                }
                Some(_) => "  is removed".into(),
                None => String::new(),
            };
        lines
            .extend(plan.lost.iter().map(|(host, at)| item(format!("{host}  {at}{}", fate(host)))));
        if let Some(data) = &plan.data {
            lines.push(heading("The data that lay on them:"));
            lines.extend(exposure::lines(data).iter().map(item));
        } else if !plan.losses.is_empty() {
            lines.push(heading(
                "The replicas that are lost at worst, and the strongest consistency level that \
                 works for all data:",
            ));
            for it in &plan.losses {
                lines.extend(
                    it.keyspaces.chunks(NAMED_MAX).map(|names| loss(it, &names.join(", "))),
                );
            }
        }
    }
    lines
}

fn summary(plan: &RecoveryPlan) -> String {
    let loss = plan
        .data
        .as_deref()
        .map_or_else(|| "Rows that only the lost nodes had are lost.".into(), exposure::summary);
    let strangers = if plan.strangers.is_empty() {
        String::new()
    } else {
        format!(
            " ANOTHER CLUSTER runs in {} now, and is deleted: first save the rows that you need of it.",
            listed(&plan.strangers)
        )
    };
    format!(
        "In short: {loss} The lost nodes can never return, and that cannot be undone.{strangers}"
    )
}

/// Returns the plan for a person who lets the program run its commands. Only the first step is that person's.
pub(crate) fn brief(plan: &RecoveryPlan, is_jump: bool) -> Vec<String> {
    let (mut lines, no_return) = (lost(plan), point_of_no_return(plan));
    let leader = plan
        .led
        .as_ref()
        .map(|it| format!(" The leader is host {}.", it.leader))
        .unwrap_or_default();
    lines.push(format!(
        "The survivors form a new group 0 in these steps.{leader} --show-commands lists the \
         commands for each node."
    ));
    for (index, step) in plan.steps.iter().enumerate() {
        let remark = match step.kind {
            _ if step.is_done() => " [done]".into(),
            StepKind::Isolate => format!(". This step is yours. {}", step.note),
            _ if Some(index) == no_return => " (the point of no return)".into(),
            StepKind::ForgetGroup if plan.led.is_some() && !is_jump => {
                ". From now on, a crash of the leader takes the next step".into()
            }
            _ => String::new(),
        };
        lines.push(item(format!("{}. {}{remark}", index + 1, step.title)));
    }
    if plan.procedure == Procedure::RecoveryState {
        lines.extend(later_steps(plan).map(item));
        lines.push("Afterwards, this is left to you:".into());
        lines.extend(plan.afterwards.iter().map(item));
    }
    lines.push(summary(plan));
    lines
}

/// Returns the plan in few lines, for `recover` and `status.recovery.plan`.
pub(crate) fn status_lines(plan: &RecoveryPlan, commands: &Commands) -> Vec<String> {
    // A fence that is due ends with the claims. The plain one would keep the new node out.
    let is_fenced = plan.completion.as_ref().is_some_and(|it| !it.pods.is_empty());
    lines(plan, |order| {
        let all = if order.done {
            Vec::new()
        } else {
            commands
                .of(order, plan.led.is_some() || (is_fenced && order.request == Request::Isolate))
        };
        let placed = |line: String| {
            if line.starts_with("kubectl") { line } else { format!("{line}  # on {}", order.node) }
        };
        all.into_iter().map(placed).map(command).collect()
    })
}

fn loss(loss: &ReplicaLoss, names: &str) -> String {
    let place = loss.data_center.as_ref().map_or_else(String::new, |name| format!(" in {name}"));
    let is_local = loss.data_center.is_some();
    let works = |level: Level| match level {
        Level::None => "no consistency level works".to_owned(),
        level => format!("consistency level {} works", level.name(is_local)),
    };
    let works = match loss.now {
        Level::None => "some rows are lost, so restore them from a backup".to_owned(),
        now => format!("{}; while a node restarts, {}", works(now), works(loss.during_restart)),
    };
    let ReplicaLoss { lost, replicas, .. } = loss;
    item(format!(
        "data of {names}{place}: at worst {lost} of {replicas} replicas are lost; {works}"
    ))
}
