//! Chooses what to do next in a plan that a program carries out.

use super::{
    Plan,
    steps::{Order, Request, Step, Task},
};

/// The operator's next move in the recovery: a task or a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next<'a> {
    /// Carry out this task of the step on this node.
    Do {
        /// The step.
        step: &'a Step,
        /// The name of the node.
        node: &'a str,
        /// The task.
        task: &'a Task,
    },
    /// Wait until the nodes show that this step is done.
    Wait(&'a Step),
}

/// Returns what to do or wait for next, or `None` if every step is done. Skips the step that
/// isolates the lost nodes, because a person isolates them before approving the plan.
///
/// `has_restarted` says whether a node has restarted since its stored `recovery` state was deleted.
/// The caller has to supply this, because the node does not report it.
pub fn next(plan: &Plan, has_restarted: impl Fn(&str) -> bool) -> Option<Next<'_>> {
    let is_isolation =
        |step: &Step| step.orders.iter().all(|order| order.request == Request::Isolate);
    let step = plan.steps.iter().find(|step| !step.is_done() && !is_isolation(step))?;
    let is_joining =
        |node: &str, task: &Option<Task>| *task == Some(Task::Join) && has_restarted(node);
    let is_open = |order: &&Order| !(order.done || is_joining(&order.node, &order.task));
    let mut open = step.orders.iter().filter(is_open);
    let task = open.next().and_then(|order| Some((order.node.as_str(), order.task.as_ref()?)));
    Some(task.map_or(Next::Wait(step), |(node, task)| Next::Do { step, node, task }))
}
