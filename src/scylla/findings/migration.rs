//! The finding about a migration from vnodes to tablets.

use super::{
    Cluster,
    finding::{Finding, Fix},
};
use crate::{plan::finding::Code, text::listed};

impl Cluster<'_> {
    /// Names the marked nodes. No table shows which of them has resharded already.
    pub(super) fn migration_to_tablets(&self) -> Option<Finding> {
        let activity = self.migration()?;
        let marked = self.those(|member| activity.marked_for_migration.contains(&member.host_id));

        let mut message = format!(
            "A migration from vnodes to tablets is under way in {}. Until it has ended, no node can \
             be replaced or removed, so no recovery is possible.",
            listed(&Vec::from_iter(&activity.migrating))
        );
        let mut remedy =
            "Finish it or roll it back, with `nodetool migrate-to-tablets`.".to_owned();
        if !marked.is_empty() {
            message += " A marked node reshards its data in its next start, which can take hours.";
            remedy += " Restart one marked node at a time: `group0-operator roll NODE --allow \
                       MigratingToTablets`, with a --return-within that suffices.";
        }

        let nodes = marked.iter().map(|member| member.node.clone()).collect();
        let finding = Finding::of_nodes(Code::MigratingToTablets, nodes, message);
        Some(finding.remedy(remedy).fixed_by(Fix::Stop))
    }
}
