//! Plays a history on machines. Each commit is a command, which ends the one before it.
//!
//! A drain is a restart by somebody else, and a deletion is a stop until the faults end. An unready
//! node refuses ssh. A new object is a colleague without the journal. A scale-down without a
//! decommission is such a stop, too, and a machine is lost with its volume or its claim.

mod hosts;

pub use hosts::Machine;

use super::{
    Team,
    git::Release,
    rules::Rule,
    script::{Change, Event, FOUNDERS, Flaw},
    servers::Data,
};
use crate::sim::{server::SECOND, world::World};
use futures::FutureExt as _;
use group0_operator::testing::cli::simulation;
use hosts::file_of;
use serde_json::Value;
use std::sync::mpsc::channel;

const OPTIONS: &str = "--yes --hosts db-0 --ssh";
const PACE: &str = "--pause 10s --wait 1m --return-within 3m";
/// The person gives up after so many commands.
const COMMANDS_MAX: usize = 15;

/// The terminal of the person, and what the commands store.
#[derive(Default)]
pub struct Terminal {
    journal: Value,
    record: Value,
    is_unlocked: bool,
    last: Option<String>,
    next: Option<String>,
}

impl World<Team> {
    pub(super) fn play_on_machines(&mut self) {
        if let Some(of) = self.story.history.start.starved {
            self.happen_on_machines(Event::Starve(of));
            self.pass(60 * SECOND);
        }

        self.schedule_events();
        while !self.plan.is_empty() && self.story.violation.is_none() {
            match self.story.terminal.next.take() {
                Some(line) => drop(self.run_command(&line)),
                None => self.pass(5 * SECOND),
            }
        }

        self.make_right();
        self.pass(60 * SECOND);
        self.heal_machines();
    }

    fn roll_line(&self) -> String {
        let mut line = "roll".to_owned();
        for (key, value) in file_of(&self.story.git.head) {
            line = format!("{line} --set {key}={value}");
        }
        line
    }

    fn upgrade_line(&self) -> String {
        let head = &self.story.git.head;
        let machines = &self.story.machines[..self.cluster.hosts.len()];

        if machines.iter().any(|machine| machine.installed > head.release) {
            "upgrade --rollback --install $RELEASE".into()
        } else {
            format!("upgrade --to {} --install $RELEASE", head.tag())
        }
    }

    /// The person ends the running command, and gives this one.
    fn type_command(&mut self, line: Option<String>) {
        self.story.is_doomed |= line.is_some();
        self.story.terminal.next = line;
    }

    pub(super) fn happen_on_machines(&mut self, event: Event) {
        let last = self.story.terminal.next.clone().or(self.story.terminal.last.clone());

        match event {
            Event::Commit(Change::Patch | Change::Series | Change::Harm(Flaw::AbsentImage)) => {
                self.type_command(Some(self.upgrade_line()));
            }
            Event::Commit(Change::Label | Change::Harm(Flaw::CrashingSidecar)) => {
                self.type_command(Some("roll".into()));
            }
            Event::Commit(_) => self.type_command(Some(self.roll_line())),
            Event::Revert => self.type_command(last.map(|line| rollback_of(&line))),
            Event::RecreateObject => {
                self.story.terminal.journal = Value::Null;
                self.type_command(last);
            }
            Event::RestartOperator | Event::Approve => self.type_command(last),
            Event::Hurry => {
                self.story.has_overruled = true;
                self.type_command(last.map(|line| format!("{line} --accept urgent")));
            }
            Event::ScaleUp | Event::AddRack if self.cluster.hosts.len() == FOUNDERS => {
                // The new machine is a copy of the first.
                self.story.machines[FOUNDERS] = self.story.machines[0].clone();
                self.restart_service(FOUNDERS);
            }
            Event::ScaleDown | Event::Decommission => drop(self.decommission()),
            Event::Drain(of) if self.serves(of) => self.restart_service(of),
            Event::Delete(of) if self.serves(of) => self.stop_server(of, true),
            Event::Shrink(count) => {
                for of in self.cluster.hosts.len() - count..self.cluster.hosts.len() {
                    self.happen_on_machines(Event::Delete(of));
                }
            }
            Event::LoseVolume(of) | Event::DeleteClaim(of) if self.has_all_data() => {
                self.lose_data(of);

                let machine = &mut self.story.machines[of];
                (machine.next_start, machine.refuses_ssh) = (None, true);
            }
            Event::Unready(of) => self.story.machines[of].refuses_ssh = true,
            Event::Crash(of) | Event::Starve(of) if self.serves(of) => {
                if event == Event::Starve(of) {
                    self.starve(of);
                }
                self.stop_server(of, false);
                self.story.machines[of].next_start = Some(self.now + SECOND);
            }
            Event::EndFaults => self.end_faults_of_machines(),
            _ => {}
        }
    }

