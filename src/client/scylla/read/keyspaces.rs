//! Reads the users' keyspaces as a client does, at the end of a recovery.

use crate::{
    client::{
        cql::{Cell, CqlFailure},
        route::Route,
        scylla::ask::{Access, Session},
    },
    scylla::facts::placement::{AUDIT, CDC_FIX, CDC_LOG, INTERNAL},
    stored::journal::Failure,
    text::listed,
};
use cassandra_protocol::{consistency::Consistency, frame::message_error::ErrorType};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::time::sleep;

/// A node that has just joined may time out for a moment.
const ATTEMPTS: u32 = 3;
const PAUSE: Duration = Duration::from_secs(5);

pub(crate) fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// Whether the server has rejected the statement itself. Any other error says nothing about the role.
fn is_forbidden(failure: &CqlFailure) -> bool {
    matches!(
        failure,
        CqlFailure::Refused {
            code: ErrorType::Unauthorized | ErrorType::Invalid | ErrorType::Syntax,
            ..
        }
    )
}

impl Access {
    /// Reads one row of one table of each keyspace at `QUORUM`. Is refused if replicas are missing
    /// or fail. A keyspace that the role may not read is left out.
    pub(crate) async fn read_keyspaces(&self, route: &Route) -> Result<(), Failure> {
        let mut session = self
            .patient_session(route)
            .await
            .map_err(|why| Failure::Unknown(why.reason().into()))?;
        let mut tables = session.first_tables().await?;

        let mut errors = BTreeMap::new();
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                sleep(PAUSE).await;
            }

            errors = session.failed_reads(&tables).await?;
            tables.retain(|keyspace, _| errors.contains_key(keyspace));
            if tables.is_empty() {
                break;
            }
        }

        let Some(example) = errors.values().next() else {
            return session.check_cdc().await;
        };
        Err(Failure::Refused(format!(
            "Reads at QUORUM fail in {}. `health` says what the cluster lacks. The first error \
             is: {example}",
            listed(&errors.keys().collect::<Vec<_>>())
        )))
    }
}

impl Session {
    /// Returns the first table of each keyspace of the users.
    async fn first_tables(&mut self) -> Result<BTreeMap<String, String>, Failure> {
        let mut tables = BTreeMap::new();
        let note = |[keyspace, table]: [Cell<'_>; 2]| {
            if let (Some(keyspace), Some(table)) = (keyspace.text(), table.text())
                && !INTERNAL.contains(&keyspace)
                && keyspace != AUDIT
            {
                tables.entry(keyspace.to_owned()).or_insert_with(|| table.to_owned());
            }
        };

        let columns = ["keyspace_name", "table_name"];
        match self.cql.scan("system_schema.tables", columns, 0, note).await {
            Ok(()) => Ok(tables),
            Err(why) if is_forbidden(&why) => Ok(tables),
            Err(why) => Err(Failure::Unknown(why.to_string())),
        }
    }

    /// Is refused if a table on vnodes has CDC, and the list of its generations is empty. Tablets keep
    /// their streams in group 0.
    async fn check_cdc(&mut self) -> Result<(), Failure> {
        match self.lacks_cdc_list().await {
            Ok(true) => Err(Failure::Refused(format!(
                "CDC's list of streams is lost, so its consumers find no changes. {CDC_FIX}"
            ))),
            Ok(false) => Ok(()),
            Err(why) if is_forbidden(&why) => Ok(()),
            Err(CqlFailure::Refused { message, .. }) => Err(Failure::Refused(format!(
                "CDC's list of streams cannot be read. `health` says what the cluster lacks. The \
                 error is: {message}"
            ))),
            Err(why) => Err(Failure::Unknown(why.to_string())),
        }
    }

    async fn lacks_cdc_list(&mut self) -> Result<bool, CqlFailure> {
        const GENERATIONS: &str = "SELECT time FROM system_distributed.cdc_generation_timestamps \
                                   WHERE key = 'timestamps' LIMIT 1";

        let mut keyspaces = BTreeSet::new();
        let note = |[keyspace, table]: [Cell<'_>; 2]| {
            if table.text().is_some_and(|name| name.ends_with(CDC_LOG)) {
                keyspaces.extend(keyspace.text().map(str::to_owned));
            }
        };
        self.cql.scan("system_schema.tables", ["keyspace_name", "table_name"], 0, note).await?;

        if keyspaces.is_empty() || keyspaces.is_subset(&self.keyspaces_with_tablets().await?) {
            return Ok(false);
        }
        Ok(self.cql.select(GENERATIONS).await?.is_empty())
    }

    /// Returns the error of each keyspace whose replicas do not answer.
    async fn failed_reads(
        &mut self,
        tables: &BTreeMap<String, String>,
    ) -> Result<BTreeMap<String, String>, Failure> {
        let mut errors = BTreeMap::new();

        for (keyspace, table) in tables {
            let statement = format!("SELECT * FROM {}.{} LIMIT 1", quoted(keyspace), quoted(table));
            match self.cql.execute_at(&statement, Consistency::Quorum).await {
                Ok(()) => {}
                Err(why) if is_forbidden(&why) => {}
                Err(CqlFailure::Refused { message, .. }) => {
                    errors.insert(keyspace.clone(), message);
                }
                Err(why) => return Err(Failure::Unknown(format!("{statement}: {why}"))),
            }
        }

        Ok(errors)
    }
}
