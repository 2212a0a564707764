//! The state of a recovery of ScyllaDB, as planners, audits and commands see it. Journals keep the
//! released form [`DatabaseRecovery`], which converts on load and store.

use super::{
    Advance, Completion, Contradiction, DatabaseRecovery, DatabaseTask, Exposure, Journal,
    LastTask, LeaderPlan, MaintenanceTask, Mark, TableLoss, snapshot_name,
};
use crate::{
    observation::{GroupId, HostId, PodName},
    plan::act::Failure,
    scylla::request::Target,
    stored::table_name::TableName,
    text::shortened,
};
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
};
use uuid::Uuid;

const GAP_CHARS_MAX: usize = 500;
/// Together about 200 kB, of the 1,500 that an object may have.
const MARKS_MAX: usize = 2_500;
/// Begins the stored form of the jump.
const JUMP: &str = "release ";

const DAMAGED_ROLES: &str = "Roles and grants may be missing, because a part of system_auth has lost \
                             all its replicas. Compare `LIST ROLES` and `LIST ALL PERMISSIONS` with \
                             your records, and create the missing ones again.";

/// How far an approved recovery is. `ARCHITECTURE.md` draws the phases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecoveryPhase {
    /// A person can still stop it, and a change of the lost hosts ends its approval.
    Reversible,
    /// The lost nodes can never return, so it must be finished.
    Irreversible,
    /// The procedure with the state `recovery` has formed a new group 0, and makes the cluster whole.
    Completing,
    Ended(Timestamp),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Milestone {
    /// A step that cannot be undone begins, or its effect is seen.
    NoReturn,
    /// The new group 0 of the procedure with the state `recovery` works.
    NewGroup,
    End(Timestamp),
}

