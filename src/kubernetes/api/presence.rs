//! Finds out whether an operator runs. It writes no status while nothing changes, so only its Lease
//! tells.

use super::objects::namespace_of;
use crate::{
    crd::{ATTENDED_UNTIL, Group0Upgrade},
    error::api_error_text,
    text::printable,
};
use k8s_openapi::{
    api::coordination::v1::Lease,
    jiff::{SignedDuration, Timestamp},
};
use kube::{Api, Client, ResourceExt as _};
use std::time::Duration;

/// A Lease lasts 10 s, and another replica then takes it.
const RECENT: SignedDuration = SignedDuration::from_secs(15);
/// The leader renews it every 2 s.
const RENEWED_WITHIN: Duration = Duration::from_secs(3);

/// Says why no operator is known to serve this object, and what to check. Returns `None` also for an
/// operator of a former release.
pub(crate) async fn absence(client: &Client, object: &Group0Upgrade) -> Option<String> {
    let lease = object.status.as_ref()?.operator_lease.as_ref()?;
    let (namespace, name) = lease.split_once('/')?;

    let leases = Api::<Lease>::namespaced(client.clone(), namespace);
    let renewal = async || {
        let spec = leases.get_opt(name).await?.and_then(|lease| lease.spec).unwrap_or_default();
        let is_held = spec.holder_identity.is_some_and(|holder| !holder.is_empty());
        Ok::<_, kube::Error>(spec.renew_time.filter(|_| is_held).map(|time| time.0))
    };

    let why = match renewal().await {
        Ok(Some(at)) if Timestamp::now().duration_since(at).abs() < RECENT => return None,
        Ok(first) => {
            // The clocks may differ, so only a Lease that stands still counts.
            tokio::time::sleep(RENEWED_WITHIN).await;
            if renewal().await.is_ok_and(|second| second > first) {
                return None;
            }
            format!("no operator renews the Lease {lease}")
        }
        Err(kube::Error::Api(status)) if status.code == 403 => {
            format!(
                "you may not read the Lease {lease}: the operator is uninstalled, or leaseReaders \
                 of its chart lacks your group"
            )
        }
        Err(error) => format!("the Lease {lease} cannot be read: {}", api_error_text(&error)),
    };

    if was_embedded(object) {
        return Some("`kubectl group0 recover` has written it, and has ended. Run that again, or install the operator".into());
    }

    Some(printable(&format!("{why}. Check the operator's pods in the namespace {namespace}")))
}

/// Whether `kubectl group0 recover` runs the commands that are due. In doubt, a person is asked.
pub(crate) fn is_attended(object: &Group0Upgrade) -> bool {
    let Some(deadline) = object.annotations().get(ATTENDED_UNTIL) else { return false };
    deadline.parse::<Timestamp>().is_ok_and(|deadline| deadline > Timestamp::now())
}

/// Returns the name of the Lease that this command holds while it is the operator.
pub(crate) fn embedded_lease(object: &Group0Upgrade) -> String {
    format!("group0-recover-{}", object.name_any())
}

/// Whether that command has written the status.
pub(crate) fn was_embedded(object: &Group0Upgrade) -> bool {
    let lease = object.status.as_ref().and_then(|status| status.operator_lease.as_ref());
    lease == Some(&format!("{}/{}", namespace_of(object), embedded_lease(object)))
}
