//! Simulates the people who change the members beside an operator. They lower the replicas, delete a
//! claim, or decommission a node. Afterwards they do only what a condition of the object says.

use crate::{
    kubernetes::{api::ManualChange, names},
    process::{Ask, Pid},
    setup::{Fault, Setup},
};
use group0_core::io::AdminRequest;
use group0_operator::testing::crd::{Group0UpgradeStatus, MemberStatus};
use group0_testkit::dice::Dice;
use std::time::Duration;

/// One change of the members, from its plan to its end.
pub struct MemberChange {
    fault: Fault,
    at: Duration,
    pid: Pid,
    pod: String,
    /// The host in that pod, once the change has begun.
    host: Option<String>,
    /// Whether a condition has asked for the pod again.
    is_undone: bool,
    is_over: bool,
}

/// The next act of the people.
pub enum Step {
    Change(ManualChange),
    Ask(Pid, Ask),
}

impl MemberChange {
    pub fn draw(setup: &Setup) -> Option<Self> {
        let fault = setup.member_change()?;
        let mut dice = Dice::of(setup.seed, 10);

        // The upgrade often outlasts the faults.
        let at = dice.time(Duration::from_secs(4)..setup.fault_period + Duration::from_secs(30));
        let pid = if fault == Fault::Wipe { dice.index(setup.nodes) } else { setup.nodes - 1 };
        let pod = names(setup.nodes, setup.racks).swap_remove(pid).name;

        Some(Self { fault, at, pid, pod, host: None, is_undone: false, is_over: false })
    }

    pub const fn is_over(&self) -> bool {
        self.is_over
    }

    /// Returns the host whose volume is deleted.
    pub fn wiped(&self) -> Option<&String> {
        self.host.as_ref().filter(|_| self.fault == Fault::Wipe)
    }

    pub fn next(&mut self, now: Duration, status: &Group0UpgradeStatus) -> Option<Step> {
        if now < self.at {
            return None;
        }
        if self.is_over {
            return self.remove_successor(status);
        }

        match self.host.clone() {
            None => self.begin(status),
            Some(host) => self.follow(&host, status),
        }
    }

    fn begin(&mut self, status: &Group0UpgradeStatus) -> Option<Step> {
        let is_in_pod = |member: &&MemberStatus| {
            member.answers
                && member.pod_name.as_ref() == Some(&self.pod)
                && !member.volumes.is_empty()
        };

        // The first nodes still look for each other.
        if status.members.len() < status.nodes.len() {
            return None;
        }
        self.host = Some(status.members.iter().find(is_in_pod)?.host_id.clone());

        match self.fault {
            Fault::Shrink => Some(Step::Change(ManualChange::ScaleDown(self.pid))),
            Fault::Wipe => Some(Step::Change(ManualChange::Wipe(self.pid))),
            _ => None,
        }
    }

    fn follow(&mut self, host: &str, status: &Group0UpgradeStatus) -> Option<Step> {
        let has_reason = |reason| status.conditions.iter().any(|it| it.reason == reason);
        let member = status.members.iter().find(|member| member.host_id == host);
        let has_left = member.is_none() && !status.members.is_empty();
        let has_pod = status.nodes.iter().any(|node| node.pod_name == self.pod);

        // A request can get lost, so each is repeated until the status shows its effect.
        self.is_undone |= !has_pod && has_reason("MemberWithoutPod");
        match self.fault {
            Fault::Shrink if !self.is_undone => {
                has_pod.then_some(Step::Change(ManualChange::ScaleDown(self.pid)))
            }
            Fault::Shrink if !has_pod => Some(Step::Change(ManualChange::ScaleUp)),
            // A new object does not know where the host ran.
            Fault::Wipe if member.is_some_and(|member| is_without_pod(member, status)) => {
                Some(self.removal(member?))
            }
            Fault::Wipe if !has_left => Some(Step::Change(ManualChange::Wipe(self.pid))),
            Fault::Retire if !has_left => Some(self.decommission(member?, status)),
            Fault::Retire if has_pod => Some(Step::Change(ManualChange::ScaleDown(self.pid))),
            _ => {
                self.is_over = !status.nodes.is_empty();
                None
            }
        }
    }

    /// A node that has crashed after it has stored its departure never starts again.
    fn decommission(&self, member: &MemberStatus, status: &Group0UpgradeStatus) -> Step {
        let is_down =
            status.nodes.iter().any(|it| it.pod_name == self.pod && it.blocked_by == "PodDown");
        if member.answers && !is_down {
            return Step::Ask(self.pid, Ask::Admin(AdminRequest::Decommission { order: None }));
        }

        self.removal(member)
    }

    /// If the claim of a retired node goes before its pod, a new host starts there for a moment.
    fn remove_successor(&self, status: &Group0UpgradeStatus) -> Option<Step> {
        let successor = status.members.iter().find(|member| is_without_pod(member, status))?;
        (self.fault == Fault::Retire).then(|| self.removal(successor))
    }

    /// Asks the first node of another pod.
    fn removal(&self, member: &MemberStatus) -> Step {
        let host = member.host_id.parse().expect("the status has host ids");
        let request = AdminRequest::RemoveNode { order: None, host, ignore: Vec::new() };

        Step::Ask(usize::from(self.pid == 0), Ask::Admin(request))
    }
}

/// Whether a condition says to remove this member if its volume is gone.
fn is_without_pod(member: &MemberStatus, status: &Group0UpgradeStatus) -> bool {
    let mut conditions = status.conditions.iter();
    conditions.any(|it| it.reason == "MemberWithoutPod" && it.message.contains(&member.host_id))
}
