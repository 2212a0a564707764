//! A stored command runs only if the user has given it. `tests/scylla/ssh` has the question.

use super::{Upgrade, cases::expect, machines::INSTALL, rollbacks::cluster};
use crate::sim::world::World;
use futures::FutureExt as _;
use group0_operator::testing::cli::simulation;
use serde_json::{Value, json};
use std::sync::mpsc::channel;

const RESUME: &str = "upgrade --resume --yes --pause 5s";
const UNDO: &str = "upgrade --rollback --yes";
const HOOKS: &str = "--stop stop --start start";
const UNCONFIRMED: &str = "This run would take --install";

/// Returns a cluster in which one node has the new release.
fn paused(line: &str) -> World<Upgrade> {
    let mut world = cluster(3);
    expect(&mut world, &format!("{line} --stop-after 1"), 0, "as you have asked");
    world.story.actions = 0;
    world
}

/// Returns the journal in the record, and makes it newer than the local one.
fn recorded(world: &mut World<Upgrade>) -> &mut Value {
    let record = &mut world.story.record;
    record["counter"] = json!(1_000);
    record["runs"]["roll"]["mark"]["counter"] = json!(1_000);
    &mut record["runs"]["roll"]["journal"]
}

fn with_other_script(line: &str) -> World<Upgrade> {
    let mut world = paused(line);
    let journal = recorded(&mut world);
    for part in ["job", "intent"] {
        journal[part]["changes"]["install"] = json!("@install.sh");
        journal[part]["changes"]["scripts"] = json!({"@install.sh": "true\nother $RELEASE"});
    }
    world
}

#[test]
fn yes_confirms_only_the_users_own_command() {
    for line in [RESUME, UNDO] {
        let mut world = paused(INSTALL);
        let own = world.story.journal.take();
        assert!(!world.story.record.to_string().contains("trustedCommands"));
        recorded(&mut world)["trustedCommands"] = own["trustedCommands"].clone();
        expect(&mut world, line, 3, UNCONFIRMED);
        assert_eq!(world.story.actions, 0);

        world.story.journal = own;
        expect(&mut world, line, 0, "is complete");
    }
}

#[test]
fn a_changed_script_is_shown_whole_and_the_users_command_replaces_it() {
    for (line, remedy) in [(RESUME, INSTALL), (UNDO, &format!("{UNDO} --install $RELEASE"))] {
        let mut world = with_other_script(INSTALL);
        expect(&mut world, line, 3, UNCONFIRMED);
        expect(&mut world, &line.replace(" --yes", ""), 3, "other $RELEASE");
        expect(&mut world, &format!("{line} --dry-run"), 0, "other $RELEASE");
        assert_eq!(world.story.actions, 0);

        expect(&mut world, remedy, 0, "is complete");
    }
}

#[test]
fn a_run_that_is_set_aside_in_the_local_journal_gains_no_trust() {
    let mut world = with_other_script(INSTALL);
    expect(&mut world, "roll --yes", 0, "interrupts");
    assert!(world.story.journal["aside"].to_string().contains("other $RELEASE"));

    world.story.record.take();
    expect(&mut world, RESUME, 3, UNCONFIRMED);
    expect(&mut world, UNDO, 3, UNCONFIRMED);
    expect(&mut world, &format!("{UNDO} {HOOKS}"), 1, "the user's computer");
}

#[test]
fn only_a_command_that_was_given_for_this_computer_runs_on_it() {
    let (install, undo) = (format!("{INSTALL} {HOOKS}"), format!("{UNDO} {HOOKS}"));
    expect(&mut paused(&install), &undo, 0, "is complete");
    expect(&mut paused(&install), UNDO, 1, "the user's computer");

    let with_apt = INSTALL.replace("$RELEASE", "apt");
    for mut world in [with_other_script(&install), paused(INSTALL), paused(&with_apt)] {
        expect(&mut world, &undo, 1, "the user's computer");
        expect(&mut world, &format!("{undo} --install $RELEASE"), 0, "is complete");
    }
}

#[test]
fn a_value_that_the_program_never_writes_is_refused() {
    let host = uuid::Uuid::nil().to_string();
    for (parent, key, value, words) in [
        ("/job/changes", "scripts", json!({"$RELEASE": "other"}), "script name"),
        ("/intent/changes", "scripts", json!({"apt": "other"}), "script name"),
        ("/intent/changes", "settings", json!({"a; other": "1"}), "key"),
        ("/job", "former", json!({&host: {"settings": {"a; other": "1"}}}), "key"),
        ("/job", "formerRelease", json!("2026.1.11-; other"), "release name"),
        ("/job", "formerReleases", json!({&host: "../other"}), "release name"),
        ("", "snapshotTags", json!(["1; other"]), "snapshot tag"),
    ] {
        let mut world = paused(INSTALL);
        recorded(&mut world).pointer_mut(parent).unwrap()[key] = value;
        let undo = format!("{UNDO} --install $RELEASE");
        let line: Vec<_> = undo.split(' ').chain(["--hosts", "db-0", "--ssh"]).collect();
        let run = Box::pin(simulation::run(&line, Value::Null, &mut world, channel().0));
        let error = run.now_or_never().unwrap().unwrap_err().to_string();
        assert!(error.contains(words), "{error}");

        world.story.record.take();
        expect(world.elsewhere(), &undo, 0, "is complete");
    }
}

#[test]
fn the_record_of_a_recovery_adds_nothing_to_a_printed_command() {
    let mut world = cluster(3);
    let line = world.lose_majority();
    world.story.killed_after = Some([].into());
    while world.cluster.excluded.is_empty() {
        assert_eq!(world.run(&line).0, None);
    }

    let object = &mut world.story.record["runs"]["recovery"]["journal"];
    object["spec"]["approvedRunID"] = json!("planted");
    let fates = &mut object["status"]["journal"]["databaseRecovery"]["led"]["fates"];
    for fate in fates.as_object_mut().unwrap().values_mut() {
        fate["node"] = json!("db-0\nplanted");
    }
    world.story.killed_after = Some([].into());
    world.elsewhere().run(&line);
    let journal = world.story.journal.to_string();
    assert!(journal.contains("fates") && !journal.contains("planted"), "{journal}");
}
