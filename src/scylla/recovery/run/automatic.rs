//! Finds the one member whose loss Kubernetes proves, and says whether its plan needs a person.
//!
//! Such a host gets its plan without a declaration. The mode `Automatic` approves that plan if it only
//! replaces the node, and loses no row that a quorum has acknowledged.

use super::{expiry::Room, minority, report::Report};
use crate::{
    crd::{Recovery, RecoveryMode},
    observation::{HostId, Shared},
    plan::timing::signed,
    scylla::{
        input::PlanInput, inventory::Inventory, recovery::RecoveryPlan, request::PlanRequest,
    },
    stored::journal::{Exposure, Journal, RecoveryState, TableLoss},
};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeSet;

/// Updates [`Journal::proven_loss`].
pub(in crate::scylla) fn record_proven_loss(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    journal: &mut Journal,
    now: Timestamp,
) {
    let last = journal.recovery_state();

    // Survivors restart and new nodes start during a recovery, so only its own host is judged.
    if let Some(active) = last.as_ref().filter(|state| state.ended_at().is_none()) {
        let still_holds = |host: &HostId| {
            let record = journal.unresponsive.get(host);
            record.is_some_and(|record| record.since.is_some() && record.evidence.is_some())
        };
        journal.proven_loss =
            journal.proven_loss.filter(|host| active.is_irreversible() || still_holds(host));
        return;
    }

    let former = journal
        .proven_loss
        .filter(|host| last.is_some_and(|ended| keeps_summary(&request.recovery, &ended, *host)));
    journal.proven_loss = lost_member(request, inventory, journal, now).or(former);
}

/// Like a declaration, a proven loss keeps the summary of its recovery in the status. A person ends
/// the request to restore rows by removing the declaration, or else the approval.
fn keeps_summary(spec: &Recovery, ended: &RecoveryState, host: HostId) -> bool {
    let is_declared = spec.declared_dead().any(|declared| declared == host);
    let is_approved = spec.approved_plan_hash.as_ref() == Some(&ended.plan_hash);

    ended.settled_hosts().contains(&host)
        && !is_declared
        && (is_approved || ended.to_restore().is_empty())
}

fn lost_member(
    request: &PlanRequest,
    inventory: &Inventory<'_>,
    journal: &Journal,
    now: Timestamp,
) -> Option<HostId> {
    let places = inventory.places()?;
    let is_managed = inventory.each_instance().any(|instance| instance.is_managed);
    if request.recovery.mode == RecoveryMode::Disabled || request.is_dry_run || is_managed {
        return None;
    }

    let is_member = |host: &HostId| inventory.answers().any(|node| node.facts.has_member(host.0));
    let unresponsive = journal.unresponsive.iter();
    let mut down = unresponsive.filter(|(host, record)| record.since.is_some() && is_member(host));
    let (Some((host, record)), None) = (down.next(), down.next()) else { return None };

    let volumes = &places.remembered.get(host)?.volumes;
    let is_retained = volumes.iter().any(|volume| volume.retained);
    let proven_at = record.proven_at(signed(request.recovery.dead_after.into()))?;
    (proven_at <= now && !is_retained).then_some(*host)
}

/// The verdict of the mode `Automatic` on a plan.
pub(super) enum Verdict {
    /// The spec has another mode.
    NotAsked,
    Approved,
    /// The verdict follows once the free space of the survivors is known.
    Measuring,
    /// A person must approve it, for this reason.
    NeedsPerson(&'static str),
}

/// `begun` is the recovery that already follows this plan. It keeps the loss as it was at first.
pub(super) fn judge(
    input: &PlanInput<'_>,
    plan: &RecoveryPlan,
    lost: &BTreeSet<HostId>,
    begun: Option<&RecoveryState>,
    (report, room): (&Report, &Room),
) -> Verdict {
    if input.request.recovery.mode != RecoveryMode::Automatic || input.request.is_dry_run {
        return Verdict::NotAsked;
    }

    let exposed = match begun {
        Some(state) => state.loss.as_deref(),
        None => plan.data.as_deref(),
    };
    let mut fates = plan.led.iter().flat_map(|led| led.fates.values());

    let why = if !plan.keeps_group() {
        "it creates a new group 0"
    } else if *lost != BTreeSet::from_iter(input.state.known.proven_loss) {
        "the operator replaces only one node, whose volume Kubernetes shows to be gone"
    } else if !fates.all(|fate| fate.is_replaced) {
        "it shrinks the cluster"
    } else if exposed.is_none_or(loses_rows) {
        "it may lose rows"
    } else if begun.is_some() {
        return Verdict::Approved;
    } else if !plan.dropped.is_empty() {
        "some rows must be loaded from a snapshot"
    } else if !report.due.is_empty() {
        "the lost node is not fenced yet"
    } else if minority::warning(input, plan).is_some() {
        "a rollout is under way"
    } else if input
        .inventory
        .pods()
        .is_some_and(|pods| syncing(&pods.observed.environment.shared).is_some())
    {
        "Argo CD or Flux would undo its change of scylla.yaml, and must be suspended first"
    } else {
        match room {
            Room::Enough => return Verdict::Approved,
            Room::Unmeasured => return Verdict::Measuring,
            Room::Doubtful(_) => "a survivor may have too little free space for its snapshot",
        }
    };

    Verdict::NeedsPerson(why)
}

/// Returns a file of settings whose writer syncs by itself, and is not known to be suspended. Such a writer
/// would remove `replace_node_first_boot` again, and the new node would then start without that key.
pub(in crate::scylla) fn syncing<'a>(
    shared: impl IntoIterator<Item = &'a Shared>,
) -> Option<&'a Shared> {
    shared.into_iter().find(|file| file.kind == "ConfigMap" && file.suspension().is_some())
}

/// A write at `ONE` that has reached no other replica went with the volume, whatever the plan does.
fn loses_rows(loss: &[TableLoss]) -> bool {
    let mut exposures = loss.iter().flat_map(|tables| tables.billionths.keys());
    exposures.any(|exposure| *exposure != Exposure::One)
}
