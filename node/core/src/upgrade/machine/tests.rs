#![allow(clippy::unwrap_used)]
//! Tests of the procedure on one host. The test provides the events of the other hosts.

use super::*;
use crate::raft::Configuration;
use Comparison::{Behind, Equal, Pulled};
use UpgradeState::{PostRaft, PreRaft, Synchronize};

const SYNCHRONIZE: Action = Action::Enter { from: PreRaft, to: Synchronize };
const FINISH: Action = Action::Enter { from: Synchronize, to: PostRaft };
/// The number of a host that joins the cluster.
const JOINING: u128 = 9;

struct World {
    peers: BTreeSet<HostId>,
    gossip: BTreeSet<HostId>,
    configuration: Configuration,
    upgrade_state: UpgradeState,
    state: Upgrade,
    /// Whether the back-off timer is set.
    backs_off: bool,
}

fn id(number: u128) -> HostId {
    HostId::of(number)
}

fn ids(numbers: &[u128]) -> BTreeSet<HostId> {
    numbers.iter().map(|number| id(*number)).collect()
}

impl World {
    fn new() -> Self {
        let (peers, gossip) = (ids(&[2, 3]), ids(&[2, 3]));
        Self {
            peers,
            gossip,
            configuration: Configuration::default(),
            upgrade_state: PreRaft,
            state: Upgrade::default(),
            backs_off: false,
        }
    }

    fn event(&mut self, event: Event) -> Vec<Action> {
        let view = View {
            me: id(1),
            upgrade_state: self.upgrade_state,
            peers: &self.peers,
            gossip_members: &self.gossip,
            configuration: Some(&self.configuration),
        };
        self.backs_off &= event != Event::Retry;
        let (state, actions) = step(&self.state, &view, event);
        self.state = state;
        for action in &actions {
            match action {
                Action::Backoff => self.backs_off = true,
                Action::Abort => self.backs_off = false,
                _ => {}
            }
        }
        assert_eq!(
            self.state.failure.is_some(),
            self.backs_off,
            "the failure is recorded exactly while the back-off runs"
        );
        actions
    }

    fn enter(&mut self, upgrade_state: UpgradeState) -> Vec<Action> {
        self.upgrade_state = upgrade_state;
        self.event(Event::Entered(upgrade_state))
    }

    fn join_all(&mut self) -> Vec<Action> {
        self.configuration.voters = ids(&[1, 2, 3]);
        self.event(Event::Joined)
    }

    fn reports(&mut self, host: u128, state: UpgradeState) -> Vec<Action> {
        self.event(Event::StateReported(id(host), state))
    }

    fn both_report(&mut self, state: UpgradeState) {
        self.reports(2, state);
        self.reports(3, state);
    }

    fn compared(&mut self, host: u128, outcome: Comparison) -> Vec<Action> {
        self.event(Event::Compared(id(host), outcome))
    }

    /// Returns the procedure at the end of step 5.
    fn synchronizing() -> Self {
        let mut world = Self::new();
        world.event(Event::Begin);
        world.both_report(PreRaft);
        world.join_all();
        world.compared(2, Pulled);
        world.compared(3, Equal(PreRaft));
        world.reports(2, PreRaft);
        let actions = world.reports(3, PreRaft);
        assert_eq!(actions, [SYNCHRONIZE]);
        world.enter(Synchronize);
        assert_eq!(world.state.phase, Phase::AwaitMembers);
        world
    }

    /// Returns the procedure after both other hosts have reported `synchronize`.
    fn confirming() -> Self {
        let mut world = Self::synchronizing();
        world.both_report(Synchronize);
        world
    }
}

#[test]
fn an_undisturbed_upgrade_passes_all_steps() {
    let mut world = World::synchronizing();
    world.reports(2, Synchronize);
    let actions = world.reports(3, Synchronize);
    assert_eq!(
        actions,
        [Action::ResetBackoff, Action::Barrier, Action::Compare(id(2)), Action::Compare(id(3))]
    );
    world.compared(2, Equal(Synchronize));
    world.event(Event::Barrier(Ok(())));
    assert_eq!(world.compared(3, Equal(PostRaft)), [FINISH]);
    world.enter(PostRaft);
    assert_eq!(world.state.phase, Phase::Done);
}

#[test]
fn step_4_is_skipped_if_step_3_pulled_nothing() {
    let mut world = World::new();
    world.event(Event::Begin);
    world.both_report(PreRaft);
    world.join_all();
    world.compared(2, Equal(PreRaft));
    let actions = world.compared(3, Equal(PreRaft));
    assert!(actions.contains(&SYNCHRONIZE));
}

#[test]
fn an_upgraded_member_with_a_newer_schema_starts_an_early_finish() {
    let mut world = World::confirming();
    world.reports(2, PostRaft);
    assert!(matches!(world.state.phase, Phase::Confirm(_)));
    let actions = world.compared(2, Behind(PostRaft));
    assert!(matches!(world.state.phase, Phase::Early(_)) && actions.contains(&Action::Barrier));
}