impl RecoveryPhase {
    pub const fn after(self, milestone: Milestone) -> Self {
        match (self, milestone) {
            (Self::Ended(_), _) | (Self::Completing, Milestone::NoReturn) => self,
            (_, Milestone::NoReturn) => Self::Irreversible,
            (_, Milestone::NewGroup) => Self::Completing,
            (_, Milestone::End(at)) => Self::Ended(at),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecoveryOutcome {
    Complete,
    /// Group 0 works, but a person must make the cluster whole.
    Incomplete,
}

/// [`DatabaseRecovery`] explains the fields that it has, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RecoveryState {
    phase: RecoveryPhase,
    /// Whether a person has taken the steps that cannot be undone, so that the phase `Irreversible`
    /// was skipped.
    was_taken_over: bool,
    pub plan_hash: String,
    pub began_at: Timestamp,

    pub group: GroupId,
    pub lost: BTreeSet<HostId>,
    /// The release with which the survivors rejoin, unless each keeps its own.
    pub jump: Option<Target>,
    pub led: Option<LeaderPlan>,
    pub completion: Option<Completion>,
    pub loss: Option<Vec<TableLoss>>,

    marks: BTreeSet<Mark>,
    /// The last table that each repair has finished, by the mark of that repair.
    repaired: BTreeMap<Mark, String>,
    pub last: Option<LastTask>,
    pub restarted: BTreeMap<PodName, String>,
    pub served: BTreeSet<HostId>,
    pub without_group: BTreeSet<PodName>,
    pub advance: Option<Advance>,
    pub contradiction: Option<Contradiction>,
    pub retries: u32,

    pub earlier_hosts: BTreeSet<HostId>,
    pub earlier_tables: BTreeSet<String>,
}

impl Journal {
    /// Returns the last recovery, which may have ended.
    pub(crate) fn recovery_state(&self) -> Option<RecoveryState> {
        self.database_recovery.clone().map(RecoveryState::load)
    }

    pub(crate) fn active_recovery_state(&self) -> Option<RecoveryState> {
        self.active_database_recovery().cloned().map(RecoveryState::load)
    }

    pub(crate) fn store_recovery(&mut self, state: RecoveryState) {
        self.database_recovery = Some(state.stored());
    }

    /// Changes the last recovery, if there is one.
    pub(crate) fn update_recovery<T>(
        &mut self,
        change: impl FnOnce(&mut RecoveryState) -> T,
    ) -> Option<T> {
        let mut state = RecoveryState::load(self.database_recovery.take()?);
        let result = change(&mut state);

        self.store_recovery(state);
        Some(result)
    }
}

/// The conversion, and the phase.
impl RecoveryState {
    pub fn new(plan_hash: String, group: GroupId, lost: BTreeSet<HostId>, now: Timestamp) -> Self {
        Self {
            phase: RecoveryPhase::Reversible,
            was_taken_over: false,
            plan_hash,
            began_at: now,
            group,
            lost,
            jump: None,
            led: None,
            completion: None,
            loss: None,
            marks: BTreeSet::new(),
            repaired: BTreeMap::new(),
            last: None,
            restarted: BTreeMap::new(),
            served: BTreeSet::new(),
            without_group: BTreeSet::new(),
            advance: None,
            contradiction: None,
            retries: 0,
            earlier_hosts: BTreeSet::new(),
            earlier_tables: BTreeSet::new(),
        }
    }

    pub fn load(stored: DatabaseRecovery) -> Self {
        let DatabaseRecovery {
            plan_hash,
            group,
            lost,
            began_at,
            is_irreversible,
            restarted,
            last,
            ended_at,
            led,
            completion,
            loss,
            mut done,
            contradiction,
            repaired,
            served,
            without_group,
            advance,
            retries,
            earlier_hosts,
            earlier_tables,
        } = stored;

        let phase = match ended_at {
            Some(at) => RecoveryPhase::Ended(at),
            None if completion.as_ref().is_some_and(|work| work.has_begun) => {
                RecoveryPhase::Completing
            }
            None if is_irreversible => RecoveryPhase::Irreversible,
            None => RecoveryPhase::Reversible,
        };

        let jump: Option<Target> =
            done.iter().find_map(|text| text.strip_prefix(JUMP)?.parse().ok());
        if let Some(target) = jump {
            done.remove(&format!("{JUMP}{target}"));
        }

        Self {
            phase,
            was_taken_over: phase != RecoveryPhase::Reversible && !is_irreversible,
            marks: done.iter().map(|text| Mark::read(text)).collect(),
            repaired: repaired
                .into_iter()
                .map(|(repair, table)| (Mark::read(&repair), table))
                .collect(),
            plan_hash,
            began_at,
            group,
            lost,
            jump,
            led,
            completion,
            loss,
            last,
            restarted,
            served,
            without_group,
            advance,
            contradiction,
            retries,
            earlier_hosts,
            earlier_tables,
        }
    }

    fn stored(self) -> DatabaseRecovery {
        let is_irreversible = self.is_irreversible();
        let ended_at = self.ended_at();
        let Self {
            phase,
            was_taken_over: _,
            plan_hash,
            began_at,
            group,
            lost,
            jump,
            led,
            mut completion,
            loss,
            marks,
            repaired,
            last,
            restarted,
            served,
            without_group,
            advance,
            contradiction,
            retries,
            earlier_hosts,
            earlier_tables,
        } = self;

        if let Some(work) = &mut completion {
            work.has_begun |= phase == RecoveryPhase::Completing;
        }

        let mut done: BTreeSet<_> = marks.iter().map(Mark::to_string).collect();
        done.extend(jump.map(|target| format!("{JUMP}{target}")));

        DatabaseRecovery {
            repaired: repaired
                .into_iter()
                .map(|(repair, table)| (repair.to_string(), table))
                .collect(),
            plan_hash,
            group,
            lost,
            began_at,
            is_irreversible,
            restarted,
            last,
            ended_at,
            led,
            completion,
            loss,
            done,
            contradiction,
            served,
            without_group,
            advance,
            retries,
            earlier_hosts,
            earlier_tables,
        }
    }

    pub const fn phase(&self) -> RecoveryPhase {
        self.phase
    }

    pub fn pass(&mut self, milestone: Milestone) {
        if milestone == Milestone::NoReturn {
            self.was_taken_over = false;
        } else if self.phase == RecoveryPhase::Reversible {
            self.was_taken_over = true;
        }

        self.phase = self.phase.after(milestone);
    }

    /// Whether this program has begun a step that cannot be undone, and so needs no approval any more.
    pub fn is_irreversible(&self) -> bool {
        self.phase != RecoveryPhase::Reversible && !self.was_taken_over
    }

    pub const fn ended_at(&self) -> Option<Timestamp> {
        if let RecoveryPhase::Ended(at) = self.phase { Some(at) } else { None }
    }

    /// Returns `None` before the end.
    pub fn outcome(&self) -> Option<RecoveryOutcome> {
        self.ended_at()?;

        let has_failed_repair =
            self.completion.as_ref().is_some_and(|work| work.repair_error.is_some());
        if has_failed_repair || self.gaps().next().is_some() || !self.unloaded_tables().is_empty() {
            Some(RecoveryOutcome::Incomplete)
        } else {
            Some(RecoveryOutcome::Complete)
        }
    }

    /// Takes over what still holds of a recovery whose plan has changed. Every other task may be repeated.
    pub fn inherit(&mut self, former: &Self) {
        if former.is_irreversible() {
            self.pass(Milestone::NoReturn);
        }

        self.restarted.clone_from(&former.restarted);
        self.without_group.clone_from(&former.without_group);
        self.served.clone_from(&former.served);
        self.retries = former.retries;

        // The step with the snapshots also fetches the packages of a new jump.
        let repeats_snapshots =
            self.jump.is_some() && self.jump != former.jump && !former.is_irreversible();
        let still_holds = |mark: &&Mark| match mark {
            Mark::Snapshot { .. } => !repeats_snapshots,
            Mark::InMajority(_)
            | Mark::Replacement(_)
            | Mark::DamagedRoles
            | Mark::Dropped { .. }
            | Mark::Loaded { .. }
            | Mark::Truncated { .. } => true,
            _ => false,
        };
        self.marks.extend(former.marks.iter().filter(still_holds).cloned());
    }

    /// Returns the hosts whose recovery is over.
    pub fn settled_hosts(&self) -> BTreeSet<HostId> {
        match self.phase {
            RecoveryPhase::Ended(_) => &self.lost | &self.earlier_hosts,
            _ => self.earlier_hosts.clone(),
        }
    }

    /// Returns the tables that have lost rows in the recoveries that are over.
    pub fn to_restore(&self) -> BTreeSet<String> {
        let mut tables = self.earlier_tables.clone();
        if self.ended_at().is_none() {
            return tables;
        }

        for loss in self.loss.iter().flatten() {
            if loss.billionths.contains_key(&Exposure::Lost) {
                tables
                    .extend(loss.tables.iter().filter(|name| !loss.views.contains(name)).cloned());
            }
        }
        tables.extend(self.unloaded_tables());

        tables
    }
}

/// The marks.
impl RecoveryState {
    pub fn has(&self, mark: &Mark) -> bool {
        self.marks.contains(mark)
    }

    pub fn marks(&self) -> impl Iterator<Item = &Mark> {
        self.marks.iter()
    }

    pub fn note(&mut self, mark: Mark) {
        self.marks.insert(mark);
    }

    pub fn forget(&mut self, is_outdated: impl Fn(&Mark) -> bool) {
        self.marks.retain(|mark| !is_outdated(mark));
    }

    /// Records that a task has succeeded.
    pub fn complete(&mut self, node: &str, task: &DatabaseTask) {
        self.marks.extend(Mark::of_task(node, task));

        if let DatabaseTask::RepairTable { tablets, table: names, .. } = task {
            let last = match names.rsplit_once(',') {
                Some((_, name)) => format!("{}.{name}", TableName::read(names).keyspace),
                None => names.clone(),
            };
            self.repaired.insert(Mark::repair(node, *tablets), last);
        }
    }

    /// Returns those of these tables that the repair on this node has not finished.
    pub fn unrepaired(
        &self,
        node: &str,
        of_tablets: bool,
        mut tables: BTreeSet<String>,
    ) -> BTreeSet<String> {
        let last = self.repaired.get(&Mark::repair(node, of_tablets));

        tables.retain(|table| Some(table) > last);
        tables
    }

    /// Returns the last task, if it has begun the replacement of a host.
    pub fn replacing(&self) -> Option<(HostId, &LastTask)> {
        let last = self.last.as_ref()?;
        if let DatabaseTask::Replace { host, .. } = last.task { Some((host, last)) } else { None }
    }

    /// Whether its last task copies or repairs data. Only such a task waits at the barriers of the topology.
    pub fn moves_data(&self) -> bool {
        self.last.as_ref().is_some_and(|last| last.task.moves_data())
    }

    /// Whether it only replaces or removes a minority. `group` then stays, and its leader founds none.
    pub fn keeps_group(&self) -> bool {
        self.marks().any(|mark| matches!(mark, Mark::InMajority(_)))
    }

    pub fn has_begun_replacements(&self) -> bool {
        self.marks().any(|mark| matches!(mark, Mark::Replacement(_)))
    }

    /// Lets the last replacement begin once more.
    pub fn retry(&mut self) {
        if let Some((host, _)) = self.replacing() {
            self.marks.remove(&Mark::Replacement(host));
            self.last = None;
        }

        self.retries += 1;
    }

    /// Remembers a process that shows an interrupted join, until another process of its host answers.
    /// Once the stored state is corrected, nothing else shows that the process still has the former one.
    pub fn note_process(&mut self, host: HostId, started: Timestamp, is_interrupted: bool) {
        let present = Mark::InterruptedJoin { host, started: started.as_second() };
        self.forget(|mark| is_interrupted_join(mark, host) && *mark != present);

        if is_interrupted {
            self.note(present);
        }
    }

    /// Whether this host still runs such a process.
    pub fn owes_restart(&self, host: HostId) -> bool {
        self.marks().any(|mark| is_interrupted_join(mark, host))
    }

    /// Records why the cluster is not whole at the end, as a sentence for people.
    pub fn note_gap(&mut self, text: &str) {
        self.note(Mark::Gap(shortened(text, GAP_CHARS_MAX)));
    }

    pub fn gaps(&self) -> impl Iterator<Item = &str> {
        self.marks().filter_map(|mark| match mark {
            Mark::Gap(text) => Some(text.as_str()),
            Mark::DamagedRoles => Some(DAMAGED_ROLES),
            _ => None,
        })
    }

    /// Whether this task is a step of this recovery.
    pub fn owns(&self, task: &MaintenanceTask) -> bool {
        match task {
            MaintenanceTask::Prepare(work) => work.tag == self.snapshot_tag(),
            MaintenanceTask::SaveSchema { .. }
            | MaintenanceTask::ReadKeyspaces
            | MaintenanceTask::TidySettings { .. }
            | MaintenanceTask::CheckSuperuser { .. }
            | MaintenanceTask::MovePeer { .. } => true,
            _ => false,
        }
    }

    /// Records the outcome of such a task.
    pub(super) fn settle(
        &mut self,
        node: &str,
        task: &MaintenanceTask,
        outcome: &Result<(), Failure>,
    ) {
        match (task, outcome) {
            (MaintenanceTask::Prepare(work), Ok(())) => {
                self.note(Mark::Snapshot { tag: Some(work.tag.clone()), node: node.into() });
            }
            (MaintenanceTask::SaveSchema { .. }, Ok(())) => self.note(Mark::SavedSchema),
            // Only a jump may leave no server that can describe the schema later.
            (MaintenanceTask::SaveSchema { .. }, Err(Failure::Refused(_)))
                if self.jump.is_none() =>
            {
                self.note(Mark::UnsavedSchema);
            }
            (MaintenanceTask::TidySettings { .. }, Ok(())) => {
                self.note(Mark::Tidied { node: node.into() });
            }
            (MaintenanceTask::TidySettings { .. }, Err(Failure::Refused(_))) => {
                self.note(Mark::Untidied { node: node.into() });
            }
            (MaintenanceTask::CheckSuperuser { .. }, Ok(())) => self.note(Mark::CheckedSuperuser),
            (MaintenanceTask::CheckSuperuser { .. }, Err(Failure::Refused(why))) => {
                self.note(Mark::CheckedSuperuser);
                self.note_gap(why);
            }
            (MaintenanceTask::ReadKeyspaces, Ok(())) => self.note(Mark::ReadKeyspaces),
            (MaintenanceTask::ReadKeyspaces, Err(Failure::Refused(why))) => {
                self.note(Mark::ReadKeyspaces);
                self.note_gap(why);
            }
            _ => {}
        }
    }
}

fn is_interrupted_join(mark: &Mark, of: HostId) -> bool {
    matches!(mark, Mark::InterruptedJoin { host, .. } if *host == of)
}

/// Returns the tag of the snapshots before the recovery of this group. A server knows it with the
/// prefix `group0-`.
pub(crate) fn snapshot_tag(former_group: Uuid) -> String {
    format!("before-recovery-{:08x}", former_group.as_fields().0)
}

/// The same before the replacement of these hosts. Their group stays, so its id would name the
/// snapshot of an earlier replacement.
pub(crate) fn minority_tag(lost: impl Iterator<Item = Uuid>) -> String {
    let start = lost.fold(0, |all, host| all ^ host.as_u128());
    let [first, second, third, fourth] = [0, 32, 64, 96].map(|bits| (start >> bits) & 0xFFFF_FFFF);

    format!("before-replacement-{:08x}", first ^ second ^ third ^ fourth)
}

/// Returns the name that the snapshot of a table gets once it is loaded.
pub(crate) fn loaded_name(snapshot: &str) -> String {
    format!("{snapshot}-loaded")
}

/// The tables that get rows back from one snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SnapshotLoad {
    /// The tag in the marks of these tables.
    pub tag: String,
    /// The name by which a server knows the snapshot.
    pub snapshot: String,
    pub tables: Vec<String>,
    /// The survivors that have taken the snapshot.
    pub nodes: Vec<String>,
    pub is_done: bool,
}

/// The snapshots, and the rows that need them.
impl RecoveryState {
    /// The replacement of a minority keeps its tag when a further host is lost.
    pub fn snapshot_tag(&self) -> String {
        if !self.keeps_group() {
            return snapshot_tag(self.group.0);
        }

        let taken = self.snapshots().into_keys().next();
        taken.unwrap_or_else(|| minority_tag(self.lost.iter().map(|host| host.0)))
    }

