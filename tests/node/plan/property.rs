//! Tests properties that every plan of the operator must have, whatever the operator observes. The
//! observations are random and come from [`crate::generator`].

use crate::generator::{Case, case};
use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeStatus, Phase},
    group0_node::NodeView,
    observation::KubernetesNode,
    plan::Plan,
    reconcile::{
        audit::audit,
        decision::{self, Start},
        status,
    },
    stored::journal::{Action, Failure, Intent, Journal},
};
use group0_testkit::observed::plan;
use k8s_openapi::{
    apiextensions_apiserver::pkg::apis::apiextensions::v1::{
        JSONSchemaProps, JSONSchemaPropsOrArray as Items,
    },
    jiff::SignedDuration,
};
use kube::CustomResourceExt as _;
use proptest::{prelude::*, test_runner::RngSeed};
use serde_json::Value;
use std::{collections::BTreeSet, sync::LazyLock};

/// The number of random numbers for one case. A case with five nodes needs about 600.
const NUMBERS: usize = 700;
/// The number of reconciles with the same observation.
const LOOKS: usize = 16;
/// The time between two reconciles of the same observation. During a test, all usual deadlines
/// pass.
const BETWEEN: SignedDuration = SignedDuration::from_secs(30);

fn cases() -> impl Strategy<Value = Case> {
    prop::collection::vec(any::<u16>(), NUMBERS).prop_map(case)
}

/// Generates the same cases in each run, unless `PROPTEST_RNG_SEED` selects others.
fn config(cases: u32) -> ProptestConfig {
    let given = ProptestConfig::with_cases(cases);
    let rng_seed =
        if given.rng_seed == RngSeed::Random { RngSeed::Fixed(1) } else { given.rng_seed };
    ProptestConfig { failure_persistence: None, rng_seed, ..given }
}

fn planned(case: &Case) -> Plan {
    plan(&case.spec, &case.seen, &case.journal, case.now)
}

proptest! {
    #![proptest_config(config(10_000))]

    /// Every plan must pass the audit, because the operator carries out only plans that pass. Until
    /// the run has ended, every plan must also contain an action or name what the operator waits
    /// for.
    #[test]
    fn every_plan_passes_the_audit_and_explains_its_waits(case in cases()) {
        let plan = planned(&case);
        let violations = audit(&case.spec, &case.seen, &case.journal, &plan, case.now);
        prop_assert!(violations.is_empty(), "{violations:?} {plan:?}");
        let is_over = matches!(plan.report.phase, Phase::Complete | Phase::Cancelled);
        let goes_on = !plan.actions.is_empty() || plan.new_run || plan.new_epoch;
        prop_assert!(is_over || goes_on || !plan.report.blockers.is_empty(), "no reason: {:?} {:?}", plan.report, plan.journal);
        prop_assert!(plan.report.blockers.iter().all(|why| !why.to_string().is_empty() && !why.code().is_empty()));
        prop_assert!(plan.reconcile_at > case.now, "the next reconcile is not later than this one: {}", plan.reconcile_at);
    }

    #[test]
    fn nothing_is_done_while_paused_or_in_a_dry_run(case in cases(), paused: bool) {
        let mut case = case;
        (case.spec.paused, case.spec.dry_run) = (paused, !paused);
        let plan = planned(&case);
        prop_assert!(plan.actions.is_empty() && !plan.new_run && !plan.new_epoch, "{plan:?}");
        let decided = |journal: &Journal| (journal.point_of_no_return_at, journal.preflight_passed_at, journal.intents.clone());
        prop_assert_eq!(decided(&plan.journal), decided(&case.journal));
    }

    /// The status must contain the whole journal, because the next operator reads the journal from
    /// there. Every value must respect the limits in the CRD's schema. Otherwise the API server
    /// would refuse the status, and the operator could not continue.
    #[test]
    fn a_bounded_status_restores_the_journal(case in cases()) {
        let plan = planned(&case);
        let rendered = status::render(&plan, &case.seen, &Group0UpgradeStatus::default(), case.now);
        let text = serde_json::to_string(&rendered).unwrap();
        let read: Group0UpgradeStatus = serde_json::from_str(&text).unwrap();
        prop_assert_eq!(status::journal(&read, case.seen.nodes.keys()), plan.journal);
        let outside = outside_bounds(&serde_json::to_value(&rendered).unwrap(), &SCHEMA, "status");
        prop_assert!(outside.is_empty(), "{outside:?}");
    }
}

