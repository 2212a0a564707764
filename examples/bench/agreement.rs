//! Measures how soon a schema change is on every node.

use crate::{Why, cql::Session, load::percentile, report, schema::alter};
use std::{net::SocketAddr, time::Duration};
use tokio::time::Instant;

/// The number of changes.
const CHANGES: usize = 50;
/// The time limit for the nodes to agree on the schema after a change.
const AGREEMENT_MAX: Duration = Duration::from_secs(10);
/// Returns the version of the schema on the node that is asked.
const LOCAL_VERSION: &str = "SELECT schema_version FROM system.local";
/// Returns the versions on the other nodes, as the node that is asked knows them from gossip.
const PEER_VERSIONS: &str = "SELECT schema_version FROM system.peers";

/// A node, and a SELECT of schema versions.
type View = (SocketAddr, &'static str);

/// Measures how long the nodes take to agree on the schema version after a change on the first
/// node. The time is measured in two ways: by asking every node for its own version, and by asking
/// one node for the versions of all nodes, as a CQL driver does.
pub async fn measure(nodes: &[SocketAddr]) -> Result<(), Why> {
    let everywhere = nodes.iter().map(|node| (*node, LOCAL_VERSION)).collect();
    let of_driver = nodes.iter().take(1);
    let of_driver = of_driver.flat_map(|node| [(*node, LOCAL_VERSION), (*node, PEER_VERSIONS)]);
    let times = times(everywhere).await?;
    report::time("  until all nodes have the change, p50", percentile(&times, 50), None)?;
    let times = self::times(of_driver.collect()).await?;
    report::time("  until a driver sees that all have it, p50", percentile(&times, 50), None)
}

async fn times(views: Vec<View>) -> Result<Vec<Duration>, Why> {
    let mut reading = Vec::new();
    for (node, statement) in views {
        reading.push((Session::open(node).await?, statement));
    }
    let mut times = Vec::new();
    for number in 0..CHANGES {
        let start = Instant::now();
        if let Some((first, _)) = reading.first_mut() {
            first.run(&alter(0, number)).await?;
        }
        while !agree(&mut reading).await? {
            if start.elapsed() > AGREEMENT_MAX {
                let limit = AGREEMENT_MAX.as_secs();
                return Err(format!("the nodes do not agree on the schema within {limit} s"));
            }
        }
        times.push(start.elapsed());
    }
    Ok(times)
}

async fn agree(reading: &mut [(Session, &str)]) -> Result<bool, Why> {
    let mut versions = Vec::new();
    for (session, statement) in reading {
        versions.extend(session.rows(statement).await?);
    }
    Ok(versions.iter().all(|version| Some(version) == versions.first()))
}
