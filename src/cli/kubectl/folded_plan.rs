//! Shortens the plan of a recovery for the screen that asks for its approval.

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
