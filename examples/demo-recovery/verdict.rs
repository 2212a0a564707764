//! Checks the cluster at the end of the demo and prints the result.

use crate::{
    Why,
    cluster::Cluster,
    workload::{Changes, everywhere},
};
use group0_operator::testing::crd::Run;
use std::fmt;

/// The expected number of recoveries.
const RECOVERIES: usize = 2;
/// The number of permanently lost hosts.
const LOST: usize = 4;
/// The minimum number of schema changes in total.
const CHANGES_AT_LEAST: usize = 100;

/// The result of the demo.
pub struct Verdict {
    recoveries: Vec<Run>,
    acknowledged: usize,
    lost: Vec<String>,
    refused: Vec<String>,
}

impl Verdict {
    /// Collects the result from every node.
    pub async fn reach(
        cluster: &Cluster,
        changes: &[Changes],
        refused: Vec<String>,
    ) -> Result<Self, Why> {
        let everywhere = everywhere(cluster.addresses()).await?;
        let acknowledged: Vec<_> = changes
            .iter()
            .flat_map(|changes| &changes.acknowledged)
            .map(|(table, _)| table)
            .collect();
        let lost = acknowledged
            .iter()
            .filter(|table| !everywhere.contains(**table))
            .map(|table| (*table).clone())
            .collect();
        let history = cluster.status().map_or_default(|status| status.history);
        let recoveries = history.into_iter().filter(|run| !run.excluded.is_empty()).collect();
        Ok(Self { recoveries, acknowledged: acknowledged.len(), lost, refused })
    }

    /// The failed checks.
    pub fn complaints(&self) -> Vec<String> {
        let mut complaints = Vec::new();
        let mut demand =
            |holds: bool, what: &str| complaints.extend((!holds).then(|| what.to_owned()));
        demand(self.recoveries.len() == RECOVERIES, "the history does not show two recoveries");
        demand(
            self.lost.is_empty(),
            &format!("acknowledged tables are missing: {}", self.lost.join(", ")),
        );
        demand(self.refused.len() == LOST, "the cluster did not refuse every lost node");
        demand(
            self.acknowledged >= CHANGES_AT_LEAST,
            &format!("fewer than {CHANGES_AT_LEAST} schema changes acknowledged"),
        );
        for run in &self.recoveries {
            demand(
                run.schema_changes_off_millis.is_some(),
                "the history does not say how long a recovery blocked schema changes",
            );
        }
        complaints
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "recoveries: {}", self.recoveries.len())?;
        for (number, run) in self.recoveries.iter().enumerate() {
            let seconds = |millis: Option<i64>| millis.unwrap_or_default().unsigned_abs() / 100;
            let (off, proof) =
                (seconds(run.schema_changes_off_millis), seconds(run.waiting_for_proof_millis));
            writeln!(
                f,
                "recovery {}: schema changes through group 0 unavailable for {}.{} s, including \
                 {}.{} s until every lost node counted as dead",
                number + 1,
                off / 10,
                off % 10,
                proof / 10,
                proof % 10
            )?;
        }
        writeln!(
            f,
            "schema changes: {} acknowledged, {} lost",
            self.acknowledged,
            self.lost.len()
        )?;
        write!(f, "refused: {}", self.refused.join(" "))
    }
}
