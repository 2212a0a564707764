//! Follows the build status of views to Raft. From 6.2 on, ScyllaDB moves it by itself: a moment after the
//! topology, or after the install of that release if the topology has moved before.

use super::topology;
use crate::{
    dialect::scylla::{
        cluster::{facts::Migration, release::Release},
        procedure::runner::{Step, Task, Wait},
        upgrade::{
            checks::permission::{LOOK_EVERY, blockers},
            step::{Consent, Context, UpgradeStep},
        },
    },
    model::{
        crd::Phase,
        finding::{Code, Finding, Outcome},
        guidance::Guidance,
        journal::{Action, Advance, Journal, MaintenanceTask},
        outline::{Entry, Section},
        request::Risk,
    },
};

/// Whether the end of this run's install begins the move.
pub(crate) fn follow_install(context: Context<'_>) -> bool {
    context.orders.target.is_some_and(|it| it.release().moves_views())
        && context.early_install().is_none()
        && !context.releases().all(Release::moves_views)
}

/// Waits until every node answers, and has moved the status if its release does that.
pub(crate) fn await_move(context: Context<'_>) -> Result<(), Wait> {
    if context.view.is_none_or(|it| it.members.iter().any(|it| it.failure.is_some())) {
        return Err(topology::following(context));
    }
    let late = context.facts().filter(|it| it.views != Migration::Raft).map(|it| it.host_id);
    let nodes: Vec<_> = context.nodes(late).into_iter().map(|it| it.name).collect();
    if nodes.is_empty() || !context.releases().all(Release::moves_views) {
        return Ok(());
    }
    let message = "The build status of materialized views moves to Raft. That takes seconds, and \
                   needs every node. If it lasts, look for view_builder in the log of the leader."
        .into();
    let finding = Finding { code: Code::ViewsNotOnRaft, outcome: Outcome::Todo, nodes, message };
    Err(Wait::on(blockers(vec![finding])).lasting(LOOK_EVERY))
}

/// It compares no roles, because their former tables are outdated since the move of the topology.
pub(crate) struct FollowViews<'a>(pub Context<'a>);

impl Step for FollowViews<'_> {
    fn is_done(&self) -> bool {
        let is_owed = self.0.memory().is_some_and(|it| it.owes_views)
            && self.0.releases().all(Release::moves_views);
        let is_waived = self.0.accepts(Risk::ChangedRoles) && await_move(self.0).is_ok();
        !follow_install(self.0) && (!is_owed || is_waived)
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        await_move(self.0)?;
        Ok(self.0.on_any_node(MaintenanceTask::CompareViews)?.into())
    }
}

impl UpgradeStep for FollowViews<'_> {
    fn name(&self) -> &'static str {
        "awaitViews"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        Ok(vec![Section::new(
            "Wait until the build status of views is on Raft. The new release moves it by itself.",
            [Entry::detail("Check that each built view is still listed as built.")],
        )])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }

    fn record(&self, _: Option<&Action>, _: &mut Journal, _: &mut Guidance) -> Result<Phase, Wait> {
        Ok(Phase::Synchronizing)
    }
}
