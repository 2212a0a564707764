//! The finding about a migration from vnodes to tablets.

use super::{
    Cluster,
    finding::{Finding, Fix},
};
use crate::{plan::finding::Code, scylla::release::Behavior, text::listed};

impl Cluster<'_> {
    /// Names the marked nodes that may still have to reshard. Before 2026.4, no table shows which of them has done so.
    pub(super) fn migration_to_tablets(&self) -> Option<Finding> {
        let activity = self.migration()?;
        let marked = self.those(|member| {
            activity.marked_for_migration.contains(&member.host_id)
                && !activity.resharded.contains(&member.host_id)
        });

        let limit = if self.facts().any(|node| node.has(Behavior::MigrationBlocksReplacement)) {
            "On this release, no node can be replaced or removed until it has ended, so no recovery \
             is possible."
        } else {
            "Until it has ended, a lost node can be replaced, but no node should be added or removed."
        };
        let mut message = format!(
            "A migration from vnodes to tablets is under way in {}. {limit}",
            listed(&Vec::from_iter(&activity.migrating))
        );

        let mut remedy =
            "Finish it or roll it back, with `nodetool migrate-to-tablets`.".to_owned();
        if !marked.is_empty() {
            message += " Unless it has done so already, a marked node reshards its data in its next \
                        start, which can take hours.";
            remedy += " Restart one marked node at a time: `group0-operator roll NODE --allow \
                       MigratingToTablets`, with a --return-within that suffices.";
        }

        let nodes = marked.iter().map(|member| member.node.clone()).collect();
        let finding = Finding::of_nodes(Code::MigratingToTablets, nodes, message);
        Some(finding.remedy(remedy).fixed_by(Fix::Stop))
    }
}
