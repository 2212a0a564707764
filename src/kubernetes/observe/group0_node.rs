//! Follows the nodes of a `group0-node` cluster, each at the address of its pod.

use super::{
    followed::Followed,
    layout::USERS_REVISION,
    reader::{Cached, Member, Reader},
    template, writers,
};
use crate::{
    client::group0_node::{admin::Admin, stream},
    crd::{ClusterRef, FLAG, Group0UpgradeSpec},
    group0_node::{NodeView, ObservedNode},
    kubernetes::api::certificate::Certificate,
    observation::{Environment, NodeName},
    stored::journal::Failure,
};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};
use tokio::sync::Notify;

/// The nodes that are followed.
#[derive(Default)]
pub struct Nodes {
    /// Each with the address of its Admin service, and the time limit of a call.
    followed: Followed<ObservedNode, (SocketAddr, Duration)>,
    certificate: Certificate,
    /// The Secret with the client certificate, if there is one.
    secret: Option<String>,
}

impl Nodes {
    /// Returns these pods with the last status of their nodes. Follows them and no others, with the
    /// present certificate. `changed` is notified of every change of a node.
    pub async fn observe(
        &mut self,
        cached: &Cached,
        spec: &Group0UpgradeSpec,
        secrets: &Api<Secret>,
        changed: &Arc<Notify>,
    ) -> BTreeMap<NodeName, NodeView> {
        self.secret.clone_from(&spec.cluster_ref.tls_secret_ref);
        let is_renewed = self.certificate.refresh(secrets, self.secret.as_deref()).await;
        let tls = self.certificate.client(self.secret.as_deref());
        let limit = spec.deadlines.rpc.into();
        let is_current = |way: &_, member: &Member| {
            !is_renewed && tls.is_ok() && Some(*way) == member.admin.zip(Some(limit))
        };
        self.followed.update(cached, is_current, |_, member| {
            let address = member.admin.ok_or("its pod has no address")?;
            Ok(((address, limit), stream::follow(address, limit, tls.clone()?, changed.clone())))
        });
        self.followed.first_answers(limit).await;
        self.followed.views(cached)
    }

    /// Returns why the Secret with the client certificate cannot be used.
    pub fn unusable_secret(&self) -> Option<String> {
        self.certificate.error()
    }

    /// A connection to the Admin service of this node.
    pub async fn admin(&self, node: &NodeName) -> Result<Admin, Failure> {
        let followed =
            self.followed.get(node).map_err(|why| Failure::Refused(format!("{node}: {why}")))?;
        let (address, limit) = followed.way;
        let tls = self.certificate.client(self.secret.as_deref()).map_err(Failure::Refused)?;
        Admin::connect(address, limit, tls.as_ref()).await.map_err(Failure::Refused)
    }
}

/// Returns the revision and the other writers of the pod templates, and whether they switch the Raft flag off.
pub(crate) fn environment(reader: &Reader, cluster: &ClusterRef) -> Environment {
    let revision = |name: &String| {
        let set = reader.set(name).ok()?;
        let metadata = set.spec.as_ref()?.template.metadata.as_ref()?;
        metadata.annotations.as_ref()?.get(USERS_REVISION).cloned()
    };
    let mut revisions: BTreeSet<_> = cluster.stateful_sets.iter().map(revision).collect();
    let revision = if revisions.len() == 1 { revisions.pop_first().flatten() } else { None };

    let mut environment = Environment { revision, ..Environment::default() };
    for set in cluster.stateful_sets.iter().flat_map(|it| reader.set(it)) {
        environment.shared.extend(writers::of(&*set, |fields| {
            fields.pointer("/f:spec/f:template/f:spec/f:containers").is_some()
        }));
        let containers = template::pod_spec(&set).into_iter().flat_map(|pod| &pod.containers);
        let nodes = containers.filter(|container| container.name == cluster.container);
        let variables = nodes.flat_map(|container| &container.env).flatten();
        let value =
            variables.filter(|it| it.name == FLAG).filter_map(|it| it.value.as_deref()).next_back();
        if value.is_some_and(|it| ["false", "0", "no", "off"].contains(&it.to_lowercase().as_str()))
        {
            environment.sets_against_flag.extend(set.metadata.name.clone());
        }
    }
    environment
}
