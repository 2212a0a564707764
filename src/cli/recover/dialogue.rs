//! The question before a recovery, and its conclusion. `recover` and `kubectl group0 recover` share both.

pub(in crate::cli) const NO_CONSENT: &str =
    "ScyllaDB does not document this procedure. To continue anyway, add --accept undocumented";

/// A person who can read a plan, and approve it.
pub(in crate::cli) trait Dialogue {
    /// Shows the plan, or says why nobody may approve it.
    async fn show_plan(&mut self) -> Result<(), String>;

    /// Asks whether the lost nodes are off.
    async fn confirm(&mut self) -> Answer;
}

/// The options that concern the question.
#[derive(Clone, Copy, Default)]
pub(in crate::cli) struct Terms {
    pub is_dry_run: bool,
    /// Whether the plan has a version upgrade to which nobody has consented.
    pub lacks_consent: bool,
}

pub(in crate::cli) enum Answer {
    Approved,
    /// A dry run has shown the plan.
    Shown,
    /// The plan is not approved, for this reason. It has no full stop.
    Refused(String),
    /// The person has said no, and knows that nothing has begun.
    Declined,
}

pub(in crate::cli) async fn ask(person: &mut impl Dialogue, terms: Terms) -> Answer {
    if let Err(why) = person.show_plan().await {
        return Answer::Refused(why);
    }

    if terms.is_dry_run {
        Answer::Shown
    } else if terms.lacks_consent {
        Answer::Refused(NO_CONSENT.into())
    } else {
        person.confirm().await
    }
}

/// Introduces the final summary, which then leaves `result` out. `health` is the command that shows the
/// cluster.
pub(in crate::cli) fn headline(result: &str, health: &str) -> String {
    format!("{result} `{health}` shows the cluster. Left to do:")
}
