//! Shows what a user sees of a ScyllaDB cluster: the plugin's screen, conditions, events and alerts.

use group0_operator::testing::{
    cli::{
        kubectl::{screen, view::View},
        terminal::{Colours, Layout},
    },
    crd::{Group0Upgrade, Group0UpgradeSpec},
    reconcile::decision::decide,
    scylla::inventory::Pods,
    stored::journal::Journal,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::fmt::Write as _;

/// Returns what a user sees after the cluster has looked like this for `seconds`. No action of the
/// operator takes effect. Fails if the text misleads the user of a ScyllaDB cluster.
pub fn after(seconds: i64, spec: &Group0UpgradeSpec, observed: &Pods, journal: &Journal) -> String {
    let mut object = Group0Upgrade::new("db", spec.clone());
    object.metadata.namespace = Some("scylla".into());
    let (mut journal, mut events) = (journal.clone(), Vec::new());
    let begin = journal.started_at.unwrap_or(Timestamp::UNIX_EPOCH);
    let end = begin + SignedDuration::from_secs(seconds);
    for now in [begin, begin + SignedDuration::from_secs(seconds.min(1)), end]
        .into_iter()
        .take(if seconds == 0 { 1 } else { 3 })
    {
        let decision = decide(&object, observed, &journal, "run-1", now);
        events.extend(decision.events.iter().map(|event| event.reason));
        (journal, object.status) = (decision.plan.journal, Some(decision.status));
    }
    let mut text =
        screen::text(&View::new(&object, end), end, Layout { width: 96, colours: Colours::Off });
    let status = object.status.unwrap_or_default();
    let with = |value: &str| {
        let conditions = status.conditions.iter().filter(|it| it.status == value);
        conditions.map(|it| it.type_.as_str()).collect::<Vec<_>>().join(" ")
    };
    let reason = &status.conditions[0].reason;
    let _ =
        writeln!(text, "\nconditions ({reason}): {}; unknown: {}", with("True"), with("Unknown"));
    let is_stalled =
        status.conditions.iter().any(|it| it.type_ == "Stalled" && it.status == "True");
    let alert = status.stall.as_ref().map(|stall| &stall.class).or(is_stalled.then_some(reason));
    let _ = writeln!(text, "events: {events:?}; alert: {alert:?}");
    if let Some(it) = &status.recovery {
        let refusals: Vec<_> = it.blocked_by.iter().filter_map(|it| it.split(':').next()).collect();
        let _ = writeln!(text, "recovery: step {}; refused: {refusals:?}", it.step);
    }
    for run in &status.history {
        let _ = writeln!(text, "history: {}", run.result);
    }
    assert!(!text.contains("Unclassified"), "{text}");
    assert!(!(is_stalled && text.contains("to do      nothing")), "{text}");
    let page = status.message.rsplit_once("; see ").map(|(_, page)| page);
    let is_for_scylla = |page: &str| page.starts_with("scylladb/") || page.starts_with("tasks/");
    assert!(page.is_none_or(is_for_scylla), "{text}");
    text
}
