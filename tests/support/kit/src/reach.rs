//! Finds states of a model from which the goal is unreachable, even if no further fault occurs. A
//! single state does not show whether the goal is reachable, so this module records every
//! transition that is not a fault.

use std::{
    collections::{HashMap, HashSet, hash_map::Entry},
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash},
    sync::{Mutex, PoisonError},
};

/// Records the transitions of a search.
#[derive(Default)]
pub struct Reach {
    graph: Mutex<Graph>,
    /// States from which the goal cannot be reached, found by an earlier search.
    stuck: HashSet<u64>,
}

/// The explored states by hash, and the transitions between them.
#[derive(Default)]
struct Graph {
    numbers: HashMap<u64, u32, BuildHasherDefault<DefaultHasher>>,
    goals: Vec<u32>,
    /// The transitions, each as (to, from).
    edges: Vec<(u32, u32)>,
}

impl Reach {
    /// Records a transition. Do not record faults: a state that only another fault can repair must
    /// count as stuck.
    pub fn follows<S: Hash>(&self, from: &S, to: &S, is_goal: impl Fn(&S) -> bool) {
        let mut graph = self.graph.lock().unwrap_or_else(PoisonError::into_inner);
        let from = graph.number(from, &is_goal);
        let to = graph.number(to, &is_goal);
        graph.edges.push((to, from));
    }

    /// Prepares a second search, which prints the path to a stuck state. From a stuck state the
    /// goal cannot be reached, even if no further fault occurs. Returns `None` if the first search
    /// found no such state.
    pub fn for_the_stuck(&self) -> Option<Self> {
        let mut graph = self.graph.lock().unwrap_or_else(PoisonError::into_inner);
        let leads = graph.leads_to_goal();
        let stuck: HashSet<_> = graph
            .numbers
            .iter()
            .filter(|(_, number)| !leads[**number as usize])
            .map(|(hash, _)| *hash)
            .collect();
        (!stuck.is_empty()).then(|| Self { stuck, ..Self::default() })
    }

    /// Whether the earlier search found that the goal cannot be reached from this state.
    pub fn is_stuck(&self, state: &impl Hash) -> bool {
        !self.stuck.is_empty() && self.stuck.contains(&hash(state))
    }
}

fn hash(state: &impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(state)
}

impl Graph {
    fn number<S: Hash>(&mut self, state: &S, is_goal: impl Fn(&S) -> bool) -> u32 {
        let next = u32::try_from(self.numbers.len()).unwrap_or(u32::MAX);
        match self.numbers.entry(hash(state)) {
            Entry::Occupied(known) => *known.get(),
            Entry::Vacant(slot) => {
                slot.insert(next);
                self.goals.extend(is_goal(state).then_some(next));
                next
            }
        }
    }

    /// Returns one flag per state, indexed by state number: whether a goal can be reached from that
    /// state. Follows the transitions backwards, beginning at the goals.
    fn leads_to_goal(&mut self) -> Vec<bool> {
        self.edges.sort_unstable();
        let mut leads = vec![false; self.numbers.len()];
        let mut left = self.goals.clone();
        while let Some(number) = left.pop() {
            if !std::mem::replace(&mut leads[number as usize], true) {
                let first = self.edges.partition_point(|(to, _)| *to < number);
                left.extend(
                    self.edges[first..]
                        .iter()
                        .take_while(|(to, _)| *to == number)
                        .map(|(_, from)| from),
                );
            }
        }
        leads
    }
}
