//! Shortens the long lists of a plan, so that its first step stays on the first screen.

use super::outline::{Entry, Section};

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
