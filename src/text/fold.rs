//! Shortens the long lists of a plan, so that its first step stays on the first screen.

use super::outline::{Entry, Line, Section};

/// A list with more items is folded.
const ITEMS_MAX: usize = 12;

/// How many items a folded list keeps. Plans list the worst first.
const ITEMS_KEPT: usize = 3;

/// A plan with short lists.
pub(crate) struct Folded {
    pub sections: Vec<Section>,
    /// Each list that was shortened, whole.
    pub lists: Vec<Section>,
}

/// Folds each long section that has only items. `way` says where the others are.
pub(crate) fn folded(plan: Vec<Section>, way: &str) -> Folded {
    let mut folded = Folded { sections: Vec::new(), lists: Vec::new() };

    for section in plan {
        let is_list = section.entries.iter().all(|entry| matches!(entry, Entry::Item(_)));
        if !is_list || section.entries.len() <= ITEMS_MAX {
            folded.sections.push(section);
            continue;
        }

        let mut entries = section.entries[..ITEMS_KEPT].to_vec();
        entries
            .push(Entry::Item(format!("… and {} more. {way}", section.entries.len() - ITEMS_KEPT)));
        folded.sections.push(Section {
            title: section.title.clone(),
            entries,
            ..Section::default()
        });
        folded.lists.push(section);
    }

    folded
}

/// Folds a long list of lines. Its last line stays, because that may say that the list is incomplete.
pub(crate) fn folded_list(list: &[Line], way: &str) -> Vec<Line> {
    let mut lines = list.to_vec();
    if list.len() > ITEMS_MAX {
        let hidden = ITEMS_KEPT..list.len() - 1;
        let remark = Line::Item(format!("… and {} more. {way}", hidden.len()));
        lines.splice(hidden, [remark]);
    }
    lines
}

/// Folds each long list of items among these lines.
pub(crate) fn folded_lines(lines: &[Line], way: &str) -> Vec<Line> {
    let are_items =
        |first: &Line, second: &Line| matches!((first, second), (Line::Item(_), Line::Item(_)));
    lines.chunk_by(are_items).flat_map(|list| folded_list(list, way)).collect()
}

/// Cuts the longest sections until the plan has at most so many lines. Every title stays.
pub(crate) fn fitted_into(plan: &[Section], lines_max: usize, way: &str) -> Vec<Section> {
    let fits = |entries_max: &usize| {
        let lengths = plan.iter().map(|section| 1 + section.entries.len().min(*entries_max));
        lengths.sum::<usize>() <= lines_max
    };
    let entries_max = (1..=lines_max).rev().find(fits).unwrap_or(1);

    let mut sections = plan.to_vec();
    for Section { entries, .. } in &mut sections {
        if entries.len() > entries_max {
            let hidden = entries.split_off(entries_max - 1).len();
            entries.push(Entry::Item(format!("… and {hidden} more. {way}")));
        }
    }
    sections
}

#[test]
fn a_folded_list_of_lines_keeps_both_ends() {
    let items = |count| (0..count).map(|number| Line::Item(format!("t{number}")));
    let lines: Vec<_> = items(12).chain([Line::Text("Then:".into())]).chain(items(13)).collect();

    let short = folded_lines(&lines, "See there.");
    assert_eq!(short[..16], lines[..16]);
    assert_eq!(short[16..], ["… and 9 more. See there.", "t12"].map(|it| Line::Item(it.into())));
}

#[test]
fn a_plan_that_is_too_long_keeps_its_last_step() {
    let list = |count| Section::new("Tables:", (0..count).map(|it| Entry::Item(format!("t{it}"))));
    let plan = [list(500), list(3), list(40), Section::text("In short: all is lost.")];
    assert_eq!(fitted_into(&plan[1..], 46, "See there."), plan[1..]);

    let short = fitted_into(&plan, 27, "See there.");
    assert_eq!(Section::lines(&short).len(), 27);
    assert_eq!(
        short[0].entries[8..],
        [Entry::item("t8"), Entry::item("… and 491 more. See there.")]
    );
    assert_eq!((&short[1], &short[3]), (&plan[1], &plan[3]));
}

#[test]
fn only_long_lists_are_folded_and_nothing_is_lost() {
    let list = |count| Section::new("Tables:", (0..count).map(|it| Entry::Item(format!("t{it}"))));
    let commands = Section::new("Run:", vec![Entry::Command("true".into()); 100]);

    let Folded { sections, lists } =
        folded(vec![list(12), list(500), commands.clone()], "See below.");
    assert_eq!((&sections[0], &sections[2]), (&list(12), &commands));
    assert_eq!(
        sections[1].entries[2..],
        [Entry::item("t2"), Entry::item("… and 497 more. See below.")]
    );
    assert_eq!(lists, [list(500)]);
}
