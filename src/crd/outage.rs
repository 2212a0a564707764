//! `status.schemaOutage`.

use super::meta::TimeSchema;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::KubeSchema;
use serde::{Deserialize, Serialize};
use serde_with_macros::skip_serializing_none;

/// The time in which no node has accepted schema changes.
#[skip_serializing_none]
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct SchemaOutage {
    /// The start of the present period. Absent while a node accepts schema changes.
    #[schemars(with = "Option<TimeSchema>")]
    pub since: Option<Time>,
    /// The sum of the periods that have ended, in milliseconds.
    #[serde(default)]
    pub millis: i64,
    /// The part that had passed when the first recovery plan was made, in milliseconds.
    pub before_plan_millis: Option<i64>,
}
