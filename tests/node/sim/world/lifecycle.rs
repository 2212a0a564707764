//! Starts and ends processes, and carries out the orders of Kubernetes and people.

use super::{
    World, address,
    survivor_data::{COMMIT_KNOWN_TO_LOST, DiskData, log_ends_differ},
};
use crate::{
    injector::Injection,
    process::{End, Kubelet, Order, Pid},
    queue::Event,
    setup::Fault,
};
use std::time::Duration;

impl World {
    pub(super) fn start(&mut self, pid: Pid) {
        let is_node = pid < self.setup.nodes;
        if self.slots[pid].is_alive
            || is_node && !self.kubernetes().is_some_and(|kubernetes| kubernetes.may_start(pid))
        {
            return;
        }
        if is_node {
            self.report_to_kubernetes(pid, Kubelet::Started);
            self.has_returned |= self.lost.remove(&pid);
        }
        self.slots[pid].life += 1;
        self.slots[pid].is_alive = true;
        self.network.started(pid, self.slots[pid].life);
        self.with(pid, |process, moment, out| process.start(moment, out));
    }

    pub(super) fn end(&mut self, pid: Pid, end: &End) {
        if !self.slots[pid].is_alive {
            return;
        }
        let name = self.slots[pid].process.name().to_owned();
        match end {
            End::Exit => self.log.line(self.now, format_args!("{name} has ended")),
            End::Crash(why) => {
                self.events.count("crash");
                self.log.line(self.now, format_args!("{name} dies: {why}"));
            }
        }
        self.with(pid, |process, moment, out| process.crash(moment, out));
        let slot = &mut self.slots[pid];
        (slot.is_alive, slot.paused) = (false, None);
        slot.waiting.clear();
        slot.life += 1;
        self.on_network(|network, context| network.ended(pid, context));
        if self.faults_occur {
            self.maybe_move(pid);
        }
        if pid < self.setup.nodes {
            let how = if let End::Crash(why) = end { why.clone() } else { "it has ended".into() };
            self.report_to_kubernetes(pid, Kubelet::Ended(how));
        } else {
            let away = Duration::from_millis(50)
                + self.dice.short_time(Duration::from_secs(if self.faults_occur { 10 } else { 1 }));
            self.queue.put(self.now + away, Event::Start(pid));
        }
    }

    /// A node that has ended may get another address for its next start.
    fn maybe_move(&mut self, pid: Pid) {
        if pid >= self.setup.nodes || !self.dice.chance(self.setup.up_to(Fault::Address, 800_000)) {
            return;
        }
        self.moves += 1;
        let mut fresh = address(pid, self.moves);
        let other = self.dice.index(self.setup.nodes);
        if self.setup.has(Fault::Reuse) && !self.slots[other].is_alive && other != pid {
            // Neither node is running, so they swap their addresses.
            fresh = self.addresses[other];
            self.addresses[other] = self.addresses[pid];
            self.network.move_to(other, self.addresses[other]);
            self.events.count("address of another host taken");
        }
        self.addresses[pid] = fresh;
        self.network.move_to(pid, fresh);
        self.events.count("address changed");
        self.log.line(self.now, format_args!("n{} will be at {}", pid + 1, fresh.ip()));
    }

    pub(super) fn obey(&mut self, order: &Order) {
        match *order {
            Order::Start { node, after, environment } => {
                if let (Some((flag, hold)), Some(process)) =
                    (environment, self.slots[node].process.node())
                {
                    (process.template.flag, process.template.hold) = (flag.then_some(true), hold);
                }
                self.queue.put(self.now + after, Event::Start(node));
            }
            Order::Lose { node, host } => {
                self.end(node, &End::Crash("its machine is lost".into()));
                if let Some(process) = self.slots[node].process.node() {
                    process.lose(host);
                }
            }
            Order::Destroy { ref nodes } => self.destroy(nodes),
            Order::Renew { node } => {
                self.lost.remove(&node);
                if let Some(process) = self.slots[node].process.node() {
                    process.renew();
                }
            }
            Order::Isolate { node, long } => self.inject(Injection::Isolate(node, long)),
            Order::Stop { node } if self.slots[node].is_alive => self.restart(node),
            Order::Stop { node } => {
                self.report_to_kubernetes(node, Kubelet::Ended("it did not run".into()));
            }
        }
    }

    fn destroy(&mut self, nodes: &[Pid]) {
        self.events.count("disaster");
        for pid in nodes {
            self.end(*pid, &End::Crash("its machine is destroyed".into()));
            self.lost.insert(*pid);
        }
        self.had_disaster = true;
        // A host that was lost earlier is not a survivor, even if it has returned. The other nodes
        // have already continued without its data.
        let survivors: Vec<_> =
            (0..self.setup.nodes).filter(|pid| !self.lost.contains(pid)).collect();
        let (lost, survivors) = (self.read_disks(nodes), self.read_disks(&survivors));
        if log_ends_differ(&survivors) {
            self.events.count("survivors at different log positions");
        }
        if self.survivor_data.lose(&lost, &survivors) {
            self.events.count(COMMIT_KNOWN_TO_LOST);
        }
        for pid in nodes {
            self.gone.extend(self.slots[*pid].process.node().and_then(|node| node.host()));
        }
    }

    /// The data on the disks of these nodes, without nodes whose host was ever lost.
    fn read_disks(&mut self, nodes: &[Pid]) -> Vec<DiskData> {
        let mut disks = Vec::new();
        for pid in nodes {
            let Some(node) = self.slots[*pid].process.node() else { continue };
            if node.host().is_none_or(|host| self.gone.contains(&host)) {
                continue;
            }
            match DiskData::read(&node.image()) {
                Ok(disk) => disks.push(disk),
                Err(why) => self.violated("disk", why),
            }
        }
        disks
    }
}
