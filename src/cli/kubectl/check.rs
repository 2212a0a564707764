//! `kubectl group0 check`: reports whether a cluster is ready for the upgrade. For clusters of
//! `group0-node` it shows the operator's results of the safety checks (guards). For ScyllaDB it
//! does the same as `group0-operator check`.

use super::{
    advice,
    args::Target,
    change::{self, command},
    place::Cluster,
};
use crate::{
    cli::{
        check::{self, pods::Namespace},
        terminal::{self, Output, text_width, wrapped},
    },
    dialect::profile,
    model::{
        crd::{ClusterRef, Group0Upgrade, Phase},
        error::Error,
    },
    platform::kubernetes::credentials::Stored,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use std::{fmt::Write as _, time::Duration};

/// How long one answer of a node may take.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// Checks the cluster. Returns the exit code of `group0-operator check`.
pub async fn run(cluster: &Cluster, target: &Target) -> Result<u8, Error> {
    let object = match target.name {
        Some(_) => Some(cluster.find(target).await?),
        None => cluster.only_if_known().await?,
    };
    match object {
        Some(object) if profile(object.spec.cluster_ref.dialect).has_guards => {
            let (code, text) = of_guards(&object, Timestamp::now(), text_width());
            terminal::write(&text);
            Ok(code)
        }
        object => of_database(cluster, object.as_ref()).await,
    }
}

/// Queries the ScyllaDB nodes of the namespace, with the ports, the login and the certificates of
/// the upgrade.
async fn of_database(cluster: &Cluster, object: Option<&Group0Upgrade>) -> Result<u8, Error> {
    let reference = object.map(|object| &object.spec.cluster_ref);
    let plain = ClusterRef::new(Vec::new());
    let named = reference.unwrap_or(&plain);
    let stored = Stored::read(&cluster.client, &cluster.namespace, named).await;
    let access = stored.and_then(|it| it.access(named, ANSWER_MAX)).map_err(Error::failure)?;
    let sets = reference.map(|reference| reference.stateful_sets.clone());
    let namespace =
        Namespace::new(cluster.client.clone(), &cluster.namespace, sets).by(&cluster.choice);
    let reports = check::of_namespace(&namespace, &access).await.map_err(|error| match object {
        Some(_) => error,
        None => Error::mistake(format!(
            "{error}; to check a cluster of group0-node, create a Group0Upgrade for it, with \
             dryRun: true"
        )),
    })?;
    check::print_all(&reports, Output::Text)
}

/// Returns the exit code, and the result of each guard as far as the operator has published it.
pub fn of_guards(object: &Group0Upgrade, now: Timestamp, width: usize) -> (u8, String) {
    let status = object.status.clone().unwrap_or_default();
    let is_refused = change::refusing(&status.blocked_by).is_some();
    let has_passed = status.preflight_passed_at.is_some() || status.point_of_no_return_at.is_some();
    let (code, verdict) = match status.phase {
        _ if status.observed_generation < 1 => {
            (2, "no operator has reconciled this upgrade yet, so readiness is unknown")
        }
        _ if change::lacks_quorum(&status) => (1, "group 0 has no quorum, so schema changes fail"),
        Phase::Complete => (0, "the upgrade is complete, so no guard is checked any more"),
        _ if is_refused => (1, "a guard refuses"),
        Phase::Preflight => (1, "not every guard has passed yet"),
        Phase::Pending | Phase::Paused | Phase::Cancelling | Phase::Cancelled | Phase::Failed
            if !has_passed =>
        {
            (2, "the guards are not checked in this phase, so readiness is unknown")
        }
        _ => (0, "every guard that was checked has passed"),
    };
    let mut text = format!("{}: {verdict} (phase {})\n", object.name_any(), status.phase);
    if !status.blocked_by.is_empty() {
        let reason = format!("{}: {}", status.blocked_by, status.message);
        let _ = write!(text, "\n{}", wrapped(&reason, "", "  ", width));
    }
    if !status.plan.is_empty() {
        text += "\n";
        text.extend(status.plan.iter().map(|line| wrapped(line, "- ", "  ", width)));
    }
    for advice in advice::of(object, now).into_iter().filter(|_| code > 0) {
        let command = advice.command.map_or_else(String::new, |command| format!(":\n  {command}"));
        let _ = writeln!(text, "\nto do: {}{command}", advice.text);
    }
    if code == 2 {
        let _ = writeln!(text, "\nto see more:\n  {}", command(object, "status"));
    }
    (code, text)
}
