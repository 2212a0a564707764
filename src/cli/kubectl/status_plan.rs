//! The plans in the status of a `Group0Upgrade`, as lines for a terminal.

use super::change::declarations;
use crate::{
    crd::{Dialect, Group0Upgrade},
    scylla::recovery::text::CHANGED,
    text::{
        fold::{folded_lines, folded_list},
        outline::Line,
    },
};

/// Says where the whole lists of a stored plan are.
pub(super) const SEE_STORED: &str = "`kubectl group0 plan` lists them.";

/// Returns a field that has one sentence a line.
pub(super) fn sentences(field: &[String]) -> Vec<Line> {
    field.iter().cloned().map(Line::Text).collect()
}

/// Returns `status.recovery.plan`.
pub(super) fn of_recovery(object: &Group0Upgrade) -> Vec<Line> {
    let recovery = object.status.as_ref().and_then(|status| status.recovery.as_ref());
    recovery.iter().flat_map(|recovery| &recovery.plan).map(|line| read(line)).collect()
}

/// Folds the long lists among the declared losses and the plan of a recovery, which `lines` has in
/// this order. `way` says where the others are. The differences from an approved plan stay whole.
pub(super) fn folded(object: &Group0Upgrade, lines: &[Line], way: &str) -> Vec<Line> {
    let is_of_scylla = object.spec.cluster_ref.dialect == Dialect::ScyllaDb;
    if !is_of_scylla || lines.iter().any(|line| line.text() == CHANGED) {
        return lines.to_vec();
    }

    let declared = lines.iter().zip(declarations(object)).take_while(|(line, it)| *line == it);
    let (declared, plan) = lines.split_at(declared.count());
    [folded_list(declared, way), folded_lines(plan, way)].concat()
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
