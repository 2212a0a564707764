//! The safety rules for plans on `group0-node`. They use none of the planner's conclusions.

mod recovery;

use super::node::{NodeView, Observation, ObservedNode};
use crate::{
    crd::{Group0UpgradeSpec, Mode, RecoveryMode},
    observation::{HostId, KubernetesNode, NodeName, Part, PlanState, PodState, UpgradeState},
    plan::Plan,
    stored::journal::{Action, Journal},
};
use k8s_openapi::jiff::Timestamp;

/// Returns the rules that the plan breaks.
pub(crate) fn audit(
    spec: &Group0UpgradeSpec,
    observed: &Observation,
    before: &Journal,
    plan: &Plan,
    now: Timestamp,
) -> Vec<String> {
    let audit = Audit { spec, observed, before, plan, now };
    let rules = [
        audit.no_action_of_scylla(),
        audit.one_restart_at_once(),
        audit.other_nodes_serve(),
        audit.pod_was_observed(),
        audit.no_recreation_after_no_return(),
        audit.ready_for_no_return(),
        audit.proceeds_after_no_return(),
        audit.nodes_obey_this_epoch(),
        audit.removed_hosts_are_lost(),
        audit.deleted_volume_has_no_member(),
        audit.earlier_actions_are_over(),
    ];
    rules.into_iter().flatten().chain(recovery::audit(spec, observed, before, plan)).collect()
}

struct Audit<'a> {
    spec: &'a Group0UpgradeSpec,
    observed: &'a Observation,
    before: &'a Journal,
    plan: &'a Plan,
    now: Timestamp,
}

/// Whether this pod runs and its node serves.
fn serves(view: &NodeView) -> bool {
    let runs = view.pod.known().is_some_and(|pod| pod.state == PodState::Running);
    runs && view.node.known().is_some_and(|node| node.ready.is_ok() && node.bootstrapped.is_ok())
}

