//! The place of a pod in its StatefulSet, and the commands that remove it.

use crate::{
    cli::kubectl::place::Cluster,
    error::Error,
    kubernetes::observe::{pod::own_pvcs, scylla_operator::CLUSTER_LABEL, stateful_set},
    text::shell_word,
};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod};
use kube::{Api, ResourceExt as _};

pub(super) struct PodPlace {
    pub pod: String,
    pub set: String,
    /// The pods that a scale-down removes first, from the last one on.
    pub later_pods: Vec<String>,
    /// The `replicas` without this pod and the later ones.
    pub replicas_left: u32,
    pub pvcs: Vec<String>,
    /// Whether scylla-operator manages the StatefulSet.
    pub is_managed: bool,
}

impl PodPlace {
    pub async fn read(cluster: &Cluster, name: &str) -> Result<Self, Error> {
        let Cluster { client, namespace, .. } = cluster;
        let failed = |error| cluster.failure(&error);

        let pod = Api::<Pod>::namespaced(client.clone(), namespace).get_opt(name).await;
        let pod = pod.map_err(failed)?.ok_or_else(|| {
            Error::mistake(format!(
                "the namespace {namespace} has no pod {name}. Check the name, or choose another \
                 namespace with -n"
            ))
        })?;

        let no_set = || Error::mistake(format!("the pod {name} belongs to no StatefulSet"));
        let owner = pod.owner_references().iter().find(|owner| owner.kind == "StatefulSet");
        let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace);
        let set = sets.get_opt(&owner.ok_or_else(no_set)?.name).await.map_err(failed)?;
        let set = set.ok_or_else(no_set)?;

        let set_name = set.name_any();
        let ordinal = stateful_set::ordinal(&set_name, name).ok_or_else(no_set)?;
        let ordinals = stateful_set::ordinals(&set);
        let later = (ordinal + 1..ordinals.end).rev();

        Ok(Self {
            pod: name.into(),
            later_pods: later.map(|ordinal| format!("{set_name}-{ordinal}")).collect(),
            replicas_left: ordinal.min(ordinals.end).saturating_sub(ordinals.start),
            pvcs: own_pvcs(&pod).map(str::to_owned).collect(),
            is_managed: set.labels().contains_key(CLUSTER_LABEL),
            set: set_name,
        })
    }

    /// Returns the last lines of the command.
    pub fn scale_down(&self, namespace: &str) -> String {
        let Self { set, replicas_left, .. } = self;
        let namespace = shell_word(namespace);

        let mut lines = vec![
            format!(
                "Now lower replicas to {replicas_left}. If Helm or Git sets that value, change it there instead:"
            ),
            format!(
                "    kubectl scale -n {namespace} statefulset/{set} --replicas={replicas_left}"
            ),
        ];
        if !self.pvcs.is_empty() {
            lines.push("Then delete its data, with which no node can start again:".into());
            lines
                .push(format!("    kubectl delete -n {namespace} pvc/{}", self.pvcs.join(" pvc/")));
        }

        lines.join("\n") + "\n"
    }

    /// Returns the last lines of the command if a later pod still has this `member`.
    pub fn renewal(&self, namespace: &str, member: &str) -> String {
        let pvcs: Vec<_> = self.pvcs.iter().map(|pvc| format!("pvc/{pvc} ")).collect();

        format!(
            "Do not lower replicas, because that would also remove {member}. To start a new node in \
             this pod, delete it with its data:\n    kubectl delete -n {} {}pod/{}\n",
            shell_word(namespace),
            pvcs.concat(),
            self.pod
        )
    }
}
