//! Describes a plan in lines for `status.recovery.plan`. A person reads them before the approval.

use super::{
    Plan,
    losses::{Level, Loss},
    pods,
    steps::{Order, Request, Step},
};

/// The number of keyspaces in one line. A line of the status has room for so many names of the
/// maximum length.
const NAMED_MAX: usize = 6;

/// Returns the recovery plan as lines of text. They list the lost hosts, the lost replicas, the
/// requests of each step, and the work that remains afterwards. `namespace` is the namespace of the
/// pods.
pub fn lines(plan: &Plan, namespace: &str) -> Vec<String> {
    let lost =
        plan.lost.iter().map(|(host, address)| format!("permanently lost: {host} ({address})"));
    let steps =
        (1..).zip(&plan.steps).flat_map(|(number, step)| self::step(number, step, namespace));
    let afterwards = plan.afterwards.iter().map(|left| format!("afterwards: {left}"));
    let losses = plan.losses.iter().flat_map(|loss| {
        loss.keyspaces.chunks(NAMED_MAX).map(|names| self::loss(loss, &names.join(", ")))
    });
    lost.chain(losses).chain(steps).chain(afterwards).collect()
}

fn loss(loss: &Loss, names: &str) -> String {
    let place = loss.data_center.as_ref().map_or_else(String::new, |name| format!(" in {name}"));
    let is_local = loss.data_center.is_some();
    let works = |level: Level| match level {
        Level::None => "no consistency level works".to_owned(),
        level => format!("consistency level {} works", level.name(is_local)),
    };
    let works = match loss.now {
        Level::None => "some rows are lost, so restore them from a backup".to_owned(),
        now => format!("{}; while a node restarts, {}", works(now), works(loss.during_restart)),
    };
    format!(
        "data of {names}{place}: at worst {} of {} replicas are lost; {works}",
        loss.lost, loss.replicas
    )
}

fn step(number: usize, step: &Step, namespace: &str) -> Vec<String> {
    let state = match (step.is_done(), step.reversible) {
        (true, _) => "done",
        (false, true) => "can be undone",
        (false, false) => "cannot be undone",
    };
    let title = format!("step {number}: {} ({state})", step.title);
    let open = step.orders.iter().filter(|order| !order.done);
    let mut lines = vec![title];
    if !step.is_done() && !step.note.is_empty() {
        lines.push(format!("  {}", step.note));
    }
    for order in open {
        lines.push(request(order));
        if order.request == Request::Isolate && pods::is_pod(&order.node) {
            lines.push(format!("    {}", pods::isolation(namespace, &order.node)));
        }
    }
    lines
}

fn request(order: &Order) -> String {
    let what = match &order.request {
        Request::Isolate => {
            "cut this node off from the network and test that it is unreachable, or make sure that \
             its machine is off"
                .into()
        }
        Request::Cql(statements) => statements.join("; "),
        Request::Post(path) => format!("POST {path}"),
        Request::Restart => "restart".into(),
        Request::AddSetting(line) => format!("add to scylla.yaml: {line}"),
        Request::RemoveSetting(key) => format!("remove from scylla.yaml: {key}"),
        Request::Nodetool(arguments) => format!("nodetool {arguments}"),
        Request::Replace { host, ignore } => {
            let ignore = pods::ignore_setting(ignore).map(|line| format!(", and {line}"));
            let ignore = ignore.unwrap_or_default();
            format!("start a node with an empty disk, replace_node_first_boot: {host}{ignore}")
        }
    };
    format!("  {}: {what}", order.node)
}
