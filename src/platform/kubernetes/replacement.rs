//! Tells the next node in a pod which lost host it replaces.
//!
//! scylla-operator takes that from a label of the pod's Service. The pods of a plain StatefulSet share
//! their `scylla.yaml`, and with the key in it, no node starts whose own address is a seed. So the only
//! seed is then the address of a Service, which leads to a survivor. It also outlasts that survivor's
//! pod, which matters because a new node keeps its first seeds on its disk.

use super::{
    FIELD_MANAGER,
    requests::{self, failure},
    scylla_operator, settings,
};
use crate::{
    dialect::scylla::{
        recovery::{pods::NAME_LABEL, writes::REPLACE_KEY},
        settings::{edited, has_seeds, peer_ports, with_seed},
    },
    model::{act::Failure, crd::ClusterRef},
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Service};
use kube::{
    Api, Client, Resource as _, ResourceExt as _,
    api::{Patch, PatchParams},
};
use serde_json::json;
use std::net::IpAddr;

/// The start of a replacement.
#[derive(Clone, Copy, Debug)]
pub struct Replacement<'a> {
    /// The id of the lost host.
    pub host: &'a str,
    /// The pod of a survivor, through which the new node joins.
    pub survivor: &'a str,
}

/// Prepares this pod of this StatefulSet for a replacement. `None` takes all of that back.
pub async fn announce(
    client: &Client,
    (set, cluster): (&StatefulSet, &ClusterRef),
    pod: &str,
    replacement: Option<Replacement<'_>>,
) -> Result<(), Failure> {
    let namespace = set.namespace().unwrap_or_default();
    let (maps, services) =
        (Api::namespaced(client.clone(), &namespace), Api::namespaced(client.clone(), &namespace));
    let place = settings::place(set, cluster).map_err(|why| Failure::Refused(why.into()))?;
    let host = replacement.map(|it| it.host);
    if scylla_operator::manages(set) {
        // Release 0.2 has put the key into the ConfigMap.
        settings::configure(&maps, &place, true, |text| edited(text, REPLACE_KEY, None)).await?;
        return scylla_operator::set_replaced(&services, pod, host).await;
    }
    let text = settings::read(&maps, &place).await?;
    let seed = match replacement.filter(|_| has_seeds(&text)) {
        Some(it) => Some(offer_seed(&services, set, it.survivor, &text).await?),
        None => None,
    };
    let edit = |text: &str| edited(&with_seed(text, seed), REPLACE_KEY, host);
    settings::configure(&maps, &place, false, edit).await?;
    if replacement.is_none() && has_seeds(&text) {
        requests::delete(&services, &seed_name(set), None).await?;
    }
    Ok(())
}

/// The name of a StatefulSet has at most 52 characters, and that of a Service 63.
fn seed_name(set: &StatefulSet) -> String {
    format!("g0-seed-{}", set.name_any())
}

/// Lets a Service lead to this pod, on the ports that this `scylla.yaml` has for peers. Returns its address.
async fn offer_seed(
    services: &Api<Service>,
    set: &StatefulSet,
    pod: &str,
    settings: &str,
) -> Result<IpAddr, Failure> {
    let name = seed_name(set);
    let ports = peer_ports(settings).into_iter();
    let ports: Vec<_> =
        ports.map(|it| json!({"name": format!("peers-{it}"), "port": it})).collect();
    let service = json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name, "ownerReferences": Vec::from_iter(set.owner_ref(&()))},
        "spec": {"selector": {NAME_LABEL: pod}, "ports": ports, "publishNotReadyAddresses": true},
    });
    let parameters = PatchParams::apply(FIELD_MANAGER).force();
    let stored = services.patch(&name, &parameters, &Patch::Apply(service)).await;
    let address = stored.map_err(|error| failure(&error))?.spec.and_then(|it| it.cluster_ip);
    address
        .and_then(|it| it.parse().ok())
        .ok_or_else(|| Failure::Refused(format!("the Service {name} has no address, so delete it")))
}
