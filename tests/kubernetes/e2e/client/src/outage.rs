//! Measures for how long one node accepts no schema change.

use scylla::policies::host_filter::AllowListHostFilter;
use std::{
    error::Error,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::time::{sleep, timeout};

const PERIOD: Duration = Duration::from_millis(300);
/// The time limit of one attempt, and so the precision of the measurement.
const ATTEMPT_MAX: Duration = Duration::from_secs(2);

/// Prints a line for each attempt, with the sum of the outages so far. Ends after this time.
pub async fn measure(node: SocketAddr, duration: Duration) {
    let began = Instant::now();
    let mut outage = Duration::ZERO;

    for number in 0.. {
        let attempt = Instant::now();
        let is_accepted = matches!(timeout(ATTEMPT_MAX, change(node, number)).await, Ok(Ok(())));
        sleep(PERIOD).await;

        if !is_accepted {
            outage += attempt.elapsed();
        }
        println!("{} {}", if is_accepted { "accepted" } else { "failed" }, outage.as_millis());

        if began.elapsed() > duration {
            return;
        }
    }
}

/// Connects anew and to this node alone, because a driver's own waits for lost nodes would count as
/// an outage.
async fn change(node: SocketAddr, number: u32) -> Result<(), Box<dyn Error>> {
    let session = crate::login::session_builder()
        .known_node_addr(node)
        .host_filter(Arc::new(AllowListHostFilter::new([node])?))
        .fetch_schema_metadata(false)
        .auto_await_schema_agreement(false)
        .build()
        .await?;

    let statement = format!(
        "CREATE KEYSPACE probe{number} WITH replication = {{'class': 'SimpleStrategy', \
         'replication_factor': 1}}"
    );
    session.query_unpaged(statement, &[]).await?;
    Ok(())
}
