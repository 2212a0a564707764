//! Stores the evictions that were granted, in one Lease for all replicas and clusters. A yes is
//! written on the version by which it was judged, so of two at once, one is judged again.

use crate::{
    error::api_error_text, kubernetes::api::objects::acquired, plan::timing::RESERVED_FOR,
    scylla::eviction::Grant,
};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{Api, Client, ResourceExt as _, api::PostParams};

/// The annotation with the grants as JSON. Replicas of two releases read it during an upgrade.
const GRANTS: &str = "group0.dev/evictions";

pub(super) struct GrantStore {
    leases: Api<Lease>,
    name: String,
}

/// One version of the rollout history.
pub(super) struct Page {
    lease: Lease,
    pub grants: Vec<Grant>,
}

impl GrantStore {
    pub fn new(client: &Client, namespace: &str, lease: &str) -> Self {
        Self {
            leases: Api::namespaced(client.clone(), namespace),
            name: format!("{lease}-evictions"),
        }
    }

    fn failed(&self, reason: &str) -> String {
        format!("The operator's Lease {} cannot be used: {reason}.", self.name)
    }

    pub async fn read(&self) -> Result<Page, String> {
        let lease = match self.leases.get_opt(&self.name).await {
            Ok(Some(lease)) => lease,
            // The first grant creates the Lease.
            Ok(None) => Lease::default(),
            Err(error) => return Err(self.failed(&api_error_text(&error))),
        };

        // Grants that cannot be parsed may still be open, so they refuse every eviction.
        let grants = match lease.annotations().get(GRANTS) {
            Some(text) => serde_json::from_str(text)
                .map_err(|error| self.failed(&format!("{error}. Delete it")))?,
            None => Vec::new(),
        };

        Ok(Page { lease, grants })
    }

    /// Returns `false` if another yes has come first.
    pub async fn add(
        &self,
        Page { mut lease, mut grants }: Page,
        grant: Grant,
    ) -> Result<bool, String> {
        // Another replica may still judge by a reading from before a grant has expired.
        grants.retain(|earlier| {
            earlier.host != grant.host && grant.at.duration_since(earlier.at) < 2 * RESERVED_FOR
        });
        grants.push(grant);
        lease.annotations_mut().insert(GRANTS.into(), serde_json::json!(grants).to_string());

        let parameters = PostParams::default();
        let result = if lease.metadata.name.is_some() {
            self.leases.replace(&self.name, &parameters, &lease).await
        } else {
            lease.metadata.name = Some(self.name.clone());
            self.leases.create(&parameters, &lease).await
        };
        acquired(result).map_err(|error| self.failed(&api_error_text(&error)))
    }
}
