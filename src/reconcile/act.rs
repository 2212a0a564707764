//! Carries out the actions that the planner has chosen, one after the other. Makes no decisions.
//!
//! [`Platform`] stands for the cluster on which the operator acts. It has implementations for
//! Kubernetes, for local processes and for the simulation. [`perform`] runs the actions on any of
//! them.

use super::database::Observed;
use crate::{
    crd::Group0UpgradeStatus,
    plan::act::{Event, Order, Stored},
    stored::journal::{Action, Failure},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// The cluster that the operator observes and changes. Each action is idempotent and has a
/// precondition.
#[expect(async_fn_in_trait, reason = "used with one type at a time, never across threads")]
pub trait Platform {
    /// The wall clock.
    fn now(&self) -> Timestamp;
    /// Reads the `Group0Upgrade`. Returns `None` once the object is deleted.
    async fn read(&mut self) -> Result<Option<Stored>, Failure>;
    /// Writes the status durably if the object still has this version. Returns the next version.
    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure>;
    /// Observes the whole cluster. Each part of the observation has its own age.
    async fn observe(&mut self) -> Observed;
    /// Carries one action out.
    async fn act(&mut self, action: &Action, order: &Order) -> Result<(), Failure>;
    /// Publishes an event. Nothing depends on whether it arrives.
    async fn event(&mut self, event: &Event);
}

/// Carries out these actions one after the other, and returns the outcome of each. `observed_at` is
/// the time at which the cluster was observed. If an action needs a recent observation and too much
/// time has passed since then, the action is refused.
pub async fn perform(
    platform: &mut impl Platform,
    actions: &[Action],
    order: &Order,
    observed_at: Timestamp,
) -> Vec<Result<(), Failure>> {
    let mut outcomes = Vec::new();
    for action in actions {
        let observed_ago = platform.now().duration_since(observed_at);
        let outcome = attempt(action, order.epoch, observed_ago, platform.act(action, order)).await;

        // An action without an answer may have taken place, so it gets an event, too.
        if let Some(event) = event(action)
            .filter(|_| matches!(outcome, Ok(()) | Err(Failure::Unknown(_) | Failure::Running)))
        {
            platform.event(&event).await;
        }
        outcomes.push(outcome);
    }
    outcomes
}

/// Awaits the `work` of this action, unless the observation is too old for it.
pub(crate) async fn attempt(
    action: &Action,
    epoch: u64,
    observed_ago: SignedDuration,
    work: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let observed_ago = observed_ago.abs();

    let outcome = if action.begin_within().is_some_and(|limit| observed_ago > limit) {
        Err(Failure::Refused(format!(
            "the nodes were last observed {} s ago, but this action needs a more recent observation",
            observed_ago.as_secs()
        )))
    } else {
        tracing::info!(%action, epoch, "performing an action");
        work.await
    };

    if let Err(failure) = &outcome {
        tracing::warn!(%action, %failure, "the action failed, or its outcome is unknown");
    }
    outcome
}

/// Returns the event that informs people of this action, or `None` if they need not know of it.
fn event(action: &Action) -> Option<Event> {
    let (reason, pod) = match action {
        Action::Recreate { node, .. } => ("Recreate", node),
        Action::Restart { node, .. } => ("Restart", node),
        Action::Proceed { node } => ("Proceed", node),
        Action::Recover { node, verb, .. } => (verb.name(), node),
        Action::RemoveHost { node, .. } => ("RemoveHost", node),
        Action::Replace { node, .. } => ("Replace", node),
        Action::RemoveForcedGossip { node } => ("RemoveForcedGossip", node),
        Action::EnableRaftSchema { node } => ("EnableRaftSchema", node),
        Action::UpgradeTopology { node } => ("UpgradeTopology", node),
        Action::RecoverDatabase { node, .. } => ("RecoverDatabase", node),
        Action::Maintain { node, .. } => ("Maintain", node),
        _ => return None,
    };
    Some(Event {
        reason,
        pod: Some(pod.name.clone()),
        message: action.to_string(),
        is_warning: false,
    })
}
