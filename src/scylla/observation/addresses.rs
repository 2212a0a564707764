//! Finds the nodes whose address ends with their pod.
//!
//! A node of 5.4 that starts with a new address takes the former one for its own, and waits for it in the schema's
//! move. The former address of the last node also keeps the others from beginning that move.

use crate::{scylla::node::PlanInput, text::listed};

/// Names the nodes that broadcast their pod's IP. Only those that answer are judged.
pub(in crate::scylla) fn changing(input: &PlanInput<'_>) -> Option<String> {
    let homes = input.observed.reach.hosting.homes.iter();
    let pods: Vec<_> = homes
        .filter_map(|(name, home)| {
            let facts = &input.node(name)?.facts;
            let own = facts.members.iter().find(|it| it.host_id == Some(facts.host_id))?;
            (home.pod_ip? == own.peer).then_some(&name.name)
        })
        .collect();
    (!pods.is_empty())
        .then(|| format!("the broadcast address of {} is the pod's IP", listed(&pods)))
}
