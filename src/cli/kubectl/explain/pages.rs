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
    "concepts",
    "recover-scylladb-by-hand",
    "scylladb",
    "scylladb-connect",
    "scylladb-health",
    "how-to/approve",
    "how-to/cancel",
    "how-to/certificates",
    "how-to/declare-a-loss",
    "how-to/inspect",
    "how-to/override-a-guard",
    "how-to/pause",
    "how-to/reach-a-node",
    "how-to/recover",
    "how-to/recover-by-hand",
    "how-to/recover-one-node",
    "how-to/remove-a-node",
    "how-to/replace-a-node",
    "how-to/run-locally",
    "how-to/use-schema-copies",
    "how-to/use-the-plugin",
    "reference/guards",
    "reference/operator",
    "reference/reasons",
    "reference/scylladb-releases",
    "troubleshooting/README",
    "troubleshooting/agree-schema",
    "troubleshooting/approve",
    "troubleshooting/enter-recovery",
    "troubleshooting/fence",
    "troubleshooting/freeze",
    "troubleshooting/leave-recovery",
    "troubleshooting/minority-lost",
    "troubleshooting/no-leader",
    "troubleshooting/node-down-restartable",
    "troubleshooting/node-lost",
    "troubleshooting/operator-without-leader",
    "troubleshooting/partitioned",
    "troubleshooting/quorum-lost",
    "troubleshooting/remove-lost",
    "troubleshooting/replace",
    "troubleshooting/reset-group0",
    "troubleshooting/roll-forward",
    "troubleshooting/schema-changes-refused",
    "troubleshooting/schema-disagreement",
    "troubleshooting/scylladb-findings",
    "troubleshooting/scylladb-quorum-lost",
    "troubleshooting/slow-disk",
    "troubleshooting/step-refused",
    "troubleshooting/stray-recovery",
    "troubleshooting/unclassified",
    "troubleshooting/unknown-node-state",
    "troubleshooting/upgrade-fiber-failed",
    "troubleshooting/verify",
    "troubleshooting/withdraw",
    "troubleshooting/wrong-config",
}

/// Returns the text of a page.
pub fn page(name: &str) -> Option<&'static str> {
    PAGES.iter().find(|(path, _)| *path == name).map(|(_, text)| *text)
}

/// Returns the pages to which the links in `text` lead. `from` is the page that contains the text.
pub fn links(from: &str, text: &str) -> impl Iterator<Item = &'static str> {
    let folder = Path::new(from).parent().unwrap_or(Path::new("")).to_owned();
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let paths: Vec<_> = targets
        .filter_map(|target| target.split('#').next()?.strip_suffix(".md"))
        .map(|target| joined(&folder, target))
        .collect();
    let known = |path: String| PAGES.iter().map(|(name, _)| *name).find(|name| *name == path);
    paths.into_iter().filter_map(known)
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
    use std::fs;

    #[test]
    fn every_page_that_helps_people_is_there() {
        for folder in ["how-to", "troubleshooting"] {
            let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs");
            for file in fs::read_dir(docs.join(folder)).unwrap() {
                let name = file.unwrap().file_name().into_string().unwrap();
                let name = format!("{folder}/{}", name.trim_end_matches(".md"));
                assert!(page(&name).is_some(), "add {name}");
            }
        }
    }

    #[test]
    fn a_link_leads_to_a_page() {
        let text = "[a](../how-to/pause.md#x), [b](inspect.md), [c](https://example.org/x.md)";
        let found: Vec<_> = links("how-to/approve", text).collect();
        assert_eq!(found, ["how-to/pause", "how-to/inspect"]);
    }
}
