//! The steps for a lost minority: the snapshots, and those steps of a recovery that follow the new group 0.

use super::{LeaderRecovery, find};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        procedure::pods::is_pod,
        recovery::{
            RecoveryPlan, Situation,
            refusal::RecoveryReason,
            safety_snapshot,
            steps::{RecoveryStep, StepKind, isolate},
            survivors::Survivor,
        },
        release::Release,
    },
    stored::journal::{LeaderPlan, RecoveryState},
};

impl<'a> LeaderRecovery<'a> {
    /// Any survivor can take the requests. That with the oldest release sends none that another lacks.
    pub fn of_minority(
        situation: &'a Situation<'a>,
        survivors: &'a [Survivor<'a>],
    ) -> Option<Self> {
        let approved = situation.begun.as_ref().and_then(|begun| begun.led.as_ref());
        let oldest = survivors.iter().min_by_key(|node| node.facts.version.parse::<Release>().ok());
        let leader = approved.and_then(|led| find(survivors, led.leader.0)).or(oldest)?;

        let former = leader.facts.group?;
        Some(Self { situation, survivors, leader, former, new_release: None, keeps_group: true })
    }

    pub(super) fn steps_for_minority(&self, led: &LeaderPlan) -> Vec<RecoveryStep> {
        let supervisor = self.situation.supervisor;
        let names: Vec<_> = led.fates.values().map(|fate| fate.node.clone()).collect();
        let has_begun = self.journal().is_some_and(RecoveryState::is_irreversible);

        // After an exclusion, an empty pod that tries to join would become a further member. Its
        // replacement excludes the host, too.
        let is_one_pod = supervisor.keeps_places
            && led.fates.len() == 1
            && led.fates.values().all(|fate| fate.is_replaced);

        let mut changes = Vec::new();
        if !is_one_pod {
            changes.push(self.exclusion(led));
        }
        changes.extend(self.refill(led));
        changes.push(self.verification(led));
        changes.retain(|step| !step.orders.is_empty());

        let mut steps = vec![isolate(&names, supervisor, has_begun, self.survivors)];
        let place = (StepKind::TakeSnapshots, self.snapshot_tag());
        let holders = self.all().filter(|node| !has_begun || self.has_snapshot(node));
        steps.extend(safety_snapshot::step(self.situation, holders, place, has_begun));
        steps.extend(self.audit_writes());
        steps.extend(changes.into_iter().map(RecoveryStep::irreversible));
        steps
    }

    /// A new node has none, and neither has a survivor if a former release has begun the replacement.
    fn has_snapshot(&self, node: &Survivor<'_>) -> bool {
        self.journal().is_some_and(|begun| begun.has_snapshot(node.name))
    }

    /// Refuses a plan that needs a new node for a host without a pod.
    pub fn lacking_place(&self, plan: &RecoveryPlan) -> Option<RecoveryReason> {
        let fates = plan.led.iter().flat_map(|led| &led.fates);
        let unplaced = fates.filter(|(_, fate)| fate.is_replaced && !is_pod(&fate.node));
        let hosts: Vec<_> = unplaced.map(|(host, _)| host.to_string()).collect();
        if hosts.is_empty() || !self.situation.supervisor.keeps_places {
            return None;
        }

        let message = "The replicas of this host need a new node, but no pod is known to be its \
                       place. If you have lowered replicas, raise it again. If its StatefulSet is \
                       not in spec.clusterRef.statefulSets, add it. If a further pod still \
                       waits for its first join, remove that pod first. To remove the host instead, \
                       first lower the replication of the keyspaces.";
        Some(RecoveryReason::new(RefusalCode::UnknownState, hosts, message))
    }
}
