//! Checks values in the user's file against the patterns and formats of the CRD, and describes each
//! pattern in words. A test fails if the CRD has a pattern that this module does not check.

use crate::crd::{CONSENT, DURATION, HOST_ID, HOUR, OBJECT_NAME, RELEASE};
use k8s_openapi::jiff::Timestamp;
use kube::core::Duration;

/// Returns a description of the expected format, or `None` if the text is valid.
pub(super) fn wanted(
    text: &str,
    pattern: Option<&str>,
    format: Option<&str>,
) -> Option<&'static str> {
    let (holds, what) = match (pattern, format) {
        (Some(DURATION), _) => (is_duration(text), "a duration like 90s, 5m or 1h30m"),
        (Some(CONSENT), _) => (is_consent(text), "RISK@RUN, as a halt has printed it"),
        (Some(HOUR), _) => (is_hour(text), "a time of the day like 22:00"),
        (Some(RELEASE), _) => (is_release(text), "a release like \"2026.1\" or \"2026.1.11\""),
        (Some(HOST_ID), _) => {
            (uuid::Uuid::try_parse(text).is_ok() && text.len() == 36, "a host id (a UUID)")
        }
        (Some(OBJECT_NAME), _) => {
            (is_object_name(text), "a name of lowercase letters, digits, '-' and '.'")
        }
        (_, Some("date-time")) => {
            (text.parse::<Timestamp>().is_ok(), "a time like 2026-01-31T22:00:00Z")
        }
        (Some(_), _) => {
            (false, "of a pattern that this program does not know (report that as a bug)")
        }
        (None, _) => (true, ""),
    };
    (!holds).then_some(what)
}

fn is_duration(text: &str) -> bool {
    let allowed = |c: char| c.is_ascii_digit() || ".msh".contains(c);
    !text.is_empty()
        && text.chars().all(allowed)
        && text.ends_with(['s', 'm', 'h'])
        && text.parse::<Duration>().is_ok()
}

fn is_consent(text: &str) -> bool {
    let (risk, run) = text.split_once('@').unwrap_or_default();
    !risk.is_empty() && !run.is_empty() && risk.chars().all(|c| c.is_ascii_lowercase() || c == '-')
}

fn is_hour(text: &str) -> bool {
    let number =
        |part: &str, below: u8| part.len() == 2 && part.parse().is_ok_and(|n: u8| n < below);
    text.split_once(':').is_some_and(|(hour, minute)| number(hour, 24) && number(minute, 60))
}

fn is_release(text: &str) -> bool {
    let is_number =
        |part: &str| (1..=4).contains(&part.len()) && part.chars().all(|c| c.is_ascii_digit());

    (2..=3).contains(&text.split('.').count()) && text.split('.').all(is_number)
}

/// Whether the API server accepts this as the name of an object: a DNS subdomain.
pub(super) fn is_object_name(text: &str) -> bool {
    let inner = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '.';
    let outer = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    text.len() <= 253 && text.chars().all(inner) && text.starts_with(outer) && text.ends_with(outer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{crd, group0_node::guard};

    #[test]
    fn every_pattern_of_the_crd_has_a_check() {
        let yaml = crd::yaml().unwrap();
        for line in yaml.lines().filter_map(|line| line.trim().strip_prefix("pattern: ")) {
            let pattern = line.trim_matches(['"', '\'']).replace("\\\\", "\\");
            assert!(
                [CONSENT, DURATION, HOUR, HOST_ID, OBJECT_NAME, RELEASE]
                    .contains(&pattern.as_str()),
                "{pattern}"
            );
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
        assert!(good.iter().all(|text| is_release(text)));
        assert!(!bad.iter().any(|text| is_release(text)));
    }

    #[test]
    fn durations_follow_the_crd_pattern() {
        let good = ["5m", "1h30m", "1.5s", "250ms"];
        let bad = ["", "5", "-5m", "5 m", "m", "5d", "1.s5"];
        assert!(good.iter().all(|text| is_duration(text)));
        assert!(!bad.iter().any(|text| is_duration(text)));
    }
}
