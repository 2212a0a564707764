//! Gives both programs their version with its commit. Outside of a clone, `GROUP0_COMMIT` names the commit.

use std::{env, path::Path, process::Command};

fn git(arguments: &[&str]) -> Option<String> {
    let output =
        Command::new("git").args(arguments).output().ok().filter(|it| it.status.success())?;
    Some(String::from_utf8(output.stdout).ok()?.trim().into())
}

fn of_clone() -> Option<String> {
    // An unpacked archive may lie in another repository.
    git(&["ls-files", "--error-unmatch", "Cargo.toml"])?;
    let files =
        ["HEAD", "logs/HEAD"].into_iter().filter_map(|it| git(&["rev-parse", "--git-path", it]));
    for file in files.filter(|it| Path::new(it).exists()) {
        println!("cargo::rerun-if-changed={file}");
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn main() {
    println!("cargo::rerun-if-env-changed=GROUP0_COMMIT");
    let commit = env::var("GROUP0_COMMIT").ok().filter(|it| !it.is_empty()).or_else(of_clone);
    println!(
        "cargo::rustc-env=FULL_VERSION={} ({})",
        env!("CARGO_PKG_VERSION"),
        commit.as_deref().unwrap_or("unknown commit")
    );
}
