//! The part of a plan that gives the survivors a newer release.
//! [`crate::dialect::scylla::cluster::way`] explains that jump.

use super::{
    RecoveryInput, names,
    refusal::Refusal,
    survivors::{self, Survivor},
};
use crate::{
    dialect::scylla::cluster::{
        facts::Facts,
        jump::Target,
        release::{Behavior, Release},
        way::{self, Way},
    },
    model::{finding::RefusalCode, outline::item, text::listed},
};

/// Whether this node still needs the release.
pub(crate) fn lacks(facts: &Facts, target: Target) -> bool {
    !facts.version.parse().is_ok_and(|release| target.is(release))
}

/// Returns the release with which the survivors rejoin, unless each keeps its own. Once one of them
/// may have forgotten its group, the approved release stays.
pub(crate) fn target(situation: &RecoveryInput, wanted: Option<Target>) -> Option<Target> {
    let survivors = survivors::of(situation);

    if let Some(begun) = &situation.begun {
        let has_left = |node: &Survivor<'_>| node.facts.group != Some(begun.group.0);
        let is_final = begun.is_irreversible
            || !begun.without_group.is_empty()
            || survivors.iter().any(has_left);
        if is_final && begun.jump().is_some() {
            return begun.jump();
        }
    }

    wanted.filter(|target| survivors.iter().any(|node| lacks(node.facts, *target)))
}

/// Returns the release of the jump, if nothing else recovers these survivors in place.
pub(super) fn needed(situation: &RecoveryInput) -> Option<Target> {
    let survivors = survivors::of(situation);
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let has_tablets = survivors.iter().any(|node| node.details.has_tablets);

    match Way::of(&nodes, has_tablets) {
        Way::Jump(target) => Some(target),
        _ => None,
    }
}

/// Says how a person asks for a jump.
pub(super) fn request(target: Target, is_in_pods: bool) -> String {
    if is_in_pods {
        format!(
            "commit the image of {target} to each StatefulSet, with the updateStrategy OnDelete, \
             and delete no pod. Then run `kubectl group0 recover --to {target}`"
        )
    } else {
        format!("run `recover` with --to {target} and --install")
    }
}

/// Refuses a release with which these survivors cannot rejoin.
pub(super) fn refusal(target: Target, survivors: &[Survivor<'_>]) -> Option<Refusal> {
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let objection = way::objection(target, &nodes)?;

    let remedy = match way::nearest_target(&nodes) {
        Some(other) if nodes.iter().any(|facts| lacks(facts, other)) => {
            format!("Choose {other} in --to, or in spec.recovery.toRelease.")
        }
        _ => "Leave --to out, and remove spec.recovery.toRelease.".into(),
    };
    Some(Refusal::new(RefusalCode::UnknownRelease, vec![], format!("{objection} {remedy}")))
}

/// Refuses to go on without a jump, if a survivor would restart on a release that knows no leader.
pub(super) fn forgotten(survivors: &[Survivor<'_>], is_in_pods: bool) -> Option<Refusal> {
    let behind = names(survivors.iter().filter(|node| !node.facts.has(Behavior::RecoveryLeader)));
    let nodes: Vec<_> = survivors.iter().map(|node| node.facts).collect();
    let target = way::nearest_target(&nodes).filter(|_| !behind.is_empty())?;

    let message = format!(
        "A recovery with a newer release is under way, and this survivor still needs that \
         release. To go on, {}.",
        request(target, is_in_pods)
    );
    Some(Refusal::new(RefusalCode::AlreadyBegun, behind, message))
}

/// Returns the release of the replacements, unless all survivors run it already. The oldest one has
/// each enabled feature, and enables no further one.
pub(super) fn of_replacements(survivors: &[Survivor<'_>], jump: Option<Target>) -> Option<Target> {
    let releases =
        || survivors.iter().filter_map(|node| node.facts.version.parse::<Release>().ok());
    let oldest = releases().min().filter(|oldest| Some(*oldest) != releases().max());

    jump.or(oldest.map(Target::from))
}

/// Returns the lines of a plan that a person must read before the consent.
pub(super) fn warning(situation: &RecoveryInput, target: Target) -> Vec<String> {
    let survivors = survivors::of(situation);
    let behind = names(survivors.iter().filter(|node| lacks(node.facts, target)));
    if behind.is_empty() {
        return Vec::new();
    }

    let schema = if situation.is_in_pods {
        "Save the output of DESCRIBE SCHEMA WITH INTERNALS yourself."
    } else {
        "The schema is saved beside the journal."
    };
    vec![
        format!("This plan installs {target}. ScyllaDB does NOT document this way:"),
        item(format!("These survivors get {target} in their restart: {}.", listed(&behind))),
        item(format!(
            "Each replacement must run {target}, too. After the last one, the cluster enables the \
             new features, and no node starts the former release again."
        )),
        item(format!(
            "The snapshots of the survivors can fill a new cluster if this way fails. {schema}"
        )),
    ]
}
