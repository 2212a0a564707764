//! Changes the schema with one statement after the other.

use super::{KEYSPACE, connect};
use scylla::client::session::Session;
use std::{
    fs::{self, File, OpenOptions},
    io::Write as _,
    path::Path,
    time::Duration,
};
use tokio::time::{sleep, timeout};

/// The time between two schema changes. It is short enough that changes occur during every step of
/// an upgrade, and long enough to leave CPU time to the nodes.
const PERIOD: Duration = Duration::from_millis(100);
/// The last line of the file.
pub const STOPPED: &str = "stopped";
/// The time limit of an answer.
pub const ANSWER_MAX: Duration = Duration::from_secs(30);
/// In each round of this many changes, one acknowledged table is dropped.
const ROUND: u32 = 8;

/// Changes the schema until the command `check` stops it. Then waits forever, so that the pod keeps
/// running. Returns only on an error: the file of acknowledged changes cannot be written, or a
/// newly created table is not empty.
pub async fn work(nodes: &[String], file: &Path) -> Result<(), String> {
    let (stop, first) =
        (super::stop(file), first_number(&fs::read_to_string(file).unwrap_or_default()));
    let mut file = OpenOptions::new()
        .create(true)
        .append(true)
        .open(file)
        .map_err(|error| format!("{}: {error}", file.display()))?;
    let mut session = None;
    let keyspace = format!(
        "CREATE KEYSPACE IF NOT EXISTS {KEYSPACE} WITH replication = {{'class': \
         'SimpleStrategy', 'replication_factor': 3}}"
    );
    while !change(&mut session, nodes, &keyspace).await {
        sleep(PERIOD).await;
    }
    for number in first.. {
        if stop.exists() {
            acknowledged(&mut file, STOPPED)?;
            return std::future::pending().await;
        }
        if change(
            &mut session,
            nodes,
            &format!("CREATE TABLE {KEYSPACE}.t{number} (a int PRIMARY KEY, b text)"),
        )
        .await
        {
            acknowledged(&mut file, &format!("created t{number}"))?;
            prepared(session.as_ref(), number, &mut file).await?;
        }
        if number.is_multiple_of(ROUND) {
            let old = number / 2;
            // Record the attempt first: from now on the state of this table is uncertain, unless
            // the drop is acknowledged.
            acknowledged(&mut file, &format!("dropping t{old}"))?;
            if change(&mut session, nodes, &format!("DROP TABLE IF EXISTS {KEYSPACE}.t{old}")).await
            {
                acknowledged(&mut file, &format!("dropped t{old}"))?;
            }
        }
        sleep(PERIOD).await;
    }
    Ok(())
}

/// Returns the number of the next table to create. The numbering continues from the last table in
/// the file of acknowledged changes. This matters if the client was killed and started again, for
/// example because its Kubernetes node restarted.
fn first_number(told: &str) -> u32 {
    let created =
        told.lines().filter_map(|line| line.strip_prefix("created t")?.parse::<u32>().ok());
    created.max().unwrap_or_default() + 1
}

/// Sends a schema change and returns whether it was acknowledged. After a failure, the next call
/// opens a new session, because recreated pods have new addresses.
async fn change(session: &mut Option<Session>, nodes: &[String], statement: &str) -> bool {
    let asked = async {
        let open = match session.take() {
            Some(open) => open,
            None => connect(nodes).await.map_err(|error| error.to_string())?,
        };
        open.query_unpaged(statement, &[]).await.map_err(|error| error.to_string())?;
        Ok::<_, String>(open)
    };
    match timeout(ANSWER_MAX, asked).await.unwrap_or_else(|_| Err("no answer".to_owned())) {
        Ok(open) => {
            *session = Some(open);
            true
        }
        Err(why) => {
            eprintln!("not acknowledged: {statement}: {why}");
            false
        }
    }
}

/// Prepares a `SELECT` on the new table and executes it. The driver can do this only if the node
/// reports the exact column types.
async fn prepared(session: Option<&Session>, number: u32, file: &mut File) -> Result<(), String> {
    let Some(session) = session else { return Ok(()) };
    let asked = async {
        let statement = session
            .prepare(format!("SELECT a, b FROM {KEYSPACE}.t{number} WHERE a = ?"))
            .await
            .ok()?;
        let rows =
            session.execute_unpaged(&statement, (7_i32,)).await.ok()?.into_rows_result().ok()?;
        Some(rows.rows::<(i32, Option<String>)>().ok()?.count())
    };
    match timeout(ANSWER_MAX, asked).await.ok().flatten() {
        Some(0) => acknowledged(file, "prepared"),
        Some(count) => Err(format!("t{number} has {count} rows, and nobody wrote any")),
        // A node may have gone away meanwhile.
        None => Ok(()),
    }
}

fn acknowledged(file: &mut File, line: &str) -> Result<(), String> {
    writeln!(file, "{line}")
        .and_then(|()| file.flush())
        .map_err(|error| format!("the file cannot be written: {error}"))
}

#[cfg(test)]
mod tests {
    use super::first_number;

    #[test]
    fn a_client_that_was_killed_makes_no_table_twice() {
        assert_eq!(first_number(""), 1);
        assert_eq!(
            first_number("created t1\nprepared\ncreated t12\ndropping t9\ndropped t9\n"),
            13
        );
    }
}
