//! One reconcile on servers. The lock keeps other writers out, so it needs no epoch.

use super::platform::ServerPlatform;
use crate::{
    plan::Plan,
    reconcile::{act, audit, outcomes::Attempt},
    scylla::{self, inventory::Inventory},
    stored::journal::{Failure, Journal},
    unique,
};

/// Plans the next step, and carries it out. The journal is stored before an action, and after it.
pub(crate) async fn once(platform: &mut impl ServerPlatform) -> Result<Plan, Failure> {
    let observed_at = platform.now();
    let servers = platform.observe().await;
    let inventory = &Inventory::of_servers(&servers);

    let now = platform.now();
    let journal = platform.journal();
    let request = journal.request();
    let before = match journal.state() {
        Some(state) => state.clone(),
        None => Journal::begin(unique::id().to_string(), now),
    };

    let mut plan = scylla::planner::plan(request, inventory, &before, now);
    let mut violations = audit::of_servers(
        inventory.nodes().map(|(_, answer)| answer),
        &request.recovery,
        &before,
        &plan,
    );
    violations.extend(scylla::audit::audit(request, inventory, &before, &plan));
    if !violations.is_empty() {
        plan = plan.refused(&before, violations.join("; "));
    }

    let attempt = Attempt::begin(&mut plan, &before, request.generation, now);
    journal.write_plan(&plan).await?;
    if plan.actions.is_empty() {
        return Ok(plan);
    }

    let mut outcomes = Vec::new();
    for action in &plan.actions {
        let observed_ago = platform.now().duration_since(observed_at);
        outcomes.push(act::attempt(action, before.epoch, observed_ago, platform.act(action)).await);
    }

    attempt.settle(&mut plan, &outcomes);
    platform.journal().write_plan(&plan).await?;
    Ok(plan)
}
