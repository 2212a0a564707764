//! The events of the demo in order, and the approvals of people.

use crate::{
    Why,
    cluster::{Cluster, program},
    loss::{self, Lost},
};
use group0_examples::screen;
use group0_operator::testing::crd::{Group0UpgradeStatus, Phase};
use std::time::Duration;
use tokio::{process::Command, time::sleep};

/// How often the operator's status is checked.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The node that is lost during the upgrade.
const FIRST: usize = 4;
/// The majority that is lost at once after the upgrade.
const MAJORITY: [usize; 3] = [0, 1, 2];

/// Runs all events. Returns the lost hosts.
pub async fn tell(cluster: &mut Cluster) -> Result<Vec<Lost>, Why> {
    // Make the first victim crash right before it enters `synchronize`. This is the worst moment:
    // the other nodes enter `synchronize`, refuse schema changes and wait for the victim.
    loss::arm(cluster, FIRST).await?;
    let held = until(cluster, |status| status.blocked_by == "AwaitingApproval").await?;
    say("all five nodes are ready to begin the upgrade, and the demo approves it");
    let mut lost = vec![loss::take_data(cluster, FIRST).await?];
    set(cluster, "approvedRunID", &held.run_id).await?;
    say(&format!("db-{FIRST} and its data are destroyed in the middle of the upgrade"));
    recover(cluster, 1).await?;
    say("all schema changes go through group 0; now three of five nodes are destroyed at once");
    for index in MAJORITY {
        lost.push(loss::take_data(cluster, index).await?);
    }
    for index in MAJORITY {
        loss::kill(cluster, index)?;
    }
    recover(cluster, 2).await?;
    Ok(lost)
}

/// Waits for the operator's recovery plan and approves it. Then waits until the recovery is
/// complete and the lost nodes are replaced.
async fn recover(cluster: &mut Cluster, number: usize) -> Result<(), Why> {
    let of_plan = |status: &Group0UpgradeStatus| {
        let recovery = status.recovery.as_ref().filter(|recovery| !recovery.plan_hash.is_empty());
        let is_new =
            status.history.iter().filter(|run| !run.excluded.is_empty()).count() + 1 == number;
        recovery.filter(|_| is_new && status.blocked_by == "AwaitingApproval").cloned()
    };
    let status = until(cluster, |status| of_plan(status).is_some()).await?;
    if let Some(stall) = &status.stall {
        say(&format!("the operator reports: {}: {}", stall.class, stall.evidence));
    }
    let plan = of_plan(&status).ok_or("the recovery plan has disappeared from the status")?;
    say(&format!("the operator's recovery plan has the hash {}:", plan.plan_hash));
    plan.plan.iter().for_each(|line| screen::print(&format!("    {line}")));
    say("the demo approves the plan");
    set(cluster, "recovery.approvedPlanHash", &plan.plan_hash).await?;
    let mut step = String::new();
    loop {
        let status = until(cluster, |_| true).await?;
        let present = status.recovery.as_ref().map_or_default(|recovery| recovery.step.clone());
        if present != step && !present.is_empty() {
            say(&format!("recovery {number}: {present}"));
        }
        step = present;
        let ended = status.history.iter().filter(|run| !run.excluded.is_empty()).count() == number;
        if ended
            && status.phase == Phase::Complete
            && status.nodes.len() == cluster.addresses().len()
            && is_whole(&status)
        {
            say(&format!(
                "recovery {number} is complete: every node has completed the upgrade, also the new \
                 nodes"
            ));
            return Ok(());
        }
        sleep(LOOK_EVERY).await;
    }
}

fn is_whole(status: &Group0UpgradeStatus) -> bool {
    status.blocked_by.is_empty()
        && status.nodes.iter().all(|node| node.step == "final" || node.step == "serving")
}

/// Waits until the status fulfils a condition, and returns it.
async fn until(
    cluster: &mut Cluster,
    holds: impl Fn(&Group0UpgradeStatus) -> bool,
) -> Result<Group0UpgradeStatus, Why> {
    loop {
        cluster.still_runs()?;
        if let Some(status) = cluster.status().filter(|status| holds(status)) {
            return Ok(status);
        }
        sleep(LOOK_EVERY).await;
    }
}

/// Changes a field of the file with the command that people use.
async fn set(cluster: &Cluster, field: &str, value: &str) -> Result<(), Why> {
    let mut command = Command::new(program("group0-operator")?);
    command.args(["local", "set", "--file"]).arg(cluster.file()).args([field, value]);
    let status = command.status().await.map_err(|error| error.to_string())?;
    if status.success() {
        Ok(())
    } else {
        Err(format!("group0-operator local set {field} {value} has failed: {status}"))
    }
}

fn say(what: &str) {
    screen::print(&format!("==> {what}"));
}