#[test]
fn a_failed_comparison_starts_an_early_finish_if_a_member_is_upgraded() {
    let mut world = World::confirming();
    world.event(Event::Unresponsive(id(3), "broken pipe".into()));
    world.reports(2, PostRaft);
    world.compared(2, Behind(PostRaft));
    assert!(matches!(world.state.phase, Phase::Early(_)));
}

#[test]
fn a_changed_schema_starts_a_new_comparison() {
    let mut world = World::confirming();
    world.event(Event::Unresponsive(id(3), "broken pipe".into()));
    let actions = world.compared(2, Pulled);
    assert_eq!(
        actions,
        [Action::Abort, Action::Barrier, Action::Compare(id(2)), Action::Compare(id(3))]
    );
}

#[test]
fn step_0_waits_while_system_peers_lacks_a_host_of_gossip() {
    let mut world = World::new();
    world.gossip.insert(id(4));
    world.event(Event::Begin);
    world.reports(2, PreRaft);
    assert_eq!(world.reports(3, PreRaft), []);
    world.peers.insert(id(4));
    assert_eq!(world.event(Event::Changed), [Action::Ask(id(4))]);
    let actions = world.reports(4, PreRaft);
    assert!(actions.contains(&Action::Join));
}

#[test]
fn an_unresponsive_peer_repeats_the_whole_attempt() {
    let mut world = World::new();
    world.event(Event::Begin);
    world.reports(2, PreRaft);
    assert_eq!(world.event(Event::Unresponsive(id(3), "timed out".into())), [Action::Backoff]);
    assert_eq!(world.event(Event::Retry), [Action::Abort, Action::Ask(id(2)), Action::Ask(id(3))]);
}

#[test]
fn a_comparison_before_synchronize_does_not_count_in_step_7() {
    let mut world = World::confirming();
    world.event(Event::Barrier(Ok(())));
    world.compared(2, Equal(Synchronize));
    assert_eq!(world.compared(3, Equal(PreRaft)), [Action::Backoff]);
}

#[test]
fn a_member_that_catches_up_ends_the_back_off_early() {
    let mut world = World::confirming();
    world.event(Event::Barrier(Ok(())));
    world.compared(2, Equal(Synchronize));
    world.compared(3, Behind(Synchronize));
    assert_eq!(world.event(Event::VersionChanged(id(3))), [Action::Compare(id(3))]);
    assert_eq!(world.compared(3, Equal(Synchronize)), [FINISH]);
}

#[test]
fn equal_schemas_do_not_replace_the_read_barrier() {
    let mut world = World::confirming();
    world.compared(2, Equal(Synchronize));
    assert_eq!(world.compared(3, Equal(Synchronize)), []);
    assert_eq!(world.event(Event::Barrier(Ok(()))), [FINISH]);
}

#[test]
fn a_new_member_starts_step_6_again() {
    let mut world = World::confirming();
    world.configuration.voters.insert(id(4));
    world.event(Event::Barrier(Ok(())));
    assert_eq!(world.state.phase, Phase::AwaitMembers);
}

#[test]
fn with_an_upgraded_member_only_missing_rows_are_waited_for() {
    let mut world = World::new();
    world.event(Event::Begin);
    world.both_report(PostRaft);
    world.configuration.voters = ids(&[1, 2]);
    world.event(Event::Joined);
    let actions = world.reports(2, PostRaft);
    assert_eq!(actions, [Action::Abort, SYNCHRONIZE, Action::Barrier]);
    world.enter(Synchronize);
    assert_eq!(world.event(Event::Barrier(Ok(()))), [Action::Reconcile(id(2))]);
    assert_eq!(world.event(Event::Reconciled(true)), [Action::SubmitMissingRows]);
    assert_eq!(world.event(Event::MissingRowsCommitted), [FINISH]);
}

#[test]
fn the_upgrade_does_not_complete_if_missing_rows_are_not_committed() {
    let mut world = World::synchronizing();
    world.reports(2, PostRaft);
    world.event(Event::Barrier(Ok(())));
    world.event(Event::Reconciled(true));
    assert_eq!(world.event(Event::MissingRowsFailed("too large".into())), [Action::Backoff]);
    assert_eq!(world.event(Event::MissingRowsCommitted), [], "the attempt has failed");
    assert_eq!(world.event(Event::Retry), [Action::Abort, Action::Abort, Action::Barrier]);
    assert_eq!(world.event(Event::MissingRowsCommitted), [], "of the former attempt");
    world.event(Event::Barrier(Ok(())));
    assert_eq!(world.event(Event::Reconciled(false)), [FINISH]);
}

#[test]
fn one_upgraded_member_is_enough_although_another_is_unreachable() {
    let mut world = World::synchronizing();
    world.event(Event::Unresponsive(id(3), "the address of 3 is unknown".into()));
    let actions = world.reports(2, PostRaft);
    assert_eq!(actions, [Action::Abort, Action::Barrier]);
    world.event(Event::Barrier(Ok(())));
    assert_eq!(world.event(Event::Reconciled(false)), [FINISH]);
}

