//! Delays the actions of a plan while an earlier action may still take effect. Before its first
//! action, an operator records its `Group0Upgrade` as the owner of each StatefulSet. The operator
//! also announces its epoch to every node, so that the nodes refuse requests from earlier
//! operators.

use super::{
    input::PlanInput,
    node::{NodeView, Observation},
};
use crate::{
    observation::{NodeName, Part, Set},
    plan::{Plan, RECONCILE_EVERY, blocker::Blocker},
    stored::journal::{Action, Intent, Journal},
};
use k8s_openapi::jiff::Timestamp;

/// Returns a blocker if a newer operator has taken over.
pub(super) fn newer_operator(input: &PlanInput<'_>) -> Option<Blocker> {
    let newer = |(name, view): (&NodeName, &NodeView)| {
        let epoch = view.node.known()?.epoch;
        (epoch > input.journal.epoch).then(|| Blocker::NewerOperator { node: name.clone(), epoch })
    };
    input.observed.nodes.iter().find_map(newer)
}

/// Returns the plan, with its actions postponed while the outcome of an earlier action is unknown
/// or while preparatory actions remain. The preparatory actions run instead. They do the following:
///
/// - record the owner of a StatefulSet;
/// - announce the operator's epoch to a node;
/// - keep an earlier action from taking effect late.
pub(super) fn settle(input: &PlanInput<'_>, plan: Plan) -> Plan {
    let open = open(input, &plan);
    let mut first = Vec::new();
    if input.journal.cancelled_at.is_none() {
        first = input.racks().owning();
    }
    first.extend(claiming(input));

    let Some(oldest) = open.first() else {
        return if first.is_empty() { at_last(input, plan) } else { before(input, plan, first) };
    };
    let begun_by_us = |intent: &Intent| {
        matches!(intent.action, Action::Restart { .. }) && intent.epoch >= input.journal.epoch
    };
    let new_epoch = open.iter().any(begun_by_us);
    let actions =
        first.into_iter().chain(open.iter().filter_map(|intent| ending(input, intent))).collect();
    let ignored = ignored(input, &plan);
    let plan = waiting_for(input, plan, &oldest.action);
    let intents = open.into_iter().chain(ignored).collect();
    Plan { actions, journal: Journal { intents, ..plan.journal }, new_epoch, ..plan }
}

/// Returns the earlier actions whose outcome must be known before this plan may continue. Most of
/// these actions are stored in the journal as intents. If the plan restarts a node, the result also
/// includes the previous restart, unless the plan merely repeats it.
fn open(input: &PlanInput<'_>, plan: &Plan) -> Vec<Intent> {
    let matters = |intent: &Intent| matters(input, plan, intent);
    let intents = input
        .journal
        .intents
        .iter()
        .filter(|intent| !is_over(input.observed, intent) && matters(intent));
    let is_another = |restart: &&Intent| {
        plan.actions.iter().any(|action| action.disrupts().is_some() && *action != restart.action)
    };
    let mut open: Vec<_> = intents.cloned().collect();
    let mut restart =
        input.journal.last_restart.iter().filter(is_another).filter(|restart| matters(restart));
    open.extend(
        restart.find(|restart| open.iter().all(|intent| intent.action != restart.action)).cloned(),
    );
    open
}

/// Returns the earlier actions that may still take effect, but for which the plan need not wait.
fn ignored(input: &PlanInput<'_>, plan: &Plan) -> Vec<Intent> {
    input
        .journal
        .intents
        .iter()
        .filter(|intent| !is_over(input.observed, intent) && !matters(input, plan, intent))
        .cloned()
        .collect()
}

/// Whether the next action has to wait for the outcome of this earlier action. Returns `true`
/// except in two cases:
///
/// - The earlier action targets a lost or removed host, so its outcome may never be known.
/// - A recovery is active, and the earlier action targets a pod whose host is not a survivor. The
///   recovery is read from `plan.journal`, which this reconcile has just updated.
pub(super) fn matters(input: &PlanInput<'_>, plan: &Plan, intent: &Intent) -> bool {
    let host = intent.action.pod().and_then(|node| input.journal.node(node).host);
    let is_lost = |host| input.cluster.is_dead(host) || input.cluster.removed.contains(&host);
    if host.is_some_and(is_lost) {
        return false;
    }
    let Some(recovery) = plan.journal.active_recovery() else { return true };
    let is_survivor = |node: &NodeName| {
        input.journal.node(node).host.is_some_and(|host| recovery.plan.survivors.contains(&host))
    };
    intent.action.pod().is_none_or(is_survivor)
}

