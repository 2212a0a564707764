//! Models a person who approves recovery plans by their hash. By mistake, the person may enter text
//! that is not a hash, or the hash of an earlier plan.

use crate::recovery_model::world::{Bits, Hashed, Request, Rule, Setup, Violation, World};
use group0_operator::testing::stored::journal::{Action, RecoveryStep, plan_hash};

/// The content of `approvedPlanHash`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Approved {
    /// Nothing is approved.
    #[default]
    Nothing,
    /// A text that is not the hash of any plan.
    InvalidHash,
    /// The hash of the plan with this index, in the order in which plans were made.
    Plan(u8),
}

/// The plans that a person has seen and approved.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Person {
    /// The hashes of all plans that were ever in the object.
    pub hashes: Vec<Hashed<String>>,
    /// The current approval.
    pub approved: Approved,
    /// The plans whose hash was ever approved.
    pub ever_approved: Bits,
}

/// The values that a person may write now.
pub fn possible(setup: &Setup, world: &World) -> Vec<Approved> {
    if !setup.has_person {
        return Vec::new();
    }
    let pending_plan = pending_plan(setup, world);
    let is_right = |approved: &Approved| {
        pending_plan.is_some_and(|number| *approved == Approved::Plan(number))
    };
    let of_plans = (0..u8::try_from(world.person.hashes.len()).unwrap()).map(Approved::Plan);
    let all = of_plans
        .chain([Approved::InvalidHash])
        .filter(|approved| *approved != world.person.approved);
    all.filter(|approved| is_right(approved) || world.remaining.mistakes > 0).collect()
}

/// Whether this approval is a mistake: it is not the hash of the current plan.
pub fn is_mistake(setup: &Setup, world: &World, approved: Approved) -> bool {
    pending_plan(setup, world).is_none_or(|number| approved != Approved::Plan(number))
}

/// Writes the approval.
pub fn approve(setup: &Setup, world: &mut World, approved: Approved) {
    world.remaining.mistakes -= u8::from(is_mistake(setup, world, approved));
    world.person.approved = approved;
    if let Approved::Plan(number) = approved {
        world.person.ever_approved |= 1 << number;
    }
}

/// Returns the index of the current recovery plan if it is waiting for a person's approval. A plan
/// needs this approval in any of these cases:
///
/// - The test setup requires approval for every plan.
/// - An earlier plan failed because the survivor chosen to provide the schema was lost.
/// - The plan excludes a host that is not proven lost, for example because it has come back.
fn pending_plan(setup: &Setup, world: &World) -> Option<u8> {
    let recovery = world
        .journal
        .recovery
        .as_ref()
        .filter(|recovery| recovery.is_active() && recovery.approved_at.is_none())?;
    let is_proven =
        |host| world.journal.unresponsive.get(host).is_some_and(|record| record.evidence.is_some());
    let is_open = recovery.needs_human || !recovery.plan.excluded.iter().all(is_proven);
    (setup.needs_approval || is_open).then(|| number_of(world, &plan_hash(&recovery.plan)))?
}

fn number_of(world: &World, hash: &String) -> Option<u8> {
    let number = world.person.hashes.iter().position(|known| **known == *hash)?;
    u8::try_from(number).ok()
}

/// The person reads the object and sees the current plan.
pub fn read_plan(setup: &Setup, world: &mut World) {
    let Some(recovery) = world.journal.recovery.as_ref().filter(|_| setup.has_person) else {
        return;
    };
    let hash = plan_hash(&recovery.plan);
    if number_of(world, &hash).is_none() {
        world.person.hashes.push(hash.into());
    }
}

/// The approved hash, as the operator reads it from the object.
pub fn approved_hash(setup: &Setup, world: &World) -> Option<String> {
    let plan = || world.journal.recovery.as_ref().map(|recovery| plan_hash(&recovery.plan));
    match world.person.approved {
        Approved::Nothing => None,
        _ if !setup.enforces(Rule::ApproveByPlanHash) => plan(),
        Approved::InvalidHash => Some("not-a-hash".into()),
        Approved::Plan(number) => Some(String::clone(&world.person.hashes[usize::from(number)])),
    }
}

/// Records a violation if the operator asks a node to carry out a recovery plan whose hash was
/// never approved. Requests that withdraw a plan need no approval.
pub fn check_approval(setup: &Setup, world: &mut World, request: &Request) {
    let is_lift = matches!(request.action, Action::Recover { verb: RecoveryStep::LiftFence, .. });
    let Some(plan) = request.plan.as_ref().filter(|_| setup.needs_approval && !is_lift) else {
        return;
    };
    let is_approved = number_of(world, &plan_hash(plan))
        .is_some_and(|number| world.person.ever_approved & 1 << number != 0);
    if !is_approved {
        world.violation = Some(Violation::Unapproved);
    }
}
