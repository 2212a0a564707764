//! Shows the pods to the operator, and judges each eviction.

use super::statefulset::{Pod, RACK};
use crate::sim::{
    observations::{crash, image},
    server::{Host, Millis, SECOND, machine::inspection},
    story::history::{
        Team,
        rules::Rule,
        script::{FOUNDERS, Flaw},
        servers::timestamp,
    },
    world::World,
};
use group0_operator::testing::{
    cli::simulation::{BoundPvc, Volumes},
    crd::{Diagnostic, Group0Upgrade, Level},
    observation::{self, HostId, Part, PodState, Set},
    reconcile::{act::Platform as _, database::Observed},
    scylla::{
        NodeView,
        instance::{Instance, Space},
        inventory::{Pods, RemoteNode},
    },
    stored::journal::{Action, DatabaseTask, Failure},
};
use group0_testkit::observed::{known, new_pod};
use std::iter::empty;

pub const NAMESPACE: &str = "shop";
/// The platform reads so much of the log of a pod.
const CRASH_SHOWS_FOR: Millis = 300 * SECOND;

impl World<Team> {
    pub(in crate::sim::story::history) fn observe_statefulset(&self) -> Observed {
        self.observe_sets(&self.api.object)
    }

    /// Reads the pods of the StatefulSets that this object lists.
    fn observe_sets(&self, object: &Group0Upgrade) -> Observed {
        let set = &self.story.set;
        let lists_rack = object.spec.cluster_ref.stateful_sets.iter().any(|name| name == RACK);
        let listed = set.wanted().filter(|of| lists_rack || !set.is_in_rack(*of));

        let mut observation = self.api.observation(empty(), &self.story.git.head.template());
        observation.object.namespace = NAMESPACE.into();
        observation.nodes = listed.clone().map(|of| (set.name(of), self.view(of))).collect();
        if lists_rack && let Part::Known { value, .. } = &observation.sets[0] {
            observation.sets.push(known(Set { name: RACK.into(), ..value.clone() }));
        }

        for (name, view) in &observation.nodes {
            if let Some(observation::Pod { state: PodState::Broken(why), .. }) = view.pod.known() {
                let fault = [Diagnostic::new(Level::Fault, "container", why)].into_iter().collect();
                observation.environment.diagnostics.insert(name.name.clone(), fault);
            }
        }

        let mut pods = Pods::new(observation, &object.spec.cluster_ref);
        pods.instances = listed.clone().map(|of| (set.name(of), self.instance(of))).collect();
        pods.readiness = listed.clone().map(|of| (set.name(of), self.readiness(of))).collect();
        for (of, host) in self.cluster.hosts.iter().enumerate() {
            if listed.clone().all(|other| other != of) {
                let node =
                    RemoteNode { address: host.address(), node: self.answer(of), refuses: false };
                pods.remote.insert(HostId(host.id), node);
            }
        }

        let mut observed = Observed::Scylla(pods);
        if !self.story.history.hides_volumes {
            self.volumes(lists_rack).show(object, &mut observed);
        }
        observed
    }

    fn view(&self, of: usize) -> NodeView {
        let pod = match self.story.set.pods.get(&of) {
            Some(pod) => known(self.shown_pod(of, pod)),
            None => Part::Unknown("its pod does not exist".into()),
        };

        NodeView { pod, node: self.answer(of) }
    }

    pub(super) fn volumes(&self, lists_rack: bool) -> Volumes {
        let set = &self.story.set;
        let mut volumes = Volumes::default();

        for (of, pvc) in &set.pvcs {
            let volume = format!("volume-{}", pvc.uid);
            volumes.pvcs.insert(
                set.name(*of).name,
                BoundPvc { volume, is_deleted: pvc.is_deleted, created_at: None },
            );
        }
        if set.has_rack && !lists_rack {
            // The address of a pod that has never run a node is that of no member.
            let address =
                self.cluster.hosts.get(FOUNDERS).map_or("192.0.2.1".into(), Host::address);
            volumes.neighbours.insert(set.name(FOUNDERS).name, address.parse().unwrap());
        }

        volumes
    }

