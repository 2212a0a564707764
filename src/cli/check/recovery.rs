//! `group0-operator recovery-plan` prints how to recover a ScyllaDB cluster that has permanently
//! lost the majority of its voters, with the commands that a person must run.

use super::{args::RecoveryPlanArguments, json, print, report::title};
use crate::{
    cli::{
        connection::source::{ClusterReading, Purpose, Source},
        recover::situation,
        terminal::{self, Output, WIDTH},
    },
    error::Error,
    scylla::{
        instance::command_settings::Shell,
        procedure::commands::Commands,
        recovery::{
            RecoveryPlan, Situation, forecast,
            refusal::RecoveryReason,
            remaining::{Kubectl, Remaining},
            text,
        },
    },
    stored::journal::Completion,
    text::{
        fold::{Folded, folded},
        outline::Section,
        shell_word,
    },
};
use serde_json::Value;

/// The command's result for one cluster. The greatest of all clusters gives the exit code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    NotNeeded,
    Refused,
    Planned,
}

struct Report {
    verdict: Verdict,
    text: String,
    /// That of a large plan needs hundreds of megabytes, so it is made only on request.
    json: Option<Value>,
}

/// Prints the plan. Returns the exit code: 0 if there is a plan, 1 if no recovery is needed, 2 if a
/// safety check refuses the recovery.
pub async fn run(arguments: &RecoveryPlanArguments) -> Result<u8, Error> {
    let mut source = Source::of(&arguments.cluster).await?;
    let mut reports = Vec::new();

    for cluster in &source.read(Purpose::Recovery).await? {
        let mut situation = situation::of(cluster, arguments.lost.as_ref());
        situation.is_assumed_down = arguments.assume_down;
        situation.options.to_replace =
            situation::among_lost("--replace-host", &arguments.replace_host, &situation.lost)?;

        let commands = &source.commands(cluster);
        reports.push(match situation.plan() {
            Ok(plan) => planned(cluster, &situation, &plan, commands, arguments.cluster.output),
            Err(objections) => refused(cluster, &situation, &objections, commands),
        });
    }

    print(match arguments.cluster.output {
        Output::Text | Output::Prometheus => {
            Ok(reports.iter().map(|report| report.text.as_str()).collect::<Vec<_>>().join("\n"))
        }
        Output::Json => json(&reports.iter().map(|report| &report.json).collect::<Vec<_>>()),
    })?;

    Ok(match reports.iter().map(|report| report.verdict).max() {
        Some(Verdict::Planned) => 0,
        Some(Verdict::NotNeeded) | None => 1,
        Some(Verdict::Refused) => 2,
    })
}

fn planned(
    cluster: &ClusterReading,
    situation: &Situation<'_>,
    plan: &RecoveryPlan,
    commands: &Commands,
    output: Output,
) -> Report {
    let remarks = Vec::from_iter(forecast::of(situation, plan));

    let sections = text::whole(plan, &remarks, |order| {
        if order.done {
            return vec![String::new(), format!("# {} (done)", order.node)];
        }

        let mut lines = vec![String::new(), format!("# {}", order.node)];
        lines.extend(commands.of(order, plan.led.is_some()));
        lines
    });

    // The user saves this text as the evidence of the loss, so it leaves nothing out.
    let Folded { mut sections, lists } =
        folded(sections, "The end of this plan has the full list.");
    if !lists.is_empty() {
        sections.insert(0, text::summary(plan));
        sections.push(Section::text("The full lists follow."));
        sections.extend(lists);
    }

    // A plan begins with an empty line of its own.
    let heading = title(cluster.name());
    Report {
        verdict: Verdict::Planned,
        text: format!(
            "{}\n{}",
            heading.trim_end(),
            terminal::plan(&Section::lines(&sections), "", WIDTH)
        ),
        json: matches!(output, Output::Json).then(|| {
            serde_json::json!({ "cluster": cluster.name(), "plan": plan, "remarks": Section::lines(&remarks) })
        }),
    }
}

fn refused(
    cluster: &ClusterReading,
    situation: &Situation<'_>,
    refusals: &[RecoveryReason],
    commands: &Commands,
) -> Report {
    let verdict =
        if situation::is_needless(refusals) { Verdict::NotNeeded } else { Verdict::Refused };
    let mut text = title(cluster.name()) + &situation::refusal_text(refusals, commands);

    let mut afterwards = Vec::new();
    if verdict == Verdict::NotNeeded && !situation.lost.is_empty() && situation.is_over() {
        let kubectl = match &cluster.found.shell {
            Shell::Machine => None,
            Shell::Pod { namespace, options, .. } => Some(Kubectl {
                program: format!("kubectl{options}"),
                namespace: shell_word(namespace),
            }),
        };
        let remaining = Remaining::of(situation, kubectl.as_ref(), &Completion::default());
        afterwards.extend(remaining.tasks.iter().chain(&remaining.commands).cloned());

        text += "\nNo member of group 0 is lost. After a recovery, these tasks remain:\n";
        text += &terminal::plan(&Section::lines(&remaining.sections()), "", WIDTH);
    }

    let json = serde_json::json!({ "cluster": cluster.name(), "refusals": refusals, "afterwards": afterwards });
    Report { verdict, text, json: Some(json) }
}
