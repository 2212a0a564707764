//! Finds an outdated pod that has failed, and that gets no turn because no known node runs in it.
//! A node is unknown if it has never joined. While no node answers, all nodes are unknown.

use super::drift::Drift;
use crate::{
    observation::NodeName,
    scylla::{
        instance::Image,
        upgrade::{
            checks::readiness,
            context::Context,
            reason::{
                pod::{PodReason, UnreadyPod},
                wait::Wait,
            },
        },
    },
};

/// Fails with the deletion that gives the first of these pods the change.
pub(crate) fn check(context: Context<'_>, drift: &Drift) -> Result<(), Wait> {
    let pods = readiness::unready(context);
    let is_stray =
        |pod: &&UnreadyPod| pod.has_failed && !pod.is_emptied && drift.strays.contains(&pod.name);
    let Some(stray) = pods.iter().find(is_stray) else { return Ok(()) };

    let mut earlier =
        pods.iter().filter(|pod| readiness::holds_back(context, &pod.name, &stray.name)).peekable();
    if earlier.peek().is_some() {
        // The rollout first fixes a pod behind which this one would not return, but no commit fixes a lost volume.
        let emptied = earlier.find(|pod| pod.is_emptied);
        let Some((emptied, set)) = emptied.zip(context.input.set_of(&stray.name)) else {
            return Ok(());
        };

        return Err(Wait::refused(PodReason::BehindLostVolume {
            pod: stray.clone(),
            emptied: emptied.name.clone(),
            set: set.name.clone(),
        }));
    }

    let ends_rollback = ends_rollback(context, &stray.name);
    Err(Wait::refused(PodReason::Stray { pod: stray.clone(), ends_rollback }))
}

/// Whether this pod would get a newer release, which no other pod is known to lack. Without an
/// answer, only the images tell.
fn ends_rollback(context: Context<'_>, name: &NodeName) -> bool {
    let inventory = context.inventory();
    let is_older = |image: &Image| match (image.target(), image.next_target()) {
        (Some(present), Some(next)) => present.release() < next.release(),
        _ => false,
    };

    inventory.instance(name).is_some_and(|instance| instance.image.changes)
        && !inventory
            .instances()
            .any(|(other, instance)| other != name && is_older(&instance.image))
}
