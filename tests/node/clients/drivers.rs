//! Installs each driver, and starts the application that uses it. `application.rs` describes what
//! the applications do.

use crate::clients::{
    environment,
    go::Go,
    install::{self, run},
};
use group0_testkit::binary;
use std::{fs, path::Path, process::Command, thread};

/// An application: its name and the command that starts it, without the addresses of the nodes.
pub type Program = (&'static str, Command);

/// Installs one driver, and returns its applications. An error says why it cannot be installed.
type Build = fn() -> Result<Vec<Program>, String>;

/// The folder of this test.
const HERE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/node/clients");

/// Installs all drivers at the same time. The result has an error for each driver that cannot be
/// installed on this machine.
pub fn install() -> Vec<Result<Program, String>> {
    let each: [Build; 6] = [python, go, go_scylla, java, node, rust];
    let installing = each.map(thread::spawn);
    let mut programs = Vec::new();
    for one in installing {
        match one.join().expect("an installation does not panic") {
            Ok(some) => programs.extend(some.into_iter().map(Ok)),
            Err(reason) => programs.push(Err(reason)),
        }
    }
    programs
}

fn python() -> Result<Vec<Program>, String> {
    let environments = environment::set_up()?;
    let start = |name, python| {
        let mut command = Command::new(python);
        command.arg(Path::new(HERE).join("application.py")).arg(name);
        (name, command)
    };
    Ok(vec![
        start("python", environments.apache("python")),
        start("python_scylla", environments.scylla("python")),
    ])
}

fn go() -> Result<Vec<Program>, String> {
    let program = Go::build()?.application();
    let start = |name| {
        let mut command = Command::new(&program);
        command.arg(name);
        (name, command)
    };
    Ok(vec![start("gocql1"), start("gocql2")])
}

fn go_scylla() -> Result<Vec<Program>, String> {
    let mut command = Command::new(Go::build_with_fork()?.application());
    command.arg("gocql_scylla");
    Ok(vec![("gocql_scylla", command)])
}

fn java() -> Result<Vec<Program>, String> {
    let folder = install::once("java", include_str!("java/pom.xml"), |folder| {
        let mut maven = Command::new("mvn");
        maven.args(["--quiet", "--batch-mode", "dependency:copy-dependencies", "--file"]);
        maven.arg(Path::new(HERE).join("java/pom.xml"));
        maven.arg(format!("-DoutputDirectory={}", folder.display()));
        run(&mut maven, "Maven with the Java driver")
    })?;
    let mut command = Command::new("java");
    // Java compiles the source when it starts. Optimising it would only take time from the nodes.
    command.args(["-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp"]).arg(folder.join("*"));
    command.arg(Path::new(HERE).join("java/Application.java")).arg("java");
    Ok(vec![("java", command)])
}

fn node() -> Result<Vec<Program>, String> {
    let files = [
        ("package.json", include_str!("node/package.json")),
        ("package-lock.json", include_str!("node/package-lock.json")),
    ];
    let folder = install::once("node", files[1].1, |folder| {
        for (name, text) in files {
            fs::write(folder.join(name), text).map_err(|error| error.to_string())?;
        }
        let mut npm = Command::new("npm");
        npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"]).current_dir(folder);
        run(&mut npm, "npm with the Node.js driver")
    })?;
    let mut command = Command::new("node");
    command.env("NODE_PATH", folder.join("node_modules"));
    command.arg(Path::new(HERE).join("node/application.js")).arg("node");
    Ok(vec![("node", command)])
}

/// Builds the client of `tests/kubernetes/e2e`, where `make e2e` builds it, too.
fn rust() -> Result<Vec<Program>, String> {
    let target = binary::target_folder().join("e2e-client");
    let mut build = binary::cargo();
    build.args(["build", "--quiet", "--manifest-path", "tests/kubernetes/e2e/client/Cargo.toml"]);
    build.arg("--target-dir").arg(&target);
    run(&mut build, "Cargo with the Rust driver")?;
    let mut command = Command::new(target.join("debug/group0-e2e-client"));
    command.args(["application", "rust"]);
    Ok(vec![("rust", command)])
}
