//! Makes one verdict from the readings of all groups, and from how long each harm has lasted.

use super::{
    sample::{PER_MINUTE_MIN, Reading, Sample, Sign, Subject},
    share::{real, to_millionths},
};
use crate::stored::journal::canary::{Aspect, BakeTime, Group, Harm, Suspicion, Verdict};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;

/// Harm fails only if so many counts show it, spread over the time for which it may last. Two could be two bursts.
const SIGHTINGS: u32 = 3;
/// The longest wait for one verdict.
const WAIT_MAX: SignedDuration = SignedDuration::from_hours(4);

/// The result of one count.
#[derive(Default)]
pub(super) struct Ruling {
    /// The first reason of each kind.
    lasting: Option<String>,
    passing: Option<String>,
    lacking: Option<String>,
    pub harm: Harm,
    /// The data centres that a pass proves.
    pub tried: BTreeSet<String>,
}

impl Ruling {
    pub fn of(sample: &Sample<'_>, bake_time: &mut BakeTime) -> Self {
        let mut ruling = Self::default();
        for subject in &sample.subjects() {
            // The errors of a whole data centre are those of its two sides.
            if !matches!(subject.group, Group::Whole(_)) {
                ruling.judge(sample, bake_time, subject, Aspect::Errors);
            }
            ruling.judge(sample, bake_time, subject, Aspect::Traffic);
            ruling.tried.extend(
                (subject.is_baking() && subject.has_clients).then(|| subject.place.name.into()),
            );
        }
        let is_first = !ruling.tried.is_subset(&sample.canary.proven);
        let had_harm = bake_time.tallied_from > bake_time.began_at || sample.canary.seen.is_some();
        if (is_first || had_harm) && sample.lengths[0] < sample.pace.canary {
            ruling.lacking = Some("the requests of clients are counted".into());
        }
        ruling
    }

    fn judge(
        &mut self,
        sample: &Sample<'_>,
        bake_time: &mut BakeTime,
        subject: &Subject<'_>,
        aspect: Aspect,
    ) {
        let (canary, place, key) =
            (sample.canary, subject.place.name, (subject.group.clone(), aspect));
        let needs_proof = bake_time.suspicions.contains_key(&key)
            || (subject.is_baking()
                && (aspect == Aspect::Traffic || !canary.proven.contains(place)))
            || (canary.seen.is_some()
                && (subject.is_baking() || !matches!(subject.group, Group::Node(_))));
        let can_wait = subject.has_clients && !canary.accepted.unjudged.contains(place);
        let reading = match aspect {
            Aspect::Errors => sample.errors(subject),
            Aspect::Traffic => sample.traffic(subject),
        };
        match reading {
            Reading::Bad(sign) => self.suspect(sample, bake_time, key, sign),
            Reading::Doubtful if can_wait => self.lack(sample, bake_time, subject),
            Reading::Thin if can_wait && needs_proof => self.lack(sample, bake_time, subject),
            _ => drop(bake_time.suspicions.remove(&key)),
        }
    }

    fn suspect(
        &mut self,
        sample: &Sample<'_>,
        bake_time: &mut BakeTime,
        key: (Group, Aspect),
        sign: Sign,
    ) {
        let size = to_millionths(sign.size);
        let new = Suspicion { size, sightings: 1, sighted_at: sample.now, text: sign.text.clone() };
        let known = bake_time.suspicions.entry(key).or_insert_with(|| new.clone());
        // Harm that fades, as that of a cold cache does, gets its time anew.
        if size < known.size / 4 * 3 {
            *known = new;
        }
        if bake_time.tallied_from.duration_since(known.sighted_at)
            >= sign.patience / (SIGHTINGS - 1).cast_signed()
        {
            (known.sightings, known.sighted_at) = (known.sightings + 1, sample.now);
        }
        let has_lasted = known.sightings >= SIGHTINGS;
        self.passing.get_or_insert_with(|| format!("{}. No node stops meanwhile", known.text));
        if has_lasted || is_overdue(sample, bake_time) {
            self.lasting.get_or_insert(sign.text);
        }
        self.harm.include(sign.harm);
    }

    fn lack(&mut self, sample: &Sample<'_>, bake_time: &BakeTime, subject: &Subject<'_>) {
        let text = format!("{} have sent too few requests for a verdict", subject.clients());
        let is_deserted = subject.place.whole.now.per_minute < real(PER_MINUTE_MIN / 3);
        if is_overdue(sample, bake_time)
            || (is_deserted && sample.lengths[0] >= sample.pace.unit() * 12)
        {
            self.harm.unjudged.insert(subject.place.name.into());
            self.lasting.get_or_insert(text);
        } else {
            self.lacking.get_or_insert(text);
        }
    }

    pub const fn shows_harm(&self) -> bool {
        self.passing.is_some()
    }

    pub fn verdict(&self) -> Verdict {
        match (&self.lasting, self.passing.as_ref().or(self.lacking.as_ref())) {
            (Some(why), _) => Verdict::Fail(why.clone()),
            (_, Some(why)) => Verdict::Wait(why.clone()),
            _ => Verdict::Pass,
        }
    }
}

fn is_overdue(sample: &Sample<'_>, bake_time: &BakeTime) -> bool {
    sample.now.duration_since(bake_time.began_at) >= WAIT_MAX + sample.pace.canary
}

impl Harm {
    pub(super) fn include(&mut self, other: Self) {
        for (kind, rise) in other.errors {
            self.errors.entry(kind).and_modify(|it| *it = rise.max(*it)).or_insert(rise);
        }
        for (place, part) in other.kept {
            self.kept.entry(place).and_modify(|it| *it = part.min(*it)).or_insert(part);
        }
        self.unjudged.extend(other.unjudged);
    }
}