    fn shown_pod(&self, of: usize, pod: &Pod) -> observation::Pod {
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
        observation::Pod { state, template_hash, ..new_pod(pod.uid, false, timestamp(pod.since)) }
    }

    fn instance(&self, of: usize) -> Instance {
        let team = &self.story;
        let head = &team.git.head;
        let pod = team.set.pods.get(&of);

        let mut file = head.file();
        file.extend(
            self.cluster.settings.iter().map(|(key, host)| (key.clone(), host.to_string())),
        );

        let mut inspection = inspection(&file);
        if self.serves(of) && team.inspected.contains(&team.set.name(of)) {
            self.add_settings(&mut inspection, of, &team.servers[of].revision.file());
        }
        if pod.is_some() && !self.serves(of) {
            let is_final = pod.is_some_and(Pod::is_given_up);
            let is_shown = |at: &Millis| is_final || self.now - at <= CRASH_SHOWS_FOR;
            let crashed_at = team.servers[of].crashed_at.filter(is_shown);
            inspection.start_failure = crashed_at.map(timestamp).map(crash);
        }

        Instance {
            pvcs: Vec::from_iter(self.live_claim(of)),
            emptied_at: team.set.pvcs.get(&of).map(|pvc| timestamp(pvc.since)),
            image: image(pod.map_or(head, |pod| &pod.revision).tag(), head.tag()),
            traffic: team.counted.map(|length| self.traffic(of, length)),
            inspection: Some(inspection),
            space: Some(Ok(Space { free: Some(1 << 40), ..Space::default() })),
            ..Instance::default()
        }
    }

    pub(in crate::sim::story::history) fn act_on_statefulset(
        &mut self,
        action: &Action,
    ) -> Option<Result<(), Failure>> {
        let of = self.story.set.number(&action.pod()?.name)?;
        self.note(format!("operator: {action}"));

        Some(match action {
            Action::Recreate { uid, .. } => self.evict(of, uid).map_err(Failure::Refused),
            Action::Maintain { .. } => Ok(()),
            Action::RecoverDatabase { task: DatabaseTask::Replace { .. }, .. }
                if self.story.history.loses_replacement =>
            {
                self.story.history.loses_replacement = false;
                self.pass(60 * SECOND);
                Err(Failure::Unknown("the API server does not answer".into()))
            }
            Action::RecoverDatabase { task, .. } => {
                self.carry_out(of, task);
                Ok(())
            }
            _ => return None,
        })
    }

    fn ask_webhook(&mut self, of: usize) -> Result<(), String> {
        // The webhook also reads the StatefulSets that the status names as unlisted.
        let mut object = self.api.object.clone();
        let unlisted =
            object.status.iter().flat_map(|status| status.unlisted_stateful_sets.clone());
        object.spec.cluster_ref.stateful_sets.extend(unlisted);

        let (observed, now) = (self.observe_sets(&object), self.now());
        self.story.webhook.judge(&object, &observed, &self.story.set.name(of), now)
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

        let unready = self.listed().find(|other| !self.is_available(*other));
        self.demand(Rule::WaitsForReady, !self.is_available(of) || unready.is_none(), || {
            format!("db-{of} is taken while db-{} is not Ready", unready.unwrap())
        });
        self.demand(Rule::PodReturns, self.would_create(of), || {
            format!("db-{of} is taken behind a pod that is not Ready")
        });
        self.demand_quorum(of, |world, other| world.serves(other) && !world.is_ending(other));
        self.demand_lasting_data(of);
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
        self.demand_lasting_data(of);
        self.demand_quorum(of, |world, other| world.serves(other) && !world.is_ending(other));

        self.delete_pod(of);
    }
}
