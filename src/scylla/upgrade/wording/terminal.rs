//! Words each reason as a notice for the person who runs `roll` or `upgrade`.

use super::{
    audience::Audience, check_reason, pending_reason, pod_reason, roll_plan, worded::Worded,
};
use crate::{
    plan::{RECONCILE_EVERY, blocker::Blocker, details::Notice},
    scylla::upgrade::reason::{CheckReason, PendingReason, Reason, wait::Wait},
    stored::request::Risk,
    text::{counted, outline::Entry},
};
use k8s_openapi::jiff::SignedDuration;

/// A person watches, so the next reading follows soon.
const READ_AFTER: SignedDuration = SignedDuration::from_secs(1);

/// `waits` says whether the command waits for an obstacle to pass.
pub(crate) fn word(wait: Wait, waits: bool) -> Worded {
    let mut blockers = Vec::new();
    let mut notices = Vec::new();

    for reason in wait.reasons {
        match reason {
            Reason::Blocker(blocker) => blockers.push(blocker),
            // A command always names its release.
            Reason::UnnamedRelease { .. } => {}
            Reason::Unprepared(fault) => blockers.push(pod_reason::of_setup(fault)),
            // No turn limits this wait, so `--wait` must.
            Reason::Pending(event @ PendingReason::LastStart(_)) => {
                blockers.extend(
                    pending_reason::texts(&event).into_iter().map(|why| Blocker::RollWaits { why }),
                );
            }
            Reason::Pending(PendingReason::ClientCount) => {
                notices.push(Notice::Returning(Vec::new()));
            }
            Reason::Pending(event @ PendingReason::FailingClients(_)) => {
                let way = Audience::Terminal.accept(Risk::Urgent);
                let text =
                    format!("{}. If it is the fix, {way}", pending_reason::texts(&event).concat());
                notices.push(Notice::Returning(vec![text]));
            }
            Reason::Pending(event) => {
                notices.push(Notice::Returning(pending_reason::texts(&event)));
            }
            Reason::StopCheck { reason, .. } => {
                let text = if waits { reason.while_waiting() } else { reason.message };
                notices.push(Notice::Held(vec![Entry::Item(text)]));
            }
            Reason::Held(cause) => notices.push(Notice::Held(entries(&cause))),
            Reason::Refused(cause) => notices.push(Notice::Refused(entries(&cause))),
            Reason::Halted(failure) => {
                let text = format!(
                    "{} has failed: {}. {}.",
                    failure.node,
                    check_reason::of_failure(&failure),
                    Audience::Terminal.after_halt(&failure)
                );
                notices.push(Notice::Held(vec![Entry::Item(text)]));
            }
            Reason::LimitReached { done } => notices.push(Notice::Paused(at_limit(done))),
            Reason::LastNodes { job, nodes } => {
                notices.extend(roll_plan::end_of_rollback(&job, &nodes).map(Notice::AskLast));
            }
        }
    }

    let notice = notices.into_iter().reduce(joined);
    let usual_pause = if notice.is_some() { READ_AFTER } else { RECONCILE_EVERY };

    Worded {
        blockers,
        notice,
        remark: None,
        remedies: Vec::new(),
        needs: wait.needs,
        pause: wait.pause.unwrap_or(usual_pause),
    }
}

pub(crate) fn entries(cause: &CheckReason) -> Vec<Entry> {
    check_reason::entries(cause, Audience::Terminal)
}

fn at_limit(done: usize) -> String {
    format!(
        "The run ends as you have asked, with the change on {}. To continue, run this command with \
         a wider limit, or without --stop-after, --stop-before-last and --data-center.",
        counted(done, "node")
    )
}

/// The first notice decides whether the command waits. It gets each further obstacle once, with its
/// commands.
fn joined(mut first: Notice, further: Notice) -> Notice {
    if let Notice::Held(entries) | Notice::Refused(entries) = &mut first
        && let Notice::Held(more) | Notice::Refused(more) = further
    {
        for paragraph in more.chunk_by(|_, next| matches!(next, Entry::Command(_))) {
            if !entries.contains(&paragraph[0]) {
                entries.extend_from_slice(paragraph);
            }
        }
    }

    first
}
