//! The rule of truthfulness: each statement of a status about a node must hold in the simulated world.
//!
//! A statement is read from a code or a flag, never from a text. It may lag behind the world by as long
//! as the peers of a node and the polls of the operator need.

use crate::sim::server::{Cluster, Host, Millis, SECOND};
use group0_operator::testing::crd::{Group0UpgradeStatus, Level};

/// Gossip notices a death after 22 s, and the operator judges two samples.
const LAG: Millis = 90 * SECOND;
/// The longest start that `NodeRestarting` states.
const START_MAX: Millis = 30 * 60 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Statement {
    Answers,
    Joins,
    Restarts,
    IsDown,
    /// It cannot run, according to its diagnostics.
    IsBlocked,
    IsLost,
}

/// Returns each statement with the id of its host.
fn statements(status: &Group0UpgradeStatus) -> Vec<(Statement, &String)> {
    let mut all = Vec::new();

    let answering = status.members.iter().filter(|member| member.answers);
    all.extend(answering.map(|member| (Statement::Answers, &member.host_id)));

    for node in &status.nodes {
        if node.diagnostics.iter().any(|line| line.level == Level::Fault) {
            all.extend(node.host_id.iter().map(|host| (Statement::IsBlocked, host)));
        }
    }

    for finding in status.health.iter().flat_map(|health| &health.findings) {
        let statement = match finding.code.as_str() {
            "NodeJoining" => Statement::Joins,
            "NodeRestarting" => Statement::Restarts,
            "NodeDown" | "NodeFrozen" => Statement::IsDown,
            "Excluded" => Statement::IsLost,
            _ => continue,
        };
        all.extend(finding.hosts.iter().map(|host| (statement, host)));
    }

    all
}

impl Statement {
    fn is_false_of(self, host: &Host, now: Millis) -> bool {
        let is_connected = !host.is_isolated && !host.is_cut_off;
        let has_long_served =
            is_connected && host.ended.is_none() && now - host.process.normal_at > LAG;
        let has_been_off_for =
            |time| host.ended.is_some_and(|at| now - at > time) && !host.is_cut_off;

        match self {
            Self::Answers | Self::Joins => has_been_off_for(LAG),
            Self::Restarts => has_been_off_for(START_MAX + LAG),
            Self::IsDown | Self::IsBlocked | Self::IsLost => has_long_served,
        }
    }
}

/// Describes the first statement of this status that is false.
pub fn untruth(status: &Group0UpgradeStatus, cluster: &Cluster, now: Millis) -> Option<String> {
    let all = statements(status);

    for (statement, id) in &all {
        let Some(host) = cluster.hosts.iter().find(|host| host.id.to_string() == **id) else {
            continue;
        };

        // A node that cannot run is in no normal restart, once its peers have noticed its end.
        let is_contradicted = *statement == Statement::Restarts
            && all.contains(&(Statement::IsBlocked, id))
            && host.ended.is_some_and(|at| now - at > LAG);
        if is_contradicted || statement.is_false_of(host, now) {
            return Some(format!("at {now} ms: the status says {statement:?} of {id}: {host:?}"));
        }
    }

    None
}

#[test]
fn a_dead_node_does_not_answer_and_a_serving_one_is_not_down() {
    let mut cluster = Cluster { hosts: vec![Host::member(0)], ..Cluster::default() };
    let id = cluster.hosts[0].id;
    let status = |json| serde_json::from_value::<Group0UpgradeStatus>(json).unwrap();

    let answers = status(serde_json::json!({"members": [{"hostID": id, "answers": true}]}));
    let finding = serde_json::json!({"code": "NodeDown", "severity": "problem", "hosts": [id], "message": ""});
    let is_down =
        status(serde_json::json!({"health": {"status": "unhealthy", "findings": [finding]}}));
    assert!(untruth(&answers, &cluster, 0).is_none() && untruth(&is_down, &cluster, 0).is_some());

    cluster.hosts[0].ended = Some(-2 * LAG);
    assert!(untruth(&answers, &cluster, 0).is_some() && untruth(&is_down, &cluster, 0).is_none());
}
