//! Shows the progress: a table on a terminal, and elsewhere a line for each change.

use crate::{
    cli::terminal::{self, Output, Screen},
    model::crd::{Group0UpgradeStatus, NodeStatus},
};
use std::{
    fmt::Write as _,
    io::{self, IsTerminal as _},
    time::Instant,
};

/// Writes the progress.
#[derive(Debug)]
pub struct Progress {
    started: Instant,
    on_terminal: bool,
    output: Output,
    screen: Screen,
    last: String,
}

impl Progress {
    /// Writes to standard output.
    pub fn new(output: Output) -> Self {
        let on_terminal = output == Output::Text && io::stdout().is_terminal();
        Self {
            started: Instant::now(),
            on_terminal,
            output,
            screen: Screen::default(),
            last: String::new(),
        }
    }

    /// Shows this status, if it shows anything new.
    pub fn show(&mut self, status: &Group0UpgradeStatus) {
        let text = match self.output {
            Output::Json => serde_json::to_string(status).unwrap_or_default(),
            Output::Text if self.on_terminal => table(status),
            Output::Text | Output::Prometheus => line(status),
        };
        if text == self.last {
            return;
        }
        if self.on_terminal {
            self.screen.draw(&text);
        } else if self.output == Output::Json {
            terminal::write(&format!("{text}\n"));
        } else {
            let seconds = self.started.elapsed().as_secs_f64();
            terminal::write(&format!("{seconds:7.3} s  {text}\n"));
        }
        self.last = text;
    }
}

fn line(status: &Group0UpgradeStatus) -> String {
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
    let Group0UpgradeStatus { phase, progress, step, message, .. } = status;
    let mut text = format!(
        "{phase} {progress}  {step}\n  {:<12} {:<5} {:<26} {:<28} {}\n",
        "NODE", "FLAG", "STATE", "STEP", "BLOCKED BY"
    );
    for node in &status.nodes {
        text += &row(node);
    }
    let _ = writeln!(text, "{message}");
    text
}

fn row(node: &NodeStatus) -> String {
    let flag = match node.flag {
        Some(true) => "on",
        Some(false) => "off",
        None => "?",
    };
    let state = node.upgrade_state.as_deref().unwrap_or("?");
    format!("  {:<12} {flag:<5} {state:<26} {:<28} {}\n", node.pod_name, node.step, node.blocked_by)
}
