//! The refusals for what a recovery is known to break, or has never been tested with: experimental features, options
//! of keyspaces, and a migration to tablets. They all come before the first write.

use super::{
    refusal::{NextStep, RecoveryReason},
    safety::SafetyChecks,
    snapshot::NEW_CLUSTER,
    survivors::{Survivor, names},
};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::{upgrade_path::usual_end, view::View},
        facts::{details::STRONG_CONSISTENCY, options::EXPERIMENTAL, placement::Range},
        release::{
            Behavior, Release,
            catalog::{self, Status},
        },
    },
    text::listed,
};
use std::collections::BTreeSet;

/// The experimental features with which a recovery has run in `tests/scylla/real`, or with their regular form.
const TESTED_FEATURES: [&str; 3] = ["keyspace-storage-options", "udf", "views-with-tablets"];

const STRONG_TABLES: &str = "strongly-consistent-tables";

const OVERRULE: &str = "If you have tried this recovery on a copy of the cluster, add --accept \
                        untested-features, or set spec.recovery.allowUntestedFeatures.";

impl SafetyChecks<'_> {
    fn untested_refusal(&self, cause: &str) -> RecoveryReason {
        let message = format!(
            "{cause} Bring a lost voter back if you can, or ask ScyllaDB's support. Otherwise \
             {NEW_CLUSTER}"
        );
        self.leading_to_new_cluster(RefusalCode::UntestedFeature, message)
    }

    /// The printed steps save the rows of the nodes that the refusal names.
    fn leading_to_new_cluster(&self, code: RefusalCode, message: String) -> RecoveryReason {
        RecoveryReason::new(code, names(self.survivors), message).leading_to(NextStep::NewCluster)
    }

    /// Returns the reason against creating a new group 0 in this cluster, if it uses such a feature.
    pub(super) fn against_new_group(&self) -> Option<RecoveryReason> {
        if !self.is_untouched() {
            return None;
        }
        if let Some(refusal) = self.blocking_migration(false).or_else(|| self.strong_keyspaces()) {
            return Some(refusal);
        }

        let untested = self.untested();
        if untested.is_empty() || self.situation.options.allows_untested_features {
            return None;
        }

        let cause = format!(
            "The cluster uses {}. Creating a new group 0 has never been tested with that, and it \
             cannot be undone. {OVERRULE}",
            listed(&untested)
        );
        Some(self.untested_refusal(&cause))
    }

    /// Returns the reason why the replacement of a minority would never end.
    pub(super) fn against_replacement(&self) -> Option<RecoveryReason> {
        self.blocking_migration(true).or_else(|| self.strong_tablets_without_majority())
    }

    fn blocking_migration(&self, has_majority: bool) -> Option<RecoveryReason> {
        let activity = View::of(self.situation.cluster_facts)?.migration()?;
        let is_blocked = |node: &Survivor<'_>| node.facts.has(Behavior::MigrationBlocksReplacement);
        if !self.survivors.iter().any(is_blocked) {
            return None;
        }

        let cause = format!(
            "A migration from vnodes to tablets is under way in {}, so on this release the \
             replacement or removal of a node would never end.",
            listed(&Vec::from_iter(&activity.migrating))
        );

        // Only a node itself can take its mark back.
        if has_majority && activity.marked_for_migration.is_disjoint(&self.situation.lost) {
            let message = format!(
                "{cause} First roll it back: run `nodetool migrate-to-tablets downgrade` on each \
                 marked node and restart it, one at a time. Then run `nodetool migrate-to-tablets \
                 finalize KEYSPACE`."
            );
            return Some(RecoveryReason::new(RefusalCode::MigratingToTablets, Vec::new(), message));
        }

        let message = format!(
            "{cause} That migration cannot end without the lost nodes. Bring them back if you can, \
             or ask ScyllaDB's support. Otherwise {NEW_CLUSTER}"
        );
        Some(self.leading_to_new_cluster(RefusalCode::MigratingToTablets, message))
    }

    /// No option overrules this refusal on a release on which the recovery is known to break the survivors.
    fn strong_keyspaces(&self) -> Option<RecoveryReason> {
        if self.survivors.iter().all(|node| node.facts.is_newer_than_catalog()) {
            return None;
        }

        let keyspaces: BTreeSet<_> =
            self.survivors.iter().flat_map(|node| node.details.strongly_consistent()).collect();
        let is_unread = self.survivors.iter().any(|node| node.details.keyspace_options.is_none());

        let subject = if !keyspaces.is_empty() {
            format!(
                "These keyspaces are strongly consistent: {}.",
                listed(&Vec::from_iter(keyspaces))
            )
        } else if is_unread && self.experimental_features().contains(STRONG_TABLES) {
            format!(
                "The experimental feature {STRONG_TABLES} is on, and these facts do not show whether \
                 a keyspace uses it."
            )
        } else {
            return None;
        };

        let cause = format!(
            "{subject} Each tablet of such a keyspace has a Raft group of its own. Up to {}, a \
             survivor can take that group for group 0 during a recovery, and then crashes in every \
             start.",
            usual_end()
        );
        Some(self.untested_refusal(&cause))
    }

    /// A strongly consistent tablet gets a new replica through its own Raft group, which needs a majority for that.
    fn strong_tablets_without_majority(&self) -> Option<RecoveryReason> {
        let placement = self.survivors.iter().find_map(|node| node.details.placement.as_deref())?;
        let lacks_majority = |tablet: &Range| {
            let lost = tablet.replicas.iter().filter(|host| self.situation.lost.contains(host));
            !tablet.replicas.is_empty() && 2 * lost.count() >= tablet.replicas.len()
        };

        let mut tables = Vec::new();
        for table in &placement.tables {
            if placement.strongly_consistent.contains(&table.keyspace)
                && table.tablets.iter().any(lacks_majority)
            {
                tables.push(format!("{}.{}", table.keyspace, table.name));
            }
        }
        if tables.is_empty() || self.situation.options.allows_untested_features {
            return None;
        }

        let message = format!(
            "These strongly consistent tables have lost the majority of the replicas of a tablet: \
             {}. Up to {}, such a tablet cannot get a new replica, so a replacement would wait for \
             it. Bring a lost node back if you can, or ask ScyllaDB's support. If you can do without \
             these tables, drop them, and run this command again.",
            listed(&tables),
            usual_end()
        );
        Some(RecoveryReason::new(RefusalCode::UntestedFeature, Vec::new(), message))
    }

    /// Returns the experimental features that have an effect on some survivor. A name that the catalog does not know
    /// may have one.
    fn experimental_features(&self) -> BTreeSet<&str> {
        let mut features = BTreeSet::new();

        for node in self.survivors {
            let vitals = self.situation.cluster_facts.vitals.get(&node.facts.host_id);
            let names = vitals.and_then(|vitals| vitals.options.as_ref()?.value(EXPERIMENTAL));
            let (Some(names), Ok(release)) = (names, node.facts.version.parse::<Release>()) else {
                continue;
            };

            let has_effect =
                |name: &&str| catalog::experimental_feature(release, name) != Some(Status::Unused);
            features.extend(names.split(',').filter(|name| !name.is_empty()).filter(has_effect));
        }

        features
    }

    /// Describes all that the cluster uses, and that no tested recovery had.
    fn untested(&self) -> Vec<String> {
        let mut untested = BTreeSet::new();

        for feature in self.experimental_features() {
            if !TESTED_FEATURES.contains(&feature) {
                untested.insert(format!("the experimental feature {feature}"));
            }
        }

        let keyspaces =
            self.survivors.iter().flat_map(|node| &node.details.keyspace_options).flatten();
        for (keyspace, options) in keyspaces {
            for option in options {
                untested.insert(match option.as_str() {
                    STRONG_CONSISTENCY => format!("the strongly consistent keyspace {keyspace}"),
                    _ => format!("the option {option} of the keyspace {keyspace}"),
                });
            }
        }

        if View::of(self.situation.cluster_facts).is_some_and(|view| view.migration().is_some()) {
            untested.insert("a migration from vnodes to tablets".into());
        }

        untested.into_iter().collect()
    }
}
