//! The commits of the team.

use super::script::{Change, Flaw};
use crate::sim::server::machine::File;
use std::collections::BTreeSet;

pub const SETTING: &str = "compaction_static_shares";
pub const TIMEOUT: &str = "write_request_timeout_in_ms";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Release {
    #[default]
    First,
    Patch,
    Series,
}

impl Release {
    pub const ALL: [Self; 3] = [Self::First, Self::Patch, Self::Series];

    pub const fn version(self) -> &'static str {
        match self {
            Self::First => "2026.1.11",
            Self::Patch => "2026.1.12",
            Self::Series => "2026.2.5",
        }
    }
}

/// The content of one commit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Revision {
    pub release: Release,
    pub setting: u32,
    pub label: u32,
    pub memory: u32,
    pub flaws: BTreeSet<Flaw>,
}

impl Revision {
    pub fn has(&self, flaw: Flaw) -> bool {
        self.flaws.contains(&flaw)
    }

    /// An absent image has a patch level that was never published.
    pub const fn absent_tag(&self) -> &'static str {
        if matches!(self.release, Release::Series) { "2026.2.99" } else { "2026.1.99" }
    }

    pub fn tag(&self) -> &'static str {
        if self.has(Flaw::AbsentImage) { self.absent_tag() } else { self.release.version() }
    }

    /// Stands for the pod template, which has all that `scylla.yaml` lacks.
    pub fn template(&self) -> String {
        let has_sidecar = u8::from(self.has(Flaw::CrashingSidecar));
        let crashes = u8::from(self.has(Flaw::CrashingServer));
        format!("{}-{}-{}-{has_sidecar}{crashes}", self.tag(), self.label, self.memory)
    }

    pub fn file(&self) -> File {
        let mut file = File::new();
        if self.setting > 0 {
            file.insert(SETTING.into(), (100 + self.setting).to_string());
        }
        if self.has(Flaw::FailingWrites) {
            file.insert(TIMEOUT.into(), "0".into());
        }
        file
    }
}

pub struct Git {
    pub head: Revision,
    /// The revisions to which reverts lead, the next one last.
    earlier: Vec<Revision>,
    /// Numbers the values, so that no commit repeats an earlier one by chance.
    commits: u32,
}

impl Git {
    pub fn new(flaw: Option<Flaw>) -> Self {
        let head = Revision { flaws: flaw.into_iter().collect(), ..Revision::default() };
        Self { head, earlier: Vec::new(), commits: 0 }
    }

    /// A cure gives the nodes this memory.
    pub fn commit(&mut self, change: Change, needed_memory: u32) {
        self.earlier.push(self.head.clone());
        self.commits += 1;

        let head = &mut self.head;
        match change {
            Change::Setting => head.setting = self.commits,
            Change::Label => head.label = self.commits,
            Change::Patch => head.release = head.release.max(Release::Patch),
            Change::Series => head.release = Release::Series,
            Change::Harm(flaw) => drop(head.flaws.insert(flaw)),
            Change::Fix => {
                head.flaws.clear();
                head.setting = self.commits;
                head.memory = head.memory.max(needed_memory);
            }
        }
    }

    pub fn revert(&mut self) {
        if let Some(revision) = self.earlier.pop() {
            self.head = revision;
        }
    }
}
