//! Writes a plan for people. `recovery-plan`, `recover` and `status.recovery.plan` show the same text and
//! the same commands.

use super::{
    Procedure, RecoveryPlan, exposure,
    losses::{Level, ReplicaLoss},
    steps::{RecoveryStep, StepKind},
};
use crate::{
    plan::effects::Effect,
    scylla::procedure::{
        commands::Commands,
        pods,
        request::{NodeRequest, Request},
    },
    stored::journal::{Fate, RecoveryOutcome},
    text::{
        listed,
        outline::{Entry, Section},
    },
};

const OF_MINORITY: &str = "Group 0 has its majority, and stays. A survivor restarts only to end audit writes that block \
     the plan, and only if the pre-stop check allows it.";

/// The title of the section that lists how a plan differs from the approved one.
pub(crate) const CHANGED: &str =
    "The plan has changed since its approval. All else stays as approved:";

/// The number of keyspaces in one line. A line of the status has room for so many names of the
/// maximum length.
const NAMED_MAX: usize = 6;

/// Says how a recovery has ended.
pub(crate) const fn result(outcome: RecoveryOutcome, keeps_group: bool) -> &'static str {
    match outcome {
        RecoveryOutcome::Complete => "The recovery is complete.",
        RecoveryOutcome::Incomplete if keeps_group => "The recovery is NOT complete.",
        RecoveryOutcome::Incomplete => "Group 0 works again, but the recovery is NOT complete.",
    }
}

/// Returns the whole plan. `commands` writes the lines for one request. A step that is done has only
/// its title. The `remarks` stand before the summary.
pub(crate) fn whole(
    plan: &RecoveryPlan,
    remarks: &[Section],
    commands: impl Fn(&NodeRequest) -> Vec<String>,
) -> Vec<Section> {
    let mut sections = vec![Section::text(introduction(plan))];
    sections.extend(lost(plan));

    if let Some(group) = plan.group.filter(|group| !group.is_nil())
        && !plan.keeps_group()
    {
        sections.push(Section::text(format!(
            "This plan is valid only for the former group 0 {group}."
        )));
    }
    if let Some(led) = &plan.led
        && !plan.keeps_group()
    {
        sections.push(Section::text(format!("The leader is host {}.", led.leader)));
    }
    sections.push(Section::text(
        "Save this plan, because the first replacement or removal erases the evidence of the \
         loss. Read it anew after each step: it marks the completed steps, and detects changes in \
         the cluster.",
    ));

    let no_return = point_of_no_return(plan);
    for (index, step) in plan.steps.iter().enumerate() {
        if Some(index) == no_return {
            sections.push(Section::text(
                "--- From here on there is no rollback: the lost nodes can never return. ---",
            ));
        }
        sections.push(of_step(step, &commands).numbered(index + 1));
    }
    sections.extend(later_steps(plan).map(|(number, title)| Section::text(title).numbered(number)));

    sections.push(Section::new("Afterwards:", plan.afterwards.iter().map(Entry::item)));
    sections.extend_from_slice(remarks);
    if no_return.is_some() {
        sections.push(summary(plan));
    }

    sections
}

/// Returns the plan with the commands that are still to run, for `recover` and `status.recovery.plan`.
pub(crate) fn open(plan: &RecoveryPlan, remarks: &[Section], commands: &Commands) -> Vec<Section> {
    // A fence that is due ends with the PVCs. The plain one would keep the new node out.
    let is_fenced = plan.completion.is_some();

    whole(plan, remarks, |order| {
        if order.done {
            return Vec::new();
        }

        let is_led = plan.led.is_some() || (is_fenced && order.request == Request::Isolate);
        let placed = |line: String| {
            if line.starts_with("kubectl") || line.starts_with("group0-operator") {
                line
            } else {
                format!("{line}  # on {}", order.node)
            }
        };
        commands.of(order, is_led).into_iter().map(placed).collect()
    })
}

/// Returns the plan for a person who lets the program run its commands. Only the first step is that person's.
pub(super) fn brief(
    plan: &RecoveryPlan,
    remarks: &[Section],
    changes_release: bool,
) -> Vec<Section> {
    let regroup = "The survivors form a new group 0 in these steps.";
    let purpose = match &plan.led {
        _ if plan.keeps_group() => OF_MINORITY,
        Some(led) => &format!("{regroup} The leader is host {}.", led.leader),
        None => regroup,
    };
    let mut steps =
        Section::text(format!("{purpose} --show-commands lists the commands for each node."));

    let no_return = point_of_no_return(plan);
    for (index, step) in plan.steps.iter().enumerate() {
        let remark = match step.kind {
            _ if step.is_done() => " [done]".into(),
            StepKind::Isolate => format!(". You must do this step. {}", step.note),
            StepKind::EndAuditWrites => format!(". {}", step.note),
            _ if Some(index) == no_return => " (the point of no return)".into(),
            StepKind::ForgetGroup if plan.led.is_some() && !changes_release => {
                ". From now on, a crash of the leader takes the next step".into()
            }
            _ => String::new(),
        };
        steps.entries.push(Entry::step(index + 1, format!("{}{remark}", step.title)));
    }
    steps.entries.extend(later_steps(plan).map(|(number, title)| Entry::step(number, title)));

    let mut sections = lost(plan);
    sections.push(steps);
    if plan.procedure == Procedure::RecoveryState {
        sections.push(Section::new(
            "Afterwards, you must do this:",
            plan.afterwards.iter().map(Entry::item),
        ));
    }
    sections.extend_from_slice(remarks);
    sections.push(summary(plan));

    sections
}

