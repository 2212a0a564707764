//! Tells a person how to give the pods a `scylla.yaml` that a recovery can change.

use super::due;
use crate::{
    observation::NodeName,
    plan::finding::RefusalCode,
    scylla::{
        input::PlanInput,
        instance::{FileSource, Layout},
        procedure::pods::FILE_VOLUME,
        recovery::refusal::RecoveryReason,
    },
};
use serde_json::json;
use std::collections::BTreeMap;

const PATH: &str = "/etc/scylla/scylla.yaml";

/// Each refusal ends with one command at most. A person runs these in their order. `survivor` has
/// the file that all pods get.
pub(super) fn refusals(
    input: &PlanInput<'_>,
    survivor: &NodeName,
    cause: &str,
) -> Vec<RecoveryReason> {
    let layouts = input.inventory.layouts().into_iter().flat_map(|all| &all.pods);
    let fixed = layouts.filter(|(_, layout)| layout.file.is_fixed());
    let racks: BTreeMap<_, _> = fixed.map(|(name, layout)| (name.rack, layout)).collect();

    let mut refusals = Vec::new();
    for layout in racks.into_values() {
        for step in steps(input, layout, survivor, cause) {
            refusals.push(RecoveryReason::new(
                RefusalCode::WriteRefused,
                vec![layout.set.clone()],
                step,
            ));
        }
    }

    refusals
}

fn steps(input: &PlanInput<'_>, layout: &Layout, survivor: &NodeName, cause: &str) -> Vec<String> {
    // A script may write the file, and then would fail at a mount, or give each pod its own values.
    let server = layout.next.as_ref().ok();
    let server = server.filter(|server| !server.has_command && layout.file == FileSource::Image);
    let Some(server) = server else {
        return vec![format!(
            "{cause} Set the updateStrategy OnDelete, and let the pod template take that file from \
             a ConfigMap, with the same settings. Most charts have a value for that. Then run this \
             command again."
        )];
    };

    let namespace = due::namespace(input);
    let set = &layout.set;
    let container = &server.container;
    let map = format!("{set}-{FILE_VOLUME}");

    let mount = json!({"name": FILE_VOLUME, "mountPath": PATH, "subPath": "scylla.yaml"});
    let pod = json!({
        "containers": [{"name": container, "volumeMounts": [mount]}],
        "volumes": [{"name": FILE_VOLUME, "configMap": {"name": map}}],
    });
    let strategy = json!({"type": "OnDelete", "rollingUpdate": null});
    let patch = json!({"spec": {"updateStrategy": strategy, "template": {"spec": pod}}});

    // Kubernetes allows no character in these names that the shell would act on.
    vec![
        format!(
            "{cause} First copy the file of a survivor into one: kubectl exec -n {namespace} \
             {survivor} -c {container} -- cat {PATH} >{map} && kubectl create configmap -n \
             {namespace} {map} --from-file=scylla.yaml={map} --dry-run=client -o yaml | kubectl \
             apply -f -"
        ),
        format!(
            "Once that has worked, mount the ConfigMap, with the updateStrategy OnDelete, so that \
             no pod restarts. If Flux or Argo CD writes the StatefulSet, suspend it first: kubectl \
             patch -n {namespace} statefulset/{set} -p '{patch}'"
        ),
    ]
}
