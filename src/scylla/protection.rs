//! Answers "what is guarded?" for a cluster of pods: its images, settings, clients, drains and
//! recovery. The status of a rollout and `check` give the same lines, and each gap has its fix.

use super::{
    cluster::layout_reasons::{NAME_CONTAINER, REMOVE_HOOK},
    facts::cluster::ClusterFacts,
    findings::{finding::Finding, storage},
    instance::{FileSource, Layout, Server, Updater, User, Webhook},
    procedure::pods::without_rollout,
    release::Release,
};
use crate::{
    crd::Protection,
    plan::finding::{Code, Severity},
    stored::request::Target,
    text::{listed, shell_word},
};

/// The facts that no pod shows.
pub(crate) struct Setup {
    pub webhook: Webhook,
    pub clients: Clients,
    /// The reason why the operator's login or a node's release prevents a recovery.
    pub unprepared: Option<String>,
}

/// Whether a rollout can count the requests of clients.
pub(crate) enum Clients {
    Counted,
    /// `watchSeconds` is 0.
    Ignored,
    /// The text says why the metrics cannot be read.
    Unreadable(String),
    /// Only the operator reaches the metrics, or it has not tried yet.
    Untried,
}

/// A pod whose template has been understood.
struct Pod<'a> {
    name: &'a str,
    layout: &'a Layout,
    next: &'a Server,
    running: Option<Release>,
}

const IMAGES: &str = Protection::IMAGES;
const SETTINGS: &str = "settings";
const CLIENTS: &str = "clients";
const DRAINS: &str = "drains";
const RECOVERY: &str = "recovery";