fn introduction(plan: &RecoveryPlan) -> &'static str {
    match plan.procedure {
        _ if plan.keeps_group() => OF_MINORITY,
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
    }
}

fn of_step(step: &RecoveryStep, commands: impl Fn(&NodeRequest) -> Vec<String>) -> Section {
    if step.is_done() {
        return Section::text(format!("{}  [done]", step.title));
    }

    let mut section = Section::text(&step.title);
    if !step.note.is_empty() {
        section.entries.push(Entry::item(&step.note));
    }
    section.entries.extend(step.orders.iter().flat_map(commands).map(Entry::Command));

    section
}

/// A leader that has only forgotten its group can get it back, so its next start decides.
fn point_of_no_return(plan: &RecoveryPlan) -> Option<usize> {
    plan.steps.iter().position(|step| {
        !step.reversible && (plan.led.is_none() || step.kind != StepKind::ForgetGroup)
    })
}

fn later_steps(plan: &RecoveryPlan) -> impl Iterator<Item = (usize, &String)> {
    (plan.steps.len() + 1..).zip(&plan.later_steps)
}

/// Describes the lost hosts, and their data.
fn lost(plan: &RecoveryPlan) -> Vec<Section> {
    if plan.lost.is_empty() {
        return Vec::new();
    }

    let mut hosts = Vec::new();
    let mut others = Vec::new();
    for effect in plan.effects() {
        match &effect {
            Effect::RemoveHost(host) => {
                let address = plan.lost.get(&host.0).map_or_default(String::as_str);
                let fate = plan.led.as_ref().and_then(|led| led.fates.get(host));
                let fate = fate.map_or_default(|fate| format!("  {}", of_place(fate)));
                hosts.push(Entry::Item(format!("{host}  {address}{fate}")));
            }
            // A server has no PVC, and that of a pod may be gone already.
            Effect::EmptyPod { pvcs, .. } if pvcs.is_empty() => {}
            other => others.push(Entry::Item(other.to_string())),
        }
    }

    let mut sections =
        vec![Section::new("These hosts are declared lost, and must never return:", hosts)];
    if !others.is_empty() {
        sections.push(Section::new(
            "The plan also makes these changes, which cannot be undone:",
            others,
        ));
    }

    if let Some(data) = &plan.data {
        sections.push(Section::new(
            "The data that they stored:",
            exposure::lines(data).into_iter().map(Entry::Item),
        ));
    } else if !plan.losses.is_empty() {
        let title = "The replicas that are lost at worst, and the strongest consistency level that \
                     works for all data:";
        let entries = plan.losses.iter().flat_map(|loss| {
            loss.keyspaces.chunks(NAMED_MAX).map(|names| of_loss(loss, &names.join(", ")))
        });
        sections.push(Section::new(title, entries));
    }

    sections
}

fn of_place(fate: &Fate) -> String {
    match fate {
        Fate { is_replaced: false, .. } => "is removed".into(),
        Fate { node, .. } if pods::is_pod(node) => format!("is replaced in {node}"),
        Fate { .. } => "is replaced".into(),
    }
}

pub(super) fn of_fate(fate: &Fate) -> String {
    let mut text = of_place(fate);
    for pvc in &fate.pvcs {
        text.extend([", and loses the PVC ", &pvc.name]);
    }

    text
}

fn of_loss(loss: &ReplicaLoss, names: &str) -> Entry {
    let place = loss.data_center.as_ref().map_or_default(|name| format!(" in {name}"));
    let works = |level: Level| match level {
        Level::None => "no consistency level works".to_owned(),
        level => format!("consistency level {} works", level.name(loss.data_center.is_some())),
    };
    let effect = match loss.now {
        Level::None => "some rows are lost, so restore them from a backup".to_owned(),
        now => format!("{}; while a node restarts, {}", works(now), works(loss.during_restart)),
    };

    let ReplicaLoss { lost, replicas, .. } = loss;
    Entry::Item(format!(
        "data of {names}{place}: at worst {lost} of {replicas} replicas are lost; {effect}"
    ))
}

fn of_dropped(plan: &RecoveryPlan) -> Option<String> {
    let loaded = plan.loaded_tables();
    let (kept, lost): (Vec<_>, Vec<_>) =
        plan.dropped.iter().partition(|table| loaded.contains(table));

    let mut sentences = Vec::new();
    if !lost.is_empty() {
        sentences.push(format!(
            "ScyllaDB deletes rows of {} that a survivor has, and THESE ARE LOST.",
            listed(&lost)
        ));
    }
    if !kept.is_empty() {
        sentences.push(format!(
            "Rows of {} are missing until the plan has loaded them from the snapshot.",
            listed(&kept)
        ));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

pub(crate) fn summary(plan: &RecoveryPlan) -> Section {
    let mut loss = match &plan.data {
        Some(data) => exposure::summary(data),
        None => "Rows that only the lost nodes had are lost.".into(),
    };
    if let Some(dropped) = of_dropped(plan) {
        loss = format!("{dropped} Apart from that: {loss}");
    }
    let strangers = if plan.strangers.is_empty() {
        String::new()
    } else {
        format!(
            " ANOTHER CLUSTER runs in {} now, and is deleted: first save the rows that you need of it.",
            listed(&plan.strangers)
        )
    };

    Section::text(format!(
        "In short: {loss} The lost nodes can never return, and that cannot be undone.{strangers}"
    ))
}
