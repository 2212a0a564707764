//! Finds the `Group0Upgrade` of the cluster, or creates it.

use super::{dry_run, group0_node, setup};
use crate::{
    cli::kubectl::{args::RecoverArguments, place::Cluster, write},
    crd::{ATTENDED_UNTIL, Dialect, Group0Upgrade, PERSON, ScyllaAccess},
    error::Error,
    kubernetes::{
        api::upgrades,
        observe::{database, scylla_operator::CLUSTER_LABEL},
    },
    scylla::container,
    text::listed,
};
use k8s_openapi::{
    api::apps::v1::StatefulSet,
    jiff::{SignedDuration, Timestamp},
};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, Patch, PatchParams, PostParams},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// After the end of this command, the status asks for a person within this time.
const ATTENDED_FOR: SignedDuration = SignedDuration::from_mins(1);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    Found,
    Created,
    /// The cluster has never had an operator.
    CreatedWithCrd,
    /// It belongs to a dry run.
    InMemory,
}

/// Returns the object, with the login and the certificates of the arguments. A dry run gets a copy, or
/// an object that exists only in memory.
pub(super) async fn find(
    cluster: &Cluster,
    arguments: &RecoverArguments,
) -> Result<(Group0Upgrade, Origin), Error> {
    let failed = |error| cluster.failure(&error);
    let found = match &arguments.name {
        Some(name) => match cluster.upgrades().get(name).await {
            Err(kube::Error::Api(status)) if status.code == 404 => None,
            found => Some(found.map_err(failed)?),
        },
        None => cluster.only_if_known().await?,
    };

    let mut object = if let Some(object) = found {
        object
    } else {
        let (new, runs_group0_node) = describe(cluster, arguments).await?;
        match with_same_racks(cluster, &new).await? {
            Some(object) => object,
            None if runs_group0_node => {
                return Err(Error::mistake(format!(
                    "{} runs group0-node, which only an installed operator can recover. Create a \
                     Group0Upgrade for it, as `helm get notes` shows, and run this command again",
                    new.name_any()
                )));
            }
            None if arguments.dry_run => return Ok((new, Origin::InMemory)),
            None => return create(cluster, &new).await,
        }
    };

    if object.spec.cluster_ref.dialect == Dialect::Group0 {
        group0_node::refuse_options_of_scylla(arguments, &object)?;
        return Ok((object, Origin::Found));
    }

    let patch = json!({"clusterRef": access(arguments)});
    if arguments.dry_run {
        dry_run::edit(&mut object, &patch)?;
        return Ok((object, Origin::InMemory));
    }

    Ok((write::patch(cluster, &object, None, &patch).await.map_err(failed)?, Origin::Found))
}

/// Returns a new object for the StatefulSets that the arguments mean, and whether they run `group0-node`.
async fn describe(
    cluster: &Cluster,
    arguments: &RecoverArguments,
) -> Result<(Group0Upgrade, bool), Error> {
    let sets = Api::<StatefulSet>::namespaced(cluster.client.clone(), &cluster.namespace);
    let sets = sets.list(&ListParams::default()).await.map_err(|error| cluster.failure(&error))?;
    let (name, (container, racks)) = choose(&sets.items, arguments, &cluster.namespace)?;

    let mut chosen = sets.items.iter().filter(|set| racks.contains(&set.name_any()));
    let runs_group0_node = chosen.any(|set| database::of(set) == Some(Dialect::Group0));

    let mut reference = access(arguments);
    reference["dialect"] = json!(Dialect::ScyllaDb);
    reference["container"] = json!(container);
    reference["statefulSets"] = json!(racks);

    // This object serves a recovery, so it must begin no rollout afterwards.
    let spec = json!({"clusterRef": reference, "rollout": {"enabled": false}});
    let spec = serde_json::from_value(spec).map_err(|error| Error::mistake(error.to_string()))?;

    let mut object = Group0Upgrade::new(&name, spec);
    object.metadata.namespace = Some(cluster.namespace.clone());
    object.metadata.generation = Some(1);
    Ok((object, runs_group0_node))
}

/// Returns the stored object that has one of the StatefulSets of this one.
async fn with_same_racks(
    cluster: &Cluster,
    new: &Group0Upgrade,
) -> Result<Option<Group0Upgrade>, Error> {
    let stored = match upgrades::list(&cluster.client, Some(&cluster.namespace)).await {
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(None),
        list => list.map_err(|error| cluster.failure(&error))?,
    };

    let racks = &new.spec.cluster_ref.stateful_sets;
    let same = stored
        .into_iter()
        .find(|listed| listed.stateful_sets.iter().any(|set| racks.contains(set)));
    same.map(|listed| listed.object.map_err(Error::failure)).transpose()
}

