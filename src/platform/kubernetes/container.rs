//! Finds the server's container in a pod template, and reads its command line.

use super::template;
use crate::{dialect::scylla::CONTAINER, model::crd::ClusterRef};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Container};

/// Returns the container that the spec names, or else the one with ScyllaDB's usual name.
pub(super) fn container<'a>(set: &'a StatefulSet, cluster: &ClusterRef) -> Option<&'a Container> {
    let containers = &template::pod_spec(set)?.containers;
    let named = |name: &str| containers.iter().find(|container| container.name == name);
    named(&cluster.container).or_else(|| named(CONTAINER))
}

/// Returns the command, the arguments and the literal variables of a container, in lower case.
pub(super) fn command_text(container: &Container) -> String {
    let mut words: Vec<_> =
        container.command.iter().chain(&container.args).flatten().cloned().collect();

    // The template does not show the value of a variable that comes from another object.
    for variable in container.env.iter().flatten() {
        if let Some(value) = &variable.value {
            words.push(format!("{}={value}", variable.name));
        }
    }

    words.join(" ").to_lowercase()
}

/// Returns the word after each `name` in a [`command_text`].
pub(super) fn values<'a>(text: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(name).skip(1).filter_map(|rest| {
        rest.trim_start_matches(['=', ' ', '"', '\'']).split([' ', '\n', '"', '\'']).next()
    })
}
