//! Tests the file of contexts.

use crate::scenes::{ON_GOSSIP, scene::Scene};
use std::{fs, process::Command};

/// Returns the exit code and all output.
fn run(file: impl AsRef<[u8]>, line: &str) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("contexts.yaml");
    fs::write(&path, file).unwrap();
    fs::write(folder.path().join("secret"), "hunter2").unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_group0-operator"))
        .args(line.split(' '))
        .env("GROUP0_CONTEXTS", path)
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(!text.contains("hunter2"), "{text}");
    (output.status.code().unwrap(), text)
}

/// Every later release must read this form.
fn file(host: &str) -> String {
    format!(
        "current-context: prod\ncontexts:\n  prod:\n    hosts: [{host}]\n    ssh: no\n    unit: \
         db\n    user: ops\n    password-file: secret\n    timeout: 30s\n  closed:\n    hosts: \
         {host}\n    cql-port: 1\n"
    )
}

#[test]
fn a_context_connects_and_options_win() {
    let replay = Scene::load(ON_GOSSIP).serve();
    let (file, host) = (file(&replay.address(1)), replay.address(1));
    for (line, code, words) in [
        ("check", 1, "upgrade --ssh --context prod\n"),
        ("check --user other -v", 1, &*format!("{host}: SELECT version FROM system.versions")),
        ("check --context closed", 2, "port 1"),
        (
            "check --context closed --cql-port 9042",
            1,
            "upgrade --ssh --context closed --cql-port 9042\n",
        ),
        (&*format!("check --hosts {host}"), 1, &*format!("upgrade --ssh --hosts {host}\n")),
        ("upgrade --dry-run", 0, "Plan for the cluster "),
        ("check --context prd", 2, "has no context prd"),
    ] {
        let (exit, text) = run(&file, line);
        assert!(exit == code && text.contains(words), "{line}: {exit}: {text}");
    }
    let windows = format!("\u{feff}{}", file.replace('\n', "\r\n"));
    assert_eq!(
        run(windows.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>(), "check"),
        run(windows, "check")
    );
}

#[test]
fn a_mistake_is_named_without_its_value() {
    for (right, wrong, words) in [
        ("user: ops", "usr: ops", "Did you mean user?"),
        ("current-context", "current_context", "Did you mean current-context?"),
        ("password-file: secret", "password: hunter2", "holds no secret"),
        ("unit: db", "key: |\n      hunter2\n      more", "the path of a file"),
        ("unit: db", "user: hunter2", "not valid YAML at line 7"),
        ("ssh: no", "ssh: hunter2", "true or false"),
        ("30s", "soon", "The context prod of"),
    ] {
        let file = file("127.0.0.1:1").replace(right, wrong);
        let (code, text) = run(&file, "health");
        assert!(code == 2 && text.contains(words), "{wrong}: {text}");
        assert_eq!(run(&file, "health --help").0, 0);
    }
}
