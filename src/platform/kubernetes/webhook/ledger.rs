//! Stores the evictions that were granted, in one Lease for all replicas and clusters. A yes is written on the version
//! by which it was judged, so of two at once, one is judged again.

use crate::{
    dialect::scylla::eviction::{Grant, RESERVED_FOR},
    model::error::api_error_text,
    platform::kubernetes::lease::acquired,
};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{Api, Client, ResourceExt as _, api::PostParams};

/// The annotation with the grants as JSON. Replicas of two releases read it during an upgrade.
const GRANTS: &str = "group0.dev/evictions";

pub(super) struct Ledger {
    leases: Api<Lease>,
    name: String,
}

/// One version of the ledger.
pub(super) struct Page {
    lease: Lease,
    pub grants: Vec<Grant>,
}

impl Ledger {
    pub fn new(client: &Client, namespace: &str, lease: &str) -> Self {
        Self {
            leases: Api::namespaced(client.clone(), namespace),
            name: format!("{lease}-evictions"),
        }
    }

    fn failed(&self, why: &str) -> String {
        format!("The operator's Lease {} cannot be used: {why}.", self.name)
    }

    pub async fn read(&self) -> Result<Page, String> {
        let lease = self
            .leases
            .get_opt(&self.name)
            .await
            .map_err(|it| self.failed(&api_error_text(&it)))?
            .unwrap_or_default();
        let text = lease.annotations().get(GRANTS).map_or("[]", String::as_str);
        let grants =
            serde_json::from_str(text).map_err(|it| self.failed(&format!("{it}. Delete it")))?;
        Ok(Page { lease, grants })
    }

    /// Returns `false` if another yes has come first.
    pub async fn add(
        &self,
        Page { mut lease, mut grants }: Page,
        grant: Grant,
    ) -> Result<bool, String> {
        // Another replica may still judge by a reading from before a grant has expired.
        grants.retain(|it| {
            it.host != grant.host && grant.at.duration_since(it.at) < 2 * RESERVED_FOR
        });
        grants.push(grant);
        lease.annotations_mut().insert(GRANTS.into(), serde_json::json!(grants).to_string());
        let parameters = PostParams::default();
        let written = match lease.metadata.name.replace(self.name.clone()) {
            Some(_) => self.leases.replace(&self.name, &parameters, &lease).await,
            None => self.leases.create(&parameters, &lease).await,
        };
        acquired(written).map_err(|it| self.failed(&api_error_text(&it)))
    }
}
