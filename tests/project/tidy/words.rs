//! Checks that the manual uses the terms of Kubernetes and ScyllaDB. Its generated pages have the
//! help of each command, and the description of each field and reason.

use crate::tidy::prose::prose;

/// Words of the code that users do not know, each with the term to write. Words that also have a
/// usual meaning, such as "claim" or "login", are left to the writer.
const PRIVATE: [(&[&str], &str); 11] = [
    (&["the move", "a move", "move to raft"], "upgrade to Raft"),
    (&["jump", "jumps"], "version upgrade"),
    (&["the roll", "a roll", "each roll"], "rolling restart"),
    (&["the gate"], "pre-stop check, or readiness gate"),
    (&["guard", "guards", "guarded"], "preflight check, or protected"),
    (&["volume claim", "volume claims"], "PVC"),
    (&["machine", "machines"], "server, or Kubernetes node"),
    (&["successor", "successors"], "replacement pod"),
    (&["cure", "mend", "mends"], "fix"),
    (&["for good", "given up"], "permanently lost"),
    (&["patch level", "patch levels"], "patch release"),
];

/// Terms of the field that contain such a word.
const USUAL: [&str; 4] = ["jump host", "state machine", "virtual machine", "volume claim template"];

/// Whether users read this document. Contributors also need the words of the code.
pub fn is_for_users(path: &str) -> bool {
    path == "README.md" || (path.starts_with("docs/") && !path.starts_with("docs/contributing/"))
}

/// Returns complaints about private words outside of code, comments and the targets of links.
pub fn private(path: &str, text: &str) -> Vec<String> {
    let mut complaints = Vec::new();

    for (number, line) in prose(text).filter(|(_, line)| !line.starts_with("<!--")) {
        let words = words_of(line);
        for (phrases, term) in PRIVATE {
            let used = phrases.iter().filter(|phrase| words.contains(&format!(" {phrase} ")));
            complaints
                .extend(used.map(|phrase| format!("{path}:{number}: '{phrase}': write {term}")));
        }
    }

    complaints
}

/// Returns the words in lower case, each between two blanks. An option or a path is one word.
fn words_of(line: &str) -> String {
    let without_code = line.split('`').step_by(2).collect::<Vec<_>>().join(" code ").to_lowercase();
    let without_targets = without_code.split("](").enumerate().map(|(index, part)| {
        if index == 0 { part } else { part.split_once(')').map_or(part, |(_, rest)| rest) }
    });

    let words = without_targets
        .flat_map(|part| part.split(|c: char| !c.is_alphanumeric() && !"-/".contains(c)))
        .filter(|word| !word.is_empty());
    let line = format!(" {} ", words.collect::<Vec<_>>().join(" "));

    USUAL.iter().fold(line, |line, term| line.replace(term, "term"))
}

#[test]
fn a_private_word_is_found() {
    let found = |text: &str| private("a.md", text).len();

    assert_eq!(found("The move needs each machine.\n| a [guard](a.md) |"), 3);
    assert_eq!(found("Use [the checks](guards.md), the `roll` command, and --postpone-move."), 0);
    assert_eq!(found("Jump hosts apply.\n```\nthe move\n```\n<!-- generated: guards -->"), 0);
}