    /// Returns the nodes that have each snapshot, by its tag. The loss of a new group 0 adds a tag.
    pub fn snapshots(&self) -> BTreeMap<String, Vec<&str>> {
        let of_former_release = self.jump.map(|target| format!("before-{target}"));
        let mut nodes = BTreeMap::<_, Vec<_>>::new();

        for mark in &self.marks {
            if let Mark::Snapshot { tag, node } = mark
                && let Some(tag) = tag.as_ref().or(of_former_release.as_ref())
            {
                nodes.entry(tag.clone()).or_default().push(node.as_str());
            }
        }

        nodes
    }

    pub fn has_snapshot(&self, node: &str) -> bool {
        let tags = [Some(self.snapshot_tag()), None];
        tags.into_iter().any(|tag| self.has(&Mark::Snapshot { tag, node: node.into() }))
    }

    /// Records that the survivors lose rows of this table, which they had at their snapshot.
    pub fn note_dropped(&mut self, table: String) {
        let tag = self.snapshot_tag();
        let mark = Mark::Dropped { tag: tag.clone(), table };
        if self.has(&mark) {
            return;
        }

        if self.marks.len() < MARKS_MAX {
            self.marks.remove(&Mark::Loaded { tag });
            self.note(mark);
        } else {
            self.note_gap("Further tables have lost rows that a survivor had. Compare all tables.");
        }
    }

