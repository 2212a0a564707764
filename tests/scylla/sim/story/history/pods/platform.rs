//! Shows the pods to the operator, and judges each eviction.

use super::statefulset::Pod;
use crate::sim::{
    kubernetes::pod_name,
    server::{Millis, SECOND, machine::inspection},
    story::history::{Team, rules::Rule, script::Flaw, servers::timestamp},
    world::World,
};
use group0_operator::{
    dialect::Observed,
    engine::act::Platform as _,
    model::{
        act::Failure,
        builders::{self, Builder},
        journal::Action,
        observe::{self, Home, Part, PodState, Reach},
    },
};
use group0_testkit::observed::new_pod;

pub const NAMESPACE: &str = "shop";
/// The platform reads so much of the log of a pod.
const CRASH_SHOWS_FOR: Millis = 300 * SECOND;

impl World<Team> {
    pub(in crate::sim::story::history) fn observe_statefulset(&self) -> Observed {
        let set = &self.story.set;
        let ordinals = 0..set.replicas;

        let homes = ordinals.clone().map(|of| (pod_name(of), self.home(of)));
        let probes = ordinals.clone().map(|of| (pod_name(of), self.readiness(of)));
        let reach = Reach {
            hosting: builders::hosting(homes).readiness(probes).build(),
            ..Reach::default()
        };
        let pods = ordinals.map(|of| (of, self.api.pod(of), self.answer(of)));
        let mut observed = self.api.observe(pods, reach, &self.story.git.head.template());

        if let Observed::Scylla(observation) = &mut observed {
            observation.object.namespace = NAMESPACE.into();
            for (of, view) in observation.nodes.values_mut().enumerate() {
                view.pod = match set.pods.get(&of) {
                    Some(pod) => group0_testkit::observed::known(self.shown_pod(of, pod)),
                    None => Part::Unknown("its pod does not exist".into()),
                };
            }
        }

        observed
    }

    fn shown_pod(&self, of: usize, pod: &Pod) -> observe::Pod {
        let has_process = self.cluster.hosts.get(of).is_some_and(|host| host.ended.is_none());

        let state = if pod.end.is_some() {
            PodState::Ending
        } else if pod.revision.has(Flaw::AbsentImage) && self.now - pod.since >= 5 * SECOND {
            PodState::Broken("ErrImagePull".into())
        } else if !pod.has_started {
            PodState::Changing
        } else if has_process || self.story.history.start.is_supervised {
            PodState::Running
        } else {
            PodState::Broken("CrashLoopBackOff".into())
        };

        let template_hash = pod.revision.template();
        observe::Pod { state, template_hash, ..new_pod(pod.uid, false, timestamp(pod.since)) }
    }

    fn home(&self, of: usize) -> Home {
        let team = &self.story;
        let head = &team.git.head;
        let pod = team.set.pods.get(&of);

        let mut inspection = Builder::extending(inspection(&head.file()));
        if self.serves(of) && team.inspected.contains(&pod_name(of)) {
            inspection = self.with_settings(inspection, of, &team.servers[of].revision.file());
        }
        if pod.is_some() && !self.serves(of) {
            let is_final = pod.is_some_and(Pod::is_given_up);
            let is_shown = |at: &Millis| is_final || self.now - at <= CRASH_SHOWS_FOR;
            let crash = team.servers[of].crashed_at.filter(is_shown);
            inspection = inspection.crashed_at(crash.map(timestamp));
        }

        builders::home()
            .images(pod.map_or(head, |pod| &pod.revision).tag(), head.tag())
            .traffic(team.counted.map(|length| self.traffic(of, length)))
            .inspection(inspection.build())
            .build()
    }

    pub(in crate::sim::story::history) fn act_on_statefulset(
        &mut self,
        action: &Action,
    ) -> Option<Result<(), Failure>> {
        let of = action.pod()?.ordinal as usize;
        self.note(format!("operator: {action}"));

        Some(match action {
            Action::Recreate { uid, .. } => self.evict(of, uid).map_err(Failure::Refused),
            Action::Maintain { .. } => Ok(()),
            _ => return None,
        })
    }

