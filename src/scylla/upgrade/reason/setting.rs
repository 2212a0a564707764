//! The reasons against a change of `scylla.yaml`.

use crate::stored::request::Risk;

/// The way in which a change would fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SettingReason {
    UnknownKey { key: String, known: Vec<String> },
    WrongType { key: String, kind: String },
    SetByArgument { key: String },
    LostKeys { key: String, lost: Vec<String> },
    IgnoredKeys(Vec<String>),

    NeedsLogin,
    NeedsCertificate,
    ClosesCqlPort,
    MovesApiPort,
    EndsCql,

    SharedAddress(&'static str),
    OtherFolder(&'static str),
    ForcesGossip,
    DisablesRaft,
    OtherClusterName,
    OtherPartitioner,
    OtherStoragePort,
}

impl SettingReason {
    /// Returns the risk that overrules it. A change without effect has none.
    pub const fn risk(&self) -> Option<Risk> {
        match self {
            Self::UnknownKey { .. } | Self::WrongType { .. } | Self::SetByArgument { .. } => None,
            Self::LostKeys { .. } => Some(Risk::LostKeys),
            _ => Some(Risk::RiskySetting),
        }
    }
}