#[test]
fn an_early_finish_is_retried_with_a_member_that_did_not_answer() {
    let mut world = World::synchronizing();
    world.reports(2, PostRaft);
    world.reports(3, Synchronize);
    world.event(Event::Barrier(Ok(())));
    assert_eq!(world.event(Event::Unresponsive(id(2), "timed out".into())), [Action::Backoff]);
    assert!(world.event(Event::Retry).contains(&Action::Compare(id(2))));
    let actions = world.compared(2, Behind(PostRaft));
    assert_eq!(actions, [Action::Abort, Action::Abort, Action::Barrier]);
    assert_eq!(world.event(Event::Barrier(Ok(()))), [Action::Reconcile(id(2))]);
}

#[test]
fn a_stored_recovery_state_ends_the_upgrade() {
    let mut world = World::synchronizing();
    world.event(Event::StateConflict(UpgradeState::Recovery));
    assert!(matches!(world.state.phase, Phase::Failed(UpgradeStep::AwaitMembers, _)));
    world.upgrade_state = UpgradeState::Recovery;
    world.event(Event::Begin);
    assert_eq!(world.state.phase, Phase::Idle);
}

#[test]
fn a_restart_in_synchronize_continues_at_step_6() {
    let mut world = World::new();
    world.upgrade_state = Synchronize;
    assert_eq!(
        world.event(Event::Begin),
        [Action::Abort, Action::Abort, Action::ResetBackoff, Action::Join]
    );
    world.join_all();
    assert_eq!(world.state.phase, Phase::AwaitMembers);
}

/// The upgrade must wait for a new host only after that host is in the ring. Until then, the host
/// itself waits for some member to complete the upgrade, so waiting for it would be a deadlock.
/// (The simulator found this case with random seed 910499: the only upgraded member entered
/// recovery mode while it was adding a host.)
#[test]
fn the_upgrade_does_not_wait_for_a_joining_host() {
    let mut world = World::synchronizing();
    world.configuration.learners.insert(id(JOINING));
    world.both_report(Synchronize);
    assert_eq!(world.state.phase, Phase::AwaitMembers, "its upgrade state is unknown");
    world.reports(JOINING, PreRaft);
    assert_eq!(world.state.phase, Phase::Confirm(Confirm::of(ids(&[2, 3]))));
    world.reports(JOINING, Synchronize);
    assert_eq!(
        world.state.phase,
        Phase::Confirm(Confirm::of(ids(&[2, 3]))),
        "it waits for the rows that it lacks (seed 95294 of the simulator)"
    );
    world.gossip.insert(id(JOINING));
    world.reports(JOINING, Synchronize);
    assert_eq!(
        world.state.phase,
        Phase::Confirm(Confirm::of(ids(&[2, 3, 9]))),
        "it is in the ring"
    );
}

/// While another host is joining, a member must submit its whole schema to the Raft log before it
/// completes the upgrade. The joining host receives only a snapshot and the log entries after it.
/// It would otherwise miss rows that were created in recovery mode after the snapshot. (Found by
/// the simulator with random seed 74164.)
#[test]
fn compared_rows_are_logged_for_a_joining_host() {
    let ready = || {
        let mut world = World::synchronizing();
        world.configuration.learners.insert(id(JOINING));
        world.reports(JOINING, PreRaft);
        for host in [2, 3] {
            world.reports(host, Synchronize);
            world.compared(host, Equal(Synchronize));
        }
        world.compared(2, Equal(Synchronize));
        assert_eq!(world.event(Event::Barrier(Ok(()))), [Action::SubmitSchema]);
        assert_eq!(world.event(Event::Changed), [], "once");
        world
    };
    assert_eq!(ready().event(Event::MissingRowsCommitted), [FINISH]);

    let mut world = ready();
    assert_eq!(world.event(Event::MissingRowsFailed("no quorum".into())), [Action::Backoff]);
    assert_eq!(world.event(Event::MissingRowsCommitted), [], "the attempt has failed");
    let again = world.event(Event::Retry);
    assert!(again.contains(&Action::Barrier) && !again.contains(&FINISH), "{again:?}");

    let mut world = ready();
    world.gossip.insert(id(JOINING));
    world.reports(JOINING, Synchronize);
    assert_eq!(world.event(Event::MissingRowsCommitted), [], "it is awaited now");
}

#[test]
fn the_status_names_what_the_upgrade_waits_for() {
    let mut world = World::synchronizing();
    world.reports(2, Synchronize);
    let view = View {
        me: id(1),
        upgrade_state: world.upgrade_state,
        peers: &world.peers,
        gossip_members: &world.gossip,
        configuration: Some(&world.configuration),
    };
    assert_eq!(world.state.waiting_on(&view), [WaitingOn::Synchronize(id(3))]);
}
