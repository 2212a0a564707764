//! Takes the snapshots of a recovery, records which tables will need them, and has these loaded.

use super::{
    context::{self, Context},
    due,
    waits::by_a_person,
};
use crate::{
    crd::{DueCommand, DueKind},
    observation::NodeName,
    scylla::{
        facts::placement::keyspace_of,
        input::PlanInput,
        observation,
        procedure::request::Request,
        recovery::{Situation, dropped, safety_snapshot, survivors},
        upgrade::Wait,
    },
    stored::journal::{Action, DatabaseTask, MaintenanceTask, Mark, Preparation, RecoveryState},
    text::shell_word,
};
use std::collections::{BTreeMap, BTreeSet};

const NEEDS_EXEC: &str = "only the snapshot has some rows, and the operator may run no command in \
                          a pod. The repair waits until they are loaded: run the command in \
                          status.recovery.due. spec.recovery.skipSnapshot continues without these \
                          rows";

/// Returns the action for a request of the step with the snapshots.
pub(super) fn action(context: Context<'_>, node: &NodeName, request: &Request) -> Option<Action> {
    let state = context.state;

    let task = match request {
        Request::Snapshot { tag, keyspaces } if *tag == state.snapshot_tag() => {
            let release = if context.gets_new_release(node) { state.new_release } else { None };

            MaintenanceTask::Prepare(Box::new(Preparation {
                tag: tag.clone(),
                settings: BTreeMap::new(),
                replaced: BTreeMap::new(),
                release: release.map(|target| target.to_string()),
                keeps_packages: false,
                snapshot: true,
                keyspaces: keyspaces.clone(),
                replaced_tags: Vec::new(),
                command: None,
                hinted: Vec::new(),
            }))
        }
        _ if *request == safety_snapshot::schema_request() => {
            MaintenanceTask::SaveSchema { file: safety_snapshot::schema_file(state) }
        }
        _ => return None,
    };

    Some(Action::Maintain { node: node.clone(), task })
}

/// Returns the keyspaces that no repair may touch yet, because a snapshot has rows of them.
pub(super) fn unloaded_keyspaces(state: &RecoveryState) -> BTreeSet<String> {
    let open = state.loads().into_iter().filter(|load| !load.is_done && !load.nodes.is_empty());
    open.flat_map(|load| load.tables).map(|table| keyspace_of(&table).to_owned()).collect()
}

/// Returns the wait for the person who loads the snapshot in pods. The task of the operator only
/// asks whether that is done.
pub(super) fn awaiting_load(
    context: Context<'_>,
    node: &NodeName,
    task: &DatabaseTask,
) -> Option<Wait> {
    let input = context.input;
    if !matches!(task, DatabaseTask::Load { .. }) || input.inventory.pods().is_none() {
        return None;
    }

    let object = observation::commands(input).0.upgrade.map(|name| shell_word(&name) + " ");
    let command = format!(
        "kubectl group0 recover {}-n {}",
        object.unwrap_or_default(),
        due::namespace(input)
    );
    let due = DueCommand { kind: DueKind::LoadSnapshot, pod: node.name.clone(), command };

    Some(by_a_person(NEEDS_EXEC, Some(due)))
}

/// Returns the state with the tables that lose a last surviving replica, if the replicas are known. A
/// mark stays, because ScyllaDB soon gives such a range new, empty replicas.
pub(super) fn with_dropped(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
) -> Option<RecoveryState> {
    let placement = context::placement(input)?;
    let mut state = situation.begun.as_ref().filter(|state| state.led.is_some())?.clone();

    for table in dropped::truncated(placement, situation.cluster_facts) {
        state.note(Mark::Truncated { table });
    }

    let survivors = situation.survivors();
    let members = survivors::members(&survivors);
    let lost = state.lost.iter().chain(&state.earlier_hosts).map(|host| host.0).collect();
    let ranges = dropped::Ranges { placement, members: &members, lost: &lost };

    let is_untouched = if state.keeps_group() {
        !state.is_irreversible()
    } else {
        survivors.iter().all(|node| node.facts.group == Some(state.group.0))
    };
    let tables = match &state.loss {
        _ if is_untouched => ranges.expected(situation.cluster_facts).into_keys().collect(),
        Some(promised) => ranges.beyond(promised),
        None => Vec::new(),
    };

    for table in tables {
        if placement.is_on_disks(&table) {
            state.note_dropped(table);
        } else {
            state.note_gap(&format!(
                "ScyllaDB has dropped the last surviving replica of rows in {}. That keyspace is in \
                 object storage, which no snapshot covers, so restore them from a backup.",
                keyspace_of(&table)
            ));
        }
    }

    Some(state)
}
