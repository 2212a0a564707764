//! The new group 0 drops the last surviving replica of a tablet, so only the snapshot has its rows.

use super::{Leader, new_world};
use crate::sim::{server::SECOND, world::World};
use group0_operator::testing::{
    crd::DueKind,
    stored::journal::{Action, DatabaseTask},
};

/// Returns recoveries that wait for a person to load the snapshot. The second one has a second data
/// centre, so that its new nodes are repaired at once.
fn waiting() -> impl Iterator<Item = World<Leader>> {
    let worlds = (0..).map(|seed| new_world(seed, None));
    let whole = worlds.filter(|world| world.lost_tablets().is_empty() && !world.story.is_managed);

    whole.take(2).enumerate().map(|(number, mut world)| {
        world.plan.clear();
        world.story.awaits_load = true;
        let last = world.survivors().last().map(|host| host.id);
        world.story.remote = last.filter(|_| number == 1);

        world.follow_recovery(|cluster| !cluster.excluded.is_empty());
        world.cluster.tablets[0] = world.lost.iter().copied().take(1).collect();
        world.follow_until(|world| world.count_loads() == 3);
        world
    })
}

impl World<Leader> {
    fn follow_until(&mut self, is_reached: fn(&Self) -> bool) {
        for _ in 0..300 {
            if is_reached(self) {
                return;
            }
            self.reconcile();
            self.pass(8 * SECOND);
        }
    }

    /// Returns how often the operator has asked whether the load is done.
    pub(super) fn count_loads(&self) -> usize {
        let is_load = |action: &&Action| {
            matches!(action, Action::RecoverDatabase { task: DatabaseTask::Load { .. }, .. })
        };
        self.story.actions.iter().filter(is_load).count()
    }

    fn has_repaired(&self) -> bool {
        self.story.actions.iter().any(|action| match action {
            Action::RecoverDatabase { task, .. } => match task {
                DatabaseTask::Repair { .. } | DatabaseTask::RepairTable { .. } => true,
                DatabaseTask::Refill { except, .. } => !except.contains("shop"),
                _ => false,
            },
            _ => false,
        })
    }

    /// Returns the message of the ending, and the tables to restore.
    fn finish(&mut self) -> (String, Vec<String>) {
        self.follow_until(Self::has_ended);

        let status = self.api.object.status.as_ref().unwrap();
        assert!(self.has_ended() && self.has_repaired(), "{}", status.message);
        assert_eq!(self.cluster.harm, [""; 0]);
        let recovery = status.recovery.as_ref().unwrap();
        (recovery.plan.join("\n"), recovery.to_restore.clone())
    }
}

#[test]
fn the_repair_waits_until_the_plugin_has_loaded_the_dropped_rows() {
    for mut world in waiting() {
        let status = world.api.object.status.as_ref().unwrap();
        let recovery = status.recovery.as_ref().unwrap();
        assert_eq!(recovery.step, "LoadSnapshot", "{}", status.message);
        assert_eq!(recovery.due[0].kind, DueKind::LoadSnapshot);
        assert!(recovery.due[0].command.starts_with("kubectl group0 recover "));
        assert!(!world.has_repaired() && world.lost.is_subset(&world.cluster.removed));

        world.story.awaits_load = false;
        let (ending, to_restore) = world.finish();
        assert!(to_restore.is_empty() && !ending.contains("snapshot load"), "{ending}");
    }
}

#[test]
fn a_recovery_that_gives_the_load_up_names_the_table_and_the_command() {
    for mut world in waiting() {
        world.api.edit().recovery.skip_snapshot = true;

        let (ending, to_restore) = world.finish();
        assert_eq!(to_restore, ["shop.rows"]);
        assert!(ending.contains("snapshot load --name group0-before-recovery-"), "{ending}");
    }
}
