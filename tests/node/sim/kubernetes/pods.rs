//! Simulates the pods of the StatefulSets. The StatefulSet controller creates each pod, and
//! recreates it after it was deleted. A kubelet starts the process of each pod.

use super::{BAD_TEMPLATE, Kubernetes, api::Reply, past::Past, time};
use crate::{
    invariants::Act,
    process::{Kubelet, Moment, Note, Order, Outbox, Pid},
};
use group0_operator::testing::{
    cli::simulation::BoundPvc,
    observation::{KubernetesNode, NodeName, Pod, PodState, Set},
};
use std::time::Duration;

/// The maximum time after which a crashed process is started again.
const BACK_OFF: Duration = Duration::from_secs(10);
/// The maximum time after which a crashed process is started again while no faults occur.
const SOON: Duration = Duration::from_secs(1);
/// The maximum time after which a deleted pod is created again, and after which the process of a
/// new pod starts.
const MAKING: Duration = Duration::from_millis(800);

/// The place of one pod in its StatefulSet.
pub struct Slot {
    pub name: NodeName,
    /// The pod, if it exists.
    pub pod: Past<Option<Pod>>,
    /// The time at which the pod will be created, if it will be.
    pub due: Option<Duration>,
    ready: bool,
    terminating: bool,
    /// Whether its Kubernetes node is lost.
    destroyed: bool,
    /// Whether its claim is deleted. The next pod here gets a new volume.
    unclaimed: bool,
    /// How often it has got a new volume.
    renewals: u32,
    claimed_at: Duration,
    made: u32,
}

impl Slot {
    /// A place without a pod.
    pub fn new(name: NodeName) -> Self {
        Self {
            name,
            pod: Past::new(None),
            due: None,
            ready: false,
            terminating: false,
            destroyed: false,
            unclaimed: false,
            renewals: 0,
            claimed_at: Duration::ZERO,
            made: 0,
        }
    }

    /// Whether the StatefulSet has enough replicas to include this pod.
    pub fn is_wanted(&self, sets: &[Past<Set>]) -> bool {
        self.name.ordinal < sets[self.name.rack].now().replicas
    }

    pub fn pvc(&self) -> BoundPvc {
        BoundPvc {
            volume: format!("{}-{}", self.name, self.renewals),
            is_deleted: self.unclaimed,
            created_at: Some(time(self.claimed_at)),
        }
    }

    /// Whether the pod is ready and not terminating.
    pub fn serves(&self) -> bool {
        self.ready && !self.terminating
    }
}

impl Kubernetes {
    /// Creates the pods that exist from the start.
    pub(super) fn make_all(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        for pid in 0..self.pods.len() {
            if self.pods[pid].is_wanted(&self.sets) {
                self.make(moment, pid, Duration::from_secs(2), out);
            }
        }
    }

    /// Creates the pods that are due.
    pub(super) fn make_due(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        for pid in 0..self.pods.len() {
            if self.pods[pid].due.is_some_and(|due| due <= moment.now) {
                self.pods[pid].due = None;
                if self.pods[pid].is_wanted(&self.sets) {
                    self.make(moment, pid, MAKING, out);
                }
            }
        }
    }

    pub(super) fn scale_up(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        for pid in 0..self.pods.len() {
            if !self.pods[pid].is_wanted(&self.sets) {
                let rack = self.pods[pid].name.rack;
                self.change_set(moment.now, rack, |set| set.replicas += 1);

                // A pod that still ends gets its successor afterwards.
                if self.pods[pid].pod.now().is_none() && self.pods[pid].due.is_none() {
                    self.make(moment, pid, MAKING, out);
                }
            }
        }
    }

    pub(super) fn scale_down(&mut self, now: Duration, pid: Pid, out: &mut Outbox) {
        if self.pods[pid].is_wanted(&self.sets) {
            let NodeName { rack, ordinal, .. } = self.pods[pid].name;

            out.event("pod removed by a scale-down");
            self.change_set(now, rack, |set| set.replicas = ordinal);
            self.remove(now, pid, out);
        }
    }

    /// No pod shows this loss, because the StatefulSet makes a new claim at once.
    pub(super) fn wipe(&mut self, now: Duration, pid: Pid, out: &mut Outbox) {
        let slot = &mut self.pods[pid];
        if slot.renewals == 0 && !slot.destroyed {
            slot.destroyed = true;

            out.event("claim of a member deleted");
            out.orders.push(Order::Destroy { nodes: vec![pid] });
            self.delete_lost_pod(now, pid);
        }
    }

