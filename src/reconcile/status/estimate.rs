//! Estimates when a long step of a recovery ends, from the pace at which it has advanced.

use crate::stored::journal::Advance;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// The pace follows about the last quarter of a step, so a pause between two runs does not distort the rest.
const PARTS: usize = 4;

/// The progress of a step, and its expected end at that time.
#[derive(Clone, Debug)]
pub(crate) struct Estimate {
    pub advance: Advance,
    /// `None` until the step has advanced once, and when nothing is left.
    pub end: Option<Timestamp>,
}

impl Estimate {
    /// `before` may be of another step.
    pub fn after(before: Option<&Self>, advance: &Advance) -> Self {
        let end = match before.filter(|before| before.advance.unit == advance.unit) {
            None => None,
            Some(before) if before.advance == *advance => before.end,
            Some(before) => before.next_end(advance),
        };

        Self { advance: advance.clone(), end: end.filter(|_| advance.left > 0) }
    }

    fn next_end(&self, now: &Advance) -> Option<Timestamp> {
        let seconds = self.next_pace(now)? * count(now.left);
        now.at.checked_add(SignedDuration::try_from_secs_f64(seconds).ok()?).ok()
    }

    /// Returns the seconds for one unit.
    fn next_pace(&self, now: &Advance) -> Option<f64> {
        let Advance { left, at, .. } = self.advance;
        let pace = self.end.map(|end| end.duration_since(at).as_secs_f64() / count(left));

        // The work has grown, as it does when ScyllaDB splits tablets.
        let gained = left.saturating_sub(now.left);
        if gained == 0 {
            return pace;
        }

        let taken = now.at.duration_since(at).as_secs_f64();
        let Some(pace) = pace else { return Some(taken / count(gained)) };

        let done = now.total.saturating_sub(now.left);
        let window = done.min(now.total / PARTS).max(gained);
        Some(pace.mul_add(count(window - gained), taken) / count(window))
    }
}

fn count(units: usize) -> f64 {
    u32::try_from(units).unwrap_or(u32::MAX).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes seconds and the units that are left then, of 100. Returns the last expected end in seconds.
    fn end_after(readings: impl IntoIterator<Item = (i64, usize)>) -> Option<i64> {
        let mut estimate = None;
        for (second, left) in readings {
            let at = Timestamp::from_second(second).unwrap();
            let advance = Advance { unit: "tables".into(), left, total: 100, at };
            estimate = Some(Estimate::after(estimate.as_ref(), &advance));
        }

        estimate?.end.map(|end| (end.as_millisecond() + 500) / 1000)
    }

    #[test]
    fn a_step_has_an_end_from_its_first_advance_until_its_last() {
        assert_eq!(end_after([(0, 100), (0, 100)]), None);
        assert_eq!(end_after([(0, 100), (30, 90), (30, 90)]), Some(300));
        assert_eq!(end_after([(0, 100), (30, 90), (300, 0)]), None);
    }

    #[test]
    fn a_burst_counts_with_the_wait_before_it() {
        assert_eq!(end_after([(0, 100), (29, 99), (30, 90)]), Some(300));
    }

    #[test]
    fn more_work_keeps_the_pace() {
        assert_eq!(end_after([(0, 100), (150, 50), (160, 80)]), Some(400));
    }

    #[test]
    fn a_pause_fades_from_the_estimate() {
        let before = (0..=10).map(|done| (done, 100 - usize::try_from(done).unwrap()));
        let after = (11..=90).map(|done| (done + 300, 100 - usize::try_from(done).unwrap()));

        let end = end_after(before.chain(after)).unwrap();
        assert!((400..410).contains(&end), "{end}");
    }
}