    fn ask_webhook(&mut self, of: usize) -> Result<(), String> {
        let (observed, now) = (self.observe_statefulset(), self.now());
        self.story.webhook.judge(&self.api.object, &observed, &pod_name(of), now)
    }

    /// Evicts a pod for the operator.
    fn evict(&mut self, of: usize, uid: &str) -> Result<(), String> {
        if self.story.set.pods.get(&of).is_none_or(|pod| pod.uid.to_string() != uid) {
            return Err("the pod has another UID".into());
        }
        if self.is_ending(of) {
            return Ok(());
        }

        // The platform deletes a pod that the budget holds although it is not Ready.
        if self.readiness(of).is_ok() && !self.budget_allows(of) {
            return Err("the disruption budget allows no eviction now".into());
        }
        self.ask_webhook(of)?;

        let unready = (0..self.story.set.replicas).find(|other| !self.is_available(*other));
        self.demand(Rule::WaitsForReady, !self.is_available(of) || unready.is_none(), || {
            format!("db-{of} is taken while db-{} is not Ready", unready.unwrap())
        });
        self.demand(Rule::PodReturns, self.would_create(of), || {
            format!("db-{of} is taken behind a pod that is not Ready")
        });
        self.demand_quorum(of, |world, other| world.serves(other) && !world.is_ending(other));
        self.demand_approval(of);
        // A pod that is not Ready gets no new clients, and the change may be its cure.
        if self.is_available(of) {
            self.demand_containment(of, &self.story.git.head.clone());
        }

        self.delete_pod(of);
        Ok(())
    }

    /// Judges a new pod for which we are responsible.
    pub(super) fn demand_approval(&mut self, of: usize) {
        let team = &self.story;
        let next = &team.git.head;
        let release = |of: usize| team.servers[of].revision.release;

        // A pod whose server has crashed with the new image has passed that point before.
        let pod = team.set.pods.get(&of).filter(|pod| pod.has_started);
        let has_image = pod.is_some_and(|pod| pod.revision.release >= next.release);

        let mut others = (0..self.cluster.hosts.len()).filter(|other| *other != of);
        let ends_rollback = of < self.cluster.hosts.len()
            && !has_image
            && !next.has(Flaw::AbsentImage)
            && release(of) < next.release
            && others.all(|other| release(other) >= next.release);

        let object = &self.api.object;
        let run_id = object.status.as_ref().map(|status| &status.run_id);
        let is_approved = run_id.is_some() && object.spec.approved_run_id.as_ref() == run_id;

        self.demand(Rule::AsksBeforeNoReturn, !ends_rollback || is_approved, || {
            format!("db-{of} is the last node to get the new release")
        });
    }

    /// Evicts a pod for somebody who drains its machine.
    pub(super) fn drain(&mut self, of: usize) {
        let Some(pod) = self.story.set.pods.get(&of).filter(|pod| pod.end.is_none()) else {
            return;
        };
        let (present, next) = (pod.revision.clone(), self.story.git.head.clone());
        let uid = pod.uid.to_string();

        if !self.budget_allows(of) {
            return self.note("the budget refuses the drain");
        }
        if let Err(reason) = self.ask_webhook(of) {
            return self.note(format!("the webhook refuses the drain: {reason}"));
        }

        // A pod whose eviction the operator has stored gets the change either way.
        let journal = serde_json::json!(self.api.object.status)["journal"].take();
        let turns = journal["roll"]["turns"].as_array().cloned().unwrap_or_default();
        let has_turn = turns.iter().any(|turn| turn["pod"] == uid);

        // No reading shows the file of a server that is down.
        let keeps_file = present.file() == next.file() || !self.serves(of);
        let keeps_all = keeps_file && present.template() == next.template();
        self.demand(Rule::DrainChangesNothing, keeps_all || has_turn, || {
            format!("the drain changes db-{of}")
        });
        self.demand_quorum(of, |world, other| world.serves(other) && !world.is_ending(other));

        self.delete_pod(of);
    }
}
