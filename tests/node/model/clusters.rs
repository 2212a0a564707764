//! Explores small clusters, each with different faults and different actions of clients and people.
//! In every state the invariants must hold, and the upgrade must still be able to complete.
//! Scenario numbers refer to `tests/node/scenarios.md`.

use crate::model::{
    search::holds,
    traces::{
        joining_node_before_the_upgrade, joining_node_beside_an_unlisted_one,
        joining_node_with_hold, lost_joining_node, node_lost_while_joining,
        recovery_beside_a_dead_member, two_recoveries, with_peers,
    },
    world::Setup,
};
use std::collections::BTreeSet;

/// Two nodes upgrade. A node crashes at any moment, and a client changes the schema through gossip.
/// Nodes may receive outdated answers. Both nodes must complete the upgrade.
#[test]
fn two_nodes_with_a_crash() {
    let reaches = vec![
        "all are final",
        "rows deferred",
        "crash in step 0",
        "crash in step 1",
        "crash in step 2",
        "crash in step 3",
        "crash in step 4",
        "crash in step 6",
        "crash in step 7",
        "crash in the early finish",
        "restart in synchronize",
    ];
    holds(Setup { crashes: 1, gossip_ddls: 1, stale_answers: true, reaches, ..Setup::of(2) });
}

/// Two nodes upgrade. One call between them times out, and clients change the schema through gossip
/// and through group 0. Both nodes must complete the upgrade.
#[test]
fn two_nodes_with_a_timeout() {
    let reaches = vec!["all are final", "rows deferred", "command twice in the log"];
    holds(Setup {
        timeouts: 1,
        gossip_ddls: 1,
        logged_ddl: true,
        stale_answers: true,
        reaches,
        ..Setup::of(2)
    });
}

/// The first node knows no other node, so it founds group 0 alone and completes the upgrade at
/// once. The second node then joins this group. The second node has schema rows that group 0 lacks.
/// These rows must not be lost, even if a node crashes and a call times out.
#[test]
fn an_unlisted_node_joins() {
    let peers = vec![BTreeSet::new(), BTreeSet::from([0])];
    let reaches = vec!["all are final", "missing rows merged", "crash in the early finish"];
    holds(Setup {
        peers,
        crashes: 1,
        timeouts: 1,
        gossip_ddls: 1,
        has_unlisted: true,
        reaches,
        ..Setup::default()
    });
}

/// The first node completes the upgrade alone. Then a second node joins, with schema rows that
/// group 0 lacks. Meanwhile a client changes the schema through group 0. Neither the rows nor the
/// client's change may be lost.
#[test]
fn an_unlisted_node_joins_during_schema_changes() {
    let peers = vec![BTreeSet::new(), BTreeSet::from([0])];
    let reaches = vec!["all are final", "missing rows merged"];
    holds(Setup {
        peers,
        gossip_ddls: 1,
        logged_ddl: true,
        has_unlisted: true,
        reaches,
        ..Setup::default()
    });
}

/// Three nodes that know each other form group 0. The founding node crashes up to twice, at any
/// moment. Exactly one group must form. Covers scenarios 12, 59 and 60 of
/// `tests/node/scenarios.md`.
#[test]
fn three_nodes_join_group_0() {
    let unbreakable = 0b110;
    holds(Setup {
        crashes: 2,
        unbreakable,
        skips_equivalent_orders: true,
        has_asked: true,
        until_joined: true,
        ..Setup::of(3)
    });
}

/// The node with the smallest host id normally founds group 0. Here no other node knows that this
/// node exists. Only one group may form, in whatever order the nodes learn of each other. Covers
/// scenario 61 of `tests/node/scenarios.md`.
#[test]
fn three_nodes_discover_each_other() {
    let peers = vec![BTreeSet::from([1]), BTreeSet::from([2]), BTreeSet::from([1])];
    holds(Setup {
        peers,
        skips_equivalent_orders: true,
        has_asked: true,
        until_joined: true,
        has_unlisted: true,
        ..Setup::default()
    });
}

/// Three nodes are members of group 0, but the first node learns of the third node's membership
/// only after a delay. The first node must not complete the upgrade before the third one has
/// reached `synchronize`. Covers scenario 56 of `tests/node/scenarios.md`.
#[test]
fn a_late_configuration() {
    let peers = vec![BTreeSet::from([1]), BTreeSet::from([0, 2]), BTreeSet::from([0, 1])];
    holds(Setup {
        peers,
        joined: true,
        skips_equivalent_orders: true,
        reaches: vec!["all are final"],
        ..Setup::default()
    });
}

