//! Makes one verdict from the readings of all groups, and from how long each harm has lasted.

use super::{
    sample::{PER_MINUTE_MIN, Reading, Sample, Subject, Symptom},
    share::{real, to_millionths},
};
use crate::stored::journal::canary::{Aspect, BakeTime, Group, Harm, Suspicion, Verdict};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// Harm fails only if so many counts show it, spread over the time for which it may last. Two could
/// be two bursts.
const SIGHTINGS: u32 = 3;

pub(super) const WITHOUT_CLIENTS: &str = "To continue without this wait, accept the risk `urgent`";

/// The longest wait for one verdict.
const WAIT_MAX: SignedDuration = SignedDuration::from_hours(4);

/// The result of one count. Each text is the first of its kind.
#[derive(Default)]
pub(super) struct Evaluation {
    failure: Option<String>,
    /// Harm that may still pass.
    suspicion: Option<String>,
    missing_evidence: Option<String>,
    pub harm: Harm,
    /// The data centres that a pass proves.
    pub tested: BTreeSet<String>,
}

impl Evaluation {
    pub fn of(sample: &Sample<'_>, bake_time: &mut BakeTime) -> Self {
        let mut evaluation = Self::default();

        for subject in &sample.subjects() {
            // The errors of a whole data centre are those of its two sides.
            if !subject.is_whole_data_center() {
                evaluation.judge(sample, bake_time, subject, Aspect::Errors);
            }
            evaluation.judge(sample, bake_time, subject, Aspect::Traffic);

            if subject.is_baking() && subject.has_clients() {
                evaluation.tested.insert(subject.data_center.name.into());
            }
        }

        // The first node of a data centre gets the whole bake time, and so does any node after harm.
        let is_first = !evaluation.tested.is_subset(&sample.canary.proven);
        let had_harm = bake_time.tallied_from > bake_time.began_at || sample.canary.seen.is_some();
        if (is_first || had_harm) && sample.duration < sample.pace.canary {
            evaluation.missing_evidence = Some("the requests of clients are counted".into());
        }

        evaluation
    }

    fn judge(
        &mut self,
        sample: &Sample<'_>,
        bake_time: &mut BakeTime,
        subject: &Subject<'_>,
        aspect: Aspect,
    ) {
        let reading = match aspect {
            Aspect::Errors => sample.errors(subject),
            Aspect::Traffic => sample.traffic(subject),
        };

        let key = (subject.group.clone(), aspect);
        let is_waived = sample.canary.accepted.unjudged.contains(subject.data_center.name);
        let can_wait = subject.has_clients() && !is_waived;
        let needs_proof =
            bake_time.suspicions.contains_key(&key) || needs_proof(sample, subject, aspect);

        match reading {
            Reading::Harmful(symptom) => self.suspect(sample, bake_time, key, symptom),
            Reading::Suspicious if can_wait => self.await_requests(sample, bake_time, subject),
            Reading::TooFewRequests if can_wait && needs_proof => {
                self.await_requests(sample, bake_time, subject);
            }
            _ => {
                bake_time.suspicions.remove(&key);
            }
        }
    }

    fn suspect(
        &mut self,
        sample: &Sample<'_>,
        bake_time: &mut BakeTime,
        key: (Group, Aspect),
        symptom: Symptom,
    ) {
        let size = to_millionths(symptom.size);
        let text = symptom.text.clone();
        let new = Suspicion { size, sightings: 1, sighted_at: sample.now, text };
        let known = bake_time.suspicions.entry(key).or_insert_with(|| new.clone());

        // Harm that fades, as that of a cold cache does, gets its time anew.
        if size < known.size / 4 * 3 {
            *known = new;
        }

        let interval = symptom.patience / (SIGHTINGS - 1).cast_signed();
        if bake_time.tallied_from.duration_since(known.sighted_at) >= interval {
            known.sightings += 1;
            known.sighted_at = sample.now;
        }

        self.suspicion.get_or_insert_with(|| format!("{}. No node stops meanwhile", known.text));
        if known.sightings >= SIGHTINGS || is_overdue(sample, bake_time) {
            self.failure.get_or_insert(symptom.text);
        }
        self.harm.include(symptom.harm);
    }

    fn await_requests(&mut self, sample: &Sample<'_>, bake_time: &BakeTime, subject: &Subject<'_>) {
        let text = format!("{} have sent too few requests for a verdict", subject.clients());
        let have_clients_left = subject.data_center.whole.now.per_minute < real(PER_MINUTE_MIN / 3)
            && sample.duration >= sample.pace.unit() * 12;

        if have_clients_left || is_overdue(sample, bake_time) {
            self.harm.unjudged.insert(subject.data_center.name.into());
            self.failure.get_or_insert(text);
        } else {
            // A rounded figure keeps a terminal from printing each count.
            let missing = sample.missing_requests(subject).map_or(String::new(), |count| {
                let step = if count < 200 { 50 } else { 500 };
                format!(", which needs about {} more", count.next_multiple_of(step))
            });
            self.missing_evidence.get_or_insert(format!("{text}{missing}. {WITHOUT_CLIENTS}"));
        }
    }

    pub const fn shows_harm(&self) -> bool {
        self.suspicion.is_some()
    }

    pub fn verdict(&self) -> Verdict {
        if let Some(text) = &self.failure {
            return Verdict::Fail(text.clone());
        }

        match self.suspicion.as_ref().or(self.missing_evidence.as_ref()) {
            Some(text) => Verdict::Wait(text.clone()),
            None => Verdict::Pass,
        }
    }
}

/// Whether the subject passes only once its counts rule harm out.
fn needs_proof(sample: &Sample<'_>, subject: &Subject<'_>, aspect: Aspect) -> bool {
    let follows_halt = sample.canary.seen.is_some();
    if !subject.is_baking() {
        return follows_halt && !matches!(subject.group, Group::Node(_));
    }

    let is_first = !sample.canary.proven.contains(subject.data_center.name);
    follows_halt || is_first || aspect == Aspect::Traffic
}

fn is_overdue(sample: &Sample<'_>, bake_time: &BakeTime) -> bool {
    sample.now.duration_since(bake_time.began_at) >= WAIT_MAX + sample.pace.canary
}

impl Harm {
    /// Keeps the worse figure of each kind.
    pub(super) fn include(&mut self, other: Self) {
        for (kind, rise) in other.errors {
            let highest = self.errors.entry(kind).or_insert(rise);
            *highest = rise.max(*highest);
        }

        for (data_center, part) in other.kept {
            let lowest = self.kept.entry(data_center).or_insert(part);
            *lowest = part.min(*lowest);
        }

        self.unjudged.extend(other.unjudged);
    }
}
