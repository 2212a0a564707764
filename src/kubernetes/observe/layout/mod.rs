//! Reads the [`Layout`] of ScyllaDB pods. The commands, the operator and the webhook all begin
//! with a [`Rack`], and none of them knows a chart by its name.

pub(crate) mod command;
mod hooks;
pub(crate) mod image;
pub(crate) mod mounts;
pub(crate) mod rack_name;
mod revisions;
pub(crate) mod scylla_yaml;
mod seeds;
mod storage;

pub(crate) use revisions::Revisions;
pub(crate) use storage::Disks;

use super::{
    network::Names,
    pod::{self, GATE},
    scylla_operator,
    server_container::{NO_TEMPLATE, server_in, server_of},
    template,
};
use crate::{
    crd::ClusterRef,
    kubernetes::api::objects::namespace_of,
    scylla::{
        container,
        facts::pod::PodFacts,
        instance::{
            Configuration, FileSource, Layout, Reading, SeedRole, Server, StopHook, Updater, User,
        },
    },
};
use command::CommandLine;
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, StatefulSet},
    core::v1::{Container, Pod, PodSpec, PodTemplateSpec},
};
use kube::{Client, ResourceExt as _};
use scylla_yaml::FoundFile;

/// The annotation of a pod template that `spec.rollout.revision` awaits, and that
/// `status.completedRevision` repeats.
pub(crate) const USERS_REVISION: &str = "group0.dev/revision";

/// The annotation of a StatefulSet with which a person vouches that no stop decommissions a node.
const SAFE_STOP_HOOK: &str = "group0.dev/safe-stop-hook";

/// One StatefulSet, with the `scylla.yaml` that its pods would get now.
pub(crate) struct Rack<'a> {
    pub(crate) set: &'a StatefulSet,
    pub(crate) cluster: &'a ClusterRef,
    pub(crate) file: FoundFile,
}

impl<'a> Rack<'a> {
    /// A cache could hide a revert, so this asks the API server for the file.
    pub async fn read(client: &Client, set: &'a StatefulSet, cluster: &'a ClusterRef) -> Self {
        Self { set, cluster, file: scylla_yaml::find(client, set, cluster).await }
    }

