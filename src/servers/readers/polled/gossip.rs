//! Asks survivors which hosts they see up, also where their REST API is out of reach.

use crate::{
    client::{route::Route, scylla::ask::Access},
    plan::act::Failure,
    scylla::{
        cluster::liveness::{Liveness, Views},
        facts::node::Facts,
    },
    servers::host::{Host, READING_MAX, hooks::Hooks},
    stored::journal::{DatabaseTask, Write},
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
pub(super) struct Survivor {
    pub route: Route,
    pub facts: Facts,
}

/// The views that a poll of the survivors does not bring.
#[derive(Default)]
pub(super) struct GossipViews {
    seen_up: BTreeMap<Uuid, BTreeSet<Uuid>>,
    /// When the survivors were asked, and how many of them.
    asked: Option<(Instant, usize)>,
}

impl GossipViews {
    /// Asks these survivors anew.
    pub async fn read(&mut self, access: &Access, hooks: &Hooks, survivors: &[Survivor]) -> Views {
        let ask = async |Survivor { route, facts }: &Survivor| {
            Some((facts.host_id, read(access, hooks, route, facts.host_id).await.ok()?))
        };
        self.seen_up = join_all(survivors.iter().map(ask)).await.into_iter().flatten().collect();
        self.asked = Some((Instant::now(), survivors.len()));
        let mut views = Views::default();
        self.seen_up.iter().for_each(|(witness, up)| views.add(*witness, up));

        views
    }

    /// Asks again if that is due, for as long as a lost host could take part again.
    pub async fn refresh(
        &mut self,
        access: &Access,
        hooks: &Hooks,
        survivors: &[Survivor],
        lost: &BTreeSet<Uuid>,
    ) {
        let is_needed = |node: &Survivor| {
            node.facts.lacks_gossip && lost.iter().any(|host| node.facts.admits(*host))
        };
        if !survivors.iter().any(is_needed) {
            *self = Self::default();
        } else if self
            .asked
            .is_none_or(|(at, count)| at.elapsed() >= READ_EVERY || count != survivors.len())
        {
            self.read(access, hooks, survivors).await;
        }
    }

    /// Adds the node's view to facts that lack it.
    pub fn complete(&self, facts: &mut Facts) {
        if let Some(up) = self.seen_up.get(&facts.host_id).filter(|_| facts.lacks_gossip) {
            facts.add_view(up);
        }
    }
}

/// Whether the views must be read anew right before this task. ScyllaDB checks the others itself, or
/// they do no harm.
pub(super) const fn guards(task: &DatabaseTask) -> bool {
    matches!(
        task,
        DatabaseTask::RestartPod { .. }
            | DatabaseTask::Write {
                write: Write::OrderRecovery | Write::ForgetGroup | Write::ForgetMembership,
                ..
            }
    )
}

/// Fails unless each lost host is dead, or can no longer take part.
pub(super) fn permit(
    views: &Views,
    survivors: &[Survivor],
    lost: &BTreeSet<Uuid>,
    is_assumed_down: bool,
) -> Result<(), Failure> {
    lost.iter().try_for_each(|host| match views.liveness(*host) {
        Liveness::Alive => {
            Err(Failure::Refused(format!("a survivor sees the lost host {host} up")))
        }
        Liveness::Unknown
            if !is_assumed_down && survivors.iter().all(|node| node.facts.admits(*host)) =>
        {
            Err(Failure::Refused(format!("no survivor says now whether it sees host {host} up")))
        }
        Liveness::Unknown | Liveness::Dead => Ok(()),
    })
}

/// Returns the hosts that the node `own` sees up now: by REST, CQL or `nodetool`, in this order.
pub(crate) async fn read(
    access: &Access,
    hooks: &Hooks,
    route: &Route,
    own: Uuid,
) -> Result<BTreeSet<Uuid>, String> {
    let facts = access.facts_with_view(route).await.map_err(|why| why.to_string())?;
    if facts.host_id != own {
        return Err(format!("another node answers, host {}", facts.host_id));
    }

    match facts.seen_up() {
        Some(up) => Ok(up),
        None => by_nodetool(Host { access, hooks, route }, facts.member_ids()).await,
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
    let (mut up, mut down) = (BTreeSet::new(), BTreeSet::new());
    for line in status.lines() {
        // Tools such as pdsh put the name of the machine before each line.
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
