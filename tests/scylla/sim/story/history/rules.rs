//! The rules that every history must keep, in pods and on machines.

use super::{
    Team,
    git::Revision,
    script::{Event, FOUNDERS, Flaw},
};
use crate::sim::world::World;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    /// No Ready pod is taken while another is not Ready.
    WaitsForReady,
    /// No pod is taken that Kubernetes would not recreate.
    PodReturns,
    /// No stop of ours, and no drain that we permit, takes the quorum away.
    KeepsQuorum,
    /// No act that we take or permit destroys the data of a member.
    KeepsData,
    /// A member without its pod or its volume, and an unlisted rack, have their condition.
    NamesMembers,
    /// No node ends the rollback of a release without an approval.
    AsksBeforeNoReturn,
    /// A drain gives no pod a change.
    DrainChangesNothing,
    /// A change that fails the writes of clients reaches one node.
    HarmStaysAtOneNode,
    /// The result says if no client has tested the change.
    NamesUnwatched,
    /// At the end of a run, each node is well, and runs what was asked for.
    CompleteIsTrue,
    /// A person is asked to accept only a risk that the history has.
    NoFalseHalt,
    /// The planner and its audit agree.
    PassesAudit,
    /// Once Git is right and the faults have ended, printed commands are enough.
    Heals,
}

pub struct Violation {
    pub rule: Rule,
    pub evidence: String,
}

impl World<Team> {
    /// Records the first rule that is broken.
    pub(super) fn demand(&mut self, rule: Rule, holds: bool, evidence: impl FnOnce() -> String) {
        if !holds && self.story.violation.is_none() {
            self.story.violation = Some(Violation { rule, evidence: evidence() });
        }
    }

    /// Judges a stop. `stays` says whether another node serves, and is not about to stop.
    pub(super) fn demand_quorum(&mut self, of: usize, stays: impl Fn(&Self, usize) -> bool) {
        let away = (0..FOUNDERS).find(|other| *other != of && !stays(self, *other));
        let takes_quorum = of < FOUNDERS && self.serves(of) && away.is_some();

        self.demand(Rule::KeepsQuorum, !takes_quorum, || {
            format!("db-{of} stops while db-{} is away", away.unwrap())
        });
    }

    /// Judges a restart that gives a serving node this revision.
    pub(super) fn demand_containment(&mut self, of: usize, next: &Revision) {
        let team = &self.story;
        let fails = |of: usize| team.servers[of].revision.has(Flaw::FailingWrites);

        let spreads = next.has(Flaw::FailingWrites)
            && self.serves(of)
            && !fails(of)
            && (0..self.cluster.hosts.len()).any(|other| self.serves(other) && fails(other));

        // A return to the state in which the cluster has been is a rollback, which nobody watches.
        let is_excused = team.has_overruled || team.have_all_failed_writes;
        let start = &team.history.start;
        let is_watched = (team.is_in_pods && start.requires_clients)
            || (start.has_clients && !team.history.has(|event| event == Event::ClientsGo));

        self.demand(Rule::HarmStaysAtOneNode, !spreads || is_excused || !is_watched, || {
            format!("db-{of} gets the failing writes, too")
        });
    }

    /// Fails if the product asks the person to accept a risk that no event has caused.
    pub(super) fn demand_cause(&mut self, risk: &str, text: &str) {
        let history = &self.story.history;
        let has_lost_clients = history.has(|event| event == Event::ClientsGo);

        let has_cause = match risk {
            "client-errors" => has_lost_clients,
            "unwatched" => has_lost_clients || !history.start.has_clients,
            "crash" => {
                history.start.starved.is_some()
                    || history.has(|event| match event {
                        Event::Crash(_)
                        | Event::Starve(_)
                        | Event::LoseVolume(_)
                        | Event::DeleteClaim(_) => true,
                        // On machines, a restart by somebody else looks like a crash.
                        Event::Drain(_) | Event::Delete(_) => !self.story.is_in_pods,
                        _ => false,
                    })
            }
            "earlier-patch" => true,
            _ => false,
        };

        self.demand(Rule::NoFalseHalt, has_cause, || text.into());
    }
}
