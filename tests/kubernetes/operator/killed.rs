//! Kills the operator right after it has sent a request that writes an object or changes a node.
//! The next operator must then complete the upgrade. This is repeated for several of these requests
//! ([`SAMPLE`]).

use crate::{
    operator::{Operator, Start},
    proxy::{Fate, Proxy},
    scene::Scene,
};
use serde_json::json;
use std::{
    env,
    sync::{Arc, OnceLock},
    time::Duration,
};
use tokio::time::timeout;

/// A write request of the operator.
#[derive(Clone, Copy, Debug)]
enum Write {
    /// Counted from 1. The count of a whole run varies, so a late number may never come.
    Number(usize),
    /// The first whose path ends so.
    To(&'static str),
}

/// The writes after which the operator is killed. `GROUP0_KILLS` overrides this list with numbers.
/// For example, `GROUP0_KILLS=1-` selects every write.
const SAMPLE: [Write; 5] = [
    Write::Number(1),
    Write::Number(6),
    Write::To("/eviction"),
    Write::Number(13),
    Write::To("/Proceed"),
];
/// No run has this many writes.
const WRITES_MAX: usize = 200;

/// The port of a node's Admin service.
const ADMIN: u16 = 7001;
/// The port on which the proxy receives the operator's requests to this service.
const ADMIN_PROXIED: u16 = 7002;

/// The maximum time until a run reaches its next write.
const WRITE_MAX: Duration = Duration::from_mins(1);

#[tokio::test(flavor = "multi_thread")]
async fn the_next_operator_finishes_a_run_killed_after_a_write() {
    let (writes, least) = asked();
    let mut kills = 0;
    for wanted in writes {
        let Killed::After(write) = killed_after(wanted).await else {
            eprintln!("the run has ended before {wanted:?}");
            break;
        };
        eprintln!("killed after {wanted:?}: {write}");
        kills += 1;
    }
    assert!(kills >= least, "the operator was killed {kills} times, and not {least} times");
}

enum Killed {
    After(String),
    Never,
}

/// Returns the selected writes, and how many of them a run must reach. A range may go past the last write.
fn asked() -> (Vec<Write>, usize) {
    let Ok(range) = env::var("GROUP0_KILLS") else { return (SAMPLE.into(), SAMPLE.len()) };
    let (first, last) = range.split_once('-').unwrap_or((&range, &range));
    (
        (first.parse().unwrap_or(1)..=last.parse().unwrap_or(WRITES_MAX))
            .map(Write::Number)
            .collect(),
        1,
    )
}

async fn killed_after(wanted: Write) -> Killed {
    let scene = Scene::new(1).await;
    let write = Arc::new(OnceLock::new());
    let unanswered = write.clone();
    let rule = move |asked: &crate::proxy::Asked| {
        let is_wanted = match wanted {
            Write::Number(number) => asked.write == number,
            Write::To(end) => asked.text.ends_with(end),
        };
        if is_wanted && unanswered.set(asked.text.clone()).is_ok() {
            Fate::Unanswered
        } else {
            Fate::Passed
        }
    };
    let mut proxy =
        Proxy::start(scene.client.clone(), scene.host(), scene.folder.path(), Box::new(rule)).await;
    proxy.before_node((scene.pod, ADMIN_PROXIED).into(), (scene.pod, ADMIN).into()).await;
    let first = Operator::start(&Start { kubeconfig: proxy.kubeconfig.clone(), ..scene.start(0) });
    scene.upgrade(json!({"clusterRef": {"adminPort": ADMIN_PROXIED}})).await;
    let mut stuck = proxy.stuck();
    tokio::select! {
        reached = timeout(WRITE_MAX, stuck.wait_for(|stuck| *stuck)) => drop(reached.expect("a write in time").unwrap()),
        _ = scene.complete() => return Killed::Never,
    }
    first.kill().await;
    let write = write.get().unwrap().clone();
    let second = scene.operator(0);
    scene.complete().await;
    assert_eq!(scene.starts(1), [2], "killed after {wanted:?}, {write}");
    second.terminate().await;
    Killed::After(write)
}
