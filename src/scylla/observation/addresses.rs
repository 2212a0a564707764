//! Finds the nodes whose address ends with their pod.
//!
//! A node of 5.4 that starts with a new address takes the former one for its own, and waits for it in the schema's
//! move. The former address of the last node also keeps the others from beginning that move.

use crate::{
    scylla::{input::PlanInput, node::ScyllaNode},
    text::listed,
};

/// Names the nodes that broadcast their pod's IP. Only those that answer are judged.
pub(in crate::scylla) fn changing(input: &PlanInput<'_>) -> Option<String> {
    let mut pods = Vec::new();

    for (name, instance) in input.inventory.instances() {
        let Some(ScyllaNode { facts, .. }) = input.node(name) else { continue };

        let own = facts.members.iter().find(|member| member.host_id == Some(facts.host_id));
        if own.is_some_and(|own| instance.pod_ip == Some(own.peer)) {
            pods.push(&name.name);
        }
    }

    (!pods.is_empty())
        .then(|| format!("the broadcast address of {} is the pod's IP", listed(&pods)))
}
