//! Reads the `scylla.yaml` with which each pod would start. A cache could hide a revert, so each reconcile of a
//! procedure asks the API server.

use super::{observed::Reader, settings::SharedFile};
use crate::model::{
    crd::Group0Upgrade,
    observe::{Hosting, Inspection},
};
use futures::future::join_all;
use kube::Client;
use std::sync::Arc;

pub(super) async fn add(
    client: &Client,
    reader: &Reader,
    object: &Group0Upgrade,
    hosting: &mut Hosting,
) {
    let (spec, journal) = (&object.spec, object.status.as_ref().and_then(|it| it.journal.as_ref()));
    let last = journal.and_then(|it| it.database_recovery.as_ref());
    let recovers = last.is_some_and(|it| it.ended_at.is_none())
        || spec
            .recovery
            .approved_plan_hash
            .as_ref()
            .is_some_and(|hash| last.is_none_or(|it| it.plan_hash != *hash));
    if spec.dry_run || (!recovers && journal.is_some_and(|it| it.completed_at.is_some())) {
        return;
    }
    let read = async |name: &String| {
        let set = reader.set(name).ok()?;
        let file = SharedFile::of(client, (&set, &spec.cluster_ref), false).ok()?;
        Some(file.configuration().await?.map(Arc::new))
    };
    let files = join_all(spec.cluster_ref.stateful_sets.iter().map(read)).await;
    for (pod, home) in &mut hosting.homes {
        home.inspection = Some(Inspection {
            configuration: files.get(pod.rack).cloned().flatten(),
            ..Inspection::default()
        });
    }
}
