//! Events of one node, its pod and its peers.

use super::{GROUP, World, grow_old, host, known, new_node, peer};
use group0_operator::testing::{
    group0_node::{ObservedNode, Peer},
    observation::{
        GroupId, HostId, KubernetesNode, Micros, Part, PodState, Position, Procedure, UpgradeState,
        UpgradeStep, Wait, WaitKind,
    },
};
use group0_testkit::observed;
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeMap, time::Duration};

impl World {
    /// Carries out a command that names a node.
    pub fn happen(&mut self, verb: &str, node: &str, rest: &[&str]) {
        match (verb, rest) {
            ("up", []) => self.up(node),
            ("final", []) => self.become_final(node),
            ("joined", []) => self.join(node),
            ("down", why) => self.pod(node).state = PodState::Down(why.join(" ")),
            ("broken", why) => self.pod(node).state = PodState::Broken(why.join(" ")),
            ("changing", []) => self.pod(node).state = PodState::Changing,
            ("ending", []) => self.pod(node).state = PodState::Ending,
            ("running", []) => self.pod(node).state = PodState::Running,
            ("remade", []) => self.remake(node),
            ("unread", []) => self.node(node).flag = false,
            ("unready", why) => self.node(node).ready = Err(why.join(" ")),
            ("ready", []) => self.node(node).ready = Ok(()),
            ("unknown", why) => self.silence(node, why.join(" ")),
            ("unknown-pod", why) => self.view(node).pod = Part::Unknown(why.join(" ")),
            ("stale", [seconds]) => grow_old(&mut self.view(node).node, seconds),
            ("stale-pod", [seconds]) => grow_old(&mut self.view(node).pod, seconds),
            ("older", []) => self.node(node).sequence -= 1,
            ("older-pod", []) => self.pod(node).version -= 1,
            ("state", [state]) => {
                let node = self.node(node);
                node.state = UpgradeState::parse(state).ok_or_else(|| (*state).to_owned());
                node.evidence.in_recovery = node.state == Ok(UpgradeState::Recovery);
            }
            ("clock", [millis]) => {
                self.node(node).clock_offset = SignedDuration::from_millis(millis.parse().unwrap());
            }
            ("disk", [bytes]) => self.node(node).disk_free = Some(bytes.parse().unwrap()),
            ("release", [release]) => self.node(node).release = (*release).into(),
            ("version", [version]) => self.node(node).schema_version = (*version).into(),
            ("claimed", [epoch]) => self.node(node).epoch = epoch.parse().unwrap(),
            ("proceeded", []) => self.node(node).proceed = true,
            ("unflagged", []) => (self.pod(node).flag, self.pod(node).hold) = (false, false),
            ("unheld", []) => (self.pod(node).flag, self.pod(node).hold) = (true, false),
            ("held", []) => self.node(node).proceed = false,
            ("volume-gone", []) => self.pod(node).volume_gone = true,
            ("volume-there", []) => self.pod(node).volume_gone = false,
            ("machine-gone", []) => self.pod(node).kubernetes_node = KubernetesNode::Deleted,
            ("out-of-service", []) => self.pod(node).kubernetes_node = KubernetesNode::OutOfService,
            ("volume-out-of-service", []) => {
                self.pod(node).kubernetes_node = KubernetesNode::VolumeOutOfService;
            }
            ("machine-there", []) => self.pod(node).kubernetes_node = KubernetesNode::Exists,
            ("cut-off", []) => self.cut_off(node),
            ("lost", why) => self.lose(node, &why.join(" ")),
            ("fresh", []) => self.fresh(node),
            ("joined-fresh", []) => self.join_fresh(node),
            ("back", []) => self.come_back(node),
            ("answers", []) => self.answer(node),
            ("foreign-group", []) => self.be_in(node, super::recover::NEW_GROUP),
            ("own-group", []) => self.be_in(node, GROUP),
            ("marked", []) => self.node(node).evidence.recovery_stored = true,
            ("unjoined", []) => self.node(node).bootstrapped = Err("joining".into()),
            ("log", [term, index, commit]) => {
                let evidence = &mut self.node(node).evidence;
                evidence.last =
                    Position { term: term.parse().unwrap(), index: index.parse().unwrap() };
                evidence.commit = commit.parse().unwrap();
            }
            ("heard", [other, seconds]) => {
                let other = host(&self.name(other));
                self.node(node)
                    .evidence
                    .heard
                    .insert(other, Duration::from_secs(seconds.parse().unwrap()));
            }
            ("restarted", []) => self.restart(node),
            ("retried", [times]) => {
                let name = self.name(node);
                self.journal.nodes.entry(name).or_default().retries = times.parse().unwrap();
            }
            ("newer", []) => self.node(node).sequence += 1,
            ("newer-pod", []) => self.pod(node).version += 1,
            ("knows", [other, generation]) => {
                self.peer(node, other).generation = generation.parse().unwrap();
            }
            ("sees", [other, up]) => self.peer(node, other).up = up.parse().unwrap(),
            ("pulled", [other, generation]) => {
                self.peer(node, other).pulled_from_generation = generation.parse().unwrap();
            }
            ("does-not-know", [other]) => {
                let other = host(&self.name(other));
                self.node(node).peers.remove(&other);
            }
            ("remembers", [other]) => {
                let other = host(&self.name(other));
                self.node(node).peers.insert(other, Peer { up: false, ..peer(1) });
            }
            ("other-plan", [number]) => self.store_other_plan(node, number.parse().unwrap()),
            ("joining", [other]) => self.peer(node, other).status = "JOINING".into(),
            ("groupless", []) => {
                let node = self.node(node);
                (node.group, node.evidence.group) = (None, None);
                (node.evidence.last, node.evidence.commit) = (Position::default(), 0);
            }
            ("enabled", []) => self.node(node).feature_enabled = true,
            ("leads", []) => self.lead(node),
            ("non-voter", [host]) => self.add_non_voter(node, host),
            ("step", [step, waiting @ ..]) => {
                let since = Micros(self.now.as_microsecond());
                let waiting =
                    if waiting.is_empty() { Vec::new() } else { vec![wait(waiting.join(" "))] };
                self.node(node).procedure =
                    Procedure::Running { step: step_named(step), waiting, since };
            }
            ("failed", cause) => {
                self.node(node).procedure =
                    Procedure::Failed { step: UpgradeStep::JoinGroup0, cause: cause.join(" ") };
            }
            other => panic!("unknown command {other:?}"),
        }
    }

