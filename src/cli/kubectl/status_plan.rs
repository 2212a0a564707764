//! The plans in the status of a `Group0Upgrade`, as lines for a terminal.

use crate::{
    crd::{Dialect, Group0Upgrade},
    text::outline::Line,
};

/// Returns a field that has one sentence a line.
pub(super) fn sentences(field: &[String]) -> Vec<Line> {
    field.iter().cloned().map(Line::Text).collect()
}

/// Returns `status.recovery.plan`. That of ScyllaDB has commands among its lines, so none is wrapped.
pub(super) fn of_recovery(object: &Group0Upgrade) -> Vec<Line> {
    let Some(recovery) = object.status.as_ref().and_then(|status| status.recovery.as_ref()) else {
        return Vec::new();
    };

    if object.spec.cluster_ref.dialect == Dialect::ScyllaDb {
        recovery.plan.iter().cloned().map(Line::Verbatim).collect()
    } else {
        sentences(&recovery.plan)
    }
}
