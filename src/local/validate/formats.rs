//! Checks values in the user's file against the patterns and formats of the CRD, and describes each
//! pattern in words. A test fails if the CRD has a pattern without a description.

use crate::crd::{CONSENT, DURATION, HOST_ID, HOUR, OBJECT_NAME, RELEASE};
use k8s_openapi::jiff::Timestamp;
use kube::core::Duration;
use regex::Regex;

/// Returns a description of the expected format, or `None` if the text is valid.
pub(super) fn wanted(
    text: &str,
    pattern: Option<&str>,
    format: Option<&str>,
) -> Option<&'static str> {
    if format == Some("date-time") && text.parse::<Timestamp>().is_err() {
        return Some("a time like 2026-01-31T22:00:00Z");
    }

    // Two patterns are stricter than their types. A local file may have all that the type accepts.
    let pattern = pattern?;
    let is_valid = match pattern {
        DURATION => is_duration(text),
        HOST_ID => matches(pattern, &text.to_ascii_lowercase()),
        _ => matches(pattern, text),
    };

    (!is_valid).then(|| description(pattern).unwrap_or("of the pattern that the CRD has"))
}

fn description(pattern: &str) -> Option<&'static str> {
    match pattern {
        DURATION => Some("a duration like 90s, 5m or 1h30m"),
        CONSENT => Some("RISK@RUN, as a halt has printed it"),
        HOUR => Some("a time of the day like 22:00"),
        RELEASE => Some("a release like \"2026.1\" or \"2026.1.11\""),
        HOST_ID => Some("a host id (a UUID)"),
        OBJECT_NAME => Some("a name of lowercase letters, digits, '-' and '.'"),
        _ => None,
    }
}

fn matches(pattern: &str, text: &str) -> bool {
    Regex::new(pattern).is_ok_and(|pattern| pattern.is_match(text))
}

fn is_duration(text: &str) -> bool {
    let allowed = |c: char| c.is_ascii_digit() || ".msh".contains(c);
    !text.is_empty()
        && text.chars().all(allowed)
        && text.ends_with(['s', 'm', 'h'])
        && text.parse::<Duration>().is_ok()
}

/// Whether the API server accepts this as the name of an object: a DNS subdomain.
pub(super) fn is_object_name(text: &str) -> bool {
    text.len() <= 253 && matches(OBJECT_NAME, text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{crd, group0_node::guard};

    #[test]
    fn every_pattern_of_the_crd_has_a_description() {
        let yaml = crd::yaml().unwrap();
        for line in yaml.lines().filter_map(|line| line.trim().strip_prefix("pattern: ")) {
            let pattern = line.trim_matches(['"', '\'']).replace("\\\\", "\\");
            assert!(description(&pattern).is_some() && Regex::new(&pattern).is_ok(), "{pattern}");
        }
    }

    #[test]
    fn the_crd_names_the_guards_that_may_be_overridden() {
        let names = guard::overridable();
        let message =
            format!("this safety check cannot be overridden; these can: {}", names.join(", "));
        let rule = format!("self in ['{}']", names.join("', '"));
        let yaml = crd::yaml().unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(yaml.contains(&message) && yaml.contains(&rule), "{message}; {rule}");
    }

    #[test]
    fn releases_follow_the_crd_pattern() {
        let good = ["2026.1", "2026.1.11"];
        let bad = ["", "2026", "2026.", "v2026.1", "2026.1.11.2", "20260.1"];
        assert!(good.iter().all(|text| matches(RELEASE, text)));
        assert!(!bad.iter().any(|text| matches(RELEASE, text)));
    }

    #[test]
    fn durations_follow_the_crd_pattern() {
        let good = ["5m", "1h30m", "1.5s", "250ms"];
        let bad = ["", "5", "-5m", "5 m", "m", "5d", "1.s5"];
        assert!(good.iter().all(|text| is_duration(text)));
        assert!(!bad.iter().any(|text| is_duration(text)));
    }
}