    /// Returns the file, if it has been read.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.file.configuration.as_ref()?.as_deref().ok()
    }

    /// Reads one pod. `revision` has the template from which the pod was created.
    pub fn layout(
        &self,
        name: &str,
        pod: Option<&Pod>,
        revision: Option<&ControllerRevision>,
        names: &Names<'_>,
        disks: &Disks,
    ) -> Layout {
        let set = self.set;
        let next = match &set.spec {
            Some(spec) => self.server(name, &spec.template),
            None => Err(NO_TEMPLATE.into()),
        };

        let missing = || "the pod does not exist".to_owned();
        let origin = pod.ok_or_else(missing).and_then(|pod| template::origin(set, pod, revision));
        let present = match (&origin, pod) {
            // Admission may have changed the pod, and would change its successor alike.
            (Ok(origin), _) => self.server(name, origin),
            (Err(_), Some(pod)) => self.server(name, &template::like(pod)),
            (Err(_), None) => Err(missing()),
        };

        Layout {
            namespace: namespace_of(set).to_owned(),
            set: set.name_any(),
            updater: self.updater(),
            next,
            present,
            is_outdated: pod
                .ok_or_else(missing)
                .and_then(|pod| template::is_outdated(set, pod, revision)),
            file: self.file.source.clone(),
            unwatched: self.unwatched(),
            seed: self.seed_role(name, pod, names),
            storage: pod.map(|pod| disks.of_pod(set, pod)),
        }
    }

    /// Returns the facts of a pod for the rules. The operator makes the same from its observation.
    pub fn facts(&self, layout: Layout, pod: Option<&Pod>) -> PodFacts {
        PodFacts {
            machine: pod.and_then(pod::node_name).map(str::to_owned),
            is_own_seed: layout.is_own_seed(),
            ..PodFacts::new(
                &image::of(&layout),
                self.configuration(),
                self.reads_name(),
                Some(layout),
            )
        }
    }

    /// Whether `scylla.yaml` decides the name of the cluster.
    pub(crate) fn reads_name(&self) -> bool {
        if scylla_operator::manages(self.set) || !matches!(self.file.source, FileSource::Mounted(_))
        {
            return false;
        }

        // A variable or a script may override the file, too.
        server_of(self.set, self.cluster).is_ok_and(|server| {
            !CommandLine::of(server).text().replace('_', "-").contains("cluster-name")
        })
    }

    fn server(&self, name: &str, template: &PodTemplateSpec) -> Reading<Server> {
        let pod = template.spec.as_ref().ok_or(NO_TEMPLATE)?;
        let server = server_in(pod, self.cluster)?;
        let image = server.image.clone().ok_or("the server's container has no image")?;

        // A template need not have any annotation.
        let metadata = template.metadata.as_ref();
        let annotations =
            metadata.and_then(|metadata| metadata.annotations.clone()).unwrap_or_default();

        let is_vouched =
            self.set.annotations().get(SAFE_STOP_HOOK).is_some_and(|value| value == "true");
        let mut scripts = pod.init_containers.iter().flatten().map(CommandLine::of);
        let chown = scripts.find(|line| line.text().contains("chown"));

        Ok(Server {
            container: server.name.clone(),
            release: image::release(&image, &annotations),
            image,
            arguments: CommandLine::of(server).arguments(),
            has_command: server.command.is_some(),
            revision: annotations.get(USERS_REVISION).cloned(),
            checksum: annotations.into_keys().find(|key| key.contains("checksum")),
            stop_hook: if is_vouched {
                Ok(StopHook::Harmless)
            } else {
                hooks::stop_hook(pod, server)
            },
            user: user(pod, server),
            changes_owner: chown.is_some(),
            new_owner: chown.as_ref().and_then(CommandLine::new_owner),
            mounts: storage::mounts(self.set, name, pod, server),
            data_mounts: container::data_mounts(pod, server)
                .map(|mount| (mount.name.clone(), mount.mount_path.clone()))
                .collect(),
        })
    }

    fn updater(&self) -> Updater {
        if !scylla_operator::manages(self.set) {
            let is_on_delete = super::stateful_set::is_on_delete(self.set);
            return if is_on_delete { Updater::Nobody } else { Updater::Kubernetes };
        }

        let pod = template::pod_spec(self.set);
        let mut gates = pod.into_iter().flat_map(|pod| &pod.readiness_gates).flatten();
        if gates.any(|gate| gate.condition_type == GATE) {
            Updater::HeldScyllaOperator
        } else {
            Updater::ScyllaOperator
        }
    }

    fn unwatched(&self) -> Vec<String> {
        let (Some(pod), Ok(server)) =
            (template::pod_spec(self.set), server_of(self.set, self.cluster))
        else {
            return Vec::new();
        };

        let mut sources = mounts::sources(pod, server);
        match &self.file.source {
            FileSource::Mounted(map) | FileSource::Copied(map) => {
                sources.remove(map);
                if self.file.has_neighbours {
                    sources.insert(format!("the other keys of {map}"));
                }
            }
            FileSource::Elsewhere(volume) => drop(sources.insert(volume.clone())),
            FileSource::Image | FileSource::Unread(_) => {}
        }

        sources.into_iter().collect()
    }

    fn seed_role(&self, name: &str, pod: Option<&Pod>, names: &Names<'_>) -> Reading<SeedRole> {
        // scylla-operator chooses the seeds at each start.
        if scylla_operator::manages(self.set) {
            return Ok(SeedRole::None);
        }

        let line = CommandLine::of(server_of(self.set, self.cluster)?);
        let candidate =
            seeds::Candidate { set: self.set, name, address: pod.and_then(pod::address) };
        seeds::role(&candidate, &line, self.configuration(), names)
    }
}

/// The container's own setting wins over that of its pod.
fn user(pod: &PodSpec, server: &Container) -> User {
    let of_container = server.security_context.as_ref().and_then(|context| context.run_as_user);
    let of_pod = pod.security_context.as_ref().and_then(|context| context.run_as_user);

    of_container.or(of_pod).map_or(User::OfImage, User::Id)
}
