//! `group0-operator recovery-plan` prints how to recover a ScyllaDB cluster that has permanently
//! lost the majority of its voters. [`crate::quorum_loss`] makes the plan. This module queries the
//! nodes, and prints the plan as text with the commands that a person must run.

use super::{
    commands::Commands,
    discover,
    find::AT_ONCE,
    json,
    pods::Found,
    print,
    report::{Shell, aligned, title},
};
use crate::{
    args::{Lost, Output, RecoveryPlanArguments},
    error::Error,
    quorum_loss::{
        Plan, Procedure, Situation, is_over,
        losses::{Level, Loss},
        plan,
        refusal::{Code, Refusal},
        rehearsal, remaining,
        steps::Step,
        survivors::{Details, questions},
    },
    readiness::{
        facts::Table,
        verdict::{Node, Unanswered},
    },
    scylla::ask::Access,
    terminal::{WIDTH, wrapped},
    text::{printable, shell_word},
};
use futures::{StreamExt as _, stream};
use std::fmt::Write as _;

/// The number of keyspaces in one row of the table.
const NAMED_MAX: usize = 3;

/// Prints the plan. Returns the exit code: 0 if there is a plan, 1 if no recovery is needed, 2 if a
/// safety check refuses the recovery.
pub async fn run(arguments: &RecoveryPlanArguments) -> Result<u8, Error> {
    let (settings, clusters) = discover(&arguments.cluster).await?;
    let mut code = 1;
    let (mut texts, mut reports) = (Vec::new(), Vec::new());
    for found in &clusters {
        let situation = situation(&settings.access, found, arguments.lost.as_ref()).await;
        let outcome = plan(&situation);
        code = code_of(&outcome, code);
        let title =
            found.nodes.iter().find_map(|it| Some(it.answer.as_ref().ok()?.cluster.clone()));
        let writer = Writer(Commands { settings: &settings, found });
        let mut text = writer.text(title.as_deref(), &outcome);
        let mut left = Vec::new();
        if code_of(&outcome, 1) == 1 && !situation.lost.is_empty() && is_over(&situation) {
            let place = match &found.shell {
                Shell::Machine => None,
                Shell::Pod { namespace, options, .. } => {
                    Some((format!("kubectl{options}"), shell_word(namespace)))
                }
            };
            let (tasks, commands) = remaining(&situation, place);
            text += "\nNo member of group 0 is lost. After a recovery, these tasks remain:\n";
            text.extend(tasks.iter().map(|line| wrapped(line, "- ", "  ", WIDTH)));
            text.extend(commands.iter().flat_map(|line| ["    ", line, "\n"]));
            left = [tasks, commands].concat();
        }
        texts.push(text);
        reports.push(match outcome {
            Ok(plan) => serde_json::json!({ "cluster": title, "plan": plan }),
            Err(refusals) => {
                serde_json::json!({ "cluster": title, "refusals": refusals, "afterwards": left })
            }
        });
    }
    print(match arguments.cluster.output {
        Output::Text => Ok(texts.join("\n")),
        Output::Json => json(&reports),
    })?;
    Ok(code)
}

/// Updates the exit code for the clusters checked so far (`before`) with the outcome for one more
/// cluster. The result is 0 if any cluster has a recovery plan. If none has, the result is 2 if a
/// safety check refused a recovery, and 1 otherwise.
fn code_of(outcome: &Result<Plan, Vec<Refusal>>, before: u8) -> u8 {
    match outcome {
        Ok(_) => 0,
        Err(_) if before == 0 => 0,
        Err(refusals) if refusals.iter().any(|refusal| refusal.code != Code::NotNeeded) => 2,
        Err(_) => before,
    }
}

/// Reads the rest of the facts from the nodes that have answered. With a login, also tests whether
/// the role could run the statements of a plan.
async fn situation(access: &Access, found: &Found, lost: Option<&Lost>) -> Situation {
    let mut situation = Situation {
        nodes: found.nodes.clone(),
        lost: lost.cloned().unwrap_or_default().0,
        none_lost: lost.is_some_and(|Lost(hosts)| hosts.is_empty()),
        obstacles: found.obstacles.clone(),
        ..Situation::default()
    };
    let read = async |node: &Node| {
        let route = found.routes.get(&node.name).filter(|_| node.answer.is_ok())?;
        let read = async {
            let mut session = access.open(route).await?;
            let details = Details::read(&session.answers(&questions()).await?);
            let mut denied = None;
            if access.login.is_some() {
                denied = session.answers(&[rehearsal::PERMISSION]).await.err();
            }
            let denied = denied.filter(|why| matches!(why, Unanswered::NoWriteRights { .. }));
            Ok::<_, Unanswered>((details.map_err(Unanswered::Refused)?, denied))
        };
        Some(read.await)
    };
    let answers: Vec<_> = stream::iter(&found.nodes).map(read).buffered(AT_ONCE).collect().await;
    let mut denial = None;
    for (node, answer) in situation.nodes.iter_mut().zip(answers) {
        match (answer, &mut node.answer) {
            (Some(Ok((details, denied))), Ok(facts)) => {
                situation.details.insert(facts.host_id, details);
                denial = denial.or(denied);
            }
            (Some(Err(why)), Ok(facts)) => {
                facts.unread.insert(Table::Keyspaces, why.to_string());
            }
            _ => {}
        }
    }
    situation.obstacles.extend(denial.map(|why| {
        let message =
            format!("The plan could not be carried out: {why}. Give such a role with --user.");
        Refusal::new(Code::MissingRights, vec![], message)
    }));
    situation
}

