//! Each reason for which ScyllaDB refuses the restart of a member, from 5.4 to 2026.3.
//!
//! The rows follow `main.cc`, `init.cc`, `gms/feature_service.cc` and `join_cluster` in
//! `service/storage_service.cc`. `make generate` writes them into the manual.

use super::{Start, Violation, racks, settings};
use crate::scylla::release::Release;

type Series = (u32, u32);

const FIRST: Series = (0, 0);
const LAST: Series = (u32::MAX, 0);

pub(super) struct Row {
    #[cfg_attr(not(test), expect(dead_code, reason = "only the manual shows it"))]
    refusal: &'static str,
    first: Series,
    last: Series,
    pub check: Check,
}

/// How a refusal is known before the stop.
#[derive(Clone, Copy)]
#[cfg_attr(not(test), expect(dead_code, reason = "only the manual shows the texts"))]
pub(super) enum Check {
    /// A running server has passed it, so only a change of its options or its release can fail.
    Options(fn(&Start<'_>) -> Option<Violation>),
    /// It can begin to fail while the server runs.
    Keyspaces(fn(&Start<'_>) -> Vec<Violation>),
    /// These findings or steps check it.
    Elsewhere(&'static str),
    /// It cannot be known, for this reason.
    Unknown(&'static str),
}

impl Row {
    pub fn applies_to(&self, release: Release) -> bool {
        (self.first..=self.last).contains(&release.lineage())
    }
}

pub(super) static TABLE: &[Row] = &[
    Row {
        refusal: "The replicas of a keyspace with tablets do not fit the racks, with \
                  `rf_rack_valid_keyspaces`. From 2026.1 on, a view or an index has the same \
                  effect",
        first: (2025, 1),
        last: LAST,
        check: Check::Keyspaces(racks::validity),
    },
    Row {
        refusal: "A keyspace with tablets names a data centre without nodes. Before 2026.1, \
                  only with `rf_rack_valid_keyspaces`",
        first: (2025, 1),
        last: LAST,
        check: Check::Keyspaces(racks::unknown_place),
    },
    Row {
        refusal: "`enforce_rack_list` is on, and a keyspace with tablets has a number of \
                  replicas",
        first: (2026, 1),
        last: LAST,
        check: Check::Keyspaces(racks::rack_lists),
    },
    Row {
        refusal: "An option switches off a feature that the cluster has enabled",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::features),
    },
    Row {
        refusal: "`cluster_name` differs from the stored one",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::cluster_name),
    },
    Row {
        refusal: "`partitioner` changes",
        first: FIRST,
        last: LAST,
        check: Check::Elsewhere(
            "each rolling restart and rollout. A server that finds another value in its file logs \
             an error, and keeps its partitioner",
        ),
    },
    Row {
        refusal: "`endpoint_snitch` differs from that of a peer",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::snitch),
    },
    Row {
        refusal: "`rpc_address` is `0.0.0.0`, without `broadcast_rpc_address`",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::wildcard_address),
    },
    Row {
        refusal: "`num_tokens` is 0 on a node with tokens",
        first: (6, 2),
        last: LAST,
        check: Check::Options(settings::no_tokens),
    },
    Row {
        refusal: "`num_tokens` changes while the topology is on gossip",
        first: FIRST,
        last: (2026, 1),
        check: Check::Options(settings::token_count),
    },
    Row {
        refusal: "`join_ring` changes, or was false on a release that ignored it",
        first: (6, 2),
        last: LAST,
        check: Check::Options(settings::join_ring),
    },
    Row {
        refusal: "`enable_user_defined_functions` is on, without the experimental feature `udf`",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::functions),
    },
    Row {
        refusal: "`force_gossip_topology_changes` is on, and new keyspaces get tablets",
        first: (2025, 1),
        last: (2026, 1),
        check: Check::Options(settings::tablets_on_gossip),
    },
    Row {
        refusal: "A node that is its own seed has a key for a replacement",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::seed_that_replaces),
    },
    Row {
        refusal: "The seeds have a `listen_address` that differs from `broadcast_address`",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::seed_at_listen_address),
    },
    Row {
        refusal: "A member has `replace_address`",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::replace_address),
    },
    Row {
        refusal: "`role_manager` names an unknown class. For an unknown `authenticator` or `authorizer`, the server logs an error, and **starts without that protection**",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::role_manager),
    },
    Row {
        refusal: "Alternator has a port, but no `alternator_write_isolation`",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::alternator),
    },
    Row {
        refusal: "`maintenance_mode` is on. The server starts, but stays outside of its cluster",
        first: (6, 0),
        last: LAST,
        check: Check::Options(settings::maintenance_mode),
    },
    Row {
        refusal: "`scylla.yaml` is missing, or is not valid YAML",
        first: FIRST,
        last: LAST,
        check: Check::Elsewhere("`InvalidYaml`, `MissingFile` in pods, and each rolling restart"),
    },
    Row {
        refusal: "The release lacks a feature that the cluster has enabled",
        first: FIRST,
        last: LAST,
        check: Check::Elsewhere(
            "the upgrade path, and the count of features before an earlier patch release",
        ),
    },
    Row {
        refusal: "`force_gossip_topology_changes` is on, after the cluster has run without it",
        first: (6, 0),
        last: (2026, 1),
        check: Check::Elsewhere("`GossipForced` and `GossipKeyInFile`"),
    },
    Row {
        refusal: "`consistent_cluster_management` is off, after the cluster has enabled Raft",
        first: FIRST,
        last: (5, 4),
        check: Check::Elsewhere("`GossipKeyInFile`, and each rolling restart on servers"),
    },
    Row {
        refusal: "Schema, topology, roles or the state of views are not on Raft",
        first: (2026, 2),
        last: LAST,
        check: Check::Elsewhere(
            "`SchemaNotOnRaft`, `TopologyNotOnRaft`, `AuthNotOnRaft`, `ViewsNotOnRaft` and \
             `MarkerMissing`",
        ),
    },
    Row {
        refusal: "`group0_schema_version` is missing",
        first: (2026, 2),
        last: LAST,
        check: Check::Elsewhere("`NoSchemaVersion`"),
    },
    Row {
        refusal: "The node has neither the id of a group 0 nor `recovery_leader`",
        first: (2025, 2),
        last: LAST,
        check: Check::Elsewhere("`NoGroup0`, and each recovery"),
    },
    Row {
        refusal: "`recovery_leader` names no member, or another leader than the survivors \
                  follow",
        first: (2025, 2),
        last: LAST,
        check: Check::Elsewhere("each recovery, which writes that key itself"),
    },
    Row {
        refusal: "The node has left the cluster, or is excluded",
        first: FIRST,
        last: LAST,
        check: Check::Elsewhere("`Removed`, `Excluded` and `LeftOutOfTopology`"),
    },
    Row {
        refusal: "A start with other features or shards needs a majority of group 0. From \
                  2026.1.5 on, so does one that completes the markers of tables or service \
                  levels",
        first: (6, 0),
        last: LAST,
        check: Check::Elsewhere(
            "the pre-stop check, which keeps the majority. A recovery changes a release only in \
             the new group",
        ),
    },
    Row {
        refusal: "The node has fewer shards than its tablets use",
        first: (6, 0),
        last: LAST,
        check: Check::Unknown("the next count depends on the processors that the new process gets"),
    },
    Row {
        refusal: "`cassandra-rackdc.properties` on a server, or `--dc` or `--rack` in a pod, gives \
                  another data centre or rack than the stored ones",
        first: FIRST,
        last: LAST,
        check: Check::Options(settings::location),
    },
    Row {
        refusal: "Another source gives the snitch another data centre or rack, or none",
        first: FIRST,
        last: LAST,
        check: Check::Unknown("a script may write the file of a pod, and a cloud has its metadata"),
    },
    Row {
        refusal: "An argument of the server is unknown, or has a bad value",
        first: FIRST,
        last: LAST,
        check: Check::Unknown("the entry point or the unit builds the command line"),
    },
    Row {
        refusal: "`listen_address` and `broadcast_address` are both empty, or an address or a \
                  seed does not resolve",
        first: FIRST,
        last: LAST,
        check: Check::Unknown(
            "the server resolves names on its own host, and may take an address from an interface",
        ),
    },
    Row {
        refusal: "A feature that all nodes support is about to be enabled, and the next start \
                  lacks it",
        first: FIRST,
        last: LAST,
        check: Check::Unknown(
            "that lasts only seconds; afterwards the row on enabled features applies",
        ),
    },
    Row {
        refusal: "Experimental Raft features lack each other, or the commit log of the schema",
        first: FIRST,
        last: (5, 4),
        check: Check::Unknown("this program supports no cluster with these experimental features"),
    },
    Row {
        refusal: "A key, a key server, an endpoint of object storage, or a file for TLS or for \
                  relabelling cannot be used",
        first: FIRST,
        last: LAST,
        check: Check::Unknown("these are files and services that only the server reaches"),
    },
    Row {
        refusal: "The default compression, the queries for certificates, or the address of LDAP \
                  is malformed",
        first: FIRST,
        last: LAST,
        check: Check::Unknown(
            "the server's own parsers decide, and the values can have secrets, so they are not \
             read",
        ),
    },
    Row {
        refusal: "The path of the maintenance socket is too long, or is taken",
        first: (6, 0),
        last: LAST,
        check: Check::Unknown("that depends on the file system"),
    },
    Row {
        refusal: "The host lacks memory, open files, I/O properties or a port, or the files have \
                  another owner",
        first: FIRST,
        last: LAST,
        check: Check::Unknown(
            "only the new process finds that out. A rollout checks a change of the user",
        ),
    },
    Row {
        refusal: "An SSTable, the metadata of tablets, a function or an aggregate cannot be \
                  loaded, or a schema table was truncated",
        first: FIRST,
        last: LAST,
        check: Check::Unknown("such damage shows only when the server reads its disk"),
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_has_the_table_of_start_conditions() {
        const HEAD: &str = "| the server refuses if | releases | checked |\n|---|---|---|\n";
        let name = |(major, minor): Series| format!("{major}.{minor}");

        let mut rows = Vec::new();
        for row in TABLE {
            let releases = match (row.first, row.last) {
                (FIRST, LAST) => "all".into(),
                (FIRST, last) => format!("up to {}", name(last)),
                (first, LAST) => format!("from {}", name(first)),
                (first, last) => format!("{} to {}", name(first), name(last)),
            };
            let check = match row.check {
                Check::Options(_) | Check::Keyspaces(_) => "yes".into(),
                Check::Elsewhere(place) => format!("yes, by {place}"),
                Check::Unknown(reason) => format!("**no**: {reason}"),
            };
            rows.push(format!("| {} | {releases} | {check} |\n", row.refusal));
        }

        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/scylladb/start-conditions.md");
        let page = std::fs::read_to_string(path).unwrap();
        let (text, table) = page.split_once(HEAD).unwrap();
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(path, [text, HEAD, &rows.concat()].concat()).unwrap();
        } else {
            assert_eq!(table, rows.concat(), "run `make generate`");
        }
    }
}
