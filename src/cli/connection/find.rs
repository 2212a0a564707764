//! Finds the nodes of a cluster from some of them. Asks the addresses that [`super::search`] names,
//! all at once.

pub use crate::client::scylla::sample::AT_ONCE;

use super::{
    args::Host,
    search::{Address, Search},
};
use crate::{
    client::{route::Route, scylla::sample::Sampler, ssh::Ssh},
    scylla::facts::addresses::in_use,
    scylla::facts::{answer::Node, node::Facts},
};
use futures::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    time::Duration,
};
use tokio::{
    net::lookup_host,
    sync::Semaphore,
    time::{Instant, sleep_until, timeout},
};

/// A node, and the way to it.
pub(crate) type Located = (Node, Route);

/// Finds and queries all nodes of a cluster: each of `hosts`, and every member that one of them
/// lists. If none of the given hosts answers, returns each of them with its error.
pub(crate) async fn locate(
    sampler: &Sampler<'_>,
    hosts: &[Host],
    ssh: Option<&Ssh>,
) -> Vec<Located> {
    let access = sampler.access;
    let resolve = async |host: &Host| {
        let port = host.port.unwrap_or(access.cql_port);
        let found = timeout(access.limit, lookup_host((host.name.as_str(), port))).await;
        let found: Vec<SocketAddr> = found.into_iter().flatten().flatten().collect();
        let only = found.first().copied().filter(|first| found.iter().all(|it| it == first));
        (Address { host: host.name.clone(), port }, only)
    };
    let given = join_all(hosts.iter().filter(|host| !host.name.is_empty()).map(resolve)).await;
    let found = run(sampler, Search::new(given, access.cql_port), &[], |at| {
        Route::to_machine(&at.host, at.port, ssh)
    })
    .await;
    // The search may have reached a machine by several addresses.
    let used: BTreeSet<_> = found.iter().map(|(_, route)| route.to_string()).collect();
    if let Some(ssh) = ssh {
        ssh.retain(|host| used.contains(host));
    }
    found
}

/// Finds and queries the members that these nodes list, but that are none of them. `owned` has the present
/// addresses of the cluster's pods.
pub(super) async fn others(
    sampler: &Sampler<'_>,
    nodes: &[Node],
    mut owned: BTreeSet<IpAddr>,
) -> Vec<Located> {
    let known: Vec<_> = nodes.iter().filter_map(|node| node.answer.as_ref().ok()).collect();
    let mut search = Search::new(Vec::new(), sampler.access.cql_port);
    for facts in &known {
        search.follow(facts, None);
    }

    owned.extend(in_use(known.iter().copied(), &BTreeSet::new()));
    let route = |at: &Address| match at.host.parse() {
        Ok(address) => Route::to_member(address, at.port, &owned),
        Err(_) => Route::to_machine(&at.host, at.port, None),
    };
    run(sampler, search, &known, route).await
}

async fn run(
    sampler: &Sampler<'_>,
    mut search: Search,
    known: &[&Facts],
    route: impl Fn(&Address) -> Route,
) -> Vec<Located> {
    let (turns, bar) = (Semaphore::new(AT_ONCE), progress());
    let ask = async |address: Address| {
        let _turn = turns.acquire().await;
        let node = sampler.ask(&route(&address)).await;
        (address, node)
    };
    let mut open: FuturesUnordered<_> = search.due().into_iter().map(ask).collect();
    let mut asked_at = Instant::now();
    while !search.is_done() {
        let (found, all) = search.progress();
        bar.set_length(all as u64);
        bar.set_position(found as u64);

        // ssh tries a dead machine for twice the limit. That login goes on, and the later polls use it.
        let of_lost = search.open_only_for(&sampler.lost);
        let overdue = sleep_until(asked_at + sampler.access.limit);
        tokio::select! {
            biased;
            answer = open.next() => {
                let Some((address, node)) = answer else { break };
                search.record(address, node);
            }
            () = overdue, if of_lost.as_ref().is_some_and(|open| !open.is_empty()) => {
                for address in of_lost.into_iter().flatten() {
                    let node = sampler.give_up(&route(&address));
                    search.record(address, node);
                }
            }
        }

        let due = search.due();
        if !due.is_empty() {
            asked_at = Instant::now();
        }
        open.extend(due.into_iter().map(ask));
    }
    search.finish(known).into_iter().map(|(node, address)| (node, route(&address))).collect()
}

/// Returns a line that counts the nodes that were read. It shows only if standard error is a
/// terminal, and disappears when it is dropped.
pub(super) fn progress() -> ProgressBar {
    let style = ProgressStyle::with_template("{spinner} {pos} of {len} nodes read, {elapsed}");
    let bar = ProgressBar::new(0).with_finish(ProgressFinish::AndClear);
    let bar = bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()));
    if !bar.is_hidden() {
        bar.enable_steady_tick(Duration::from_millis(200));
    }
    bar
}
