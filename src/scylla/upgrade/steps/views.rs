//! Follows the build status of views to Raft. From 6.2 on, ScyllaDB moves it by itself: a moment
//! after the topology, or after the install of that release if the topology has moved before.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    plan::{
        blocker::Blocker,
        finding::{Code, FindingSummary, Outcome},
    },
    scylla::{
        facts::node::Migration,
        release::Release,
        upgrade::{
            checks::preconditions::{self, POLL_EVERY},
            context::Context,
            reason::wait::Wait,
        },
    },
    stored::{
        journal::{Action, MaintenanceTask, RunState},
        request::Risk,
    },
    text::outline::{Entry, Section},
};

/// Waits until every node answers, and has moved the status if its release does that.
pub(crate) fn await_move(context: Context<'_>) -> Result<(), Wait> {
    if !context.every_member_answers() {
        return Err(preconditions::unfinished(context));
    }

    let late = context.facts().filter(|facts| facts.views != Migration::Raft);
    let nodes = context.nodes(late.map(|facts| facts.host_id));
    if nodes.is_empty() || !context.releases().all(Release::moves_views) {
        return Ok(());
    }

    let message = "The build status of materialized views is upgraded to Raft. That takes seconds, \
                   and needs every node. If it lasts, look for view_builder in the log of the \
                   leader.";
    let finding = FindingSummary {
        code: Code::ViewsNotOnRaft,
        outcome: Outcome::Todo,
        nodes: nodes.into_iter().map(|node| node.name).collect(),
        message: message.into(),
    };
    Err(Wait::on(Blocker::ClusterNotReady { finding }).lasting(POLL_EVERY))
}

/// It compares no roles, because their former tables are outdated since the move of the topology.
pub(crate) struct AwaitViews<'a> {
    pub context: Context<'a>,
}

impl Step for AwaitViews<'_> {
    fn name(&self) -> &'static str {
        "awaitViews"
    }

    fn is_done(&self) -> bool {
        let context = self.context;
        if context.install_moves_views() {
            return false;
        }

        let is_owed =
            context.run.migration.owes_views && context.releases().all(Release::moves_views);
        let is_waived = context.accepts(Risk::ChangedRoles) && await_move(context).is_ok();
        !is_owed || is_waived
    }

    fn next(&self) -> Result<Action, Wait> {
        await_move(self.context)?;
        self.context.on_any_node(MaintenanceTask::CompareViews)
    }

    fn record(&self, _: &Result<Action, Wait>, _: &mut RunState) -> Result<Phase, Wait> {
        Ok(Phase::Synchronizing)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = "Wait until the build status of views is on Raft. The new release does that by \
             itself.";
        let check = Entry::detail("Check that each built view is still listed as built.");
        Ok(vec![Section::new(title, [check])])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }
}
