//! Finds out for a command whether the webhook guards a namespace.

use crate::model::error::api_error_text;
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use kube::{
    Api, Client,
    api::ListParams,
    core::{Selector, SelectorExt as _},
};
use std::collections::BTreeMap;

/// Its name in the chart.
const NAME: &str = "evictions.group0.dev";

/// Fails with the reason if the configurations cannot be listed.
pub(crate) async fn is_installed(client: &Client, namespace: &str) -> Result<bool, String> {
    let api = Api::<ValidatingWebhookConfiguration>::all(client.clone());
    let list = api.list(&ListParams::default()).await.map_err(|error| api_error_text(&error))?;

    // The chart selects namespaces by their name alone.
    let labels = BTreeMap::from([("kubernetes.io/metadata.name".to_owned(), namespace.to_owned())]);
    let mut webhooks =
        list.into_iter().filter_map(|configuration| configuration.webhooks).flatten();

    Ok(webhooks.any(|webhook| {
        let selector = webhook.namespace_selector.map(Selector::try_from);
        let selects = selector.is_none_or(|selector| selector.is_ok_and(|it| it.matches(&labels)));
        webhook.name == NAME && selects
    }))
}
