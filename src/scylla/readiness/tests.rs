//! Tests the verdict on recorded states of a real cluster.

use super::{
    judge,
    verdict::{Next, Node, ReadFailure, Verdict},
};
use crate::{
    cli::{check::report::CheckReport, terminal::WIDTH},
    plan::{
        finding::{Code, Outcome},
        quorum::Quorum,
    },
    scylla::{
        facts::{node::Facts, recorded::recorded},
        instance::command_settings::Shell,
    },
};
use expect_test::expect;
use serde_json::json;
use std::collections::BTreeMap;

fn codes(verdict: &Verdict) -> Vec<Code> {
    verdict.findings.iter().map(|finding| finding.code).collect()
}

/// Applies `change` to the facts of each node.
fn with(mut nodes: Vec<Node>, change: impl Fn(&mut Facts)) -> Vec<Node> {
    nodes.iter_mut().filter_map(|node| node.answer.as_mut().ok()).for_each(change);
    nodes
}

#[test]
fn each_recorded_state_has_its_verdict() {
    use Code::*;
    let upgrade = Some(Next::UpgradeTopology);
    for (state, outcome, expected, next) in [
        ("a-legacy-healthy", Outcome::Todo, vec![TopologyNotOnRaft], upgrade),
        ("b-legacy-one-down", Outcome::Todo, vec![NoAnswer, NotSeenUp, TopologyNotOnRaft], None),
        ("e-done", Outcome::Ready, vec![], None),
        ("f2-upgrade-node-lost", Outcome::Todo, vec![NoAnswer, TopologyMoving], None),
        (
            "r0-majority-lost",
            Outcome::Todo,
            vec![NoAnswer, QuorumLost, NotSeenUp, TopologyNotOnRaft],
            None,
        ),
        ("r2-recovery-mode", Outcome::Todo, vec![NoAnswer, InRecovery], None),
        ("r5-recovered", Outcome::Todo, vec![TopologyNotOnRaft], upgrade),
        (
            "r6-dead-returns",
            Outcome::Todo,
            vec![NoAnswer, OtherGroup0, NotSeenUp, TopologyNotOnRaft],
            None,
        ),
        ("s0-raft-majority-lost", Outcome::Todo, vec![NoAnswer, QuorumLost], None),
        (
            "t2-id-cleared-one-by-one",
            Outcome::Todo,
            vec![NoAnswer, NoGroup0, NotSeenUp, TopologyNotOnRaft],
            None,
        ),
    ] {
        let verdict = judge(&recorded(state));
        assert_eq!(
            (verdict.outcome, codes(&verdict), verdict.next),
            (outcome, expected, next),
            "{state}"
        );
    }
}

#[test]
fn a_node_that_says_nothing_is_never_ready() {
    let mut nodes = recorded("e-done");
    nodes[2].answer = Err(ReadFailure::NoRights("Ops".into()));
    let verdict = judge(&nodes);
    assert_eq!((verdict.outcome, codes(&verdict)), (Outcome::Unknown, vec![Code::MissingRights]));
    assert!(verdict.findings[0].message.contains("GRANT SELECT ON KEYSPACE system TO \"Ops\";"));
    assert_eq!(judge(&[]).outcome, Outcome::Unknown);
}

#[test]
fn the_upgrade_is_offered_only_when_nothing_stands_in_its_way() {
    let legacy = || recorded("a-legacy-healthy");
    assert_eq!(judge(&legacy()).next, Some(Next::UpgradeTopology));
    let mut starting = legacy();
    starting[1].api.mode = Some("STARTING".into());
    let mut mixed = legacy();
    mixed[1].answer.as_mut().unwrap().version = "6.1.0-0.2024".into();
    let mut joining = legacy();
    joining[1].answer.as_mut().unwrap().members[0].status = "UNKNOWN".into();
    let mut unseen = legacy();
    drop(unseen[1].answer.as_mut().unwrap().members.pop());
    let featureless = with(legacy(), |facts| facts.can_upgrade_topology = false);
    let copies =
        with(legacy(), |facts| facts.auth_copies = BTreeMap::from([("datacenter1".into(), 5)]));
    for (nodes, code) in [
        (starting, Code::NotNormal),
        (mixed, Code::MixedReleases),
        (joining, Code::NotSeenUp),
        (unseen, Code::NotSeenUp),
        (featureless, Code::MissingFeature),
        (copies, Code::TooFewAuthNodes),
    ] {
        let verdict = judge(&nodes);
        assert_eq!((verdict.outcome, verdict.next), (Outcome::Todo, None), "{code:?}");
        assert!(codes(&verdict).contains(&code), "{code:?}: {verdict:?}");
    }
}

#[test]
fn a_node_that_the_topology_has_left_out_is_found() {
    let mut nodes = recorded("e-done");
    let lost = nodes[2].host_id.unwrap();
    for node in &mut nodes {
        node.answer.as_mut().unwrap().in_topology.remove(&lost);
    }
    let verdict = judge(&nodes);
    assert_eq!(codes(&verdict), [Code::LeftOutOfTopology]);
    assert_eq!(verdict.findings[0].nodes, ["127.0.77.3"]);
}

