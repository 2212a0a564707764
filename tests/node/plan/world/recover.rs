//! The effects of a recovery on a node, as the planner observes them. Each request is accepted or
//! refused by the same state machine that a real node uses.

use super::{World, known, new_node, new_pod, peer};
use group0_core::recovery::{self, Mode, Record, View};
use group0_operator::testing::{
    group0_node::{Group, ObservedNode},
    observation::{GroupId, HostId, KubernetesNode, NodeName, PodState, Procedure, UpgradeState},
    stored::journal::{Action, Donor, Recovery, RecoveryStep},
};
use group0_testkit::observed;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
};

/// The group that the survivors found after a recovery.
pub const NEW_GROUP: GroupId = GroupId::of(0x601);

impl World {
    /// Asks a survivor to perform the next step of a recovery. The survivor accepts or refuses the
    /// request just as a real node would. Panics if the survivor refuses the request, because the
    /// planner must not send such a request.
    pub fn recover(&mut self, name: &str, number: u64, verb: RecoveryStep) {
        let plan = self.journal.recovery.as_ref().map(|recovery| recovery.plan.clone());
        let node = self.node(name);
        let evidence = &node.evidence;
        let record = evidence.plan.clone().map(|stored| Record {
            is_reset: evidence.forward_only,
            ordered: evidence.recovery_stored,
            stored,
        });
        let view = View {
            me: node.host,
            mode: if evidence.in_recovery { Mode::Yes } else { Mode::No },
            is_recovery_stored: evidence.recovery_stored,
            cannot_continue: None,
            is_up: &|host| node.peers.get(&host).is_some_and(|peer| peer.up),
        };
        let actions = recovery::step(record.as_ref(), &view, number, verb, plan.as_ref());
        for action in actions.unwrap_or_else(|why| panic!("{name} refuses {verb:?}: {why}")) {
            self.carry_out(name, number, action);
        }
    }

    fn carry_out(&mut self, name: &str, number: u64, action: recovery::Action) {
        let node = self.node(name);
        match action {
            recovery::Action::Enter => {
                node.evidence.recovery_stored = true;
                node.state = Ok(UpgradeState::Recovery);
            }
            recovery::Action::Leave => node.evidence.recovery_stored = false,
            recovery::Action::ForgetGroup => node.evidence.group = None,
            recovery::Action::ForgetHost(host) => {
                node.evidence.removed.insert(host);
                node.peers.remove(&host);
            }
            recovery::Action::ApplyLog => {}
            recovery::Action::PullSchema(_) => {
                let record = node.evidence.plan.clone().map(|stored| Record {
                    stored,
                    ordered: true,
                    is_reset: false,
                });
                let rolled =
                    recovery::rolled_forward(record.as_ref(), number, UpgradeState::Recovery)
                        .unwrap();
                node.evidence.plan = Some(rolled.stored);
            }
            recovery::Action::Store(record) => {
                node.evidence.forward_only = record.is_reset;
                node.evidence.plan = Some(record.stored);
            }
        }
    }

    /// Somebody else has stored another plan with this number on the node.
    pub fn store_other_plan(&mut self, name: &str, number: u64) {
        let stored = self.node(name).evidence.plan.as_mut().unwrap();
        stored.plan.number = number;
        stored.plan.text = format!("plan: {number}\n");
    }

    /// Sets the state of a node after a restart in place. If the node's stored upgrade state is
    /// `recovery`, it starts in recovery mode. Otherwise it continues in its stored group, if it
    /// has one.
    pub fn start_as_stored(&mut self, name: &str) {
        let (was_inside, is_recovery_stored) = {
            let node = self.node(name);
            (node.evidence.in_recovery, node.evidence.recovery_stored)
        };
        self.node(name).evidence.in_recovery = is_recovery_stored;
        let group = self.node(name).evidence.group;
        match (was_inside, is_recovery_stored) {
            (_, true) => {
                let node = self.node(name);
                (node.state, node.group, node.procedure) =
                    (Ok(UpgradeState::Recovery), None, Procedure::Idle);
            }
            (true, false) => {
                self.node(name).state = Ok(UpgradeState::PreRaft);
                if group.is_some() {
                    self.join(name);
                }
            }
            (false, false) => {}
        }
    }

