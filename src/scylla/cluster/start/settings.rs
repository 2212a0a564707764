//! The start conditions that depend on the options, and on what the node has stored.
//!
//! Each check returns `None` if the condition holds, or if a value is unknown.

use super::{Start, Violation};
use crate::scylla::facts::options::{DATA_CENTER, EXPERIMENTAL, RACK, SEEDS, SNITCH_DEFECT};

const REPLACE_KEYS: [&str; 3] =
    ["replace_node_first_boot", "replace_address_first_boot", "replace_address"];

/// Returns the name of a class without its package. ScyllaDB accepts both.
fn short(class: &str) -> &str {
    class.rsplit('.').next().unwrap_or(class)
}

fn restore(key: &str, value: &str) -> String {
    format!("Set {key} to {value} again.")
}

impl Start<'_> {
    /// Returns the running and the next value of a key, if they differ.
    fn change<'s>(&'s self, key: &str, default: &'s str) -> Option<(&'s str, &'s str)> {
        let values = (self.present.text(key, default)?, self.options.text(key, default)?);
        (values.0 != values.1).then_some(values)
    }

    /// Returns the address at which the other nodes know this one.
    fn address(&self) -> Option<String> {
        let own = Some(self.facts.host_id);
        Some(self.facts.members.iter().find(|member| member.host_id == own)?.peer.to_string())
    }
}

pub(super) fn wildcard_address(start: &Start<'_>) -> Option<Violation> {
    let is_wildcard = start.options.text("rpc_address", "")? == "0.0.0.0";

    (is_wildcard && !start.options.is_set("broadcast_rpc_address")?).then(|| {
        Violation::of_options(
            "rpc_address is 0.0.0.0, and broadcast_rpc_address is missing",
            "Set broadcast_rpc_address to the node's address.",
        )
    })
}

pub(super) fn no_tokens(start: &Start<'_>) -> Option<Violation> {
    let options = &start.options;
    let lacks_tokens =
        options.text("num_tokens", "1")? == "0" && !options.is_set("initial_token")?;

    (lacks_tokens && options.flag("join_ring", true)?).then(|| {
        Violation::of_options("num_tokens is 0", "Give num_tokens its former value again.")
    })
}

pub(super) fn functions(start: &Start<'_>) -> Option<Violation> {
    let is_on = start.options.flag("enable_user_defined_functions", false)?;

    (is_on && !start.options.lists(EXPERIMENTAL, "udf")?).then(|| {
        Violation::of_options(
            "enable_user_defined_functions is on, and experimental_features lacks udf",
            "Add udf to experimental_features.",
        )
    })
}

pub(super) fn tablets_on_gossip(start: &Start<'_>) -> Option<Violation> {
    let options = &start.options;
    let has_tablets = match options.text("tablets_mode_for_new_keyspaces", "")? {
        "enabled" | "enforced" => true,
        "disabled" => false,
        _ => options.flag("enable_tablets", false)?,
    };

    (has_tablets && options.flag("force_gossip_topology_changes", false)?).then(|| {
        Violation::of_options(
            "force_gossip_topology_changes is on, and new keyspaces get tablets",
            "Remove enable_tablets and tablets_mode_for_new_keyspaces while the topology is on \
             gossip.",
        )
    })
}

pub(super) fn seed_that_replaces(start: &Start<'_>) -> Option<Violation> {
    let key = REPLACE_KEYS.into_iter().find(|key| start.options.is_set(key) == Some(true))?;

    start.options.lists(SEEDS, &start.address()?)?.then(|| {
        Violation::of_options(
            format!("the node is one of its own seeds, and has {key}"),
            format!("Remove {key}, which a member does not need."),
        )
    })
}

pub(super) fn seed_at_listen_address(start: &Start<'_>) -> Option<Violation> {
    let listen = start.options.text("listen_address", "")?;
    let broadcast = start.options.text("broadcast_address", "")?;

    // Two names may have the same address.
    let is_address = |text: &str| text.parse::<std::net::IpAddr>().is_ok();
    let differ = is_address(listen) && is_address(broadcast) && listen != broadcast;

    (differ && start.options.lists(SEEDS, listen)?).then(|| {
        Violation::of_options(
            "the seeds have the node's listen_address, and not its broadcast_address",
            "Name each seed by its broadcast_address.",
        )
    })
}

