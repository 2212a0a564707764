//! The steps of `roll` and `upgrade`, in their order.

use crate::{
    scylla::{
        cluster::view::View,
        release::Release,
        upgrade::{
            context::Context,
            steps::{
                comparison::CompareMetadata,
                gossip_key::RemoveGossipKey,
                group0::AwaitRaftSchema,
                list::Steps,
                schema::VersionSchema,
                snapshots::DeleteSnapshots,
                topology::{AwaitRaft, MoveTopology, Rest},
                verify::Verify,
                views::AwaitViews,
            },
        },
    },
    stored::request::Goal,
};

pub(crate) fn of<'a>(context: Context<'a>, view: &View<'_>) -> Steps<'a> {
    let mut steps = Steps::new(context);
    if !context.request.is_upgrade {
        steps.add_roll(Goal::Restart);
        steps.add(Verify::roll(context, view));
        return steps;
    }

    steps.add(RemoveGossipKey { context, prolongs_move: false });
    add_work_on_gossip(context, &mut steps);
    add_topology_move(context, &mut steps);

    if let Some(target) = context.request.target
        && context.early_install().is_none()
    {
        steps.add_roll(Goal::Release(target));
    }
    steps.add(AwaitViews { context });

    // A run that has changed nothing needs no access to the machines.
    if context.run.is_open {
        steps.add(Verify::files(context));
        steps.add(DeleteSnapshots { context });
    }

    steps
}

/// Adds the move of the schema, and an install that precedes the move of the topology.
fn add_work_on_gossip<'a>(context: Context<'a>, steps: &mut Steps<'a>) {
    // The obstacles of the upgrade name the nodes that cannot be read.
    let schema_move =
        |follows_roll| AwaitRaftSchema { context, follows_roll, needs_every_answer: false };
    let moves = !context.postpones_move();

    let Some(target) = context.early_install() else {
        steps.add_schema_move(schema_move(moves));
        return;
    };

    // The schema moves before a new series, so that a stall does not also end the rollback of a
    // release. It moves after a patch level.
    let is_new_series = context.releases().all(|release| release.series() != target.series);
    if context.has_schema_move_begun() || (moves && is_new_series) {
        steps.add_schema_move(schema_move(moves));
        steps.add_roll(Goal::Release(target));
    } else {
        steps.add_roll(Goal::Release(target));
        steps.add_schema_move(schema_move(moves && !target.release().has_move()));
    }
}

fn add_topology_move<'a>(context: Context<'a>, steps: &mut Steps<'a>) {
    if !context.postpones_move() {
        steps.add_roll(Goal::WithoutForcedGossip);

        if context.release_of_move().is_some_and(Release::has_move) {
            steps.add(MoveTopology { context });
            steps.add(AwaitRaft { context });
        }
    }

    steps.add(CompareMetadata { context });
    steps.add(VersionSchema { context, may_write: true });

    // The driver checks the findings before it comes to a step.
    if context.run.migration.moving_at.is_some() && !context.request.is_dry_run {
        steps.add(Rest { context, is_cluster_ready: true });
    }
}
