//! The pages of the manual that the program contains.

use std::path::{Component, Path};

macro_rules! pages {
    ($($name:literal,)+) => {
        /// Path and text of each page. The path is relative to `docs`, without `.md`.
        pub const PAGES: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("../../../../docs/", $name, ".md")))),+];
    };
}

pages! {
    "node/certificates",
    "node/concepts",
    "node/password",
    "node/reach-a-node",
    "node/recover-by-hand",
    "node/recovery-steps",
    "node/remove-a-node",
    "node/run-locally",
    "node/stalls",
    "operator/exit-codes",
    "operator/gitops",
    "operator/guards",
    "operator/diagnostics",
    "operator/members",
    "operator/reasons",
    "operator/reference",
    "operator/steer",
    "operator/troubleshooting",
    "scylladb/audit",
    "scylladb/connect",
    "scylladb/drains",
    "scylladb/findings",
    "scylladb/health",
    "scylladb/recover",
    "scylladb/recover-by-hand",
    "scylladb/releases",
    "scylladb/figures",
    "scylladb/roll",
    "scylladb/rollback",
    "scylladb/runs",
    "scylladb/safety-checks",
    "scylladb/snapshots",
    "scylladb/ssh",
    "scylladb/start-conditions",
    "scylladb/upgrade",
    "scylladb/recover-release",
    "scylladb/recover-rows",
    "scylladb/recover-reference",
    "scylladb/hold",
    "scylladb/large",
    "scylladb/layouts",
    "scylladb/packages",
    "scylladb/rollout",
    "scylladb/upgrade-reference",
    // The search for a topic prefers the runbooks above.
    "README",
    "concepts",
    "tasks/try-it",
    "tasks/install",
    "tasks/upgrade-to-raft",
    "tasks/roll-out",
    "tasks/check-health",
    "tasks/add-or-remove-node",
    "tasks/replace-node",
    "tasks/recover-lost-majority",
    "contributing/releasing",
    "contributing/scylladb-releases",
    "contributing/stages",
    "contributing/testing",
    "node/configuration",
    "node/cql",
    "node/performance",
    "node/protocol",
    "operator/commands",
    "operator/group0upgrade",
    "operator/install",
    "operator/metrics",
    "operator/uninstall",
    "operator/upgrade",
}

/// Returns the section that explains a term to an administrator of ScyllaDB.
pub(super) fn of_term(term: &str) -> Option<&'static str> {
    Some(match term.to_lowercase().replace([' ', '-'], "").trim_end_matches('s') {
        "group0" | "raft" | "gossip" | "leader" => "concepts#group-0",
        "voter" | "nonvoter" | "majority" | "quorum" => "concepts#voter-and-majority",
        "rollback" | "pointofnoreturn" => "concepts#the-upgrade-to-raft",
        "recovery" => "concepts#recovery",
        _ => return None,
    })
}

/// Returns the section that lists a condition of the status.
pub(super) fn of_condition(name: &str) -> Option<&'static str> {
    const SECTION: &str = "operator/group0upgrade#conditions";
    let row = format!("\n| `{}` |", name.to_lowercase());
    page(SECTION)?.to_lowercase().contains(&row).then_some(SECTION)
}

/// Returns the text of a page, or of its section if the name ends with `#` and that section.
pub fn page(name: &str) -> Option<&'static str> {
    let (path, section) = name.split_once('#').unwrap_or((name, ""));
    let text = PAGES.iter().find(|(known, _)| *known == path)?.1;
    if section.is_empty() {
        return Some(text);
    }
    let mut sections = sections(text);
    Some(sections.find(|(anchor, _)| anchor == section).map_or(text, |(_, part)| part))
}

/// Returns the section of the command reference about a command of this program.
pub(super) fn of_command(program: &str, name: &str) -> Option<String> {
    const REFERENCE: &str = "operator/commands";
    let wanted = format!("{program} {name}").replace(' ', "-");
    sections(page(REFERENCE)?).any(|it| it.0 == wanted).then(|| format!("{REFERENCE}#{wanted}"))
}

/// Returns the parts of a page under its headings of the second level, each with its anchor.
pub fn sections(text: &str) -> impl Iterator<Item = (String, &str)> {
    text.match_indices("\n## ").map(|(at, _)| {
        let part = &text[at + 1..];
        let title = part.lines().next().unwrap_or_default().trim_start_matches(['#', ' ']);
        let anchor = title.to_lowercase().replace(' ', "-").replace([',', ':', '?', '`'], "");
        (anchor, &part[..part.find("\n## ").unwrap_or(part.len())])
    })
}

/// Returns the pages and sections to which the links in `text` lead. `from` is the page that
/// contains the text.
pub fn links(from: &str, text: &str) -> Vec<String> {
    let folder = Path::new(from).parent().unwrap_or(Path::new(""));
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let names = targets.filter_map(|target| {
        let (path, section) = target.split_once(".md")?;
        Some(joined(folder, path) + section)
    });
    names.filter(|name| page(name).is_some()).collect()
}

/// Returns the path of a link from a page in this folder.
fn joined(folder: &Path, target: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    let path = folder.join(target);
    for part in path.components() {
        match part {
            Component::ParentDir => drop(parts.pop()),
            Component::Normal(name) => parts.extend(name.to_str()),
            _ => {}
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_section_ends_before_the_next() {
        let fence = page("node/recovery-steps#fence").unwrap();
        assert!(fence.starts_with("## Fence\n") && !fence.contains("## EnterRecovery"), "{fence}");
    }

    #[test]
    fn every_page_of_the_manual_is_here() {
        for link in include_str!("../../../../docs/SUMMARY.md").split("](").skip(1) {
            assert!(page(link.split_once(".md").unwrap().0).is_some(), "{link}");
        }
    }

    #[test]
    fn a_link_leads_to_a_page() {
        let text = "[a](../node/stalls.md#x), [b](steer.md), [c](https://example.org/x.md)";
        assert_eq!(links("operator/guards", text), ["node/stalls#x", "operator/steer"]);
    }
}