/// A pod's file has a finding of its own for this, which knows whether a script may override it.
/// A node that has stored no name takes any.
pub(super) fn cluster_name(start: &Start<'_>) -> Option<Violation> {
    let (_, next) = start.change("cluster_name", "")?;
    let stored = &start.facts.cluster;

    (start.view.cluster_facts.pods.is_empty() && !stored.is_empty() && next != stored).then(|| {
        Violation::of_options(
            format!("cluster_name is \"{next}\", and the node has stored \"{stored}\""),
            restore("cluster_name", stored),
        )
    })
}

pub(super) fn replace_address(start: &Start<'_>) -> Option<Violation> {
    let [node, address, always] = REPLACE_KEYS.map(|key| start.options.is_set(key));

    (always? && !node? && !address?).then(|| {
        Violation::of_options(
            "replace_address is set, although the node is a member",
            "Remove replace_address.",
        )
    })
}

pub(super) fn snitch(start: &Start<'_>) -> Option<Violation> {
    let (present, next) = start.change("endpoint_snitch", "SimpleSnitch")?;

    // A cluster can change its snitch by one restart of all nodes, and a single node has no peer.
    (short(present) != short(next) && start.view.members.len() > 1).then(|| {
        Violation::of_options(
            format!("endpoint_snitch changes to {}, while the other nodes run", short(next)),
            restore("endpoint_snitch", short(present)),
        )
    })
}

/// Other snitches do not read the file, or take only a suffix from it.
pub(super) fn location(start: &Start<'_>) -> Option<Violation> {
    if short(start.options.text("endpoint_snitch", "SimpleSnitch")?)
        != "GossipingPropertyFileSnitch"
    {
        return None;
    }

    if let Some(defect) = start.options.text(SNITCH_DEFECT, "").filter(|defect| !defect.is_empty())
    {
        return Some(Violation::of_options(
            format!("its cassandra-rackdc.properties {defect}"),
            "Correct that file, or its source.",
        ));
    }

    let stored = [
        (DATA_CENTER, "data centre", Some(&start.facts.data_center)),
        (RACK, "rack", start.facts.rack.as_ref()),
    ];
    stored.into_iter().find_map(|(key, noun, stored)| {
        let stored = stored?;
        let next = start.options.text(key, stored).filter(|next| next != stored)?;

        Some(Violation::of_options(
            format!("its next {noun} is \"{next}\", and the node has stored \"{stored}\""),
            format!(
                "Set the {noun} to {stored} again, in cassandra-rackdc.properties or its source."
            ),
        ))
    })
}

pub(super) fn join_ring(start: &Start<'_>) -> Option<Violation> {
    let has_tokens = !start.running.has_arbiters() || start.present.flag("join_ring", true)?;
    if start.options.flag("join_ring", true)? == has_tokens {
        return None;
    }

    let cause = if has_tokens {
        "join_ring is false, although the node has tokens"
    } else {
        "join_ring is true, although the node is an arbiter"
    };
    Some(Violation::of_options(cause, format!("Set join_ring to {has_tokens}.")))
}

pub(super) fn token_count(start: &Start<'_>) -> Option<Violation> {
    let (present, next) = start.change("num_tokens", "1")?;

    start.facts.is_on_gossip().then(|| {
        Violation::of_options(
            format!("num_tokens changes to {next}, and the topology is on gossip"),
            restore("num_tokens", present),
        )
    })
}

pub(super) fn role_manager(start: &Start<'_>) -> Option<Violation> {
    const KNOWN: [&str; 2] = ["CassandraRoleManager", "LDAPRoleManager"];

    let (_, class) = start.change("role_manager", KNOWN[0])?;
    let is_known = KNOWN.iter().any(|name| name.eq_ignore_ascii_case(short(class)));

    (!is_known).then(|| {
        Violation::of_options(
            format!("role_manager is {class}, which the server does not know"),
            format!("Choose one of {}.", KNOWN.join(", ")),
        )
    })
}

pub(super) fn alternator(start: &Start<'_>) -> Option<Violation> {
    let is_open = |key| Some(start.options.text(key, "0")? != "0");
    let is_on = is_open("alternator_port")? || is_open("alternator_https_port")?;

    (is_on && !start.options.is_set("alternator_write_isolation")?).then(|| {
        Violation::of_options(
            "Alternator has a port, and alternator_write_isolation is missing",
            "Set alternator_write_isolation, for example to only_rmw_uses_lwt.",
        )
    })
}

pub(super) fn maintenance_mode(start: &Start<'_>) -> Option<Violation> {
    start.options.flag("maintenance_mode", false)?.then(|| {
        Violation::of_options(
            "maintenance_mode is on, so the node would stay outside of its cluster",
            "Remove maintenance_mode, unless you want that.",
        )
    })
}
