//! Takes the snapshots of a recovery, and records which tables will need them.

use super::{jump, repair::placement};
use crate::{
    dialect::scylla::{
        cluster::survey::Survey,
        node::PlanInput,
        procedure::request::Request,
        recovery::{RecoveryInput, dropped, net, survivors},
    },
    model::{
        journal::{Action, DatabaseRecovery, MaintenanceTask, Preparation},
        observe::PodName,
    },
};
use std::collections::BTreeMap;

/// Returns the action for a request of the step with the snapshots.
pub(super) fn action(
    input: &PlanInput<'_>,
    recovery: &DatabaseRecovery,
    node: &PodName,
    request: &Request,
) -> Option<Action> {
    let task = if *request == Request::Cql(vec![net::DESCRIBE.into()]) {
        MaintenanceTask::SaveSchema { file: net::schema_file(recovery) }
    } else {
        let target = recovery.jump().filter(|target| jump::is_due(input, Some(*target), node));

        MaintenanceTask::Prepare(Box::new(Preparation {
            tag: net::tag_of(request)?.into(),
            settings: BTreeMap::new(),
            replaced: BTreeMap::new(),
            release: target.map(|target| target.to_string()),
            keeps_packages: false,
            snapshot: true,
            keyspaces: Vec::new(),
            command: None,
            hinted: Vec::new(),
        }))
    };

    Some(Action::Maintain { node: node.clone(), task })
}

/// Records the tables that lose a last surviving replica. A mark stays, because ScyllaDB soon gives
/// such a range new, empty replicas.
pub(super) fn note_dropped(
    input: &PlanInput<'_>,
    (situation, survey): (&RecoveryInput, &Survey),
    recovery: &mut DatabaseRecovery,
) {
    let Some(placement) = placement(input).filter(|_| recovery.led.is_some()) else { return };
    let survivors = survivors::of(situation);
    let members = survivors::members(&survivors);

    for table in dropped::truncated(placement, survey) {
        recovery.note_truncated(&table);
    }

    let lost = recovery.lost.iter().chain(&recovery.earlier_hosts).map(|host| host.0).collect();
    let ranges = dropped::Ranges { placement, members: &members, lost: &lost };

    let is_untouched = survivors.iter().all(|node| node.facts.group == Some(recovery.group.0));
    let tables = match &recovery.loss {
        _ if is_untouched => ranges.expected(survey).into_keys().collect(),
        Some(promised) => ranges.beyond(promised),
        None => return,
    };
    for table in tables {
        recovery.note_dropped(&table);
    }
}
