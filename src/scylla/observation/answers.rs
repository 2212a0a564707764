//! Turns the inventory into the facts that the rules judge.

use super::container;
use crate::{
    observation::{HostId, NodeName, Part, PodState},
    scylla::{
        cluster::view::View,
        facts::{
            answer::{Api, Node, ReadFailure},
            cluster::{ClusterFacts, Samples, Signs},
            gossip_key::GossipKey,
            identity::{add_remote, keep_strangers_out, unlisted},
            node::Facts,
            pod::PodFacts,
        },
        input::PlanInput,
        instance::Inspection,
        inventory::RemoteNode,
        node::ScyllaNode,
        release::Release,
    },
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum age of the answer of a member without a pod. Such members are polled less often,
/// because their heartbeats, not their answers, prove them alive.
const REMOTE_ANSWER_MAX: SignedDuration = SignedDuration::from_secs(30);

/// Returns the answer of each node. An outdated answer counts as none. Every
/// member is in the result, also one that has no pod and was not read.
pub(in crate::scylla) fn nodes(input: &PlanInput<'_>) -> Vec<Node> {
    let mut nodes: Vec<_> =
        input.inventory.nodes().map(|(name, answer)| own_node(input, name, answer)).collect();
    keep_strangers_out(&mut nodes, &input.state.known.own_hosts);

    let remote =
        unlisted(&nodes).into_iter().map(|host| remote_node(input, HostId(host))).collect();
    add_remote(&mut nodes, remote);
    nodes
}

fn own_node(input: &PlanInput<'_>, name: &NodeName, answer: &Part<ScyllaNode>) -> Node {
    let refuses = input.inventory.refuses(name);
    let host = input.state.host_of(name).or_else(|| input.inventory.server(name)?.host);

    // The error of a closed port would point at TLS or at a firewall.
    let is_in_transit = input
        .pod(name)
        .is_some_and(|pod| matches!(pod.state, PodState::Changing | PodState::Ending));
    let answer = match input.fresh(answer) {
        Err(_) if is_in_transit && !refuses => Err("its pod is stopping or starting".into()),
        answer => answer,
    };

    node(name.name.clone(), host, answer, refuses)
}

fn remote_node(input: &PlanInput<'_>, host: HostId) -> Node {
    let explained = |why: &str| format!("it runs in none of the pods: {why}");

    match input.inventory.pods().and_then(|pods| pods.remote.get(&host)) {
        Some(remote) => {
            let answer = remote_answer(remote).map_err(|why| explained(&why));
            node(remote.address.clone(), Some(host), answer, remote.refuses)
        }
        None => node(host.to_string(), Some(host), Err(explained("it was not asked yet")), false),
    }
}

/// `host` counts only without an answer.
fn node(
    name: String,
    host: Option<HostId>,
    answer: Result<&ScyllaNode, String>,
    refuses: bool,
) -> Node {
    match answer {
        Ok(ScyllaNode { facts, api, .. }) => {
            Node { name, host_id: Some(facts.host_id), api: api.clone(), answer: Ok(facts.clone()) }
        }
        Err(why) => {
            let failure = if refuses { ReadFailure::Refused(why) } else { ReadFailure::Other(why) };
            Node {
                name,
                host_id: host.map(|host| host.0),
                api: Api::default(),
                answer: Err(failure),
            }
        }
    }
}

/// Returns the answer of a member without a pod, unless it is outdated.
pub(in crate::scylla) fn remote_answer(remote: &RemoteNode) -> Result<&ScyllaNode, String> {
    match &remote.node {
        Part::Known { value, age } if *age <= REMOTE_ANSWER_MAX => Ok(value),
        Part::Known { age, .. } => Err(format!("its last answer is too old ({} s)", age.as_secs())),
        Part::Unknown(why) => Err(why.clone()),
    }
}

pub(crate) fn cluster_facts(input: &PlanInput<'_>) -> ClusterFacts {
    let mut cluster = ClusterFacts {
        at: input.now,
        nodes: nodes(input),
        pods: pods(input),
        is_of_roll: input.request.command.is_some(),
        ..ClusterFacts::default()
    };

    if let Some(pods) = input.inventory.pods() {
        cluster.diagnostics.clone_from(&pods.observed.environment.diagnostics);
    }

    let answering = cluster.nodes.iter().filter(|node| node.answer.is_ok());
    let answering: BTreeSet<_> = answering.filter_map(|node| node.host_id).collect();
    for node in input.inventory.all_answers() {
        if answering.contains(&node.facts.host_id) {
            add_samples(&mut cluster, node);
        }
    }

    for name in input.inventory.names() {
        if let Some(probe) = container::probe(input, &cluster, name) {
            cluster.probes.entry(name.name.clone()).or_insert(probe);
        }
    }

    cluster
}

fn add_samples(cluster: &mut ClusterFacts, node: &ScyllaNode) {
    let host = node.facts.host_id;
    let Samples { vitals, earlier, activity, disks, signs } = node.samples.clone();

    if let Some(signs) = signs {
        add_signs(cluster, *signs);
    }
    cluster.vitals.extend(vitals.map(|vitals| (host, vitals)));
    cluster.earlier.extend(earlier.map(|earlier| (host, earlier)));
    if let Some(heartbeats) = &node.heartbeats {
        cluster.hear(heartbeats);
    }

    // These describe the whole cluster, so the first node that has them counts.
    if !disks.is_absent() && cluster.disks.known().is_none() {
        cluster.disks = disks;
    }
    if cluster.activity.is_none() {
        cluster.activity = activity;
    }
}

/// Returns the facts of each pod, by its name.
pub(in crate::scylla) fn pods(input: &PlanInput<'_>) -> BTreeMap<String, PodFacts> {
    let mut all = BTreeMap::new();
    let Some(pods) = input.inventory.pods() else { return all };

    for (name, instance) in &pods.instances {
        let inspection = instance.inspection.as_ref();
        let file = inspection.and_then(Inspection::file);
        let layout = input.inventory.layout(name).cloned();
        let set = input.set_of(name);

        let mut facts = PodFacts {
            crash: inspection.and_then(|seen| Some(seen.start_failure.as_ref()?.text.clone())),
            is_own_seed: instance.is_own_seed,
            is_ordered: name.ordinal > 0
                && !instance.is_managed
                && set.is_some_and(|set| !set.parallel),
            machine: instance.kubernetes_node.clone(),
            replacement_remedy: set.and_then(|set| set.replaces_nodes.clone()),
            ..PodFacts::new(&instance.image, file, instance.reads_name, layout)
        };
        facts.refused_write = facts.refused_write.or_else(|| pods.refused_write.clone());

        // A rollout judges the image itself, and first makes the upgrade to Raft that this needs.
        if input.enabled_rollout().is_some() && !input.request.is_dry_run {
            facts.next_release = None;
        }
        all.insert(name.name.clone(), facts);
    }

    // A pod whose server is not found has no instance.
    for (name, layout) in pods.layouts.iter().flat_map(|layouts| &layouts.pods) {
        if layout.next.is_err() {
            let facts = PodFacts { layout: Some(layout.clone()), ..PodFacts::default() };
            all.insert(name.name.clone(), facts);
        }
    }

    all
}

/// Returns the facts of the server that runs in this very pod. The last answer under a pod's name
/// may be one of its predecessor.
pub(in crate::scylla) fn of_present_pod<'a>(
    input: &PlanInput<'a>,
    name: &NodeName,
) -> Option<&'a Facts> {
    /// Both times are whole seconds of the same machine.
    const ROUNDING: SignedDuration = SignedDuration::from_secs(2);

    let pod = input.pod(name)?;
    let node = input.fresh_node(name)?;
    let started = node.samples.vitals.as_ref()?.started?;

    (pod.state == PodState::Running && pod.since.duration_since(started) <= ROUNDING)
        .then_some(&node.facts)
}

