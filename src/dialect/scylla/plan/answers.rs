//! Turns the observation into the answers that the rules judge.

use crate::{
    dialect::scylla::{
        node::{NodeView, PlanInput, ScyllaNode},
        readiness::{
            identity::{add_remote, keep_strangers_out, unlisted},
            verdict::{Api, Node, ReadFailure},
        },
    },
    model::observe::{HostId, Part, PodName, RemoteNode},
};
use k8s_openapi::jiff::SignedDuration;

/// The maximum age of the answer of a member without a pod. Such members are polled less often,
/// because their heartbeats, not their answers, prove them alive.
const REMOTE_ANSWER_MAX: SignedDuration = SignedDuration::from_secs(30);

/// Converts the observed nodes into the input of the rules. An outdated answer counts as none. Every
/// member is in the result, also one that has no pod and was not read.
pub(super) fn nodes(input: &PlanInput<'_>) -> Vec<Node> {
    let node =
        |name: String, host: Option<HostId>, answer: Result<&ScyllaNode, String>, refuses| {
            let why =
                |why| if refuses { ReadFailure::Refused(why) } else { ReadFailure::Other(why) };
            Node {
                name,
                host_id: answer.as_ref().map_or(host.map(|it| it.0), |it| Some(it.facts.host_id)),
                api: answer.as_ref().map_or_else(|_| Api::default(), |it| it.api.clone()),
                answer: answer.map(|it| it.facts.clone()).map_err(why),
            }
        };
    let cluster = &input.observed.reach;
    let of_pod = |(name, view): (&PodName, &NodeView)| {
        let answer = input.fresh(&view.node);
        node(
            name.name.clone(),
            input.journal.node(name).host,
            answer,
            cluster.refusing.contains(name),
        )
    };
    let mut nodes: Vec<_> = input.observed.nodes.iter().map(of_pod).collect();
    keep_strangers_out(&mut nodes);
    let without_pod = |host: HostId| {
        let remote = cluster.remote.get(&host);
        let answer = remote.map_or(Err("it was not asked yet".into()), remote_answer);
        let answer = answer.map_err(|why| format!("it runs in none of the pods, and {why}"));
        let name = remote.map_or_else(|| host.to_string(), |remote| remote.address.clone());
        node(name, Some(host), answer, remote.is_some_and(|remote| remote.refuses))
    };
    let remote = unlisted(&nodes).into_iter().map(HostId).map(without_pod).collect();
    add_remote(&mut nodes, remote);
    nodes
}

/// Returns the answer of a member without a pod, unless it is outdated.
pub(super) fn remote_answer(remote: &RemoteNode<ScyllaNode>) -> Result<&ScyllaNode, String> {
    match &remote.node {
        Part::Known { value, age } if *age <= REMOTE_ANSWER_MAX => Ok(value),
        Part::Known { age, .. } => Err(format!("its last answer is too old ({} s)", age.as_secs())),
        Part::Unknown(why) => Err(format!("at its address: {why}")),
    }
}
