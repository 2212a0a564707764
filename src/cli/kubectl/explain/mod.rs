//! `kubectl group0 explain`: explains a reason, a guard, a stall class or a recovery step, and
//! shows its page of the manual.

mod markdown;
mod pages;
mod scylla;

use super::{NAME, change};
use crate::{
    cli::terminal::Layout,
    crd::Dialect,
    group0_node::guard::{DONOR_BEHIND, Guard, overridable},
    plan::{
        blocker::{Blocker, BlockerKind, Ends},
        node_runbook,
    },
    reconcile::database::profile,
    stored::journal::{StallClass, Step},
    text::{
        manual::{SCYLLA_FINDINGS, is_for_scylla},
        runbook::Deployment,
    },
};
use pages::{PAGES, page};
use std::{collections::BTreeSet, fmt::Write as _};

const OPERATOR: &str = "group0-operator";

/// The kinds of topics, in the order in which they are listed.
const KINDS: [&str; 6] = [
    "Reasons",
    "Preflight checks",
    "Stalls",
    "Steps of a recovery",
    "Findings on ScyllaDB",
    "Pages",
];

/// Returns all topics, by kind.
fn by_kind() -> [(&'static str, Vec<String>); KINDS.len()] {
    let reasons = Blocker::REFERENCE.iter().map(|(code, ..)| (*code).to_owned()).collect();
    let guards = Guard::ALL.iter().map(|guard| guard.name()).chain([DONOR_BEHIND.into()]).collect();
    let stalls = StallClass::ALL.iter().map(ToString::to_string).collect();
    let steps = Step::ALL.iter().map(|step| step.name()).collect();
    let pages = PAGES.iter().map(|(name, _)| (*name).to_owned()).collect();
    let codes: BTreeSet<_> = scylla::codes().map(|(code, ..)| code.to_owned()).collect();
    let [reason, guard, stall, step, code, page] = KINDS;
    let codes = (code, codes.into_iter().collect());
    [(reason, reasons), (guard, guards), (stall, stalls), (step, steps), codes, (page, pages)]
}

/// Returns every topic once.
pub fn topics() -> BTreeSet<String> {
    by_kind().into_iter().flat_map(|(_, names)| names).collect()
}

/// Lists all topics.
pub fn list(layout: Layout) -> String {
    let mut text =
        format!("To read about a command, or about one of these: {NAME} explain TOPIC\n");
    for (kind, names) in by_kind() {
        let _ = write!(text, "\n## {kind}\n\n{}\n", names.join(", "));
    }
    markdown::rendered(&text, layout)
}

/// Each database with its value of `--dialect`.
pub(super) const DIALECTS: [(Dialect, &str); 2] =
    [(Dialect::ScyllaDb, "scylladb"), (Dialect::Group0, "group0")];

/// Whether the clusters of this database have a reason, a finding or a step of this name.
fn has_topic(dialect: Dialect, name: &str) -> bool {
    let is_scyllas = scylla::is_own_reason(name);
    match dialect {
        Dialect::ScyllaDb => is_scyllas || scylla::codes().any(|(code, ..)| code == name),
        Dialect::Group0 => {
            !is_scyllas && by_kind().iter().take(4).any(|(_, all)| all.iter().any(|it| it == name))
        }
    }
}

/// Returns the command that explains a topic for a cluster of this database.
pub(super) fn command(topic: &str, dialect: Dialect) -> String {
    let is_ambiguous = DIALECTS.iter().any(|(it, _)| *it != dialect && has_topic(*it, topic));
    let value = DIALECTS.iter().find(|(it, _)| is_ambiguous && *it == dialect);
    let option = value.map_or_default(|(_, value)| format!(" --dialect {value}"));
    format!("{NAME} explain {}{option}", crate::text::shell_word(topic))
}

/// Explains a topic for the clusters of one database. Without a database, a topic that both have
/// leads to no runbook, because the wrong one would do harm. An error says that there is no such
/// topic, and which one may be meant.
pub(super) fn explain_for(
    topic: &str,
    dialect: Option<Dialect>,
    layout: Layout,
) -> Result<String, String> {
    explain_on(Deployment::Pods, topic, dialect, layout)
}

fn explain_on(
    deployment: Deployment,
    topic: &str,
    dialect: Option<Dialect>,
    layout: Layout,
) -> Result<String, String> {
    let named = topics().into_iter().find(|name| name.eq_ignore_ascii_case(topic));
    let section = || page(topic).map(|_| topic.to_owned());
    let of_command = [NAME, OPERATOR].into_iter().find_map(|it| pages::of_command(it, topic));
    let term = pages::of_term(topic)
        .map(|it| if dialect == Some(Dialect::Group0) { "node/concepts" } else { it })
        .or_else(|| pages::of_condition(topic));
    let Some(name) = of_command.or(named).or_else(section).or(term.map(Into::into)) else {
        return Err(format!(
            "the manual has no topic {topic}.{} To list all topics, run: {NAME} explain",
            change::meant(topic, topics())
        ));
    };
    if let Some(text) = page(&name) {
        if dialect == Some(Dialect::ScyllaDb) && is_node_runbook(&name) {
            return Err(format!(
                "{name} is a runbook for group0-node. For ScyllaDB, run: {NAME} explain \
                 {SCYLLA_FINDINGS}"
            ));
        }
        return Ok(shown(&name, text, layout));
    }
    let mut text = format!("# {name}\n");
    let having: Vec<_> =
        DIALECTS.iter().map(|it| it.0).filter(|it| has_topic(*it, &name)).collect();
    let meant = match (dialect, &having[..]) {
        (Some(Dialect::ScyllaDb), _) | (_, [_, _, ..]) => dialect,
        (_, [only]) => Some(*only),
        (_, []) => Some(dialect.unwrap_or_default()),
    };
    let about = match meant {
        None => {
            text += "\nWhat to do depends on the software of the nodes. The steps for one would \
                     harm the other.\n\n```\n";
            let commands: Vec<_> = having.iter().map(|it| command(&name, *it)).collect();
            let width = commands.iter().map(String::len).max().unwrap_or_default();
            for (command, dialect) in commands.iter().zip(having) {
                let _ = writeln!(text, "{command:width$}    # {}", profile(dialect).software);
            }
            text += "```\n";
            None
        }
        Some(Dialect::ScyllaDb) => {
            let meaning = scylla::meaning(&name);
            let path = scylla::page_about(&name, deployment);
            if path == SCYLLA_FINDINGS && !meaning.is_empty() {
                // The rest of that page is about other findings.
                let _ = write!(text, "{meaning}\nAll findings: `{NAME} explain {path}`\n");
                None
            } else {
                text +=
                    &if meaning.is_empty() { reason(&name).unwrap_or_default() } else { meaning };
                Some(path.to_owned())
            }
        }
        Some(Dialect::Group0) => {
            text += &reason(&name).unwrap_or_default();
            text += &guard(&name).unwrap_or_default();
            page_about(&name)
        }
    };
    let about = about.and_then(|path| Some("\n".to_owned() + &shown(&path, page(&path)?, layout)));
    Ok(markdown::rendered(&text, layout) + &about.unwrap_or_default())
}

/// Explains a topic as `group0-operator explain` does, whose user may have no Kubernetes. A finding is
/// ScyllaDB's unless `--dialect` says otherwise, and has no runbook with `kubectl` behind it.
pub(super) fn for_servers(
    topic: Option<&str>,
    dialect: Option<Dialect>,
    layout: Layout,
) -> Result<String, String> {
    const OWN: &str = "group0-operator explain";
    let renamed = |text: String| text.replace(&format!("{NAME} explain"), OWN);
    let Some(topic) = topic else { return Ok(renamed(list(layout))) };
    let own = pages::of_command(OPERATOR, topic);
    let topic = own.as_deref().unwrap_or(topic);
    let code = scylla::codes()
        .find(|it| it.0.eq_ignore_ascii_case(topic) && dialect != Some(Dialect::Group0));
    let Some((name, ..)) = code else {
        return explain_on(Deployment::Machines, topic, dialect, layout)
            .map(renamed)
            .map_err(renamed);
    };
    let mut text = format!(
        "# {name}\n{}\nMore: `{OWN} {}`\n",
        scylla::meaning(name),
        scylla::page_about(name, Deployment::Machines)
    );
    if dialect.is_none() && has_topic(Dialect::Group0, name) {
        let _ = write!(
            text,
            "\nThis is for ScyllaDB. For group0-node: `{OWN} {name} --dialect group0`\n"
        );
    }
    Ok(markdown::rendered(&text, layout))
}

/// Whether a page has steps that only `group0-node` takes.
fn is_node_runbook(path: &str) -> bool {
    path.starts_with("node/")
}

/// Returns a page, with the product of a runbook before it and further pages after it.
fn shown(path: &str, text: &str, layout: Layout) -> String {
    let product = if is_node_runbook(path) {
        format!("This page is for group0-node. For ScyllaDB: {NAME} explain {SCYLLA_FINDINGS}\n\n")
    } else {
        String::new()
    };
    product + &markdown::rendered(text, layout) + &more(path, text)
}

/// Describes a reason for which an upgrade waits.
fn reason(name: &str) -> Option<String> {
    let (_, ends, meaning) = Blocker::REFERENCE.iter().find(|(code, ..)| *code == name)?;
    let ends = match ends {
        Ends::ByDecision => "A person decides when this wait ends.",
        Ends::AsSpecified => "This wait is intended and never counts as a stall.",
        Ends::ByRepair => "A person has to repair something.",
        Ends::ByItself if may_need_person(name) => {
            "The operator keeps trying, but the cause may need a person."
        }
        Ends::ByItself => "This wait usually ends by itself. If it does not, the upgrade stalls.",
    };
    Some(format!("\n{}\n\n{ends}\n", meaning.trim()))
}

/// Whether the operator merely repeats its attempt, while the cause may well need a person. This
/// divides the reasons of [`Ends::ByItself`].
fn may_need_person(reason: &str) -> bool {
    matches!(
        BlockerKind::of(reason),
        Some(
            BlockerKind::CancelRefused
                | BlockerKind::RollUnderWay
                | BlockerKind::ConfigurationUnread
                | BlockerKind::NodeNeeded
                | BlockerKind::NotDone
                | BlockerKind::SetUnknown
                | BlockerKind::BudgetsUnknown
                | BlockerKind::PodBroken
                | BlockerKind::PodDown
                | BlockerKind::NodeUnknown
                | BlockerKind::FlagNotTaken
                | BlockerKind::UpgradeFiberFailed
                | BlockerKind::HostMissing
                | BlockerKind::SurvivorLost
                | BlockerKind::DonorLost
                | BlockerKind::Returned
        )
    )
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
    Some(format!("\nThe preflight check `{guard}` demands this: {meaning}. {can}\n"))
}

/// Returns the page of the manual about a topic. Tries these pages in order:
///
/// 1. The topic's own section.
/// 2. The first page that the topic's description links to.
/// 3. The page on overrides, if the topic is a guard that can be overridden.
/// 4. The first section that mentions the topic.
fn page_about(name: &str) -> Option<String> {
    let is_own = StallClass::named(name).is_some()
        || Step::ALL.iter().chain([&Step::Withdraw]).any(|it| it.name() == name);
    let linked = || {
        let (.., meaning) = Blocker::REFERENCE.iter().find(|(code, ..)| *code == name)?;
        pages::links("operator/reasons", meaning).into_iter().next()
    };
    let overrides = || {
        const SECTION: &str = "operator/steer#override-a-preflight-check";
        overridable().iter().any(|it| it == name).then(|| SECTION.into())
    };
    let code = format!("`{name}`");
    let mentioned = || {
        let mut runbooks =
            PAGES.iter().filter(|(path, _)| is_node_runbook(path) || *path == "operator/steer");
        runbooks.find_map(|(path, text)| {
            let (anchor, _) = pages::sections(text).find(|(_, part)| part.contains(&code))?;
            Some(format!("{path}#{anchor}"))
        })
    };
    is_own.then(|| node_runbook(name)).or_else(linked).or_else(overrides).or_else(mentioned)
}

/// Lists the pages to which this page leads.
fn more(path: &str, text: &str) -> String {
    let fits = |other: &String| other != path && !(is_for_scylla(path) && is_node_runbook(other));
    let linked: BTreeSet<_> = pages::links(path, text).into_iter().filter(fits).collect();
    let linked: Vec<_> = linked.into_iter().collect();
    if linked.is_empty() {
        return String::new();
    }
    format!("\nMore: {NAME} explain PAGE, with one of these pages:\n  {}\n", linked.join("\n  "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::terminal::{Colours, WIDTH};

    const LAYOUT: Layout = Layout { width: WIDTH, colours: Colours::Off };

    #[test]
    fn every_topic_is_explained() {
        for topic in topics() {
            let text = explain_for(&topic, None, LAYOUT).unwrap();
            assert!(text.lines().count() > 3, "{topic}: {text}");
            assert!(!text.contains("]("), "{topic}: {text}");
        }
    }

    #[test]
    fn a_stall_and_a_reason_show_their_pages() {
        let text = explain_for("nodelost", None, LAYOUT).unwrap();
        assert!(text.contains("The upgrade waits for a permanently lost node"), "{text}");
        let text = explain_for("ClockOff", None, LAYOUT).unwrap();
        assert!(text.contains("kubectl group0 override ClockOff"), "{text}");
        let text = explain_for("FlagNotTaken", None, LAYOUT).unwrap();
        assert!(text.contains("A node runs without its flag"), "{text}");
    }

    #[test]
    fn a_user_of_scylladb_is_led_to_no_runbook_of_the_node() {
        let leads_astray = |text: &str| {
            let named = |(path, _): &(&str, &str)| is_node_runbook(path) && text.contains(path);
            text.contains("This page is for group0-node") || PAGES.iter().any(named)
        };
        for topic in topics().into_iter().filter(|topic| page(topic).is_none()) {
            let text = explain_for(&topic, Some(Dialect::ScyllaDb), LAYOUT).unwrap();
            assert!(!leads_astray(&text), "{topic}: {text}");
            let text = explain_for(&topic, None, LAYOUT).unwrap();
            assert!(
                !has_topic(Dialect::ScyllaDb, &topic) || !leads_astray(&text),
                "{topic}: {text}"
            );
        }
        assert!(leads_astray(&explain_for("QuorumLost", Some(Dialect::Group0), LAYOUT).unwrap()));
        assert!(explain_for("node/recover-by-hand", Some(Dialect::ScyllaDb), LAYOUT).is_err());
    }

    #[test]
    fn a_user_on_servers_gets_no_kubectl() {
        let names: Vec<_> =
            crate::plan::finding::Code::ALL.iter().copied().map(|name| name.to_string()).collect();
        assert!(topics().is_superset(&names.iter().cloned().collect()));

        for topic in names.iter().map(|name| Some(name.as_str())).chain([None, Some("qwzx")]) {
            let text = for_servers(topic, None, LAYOUT).unwrap_or_else(|error| error);
            assert!(!text.contains("kubectl"), "{text}");
        }
    }

    #[test]
    fn each_platform_gets_its_own_runbook() {
        for topic in ["QuorumLost", "RecoveryStuck", "RecoveryRefused"] {
            let in_pods = explain_for(topic, Some(Dialect::ScyllaDb), LAYOUT).unwrap();
            assert!(in_pods.contains("kubectl group0 recover"), "{in_pods}");
            assert!(!in_pods.contains("--ssh"), "{in_pods}");
        }
        assert!(for_servers(Some("RecoveryRefused"), None, LAYOUT).unwrap().contains("--ssh"));

        let refusal = Blocker::StopRefused { why: String::new() };
        assert_eq!(refusal.how_to(), Some("tasks/upgrade-to-raft"));
    }

    #[test]
    fn a_condition_shows_its_table() {
        let text = explain_for("Ready", None, LAYOUT).unwrap();
        assert!(text.contains("Conditions") && text.contains("Degraded"), "{text}");
    }

    #[test]
    fn a_misspelt_topic_is_corrected() {
        let error = explain_for("ClokOff", None, LAYOUT).unwrap_err();
        assert!(error.contains("Did you mean ClockOff?"), "{error}");
        assert!(!explain_for("qwzx", None, LAYOUT).unwrap_err().contains("Did you mean"));
    }
}
