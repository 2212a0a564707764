//! Lets a simulated Kubernetes ask the eviction webhook, and take the measurements of a plan.

use crate::{
    crd::Group0Upgrade,
    observation::{NodeName, PodState},
    plan::Plan,
    reconcile::database::Observed,
    scylla::{
        eviction::{Eviction, Grant, ReplacementPod, Stops},
        input::PlanInput,
        instance::Inspection,
        inventory::Inventory,
        observation::answers,
        request::PlanRequest,
        state::State,
    },
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Returns the length of the count of clients for which a plan asks, and the pods whose
/// `system.config` it needs.
pub fn measurements(plan: &Plan) -> (Option<Duration>, BTreeSet<NodeName>) {
    let needs = &plan.report.needs;
    (needs.traffic, needs.machines.clone())
}

/// The rules and the grants of the webhook. It reads the cluster as the operator does.
#[derive(Default)]
pub struct Webhook {
    grants: Vec<Grant>,
}

impl Webhook {
    /// Fails with the reason why this pod must not be evicted.
    pub fn judge(
        &mut self,
        object: &Group0Upgrade,
        observed: &Observed,
        pod: &NodeName,
        now: Timestamp,
    ) -> Result<(), String> {
        let Observed::Scylla(pods) = observed else {
            return Ok(());
        };

        let request = &PlanRequest::of_spec(&object.spec, pods.observed.object.generation);
        let stored = object.status.as_ref().and_then(|status| status.journal.as_deref());
        let journal = &stored.cloned().unwrap_or_default();
        let state = &State::load(journal, &request.recovery);
        let input = PlanInput { request, inventory: &Inventory::of_pods(pods), state, now };
        self.answer(&Eviction { object, pod: &pod.name }, &input, pod)
    }

    fn answer(
        &mut self,
        eviction: &Eviction<'_>,
        input: &PlanInput<'_>,
        name: &NodeName,
    ) -> Result<(), String> {
        let Some(pod) = input.pod(name).filter(|pod| pod.state != PodState::Ending) else {
            return Ok(());
        };

        if eviction.guards_changes() {
            let set = input
                .racks()
                .ok_or("it is no pod")?
                .get(name.rack)
                .map_err(|blocker| blocker.to_string())?;
            let file = input.inventory.inspection(name).and_then(Inspection::file);

            let replacement = ReplacementPod {
                of: pod.uid.clone(),
                keeps_template: pod.template_hash == set.template_hash,
                template: set.template_hash.clone(),
                file: file.ok_or("its file is unknown")?.fingerprint(),
            };
            eviction.of_change(&replacement, input.now)?;
        }
        if let Some(answer) = eviction.at_once(pod.state == PodState::Running, false, input.now) {
            return answer;
        }

        let cluster_facts = answers::cluster_facts(input);
        let view = answers::view(input, &cluster_facts).ok_or("no node answers")?;

        let mut deleted = BTreeSet::new();
        let mut uids = BTreeMap::new();
        for name in input.inventory.names() {
            let Some(pod) = input.pod(name) else { continue };
            uids.insert(name.name.clone(), pod.uid.clone());
            if pod.state == PodState::Ending {
                deleted.insert(name.name.clone());
            }
        }

        let stops = Stops {
            began: input.now,
            deleted: &deleted,
            uids: &uids,
            grants: &self.grants,
            is_discarded: false,
        };
        if let Some(grant) = eviction.judge(&view, &stops)? {
            self.grants.retain(|earlier| earlier.host != grant.host);
            self.grants.push(grant);
        }

        Ok(())
    }
}