/// Lets the plan's actions begin now. Call this only if the plan need not wait for an earlier
/// action.
///
/// Exception: a plan that repeats the last restart waits until `RECONCILE_EVERY` has passed since
/// that restart was requested. The first request may have worked, and the operator needs time to
/// observe that.
fn at_last(input: &PlanInput<'_>, mut plan: Plan) -> Plan {
    if let Some(restart) =
        input.journal.last_restart.as_ref().filter(|restart| plan.actions.contains(&restart.action))
    {
        let until = restart.at.checked_add(RECONCILE_EVERY).unwrap_or(restart.at);
        if until > input.now {
            return Plan { reconcile_at: until, ..waiting_for(input, plan, &restart.action) };
        }
    }
    plan.journal.intents = ignored(input, &plan);
    plan
}

fn before(input: &PlanInput<'_>, plan: Plan, first: Vec<Action>) -> Plan {
    let journal = Journal { intents: ignored(input, &plan), ..input.journal.clone() };
    Plan { actions: first, journal, new_run: false, ..plan }
}

/// Returns the plan without its actions and without its changes to the journal. The plan waits
/// until the outcome of `action` is known.
fn waiting_for(input: &PlanInput<'_>, mut plan: Plan, action: &Action) -> Plan {
    let view = action.pod().and_then(|name| Some((name, input.observed.nodes.get(name)?)));
    let away = view
        .and_then(|(name, view)| input.healthy(name, view).err())
        .filter(|why| !plan.report.blockers.contains(why));
    plan.report
        .blockers
        .splice(0..0, [Blocker::IntentOpen { action: action.clone() }].into_iter().chain(away));
    Plan { actions: Vec::new(), journal: input.journal.clone(), new_run: false, ..plan }
}

/// Whether this action is over: it has taken effect, or can no longer do so.
///
/// - Recreating a pod is over when the pod has a newer version.
/// - A restart is over when the node reports a newer generation or epoch.
/// - A template change is over when the StatefulSet has a newer version.
/// - A placeholder ([`Action::is_lost`]) stands for an action that another operator may have begun.
///   The journal drops it after this operator has changed the version of the pod or the StatefulSet.
/// - Each of these is also over when its pod or its StatefulSet has left the cluster.
/// - Every other action is over immediately.
pub(super) fn is_over(seen: &Observation, intent: &Intent) -> bool {
    let sets = || seen.sets.iter().filter_map(Part::known);
    let known =
        |name: &NodeName| seen.nodes.get(name).map(|view| (view.pod.known(), view.node.known()));

    // Only an observation of every StatefulSet shows that something has left.
    let is_whole = !seen.sets.is_empty() && sets().count() == seen.sets.len();
    let is_gone = |name: &NodeName| is_whole && !seen.nodes.contains_key(name);
    let is_unlisted = |name: &str| is_whole && sets().all(|set| set.name != name);

    match &intent.action {
        Action::SetTemplate { set, .. } if is_unlisted(set) => true,
        Action::Recreate { node, .. } | Action::Restart { node, .. } if is_gone(node) => true,
        action if action.is_lost() => false,
        Action::Recreate { node, version, .. } => {
            let pod = known(node).and_then(|(pod, _)| pod);
            pod.is_some_and(|pod| pod.version > *version)
        }
        Action::Restart { node, generation } => {
            let said = known(node).and_then(|(_, node)| node);
            said.is_some_and(|said| said.generation > *generation || said.epoch > intent.epoch)
        }
        Action::SetTemplate { set, version, .. } => {
            sets().any(|seen| seen.name == *set && seen.version > *version)
        }
        _ => true,
    }
}

/// Returns the action that prevents an earlier action from taking effect late.
fn ending(input: &PlanInput<'_>, intent: &Intent) -> Option<Action> {
    match &intent.action {
        Action::Recreate { node, .. } => {
            let uid = input.pod(node)?.uid.clone();
            Some(Action::TouchPod { node: node.clone(), uid })
        }
        Action::SetTemplate { set, .. } => {
            let version = input.racks().known().find(|known| known.name == *set)?.version;
            Some(Action::TouchSet { set: set.clone(), version })
        }
        _ => None,
    }
}

