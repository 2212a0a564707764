//! The memory of the watch of clients. Shares are in millionths.

use crate::stored::traffic::Traffic;
use k8s_openapi::jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

pub(crate) type Tally = BTreeMap<Uuid, Traffic>;

/// Whether the cluster has clients that can judge a change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum ClientPresence {
    #[default]
    Uncounted,
    Present,
    Idle,
    /// No node shows its metrics. The text has the error.
    Unreadable(String),
}

impl ClientPresence {
    pub const IDLE: &str = "no client sends CQL statements now";

    pub(super) fn load(stored: Option<&Result<(), String>>, probe: &Tally) -> Self {
        match stored {
            None => Self::Uncounted,
            Some(Ok(())) => Self::Present,
            Some(Err(error)) if probe.is_empty() => Self::Unreadable(error.clone()),
            Some(Err(_)) => Self::Idle,
        }
    }

    pub(super) fn stored(self) -> Option<Result<(), String>> {
        match self {
            Self::Uncounted => None,
            Self::Present => Some(Ok(())),
            Self::Idle => Some(Err(Self::IDLE.into())),
            Self::Unreadable(error) => Some(Err(error)),
        }
    }
}

/// The clients of the nodes during one roll.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Canary {
    /// The baseline: the traffic of each host before the first stop.
    pub before: Tally,
    pub before_at: Option<Timestamp>,
    /// Whether the baseline is being counted although nodes have the change, because the clients have
    /// come late, or a node was down before.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_late: bool,
    /// Whether only statements count as requests. The baseline decides, because a new release may
    /// bring that counter.
    pub counts_statements: bool,
    /// The fewest requests a minute with which each data centre has passed.
    pub quietest: BTreeMap<String, u64>,
    pub passed_at: Option<Timestamp>,
    /// The data centres in which a changed node has passed with clients.
    pub proven: BTreeSet<String>,
    /// The harm of the last halt, until the watch passes or the user accepts it.
    pub seen: Option<Harm>,
    pub accepted: Harm,
    /// The last rise of wrong statements on untouched nodes. It stands in for them once none is
    /// left.
    pub drift: u64,
    /// Nothing reads this any more. Released journals have it, and must open whole.
    pub is_proven: bool,
    /// A new run measures again.
    #[serde(skip)]
    pub bake_time: Option<BakeTime>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Harm {
    /// The rise in the share of each kind of error.
    pub errors: BTreeMap<String, u64>,
    /// By data centre, the part of their former traffic that nodes have kept.
    pub kept: BTreeMap<String, u64>,
    /// The data centres with too few requests for a verdict, or without metrics.
    pub unjudged: BTreeSet<String>,
}

/// The counts since the last restart of any node, or since the last break.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct BakeTime {
    pub began_at: Timestamp,
    pub counted_at: Timestamp,
    pub processes: BTreeMap<Uuid, Option<Timestamp>>,
    /// It begins anew after each count that shows harm, so that old errors decide nothing.
    pub tally: Tally,
    pub tallied_from: Timestamp,
    #[serde(serialize_with = "as_pairs", deserialize_with = "from_pairs")]
    pub suspicions: Suspicions,
    pub verdict: Verdict,
}

type Suspicions = BTreeMap<(Group, Aspect), Suspicion>;

/// The keys of JSON are texts.
fn as_pairs<S: Serializer>(all: &Suspicions, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(all)
}

fn from_pairs<'a, D: Deserializer<'a>>(deserializer: D) -> Result<Suspicions, D::Error> {
    Vec::<(_, _)>::deserialize(deserializer).map(BTreeMap::from_iter)
}

/// The texts are for people. That of a wait does not change with each count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Verdict {
    Pass,
    Wait(String),
    Fail(String),
}

/// Nodes that are judged together. Each text names a data centre.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Group {
    Node(Uuid),
    Changed(String),
    Untouched(String),
    Whole(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Aspect {
    Errors,
    Traffic,
}

/// Harm that no later count has ruled out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Suspicion {
    /// Its size when it appeared, or when it last faded.
    pub size: u64,
    /// The counts far apart that have shown it since, and the end of the last.
    pub sightings: u32,
    pub sighted_at: Timestamp,
    pub text: String,
}
