//! The types that the node, its API and the operator share: ids, the state of the upgrade, and
//! recovery plans. The module [`text`] decodes and encodes text files.
//!
//! The types are plain values without I/O. Nodes store them and exchange them in a binary encoding
//! (postcard). This encoding identifies variants and fields by position, so their order must never
//! change. In JSON and YAML, ids are written as strings and enum variants by their names.

mod ids;
mod recovery;
pub mod text;
mod upgrade;

pub use ids::{Generation, GroupId, HostId, Incarnation, Micros, TimeUuid};
pub use recovery::{Evidence, PlanState, Position, RecoveryPlan, RecoveryStep, StoredPlan};
pub use upgrade::{Procedure, UpgradeState, UpgradeStep, Wait, WaitKind};
