//! Resolves the configured seeds to addresses. The node repeats this while it runs, because the
//! addresses may change.

use futures::future;
use group0_core::store::Image;
use std::{net::SocketAddr, time::Duration};
use tokio::{
    net::lookup_host,
    time::{Instant, sleep, timeout},
};

use crate::config::ConfigError;

/// The longest time that a node waits on its first boot for all seed names to resolve. In
/// Kubernetes, the name of a pod does not resolve until some time after the pod has started. A
/// resolver may also cache a failed lookup for 30 s.
const PATIENCE: Duration = Duration::from_secs(40);
/// The time limit for looking up the address of a seed. If there is no reply by then, the seed
/// counts as unresolved. Some resolvers need a minute to report a failure.
const LOOK_UP_MAX: Duration = Duration::from_secs(3);
/// The pause between two attempts.
const AGAIN: Duration = Duration::from_millis(500);

/// The result of resolving the configured seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seeds {
    /// All addresses, in the configured order, without duplicates.
    pub addresses: Vec<SocketAddr>,
    /// Whether the first configured seed is this node. True only if the seed's name resolves to
    /// this node's address, and to no other address of the same IP family.
    pub is_first: bool,
    /// The names without an address.
    pub unresolved: Vec<String>,
}

/// Resolves all seeds. Without configured seeds, this node is its own only seed.
pub async fn resolve(names: &[String], own: SocketAddr) -> Seeds {
    if names.is_empty() {
        return Seeds { addresses: vec![own], is_first: true, unresolved: Vec::new() };
    }
    let mut seeds = Seeds::default();
    let found = future::join_all(names.iter().map(|name| addresses(name, own))).await;
    for (position, (name, found)) in names.iter().zip(found).enumerate() {
        seeds.is_first |= position == 0 && found == [own];
        if found.is_empty() {
            seeds.unresolved.push(name.clone());
        }
        for address in found {
            if !seeds.addresses.contains(&address) {
                seeds.addresses.push(address);
            }
        }
    }
    seeds
}

/// Looks up the addresses of the seeds with `resolve`, until every seed has an address or
/// [`PATIENCE`] has passed. Returns the last result. Used on the first boot, which needs every
/// seed.
pub async fn await_all(resolve: impl AsyncFn() -> Seeds) -> Seeds {
    let (begun, mut told) = (Instant::now(), Vec::new());
    loop {
        let seeds = resolve().await;
        if seeds.unresolved.is_empty() || begun.elapsed() >= PATIENCE {
            return seeds;
        }
        if told != seeds.unresolved {
            tracing::info!(target: "config", unresolved = seeds.unresolved.join(", "), "first boot: waiting until the names of all seeds resolve");
            told.clone_from(&seeds.unresolved);
        }
        sleep(AGAIN).await;
    }
}

/// Returns an error if this node boots for the first time and a seed has no address. If two new
/// nodes started without finding each other, they would create two clusters. A later start does not
/// need the seeds, because the node has stored the addresses of its peers.
pub fn check(seeds: &Seeds, image: &Image) -> Result<(), ConfigError> {
    if seeds.unresolved.is_empty() {
        return Ok(());
    }
    let unresolved = seeds.unresolved.join(", ");
    if image.is_empty() {
        return Err(ConfigError::bad(format!(
            "invalid value in 'seeds': cannot resolve {unresolved}"
        )));
    }
    tracing::warn!(target: "config", unresolved, "some seeds cannot be resolved; the node uses the peer addresses that it has stored");
    Ok(())
}

async fn addresses(name: &str, own: SocketAddr) -> Vec<SocketAddr> {
    of_our_family(timeout(LOOK_UP_MAX, look_up(name, own.port())).await.unwrap_or_default(), own)
}

/// If a seed has both IPv4 and IPv6 addresses, keeps only those of the family that this node itself
/// uses. Otherwise one seed would count as two nodes.
fn of_our_family(mut found: Vec<SocketAddr>, own: SocketAddr) -> Vec<SocketAddr> {
    if found.iter().any(|address| address.is_ipv4() == own.is_ipv4()) {
        found.retain(|address| address.is_ipv4() == own.is_ipv4());
    }
    found
}

async fn look_up(name: &str, port: u16) -> Vec<SocketAddr> {
    if let Ok(address) = name.parse::<SocketAddr>() {
        return vec![address];
    }
    let host = name.trim_start_matches('[').trim_end_matches(']');
    let found = if host.parse::<std::net::Ipv6Addr>().is_err() && host.contains(':') {
        lookup_host(host).await.map(Iterator::collect)
    } else {
        lookup_host((host, port)).await.map(Iterator::collect)
    };
    let mut found: Vec<SocketAddr> = found.unwrap_or_default();
    found.sort();
    found.dedup();
    found
}

#[cfg(test)]
mod tests {
    use super::{Seeds, await_all, check, of_our_family};
    use group0_core::store::Image;
    use std::{
        cell::Cell,
        net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    };

    fn missing() -> Seeds {
        Seeds { unresolved: vec!["db-0.db".to_owned()], ..Seeds::default() }
    }

    #[tokio::test(start_paused = true)]
    async fn a_name_that_appears_is_waited_for() {
        let tries = Cell::new(0);
        let seeds = await_all(async || {
            tries.set(tries.get() + 1);
            if tries.get() < 3 { missing() } else { Seeds::default() }
        });
        assert_eq!((seeds.await, tries.get()), (Seeds::default(), 3));
    }

    #[tokio::test(start_paused = true)]
    async fn a_name_that_never_appears_refuses_a_first_boot() {
        let seeds = await_all(async || missing()).await;
        let refused =
            check(&seeds, &Image::default()).expect_err("two nodes might found two clusters");
        assert_eq!(
            refused.to_string(),
            "Bad configuration: invalid value in 'seeds': cannot resolve db-0.db"
        );
    }

    #[test]
    fn of_a_name_of_both_families_our_own_counts() {
        let [four, six]: [SocketAddr; 2] =
            [(Ipv4Addr::LOCALHOST, 7000).into(), (Ipv6Addr::LOCALHOST, 7000).into()];
        assert_eq!(of_our_family(vec![four, six], four), [four]);
        assert_eq!(of_our_family(vec![four, six], six), [six]);
        assert_eq!(of_our_family(vec![six], four), [six], "there is no other");
    }
}