    /// All nodes complete the upgrade.
    pub fn finish(&mut self) {
        let names: Vec<_> = self.seen.nodes.keys().map(|name| name.name.clone()).collect();
        for name in names {
            self.happen("final", &name, &[]);
        }
        self.plan(false);
    }

    /// The survivors that answer form a new group and complete the upgrade.
    pub fn reform(&mut self) {
        let is_member = |node: &ObservedNode| {
            node.bootstrapped.is_ok() && node.state != Ok(UpgradeState::Recovery)
        };
        let known = self.seen.nodes.values().filter_map(|view| view.node.known());
        let voters: BTreeSet<_> =
            known.filter(|node| is_member(node)).map(|node| node.host).collect();
        let leader = voters.first().copied();
        for node in self.answering().filter(|node| voters.contains(&node.host)) {
            node.group = Some(observed::group(NEW_GROUP, leader, voters.clone(), 3));
            node.evidence.group = Some(NEW_GROUP);
            (node.state, node.procedure) = (Ok(UpgradeState::PostRaft), Procedure::Done);
        }
    }

    /// A person approves the recovery plan that the status shows.
    pub fn approve(&mut self) {
        self.seen.object.generation += 1;
        self.spec.recovery.approved_plan_hash =
            Some(self.status.recovery.as_ref().unwrap().plan_hash.clone());
    }

    /// The node is lost with its volume. All other nodes see it as down.
    pub fn lose(&mut self, name: &str, why: &str) {
        self.pod(name).state = PodState::Down(why.into());
        self.pod(name).volume_gone = true;
        self.vanish(name, "connection refused");
    }

    /// Lets the named node remove a host from the cluster. If this node is in recovery mode, it is
    /// the only one that forgets the host. Otherwise all nodes remove the host permanently.
    pub fn remove_host(&mut self, by: &str, host: HostId) {
        if self.node(by).evidence.in_recovery {
            self.node(by).peers.remove(&host);
            return;
        }
        for node in self.answering() {
            node.peers.remove(&host);
            node.evidence.removed.insert(host);
            if let Some(group) = &mut node.group {
                group.voters.remove(&host);
                group.learners.remove(&host);
            }
        }
    }

    /// Deletes the volume of a lost pod, which is then recreated with a new host.
    pub fn replace(&mut self, name: &NodeName) {
        self.fresh(&name.name);
    }

    /// The StatefulSet has recreated the pod with another volume. The pod's new host waits until it
    /// may join.
    pub fn fresh(&mut self, name: &str) {
        let name = self.name(name);
        let uid = self.pod(&name.name).uid.parse::<u64>().unwrap() + 100;
        let mut pod = new_pod(uid, true, self.now);
        (pod.kubernetes_node, pod.volume_gone) = (KubernetesNode::Exists, false);
        let mut node = new_node(&name, BTreeMap::new());
        node.host = HostId::of(0x1000 + node.host.0.as_u128());
        (node.flag, node.held, node.epoch) = (true, true, self.journal.epoch);
        node.bootstrapped = Err("upgrading: wait".into());
        node.ready = Err("upgrading: wait".into());
        let view = self.view(&name.name);
        (view.pod, view.node) = (known(pod), known(node));
    }

