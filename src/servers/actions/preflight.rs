//! Tries every route that the open steps of a recovery need, and describes them. Changes nothing.

use super::{
    install::Installer,
    method::{Method, TaskKind},
};
use crate::{
    client::{route::Route, scylla::ask::Access},
    observation::GroupId,
    scylla::{
        facts::{answer::Node, node::Facts},
        instance::Service,
        procedure::writes::{IGNORE_KEY, LEADER_KEY},
        recovery::{RecoveryPlan, steps::StepKind, version_upgrade::lacks},
    },
    servers::{
        host::{Host, hooks::Hooks, read_in_time},
        input,
        readers::polled::gossip,
    },
    stored::request::Target,
    text::{
        listed,
        outline::{Entry, Section},
    },
};
use futures::future::join_all;
use std::collections::{BTreeMap, BTreeSet};

/// Says how each kind of step is carried out. The error lists each route that does not work.
pub(crate) async fn try_routes(
    access: &Access,
    hooks: &Hooks,
    plan: &RecoveryPlan,
    nodes: &[(&Node, &Route)],
    upgrade: Option<(Target, &Installer)>,
) -> Result<Section, Section> {
    // Only the procedure with a leader has tasks whose end no node shows.
    let has_person = plan.led.is_none() || input::is_available();
    let checks = nodes.iter().map(async |&(node, route)| {
        let Ok(facts) = &node.answer else { return Vec::new() };
        let check = SurvivorCheck {
            host: Host { access, hooks, route },
            facts,
            has_rest: node.api.mode.is_some(),
            has_person,
        };

        check.all(open_kinds(plan, &node.name), upgrade).await
    });

    let mut by_result = BTreeMap::<_, BTreeSet<_>>::new();
    for ((node, _), results) in nodes.iter().zip(join_all(checks).await) {
        for result in results {
            by_result.entry(result).or_default().insert(&node.name);
        }
    }

    let mut methods = Section::text("How the steps are carried out:");
    let mut failures = Section::text(
        "The plan needs these connections and commands, which do not work. This run has changed \
         nothing.",
    );
    for (result, names) in by_result {
        let names = listed(&Vec::from_iter(names));
        match result {
            Ok(method) => methods.entries.push(Entry::Item(format!("{names}: {method}"))),
            Err(why) => failures.entries.push(Entry::Item(format!("{names}: {why}"))),
        }
    }
    if !failures.entries.is_empty() {
        return Err(failures);
    }

    let has_ssh = nodes.iter().any(|(_, route)| route.ssh().is_some());
    methods.entries.extend(of_replacements(hooks, plan));
    methods.entries.extend(gaps(hooks, plan, has_ssh));
    Ok(methods)
}

/// Returns the kinds of tasks that this node still has.
fn open_kinds(plan: &RecoveryPlan, node: &str) -> BTreeSet<TaskKind> {
    let group = GroupId(plan.group.unwrap_or_default());
    let orders = plan
        .steps
        .iter()
        .flat_map(|step| &step.orders)
        .filter(|order| !order.done && order.node == node);

    let tasks = orders.filter_map(|order| order.request.task(group, "", plan.led.as_ref()));
    tasks.filter_map(|task| TaskKind::of(&task)).collect()
}

fn of_replacements(hooks: &Hooks, plan: &RecoveryPlan) -> Vec<Entry> {
    if !plan.led.iter().flat_map(|led| led.fates.values()).any(|fate| fate.is_replaced) {
        return Vec::new();
    }
    let Some(command) = &hooks.replace else {
        return vec![Entry::item(
            "each replacement: you start it when you are asked, or give --replace",
        )];
    };

    let mut entries = Vec::new();
    if plan.lost.len() > 1 && plan.steps.iter().all(|step| step.kind != StepKind::ExcludeHosts) {
        entries.push(Entry::Item(format!(
            "on this release, your --replace must also set {IGNORE_KEY}: $IGNORE"
        )));
    }
    entries.push(Entry::Item(format!("each replacement: your --replace: {command}")));

    entries
}

