//! The pods run 2025.1, and their template has 2026.1. Survivors crash and are lost as in the other stories.

use super::{Leader, new_world};
use crate::sim::{
    server::{FORMER, Family},
    world::World,
};

fn with_jump(seed: u64) -> World<Leader> {
    let mut world = new_world(seed, None);
    world.cluster.family = Family::V2025;
    (world.story.is_managed, world.api.is_ordered) = (false, false);
    world.story.template = Some(Family::V2026_1);
    world.api.edit().recovery.to_release = Some("2026.1".into());
    world
}

fn message(world: &mut World<Leader>) -> String {
    world.plan.clear();
    world.pass(300_000);
    while world.reconcile().is_none() {}
    world.api.object.status.as_ref().unwrap().message.clone()
}

impl World<Leader> {
    /// Gives a new pod the image of the template.
    pub(super) fn take_template(&mut self, of: usize) {
        let Some(release) = self.story.template else { return };
        let host = &mut self.cluster.hosts[of];

        if host.machine.release.replace(release) != Some(release) && host.group() == Some(FORMER) {
            self.cluster.harm.push(format!("pod {of} gets the new release with its former group"));
        }
    }
}

#[test]
fn survivors_in_pods_rejoin_with_the_image_of_the_template() {
    for seed in 0..12 {
        let mut world = with_jump(seed);
        world.story.has_stale_peers = seed % 2 == 0;
        world.api.edit().dry_run = seed % 3 == 0;
        world.follow_recovery(|cluster| !cluster.harm.is_empty());

        assert_eq!(world.cluster.harm, [""; 0], "seed {seed}");
        assert!(world.has_ended(), "seed {seed}: {}", message(&mut world));
        assert!(world.survivors().all(|host| host.machine.release == Some(Family::V2026_1)));
    }
}

#[test]
fn no_pod_restarts_before_the_image_and_the_consent_agree() {
    let mut world = with_jump(0);
    world.story.template = Some(Family::V2025);
    assert!(message(&mut world).contains("Commit the image of 2026.1"));

    world.story.template = Some(Family::V2026_1);
    world.api.edit().recovery.to_release = None;
    assert!(message(&mut world).contains("recover --to 2026.1"));
    assert!(world.api.recovery().is_none());
}

#[test]
fn the_offer_of_a_jump_comes_with_the_obstacles_to_it() {
    let mut world = with_jump(0);
    (world.story.template, world.story.seed) = (Some(Family::V2025), Some(0));
    world.api.edit().recovery.to_release = None;
    message(&mut world);

    let status = serde_json::to_string(&world.api.object.status).unwrap();
    assert!(status.contains("recover --to 2026.1"), "{status}");
    assert!(status.contains("The template names this pod as a seed"), "{status}");
}