    fn truncated_tables(&self) -> impl Iterator<Item = &str> {
        self.marks().filter_map(|mark| {
            if let Mark::Truncated { table } = mark { Some(&**table) } else { None }
        })
    }

    /// Returns the load of each snapshot that has rows which ScyllaDB has dropped.
    pub fn loads(&self) -> Vec<SnapshotLoad> {
        let snapshots = self.snapshots();
        let fates = self.led.iter().flat_map(|led| led.fates.values());
        let lost_nodes: BTreeSet<_> = fates.map(|fate| fate.node.as_str()).collect();
        let mut loads = Vec::new();

        for (tag, tables) in self.dropped_tables() {
            // A former release has given its snapshots another tag.
            let taken = snapshots.get_key_value(tag).or(snapshots.first_key_value());
            let nodes = taken.into_iter().flat_map(|(_, nodes)| nodes);

            loads.push(SnapshotLoad {
                tag: tag.into(),
                snapshot: snapshot_name(taken.map_or(tag, |(taken, _)| taken)),
                tables: tables.into_iter().map(Into::into).collect(),
                nodes: nodes
                    .filter(|node| !lost_nodes.contains(*node))
                    .map(|node| (*node).into())
                    .collect(),
                is_done: self.has(&Mark::Loaded { tag: tag.into() }),
            });
        }

        loads
    }

