//! A former release: its files in this repository, and its programs, if this machine has them.

use group0_testkit::binary;
use std::{
    env, fs,
    path::{Path, PathBuf},
};

/// Each recorded release has this file.
const MARKER: &str = "before.tar.gz";

/// One release, named for its commit.
#[derive(Clone, Debug)]
pub struct Release {
    commit: String,
}

/// The programs of one release.
#[derive(Clone, Debug)]
pub struct Programs {
    /// `group0-operator`
    pub operator: PathBuf,
    /// `group0-node`
    pub node: PathBuf,
}

impl Release {
    /// The release of this commit, whether it is recorded or not.
    pub fn of(commit: &str) -> Self {
        Self { commit: commit.to_owned() }
    }

    /// The last recorded release. Only its programs must work beside today's.
    pub fn previous() -> Self {
        Self::of(include_str!("previous").trim())
    }

    /// Every recorded release.
    pub fn all() -> Vec<Self> {
        let entries = fs::read_dir(folder()).expect("the tests are there").flatten();
        let names = entries
            .filter(|entry| entry.path().join(MARKER).exists())
            .map(|entry| entry.file_name());
        let mut releases: Vec<Self> = names.map(|name| Self::of(&name.to_string_lossy())).collect();
        releases.sort_by(|a, b| a.commit.cmp(&b.commit));
        assert!(!releases.is_empty(), "no release is recorded in {}", folder().display());
        releases
    }

    /// The commit.
    pub fn commit(&self) -> &str {
        &self.commit
    }

    /// The path of a file of this release.
    pub fn path(&self, name: &str) -> PathBuf {
        folder().join(&self.commit).join(name)
    }

    /// The text of a file of this release.
    pub fn text(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("each release has this file")
    }

    /// Its programs. The test fails if this machine has none.
    pub fn programs(&self) -> Programs {
        let cache = env::var_os("GROUP0_CACHE").map(PathBuf::from);
        let cache =
            cache.or_else(|| Some(PathBuf::from(env::var_os("HOME")?).join(".cache/group0")));
        let folder = cache.unwrap_or_default().join("released").join(&self.commit);
        let programs =
            Programs { operator: folder.join("group0-operator"), node: folder.join("group0-node") };
        assert!(
            programs.operator.exists() && programs.node.exists(),
            "{} is missing: run tests/project/released/build",
            folder.display()
        );
        programs
    }
}

impl Programs {
    /// The programs of this checkout.
    pub fn today() -> Self {
        Self {
            operator: env!("CARGO_BIN_EXE_group0-operator").into(),
            node: binary::group0_node().to_owned(),
        }
    }
}

fn folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/project/released"))
}

/// `helm upgrade` restarts no pod between two builds of one version.
#[test]
fn no_release_has_todays_version() {
    let files = Release::all().into_iter().map(|release| release.path("version.txt"));
    let versions: Vec<_> = files.flat_map(fs::read_to_string).collect();
    assert!(!versions.is_empty());
    for version in versions {
        assert_ne!(version.trim(), env!("CARGO_PKG_VERSION"), "raise the version in Cargo.toml");
    }
}
