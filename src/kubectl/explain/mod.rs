//! `kubectl group0 explain`: explains a reason, a guard, a stall class or a recovery step, and
//! shows its page of the manual.

mod markdown;
mod pages;

use super::{NAME, change, screen::Look};
use crate::{
    journal::{StallClass, Step},
    plan::{
        Blocker, Ends,
        guard::{DONOR_BEHIND, Guard, overridable},
        runbook,
    },
};
use pages::{PAGES, page};
use std::{collections::BTreeSet, fmt::Write as _};

/// The kinds of topics, in the order in which they are listed.
const KINDS: [&str; 5] = ["Reasons", "Guards", "Stalls", "Steps of a recovery", "Pages"];

/// Returns all topics, by kind.
fn by_kind() -> [(&'static str, Vec<String>); KINDS.len()] {
    let reasons = Blocker::REFERENCE.iter().map(|(code, ..)| (*code).to_owned()).collect();
    let guards = Guard::ALL.iter().map(|guard| guard.name()).chain([DONOR_BEHIND.into()]).collect();
    let stalls = StallClass::ALL.iter().map(ToString::to_string).collect();
    let steps = Step::ALL.iter().map(|step| step.name()).collect();
    let pages = PAGES.iter().map(|(name, _)| (*name).to_owned()).collect();
    let [reason, guard, stall, step, page] = KINDS;
    [(reason, reasons), (guard, guards), (stall, stalls), (step, steps), (page, pages)]
}

/// Returns every topic once.
pub fn topics() -> BTreeSet<String> {
    by_kind().into_iter().flat_map(|(_, names)| names).collect()
}

/// Lists all topics.
pub fn list(look: Look) -> String {
    let mut text = format!("To read about one of these: {NAME} explain TOPIC\n");
    for (kind, names) in by_kind() {
        let _ = write!(text, "\n## {kind}\n\n{}\n", names.join(", "));
    }
    markdown::rendered(&text, look)
}

/// Explains a topic. An error says that there is none of this name, and which one may be meant.
pub fn explain(topic: &str, look: Look) -> Result<String, String> {
    let Some(name) = topics().into_iter().find(|name| name.eq_ignore_ascii_case(topic)) else {
        return Err(format!(
            "the manual has no topic {topic}.{} To list all topics, run: {NAME} explain",
            change::meant(topic, topics())
        ));
    };
    if let Some(text) = page(&name) {
        return Ok(markdown::rendered(text, look) + &more(&name, text));
    }
    let mut text = format!("# {name}\n");
    text += &reason(&name).unwrap_or_default();
    text += &guard(&name).unwrap_or_default();
    let about = page_about(&name);
    let mut shown = markdown::rendered(&text, look);
    if let Some((path, page)) = about {
        shown = shown + "\n" + &markdown::rendered(page, look) + &more(path, page);
    }
    Ok(shown)
}

/// Describes a reason for which an upgrade waits.
fn reason(name: &str) -> Option<String> {
    let (_, ends, meaning) = Blocker::REFERENCE.iter().find(|(code, ..)| *code == name)?;
    let ends = match ends {
        Ends::ByDecision => "A person decides when this wait ends.",
        Ends::AsSpecified => "This wait is intended and never counts as a stall.",
        Ends::ByRepair => "A person has to repair something.",
        Ends::ByItself => "This wait usually ends by itself. If it does not, the upgrade stalls.",
    };
    Some(format!("\n{}\n\n{ends}\n", meaning.trim()))
}

/// Describes a guard, or the guard that refuses for this reason.
fn guard(name: &str) -> Option<String> {
    let guard = Guard::refusing_with(name)?;
    let can = if guard.may_be_overridden() {
        format!("To override it for a limited time: `{NAME} override {}`.", guard.name())
    } else {
        "It cannot be overridden.".into()
    };
    let (guard, meaning) = (guard.name(), guard.meaning().trim());
    Some(format!("\nThe guard `{guard}` demands this: {meaning}. {can}\n"))
}

/// Returns the page of the manual about a topic. Tries these pages in order:
///
/// 1. The topic's own page.
/// 2. The first page that the topic's description links to.
/// 3. The page on overrides, if the topic is a guard that can be overridden.
/// 4. The first page that mentions the topic.
fn page_about(name: &str) -> Option<(&'static str, &'static str)> {
    let is_own = |path: &&(&str, &str)| path.0 == runbook(name);
    let linked = Blocker::REFERENCE.iter().find(|(code, ..)| *code == name);
    let linked = linked.and_then(|(.., meaning)| pages::links("reference/reasons", meaning).next());
    let code = format!("`{name}`");
    let mentions = |(path, text): &&(&str, &str)| {
        !path.starts_with("reference/") && text.contains(code.as_str())
    };
    let by_link = || PAGES.iter().find(|(path, _)| Some(*path) == linked);
    let overrides = || {
        let is_guard = overridable().iter().any(|guard| guard == name);
        PAGES.iter().find(|(path, _)| is_guard && *path == "how-to/override-a-guard")
    };
    let by_mention = || PAGES.iter().find(mentions);
    PAGES.iter().find(is_own).or_else(by_link).or_else(overrides).or_else(by_mention).copied()
}

/// Lists the pages to which this page leads.
fn more(path: &str, text: &str) -> String {
    let linked: BTreeSet<_> = pages::links(path, text).filter(|other| *other != path).collect();
    let linked: Vec<_> = linked.into_iter().collect();
    if linked.is_empty() {
        return String::new();
    }
    format!("\nMore: {NAME} explain PAGE, with one of these pages:\n  {}\n", linked.join("\n  "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terminal::{Colours, WIDTH};

    const LOOK: Look = Look { width: WIDTH, colours: Colours::Off };

    #[test]
    fn every_topic_is_explained() {
        for topic in topics() {
            let text = explain(&topic, LOOK).unwrap();
            assert!(text.lines().count() > 3, "{topic}: {text}");
            assert!(!text.contains("]("), "{topic}: {text}");
        }
    }

    #[test]
    fn a_stall_and_a_reason_show_their_pages() {
        let text = explain("nodelost", LOOK).unwrap();
        assert!(text.contains("The upgrade waits for a permanently lost node"), "{text}");
        let text = explain("ClockOff", LOOK).unwrap();
        assert!(text.contains("kubectl group0 override ClockOff"), "{text}");
        let text = explain("FlagNotTaken", LOOK).unwrap();
        assert!(text.contains("A node runs without its flag (WrongConfig)"), "{text}");
    }

    #[test]
    fn a_misspelt_topic_is_corrected() {
        let error = explain("ClokOff", LOOK).unwrap_err();
        assert!(error.contains("Did you mean ClockOff?"), "{error}");
        assert!(!explain("qwzx", LOOK).unwrap_err().contains("Did you mean"));
    }
}
