//! The StatefulSets of a cluster, and their ownership. Only one `Group0Upgrade` may act on each.

use super::blocker::Blocker;
use crate::{
    observation::{Environment, Observation, Part, Set},
    stored::journal::Action,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeMap;

/// The StatefulSets in the order of `spec.clusterRef.statefulSets`.
#[derive(Clone, Copy)]
pub(crate) struct Racks<'a> {
    names: &'a [String],
    sets: &'a [Part<Set>],
    environment: &'a Environment,
    /// The UID of our `Group0Upgrade`.
    uid: &'a str,
    /// The newest version of each that was ever observed.
    newest: &'a BTreeMap<String, u64>,
    age_max: SignedDuration,
}

impl<'a> Racks<'a> {
    pub fn new<N>(
        names: &'a [String],
        observed: &'a Observation<N>,
        newest: &'a BTreeMap<String, u64>,
        age_max: SignedDuration,
    ) -> Self {
        let Observation { sets, environment, object, .. } = observed;
        Self { names, sets, environment, uid: &object.uid, newest, age_max }
    }

    pub const fn len(self) -> usize {
        self.names.len()
    }

    /// Returns those that were observed, however long ago.
    pub fn known(self) -> impl Iterator<Item = &'a Set> {
        self.sets.iter().filter_map(Part::known)
    }

    /// Returns the present StatefulSet of this rack.
    pub fn get(self, rack: usize) -> Result<&'a Set, Blocker> {
        let name = self.names.get(rack).cloned().unwrap_or_default();
        let unknown = |why: String| Blocker::SetUnknown { set: name.clone(), why };

        let part = self.sets.get(rack).ok_or_else(|| unknown("it was not observed".into()))?;
        let set = part.fresh(self.age_max).map_err(unknown)?;
        if self.newest.get(&set.name).is_some_and(|newest| set.version < *newest) {
            return Err(unknown(
                "the cached copy is outdated: the operator has already seen a newer version".into(),
            ));
        }

        Ok(set)
    }

    pub fn all(self) -> impl Iterator<Item = Result<&'a Set, Blocker>> {
        (0..self.len()).map(move |rack| self.get(rack))
    }

    /// Returns a blocker if the cluster has no pod, although all StatefulSets are readable.
    pub fn scaled_to_zero(self, pods: usize) -> Option<Blocker> {
        (pods == 0 && self.all().all(|set| set.is_ok())).then_some(Blocker::NoPods)
    }

    /// Returns the hashes of all templates, without the operator's variables; `?` where one cannot
    /// be read.
    pub fn template_hash(self) -> String {
        let hash = |part: &'a Part<Set>| part.known().map_or("?", |set| &set.template_hash);
        self.sets.iter().map(hash).collect::<Vec<_>>().join(" ")
    }

    /// Returns a blocker if another `Group0Upgrade` owns this StatefulSet.
    pub fn taken_by(self, set: &Set) -> Option<Blocker> {
        let other = set.owner.as_ref().filter(|owner| owner.exists && owner.uid != self.uid)?;
        let by = match self.environment.owner_names.get(&other.uid) {
            Some(name) => format!("named {name}"),
            None => format!("with UID {}", other.uid),
        };
        Some(Blocker::ClusterTaken { set: set.name.clone(), by })
    }

    /// Returns a blocker for each StatefulSet that another object owns, or that cannot be read.
    pub fn unavailable(self) -> Vec<Blocker> {
        self.all().filter_map(|set| set.map_or_else(Some, |set| self.taken_by(set))).collect()
    }

    /// Returns the same, but only if another object owns any, or if the pods run the other database.
    pub fn taken(self) -> Option<Vec<Blocker>> {
        if let Some((set, runs)) = self.environment.other_database.clone() {
            return Some(vec![Blocker::OtherDatabase { set, runs }]);
        }

        let blockers = self.unavailable();
        let is_taken = blockers.iter().any(|why| matches!(why, Blocker::ClusterTaken { .. }));
        is_taken.then_some(blockers)
    }

    /// Returns the actions that record our object as the owner. They precede all other actions.
    pub fn owning(self) -> Vec<Action> {
        let is_free = |set: &Set| set.owner.as_ref().is_none_or(|owner| !owner.exists);
        let free = self.known().filter(|set| !self.is_ours(set) && is_free(set));
        free.map(|set| Action::Own { set: set.name.clone(), version: set.version }).collect()
    }

    /// Returns the actions that give the ownership up.
    pub fn disowning(self) -> Vec<Action> {
        let ours = self.known().filter(|set| self.is_ours(set));
        ours.map(|set| Action::Disown { set: set.name.clone(), version: set.version }).collect()
    }

    fn is_ours(self, set: &Set) -> bool {
        set.owner.as_ref().is_some_and(|owner| owner.uid == self.uid)
    }
}
