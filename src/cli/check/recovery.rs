//! `group0-operator recovery-plan` prints how to recover a ScyllaDB cluster that has permanently
//! lost the majority of its voters. [`crate::dialect::scylla::recovery`] makes the plan. This module queries the
//! nodes, and prints the plan as text with the commands that a person must run.

use super::{
    args::{Lost, RecoveryPlanArguments},
    json, print,
    report::title,
    shell::Shell,
};
use crate::{
    cli::{
        connection::source::{Cluster, Purpose, Source},
        terminal::{self, Output, WIDTH},
    },
    dialect::scylla::{
        procedure::{commands::Commands, request::NodeRequest},
        recovery::{
            RecoveryInput, RecoveryPlan, forecast, is_over, jump, plan_with,
            refusal::Refusal,
            remaining, snapshot,
            text::{lines, warned},
        },
    },
    model::{
        error::Error,
        finding::RefusalCode,
        journal::Completion,
        outline::command,
        text::{printable, shell_word},
    },
};
use std::{collections::BTreeSet, sync::Arc};
use uuid::Uuid;

/// Prints the plan. Returns the exit code: 0 if there is a plan, 1 if no recovery is needed, 2 if a
/// safety check refuses the recovery.
pub async fn run(arguments: &RecoveryPlanArguments) -> Result<u8, Error> {
    let mut source = Source::of(&arguments.cluster).await?;
    let clusters = source.read(Purpose::Recovery).await?;
    let mut code = 1;
    let (mut texts, mut reports) = (Vec::new(), Vec::new());
    for cluster in &clusters {
        let (found, mut situation) =
            (&cluster.found, situation(cluster, arguments.lost.as_ref(), arguments.assume_down));
        situation.to_replace =
            among_lost("--replace-host", &arguments.replace_host, &situation.lost)?;
        let outcome = plan_with(&situation, jump::target(&situation, None), &cluster.survey);
        let remarks =
            outcome.as_ref().map(|plan| forecast::lines(&situation, &cluster.survey, plan));
        let remarks = remarks.unwrap_or_default();
        code = code_of(&outcome, code);
        let title = cluster.name();
        let mut text = written(title, (&outcome, &remarks), &source.commands(cluster));
        let mut left = Vec::new();
        if code_of(&outcome, 1) == 1 && !situation.lost.is_empty() && is_over(&situation) {
            let place = match &found.shell {
                Shell::Machine => None,
                Shell::Pod { namespace, options, .. } => {
                    Some((format!("kubectl{options}"), shell_word(namespace)))
                }
            };
            let (tasks, commands) = remaining(&situation, place, &Completion::default());
            text += "\nNo member of group 0 is lost. After a recovery, these tasks remain:\n";
            let lines = tasks.iter().cloned().chain(commands.iter().map(command));
            text += &terminal::plan(&lines.collect::<Vec<_>>(), "", WIDTH);
            left = [tasks, commands].concat();
        }
        texts.push(text);
        reports.push(match outcome {
            Ok(plan) => serde_json::json!({ "cluster": title, "plan": plan, "remarks": remarks }),
            Err(refusals) => {
                serde_json::json!({ "cluster": title, "refusals": refusals, "afterwards": left })
            }
        });
    }
    print(match arguments.cluster.output {
        Output::Text | Output::Prometheus => Ok(texts.join("\n")),
        Output::Json => json(&reports),
    })?;
    Ok(code)
}

/// Updates the exit code for the clusters checked so far (`before`) with the outcome for one more
/// cluster. The result is 0 if any cluster has a recovery plan. If none has, the result is 2 if a
/// safety check refused a recovery, and 1 otherwise.
fn code_of(outcome: &Result<RecoveryPlan, Vec<Refusal>>, before: u8) -> u8 {
    match outcome {
        Ok(_) => 0,
        Err(_) if before == 0 => 0,
        Err(refusals) if refusals.iter().any(|refusal| refusal.code != RefusalCode::NotNeeded) => 2,
        Err(_) => before,
    }
}

/// Returns the hosts of an option, if all of them are lost.
pub(crate) fn among_lost(
    option: &str,
    hosts: &[Uuid],
    lost: &BTreeSet<Uuid>,
) -> Result<BTreeSet<Uuid>, Error> {
    let checked = |host: &Uuid| {
        lost.get(host).copied().ok_or_else(|| {
            Error::mistake(format!("{option} {host}: this host is not among --lost"))
        })
    };
    hosts.iter().map(checked).collect()
}

pub(crate) fn situation(
    cluster: &Cluster,
    lost: Option<&Lost>,
    is_assumed_down: bool,
) -> RecoveryInput {
    let (survey, mut details) = (&cluster.survey, cluster.details.clone());
    if let Some(furthest) = survey.furthest().and_then(|(host, _)| details.get_mut(&host)) {
        furthest.placement = cluster.placement.clone().ok().map(Arc::new);
    }
    // In the middle of a recovery, the cluster itself says which hosts are lost.
    let answers = || survey.nodes.iter().flat_map(|node| &node.answer);
    let excluded = answers().flat_map(|facts| {
        facts.excluded.iter().filter(|host| facts.in_group().all(|it| it != *host))
    });
    let hosts = lost.map_or_else(|| excluded.copied().collect(), |Lost(hosts)| hosts.clone());
    RecoveryInput {
        none_lost: lost.is_some_and(|Lost(hosts)| hosts.is_empty()),
        obstacles: cluster.found.obstacles.clone(),
        is_in_pods: matches!(cluster.found.shell, Shell::Pod { .. }),
        is_assumed_down,
        ..RecoveryInput::of(survey, details, hosts)
    }
}

/// Returns the reasons against a plan as text, and the exit code for them. Each reason stays on one
/// line, because some contain commands that people copy.
pub(crate) fn refused(refusals: &[Refusal], commands: &Commands) -> (u8, String) {
    let is_needless = refusals.iter().all(|refusal| refusal.code == RefusalCode::NotNeeded);
    let mut text =
        if is_needless { "No recovery is needed.\n" } else { "There is no plan:\n" }.to_owned();
    for Refusal { nodes, message, .. } in refusals {
        let about = if nodes.is_empty() { "the cluster".into() } else { nodes.join(", ") };
        text += &(printable(&format!("- {about}: {message}")) + "\n");
    }
    let way_on = snapshot::way_on(refusals, commands);
    if !way_on.is_empty() {
        text += &terminal::plan(&way_on, "", WIDTH);
    }
    (if is_needless { 1 } else { 2 }, text)
}

/// Returns the plan with its commands, or the reasons against one.
fn written(
    cluster: Option<&str>,
    (outcome, remarks): (&Result<RecoveryPlan, Vec<Refusal>>, &[String]),
    commands: &Commands,
) -> String {
    let is_led = outcome.as_ref().is_ok_and(|plan| plan.led.is_some());
    let order = |order: &NodeRequest| {
        let (mark, steps) =
            if order.done { (" (done)", vec![]) } else { ("", commands.of(order, is_led)) };
        let head = [String::new(), format!("# {}{mark}", order.node)];
        head.into_iter().chain(steps).map(command).collect()
    };
    match outcome {
        // A plan begins with an empty line of its own.
        Ok(plan) => {
            title(cluster).trim_end().to_owned()
                + "\n"
                + &terminal::plan(&warned(lines(plan, order), remarks), "", WIDTH)
        }
        Err(refusals) => title(cluster) + &refused(refusals, commands).1,
    }
}
