//! The one list of steps.

use super::{
    gossip_key::RemoveGossipKey,
    logins::{self, RaiseLogins, RepairLogins},
    restarts::Restarts,
    schema::{SaveSchema, VersionSchema},
    step::{Context, UpgradeStep},
    topology::{Follow, Move, Settle},
    verify::Verify,
};
use crate::model::request::Goal;

pub(super) type Steps<'a> = Vec<Box<dyn UpgradeStep + 'a>>;

/// Returns the steps that are not done, in their order.
pub(super) fn open(context: Context<'_>) -> Steps<'_> {
    let request = context.run().map(|it| &it.request);
    let mut all = Steps::new();
    if request.is_some_and(|it| !it.is_upgrade) {
        add_roll(&mut all, context, Goal::Restart);
    } else {
        all.push(Box::new(RemoveGossipKey(context)));
        let early = context.early_install();
        if let Some(target) = early {
            add_roll(&mut all, context, Goal::Release(target));
        }
        if !context.postpones_move() {
            add_roll(&mut all, context, Goal::WithoutForcedGossip);
        }
        if context.moves_topology() {
            all.push(Box::new(Move(context)));
            all.push(Box::new(Follow(context)));
        }
        all.push(Box::new(VersionSchema(context)));
        all.push(Box::new(Settle(context)));
        if let Some(target) = request.and_then(|it| it.target).filter(|_| early.is_none()) {
            add_roll(&mut all, context, Goal::Release(target));
        }
    }
    all.push(Box::new(Verify(context)));
    all.retain(|it| !it.is_done());
    all
}

/// Adds a roll with the steps that it needs first, unless no node is left to restart.
fn add_roll<'a>(all: &mut Steps<'a>, context: Context<'a>, goal: Goal) {
    let Some(roll) = Restarts::of(context, goal).filter(|it| !it.record.is_done()) else { return };
    if roll.is_urgent() {
        // No earlier step can be judged while a node is down.
        *all = vec![Box::new(roll)];
        return;
    }
    let is_raised = all.iter().any(|it| it.name() == RaiseLogins::NAME && !it.is_done());
    if logins::are_at_stake(context, goal) && !is_raised {
        let refusal = context.run().map_or_else(|| roll.foresee().err(), |_| None);
        let obstacles = refusal.map(|it| it.blockers).unwrap_or_default();
        all.push(Box::new(RaiseLogins::before(context, goal, obstacles.clone())));
        all.push(Box::new(RepairLogins { context, obstacles }));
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
