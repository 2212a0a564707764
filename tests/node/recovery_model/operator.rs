//! Reconciles as an operator does: observes the nodes of the model, runs the real planner on this
//! observation, and audits the planner's output. The resulting journal is stored before the
//! operator acts.

use crate::recovery_model::{
    observation, person,
    world::{Hashed, Request, Setup, Violation, World},
};
use group0_operator::testing::{
    plan::Plan,
    reconcile::audit::audit,
    stored::journal::{Action, Intent, Journal},
};
use group0_testkit::observed::plan;
use std::{
    collections::HashMap,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    sync::{Arc, Mutex},
};

/// The result of a reconcile.
#[derive(Debug)]
struct Decision {
    journal: Hashed<Journal>,
    actions: Vec<Action>,
    passes_audit: bool,
}

/// Runs reconciles and caches their results, since the same observation occurs in many states.
#[derive(Default)]
pub struct Operator {
    decided: Mutex<HashMap<u64, Arc<Decision>, BuildHasherDefault<DefaultHasher>>>,
}

impl Operator {
    /// Reconciles once: observes, plans, and stores the intents in the journal.
    pub fn reconcile(&self, setup: &Setup, world: &mut World) {
        let decision = self.decide(setup, world);
        if !decision.passes_audit {
            world.violation = Some(Violation::Audit);
        }
        world.journal = decision.journal.clone();
        person::read_plan(setup, world);
        let frozen = world.journal.recovery.as_ref().map(|recovery| recovery.plan.clone());
        let request = |action: &Action| {
            let plan = frozen.clone().filter(|_| matches!(action, Action::Recover { .. }));
            Request { action: action.clone(), epoch: world.journal.epoch, plan }.into()
        };
        world.requests = decision.actions.iter().map(request).collect();
    }

    fn decide(&self, setup: &Setup, world: &World) -> Arc<Decision> {
        let observed = observation::ObservedState::of(setup, world);
        let key =
            BuildHasherDefault::<DefaultHasher>::default().hash_one((&observed, &world.journal));
        if let Some(known) = self.decided.lock().unwrap().get(&key) {
            return known.clone();
        }
        let decision = Arc::new(decide(&observed, &world.journal));
        self.decided.lock().unwrap().insert(key, decision.clone());
        decision
    }
}

/// Runs the planner once, and returns its actions and the new journal.
///
/// Clears the journal's timestamp of the last progress, to avoid false stalls. The model's clock
/// jumps by many minutes whenever a node is lost or comes back, and the planner would take each
/// jump for a long time without progress. The planner does not need the timestamp to report a
/// permanent loss or to begin a recovery.
fn decide(observed: &observation::ObservedState, before: &Journal) -> Decision {
    let (spec, observation, now) = (observed.spec(), observed.observation(), observed.now());
    let planned = plan(&spec, &observation, before, now);
    let violations = audit(&spec, &observation, before, &planned, now);
    let Plan { actions, mut journal, .. } = planned;
    journal.progress = None;
    let intend = |action: &Action| Intent { action: action.clone(), epoch: journal.epoch, at: now };
    let intents: Vec<_> =
        actions.iter().filter(|action| action.is_harmful_when_late()).map(intend).collect();
    journal.intents.extend(intents);
    Decision { journal: journal.into(), actions, passes_audit: violations.is_empty() }
}