/// Returns a line for each gap, and one for each subject that has none. `findings` are those of
/// `health`.
pub(crate) fn of(
    cluster_facts: &ClusterFacts,
    findings: &[Finding],
    setup: &Setup,
) -> Vec<Protection> {
    let mut pods = Vec::new();
    for (name, facts) in &cluster_facts.pods {
        let Some(layout) = &facts.layout else { continue };
        let next = match &layout.next {
            Ok(next) => next,
            Err(reason) => {
                return vec![unguarded("everything", reason, NAME_CONTAINER)];
            }
        };

        let node = cluster_facts.nodes.iter().find(|node| node.name == *name);
        let running = node.and_then(|node| node.answer.as_ref().ok()?.version.parse().ok());
        pods.push(Pod { name, layout, next, running });
    }
    if pods.is_empty() {
        return Vec::new();
    }

    let subjects = [
        (IMAGES, image_gaps(&pods), images(&pods)),
        (SETTINGS, setting_gaps(&pods), settings(&pods)),
        (CLIENTS, Vec::from_iter(client_gap(&pods, &setup.clients)), clients(&setup.clients)),
        (DRAINS, drain_gaps(&pods, &setup.webhook), "the webhook checks each eviction".into()),
        (
            RECOVERY,
            recovery_gaps(cluster_facts, &pods, findings, setup),
            "`kubectl group0 recover` can run".into(),
        ),
    ];

    let mut lines = Vec::new();
    for (subject, gaps, message) in subjects {
        if gaps.is_empty() {
            lines.push(Protection { subject: subject.into(), guarded: true, message, fix: None });
        }

        // The pods of one StatefulSet have the same gaps.
        for line in gaps {
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
    }

    lines
}

/// Returns the line of an object that has neither switched rollouts on, nor declined them.
pub(crate) fn without_rollouts() -> Protection {
    let cause = "this object checks no change of an image or a setting";
    let fix = "Set spec.rollout to {enabled: true, requireClients: true}. The operator then \
                restarts each outdated pod. To decline, set spec.rollout.enabled to false.";
    unguarded(IMAGES, cause, fix)
}

fn unguarded(subject: &str, cause: &str, fix: &str) -> Protection {
    let message = cause.trim_end_matches('.').into();
    Protection { subject: subject.into(), guarded: false, message, fix: Some(fix.into()) }
}

fn images(pods: &[Pod<'_>]) -> String {
    if pods.iter().any(|pod| pod.layout.is_managed()) {
        return "a new release is held at a pod that crashes, and before the last pod".into();
    }

    let mut text =
        "a new release gets a snapshot, a drain, and an approval before its last pod".to_owned();

    let is_last_of_root = |release: Release| release.series() == (2025, 1);
    if pods
        .iter()
        .any(|pod| pod.next.user == User::OfImage && pod.running.is_some_and(is_last_of_root))
    {
        text += ". The official images after 2025.1 do not run as root";
    }

    text
}

fn image_gaps(pods: &[Pod<'_>]) -> Vec<Protection> {
    let updaters = pods.iter().filter_map(updater_gap);
    updaters.chain(pods.iter().filter_map(release_gap)).collect()
}

fn updater_gap(pod: &Pod<'_>) -> Option<Protection> {
    let Layout { namespace, set, .. } = pod.layout;

    match pod.layout.updater {
        Updater::Nobody | Updater::HeldScyllaOperator => None,
        Updater::Kubernetes => {
            let patch = without_rollout("kubectl", &shell_word(namespace), pod.name);
            Some(unguarded(
                IMAGES,
                &format!("Kubernetes rolls each change of the StatefulSet {set} out by itself"),
                &format!("Set the updateStrategy OnDelete in Git, after `{patch}`."),
            ))
        }
        Updater::ScyllaOperator => Some(unguarded(
            IMAGES,
            "group0 cannot pause a rollout of scylla-operator",
            "Add readinessGates: [{conditionType: group0.dev/rollout}] to the ScyllaCluster, once \
             the Group0Upgrade exists.",
        )),
    }
}

/// Finds an image with which a mere restart can bring another release.
fn release_gap(pod: &Pod<'_>) -> Option<Protection> {
    let claimed = pod.next.release.as_ref().map(|release| release.parse::<Target>());
    let is_current = pod.layout.is_outdated == Ok(false);

    let cause = match (claimed, pod.running) {
        (Err(reason), _) => reason.clone(),
        (Ok(Ok(target)), Some(running)) if is_current && !target.is(running) => {
            format!("the template names {target}, but a node runs {running}")
        }
        (Ok(Ok(target)), _) if target.patch.is_none() => {
            format!("the tag {target} names no patch release")
        }
        (Ok(_), _) => return None,
    };

    Some(unguarded(
        IMAGES,
        &format!(
            "{cause}. A restart can give one pod a new release without a snapshot. The next pod \
             then waits for your approval"
        ),
        "Give the image the tag of its full release. Beside a digest or a tag of your own, keep \
         the annotation group0.dev/release of the pod template up to date.",
    ))
}

fn settings(pods: &[Pod<'_>]) -> String {
    let mut sources = vec!["the pod template".to_owned()];

    for pod in pods {
        let file = match &pod.layout.file {
            FileSource::Mounted(map) | FileSource::Copied(map) => {
                Some(format!("scylla.yaml in {map}"))
            }
            FileSource::Image | FileSource::Elsewhere(_) | FileSource::Unread(_) => None,
        };
        let checksum =
            pod.next.checksum.as_ref().map(|key| format!("what the annotation {key} covers"));

        for source in file.into_iter().chain(checksum) {
            if !sources.contains(&source) {
                sources.push(source);
            }
        }
    }

    format!("one pod at a time gets a change of {}", listed(&sources))
}

fn setting_gaps(pods: &[Pod<'_>]) -> Vec<Protection> {
    if pods.iter().any(|pod| pod.layout.is_managed()) {
        let cause =
            "scylla-operator restarts the pods for a setting, and only a new release is held";
        return vec![unguarded(SETTINGS, cause, TRY_ELSEWHERE)];
    }

    let mut gaps = Vec::new();
    for pod in pods {
        if pod.layout.updater == Updater::Kubernetes {
            let cause = format!("the StatefulSet {} has RollingUpdate", pod.layout.set);
            gaps.push(unguarded(SETTINGS, &cause, "Set OnDelete, as for images."));
        }
        gaps.extend(source_gap(pod));
    }

    gaps
}

const TRY_ELSEWHERE: &str = "Try each change on another cluster first.";

fn source_gap(pod: &Pod<'_>) -> Option<Protection> {
    if let FileSource::Unread(reason) = &pod.layout.file {
        return Some(unguarded(
            SETTINGS,
            &format!("scylla.yaml cannot be read: {reason}"),
            "The operator gets that permission from its chart, with scylla.portForward=true.",
        ));
    }
    if pod.layout.unwatched.is_empty() || pod.next.checksum.is_some() {
        return None;
    }

    let file = match &pod.layout.file {
        FileSource::Elsewhere(volume) => {
            format!("scylla.yaml comes from {volume}, which is not a ConfigMap. ")
        }
        _ => String::new(),
    };
    Some(unguarded(
        SETTINGS,
        &format!(
            "{file}No rollout follows a change of {}, and any restart applies it",
            listed(&pod.layout.unwatched)
        ),
        "Put a checksum of that content into an annotation of the pod template, such as \
         checksum/config.",
    ))
}

fn clients(clients: &Clients) -> String {
    let condition = match clients {
        Clients::Untried => ", if the operator gets metrics from port 9180",
        _ => "",
    };

    format!("a rollout halts when requests fail on a changed pod{condition}. That needs clients")
}

fn client_gap(pods: &[Pod<'_>], clients: &Clients) -> Option<Protection> {
    if pods.iter().any(|pod| pod.layout.is_managed()) {
        let cause = "under scylla-operator, no request of a client is counted";
        return Some(unguarded(
            CLIENTS,
            cause,
            "Watch your applications before you approve the last pod.",
        ));
    }

    if let Some(pod) = pods.iter().find(|pod| pod.layout.updater == Updater::Kubernetes) {
        let cause = format!("the RollingUpdate of {} waits for no client", pod.layout.set);
        return Some(unguarded(CLIENTS, &cause, "Set OnDelete, as for images."));
    }

    match clients {
        Clients::Counted | Clients::Untried => None,
        Clients::Ignored => Some(unguarded(
            CLIENTS,
            "spec.rollout.watchSeconds is 0, so failing requests halt nothing",
            "Remove that field.",
        )),
        Clients::Unreadable(reason) => Some(unguarded(
            CLIENTS,
            &format!("{reason}, so a rollout would stop no pod"),
            "Open prometheus_port to the operator, or set spec.rollout.watchSeconds to 0.",
        )),
    }
}

fn drain_gaps(pods: &[Pod<'_>], webhook: &Webhook) -> Vec<Protection> {
    const ENABLE: &str =
        "Install the operator's chart for this namespace, and leave evictionWebhook.enabled on.";
    const OPEN: &str = "Let the API server reach the operator's pods at the chart's \
                        evictionWebhook.port, which is 10250 by default.";
    const VOUCH: &str = "If it never decommissions the node, give the StatefulSet the annotation \
                         group0.dev/safe-stop-hook=true.";

    let mut gaps = match webhook {
        Webhook::Reached => Vec::new(),
        Webhook::Unreached(outcome) => {
            let cause = format!(
                "the API server does not reach the webhook: the dry run of an eviction {outcome}"
            );
            vec![unguarded(DRAINS, &cause, OPEN)]
        }
        Webhook::Off => {
            let cause =
                "no webhook checks evictions, so a drain can stop any pod, and give it any change";
            vec![unguarded(DRAINS, cause, ENABLE)]
        }
        Webhook::Unknown(reason) => {
            vec![unguarded(
                DRAINS,
                &format!("it is unknown whether the webhook is on: {reason}"),
                ENABLE,
            )]
        }
    };

    for pod in pods {
        let hook = pod.layout.decommissioning_container().or(pod.next.decommissioning_container());
        if let Some(container) = hook {
            let cause = format!(
                "a stop hook of the container {container} decommissions the node, so no rollout \
                 and no drain may stop it"
            );
            gaps.push(unguarded(DRAINS, &cause, REMOVE_HOOK));
        } else if let Err(reason) = &pod.next.stop_hook {
            gaps.push(unguarded(DRAINS, reason, VOUCH));
        }
    }

    gaps
}

fn recovery_gaps(
    cluster_facts: &ClusterFacts,
    pods: &[Pod<'_>],
    findings: &[Finding],
    setup: &Setup,
) -> Vec<Protection> {
    if pods.iter().all(|pod| pod.running.is_none()) {
        return vec![unguarded(RECOVERY, "no node answers", "`kubectl group0 health` says why.")];
    }

    // Without a majority, `health` looks for no obstacle, so their absence proves nothing.
    if findings.iter().any(|finding| finding.code == Code::QuorumLost) {
        let fix = "`kubectl group0 recover --dry-run` shows the plan, or each obstacle.";
        return vec![unguarded(RECOVERY, "the majority is lost already", fix)];
    }

    let mut gaps = Vec::new();
    for (_, finding) in storage::of_pods(cluster_facts) {
        gaps.push(unguarded(RECOVERY, &finding.message, &finding.remedy));
    }
    for finding in findings {
        if matches!(finding.code, Code::RecoveryObstacle | Code::NoRecovery) {
            gaps.push(unguarded(RECOVERY, &finding.message, &finding.remedy));
        }
    }

    // The findings have the causes that a release and `system_auth` give, too.
    if !findings.iter().any(prevents_recovery)
        && let Some(lack) = &setup.unprepared
    {
        let fix = "Give clusterRef.scylla.credentialsSecretRef the credentials of a superuser.";
        gaps.push(unguarded(RECOVERY, lack, fix));
    }

    gaps
}

/// A note only names a fact that cannot be judged.
fn prevents_recovery(finding: &Finding) -> bool {
    matches!(finding.code, Code::RecoveryObstacle | Code::NoRecovery)
        && finding.severity > Severity::Note
}
