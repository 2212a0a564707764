//! Tests which hosts get the password of a cqlshrc.

use crate::scenes::{HEALTHY, scene::Scene};
use std::{fs, process::Command};

/// Runs `health` with this `~/.cassandra/cqlshrc`. Returns the exit code and the errors.
fn health(connection: &str, line: &str) -> (i32, String) {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join(".cassandra");
    let text = format!("[authentication]\nusername = ops\npassword = hunter2\n{connection}");
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("cqlshrc"), text).unwrap();

    let output = Command::new(env!("CARGO_BIN_EXE_group0-operator"))
        .args(["health", "--gap", "0.2"])
        .args(line.split(' '))
        .env("HOME", home.path())
        .current_dir(folder)
        .output()
        .unwrap();
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn passwords(requests: &[String]) -> usize {
    requests.iter().filter(|request| request.contains("password from")).count()
}

#[test]
fn the_default_cqlshrc_serves_its_host_and_that_cluster_but_no_other() {
    let own = Scene::load(HEALTHY).with_login().serve();
    let other = Scene::load(HEALTHY).with_login().serve();
    let (first, second, stranger) = (own.address(1), own.address(2), other.address(1));
    let file = format!("[connection]\nhostname = {first}\n");

    for hosts in [first.clone(), format!("{second},{first}:9042")] {
        let (code, errors) = health(&file, &format!("--hosts {hosts}"));
        assert!(code == 0 && errors.contains("cqlshrc is used"), "{hosts}: {errors}");
    }

    for (file, hosts, reason) in [
        (file.clone(), stranger.clone(), "is not among the hosts"),
        (file.clone(), format!("{first},{stranger}"), "does not list"),
        (String::new(), stranger.clone(), "it is for 127.0.0.1"),
        (format!("{file}[ssl]\ncertfile = missing"), stranger.clone(), "is not among the hosts"),
        (
            format!("[connection]\nhostname = {stranger}\nport = 9142"),
            format!("{stranger}:9042"),
            "another port",
        ),
    ] {
        let (code, errors) = health(&file, &format!("--hosts {hosts}"));
        let is_explained = errors.contains(reason) && errors.contains("--cqlshrc");
        assert!(code == 2 && is_explained, "{hosts}: {errors}");
    }

    assert!(passwords(&own.requests()) > 0);
    assert_eq!(passwords(&other.requests()), 0);
}

#[test]
fn a_named_cqlshrc_serves_any_host() {
    let replay = Scene::load(HEALTHY).with_login().serve();
    let line = format!("--hosts {} --cqlshrc cqlshrc", replay.address(1));

    let (code, errors) = health("[connection]\nhostname = db.invalid", &line);
    assert_eq!(code, 0, "{errors}");
    assert!(passwords(&replay.requests()) > 0);
}
