//! Checks each stop of a roll. It counts the answers of the nodes, and asks neither the pre-stop check nor the states
//! of the members.

use crate::{
    crd::Consistency,
    plan::finding::Code,
    scylla::cluster::view::View,
    stored::journal::{Roll, TurnStage},
};
use std::collections::BTreeSet;
use uuid::Uuid;

/// The options of a roll that limit its stops.
pub(in crate::scylla) struct Limits<'a> {
    pub levels: &'a [Consistency],
    /// The keyspaces that may become unavailable.
    pub ignored: &'a [String],
    /// The findings that the user has overruled.
    pub allowed: &'a [Code],
    pub is_parallel: bool,
    /// The failed nodes that may restart although they are down.
    pub restarts_first: &'a BTreeSet<Uuid>,
}

/// Returns the rule that a stop of these hosts would break.
pub(in crate::scylla) fn stop(
    roll: &Roll,
    view: &View<'_>,
    limits: &Limits<'_>,
    hosts: &BTreeSet<Uuid>,
) -> Result<(), &'static str> {
    let those = |stage| roll.in_stage(stage).map(|it| it.host).collect::<BTreeSet<_>>();
    let (away, done) = (those(TurnStage::Restarting), those(TurnStage::Done));
    let up: BTreeSet<_> = view
        .facts()
        .map(|it| it.host_id)
        .filter(|it| !hosts.contains(it) && !away.contains(it))
        .collect();
    let is_open = |host: &Uuid| {
        let process = view.cluster_facts.vitals.get(host).and_then(|it| it.started);
        (process.is_some() || limits.restarts_first.contains(host))
            && !done.contains(host)
            && roll.turns.iter().any(|it| it.host == *host && it.process.or(process) == process)
    };
    let racks: BTreeSet<_> = view
        .facts()
        .filter(|it| hosts.contains(&it.host_id))
        .map(|it| (&it.data_center, &it.rack))
        .collect();
    let voters = view
        .reference
        .joint
        .as_ref()
        .map_or(std::slice::from_ref(&view.reference.voters), |sets| sets);
    let any_serves = !racks.is_empty();
    let may_go_down = view.members.len() == 1 && limits.allowed.contains(&Code::SingleNode);
    let revives_rows = view.unsafe_to_start().iter().any(|member| hosts.contains(&member.host_id));
    let broken = [
        (
            revives_rows && !limits.allowed.contains(&Code::TombstonesExpired),
            "to start a node that was down for longer than gc_grace_seconds",
        ),
        (
            !hosts.iter().all(is_open),
            "to stop a node that is down, has restarted already, or is not part of the run",
        ),
        (!those(TurnStage::Failed).is_empty(), "to stop a node although another has failed"),
        (
            any_serves && !away.is_empty() && !hosts.is_subset(&away),
            "to stop a node before the last one is back",
        ),
        (
            any_serves
                && away.is_empty()
                && hosts.len() > 1
                && (!limits.is_parallel || done.is_empty() || racks.len() > 1),
            "to stop these nodes together",
        ),
        (
            any_serves
                && !may_go_down
                && voters
                    .iter()
                    .any(|all| !all.is_empty() && all.intersection(&up).count() * 2 <= all.len()),
            "to take the majority of group 0 away",
        ),
        (
            any_serves && !may_go_down && !keeps_replicas(view, limits, hosts, &up),
            "to take replicas away that clients need",
        ),
    ];
    broken.into_iter().find(|it| it.0).map_or(Ok(()), |it| Err(it.1))
}

/// Counts the replicas of all data centres together.
fn keeps_replicas(
    view: &View<'_>,
    limits: &Limits<'_>,
    hosts: &BTreeSet<Uuid>,
    up: &BTreeSet<Uuid>,
) -> bool {
    let Ok(placement) = view.placement else { return view.reference.is_group0_node() };
    let (locations, needs_majority) =
        (view.locations(), limits.levels.contains(&Consistency::Quorum));
    let is_counted =
        |name: &str| placement.is_of_users(name) && limits.ignored.iter().all(|it| it != name);
    placement.spreads(locations, is_counted).all(|spread| {
        let mut touched = spread
            .ranges
            .iter()
            .map(|it| &it.replicas)
            .filter(|all| all.iter().any(|it| hosts.contains(it)));
        touched.all(|all| {
            all.iter().filter(|it| up.contains(it)).count()
                > if needs_majority { all.len() / 2 } else { 0 }
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stored::journal::Turn;
    use serde::Deserialize as _;

    #[test]
    fn the_audit_refuses_without_the_gate() {
        let file: serde_json::Value =
            serde_json::from_str(include_str!("../../../examples/dead-node.json")).unwrap();
        let cluster_facts = crate::scylla::facts::cluster::ClusterFacts::deserialize(
            &file["clusters"][0]["survey"],
        )
        .unwrap();
        let placement =
            serde_json::from_value(file["clusters"][0]["placement"]["Ok"].clone()).unwrap();
        let view = View::of(&cluster_facts).unwrap().with_placement(Ok(&placement));
        let limits = Limits {
            levels: &Consistency::USUAL,
            ignored: &[],
            allowed: &[],
            is_parallel: false,
            restarts_first: &BTreeSet::new(),
        };
        for (node, words) in
            [("10.0.0.3", "is down"), ("10.0.0.2", "majority"), ("10.0.0.4", "replicas")]
        {
            let host = view.those(|it| it.node == node)[0].host_id;
            let hosts = [host].into();
            let mut record = Roll::default();
            record.turns.push(Turn { host, ..Turn::default() });
            assert!(stop(&record, &view, &limits, &hosts).unwrap_err().contains(words));
        }
    }
}
