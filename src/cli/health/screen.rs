//! Shows the health of a cluster on one screen.

use super::judged::Judged;
use crate::{
    cli::terminal::{self, Layout, Style, table, wrapped},
    plan::finding::{Code, Severity},
    scylla::{
        cluster::{
            members::{Member, State},
            voters::VoterCount,
        },
        findings::finding::Finding,
        health::Status,
    },
    text::{aligned, counted, listed, printable, shortened, span},
};
use console::measure_text_width;
use std::fmt::Write as _;

/// A larger cluster shows one line for the nodes of a rack that have no vote and the same state. A few
/// that differ from the others keep their lines.
const ROWS_MAX: usize = 24;

/// The most commands that are shown for one finding. JSON has all.
const COMMANDS_MAX: usize = 10;
/// A command for more nodes than this is shown once.
const REPEATS_MAX: usize = 3;
/// The digits of a host id in a table that has no room for all.
const SHORT_ID: usize = 8;

/// The width of the labels, in columns.
const LABEL: usize = 9;

pub(super) fn text(judged: &Judged<'_>, is_on_machines: bool, layout: Layout) -> String {
    let (health, at) = (&judged.health, judged.cluster.cluster_facts.at);
    let field = |label: &str, text: &str| {
        wrapped(text, &format!("{label:LABEL$}"), &" ".repeat(LABEL), layout.width)
    };
    let mut text = verdict(judged, layout);
    // Problems stand above the nodes, because `--watch` cuts the screen at its last row.
    let (mut problems, others): (Vec<_>, Vec<_>) = health
        .findings
        .iter()
        .partition(|it| it.severity == Severity::Problem || it.caused_by.is_some());
    problems.sort_by_key(|it| (judged.ignores(it), it.code != Code::QuorumLost));
    let mut shown = Vec::new();
    for problem in &problems {
        let follows = problem.caused_by.is_some_and(|cause| shown.contains(&cause));
        text += &finding(judged, problem, follows, layout);
        shown.push(problem.code);
    }
    if !health.members.is_empty() {
        let _ = write!(text, "\n{}\n", map(&health.members, layout.width));
        text +=
            &field("voters", &health.voters.as_ref().map_or("there is no group 0".into(), voters));
        if let Some(way) = judged.way() {
            text += &field("recovery", &format!("would be done {way}"));
        }
        for (number, operation) in health.operations.iter().enumerate() {
            let age = operation.since.map(|since| format!(", for {}", span(since, at)));
            let label = if number == 0 { "running" } else { "" };
            text += &field(label, &(operation.description.clone() + &age.unwrap_or_default()));
        }
    }
    text.extend(others.iter().map(|it| finding(judged, it, false, layout)));
    for (when, command) in is_on_machines.then(|| judged.next_steps()).into_iter().flatten() {
        let _ =
            writeln!(text, "\n{}  {}", wrapped(&when, "", "", layout.width), printable(&command));
    }
    if let Some(first) = problems
        .iter()
        .chain(&others)
        .find(|it| it.severity > Severity::Note && !judged.ignores(it))
    {
        let _ = writeln!(text, "\nMore: group0-operator explain {}", first.code);
    }
    text
}

fn verdict(judged: &Judged<'_>, layout: Layout) -> String {
    let status = judged.status();
    let style = match status {
        Status::Healthy => Style::Good,
        Status::Unknown => Style::Waiting,
        Status::Unhealthy => Style::Bad,
    };
    let count = |severity: Severity| {
        let count = judged.counted().filter(|it| it.severity == severity).count();
        (count > 0).then(|| format!(", {}", counted(count, severity.name())))
    };
    let counts: String =
        [Severity::Problem, Severity::Risk].into_iter().filter_map(count).collect();
    // The shipped scylla.yaml gives a cluster no name.
    let name = judged.cluster.name().unwrap_or("?");
    let name = printable(if name.is_empty() { "without a name" } else { name });
    format!("cluster {name}: {}{counts}\n", layout.colours.paint(style, &status.name()))
}

fn map(members: &[Member], width: usize) -> String {
    let headings = ["DC", "RACK", "NODE", "STATE", "GROUP 0", "LAG", "HOST ID"];
    let mut rows = vec![headings.map(str::to_owned).to_vec()];
    let mut last = None;
    let outside = if members.iter().any(|it| it.voter) { "non-voter" } else { "-" };
    for rack in members.chunk_by(|a, b| (&a.data_center, &a.rack) == (&b.data_center, &b.rack)) {
        let (single, rest) = if members.len() > ROWS_MAX {
            summarized(rack, outside)
        } else {
            (rack.iter().collect(), Vec::new())
        };
        for (index, cells) in
            single.into_iter().map(|it| cells(it, outside)).chain(rest).enumerate()
        {
            let Member { data_center, rack, .. } = &rack[0];
            let is_new = last.replace(data_center) != Some(data_center);
            let place = [(data_center, is_new), (rack, index == 0)];
            let place = place.map(|(name, shows)| if shows { name.clone() } else { String::new() });
            rows.push(place.into_iter().chain(cells).collect());
        }
    }
    if aligned(&rows).iter().any(|line| measure_text_width(line) > width) {
        rows.iter_mut()
            .filter_map(|row| row.last_mut())
            .for_each(|id| *id = shortened(id, SHORT_ID));
        return table(&rows, width) + "-o json has the whole host ids.\n";
    }
    table(&rows, width)
}