async fn create(cluster: &Cluster, new: &Group0Upgrade) -> Result<(Group0Upgrade, Origin), Error> {
    let origin =
        if setup::install_crd(cluster).await? { Origin::CreatedWithCrd } else { Origin::Created };

    let parameters = PostParams { field_manager: Some(PERSON.into()), ..PostParams::default() };
    let created = cluster.upgrades().create(&parameters, new).await;
    Ok((created.map_err(|error| cluster.failure(&error))?, origin))
}

/// Reads the object again, and tells the operator that this command still runs.
pub(super) async fn attend(
    cluster: &Cluster,
    object: &Group0Upgrade,
) -> Result<Group0Upgrade, Error> {
    let (object, now) = (cluster.reread(object).await?, Timestamp::now());
    let until = object.annotations().get(ATTENDED_UNTIL).and_then(|text| text.parse().ok());

    // A write during an action would keep the operator from storing its outcome.
    let is_idle = object.status.as_ref().is_some_and(|status| status.intents.is_empty());
    if is_idle && until < Some(now + ATTENDED_FOR / 2) {
        let mark = json!({"metadata": {"resourceVersion": object.resource_version(), "annotations": {ATTENDED_UNTIL: now + ATTENDED_FOR}}});
        let parameters =
            PatchParams { field_manager: Some(PERSON.into()), ..PatchParams::default() };
        // The mark only words the status, and the next call tries again.
        drop(cluster.upgrades().patch(&object.name_any(), &parameters, &Patch::Merge(mark)).await);
    }

    Ok(object)
}

/// Returns those fields of `clusterRef` that the arguments give.
fn access(arguments: &RecoverArguments) -> Value {
    let mut reference = json!({});
    if let Some(name) = &arguments.tls_secret {
        reference["tlsSecretRef"] = json!(name);
    }

    let fields = [
        ("credentialsSecretRef", json!(arguments.credentials_secret)),
        ("caConfigMapRef", json!(arguments.ca_config_map)),
        ("cqlPort", json!(arguments.cql_port)),
    ];

    for (field, value) in fields.into_iter().filter(|(_, value)| !value.is_null()) {
        reference["scylla"][field] = value;
    }

    reference
}

/// Returns the name of the cluster, the container of its servers, and its StatefulSets.
fn choose(
    sets: &[StatefulSet],
    arguments: &RecoverArguments,
    namespace: &str,
) -> Result<(String, (String, Vec<String>)), Error> {
    let port = arguments.cql_port.unwrap_or(ScyllaAccess::default().cql_port);
    let named: Vec<_> = arguments.name.iter().flat_map(|names| names.split(',')).collect();

    let mut clusters = BTreeMap::new();
    for set in sets {
        let Some(spec) = &set.spec else { continue };
        let pod = spec.template.spec.as_ref();
        let Some(pod) = pod.filter(|pod| container::has_server(pod, port)) else { continue };

        // Without a clear choice, the operator asks for the name.
        let server = container::server(pod, container::CONTAINER, port);
        let server = server.map_or(container::CONTAINER, |server| &server.name);

        let entry = clusters.entry(cluster_of(set, sets));
        let (_, racks) = entry.or_insert_with(|| (server.to_owned(), Vec::new()));
        racks.push(set.name_any());
    }

    let known: Vec<_> = clusters.keys().cloned().collect();
    let find = |wanted: &&str| {
        clusters
            .iter()
            .find(|(name, (_, racks))| name == wanted || racks.iter().any(|rack| rack == wanted))
    };
    let chosen: Option<BTreeMap<_, _>> = if named.is_empty() && known.len() == 1 {
        Some(clusters.iter().collect())
    } else {
        named.iter().map(find).collect()
    };

    if let Some(chosen) = chosen
        && let Some((name, (container, _))) = chosen.first_key_value()
    {
        let racks = chosen.values().flat_map(|(_, racks)| racks).cloned().collect();
        return Ok(((*name).clone(), (container.clone(), racks)));
    }

    Err(Error::mistake(if known.is_empty() {
        format!(
            "the namespace {namespace} has no StatefulSet of ScyllaDB. Choose another one with -n"
        )
    } else {
        format!(
            "name a cluster of the namespace {namespace}: {}. If several of these are the racks of \
             one cluster, name them all, separated by commas",
            listed(&known)
        )
    }))
}

/// Plain StatefulSets that share their governing Service are the racks of one cluster.
fn cluster_of(set: &StatefulSet, all: &[StatefulSet]) -> String {
    let service =
        |set: &StatefulSet| set.spec.as_ref()?.service_name.clone().filter(|name| !name.is_empty());
    let is_shared = all.iter().filter(|other| service(other) == service(set)).count() > 1;

    match (set.labels().get(CLUSTER_LABEL), service(set)) {
        (Some(name), _) => name.clone(),
        (None, Some(name)) if is_shared => name,
        (None, _) => set.name_any(),
    }
}
