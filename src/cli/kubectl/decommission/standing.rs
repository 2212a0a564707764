//! Says how far a host is with leaving its cluster, and whether it may begin.

use super::place::PodPlace;
use crate::{
    cli::connection::source::ClusterReading,
    crd::{Consistency, Group0Upgrade, Phase},
    plan::finding::Severity,
    scylla::{
        cluster::members::State,
        findings::{self, STUCK_AFTER, finding::Finding},
        stop_check::{StopCheck, verdict::StopReason},
    },
};
use uuid::Uuid;

pub(super) enum Standing {
    Member,
    /// The text describes the work that runs.
    Leaving(String),
    /// No other node has it any more.
    Left,
    /// No other node answers.
    Unknown,
}

impl Standing {
    pub fn of(reading: &ClusterReading, host: Uuid) -> Self {
        let Some(view) = reading.view() else { return Self::Unknown };
        let others: Vec<_> = view.facts().filter(|facts| facts.host_id != host).collect();
        if others.is_empty() {
            return Self::Unknown;
        }
        if others.iter().all(|facts| !facts.has_member(host) && !facts.voters.contains(&host)) {
            return Self::Left;
        }

        let operations = view.operations();
        let is_leaving = view.member(host).is_some_and(|member| member.state == State::Leaving);
        let is_asked = |kind: &str, of| kind == "leave" && of == Some(host);
        if !is_leaving
            && !operations.iter().any(|operation| is_asked(&operation.kind, operation.host))
        {
            return Self::Member;
        }

        let mut parts = vec![format!("{} hands its data over", view.name(host))];
        let others = operations.into_iter().filter(|it| !is_asked(&it.kind, it.host));
        parts.extend(others.map(|operation| operation.description));
        let findings = findings::of(&view, STUCK_AFTER);
        let problems = findings.iter().filter(|finding| finding.severity == Severity::Problem);
        parts.extend(problems.take(1).map(Finding::described));
        Self::Leaving(parts.join("; "))
    }
}

/// Returns the last pod with a member, among those that a scale-down would remove before this one.
pub(super) fn last_member_behind<'a>(
    place: &'a PodPlace,
    reading: &ClusterReading,
) -> Option<&'a String> {
    let view = reading.view()?;

    place.later_pods.iter().find(|pod| {
        let mut members = view.members.iter().filter(|member| member.node == **pod);
        members.any(|member| !matches!(Standing::of(reading, member.host_id), Standing::Left))
    })
}

/// Returns the effects of the decommission, or else all reasons against it.
pub(super) fn may_leave(
    place: &PodPlace,
    reading: &ClusterReading,
    host: Uuid,
    object: Option<&Group0Upgrade>,
) -> Result<Vec<String>, Vec<String>> {
    let pod = &place.pod;
    let Some(view) = reading.view() else {
        return Err(vec!["No node can be read. `kubectl group0 health` says why.".into()]);
    };
    if view.member(host).is_none_or(|member| member.state.is_dead()) {
        return Err(vec![format!(
            "Its node is down, and only a running node can leave. Start it. If it is permanently \
             lost, run `kubectl group0 recover --lost {pod}`."
        )]);
    }

    let mut reasons = Vec::new();
    if let Some(last) = last_member_behind(place, reading) {
        reasons.push(format!("A StatefulSet removes its last pod first, so begin with {last}."));
    }
    if let Some(status) = object.and_then(|object| object.status.as_ref())
        && matches!(
            status.phase,
            Phase::Rolling
                | Phase::Forming
                | Phase::Synchronizing
                | Phase::Cancelling
                | Phase::Recovering
        )
    {
        reasons.push(format!(
            "The Group0Upgrade is in the phase {}. Let that end first: `kubectl group0 status` shows it.",
            status.phase
        ));
    }

    let findings = &findings::of(&view, STUCK_AFTER);
    let levels = &[Consistency::Quorum, Consistency::LocalQuorum];
    let verdict =
        StopCheck { view: &view, findings, levels, ignored: &[], allowed: &[] }.removal(host);
    reasons.extend(verdict.reasons.iter().map(StopReason::while_waiting));
    if !reasons.is_empty() {
        return Err(reasons);
    }

    let mut effects = vec![
        "The node hands its data to the others, and leaves group 0. It can never return."
            .to_owned(),
    ];
    if reading.cluster_facts.pods.get(&place.pod).is_some_and(|pod| pod.is_own_seed) {
        effects.push(format!(
            "WARNING: {} is a seed. Once its pod is gone, that name no longer resolves, and no new \
             node can start. Older releases then restart no member either. Remove it from the seeds \
             before you lower replicas.",
            place.pod
        ));
    }
    effects.extend(verdict.covers);
    effects.extend(
        verdict.warnings.into_iter().map(|warning| format!("Not checked: {}", warning.message)),
    );
    Ok(effects)
}