    fn end_faults_of_machines(&mut self) {
        for of in 0..self.cluster.hosts.len() {
            if self.story.servers[of].data == Data::Lost {
                continue;
            }

            let machine = &mut self.story.machines[of];
            machine.refuses_ssh = false;

            let is_stopped = machine.failure.is_none() && machine.next_start.is_none();
            if is_stopped && self.cluster.hosts[of].ended.is_some() {
                self.restart_service(of);
            }
        }
    }

    /// Runs a command. Returns its exit code unless it is interrupted, and its ending.
    fn run_command(&mut self, line: &str) -> (Option<u8>, String) {
        self.note(format!("person: {line}"));
        self.story.is_doomed = false;
        self.story.terminal.last = Some(line.into());
        let events_left = self.plan.len();

        let mut words: Vec<_> = line.split(' ').chain(OPTIONS.split(' ')).collect();
        if !line.starts_with("recover") {
            words.extend(PACE.split(' '));
        }
        let (sender, events) = channel();
        let journal = self.story.terminal.journal.clone();
        let outcome = Box::pin(simulation::run(&words, journal, self, sender)).now_or_never();

        let events: Vec<_> = events.try_iter().collect();
        let (code, text) = match outcome {
            None => (None, String::new()),
            Some(Ok(code)) => (Some(code), ending(&events)),
            Some(Err(error)) => (Some(3), error.to_string()),
        };
        self.note(format!("exit code {code:?}: {text}"));
        self.demand(Rule::PassesAudit, !text.contains("defect"), || text.clone());

        // An event in the last moment of a command is no fault of that command.
        if code == Some(0) && self.plan.len() == events_left {
            self.demand_effect(line);
        }

        self.pass(SECOND);
        (code, text)
    }

    fn demand_effect(&mut self, line: &str) {
        let has_effect = |of: usize| {
            let machine = &self.story.machines[of];
            let is_set =
                |(key, value): (&String, &String)| line.contains(&format!("{key}={value}"));

            if line.contains("--set") {
                machine.has_file(&machine.file) && machine.file.iter().all(is_set)
            } else {
                !line.contains("--to") || line.contains(machine.installed.version())
            }
        };

        let is_change = line.contains("--set") || line.contains("--to");
        let wrong = (0..self.cluster.hosts.len())
            .find(|of| is_change && !(self.serves(*of) && has_effect(*of)));
        self.demand(Rule::CompleteIsTrue, wrong.is_none(), || {
            format!("db-{} is down, or lacks the change of `{line}`", wrong.unwrap())
        });
    }

    /// Returns the commands that would bring the machines to the state of Git.
    fn due_commands(&self) -> Vec<String> {
        let head = &self.story.git.head;
        let machines = &self.story.machines[..self.cluster.hosts.len()];
        let file = file_of(head);

        let mut lines = Vec::new();
        if !self.all_serve() || machines.iter().any(|machine| !machine.has_file(&file)) {
            lines.push(self.roll_line());
        }
        if machines.iter().any(|machine| machine.installed != head.release) {
            lines.push(self.upgrade_line());
        }
        lines
    }

    fn heal_machines(&mut self) {
        let mut advised = None;
        let mut failures = 0;
        let mut last_text = String::new();

        for _ in 0..COMMANDS_MAX {
            let due = self.due_commands();
            if due.is_empty() || self.story.violation.is_some() {
                return;
            }

            if self.replace_lost_machine(&last_text) {
                failures = 0;
                continue;
            }

            // Without advice, the person tries the other change first.
            let line = advised.take().unwrap_or_else(|| due[failures % due.len()].clone());
            let (code, text) = self.run_command(&line);
            if code != Some(0) {
                advised = self.advice(&line, &text);
                failures += usize::from(advised.is_none());
                last_text = text;
            }
        }

        self.demand(Rule::Heals, self.due_commands().is_empty(), || last_text);
    }

