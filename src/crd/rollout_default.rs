//! Says what an object means if it leaves `spec.rollout` out.
//!
//! The API server applies the defaults of a CRD to stored objects, too. So this default is in the
//! journal, which tells a new object from one that an earlier release has served.

use super::{Dialect, Group0Upgrade, Group0UpgradeSpec, RollSpec, RolloutSpec};
use crate::stored::journal::RolloutDefault;

/// The restarts that a spec permits. A field that it leaves out has its usual value.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Restarts {
    pub roll: RollSpec,
    pub rollout: RolloutSpec,
}

impl Restarts {
    /// Whether the operator performs rollouts now.
    pub fn rolls_out(&self, default: Option<RolloutDefault>) -> bool {
        self.has_rollouts_or(default == Some(RolloutDefault::Active))
    }

    /// The same, but also while the default waits for `OnDelete`, or for the readiness gate.
    pub fn wants_rollouts(&self, default: Option<RolloutDefault>) -> bool {
        self.has_rollouts_or(default.is_some())
    }

    /// Returns the settings of the restarts for the upgrade to Raft, if the operator may perform them.
    pub fn roll(&self, default: Option<RolloutDefault>) -> Option<&RollSpec> {
        (self.roll.enabled || self.rolls_out(default)).then_some(&self.roll)
    }

    fn has_rollouts_or(&self, default: bool) -> bool {
        // `roll.enabled` alone permits the restarts of the upgrade to Raft, and no others.
        self.rollout.enabled.unwrap_or(default && !self.roll.enabled)
    }
}

impl Group0UpgradeSpec {
    pub(crate) fn restarts(&self) -> Restarts {
        Restarts {
            roll: self.roll.clone().unwrap_or_default(),
            rollout: self.rollout.clone().unwrap_or_default(),
        }
    }

    /// Returns the default with which the first journal of this object begins.
    pub(crate) const fn first_rollout_default(&self) -> RolloutDefault {
        match self.cluster_ref.dialect {
            // Its upgrade demands `OnDelete` already.
            Dialect::Group0 => RolloutDefault::Active,
            Dialect::ScyllaDb => RolloutDefault::Bypassed,
        }
    }
}

impl Group0Upgrade {
    /// See [`Restarts::rolls_out`].
    pub(crate) fn rolls_out(&self) -> bool {
        self.spec.restarts().rolls_out(self.rollout_default())
    }

    /// See [`Restarts::wants_rollouts`].
    pub(crate) fn wants_rollouts(&self) -> bool {
        self.spec.restarts().wants_rollouts(self.rollout_default())
    }

    /// See [`Restarts::roll`].
    pub(crate) fn enabled_roll(&self) -> Option<RollSpec> {
        if self.spec.cluster_ref.dialect != Dialect::ScyllaDb {
            return None;
        }
        self.spec.restarts().roll(self.rollout_default()).cloned()
    }

    fn rollout_default(&self) -> Option<RolloutDefault> {
        match self.status.as_ref().filter(|status| status.started_at.is_some()) {
            Some(status) => status.journal.as_ref()?.rollout_default,
            None => Some(self.spec.first_rollout_default()),
        }
    }
}
