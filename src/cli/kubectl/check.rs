//! `kubectl group0 check`: reports whether a cluster is ready for the upgrade. For clusters of
//! `group0-node` it shows the operator's results of the safety checks (guards). For ScyllaDB it
//! does the same as `group0-operator check`.

use super::{
    args::Target,
    change::{self, command},
    place::Cluster,
    view,
};
use crate::{
    cli::{
        check,
        connection::{pods::Namespace, source::Source},
        terminal::{self, Output, text_width, wrapped},
    },
    client::scylla::ask::Access,
    crd::{Group0Upgrade, Phase, ScyllaAccess},
    error::Error,
    group0_node::guard,
    kubernetes::api::{credentials::Stored, node_credentials},
    reconcile::database::profile,
};
use kube::ResourceExt as _;
use std::{fmt::Write as _, time::Duration};

/// How long one answer of a node may take, unless `spec.deadlines.rpc` allows more.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// Checks the cluster. Returns the exit code of `group0-operator check`.
pub async fn run(cluster: &Cluster, target: &Target) -> Result<u8, Error> {
    match object(cluster, target).await? {
        Some(object) if profile(object.spec.cluster_ref.dialect).has_guards => {
            let (code, text) = of_guards(&object, text_width());
            terminal::write(&text);
            if let Some(doubt) = super::presence::doubt(cluster, &object).await {
                eprintln!("warning: {doubt}");
            }
            Ok(code)
        }
        object => check::of_source(source(cluster, object.as_ref()).await?, Output::Text)
            .await
            .map_err(|error| match object {
                Some(_) => error,
                None => Error::mistake(format!(
                    "{error}; to check a cluster of group0-node, create a Group0Upgrade for it, \
                     with dryRun: true"
                )),
            }),
    }
}

/// Returns the upgrade that the user means, if the namespace has one.
pub(super) async fn object(
    cluster: &Cluster,
    target: &Target,
) -> Result<Option<Group0Upgrade>, Error> {
    match target.name {
        Some(_) => cluster.find(target).await.map(Some),
        None => cluster.only_if_known().await,
    }
}

/// Returns the way to the nodes of the namespace, with the ports, the login and the certificates of
/// the upgrade. Pods of `group0-node` get the login that they mount.
pub(super) async fn source(
    cluster: &Cluster,
    object: Option<&Group0Upgrade>,
) -> Result<Source, Error> {
    let reference = object.map(|object| &object.spec.cluster_ref);
    let limit = object.map_or(ANSWER_MAX, |it| ANSWER_MAX.max(it.spec.deadlines.rpc.into()));

    // The certificate of a `group0-node` is that of its Admin service.
    let mut access = match reference.filter(|it| !profile(it.dialect).has_guards) {
        Some(named) => {
            let stored = Stored::read(&cluster.client, &cluster.namespace, named).await;
            stored.and_then(|it| it.access(named, limit)).map_err(Error::failure)?
        }
        None => Access { limit, ..plain_access() },
    };
    let sets = reference.map(|reference| reference.stateful_sets.clone());
    if access.login.is_none() {
        let login = node_credentials::find(&cluster.client, &cluster.namespace, sets.as_deref());
        access.login = login.await.map_err(Error::failure)?;
    }

    let mut namespace =
        Namespace::new(&cluster.api_server, cluster.client.clone(), &cluster.namespace, sets)?;
    if let Some(reference) = reference {
        namespace = namespace.with_container(reference.container.clone());
    }

    let mut source = Source::of_namespace(namespace.by(&cluster.choice), access);
    source.own_hosts = object.map_or_default(Group0Upgrade::own_hosts);
    source.client_needs = object.map(|object| object.spec.client_needs());
    Ok(source)
}

/// Returns the usual ports, without a login.
pub(super) fn plain_access() -> Access {
    let ScyllaAccess { cql_port, api_port, .. } = ScyllaAccess::default();
    Access { login: None, tls: None, cql_port, api_port, limit: ANSWER_MAX }
}

/// Returns the exit code, and the result of each guard as far as the operator has published it.
pub fn of_guards(object: &Group0Upgrade, width: usize) -> (u8, String) {
    let status = object.status.clone().unwrap_or_default();
    let is_refused = guard::refusing(&status.blocked_by).is_some();
    let has_passed = status.preflight_passed_at.is_some() || status.point_of_no_return_at.is_some();
    let (code, verdict) = match status.phase {
        _ if status.observed_generation < 1 => {
            (2, "no operator has reconciled this upgrade yet, so readiness is unknown")
        }
        _ if change::lacks_quorum(&status) => (1, "group 0 has no quorum, so schema changes fail"),
        Phase::Complete => (0, "the upgrade is complete, so no preflight check runs any more"),
        _ if is_refused => (1, "a preflight check fails"),
        Phase::Preflight => (1, "not every preflight check has passed yet"),
        Phase::Pending | Phase::Paused | Phase::Cancelling | Phase::Cancelled | Phase::Failed
            if !has_passed =>
        {
            (2, "the preflight checks do not run in this phase, so readiness is unknown")
        }
        _ => (0, "every preflight check that ran has passed"),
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
    for advice in view::advice(object).into_iter().filter(|_| code > 0) {
        let command = advice.command.map_or_else(String::new, |command| format!(":\n  {command}"));
        let _ = writeln!(text, "\nto do: {}{command}", advice.text);
    }
    if code == 2 {
        let _ = writeln!(text, "\nto see more:\n  {}", command(object, "status"));
    }
    (code, text)
}
