//! What an approval permits, and how long a declaration of loss holds.

use super::{Leader, new_world};
use crate::sim::{server::SECOND, world::World};
use group0_operator::testing::crd::{DueKind, Group0UpgradeSpec, Group0UpgradeStatus};

impl World<Leader> {
    fn present_status(&self) -> &Group0UpgradeStatus {
        self.api.object.status.as_ref().unwrap()
    }

    /// Reconciles for five minutes. Returns the reason in the status.
    fn rest(&mut self) -> String {
        for _ in 0..30 {
            self.reconcile();
            self.pass(10 * SECOND);
        }
        self.present_status().blocked_by.clone()
    }

    fn has_changed_nothing(&self) -> bool {
        self.api.recovery().is_none() && self.cluster.settings.is_empty()
    }

    fn lost_pods(&self) -> Vec<usize> {
        (0..self.cluster.hosts.len()).filter(|of| self.is_lost(*of)).collect()
    }
}

/// Returns a world whose plan waits for an approval, which nobody gives.
fn unapproved() -> World<Leader> {
    let mut world = new_world(0, None);
    world.plan.clear();
    world.story.approves = false;
    assert_eq!(world.rest(), "AwaitingApproval");
    world
}

/// Returns a world with the approval that release 0.5 would have stored, beside these fields.
fn approved_by_field(edit: fn(&mut Group0UpgradeSpec)) -> World<Leader> {
    let mut world = unapproved();
    let shown = &world.present_status().recovery.as_ref().unwrap().plan_hash;
    let former = shown.strip_prefix("v2-").unwrap().to_owned();

    let spec = world.api.edit();
    spec.recovery.approved_plan_hash = Some(former);
    edit(spec);
    world
}

#[test]
fn one_approval_recovers_an_object_that_only_watches() {
    let mut world = unapproved();
    world.api.edit().dry_run = true;
    assert_eq!(world.rest(), "AwaitingApproval");
    assert!(world.has_changed_nothing());

    let plan = world.present_status().recovery.as_ref().unwrap().plan.concat();
    assert!(
        plan.contains("although spec.dryRun is set") && plan.contains("and the PVC data-db-0"),
        "{plan}"
    );

    world.api.approve_recovery();
    world.follow_recovery(|_| false);
    assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
}

#[test]
fn an_explicit_no_holds_against_an_approval() {
    let noes: [fn(&mut Group0UpgradeSpec); 2] = [
        |spec| spec.recovery.carry_out = Some(false),
        |spec| (spec.dry_run, spec.recovery.despite_dry_run) = (true, Some(false)),
    ];

    for (no, reason) in noes.into_iter().zip(["RecoveryByHand", "DryRun"]) {
        let mut world = unapproved();
        world.api.approve_recovery();
        no(world.api.edit());

        assert_eq!(world.rest(), reason);
        assert!(world.has_changed_nothing());
    }
}

#[test]
fn an_inert_approval_of_the_former_release_stays_inert() {
    let inert: [fn(&mut Group0UpgradeSpec); 3] = [
        |spec| spec.recovery.carry_out = Some(false),
        |spec| spec.recovery.carry_out = None,
        |spec| (spec.dry_run, spec.recovery.carry_out) = (true, Some(true)),
    ];

    for edit in inert {
        let mut world = approved_by_field(edit);
        world.rest();
        assert!(world.has_changed_nothing(), "{:?}", world.api.object.spec.recovery);
    }
}

#[test]
fn an_approval_of_the_former_release_deletes_no_pvc_without_its_field() {
    let mut world = approved_by_field(|spec| spec.recovery.carry_out = Some(true));
    for _ in 0..4 {
        world.rest();
    }

    let status = world.present_status();
    assert_eq!(status.blocked_by, "RecoveryNeedsCommand", "{}", status.message);
    assert_eq!(status.recovery.as_ref().unwrap().due[0].kind, DueKind::DeleteClaims);

    world.api.edit().recovery.delete_lost_claims = Some(true);
    world.follow_recovery(|_| false);
    assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
}

#[test]
fn a_dry_run_still_holds_a_recovery_of_the_former_release() {
    let mut world = approved_by_field(|spec| spec.recovery.carry_out = Some(true));
    world.follow_recovery(|cluster| !cluster.settings.is_empty());
    world.api.edit().dry_run = true;

    let before = world.requests;
    assert_eq!(world.rest(), "DryRun");
    assert_eq!(world.requests, before);
}

#[test]
fn a_host_that_has_returned_is_not_lost_at_its_next_outage() {
    for has_begun in [false, true] {
        let mut world = unapproved();
        let lost = world.lost_pods();
        assert_eq!(world.present_status().declared_lost.len(), lost.len());

        world.api.approve_recovery();
        if has_begun {
            world.follow_recovery(|cluster| !cluster.settings.is_empty());
        }

        world.cluster.start(lost[0], 0, world.now);
        world.pass(60 * SECOND);
        world.rest();
        world.cluster.stop(lost[0], false, world.now);

        let before = world.requests;
        assert_eq!(world.rest(), "RecoveryRefused");
        assert_eq!(world.requests, before);

        let status = world.present_status();
        let refusals = status.recovery.as_ref().unwrap().blocked_by.concat();
        assert!(refusals.contains("has ended that declaration"), "{refusals}");
        assert_eq!(status.declared_lost.len(), lost.len() - 1);

        // A sync from Git must not revive the declaration by restoring its reason.
        let ended = world.api.object.spec.recovery.confirm_dead.clone();
        world.api.edit().paused = true;
        world.declare();
        world.rest();
        world.api.edit().recovery.confirm_dead = ended;
        world.rest();
        assert_eq!(world.present_status().declared_lost.len(), lost.len() - 1);

        world.api.edit().paused = false;
        world.declare();
        world.follow_recovery(|_| false);
        assert!(world.has_ended() && world.cluster.harm.is_empty(), "{:?}", world.cluster.harm);
    }
}
