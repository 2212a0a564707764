//! Lets faults happen, and ends them.

use super::World;
use crate::{
    injector::Injection,
    network::KEEP_ALIVE,
    process::{Arrival, End, Pid},
    queue::Event,
};
use std::time::Duration;

/// How long a process may take to end after it was asked to.
const DRAIN: Duration = Duration::from_secs(3);

impl World {
    pub(super) fn inject(&mut self, action: Injection) {
        self.log.line(self.now, format_args!("{action:?}"));
        match action {
            Injection::Cut(from, to, long) => self.cut(from, to, long),
            Injection::Isolate(node, long) => {
                for other in
                    (0..self.setup.nodes).chain([self.kubernetes]).filter(|other| *other != node)
                {
                    self.cut(node, other, long);
                    self.cut(other, node, long);
                }
            }
            Injection::Part(first, long) => {
                let parted = first..self.setup.nodes;
                for other in (0..self.slots.len()).filter(|other| !parted.contains(other)) {
                    for node in parted.clone() {
                        self.cut(node, other, long);
                        self.cut(other, node, long);
                    }
                }
            }
            Injection::LoseSchemas(long) => self.network.lose_schemas(self.now + long),
            Injection::Reset(one, other) => {
                self.on_network(|network, context| network.reset(one, other, context));
            }
            Injection::Crash(node) => self.end(node, &End::Crash("killed".into())),
            Injection::Restart(node) => self.restart(node),
            Injection::Pause(node, long) => self.pause(node, long),
            // A fault that is triggered by an event may arrive after the fault period has ended.
            // Skip a clock jump in that case, because nothing would correct the clock afterwards.
            Injection::Jump(..) if !self.faults_occur => {}
            Injection::Jump(node, micros) => {
                self.events.count(if micros < 0 {
                    "clock jumped back"
                } else {
                    "clock jumped forward"
                });
                if let Some(clock) = self.slots[node].process.clock() {
                    clock.jump(micros);
                }
            }
        }
    }

    fn cut(&mut self, from: Pid, to: Pid, long: Duration) {
        let until = self.now + long;
        // Scenarios have no random faults, but their scripts may cut links at any time.
        if self.faults_occur || self.script.has_steps() {
            self.on_network(|network, context| network.cut(from, to, until, context));
        }
    }

    pub(super) fn restart(&mut self, pid: Pid) {
        if self.slots[pid].is_alive {
            self.events.count("graceful restart");
            self.queue.put(self.now + DRAIN, Event::Kill(pid, self.slots[pid].life));
            self.arrive(pid, Arrival::Shutdown);
        }
    }

    fn pause(&mut self, pid: Pid, long: Duration) {
        if self.slots[pid].is_alive && self.slots[pid].paused.is_none() {
            self.events.count("node paused");
            self.slots[pid].paused = Some(self.now);
            self.queue.put(self.now + long, Event::Resume(pid));
            self.queue.put(self.now + KEEP_ALIVE, Event::StillPaused(pid, self.now));
        }
    }

    pub(super) fn resume(&mut self, pid: Pid) {
        if self.slots[pid].paused.take().is_some() {
            let waiting = std::mem::take(&mut self.slots[pid].waiting);
            self.with(pid, |process, moment, out| process.take(moment, waiting, out));
        }
    }

    pub(super) fn end_faults(&mut self) {
        if !self.faults_occur {
            return;
        }
        self.log.line(self.now, format_args!("nothing goes wrong from here on"));
        self.faults_occur = false;
        self.network.heal();
        for pid in 0..self.slots.len() {
            self.resume(pid);
            if let Some(clock) = self.slots[pid].process.clock() {
                clock.set_right();
            }
            if !self.slots[pid].is_alive {
                let soon = self.dice.short_time(Duration::from_secs(1));
                self.queue.put(self.now + soon, Event::Start(pid));
            }
        }
    }
}
