//! Tries every route that the open steps of a recovery need, and describes them. Changes nothing.

use super::{
    hooks::{Chore, Hooks, Way, can_press_enter},
    packages::Packages,
    views::{self, READING_MAX},
};
use crate::{
    dialect::scylla::{
        client::{ask::Access, route::Route},
        cluster::{answer::Node, facts::Facts},
        procedure::commands::RESTART,
        recovery::{RecoveryPlan, writes::LEADER_KEY},
    },
    model::{act::Failure, observe::GroupId, outline::item, text::listed},
};
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::timeout;

/// Returns lines for the plan that say how each kind of step is carried out. The error has a line for
/// each route that does not work.
pub(crate) async fn try_routes(
    access: &Access,
    hooks: &Hooks,
    plan: &RecoveryPlan,
    nodes: &[(&Node, &Route)],
) -> Result<Vec<String>, Vec<String>> {
    let of_node = async |&(node, route): &(&Node, &Route)| {
        let Ok(facts) = &node.answer else { return Vec::new() };
        let orders = plan.steps.iter().flat_map(|step| &step.orders);
        let open = orders.filter(|order| !order.done && order.node == node.name);
        let group = GroupId(plan.group.unwrap_or_default());
        let tasks = open.filter_map(|order| order.request.task(group, "", plan.led.as_ref()));
        let chores: BTreeSet<_> = tasks.filter_map(|task| Chore::of(&task)).collect();
        // Only the procedure with a leader has tasks whose end no node shows.
        let has_person = plan.led.is_none() || can_press_enter();
        let trial =
            Trial { access, hooks, route, facts, has_rest: node.api.mode.is_some(), has_person };
        let mut results = Vec::new();
        for chore in chores {
            let result = timeout(READING_MAX, trial.of(chore)).await;
            let result = result.unwrap_or_else(|_| Err("its machine does not answer".into()));
            results.push((result, node.name.clone()));
        }
        results
    };
    let mut by_result = BTreeMap::<_, BTreeSet<_>>::new();
    for (result, node) in join_all(nodes.iter().map(of_node)).await.into_iter().flatten() {
        by_result.entry(result).or_default().insert(node);
    }
    let (mut ways, mut failures) = (vec!["How the steps are carried out:".to_owned()], Vec::new());
    for (result, nodes) in by_result {
        let line = |text| item(format!("{}: {text}", listed(&Vec::from_iter(&nodes))));
        match result {
            Ok(way) => ways.push(line(way)),
            Err(why) => failures.push(line(why)),
        }
    }
    if plan.led.iter().flat_map(|led| led.fates.values()).any(|fate| fate.is_replaced) {
        ways.push(item(match hooks.command(Chore::Replace) {
            Some(command) => format!("each replacement: your --replace: {command}"),
            None => "each replacement: you start it when you are asked, or give --replace".into(),
        }));
    }
    if failures.is_empty() { Ok(ways) } else { Err(failures) }
}

/// One survivor.
struct Trial<'a> {
    access: &'a Access,
    hooks: &'a Hooks,
    route: &'a Route,
    facts: &'a Facts,
    has_rest: bool,
    has_person: bool,
}

impl Trial<'_> {
    /// Returns how a chore is done, or why it cannot be done.
    async fn of(&self, chore: Chore) -> Result<String, String> {
        let (what, option) = (chore.name(), chore.option());
        let status = || {
            views::by_nodetool(
                self.access,
                self.hooks,
                self.route,
                [self.facts.host_id].into_iter(),
            )
        };
        match (chore, self.hooks.way(chore, self.route, self.has_rest)) {
            (_, Way::Rest) => Ok(format!("{what}: its REST API")),
            (Chore::Request, Way::Hook(command)) => {
                status().await.map(|_| format!("{what}: your {option}: {command}"))
            }
            (_, Way::Hook(command)) => {
                Ok(format!("{what}: your {option}, which was not tried: {command}"))
            }
            (_, Way::BuiltIn(packages)) => match self.built_in(chore, packages).await {
                Ok(how) => Ok(format!("{what}: {how}")),
                Err(why) => Err(why.reason().to_owned()),
            },
            (_, Way::Person) if self.has_person || chore == Chore::Restart => Ok(format!(
                "{what}: by you, when you are asked. With --ssh or {option}, this program does it"
            )),
            (_, Way::Person) => Err(format!(
                "there is no route for {what}, and no terminal to ask you. Add --ssh, or give \
                 {option}"
            )),
        }
    }

    async fn built_in(&self, chore: Chore, packages: Packages<'_>) -> Result<String, Failure> {
        packages.check_machine(self.access, self.facts.host_id).await?;
        Ok(match chore {
            Chore::Restart => packages.check_service().await.map(|()| format!("sudo {RESTART}"))?,
            Chore::Configure => {
                let change = packages.prepare(&[(LEADER_KEY, Some("trial"))]).await?;
                let mut dead = change.seeds();
                dead.retain(|seed| {
                    self.facts.members.iter().any(|it| !it.up && it.peer.to_string() == *seed)
                });
                let seeds = if dead.is_empty() {
                    String::new()
                } else {
                    format!(
                        ". Its seed {} is lost, so a new node needs other seeds: --replace gets \
                         them as $SEEDS",
                        listed(&dead)
                    )
                };
                format!(
                    "{} is replaced with sudo, and a copy is kept beside it{seeds}",
                    change.path
                )
            }
            Chore::Request | Chore::Replace => "nodetool on its machine".into(),
        })
    }
}
