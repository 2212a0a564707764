//! Decides whether a pod may be evicted. Beside the facts of the nodes, it counts the stops that they cannot show
//! yet: deleted pods, and evictions that were granted a moment ago.

use super::{
    cluster::{
        members::{Member, State},
        view::View,
    },
    facts::states::Work,
    findings::{self, STUCK_AFTER},
    stop_check::verdict::{StopReason, StopRemedy},
    upgrade::roll::{self, options::RollOptions},
};
use crate::{
    crd::Group0Upgrade,
    plan::{finding::Code, timing::RESERVED_FOR},
    stored::{
        journal::{Action, Journal, RunState, TurnStage},
        request::Goal,
    },
    text::listed,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

const STARTS_AGAIN: &str = "Its replacement pod would start the node again.";

/// A yes, which is stored before it is sent. The disruption budget may still refuse that eviction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Grant {
    pub host: Uuid,
    /// The start of the process that may stop.
    pub process: Option<Timestamp>,
    /// The UID of its pod. A former release has stored none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<String>,
    pub at: Timestamp,
}

impl Grant {
    /// Whether this view may lack the stop.
    fn is_open(&self, view: &View<'_>, stops: &Stops<'_>) -> bool {
        let Some(member) = view.member(self.host) else {
            return false;
        };

        // A server that was down has no process, so only its pod shows that it was replaced.
        let has_restarted = self.process.is_some() && roll::process(view, self.host) > self.process;
        let uids = self.pod.as_ref().zip(stops.uids.get(&member.node));
        let is_replaced = uids.is_some_and(|(granted, present)| granted != present);

        !has_restarted && !is_replaced && stops.began.duration_since(self.at) < RESERVED_FOR
    }
}

/// The question about one pod.
pub(crate) struct Eviction<'a> {
    pub object: &'a Group0Upgrade,
    pub pod: &'a str,
}

/// The pod that would take the place of an evicted one.
pub(crate) struct ReplacementPod {
    /// The UID of that one.
    pub of: String,
    pub keeps_template: bool,
    /// The hashes of its template and its `scylla.yaml`.
    pub template: String,
    pub file: String,
}

/// The stops that are under way.
pub(crate) struct Stops<'a> {
    /// When the reading of pods and nodes has begun.
    pub began: Timestamp,
    pub deleted: &'a BTreeSet<String>,
    /// The UID of each pod, by its name.
    pub uids: &'a BTreeMap<String, String>,
    pub grants: &'a [Grant],
    /// Whether scylla-operator replaces the node of the evicted pod, whose volume is then meant to go.
    pub is_discarded: bool,
}

