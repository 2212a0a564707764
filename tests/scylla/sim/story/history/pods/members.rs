//! Members come and go in Kubernetes: the events, the guard's answers, and the cures of the runbook.

use super::{
    platform::NAMESPACE,
    statefulset::{RACK, REPLACE_KEY},
};
use crate::sim::{
    server::{Millis, SECOND},
    story::history::{
        Team,
        rules::Rule,
        script::{Event, FOUNDERS},
        servers::Data,
    },
    world::World,
};
use group0_operator::testing::{
    cli::simulation::Volumes,
    crd::{ConfirmedDead, DueKind, Group0UpgradeStatus, Phase},
    stored::{journal::DatabaseTask, names::Pvc},
};

const LEFT: &str = "ClaimOfRemovedHost";
const UNLISTED: &str = "StatefulSetUnlisted";
/// All that an object can say about a former member that it has never seen in its pod.
const MAY_HAVE_LEFT: &str = "If its node was decommissioned";
/// The status names a fault of the members within this time.
const NAMED_WITHIN: Millis = 60 * SECOND;

impl World<Team> {
    /// Returns the nodes that should have a pod in a StatefulSet of the object.
    pub(super) fn listed(&self) -> impl Iterator<Item = usize> + use<> {
        let set = &self.story.set;
        (0..set.replicas).chain((set.has_rack && self.lists_rack()).then_some(FOUNDERS))
    }

    fn lists_rack(&self) -> bool {
        self.api.object.spec.cluster_ref.stateful_sets.iter().any(|name| name == RACK)
    }

    pub(super) fn live_claim(&self, of: usize) -> Option<Pvc> {
        let pvc = self.story.set.pvcs.get(&of).filter(|pvc| !pvc.is_deleted)?;
        let name = format!("data-{}", self.story.set.name(of).name);

        Some(Pvc { name, uid: pvc.uid.to_string() })
    }

    pub(super) fn change_members(&mut self, event: Event) {
        let set = &self.story.set;
        let is_fourth_free = set.replicas == FOUNDERS && !set.pvcs.contains_key(&FOUNDERS);
        let may_lose_data = self.has_all_data() && set.pvcs.values().all(|it| !it.is_deleted);

        match event {
            Event::ScaleUp if !set.has_rack => self.story.set.replicas = FOUNDERS + 1,
            Event::AddRack if is_fourth_free => self.story.set.has_rack = true,
            Event::ScaleDown => self.retire_fourth_node(),
            Event::Decommission => self.retire_only_the_node(),
            Event::Shrink(count) if count < set.replicas => self.shrink(set.replicas - count),
            Event::LoseVolume(of) if may_lose_data => {
                self.lose_data(of);
                self.delete_claim(of);
                self.delete_pod(of);
            }
            Event::DeleteClaim(of) if may_lose_data => self.try_to_delete_claim(of),
            _ => {}
        }
    }

    /// Follows the runbook: the node leaves, and then its pod, its claim and its rack.
    fn retire_fourth_node(&mut self) {
        if self.cluster.hosts.len() > FOUNDERS && !self.decommission() {
            return;
        }

        let set = &mut self.story.set;
        (set.replicas, set.has_rack) = (set.replicas.min(FOUNDERS), false);
        set.pods.remove(&FOUNDERS);
        self.remove_claim(FOUNDERS);

        if self.lists_rack() {
            self.api.edit().cluster_ref.stateful_sets.pop();
        }
    }

    fn retire_only_the_node(&mut self) {
        let pod = Some(self.story.set.name(FOUNDERS).name);
        let mut members = self.api.object.status.iter().flat_map(|status| &status.members);
        let is_seen = self.is_known(FOUNDERS) || members.any(|member| member.pod_name == pod);

        if self.decommission() {
            self.story.has_left_unseen = !is_seen;
            self.story.servers[FOUNDERS].data = Data::Retired;
            self.await_restart(FOUNDERS);
        }
    }

    fn is_guarded(&self) -> bool {
        self.story.history.start.guards_members
    }

    fn shrink(&mut self, replicas: usize) {
        let before = self.story.set.replicas;

        if self.is_guarded() {
            let object = &self.api.object;
            if !(replicas..before).all(|of| Volumes::may_remove(object, &format!("db-{of}"))) {
                return self.note("the guard refuses the scale-down");
            }

            let member = (replicas..before).find(|of| self.needs_place(*of));
            self.demand(Rule::KeepsQuorum, member.is_none(), || {
                format!("the guard lets the member db-{} lose its pod", member.unwrap())
            });
        }

        self.story.set.replicas = replicas;
    }

    fn try_to_delete_claim(&mut self, of: usize) {
        if self.is_guarded() {
            let pod = self.story.set.name(of).name;
            if !self.volumes(true).may_delete(&self.api.object, &pod) {
                return self.note("the guard refuses the deletion of the claim");
            }

            let is_needed = self.needs_place(of);
            self.demand(Rule::KeepsData, !is_needed, || {
                format!("the guard lets {pod} lose its claim")
            });
        }

        self.delete_claim(of);
    }

