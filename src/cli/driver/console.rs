//! The person's side of a run: it prints each event, as text or as a line of JSON, and asks.

use crate::{
    cli::terminal::{self, Output, text_width, wrapped},
    servers::{
        input::read_line,
        progress::{Event, Events},
    },
    text::{
        outline::{Entry, Line, Section},
        printable, printable_json, span,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, PoisonError};

pub(crate) struct Console {
    pub events: Events,
    /// Whether `--yes` answers the next question. A second one is about a plan that has changed.
    pub is_confirmed: bool,
    /// Whether standard input may have an answer.
    pub has_input: bool,
    /// The name of the cluster.
    pub cluster: String,
}

impl Console {
    pub const fn new(events: Events, is_confirmed: bool, cluster: String) -> Self {
        Self { events, is_confirmed, has_input: true, cluster }
    }

    /// Returns a function that gives the last text which was printed from now on, in one line.
    pub fn listen(&mut self) -> impl FnOnce() -> Option<String> + use<> {
        let last = Arc::new(Mutex::new(None));
        let shared = last.clone();
        let events = self.events.clone();

        self.events = Events(Arc::new(move |event| {
            let text = match &event {
                Event::Message { text } | Event::Todo { text, .. } => Some(text.as_str()),
                Event::Refused { reasons, .. } => reasons.as_deref(),
                _ => None,
            };
            *shared.lock().unwrap_or_else(PoisonError::into_inner) =
                text.map(|text| text.split_whitespace().collect::<Vec<_>>().join(" "));
            events.emit(event);
        }));

        move || last.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Shows a plan under the name of the cluster that it would change.
    pub fn show_plan(&self, mut sections: Vec<Section>) {
        sections.insert(0, Section::new(format!("Plan for the cluster {}", self.cluster), []));
        self.events.show(sections);
    }

    /// Asks the person, and returns whether the answer is yes.
    pub async fn confirms(&mut self, question: &str) -> bool {
        if std::mem::take(&mut self.is_confirmed) {
            return true;
        }

        let is_yes = self.asks(question).await;
        if !is_yes {
            self.events.show(vec![Section::new("Not confirmed, so this plan was not begun.", [])]);
        }
        is_yes
    }

    pub async fn asks(&self, question: &str) -> bool {
        self.events.emit(Event::Question { text: question.into() });
        self.has_input && read_line().await.is_some_and(|line| line.trim() == "yes")
    }

    pub fn refuse(&self, has_begun: bool, reasons: Vec<Entry>) {
        let title = if has_begun {
            "The run has stopped. Resolve this, and run the same command again:"
        } else {
            "This forbids the plan, so it was not begun:"
        };
        self.end_with(title, reasons);
    }

    pub fn yield_to(&self, other_run: String) {
        self.end_with("This run ends because of another run:", vec![Entry::Item(other_run)]);
    }

    fn end_with(&self, title: &str, reasons: Vec<Entry>) {
        let lines = Section::lines(&[Section::new(title, reasons)]);
        let text = terminal::plan(&lines, "", text_width());
        self.events.emit(Event::Refused { text, reasons: from_first_item(&lines) });
    }
}

/// Returns the lines of an outline from its first item on, without the bullet of that item.
fn from_first_item(lines: &[Line]) -> Option<String> {
    for (index, line) in lines.iter().enumerate() {
        if let Line::Item(first) = line {
            return Some(format!(
                "{first}\n{}",
                terminal::plan(&lines[index + 1..], "", text_width())
            ));
        }
    }
    None
}

/// Returns the receiver that prints in this form.
pub(super) fn events(output: Output) -> Events {
    let last = Mutex::default();
    Events(Arc::new(move |event| {
        terminal::write(&match output {
            Output::Json => {
                as_json(&event, &mut last.lock().unwrap_or_else(PoisonError::into_inner))
            }
            Output::Text | Output::Prometheus => as_text(&event),
        });
    }))
}

/// The result repeats the fields of the `last` event, for programs that read only the last line.
fn as_json(event: &Event, last: &mut Value) -> String {
    let mut fields = json!(event);
    if let Event::Result(_) = event {
        for key in ["text", "commands", "lines", "sections"] {
            if let Some(value) = last.get_mut(key) {
                fields[key] = value.take();
            }
        }
    }

    fields["time"] = json!(Timestamp::now());
    *last = fields;
    printable_json(&format!("{last}\n"))
}

fn as_text(event: &Event) -> String {
    match event {
        Event::Message { text } => timed(text, &[]),
        Event::Todo { text, commands } => timed(text, commands),
        Event::Plan { lines, .. } => terminal::plan(lines, "", text_width()),
        Event::Refused { text, .. } => text.clone(),
        Event::Result(_) => String::new(),
        Event::Question { text } => format!("\n{text} Type yes to continue: "),
        Event::Node { node, state, done, total, .. } => {
            timed(&format!("{node}: {} ({done} of {total} done)", state.name()), &[])
        }
        Event::Progress { done, total, unit, last_advance, expected_end } => {
            let pace = pace(*last_advance, *expected_end, Timestamp::now());
            timed(&format!("{done} of {total} {unit}; {pace}"), &[])
        }
    }
}

/// A step that stands still says for how long, because its estimate then means little.
fn pace(last_advance: Timestamp, expected_end: Option<Timestamp>, now: Timestamp) -> String {
    const STANDS_STILL_AFTER: SignedDuration = SignedDuration::from_mins(1);

    let advances = now.duration_since(last_advance) < STANDS_STILL_AFTER;
    let Some(end) = expected_end.filter(|end| advances && *end > now) else {
        return format!("last progress {} ago", span(last_advance, now));
    };

    match end.duration_since(now).as_secs() {
        ..60 => "less than a minute left".into(),
        seconds @ ..3570 => format!("about {} min left", (seconds + 30) / 60),
        _ => format!("about {} left", span(now, end + SignedDuration::from_secs(30))),
    }
}

/// Puts the time before a text. Commands are never wrapped.
fn timed(text: &str, commands: &[String]) -> String {
    const INDENT: &str = "          ";
    let first =
        wrapped(text, &format!("{}  ", Timestamp::now().strftime("%T")), INDENT, text_width());
    commands.iter().fold(first, |all, line| format!("{all}{INDENT}  {}\n", printable(line)))
}

#[test]
fn only_a_step_that_advances_says_how_long_it_will_take() {
    let at = |second| Timestamp::from_second(second).unwrap();

    for (last_advance, end, text) in [
        (95, None, "last progress 5 s ago"),
        (95, Some(99), "last progress 5 s ago"),
        (30, Some(400), "last progress 1 min 10 s ago"),
        (95, Some(130), "less than a minute left"),
        (95, Some(390), "about 5 min left"),
        (95, Some(3690), "about 1 h 0 min left"),
    ] {
        assert_eq!(pace(at(last_advance), end.map(at), at(100)), text);
    }
}
