//! Plays a history in Kubernetes. The operator works, and a person follows its status at the end.

mod members;
mod platform;
mod statefulset;

pub use statefulset::StatefulSet;

use super::{
    Team,
    git::Release,
    rules::Rule,
    script::{Event, FOUNDERS},
};
use crate::sim::{
    server::{Millis, SECOND},
    world::World,
};
use group0_operator::testing::{
    cli::simulation,
    crd::{Group0UpgradeStatus, Phase},
    reconcile::operator::Reconciled,
};
use group0_testkit::observed::scylla_spec;
use platform::NAMESPACE;
use serde_json::json;
use std::collections::BTreeSet;

/// The person follows a message once it has stood for this time.
const PATIENCE: Millis = 60 * SECOND;
/// A node that does not return fails after 30 minutes.
const HEALS_WITHIN: Millis = 50 * 60 * SECOND;

impl World<Team> {
    pub(super) fn play_in_pods(&mut self) {
        self.api.is_ordered = self.story.history.start.is_ordered;
        self.create_object();
        if let Some(of) = self.story.history.start.starved {
            self.starve(of);
            self.await_restart(of);
            self.pass(60 * SECOND);
        }
        for _ in 0..4 {
            self.tend();
        }

        self.schedule_events();
        while !self.plan.is_empty() && self.story.violation.is_none() {
            self.tend();
        }

        self.make_right();
        self.heal_pods();
    }

    fn create_object(&mut self) {
        let mut spec = json!(scylla_spec());
        spec["rollout"] =
            json!({"enabled": true, "requireClients": self.story.history.start.requires_clients});
        spec["pacing"]["bakeSeconds"] = 10.into();
        if self.story.history.start.is_automatic {
            spec["recovery"] = json!({"mode": "Automatic", "deadAfter": "30s"});
        }
        spec["deadlines"]["podReady"] = "60s".into();

        // Git keeps the list of the StatefulSets.
        spec["clusterRef"]["statefulSets"] = json!(self.api.object.spec.cluster_ref.stateful_sets);

        *self.api.edit() = serde_json::from_value(spec).unwrap();
        self.story.object_since = self.now;
        self.api.object.status = None;
    }

    /// Reconciles once, and takes the measurements that the plan needs.
    fn tend(&mut self) -> Option<Group0UpgradeStatus> {
        let outcome = self.reconcile();
        (self.story.counted, self.story.inspected) = (None, BTreeSet::new());
        let Some(Reconciled::Planned(plan, status)) = outcome else {
            self.pass(SECOND);
            return None;
        };

        let line = format!("{} {}: {}", status.phase, status.blocked_by, status.message);
        self.note(line);
        self.judge_status(&status);

        let (count, inspected) = simulation::measurements(&plan);
        let pause = match count {
            Some(length) => length.as_millis().try_into().unwrap(),
            None => self.until(plan.reconcile_at).clamp(2 * SECOND, 10 * SECOND),
        };
        self.pass(pause);
        (self.story.counted, self.story.inspected) = (count, inspected);

        Some(*status)
    }

    fn judge_status(&mut self, status: &Group0UpgradeStatus) {
        self.demand(Rule::PassesAudit, status.blocked_by != "AuditFailed", || {
            status.message.clone()
        });
        self.demand_named_members(status);
        if status.phase != Phase::Complete {
            return;
        }

        let wrong = self.listed().find(|of| !self.is_as_in_git(*of));
        self.demand(Rule::CompleteIsTrue, wrong.is_none(), || {
            format!("db-{} is not Ready, or differs from Git", wrong.unwrap())
        });

        let history = &self.story.history;
        let had_clients =
            history.start.has_clients || history.has(|event| event == Event::ClientsCome);
        if !had_clients && let Some(run) = status.history.last() {
            let run = json!(run);
            let is_silent = run["result"] == "RolledOut" && run["unwatched"].is_null();
            self.demand(Rule::NamesUnwatched, !is_silent, || run.to_string());
        }
    }

