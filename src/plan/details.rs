//! The details of a plan: the needs of the next observation, and what
//! a terminal and a status show beside the reasons.

use super::{
    blocker::Blocker,
    remedy::{Evidence, Remedy},
};
use crate::{
    crd::Protection,
    observation::NodeName,
    stored::request::{Origin, Scope, Target},
    text::outline::{Entry, Section},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The details that only a command shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ForTerminal {
    pub notice: Option<Notice>,
    /// Facts that the person sees once each.
    pub news: Vec<String>,
    /// The short form of a recovery's plan, while that awaits its approval.
    pub brief: Option<Brief>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Brief {
    /// The plan without its commands.
    Steps(Vec<Section>),
    /// Only its differences from the plan that was approved before.
    Changes(Vec<Section>),
}

/// The details that the status of a `Group0Upgrade` shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ForStatus {
    /// Further sentences for `status.message`, after the first reason.
    pub remark: Option<String>,
    /// The remedies of the reasons whose code is too general to have one.
    pub remedies: Vec<(Blocker, Remedy)>,
    /// The remedies of the findings that matter now.
    pub finding_remedies: Vec<Remedy>,
    /// The members whose loss the database itself shows.
    pub losses: BTreeMap<Uuid, Evidence>,
    /// The lines of `status.protection`.
    pub protection: Vec<Protection>,
    pub pods: BTreeMap<NodeName, RolloutPod>,
    /// The value of `status.recovery.keepsGroup`.
    pub keeps_group: bool,
    /// The entries of the approved plans, which release pods and volumes.
    pub approved: Vec<super::effects::Effect>,
    /// Why the mode `Automatic` could not carry out a replacement.
    pub limit_of_automatic: Option<String>,
}

/// One pod on the screen of a rollout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RolloutPod {
    pub release: Option<String>,
    pub is_ready: Option<bool>,
}

/// The facts that the next observation must have. Each of them puts load on the servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Needs {
    /// The machines to inspect.
    pub machines: BTreeSet<NodeName>,
    /// The nodes that restart. While there are any, a brief reading is enough.
    pub awaited: BTreeSet<NodeName>,
    /// Whether heartbeats and running repairs are read.
    pub heartbeats: bool,
    /// For how long the requests of clients are counted. That takes the place of the pause.
    pub traffic: Option<std::time::Duration>,
    /// The nodes whose latency is read with that count.
    pub latencies: BTreeSet<NodeName>,
    /// The nodes for which the user's check runs.
    pub checks: BTreeSet<NodeName>,
    /// Whether the use of each pod's volume is read.
    pub space: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Notice {
    /// The person must approve this plan.
    Ask(Scope, Vec<Section>),
    /// The person must agree to the last restart, which has this consequence.
    AskLast(String),
    /// The run has come as far as the person wanted.
    Paused(String),
    /// News about the action.
    Remark(String),
    /// The restarting nodes lack these things. The planner watches the time.
    Returning(Vec<String>),
    /// These obstacles may pass within `--wait`.
    Held(Vec<Entry>),
    /// No wait can help.
    Refused(Vec<Entry>),
    /// The wanted release needs several runs, of which the first goes to `next`.
    Detour {
        reasons: Vec<Entry>,
        next: Target,
    },
    /// A node of the roll has failed.
    Failed {
        summary: String,
        advice: Vec<Advice>,
    },
    /// Only the return of the dead hosts or a recovery lets the upgrade go on.
    Stalled {
        text: String,
        dead: Vec<Uuid>,
        survivors: Vec<String>,
    },
    Complete(String),
}

/// A task for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Advice {
    pub text: String,
    pub commands: Vec<String>,
    /// The rollback that the text leads to. Only the terminal knows the options of that command.
    pub rollback: Option<Origin>,
}
