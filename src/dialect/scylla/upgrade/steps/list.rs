//! The one list of steps.

use super::{
    comparison::Compare,
    gossip_key::RemoveGossipKey,
    group0::FollowSchema,
    logins,
    logins::{RaiseLogins, RepairLogins},
    restarts::Restarts,
    schema::{SaveSchema, VersionSchema},
    topology::{Follow, Move, Settle},
    verify::Verify,
    views::FollowViews,
};
use crate::{
    dialect::scylla::{
        procedure::runner::Step as _,
        upgrade::step::{Context, UpgradeStep},
    },
    model::request::Goal,
};

pub(crate) type Steps<'a> = Vec<Box<dyn UpgradeStep + 'a>>;

/// Returns the steps that are not done, in their order.
pub(crate) fn open(context: Context<'_>) -> Steps<'_> {
    let mut all = Steps::new();
    if !context.orders.is_upgrade {
        add_roll(&mut all, context, Goal::Restart);
    } else if let Some(target) = context.orders.target
        && context.rolls_out()
    {
        // Each move is a run of its own, with its own approval.
        add_roll(&mut all, context, Goal::Release(target));
        all.push(Box::new(FollowViews(context)));
    } else if context.only_moves_schema() {
        all.push(Box::new(RemoveGossipKey(context)));
        add_schema(&mut all, context, true);
    } else {
        all.push(Box::new(RemoveGossipKey(context)));
        add_first_part(&mut all, context);
        let early = context.early_install();
        if !context.postpones_move() {
            add_roll(&mut all, context, Goal::WithoutForcedGossip);
        }
        if context.moves_topology() {
            all.push(Box::new(Move(context)));
            all.push(Box::new(Follow(context)));
        }
        all.push(Box::new(Compare(context)));
        all.push(Box::new(VersionSchema(context)));
        all.push(Box::new(Settle(context)));
        if let Some(target) = context.orders.target.filter(|_| early.is_none()) {
            add_roll(&mut all, context, Goal::Release(target));
        }
        all.push(Box::new(FollowViews(context)));
    }
    all.push(Box::new(Verify(context)));
    all.retain(|it| !it.is_done());
    all
}

/// Adds the move of the schema, and an install that precedes the move of the topology. The schema moves before a
/// new series, so that a stall does not also end the rollback of a release. It moves after a patch level.
fn add_first_part<'a>(all: &mut Steps<'a>, context: Context<'a>) {
    let rolls = !context.postpones_move();
    let Some(target) = context.early_install() else {
        if !context.by_spec() {
            add_schema(all, context, rolls);
        }
        return;
    };
    let is_first = context.has_schema_begun()
        || (rolls && context.releases().all(|it| it.series() != target.series));
    if is_first {
        add_schema(all, context, rolls);
    }
    add_roll(all, context, Goal::Release(target));
    if !is_first {
        add_schema(all, context, rolls && !target.release().has_move());
    }
}

fn add_schema<'a>(all: &mut Steps<'a>, context: Context<'a>, rolls: bool) {
    let at = all.len();
    if rolls {
        add_roll(all, context, Goal::WithRaftSchema);
    }
    // The move begins before the last node counts as back, and may keep it from that.
    let at = if context.has_schema_begun() { at.min(all.len()) } else { all.len() };
    all.insert(at, Box::new(FollowSchema { context, rolls }));
}

/// Adds a roll with the steps that it needs first, unless no node is left to restart.
fn add_roll<'a>(all: &mut Steps<'a>, context: Context<'a>, goal: Goal) {
    let ahead = all.iter().map(|it| it.order().len()).sum();
    let Some(roll) = Restarts::of(context, goal, ahead).filter(|it| !it.record.is_done()) else {
        return;
    };
    if roll.is_urgent() {
        // No earlier step can be judged while a node is down.
        *all = vec![Box::new(roll)];
        return;
    }
    let is_raised = all.iter().any(|it| it.name() == RaiseLogins::NAME && !it.is_done());
    if logins::are_at_stake(context, goal) && !is_raised {
        let refusal = if context.by_spec() { roll.foresee().err() } else { None };
        let obstacles = refusal.map(|it| it.blockers).unwrap_or_default();
        let raise = RaiseLogins::before(context, goal, obstacles.clone());
        if !raise.is_done() || all.iter().all(|it| it.name() != RaiseLogins::NAME) {
            all.push(Box::new(raise));
            all.push(Box::new(RepairLogins { context, obstacles }));
        }
    }
    if let Goal::Release(_) = goal {
        all.push(Box::new(SaveSchema {
            context,
            job: roll.job.clone(),
            record: roll.record.clone(),
        }));
    }
    all.push(Box::new(roll));
}
