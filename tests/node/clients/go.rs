//! Builds the programs with the Go drivers, and runs the one that uses each kind of statement once.

use crate::clients::install;
use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};
use tokio::time::timeout;

/// The time limit for connecting, a few statements and schema agreement. They take seconds on a
/// busy machine.
const RUN_MAX: Duration = Duration::from_mins(2);

const SOURCES: &str = concat!(
    include_str!("gocql/go.sum"),
    include_str!("gocql/scylla.sum"),
    include_str!("gocql/main.go"),
    include_str!("gocql/application/main.go"),
    include_str!("gocql/application/driver1.go"),
    include_str!("gocql/application/driver2.go"),
);

/// The folder of the programs.
pub struct Go(PathBuf);

impl Go {
    /// Builds the programs, unless they exist. If Go or a driver is missing on this machine, the
    /// error says so.
    pub fn build() -> Result<Self, String> {
        Self::build_in("go", "go.mod")
    }

    fn build_in(name: &str, module: &str) -> Result<Self, String> {
        install::once(name, SOURCES, |folder| {
            let mut build = Command::new("go");
            build.args(["build", "-modfile", module, "-o"]).arg(folder.join("")).arg("./...");
            build.current_dir(
                Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/node/clients/gocql"),
            );
            install::run(&mut build, "Go with its drivers")
        })
        .map(Self)
    }

    /// Builds the same programs with ScyllaDB's fork of gocql. The fork has the same import path as
    /// the original gocql, so it needs a module file of its own.
    pub fn build_with_fork() -> Result<Self, String> {
        Self::build_in("go-scylla", "scylla.mod")
    }

    /// The application, which `application.rs` describes.
    pub fn application(&self) -> PathBuf {
        self.0.join("application")
    }

    /// Runs the program with each kind of statement, which must succeed.
    pub async fn undisturbed(&self, addresses: &[String]) {
        let mut run = tokio::process::Command::new(self.0.join("gocql"));
        run.args(addresses).stdin(Stdio::null()).kill_on_drop(true);
        let output = timeout(RUN_MAX, run.output()).await.expect("it ends").expect("it was built");
        assert!(
            output.status.success(),
            "the Go driver: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }
}
