//! Recorded states of real clusters, for tests. `answers.json` contains the rows that ScyllaDB
//! 6.0.4 returned in each state.

use super::{
    addresses::addresses,
    answer::{Api, Node, ReadFailure},
    identity::unlisted,
    node::{Answers, Facts, QUESTIONS, Row, Table},
};
use std::{collections::BTreeMap, net::IpAddr};
use uuid::Uuid;

/// Returns the nodes of the recorded cluster state with the given name. Members that were down
/// during the recording are returned as nodes that did not answer.
///
/// # Panics
///
/// If the state was not recorded.
pub fn recorded(state: &str) -> Vec<Node> {
    let all: BTreeMap<String, BTreeMap<String, BTreeMap<String, Vec<Row>>>> =
        serde_json::from_str(include_str!("answers.json")).unwrap();
    let mut nodes: Vec<_> =
        all[state].iter().map(|(name, tables)| answering(name, tables)).collect();
    let silent = unasked(&nodes).into_iter().map(|(host, address)| Node {
        name: address.to_string(),
        host_id: Some(host),
        answer: Err(ReadFailure::Other("port 9042: connection refused".into())),
        api: Api::default(),
    });
    nodes.extend(silent.collect::<Vec<_>>());
    nodes
}

fn answering(name: &str, tables: &BTreeMap<String, Vec<Row>>) -> Node {
    let table = |table: Table| Some((table, tables.get(&format!("{table:?}"))?.clone()));
    let answers: Answers = QUESTIONS.iter().filter_map(|question| table(question.table)).collect();
    let facts = Facts::read(&answers).unwrap();
    Node {
        name: format!("127.0.77.{name}"),
        host_id: Some(facts.host_id),
        answer: Ok(facts),
        api: Api::default(),
    }
}

/// Returns the most likely CQL address of each member that the nodes list, and that is not among them.
fn unasked(nodes: &[Node]) -> BTreeMap<Uuid, IpAddr> {
    let missing = unlisted(nodes);
    let listed = nodes.iter().filter_map(|node| node.answer.as_ref().ok()).flat_map(addresses);
    let listed = listed.filter(|(host, _)| missing.contains(host));
    listed.filter_map(|(host, all)| Some((host, *all.first()?))).collect()
}