/// Returns the release that this server reports.
pub(in crate::scylla) fn running_release(
    input: &PlanInput<'_>,
    name: &NodeName,
) -> Option<Release> {
    of_present_pod(input, name)?.version.parse().ok()
}

fn add_signs(cluster: &mut ClusterFacts, Signs { failures, probes, pulses, .. }: Signs) {
    cluster.probes.extend(probes);
    cluster.pulses.extend(pulses);

    for (name, why) in failures {
        if let Some(node) = cluster.nodes.iter_mut().find(|node| node.name == name) {
            node.answer = Err(why);
        } else {
            cluster.nodes.push(Node { name, host_id: None, answer: Err(why), api: Api::default() });
        }
    }
}

/// Returns the view with the replicas, as far as these are current.
pub(crate) fn view<'a>(input: &'a PlanInput<'_>, cluster: &'a ClusterFacts) -> Option<View<'a>> {
    let current_placement = |node: &'a ScyllaNode| {
        let details = node.details.as_ref()?;
        details.placement.as_deref().filter(|placement| placement.history == details.history)
    };
    let placement = input.answering().rev().find_map(|(_, node)| current_placement(node));

    let mut signs = input.inventory.answers().filter_map(|node| node.samples.signs.as_ref());
    let failure = signs.find_map(|signs| signs.placement_failure.as_deref());

    let placement = placement.ok_or(failure.unwrap_or("they are being read"));
    Some(View::of(cluster)?.with_placement(placement))
}

/// Returns the nodes that run without the setting of their [`GossipKey`], and would start with it.
pub(in crate::scylla) fn with_returned_gossip_key<'a>(
    input: &'a PlanInput<'a>,
) -> impl Iterator<Item = &'a NodeName> {
    let key = gossip_key(input);

    input.answering().filter_map(move |(name, node)| {
        let file = input.inventory.inspection(name)?.file()?;
        (key.is_lifted(&node.facts) && key.is_in(file, &node.facts)).then_some(name)
    })
}

pub(in crate::scylla) fn gossip_key(input: &PlanInput<'_>) -> GossipKey {
    GossipKey::of(input.inventory.answers().map(|node| &node.facts))
}