    fn make(&mut self, moment: Moment<'_>, pid: Pid, longest: Duration, out: &mut Outbox) {
        let version = self.next_version();
        if self.pods[pid].destroyed || self.pods[pid].unclaimed {
            self.pods[pid].renewals += 1;
            self.pods[pid].claimed_at = moment.now;
            out.orders.push(Order::Renew { node: pid });
        }
        let slot = &mut self.pods[pid];
        let set = self.sets[slot.name.rack].now();
        slot.made += 1;
        (slot.terminating, slot.destroyed, slot.unclaimed) = (false, false, false);
        let is_bad = set.template_hash == BAD_TEMPLATE;
        let pod = Pod {
            uid: format!("{}-{}", slot.name, slot.made),
            version,
            state: if is_bad {
                PodState::Broken("its image cannot be pulled".into())
            } else {
                PodState::Changing
            },
            since: time(moment.now),
            flag: set.flag,
            hold: set.hold,
            template_hash: set.template_hash.clone(),
            kubernetes_node: KubernetesNode::Exists,
            volume_gone: false,
        };
        out.line(format!(
            "{} is made, flag {} hold {}, {}",
            slot.name, pod.flag, pod.hold, pod.template_hash
        ));
        if is_bad {
            out.event("pod with a bad template");
        } else {
            let environment = Some((pod.flag, pod.hold));
            out.orders.push(Order::Start {
                node: pid,
                after: self.dice.short_time(longest),
                environment,
            });
        }
        let forgotten = self.forgotten(moment.now);
        self.pods[pid].pod.put(moment.now, Some(pod), forgotten);
    }

    /// Handles the report of a kubelet about a process.
    pub(super) fn handle_report(
        &mut self,
        moment: Moment<'_>,
        pid: Pid,
        report: Kubelet,
        out: &mut Outbox,
    ) {
        let is_terminating = self.pods[pid].terminating;
        match report {
            Kubelet::Ready(ready) => {
                self.pods[pid].ready = ready;
                self.change_pod(moment.now, pid, |_| {});
            }
            Kubelet::Started if is_terminating => {}
            Kubelet::Started => self.change_pod(moment.now, pid, |pod| {
                pod.state = PodState::Running;
                pod.since = time(moment.now);
            }),
            Kubelet::Ended(_) if is_terminating => {
                self.pods[pid].ready = false;
                let forgotten = self.forgotten(moment.now);
                self.pods[pid].pod.put(moment.now, None, forgotten);
                self.pods[pid].due = Some(moment.now + self.dice.short_time(MAKING));
            }
            Kubelet::Ended(_) if self.pods[pid].destroyed => self.pods[pid].ready = false,
            Kubelet::Ended(why) => {
                self.pods[pid].ready = false;
                let after = self.dice.short_time(if moment.faults_occur { BACK_OFF } else { SOON });
                out.orders.push(Order::Start {
                    node: pid,
                    after: Duration::from_millis(50) + after,
                    environment: None,
                });
                self.change_pod(moment.now, pid, |pod| pod.state = PodState::Down(why));
            }
        }
    }

    /// Whether a kubelet may start the process of this pod.
    pub fn may_start(&self, pid: Pid) -> bool {
        let slot = &self.pods[pid];
        let is_broken = |pod: &Pod| matches!(pod.state, PodState::Broken(_));
        !slot.terminating
            && !slot.destroyed
            && slot.pod.now().as_ref().is_some_and(|pod| !is_broken(pod))
    }

    fn change_pod(&mut self, now: Duration, pid: Pid, change: impl FnOnce(&mut Pod)) {
        let version = self.next_version();
        let forgotten = self.forgotten(now);
        let slot = &mut self.pods[pid];
        if let Some(mut pod) = slot.pod.now().clone() {
            change(&mut pod);
            pod.version = version;
            slot.pod.put(now, Some(pod), forgotten);
        }
    }

    /// Kubernetes nodes are lost, with or without their disks.
    pub(super) fn destroy(
        &mut self,
        now: Duration,
        pids: Vec<Pid>,
        with_disks: bool,
        out: &mut Outbox,
    ) {
        for pid in &pids {
            self.pods[*pid].destroyed = true;
            self.change_pod(now, *pid, |pod| {
                (pod.kubernetes_node, pod.volume_gone) = (KubernetesNode::OutOfService, with_disks);
                pod.state = PodState::Down("its machine is lost".into());
            });
        }
        out.orders.push(Order::Destroy { nodes: pids });
    }

    /// Kubernetes nodes are deleted from the API server, which receives no more reports about their
    /// processes.
    pub(super) fn delete_kubernetes_nodes(&mut self, now: Duration, pids: &[Pid]) {
        for pid in pids {
            self.change_pod(now, *pid, |pod| {
                pod.kubernetes_node = KubernetesNode::Deleted;
                pod.state = PodState::Down("its machine does not answer".into());
            });
        }
    }

    /// The Kubernetes nodes are registered again. Their processes end, because the pods have been
    /// deleted.
    pub(super) fn register_kubernetes_nodes(
        &mut self,
        now: Duration,
        pids: &[Pid],
        out: &mut Outbox,
    ) {
        for pid in pids {
            self.change_pod(now, *pid, |pod| pod.kubernetes_node = KubernetesNode::Exists);
            self.remove(now, *pid, out);
        }
    }

