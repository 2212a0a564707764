//! The reasons that the inspection of a server finds.

use super::setting::SettingReason;
use crate::{
    scylla::{cluster::start::Violation, facts::gossip_key::GossipKey, release::Release},
    stored::request::Target,
};

/// Why the node of one server must not stop.
#[derive(Clone, Debug)]
pub(crate) enum ServerReason {
    Unreachable(String),
    /// The server cannot be reached, and its node does not answer either.
    Silent {
        error: String,
        is_seen_down: bool,
    },
    CannotConfigure,
    PackagesWithHooks,
    /// The node answers, although its service has ended with this error.
    WrongService(String),
    ReturnedGossipKey(GossipKey),
    RollbackNeedsFile,
    UnreadableFile(String),
    InvalidYaml {
        path: String,
        line: u64,
    },
    UneditableFile(String),
    Settings(Vec<SettingReason>),
    RefusedStart(Violation),
    NoReinstall {
        former: String,
    },
    /// A restart would change the release.
    OtherRelease {
        running: Release,
        installed: Release,
    },
    /// A finished node would start with another release.
    OtherPackages {
        target: Target,
        installed: Release,
    },
    /// In bytes. `fits_system` says that a snapshot of the system tables has room.
    LittleSpace {
        free: u64,
        needed: u64,
        fits_system: bool,
    },
    /// The snapshot of a finished node has left only so many bytes.
    FilledBySnapshot {
        free: u64,
        tag: String,
    },
    OldProcessor {
        target: Target,
        missing_flags: String,
    },
    UnequalPatches {
        own: Release,
        least: Release,
    },
    CannotInstall {
        error: String,
        remedy: PackageRemedy,
    },
    RollbackNeedsTables(Target),
    NoFormerPackages {
        former: Release,
        remedy: PackageRemedy,
    },
}

/// The way to the packages of a release. `log` quotes the package manager.
#[derive(Clone, Debug)]
pub(crate) enum PackageRemedy {
    Mend,
    AddRepository { log: Option<String> },
    ChooseRelease(Vec<Release>),
    UsePackages,
    Copy { names: Vec<String>, release: Release, log: Option<String> },
    Trust(SigningKey),
}

/// A key that the package manager does not accept.
#[derive(Clone, Debug)]
pub(crate) struct SigningKey {
    /// Hexadecimal digits, as the repository names them.
    pub id: String,
    pub has_expired: bool,
    pub series: (u32, u32),
    pub is_for_rpm: bool,
    /// The file in which apt seeks it, if the repository names one.
    pub keyring: Option<String>,
}
