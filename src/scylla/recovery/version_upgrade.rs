//! The part of a plan that gives the survivors a newer release.
//! [`crate::scylla::cluster::way`] explains that version upgrade.

use super::{
    Situation,
    refusal::RecoveryReason,
    survivors::{Survivor, names},
};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::way::{self, Way},
        facts::node::Facts,
        release::{Behavior, Release},
        supervisor::Supervisor,
    },
    stored::request::Target,
    text::{
        listed,
        outline::{Entry, Section},
    },
};

/// Whether this node still needs the release.
pub(crate) fn lacks(facts: &Facts, target: Target) -> bool {
    !facts.version.parse().is_ok_and(|release| target.is(release))
}

impl Situation<'_> {
    /// Returns the release with which the survivors rejoin, unless each keeps its own.
    pub fn new_release(&self) -> Option<Target> {
        if self.keeps_group() {
            return None;
        }

        let is_due =
            |target: &Target| self.survivors().iter().any(|node| lacks(node.facts, *target));
        self.fixed_new_release().or_else(|| self.options.release.filter(is_due))
    }

    /// Returns the approved release, once a survivor may have forgotten its group.
    pub(super) fn fixed_new_release(&self) -> Option<Target> {
        let begun = self.begun.as_ref()?;
        let target = begun.new_release?;

        let has_left = |node: &Survivor<'_>| node.facts.group != Some(begun.group.0);
        let is_final = begun.is_irreversible()
            || !begun.without_group.is_empty()
            || self.survivors().iter().any(has_left);
        is_final.then_some(target)
    }
}

/// Returns the new release, if nothing else recovers these survivors in place.
pub(super) fn needed(situation: &Situation<'_>) -> Option<Target> {
    let survivors = situation.survivors();
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let has_tablets = survivors.iter().any(|node| node.details.has_tablets);

    match Way::of(&nodes, has_tablets) {
        Way::Jump(target) => Some(target),
        _ => None,
    }
}

/// Refuses a release with which these survivors cannot rejoin.
pub(super) fn refusal(target: Target, survivors: &[Survivor<'_>]) -> Option<RecoveryReason> {
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let objection = way::objection(target, &nodes)?;

    let remedy = match way::nearest_target(&nodes) {
        Some(other) if nodes.iter().any(|facts| lacks(facts, other)) => {
            format!("Choose {other} in --to, or in spec.recovery.toRelease.")
        }
        _ => "Leave --to out, and remove spec.recovery.toRelease.".into(),
    };
    Some(RecoveryReason::new(RefusalCode::UnknownRelease, vec![], format!("{objection} {remedy}")))
}

/// Refuses to go on without a version upgrade, if a survivor would restart on a release that knows no leader.
pub(super) fn forgotten(
    survivors: &[Survivor<'_>],
    supervisor: &Supervisor,
) -> Option<RecoveryReason> {
    let behind = names(survivors.iter().filter(|node| !node.facts.has(Behavior::RecoveryLeader)));
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let target = way::nearest_target(&nodes).filter(|_| !behind.is_empty())?;

    let message = format!(
        "A recovery with a newer release is under way, and this survivor still needs that release. \
         To continue, {}.",
        (supervisor.wording.new_release)(target)
    );
    Some(RecoveryReason::new(RefusalCode::AlreadyBegun, behind, message))
}

/// Returns the release of the replacements, unless all survivors run it already. The oldest one has
/// each enabled feature, and enables no further one.
pub(super) fn of_replacements(
    survivors: &[Survivor<'_>],
    new_release: Option<Target>,
) -> Option<Target> {
    let releases =
        || survivors.iter().filter_map(|node| node.facts.version.parse::<Release>().ok());
    let oldest = releases().min().filter(|oldest| Some(*oldest) != releases().max());

    new_release.or(oldest.map(Target::from))
}

/// Returns the part of a plan that a person must read before the consent.
pub(super) fn warning(situation: &Situation<'_>) -> Option<Section> {
    let target = situation.new_release()?;
    let behind = names(situation.survivors().iter().filter(|node| lacks(node.facts, target)));
    if behind.is_empty() {
        return None;
    }

    let schema = if situation.supervisor.saves_schema {
        "The schema is saved beside the journal."
    } else {
        "Save the output of DESCRIBE SCHEMA WITH INTERNALS yourself."
    };
    let items = [
        format!("These survivors get {target} in their restart: {}.", listed(&behind)),
        format!(
            "Each replacement must run {target}, too. After the last one, the cluster enables the \
             new features, and no node starts the former release again."
        ),
        format!(
            "The snapshots of the survivors can fill a new cluster if this procedure fails. \
             {schema}"
        ),
    ];

    let title = format!("This plan installs {target}. ScyllaDB does NOT document this procedure:");
    Some(Section::new(title, items.map(Entry::Item)))
}
