//! Words the measurements of several members as the evidence of one finding.

use crate::scylla::cluster::members::Member;

const SHOWN_MAX: usize = 3;

/// Returns a text about the first few members, each of which has one symptom.
pub(super) fn of_each(members: &[&Member], symptom: impl Fn(&Member) -> String) -> String {
    with_symptoms(members, |member| vec![symptom(member)])
}

/// Returns a text about the first few members. The symptoms that all of them share stand once.
pub(super) fn with_symptoms(
    members: &[&Member],
    symptoms: impl Fn(&Member) -> Vec<String>,
) -> String {
    let (first, others) = match members {
        [] => return String::new(),
        [only] => return symptoms(only).join("; "),
        [first, others @ ..] => (first, others),
    };

    // The error of a connection names its node, and is otherwise the same for all.
    let unnamed = |symptom: &str, member: &Member| symptom.replace(&member.node, "NODE");
    let all_unnamed = |member: &Member| -> Vec<String> {
        symptoms(member).iter().map(|symptom| unnamed(symptom, member)).collect()
    };

    let mut shared = all_unnamed(first);
    for member in others {
        let of_member = all_unnamed(member);
        shared.retain(|symptom| of_member.contains(symptom));
    }

    let mut sentences = Vec::new();
    if !shared.is_empty() {
        sentences.push(format!("each: {}", shared.join("; ")));
    }
    for member in members.iter().take(SHOWN_MAX) {
        let mut particular = symptoms(member);
        particular.retain(|symptom| !shared.contains(&unnamed(symptom, member)));
        if !particular.is_empty() {
            sentences.push(format!("{}: {}", member.node, particular.join("; ")));
        }
    }

    sentences.join(". ")
}
