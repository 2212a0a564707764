//! The destructive effects of plans and actions, for both databases.
//!
//! A plan prints its [`Effect`]s for the person who approves it, and the journal keeps what they are made from.
//! The audit refuses an action whose effects the approved plan lacks, and the admission policies release only
//! the pods and volumes that it lists.

use crate::{
    crd::{Recovery as RecoverySpec, RecoveryMode},
    observation::HostId,
    stored::{
        journal::{
            Action, Completion, DatabaseTask, Journal, LeaderPlan, MaintenanceTask, Mark, Recovery,
            RecoveryPhase, RecoveryState, RunState, snapshot_name,
        },
        names::Pvc,
    },
    text::listed,
};
use std::{collections::BTreeSet, fmt};

/// A change that destroys data, or that cannot be undone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The host leaves the cluster, and can never return.
    RemoveHost(HostId),
    /// The PVCs of a pod are deleted, so that a new node starts in it.
    EmptyPod {
        /// The name of the pod.
        pod: String,
        /// The PVCs with their UIDs. `group0-node` names none, because it deletes all that the pod has.
        pvcs: Vec<Pvc>,
    },
    /// The rows of a snapshot are written into the table `KEYSPACE.TABLE`.
    LoadTable(String),
    /// The snapshot with this tag is deleted.
    DeleteSnapshot(String),
}

impl Effect {
    /// Returns the effects of an action. The match has no default, so a new action must be classified.
    pub fn of(action: &Action, journal: &Journal) -> Vec<Self> {
        match action {
            Action::RemoveHost { host, .. } => vec![Self::RemoveHost(*host)],
            Action::Replace { node, .. } => vec![Self::whole_pod(&node.name)],
            Action::RecoverDatabase { node, task } => Self::of_task(&node.name, task, journal),
            Action::Maintain { task, .. } => Self::of_maintenance(task),
            // A step of `Recover` names a plan whose text the node has stored, and the node checks that itself.
            Action::Recover { .. }
            | Action::Own { .. }
            | Action::Disown { .. }
            | Action::TouchSet { .. }
            | Action::TouchPod { .. }
            | Action::ClaimEpoch { .. }
            | Action::SetTemplate { .. }
            | Action::Recreate { .. }
            | Action::Restart { .. }
            | Action::Backup { .. }
            | Action::Proceed { .. }
            | Action::RetryUpgrade { .. }
            | Action::UpgradeTopology { .. }
            | Action::RemoveForcedGossip { .. }
            | Action::EnableRaftSchema { .. } => Vec::new(),
        }
    }

    fn of_task(node: &str, task: &DatabaseTask, journal: &Journal) -> Vec<Self> {
        let emptied = |pvcs: &[Pvc]| Self::EmptyPod { pod: node.into(), pvcs: pvcs.to_vec() };

        match task {
            DatabaseTask::RemoveHost { host, .. } | DatabaseTask::RemoveExcluded { host } => {
                vec![Self::RemoveHost(*host)]
            }
            DatabaseTask::Exclude { hosts } => {
                hosts.iter().copied().map(Self::RemoveHost).collect()
            }
            DatabaseTask::Replace { host, pvcs } => vec![Self::RemoveHost(*host), emptied(pvcs)],
            DatabaseTask::AddNode { pvcs } => vec![emptied(pvcs)],
            DatabaseTask::Load { tag, .. } => {
                let load = journal.recovery_state().and_then(|state| state.load_of(tag));
                load.into_iter().flat_map(|load| load.tables).map(Self::LoadTable).collect()
            }
            DatabaseTask::Write { .. }
            | DatabaseTask::RestartPod { .. }
            | DatabaseTask::Configure { .. }
            | DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. }
            | DatabaseTask::Refill { .. } => Vec::new(),
        }
    }

    fn of_maintenance(task: &MaintenanceTask) -> Vec<Self> {
        match task {
            MaintenanceTask::DeleteSnapshot { tag } => vec![Self::DeleteSnapshot(tag.clone())],
            MaintenanceTask::Prepare(work) => {
                work.replaced_tags.iter().cloned().map(Self::DeleteSnapshot).collect()
            }
            MaintenanceTask::RaiseLogins { .. }
            | MaintenanceTask::RepairLogins
            | MaintenanceTask::VersionSchema
            | MaintenanceTask::CompareMetadata
            | MaintenanceTask::CompareViews
            | MaintenanceTask::SaveSchema { .. }
            | MaintenanceTask::Restart { .. }
            | MaintenanceTask::Admit { .. }
            | MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::TidySettings { .. }
            | MaintenanceTask::CheckSuperuser { .. }
            | MaintenanceTask::MovePeer { .. } => Vec::new(),
        }
    }

    pub(crate) fn whole_pod(pod: &str) -> Self {
        Self::EmptyPod { pod: pod.into(), pvcs: Vec::new() }
    }

    /// Whether this entry of a plan permits the effect of an action.
    pub fn covers(&self, effect: &Self) -> bool {
        match (self, effect) {
            (Self::EmptyPod { pod, pvcs }, Self::EmptyPod { pod: other, pvcs: deleted }) => {
                pod == other && deleted.iter().all(|pvc| pvcs.contains(pvc))
            }
            _ => self == effect,
        }
    }

    /// Describes the effect. `pvcs_of` names the PVCs of a pod whose entry has none.
    pub(crate) fn text(&self, pvcs_of: impl FnOnce(&str) -> Vec<String>) -> String {
        match self {
            Self::RemoveHost(host) => {
                format!("remove the host {host} from the cluster: it can never return")
            }
            Self::EmptyPod { pod, pvcs } => {
                let mut names: Vec<_> = pvcs.iter().map(|pvc| pvc.name.clone()).collect();
                if names.is_empty() {
                    names = pvcs_of(pod);
                }

                let storage = match &names[..] {
                    [] => "its PVCs".into(),
                    [name] => format!("the PVC {name}"),
                    several => format!("the PVCs {}", several.join(", ")),
                };
                format!("delete the pod {pod} and {storage}, so that a new node starts there")
            }
            Self::LoadTable(table) => format!("load rows of the snapshot into the table {table}"),
            Self::DeleteSnapshot(tag) => format!("delete the snapshot {}", snapshot_name(tag)),
        }
    }
}

impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(|_| Vec::new()))
    }
}

/// Returns the hosts and the PVCs that a recovery of ScyllaDB gives up.
pub(crate) fn of_database_plan(
    lost: impl IntoIterator<Item = HostId>,
    led: Option<&LeaderPlan>,
    completion: Option<&Completion>,
) -> Vec<Effect> {
    let replaced = led.iter().flat_map(|led| led.fates.values()).filter(|fate| fate.is_replaced);
    let added = completion.iter().flat_map(|work| &work.pods);
    let pods = replaced.map(|fate| (&fate.node, &fate.pvcs)).chain(added);

    let mut effects: Vec<_> = lost.into_iter().map(Effect::RemoveHost).collect();
    effects
        .extend(pods.map(|(pod, pvcs)| Effect::EmptyPod { pod: pod.clone(), pvcs: pvcs.clone() }));
    effects
}

/// The same for a recovery of `group0-node`. A pod that is emptied already has no entry any more.
pub(crate) fn of_node_plan(recovery: &Recovery) -> Vec<Effect> {
    let pods = recovery.emptied.iter().flatten().filter(|pod| !recovery.replaced.contains(*pod));
    let hosts = recovery.plan.excluded.iter().copied().map(Effect::RemoveHost);

    hosts.chain(pods.map(|pod| Effect::whole_pod(&pod.name))).collect()
}

/// Returns the entries of all plans in this journal that a person, or the mode `Automatic`, has approved.
pub fn approved(spec: &RecoverySpec, journal: &Journal) -> Vec<Effect> {
    let mut effects = of_removals(spec, journal);

    if let Some(recovery) = journal.active_recovery()
        && recovery.withdrawn.is_none()
        && (recovery.approved_at.is_some() || recovery.reset_at.is_some())
    {
        effects.extend(of_node_plan(recovery));
    }

    // Before its point of no return, a person can still take the approval of a recovery back.
    if let Some(state) = journal.active_recovery_state()
        && (state.phase() != RecoveryPhase::Reversible || is_in_force(spec, &state.plan_hash))
    {
        effects.extend(of_database_recovery(&state));
    }

    let run = RunState::load(journal);
    let tags: BTreeSet<_> = run.expiring_snapshots.into_keys().chain(run.snapshot_tags).collect();
    effects.extend(tags.into_iter().map(Effect::DeleteSnapshot));
    effects
}

fn is_in_force(spec: &RecoverySpec, plan_hash: &str) -> bool {
    match spec.mode {
        RecoveryMode::Disabled => false,
        RecoveryMode::Approve => spec.approved_plan_hash.as_deref() == Some(plan_hash),
        RecoveryMode::Automatic => true,
    }
}