/// Writes a plan for people.
struct Writer<'a>(Commands<'a>);

impl Writer<'_> {
    fn text(&self, cluster: Option<&str>, outcome: &Result<Plan, Vec<Refusal>>) -> String {
        let mut text = title(cluster);
        match outcome {
            Ok(plan) => self.plan(plan, &mut text),
            Err(refusals) => {
                let needless = refusals.iter().all(|refusal| refusal.code == Code::NotNeeded);
                text += if needless { "No recovery is needed.\n" } else { "There is no plan:\n" };
                for Refusal { nodes, message, .. } in refusals {
                    let about =
                        if nodes.is_empty() { "the cluster".into() } else { nodes.join(", ") };
                    text += &(printable(&format!("- {about}: {message}")) + "\n");
                }
            }
        }
        text
    }

    fn plan(&self, plan: &Plan, text: &mut String) {
        *text += match plan.procedure {
            Procedure::RecoveryState => {
                "Group 0 has lost its majority. The survivors can form a new group 0: they enter \
                 recovery mode,\nforget the former group, and leave recovery mode again.\n"
            }
            Procedure::RecoveryLeader => {
                "Group 0 has lost its majority. One survivor can create a new group, which the \
                 others join.\n"
            }
            Procedure::LeaveRecovery => {
                "Every member answers, but some are in recovery mode. The steps below return them \
                 to normal mode.\n"
            }
        };
        if !plan.lost.is_empty() {
            *text += "\nThese hosts are declared lost, and must never return:\n";
            for (host, address) in &plan.lost {
                let _ = writeln!(text, "  {host}  {address}");
            }
        }
        if !plan.losses.is_empty() && !plan.lost.is_empty() {
            *text += "\nThe table shows how many replicas of your data are lost in the worst \
                      case.\nIt also shows the strongest consistency level that still works for \
                      all data:\n";
            *text += &table(&plan.losses);
        }
        if let Some(group) = plan.group {
            let again = if plan.procedure == Procedure::RecoveryLeader {
                "Save this output: from step 4 on, this command cannot print the plan again."
            } else {
                "Run recovery-plan again after each step. It marks the completed steps, and \
                 detects changes in the cluster."
            };
            let _ = writeln!(
                text,
                "\nThis plan is valid only while raft_group0_id is {group}.\n{again}"
            );
        }
        let mut is_final = false;
        for (number, step) in (1..).zip(&plan.steps) {
            if !step.reversible && !is_final {
                is_final = true;
                *text += "\n--- From here on there is no way back: the lost nodes can never return. ---\n";
            }
            self.step(number, step, text);
        }
        *text += "\nAfterwards:\n";
        for left in &plan.afterwards {
            *text += &wrapped(left, "- ", "  ", WIDTH);
        }
    }

    fn step(&self, number: usize, step: &Step, text: &mut String) {
        let done = if step.is_done() { "  [done]" } else { "" };
        let _ = writeln!(text, "\n{number}. {}{done}", step.title);
        if step.is_done() {
            return;
        }
        if !step.note.is_empty() {
            *text += &wrapped(&step.note, "   ", "   ", WIDTH);
        }
        for order in &step.orders {
            let mark = if order.done { " (done)" } else { "" };
            let _ = writeln!(text, "\n   # {}{mark}", order.node);
            if !order.done {
                for line in self.0.of(order) {
                    let _ = writeln!(text, "   {}", printable(&line));
                }
            }
        }
    }
}

fn table(losses: &[Loss]) -> String {
    let headings = ["KEYSPACES", "DATA CENTRE", "REPLICAS", "LOST", "NOW", "WHILE ONE RESTARTS"];
    let row = |(loss, names): (&Loss, &[String])| {
        let is_local = loss.data_center.is_some();
        let now = match loss.now {
            Level::None => "some rows are lost: restore from a backup".to_owned(),
            other => other.name(is_local).to_owned(),
        };
        vec![
            names.join(", "),
            loss.data_center.clone().unwrap_or_else(|| "all".into()),
            loss.replicas.to_string(),
            loss.lost.to_string(),
            now,
            loss.during_restart.name(is_local).to_owned(),
        ]
    };
    let parts = losses
        .iter()
        .flat_map(|loss| loss.keyspaces.chunks(NAMED_MAX).map(move |names| (loss, names)));
    let rows: Vec<_> =
        std::iter::once(headings.map(str::to_owned).to_vec()).chain(parts.map(row)).collect();
    aligned(&rows).iter().fold(String::new(), |text, line| text + "  " + line + "\n")
}
