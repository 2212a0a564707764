//! Says how far the cluster is on its way to Raft.

use super::Context;
use crate::{
    observation::NodeName,
    plan::finding::Code,
    scylla::{
        facts::{
            gossip_key::GossipKey,
            identity::{belongs, main_cluster},
            node::{Facts, Migration},
        },
        findings::releases,
        observation::answers,
        release::{Release, Rule},
    },
    stored::request::Target,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// If the request for the move had no effect, it is repeated after this time. An earlier request
/// that arrives late does no harm.
pub(crate) const REQUEST_EVERY: SignedDuration = SignedDuration::from_mins(1);

/// The findings of every cluster before the move.
pub(crate) const ON_GOSSIP: [Code; 4] =
    [Code::SchemaNotOnRaft, Code::GossipForced, Code::TopologyNotOnRaft, Code::NoSchemaVersion];

impl Context<'_> {
    pub fn gossip_key(self) -> GossipKey {
        GossipKey::of(self.facts())
    }

    /// Whether the manifest gives this node's next start the setting that keeps gossip. `None` if it
    /// does not show that.
    pub fn keeps_gossip_key(self, facts: &Facts) -> Option<bool> {
        let key = self.gossip_key();
        let of_file = || Some(key.is_in(self.file(facts.host_id)?, facts));
        self.gossip_argument(facts).or_else(of_file)
    }

    /// The same by the arguments of its pod template alone.
    pub fn gossip_argument(self, facts: &Facts) -> Option<bool> {
        let key = self.gossip_key();
        let server = self.inventory().layout(self.node(facts.host_id)?)?.next.as_ref().ok()?;
        let flag = server.arguments.flag(key.name())?;

        Some(flag == (key == GossipKey::Topology))
    }

    /// Whether this node's next start lacks that setting. A pod that has the same template already
    /// shows that, whatever the manifest seems to say.
    pub fn drops_gossip_key(self, facts: &Facts) -> bool {
        let input = self.input;
        let Some(own) = self.node(facts.host_id) else { return false };

        let runs_without = |name: &NodeName| {
            let template = input.pod(name).zip(input.set_of(name));
            template.is_some_and(|(pod, set)| pod.template_hash == set.template_hash)
                && answers::of_present_pod(input, name)
                    .is_some_and(|it| self.gossip_key().is_lifted(it))
        };
        let mut rack = input.inventory.names().filter(|name| name.rack == own.rack);

        self.keeps_gossip_key(facts) == Some(false) || rack.any(runs_without)
    }

    /// A cluster whose tables are unread may use it.
    pub fn may_use_cdc(self) -> bool {
        let Some(placement) = self.view.and_then(|view| view.placement.ok()) else {
            return true;
        };

        let tables = &placement.table_names;
        tables.is_empty() || tables.iter().any(|table| table.ends_with("_scylla_cdc_log"))
    }

    /// Whether every node has started with Raft, so that the schema moves or has moved.
    pub fn has_schema_move_begun(self) -> bool {
        self.facts().any(|facts| facts.has_raft_feature)
    }

    /// Whether the topology is moving to Raft or has moved. Also returns `true` for some time after
    /// the request, because that may still take effect.
    pub fn has_topology_move_begun(self) -> bool {
        if self.requested_until().is_some_and(|until| until > self.now()) {
            return true;
        }

        // A pod that came back with an empty disk may have founded a cluster of its own, on Raft.
        let answers = || self.answering().map(|(_, node)| &node.facts);
        let cluster = main_cluster(answers(), &self.input.state.known.own_hosts);

        answers()
            .filter(|facts| belongs(facts, &cluster))
            .any(|facts| matches!(facts.topology, Migration::Moving(_) | Migration::Raft))
    }

    /// Returns the time after which the last request to move the topology counts as lost.
    pub fn requested_until(self) -> Option<Timestamp> {
        let last = *self.run.migration.requests.values().max()?;
        Some(last.saturating_add(REQUEST_EVERY).unwrap_or(last))
    }

    /// A move that has begun is always followed to its end.
    pub fn postpones_move(self) -> bool {
        self.request.postpones_move && !self.has_topology_move_begun()
    }

    /// Returns the wanted release, if it is installed while the topology is on gossip. That holds
    /// for a patch level, for an install that has begun so, and where the move is postponed or not
    /// yet possible.
    pub fn early_install(self) -> Option<Target> {
        let target = self.request.target?;
        if !target.starts_on_gossip() || self.has_topology_move_begun() {
            return None;
        }

        let is_early = self.postpones_move()
            || self
                .releases()
                .any(|release| release.series() == target.series || !release.has_move());
        is_early.then_some(target)
    }

    /// Returns the release that the nodes will run at the time of the move.
    pub fn release_of_move(self) -> Option<Release> {
        if let Some(target) = self.early_install()
            && !self.releases().all(|release| target.is(release))
        {
            return Some(target.release());
        }

        self.releases().min()
    }

    fn rule(self) -> Option<Rule> {
        releases::rule(self.view?.cluster_facts)
    }

    /// Whether topology, roles or views are still to move on this release.
    pub fn has_metadata_on_gossip(self) -> bool {
        let Some(Rule::Move { topology: true, views, .. }) = self.rule() else {
            return false;
        };

        self.facts().any(|facts| {
            facts.topology != Migration::Raft
                || facts.auth != Migration::Raft
                || (views && facts.views != Migration::Raft)
        })
    }

    /// Whether the next release needs a schema version from group 0, and a node has none.
    pub fn lacks_schema_version(self) -> bool {
        matches!(self.rule(), Some(Rule::Move { views: true, .. } | Rule::Finished))
            && !self.postpones_move()
            && self.facts().any(|facts| facts.group0_versioning == Migration::NotYet)
    }

    /// Whether the end of this run's install begins the move of the build status of views.
    pub fn install_moves_views(self) -> bool {
        self.request.target.is_some_and(|target| target.release().moves_views())
            && self.early_install().is_none()
            && !self.releases().all(Release::moves_views)
    }

    /// Whether a recovery with a leader has run, which needs the topology on Raft.
    pub fn was_recovered_on_raft(self) -> bool {
        let recovery = self.input.state.recovery.as_ref();
        recovery.is_some_and(|recovery| recovery.led.is_some() && !recovery.keeps_group())
    }
}
