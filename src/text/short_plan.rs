//! Shortens the plan of `roll` and `upgrade` to what a person must know before the answer. A line without a
//! mark stays, so a new warning cannot get lost here.

use super::outline::{Entry, Section, Short};

#[derive(Default)]
struct Parts {
    changes: Vec<Entry>,
    irreversible: Vec<Entry>,
    gaps: Vec<Entry>,
    remarks: Vec<Entry>,
}

impl Parts {
    /// `lead` names the step of this entry, if the plan numbers its steps.
    fn add(&mut self, entry: &Entry, is_step: bool, lead: &str) {
        let own = if is_step { &mut self.changes } else { &mut self.remarks };
        let (list, text) = match entry.short() {
            Short::Whole => {
                return own.push(match entry {
                    Entry::Heading(text) => Entry::item(text),
                    other => other.clone(),
                });
            }
            Short::Omitted => return,
            Short::As(text) => (own, text.clone()),
            Short::Irreversible(text) => (&mut self.irreversible, format!("{lead}{text}")),
            Short::Gap(text) => (&mut self.gaps, text.clone()),
        };
        let item = Entry::Item(text);
        if !list.contains(&item) {
            list.push(item);
        }
    }
}

pub(crate) fn of(whole: &[Section]) -> Vec<Section> {
    // These say what becomes of an unfinished run.
    let opening = whole.iter().take_while(|section| section.step.is_none()).count();
    let has_numbers = whole.iter().filter(|section| section.step.is_some()).count() > 1;

    let mut parts = Parts::default();
    for (section, number) in whole[opening..].iter().zip(1..) {
        let lead = if has_numbers { format!("Step {number}: ") } else { String::new() };
        for entry in [&title_entry(section)].into_iter().chain(&section.entries) {
            parts.add(entry, section.step.is_some(), &lead);
        }
    }

    let sections = [
        Section::new("What changes (--details shows more):", parts.changes),
        Section::new("What cannot be undone:", parts.irreversible),
        Section::new("Not covered:", parts.gaps),
        Section::new("During the run:", parts.remarks),
    ];
    let filled = sections.into_iter().filter(|section| !section.entries.is_empty());
    whole[..opening].iter().cloned().chain(filled).collect()
}

/// A numbered title keeps its number in its short form.
fn title_entry(Section { title, short, .. }: &Section) -> Entry {
    match (title.number, short) {
        (Some(number), Short::Whole) => Entry::step(number, &title.text),
        (Some(number), Short::As(text)) => Entry::step(number, text),
        _ => Entry::item(&title.text).in_short(short.clone()),
    }
}
