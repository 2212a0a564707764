//! Turns the observation into the answers that the rules judge.

use crate::{
    observation::{HostId, Inspection, Part, Pod, PodName, PodState, RemoteNode},
    scylla::{
        cluster::{members::START_MAX, view::View},
        facts::{
            answer::{Api, Node, ReadFailure},
            cluster::{ClusterFacts, Probe, Samples, Signs},
            gossip_key::GossipKey,
            identity::{add_remote, keep_strangers_out, unlisted},
            node::Facts,
            pod::PodFacts,
        },
        node::{NodeView, PlanInput, ScyllaNode},
        release::Release,
    },
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// A node whose container has started counts as starting for this time. After that, it does so only while its peers
/// have not heard of it: a large node loads its tables before it gossips.
const CONTAINER_START_MAX: SignedDuration = SignedDuration::from_mins(5);

/// The maximum age of the answer of a member without a pod. Such members are polled less often,
/// because their heartbeats, not their answers, prove them alive.
const REMOTE_ANSWER_MAX: SignedDuration = SignedDuration::from_secs(30);

/// Converts the observed nodes into the input of the rules. An outdated answer counts as none. Every
/// member is in the result, also one that has no pod and was not read.
pub(in crate::scylla) fn nodes(input: &PlanInput<'_>) -> Vec<Node> {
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
        let refuses = cluster.refusing.contains(name);
        // The error of a closed port would point at TLS or at a firewall.
        let is_in_transit = !refuses
            && !cluster.hosting.is_on_machines
            && view
                .pod
                .known()
                .is_some_and(|it| matches!(it.state, PodState::Changing | PodState::Ending));
        let answer = input
            .fresh(&view.node)
            .map_err(|why| if is_in_transit { "its pod stops or starts".into() } else { why });
        node(
            name.name.clone(),
            input.journal.node(name).host.or_else(|| cluster.hosting.homes.get(name)?.host),
            answer,
            refuses,
        )
    };
    let mut nodes: Vec<_> = input.observed.nodes.iter().map(of_pod).collect();
    keep_strangers_out(&mut nodes, &input.journal.own_hosts);
    let without_pod = |host: HostId| {
        let remote = cluster.remote.get(&host);
        let answer = remote.map_or(Err("it was not asked yet".into()), remote_answer);
        let answer = answer.map_err(|why| format!("it runs in none of the pods: {why}"));
        let name = remote.map_or_else(|| host.to_string(), |remote| remote.address.clone());
        node(name, Some(host), answer, remote.is_some_and(|remote| remote.refuses))
    };
    let remote = unlisted(&nodes).into_iter().map(HostId).map(without_pod).collect();
    add_remote(&mut nodes, remote);
    nodes
}

/// Returns the answer of a member without a pod, unless it is outdated.
pub(in crate::scylla) fn remote_answer(
    remote: &RemoteNode<ScyllaNode>,
) -> Result<&ScyllaNode, String> {
    match &remote.node {
        Part::Known { value, age } if *age <= REMOTE_ANSWER_MAX => Ok(value),
        Part::Known { age, .. } => Err(format!("its last answer is too old ({} s)", age.as_secs())),
        Part::Unknown(why) => Err(why.clone()),
    }
}

pub(crate) fn cluster_facts(input: &PlanInput<'_>) -> ClusterFacts {
    let mut cluster_facts =
        ClusterFacts { at: input.now, nodes: nodes(input), ..ClusterFacts::default() };
    let answering = cluster_facts.nodes.iter().filter(|node| node.answer.is_ok());
    let answering: BTreeSet<_> = answering.filter_map(|node| node.host_id).collect();
    for node in input.observed.all_answers().filter(|it| answering.contains(&it.facts.host_id)) {
        let Samples { vitals, earlier, activity, disks, signs } = node.samples.clone();
        if let Some(signs) = signs {
            add_signs(&mut cluster_facts, *signs);
        }
        if !disks.is_absent() && cluster_facts.disks.known().is_none() {
            cluster_facts.disks = disks;
        }
        cluster_facts.vitals.extend(vitals.map(|it| (node.facts.host_id, it)));
        cluster_facts.earlier.extend(earlier.map(|it| (node.facts.host_id, it)));
        cluster_facts.activity = cluster_facts.activity.take().or(activity);
        node.heartbeats.iter().for_each(|pair| cluster_facts.hear(pair));
    }
    cluster_facts.pods = pods(input);
    cluster_facts.is_of_roll = input.journal.maintenance.is_some();
    // A container that has just started stands for the REST API of a node that starts.
    for (name, view) in &input.observed.nodes {
        let host = input.journal.node(name).host;
        let heard = cluster_facts.vitals.values().filter_map(|it| it.heard.get(&host?.0)).max();
        let pod = view.pod.known().filter(|pod| {
            matches!(pod.state, PodState::Running | PodState::Changing)
                && is_starting(pod.since, heard.copied(), input.now)
        });
        let starts = |pod: &Pod| Probe::Runs {
            mode: "STARTING".into(),
            since: Some(pod.since),
            serves_cql: None,
            host: None,
        };
        if let Some(pod) = pod {
            cluster_facts.probes.entry(name.name.clone()).or_insert_with(|| starts(pod));
        }
    }
    cluster_facts
}

