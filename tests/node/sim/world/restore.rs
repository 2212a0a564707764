//! Starts one node from an older copy of its disk, after everything else of a run is over.
//!
//! The copy is taken at a random time, so it may be older than the upgrade or than a recovery. The
//! other nodes have all entries by then, which excludes the loss that Raft cannot prevent: an entry
//! whose majority included the forgetful node.

use super::World;
use crate::{
    process::{End, Pid},
    setup::{Fault, Setup},
};
use group0_core::{ids::HostId, schema::Rows, store::Image};
use group0_testkit::dice::Dice;
use std::time::Duration;
use uuid::Uuid;

/// The invariant that this fault tests.
const HARMLESS: &str = "S8 a restored disk harms no cluster";
/// The nodes purge their deletions within this time.
const PURGED: Duration = Duration::from_secs(70);
/// The restored node must stop or catch up within this time.
const SETTLED: Duration = Duration::from_secs(30);
const CHECK_EVERY: Duration = Duration::from_millis(200);

/// Counted when a restored node ends its process because its disk is outdated.
pub const STOPS: &str = "restored node stops";
/// Counted when a restored node runs with the schema of the others.
pub const CATCHES_UP: &str = "restored node catches up";

/// The plan for a restore, and its copy.
#[derive(Clone, Debug)]
pub struct Restore {
    node: Pid,
    /// The copy is taken at the first moment from this time on at which the node is in the ring.
    copy_at: Duration,
    /// The time between the end of the run and the restore.
    wait: Duration,
    /// The nodes that restart with the restored one. A new leader does not know what the restored
    /// node once had.
    restarted: Vec<Pid>,
    copy: Option<(HostId, Image)>,
}

impl Restore {
    /// The restore of this world, if it has one.
    pub fn draw(setup: &Setup) -> Option<Self> {
        let mut dice = Dice::of(setup.seed, 10);
        setup.is_strong(Fault::Restore).then(|| Self {
            node: dice.index(setup.nodes),
            copy_at: dice.time(Duration::ZERO..setup.fault_period + Duration::from_secs(10)),
            wait: dice.pick(&[Duration::ZERO, PURGED, PURGED]),
            restarted: (0..setup.nodes).filter(|_| dice.coin()).collect(),
            copy: None,
        })
    }
}

impl World {
    /// Takes the copy, if it is due.
    pub(super) fn copy_disk(&mut self) {
        if let Some(restore) = &mut self.restore
            && restore.copy.is_none()
            && restore.copy_at <= self.now
            && let Some(node) = self.slots[restore.node].process.node()
            && let Some(core) = node.core().filter(|core| core.is_bootstrapped())
        {
            restore.copy = Some((core.host(), node.image()));
        }
    }

    /// Puts the copy back, and checks what follows.
    pub(super) fn restore_disk(&mut self) {
        let Some(Restore { node, wait, restarted, copy: Some((host, image)), .. }) =
            self.restore.take()
        else {
            return;
        };
        self.pass(wait);
        let is_same_host = self.slots[node].process.node().is_some_and(|process| {
            process.core().is_some_and(|core| core.host() == host && !core.has_left())
        });
        let Some((_, expected)) = self.schema_of(node).filter(|_| is_same_host) else { return };
        self.end(node, &End::Crash("its disk is restored".into()));
        if let Some(process) = self.slots[node].process.node() {
            process.restore(image);
        }
        for other in restarted {
            self.end(other, &End::Crash("killed".into()));
        }
        let until = self.now + SETTLED;
        while self.violation.is_none() && self.now < until {
            self.pass(CHECK_EVERY);
            if let Err(why) = self.compare(node, &expected) {
                self.violated(HARMLESS, why);
            }
        }
        if self.events.of(STOPS) > 0 {
            return;
        }
        if self.schema_of(node).is_some_and(|(_, rows)| rows.cells == expected.cells) {
            self.events.count(CATCHES_UP);
        } else {
            self.violated(HARMLESS, format!("n{} neither stops nor catches up", node + 1));
        }
    }

    /// Checks that the other nodes keep their schema, and that the restored one has their rows
    /// whenever it reports their version.
    fn compare(&mut self, restored: Pid, expected: &Rows) -> Result<(), String> {
        let outdated = self.schema_of(restored).filter(|(_, rows)| rows.cells != expected.cells);
        for other in (0..self.setup.nodes).filter(|other| *other != restored) {
            let Some((version, rows)) = self.schema_of(other) else { continue };
            if rows.cells != expected.cells {
                return Err(format!("n{} has changed the schema of n{}", restored + 1, other + 1));
            }
            if outdated.as_ref().is_some_and(|(its, _)| *its == version) {
                return Err(format!("n{} reports version {version} with other rows", restored + 1));
            }
        }
        Ok(())
    }

    /// The schema version and the rows of a member that runs.
    fn schema_of(&mut self, pid: Pid) -> Option<(Uuid, Rows)> {
        let core = self.slots[pid].process.node()?.core().filter(|core| !core.has_left())?;
        Some((core.status().schema_version, core.schema().rows().clone()))
    }
}
