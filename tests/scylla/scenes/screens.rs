//! Shows each scene as the user of a `Group0Upgrade` sees it, with each node in a pod. After a wanted
//! change, `UPDATE_EXPECT=1 cargo test --workspace --test scylla screens` writes `screens.txt` anew.

use crate::scenes::{expect_each, rows, scene::Scene};
use group0_operator::testing::{
    client::{route::Route, scylla::ask::Access},
    observation::{NodeName, Part},
    scylla::{NodeView, ScyllaNode, inventory::Pods},
    stored::journal::Journal,
};
use group0_testkit::{
    observed::{known, new_pod, new_set, observation, scylla_node, scylla_spec},
    screen,
};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeMap, fmt::Write as _, net::IpAddr, time::Duration};

/// Longer than `deadlines.noProgress`.
const SECONDS: i64 = 180;

fn number(address: IpAddr) -> u8 {
    address.to_string().rsplit('.').next().unwrap().parse().unwrap()
}

async fn observe(name: &str, first: u8) -> Pods {
    let replay = Scene::load(name).serve();
    let access = Access {
        login: None,
        tls: None,
        cql_port: 9042,
        api_port: 10_000,
        limit: Duration::from_secs(30),
    };
    let ask = async |node: u8| access.ask(&Route::Direct(replay.address(node))).await;
    let members = ask(first).await.answer.unwrap().members;
    let mut nodes = BTreeMap::new();
    for number in members.iter().map(|member| number(member.peer)).filter(|it: &u8| *it > 0) {
        let asked = ask(number).await;
        let node = asked.answer.map_or_else(
            |why| Part::Unknown(why.to_string()),
            |mut facts| {
                // Each replay has a subnet of its own, whose length would change where lines break.
                let members =
                    facts.members.iter_mut().chain(&mut facts.joiners).map(|it| &mut it.peer);
                for address in members.chain(facts.peers.iter_mut().map(|it| &mut it.peer)) {
                    *address = [127, 0, 0, self::number(*address)].into();
                }
                known(ScyllaNode { api: asked.api, ..scylla_node(facts) })
            },
        );
        let pod = known(new_pod(1, false, Timestamp::UNIX_EPOCH));
        nodes.insert(NodeName::new(0, "db", number.into()), NodeView { pod, node });
    }
    Pods::new(
        observation(new_set("db", nodes.len().try_into().unwrap()), nodes),
        &scylla_spec().cluster_ref,
    )
}

#[tokio::test]
async fn each_scene_has_a_screen_that_names_its_cause() {
    let spec = scylla_spec();
    let journal = Journal::begin("run-1".into(), "2026-12-01T12:00:00Z".parse().unwrap());
    let mut text = String::new();
    for row in rows() {
        let observed = observe(row[0], row[1].parse().unwrap()).await;
        let _ = writeln!(
            text,
            "=== {}\n{}",
            row[0],
            screen::after(SECONDS, &spec, &observed, &journal)
        );
    }
    expect_each(&expect_test::expect_file!["screens.txt"], "=== ", &text);
}