/// Returns the members of a rack that keep their own row, and a row for each state of the others.
fn summarized<'a>(rack: &'a [Member], outside: &str) -> (Vec<&'a Member>, Vec<[String; 5]>) {
    let state = |member: &Member| (member.state, member.has_failed_to_join);
    let mut single: Vec<_> = rack.iter().collect();
    let mut rows = Vec::new();

    for first in rack.iter().filter(|member| !member.voter) {
        let is_alike = |member: &&Member| !member.voter && state(member) == state(first);
        let alike: Vec<_> = single.iter().copied().filter(is_alike).collect();
        let is_usual = first.state == State::Up || rack.iter().all(|it| state(it) == state(first));
        if alike.is_empty() || (!is_usual && alike.len() <= REPEATS_MAX) {
            continue;
        }

        single.retain(|member| !is_alike(member));
        let [_, state, ..] = cells(first, outside);
        let lag = alike.iter().filter_map(|member| member.lag).max();
        rows.push([
            counted(alike.len(), "node"),
            state,
            outside.into(),
            number(lag),
            String::new(),
        ]);
    }

    (single, rows)
}

fn number(value: Option<i64>) -> String {
    value.map_or("-".into(), |value| value.to_string())
}

/// `outside` is the role of a member without a vote.
fn cells(member: &Member, outside: &str) -> [String; 5] {
    let role = match (member.leader, member.voter) {
        (Some(true), _) if member.failure.is_none() => "leader",
        (_, true) => "voter",
        (_, false) => outside,
    };
    let host = member.host_id.to_string();
    let state = if member.has_failed_to_join { "failed".into() } else { member.state.name() };
    [member.node.clone(), state, role.into(), number(member.lag), host]
}

fn voters(voters: &VoterCount) -> String {
    let mut text = format!("{} of {} take part", voters.up, voters.total);
    let _ = match voters.may_fail {
        _ if voters.unknown > 0 && !voters.is_lost => write!(text, "; unknown: {}", voters.unknown),
        None => write!(text, ", which is not a majority"),
        Some(0) => write!(text, "; one more failure ends the majority"),
        Some(count) => write!(text, "; the majority survives the loss of {count}"),
    };
    let places = [("data centre", &voters.critical_data_centers), ("rack", &voters.critical_racks)];
    let places = places.into_iter().filter(|(_, names)| !names.is_empty());
    let places: Vec<_> = places.map(|(noun, names)| format!("{noun} {}", listed(names))).collect();
    if !places.is_empty() && voters.may_fail > Some(0) {
        let _ = write!(text, "; the majority depends on {}", places.join("; "));
    }
    text
}

/// `follows` says that its cause stands above it.
fn finding(judged: &Judged<'_>, finding: &Finding, follows: bool, layout: Layout) -> String {
    let style = match finding.severity {
        Severity::Problem => Style::Bad,
        Severity::Risk => Style::Waiting,
        Severity::Note => Style::Strong,
    };
    let (lead, indent) = if follows { ("  so: ", "      ") } else { ("", "  ") };
    let severity = if judged.ignores(finding) { "ignored" } else { finding.severity.name() };
    let title = format!("{severity} {}", finding.code);
    let members = &judged.health.members;
    let is_all =
        members.len() > REPEATS_MAX && members.iter().all(|it| finding.nodes.contains(&it.node));
    let nodes = if is_all { "all nodes".into() } else { listed(&finding.nodes) };
    let mut text = if follows { String::new() } else { "\n".into() };
    text += &wrapped(format!("{title} {nodes}").trim_end(), lead, indent, layout.width).replacen(
        &title,
        &layout.colours.paint(style, &title),
        1,
    );
    let paragraph = |label: &str, part: &str| match part {
        "" => String::new(),
        _ => wrapped(&format!("{label}{part}"), indent, indent, layout.width),
    };
    text += &paragraph("", &finding.message);
    text += &paragraph("Seen: ", &finding.evidence);
    for quotes in finding.diagnostics.chunk_by(|a, b| a.node == b.node).take(REPEATS_MAX) {
        text += &paragraph("From ", &format!("{}:", quotes[0].node));
        text +=
            &terminal::diagnostics(quotes.iter().map(|quote| &quote.line), indent, layout.width);
    }
    text += &paragraph("Next: ", &finding.remedy);

    // A command is never wrapped, because people copy it.
    for same in judged.commands(finding).chunk_by(|a, b| a.1 == b.1).take(COMMANDS_MAX) {
        let (nodes, command) = (same.iter().map(|it| it.0), printable(&same[0].1));
        // kubectl runs where the user is, and its arguments name the pod.
        if command.starts_with("kubectl ") {
            let _ = writeln!(text, "{indent}  {command}");
        } else if same.len() > REPEATS_MAX {
            text += &wrapped(
                &format!("On {}:", nodes.collect::<Vec<_>>().join(", ")),
                indent,
                indent,
                layout.width,
            );
            let _ = writeln!(text, "{indent}  {command}");
        } else {
            text.extend(
                nodes.map(|node| format!("{indent}  {command}  # on {}\n", printable(node))),
            );
        }
    }
    text
}
