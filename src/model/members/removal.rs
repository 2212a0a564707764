//! Refuses a request that would take a member's pod or volume before that member has left.

use super::runbook;
use crate::model::{
    crd::{Dialect, Group0Upgrade, MemberStatus},
    manual,
};
use std::ops::Range;

/// The annotation of a StatefulSet or a claim with which a person overrules the refusal.
pub(crate) const OVERRULE: &str = "group0.dev/allow-member-loss";

/// The cluster in which a request would remove something.
pub(crate) struct Removal<'a> {
    pub object: &'a Group0Upgrade,
    pub namespace: &'a str,
}

impl Removal<'_> {
    /// Fails if a member has a pod of this StatefulSet with an ordinal that goes.
    pub fn of_pods(
        &self,
        set: &str,
        before: &Range<u32>,
        after: &Range<u32>,
    ) -> Result<(), String> {
        let leaving = |member: &&MemberStatus| {
            let pod = member.pod_name.as_deref().and_then(|pod| pod.rsplit_once('-'));
            let ordinal =
                pod.filter(|(name, _)| *name == set).and_then(|(_, end)| end.parse().ok());
            ordinal.is_some_and(|ordinal| before.contains(&ordinal) && !after.contains(&ordinal))
        };

        let mut members: Vec<_> = self.members().iter().filter(leaving).collect();
        if members.is_empty() {
            return Ok(());
        }
        members.sort_by_key(|member| member.pod_name.as_ref().map(|pod| (pod.len(), pod)));

        let steps: Vec<_> = members.into_iter().rev().map(|member| self.way_out(member)).collect();
        Err(format!(
            "The StatefulSet {set} would lose pods whose nodes are still members, and these would \
             count as down. Let them leave first, one after the other:\n{}\n{}",
            steps.join("\n"),
            self.ending("statefulset", set)
        ))
    }

    /// Fails if a member that answers has its data in this claim, which is bound to `volume`.
    pub fn of_claim(&self, claim: &str, volume: &str) -> Result<(), String> {
        let uses_it = |member: &&MemberStatus| {
            member.answers
                && member.volumes.iter().any(|own| own.claim == claim && own.name == volume)
        };
        let Some(member) = self.members().iter().find(uses_it) else { return Ok(()) };

        Err(format!(
            "The claim {claim} has the data of the living member {}, which would be lost when its \
             pod ends. Let that node leave first:\n{}\n{}",
            member.host_id,
            self.way_out(member),
            self.ending("pvc", claim)
        ))
    }

    /// A recovery has a plan of its own for pods and claims.
    fn members(&self) -> &[MemberStatus] {
        let Some(status) = &self.object.status else { return &[] };
        let is_recovering = status.journal.as_ref().is_some_and(|journal| {
            journal.active_recovery().is_some() || journal.active_database_recovery().is_some()
        });

        if is_recovering { &[] } else { &status.members }
    }

    fn way_out(&self, member: &MemberStatus) -> String {
        let (namespace, host) = (self.namespace, &member.host_id);
        let pod = member.pod_name.as_deref().unwrap_or(host);
        if !member.answers {
            return format!("  # {pod} does not answer. Start it, or remove its host {host}.");
        }

        match self.object.spec.cluster_ref.dialect {
            Dialect::ScyllaDb => {
                format!("  kubectl exec -n {namespace} {pod} -- nodetool decommission")
            }
            // The image has no shell, and the node accepts this request only from its own machine.
            Dialect::Group0 => format!(
                "  kubectl port-forward -n {namespace} pod/{pod} 10000 & sleep 3; curl -X POST \
                 localhost:10000/storage_service/decommission; kill $!"
            ),
        }
    }

    fn ending(&self, kind: &str, name: &str) -> String {
        format!(
            "See {}. To overrule this: kubectl annotate -n {} {kind}/{name} {OVERRULE}=true",
            manual::link(runbook(self.object.spec.cluster_ref.dialect)),
            self.namespace
        )
    }
}