    /// The lost Kubernetes nodes return, except for those whose pods were replaced.
    pub(super) fn come_back(&mut self, now: Duration, pids: &[Pid], out: &mut Outbox) {
        for pid in pids.iter().copied() {
            if self.pods[pid].destroyed
                && !self.pods[pid].terminating
                && self.pods[pid].pod.now().is_some()
            {
                out.event("lost node returned");
                self.pods[pid].destroyed = false;
                self.change_pod(now, pid, |pod| {
                    (pod.kubernetes_node, pod.volume_gone) = (KubernetesNode::Exists, false);
                    pod.state = PodState::Down("its machine was away".into());
                });
                out.orders.push(Order::Start {
                    node: pid,
                    after: self.dice.short_time(MAKING),
                    environment: None,
                });
            }
        }
    }

    /// Deletes the claim and the pod. Both are created again, and the data on the volume is lost.
    pub(super) fn replace(
        &mut self,
        now: Duration,
        name: &NodeName,
        uid: &str,
        out: &mut Outbox,
    ) -> Reply {
        match self.find(name, uid) {
            Ok((pid, _)) => {
                out.notes
                    .push(Note::Act(Act::Replaced { name: name.to_string(), uid: uid.into() }));
                self.pods[pid].unclaimed = true;
                self.delete_lost_pod(now, pid);
                self.remove(now, pid, out);
                Reply::Done
            }
            Err(why) => Reply::Refused(why),
        }
    }

    /// Deletes a pod whose Kubernetes node is lost, so that it is created elsewhere. Does nothing
    /// to other pods.
    pub(super) fn delete_lost_pod(&mut self, now: Duration, pid: Pid) {
        if self.pods[pid].destroyed {
            let forgotten = self.forgotten(now);
            self.pods[pid].pod.put(now, None, forgotten);
            self.pods[pid].due = Some(now + self.dice.short_time(MAKING));
        }
    }

    fn find(&self, name: &NodeName, uid: &str) -> Result<(Pid, &Pod), String> {
        let pid = self.pods.iter().position(|slot| slot.name == *name).ok_or("no such pod")?;
        let pod = self.pods[pid].pod.now().as_ref().ok_or("there is no such pod now")?;
        if pod.uid == uid {
            Ok((pid, pod))
        } else {
            Err(format!("the pod was recreated: its UID is {}, the request is for {uid}", pod.uid))
        }
    }

    pub(super) fn touch(&mut self, now: Duration, name: &NodeName, uid: &str) -> Reply {
        match self.find(name, uid) {
            Ok((pid, _)) => {
                self.change_pod(now, pid, |_| {});
                Reply::Done
            }
            Err(why) => Reply::Refused(why),
        }
    }

    pub(super) fn evict(
        &mut self,
        moment: Moment<'_>,
        name: &NodeName,
        uid: &str,
        version: u64,
        out: &mut Outbox,
    ) -> Reply {
        let (pid, pod) = match self.find(name, uid) {
            Ok(found) => found,
            Err(why) => return Reply::Refused(why),
        };
        if pod.version != version {
            return Reply::Refused(format!(
                "the pod has changed: its version is {}, the request is for {version}",
                pod.version
            ));
        }
        if self.pods[pid].terminating {
            return Reply::Refused("it is going already".into());
        }
        if self.budgets.len() > 1 {
            return Reply::Refused(
                "the eviction subresource does not support multiple PodDisruptionBudgets".into(),
            );
        }
        if !self.budget_allows(pid) {
            out.event("eviction held back by the budget");
            return Reply::Refused("the budget does not allow it".into());
        }
        let set = self.sets[name.rack].now();
        let is_right = pod.flag == set.flag && pod.template_hash == set.template_hash;
        let served = self.pods[pid].serves();
        out.notes.push(Note::Act(Act::Evicted {
            node: pid,
            name: name.to_string(),
            uid: uid.into(),
            version,
            served,
            is_right,
        }));
        self.remove(moment.now, pid, out);
        Reply::Done
    }

    /// Whether the disruption budget allows the eviction of this pod. The budget allows only one
    /// pod to be down. A pod that is already down may always be evicted.
    pub(super) fn budget_allows(&self, pid: Pid) -> bool {
        let mut others = self
            .pods
            .iter()
            .enumerate()
            .filter(|(other, slot)| *other != pid && slot.is_wanted(&self.sets));
        !self.pods[pid].serves() || others.all(|(_, slot)| slot.serves())
    }

    /// Deletes the pod. It is created again when its process has ended.
    pub(super) fn remove(&mut self, now: Duration, pid: Pid, out: &mut Outbox) {
        if self.pods[pid].terminating || self.pods[pid].pod.now().is_none() {
            return;
        }
        self.pods[pid].terminating = true;
        self.change_pod(now, pid, |pod| pod.state = PodState::Changing);
        out.orders.push(Order::Stop { node: pid });
    }
}
