//! Tests how `group0-operator local` reports user errors and unsuitable machines. Also tests which
//! files the command leaves in its folder.

use group0_testkit::local::{Folder, UPGRADE};
use std::{fs, net::TcpListener, path::Path};

/// Runs the command with a program that ends at once instead of a node. Returns its error.
fn refused(folder: &Folder, arguments: &[&str], code: i32, says: &str) -> String {
    let mut command = folder.command(env!("CARGO_BIN_EXE_group0-operator"), "/bin/false");
    let output = command.args(arguments).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert!(text.contains(says), "expected '{says}', it said: {text}");
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

#[test]
fn an_invalid_file_is_refused_before_anything_is_created() {
    let cases = [
        (
            UPGRADE.replace("[db]", "[db-a, db-b]"),
            "spec.clusterRef.statefulSets: must name exactly one StatefulSet",
        ),
        (
            UPGRADE.replace("kind: Group0Upgrade", "kind: Pod"),
            "line 1, column 1: this is not a Group0Upgrade: its kind is 'Pod'",
        ),
        (format!("{UPGRADE}  pause: true\n"), "line 8, column 3: spec.pause: unknown field"),
        (
            format!("{UPGRADE}  paused: maybe\n"),
            "line 8, column 11: spec.paused: must be true or false, is 'maybe'",
        ),
    ];
    for (upgrade, says) in cases {
        let folder = Folder::new(&upgrade);
        refused(&folder, &[], 2, says);
        assert!(!folder.dir().exists());
    }
}

#[test]
fn a_folder_is_locked_by_one_run() {
    let folder = Folder::new(UPGRADE);
    fs::create_dir(folder.dir()).unwrap();
    let lock = fs::File::create(folder.dir().join("lock")).unwrap();
    lock.lock().unwrap();
    refused(&folder, &[], 2, "the folder is in use by another group0-operator local");
}

#[test]
fn a_port_in_use_is_named() {
    let folder = Folder::new(UPGRADE);
    let _taken = TcpListener::bind("127.201.7.2:7001").unwrap();
    let says =
        refused(&folder, &["--subnet", "127.201.7"], 2, "port 7001 of 127.201.7.2 cannot be used");
    assert!(says.contains("choose other addresses with --subnet"), "{says}");
    assert!(!folder.dir().join("nodes").exists());
    fs::write(folder.dir().join("subnet"), "127.201.7\n").unwrap();
    let says = refused(&folder, &[], 2, "port 7001 of 127.201.7.2 cannot be used");
    assert!(!says.contains("--subnet"), "the folder has one already: {says}");
}

#[test]
fn a_node_that_cannot_start_is_named_with_its_last_log_line() {
    let folder = Folder::new(UPGRADE);
    refused(&folder, &[], 1, "does not run (exit status: 1). The last line of its log: (none)");
    let pid = fs::read_to_string(folder.dir().join("nodes/0/pid")).unwrap();
    let pid = pid.split(' ').next().unwrap();
    assert!(!Path::new("/proc").join(pid).exists(), "it has left process {pid} behind");
}

#[test]
fn a_folder_of_another_upgrade_is_refused() {
    let folder = Folder::new(UPGRADE);
    fs::create_dir(folder.dir()).unwrap();
    fs::write(folder.dir().join("status.yaml"), UPGRADE.replace("name: demo", "name: other"))
        .unwrap();
    refused(&folder, &[], 2, "the Group0Upgrade demo, but the folder belongs to other");
    fs::write(
        folder.dir().join("status.yaml"),
        UPGRADE.replace("[db]", "[db]\n    adminPort: 7002"),
    )
    .unwrap();
    refused(&folder, &[], 2, "spec.clusterRef has changed since the folder was last used");
    fs::write(folder.dir().join("status.yaml"), "half: [written").unwrap();
    refused(&folder, &[], 1, "cannot be understood");
}

#[test]
fn a_number_of_nodes_is_checked() {
    let folder = Folder::new(UPGRADE);
    refused(&folder, &["--nodes", "0"], 2, "--nodes 0: must be from 1 to 100");
    refused(&folder, &["--nodes", "101"], 2, "--nodes 101: must be from 1 to 100");
}
