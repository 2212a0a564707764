//! Checks that generated files are committed exactly as they were generated.

use crate::tidy::source::root;
use std::{fs, process::Command};

/// The files that `make generate` writes.
const CRDS: [&str; 2] = ["crds/group0upgrades.yaml", "charts/group0-operator/crd.yaml"];

/// Returns a complaint for each committed file that differs from the current output of its generator.
pub fn stale() -> Vec<String> {
    let output = Command::new(env!("CARGO_BIN_EXE_group0-operator"))
        .arg("crd")
        .output()
        .expect("the operator runs");
    assert!(
        output.status.success(),
        "group0-operator crd: {}",
        String::from_utf8_lossy(&output.stderr)
    );

    let generated = String::from_utf8_lossy(&output.stdout);
    let complaint = |path| match fs::read_to_string(root().join(path)) {
        Ok(committed) => difference(path, &committed, &generated),
        Err(error) => Some(format!("{path}: {error}")),
    };
    CRDS.into_iter().filter_map(complaint).collect()
}

fn difference(path: &str, committed: &str, generated: &str) -> Option<String> {
    let line = committed.lines().zip(generated.lines()).take_while(|(a, b)| a == b).count() + 1;
    (committed != generated).then(|| {
        format!("{path}: differs from what is generated, from line {line} on: run `make generate`")
    })
}

#[test]
fn a_stale_file_is_found() {
    assert_eq!(
        difference("a", "x\ny\n", "x\nz\n").as_deref(),
        Some("a: differs from what is generated, from line 2 on: run `make generate`")
    );
    assert!(difference("a", "x\n", "x\n").is_none());
}
