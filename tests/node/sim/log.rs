//! The log of a run, and a digest of this log. Two runs with the same random seed must have the
//! same digest. Otherwise something in the simulation is not deterministic.

use std::{fmt, time::Duration};

/// The log of one run.
#[derive(Debug, Default)]
pub struct Log {
    prints: bool,
    digest: u64,
    last: Vec<String>,
}

/// The number of last lines that are printed with a violation.
const KEPT: usize = 12;

impl Log {
    /// `prints` says whether the log prints its lines.
    pub fn new(prints: bool) -> Self {
        Self { prints, digest: 0xcbf2_9ce4_8422_2325, ..Self::default() }
    }

    /// Adds a line for people.
    pub fn line(&mut self, now: Duration, text: fmt::Arguments<'_>) {
        let line = format!("{:>11.6} {text}", now.as_secs_f64());
        self.bytes(line.as_bytes());
        if self.prints {
            println!("{line}");
        }
        if self.last.len() == KEPT {
            self.last.remove(0);
        }
        self.last.push(line);
    }

    /// Adds bytes to the digest only.
    pub fn bytes(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.number(u64::from_le_bytes(word));
        }
    }

    /// Adds a number to the digest only.
    pub const fn number(&mut self, number: u64) {
        self.digest = (self.digest ^ number).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(23);
    }

    /// The digest of everything so far.
    pub const fn digest(&self) -> u64 {
        self.digest
    }

    /// The last lines.
    pub fn last(&self) -> &[String] {
        &self.last
    }
}
