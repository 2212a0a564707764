//! Finds out whether a server has read the present `scylla.yaml`, if the rollout history can only guess that.
//! Only numbers and switches are compared, because `system.config` respells other values.

use crate::{
    observation::NodeName,
    scylla::{
        instance::FileSource,
        observation::answers,
        upgrade::{
            checks::inspections::READ_AFTER,
            context::Context,
            reason::{PendingReason, wait::Wait},
        },
    },
    stored::journal::RolloutHistory,
};
use std::collections::{BTreeMap, BTreeSet};

/// Returns for each unchecked server that answers the keys in which it differs from its file. Fails
/// until their `system.config` is read.
pub(crate) fn compare(
    context: Context<'_>,
    history: &RolloutHistory,
) -> Result<BTreeMap<NodeName, BTreeSet<String>>, Wait> {
    let is_due = |name: &NodeName| {
        let is_unchecked = match history.loaded.get(name) {
            Some(loaded) if context.input.pod(name).is_some_and(|pod| pod.uid == loaded.pod) => {
                loaded.is_unchecked
            }
            Some(_) => history.guesses_files(),
            // A pod of a new rack has run before it was listed.
            None => true,
        };
        is_unchecked
            && context.file_of_rack(name.rack).is_some()
            && answers::of_present_pod(context.input, name).is_some()
    };
    let due: Vec<_> = context.all_nodes().into_iter().filter(is_due).collect();

    let mut results = BTreeMap::new();
    for name in &due {
        let inspection = context.inventory().inspection(name);
        let values = inspection.and_then(|inspection| inspection.in_effect.as_ref());
        let (Some(values), Some(file)) = (values, context.file_of_rack(name.rack)) else {
            return Err(Wait::on(PendingReason::SystemConfig)
                .lasting(READ_AFTER)
                .needing(due.clone()));
        };

        let differences = values.differences(file, answers::running_release(context.input, name));
        results.insert(name.clone(), &differences - &history.ineffective);
    }

    // A script that copies the file may change it, too. Only a server without the difference shows
    // that it does not.
    let matching_racks: Vec<_> =
        results.iter().filter(|(_, keys)| keys.is_empty()).map(|(name, _)| name.rack).collect();
    for (name, keys) in &mut results {
        let layout = context.inventory().layout(name);
        let is_copied = layout.is_some_and(|layout| matches!(layout.file, FileSource::Copied(_)));
        if is_copied && !matching_racks.contains(&name.rack) {
            keys.clear();
        }
    }

    Ok(results)
}
