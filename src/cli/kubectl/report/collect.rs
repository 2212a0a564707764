//! Reads what a report contains. What cannot be read is named in the report and stops nothing.

use super::{
    fields::{self, Fields},
    objects::{Listed, Objects},
    redact::Redactor,
};
use crate::{
    cli::{
        kubectl::{place::Cluster, screen, view::View},
        terminal::{Colours, Layout, WIDTH},
    },
    client::{rest::Connection, route::Route},
    crd::Group0Upgrade,
    error::api_error_text,
    kubernetes::observe::server_container::container_of,
    reconcile::database::profile,
};
use futures::{StreamExt as _, stream};
use k8s_openapi::{
    api::core::v1::{Node, Pod},
    jiff::Timestamp,
};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, LogParams},
};
use serde::Serialize;
use std::{collections::BTreeSet, time::Duration};

/// The operator's container, as the chart names it.
const OPERATOR_CONTAINER: &str = "operator";
/// The label of the operator's pods, which the chart sets.
const OPERATOR: &str = "app.kubernetes.io/name=group0-operator";
/// The most lines of a log. The last ones matter.
const LOG_LINES_MAX: i64 = 5000;
/// The most bytes of a log.
const LOG_BYTES_MAX: i64 = 4 << 20;
/// How many logs and nodes are read at the same time.
const AT_ONCE: usize = 8;
/// How long the answer of a node may take.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// The content of a report. Every text has passed the redactor.
#[derive(Debug, Default)]
pub struct Collected {
    /// Name and text of each file.
    pub files: Vec<(String, String)>,
    /// The parts that could not be read, each with the reason.
    pub missing: Vec<String>,
    pub redactor: Redactor,
}

impl Collected {
    /// Adds these fields of objects as YAML, or why the objects cannot be read.
    fn objects<K: Serialize>(&mut self, name: &str, objects: &Listed<K>, listed: Fields) {
        let text = objects.as_ref().map_err(String::clone).and_then(|objects| {
            let mut value = serde_json::to_value(objects).map_err(|error| error.to_string())?;
            fields::retain(&mut value, listed);
            self.redactor.strings(&mut value);
            serde_saphyr::to_string(&value).map_err(|error| error.to_string())
        });
        self.add(name, text);
    }

    fn text(&mut self, name: &str, text: Result<String, String>) {
        let text = text.map(|text| self.redactor.text(&text));
        self.add(name, text);
    }

    fn add(&mut self, name: &str, text: Result<String, String>) {
        match text {
            Ok(text) => self.files.push((name.to_owned(), text)),
            Err(why) => self.missing.push(format!("{name}: {}", self.redactor.text(&why))),
        }
    }
}

/// Reads everything about this upgrade. Reads no Secret and no ConfigMap.
pub async fn collect(
    cluster: &Cluster,
    object: &Group0Upgrade,
    operator_namespace: Option<&str>,
) -> Collected {
    let mut found = Collected::default();
    let own = Objects::read(cluster, object).await;
    let operators = match operator_namespace {
        Some(name) => Api::<Pod>::namespaced(cluster.client.clone(), name),
        None => Api::all(cluster.client.clone()),
    };
    let operators = operators.list(&ListParams::default().labels(OPERATOR)).await;
    let operators = operators.map(|list| list.items).map_err(|error| api_error_text(&error));
    let pods = own.pods.as_deref().unwrap_or_default();
    let operating = operators.as_deref().unwrap_or_default();
    let kubernetes_nodes =
        hide_kubernetes_nodes(cluster, pods, operating, &mut found.redactor).await;

    let (now, layout) = (Timestamp::now(), Layout { width: WIDTH, colours: Colours::Off });
    found.text("status.txt", Ok(screen::text(&View::new(object, now), now, layout)));
    found.objects("group0upgrade.yaml", &Ok(vec![object]), fields::UPGRADE);
    found.objects("kubernetes-nodes.yaml", &kubernetes_nodes, fields::NODE);
    found.objects("pods.yaml", &own.pods, fields::POD);
    found.objects("operator-pods.yaml", &operators, fields::POD);
    found.objects("statefulsets.yaml", &own.sets, fields::STATEFUL_SET);
    found.objects("poddisruptionbudgets.yaml", &own.budgets, fields::BUDGET);
    found.objects("persistentvolumeclaims.yaml", &own.pvcs, fields::PVC);
    found.objects("events.yaml", &own.events, fields::EVENT);

    let mut texts =
        logs(cluster, pods, "logs", |pod| container_of(pod, &object.spec.cluster_ref)).await;
    texts.extend(logs(cluster, operating, "operator-logs", |_| OPERATOR_CONTAINER.into()).await);
    let nodes = pods.iter().map(|pod| node_status(cluster, object, pod.name_any()));
    texts.extend(stream::iter(nodes).buffered(AT_ONCE).collect::<Vec<_>>().await);
    for (name, text) in texts {
        found.text(&name, text);
    }
    found
}

