//! Tests that the current operator can read the `Group0Upgrade` objects of former releases without
//! losing anything stored in them. There is one file with an object for each phase of the upgrade.
//!
//! Comments at the top of each file say how the object was made. They also list the *facts*, one
//! per line: the values that the former operator stored in the object. If such a value moves to
//! another field, do not edit these lists. Adapt [`facts`], the only function that maps fields to
//! facts.

use crate::released::release::Release;
use group0_operator::testing::{
    crd::{Group0Upgrade, Group0UpgradeStatus},
    group0_node::{NodeView, Observation},
    local::validate,
    observation::{Environment, NodeName, Object, Owner, Part, Set},
    plan::act::{Event, Order, Stored},
    reconcile::{
        act::Platform,
        database::Observed,
        operator::{Operator, Reconciled},
        status,
    },
    stored::journal::{Action, Failure, Intent, Journal, plan_hash},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::fs;

/// Precedes each fact.
const FACT: &str = "# remembered: ";
/// A new operator may change the stored facts that begin with one of these prefixes. It replaces
/// the epoch with its own. It also drops the record of an action that its predecessor has begun, if
/// this action can do no harm by taking effect late. Each reconcile finds the present step of a recovery anew.
const CHANGES: [&str; 3] = ["epoch ", "begun ", "plan is in "];

/// Everything that the operator has stored in this `Group0Upgrade`, except figures that it can
/// observe again.
pub fn facts(object: &Group0Upgrade) -> Vec<String> {
    let status = object.status.clone().unwrap_or_default();
    let journal: Journal = status::journal(&status, &members(object));
    let mut facts = vec![format!("run {}", journal.run_id), format!("epoch {}", journal.epoch)];
    let mut fact = |name: &str, value: Option<String>| {
        facts.extend(value.map(|value| format!("{name} {value}")));
    };
    let time = |at: Option<Timestamp>| at.map(|at| at.to_string());
    let intent = |intent: &Intent| {
        let pod = intent.action.pod().map_or_else(String::new, |pod| format!(" {pod}"));
        format!("{}{pod} of epoch {} at {}", intent.action.verb(), intent.epoch, intent.at)
    };
    fact("started at", time(journal.started_at));
    fact("preflight passed at", time(journal.preflight_passed_at));
    fact("template", journal.template_hash);
    fact("canary", journal.canary.map(|pod| pod.to_string()));
    fact(
        "given up for",
        journal.halted.map(|halt| format!("{} in generation {}", halt.node, halt.generation)),
    );
    fact("last restart at", time(journal.last_restart_at));
    fact("backed up at", time(journal.backed_up_at));
    fact("point of no return at", time(journal.point_of_no_return_at));
    fact("completed at", time(journal.completed_at));
    fact("cancelled at", time(journal.cancelled_at));
    for begun in &journal.intents {
        fact(
            if begun.action.is_harmful_when_late() { "to be ended" } else { "begun" },
            Some(intent(begun)),
        );
    }
    fact("last taken", journal.last_restart.as_ref().map(intent));
    journal.overridden.into_iter().for_each(|guard| fact("let pass", Some(guard)));
    fact("committed", journal.commit.map(|commit| format!("{} in {}", commit.index, commit.group)));
    for (pod, node) in &journal.nodes {
        fact(
            "host",
            node.host.map(|host| {
                format!("{host} in {pod}, copied {}, restarted {}", node.backed_up, node.restarts)
            }),
        );
    }
    for (host, lost) in &journal.unresponsive {
        fact("silent", Some(format!("{host}, since {:?}, replaced {}", lost.since, lost.replaced)));
    }
    if let Some(recovery) = journal.recovery {
        fact("plan", Some(format!("{} {}", recovery.plan.number, plan_hash(&recovery.plan))));
        fact("plan is in", Some(recovery.step.name()));
        fact("plan was approved at", time(recovery.approved_at));
        fact("plan passed its point of no return at", time(recovery.reset_at));
        fact("plan ended at", time(recovery.ended_at));
    }
    facts.extend(
        status
            .history
            .iter()
            .map(|run| format!("ended {} {} at {}", run.run_id, run.result, run.ended_at.0)),
    );
    facts
}

/// The pods in the object's status.
fn members(object: &Group0Upgrade) -> Vec<NodeName> {
    let name = |node: &str| {
        let (set, ordinal) = node.rsplit_once('-').expect("the name of a pod");
        NodeName::new(0, set, ordinal.parse().expect("an ordinal"))
    };
    object.status.iter().flat_map(|status| &status.nodes).map(|node| name(&node.pod_name)).collect()
}

/// The text of a file with this object. `made` says how the object was made.
pub fn file(object: &Group0Upgrade, made: &str, yaml: &str) -> String {
    let facts: Vec<_> = facts(object).iter().map(|fact| format!("{FACT}{fact}")).collect();
    format!("# {made}\n{}\n{yaml}", facts.join("\n"))
}

/// A platform on which nothing can be observed and every action is refused.
struct Blind {
    object: Group0Upgrade,
    version: u64,
    /// The owner of the StatefulSet. `None` means that the StatefulSet cannot be observed.
    owner: Option<Owner>,
}

impl Platform for Blind {
    fn now(&self) -> Timestamp {
        Timestamp::now()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(Some(Stored { object: self.object.clone(), version: self.version.to_string() }))
    }

    async fn write(&mut self, _: &str, status: &Group0UpgradeStatus) -> Result<String, Failure> {
        self.version += 1;
        self.object.status = Some(status.clone());
        Ok(self.version.to_string())
    }

    async fn observe(&mut self) -> Observed {
        let unseen = || "nothing can be seen".to_owned();
        let set = self.owner.clone().map_or_else(|| Part::Unknown(unseen()), owned_by);
        let view =
            |pod| (pod, NodeView { pod: Part::Unknown(unseen()), node: Part::Unknown(unseen()) });
        Observed::Group0(Observation {
            environment: Environment::default(),
            object: Object {
                uid: self.object.metadata.uid.clone().unwrap_or_default(),
                ..Object::default()
            },
            sets: vec![set],
            budgets: Part::Unknown(unseen()),
            nodes: members(&self.object).into_iter().map(view).collect(),
        })
    }

    async fn act(&mut self, action: &Action, _: &Order) -> Result<(), Failure> {
        Err(Failure::Refused(format!("{action}: nothing can be done")))
    }

    async fn event(&mut self, _: &Event) {}
}

fn owned_by(owner: Owner) -> Part<Set> {
    let set = Set {
        name: "db".into(),
        version: 1,
        replicas: 3,
        flag: false,
        hold: false,
        template_hash: "template".into(),
        replaces_nodes: None,
        on_delete: true,
        parallel: true,
        kept: false,
        settled: true,
        owner: Some(owner),
    };
    Part::Known { value: set, age: SignedDuration::ZERO }
}

/// Lets a new operator reconcile the object once. Returns the object afterwards, and whether the
/// operator planned an action or a new upgrade.
async fn reconciled(object: Group0Upgrade, owner: Option<Owner>) -> (Group0Upgrade, bool) {
    let mut world = Blind { object, version: 1, owner };
    let outcome = Operator::default()
        .reconcile(&mut world, "another run")
        .await
        .expect("the object can be read and written");
    (
        world.object,
        matches!(outcome, Reconciled::Planned(plan, _) if !plan.actions.is_empty() || plan.new_run),
    )
}

/// Brings the object into the phase `Failed`, by simulating that another `Group0Upgrade` owns its
/// StatefulSet. The recorder needs this simulation, because `group0-operator local` manages only
/// one object and so never reaches this phase.
pub async fn failed(object: Group0Upgrade) -> Group0Upgrade {
    Box::pin(reconciled(object, Some(Owner { uid: "another object".into(), exists: true }))).await.0
}

#[tokio::test]
async fn the_journal_of_a_released_object_is_restored() {
    for release in Release::all() {
        let files =
            fs::read_dir(release.path("objects")).expect("each release has objects").flatten();
        let mut phases = Vec::new();
        for file in files {
            let text = fs::read_to_string(file.path()).expect("a text");
            let object: Group0Upgrade =
                serde_saphyr::from_str(&text).expect("today's operator reads the object");
            let recorded: Vec<String> =
                text.lines().filter_map(|line| Some(line.strip_prefix(FACT)?.to_owned())).collect();
            // The API server checks the whole object whenever the operator writes its status.
            assert_eq!(
                validate::upgrade(&text).err().map(|complaint| complaint.to_string()),
                None,
                "{}",
                file.path().display()
            );
            let (what, status) = (file.path(), object.status.clone().unwrap_or_default());
            assert_eq!(
                facts(&object),
                recorded,
                "{}: the facts that today's operator reads",
                what.display()
            );
            let (after, has_begun) = Box::pin(reconciled(object, None)).await;
            assert!(
                !has_begun,
                "{}: an operator begins nothing on a cluster that it cannot observe",
                what.display()
            );
            let kept = facts(&after);
            let stays = |fact: &&String| !CHANGES.iter().any(|start| fact.starts_with(start));
            let lost: Vec<_> =
                recorded.iter().filter(stays).filter(|fact| !kept.contains(fact)).collect();
            assert!(lost.is_empty(), "{}: lost when it is written again: {lost:?}", what.display());
            assert_eq!(
                after.status.unwrap_or_default().epoch,
                status.epoch + 1,
                "{}",
                what.display()
            );
            phases.push(status.phase.to_string());
        }
        assert_eq!(phases.len(), 12, "{}: one object for each phase: {phases:?}", release.commit());
    }
}
