//! `group0-operator recovery-plan` prints how to recover a ScyllaDB cluster that has permanently
//! lost the majority of its voters. [`crate::quorum_loss`] makes the plan. This module queries the
//! nodes, and prints the plan as text with the commands that a person must run.

use super::{
    access, find, json,
    pods::Namespace,
    print,
    report::{Shell, aligned},
};
use crate::{
    args::{CheckArguments, Lost, Output, RecoveryPlanArguments},
    error::Error,
    quorum_loss::{
        Plan, Procedure, Situation, is_over,
        losses::{Level, Loss},
        plan, pods,
        refusal::{Code, Refusal},
        remaining_work,
        steps::{Order, Request, Step},
        survivors::{Details, QUESTIONS},
    },
    readiness::verdict::{Node, Unanswered},
    scylla::{ask::Access, route::Route},
    terminal::{WIDTH, wrapped},
};
use std::{fmt::Write as _, net::IpAddr};

/// The number of keyspaces in one row of the table.
const NAMED_MAX: usize = 3;

/// Prints the plan. Returns the exit code: 0 if there is a plan, 1 if no recovery is needed, 2 if a
/// safety check refuses the recovery.
pub async fn run(arguments: &RecoveryPlanArguments) -> Result<u8, Error> {
    let cluster = &arguments.cluster;
    let mut access = access(cluster)?;
    let (situations, shells) = match &cluster.namespace {
        None => {
            let nodes = find::from_hosts(&mut access, &cluster.hosts).await;
            let routes = nodes.iter().map(|node| Route::Direct(node.name.clone())).collect();
            (vec![(nodes, routes, Vec::new())], vec![Shell::Machine])
        }
        Some(name) => {
            let namespace = Namespace::connect(name).await?;
            if let Some(secret) = &cluster.credentials_secret {
                access.login = Some(namespace.login(secret).await?);
            }
            let found = namespace.clusters(&access).await?;
            let shells = found
                .iter()
                .map(|found| Shell::Pod {
                    namespace: name.clone(),
                    container: found.container.clone(),
                })
                .collect();
            let situations = found
                .into_iter()
                .map(|found| {
                    let routes =
                        found.nodes.iter().map(|node| namespace.route(&node.name)).collect();
                    (found.nodes, routes, found.obstacles)
                })
                .collect();
            (situations, shells)
        }
    };
    let mut code = 1;
    let (mut texts, mut reports) = (Vec::new(), Vec::new());
    for ((nodes, routes, obstacles), shell) in situations.into_iter().zip(shells) {
        let situation = situation(&access, nodes, routes, arguments.lost.as_ref(), obstacles).await;
        let outcome = plan(&situation);
        code = code_of(&outcome, code);
        let title = situation
            .nodes
            .iter()
            .find_map(|node| Some(node.answer.as_ref().ok()?.cluster.clone()));
        let writer =
            Writer { arguments: cluster, shell: &shell, nodes: &situation.nodes, access: &access };
        let mut text = writer.text(title.as_deref(), &outcome);
        let mut left = Vec::new();
        if code_of(&outcome, 1) == 1 && !situation.lost.is_empty() && is_over(&situation) {
            left = remaining_work(&situation, cluster.namespace.as_deref());
            text += "\nNo member of group 0 is lost. After a recovery, these tasks remain:\n";
            text.extend(left.iter().map(|line| wrapped(line, "- ", "  ", WIDTH)));
        }
        texts.push(text);
        reports.push(match outcome {
            Ok(plan) => serde_json::json!({ "cluster": title, "plan": plan }),
            Err(refusals) => {
                serde_json::json!({ "cluster": title, "refusals": refusals, "afterwards": left })
            }
        });
    }
    print(match cluster.output {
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

/// Reads the rest of the facts from the nodes that have answered.
async fn situation(
    access: &Access,
    mut nodes: Vec<Node>,
    routes: Vec<Route>,
    lost: Option<&Lost>,
    obstacles: Vec<Refusal>,
) -> Situation {
    let mut situation = Situation {
        lost: lost.cloned().unwrap_or_default().0,
        none_lost: lost.is_some_and(|Lost(hosts)| hosts.is_empty()),
        obstacles,
        ..Situation::default()
    };
    for (node, route) in nodes.iter_mut().zip(routes) {
        let Ok(facts) = &node.answer else { continue };
        let read = async {
            let answers = access.open(&route).await?.answers(&QUESTIONS).await?;
            Details::read(&answers).map_err(Unanswered::Other)
        };
        match read.await {
            Ok(details) => drop(situation.details.insert(facts.host_id, details)),
            Err(why) => node.answer = Err(why),
        }
    }
    situation.nodes = nodes;
    situation
}

/// Writes a plan for people.
struct Writer<'a> {
    arguments: &'a CheckArguments,
    shell: &'a Shell,
    nodes: &'a [Node],
    access: &'a Access,
}

impl Writer<'_> {
    fn text(&self, title: Option<&str>, outcome: &Result<Plan, Vec<Refusal>>) -> String {
        let mut text = title.map(|name| format!("cluster {name}\n\n")).unwrap_or_default();
        match outcome {
            Ok(plan) => self.plan(plan, &mut text),
            Err(refusals) => {
                let needless = refusals.iter().all(|refusal| refusal.code == Code::NotNeeded);
                text += if needless { "No recovery is needed.\n" } else { "There is no plan:\n" };
                for Refusal { nodes, message, .. } in refusals {
                    let about =
                        if nodes.is_empty() { "the cluster".into() } else { nodes.join(", ") };
                    let _ = writeln!(text, "- {about}: {message}");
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
                 others join.\nThis procedure follows ScyllaDB's manual. It was not tested with \
                 this program.\n"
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
                "Save this output: from step 3 on, this command cannot print the plan again."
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
                for line in self.command(order).lines() {
                    let _ = writeln!(text, "   {line}");
                }
            }
        }
    }

    /// Returns a `cqlsh` command line with the same port, role and TLS settings that this program
    /// used. `cqlsh` asks for the password.
    fn cqlsh(&self, host: &str, statements: &[String]) -> String {
        let Access { login, tls, cql_port, .. } = self.access;
        let user = login.as_ref().map(|login| format!(" -u {}", login.user)).unwrap_or_default();
        let tls = if tls.is_some() { " --ssl" } else { "" };
        format!("cqlsh {host} {cql_port}{user}{tls} -e \"{};\"", statements.join("; "))
    }

    /// Returns the command that carries out a request.
    fn command(&self, order: &Order) -> String {
        let node = &order.node;
        let inside = |command: &str| match self.shell {
            Shell::Machine => command.to_owned(),
            Shell::Pod { namespace, container } => {
                let asks = self.access.login.is_some() && matches!(order.request, Request::Cql(_));
                let terminal = if asks { " -it" } else { "" };
                format!("kubectl exec{terminal} -n {namespace} {node} -c {container} -- {command}")
            }
        };
        match (&order.request, self.shell) {
            (Request::Cql(statements), Shell::Machine) => self.cqlsh(node, statements),
            (Request::Cql(statements), Shell::Pod { .. }) => {
                inside(&self.cqlsh("127.0.0.1", statements))
            }
            (Request::Post(path), shell) => {
                let port = self.arguments.api_port;
                // By default the REST API listens on 127.0.0.1 alone.
                let answers =
                    self.nodes.iter().any(|other| other.name == *node && other.api.mode.is_some());
                let host = match (shell, node.parse()) {
                    (Shell::Machine, Ok(IpAddr::V6(address))) if answers => format!("[{address}]"),
                    (Shell::Machine, _) if answers => node.clone(),
                    _ => "127.0.0.1".into(),
                };
                inside(&format!("curl -sS -X POST \"http://{host}:{port}{path}\""))
            }
            (Request::Restart, Shell::Machine) => {
                "nodetool drain && sudo systemctl restart scylla-server".into()
            }
            (Request::Restart, Shell::Pod { namespace, .. }) => format!(
                "kubectl delete pod -n {namespace} {node}\n\
                 kubectl wait -n {namespace} --for=condition=Ready pod/{node} --timeout=24h"
            ),
            (Request::Isolate, Shell::Pod { namespace, .. }) if pods::is_pod(node) => {
                pods::isolation(namespace, node)
                    + "\n# then check that the policy is enforced, or that the pod's machine is off"
            }
            (Request::Isolate, _) => {
                "make sure that this node's machine is off and stays off, or block the node in the \
                 firewall of every survivor"
                    .into()
            }
            (Request::AddSetting(line), _) => format!("add to scylla.yaml: {line}"),
            (Request::RemoveSetting(key), _) => format!("remove from scylla.yaml: {key}"),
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
