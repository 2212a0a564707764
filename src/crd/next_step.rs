//! `status.nextSteps`: what a person should do.

use super::meta::TimeSchema;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use serde::{Deserialize, Serialize};

/// One thing that a person should do.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct NextStep {
    /// What the step does to the cluster.
    pub kind: RemedyKind,
    /// The step, as a sentence.
    #[schemars(length(max = 1024))]
    pub text: String,
    /// The command that takes the step, if there is one.
    #[schemars(length(max = 8192))]
    #[serde(default)]
    pub command: Option<String>,
    /// When a wait ends, if that is known.
    #[schemars(with = "Option<TimeSchema>")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
}

/// Wait: do nothing for now. Look: find out more, which changes nothing. Change: make a change that
/// can be undone. Irreversible: take a step that cannot be undone. Unknown: no remedy is known.
#[derive(schemars::JsonSchema, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the CRD shows the description of the type")]
pub enum RemedyKind {
    Wait,
    Look,
    Change,
    Irreversible,
    Unknown,
}