impl Eviction<'_> {
    fn journal(&self) -> Option<&Journal> {
        self.object.status.as_ref()?.journal.as_deref()
    }

    pub fn guards_changes(&self) -> bool {
        self.object.rolls_out()
            && !self.object.spec.dry_run
            && self.journal().is_none_or(|it| it.active_database_recovery().is_none())
    }

    /// A pod gets only the change of the present run, and only in its turn, unless that run has waited for long.
    pub fn of_change(&self, next: &ReplacementPod, now: Timestamp) -> Result<(), String> {
        let stored = self.journal().and_then(|it| it.rollout.as_ref());
        let loaded = stored.and_then(|it| it.history.loaded.values().find(|it| it.pod == next.of));
        let is_wanted =
            |hash: &str| stored.is_some_and(|it| it.history.wanted.split(' ').any(|it| it == hash));
        let keeps_file =
            loaded.map_or_else(|| is_wanted(&next.file), |it| it.file.as_ref() == Some(&next.file));
        let mut away = self
            .journal()
            .into_iter()
            .flat_map(|it| &it.roll)
            .flat_map(|it| it.in_stage(TurnStage::Restarting));
        let has_turn = away.any(|it| it.pod.as_ref() == Some(&next.of));

        // Under a tag that has moved, the same template brings another release.
        let awaits_release = stored.is_some_and(|it| it.history.reported.is_some())
            && self.journal().and_then(|journal| journal.roll.as_ref()).is_none_or(|roll| {
                roll.turns.iter().any(|turn| turn.node == self.pod && turn.awaits_stop())
            });

        if (next.keeps_template && keeps_file && !awaits_release)
            || ((has_turn || self.may_change_early(now))
                && is_wanted(&next.template)
                && is_wanted(&next.file))
        {
            return Ok(());
        }
        Err("Its replacement pod would get a new release, template or scylla.yaml before its turn. \
             Let the rollout finish, or revert the change: `kubectl group0 status` shows it."
            .into())
    }

    /// Returns the answer if the state of the container and the operator's own work decide it.
    pub fn at_once(
        &self,
        is_running: bool,
        is_discarded: bool,
        now: Timestamp,
    ) -> Option<Result<(), String>> {
        if let Some((journal, recovery)) =
            self.journal().and_then(|it| Some((it, it.active_database_recovery()?)))
        {
            let host =
                journal.nodes.iter().find(|it| it.0.name == self.pod).and_then(|it| it.1.host);
            let is_replaced = recovery
                .restarted
                .keys()
                .chain(recovery.last.iter().map(|it| &it.node))
                .any(|it| it.name == self.pod);
            let is_lost = host.is_some_and(|it| recovery.lost.contains(&it)) && !is_replaced;
            return Some(
                is_lost
                    .then_some(())
                    .ok_or_else(|| "A recovery of group 0 is running, and needs this pod.".into()),
            );
        } else if !is_running {
            return Some(if is_discarded { Ok(()) } else { self.require_safe_start() });
        }
        let journal = self.journal()?;
        let moves = self.moves_topology(journal, now);
        let repairs = journal.logins.as_ref().is_some_and(|it| it.owes_repair);
        let work = moves
            .then_some("upgrades the topology to Raft")
            .or(repairs.then_some("repairs system_auth"))?;
        let fix =
            if self.object.spec.paused { " It is paused: run kubectl group0 resume." } else { "" };
        Some(Err(format!("The operator {work}, which needs every node.{fix}")))
    }

    /// Whether the request may be on its way, or the minute of rest runs. The nodes show the time between.
    fn moves_topology(&self, journal: &Journal, now: Timestamp) -> bool {
        let requested = journal.nodes.values().filter_map(|node| node.last_attempt_at).max();
        let is_recent = |at| now.duration_since(at) < RESERVED_FOR;
        // A paused operator does not record when the rest begins.
        let is_unrecorded = self.object.spec.paused && journal.gate_held_since.is_none();
        // An object also rests a minute if it finds the topology on Raft, but has then moved nothing.
        let is_open = requested.is_some()
            && journal.point_of_no_return_at.is_some()
            && journal.completed_at.is_none();
        (is_open
            && (requested.max(journal.gate_held_since).is_some_and(is_recent) || is_unrecorded))
            || journal.intents.iter().any(|it| matches!(it.action, Action::UpgradeTopology { .. }))
    }

    /// Returns the grant that must be stored, unless the pod has no node that works.
    pub fn judge(&self, view: &View<'_>, stops: &Stops<'_>) -> Result<Option<Grant>, String> {
        let member = view.members.iter().find(|it| it.node == self.pod);
        if self.may_join(view, member) {
            return Err("A node is joining the cluster or replacing another, and may run in this \
                        pod. A stop would destroy that work."
                .into());
        }
        let Some(member) = member else {
            let is_known = view.members.iter().all(|it| it.failure.is_none() || it.state.is_dead());
            return is_known
                .then_some(None)
                .ok_or_else(|| "Its node does not answer, and is not known to be down.".into());
        };
        if member.state.is_dead() {
            return if stops.is_discarded {
                Ok(None)
            } else {
                self.require_safe_start().map(|()| None)
            };
        }
        if self.ends_rollback_unapproved(view, member.host_id) {
            return Err("It is the last pod with the former release, so its restart needs your \
                        approval: `kubectl group0 status` shows it."
                .into());
        }

        let granted = stops.grants.iter().filter(|it| it.is_open(view, stops)).map(|it| it.host);
        let deleted =
            view.members.iter().filter(|it| stops.deleted.contains(&it.node)).map(|it| it.host_id);
        let hosts: BTreeSet<_> = granted.chain(deleted).chain([member.host_id]).collect();

        let mut terms = self.terms();
        terms.allowed.extend(stops.is_discarded.then_some(Code::DataNotKept));
        let reasons = terms.stop_check(view, &findings::of(view, STUCK_AFTER)).stop(&hosts).reasons;
        if reasons.is_empty() {
            return Ok(Some(Grant {
                host: member.host_id,
                process: roll::process(view, member.host_id),
                pod: stops.uids.get(self.pod).cloned(),
                at: view.cluster_facts.at,
            }));
        }
        let needs_downtime =
            reasons.iter().any(|reason| reason.remedies.contains(&StopRemedy::AllowDowntime));
        let others: Vec<_> =
            hosts.iter().filter(|it| **it != member.host_id).map(|it| view.name(*it)).collect();
        let first = (!others.is_empty())
            .then(|| format!("The stop of {} is already under way.", listed(&others)));
        Err(first
            .into_iter()
            .chain(reasons.iter().map(StopReason::in_eviction))
            .chain(needs_downtime.then(|| self.downtime_command()))
            .collect::<Vec<_>>()
            .join(" "))
    }

    /// A node that joins keeps its CQL port closed, and the pod of a replacement last had the dead host.
    fn may_join(&self, view: &View<'_>, member: Option<&Member>) -> bool {
        let any_joins =
            view.operations().iter().any(|it| matches!(it.work(), Work::Join | Work::Replace))
                || view.cluster_facts.vitals.values().any(|it| !it.joiners.is_empty());
        let is_replaced = |it: &Member| {
            view.cluster_facts
                .activity
                .as_ref()
                .is_none_or(|all| all.replaced.contains(&it.host_id))
        };
        let has_process = view.cluster_facts.probes.contains_key(self.pod);
        member.map_or(any_joins || has_process, |it| {
            it.state == State::Joining
                || (any_joins && it.failure.is_some() && (has_process || is_replaced(it)))
        })
    }

    fn has_turn(&self) -> bool {
        let roll = self.journal().and_then(|journal| journal.roll.as_ref());
        roll.is_some_and(|roll| {
            roll.in_stage(TurnStage::Restarting).any(|turn| turn.node == self.pod)
        })
    }

    /// The eviction of the upgrade to Raft may fix the findings that keep gossip.
    fn terms(&self) -> RollOptions {
        let is_approved = self.has_turn() && self.object.enabled_roll().is_some();
        let mut terms =
            RollOptions::new(if is_approved { Goal::WithoutForcedGossip } else { Goal::Restart });

        let needs = self.object.spec.client_needs();
        terms.allowed.extend(needs.allowed());
        RollOptions { levels: needs.consistency, ignored: needs.ignore_keyspaces, ..terms }
    }

    /// Whether a rollout that has waited for long lets a drain bring its change to this pod. For a new release,
    /// the operator first prepares the pod, as soon as its Kubernetes node is cordoned.
    fn may_change_early(&self, now: Timestamp) -> bool {
        let Some(journal) = self.journal().filter(|_| !self.object.spec.paused) else {
            return false;
        };
        let yields = journal.rollout.as_ref().is_some_and(|rollout| {
            rollout.history.yields_to_drains(now) && rollout.history.reported.is_none()
        });

        let run = RunState::load(journal);
        let is_prepared =
            run.turns().any(|turn| turn.node == self.pod && turn.stage == TurnStage::Prepared);
        yields && run.job.as_ref().is_some_and(|job| is_prepared || !job.installs())
    }

    /// The journal can be older than the last drain, so the nodes must show that this is not the last pod of the
    /// former release.
    fn ends_rollback_unapproved(&self, view: &View<'_>, host: Uuid) -> bool {
        let Some(journal) = self.journal().filter(|_| self.guards_changes()) else { return false };
        let is_approved = self.object.spec.approved_run_id.as_ref() == Some(&journal.run_id);
        let is_waiting =
            journal.rollout.as_ref().is_some_and(|rollout| rollout.history.idle_since.is_some());

        let own = roll::release(view, host);
        let mut others = view.members.iter().filter(|member| member.host_id != host).peekable();
        let is_last = others.peek().is_some()
            && others.all(|member| roll::release(view, member.host_id) > own);
        is_waiting && is_last && !is_approved && !self.has_turn()
    }

    /// Refuses if the last status shows that a start of this pod's node would bring deleted rows back.
    fn require_safe_start(&self) -> Result<(), String> {
        let Some(status) = &self.object.status else { return Ok(()) };
        let member =
            status.members.iter().find(|member| member.pod_name.as_deref() == Some(self.pod));
        let Some(member) = member.filter(|member| !member.answers) else { return Ok(()) };

        let mut findings = status.health.iter().flat_map(|health| &health.findings);
        let expired = findings.find(|finding| {
            finding.code == Code::TombstonesExpired.name()
                && finding.hosts.contains(&member.host_id)
        });
        expired.map_or(Ok(()), |finding| Err(format!("{STARTS_AGAIN} {}", finding.message)))
    }

    /// Returns the command that gives a cluster of one node its lasting setting.
    fn downtime_command(&self) -> String {
        format!(
            "The command for that is `kubectl patch -n {} group0upgrade/{} --type=merge -p \
             '{{\"spec\":{{\"eviction\":{{\"allowDowntime\":true}}}}}}'`.",
            self.object.metadata.namespace.as_deref().unwrap_or("default"),
            self.object.name_any()
        )
    }
}

