//! Gives both programs their version with its commit. Outside of a clone, `GROUP0_COMMIT` names the commit.
//! Only optimised builds ask Git: a new stamp compiles the library and all its tests again.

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
    let commit = match env::var("GROUP0_COMMIT") {
        Ok(commit) if !commit.is_empty() => commit,
        // Cargo gives this name to each profile that inherits from `release`.
        _ if env::var("PROFILE").as_deref() == Ok("release") => {
            of_clone().unwrap_or_else(|| "unknown commit".into())
        }
        _ => "development build".into(),
    };
    println!("cargo::rustc-env=FULL_VERSION={} ({commit})", env!("CARGO_PKG_VERSION"));
}