    pub fn load_of(&self, tag: &str) -> Option<SnapshotLoad> {
        self.loads().into_iter().find(|load| load.tag == tag)
    }

    fn unloaded_tables(&self) -> Vec<String> {
        self.loads().into_iter().filter(|load| !load.is_done).flat_map(|load| load.tables).collect()
    }

    /// Returns the tables that have lost a last surviving replica, by the tag of their snapshot.
    fn dropped_tables(&self) -> BTreeMap<&str, Vec<&str>> {
        let truncated: BTreeSet<_> = self.truncated_tables().collect();
        let mut tables = BTreeMap::<_, Vec<_>>::new();

        for mark in &self.marks {
            if let Mark::Dropped { tag, table } = mark
                && !truncated.contains(table.as_str())
            {
                tables.entry(tag.as_str()).or_default().push(table.as_str());
            }
        }

        tables
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn each_stored_combination_of_flags_keeps_its_bytes() {
        for flags in 0..8 {
            let stored = json!({
                "planHash": "h", "group": Uuid::nil(), "lost": [], "beganAt": Timestamp::UNIX_EPOCH,
                "isIrreversible": flags & 1 != 0,
                "completion": {"hasBegun": flags & 2 != 0},
                "endedAt": (flags & 4 != 0).then_some(Timestamp::UNIX_EPOCH),
                "done": ["release 2026.1", "snapshot of a", "of a later release"],
                "repaired": {"a repair": "shop.rows"},
            });
            let stored: DatabaseRecovery = serde_json::from_value(stored).unwrap();
            let state = RecoveryState::load(stored.clone());

            assert_eq!(Vec::from_iter(state.snapshots()), [("before-2026.1".into(), vec!["a"])]);
            assert_eq!(state.stored(), stored);
        }
    }

    #[test]
    fn the_architecture_has_every_transition() {
        let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/ARCHITECTURE.md"))
            .unwrap();
        let name =
            |phase: RecoveryPhase| format!("{phase:?}").split('(').next().unwrap().to_owned();
        let at = Timestamp::UNIX_EPOCH;

        for phase in [
            RecoveryPhase::Reversible,
            RecoveryPhase::Irreversible,
            RecoveryPhase::Completing,
            RecoveryPhase::Ended(at),
        ] {
            let cells = [Milestone::NoReturn, Milestone::NewGroup, Milestone::End(at)]
                .map(|milestone| name(phase.after(milestone)));
            let row = format!("| `{}` | {} |", name(phase), cells.join(" | "));

            assert!(page.contains(&row), "{row}");
        }
    }
}
