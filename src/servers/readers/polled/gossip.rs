//! Asks survivors which hosts they see up, also where their REST API is out of reach.

use crate::{
    client::route::Route,
    scylla::{
        cluster::liveness::{Liveness, Views},
        facts::node::Facts,
    },
    servers::host::{Connections, Host, READING_MAX},
    stored::journal::Failure,
};
use futures::future::join_all;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};
use tokio::time::timeout;
use uuid::Uuid;

/// The pause between two readings for the planner. `system.cluster_status` can log an error.
const READ_EVERY: Duration = Duration::from_secs(5);

/// A survivor, and its last answer.
pub(crate) struct Survivor {
    pub route: Route,
    pub facts: Facts,
}

/// The views that a poll of the survivors does not bring.
#[derive(Default)]
pub(super) struct GossipViews {
    seen_up: BTreeMap<Uuid, BTreeSet<Uuid>>,
    read_at: Option<Instant>,
    /// How many survivors were asked then.
    asked: usize,
}

impl GossipViews {
    /// Asks these survivors anew.
    pub async fn read(&mut self, connections: &Connections, survivors: &[Survivor]) -> Views {
        let reads = survivors.iter().map(async |Survivor { route, facts }| {
            let up = read(connections.host(route), facts.host_id).await.ok()?;
            Some((facts.host_id, up))
        });
        self.seen_up = join_all(reads).await.into_iter().flatten().collect();
        self.read_at = Some(Instant::now());
        self.asked = survivors.len();

        let mut views = Views::default();
        for (survivor, up) in &self.seen_up {
            views.add(*survivor, up);
        }
        views
    }

    /// Asks again if that is due, for as long as a lost host could take part again.
    pub async fn refresh(
        &mut self,
        connections: &Connections,
        survivors: &[Survivor],
        lost: &BTreeSet<Uuid>,
    ) {
        let is_needed = survivors.iter().any(|Survivor { facts, .. }| {
            facts.lacks_gossip && lost.iter().any(|host| facts.admits(*host))
        });
        if !is_needed {
            *self = Self::default();
            return;
        }

        let is_recent = self.read_at.is_some_and(|at| at.elapsed() < READ_EVERY);
        if !is_recent || self.asked != survivors.len() {
            self.read(connections, survivors).await;
        }
    }

    /// Adds the node's view to facts that lack it.
    pub fn complete(&self, facts: &mut Facts) {
        if facts.lacks_gossip
            && let Some(up) = self.seen_up.get(&facts.host_id)
        {
            facts.add_view(up);
        }
    }
}

/// Fails unless each lost host is dead, or can no longer take part.
pub(super) fn check_down(
    views: &Views,
    survivors: &[Survivor],
    lost: &BTreeSet<Uuid>,
    is_assumed_down: bool,
) -> Result<(), Failure> {
    for host in lost {
        let could_return = survivors.iter().all(|survivor| survivor.facts.admits(*host));

        let why = match views.liveness(*host) {
            Liveness::Alive => format!("a survivor sees the lost host {host} up"),
            Liveness::Unknown if could_return && !is_assumed_down => {
                format!("no survivor says now whether it sees host {host} up")
            }
            Liveness::Unknown | Liveness::Dead => continue,
        };
        return Err(Failure::Refused(why));
    }

    Ok(())
}

/// Returns the hosts that the node `own` sees up now: by REST, CQL or `nodetool`, in this order.
pub(crate) async fn read(host: Host<'_>, own: Uuid) -> Result<BTreeSet<Uuid>, String> {
    let facts = host.access.facts_with_view(host.route).await.map_err(|why| why.to_string())?;
    if facts.host_id != own {
        return Err(format!("another node answers, host {}", facts.host_id));
    }

    match facts.seen_up() {
        Some(up) => Ok(up),
        None => by_nodetool(host, facts.member_ids()).await,
    }
}

/// The same by `nodetool status`, whose output must have each of these members.
pub(crate) async fn by_nodetool(
    host: Host<'_>,
    members: impl Iterator<Item = Uuid>,
) -> Result<BTreeSet<Uuid>, String> {
    let status = timeout(READING_MAX, host.nodetool("status")).await;
    let status = status.map_err(|_| "`nodetool status` does not end")?;
    seen_up(&status.map_err(|why| why.reason().to_owned())?, members)
}

/// Reads the output of `nodetool status`. A member without a line is not known to be down.
fn seen_up(status: &str, members: impl Iterator<Item = Uuid>) -> Result<BTreeSet<Uuid>, String> {
    let mut up = BTreeSet::new();
    let mut down = BTreeSet::new();

    for line in status.lines() {
        // Tools such as pdsh put the name of the server before each line.
        let mut words = line.split_whitespace();
        let is_up = words.find_map(|word| match word.strip_suffix(['N', 'L', 'J', 'M'])? {
            "U" | "XU" => Some(true),
            "D" | "X" => Some(false),
            _ => None,
        });
        let host = words.find_map(|word| word.parse::<Uuid>().ok());
        if is_up == Some(true) { up.extend(host) } else { down.extend(host) }
    }

    match members.into_iter().find(|host| !up.contains(host) && !down.contains(host)) {
        Some(host) => Err(format!("the output of `nodetool status` has no state of host {host}")),
        None => Ok(up),
    }
}

#[test]
fn only_a_status_of_every_member_is_a_view() {
    let [a, b] = [1, 2].map(Uuid::from_u128);
    let read = |state: &str| {
        let status = format!(
            "Status=Up/Down/eXcluded\n-- Address Load Tokens Owns Host ID Rack\n\
             UN 127.0.0.1 1.2 MB 256 ? {a} r1\r\n{state} 127.0.0.2 ? 256 ? {b} DN\n"
        );
        seen_up(&status, [a, b].into_iter())
    };

    for (state, up) in [("DN", 1), ("XN", 1), ("db1: DL", 1), ("UL", 2), ("XUN", 2)] {
        assert_eq!(read(state).unwrap().len(), up, "{state}");
    }

    assert!(read("?N").is_err() && seen_up("", [a].into_iter()).is_err());
}
