//! The plans in the status of a `Group0Upgrade`, as lines for a terminal.

use crate::{crd::Group0Upgrade, text::outline::Line};

/// Returns a field that has one sentence a line.
pub(super) fn sentences(field: &[String]) -> Vec<Line> {
    field.iter().cloned().map(Line::Text).collect()
}

/// Returns `status.recovery.plan`.
pub(super) fn of_recovery(object: &Group0Upgrade) -> Vec<Line> {
    let recovery = object.status.as_ref().and_then(|status| status.recovery.as_ref());
    recovery.iter().flat_map(|recovery| &recovery.plan).map(|line| read(line)).collect()
}

fn read(line: &str) -> Line {
    if let Some(command) = line.strip_prefix("    ") {
        Line::Command(command.into())
    } else if let Some(item) = line.strip_prefix("  ") {
        Line::Item(item.into())
    } else {
        Line::Text(line.into())
    }
}
