//! An application for `tests/node/clients`, whose `application.rs` describes what it does and prints.

use scylla::client::{Compression, session::Session};
use std::{io, time::Duration};
use tokio::{sync::oneshot, time::sleep};

const REQUEST_MAX: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(500);

/// Changes the schema until standard input has a line. Table names begin with `name`.
pub async fn run(name: &str, addresses: &[String]) -> Result<(), String> {
    let session = crate::login::session_builder()
        .known_nodes(addresses)
        .connection_timeout(REQUEST_MAX)
        .compression(Some(Compression::Lz4))
        .build()
        .await
        .map_err(|error| error.to_string())?;
    println!("connected");
    let (stop, mut stopped) = oneshot::channel();
    std::thread::spawn(move || stop.send(io::stdin().read_line(&mut String::new())));
    for number in 1.. {
        if stopped.try_recv().is_ok() {
            break;
        }
        let table = format!("{name}_{number}");
        let create = format!("CREATE TABLE w.{table} (a int PRIMARY KEY, b text)");
        let alter = format!("ALTER TABLE w.{table} ADD wide bigint");
        let widened = change(&session, "create", &table, &create).await
            && change(&session, "alter", &table, &alter).await;
        if widened && number % 2 == 0 {
            change(&session, "drop", &table, &format!("DROP TABLE w.{table}")).await;
        }
    }
    session.refresh_metadata().await.map_err(|error| error.to_string())?;
    let state = session.get_cluster_state();
    let keyspace = state.get_keyspace("w").ok_or("the driver does not see the keyspace")?;
    for (name, table) in &keyspace.tables {
        let columns: Vec<&str> = table.columns.keys().map(String::as_str).collect();
        println!("sees {name} {}", columns.join(" "));
    }
    Ok(())
}

async fn change(session: &Session, kind: &str, table: &str, statement: &str) -> bool {
    sleep(PAUSE).await;
    match session.query_unpaged(statement, &[]).await {
        Ok(_) => {
            println!("done {kind} {table}");
            true
        }
        Err(error) => {
            println!("failed {kind} {table} {}", error.to_string().replace('\n', " "));
            false
        }
    }
}