#[test]
fn each_release_has_its_own_demands() {
    let on = |version: &str, state: &str| {
        judge(&with(recorded(state), |facts| facts.version = version.into()))
    };
    let legacy = "a-legacy-healthy";
    assert_eq!(on("5.4.9", legacy).outcome, Outcome::Ready, "there is no topology on Raft yet");
    assert_eq!(on("2025.1.0", legacy).outcome, Outcome::Todo);
    assert_eq!(on("2025.1.0", "e-done").outcome, Outcome::Ready);
    assert_eq!(codes(&on("2026.1.0", "e-done")), [Code::ViewsNotOnRaft, Code::NoSchemaVersion]);
    assert_eq!(codes(&on("2026.2.0", "e-done")), [Code::MarkerMissing, Code::NoSchemaVersion]);
    assert_eq!(codes(&on("5.1.0", "e-done")), [Code::UnknownRelease]);
    assert_eq!(on("0.1.0", "e-done").outcome, Outcome::Ready, "this is group0-node");
}

#[test]
fn the_quorum_counts_voters_that_are_up() {
    assert_eq!(judge(&recorded("b-legacy-one-down")).quorum, Some(Quorum { up: 2, voters: 3 }));
    assert_eq!(judge(&recorded("r0-majority-lost")).quorum, Some(Quorum { up: 1, voters: 3 }));
}

#[test]
fn the_report_has_a_row_for_each_node_and_the_next_command() {
    let report = |nodes: &[Node]| CheckReport::new(nodes, judge(nodes), 10000, &Shell::Machine);
    expect![[r"
        cluster peer

        NODE        RELEASE  SCHEMA  TOPOLOGY  AUTH     VIEWS  UP
        127.0.77.1  6.0.4    Raft    not yet   not yet  -      2 of 2
        127.0.77.2  6.0.4    Raft    not yet   not yet  -      2 of 2
        127.0.77.3  6.0.4    Raft    not yet   not yet  -      2 of 2

        quorum: 3 of 3 voters of group 0 take part

        Not ready: something is left to do on this release.
        - all nodes: The topology is not on Raft yet. Upgrade it with `group0-operator upgrade` or a
          Group0Upgrade.

        The upgrade path to 2026.4:
        1. To 6.1. The topology is upgraded to Raft before the install. The upgrade to Raft is known to
           be faulty on this release. If you use CDC, a node can miss the new CDC generation. No patch
           release fixes it; on servers, --postpone-move postpones the upgrade to Raft until a later
           release.
        2. To 6.2. The new release may not read the hints of the former one, and such a file blocks
           later hints. So `upgrade` and spec.rollout first let each node deliver its hints. Its
           packages have the new signing key A43E06657BAC99E3.
        3. To 2025.1. The licence changes: 6.2 is the last release under the AGPL. Read the new licence
           before you install.
        4. To 2026.1. Its packages have the new signing key C503C686B007F39E.
        5. To 2026.4.

        Next, let group0 do what is left. It shows its plan, and asks first:

          group0-operator explain scylladb/upgrade

        Or by hand, without its checks, on one node, once:

          curl -sS -X POST http://127.0.0.1:10000/storage_service/raft_topology/upgrade

        Before you run this command, make sure that nobody changes the schema, that no repair runs, and
        that `nodetool status` shows no node that leaves. Do not add, replace, remove or start a node in
        the 2 minutes before the command, or while it runs. A node that is still starting would be left
        out of the cluster permanently.

        Afterwards, run this check again. Do not add, replace or remove nodes until one minute after the
        last node has upgraded its topology to Raft.
    "]]
    .assert_eq(&report(&recorded("a-legacy-healthy")).text(WIDTH));
    expect![["
        cluster peer

        NODE        RELEASE  SCHEMA  TOPOLOGY  AUTH     VIEWS  UP
        127.0.77.1  6.0.4    Raft    not yet   not yet  -      1 of 1
        127.0.77.2  6.0.4    Raft    not yet   not yet  -      1 of 1
        127.0.77.3  unknown: port 9042: connection refused

        quorum: 2 of 3 voters of group 0 take part

        Not ready: something is left to do on this release.
        - 127.0.77.3: The node cannot be read: port 9042: connection refused. The node is down. Until it
          is back, no node can join or leave, and no tablet can migrate. Start it. If it is permanently
          lost, let `group0-operator recover --lost HOST` replace or remove it. After either it can
          never return.
        - 127.0.77.3: At least one node does not see this node up and NORMAL. Check again in a minute.
          If nothing has changed by then, start the nodes that are down, or repair the network between
          the nodes.
        - 127.0.77.1, 127.0.77.2: The topology is not on Raft yet. Upgrade it with `group0-operator
          upgrade` or a Group0Upgrade.
    "]].assert_eq(&report(&recorded("b-legacy-one-down")).text(WIDTH));
    let json = serde_json::to_value(report(&recorded("e-done"))).unwrap();
    assert_eq!(
        (&json["outcome"], &json["nodes"][0]["topology"], &json["next"]),
        (&json!("Ready"), &json!("Raft"), &json!(null))
    );
}
