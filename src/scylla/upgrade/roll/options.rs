//! The goal of a roll, its pace, and the consistency levels that it must keep.

use crate::{
    crd::Consistency,
    plan::finding::Code,
    scylla::{
        cluster::view::View,
        facts::{
            gossip_key::{GOSSIP_KEY, GossipKey},
            node::Facts,
        },
        findings::finding::Finding,
        request::Request,
        stop_check::StopCheck,
    },
    stored::request::Goal,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// ScyllaDB's upgrade guide checks each node again after this time.
const RELEASE_PAUSE: SignedDuration = SignedDuration::from_mins(2);

/// The least time for the stop and the start of a pod.
pub(crate) const RETURN_WITHIN: SignedDuration = SignedDuration::from_mins(30);

impl Goal {
    /// Whether it ends a setting that keeps gossip, so that a move can follow.
    pub fn lifts_gossip(self) -> bool {
        GossipKey::of_goal(self).is_some()
    }

    /// Says how a node misses this goal, if its facts show that.
    pub fn miss(self, facts: &Facts) -> Option<String> {
        if let Some(key) = GossipKey::of_goal(self)
            && key.holds(facts)
        {
            return Some(format!(
                "it still has {}. Look for that among the server's arguments, and in tools that \
                 write scylla.yaml",
                key.setting()
            ));
        }

        // A version that cannot be parsed is not the wanted one.
        if let Self::Release(target) = self
            && !facts.version.parse().is_ok_and(|release| target.is(release))
        {
            return Some(format!("it runs release {}, not {target}", facts.version));
        }

        None
    }

    /// Returns the hosts that are known to miss this goal.
    pub fn missed_by(self, view: &View<'_>) -> BTreeSet<Uuid> {
        view.facts().filter(|facts| self.miss(facts).is_some()).map(|facts| facts.host_id).collect()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct RollOptions {
    pub goal: Goal,
    pub levels: Vec<Consistency>,
    /// The keyspaces that may become unavailable.
    pub ignored: Vec<String>,
    /// The findings that the restarts are meant to fix.
    pub allowed: Vec<Code>,
    pub is_parallel: bool,
    /// Whether anything must be done to a node before its stop.
    pub prepares: bool,
    /// A node that is not back this long after the request, or after its last advance, has failed.
    pub patience: SignedDuration,
    /// A node is done when it has been back for this time.
    pub pause: SignedDuration,
    /// The order that the person has approved.
    pub order: Vec<Uuid>,
    pub preference: Preference,
    /// No batch may bring the finished nodes above this number.
    pub limit: Option<usize>,
    /// The failed nodes that restart first, in whatever state they are.
    pub restarts_first: BTreeSet<Uuid>,
}

/// The hosts that go before others in a new order. Each field counts more than the next.
#[derive(Clone, Debug, Default)]
pub(crate) struct Preference {
    /// Those whose pod is not Ready, in their order. The change may be their fix.
    pub unready: Vec<Uuid>,
    /// Those that may have this very change already. It does no new harm there.
    pub exposed: BTreeSet<Uuid>,
    /// Those of the data centre to which the run is limited.
    pub inside: BTreeSet<Uuid>,
    /// Those with an earlier form of the change. A bad change does no new harm there.
    pub stale: BTreeSet<Uuid>,
    /// The user's choice.
    pub first: Option<Uuid>,
    /// Those with clients. One of them tries the change first, and data centres without any come
    /// last.
    pub busy: BTreeSet<Uuid>,
}

impl RollOptions {
    pub fn new(goal: Goal) -> Self {
        Self {
            goal,
            levels: Consistency::USUAL.into(),
            ignored: Vec::new(),
            allowed: if goal.lifts_gossip() {
                vec![Code::GossipForced, Code::SchemaNotOnRaft]
            } else {
                Vec::new()
            },
            is_parallel: false,
            prepares: true,
            patience: RETURN_WITHIN,
            pause: SignedDuration::ZERO,
            order: Vec::new(),
            preference: Preference::default(),
            limit: None,
            restarts_first: BTreeSet::new(),
        }
    }

    /// Returns the options that a request gives to the roll with this goal.
    pub fn of(request: &Request, goal: Goal) -> Self {
        let installs = matches!(goal, Goal::Release(_));
        let usual_pause = if installs { RELEASE_PAUSE } else { SignedDuration::ZERO };

        let mut allowed = request.allowed.clone();
        let removes_gossip_key = goal == Goal::WithoutForcedGossip
            || request.changes.settings.get(GOSSIP_KEY) == Some(&None);
        if removes_gossip_key || request.undoes.is_some() {
            allowed.push(Code::GossipForced);
        }

        Self {
            goal,
            levels: request.levels.clone(),
            ignored: request.ignored.clone(),
            allowed,
            is_parallel: request.is_parallel && !installs,
            prepares: goal != Goal::Restart
                || !request.changes.is_empty()
                || request.undoes.is_some(),
            patience: request.return_within,
            pause: request.pause.unwrap_or(usual_pause),
            ..Self::new(goal)
        }
    }

    pub fn stop_check<'a>(&'a self, view: &'a View<'a>, findings: &'a [Finding]) -> StopCheck<'a> {
        StopCheck {
            view,
            findings,
            levels: &self.levels,
            ignored: &self.ignored,
            allowed: &self.allowed,
        }
    }
}

#[test]
fn only_an_approved_roll_restarts_the_last_pod_without_raft() {
    use crate::scylla::facts::{cluster::ClusterFacts, pod::NextFile, recorded::recorded};
    let is_refused = |without_raft, flag, goal| {
        let mut cluster_facts = ClusterFacts::of(recorded("a-legacy-healthy"));
        for (number, node) in cluster_facts.nodes.iter_mut().enumerate() {
            let facts = node.answer.as_mut().unwrap();
            (facts.version, facts.disables_raft) = ("5.4.9".into(), number < without_raft);
            cluster_facts.pods.entry(node.name.clone()).or_default().file =
                Some(NextFile { enables_raft: Some(flag), ..NextFile::default() });
        }
        let (view, hosts) =
            (View::of(&cluster_facts).unwrap(), [cluster_facts.nodes[0].host_id.unwrap()].into());
        let verdict = RollOptions::new(goal).stop_check(&view, &[]).stop(&hosts);
        verdict.reasons.iter().any(|it| it.message.contains("would begin the upgrade"))
    };
    assert!(is_refused(1, true, Goal::Restart) && !is_refused(1, true, Goal::WithRaftSchema));
    assert!(!is_refused(2, true, Goal::Restart) && !is_refused(1, false, Goal::Restart));
}
