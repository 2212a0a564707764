//! Checks that the manual can be built as a book. Its table of contents must list every page, and
//! no link may lead to a file outside the book. Every page named in a message or an alert must
//! exist.

use crate::tidy::{
    dead::{folder_of, join},
    prose::targets,
    source::has_extension,
};
use std::collections::BTreeSet;

/// The list of pages.
pub const SUMMARY: &str = "docs/SUMMARY.md";
/// The folder with the pages of the book.
const FOLDER: &str = "docs/";

/// Returns complaints about pages that the summary does not list. The book would not contain them.
pub fn unlisted(summary: &str, paths: &BTreeSet<String>) -> Vec<String> {
    let listed: BTreeSet<String> =
        targets(summary).map(|(_, target)| format!("{FOLDER}{target}")).collect();
    let pages = paths.iter().filter(|path| path.starts_with(FOLDER) && has_extension(path, "md"));
    pages
        .filter(|path| *path != SUMMARY && !listed.contains(*path))
        .map(|path| format!("{SUMMARY}: no {path}"))
        .collect()
}

/// Returns complaints about links from a page to files outside the book.
pub fn leaving(path: &str, text: &str) -> Vec<String> {
    let is_outside = |target: &str| {
        let file = target.split('#').next().unwrap_or_default();
        !file.is_empty() && !join(&folder_of(path), file).starts_with(FOLDER)
    };
    let links = targets(text).filter(|(_, target)| path.starts_with(FOLDER) && is_outside(target));
    links
        .map(|(number, target)| {
            format!("{path}:{number}: {target} is not in the book: name the file as code instead")
        })
        .collect()
}

/// Returns complaints about names in `text` that belong to no page. Each name follows the text
/// `label`.
pub fn missing(path: &str, text: &str, label: &str, paths: &BTreeSet<String>) -> Vec<String> {
    let names = text.split(label).skip(1).filter_map(|rest| rest.split(['"', '\n', '#']).next());
    names
        .filter(|name| !paths.contains(&format!("{FOLDER}{name}.md")))
        .map(|name| format!("{path}: the manual has no page {name}"))
        .collect()
}

#[test]
fn a_page_outside_the_book_is_found() {
    let paths: BTreeSet<String> =
        ["docs/SUMMARY.md", "docs/a.md", "docs/b/c.md"].map(Into::into).into();
    assert_eq!(unlisted("- [A](a.md)\n- [C](b/c.md)\n", &paths), Vec::<String>::new());
    assert_eq!(unlisted("- [A](a.md)\n", &paths).len(), 1);
    assert_eq!(leaving("docs/b/c.md", "[a](../a.md#x), [here](#y), [out](https://x.org)").len(), 0);
    assert_eq!(leaving("docs/b/c.md", "[readme](../../README.md)").len(), 1);
    assert_eq!(leaving("README.md", "[licence](LICENSE)").len(), 0, "this is no page of the book");
    assert_eq!(missing("x.rs", "row().how_to(\"b/c\")", ".how_to(\"", &paths).len(), 0);
    assert_eq!(missing("x.yaml", "page: b/c\npage: b/d\n", "page: ", &paths).len(), 1);
}