    fn delete_claim(&mut self, of: usize) {
        if let Some(pvc) = self.story.set.pvcs.get_mut(&of) {
            pvc.is_deleted = true;
        }
    }

    /// Whether this pod has the data of a member, which may be up, down or still joining.
    fn needs_place(&self, of: usize) -> bool {
        of < self.cluster.hosts.len()
            && !matches!(self.story.servers[of].data, Data::Lost | Data::Retired)
    }

    /// Whether this member has served for so long that the present object must know its pod.
    fn is_known(&self, of: usize) -> bool {
        let Some(host) = self.cluster.hosts.get(of) else { return false };
        let since = host.process.normal_at.max(self.story.object_since);

        self.serves(of) && self.now - since >= NAMED_WITHIN
    }

    /// Judges the end of a pod for which we are responsible.
    pub(super) fn demand_lasting_data(&mut self, of: usize) {
        let loses_data = self.serves(of) && self.live_claim(of).is_none();

        self.demand(Rule::KeepsData, !loses_data, || {
            format!("db-{of} ends with its deleted claim")
        });
    }

    /// Returns the reason of the condition that the members call for.
    fn due_reason(&self) -> Option<&'static str> {
        let (set, members) = (&self.story.set, 0..self.cluster.hosts.len());
        let has_data = |of: usize, data| self.story.servers[of].data == data;

