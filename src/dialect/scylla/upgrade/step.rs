//! The contract of a step of the upgrade, and the facts that every step sees.

use crate::{
    dialect::scylla::{
        cluster::{
            facts::{Facts, Migration},
            gossip_key::GossipKey,
            identity::{belongs, main_cluster},
            release::{Release, Rule},
            view::View,
        },
        findings::releases,
        node::{PlanInput, ScyllaNode},
        procedure::runner::{self, Step, Wait},
        readiness::verdict::Verdict,
        roll::terms::Terms,
    },
    model::{
        blocker::Approval,
        crd::Phase,
        finding::Code,
        guidance::Guidance,
        journal::{Action, Journal, Maintenance, MaintenanceTask},
        observe::{Home, HostId, Hosting, Inspection, PodName},
        outline::Section,
        plan::Plan,
        request::{Goal, Request, Risk, Source, Target},
        text::listed,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use uuid::Uuid;

/// If the request for the move had no effect, it is repeated after this time. An earlier request that
/// arrives late does no harm.
pub(crate) const REQUEST_EVERY: SignedDuration = SignedDuration::from_mins(1);

/// The findings of every cluster before the move.
pub(super) const ON_GOSSIP: [Code; 4] =
    [Code::SchemaNotOnRaft, Code::GossipForced, Code::TopologyNotOnRaft, Code::NoSchemaVersion];

pub(super) trait UpgradeStep: Step {
    /// Its name in an approval and in JSON. It never changes.
    fn name(&self) -> &'static str;

    /// Describes it for the plan of a command. Further sections are remarks on the whole plan. Fails if it
    /// could not run after the steps before it.
    fn describe(&self) -> Result<Vec<Section>, Wait>;

    /// Describes it for the status of a `Group0Upgrade`, unless a finding or another step does.
    fn outlook(&self) -> Option<String> {
        None
    }

    fn consent(&self) -> Consent {
        Consent::Named
    }

    /// Whether its own gate judges the cluster now, in place of the preconditions of the upgrade.
    fn is_under_way(&self) -> bool {
        false
    }

    /// Whether it brings a failed node back, for which no obstacle of the upgrade counts.
    fn is_urgent(&self) -> bool {
        false
    }

    /// Whether the user's limit ends the run in it.
    fn ends_run(&self) -> bool {
        false
    }

    /// Returns the hosts that it restarts, in their order.
    fn order(&self) -> Vec<Uuid> {
        Vec::new()
    }

    /// Records that it is the present step, and the action that it begins. Returns the phase.
    fn record(&self, _: Option<&Action>, _: &mut Journal, _: &mut Guidance) -> Result<Phase, Wait> {
        Ok(Phase::Preflight)
    }
}

/// Lets an open step act, or say why it waits.
pub(super) fn take(input: &PlanInput<'_>, step: &dyn UpgradeStep) -> Plan {
    let mut plan = runner::plan(input, Phase::Preflight, runner::turn(step, None, input.now));
    match step.record(plan.actions.first(), &mut plan.journal, &mut plan.report.guidance) {
        Ok(phase) => plan.report.phase = phase,
        Err(wait) => return runner::plan(input, Phase::Rolling, Err(wait)),
    }
    plan
}

/// The approval that a step of a command needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Consent {
    /// It only reads or waits.
    Needless,
    /// It belongs to every upgrade.
    Implied,
    /// The approved plan must have shown it.
    Named,
}

#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub input: &'a PlanInput<'a>,
    pub orders: &'a Request,
    pub verdict: &'a Verdict,
    /// `None` if no node answers.
    pub view: Option<&'a View<'a>>,
    /// The things that the restarting nodes still lack.
    pub lacks: &'a [String],
}

impl<'a> Context<'a> {
    pub fn by_spec(self) -> bool {
        self.orders.source != Source::Command
    }

    pub fn rolls_out(self) -> bool {
        self.orders.source == Source::Rollout
    }

