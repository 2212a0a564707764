//! Checks what a restart does besides the outage: the stop hook, and the configuration of the next
//! start.

use super::{
    StopCheck,
    verdict::{StopCode, Verdict, WarningCode},
};
use crate::{
    plan::finding::Code,
    scylla::{
        cluster::{layout_reasons::REMOVE_HOOK, members::Member},
        facts::{cluster::UnusableFile, gossip_key::disables_raft, node::Facts, pod::PodFacts},
        findings::storage,
        instance::{FileSource, Layout},
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

impl StopCheck<'_> {
    pub(super) fn check_next_start(
        &self,
        hosts: &BTreeSet<Uuid>,
        members: &[&Member],
        verdict: &mut Verdict,
    ) {
        if !self.view.reference.is_group0_node() {
            self.check_stop_hooks(members, verdict);
            self.warn_of_unread_configuration(members, verdict);
        }

        if self.begins_schema_move(hosts) && !self.allows(Code::SchemaNotOnRaft) {
            let message = "This restart would begin the upgrade of the schema to Raft, which \
                           cannot be undone: it gives consistent_cluster_management to the last \
                           node without it. Approve a Group0Upgrade with spec.rollout, or set that \
                           key to false. To upgrade by hand, ask ok-to-stop with --allow \
                           SchemaNotOnRaft.";
            verdict.refuse(StopCode::Unhealthy, message);
        }
    }

    fn pod(&self, member: &Member) -> Option<&PodFacts> {
        self.view.cluster_facts.pods.get(&member.node)
    }

    fn layout(&self, member: &Member) -> Option<&Layout> {
        self.pod(member)?.layout.as_ref()
    }

    /// The findings leave out the volumes of a node that is down, because its replacement deletes them on purpose.
    pub(super) fn check_volumes(&self, members: &[&Member], verdict: &mut Verdict) {
        for member in members.iter().filter(|member| member.failure.is_some()) {
            let Some(volumes) = self.layout(member).and_then(|layout| layout.storage.as_ref())
            else {
                continue;
            };

            let mut pvcs = volumes.pvcs.iter().flat_map(BTreeMap::keys);
            if let Some(finding) = pvcs.find_map(|pvc| storage::of_pvc(volumes, pvc)) {
                let message =
                    format!("A restart of {} would lose its node. {}", member.node, finding.text());
                verdict.refuse(StopCode::Unhealthy, message);
            }
        }
    }

    fn check_stop_hooks(&self, members: &[&Member], verdict: &mut Verdict) {
        if self.allows(Code::StopHook) {
            return;
        }

        for member in members.iter().filter(|member| !member.state.is_dead()) {
            if let Some(container) = self.layout(member).and_then(Layout::decommissioning_container)
            {
                let message = format!(
                    "StopHook: In {}, a stop hook of the container {container} decommissions the \
                     node, which then never starts again. {REMOVE_HOOK}",
                    member.node
                );
                verdict.refuse(StopCode::Unhealthy, message);
            }
        }
    }

    fn warn_of_unread_configuration(&self, members: &[&Member], verdict: &mut Verdict) {
        let cluster_facts = self.view.cluster_facts;

        let is_unread = |pod: &PodFacts| {
            let is_of_image =
                pod.layout.as_ref().is_some_and(|layout| layout.file == FileSource::Image);
            pod.file.is_none() && !is_of_image
        };
        if members.iter().filter_map(|member| self.pod(member)).any(is_unread) {
            let message = "The scylla.yaml of the pod's next start was not read. That needs a \
                           ConfigMap that you may get.";
            verdict.warn(WarningCode::Configuration, message);
        }

        // A roll judges the next start itself.
        if cluster_facts.is_of_roll {
            return;
        }

        let answering = || members.iter().filter(|member| member.answers());
        let without_file =
            answering().find(|member| !cluster_facts.files.contains_key(&member.node));
        if let Some(Member { node, .. }) = without_file
            && cluster_facts.pods.is_empty()
        {
            let cause = match cluster_facts.unusable_files.get(node) {
                Some(UnusableFile::Unread(error)) => {
                    format!("On {node}, scylla.yaml was not read: {error}")
                }
                Some(UnusableFile::InvalidYaml { path, .. }) => {
                    format!("On {node}, {path} is not valid YAML")
                }
                None => "To read scylla.yaml, add --ssh".into(),
            };
            let message = format!("The running settings are assumed for the next start. {cause}.");
            verdict.warn(WarningCode::Configuration, message);
        }

        let mut storages = answering().filter_map(|member| self.layout(member)?.storage.as_ref());
        if let Some(error) = storages
            .find_map(|storage| storage.pvcs.as_ref().err().or(storage.unread_volumes.as_ref()))
        {
            let message = format!("It is unknown whether the PVCs outlast the pod: {error}.");
            verdict.warn(WarningCode::Configuration, message);
        }
    }

    /// Whether these pods are the last that run without Raft, and would start with it.
    fn begins_schema_move(&self, hosts: &BTreeSet<Uuid>) -> bool {
        let gets_raft = |node: &&Facts| {
            let pod = self.view.cluster_facts.pods.get(&self.view.name(node.host_id));
            let flag = pod.and_then(PodFacts::raft_flag);
            hosts.contains(&node.host_id) && flag.is_some_and(|flag| !disables_raft(flag, node))
        };

        let without_raft: Vec<_> = self.view.facts().filter(|node| node.disables_raft).collect();
        !without_raft.is_empty() && without_raft.iter().all(gets_raft)
    }
}
