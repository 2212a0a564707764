//! The runs of `upgrade` that lead from a cluster's release to the wanted one.

use crate::scylla::{
    facts::node::{Facts, Migration},
    release::{
        Behavior, Release, caveats,
        version_upgrade::{Target, operators, signing_key, successors},
    },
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

/// The first release that needs everything on Raft.
pub(crate) const USUAL_END: Target =
    Target { series: Behavior::StartConditions.since().series(), patch: None };

fn as_text<S: Serializer>(target: &Target, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(target)
}

impl fmt::Display for Leg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "To {}.", self.to)?;
        self.notes.iter().try_for_each(|it| write!(f, " {it}"))
    }
}

/// Empty if the guides have no way, or if the nodes run different releases.
pub(crate) fn of<'a>(
    nodes: impl Iterator<Item = &'a Facts>,
    to: Target,
    in_pods: bool,
) -> Vec<Leg> {
    let mut states = nodes.map(|it| {
        (
            it.version.parse().ok(),
            matches!(it.topology, Migration::NotYet | Migration::Absent),
            it.is_before_raft(),
        )
    });
    match states.next().filter(|first| states.all(|it| it == *first)) {
        Some((Some(from), is_on_gossip, lacks_group)) => {
            let mut all = legs(from, is_on_gossip, to, in_pods);
            if let Some(first) = all.first_mut().filter(|_| lacks_group) {
                first.notes.insert(0, "The schema moves to Raft before the install.".into());
            }
            all
        }
        _ => Vec::new(),
    }
}

fn legs(mut from: Release, mut is_on_gossip: bool, end: Target, in_pods: bool) -> Vec<Leg> {
    let target = |series| if series == end.series { end } else { Target { series, patch: None } };
    let jumps: Vec<_> =
        shortest(from.series(), end.series).into_iter().flatten().map(target).collect();
    let Some(first) = jumps.first() else { return Vec::new() };
    let patch = caveats::needed_patch(from, first.release())
        .map(|it| it.1)
        .max(caveats::patch_before_move(from).filter(|_| is_on_gossip));
    let patch = patch.map(|it| Target { series: it.series(), patch: Some(it.patch) });
    let leg = |to: Target| {
        let is_patch = to.series == from.series();
        let mut known: Vec<_> = caveats::of_jump(from, to.release()).collect();
        let mut notes: Vec<_> = known.iter().map(ToString::to_string).collect();
        notes.extend(is_patch.then(|| {
            format!("A later patch level will do, too. {from} has a known defect on this route.")
        }));
        let key = signing_key(to.series)
            .filter(|it| signing_key(from.series()).is_some_and(|former| former != *it));
        if in_pods {
            notes.push(operators(from.series(), to.series));
        } else {
            notes.extend(key.map(|it| format!("Its packages have the new signing key {it}.")));
        }
        let (on, when) =
            if from.has_move() && !is_patch { (from, "before") } else { (to.release(), "after") };
        if is_on_gossip && on.has_move() {
            notes.push(format!("The topology moves to Raft {when} the install."));
            let defects = caveats::defects_of_move(on, true);
            notes.extend(caveats::warning(on, &defects));
            known.extend(defects);
            is_on_gossip = false;
        }
        from = to.release();
        Leg { to, notes, sources: known.iter().map(|it| it.source()).collect() }
    };
    patch.into_iter().chain(jumps).map(leg).collect()
}

/// Enterprise releases need a contract, so a longer way without them is better.
fn shortest(from: Series, to: Series) -> Option<Vec<Series>> {
    if from == to {
        return Some(Vec::new());
    }
    let ways = successors(from)
        .iter()
        .filter_map(|next| Some([vec![*next], shortest(*next, to)?].concat()));
    ways.min_by_key(|way| (way.iter().filter(|it| matches!(it.0, 2023 | 2024)).count(), way.len()))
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
        ("2026.2.5", false, "2026.1", ""),
    ] {
        let brief = |leg: &Leg| {
            let marks = ["hints", "licence", "after the", "CDC", "roles"]
                .into_iter()
                .filter(|it| leg.to_string().contains(it));
            marks.fold(leg.to.to_string(), |text, it| text + "+" + it.trim_end_matches(" the"))
        };
        let route = legs(from.parse().unwrap(), is_on_gossip, to.parse().unwrap(), false);
        assert_eq!(route.iter().map(brief).collect::<Vec<_>>().join(" "), expected);
    }
}