proptest! {
    #![proptest_config(config(4000))]

    /// Runs the planner repeatedly on the same observation while time passes, as if none of its
    /// actions had any effect. Checks three rules:
    ///
    /// 1. The planner takes down at most one process or pod, because it never sees the first one
    ///    come back. It may repeat the same request. A repeat cannot hit a replacement, because it
    ///    names the pod by UID and resource version, or the process by generation.
    /// 2. The planner never alternates between actions (A, B, A), which would mean that two of its
    ///    rules undo each other. As exceptions, these may come between two equal actions:
    ///    - a reconcile without actions
    ///    - a retry of a failed upgrade procedure
    ///    - `TouchPod`, if a node may be lost. It keeps a delayed eviction of the node's pod from
    ///      taking effect. The planner resumes its other actions once the node counts as lost.
    /// 3. The planner retries a node's failed upgrade procedure at most ten times.
    #[test]
    fn equal_observations_never_alternate_between_plans(case in cases(), outcome in 0..3_usize) {
        let outcome = [Ok(()), Err(Failure::Refused("no".into())), Err(Failure::Unknown("?".into()))][outcome].clone();
        let done = looks(&case, &outcome);
        let mut taken: BTreeSet<_> = done.iter().flatten().filter(|action| action.disrupts().is_some()).collect();
        if !taken.is_empty() {
            taken.extend(not_seen_to_be_over(&case));
        }
        prop_assert!(taken.len() <= 1, "the planner takes down more than one node: {taken:?}");
        let is_passing = |action: &Action| match action {
            Action::RetryUpgrade { .. } => true,
            Action::TouchPod { .. } => may_be_lost(&case),
            _ => false,
        };
        let lasting = |actions: &Vec<Action>| actions.iter().filter(|action| !is_passing(action)).cloned().collect::<Vec<_>>();
        let mut blocks: Vec<Vec<Action>> = done.iter().map(lasting).filter(|actions| !actions.is_empty()).collect();
        blocks.dedup();
        let different: BTreeSet<_> = blocks.iter().collect();
        prop_assert!(different.len() == blocks.len(), "the planner alternates between actions: {blocks:#?}");
        for node in case.seen.nodes.keys() {
            let retries = done.iter().flatten().filter(|action| **action == Action::RetryUpgrade { node: node.clone() }).count();
            prop_assert!(retries <= 10, "the upgrade procedure of {node} was retried {retries} times");
        }
    }
}

/// Whether a node may count as lost after some time, although nothing new is observed.
fn may_be_lost(case: &Case) -> bool {
    let mut pods = case.seen.nodes.values().filter_map(|view| view.pod.known());
    let has_proof = pods.any(|pod| {
        pod.volume_gone
            || !matches!(pod.kubernetes_node, KubernetesNode::Exists | KubernetesNode::Deleted)
    });
    has_proof
        || case.journal.unresponsive.values().any(|record| record.evidence.is_some())
        || !case.spec.recovery.confirm_dead.is_empty()
}

/// Lets the operator reconcile several times with the same observation. Every action has the given
/// outcome. Returns the actions of each reconcile.
fn looks(case: &Case, outcome: &Result<(), Failure>) -> Vec<Vec<Action>> {
    let mut object = Group0Upgrade::new("demo", case.spec.clone());
    let mut stored = Group0UpgradeStatus::default();
    status::write_journal(&case.journal, &mut stored);
    object.status = Some(stored);
    let (mut epoch, mut now) = (Some(case.journal.epoch), case.now);
    let mut done = Vec::new();
    for _ in 0..LOOKS {
        let journal = match decision::start(epoch, &object, &case.seen, "next", now) {
            Start::Continue(journal) => journal,
            Start::NewEpoch(journal, status) => {
                epoch = Some(journal.epoch);
                object.status = Some(*status);
                journal
            }
            Start::Deposed => panic!("nobody else acts"),
        };
        let mut decision = decision::decide(&object, &case.seen, &journal, "next", now);
        if decision.plan.new_epoch {
            epoch = None;
        }
        now = decision.plan.reconcile_at.max(now + BETWEEN);
        if !decision.plan.actions.is_empty() {
            decision.settle(&vec![outcome.clone(); decision.plan.actions.len()]);
        }
        done.push(decision.plan.actions.clone());
        object.status = Some(decision.status.clone());
    }
    done
}