/// Three nodes that are already members of group 0 complete the upgrade, although one crashes.
#[test]
fn three_nodes_synchronize() {
    holds(Setup { crashes: 1, skips_equivalent_orders: true, joined: true, ..Setup::of(3) });
}

/// Three nodes are members of group 0 and have not completed the upgrade. Meanwhile a client
/// changes the schema through gossip. All three nodes must complete the upgrade, and each must have
/// this change.
#[test]
fn three_nodes_synchronize_during_schema_changes() {
    let without_clients = 0b110;
    holds(Setup {
        gossip_ddls: 1,
        without_clients,
        skips_equivalent_orders: true,
        joined: true,
        ..Setup::of(3)
    });
}

/// Two nodes upgrade. A person puts one of them into recovery mode at any moment and takes it out
/// again later. Both nodes must then still complete the upgrade. Covers scenarios 57, 65 and 74 of
/// `tests/node/scenarios.md`.
#[test]
fn two_nodes_with_a_recovery() {
    let reaches = vec!["all are final", "recovery beside a final node"];
    holds(Setup {
        recoveries: 1,
        recoverable: 0b01,
        gossip_ddls: 1,
        joined: true,
        reaches,
        ..Setup::of(2)
    });
}

/// Checks that no acknowledged schema change is lost when one of two upgraded nodes spends some
/// time in recovery mode. Clients change the schema on both nodes: through gossip on the node in
/// recovery mode, and through group 0 on the other. In addition, either node may crash. At the end,
/// both nodes must have every acknowledged change.
#[test]
fn a_recovery_after_the_upgrade() {
    let reaches = vec!["all are final", "missing rows merged", "recovery beside a final node"];
    let (recoveries, recoverable) = (1, 0b01);
    holds(Setup {
        starts_upgraded: true,
        recoveries,
        recoverable,
        gossip_ddls: 1,
        logged_ddl: true,
        crashes: 1,
        reaches,
        ..Setup::of(2)
    });
}

/// Three nodes have completed the upgrade. One of them enters and leaves recovery mode, and a
/// second one may be permanently lost. The recovered node must be able to complete the upgrade
/// again, even if only the third node answers. Covers scenario 58 of
/// `tests/node/scenarios.md`.
#[test]
fn a_node_leaves_recovery_beside_a_dead_member() {
    holds(Setup { gossip_ddls: 1, without_clients: 0b100, ..recovery_beside_a_dead_member() });
}

/// Two of three nodes are in recovery for a while. Afterwards all three must have the same schema
/// (scenario 75).
#[test]
fn two_of_three_nodes_recover() {
    holds(two_recoveries());
}

/// A new node joins while two others upgrade, and a node crashes. All three nodes must complete the
/// upgrade. Covers scenarios 54 and 76 of `tests/node/scenarios.md`.
#[test]
fn a_node_joins_while_two_upgrade() {
    holds(Setup {
        new_nodes: 0b100,
        crashes: 1,
        gossip_ddls: 1,
        joined: true,
        skips_equivalent_orders: true,
        ..with_peers(&[&[1], &[0], &[]])
    });
}

/// A new node joins while three others upgrade. All four must complete the upgrade.
#[test]
fn a_node_joins_while_three_upgrade() {
    holds(joining_node_beside_three());
}

fn joining_node_beside_three() -> Setup {
    Setup {
        new_nodes: 0b1000,
        joined: true,
        skips_equivalent_orders: true,
        ..with_peers(&[&[1, 2], &[0, 2], &[0, 1], &[]])
    }
}

/// A new node joins three nodes that have completed the upgrade. Two crashes happen. Each crash
/// hits the new node or one of the first two existing nodes; the third never crashes. In the end
/// all four nodes must have completed the upgrade.
#[test]
fn a_node_joins_three_with_two_crashes() {
    holds(Setup { crashes: 2, unbreakable: 0b0100, ..joining_node_beside_three_upgraded() });
}

/// A new node joins three nodes that have completed the upgrade. A person puts one of the three
/// into recovery mode at any moment and takes it out again later. In addition, a node crashes. In
/// the end all four nodes must have completed the upgrade.
///
/// The three nodes differ only by their ids. To explore fewer states, the first one is always the
/// one in recovery, and the third one never crashes.
#[test]
fn a_node_joins_three_of_which_one_recovers() {
    let reaches = vec!["all are final", "recovery beside a final node"];
    let setup = Setup {
        recoveries: 1,
        recoverable: 0b0001,
        crashes: 1,
        unbreakable: 0b0100,
        ..joining_node_beside_three_upgraded()
    };
    holds(Setup { reaches, ..setup });
}

