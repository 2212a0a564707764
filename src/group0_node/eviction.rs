//! Decides whether the pod of a `group0-node` may be evicted. A disruption budget counts pods, and so
//! misses a voter that has none.

use super::{node::ObservedNode, quorum::Voters};
use crate::{
    crd::Group0Upgrade,
    observation::{HostId, UpgradeState},
    stored::journal::Action,
};
use std::collections::{BTreeMap, BTreeSet};

/// Fewer voters have no majority during any restart, so only the budget judges them.
const VOTERS_MIN: usize = 3;

/// The question about one pod.
pub(crate) struct Eviction<'a> {
    pub object: &'a Group0Upgrade,
    pub pod: &'a str,
}

impl Eviction<'_> {
    /// Whether the operator evicts this pod itself. It has then applied its own rules.
    pub fn is_planned(&self) -> bool {
        let journal = self.object.status.as_ref().and_then(|status| status.journal.as_ref());
        let mut intents = journal.iter().flat_map(|journal| &journal.intents);

        intents.any(|intent| {
            matches!(&intent.action, Action::Recreate { node, .. } if node.name == self.pod)
        })
    }

    /// Returns the voter whose stop must be reserved, if the pod has one that works. `answers` and
    /// `stopping` name pods.
    pub fn judge(
        &self,
        answers: &BTreeMap<String, ObservedNode>,
        stopping: &BTreeSet<String>,
    ) -> Result<Option<HostId>, String> {
        if answers.is_empty() {
            return Err("No node answers, so the state of group 0 is unknown.".into());
        }

        let removed: BTreeSet<_> =
            answers.values().flat_map(|node| &node.evidence.removed).collect();
        let members = || answers.iter().filter(|(_, node)| !removed.contains(&node.host));
        let voters = Voters::among(members().map(|(_, node)| node));
        let Some(voters) = voters.filter(|voters| voters.hosts.len() >= VOTERS_MIN) else {
            return Ok(None);
        };
        let Some(host) = self.living_host(answers).filter(|host| voters.hosts.contains(host))
        else {
            return Ok(None);
        };

        let stays = |(pod, node): &(&String, &ObservedNode)| {
            let takes_part =
                voters.hosts.contains(&node.host) && node.state != Ok(UpgradeState::Recovery);
            takes_part && node.host != host && !stopping.contains(*pod)
        };
        let left = members().filter(stays).count();
        if voters.is_majority(left) {
            return Ok(Some(host));
        }

        Err(format!(
            "Only {left} of {} voters of group 0 would be up, which is not a majority. Wait for \
             the others, or remove those that are lost: `kubectl group0 status` names them.",
            voters.hosts.len()
        ))
    }

    /// Returns the host in the pod, if it answers or a peer sees it up.
    fn living_host(&self, answers: &BTreeMap<String, ObservedNode>) -> Option<HostId> {
        if let Some(node) = answers.get(self.pod) {
            return Some(node.host);
        }

        let members = &self.object.status.as_ref()?.members;
        let former = members.iter().filter(|member| member.pod_name.as_deref() == Some(self.pod));
        let is_seen_up = |host: &HostId| {
            answers.values().any(|node| node.peers.get(host).is_some_and(|peer| peer.up))
        };

        former.filter_map(|member| member.host_id.parse().ok().map(HostId)).find(is_seen_up)
    }
}
