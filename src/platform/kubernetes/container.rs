//! Finds the server's container in a pod template, and reads its command line.

use crate::{dialect::scylla::CONTAINER, model::crd::ClusterRef};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Container};

pub(super) fn container<'a>(set: &'a StatefulSet, cluster: &ClusterRef) -> Option<&'a Container> {
    let all = &set.spec.as_ref()?.template.spec.as_ref()?.containers;
    let named = |name: &str| all.iter().find(|container| container.name == name);
    named(&cluster.container).or_else(|| named(CONTAINER))
}

/// Returns the command, the arguments and the literal variables of a container, in lower case.
pub(super) fn command_text(container: &Container) -> String {
    let variables = container.env.iter().flatten();
    let variables = variables.filter_map(|it| Some(format!("{}={}", it.name, it.value.as_ref()?)));
    let words = container.command.iter().chain(&container.args).flatten().cloned();
    words.chain(variables).collect::<Vec<_>>().join(" ").to_lowercase()
}

/// Returns the word after each `name` in a [`command_text`].
pub(super) fn values<'a>(text: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(name).skip(1).filter_map(|rest| {
        rest.trim_start_matches(['=', ' ', '"', '\'']).split([' ', '\n', '"', '\'']).next()
    })
}
