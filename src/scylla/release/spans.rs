//! A set of releases, in the notation that `catalog.json` and `rules.toml` share.

use super::Release;
use serde::Deserialize;
use std::fmt;

const EARLIEST: Release = Release::new(0, 0, 0);
const LATEST: Release = Release::new(u32::MAX, u32::MAX, u32::MAX);

/// Spans of releases, separated by blanks, such as `6.2 2026.1.16-2026.1 2026.3.5-`. A bound without a patch
/// number includes every patch release of its series, and a missing bound leaves the span open.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Spans(Vec<Span>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Span {
    first: Release,
    last: Release,
}

impl Spans {
    pub fn contains(&self, release: Release) -> bool {
        self.span_of(release).is_some()
    }

    /// Whether this release and all later ones are included.
    pub fn contains_all_from(&self, release: Release) -> bool {
        self.span_of(release).is_some_and(|span| span.last == LATEST)
    }

    pub fn first(&self) -> Release {
        self.0.first().map_or(LATEST, |span| span.first)
    }

    /// Returns the first later patch release of the same series that is no longer included, if there is one.
    pub fn end_in_series(&self, release: Release) -> Option<Release> {
        let last = self.span_of(release)?.last;
        if last.series() != release.series() {
            return None;
        }

        Some(Release { patch: last.patch.checked_add(1)?, ..last })
    }

    fn span_of(&self, release: Release) -> Option<&Span> {
        self.0.iter().find(|span| (span.first..=span.last).contains(&release))
    }
}

impl TryFrom<String> for Spans {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let spans = text.split_whitespace().map(|word| {
            Span::parse(word).ok_or_else(|| format!("{word} is not a span of releases"))
        });
        spans.collect::<Result<_, _>>().map(Self)
    }
}

impl Span {
    fn parse(word: &str) -> Option<Self> {
        let (first, last) = word.split_once('-').unwrap_or((word, word));
        let first = if first.is_empty() { EARLIEST } else { first.parse().ok()? };

        let last = match last.matches('.').count() {
            _ if last.is_empty() => LATEST,
            1 => Release { patch: u32::MAX, ..last.parse().ok()? },
            _ => last.parse().ok()?,
        };
        (first <= last).then_some(Self { first, last })
    }
}

/// Writes the spans for people, such as `6.2, from 2025.1`.
impl fmt::Display for Spans {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bound = |release: Release, whole_series: u32| {
            if release.patch == whole_series {
                format!("{}.{}", release.major, release.minor)
            } else {
                release.to_string()
            }
        };

        let mut parts = Vec::new();
        for span in &self.0 {
            let first = bound(span.first, 0);
            let last = bound(span.last, u32::MAX);

            parts.push(match (span.first, span.last) {
                (_, LATEST) => format!("from {first}"),
                (EARLIEST, _) => format!("up to {last}"),
                _ if first == last => first,
                _ => format!("{first} to {last}"),
            });
        }
        f.write_str(&parts.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn spans(text: &str) -> Spans {
        text.to_owned().try_into().unwrap()
    }

    #[test]
    fn a_series_as_a_bound_includes_all_its_patch_releases() {
        let spans = spans("-5.2 6.2 2026.1.16-2026.1 2026.2.0-2026.2.9 2026.3.5-");
        let contains = |text: &str| spans.contains(text.parse().unwrap());

        assert!(["4.6.0", "6.2.3", "2026.1.99", "2026.2.9", "2030.1.0"].into_iter().all(contains));
        assert!(!["5.4.0", "2026.1.15", "2026.2.10", "2026.3.4"].into_iter().any(contains));
        assert_eq!(
            spans.to_string(),
            "up to 5.2, 6.2, 2026.1.16 to 2026.1, 2026.2 to 2026.2.9, from 2026.3.5"
        );
    }

    #[test]
    fn only_a_span_that_ends_within_a_series_has_a_fixed_patch_release() {
        let end = |text: &str| spans("6.2 2025.2.2-2025.3.6").end_in_series(text.parse().unwrap());

        assert_eq!(end("2025.3.1"), Some(Release::new(2025, 3, 7)));
        assert_eq!([end("6.2.0"), end("2025.2.5"), end("2025.3.7")], [None; 3]);
    }

    proptest! {
        #[test]
        fn a_span_contains_exactly_the_releases_between_its_bounds(
            mut numbers in proptest::array::uniform3((5..8u32, 0..3u32, 0..3u32)),
        ) {
            numbers[..2].sort_unstable();
            let [first, last, other] = numbers.map(|(major, minor, patch)| Release::new(major, minor, patch));

            let contains = spans(&format!("{first}-{last}")).contains(other);
            prop_assert_eq!(contains, first <= other && other <= last);
        }

        #[test]
        fn no_text_causes_a_panic(text in "[0-9. -]{0,24}") {
            drop(Spans::try_from(text).map(|spans| spans.to_string()));
        }
    }
}
