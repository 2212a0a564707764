//! Tests the last part of the upgrade, which needs every node. In some tests, the upgrade of one
//! node fails shortly before the end, but the node stays up. In others, schema rows arrive after
//! the nodes have compared their schemas.

use super::{
    agree, has_table, is_final, recovery::ENTER, report, steps::LIMIT, upgrade, with_keyspace,
    world::World,
};
use crate::{
    io::{AdminRequest, InjectedFault, Order, PeerReply, PeerRequest},
    node::local::key,
    schema::Rows,
    store::{Point, Table},
    upgrade::{UpgradeState, WaitingOn, feature, machine::Phase},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tracing::{Level, Metadata, Subscriber, field, span};

/// Collects logged warnings.
#[derive(Clone, Default)]
struct Warnings(Arc<Mutex<Vec<String>>>);

impl field::Visit for &Warnings {
    fn record_debug(&mut self, field: &field::Field, value: &dyn std::fmt::Debug) {
        if field.name() == "message" {
            self.0.lock().unwrap().push(format!("{value:?}"));
        }
    }
}

impl Subscriber for Warnings {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() == Level::WARN
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn event(&self, event: &tracing::Event<'_>) {
        event.record(&mut &*self);
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}

/// Returns schema rows that no host of the tested cluster has. They are made by creating `tables`
/// in a separate simulated cluster, in a keyspace of the same name. Each table has a CQL comment
/// that is `comment` bytes long.
pub(super) fn rows_of_elsewhere(tables: &[&str], comment: usize) -> Rows {
    let mut elsewhere = with_keyspace(1);
    for table in tables {
        let comment = "x".repeat(comment);
        elsewhere.execute(
            0,
            &format!("CREATE TABLE ks.{table} (a int PRIMARY KEY) WITH comment = '{comment}'"),
        );
    }
    elsewhere.node(0).schema.rows().clone()
}

/// Returns three hosts. The upgrade of the second one fails right before `synchronize`, but the
/// host still serves clients. The other two hosts wait for it in `synchronize`.
fn one_fails_and_stays() -> World {
    let mut world = with_keyspace(3);
    upgrade(&mut world);
    world.admin(1, AdminRequest::FailBeforeSynchronize(Some(InjectedFault::Once)));
    let others_wait = |world: &World| world.are(&[0, 2], UpgradeState::Synchronize);
    world.until(LIMIT, others_wait);
    world
}

#[test]
fn a_node_accepts_schema_changes_as_soon_as_it_is_final() {
    for host in 0..3 {
        let mut world = with_keyspace(3);
        upgrade(&mut world);
        let is_stored = |world: &World| {
            world.hosts[host].stored(key::UPGRADE_STATE).as_deref()
                == Some(UpgradeState::PostRaft.name())
        };
        world.until(LIMIT, is_stored);
        world.execute(host, "CREATE TABLE ks.t (a int PRIMARY KEY)");
        agree(&mut world);
        assert!(is_final(&world) && has_table(&world, host, "t"));
    }
}

#[test]
fn a_node_whose_upgrade_failed_is_named_in_the_warnings_of_the_others() {
    let warnings = Warnings::default();
    let _guard = tracing::subscriber::set_default(warnings.clone());
    let mut world = one_fails_and_stays();
    world.run(Duration::from_secs(70));
    let failed = world.id(1);
    for other in [0, 2] {
        assert_eq!(world.node(other).upgrade_state(), UpgradeState::Synchronize);
        assert!(
            world.node(other).procedure_waits_on().contains(&WaitingOn::Synchronize(failed)),
            "{}",
            report(&world)
        );
    }
    let text = format!("waiting for: {failed} to enter synchronize");
    let warnings = warnings.0.lock().unwrap().clone();
    assert!(
        warnings
            .iter()
            .filter(|warning| warning.contains("taking longer") && warning.contains(&text))
            .count()
            >= 2,
        "{warnings:?}"
    );
}

#[test]
fn a_failed_upgrade_completes_after_a_restart_or_retry() {
    for restarts in [true, false] {
        let mut world = one_fails_and_stays();
        world.run(Duration::from_secs(20));
        if restarts {
            world.restart(1);
        } else {
            world.admin(1, AdminRequest::RetryUpgrade(Order::default()));
        }
        world.until(LIMIT, is_final);
        agree(&mut world);
    }
}

#[test]
fn a_permanently_injected_failure_repeats_until_it_is_disabled() {
    let mut world = World::new(1);
    world.hosts[0].settings.flag = Some(true);
    world.hosts[0].settings.fails_before_synchronize = Some(InjectedFault::Always);
    world.start(0);
    let has_failed = |world: &World| matches!(&world.node(0).upgrade.machine.phase, Phase::Failed(_, cause) if cause.contains("injection"));
    world.until(LIMIT, has_failed);
    world.admin(0, AdminRequest::RetryUpgrade(Order::default()));
    assert!(has_failed(&world) && world.node(0).upgrade_state() == UpgradeState::PreRaft);
    world.admin(0, AdminRequest::FailBeforeSynchronize(None));
    world.admin(0, AdminRequest::RetryUpgrade(Order::default()));
    world.until(LIMIT, is_final);
}

#[test]
fn stuck_hosts_accept_schema_changes_again_in_recovery() {
    let mut world = one_fails_and_stays();
    for host in 0..3 {
        world.restart_after(host, ENTER);
    }
    world.run(Duration::from_secs(5));
    assert!(world.all(|node| node.upgrade_state() == UpgradeState::Recovery));
    for host in 0..3 {
        world.execute(host, &format!("CREATE TABLE ks.t{host} (a int PRIMARY KEY)"));
    }
    agree(&mut world);
}

#[test]
fn the_upgrade_waits_for_a_host_without_the_raft_feature_and_names_it() {
    let mut world = with_keyspace(3);
    let without = world.id(2);
    for host in [0, 1] {
        world.hosts[host].settings.flag = Some(true);
        world.crash(host);
        let enabled = feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT.as_bytes().to_vec();
        world.hosts[host].store.insert((Table::Local, key::ENABLED_FEATURES.into()), enabled);
        world.start(host);
    }
    world.run(LIMIT);
    for host in [0, 1] {
        assert_eq!(world.node(host).upgrade_state(), UpgradeState::PreRaft);
        let waits: Vec<_> =
            world.node(host).procedure_waits_on().iter().map(ToString::to_string).collect();
        assert!(waits.iter().any(|wait| wait.contains(&without.to_string())), "{waits:?}");
        world.execute(host, &format!("CREATE TABLE ks.t{host} (a int PRIMARY KEY)"));
    }
    world.hosts[2].settings.flag = Some(true);
    world.restart(2);
    world.until(LIMIT, is_final);
    agree(&mut world);
}

#[test]
fn a_thousand_schema_changes_a_second_do_not_delay_the_upgrade() {
    let mut world = with_keyspace(3);
    upgrade(&mut world);
    let mut asked = Vec::new();
    while !is_final(&world) {
        let name = format!("t{}", asked.len());
        let id =
            world.client(asked.len() % 3, &format!("CREATE TABLE ks.{name} (a int PRIMARY KEY)"));
        asked.push((id, name));
        world.run(Duration::from_millis(1));
        assert!(asked.len() < 5_000, "{}", report(&world));
    }
    agree(&mut world);
    let done: Vec<_> = asked.iter().filter(|(id, _)| world.acknowledges(*id)).collect();
    println!("{} of {} statements have succeeded", done.len(), asked.len());
    assert!(done.len() > asked.len() / 2);
    assert!(done.iter().all(|(_, name)| has_table(&world, 0, name)));
}

#[test]
fn rows_pushed_after_the_schema_comparison_go_through_the_log() {
    let rows = rows_of_elsewhere(&["late"], 0);
    for number in 0..3 {
        let mut world = with_keyspace(3);
        world.run(Duration::from_secs(1));
        upgrade(&mut world);
        let compares =
            |world: &World| matches!(world.node(number).upgrade.machine.phase, Phase::Confirm(_));
        world.until(LIMIT, compares);
        let header = world.header((number + 1) % 3, world.id(number));
        let id = world.ask(number, header, PeerRequest::DefinitionsUpdate(rows.clone()));
        assert!(matches!(world.peer_replies[&id], Ok(PeerReply::Merged { .. })));
        assert!(!has_table(&world, number, "late"), "what was compared has changed");
        world.until(LIMIT, is_final);
        agree(&mut world);
        assert!(has_table(&world, number, "late"));
        let merges = world
            .node(0)
            .history
            .rows()
            .filter(|row| row.description.starts_with("merge: schema rows from a node"))
            .count();
        assert_eq!(merges, 1, "{number}");
    }
}

#[test]
fn rows_missing_from_group_0_are_split_into_several_commands() {
    let names = ["a", "b", "c", "d", "e"];
    let rows = rows_of_elsewhere(&names, 300_000);
    let mut world = with_keyspace(3);
    world.hosts[2].crash_at = Some((Point::Final, false));
    upgrade(&mut world);
    let others_are_final = |world: &World| world.is_down(2) && world.are_final(&[0, 1]);
    world.until(LIMIT, others_are_final);
    world.start(2);
    let header = world.header(0, world.id(2));
    world.ask(2, header, PeerRequest::DefinitionsUpdate(rows));
    assert!(has_table(&world, 2, "a") && !has_table(&world, 0, "a"));
    world.until(LIMIT, is_final);
    agree(&mut world);
    assert!(names.iter().all(|name| has_table(&world, 0, name)));
    let merges = world
        .node(0)
        .history
        .rows()
        .filter(|row| row.description.starts_with("merge: schema rows that were missing"))
        .count();
    assert!(merges >= 3, "{merges} commands");
}
