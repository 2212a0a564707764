//! Says what an object means if it leaves `spec.rollout` out.
//!
//! The API server applies the defaults of a CRD to stored objects, too. So this default is in the
//! journal, which tells a new object from one that an earlier release has served.

use super::input::PlanInput;
use crate::{
    crd::{Dialect, Group0Upgrade, Group0UpgradeSpec, RollSpec, RolloutSpec},
    stored::journal::{Journal, RolloutDefault},
};

static USUAL_ROLL: RollSpec = RollSpec { enabled: false, ignore_keyspaces: Vec::new() };

static USUAL_ROLLOUT: RolloutSpec = RolloutSpec {
    enabled: None,
    watch_seconds: None,
    require_clients: None,
    revision: None,
    snapshot_only_system: false,
    accept: Vec::new(),
};

impl Group0UpgradeSpec {
    /// Returns the settings of rollouts, if the operator performs them now.
    pub(crate) fn enabled_rollout(&self, journal: &Journal) -> Option<&RolloutSpec> {
        self.rollout_or(journal.rollout_default == Some(RolloutDefault::Active))
    }

    /// Returns them also while the default waits for `OnDelete`, or for the readiness gate.
    pub(crate) fn wanted_rollout(&self, journal: &Journal) -> Option<&RolloutSpec> {
        self.rollout_or(journal.rollout_default.is_some())
    }

    /// Returns the settings of the restarts for a move to Raft, if the operator may perform them.
    pub(crate) fn enabled_roll(&self, journal: &Journal) -> Option<&RollSpec> {
        let roll = self.roll.as_ref().unwrap_or(&USUAL_ROLL);
        (roll.enabled || self.enabled_rollout(journal).is_some()).then_some(roll)
    }

    /// Returns the value of `rollout.enabled`, if the user has written one.
    pub(crate) fn rollout_choice(&self) -> Option<bool> {
        self.rollout.as_ref()?.enabled
    }

    fn rollout_or(&self, default: bool) -> Option<&RolloutSpec> {
        // `roll.enabled` alone permits the restarts of a move, and no others.
        let only_rolls = self.roll.as_ref().is_some_and(|roll| roll.enabled);
        let is_enabled = self.rollout_choice().unwrap_or(default && !only_rolls);

        is_enabled.then(|| self.rollout.as_ref().unwrap_or(&USUAL_ROLLOUT))
    }

    /// Returns the default with which the first journal of this object begins.
    pub(crate) fn first_rollout_default(&self) -> Option<RolloutDefault> {
        (self.cluster_ref.dialect == Dialect::ScyllaDb).then_some(RolloutDefault::Bypassed)
    }
}

impl Group0Upgrade {
    /// See [`Group0UpgradeSpec::enabled_rollout`].
    pub(crate) fn enabled_rollout(&self) -> Option<&RolloutSpec> {
        self.spec.rollout_or(self.rollout_default() == Some(RolloutDefault::Active))
    }

    /// See [`Group0UpgradeSpec::wanted_rollout`].
    pub(crate) fn wanted_rollout(&self) -> Option<&RolloutSpec> {
        self.spec.rollout_or(self.rollout_default().is_some())
    }

    /// See [`Group0UpgradeSpec::enabled_roll`].
    pub(crate) fn enabled_roll(&self) -> Option<&RollSpec> {
        let roll = self.spec.roll.as_ref().unwrap_or(&USUAL_ROLL);
        (roll.enabled || self.enabled_rollout().is_some()).then_some(roll)
    }

    fn rollout_default(&self) -> Option<RolloutDefault> {
        match self.status.as_ref().filter(|status| status.started_at.is_some()) {
            Some(status) => status.journal.as_ref()?.rollout_default,
            None => self.spec.first_rollout_default(),
        }
    }
}

impl<N> PlanInput<'_, N> {
    /// See [`Group0UpgradeSpec::enabled_rollout`].
    pub(crate) fn enabled_rollout(&self) -> Option<&RolloutSpec> {
        self.spec.enabled_rollout(self.journal)
    }

    /// See [`Group0UpgradeSpec::enabled_roll`].
    pub(crate) fn enabled_roll(&self) -> Option<&RollSpec> {
        self.spec.enabled_roll(self.journal)
    }
}
