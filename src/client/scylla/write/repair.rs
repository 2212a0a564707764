//! Repairs one table. The server goes on if a connection breaks, so this client never waits on one: it
//! asks for the state, each time on a new connection. No repair begins beside another.

use crate::{
    client::{
        error::Error,
        route::Route,
        scylla::{
            ask::{Access, Session},
            topology::ACTIVE_REPAIRS,
        },
    },
    stored::{journal::Failure, table_name::TableName},
};
use serde::de::IgnoredAny;
use serde_json::Value;
use std::{collections::BTreeSet, net::IpAddr, time::Duration};
use tokio::time::{Instant, sleep};

/// The longest pause between two questions. The first pauses are shorter, for small tables.
const ASK_EVERY: Duration = Duration::from_secs(5);
/// After this time without an answer, the table counts as not repaired.
const SILENCE_MAX: Duration = Duration::from_mins(10);

/// The part of a table that a repair covers.
pub(crate) enum Scope<'a> {
    Tablets,
    PrimaryRanges,
    /// Without the dead nodes at these addresses.
    AllRanges(&'a [IpAddr]),
}

impl Scope<'_> {
    pub const fn of(tablets: bool) -> Self {
        if tablets { Self::Tablets } else { Self::PrimaryRanges }
    }
}

impl Access {
    /// Repairs all keyspaces `other_than` these.
    pub(crate) async fn repair_all(
        &self,
        route: &Route,
        mut session: Session,
        scope: &Scope<'_>,
        other_than: &BTreeSet<String>,
    ) -> Result<(), Failure> {
        let placement =
            session.placement().await.map_err(|why| Failure::Refused(why.to_string()))?;
        for table in placement.to_repair(matches!(scope, Scope::Tablets)) {
            if !other_than.contains(TableName::read(&table).keyspace) {
                self.repair(route, &table, scope).await?;
            }
        }
        Ok(())
    }

    /// `table` is `KEYSPACE.TABLE`, or without tablets also a keyspace or `KEYSPACE.TABLE,TABLE`.
    pub(crate) async fn repair(
        &self,
        route: &Route,
        table: &str,
        scope: &Scope<'_>,
    ) -> Result<(), Failure> {
        let TableName { keyspace, table: name } = TableName::read(table);
        let (keyspace, name) = (escaped(keyspace), escaped(name));
        let mut options = match scope {
            Scope::Tablets => return self.repair_tablets(route, &keyspace, &name).await,
            Scope::PrimaryRanges => vec!["primaryRange=true".to_owned()],
            // ScyllaDB refuses an empty query.
            Scope::AllRanges([]) => vec!["primaryRange=false".to_owned()],
            Scope::AllRanges(dead) => vec![format!(
                "ignore_nodes={}",
                dead.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
            )],
        };
        options.extend((!name.is_empty()).then(|| format!("columnFamilies={name}")));
        until(|| async {
            Ok(self
                .loopback(route)
                .await?
                .list(ACTIVE_REPAIRS, |_: IgnoredAny| ())
                .await?
                .is_empty()
                .then_some(()))
        })
        .await?;
        let path = format!("/storage_service/repair_async/{keyspace}");
        let id = self.loopback(route).await?.call(&format!("{path}?{}", options.join("&"))).await?;
        // The id is 0 if there is nothing to repair.
        let Some(id) = id.as_u64().filter(|id| *id > 0) else { return Ok(()) };
        let path = format!("{path}?id={id}");
        let result = until(|| async {
            Ok(Some(self.loopback(route).await?.read(&path).await?).filter(|it| it != "RUNNING"))
        })
        .await?;
        (result == "SUCCESSFUL").then_some(()).ok_or_else(|| {
            Failure::Refused(format!(
                "the repair of {table} has ended as {result}; see the node's log"
            ))
        })
    }

    /// ScyllaDB repeats the repair of a tablet until it succeeds, and lists the task until then.
    async fn repair_tablets(
        &self,
        route: &Route,
        keyspace: &str,
        table: &str,
    ) -> Result<(), Failure> {
        let tasks =
            format!("/task_manager/list_module_tasks/tablets?keyspace={keyspace}&table={table}");
        let is_repair = |task: Value| {
            task["type"].as_str().is_some_and(|it| it.ends_with("repair"))
                && matches!(task["state"].as_str(), Some("running" | "created"))
        };
        let idle = || async {
            Ok((!self.loopback(route).await?.list(&tasks, is_repair).await?.contains(&true))
                .then_some(()))
        };
        until(idle).await?;
        self.loopback(route)
            .await?
            .order(&format!(
                "/storage_service/tablets/repair?ks={keyspace}&table={table}&tokens=all"
            ))
            .await?;
        until(idle).await
    }
}

/// Asks until there is a result, or a refusal.
pub(crate) async fn until<T, F: Future<Output = Result<Option<T>, Error>>>(
    ask: impl Fn() -> F,
) -> Result<T, Failure> {
    let (mut pause, mut answered) = (Duration::from_millis(50), Instant::now());
    loop {
        match ask().await {
            Ok(Some(result)) => return Ok(result),
            Ok(None) => answered = Instant::now(),
            Err(why)
                if matches!(why, Error::Status { .. }) || answered.elapsed() >= SILENCE_MAX =>
            {
                return Err(why.into());
            }
            Err(_) => {}
        }
        sleep(pause).await;
        pause = ASK_EVERY.min(pause * 3 / 2);
    }
}

/// Returns a name as a part of a URL.
pub(crate) fn escaped(name: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    name.bytes()
        .map(|it| if plain(it) { char::from(it).to_string() } else { format!("%{it:02X}") })
        .collect()
}