fn of_database_recovery(state: &RecoveryState) -> Vec<Effect> {
    let lost = state.lost.iter().copied();
    let mut effects = of_database_plan(lost, state.led.as_ref(), state.completion.as_ref());

    effects.extend(state.loads().into_iter().flat_map(|load| load.tables).map(Effect::LoadTable));
    for mark in state.marks() {
        if let Mark::ExpiringSnapshot { tag } = mark {
            effects.push(Effect::DeleteSnapshot(tag.clone()));
        }
    }

    effects
}

/// Returns the entries of the approved removals of `group0-node`, which keep its group 0.
fn of_removals(spec: &RecoverySpec, journal: &Journal) -> Vec<Effect> {
    let mut effects = Vec::new();

    for (host, record) in &journal.unresponsive {
        let Some(approval) = &record.approval else { continue };

        if is_in_force(spec, &approval.plan_hash) {
            effects.push(Effect::RemoveHost(*host));
        }
        if approval.replaces && !record.replaced {
            effects.extend(record.pod.iter().map(|pod| Effect::whole_pod(&pod.name)));
        }
    }

    effects
}

/// Returns the audit's violation if these actions have an effect that no approved plan lists.
///
/// `after` is the journal that is stored with the actions, and that may record an approval. A recovery that was
/// approved before counts as it was stored then, so that no reconcile can add to its entries.
pub(crate) fn unlisted(
    spec: &RecoverySpec,
    before: &Journal,
    after: &Journal,
    actions: &[Action],
) -> Option<String> {
    let mut effects: Vec<_> = actions.iter().flat_map(|action| Effect::of(action, after)).collect();
    if effects.is_empty() {
        return None;
    }

    let mut journal = after.clone();
    if let (Some(former), Some(next)) = (&before.database_recovery, &mut journal.database_recovery)
        && former.plan_hash == next.plan_hash
    {
        next.lost.clone_from(&former.lost);
        next.led.clone_from(&former.led);
        next.completion.clone_from(&former.completion);
    }
    if let (Some(former), Some(next)) = (&before.recovery, &mut journal.recovery)
        && former.plan == next.plan
        && former.emptied.is_some()
    {
        next.emptied.clone_from(&former.emptied);
    }

    let entries = approved(spec, &journal);
    effects.retain(|effect| !entries.iter().any(|entry| entry.covers(effect)));

    let texts: Vec<_> = effects.iter().map(Effect::to_string).collect();
    (!texts.is_empty()).then(|| format!("to do what no approved plan lists: {}", listed(&texts)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{observation::NodeName, stored::journal::Fate};
    use k8s_openapi::jiff::Timestamp;

    fn pvc(uid: &str) -> Pvc {
        Pvc { name: "data-db-1".into(), uid: uid.into() }
    }

    /// Returns a journal whose plan `h` replaces host 1 in `db-1`, and deletes the PVC with this UID.
    fn replacing(uid: &str) -> Journal {
        let host = HostId::of(1);
        let fate = Fate { node: "db-1".into(), is_replaced: true, pvcs: vec![pvc(uid)] };
        let group = crate::observation::GroupId(uuid::Uuid::nil());

        let mut state = RecoveryState::new("h".into(), group, [host].into(), Timestamp::UNIX_EPOCH);
        state.led = Some(LeaderPlan { leader: HostId::of(2), fates: [(host, fate)].into() });
        let mut journal = Journal::default();
        journal.store_recovery(state);
        journal
    }

    #[test]
    fn only_the_entries_of_the_approved_plan_pass() {
        let spec = RecoverySpec { approved_plan_hash: Some("h".into()), ..RecoverySpec::default() };
        let journal = replacing("u");
        let replace = |ordinal, host, uid| {
            let task = DatabaseTask::Replace { host: HostId::of(host), pvcs: vec![pvc(uid)] };
            [Action::RecoverDatabase { node: NodeName::new(0, "db", ordinal), task }]
        };
        let task = MaintenanceTask::DeleteSnapshot { tag: "other".into() };
        let deletion = [Action::Maintain { node: NodeName::new(0, "db", 0), task }];

        assert_eq!(unlisted(&spec, &journal, &journal, &replace(1, 1, "u")), None);
        for actions in [replace(2, 1, "u"), replace(1, 3, "u"), replace(1, 1, "new"), deletion] {
            assert!(unlisted(&spec, &journal, &journal, &actions).is_some(), "{actions:?}");
        }

        let withdrawn = RecoverySpec::default();
        assert!(unlisted(&withdrawn, &journal, &journal, &replace(1, 1, "u")).is_some());
        assert!(unlisted(&spec, &journal, &replacing("new"), &replace(1, 1, "new")).is_some());
    }
}
