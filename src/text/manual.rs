//! Links from messages to pages of the manual.

use std::sync::OnceLock;

/// The page with the findings of `check`.
pub(crate) const SCYLLA_FINDINGS: &str = "scylladb/findings";

/// Stands for the path of a page in the URL.
const PAGE: &str = "{page}";
/// The maximum length of the URL. The length of a status message is limited, and its link counts.
const MAX_URL_CHARS: usize = 256;

/// The URL of the manual's pages. It is global, because every message of the process uses it.
static URL: OnceLock<String> = OnceLock::new();

/// Makes [`link`] return URLs. Call it once, before the first message.
pub fn publish_at(url: String) {
    // A second call would change links between two messages, so the first one counts.
    let _ = URL.set(url);
}

/// The URL of a page, or its name if the manual is not published. `page` is its path under `docs`
/// without `.md`, and may end with `#` and a section.
pub fn link(page: &str) -> String {
    link_at(URL.get(), page)
}

fn link_at(url: Option<&String>, page: &str) -> String {
    url.map_or_else(
        || format!("{page} in the manual"),
        |url| {
            let (path, section) = page.split_at(page.find('#').unwrap_or(page.len()));
            url.replace(PAGE, path) + section
        },
    )
}

/// Whether this page is about ScyllaDB clusters. Each task page covers both databases.
pub(crate) fn is_for_scylla(page: &str) -> bool {
    page.contains("scylladb") || page.starts_with("tasks/")
}

/// Checks the URL that a user gives.
///
/// # Errors
///
/// Says what a valid URL looks like.
pub fn parse_url(text: &str) -> Result<String, String> {
    let is_url = ["http://", "https://"].iter().any(|scheme| text.starts_with(scheme));
    if is_url && text.contains(PAGE) && text.chars().count() <= MAX_URL_CHARS {
        return Ok(text.to_owned());
    }
    Err(format!(
        "give a URL of at most {MAX_URL_CHARS} characters that contains {PAGE} as a placeholder \
         for the page's name, such as https://docs.example.org/{PAGE}.html"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_contains_the_path_of_the_page() {
        let url = parse_url("https://docs.example.org/{page}.html").unwrap();
        assert_eq!(
            link_at(Some(&url), "node/stalls#quorumlost"),
            "https://docs.example.org/node/stalls.html#quorumlost"
        );
        assert_eq!(link_at(None, "a/b"), "a/b in the manual");
    }

    #[test]
    fn a_url_without_page_placeholder_is_refused() {
        for text in ["", "docs.example.org/{page}", "https://docs.example.org/"] {
            assert!(parse_url(text).is_err(), "{text}");
        }
    }
}
