//! Adds to the facts of outdated pods what the `Group0Upgrade` of their StatefulSet knows.

use crate::{
    crd::Group0Upgrade,
    error::api_error_text,
    kubernetes::api::{presence, upgrades},
    scylla::{
        facts::pod::PodFacts,
        instance::{Layout, Updater},
    },
};
use kube::{Client, ResourceExt as _};
use std::collections::{BTreeMap, BTreeSet};

/// Sends no request while all pods are current.
pub(super) async fn add(client: &Client, namespace: &str, pods: &mut BTreeMap<String, PodFacts>) {
    let sets: BTreeSet<_> = pods.values().filter_map(outdated).map(|it| it.set.clone()).collect();
    if sets.is_empty() {
        return;
    }

    let objects = list(client, namespace).await;
    for set in sets {
        let of_set = |object: &&Group0Upgrade| {
            object.spec.cluster_ref.stateful_sets.contains(&set) && object.rolls_out()
        };
        let object = objects.iter().flatten().filter(of_set).min_by_key(|it| it.spec.dry_run);
        let neglect = match &objects {
            Ok(_) => neglect(client, object).await,
            Err(why) => Some(format!("it is unknown whether an operator rolls it out: {why}")),
        };

        for pod in pods.values_mut() {
            let Some(layout) = outdated(pod).filter(|layout| layout.set == set) else { continue };
            if layout.updater == Updater::Nobody {
                pod.neglect.clone_from(&neglect);
            }
            pod.former_features = object.and_then(|object| former_features(object, pod));
        }
    }
}

fn outdated(pod: &PodFacts) -> Option<&Layout> {
    pod.layout.as_ref().filter(|layout| layout.is_outdated == Ok(true))
}

pub(super) async fn list(client: &Client, namespace: &str) -> Result<Vec<Group0Upgrade>, String> {
    match upgrades::list(client, Some(namespace)).await {
        // The operator does nothing for an object that cannot be read.
        Ok(list) => Ok(list.into_iter().filter_map(|listed| listed.object.ok()).collect()),
        // The CRD is not installed.
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(Vec::new()),
        Err(error) => Err(api_error_text(&error)),
    }
}

/// Says why this object does not roll its pods.
async fn neglect(client: &Client, object: Option<&Group0Upgrade>) -> Option<String> {
    let Some(object) = object else {
        return Some("no Group0Upgrade rolls its changes out".into());
    };

    let name = object.name_any();
    if object.spec.dry_run {
        return Some(format!("the Group0Upgrade {name} has dryRun"));
    }
    if object.status.is_none() {
        return Some(format!("no operator has reconciled the Group0Upgrade {name}"));
    }

    presence::absence(client, object).await
}

fn former_features(object: &Group0Upgrade, pod: &PodFacts) -> Option<usize> {
    let rollout = object.status.as_ref()?.journal.as_ref()?.rollout.as_ref()?;
    rollout.history.features.get(pod.next_release.as_ref()?).copied()
}
