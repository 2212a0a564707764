//! Derives the settings of the core from the configuration.

use crate::{
    config::{Config, ConfigError},
    injection::BEFORE_SYNCHRONIZE,
    seeds::Seeds,
};
use group0_core::{
    io::{InjectedFault, Settings},
    store::{Image, Table},
    upgrade::feature::SCHEMA_COMMITLOG,
};
use std::{
    hash::{BuildHasher as _, Hasher as _, RandomState},
    net::SocketAddr,
};

/// The key under which a node stores the names of enabled features, separated by commas.
const ENABLED_FEATURES: &[u8] = b"enabled_features";

/// Returns the settings of the core. `own` is the address at which peers reach this node.
pub fn of(config: &Config, own: SocketAddr, seeds: Seeds) -> Settings {
    Settings {
        cluster_name: config.cluster_name.clone(),
        broadcast_address: own,
        rpc_address: SocketAddr::new(config.broadcast_rpc, config.cql.port()),
        data_center: config.data_center.clone(),
        rack: config.rack.clone(),
        num_tokens: config.num_tokens,
        seeds: seeds.addresses,
        is_first_seed: seeds.is_first,
        replaces: config.replaces.clone(),
        recovery_leader: config.recovery_leader,
        flag: config.flag,
        hold: config.hold,
        config: config.effective.clone(),
        failure_detector_timeout: config.failure_detector_timeout,
        raft_operation_timeout: config.raft_operation_timeout,
        random_seed: random_seed(),
        fails_before_synchronize: config
            .injections
            .contains(BEFORE_SYNCHRONIZE)
            .then_some(InjectedFault::Always),
        raft_tick: config.raft_tick,
    }
}

/// Keeps the cluster name that a former release has stored for this configuration. The node's peers
/// have stored the same one.
pub(crate) fn keep_cluster_name(config: &mut Config, image: &Image) {
    let is_stored = |name: &String| stored(image, b"cluster_name") == Some(name.as_bytes());
    if let Some(former) = config.former_cluster_name().filter(is_stored) {
        tracing::warn!(
            target: "config",
            "the cluster keeps the name '{former}', which a former release has read for \
             cluster_name: {}. Write cluster_name: '{former}', or new nodes cannot join",
            config.cluster_name
        );
        config.effective.insert("cluster_name".into(), former.clone());
        config.cluster_name = former;
    }
}

/// Returns an error if `consistent_cluster_management` is set while the commit log of the schema is
/// turned off. If the cluster has enabled the feature `SCHEMA_COMMITLOG`, the log is always on.
pub fn check_schema_commit_log(config: &Config, image: &Image) -> Result<(), ConfigError> {
    let is_off =
        config.force_schema_commit_log == Some(false) && !has_feature(image, SCHEMA_COMMITLOG);
    if config.flag == Some(true) && is_off {
        let text = "consistent_cluster_management requires schema commit log to be enabled";
        return Err(ConfigError::Bad(text.to_owned()));
    }
    Ok(())
}

/// Returns an error if a new node has an unsupported or empty setting for its first boot. A node
/// that already has data does not use these settings, so it only logs a warning.
pub fn check_first_boot(config: &Config, image: &Image) -> Result<(), ConfigError> {
    match config.missing.first() {
        Some(missing) if image.is_empty() => Err(ConfigError::Bad(missing.clone())),
        _ => {
            for missing in &config.missing {
                tracing::warn!(target: "config", missing, "a new node would refuse this configuration");
            }
            Ok(())
        }
    }
}

/// A value of `system.scylla_local`.
fn stored<'a>(image: &'a Image, name: &[u8]) -> Option<&'a [u8]> {
    let row = image.iter().find(|(table, key, _)| *table == Table::Local && key == name);
    row.map(|(_, _, value)| value.as_slice())
}

fn has_feature(image: &Image, name: &str) -> bool {
    let names = String::from_utf8_lossy(stored(image, ENABLED_FEATURES).unwrap_or_default());
    names.split(',').any(|enabled| enabled.trim() == name)
}

/// Returns a random number. It is derived from the random key of a new hash map, because the
/// standard library offers no other access to the operating system's randomness.
pub(crate) fn random_seed() -> u64 {
    RandomState::new().build_hasher().finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Layers;

    #[test]
    fn the_flag_needs_the_commit_log_until_the_feature_is_enabled() {
        let text = "consistent_cluster_management: True\nforce_schema_commit_log: False";
        let config = Layers::parse(text).and_then(Config::read).expect("each of them is fine");
        let error =
            check_schema_commit_log(&config, &Image::new()).expect_err("together they are not");
        let expected = "Bad configuration: consistent_cluster_management requires schema commit \
                        log to be enabled";
        assert_eq!(error.to_string(), expected);
        let enabled =
            vec![(Table::Local, ENABLED_FEATURES.to_vec(), b"A,SCHEMA_COMMITLOG".to_vec())];
        assert_eq!(check_schema_commit_log(&config, &enabled), Ok(()));
    }

    #[test]
    fn a_node_keeps_the_name_that_a_former_release_has_stored() {
        for (written, stored, used) in [
            ("1.10", "1.1", "1.1"),
            ("01", "1.0", "1.0"),
            ("no", "false", "false"),
            ("1.10", "x", "1.10"),
        ] {
            let read = Layers::parse(&format!("cluster_name: {written}")).and_then(Config::read);
            let mut config = read.expect("it is fine");
            keep_cluster_name(
                &mut config,
                &vec![(Table::Local, "cluster_name".into(), stored.into())],
            );
            assert_eq!(config.cluster_name, used);
        }
    }

    #[test]
    fn a_setting_of_the_first_boot_keeps_only_a_new_node_from_starting() {
        let layers = Layers::parse("replace_address_first_boot: 10.0.0.7");
        let config = layers.and_then(Config::read).expect("it is fine");
        let stored = vec![(Table::Local, b"host_id".to_vec(), b"x".to_vec())];

        let error = check_first_boot(&config, &Image::new()).expect_err("it is new").to_string();
        assert!(error.contains("set replace_node_first_boot to that id"), "{error}");
        assert_eq!(check_first_boot(&config, &stored), Ok(()));
    }
}
