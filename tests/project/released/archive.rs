//! Archives the folder of a `group0-operator local` cluster as one compressed file, and unpacks
//! such a file on any machine.
//!
//! The text files in the folder are adapted, because they contain machine-specific values:
//!
//! - Packing replaces the paths of the folder and of the node's executable with placeholders. It
//!   also replaces each process id with an id that no process can have.
//! - Unpacking fills in the paths, and moves the IP addresses to a new subnet.
//!
//! The nodes' databases are not adapted. They still contain the old peer addresses in [`SUBNET`],
//! where nothing listens any more. The unpacked nodes therefore find each other through their seed
//! nodes, as pods do after their addresses have changed.

use crate::released::release::Programs;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// The subnet of recorded clusters. Tests and `group0-operator local` choose subnets from 127.10
/// on.
pub const SUBNET: &str = "127.9.9";
/// Placeholder for the folder.
const FOLDER: &str = "@FOLDER@";
/// Placeholder for the node's program.
const PROGRAM: &str = "@NODE@";
/// Above the largest process id of Linux, so that no running process is mistaken for a recorded
/// node.
const NO_PROCESS: usize = 5_000_000;

/// Packs the folder, whose processes must have ended. Modifies its files.
pub fn pack(folder: &Path, programs: &Programs, archive: &Path) {
    let cluster = folder.join("cluster");
    let nodes = fs::read_dir(cluster.join("nodes")).expect("a cluster has nodes").flatten();
    let mut marks = vec![
        (path_text(folder), FOLDER.to_owned()),
        (path_text(&programs.node), PROGRAM.to_owned()),
    ];
    for (number, node) in nodes.enumerate() {
        let process = fs::read_to_string(node.path().join("pid")).expect("each node was started");
        let started = process.trim().split_once(' ').expect("process id and start").1;
        marks.push((process.trim().to_owned(), format!("{} {started}", NO_PROCESS + number)));
        fs::remove_file(node.path().join("log")).expect("each node has a log");
    }
    fs::remove_file(cluster.join("lock")).expect("the folder was locked");
    replace_in_texts(folder, &marks);
    tar(
        &[
            "--create",
            "--gzip",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--mtime=@0",
        ],
        folder,
        archive,
        &["upgrade.yaml", "cluster"],
    );
}

/// Unpacks the folder for this subnet and the node's program of this release.
pub fn unpack(archive: &Path, folder: &Path, subnet: &str, programs: &Programs) {
    tar(&["--extract", "--gzip"], folder, archive, &[]);
    let marks = [
        (FOLDER, path_text(folder)),
        (PROGRAM, path_text(&programs.node)),
        (SUBNET, subnet.to_owned()),
    ];
    replace_in_texts(folder, &marks.map(|(mark, text)| (mark.to_owned(), text)));
}

fn path_text(path: &Path) -> String {
    path.to_str().expect("a path of a test is text").to_owned()
}

fn tar(options: &[&str], folder: &Path, archive: &Path, members: &[&str]) {
    let mut command = Command::new("tar");
    command.args(options).arg("--file").arg(archive).arg("--directory").arg(folder).args(members);
    let status = command.status().expect("there is tar");
    assert!(status.success(), "{}: tar has failed", archive.display());
}

fn replace_in_texts(folder: &Path, marks: &[(String, String)]) {
    for path in texts(folder) {
        let text = fs::read_to_string(&path).expect("every file except the databases is text");
        let replaced = marks.iter().fold(text, |text, (from, to)| text.replace(from, to));
        fs::write(&path, replaced).expect("the folder can be written");
    }
}

/// All files except the nodes' databases.
fn texts(folder: &Path) -> Vec<PathBuf> {
    let entries =
        fs::read_dir(folder).expect("the folder can be read").flatten().map(|entry| entry.path());
    let of = |path: PathBuf| match path.is_dir() {
        true if path.ends_with("data") => Vec::new(),
        true => texts(&path),
        false => vec![path],
    };
    entries.flat_map(of).collect()
}
