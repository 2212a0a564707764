//! The runs of `upgrade` that lead from a cluster's release to the wanted one.

use crate::{
    scylla::{
        facts::node::{Facts, Migration},
        release::{
            Release, catalog,
            version_upgrade::{operators, signing_key, successors},
            warnings::{self, ReleaseWarning},
        },
    },
    stored::request::Target,
};
use serde::{Serialize, Serializer};
use std::fmt;

type Series = (u32, u32);

/// One run of `upgrade`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Leg {
    #[serde(serialize_with = "as_text")]
    pub to: Target,
    pub notes: Vec<String>,
    /// Only JSON has these.
    pub sources: Vec<String>,
}

/// Returns the newest feature release, at which the suggested path ends. ScyllaDB always supports that one.
pub(crate) fn usual_end() -> Target {
    Target { series: catalog::newest().series(), patch: None }
}

fn as_text<S: Serializer>(target: &Target, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(target)
}

impl fmt::Display for Leg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "To {}.", self.to)?;
        self.notes.iter().try_for_each(|note| write!(f, " {note}"))
    }
}

/// Empty if the guides have no path, or if the nodes differ in their release or in their moves.
pub(crate) fn of<'a>(
    mut nodes: impl Iterator<Item = &'a Facts>,
    to: Target,
    in_pods: bool,
) -> Vec<Leg> {
    let release = |node: &Facts| node.version.parse::<Release>().ok();
    let is_on_gossip =
        |node: &Facts| matches!(node.topology, Migration::NotYet | Migration::Absent);

    let Some(first) = nodes.next() else { return Vec::new() };
    let are_alike = nodes.all(|node| {
        release(node) == release(first)
            && is_on_gossip(node) == is_on_gossip(first)
            && node.is_before_raft() == first.is_before_raft()
    });
    let (Some(from), true) = (release(first), are_alike) else { return Vec::new() };

    let mut legs = legs(from, is_on_gossip(first), to, in_pods);
    if first.is_before_raft()
        && let Some(leg) = legs.first_mut()
    {
        leg.notes.insert(0, "The schema is upgraded to Raft before the install.".into());
    }
    legs
}

/// Returns the releases that are installed one after the other.
fn targets(from: Release, is_on_gossip: bool, end: Target) -> Vec<Target> {
    let mut targets = Vec::new();
    for series in shortest(from.series(), end.series).into_iter().flatten() {
        targets.push(if series == end.series { end } else { Target { series, patch: None } });
    }
    let Some(first) = targets.first() else { return targets };

    // A defect of the first upgrade, or of the move before it, needs a later patch level first.
    let mut patch = warnings::needed_patch(from, first.release()).map(|(_, patch)| patch);
    if is_on_gossip {
        patch = patch.max(warnings::patch_before_move(from));
    }
    if let Some(patch) = patch {
        targets.insert(0, patch.into());
    }

    targets
}

fn legs(mut from: Release, mut is_on_gossip: bool, end: Target, in_pods: bool) -> Vec<Leg> {
    let mut legs = Vec::new();

    for to in targets(from, is_on_gossip, end) {
        let mut known: Vec<_> = warnings::of_jump(from, to.release()).collect();
        let mut notes: Vec<_> = known.iter().map(ToString::to_string).collect();

        let is_patch = to.series == from.series();
        if is_patch {
            notes.push(format!(
                "A later patch release will do, too. {from} has a known defect on this upgrade \
                 path."
            ));
        }
        if in_pods {
            notes.push(operators(from.series(), to.series));
        } else if let (Some(former), Some(key)) =
            (signing_key(from.series()), signing_key(to.series))
            && key != former
        {
            notes.push(format!("Its packages have the new signing key {key}."));
        }

        let (moves_on, when) =
            if from.has_move() && !is_patch { (from, "before") } else { (to.release(), "after") };
        if is_on_gossip && moves_on.has_move() {
            let defects = warnings::defects_of_move(moves_on, true);
            notes.push(format!("The topology is upgraded to Raft {when} the install."));
            notes.extend(warnings::warning(moves_on, &defects));
            known.extend(defects);
            is_on_gossip = false;
        }

        legs.push(Leg {
            to,
            notes,
            sources: known.into_iter().map(ReleaseWarning::source).collect(),
        });
        from = to.release();
    }

    legs
}

fn shortest(from: Series, to: Series) -> Option<Vec<Series>> {
    if from == to {
        return Some(Vec::new());
    }

    let paths = successors(from)
        .iter()
        .filter_map(|next| Some([vec![*next], shortest(*next, to)?].concat()));

    // Enterprise releases need a contract, so a longer path without them is better.
    paths.min_by_key(|path| {
        let enterprise = path.iter().filter(|(year, _)| matches!(year, 2023 | 2024)).count();
        (enterprise, path.len())
    })
}

#[test]
fn a_route_has_the_fewest_jumps_and_patches_before_the_move() {
    for (from, is_on_gossip, to, expected) in [
        ("5.4.9", true, "2026.2", "6.0+hints+after+CDC 6.1 6.2+hints 2025.1+licence 2026.1 2026.2"),
        ("5.2.19", true, "2024.1.3", "5.4 2024.1.3+hints"),
        ("2024.1.9", true, "2026.2.5", "2025.1+hints+after 2026.1 2026.2.5"),
        ("2025.1.5", true, "2026.2", "2025.1.11+after 2026.1 2026.2"),
        ("2025.1.5", false, "2026.2", "2026.1 2026.2"),
        ("2025.2.0", true, "2026.1", "2026.1+roles"),
        ("2026.1.4", false, "2026.3", "2026.1.5 2026.3"),
        ("2025.1.17", false, "2026.4", "2026.1 2026.4"),
        ("2026.2.5", false, "2026.4", "2026.4"),
        ("2026.2.5", false, "2026.1", ""),
    ] {
        let brief = |leg: &Leg| {
            let mut text = leg.to.to_string();
            for words in ["hints", "licence", "after the", "CDC", "roles"] {
                if leg.to_string().contains(words) {
                    text = text + "+" + words.trim_end_matches(" the");
                }
            }
            text
        };
        let route = legs(from.parse().unwrap(), is_on_gossip, to.parse().unwrap(), false);
        assert_eq!(route.iter().map(brief).collect::<Vec<_>>().join(" "), expected);
    }
}
