//! Checks each file on its own: its length, its header comment, to-do comments, and references to
//! files outside the repository.

/// The maximum number of lines of a Rust file. Longer files mix several topics.
const LINES_MAX: usize = 800;

/// Returns a complaint if the file has too many lines.
pub fn too_long(path: &str, text: &str) -> Option<String> {
    let lines = text.lines().count();
    (lines > LINES_MAX)
        .then(|| format!("{path}: {lines} lines, over {LINES_MAX}: split it by its ideas"))
}

/// Returns a complaint if the file does not begin with a comment that says what the file is for.
pub fn lacks_module_doc(path: &str, text: &str) -> Option<String> {
    let documented =
        text.lines().take(5).any(|line| line.starts_with("//! ") && line.len() > "//! ".len() + 3);
    (!documented).then(|| format!("{path}: its first lines do not say what it is for (//!)"))
}

/// Returns complaints about to-do comments that give no reason. Clippy finds unfinished code.
pub fn undone(path: &str, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (at, line) in text.lines().enumerate() {
        let Some(comment) = comment_of(line) else { continue };
        for mark in [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("XX", "X")] {
            if let Some(after) = comment.split(mark).nth(1)
                && after.split_whitespace().count() < 4
            {
                found.push(format!(
                    "{path}:{}: {mark} without a reason: say what is missing, and why",
                    at + 1
                ));
            }
        }
    }
    found
}

fn comment_of(line: &str) -> Option<&str> {
    line.find("//").map(|at| &line[at..])
}

/// Returns complaints about paths that exist only on an author's machine.
pub fn foreign_reference(path: &str, text: &str) -> Vec<String> {
    let outside = [concat!("shared", "/"), concat!("/work", "/"), concat!("file", ":///")];
    let lines = text.lines().enumerate();
    lines
        .filter_map(|(at, line)| {
            let hit = outside.iter().find(|word| {
                line.match_indices(**word).any(|(start, _)| {
                    !line[..start].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == '-')
                })
            });
            hit.map(|word| format!("{path}:{}: '{word}' leads out of the repository", at + 1))
        })
        .collect()
}

#[test]
fn a_long_file_is_found() {
    let long = "//! Long\n".repeat(LINES_MAX + 1);
    assert!(too_long("a.rs", &long).is_some());
    assert!(too_long("a.rs", "//! Short\n").is_none());
}

#[test]
fn a_file_without_doc_is_found() {
    assert!(lacks_module_doc("a.rs", "use std::fmt;\n").is_some());
    assert!(lacks_module_doc("a.rs", "//!\n").is_some());
    assert!(lacks_module_doc("a.rs", "//! What it is for\n").is_none());
}

#[test]
fn what_is_undone_is_found() {
    assert_eq!(undone("a.rs", concat!("// TO", "DO later")).len(), 1);
    assert_eq!(
        undone("a.rs", concat!("// TO", "DO: the second group, once groups can be more than one"))
            .len(),
        0
    );
}

#[test]
fn a_way_out_is_found() {
    assert_eq!(foreign_reference("a.md", concat!("see ../shared", "/design")).len(), 1);
    assert_eq!(foreign_reference("a.md", concat!("un", "shared", "/x")).len(), 0);
}