/// Teaches the redactor the names of all Kubernetes nodes. Returns those that run the cluster's pods.
async fn hide_kubernetes_nodes(
    cluster: &Cluster,
    pods: &[Pod],
    operators: &[Pod],
    redactor: &mut Redactor,
) -> Listed<Node> {
    let kubernetes_node = |pod: &Pod| pod.spec.as_ref()?.node_name.clone();
    let used: BTreeSet<_> = pods.iter().filter_map(kubernetes_node).collect();
    for name in used.iter().cloned().chain(operators.iter().filter_map(kubernetes_node)) {
        redactor.hide(&name);
    }
    let nodes = Api::<Node>::all(cluster.client.clone()).list(&ListParams::default()).await;
    let mut nodes = nodes.map_err(|error| api_error_text(&error))?.items;
    for node in &nodes {
        redactor.hide(&node.name_any());
        let addresses = node.status.iter().flat_map(|status| status.addresses.iter().flatten());
        addresses.for_each(|address| redactor.hide(&address.address));
        node.labels().get("kubernetes.io/hostname").into_iter().for_each(|it| redactor.hide(it));
    }
    nodes.retain(|node| used.contains(&node.name_any()));
    Ok(nodes)
}

/// Reads the log of one container of each pod, and none of a sidecar. If the container has restarted,
/// also reads the log before that.
async fn logs(
    cluster: &Cluster,
    pods: &[Pod],
    folder: &str,
    container_of: impl Fn(&Pod) -> String,
) -> Vec<(String, Result<String, String>)> {
    let mut wanted = Vec::new();
    for pod in pods {
        let statuses = pod.status.iter().flat_map(|it| it.container_statuses.iter().flatten());
        for container in statuses.filter(|status| status.name == container_of(pod)) {
            let restarted = container.restart_count > 0;
            wanted.extend(
                [false, true].into_iter().filter(|former| !former || restarted).map(|former| {
                    (pod.namespace(), pod.name_any(), container.name.clone(), former)
                }),
            );
        }
    }
    let read = wanted.into_iter().map(|(namespace, pod, container, previous)| async move {
        let namespace = namespace.as_ref().unwrap_or(&cluster.namespace);
        let api = Api::<Pod>::namespaced(cluster.client.clone(), namespace);
        let parameters = LogParams {
            container: Some(container.clone()),
            previous,
            tail_lines: Some(LOG_LINES_MAX),
            limit_bytes: Some(LOG_BYTES_MAX),
            timestamps: true,
            ..LogParams::default()
        };
        let former = if previous { "-former" } else { "" };
        let text = api.logs(&pod, &parameters).await.map_err(|error| api_error_text(&error));
        (format!("{folder}/{pod}-{container}{former}.log"), text)
    });
    stream::iter(read).buffered(AT_ONCE).collect().await
}

/// Asks a node how far its upgrade is, through a port-forward.
async fn node_status(
    cluster: &Cluster,
    object: &Group0Upgrade,
    pod: String,
) -> (String, Result<String, String>) {
    let reference = &object.spec.cluster_ref;
    let (port, path) = (profile(reference.dialect).progress_route)(reference);
    let pods = Api::<Pod>::namespaced(cluster.client.clone(), &cluster.namespace);
    let answer = async {
        let route = Route::Pod { pods, name: pod.clone(), address: None };
        let stream = route.open(port, ANSWER_MAX).await?;
        Connection::start(stream, ANSWER_MAX).await?.read(path).await
    };
    (
        format!("nodes/{pod}.json"),
        answer.await.map(|it| format!("{it:#}")).map_err(|why| why.to_string()),
    )
}
