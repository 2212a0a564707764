//! Tries every route that the open steps of a recovery need, and describes them. Changes nothing.

use super::{
    jump::Installer,
    tasks::{TaskKind, Way, can_press_enter},
    views,
};
use crate::{
    dialect::scylla::{
        client::{ask::Access, route::Route},
        cluster::{answer::Node, facts::Facts, jump::Target},
        procedure::writes::{IGNORE_KEY, LEADER_KEY},
        recovery::{RecoveryPlan, jump::lacks, steps::StepKind},
    },
    model::{
        observe::{GroupId, Service},
        outline::item,
        text::listed,
    },
    platform::machines::host::{Host, READING_MAX, hooks::Hooks},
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
    jump: Option<(Target, &Installer)>,
) -> Result<Vec<String>, Vec<String>> {
    let of_node = async |&(node, route): &(&Node, &Route)| {
        let Ok(facts) = &node.answer else { return Vec::new() };
        let orders = plan.steps.iter().flat_map(|step| &step.orders);
        let open = orders.filter(|order| !order.done && order.node == node.name);
        let group = GroupId(plan.group.unwrap_or_default());
        let tasks = open.filter_map(|order| order.request.task(group, "", plan.led.as_ref()));
        let kinds: BTreeSet<_> = tasks.filter_map(|task| TaskKind::of(&task)).collect();
        // Only the procedure with a leader has tasks whose end no node shows.
        let has_person = plan.led.is_none() || can_press_enter();
        let trial = Trial {
            host: Host { access, hooks, route },
            facts,
            has_rest: node.api.mode.is_some(),
            has_person,
        };
        let mut results = Vec::new();
        for kind in kinds {
            let result = timeout(READING_MAX, trial.of(kind)).await;
            let result = result.unwrap_or_else(|_| Err("its machine does not answer".into()));
            results.push((result, node.name.clone()));
        }
        if let Some((target, installer)) = jump
            && lacks(facts, target)
        {
            let result = trial.install(target, installer).await;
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
        let has_exclusion = plan.steps.iter().any(|step| step.kind == StepKind::ExcludeHosts);
        if hooks.replace.is_some() && !has_exclusion && plan.lost.len() > 1 {
            ways.push(item(format!(
                "on this release, your --replace must also set {IGNORE_KEY}: $IGNORE"
            )));
        }
        ways.push(item(match &hooks.replace {
            Some(command) => format!("each replacement: your --replace: {command}"),
            None => "each replacement: you start it when you are asked, or give --replace".into(),
        }));
    }
    let has_ssh = nodes.iter().any(|it| it.1.ssh().is_some());
    let gaps = [
        (
            plan.led.is_some()
                && hooks.show_config.is_none()
                && (hooks.configure.is_some() || !has_ssh),
            "not covered: whether another writer takes recovery_leader out of scylla.yaml again. \
             Suspend such tools, or give --show-config",
        ),
        (
            !has_ssh,
            "not covered: a second run with another journal. The lock on the cluster needs --ssh",
        ),
    ];
    ways.extend(gaps.into_iter().filter(|it| it.0).map(|it| item(it.1)));
    if failures.is_empty() { Ok(ways) } else { Err(failures) }
}

/// One survivor.
struct Trial<'a> {
    host: Host<'a>,
    facts: &'a Facts,
    has_rest: bool,
    has_person: bool,
}

impl Trial<'_> {
    /// Returns how a kind of task is done, or why it cannot be done.
    async fn of(&self, kind: TaskKind) -> Result<String, String> {
        let (what, option) = (kind.name(), kind.option());
        let status = || views::by_nodetool(self.host, [self.facts.host_id].into_iter());
        match (kind, kind.way(self.host, self.has_rest)) {
            (_, Way::Rest) => Ok(format!("{what}: its REST API")),
            (TaskKind::Request, Way::Hook(command)) => {
                status().await.map(|_| format!("{what}: your {option}: {command}"))
            }
            (_, Way::Hook(command)) => {
                Ok(format!("{what}: your {option}, which was not tried: {command}"))
            }
            (_, Way::BuiltIn) => Ok(format!("{what}: {}", self.built_in(kind).await?)),
            (_, Way::Person) if self.has_person || kind == TaskKind::Restart => Ok(format!(
                "{what}: by you, when you are asked. With --ssh or {option}, this program does it"
            )),
            (_, Way::Person) => Err(format!(
                "there is no route for {what}, and no terminal to ask you. Add --ssh, or give \
                 {option}"
            )),
        }
    }

    async fn install(&self, target: Target, installer: &Installer) -> Result<String, String> {
        let Host { hooks, route, .. } = self.host;
        let can_install =
            if hooks.run_server() { hooks.stop.is_some() } else { route.ssh().is_some() };
        if !can_install {
            return Err(
                "--install runs while the node is stopped. Give --ssh without --restart, or \
                        --stop and --start"
                    .into(),
            );
        }
        if !self.has_rest {
            return Err("its snapshot needs its REST API. Add --ssh, and check --api-port".into());
        }

        // A dry run may lack the option.
        let Some(name) = &installer.changes.install else {
            return Ok(format!("the install of {target}: give --install"));
        };
        installer.try_on(self.host, target).await?;
        Ok(format!("the install of {target}: {name}"))
    }

    async fn built_in(&self, kind: TaskKind) -> Result<String, String> {
        self.host.identify(self.facts.host_id).await.map_err(|it| it.reason().to_owned())?;
        Ok(match kind {
            TaskKind::Restart => {
                let seen = self.host.inspect(None).await;
                match (seen.fault, seen.service) {
                    (Some(why), _) => return Err(why),
                    (_, Some(Service::Ended(why))) => {
                        let why = why.lines().next().unwrap_or_default();
                        return Err(format!("{why}. Name its unit with --unit, or give --restart"));
                    }
                    _ => format!("sudo systemctl restart {}", self.host.hooks.unit()),
                }
            }
            TaskKind::Configure => {
                let file = self
                    .host
                    .inspect(None)
                    .await
                    .configuration
                    .ok_or("its file cannot be read")??;
                file.changed(&[(LEADER_KEY.into(), Some("trial".into()))].into())?;
                let mut dead: Vec<_> = file.seeds().collect();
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
                format!("{} is replaced with sudo, and a copy is kept beside it{seeds}", file.place)
            }
            TaskKind::Request | TaskKind::Replace => "nodetool on its machine".into(),
        })
    }
}