#[test]
fn a_pause_does_not_lift_the_protection_of_the_move() {
    use crate::{
        crd::{ClusterRef, Group0UpgradeSpec},
        observation::NodeName,
    };
    let at = |second| Timestamp::from_second(second).unwrap();
    let refuses = |journal: &Journal, paused, second| {
        let spec =
            Group0UpgradeSpec { paused, ..Group0UpgradeSpec::new_for(ClusterRef::new(Vec::new())) };
        let mut object = Group0Upgrade::new("db", spec);
        object.status.get_or_insert_default().journal = Some(journal.clone().into());
        Eviction { object: &object, pod: "db-0" }
            .at_once(true, false, at(second))
            .is_some_and(|it| it.is_err())
    };
    let mut journal = Journal::default();
    assert!(!refuses(&journal, true, 0));
    (journal.point_of_no_return_at, journal.gate_held_since) = (Some(at(0)), Some(at(0)));
    assert!(!refuses(&journal, false, 1));
    journal.gate_held_since = None;
    journal.nodes.entry(NodeName::new(0, "db", 1)).or_default().last_attempt_at = Some(at(0));
    assert!(
        refuses(&journal, false, 59)
            && refuses(&journal, true, 500)
            && !refuses(&journal, false, 500)
    );
    journal.gate_held_since = Some(at(500));
    assert!(refuses(&journal, true, 559) && !refuses(&journal, true, 700));
    journal.completed_at = Some(at(560));
    assert!(!refuses(&journal, false, 561));
}