/// Returns the last restart that the journal records. Returns `None` if the observation shows that
/// this restart is over: the pod or the process has already been replaced.
fn not_seen_to_be_over(case: &Case) -> Option<&Action> {
    let taken = case.journal.last_restart.as_ref()?;
    let view = &case.seen.nodes[taken.action.disrupts()?];
    // If a recovery is in progress, a node that does not answer may be the one that the recovery
    // removes. A restart of such a node never completes, so the planner need not wait for it.
    let has_plan =
        |view: &NodeView| view.node.known().is_some_and(|node| node.evidence.plan.is_some());
    if view.node.known().is_none()
        && (case.journal.recovery.is_some() || case.seen.nodes.values().any(has_plan))
    {
        return None;
    }
    let is_over = match &taken.action {
        Action::Recreate { version, .. } => {
            view.pod.known().is_some_and(|pod| pod.version > *version)
        }
        Action::Restart { generation, .. } => view
            .node
            .known()
            .is_some_and(|node| node.generation > *generation || node.epoch > taken.epoch),
        _ => true,
    };
    (!is_over).then_some(&taken.action)
}

/// The schema of `status`, made once.
static SCHEMA: LazyLock<JSONSchemaProps> = LazyLock::new(|| {
    let version = Group0Upgrade::crd().spec.versions.remove(0);
    version
        .schema
        .unwrap()
        .open_api_v3_schema
        .unwrap()
        .properties
        .unwrap()
        .remove("status")
        .unwrap()
});

/// Each text, list or number that is out of the bounds of its schema.
fn outside_bounds(value: &Value, schema: &JSONSchemaProps, path: &str) -> Vec<String> {
    let fits = |length: usize, most: Option<i64>| {
        most.is_none_or(|most| i64::try_from(length).unwrap() <= most)
    };
    match value {
        Value::String(text) if !fits(text.chars().count(), schema.max_length) => {
            vec![format!("{path} is too long: {text}")]
        }
        Value::Array(items) if !fits(items.len(), schema.max_items) => {
            vec![format!("{path} has {} entries", items.len())]
        }
        Value::Array(items) => {
            let Some(Items::Schema(of_one)) = &schema.items else { return Vec::new() };
            items.iter().flat_map(|item| outside_bounds(item, of_one, path)).collect()
        }
        Value::Object(fields) => {
            if schema.x_kubernetes_preserve_unknown_fields == Some(true) {
                return Vec::new();
            }
            let of = |name: &String| {
                schema.properties.as_ref().and_then(|properties| properties.get(name))
            };
            let known = fields.iter().map(|(name, value)| (name, value, of(name)));
            known
                .flat_map(|(name, value, schema)| match schema {
                    Some(schema) => outside_bounds(value, schema, &format!("{path}.{name}")),
                    None => vec![format!("{path}.{name} is not in the schema")],
                })
                .collect()
        }
        _ => Vec::new(),
    }
}

/// The status of 100 nodes must stay far below the size limit of an object in etcd, even if all
/// texts are long and all lists are full.
#[test]
fn the_status_of_a_hundred_nodes_is_small_enough() {
    let mut case = case(vec![0; NUMBERS]);
    let view = case.seen.nodes.pop_first().unwrap().1;
    let set = "s".repeat(59);
    for ordinal in 0..100 {
        let mut view = view.clone();
        let name = group0_operator::testing::observation::NodeName::new(0, &set, ordinal);
        let (pod, node) = (crate::world::value(&mut view.pod), crate::world::value(&mut view.node));
        (pod.uid, pod.flag) = ("u".repeat(36), true);
        node.ready = Err("r".repeat(3000));
        let host =
            |number| group0_operator::testing::observation::HostId(uuid::Uuid::from_u128(number));
        let mut down = crate::world::peer(1);
        down.up = false;
        node.host = host(u128::from(ordinal));
        node.peers = (0..100)
            .filter(|other| *other != u128::from(ordinal))
            .map(|other| (host(other), down.clone()))
            .collect();
        case.seen.nodes.insert(name, view);
    }
    let mut plan = planned(&case);
    plan.journal.overridden = vec!["o".repeat(300); 32];
    let claim = |node: &group0_operator::testing::observation::NodeName| Action::Recreate {
        node: node.clone(),
        uid: "u".repeat(36),
        version: 1 << 40,
    };
    let intents = case.seen.nodes.keys().map(claim).map(|action| Intent {
        action,
        epoch: 1 << 20,
        at: case.now,
    });
    plan.journal.intents = intents.collect();
    let mut status = Group0UpgradeStatus::default();
    (plan.report.phase, plan.journal.completed_at) = (Phase::Complete, Some(case.now));
    for run in 0..12 {
        plan.journal.run_id = format!("{run:036}");
        status = status::render(&plan, &case.seen, &status, case.now);
    }
    assert_eq!((status.nodes.len(), status.intents.len(), status.history.len()), (100, 100, 10));
    let bytes = serde_json::to_string(&status).unwrap().len();
    assert!(bytes < 256 << 10, "{bytes} bytes");
}