/// Returns the facts of each pod, by its name.
pub(in crate::scylla) fn pods(input: &PlanInput<'_>) -> BTreeMap<String, PodFacts> {
    let hosting = &input.observed.reach.hosting;
    let mut pods = BTreeMap::new();
    if hosting.is_on_machines {
        return pods;
    }

    for (name, home) in &hosting.homes {
        let inspection = home.inspection.as_ref();
        let file = inspection.and_then(Inspection::file);
        let set = input.set_of(name.rack).ok();

        let mut facts = PodFacts {
            crash: inspection.and_then(|it| Some(it.start_failure.as_ref()?.text.clone())),
            is_own_seed: home.is_own_seed,
            is_ordered: name.ordinal > 0
                && !home.is_managed
                && set.is_some_and(|set| !set.parallel),
            machine: home.machine.clone(),
            replacement_remedy: set.and_then(|set| set.replaces_nodes.clone()),
            ..PodFacts::new(&home.image, file, home.reads_name, hosting.layout(name).cloned())
        };
        facts.refused_write = facts.refused_write.or_else(|| hosting.refused_write.clone());

        // A rollout judges the image itself, and first makes the move that this needs.
        if input.enabled_rollout().is_some() && !input.spec.dry_run {
            facts.next_release = None;
        }
        pods.insert(name.name.clone(), facts);
    }

    // A pod whose server is not found has no home.
    for (name, layout) in hosting.layouts().into_iter().flat_map(|all| &all.pods) {
        if layout.next.is_err() {
            let facts = PodFacts { layout: Some(layout.clone()), ..PodFacts::default() };
            pods.insert(name.name.clone(), facts);
        }
    }

    pods
}

/// Returns the facts of the server that runs in this very pod. The last answer under a pod's name
/// may be one of its predecessor.
pub(in crate::scylla) fn of_present_pod<'a>(
    input: &PlanInput<'a>,
    name: &PodName,
) -> Option<&'a Facts> {
    /// Both times are whole seconds of the same machine.
    const ROUNDING: SignedDuration = SignedDuration::from_secs(2);

    let pod = input.pod(name)?;
    let node = input.fresh(&input.observed.nodes.get(name)?.node).ok()?;
    let started = node.samples.vitals.as_ref()?.started?;

    (pod.state == PodState::Running && started + ROUNDING >= pod.since).then_some(&node.facts)
}

/// Returns the release that this server reports.
pub(in crate::scylla) fn running_release(input: &PlanInput<'_>, name: &PodName) -> Option<Release> {
    of_present_pod(input, name)?.version.parse().ok()
}

fn is_starting(since: Timestamp, last_heard: Option<Timestamp>, now: Timestamp) -> bool {
    let is_loading = last_heard.is_some_and(|at| at <= since);
    now.duration_since(since) < if is_loading { START_MAX } else { CONTAINER_START_MAX }
}

fn add_signs(cluster_facts: &mut ClusterFacts, Signs { failures, probes, pulses, .. }: Signs) {
    cluster_facts.probes.extend(probes);
    cluster_facts.pulses.extend(pulses);
    for (name, why) in failures {
        match cluster_facts.nodes.iter_mut().find(|it| it.name == name) {
            Some(node) => node.answer = Err(why),
            None => cluster_facts.nodes.push(Node {
                name,
                host_id: None,
                answer: Err(why),
                api: Api::default(),
            }),
        }
    }
}

/// Returns the view with the replicas, as far as these are current.
pub(crate) fn view<'a>(
    input: &'a PlanInput<'_>,
    cluster_facts: &'a ClusterFacts,
) -> Option<View<'a>> {
    let details =
        input.observed.nodes.values().filter_map(|it| input.fresh(&it.node).ok()?.details.as_ref());
    let placement = details
        .filter_map(|it| it.placement.as_deref().filter(|known| known.history == it.history))
        .next_back();
    let why = input
        .observed
        .answers()
        .find_map(|it| it.samples.signs.as_ref()?.placement_failure.as_deref());
    Some(View {
        placement: placement.ok_or(why.unwrap_or("they are being read")),
        ..View::of(cluster_facts)?
    })
}

/// Returns the nodes that run without the setting of their [`GossipKey`], and would start with it.
pub(in crate::scylla) fn with_returned_gossip_key<'a>(
    input: &'a PlanInput<'a>,
) -> impl Iterator<Item = &'a PodName> {
    let key = gossip_key(input);
    let is_endangered = move |(name, view): &(&PodName, &NodeView)| {
        let file = input.observed.reach.hosting.inspection(name).and_then(Inspection::file);
        file.zip(input.fresh(&view.node).ok())
            .is_some_and(|(file, it)| key.is_lifted(&it.facts) && key.is_in(file, &it.facts))
    };
    input.observed.nodes.iter().filter(is_endangered).map(|it| it.0)
}

pub(in crate::scylla) fn gossip_key(input: &PlanInput<'_>) -> GossipKey {
    GossipKey::of(input.observed.answers().map(|it| &it.facts))
}

#[test]
fn a_start_may_take_twenty_minutes_but_a_death_after_it_is_no_start() {
    let at = |minutes| Timestamp::UNIX_EPOCH + SignedDuration::from_mins(minutes);
    assert!(is_starting(at(1), Some(at(0)), at(21)));
    assert!(!is_starting(at(1), Some(at(9)), at(21)));
    assert!(!is_starting(at(1), Some(at(0)), at(40)));
}
