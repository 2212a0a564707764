//! Prints what happens in a run: as text, or with `-o json` as one event a line.

use crate::{
    cli::terminal::{self, Output, text_width, wrapped},
    model::{
        journal::{Advance, Turn},
        text::{printable, printable_json, span},
    },
    platform::machines::hooks::read_line,
};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};
use std::sync::atomic::{AtomicBool, Ordering};

static IS_JSON: AtomicBool = AtomicBool::new(false);

pub(crate) fn choose(output: Output) {
    IS_JSON.store(output == Output::Json, Ordering::Relaxed);
}

fn emit(kind: &str, mut fields: Value, text: &str) {
    if !IS_JSON.load(Ordering::Relaxed) {
        return terminal::write(text);
    }
    (fields["event"], fields["time"]) = (json!(kind), json!(Timestamp::now()));
    terminal::write(&printable_json(&format!("{fields}\n")));
}

/// Puts the time before a text. Its further lines are commands, which are never wrapped.
fn timed(text: &str) -> String {
    const INDENT: &str = "          ";
    let mut lines = text.lines();
    let first = wrapped(
        lines.next().unwrap_or_default(),
        &format!("{}  ", Timestamp::now().strftime("%T")),
        INDENT,
        text_width(),
    );
    lines.fold(first, |all, line| format!("{all}{INDENT}  {}\n", printable(line)))
}

pub(crate) fn say(text: &str) {
    emit("message", json!({"text": text}), &timed(&printable(text)));
}

/// Says a text with commands for a person, each on a further line.
pub(crate) fn instruct(text: &str, commands: &[String]) {
    let lines: Vec<_> = commands.iter().map(|it| printable(it)).collect();
    emit(
        "todo",
        json!({"text": text, "commands": commands}),
        &timed(&format!("{}\n{}", printable(text), lines.join("\n"))),
    );
}

pub(crate) fn show(plan: &[String]) {
    emit("plan", json!({"lines": plan}), &terminal::plan(plan, "", text_width()));
}

pub(crate) fn refuse(text: &str) {
    emit("refused", json!({"text": text}), text);
}

/// Refuses with the lines of an outline.
pub(crate) fn refuse_plan(lines: &[String]) {
    refuse(&terminal::plan(lines, "", text_width()));
}

/// Asks the person, and returns whether the answer is yes.
pub(crate) async fn confirms(question: &str) -> bool {
    emit("question", json!({"text": question}), &format!("\n{question} Type yes to go on: "));
    let is_yes = read_line().await.is_some_and(|line| line.trim() == "yes");
    if !is_yes {
        show(&["Not confirmed, so this plan was not begun.".into()]);
    }
    is_yes
}

/// Says the new state of a node in a roll, of whose nodes so many are done.
pub(crate) fn node(Turn { host, node, stage, .. }: &Turn, done: usize, total: usize) {
    let fields =
        json!({"node": node, "hostId": host, "state": stage, "done": done, "total": total});
    emit(
        "node",
        fields,
        &timed(&printable(&format!("{node}: {} ({done} of {total} done)", stage.name()))),
    );
}

pub(crate) fn progress(Advance { unit, left, total, at }: &Advance) {
    let done = total.saturating_sub(*left);
    let text =
        format!("{done} of {total} {unit}; last advance {} ago", span(*at, Timestamp::now()));
    emit(
        "progress",
        json!({"done": done, "total": total, "unit": unit, "lastAdvance": at}),
        &timed(&text),
    );
}