fn joining_node_beside_three_upgraded() -> Setup {
    Setup { joined: false, starts_upgraded: true, ..joining_node_beside_three() }
}

/// A new node joins while two members of group 0 upgrade. A person puts one of the two into
/// recovery mode at any moment and takes it out again later. All three nodes must complete the
/// upgrade.
#[test]
fn a_node_joins_while_two_upgrade_and_one_recovers() {
    let reaches = vec!["all are final", "recovery beside a final node"];
    let setup = Setup {
        new_nodes: 0b100,
        recoveries: 1,
        recoverable: 0b001,
        joined: true,
        skips_equivalent_orders: true,
        reaches,
        ..Setup::default()
    };
    holds(Setup { peers: with_peers(&[&[1], &[0], &[]]).peers, ..setup });
}

/// A node is permanently lost while it joins. The others must still complete the upgrade (scenario
/// 55).
#[test]
fn a_joining_node_is_lost() {
    holds(lost_joining_node());
}

/// A new node joins a group with two members. Only one of the two members has completed the
/// upgrade. The new node must get the complete schema. Covers scenario 76 of
/// `tests/node/scenarios.md`.
#[test]
fn a_node_joins_beside_an_unlisted_one() {
    holds(joining_node_beside_an_unlisted_one());
}

/// A new node joins through gossip while the only existing node enables the Raft feature. A node
/// crashes, and a client changes the schema. Both nodes must complete the upgrade. Covers scenarios
/// 71 and 72 of `tests/node/scenarios.md`.
#[test]
fn a_node_joins_one_by_gossip() {
    let reaches = vec!["all are final", "recorded when the feature is enabled"];
    holds(Setup {
        starts_before_feature: true,
        new_nodes: 0b10,
        crashes: 1,
        gossip_ddls: 1,
        skips_equivalent_orders: true,
        reaches,
        ..with_peers(&[&[], &[0]])
    });
}

/// A third node joins through gossip while two nodes enable the Raft feature. One of the two may
/// not know about the joining node. All three nodes must become members of the same group 0. The
/// search does not explore the rest of the upgrade.
#[test]
fn a_node_joins_two_by_gossip() {
    holds(Setup { until_joined: true, ..joining_node_before_the_upgrade() });
}

/// A new node is permanently lost while it joins through gossip. A person removes the lost node,
/// and the others must then complete the upgrade. Covers scenario 72 of
/// `tests/node/scenarios.md`.
#[test]
fn a_node_is_lost_while_it_joins_by_gossip() {
    holds(node_lost_while_joining(with_peers(&[&[], &[0]])));
    let setup = Setup { until_joined: true, ..with_peers(&[&[1], &[0], &[0, 1]]) };
    holds(node_lost_while_joining(setup));
}

/// A new node is configured with the hold, the setting that keeps a node from starting the upgrade.
/// The new node must join nevertheless, whether the cluster has completed its upgrade or not.
/// Covers scenario 73 of `tests/node/scenarios.md`.
#[test]
fn a_node_with_the_hold_joins() {
    holds(joining_node_with_hold());
}

/// Two nodes upgrade, and two crashes happen at any moment. A client changes the schema through
/// gossip, and nodes may receive outdated answers. Both nodes must complete the upgrade.
#[test]
fn two_nodes_with_two_crashes() {
    holds(Setup { crashes: 2, gossip_ddls: 1, stale_answers: true, ..Setup::of(2) });
}

/// Three nodes are members of group 0 and have not completed the upgrade. Two crashes happen at any
/// moment. All three nodes must complete the upgrade.
#[test]
fn three_nodes_synchronize_with_two_crashes() {
    holds(Setup { crashes: 2, skips_equivalent_orders: true, joined: true, ..Setup::of(3) });
}

/// Three members of group 0 upgrade. A person puts one of them into recovery mode at any moment and
/// takes it out again later. All three nodes must complete the upgrade.
#[test]
fn three_nodes_synchronize_with_a_recovery() {
    let reaches = vec!["all are final", "recovery beside a final node"];
    holds(Setup {
        recoveries: 1,
        recoverable: 0b001,
        skips_equivalent_orders: true,
        joined: true,
        reaches,
        ..Setup::of(3)
    });
}

/// Two nodes upgrade, although two answers or commands are lost.
#[test]
fn two_nodes_with_two_timeouts() {
    holds(Setup {
        timeouts: 2,
        gossip_ddls: 1,
        logged_ddl: true,
        stale_answers: true,
        ..Setup::of(2)
    });
}
