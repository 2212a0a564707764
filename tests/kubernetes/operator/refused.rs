//! The API server refuses requests, or its answers get lost.

use crate::{
    operator::{Operator, Start},
    proxy::{Asked, Fate, Proxy, Rule},
    scene::Scene,
};
use group0_core::random::Random;
use serde_json::json;
use std::collections::BTreeSet;

/// Upgrades a cluster of one pod. `rule` decides which requests of the operator fail, and how. The
/// upgrade must complete nevertheless, and the pod must be restarted exactly once.
async fn runs(rule: Rule) {
    let scene = Scene::new(1).await;
    let proxy = Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), rule).await;
    let operator =
        Operator::start(&Start { kubeconfig: proxy.kubeconfig.clone(), ..scene.start(0) });
    scene.upgrade(json!({})).await;
    scene.complete().await;
    assert_eq!(scene.starts(1), [2]);
    operator.terminate().await;
}

/// Refuses about every third write with this status code.
fn every_third_write(code: u16) -> Rule {
    let mut random = Random::seeded(code.into());
    Box::new(move |asked: &Asked| match asked.write {
        0 => Fate::Passed,
        _ if random.within(0..3) == 0 => Fate::Refused(code),
        _ => Fate::Passed,
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_conflict_is_retried_with_a_new_read() {
    runs(every_third_write(409)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_to_an_overloaded_api_server_are_retried() {
    runs(every_third_write(429)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn api_server_errors_do_not_count_as_refusals() {
    runs(every_third_write(500)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_with_a_lost_response_takes_effect_once() {
    runs(Box::new(|asked| if asked.write % 5 == 4 { Fate::Lost } else { Fate::Passed })).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ended_watches_are_restarted() {
    let mut watches = 0;
    runs(Box::new(move |asked| {
        watches += usize::from(asked.watch);
        if asked.watch && watches % 2 == 1 { Fate::CutShort } else { Fate::Passed }
    }))
    .await;
}

/// The upgrade must complete even if the API server refuses the first watch on StatefulSets, on
/// disruption budgets and on controller revisions. The operator must retry these watches without
/// waiting for a change. Such a wait would never end, because these objects change only when the
/// operator acts.
#[tokio::test(flavor = "multi_thread")]
async fn refused_watches_are_restarted() {
    let mut refused = BTreeSet::new();
    runs(Box::new(move |asked| {
        let mut kinds = ["statefulsets", "poddisruptionbudgets", "controllerrevisions"].into_iter();
        let kind = kinds.find(|kind| asked.watch && asked.text.contains(kind));
        if kind.is_some_and(|kind| refused.insert(kind)) {
            Fate::Refused(503)
        } else {
            Fate::Passed
        }
    }))
    .await;
}