    /// The node does not answer any more. Its last status is kept for the command `answers`.
    fn silence(&mut self, node: &str, why: String) {
        if let Some(said) = self.view(node).node.known().cloned() {
            self.silenced.insert(node.to_owned(), said);
        }
        self.view(node).node = Part::Unknown(why);
    }

    /// Makes a database node unreachable, and deletes the Kubernetes node that it runs on. From
    /// then on, the database nodes that still answer report it as down.
    fn cut_off(&mut self, name: &str) {
        self.pod(name).kubernetes_node = KubernetesNode::Deleted;
        self.pod(name).state = PodState::Down("its Kubernetes node does not answer".into());
        self.vanish(name, "no route to host");
    }

    /// The node does not answer, and all other nodes see it down.
    pub fn vanish(&mut self, name: &str, why: &str) {
        self.view(name).node = Part::Unknown(why.into());
        let gone = host(&self.name(name));
        self.answering().filter_map(|node| node.peers.get_mut(&gone)).for_each(|it| it.up = false);
    }

    /// Restarts the process of a pod. In this simulation, the UID of the pod is also the generation
    /// of its process, so the restart changes the UID as well.
    pub fn restart(&mut self, name: &str) {
        let uid = self.pod(name).uid.parse::<u64>().unwrap() + 1;
        self.pod(name).uid = uid.to_string();
        self.up(name);
        self.start_as_stored(name);
    }