impl Audit<'_> {
    /// The last status of each node, however old.
    fn nodes(&self) -> impl Iterator<Item = &ObservedNode> {
        self.observed.nodes.values().filter_map(|view| view.node.known())
    }

    fn disrupted(&self) -> impl Iterator<Item = &NodeName> {
        self.plan.actions.iter().filter_map(Action::disrupts)
    }

    fn no_action_of_scylla(&self) -> Option<String> {
        let action = self.plan.actions.iter().find(|action| {
            matches!(
                action,
                Action::UpgradeTopology { .. }
                    | Action::RemoveForcedGossip { .. }
                    | Action::EnableRaftSchema { .. }
                    | Action::Maintain { .. }
                    | Action::RecoverDatabase { .. }
            )
        })?;
        Some(format!("to {action}, although the nodes do not run ScyllaDB"))
    }

    fn one_restart_at_once(&self) -> Option<String> {
        (self.disrupted().count() > 1).then(|| "to restart two nodes at once".into())
    }

    fn other_nodes_serve(&self) -> Option<String> {
        let restarted = self.disrupted().next().filter(|restarted| !self.is_recovery(restarted))?;
        let (other, _) =
            self.observed.nodes.iter().find(|(name, view)| *name != restarted && !serves(view))?;
        let is_correction =
            self.broken(restarted) || self.is_stray(restarted) || self.leaves_recovery(restarted);
        (!is_correction)
            .then(|| format!("to restart {restarted} while {other} does not serve clients"))
    }

    /// Whether this node is in recovery mode while group 0 works without it. Group 0 works if a
    /// majority of its voters serve clients and have completed the upgrade. The group then keeps
    /// its majority while this node restarts.
    fn is_stray(&self, restarted: &NodeName) -> bool {
        let node = |view: &NodeView| view.node.known().cloned();
        let is_inside = self
            .observed
            .nodes
            .get(restarted)
            .and_then(node)
            .is_some_and(|node| node.evidence.in_recovery);
        let believed = |node: &&ObservedNode| !self.is_removed(node.host);
        let serving = || {
            self.observed
                .nodes
                .values()
                .filter(|view| serves(view))
                .filter_map(|view| view.node.known())
                .filter(believed)
        };
        let finals = || serving().filter(|node| node.state == Ok(UpgradeState::PostRaft));
        let voters = finals()
            .filter_map(|node| node.group.as_ref())
            .map(|group| &group.voters)
            .max_by_key(|voters| voters.len());
        let goes_on = voters.is_some_and(|voters| {
            finals().filter(|it| voters.contains(&it.host)).count() * 2 > voters.len()
        });
        is_inside && goes_on
    }

    /// Whether a restart takes this node out of recovery mode, after its recovery plan was
    /// withdrawn. Such a restart is allowed even if other nodes do not serve clients: it returns
    /// the node to group 0, which may have no majority without it.
    fn leaves_recovery(&self, restarted: &NodeName) -> bool {
        let node = self.observed.nodes.get(restarted).and_then(|view| view.node.known());
        node.is_some_and(|node| {
            let evidence = &node.evidence;
            let is_withdrawn =
                evidence.plan.as_ref().is_some_and(|plan| plan.state == PlanState::Withdrawn);
            node.state == Ok(UpgradeState::Recovery) && !evidence.recovery_stored && is_withdrawn
        })
    }

    /// Whether the plan restarts this node as a step of a recovery. The rules in [`recovery`] apply
    /// to such a restart. The usual rule, "all other nodes must serve clients", does not apply,
    /// because lost hosts cannot meet it.
    fn is_recovery(&self, restarted: &NodeName) -> bool {
        let in_place =
            self.plan.actions.iter().any(|action| matches!(action, Action::Restart { .. }));
        in_place && recovery::is_of_recovery(self.observed, self.plan, restarted)
    }

    /// Whether the pod cannot run as it is. Its restart then disrupts nothing.
    fn broken(&self, name: &NodeName) -> bool {
        let pod = self.observed.nodes.get(name).and_then(|view| view.pod.known());
        pod.is_some_and(|pod| matches!(pod.state, PodState::Broken(_)))
    }

    fn pod_was_observed(&self) -> Option<String> {
        self.plan.actions.iter().find_map(|action| match action {
            Action::Recreate { node, uid, version } => {
                let pod = self.observed.nodes.get(node).and_then(|view| view.pod.known());
                let is_right = pod.is_some_and(|pod| pod.uid == *uid && pod.version == *version);
                (!is_right).then(|| {
                    format!(
                        "to recreate the pod {node}, although the planned request names a \
                         different UID or resourceVersion than the pod has"
                    )
                })
            }
            Action::Restart { node, generation } => {
                let observed = self.observed.nodes.get(node).and_then(|view| view.node.known());
                let is_right = observed.is_some_and(|observed| observed.generation == *generation);
                (!is_right).then(|| {
                    format!(
                        "to restart the process of {node}, although the planned request names a \
                         different process (generation) than the one observed"
                    )
                })
            }
            _ => None,
        })
    }

    /// Returns a violation if the plan needlessly recreates a pod after the point of no return. A
    /// pod needs to be recreated if it runs without the Raft flag
    /// (`consistent_cluster_management`). It also needs to be recreated if its template has
    /// changed since the pod was created, and it cannot run or the object asks for rollouts.
    fn no_recreation_after_no_return(&self) -> Option<String> {
        let begun = self.before.point_of_no_return_at.is_some() || self.past_no_return();
        let recreated =
            self.plan.actions.iter().filter(|action| matches!(action, Action::Recreate { .. }));
        let mut nodes = recreated.filter_map(Action::disrupts);
        let rolls_out = self.spec.restarts().rolls_out(self.before.rollout_default);
        let needs_it = |name: &NodeName| {
            let pod = self.observed.nodes.get(name).and_then(|view| view.pod.known());
            let set = self.observed.sets.get(name.rack).and_then(Part::known);
            let is_old =
                pod.zip(set).is_some_and(|(pod, set)| pod.template_hash != set.template_hash);
            if self.plan.journal.completed_at.is_some() && rolls_out {
                return is_old;
            }
            pod.is_some_and(|pod| !pod.flag) || (self.broken(name) && is_old)
        };
        let wrong = nodes.find(|name| begun && !needs_it(name))?;
        Some(format!("to recreate {wrong} unnecessarily after the point of no return"))
    }

    fn past_no_return(&self) -> bool {
        self.nodes().any(|node| node.proceed || node.feature_enabled || node.group.is_some())
    }

    fn ready_for_no_return(&self) -> Option<String> {
        let passes = self.plan.journal.point_of_no_return_at.is_some()
            && self.before.point_of_no_return_at.is_none();
        if !passes || self.past_no_return() {
            return None;
        }
        let flagged = |view: &NodeView| view.pod.known().is_some_and(|pod| pod.flag && pod.hold);
        let node = |view: &NodeView| view.node.known().map(|node| node.state.clone());
        let not_ready = self.observed.nodes.iter().find(|(_, view)| {
            !(flagged(view) && serves(view) && node(view) == Some(Ok(UpgradeState::PreRaft)))
        });
        if let Some((name, _)) = not_ready {
            return Some(format!(
                "to pass the point of no return although {name} is not ready for the upgrade"
            ));
        }
        let approved = self.spec.mode == Mode::Automatic
            || self.spec.approved_run_id.as_ref() == Some(&self.before.run_id);
        if !approved {
            return Some("to pass the point of no return without approval".into());
        }
        let backed_up =
            |name: &NodeName| self.before.nodes.get(name).is_some_and(|node| node.backed_up);
        let unsaved =
            self.observed.nodes.keys().find(|name| self.spec.backup.enabled && !backed_up(name));
        if let Some(name) = unsaved {
            return Some(format!(
                "to pass the point of no return without a backup of the schema of {name}"
            ));
        }
        self.spec
            .cancel
            .then(|| "to pass the point of no return although spec.cancel is set".into())
    }

    fn proceeds_after_no_return(&self) -> Option<String> {
        let proceeds =
            self.plan.actions.iter().any(|action| matches!(action, Action::Proceed { .. }));
        let passed_at = self.before.point_of_no_return_at.unwrap_or(self.now);
        let journalled = self.plan.journal.point_of_no_return_at == Some(passed_at);
        (proceeds && !journalled).then(|| {
            "to allow a node to begin the upgrade (Proceed) although the point of no return is not \
             recorded in status"
                .into()
        })
    }

    /// Returns a violation if an action goes to a node that does not follow this operator's epoch.
    fn nodes_obey_this_epoch(&self) -> Option<String> {
        let epoch = self.plan.journal.epoch;
        self.plan.actions.iter().find_map(|action| {
            let (Action::Restart { node, .. }
            | Action::Proceed { node }
            | Action::RetryUpgrade { node }
            | Action::Recover { node, .. }
            | Action::RemoveHost { node, .. }) = action
            else {
                return None;
            };
            let observed = self.observed.nodes.get(node).and_then(|view| view.node.known());
            (observed.map(|observed| observed.epoch) != Some(epoch)).then(|| {
                format!(
                    "to send a request to {node}, which has not accepted the epoch of this \
                     operator process (epoch {epoch})"
                )
            })
        })
    }

    /// Whether the plan of a recovery excludes this host.
    fn is_excluded(&self, host: HostId) -> bool {
        self.plan
            .journal
            .recovery
            .as_ref()
            .is_some_and(|recovery| recovery.plan.excluded.contains(&host))
    }

    fn is_removed(&self, host: HostId) -> bool {
        self.nodes().any(|node| node.evidence.removed.contains(&host))
    }

    /// Returns a violation if the plan removes a host that may still be alive. Removing a host is
    /// allowed in three cases:
    ///
    /// - A recovery plan excludes the host.
    /// - The host is unresponsive, and a person has approved its removal.
    /// - The host is unresponsive, the mode is `Automatic`, and its loss is proven or it is an orphaned
    ///   learner, which has no data.
    fn removed_hosts_are_lost(&self) -> Option<String> {
        let unresponsive = &self.plan.journal.unresponsive;
        let is_lost = |host| {
            let Some(record) = unresponsive.get(&host).filter(|record| record.since.is_some())
            else {
                return false;
            };
            let spec = &self.spec.recovery;
            let approved = record.approval.as_ref().map(|approval| &approval.plan_hash);
            let is_proven = record.evidence.is_some() || self.is_orphaned_learner(host);

            (approved.is_some() && approved == spec.approved_plan_hash.as_ref())
                || (is_proven && spec.mode == RecoveryMode::Automatic)
        };
        self.plan.actions.iter().find_map(|action| {
            let Action::RemoveHost { host, .. } = *action else { return None };
            (!self.is_excluded(host) && !is_lost(host))
                .then(|| format!("to remove host {host}, which is not known to be lost"))
        })
    }

    /// Whether the host is an orphaned learner: a non-voting member of group 0 that is not in any
    /// node's ring. Such a host was lost while it was joining, so its removal loses no data.
    fn is_orphaned_learner(&self, host: HostId) -> bool {
        let groups = || self.nodes().filter_map(|node| node.group.as_ref());
        let is_in_ring =
            self.nodes().any(|node| node.host == host || node.peers.contains_key(&host));
        let votes = groups().any(|group| group.voters.contains(&host));
        !is_in_ring && !votes && groups().any(|group| group.learners.contains(&host))
    }

    /// Returns a cluster member that is not among the nodes that answer, if there is one. A host
    /// counts as a member if another member lists it as a peer or a voter. Removed hosts do not
    /// count, nor do hosts excluded by a recovery plan.
    fn member_away(&self) -> Option<HostId> {
        let members = self.nodes().filter(|node| !self.is_removed(node.host));
        let mut reported = members.flat_map(|node| {
            node.peers.keys().chain(node.group.iter().flat_map(|group| &group.voters))
        });
        let is_away = |host: HostId| !self.nodes().any(|node| node.host == host);
        reported
            .find(|host| !self.is_removed(**host) && !self.is_excluded(**host) && is_away(**host))
            .copied()
    }

    /// Returns a violation if the plan deletes the volume claims of a host that may still be a
    /// member.
    fn deleted_volume_has_no_member(&self) -> Option<String> {
        self.plan.actions.iter().find_map(|action| {
            let Action::Replace { node, .. } = action else { return None };
            let known = self.plan.journal.node(node);
            let Some(host) = known.host else {
                let away = self.member_away()?;
                return Some(format!(
                    "to delete the volume of {node}, which may belong to host {away}, a member \
                     that does not answer"
                ));
            };
            let pod = self.observed.nodes.get(node).and_then(|view| view.pod.known())?;
            // A running pod that was created after the host's last answer may belong to a new
            // member.
            let may_be_fresh =
                known.host_pod.as_ref() != Some(&pod.uid) && pod.state == PodState::Running;
            if may_be_fresh && !pod.volume_gone && pod.kubernetes_node == KubernetesNode::Exists {
                return Some(format!(
                    "to delete the volume of {node}, which a new node may already use"
                ));
            }
            (!self.is_excluded(host) && !self.is_removed(host)).then(|| {
                format!(
                    "to delete the volume of {node}, whose host was not removed from the cluster"
                )
            })
        })
    }

    fn earlier_actions_are_over(&self) -> Option<String> {
        let mut intents = self.plan.journal.intents.iter();
        let open = intents.find(|intent| {
            intent.action.is_harmful_when_late() && !self.concerns_lost_host(&intent.action)
        })?;
        let harms = self.plan.actions.iter().any(Action::is_harmful_when_late);
        harms.then(|| {
            format!(
                "to begin an action although this earlier action may still take effect: {}",
                open.action
            )
        })
    }

    /// Whether this action concerns a lost host, in which case its outcome may never become known.
    /// A permanently removed host counts as lost. An unresponsive host counts as lost if its loss
    /// is proven or declared. During a recovery, every host that is not a survivor counts as lost.
    fn concerns_lost_host(&self, action: &Action) -> bool {
        let journal = &self.plan.journal;
        let Some(host) = action.pod().map(|pod| journal.nodes.get(pod).and_then(|node| node.host))
        else {
            return false;
        };
        let recovery = journal.recovery.as_ref().filter(|recovery| recovery.is_active());
        let is_no_survivor =
            recovery.is_some_and(|it| host.is_none_or(|host| !it.plan.survivors.contains(&host)));
        is_no_survivor || host.is_some_and(|host| self.is_lost(host) || self.is_removed(host))
    }

    /// Whether the host is unresponsive, and its loss is proven or was declared by a person.
    fn is_lost(&self, host: HostId) -> bool {
        let record =
            self.plan.journal.unresponsive.get(&host).filter(|record| record.since.is_some());
        let is_declared =
            || self.plan.journal.declared_lost(&self.spec.recovery).any(|lost| lost == host);
        record.is_some_and(|record| record.evidence.is_some() || is_declared())
    }
}
