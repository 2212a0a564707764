//! Tells the next node in a pod which lost host it replaces.
//!
//! scylla-operator takes that from a label of the pod's Service. The pods of a plain StatefulSet
//! share their `scylla.yaml`, and with the key in it, no node starts whose own address is a seed.
//! So the only seed is then the address of a Service, which leads to a survivor. It also outlasts
//! that survivor's pod, which matters because a new node keeps its first seeds on its disk.

use super::{requests::patching, shared_file::SharedFile};
use crate::{
    crd::ClusterRef,
    kubernetes::{
        api::{errors::failure, objects::namespace_of},
        observe::{
            layout::command::CommandLine, network::cluster_ip, scylla_operator,
            server_container::server_of,
        },
    },
    scylla::{
        procedure::{
            pods::{NAME_LABEL, REPLACING_LABEL},
            writes::{LEADER_KEY, REPLACE_KEY},
        },
        settings::{FIXED_SEEDS, edited, has_fixed_seeds, has_seeds, peer_ports, with_seed},
    },
    stored::journal::Failure,
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Service};
use kube::{
    Api, Client, Error, Resource as _, ResourceExt as _,
    api::{DeleteParams, Patch},
};
use serde_json::json;
use std::{collections::BTreeSet, net::IpAddr};
use uuid::Uuid;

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
    Rack::of(client, set, cluster, false).await?.announce(pod, replacement).await
}

/// Sends the requests of a recovery for this StatefulSet as dry runs. The replacements come after
/// the point of no return, which is too late to find a missing right, a full quota or an immutable
/// ConfigMap.
pub async fn rehearse(
    client: &Client,
    (set, cluster): (&StatefulSet, &ClusterRef),
) -> Result<(), Failure> {
    let rack = Rack::of(client, set, cluster, true).await?;
    let host = Uuid::nil().to_string();
    let pod = format!("{}-0", set.name_any());

    rack.file.change(|text| edited(text, LEADER_KEY, Some(&host))).await?;
    if !scylla_operator::manages(set) && has_fixed_seeds(&rack.file.read().await?) {
        return Err(rack.file.refusal(FIXED_SEEDS));
    }

    rack.announce(&pod, Some(Replacement { host: &host, survivor: &pod })).await?;
    rack.announce(&pod, None).await
}

/// A StatefulSet, with the objects that a replacement changes.
struct Rack<'a> {
    set: &'a StatefulSet,
    cluster: &'a ClusterRef,
    file: SharedFile,
    services: Api<Service>,
    dry_run: bool,
}

impl<'a> Rack<'a> {
    async fn of(
        client: &Client,
        set: &'a StatefulSet,
        cluster: &'a ClusterRef,
        dry_run: bool,
    ) -> Result<Self, Failure> {
        let services = Api::namespaced(client.clone(), namespace_of(set));
        let file = SharedFile::of(client, set, cluster, dry_run).await?;
        Ok(Self { set, cluster, file, services, dry_run })
    }

    async fn announce(
        &self,
        pod: &str,
        replacement: Option<Replacement<'_>>,
    ) -> Result<(), Failure> {
        let host = replacement.map(|replacement| replacement.host);
        if scylla_operator::manages(self.set) {
            // Release 0.2 has put the key into the ConfigMap.
            self.file.change(|text| edited(text, REPLACE_KEY, None)).await?;

            let patch = Patch::Merge(json!({"metadata": {"labels": {REPLACING_LABEL: host}}}));
            let labeled = self.services.patch(pod, &patching(self.dry_run), &patch).await;
            return labeled.map(drop).map_err(|error| failure(&error));
        }

        // The Service must exist for as long as the file names its address.
        let settings = self.file.read().await?;
        let seed = match replacement {
            Some(Replacement { survivor, .. }) if has_seeds(&settings) => {
                Some(self.offer_seed(survivor, &settings).await?)
            }
            _ => None,
        };

        self.file.change(|text| edited(&with_seed(text, seed), REPLACE_KEY, host)).await?;

        if replacement.is_none() && has_seeds(&settings) {
            self.withdraw_seed().await?;
        }
        Ok(())
    }

    /// The name of a StatefulSet has at most 52 characters, and that of a Service 63.
    fn seed_name(&self) -> String {
        format!("g0-seed-{}", self.set.name_any())
    }

    /// Returns the ports for peers that this `scylla.yaml` or the template names.
    fn ports(&self, settings: &str) -> BTreeSet<u16> {
        let mut ports = BTreeSet::from_iter(peer_ports(settings));

        // A port that the template does not spell out, such as `$PORT`, cannot be offered.
        if let Ok(server) = server_of(self.set, self.cluster) {
            for value in CommandLine::of(server).values("storage-port") {
                if let Ok(port @ 1..) = value.parse::<u16>() {
                    ports.insert(port);
                }
            }
        }

        ports
    }

    /// Lets a Service lead to this pod. Returns its address.
    async fn offer_seed(&self, pod: &str, settings: &str) -> Result<IpAddr, Failure> {
        let name = self.seed_name();
        let ports = self.ports(settings).into_iter();
        let ports: Vec<_> =
            ports.map(|port| json!({"name": format!("peers-{port}"), "port": port})).collect();
        let service = json!({
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": name, "ownerReferences": Vec::from_iter(self.set.owner_ref(&()))},
            "spec": {
                "selector": {NAME_LABEL: pod},
                "ports": ports,
                "publishNotReadyAddresses": true,
            },
        });

        let parameters = patching(self.dry_run).force();
        let result = self.services.patch(&name, &parameters, &Patch::Apply(service)).await;
        let service = result.map_err(|error| failure(&error))?;

        match cluster_ip(&service) {
            Some(address) => Ok(address),
            // A dry run need not allocate an address.
            None if self.dry_run => Ok(IpAddr::from([0; 4])),
            None => {
                Err(Failure::Refused(format!("the Service {name} has no address, so delete it")))
            }
        }
    }

    async fn withdraw_seed(&self) -> Result<(), Failure> {
        let parameters = DeleteParams { dry_run: self.dry_run, ..DeleteParams::default() };
        match self.services.delete(&self.seed_name(), &parameters).await {
            Err(Error::Api(status)) if status.is_not_found() => Ok(()),
            deleted => deleted.map(drop).map_err(|error| failure(&error)),
        }
    }
}
