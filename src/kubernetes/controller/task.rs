//! Runs the task of one `Group0Upgrade`. The task reconciles the object until the object is
//! deleted, or until this process is no longer the leader. Each object has a task of its own, so
//! failed reconciles of one object do not delay the others.

use super::{lease::Leadership, platform::KubernetesPlatform};
use crate::{
    crd::{Group0Upgrade, Phase},
    kubernetes::{api::presence, metrics::Metrics},
    plan::{Plan, RECONCILE_EVERY, act::Event},
    reconcile::{
        act::Platform as _,
        operator::{Operator, Reconciled},
    },
    stored::journal::Failure,
    unique,
};
use kube::runtime::reflector::ObjectRef;
use std::time::{Duration, Instant};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

/// After this many failed reconciles in a row people get an event. Single conflicts are normal.
const EVENT_AFTER: u32 = 5;
/// The maximum time between two reconciles of a finished upgrade. This time can be long, because a
/// change of a Kubernetes object or of a node starts a reconcile at once.
const IDLE: Duration = Duration::from_mins(5);
/// The same if the health of the cluster is judged. Some findings depend on an age alone, and no watch
/// reports a missing Secret that appears.
const IDLE_WITH_HEALTH: Duration = Duration::from_secs(15);

/// How long to wait after a change, so that further changes are handled by the same reconcile.
const COLLECT_CHANGES_FOR: Duration = Duration::from_millis(20);
/// The pause after a failed reconcile. It doubles with each further failure.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
/// The longest pause after a failed reconcile.
const LONGEST_PAUSE: Duration = Duration::from_secs(10);

/// The handles that the task shares with the rest of the process.
#[derive(Clone, Debug)]
pub struct TaskContext {
    /// Counts the changes of caches.
    pub changed: watch::Receiver<u64>,
    /// When this process last knew that it leads.
    pub leads: Leadership,
    /// The metrics to update.
    pub metrics: Metrics,
}

/// Reconciles the object until it is deleted.
pub async fn reconcile_until_deleted(
    mut platform: KubernetesPlatform,
    object: ObjectRef<Group0Upgrade>,
    mut context: TaskContext,
) {
    let mut operator = Operator::default();
    let (mut pause, mut failures) = (FIRST_PAUSE, 0);
    platform.begin().await;
    stand_by(&mut platform).await;

    loop {
        match Box::pin(operator.reconcile(&mut platform, &unique::id().to_string())).await {
            Ok(Reconciled::Planned(plan, status)) => {
                context.metrics.reconciled(&object, &plan.report.blockers, &status);
                (pause, failures) = (FIRST_PAUSE, 0);
                platform.end_used_overrides(&status).await;

                let needs = &plan.report.needs;
                if needs.traffic.is_none() {
                    wait(&platform, &plan, &mut context.changed).await;
                }
                platform.measure(needs).await;
            }
            Ok(Reconciled::Deposed) => {
                confirm_leadership(&mut context.leads).await;
                stand_by(&mut platform).await;
            }
            Ok(Reconciled::Deleted) => return,
            Err(failure) => {
                tracing::warn!(%failure, "a reconcile of this Group0Upgrade has failed \
                                                   and will be repeated");
                context.metrics.failed(&object);
                failures += 1;
                if failures == EVENT_AFTER {
                    platform.event(&reconcile_failed(&failure)).await;
                }
                sleep(pause).await;
                pause = (pause * 2).min(LONGEST_PAUSE);
            }
        }
    }
}

/// Waits while `kubectl group0 recover` is the operator of this object.
async fn stand_by(platform: &mut KubernetesPlatform) {
    let mut is_logged = false;

    while let Ok(Some(stored)) = platform.read().await
        && presence::was_embedded(&stored.object)
        && presence::is_attended(&stored.object)
    {
        if !std::mem::replace(&mut is_logged, true) {
            tracing::info!("kubectl group0 recover serves this object, so the operator stands by");
        }
        sleep(RECONCILE_EVERY.unsigned_abs()).await;
    }
}

/// The event for an object that cannot be read, or whose status cannot be written.
fn reconcile_failed(failure: &Failure) -> Event {
    let message = format!(
        "every reconcile fails, so the operator does nothing and the status is out of date: \
         {failure}"
    );
    Event { reason: "LookFailed", pod: None, message, is_warning: true }
}

/// Waits until the next reconcile is due according to `plan`. If `plan` has no actions, any change
/// in the cluster ends the wait early.
pub(crate) async fn wait(
    platform: &KubernetesPlatform,
    plan: &Plan,
    changed: &mut watch::Receiver<u64>,
) {
    if plan.new_run || plan.new_epoch {
        return;
    }
    let mut until =
        Duration::try_from(plan.reconcile_at.duration_since(platform.now())).unwrap_or_default();
    if !plan.actions.is_empty() {
        return sleep(until).await;
    }
    let is_over = matches!(plan.report.phase, Phase::Complete | Phase::Cancelled);
    if is_over && plan.report.blockers.is_empty() {
        let changes_unseen = plan.report.health.is_some() || platform.lacks_certificate();
        until = if changes_unseen { IDLE_WITH_HEALTH } else { IDLE };
    }
    let nodes_changed = platform.nodes_changed();
    let something = async {
        tokio::select! {
            () = nodes_changed.notified() => {}
            () = platform.changed(changed) => {}
        }
    };
    // Both outcomes are fine: each reconcile makes a new plan.
    let _ = timeout(until, something).await;
    sleep(COLLECT_CHANGES_FOR).await;
}

/// Waits until the lease confirms that this process is still the leader. This is needed when the
/// epoch in the `Group0Upgrade` differs from the epoch that this process has claimed. Such a
/// difference can mean that another leader has taken over, or merely that the object was recreated.
async fn confirm_leadership(leads: &mut Leadership) {
    let now = Instant::now();
    // The sender lives as long as the process, so this cannot fail.
    let _ = leads.wait_for(|leads| leads.is_some_and(|at| at > now)).await;
}
