//! Moves the topology to Raft. The steps send the request, follow every node, and let the cluster
//! rest.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    plan::blocker::Blocker,
    scylla::{
        facts::node::Migration,
        release::{Release, warnings},
        upgrade::{
            checks::{inspections, preconditions},
            context::{Context, approval::Subject},
            reason::wait::Wait,
        },
    },
    stored::journal::{Action, Comparison, RunState},
    text::outline::{Entry, Section, Short},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// How long the cluster's membership must stay unchanged after every node has moved its topology to
/// Raft. ScyllaDB documents that data can be lost if somebody adds, removes or replaces nodes
/// during this time.
pub(crate) const SETTLING: SignedDuration = SignedDuration::from_mins(1);

const UNTIL_RESTED: &str = "wait until every node has upgraded its topology to Raft, and then one \
                            more minute. Do not add, remove or replace nodes from the start of the \
                            upgrade until that minute is over";

/// Returns the request for the move. A missing `approval` counts only once nothing else prevents
/// it.
pub(crate) fn request(context: Context<'_>, approval: Result<(), Wait>) -> Result<Action, Wait> {
    Wait::on_all(preconditions::unmet(context)).into_result()?;
    approval?;
    preconditions::prove_life(context)?;
    inspections::require_files(context, context.all_nodes())?;

    match context.answering().find(|(_, node)| node.api.mode.is_some()) {
        Some((name, _)) => Ok(Action::UpgradeTopology { node: name.clone() }),
        None => Err(preconditions::unproven(Vec::new())),
    }
}

pub(crate) struct MoveTopology<'a> {
    pub context: Context<'a>,
}

impl Step for MoveTopology<'_> {
    fn name(&self) -> &'static str {
        "moveTopology"
    }

    fn is_done(&self) -> bool {
        self.context.has_topology_move_begun()
    }

    fn next(&self) -> Result<Action, Wait> {
        request(self.context, self.context.approve(Subject::TopologyMove))
    }

    fn record(&self, next: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        let now = self.context.now();
        if preconditions::unmet(self.context).is_empty() {
            run.preflight_passed_at.get_or_insert(now);
        }

        let Ok(Action::UpgradeTopology { node }) = next else {
            return Ok(Phase::Preflight);
        };
        run.migration.requests.insert(node.clone(), now);
        run.record_moving(now);

        // After a recovery, the roles are on Raft already, and the former tables are outdated.
        let moves_roles = self.context.facts().all(|facts| facts.auth == Migration::NotYet);
        run.migration.comparison = moves_roles.then_some(Comparison::Due);

        Ok(Phase::Synchronizing)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let context = self.context;
        let short = "The topology never returns to gossip. The upgrade needs every node.";
        let warning = Entry::item("This cannot be undone. It needs every node.");
        let mut entries = vec![warning.in_short(Short::Irreversible(short.into()))];

        // A node whose authenticator is unknown may have logins.
        if context.facts().any(|facts| facts.needs_login != Some(false)) {
            entries
                .push(Entry::item("New logins can fail for a moment, while the roles are copied."));
        }

        if let Some(release) = context.release_of_move() {
            let defects = warnings::defects_of_move(release, context.may_use_cdc());
            entries.extend(warnings::warning(release, &defects).map(Entry::Item));
            entries.extend(defects.iter().map(|defect| Entry::detail(defect.source())));
        }

        Ok(vec![Section::new("Upgrade the topology to Raft.", entries)])
    }

    fn outlook(&self) -> Option<String> {
        let text =
            "ask one node to upgrade the topology to Raft, once every member is known to be alive";
        Some(text.into())
    }

    fn needs_heartbeats(&self) -> bool {
        true
    }
}

pub(crate) struct AwaitRaft<'a> {
    pub context: Context<'a>,
}

impl Step for AwaitRaft<'_> {
    fn name(&self) -> &'static str {
        "awaitRaft"
    }

    fn is_done(&self) -> bool {
        !self.context.has_metadata_on_gossip() && self.context.early_install().is_none()
    }

    fn next(&self) -> Result<Action, Wait> {
        Err(preconditions::unfinished(self.context))
    }

    fn record(&self, _: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        run.record_moving(self.context.now());
        Ok(Phase::Synchronizing)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let has_views = self.context.release_of_move().is_some_and(Release::moves_views);
        let parts = if has_views { "topology, roles and views" } else { "topology and roles" };

        let title = format!("Wait until {parts} are on Raft, and then one more minute.");
        let comparison = "Compare roles, grants, service levels and built views with those before.";
        Ok(vec![Section::new(title, [Entry::detail(comparison)])])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }
}

/// Lets the cluster rest after the move.
pub(crate) struct Rest<'a> {
    pub context: Context<'a>,
    /// The minute begins anew whenever this is false.
    pub is_cluster_ready: bool,
}

impl Rest<'_> {
    pub const NAME: &'static str = "rest";

    fn start(&self) -> Timestamp {
        self.context.run.migration.resting_since.unwrap_or(self.context.now())
    }

    fn end(&self) -> Timestamp {
        self.start().saturating_add(SETTLING).unwrap_or(self.start())
    }
}

impl Step for Rest<'_> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    /// A recovery on Raft topology has itself changed the membership since the move.
    fn is_done(&self) -> bool {
        self.is_cluster_ready
            && (self.context.was_recovered_on_raft() || self.end() <= self.context.now())
    }

    fn next(&self) -> Result<Action, Wait> {
        if !self.is_cluster_ready {
            return Err(preconditions::unfinished(self.context));
        }

        let until = self.end();
        Err(Wait::on(Blocker::TopologySettling { until })
            .lasting(until.duration_since(self.context.now())))
    }

    fn record(&self, _: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        run.record_moving(self.context.now());
        if self.is_cluster_ready {
            run.migration.resting_since = Some(self.start());
        }

        Ok(Phase::Synchronizing)
    }

    fn outlook(&self) -> Option<String> {
        Some(UNTIL_RESTED.into())
    }

    fn consent(&self) -> Consent {
        Consent::Needless
    }
}
