//! Says what the approval of a ScyllaDB recovery permits.
//!
//! An approval permits all that its plan shows. Up to release 0.5, each part of a recovery also needed a
//! field of its own. Such an approval keeps that meaning, and its hash tells it from a later one.

use crate::{
    crd::{Dialect, Group0UpgradeSpec, Recovery},
    stored::journal::Journal,
};

/// Begins the hash of a plan whose approval is the only consent.
const WHOLE_PLAN: &str = "v2-";

/// The meaning of an approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Consent {
    /// It permits all that the plan shows, unless a field of the spec says `false`.
    WholePlan,
    /// It permits only the parts for which a field of the spec says `true`.
    ByField,
}

/// The parts of a recovery that the operator may plan and carry out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the spec")]
pub(crate) struct Powers {
    pub carries_out: bool,
    pub deletes_pvcs: bool,
    pub acts_in_dry_run: bool,
    pub replaces_minority: bool,
    /// Whether new nodes follow the procedure with the state `recovery`.
    pub adds_nodes: bool,
}

impl Consent {
    pub fn of(plan_hash: &str) -> Self {
        if plan_hash.starts_with(WHOLE_PLAN) { Self::WholePlan } else { Self::ByField }
    }

    /// Returns the hash by which a person approves the plan with this digest.
    pub fn plan_hash(self, digest: &str) -> String {
        match self {
            Self::WholePlan => format!("{WHOLE_PLAN}{digest}"),
            Self::ByField => digest.into(),
        }
    }

    pub fn powers(self, spec: &Recovery) -> Powers {
        let is_implied = self == Self::WholePlan;

        Powers {
            carries_out: spec.carry_out.unwrap_or(is_implied),
            deletes_pvcs: spec.delete_lost_claims.unwrap_or(is_implied),
            acts_in_dry_run: spec.despite_dry_run.unwrap_or(is_implied),
            replaces_minority: spec.replace_minority.unwrap_or(is_implied),
            adds_nodes: spec.add_nodes.unwrap_or(is_implied && spec.replace_lost_nodes),
        }
    }
}

impl Recovery {
    /// Returns the powers of the plan with this hash.
    pub(crate) fn powers(&self, plan_hash: &str) -> Powers {
        Consent::of(plan_hash).powers(self)
    }

    /// Returns the powers of the recovery that is under way, or else those of the next plan.
    pub(crate) fn present_powers(&self, journal: &Journal) -> Powers {
        match journal.active_database_recovery() {
            Some(active) => self.powers(&active.plan_hash),
            None => Consent::WholePlan.powers(self),
        }
    }

    /// Whether `dryRun` does not forbid an approved recovery. So an object that watches a cluster can
    /// stay as it is in Git.
    pub(crate) fn may_act_in_dry_run(&self, journal: &Journal) -> bool {
        let has_loss = journal.active_database_recovery().is_some()
            || journal.declared_lost(self).next().is_some();

        self.present_powers(journal).acts_in_dry_run
            && (has_loss || self.despite_dry_run == Some(true))
    }
}

impl Group0UpgradeSpec {
    /// Whether `dryRun` forbids every action.
    pub(crate) fn only_watches(&self, journal: &Journal) -> bool {
        let may_recover = self.cluster_ref.dialect == Dialect::ScyllaDb
            && self.recovery.may_act_in_dry_run(journal);
        self.dry_run && !may_recover
    }
}
