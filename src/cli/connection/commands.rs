//! Describes how this command has reached a cluster, for the commands that it prints.

use super::{settings::Settings, source::Cluster};
use crate::{
    dialect::scylla::procedure::commands::{Commands, has_open_api},
    model::command_settings::{CommandSettings, CqlOptions, Role},
};
use std::path::PathBuf;

pub(super) fn of(settings: &Settings, Cluster { found, survey, .. }: &Cluster) -> Commands {
    let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
    let access = &settings.access;
    let in_file = access.login.as_ref().map(|login| Role::InCqlshrc(login.user.clone()));
    let ports = found.routes.iter().filter_map(|(name, it)| Some((name.clone(), it.cql_port()?)));
    let open = survey.nodes.iter().filter(|node| has_open_api(node));
    let claims = found.config_maps.keys().map(|pod| (pod.clone(), vec![format!("data-{pod}")]));
    Commands(CommandSettings {
        shell: found.shell.clone(),
        api_port: access.api_port,
        with_open_api: open.map(|node| node.name.clone()).collect(),
        cql: CqlOptions {
            port: access.cql_port,
            ports: ports.collect(),
            role: settings.user.clone().map(Role::Named).or(in_file),
            has_tls: access.tls.is_some(),
            cqlshrc: settings.cqlshrc.as_ref().map(absolute),
            ca: settings.ca.as_ref().map(absolute),
            identity: settings.identity.as_ref().map(|(cert, key)| (absolute(cert), absolute(key))),
            has_identity: settings.has_identity,
        },
        config_maps: found.config_maps.clone(),
        claims: claims.collect(),
        upgrade: None,
        unit: None,
    })
}
