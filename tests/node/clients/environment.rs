//! Creates and caches two Python virtual environments with the CQL clients. Apache's cqlsh and
//! ScyllaDB's cqlsh need separate environments, because both install a program named `cqlsh`.

use crate::clients::install;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The folders of both environments.
pub struct Environments {
    apache: PathBuf,
    scylla: PathBuf,
}

impl Environments {
    /// A program of the environment with `cassandra-driver` and the cqlsh of Apache.
    pub fn apache(&self, program: &str) -> PathBuf {
        self.apache.join("bin").join(program)
    }

    /// A program of the environment with `scylla-driver` and the cqlsh of ScyllaDB.
    pub fn scylla(&self, program: &str) -> PathBuf {
        self.scylla.join("bin").join(program)
    }
}

/// Creates the environments that do not exist yet.
pub fn set_up() -> Result<Environments, String> {
    let set_up = |name, requirements| {
        install::once(name, requirements, |folder| create(folder, requirements))
    };
    Ok(Environments {
        apache: set_up("apache", include_str!("requirements-apache.txt"))?,
        scylla: set_up("scylla", include_str!("requirements-scylla.txt"))?,
    })
}

fn create(folder: &Path, requirements: &str) -> Result<(), String> {
    let list = folder.join("requirements.txt");
    install::run(Command::new("python3").args(["-m", "venv"]).arg(folder), "python3 with venv")?;
    fs::write(&list, requirements).map_err(|error| format!("{}: {error}", list.display()))?;
    install::run(
        Command::new(folder.join("bin/python"))
            .args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"])
            .arg(&list),
        "the packages from PyPI",
    )
}
