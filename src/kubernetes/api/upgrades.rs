//! Reads `Group0Upgrade`s one by one. The API server accepts some values that this program cannot
//! hold, and such an object must not hide the others.

use crate::{crd::Group0Upgrade, text::printable};
use k8s_openapi::jiff::Timestamp;
use kube::{
    Api, Client, Error, ResourceExt as _,
    api::{ApiResource, DynamicObject, ListParams, PostParams},
};
use serde_json::{Value, json};

/// The reason of the conditions of an object that cannot be read.
const UNREADABLE: &str = "ObjectUnreadable";
/// An error can quote a long value, and the CRD limits `status.message`.
const CAUSE_CHARS_MAX: usize = 600;

/// An object as the API server has it, and as this program understands it.
#[derive(Clone)]
pub(crate) struct Listed {
    pub namespace: String,
    pub name: String,
    /// The StatefulSets of the spec, and those that the status adds.
    pub stateful_sets: Vec<String>,
    pub is_deleted: bool,
    /// The error is a message that names the field.
    pub object: Result<Group0Upgrade, String>,
}

impl Listed {
    pub(crate) fn is(&self, stored: &DynamicObject) -> bool {
        stored.metadata.namespace.as_ref() == Some(&self.namespace)
            && stored.name_any() == self.name
    }

    fn of(stored: &DynamicObject) -> Self {
        let namespace = stored.namespace().unwrap_or_default();
        let name = stored.name_any();

        let object = serde_path_to_error::deserialize(json!(stored)).map_err(|error| {
            let cause: String =
                printable(&error.to_string()).chars().take(CAUSE_CHARS_MAX).collect();
            format!(
                "The Group0Upgrade {name} cannot be read, so the operator does nothing for it: \
                 {cause}. Correct that field with `kubectl edit -n {namespace} \
                 group0upgrade/{name}`. If a newer release has written it, install that release."
            )
        });

        Self {
            stateful_sets: stateful_sets(stored),
            is_deleted: stored.metadata.deletion_timestamp.is_some(),
            namespace,
            name,
            object,
        }
    }
}

/// Returns the API for one namespace, or for all.
pub(crate) fn untyped(client: &Client, namespace: Option<&str>) -> Api<DynamicObject> {
    let resource = ApiResource::erase::<Group0Upgrade>(&());

    match namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    }
}

/// Returns the objects of one namespace, or of all.
pub(crate) async fn list(client: &Client, namespace: Option<&str>) -> Result<Vec<Listed>, Error> {
    let list = untyped(client, namespace).list(&ListParams::default()).await?;
    Ok(list.iter().map(Listed::of).collect())
}

pub(crate) fn stateful_sets(stored: &DynamicObject) -> Vec<String> {
    let listed = &stored.data["spec"]["clusterRef"]["statefulSets"];
    let unlisted = &stored.data["status"]["unlistedStatefulSets"];

    let names = [listed, unlisted].into_iter().filter_map(Value::as_array).flatten();
    names.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Writes into the status why this object cannot be read, and keeps all other fields. Returns that
/// message, or `None` if the object is readable by now.
pub(crate) async fn report_unreadable(
    client: &Client,
    namespace: &str,
    name: &str,
) -> Result<Option<String>, Error> {
    let api = untyped(client, Some(namespace));
    let mut stored = api.get(name).await?;
    let Err(message) = Listed::of(&stored).object else { return Ok(None) };

    let generation = json!(stored.metadata.generation);
    let status = &mut stored.data["status"];
    if status["message"] == message && status["observedGeneration"] == generation {
        return Ok(Some(message));
    }

    // The other conditions would be out of date.
    let condition = |kind: &str, holds: &str| {
        json!({
            "type": kind,
            "status": holds,
            "reason": UNREADABLE,
            "message": message,
            "observedGeneration": generation,
            "lastTransitionTime": format!("{:.0}", Timestamp::now()),
        })
    };
    status["conditions"] = json!([condition("Ready", "False"), condition("Stalled", "True")]);
    status["verdict"] = json!("Unknown");
    status["activity"] = json!(UNREADABLE);
    status["nextSteps"] = json!([]);
    status["blockedBy"] = json!(UNREADABLE);
    status["message"] = json!(message);
    status["observedGeneration"] = generation;

    api.replace_status(name, &PostParams::default(), &stored).await?;
    Ok(Some(message))
}

#[test]
fn an_unreadable_object_keeps_its_stateful_sets_and_names_the_field() {
    let overrides =
        json!([{"guard": "OnDelete", "reason": "x", "expiresAt": "9999-12-31T23:59:59Z"}]);
    let stored = json!({
        "apiVersion": "group0.dev/v1alpha1",
        "kind": "Group0Upgrade",
        "metadata": {"namespace": "shop", "name": "db"},
        "spec": {"clusterRef": {"statefulSets": ["db-a"]}, "overrides": overrides},
        "status": {"unlistedStatefulSets": ["db-b"]},
    });

    let listed = Listed::of(&serde_json::from_value(stored).unwrap());
    assert_eq!(listed.stateful_sets, ["db-a", "db-b"]);
    assert!(listed.object.unwrap_err().contains("spec.overrides[0].expiresAt"));
}
