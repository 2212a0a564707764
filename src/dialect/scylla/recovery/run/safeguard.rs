//! Takes the snapshots of a recovery, and records which tables will need them.

use super::context::{self, Context};
use crate::{
    dialect::scylla::{
        node::PlanInput,
        procedure::request::Request,
        recovery::{Situation, dropped, net, survivors},
    },
    model::{
        journal::{Action, MaintenanceTask, Mark, Preparation, RecoveryState},
        observe::PodName,
    },
};
use std::collections::BTreeMap;

/// Returns the action for a request of the step with the snapshots.
pub(super) fn action(context: Context<'_>, node: &PodName, request: &Request) -> Option<Action> {
    let state = context.state;

    let task = if *request == net::schema_request() {
        MaintenanceTask::SaveSchema { file: net::schema_file(state) }
    } else if *request == net::request(state.group.0) {
        let release = if context.jumps(node) { state.jump } else { None };

        MaintenanceTask::Prepare(Box::new(Preparation {
            tag: state.snapshot_tag(),
            settings: BTreeMap::new(),
            replaced: BTreeMap::new(),
            release: release.map(|target| target.to_string()),
            keeps_packages: false,
            snapshot: true,
            keyspaces: Vec::new(),
            replaced_tags: Vec::new(),
            command: None,
            hinted: Vec::new(),
        }))
    } else {
        return None;
    };

    Some(Action::Maintain { node: node.clone(), task })
}

/// Returns the state with the tables that lose a last surviving replica, if the replicas are known. A
/// mark stays, because ScyllaDB soon gives such a range new, empty replicas.
pub(super) fn with_dropped(
    input: &PlanInput<'_>,
    situation: &Situation<'_>,
) -> Option<RecoveryState> {
    let placement = context::placement(input)?;
    let mut state = situation
        .begun
        .as_ref()
        .filter(|state| state.led.is_some() && !state.keeps_group())?
        .clone();

    for table in dropped::truncated(placement, situation.survey) {
        state.note(Mark::Truncated { table });
    }

    let survivors = situation.survivors();
    let members = survivors::members(&survivors);
    let lost = state.lost.iter().chain(&state.earlier_hosts).map(|host| host.0).collect();
    let ranges = dropped::Ranges { placement, members: &members, lost: &lost };

    let is_untouched = survivors.iter().all(|node| node.facts.group == Some(state.group.0));
    let tables = match &state.loss {
        _ if is_untouched => ranges.expected(situation.survey).into_keys().collect(),
        Some(promised) => ranges.beyond(promised),
        None => Vec::new(),
    };
    for table in tables {
        state.note_dropped(table);
    }

    Some(state)
}