    /// Says how a person accepts this risk.
    pub fn consent(self, risk: Risk) -> String {
        if self.by_spec() {
            format!("add {}@{} to spec.rollout.accept", risk.name(), self.input.journal.run_id)
        } else {
            format!("add --accept {}", risk.name())
        }
    }

    /// Returns what the run remembers beside its roll. A spec that only moves needs none of that.
    pub fn memory(self) -> Option<&'a Maintenance> {
        self.input.journal.maintenance.as_deref()
    }

    pub fn accepts(self, risk: Risk) -> bool {
        self.orders.accepted.contains(&risk)
    }

    pub fn is_rollback(self) -> bool {
        self.orders.undoes.is_some()
    }

    /// Returns the start of a new roll, which gives it a tag of its own.
    pub fn new_start(self, goal: Goal) -> Timestamp {
        let (input, second) = (self.input, SignedDuration::from_secs(1));
        let began_at = input.journal.started_at.unwrap_or(input.now)
            + second * i32::from(matches!(goal, Goal::Release(_)));
        self.memory()
            .and_then(|it| it.job.as_ref())
            .map_or(began_at, |it| began_at.max(it.began_at + second))
    }

    pub const fn hosting(self) -> &'a Hosting {
        &self.input.observed.reach.hosting
    }

    pub fn node(self, host: Uuid) -> Option<&'a PodName> {
        let at_home = || {
            self.hosting().homes.iter().find(|it| it.1.host == Some(HostId(host))).map(|it| it.0)
        };
        self.input.journal.pod_of(HostId(host)).or_else(at_home)
    }

    pub fn nodes(self, hosts: impl IntoIterator<Item = Uuid>) -> BTreeSet<PodName> {
        hosts.into_iter().filter_map(|it| self.node(it).cloned()).collect()
    }

    /// Names these hosts in a sentence.
    pub fn names(self, hosts: &BTreeSet<Uuid>) -> String {
        let nodes = self.nodes(hosts.iter().copied());
        self.listed(&nodes.iter().map(|it| &it.name).collect::<Vec<_>>())
    }

    pub fn listed(self, nodes: &[&String]) -> String {
        if nodes.len() > 1 && nodes.len() == self.input.observed.nodes.len() {
            "all nodes".into()
        } else {
            listed(nodes)
        }
    }

    pub fn all_nodes(self) -> BTreeSet<PodName> {
        self.input.observed.nodes.keys().cloned().collect()
    }

    pub fn home(self, host: Uuid) -> Option<&'a Home> {
        self.hosting().homes.get(self.node(host)?)
    }

    pub fn inspection(self, host: Uuid) -> Option<&'a Inspection> {
        self.hosting().inspection(self.node(host)?)
    }

    pub fn facts(self) -> impl Iterator<Item = &'a Facts> {
        self.view.into_iter().flat_map(View::facts)
    }

    /// Returns the recent answers of the nodes that the platform runs.
    pub fn answering(self) -> impl Iterator<Item = (&'a PodName, &'a ScyllaNode)> {
        self.input
            .observed
            .nodes
            .iter()
            .filter_map(move |(name, view)| Some((name, self.input.fresh(&view.node).ok()?)))
    }

    /// Returns the action for a task that any node can do.
    pub fn on_any_node(self, task: MaintenanceTask) -> Result<Action, Wait> {
        let node = self.view.and_then(|it| self.node(it.reference.host_id));
        Ok(Action::Maintain { node: node.ok_or_else(|| Wait::on([]))?.clone(), task })
    }

    /// Returns `None` if no node may be restarted.
    pub fn terms(self, goal: Goal) -> Option<Terms> {
        if self.orders.source == Source::Spec
            && (!self.orders.means.can_restart || self.has_begun())
        {
            return None;
        }
        let mut terms = Terms::of(self.orders, goal);
        if self.early_install().map(Goal::Release) == Some(goal) {
            terms.allowed.extend(ON_GOSSIP);
        }
        Some(terms)
    }

    /// A cluster whose tables are unread may use it.
    pub fn may_use_cdc(self) -> bool {
        let tables = self.view.and_then(|it| it.placement.ok()).map(|it| &it.table_names);
        tables.is_none_or(|all| {
            all.is_empty() || all.iter().any(|it| it.ends_with("_scylla_cdc_log"))
        })
    }

    pub fn gossip_key(self) -> GossipKey {
        GossipKey::of(self.facts())
    }

    pub fn approval_of_roll(self) -> Approval {
        let run_id = self.input.journal.run_id.clone();
        match self.gossip_key() {
            GossipKey::Schema => Approval::Schema { run_id },
            GossipKey::Topology => Approval::Roll { run_id },
        }
    }

    /// Whether every node has started with Raft, so that the schema moves or has moved.
    pub fn has_schema_begun(self) -> bool {
        self.facts().any(|it| it.has_raft_feature)
    }

    /// Whether a spec asks for the schema's move, on a release that has no other.
    pub fn only_moves_schema(self) -> bool {
        let is_wanted = self.orders.means.can_restart && self.facts().any(|it| it.disables_raft);
        self.orders.source == Source::Spec
            && self.gossip_key() == GossipKey::Schema
            && (is_wanted || self.input.journal.roll.is_some())
    }

    pub fn rule(self) -> Option<Rule> {
        releases::rule(self.view?.survey)
    }

    pub fn releases(self) -> impl Iterator<Item = Release> {
        self.facts().filter_map(|it| it.version.parse().ok())
    }

    /// A move that has begun is always followed to its end.
    pub fn postpones_move(self) -> bool {
        self.orders.postpones_move && !self.has_begun()
    }

    /// Returns the wanted release, if it is installed while the topology is on gossip. That holds for a patch level,
    /// for an install that has begun so, and where the move is postponed or not yet possible.
    pub fn early_install(self) -> Option<Target> {
        let target = self.orders.target.filter(|it| it.starts_on_gossip() && !self.has_begun())?;
        (self.postpones_move()
            || self.releases().any(|it| it.series() == target.series || !it.has_move()))
        .then_some(target)
    }

    /// Returns the release that the nodes will run at the time of the move.
    pub fn release_of_move(self) -> Option<Release> {
        let to_come =
            self.early_install().filter(|target| !self.releases().all(|it| target.is(it)));
        to_come.map(Target::release).or_else(|| self.releases().min())
    }

    /// A spec asks for nothing but the move, so it is refused on a release that has none.
    pub fn moves_topology(self) -> bool {
        self.by_spec()
            || (!self.postpones_move() && self.release_of_move().is_some_and(Release::has_move))
    }

    /// Whether topology, roles or views are still to move on this release.
    pub fn is_behind(self) -> bool {
        let Some(Rule::Move { topology: true, views, .. }) = self.rule() else { return false };
        self.facts().any(|it| {
            it.topology != Migration::Raft
                || it.auth != Migration::Raft
                || (views && it.views != Migration::Raft)
        })
    }

    /// Whether the topology is moving to Raft or has moved. Also returns `true` for some time after the
    /// request to move it, because the request may still take effect.
    pub fn has_begun(self) -> bool {
        let is_on_its_way =
            |facts: &Facts| matches!(facts.topology, Migration::Moving(_) | Migration::Raft);
        // A pod that came back with an empty disk may have founded a cluster of its own, on Raft.
        let cluster = main_cluster(
            self.answering().map(|(_, node)| &node.facts),
            &self.input.journal.own_hosts,
        );
        self.answering()
            .any(|(_, node)| is_on_its_way(&node.facts) && belongs(&node.facts, &cluster))
            || self.requested_until().is_some_and(|until| until > self.input.now)
    }

    /// Returns the time after which the last request to move the topology counts as lost.
    pub fn requested_until(self) -> Option<Timestamp> {
        let last =
            self.input.journal.nodes.values().filter_map(|node| node.last_attempt_at).max()?;
        Some(last.saturating_add(REQUEST_EVERY).unwrap_or(last))
    }
}
