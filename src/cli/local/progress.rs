//! Shows the progress: one screen on a terminal, and elsewhere a short line for each change.

use crate::{
    cli::terminal::{self, Output, Screen},
    crd::{Group0UpgradeStatus, NodeStatus},
    plan::blocker::{Blocker, Ends},
};
use std::{
    collections::BTreeMap,
    fmt::Write as _,
    io::{self, IsTerminal as _},
    time::Instant,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    Screen,
    Changes,
    Verbose,
    Json,
}

/// Writes the progress to standard output.
#[derive(Debug)]
pub struct ProgressLog {
    started: Instant,
    form: Form,
    screen: Screen,
    last: Group0UpgradeStatus,
}

impl ProgressLog {
    /// `is_verbose` asks for a line with every change of the status, also on a terminal.
    pub fn new(output: Output, is_verbose: bool) -> Self {
        let form = match output {
            Output::Json => Form::Json,
            _ if is_verbose => Form::Verbose,
            _ if io::stdout().is_terminal() => Form::Screen,
            _ => Form::Changes,
        };
        Self {
            started: Instant::now(),
            form,
            screen: Screen::default(),
            last: Group0UpgradeStatus::default(),
        }
    }

    /// Shows this status, if it shows anything new.
    pub fn show(&mut self, status: &Group0UpgradeStatus) {
        let last = std::mem::replace(&mut self.last, status.clone());
        let new = |text: fn(&Group0UpgradeStatus) -> String| {
            Some(text(status)).filter(|it| *it != text(&last))
        };
        let lines = match self.form {
            Form::Screen => return new(table).iter().for_each(|text| self.screen.draw(text)),
            Form::Json => return new(json).iter().for_each(|text| terminal::write(text)),
            Form::Verbose => new(details).into_iter().collect(),
            Form::Changes => changes(&last, status),
        };
        for line in lines {
            let time = format!("{:5.1} s  ", self.started.elapsed().as_secs_f64());
            terminal::write(&format!("{time}{line}\n"));
        }
    }

    /// Writes a line that stays above the screen.
    pub fn note(&mut self, text: &str) {
        self.screen.draw("");
        terminal::write(&format!("{text}\n"));
        if self.form == Form::Screen {
            self.screen.draw(&table(&self.last));
        }
    }
}

fn json(status: &Group0UpgradeStatus) -> String {
    serde_json::to_string(status).unwrap_or_default() + "\n"
}

/// Whether a wait lasts until a person acts. Other waits, such as for a node that starts, are normal.
fn needs_person(reason: &str) -> bool {
    let mut all = Blocker::REFERENCE.iter();
    all.any(|(code, ends, _)| *code == reason && matches!(ends, Ends::ByDecision | Ends::ByRepair))
}

/// Returns the message, if a person must read it.
fn call(status: &Group0UpgradeStatus) -> Option<&str> {
    (status.stall.is_some() || needs_person(&status.blocked_by)).then_some(&status.message)
}

/// Returns the step of a node, with one word for its start and one for the steps of its upgrade.
fn stage(node: &NodeStatus) -> &str {
    match node.step.as_str() {
        "restarting" | "joining" => "starting",
        step if step.contains('_') && !step.starts_with("failed") => "upgrading",
        step => step,
    }
}

fn changes(last: &Group0UpgradeStatus, status: &Group0UpgradeStatus) -> Vec<String> {
    let is_new = |node: &&NodeStatus| {
        !last.nodes.iter().any(|it| (&it.pod_name, stage(it)) == (&node.pod_name, stage(node)))
    };
    let mut by_step = BTreeMap::<_, Vec<_>>::new();
    for node in status.nodes.iter().filter(is_new) {
        by_step.entry(stage(node)).or_default().push(node.pod_name.as_str());
    }
    let nodes = by_step.iter().map(|(step, names)| format!("  {}: {step}", names.join(", ")));
    let phase =
        (status.phase != last.phase).then(|| format!("{} {}", status.phase, status.progress));
    let call =
        call(status).filter(|_| call(last).is_none() || last.blocked_by != status.blocked_by);
    let call = call.map(|message| format!("{}: {message}", status.blocked_by));
    nodes.chain(phase).chain(call).collect()
}

fn details(status: &Group0UpgradeStatus) -> String {
    let Group0UpgradeStatus { phase, progress, step, message, .. } = status;
    let nodes: Vec<_> =
        status.nodes.iter().map(|node| format!("{} {}", node.pod_name, node.step)).collect();
    let what = match (step.as_str(), message.as_str()) {
        ("", message) => message.to_owned(),
        (step, message) if message.is_empty() || message == step => step.to_owned(),
        (step, message) => format!("{step}: {message}"),
    };
    format!("{:<13} {progress}  {what}  [{}]", phase.to_string(), nodes.join(", "))
}

fn table(status: &Group0UpgradeStatus) -> String {
    let Group0UpgradeStatus { phase, progress, step, .. } = status;
    let mut text = format!(
        "{phase} {progress}  {step}\n  {:<12} {:<5} {:<26} STEP\n",
        "NODE", "FLAG", "STATE"
    );
    for node in &status.nodes {
        let flag = node.flag.map_or("-", |is_on| if is_on { "on" } else { "off" });
        let state = node.upgrade_state.as_deref().unwrap_or("-");
        let _ = writeln!(text, "  {:<12} {flag:<5} {state:<26} {}", node.pod_name, node.step);
    }
    text + &call(status).map_or_default(|it| terminal::wrapped(it, "", "", terminal::text_width()))
}