    fn is_as_in_git(&self, of: usize) -> bool {
        let head = &self.story.git.head;
        let pod = self.story.set.pods.get(&of);

        self.is_available(of)
            && pod.is_some_and(|pod| {
                pod.revision.template() == head.template() && pod.revision.file() == head.file()
            })
    }

    pub(super) fn step_in_pods(&mut self) {
        self.run_statefulset();
    }

    pub(super) fn happen_in_pods(&mut self, event: Event) {
        match event {
            Event::Drain(of) => self.drain(of),
            Event::Delete(of) => self.delete_pod(of),
            Event::Unready(of) => drop(self.story.set.unready.insert(of)),
            Event::Crash(of) if self.serves(of) => {
                self.stop_server(of, false);
                self.await_restart(of);
            }
            Event::Starve(of) if self.serves(of) => {
                self.starve(of);
                self.await_restart(of);
            }
            Event::EndFaults => self.story.set.unready.clear(),
            Event::RecreateObject => self.create_object(),
            Event::RestartOperator => self.story.is_doomed = true,
            Event::Approve => self.approve(),
            Event::Hurry => {
                if let Some(status) = &self.api.object.status {
                    self.accept(format!("urgent@{}", status.run_id));
                }
            }
            _ => self.change_members(event),
        }
    }

    fn approve(&mut self) {
        if let Some(status) = self.api.object.status.clone()
            && status.blocked_by == "AwaitingApproval"
        {
            if status.recovery.is_some_and(|recovery| !recovery.plan_hash.is_empty()) {
                self.api.approve_recovery();
            }
            self.api.edit().approved_run_id = Some(status.run_id);
        }
    }

    fn accept(&mut self, consent: String) {
        self.story.has_overruled = true;
        self.api.edit().rollout.as_mut().unwrap().accept.push(consent);
    }

    fn heal_pods(&mut self) {
        let deadline = self.now + HEALS_WITHIN;
        let mut shown = (String::new(), self.now);
        let mut last_message = String::new();

        while self.now < deadline && self.story.violation.is_none() {
            let Some(status) = self.tend() else { continue };
            let is_complete = status.phase == Phase::Complete && status.blocked_by.is_empty();
            if is_complete && self.has_sound_members() {
                return;
            }

            if shown.0 != status.blocked_by {
                shown = (status.blocked_by.clone(), self.now);
            } else if status.blocked_by == "AwaitingApproval" {
                self.approve();
            } else if self.now - shown.1 >= PATIENCE && self.follow(&status) {
                shown.1 = self.now;
            }
            last_message = format!("{}: {}", status.blocked_by, status.message);
        }

        self.demand(Rule::Heals, false, || last_message);
    }

    /// Does what the status prints. Returns `false` if it has nothing to do.
    fn follow(&mut self, status: &Group0UpgradeStatus) -> bool {
        if self.cure_members(status) {
            return true;
        }

        let (message, set) = (&status.message, &self.story.set);
        let deletes = |of: &usize| {
            message.contains(&format!("delete -n {NAMESPACE} pod/{}", set.name(*of).name))
        };
        if let Some(of) = (0..=FOUNDERS).find(deletes) {
            self.note(format!("person: delete db-{of}"));
            if !message.contains("may end the rollback") {
                self.demand_approval(of);
            }
            self.demand_lasting_data(of);
            self.delete_pod(of);
            return true;
        }

        let suffix = format!("@{}", status.run_id);
        if let Some(consent) = message.split(' ').find(|word| word.ends_with(&suffix)) {
            self.note(format!("person: accept {consent}"));
            self.demand_cause(consent.trim_end_matches(&suffix), message);
            self.accept(consent.into());
            return true;
        }

        let is_named = |release: &Release| {
            let mut orders = ["Commit", "the image of"].into_iter();
            orders.any(|order| message.contains(&format!("{order} {} again", release.version())))
        };
        if let Some(release) = Release::ALL.into_iter().find(is_named) {
            self.note(format!("person: commit {}", release.version()));
            self.story.git.head.release = release;
            return true;
        }

        false
    }
}
