//! Randomly chooses the faults of a run, and the times at which they occur. Some faults occur at
//! arbitrary times. Others occur right after a node or an operator has stored something.

use crate::{
    process::Pid,
    setup::{Fault, Setup},
};
use group0_testkit::dice::{CERTAIN, Dice};
use std::{ops::Range, time::Duration};

/// A fault that occurs once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Injection {
    /// Nothing gets from the first process to the second one for this time.
    Cut(Pid, Pid, Duration),
    /// The process is cut off from all others for this time.
    Isolate(Pid, Duration),
    /// All connections between the two processes break.
    Reset(Pid, Pid),
    /// The process crashes.
    Crash(Pid),
    /// The process is asked to end, and is started again.
    Restart(Pid),
    /// The process is paused for this time.
    Pause(Pid, Duration),
    /// The wall clock of the host jumps by this number of microseconds.
    Jump(Pid, i64),
    /// All nodes from this one on are cut off from the other processes for this time. They still
    /// reach each other.
    Part(Pid, Duration),
    /// For this duration, messages that carry a schema are lost, and all other messages arrive.
    /// This happens in real networks that drop large packets.
    LoseSchemas(Duration),
}

/// The faults that occur once, with the maximum number of each in a world.
const KINDS: [(Fault, u64); 11] = [
    (Fault::Cut, 12),
    (Fault::Isolate, 4),
    (Fault::Reset, 20),
    (Fault::Crash, 8),
    (Fault::Restart, 4),
    (Fault::Pause, 6),
    (Fault::Jump, 6),
    (Fault::OperatorCrash, 8),
    (Fault::OperatorPause, 6),
    (Fault::OperatorCut, 6),
    (Fault::OperatorJump, 4),
];

/// The maximum number of further faults after a disaster.
const AFTERSHOCKS_MAX: u64 = 8;
/// The chance of such a fault whenever something becomes durable.
const AFTERSHOCK: u64 = CERTAIN / 8;

/// The maximum jump of a clock: an hour, as after a wrong time zone was set.
const JUMP_MICROS: u64 = 3_600_000_000;

/// Draws the faults of a world.
#[derive(Clone, Debug)]
pub struct Injector {
    dice: Dice,
    nodes: usize,
    operators: Range<Pid>,
    kinds: Vec<Fault>,
    aimed: u64,
    /// The number of faults that may still follow a disaster.
    aftershocks: u64,
}

impl Injector {
    /// `operators` is the range of the operators among the processes.
    pub fn new(setup: &Setup, operators: Range<Pid>) -> Self {
        let kinds =
            KINDS.iter().map(|(fault, _)| *fault).filter(|fault| setup.has(*fault)).collect();
        let aimed = setup.up_to(Fault::Aimed, CERTAIN / 3);
        let aftershocks = if setup.planned_loss.is_some() {
            0
        } else {
            setup.up_to(Fault::Disaster, AFTERSHOCKS_MAX)
        };
        Self {
            dice: Dice::of(setup.seed, 3),
            nodes: setup.nodes,
            operators,
            kinds,
            aimed,
            aftershocks,
        }
    }

    /// The faults that occur at any time, with their times.
    pub fn schedule(&mut self, setup: &Setup) -> Vec<(Duration, Injection)> {
        let mut schedule = Vec::new();
        for (fault, most) in KINDS {
            let mut dice = Dice::of(setup.seed, 100 + fault as u64);
            for _ in 0..setup.up_to(fault, most) {
                let at = dice.time(Duration::ZERO..setup.fault_period);
                schedule.push((at, self.injection(fault, &mut dice)));
            }
        }
        schedule
    }

    /// Sometimes returns a fault, and the delay after which it occurs. Called right after the given
    /// node has stored a step of a procedure. Also called after each action of an operator, with
    /// the cluster's first node as the argument.
    pub fn aim(&mut self, at: Pid) -> Option<(Duration, Injection)> {
        if self.kinds.is_empty() || !self.dice.chance(self.aimed) {
            return None;
        }
        let mut dice = self.dice.clone();
        let fault = dice.pick(&self.kinds);
        let delay = dice.short_time(Duration::from_millis(300));
        let mut injection = self.injection(fault, &mut dice);
        if fault < Fault::OperatorCrash && dice.coin() {
            injection = injection.at(at);
        }
        self.dice = dice;
        Some((delay, injection))
    }

    /// Sometimes returns a fault, and the delay after which it occurs. Used instead of
    /// [`Self::aim`] after a loss of nodes, when the regular faults have stopped.
    pub fn aftershock(&mut self, at: Pid) -> Option<(Duration, Injection)> {
        if self.aftershocks == 0 || !self.dice.chance(AFTERSHOCK) {
            return None;
        }
        self.aftershocks -= 1;
        let mut dice = self.dice.clone();
        let kinds = [
            Fault::Crash,
            Fault::Restart,
            Fault::Pause,
            Fault::OperatorCrash,
            Fault::OperatorPause,
        ];
        let fault = dice.pick(&kinds[..if self.operators.is_empty() { 3 } else { 5 }]);
        let delay = dice.short_time(Duration::from_millis(300));
        let injection = self.injection(fault, &mut dice);
        self.dice = dice;
        Some((delay, if fault < Fault::OperatorCrash { injection.at(at) } else { injection }))
    }

    fn injection(&self, fault: Fault, dice: &mut Dice) -> Injection {
        let node = match fault {
            Fault::OperatorCrash
            | Fault::OperatorPause
            | Fault::OperatorCut
            | Fault::OperatorJump => self.operators.start + dice.index(self.operators.len()),
            _ => dice.index(self.nodes),
        };
        let other = (node + 1 + dice.index(self.nodes - 1)) % self.nodes;
        let long = dice.short_time(Duration::from_secs(12));
        match fault {
            Fault::Cut => Injection::Cut(node, other, long),
            Fault::Isolate | Fault::OperatorCut => Injection::Isolate(node, long),
            Fault::Reset => Injection::Reset(node, other),
            Fault::Restart => Injection::Restart(node),
            Fault::Pause | Fault::OperatorPause => Injection::Pause(node, long),
            Fault::Jump | Fault::OperatorJump => {
                let micros = dice.within(0..JUMP_MICROS).cast_signed() >> dice.within(0..16);
                Injection::Jump(node, if dice.coin() { micros } else { -micros })
            }
            _ => Injection::Crash(node),
        }
    }
}

impl Injection {
    /// Returns the same fault for another node.
    fn at(self, node: Pid) -> Self {
        match self {
            Self::Cut(_, other, long) if other != node => Self::Cut(node, other, long),
            Self::Reset(_, other) if other != node => Self::Reset(node, other),
            Self::Isolate(_, long) => Self::Isolate(node, long),
            Self::Crash(_) => Self::Crash(node),
            Self::Restart(_) => Self::Restart(node),
            Self::Pause(_, long) => Self::Pause(node, long),
            Self::Jump(_, micros) => Self::Jump(node, micros),
            other @ (Self::Cut(..) | Self::Reset(..) | Self::Part(..) | Self::LoseSchemas(..)) => {
                other
            }
        }
    }
}