    /// The node has started and answers. All members see it up and have exchanged schemas with it.
    pub fn up(&mut self, name: &str) {
        let (name, pod) = (self.name(name), self.pod(name).clone());
        let disk = self.disks.remove(&name.name);
        let before = self.view(&name.name).node.known().cloned().or(disk);
        let generation = pod.uid.parse().unwrap();
        let own = before.as_ref().map_or_else(|| host(&name), |node| node.host);
        let removed = before.as_ref().map_or_default(|node| node.evidence.removed.clone());
        let mut peers = BTreeMap::new();
        for (_, view) in self.seen.nodes.iter_mut().filter(|(other, _)| **other != name) {
            if let Part::Known { value: node, .. } = &mut view.node
                && node.bootstrapped.is_ok()
                && !removed.contains(&node.host)
                && !node.evidence.removed.contains(&own)
            {
                peers.insert(node.host, peer(node.generation));
                node.peers.insert(own, peer(generation));
            }
        }
        let epoch = self.journal.epoch;
        let (sequence, flag, held) = (generation * 100, pod.flag, pod.hold);
        let mut node =
            ObservedNode { generation, sequence, flag, held, epoch, ..new_node(&name, peers) };
        if let Some(before) = before {
            (node.state, node.group, node.evidence) = (before.state, before.group, before.evidence);
            (node.feature_enabled, node.schema_version) =
                (before.feature_enabled, before.schema_version);
            for (host, peer) in before.peers.into_iter().filter(|(it, _)| !removed.contains(it)) {
                node.peers.entry(host).or_insert(Peer { up: false, ..peer });
            }
        }
        self.pod(&name.name).state = PodState::Running;
        self.view(&name.name).node = known(node);
    }

    /// Changes the id of the stored group, and of the group in which the node takes part, if there
    /// is one.
    fn be_in(&mut self, name: &str, id: GroupId) {
        let node = self.node(name);
        node.evidence.group = Some(id);
        node.group.iter_mut().for_each(|group| group.id = id);
    }

    fn become_final(&mut self, name: &str) {
        self.join(name);
        let node = self.node(name);
        node.state = Ok(UpgradeState::PostRaft);
        node.procedure = Procedure::Done;
    }

    pub fn join(&mut self, name: &str) {
        let voters = self.seen.nodes.keys().map(host).collect();
        let leader = Some(host(self.seen.nodes.keys().next().unwrap()));
        let node = self.node(name);
        node.group = Some(observed::group(GROUP, leader, voters, 7));
        node.evidence.group = Some(GROUP);
        (node.evidence.last, node.evidence.commit) = (Position { term: 2, index: 7 }, 7);
    }

    /// Adds a non-voter to the node's group. No pod runs this host.
    fn add_non_voter(&mut self, name: &str, host: &str) {
        let host = HostId::of(host.parse().unwrap());
        self.node(name).group.as_mut().unwrap().learners.insert(host);
    }

    /// This node knows itself as the leader. The other nodes know no leader.
    fn lead(&mut self, name: &str) {
        let leader = host(&self.name(name));
        for node in self.answering() {
            node.group
                .iter_mut()
                .for_each(|it| it.leader = (node.host == leader).then_some(leader));
        }
    }
}

fn step_named(name: &str) -> UpgradeStep {
    UpgradeStep::ALL
        .into_iter()
        .find(|step| step.name() == name)
        .unwrap_or_else(|| panic!("no step {name}"))
}

/// Returns a wait for a read barrier if the text says so, and otherwise a wait for an answer.
fn wait(text: String) -> Wait {
    let kind =
        if text == "a read barrier of group 0" { WaitKind::ReadBarrier } else { WaitKind::Answer };
    Wait { kind, host: None, text }
}
