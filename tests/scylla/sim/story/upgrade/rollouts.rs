//! With `spec.rollout`, a person only commits, approves and reverts.

use super::{Upgrade, machines::SETTING, routes::on_gossip, schema::without_raft};
use crate::sim::{
    observations::{self, add_setting, crash},
    server::{Family, SECOND, Topology, machine::File},
    world::World,
};
use group0_operator::testing::{
    crd::{Group0UpgradeStatus, Phase},
    observation::{Part, PodState},
    reconcile::database::Observed,
    scylla::instance::Space,
    stored::journal::{Action, Failure, MaintenanceTask},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeSet;
use uuid::Uuid;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Git {
    image: Family,
    /// Whether the image of 2026.2 cannot be pulled.
    is_absent: bool,
    /// The writes that are left until the operator is killed, and whether the person then reverts.
    trap: Option<(usize, bool)>,
    /// The pods that have had the setting, or 2026.2.
    reached: BTreeSet<usize>,
    approvals: usize,
    /// Whether a pod with the setting fails its readiness probe.
    fails_probe: bool,
    /// Whether the template has the tag `latest`, and the pods that have it.
    is_latest: bool,
    on_latest: BTreeSet<Uuid>,
    /// Whether the servers read another `scylla.yaml` than that of the ConfigMap.
    ignores_file: bool,
    /// Whether the disruption budget refuses the next eviction.
    refuses_eviction: bool,
    has_rolling_update: bool,
    /// The pod whose volume has less room than its data takes.
    full_pod: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Commit {
    Setting,
    BadSetting,
    Release,
    AbsentImage,
    CrashingImage,
}

impl World<Upgrade> {
    fn git(&mut self) -> &mut Git {
        self.story.git.as_mut().unwrap()
    }

    pub(super) fn with_templates(&self, mut observed: Observed) -> Observed {
        let (Some(git), Observed::Scylla(all)) = (&self.story.git, &mut observed) else {
            return observed;
        };
        let next = if git.is_latest { "latest" } else { git.image.version() };
        if let Part::Known { value, .. } = &mut all.observed.sets[0] {
            value.template_hash = next.into();
            value.on_delete = !git.has_rolling_update;
        }
        let mut probes = Vec::new();
        let nodes = all.observed.nodes.values_mut().zip(all.instances.values_mut());
        for (of, ((view, instance), host)) in nodes.zip(&self.cluster.hosts).enumerate() {
            let (machine, own) = (&host.machine, host.machine.installed.unwrap().version());
            let own = if git.on_latest.contains(&host.id) { "latest" } else { own };
            if let Part::Known { value, .. } = &mut view.pod {
                value.template_hash = own.into();
                if machine.is_broken {
                    value.state = PodState::Broken("ErrImagePull".into());
                }
            }
            let is_unready = git.fails_probe && machine.loaded.contains_key(SETTING);
            let errors = self.story.errors.filter(|_| machine.loaded.contains_key(SETTING));
            let traffic =
                observations::traffic(8_000, 4_000, errors.map(|it| ("write_timeout", 40 * it)));
            let row = match machine.loaded.get(SETTING) {
                Some(value) if !git.ignores_file => ["config", "float", value],
                _ => ["default", "float", "0"],
            };
            let inspection = instance.inspection.as_mut().unwrap();
            add_setting(inspection, self.started(of), SETTING, row);
            inspection.start_failure = self.crashed_at(host).map(crash);
            probes.push(if is_unready { Err("its probe fails".into()) } else { Ok(()) });
            instance.image = observations::image(own, next);
            instance.traffic = Some(Ok(traffic));
            let free = if git.full_pod == Some(of) { 1 << 30 } else { 1 << 40 };
            instance.space =
                Some(Ok(Space { data: 1 << 30, free: Some(free), ..Space::default() }));
        }

        let probes = all.observed.nodes.keys().cloned().zip(probes);
        all.readiness.extend(probes);
        observed
    }

    pub(super) fn count_write(&mut self) {
        self.note_checkpoint();
        let Some(git) = &mut self.story.git else { return };
        match git.trap.take() {
            Some((0, reverts)) => {
                self.kill_operator();
                if reverts {
                    self.revert();
                }
            }
            other => git.trap = other.map(|(left, reverts)| (left - 1, reverts)),
        }
    }

    pub(super) fn act_in_rollout(&mut self, action: &Action) -> Option<Result<(), Failure>> {
        let (image, of) = (self.story.git.as_ref()?.image, action.pod()?.ordinal as usize);
        self.count_write();
        if action.disrupts().is_some() && std::mem::take(&mut self.git().refuses_eviction) {
            return Some(Err(Failure::Refused("budget".into())));
        }
        let (object, cluster) = (&self.api.object, &self.cluster);
        let is_approved =
            object.spec.approved_run_id.as_ref() == Some(&object.status.as_ref()?.run_id);
        let others = || cluster.hosts.iter().enumerate().filter(|it| it.0 != of).map(|it| it.1);
        match action {
            _ if self.is_operator_killed() => {}
            Action::Recreate { uid, .. } if *uid == self.api.pod(of).uid => {
                let upgrades = cluster.hosts[of].machine.installed < Some(image);
                let harm = [
                    (
                        others().any(|it| !it.is_normal(self.now))
                            && cluster.hosts[of].is_normal(self.now),
                        "another pod is away",
                    ),
                    (cluster.refusal(of, Some(image)).is_some(), "it would not start"),
                    (
                        upgrades
                            && !is_approved
                            && others().all(|it| it.machine.installed == Some(image)),
                        "nobody has approved the last pod",
                    ),
                    (
                        upgrades
                            && !self.story.git.as_ref()?.is_latest
                            && !self.story.snapshots.contains(&of),
                        "it has no snapshot",
                    ),
                    (
                        cluster.topology == Topology::NotUpgraded && cluster.auth_copies < 3,
                        "that locks users out",
                    ),
                ];
                self.judge(action, &harm);
                self.recreate(of);
            }
            Action::Maintain { task, .. } => {
                self.judge(
                    task,
                    &[(
                        *task == MaintenanceTask::VersionSchema && !is_approved,
                        "nobody has approved it",
                    )],
                );
                self.maintain(of, task);
            }
            _ => {
                self.judge(action, &[(!is_approved, "this run has no approval")]);
                return None;
            }
        }
        Some(Ok(()))
    }

    fn recreate(&mut self, of: usize) {
        let host = self.cluster.hosts[of].id;
        if !self.git().is_latest {
            self.git().on_latest.remove(&host);
        }
        let (git, machine) =
            (self.story.git.as_mut().unwrap(), &mut self.cluster.hosts[of].machine);
        let is_new = git.image == Family::V2026_2;
        git.reached.extend((is_new || machine.file.contains_key(SETTING)).then_some(of));
        (machine.installed, machine.is_broken) = (Some(git.image), is_new && git.is_absent);
        self.story.stopped.push(of);
        self.api.delete_pod(of);
        self.cycle(of, true);
    }

    pub(super) fn commit(&mut self, commit: Commit) {
        self.story.errors = (commit == Commit::BadSetting).then_some(50);
        self.story.is_unstable = commit == Commit::CrashingImage;
        self.git().is_absent = commit == Commit::AbsentImage;
        match commit {
            Commit::Setting | Commit::BadSetting => self.configure(0, SETTING, Some(&"100".into())),
            _ => self.git().image = Family::V2026_2,
        }
    }

    pub(super) fn revert(&mut self) {
        self.git().image = Family::V2026_1;
        self.write_file(0, &File::new());
    }

    /// Reconciles until nothing is left, or a person must act. The status passes through JSON.
    fn settle(&mut self) -> Group0UpgradeStatus {
        self.story.readings = 0;
        loop {
            while self.reconcile().is_none() {}
            self.api.object.status =
                serde_json::from_str(&json!(self.api.object.status).to_string()).unwrap();
            let status = self.api.object.status.clone().unwrap();
            assert!(
                self.cluster.harm.is_empty()
                    && status.blocked_by != "AuditFailed"
                    && self.story.readings < 400,
                "{:?} {}",
                self.cluster.harm,
                json!(status)
            );
            self.pass(8 * SECOND);
            if status.completed_release.is_some()
                || ["AwaitingApproval", "RolloutHalted", "RolloutRefused"]
                    .contains(&&*status.blocked_by)
            {
                return status;
            }
        }
    }

    fn run_for_a_while(&mut self) -> Group0UpgradeStatus {
        for _ in 0..40 {
            while self.reconcile().is_none() {}
            self.pass(8 * SECOND);
        }

        self.api.object.status.clone().unwrap()
    }

    pub(super) fn settle_with_approvals(&mut self) -> Group0UpgradeStatus {
        loop {
            let status = self.settle();
            if status.blocked_by != "AwaitingApproval" {
                return status;
            }
            self.api.edit().approved_run_id = Some(status.run_id);
            self.git().approvals += 1;
        }
    }

    fn expect_former_state(&mut self) {
        let status = self.settle();
        assert_eq!(status.completed_release.as_deref(), Some("2026.1.11"), "{}", status.message);
        assert!(self.cluster.hosts.iter().all(|it| it.is_normal(self.now)
            && it.machine.loaded.is_empty()
            && it.machine.installed == Some(Family::V2026_1)));
    }
}

pub(super) fn guarded(mut world: World<Upgrade>) -> World<Upgrade> {
    let image = world.cluster.hosts[0].machine.installed.unwrap();
    (world.story.is_in_pods, world.story.git) = (true, Some(Git { image, ..Git::default() }));
    world.api.edit().rollout = serde_json::from_value(json!({})).unwrap();
    world.api.edit().pacing.bake_seconds = 30;
    world
}

pub(super) fn on_raft() -> World<Upgrade> {
    let mut world = guarded(on_gossip(Family::V2026_1, Family::V2026_1));
    world.cluster.topology = Topology::Done(-600 * SECOND);
    world.expect_former_state();
    world
}

#[test]
fn one_object_goes_from_gossip_to_2026_2() {
    use Family::{V6, V6_1, V6_2, V2025, V2026_1, V2026_2};
    let mut world = guarded(without_raft());
    world.git().image = V6;
    assert!(world.settle().message.contains("Revert the image"));
    world.cluster.lacks_schema_version = true;
    for image in [Family::V5_4, V6, V6_1, V6_2, V2025, V2026_1, V2026_2] {
        (world.git().image, world.story.snapshots) = (image, BTreeSet::new());
        world.cluster.family = image.max(V6);
        let status = world.settle_with_approvals();
        assert_eq!(
            status.completed_release.as_deref(),
            Some(image.version()),
            "{}",
            status.message
        );
    }
    assert!(world.story.has_compared_views);
    // Six last pods, two moves, and the version of the schema.
    assert_eq!((world.git().approvals, world.story.stopped.len()), (9, 21));
}

#[test]
fn an_object_of_an_earlier_release_restarts_no_pod_until_it_asks_for_that() {
    let mut world = guarded(on_gossip(Family::V2026_1, Family::V2026_1));
    world.cluster.topology = Topology::Done(-600 * SECOND);
    world.api.edit().rollout = serde_json::from_value(json!({"enabled": false})).unwrap();
    world.run_for_a_while();

    let status = world.api.object.status.as_mut().unwrap();
    status.journal.as_mut().unwrap().rollout_default = None;
    world.api.edit().rollout = None;
    world.commit(Commit::Release);
    world.kill_operator();
    assert_eq!(world.run_for_a_while().phase, Phase::Complete);
    assert!(world.story.stopped.is_empty());

    world.api.edit().rollout = serde_json::from_value(json!({"enabled": true})).unwrap();
    assert_eq!((&*world.settle().blocked_by, world.story.stopped.len()), ("AwaitingApproval", 2));
}

#[test]
fn rolling_update_does_not_block_the_move_of_the_shortest_object() {
    let mut world = with_rolling_update();
    let run_id = world.settle().run_id;
    world.api.edit().approved_run_id = Some(run_id);

    assert_eq!(world.run_for_a_while().phase, Phase::Complete);
    assert!(matches!(world.cluster.topology, Topology::Done(_)) && world.story.stopped.is_empty());

    world.git().has_rolling_update = false;
    world.commit(Commit::Setting);
    assert!(world.settle().completed_release.is_some());
}

#[test]
fn an_approval_from_before_on_delete_permits_no_restart() {
    let mut world = with_rolling_update();
    let approved = world.settle().run_id;
    world.api.edit().approved_run_id = Some(approved.clone());
    world.git().has_rolling_update = false;

    let status = world.settle();
    assert!(status.blocked_by == "AwaitingApproval" && status.run_id != approved);
}

#[test]
fn rolling_update_does_not_end_the_halt_of_the_shortest_object() {
    let mut world = on_raft();
    world.commit(Commit::BadSetting);
    assert_eq!(world.settle().blocked_by, "RolloutHalted");

    world.git().has_rolling_update = true;
    assert_eq!(world.run_for_a_while().blocked_by, "RolloutUnguarded");
    world.git().has_rolling_update = false;
    assert_eq!((&*world.settle().blocked_by, world.story.stopped.len()), ("RolloutHalted", 1));
}

/// The move of its topology needs no restart.
fn with_rolling_update() -> World<Upgrade> {
    let mut world = guarded(on_gossip(Family::V2026_1, Family::V2026_1));
    world.git().has_rolling_update = true;
    world
}

#[test]
fn a_kill_and_a_revert_may_follow_each_write() {
    use Commit::{AbsentImage, BadSetting, CrashingImage, Release, Setting};
    for commit in [Setting, BadSetting, Release, AbsentImage, CrashingImage] {
        let is_good = matches!(commit, Setting | Release);
        for trap in (0..).flat_map(|writes| [(writes, true), (writes, false)]) {
            println!("{commit:?} {trap:?}");
            let mut world = on_raft();
            world.commit(commit);
            world.git().trap = Some(trap);
            let status = world.settle_with_approvals();
            let reached = world.git().reached.len();
            assert!(is_good || reached <= 1, "{reached} pods");
            assert!(
                trap.1
                    || (reached, &*status.blocked_by)
                        == if is_good { (3, "") } else { (1, "RolloutHalted") },
                "{}",
                status.message
            );
            world.revert();
            if commit == Release && reached == 3 {
                assert!(
                    world.settle().message.contains("too late") && world.story.stopped.len() == 3
                );
            } else if !is_good || trap.1 {
                world.expect_former_state();
            }
            if world.git().trap.is_some() {
                break;
            }
        }
    }
}

#[test]
fn an_approval_and_an_accepted_risk_hold_for_one_change() {
    let mut world = on_raft();
    world.commit(Commit::Release);
    let first = world.settle();
    assert_eq!((&*first.progress, first.release.as_deref()), ("2/3", Some("2026.1.11,2026.2.5")));
    world.api.edit().approved_run_id = Some(first.run_id.clone());
    world.api.edit().rollout.as_mut().unwrap().accept =
        vec![format!("client-errors@{}", first.run_id)];
    world.commit(Commit::BadSetting);
    let halted = world.settle();
    let consent = format!("client-errors@{}", halted.run_id);
    assert!(halted.message.contains(&consent), "{}", halted.message);
    world.api.edit().rollout.as_mut().unwrap().accept = vec![consent];
    assert_eq!((&*world.settle().blocked_by, world.git().reached.len()), ("AwaitingApproval", 2));
}

#[test]
fn a_revert_also_reaches_a_pod_that_somebody_has_deleted() {
    for commit in [Commit::BadSetting, Commit::AbsentImage] {
        let mut world = on_raft();
        world.commit(commit);
        assert_eq!(world.settle().blocked_by, "RolloutHalted");
        world.recreate((world.story.stopped[0] + 1) % 3);
        world.pass(60 * SECOND);
        assert_eq!(world.settle().blocked_by, "RolloutHalted");
        world.revert();
        world.expect_former_state();
        assert_eq!(world.story.stopped.len(), 4);
    }
}

#[test]
fn an_unready_pod_halts_the_rollout_until_it_is_ready_or_reverted() {
    for reverts in [true, false] {
        let mut world = on_raft();
        world.api.is_ordered = true;
        world.git().fails_probe = true;
        world.commit(Commit::Setting);

        for _ in 0..3 {
            let message = world.settle().message;
            assert!(message.contains("halted") && message.contains("its probe fails"), "{message}");
        }
        assert_eq!(world.story.stopped.len(), 1);

        if reverts {
            world.revert();
            world.expect_former_state();
        } else {
            world.git().fails_probe = false;
            assert!(world.settle().completed_release.is_some());
        }
        assert_eq!(world.story.stopped.len(), if reverts { 2 } else { 3 });
    }
}

#[test]
fn the_cure_of_unready_pods_reaches_them_in_the_order_of_their_statefulset() {
    let mut world = on_raft();
    world.commit(Commit::Setting);
    world.settle();

    world.api.is_ordered = true;
    world.story.leader = 0;
    world.git().fails_probe = true;
    world.revert();
    world.expect_former_state();
    assert_eq!(world.story.stopped[3..], [0, 1, 2]);
}

/// All pods have the tag `latest`, which has moved to 2026.2. A setting has restarted one of them.
fn after_moved_tag() -> (World<Upgrade>, Group0UpgradeStatus) {
    let mut world = on_raft();
    world.git().on_latest = world.cluster.hosts.iter().map(|host| host.id).collect();
    world.git().is_latest = true;
    world.expect_former_state();

    world.git().image = Family::V2026_2;
    world.commit(Commit::Setting);
    let status = expect_question(&mut world);
    (world, status)
}

fn expect_question(world: &mut World<Upgrade>) -> Group0UpgradeStatus {
    let status = world.settle();
    assert_eq!(status.blocked_by, "AwaitingApproval", "{}", status.message);
    assert!(status.message.contains("commit the tag 2026.1.11"), "{}", status.message);
    assert_eq!(world.git().reached.len(), 1);
    status
}

#[test]
fn a_tag_that_has_moved_reaches_one_pod_until_a_commit_names_a_release() {
    for (pinned, approvals) in [(Family::V2026_1, 0), (Family::V2026_2, 1)] {
        let (mut world, _) = after_moved_tag();

        // Neither a new pod nor a revert brings the former release back.
        world.recreate(world.story.stopped[0]);
        world.pass(90 * SECOND);
        expect_question(&mut world);
        world.write_file(0, &File::new());
        expect_question(&mut world);

        world.git().is_latest = false;
        world.git().image = pinned;
        world.git().refuses_eviction = true;
        let end = world.settle_with_approvals();
        assert_eq!(end.completed_release.as_deref(), Some(pinned.version()), "{}", end.message);
        assert_eq!(world.git().approvals, approvals);
    }
}

#[test]
fn a_reported_release_gets_its_snapshots_after_an_approval_and_a_kill_after_any_write() {
    for writes in 0.. {
        let (mut world, _) = after_moved_tag();
        let first = world.story.stopped[0];
        world.git().trap = Some((writes, false));

        let end = world.settle_with_approvals();
        assert_eq!(end.completed_release.as_deref(), Some("2026.2.5"), "{}", end.message);
        assert_eq!((world.git().approvals, world.story.stopped.len()), (1, 3));
        assert!((0..3).all(|of| of == first || world.story.snapshots.contains(&of)));
        assert_eq!(world.story.deleted_snapshots, world.story.snapshots);

        if world.git().trap.is_some() {
            break;
        }
    }
}

#[test]
fn a_further_commit_does_not_lead_past_the_approval_of_a_reported_release() {
    let (mut world, asked) = after_moved_tag();
    world.api.edit().approved_run_id = Some(asked.run_id);
    world.configure(0, SETTING, Some(&"200".into()));

    expect_question(&mut world);
}

#[test]
fn a_setting_that_the_server_ignores_halts_the_rollout() {
    let mut world = on_raft();
    world.git().ignores_file = true;
    world.commit(Commit::Setting);

    for _ in 0..3 {
        let message = world.settle().message;
        assert!(message.contains("halted") && message.contains("not 100"), "{message}");
    }
    assert_eq!(world.story.stopped.len(), 1);

    world.revert();
    world.expect_former_state();
}

#[test]
fn no_pod_gets_a_release_while_any_lacks_room_for_its_snapshot() {
    for pod in 0..3 {
        let mut world = on_raft();
        world.git().full_pod = Some(pod);
        world.commit(Commit::Release);

        let refused = world.settle();
        let consent = format!("little-space@{}", refused.run_id);
        assert!(refused.message.contains(&format!("db-{pod} has 1.0 GB")), "{}", refused.message);
        assert!(refused.message.contains(&consent) && world.story.snapshots.is_empty());

        let field = world.api.edit().rollout.as_mut().unwrap();
        if pod == 0 {
            field.snapshot_only_system = true;
        } else {
            field.accept = vec![consent];
        }
        assert_eq!(world.settle_with_approvals().completed_release.as_deref(), Some("2026.2.5"));
    }
}

#[test]
fn the_plan_names_what_a_rollout_does_not_cover() {
    for (commit, is_release) in [(Commit::Release, true), (Commit::BadSetting, false)] {
        let mut world = on_raft();
        world.commit(commit);
        let plan = world.settle().plan.join("\n");

        assert!(plan.contains("not covered: the proof of a clean stop"), "{plan}");
        assert_eq!(plan.contains("after the snapshot"), is_release, "{plan}");
        assert_eq!(plan.contains(&format!("pods differs in {SETTING}")), !is_release, "{plan}");
    }
}
