//! Describes how this command has reached a cluster, for the commands that it prints.

use super::{
    args::{CQL_PORT, CheckArguments},
    settings::Settings,
    source::ClusterReading,
};
use crate::{
    crd::ScyllaAccess,
    scylla::{
        instance::command_settings::{CommandSettings, CqlOptions, Role},
        procedure::commands::{Commands, has_open_api},
    },
    text::shell_word,
};
use std::path::PathBuf;

/// Returns those options of a command that say how it logs in, each with a blank before it.
pub(super) fn options(arguments: &CheckArguments) -> String {
    let path =
        |path: &Option<PathBuf>| path.as_ref().map(|path| path.to_string_lossy().into_owned());
    let port = |port: u16, usual| (port != usual).then(|| port.to_string());

    let values = [
        ("ssh-user", arguments.ssh_user.clone()),
        ("ssh-config", path(&arguments.ssh_config)),
        ("cqlshrc", path(&arguments.cqlshrc)),
        ("user", arguments.user.clone()),
        ("password-file", path(&arguments.password_file)),
        ("credentials-secret", arguments.credentials_secret.clone()),
        ("ca", path(&arguments.ca)),
        ("cert", path(&arguments.cert)),
        ("key", path(&arguments.key)),
        ("key-password-file", path(&arguments.key_password_file)),
        ("server-name", arguments.server_name.clone()),
        ("cql-port", port(arguments.cql_port, CQL_PORT)),
        ("api-port", port(arguments.api_port, ScyllaAccess::default().api_port)),
    ];

    let mut words = String::new();
    for (name, value) in values {
        words.extend(value.map(|value| format!(" --{name}={}", shell_word(&value))));
    }
    if arguments.skip_name_check {
        words += " --skip-name-check";
    }
    words
}

pub(super) fn of(
    settings: &Settings,
    own_options: Option<String>,
    ClusterReading { found, cluster_facts, .. }: &ClusterReading,
) -> Commands {
    let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
    let access = &settings.access;
    let in_file = access.login.as_ref().map(|login| Role::InCqlshrc(login.user.clone()));
    let ports = found.routes.iter().filter_map(|(name, it)| Some((name.clone(), it.cql_port()?)));
    let open = cluster_facts.nodes.iter().filter(|node| has_open_api(node));
    let pvcs = found.config_maps.keys().map(|pod| (pod.clone(), vec![format!("data-{pod}")]));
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
        pvcs: pvcs.collect(),
        upgrade: None,
        unit: None,
        own_options,
    })
}
