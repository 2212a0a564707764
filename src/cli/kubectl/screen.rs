//! Shows the view of an upgrade as text of a limited width.

pub use crate::text::span;

use super::{
    change::declarations,
    rollout::Rollout,
    status_plan::{self, sentences},
    view::{self, NodesDone, View, Wait},
};
use crate::{
    cli::terminal::{self, Layout, Style, wrapped},
    crd::{Diagnostic, Group0Upgrade, NextStep, Phase},
    reconcile::database::profile,
    text::{aligned, outline::Line, printable},
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use std::fmt::Write as _;

/// The width of the progress bar, in columns.
const BAR: usize = 24;
/// The width of the labels, in columns.
const LABEL: usize = 11;

/// The most nodes whose diagnostics are shown. JSON has all.
const DIAGNOSED_MAX: usize = 3;

/// In a table with more nodes, rows that are alike become one. JSON has each node.
const ROWS_MAX: usize = 24;
/// So many rows that are alike keep their names.
const REPEATS_MAX: usize = 3;

/// One upgrade on one screen.
pub fn text(view: &View, now: Timestamp, layout: Layout) -> String {
    let phase = if view.lacks_operator {
        layout.colours.paint(Style::Bad, &format!("{}, NO OPERATOR SEEN", view.phase))
    } else if view.lacks_quorum {
        layout.colours.paint(Style::Bad, &format!("NO QUORUM in phase {}", view.phase))
    } else if let Some(health) = view.health.as_ref().filter(|health| *health != "Healthy") {
        layout
            .colours
            .paint(Style::Bad, &format!("{} in phase {}", health.to_uppercase(), view.phase))
    } else {
        layout.colours.paint(style(view.phase), &view.phase.to_string())
    };
    let title = layout.colours.paint(Style::Strong, &format!("{}/{}", view.namespace, view.name));
    let since = view.since.map_or_else(String::new, |since| {
        format!(", unchanged for {} (since {since:.0})", span(since, now))
    });
    let mut text = format!("{title}  {phase}{since}\n");
    text += &field("cluster", &cluster(view), layout);
    for (label, value) in view.rollout.iter().flat_map(Rollout::fields) {
        text += &field(label, &value, layout);
    }
    if let Some(progress) = &view.progress {
        text += &field("progress", &format!("{}{}", bar(progress), estimate(view, now)), layout);
    }
    if view.lacks_quorum {
        let quorum = "most voters of group 0 do not answer, so schema changes fail";
        text += &field("quorum", quorum, layout);
    }
    text += "\n";
    if !view.doing.is_empty() {
        text += &field("now", &view.doing, layout);
    }
    if let Some(wait) = &view.waits_for {
        let node = wait.node.as_ref().map_or_else(String::new, |node| format!(" ({node})"));
        text += &field("waits for", &format!("{}{node}: {}", wait.reason, wait.message), layout);
    }
    for (number, finding) in view.findings.iter().enumerate() {
        let label = if number == 0 { "also" } else { "" };
        text += &field(label, &format!("{}: {}", finding.code, finding.message), layout);
    }
    if let Some(class) = &view.stall {
        let evidence = view.evidence.as_deref().unwrap_or_default();
        let is_shown = |wait: &Wait| wait.message.contains(evidence.trim_end_matches('.'));
        let is_repeated = view.waits_for.as_ref().is_some_and(is_shown);
        let evidence = if is_repeated { String::new() } else { format!(": {evidence}") };
        text += &field("stalled", &format!("{class}{evidence}"), layout);
    } else if let Some(at) = view.stalls_at {
        text += &field("stalls", &format!("in {}, if there is no progress", span(now, at)), layout);
    }
    if let Some(result) = &view.result {
        text += &field("result", result, layout);
    }
    for node in view.nodes.iter().filter(|node| !node.diagnostics.is_empty()).take(DIAGNOSED_MAX) {
        let is_new = |line: &&Diagnostic| {
            !view.waits_for.as_ref().is_some_and(|wait| wait.message.contains(&line.message))
        };
        if node.diagnostics.iter().any(|line| is_new(&line)) {
            let lines = node.diagnostics.iter().filter(is_new);
            text += &field("seen", &format!("{} does not serve:", node.pod), layout);
            text += &terminal::diagnostics(lines, &" ".repeat(LABEL), layout.width);
        }
    }
    for (number, advice) in view.advice.iter().enumerate() {
        let label = if number == 0 { "to do" } else { "" };
        text += &offered(label, advice, layout);
    }
    for doubt in &view.doubts {
        text += &field("note", doubt, layout);
    }

    match &view.rollout {
        Some(rollout) => {
            text + "\n" + &lines(&Rollout::HEADING, summarized(pod_rows(rollout, view, now)))
        }
        None => text + &nodes(view, now),
    }
}

fn pod_rows(rollout: &Rollout, view: &View, now: Timestamp) -> Vec<Vec<String>> {
    let mut rows = Vec::new();
    for (pod, node) in rollout.pods.iter().zip(&view.nodes) {
        let cells = [
            Some(pod.name.clone()),
            pod.release.clone(),
            pod.ready.map(|is_ready| if is_ready { "yes" } else { "no" }.into()),
            Some(node.step.clone()),
            node.since.map(|since| span(since, now)),
            node.role.map(Into::into),
            node.waits_for.clone(),
        ];
        rows.push(cells.map(|cell| cell.unwrap_or_else(|| "-".into())).into());
    }

    rows
}

/// The steps to come, and the plan of the present or the last recovery.
pub fn plan(object: &Group0Upgrade, layout: Layout) -> String {
    let status = object.status.clone().unwrap_or_default();
    let items = |lines: &[Line]| terminal::plan(lines, "", layout.width);
    let title = |text: String| layout.colours.paint(Style::Strong, &printable(&text)) + "\n";
    let place = format!("{}/{}", object.namespace().unwrap_or_default(), object.name_any());
    let mut text = title(format!("{place}, run {}", status.run_id));
    text += &if status.plan.is_empty() {
        wrapped(
            &format!("the run has no steps to come in phase {}", status.phase),
            "",
            "",
            layout.width,
        )
    } else {
        items(&sentences(&status.plan))
    };
    if let Some(recovery) = &status.recovery {
        text += "\n";
        text += &title(format!("recovery, step {}", recovery.step));
        if !recovery.plan_hash.is_empty() {
            let _ = writeln!(text, "hash {}", printable(&recovery.plan_hash));
        }
        text += &items(&declarations(object).collect::<Vec<_>>());
        text += &items(&status_plan::of_recovery(object));
        if !recovery.blocked_by.is_empty() {
            let _ = write!(text, "\nit is refused:\n{}", items(&sentences(&recovery.blocked_by)));
        }
    }
    for advice in view::advice(object) {
        if let Some(command) = &advice.command {
            let _ = write!(text, "\n{}:\n  {command}\n", advice.text);
        }
    }
    text
}

/// A table of upgrades, one a line.
pub fn table(views: &[View], now: Timestamp) -> String {
    let heading = ["NAMESPACE", "NAME", "HEALTH", "PHASE", "PROGRESS", "FOR", "WAITS FOR"];
    let row = |view: &View| {
        let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".into());
        vec![
            view.namespace.clone(),
            view.name.clone(),
            or_dash(view.health.clone()),
            view.phase.to_string() + if view.lacks_operator { " (no operator seen)" } else { "" },
            or_dash(view.progress.as_ref().map(|it| format!("{}/{}", it.done, it.total))),
            or_dash(view.since.map(|since| span(since, now))),
            or_dash(view.waits_for.as_ref().map(|wait| wait.reason.clone())),
        ]
    };
    lines(&heading, views.iter().map(row))
}

fn lines(heading: &[&str], rows: impl Iterator<Item = Vec<String>>) -> String {
    let heading = heading.iter().map(|cell| (*cell).to_owned()).collect();
    let rows: Vec<_> = std::iter::once(heading).chain(rows).collect();
    aligned(&rows).into_iter().map(|line| line + "\n").collect()
}

fn style(phase: Phase) -> Style {
    match phase {
        Phase::Complete => Style::Good,
        Phase::Stalled | Phase::Failed | Phase::Recovering => Style::Bad,
        _ => Style::Waiting,
    }
}

fn field(label: &str, text: &str, layout: Layout) -> String {
    let rest = " ".repeat(LABEL);
    wrapped(text, &format!("{label:LABEL$}"), &rest, layout.width)
}

/// Formats one piece of advice, with its command on the same line if there is room. The command is
/// never wrapped, because people copy it.
fn offered(label: &str, advice: &NextStep, layout: Layout) -> String {
    let Some(command) = &advice.command else { return field(label, &advice.text, layout) };
    let text = field(label, &format!("{}:", advice.text), layout);
    let last = text.lines().last().unwrap_or_default().chars().count();
    let fits = last + 1 + command.chars().count() <= layout.width;
    let between = if fits { " ".to_owned() } else { format!("\n{:LABEL$}  ", "") };
    text.trim_end().to_owned() + &between + &layout.colours.paint(Style::Strong, command) + "\n"
}

fn cluster(view: &View) -> String {
    let software = profile(view.dialect).software;
    let sets = view.stateful_sets.join(", ");
    let plural = if view.stateful_sets.len() == 1 { "" } else { "s" };
    format!("{software}, StatefulSet{plural} {sets}")
}

fn bar(progress: &NodesDone) -> String {
    let NodesDone { done, total, means } = progress;
    let filled = (done * BAR).checked_div(*total).unwrap_or_default().min(BAR);
    format!("[{}{}] {done} of {total} nodes {means}", "#".repeat(filled), "-".repeat(BAR - filled))
}

fn estimate(view: &View, now: Timestamp) -> String {
    view.eta.map_or_else(String::new, |eta| format!(", all in about {}", span(now, eta)))
}

fn nodes(view: &View, now: Timestamp) -> String {
    if view.nodes.is_empty() {
        return String::new();
    }
    let has_topology = view.nodes.iter().any(|node| node.topology.is_some());
    let states: &[_] = if has_topology { &["SCHEMA", "TOPOLOGY"] } else { &["STATE"] };
    let heading = [&["NODE", "STEP", "FOR"], states, &["GROUP 0", "WAITS FOR"]].concat();
    let row = |node: &super::view::Node| {
        let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".into());
        let mut cells = vec![
            node.pod.clone(),
            node.step.clone(),
            or_dash(node.since.map(|since| span(since, now))),
            or_dash(node.state.clone()),
        ];
        cells.extend(has_topology.then(|| or_dash(node.topology.clone())));
        cells.extend([or_dash(node.role.map(str::to_owned)), or_dash(node.waits_for.clone())]);
        cells
    };
    format!("\n{}", lines(&heading, summarized(view.nodes.iter().map(row).collect())))
}

/// Replaces the rows that differ only in their first cell by one, which counts them.
fn summarized(rows: Vec<Vec<String>>) -> impl Iterator<Item = Vec<String>> {
    if rows.len() <= ROWS_MAX {
        return rows.into_iter();
    }

    let mut short = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let is_alike = |other: &&Vec<String>| other[1..] == row[1..];
        let count = rows.iter().filter(is_alike).count();
        if count <= REPEATS_MAX {
            short.push(row.clone());
        } else if !rows[..index].iter().any(|other| is_alike(&other)) {
            let mut summary = row.clone();
            summary[0] = format!("{count} nodes");
            short.push(summary);
        }
    }
    short.into_iter()
}

#[test]
fn a_large_table_names_only_the_unusual_nodes() {
    let row = |number| vec![format!("db-{number}"), (number == 7).to_string()];
    let texts = |count| summarized((0..count).map(row).collect()).map(|cells| cells.join(" "));

    assert_eq!(texts(24).count(), 24);
    assert_eq!(texts(100).collect::<Vec<_>>(), ["99 nodes false", "db-7 true"]);
}