fn gaps(hooks: &Hooks, plan: &RecoveryPlan, has_ssh: bool) -> Vec<Entry> {
    let mut gaps = Vec::new();

    let reads_file = hooks.show_config.is_some() || (has_ssh && hooks.configure.is_none());
    if plan.led.is_some() && !plan.keeps_group() && !reads_file {
        gaps.push(Entry::item(
            "not covered: whether another writer takes recovery_leader out of scylla.yaml again. \
             Suspend such tools, or give --show-config",
        ));
    }
    if !has_ssh && plan.steps.iter().any(|step| step.kind == StepKind::LoadSnapshot) {
        gaps.push(Entry::item(
            "the load of the snapshot: it needs ssh. Without --ssh, the recovery waits before its \
             repair until you have run the command that it prints",
        ));
    }
    if !has_ssh {
        gaps.push(Entry::item(
            "not covered: a second run with another journal. The lock on the cluster needs --ssh",
        ));
    }

    gaps
}

/// The preflight check of one survivor.
struct SurvivorCheck<'a> {
    host: Host<'a>,
    facts: &'a Facts,
    has_rest: bool,
    has_person: bool,
}

impl SurvivorCheck<'_> {
    async fn all(
        &self,
        kinds: BTreeSet<TaskKind>,
        upgrade: Option<(Target, &Installer)>,
    ) -> Vec<Result<String, String>> {
        let mut results = Vec::new();
        for kind in kinds {
            results.push(read_in_time(Box::pin(self.of(kind))).await);
        }

        if let Some((target, installer)) = upgrade
            && lacks(self.facts, target)
        {
            results.push(self.install(target, installer).await);
        }

        results
    }

    /// Returns how a kind of task is done, or why it cannot be done.
    async fn of(&self, kind: TaskKind) -> Result<String, String> {
        let what = kind.name();
        let option = kind.option();

        match (kind, kind.method(self.host, self.has_rest)) {
            (_, Method::Rest) => Ok(format!("{what}: its REST API")),
            (TaskKind::Request, Method::Hook(command)) => {
                gossip::by_nodetool(self.host, [self.facts.host_id].into_iter()).await?;
                Ok(format!("{what}: your {option}: {command}"))
            }
            (_, Method::Hook(command)) => {
                Ok(format!("{what}: your {option}, which was not tried: {command}"))
            }
            (_, Method::Ssh) => Ok(format!("{what}: {}", self.by_ssh(kind).await?)),
            (_, Method::Manual) if self.has_person || kind == TaskKind::Restart => Ok(format!(
                "{what}: by you, when you are asked. With --ssh or {option}, this program does it"
            )),
            (_, Method::Manual) => Err(format!(
                "there is no connection or command for {what}, and no terminal to ask you. Add \
                 --ssh, or give {option}"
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
        installer.check(self.host, target).await?;
        Ok(format!("the install of {target}: {name}"))
    }

    async fn by_ssh(&self, kind: TaskKind) -> Result<String, String> {
        let identified = self.host.identify(self.facts.host_id).await;
        identified.map_err(|failure| failure.reason().to_owned())?;

        match kind {
            TaskKind::Restart => self.restart_by_ssh().await,
            TaskKind::Configure => self.configure_by_ssh().await,
            TaskKind::Request | TaskKind::Replace => Ok("nodetool on its server".into()),
        }
    }

    async fn restart_by_ssh(&self) -> Result<String, String> {
        let inspection = self.host.inspect(None).await;
        if let Some(why) = inspection.fault {
            return Err(why);
        }
        if let Some(Service::Ended(why)) = inspection.service {
            let why = why.lines().next().unwrap_or_default();
            return Err(format!("{why}. Name its unit with --unit, or give --restart"));
        }

        Ok(format!("sudo systemctl restart {}", self.host.hooks.unit()))
    }

    async fn configure_by_ssh(&self) -> Result<String, String> {
        let inspection = self.host.inspect(None).await;
        let file = inspection.configuration.ok_or("its file cannot be read")??;
        file.changed(&[(LEADER_KEY.into(), Some("trial".into()))].into())?;

        let down = self.facts.members.iter().filter(|member| !member.up);
        let down: Vec<_> = down.map(|member| member.peer.to_string()).collect();
        let lost_seeds: Vec<_> =
            file.seeds().filter(|seed| down.iter().any(|address| address == seed)).collect();

        let method = format!("{} is replaced with sudo, and a copy is kept beside it", file.place);
        if lost_seeds.is_empty() {
            return Ok(method);
        }
        Ok(format!(
            "{method}. Its seed {} is lost, so a new node needs other seeds: --replace gets them \
             as $SEEDS",
            listed(&lost_seeds)
        ))
    }
}
