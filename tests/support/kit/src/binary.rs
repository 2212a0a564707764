//! Finds the program `group0-node`. It belongs to another package, so Cargo does not provide its
//! path.

use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
};

/// Returns the path of the program `group0-node`. If the environment variable `GROUP0_NODE` is set,
/// returns its value. Otherwise builds the program on the first call, in the folder that contains
/// `group0-operator`.
pub fn group0_node() -> &'static Path {
    static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
    PROGRAM.get_or_init(|| env::var_os("GROUP0_NODE").map_or_else(build, PathBuf::from))
}

fn build() -> PathBuf {
    let folder = profile_folder();
    let mut cargo = cargo();
    // Build the examples, too. Without them, Cargo would choose other features for the dependencies, and
    // build them again.
    cargo
        .args(["build", "--quiet", "--workspace", "--bins", "--examples", "--target-dir"])
        .arg(target_folder());
    let profile = folder.file_name().filter(|name| *name != "debug");
    cargo.arg("--profile").arg(profile.unwrap_or("test".as_ref()));
    assert!(cargo.status().expect("cargo runs").success(), "group0-node does not build");
    folder.join("group0-node")
}

fn profile_folder() -> &'static Path {
    static TEST: OnceLock<PathBuf> = OnceLock::new();
    let test = TEST.get_or_init(|| env::current_exe().expect("a test has a path"));
    test.ancestors().nth(5).expect("a test is in PROFILE/build/PACKAGE/HASH/out")
}

/// Returns Cargo's target folder.
pub fn target_folder() -> &'static Path {
    profile_folder().parent().expect("a profile's folder is in the target folder")
}

/// Returns a command that runs Cargo at the root of the sources, as outside a test.
pub fn cargo() -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."));
    // Remove the variables that Cargo has set for this test. The build script of `ring` reads them,
    // and runs again whenever they change. If they stayed set, Cargo would rebuild every crate that
    // depends on `ring`, both now and in the next ordinary build.
    for (name, _) in env::vars_os() {
        let name = name.to_string_lossy();
        if name.starts_with("CARGO_MANIFEST_")
            || name.starts_with("CARGO_PKG_")
            || name == "OUT_DIR"
        {
            cargo.env_remove(&*name);
        }
    }
    cargo
}