    /// Follows the runbook for a lost machine, once a command has named it.
    fn replace_lost_machine(&mut self, advice: &str) -> bool {
        let is_lost = |of: &usize| self.story.servers[*of].data == Data::Lost;
        let Some(of) = (0..FOUNDERS).find(is_lost) else { return false };

        if !advice.contains("recover --lost") {
            return false;
        }

        // The runbook says to start each other node that is down.
        let is_down = |other: &usize| *other != of && !self.serves(*other);
        let down: Vec<_> = (0..self.cluster.hosts.len()).filter(is_down).collect();
        if !down.is_empty() {
            self.start_with_the_cure(down);
            return true;
        }

        // This command has a journal of its own.
        let journal = self.story.terminal.journal.take();
        let host = self.cluster.hosts[of].id;
        self.run_command(&format!("recover --lost {host}"));
        self.story.terminal.journal = journal;
        true
    }

    fn start_with_the_cure(&mut self, nodes: impl IntoIterator<Item = usize>) {
        self.note("person: edits each scylla.yaml, and starts the servers");
        for of in nodes {
            self.story.machines[of].file = file_of(&self.story.git.head);
            self.restart_service(of);
        }
        self.pass(60 * SECOND);
    }

    /// Returns the command to which the end of this one leads.
    fn advice(&mut self, line: &str, text: &str) -> Option<String> {
        if text.contains("If all are down, start them yourself") {
            self.start_with_the_cure(0..self.cluster.hosts.len());
            return None;
        }

        // No history has a patch level as its fix.
        let text = text.split("If a patch release is the fix").next().unwrap_or(text);
        if text.contains("If a setting is the fix") && !line.contains("--set") {
            return Some(self.roll_line());
        }

        if let Some((_, rest)) = text.split_once("--accept ") {
            let risk: String =
                rest.chars().take_while(|c| c.is_ascii_lowercase() || *c == '-').collect();
            if !line.contains(&risk) {
                self.demand_cause(&risk, text);
                self.story.has_overruled = true;
                return Some(format!("{line} --accept {risk}"));
            }
        }

        if text.contains("too late") || text.contains("No upgrade is unfinished") {
            let installed = self.story.machines.iter().map(|machine| machine.installed);
            self.story.git.head.release = installed.max().unwrap_or(Release::First);
            return None;
        }

        // The person gives a run up once its continuation has failed.
        let log = &self.story.log;
        for command in ["roll", "upgrade"] {
            let has_resumed =
                log.iter().any(|(_, it)| it.ends_with(&format!("{command} --resume")));
            if has_resumed && text.contains(&format!("`{command} --abandon`")) {
                return Some(format!("{command} --abandon"));
            }
        }

        if text.contains("undo it with --rollback") {
            let is_of_upgrade = log.iter().any(|(_, it)| it == "person: roll --abandon");
            if is_of_upgrade && text.contains("give that option to `upgrade`") {
                return Some("upgrade --abandon".into());
            }

            let has_tried = log.iter().any(|(_, it)| it == "person: roll --rollback");
            return Some(if has_tried { "roll --abandon".into() } else { rollback_of("roll") });
        }

        for command in
            ["roll --rollback", "upgrade --rollback", "roll --resume", "upgrade --resume"]
        {
            if text.contains(command) && !line.starts_with(command) {
                let install =
                    if command == "upgrade --rollback" { " --install $RELEASE" } else { "" };
                return Some(format!("{command}{install}"));
            }
        }

        None
    }
}

/// Returns the refusal, or else the last text that is not about snapshots, with its commands.
fn ending(events: &[Value]) -> String {
    let refusal = events.iter().rfind(|event| event["event"] == "refused");
    let last = events.iter().rfind(|event| !event["commands"].to_string().contains("snapshot"));
    let Some(event) = refusal.or(last) else {
        return String::new();
    };

    let words: Vec<_> = event["text"].as_str().unwrap_or_default().split_whitespace().collect();
    format!("{} {}", words.join(" "), event["commands"])
}

fn rollback_of(line: &str) -> String {
    if line.starts_with("roll") {
        "roll --rollback".into()
    } else {
        "upgrade --rollback --install $RELEASE".into()
    }
}