        if members.clone().any(|of| set.wanted().all(|wanted| wanted != of)) {
            Some("MemberWithoutPod")
        } else if members.clone().any(|of| has_data(of, Data::Lost)) {
            Some("EmptyVolume")
        } else if has_data(FOUNDERS, Data::Retired)
            && self.live_claim(FOUNDERS).is_some()
            && self.listed().any(|of| of == FOUNDERS)
        {
            Some(LEFT)
        } else if set.has_rack && !self.lists_rack() && members.contains(&FOUNDERS) {
            Some(UNLISTED)
        } else {
            None
        }
    }

    pub(super) fn demand_named_members(&mut self, status: &Group0UpgradeStatus) {
        let due = self.due_reason();
        if due != self.story.member_fault.0 {
            self.story.member_fault = (due, self.now);
        }

        // The object cannot know where a member has run before it was created.
        let is_excused = self.story.history.has(|event| event == Event::RecreateObject)
            || status
                .members
                .iter()
                .any(|member| member.pod_name.is_none() && due != Some(UNLISTED))
            || (due == Some(LEFT) && self.story.has_left_unseen)
            || self.now - self.story.member_fault.1 < NAMED_WITHIN
            || status.phase == Phase::Recovering;
        let Some(reason) = due.filter(|_| !is_excused) else { return };

        let is_named = member_fault(status).is_some();
        self.demand(Rule::NamesMembers, is_named, || format!("no condition says {reason}"));
    }

    /// Carries out a task of the replacement.
    pub(super) fn carry_out(&mut self, of: usize, task: &DatabaseTask) {
        match task {
            DatabaseTask::Configure { key, value } if key == REPLACE_KEY => {
                let host = value.iter().map(|host| (key.clone(), host.parse().unwrap()));
                self.cluster.settings = host.collect();
            }
            DatabaseTask::Replace { pvcs, .. } => {
                if self.live_claim(of).is_some_and(|pvc| pvcs.contains(&pvc)) {
                    let is_empty = self.story.servers[of].data == Data::Lost;
                    self.demand(Rule::KeepsData, is_empty, || format!("db-{of} loses its data"));

                    // The plugin's own operator has no exemption from the admission policy.
                    let pod = self.story.set.name(of).name;
                    let is_released = self.volumes(true).may_delete(&self.api.object, &pod);
                    self.demand(Rule::Heals, is_released, || format!("{pod} keeps its PVC"));

                    self.note(format!("a new node takes the place of {pod}"));
                    self.delete_claim(of);
                    self.delete_pod(of);
                }
            }
            DatabaseTask::RestartPod { .. } => {
                self.demand(Rule::KeepsQuorum, !self.serves(of), || format!("db-{of} restarts"));
                self.delete_pod(of);
            }
            DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::Refill { .. } => {}
            other => self.demand(Rule::KeepsQuorum, false, || format!("{other:?} is needless")),
        }
    }

    /// Does what a condition or the message says about the members. Returns `false` if that is nothing.
    pub(super) fn cure_members(&mut self, status: &Group0UpgradeStatus) -> bool {
        let conditions = status.conditions.iter().map(|condition| condition.message.as_str());
        let texts = conditions.chain([status.message.as_str()]).collect::<Vec<_>>().join("\n");
        let says = |words: &str| texts.contains(words);

        let replicas =
            self.cluster.hosts.len().min(FOUNDERS + usize::from(!self.story.set.has_rack));
        if says("status.recovery.due")
            && let Some(of) = self.due_retry(status)
        {
            self.note(format!("person: gives db-{of} an empty disk for the next attempt"));
            let is_empty = self.story.servers[of].data == Data::Lost;
            self.demand(Rule::KeepsData, is_empty, || format!("db-{of} loses its data"));
            self.delete_claim(of);
            self.delete_pod(of);
        } else if (says("Raise replicas again") || says("raise it again"))
            && self.story.set.replicas < replicas
        {
            self.note("person: raises replicas again");
            self.story.set.replicas = replicas;
            if says("podManagementPolicy: Parallel") && self.api.is_ordered {
                self.start_in_parallel();
            }
        } else if (says("scale it to zero") || says(MAY_HAVE_LEFT))
            && self.story.servers[FOUNDERS].data == Data::Retired
        {
            self.note("person: removes the pod whose node has left");
            self.retire_fourth_node();
        } else if says("/spec/clusterRef/statefulSets/-")
            && !self.lists_rack()
            && status.phase != Phase::Recovering
        {
            self.note("person: lists the rack");
            self.api.edit().cluster_ref.stateful_sets.push(RACK.into());
        } else if says(&format!(
            "delete -n {NAMESPACE} pvc/data-{}",
            self.story.set.name(FOUNDERS).name
        )) {
            self.note("person: deletes the claim of the former member");
            self.delete_claim(FOUNDERS);
            self.delete_pod(FOUNDERS);
        } else if says("--cascade=orphan -f db-parallel.yaml") && self.api.is_ordered {
            self.start_in_parallel();
        } else if let Some(of) =
            (0..FOUNDERS).find(|of| says(&format!("data-db-{of} is being deleted")))
        {
            return self.start_others(of) || self.rebind_volume(of);
        } else if says("waits for its first join") && self.cluster.hosts.len() == FOUNDERS {
            self.note("person: removes the pod that has not joined");
            self.retire_fourth_node();
        } else if let Some(of) = (0..FOUNDERS).find(|of| {
            let names = [format!("db-{of}"), self.cluster.hosts[*of].id.to_string()];
            names.iter().any(|name| says(&format!("--lost {name}")))
                && self.story.servers[*of].data == Data::Lost
        }) {
            return self.start_others(of) || self.declare_lost(of);
        } else {
            return false;
        }

        true
    }

    /// Returns the pod whose failed replacement the due command begins again.
    fn due_retry(&self, status: &Group0UpgradeStatus) -> Option<usize> {
        let mut due = status.recovery.iter().flat_map(|recovery| &recovery.due);
        let retry = due.find(|command| command.kind == DueKind::RetryReplacement)?;

        self.story.set.number(&retry.pod)
    }

    /// Follows the runbook's row for another node that is down. Returns whether there is work for that.
    fn start_others(&mut self, lost: usize) -> bool {
        let is_down = |of: &usize| *of != lost && !self.serves(*of);
        let Some(of) = (0..self.cluster.hosts.len()).find(is_down) else { return false };

        if !self.would_create(of) {
            self.start_in_parallel();
        }

        self.note(format!("person: delete db-{of}, to start it"));
        self.delete_pod(of);
        true
    }

    fn start_in_parallel(&mut self) {
        self.note("person: recreates the StatefulSet with Parallel");
        (self.api.is_ordered, self.story.history.start.is_ordered) = (false, false);
    }

    /// The manual gives the volume to a new claim, with a restart for which it asks `ok-to-stop`.
    fn rebind_volume(&mut self, of: usize) -> bool {
        if !(0..FOUNDERS).all(|other| other == of || self.serves(other)) {
            return false;
        }

        self.note(format!("person: keeps the volume of db-{of}"));
        self.story.set.pvcs.get_mut(&of).unwrap().is_deleted = false;
        self.story.has_overruled = true;
        self.delete_pod(of);
        true
    }

    /// Writes into the object what `kubectl group0 recover --lost POD` does.
    fn declare_lost(&mut self, of: usize) -> bool {
        let host_id = self.cluster.hosts[of].id.to_string();
        let mut declared = self.api.object.spec.recovery.confirm_dead.iter();
        if declared.any(|dead| dead.host_id == host_id) {
            return false;
        }

        self.note(format!("person: recover --lost db-{of}"));
        let recovery = &mut self.api.edit().recovery;
        recovery.confirm_dead.push(ConfirmedDead { host_id, reason: "its disk is lost".into() });
        true
    }

    /// Whether the cluster has all its members, each in a listed pod and with its data.
    pub(super) fn has_sound_members(&self) -> bool {
        self.due_reason().is_none() && self.all_serve() && self.cluster.settings.is_empty()
    }
}

fn member_fault(status: &Group0UpgradeStatus) -> Option<&str> {
    let reasons = ["MemberWithoutPod", "EmptyVolume", LEFT, UNLISTED];
    let mut present = status.conditions.iter().map(|condition| condition.reason.as_str());

    present.find(|reason| reasons.contains(reason))
}