/// Whether this plan has no actions, and no earlier action may still take effect.
pub(super) fn is_free(input: &PlanInput<'_>, plan: &Plan) -> bool {
    let intents = plan.journal.intents.iter().filter(|intent| intent.action.is_harmful_when_late());
    let is_open =
        input.journal.last_restart.iter().chain(intents).any(|intent| matters(input, plan, intent));
    plan.actions.is_empty() && !is_open
}

fn claiming(input: &PlanInput<'_>) -> Vec<Action> {
    let unclaimed = |(name, view): (&NodeName, &NodeView)| {
        // Skip nodes that do not answer: they cannot receive the operator's epoch, and the plan
        // does not wait for them here.
        let epoch = input.fresh(&view.node).ok()?.epoch;
        (epoch < input.journal.epoch).then(|| Action::ClaimEpoch { node: name.clone() })
    };
    input.observed.nodes.iter().filter_map(unclaimed).collect()
}

/// Whether another operator may have acted on this cluster, although this `Group0Upgrade` has no
/// record of it. An operator leaves two traces. Before its first action, it marks the StatefulSets
/// as owned by its `Group0Upgrade`. It also claims an epoch on the nodes.
fn has_traces_of_another_operator(observed: &Observation) -> bool {
    let is_free = |set: &Part<Set>| set.known().is_some_and(|set| set.owner.is_none());
    let is_claimed = |view: &NodeView| view.node.known().is_some_and(|node| node.epoch > 0);
    !observed.sets.iter().all(is_free) || observed.nodes.values().any(is_claimed)
}

/// Returns placeholders for the requests that another operator may have sent, for use when that
/// operator's journal is lost. That operator may have begun to change any pod template or to
/// recreate any pod, and its requests may still take effect.
pub(crate) fn lost(observed: &Observation, at: Timestamp) -> Vec<Intent> {
    if !has_traces_of_another_operator(observed) {
        return Vec::new();
    }
    let sets =
        observed.sets.iter().filter_map(Part::known).map(|set| Action::lost_template(&set.name));
    let actions = sets.chain(observed.nodes.keys().map(Action::lost_recreate));
    actions.map(|action| Intent { action, epoch: 0, at }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observation::{Environment, Object};
    use k8s_openapi::jiff::SignedDuration;
    use std::collections::BTreeMap;

    fn without_pods(sets: Vec<Part<Set>>) -> Observation {
        Observation {
            object: Object::default(),
            sets,
            budgets: Part::Unknown("forbidden".into()),
            nodes: BTreeMap::new(),
            environment: Environment::default(),
        }
    }

    fn another_set() -> Part<Set> {
        let set = Set {
            name: "other".into(),
            version: 1,
            replicas: 0,
            flag: false,
            hold: false,
            template_hash: "v1".into(),
            replaces_nodes: None,
            on_delete: true,
            parallel: true,
            kept: false,
            settled: true,
            owner: Some(crate::observation::Owner { uid: "uid".into(), exists: true }),
        };

        Part::Known { value: set, age: SignedDuration::ZERO }
    }

    #[test]
    fn an_action_ends_with_its_pod_or_statefulset_only_if_every_statefulset_is_read() {
        let node = NodeName::new(0, "db", 3);
        let actions = [
            Action::lost_recreate(&node),
            Action::lost_template("db"),
            Action::Recreate { node: node.clone(), uid: "u".into(), version: 4 },
            Action::Restart { node, generation: 4 },
            Action::SetTemplate { set: "db".into(), version: 4, flag: true },
        ];

        for action in actions {
            let intent = Intent { action, epoch: 0, at: Timestamp::UNIX_EPOCH };
            let unread = vec![another_set(), Part::Unknown("timed out".into())];

            assert!(is_over(&without_pods(vec![another_set()]), &intent), "{intent:?}");
            assert!(!is_over(&without_pods(unread), &intent), "{intent:?}");
            assert!(!is_over(&without_pods(Vec::new()), &intent), "{intent:?}");
        }
    }
}