    /// A fresh host has joined the new group.
    pub fn join_fresh(&mut self, name: &str) {
        let new = self.node(name).host;
        let others: Vec<_> =
            self.seen.nodes.values().filter_map(|view| view.node.known()).cloned().collect();
        let voters: BTreeSet<_> = others
            .iter()
            .flat_map(|node| node.group.iter().flat_map(|group| &group.voters))
            .copied()
            .collect();
        let voters: BTreeSet<_> = voters.into_iter().chain([new]).collect();
        let members = || others.iter().filter(|node| voters.contains(&node.host));
        let group = members()
            .find_map(|node| node.group.clone())
            .map(|group| Group { voters: voters.clone(), ..group });
        let peers = members()
            .filter(|node| node.host != new)
            .map(|node| (node.host, peer(node.generation)))
            .collect();
        let node = self.node(name);
        (node.bootstrapped, node.ready, node.peers) = (Ok(()), Ok(()), peers);
        (node.state, node.procedure, node.feature_enabled) =
            (Ok(UpgradeState::PostRaft), Procedure::Done, true);
        let generation = node.generation;
        for node in self.answering().filter(|node| voters.contains(&node.host)) {
            node.group.clone_from(&group);
            node.peers.extend((node.host != new).then(|| (new, peer(generation))));
        }
    }

    /// A lost host is back with all its data. Hosts that have removed it still ignore it.
    pub fn come_back(&mut self, name: &str) {
        let pod_name = self.name(name);
        (self.pod(name).state, self.pod(name).volume_gone) = (PodState::Running, false);
        let mut node = new_node(&pod_name, BTreeMap::new());
        (node.flag, node.held, node.epoch) = (true, true, self.journal.epoch);
        node.sequence = self.journal.node(&pod_name).sequence + 1;
        self.view(name).node = known(node);
        self.join(name);
    }

    /// A node that did not answer answers again, with its former status.
    pub fn answer(&mut self, name: &str) {
        let node = self.silenced.remove(name).unwrap();
        (self.pod(name).state, self.view(name).node) = (PodState::Running, known(node));
    }

    /// Returns the description of the recovery that `kubectl describe` shows.
    pub fn tell_of_recovery(&self) -> String {
        let Some(recovery) = &self.status.recovery else { return "no recovery\n".into() };
        let mut text = format!("step {}\n", recovery.step);
        for line in &recovery.plan {
            writeln!(text, "  {line}").unwrap();
        }
        for guard in &recovery.blocked_by {
            writeln!(text, "  blocked by {guard}").unwrap();
        }
        for run in self.status.history.iter().filter(|run| !run.plan_hash.is_empty()) {
            let figures = (
                run.schema_changes_off_millis.unwrap_or_default(),
                run.waiting_for_proof_millis.unwrap_or_default(),
            );
            writeln!(
                text,
                "  history: {} {}, schema changes off {} ms, of which {} ms until all counted as \
                 dead",
                run.run_id, run.result, figures.0, figures.1
            )
            .unwrap();
        }
        text
    }
}

/// The part of an action's text that names other dead hosts. Empty if there are none.
pub fn ignored(action: &Action) -> String {
    let Action::RemoveHost { ignore, .. } = action else { return String::new() };
    let hosts: Vec<_> = ignore.iter().map(ToString::to_string).collect();
    if hosts.is_empty() { String::new() } else { format!(", without {}", hosts.join(" and ")) }
}

/// The facts that are new in the journal of a recovery, one on each line.
pub fn news(before: Option<&Recovery>, after: Option<&Recovery>) -> String {
    let Some(after) = after else { return String::new() };
    let before = before.filter(|before| before.plan.number == after.plan.number);
    let mut text = String::new();
    let mut tell = |is_new: bool, line: &dyn std::fmt::Display| {
        if is_new {
            writeln!(text, "  journal: {line}").unwrap();
        }
    };
    let is_new = |of: fn(&Recovery) -> bool| of(after) && !before.is_some_and(of);
    tell(is_new(|it| it.approved_at.is_some()), &"approved");
    tell(is_new(|it| it.donor == Some(Donor::Nobody)), &"no donor");
    if let Some(Donor::Host(host)) = after.donor {
        tell(is_new(|it| it.donor.is_some()), &format!("donor {host}"));
    }
    tell(is_new(|it| it.reset_at.is_some()), &"no return");
    tell(is_new(|it| it.verified_at.is_some()), &"verified");
    tell(is_new(|it| it.withdrawn.is_some()), &"withdrawn");
    tell(is_new(|it| it.ended_at.is_some()), &"ended");
    text
}
