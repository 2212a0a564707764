//! Simulates the API server and the operator's process, for every story.

use crate::server::Millis;
use group0_operator::{
    dialect::{
        Observed,
        scylla::{NodeView, Observation, ScyllaNode},
    },
    engine::{
        act::Platform,
        reconcile::{Operator, Reconciled},
    },
    model::{
        act::{Failure, Stored},
        crd::{Group0Upgrade, Group0UpgradeSpec, Group0UpgradeStatus},
        journal::Action,
        observe::{Owner, PodName, Reach, Set},
    },
};
use group0_testkit::observed::{new_set, observation, scylla_spec};
use k8s_openapi::jiff::Timestamp;
use std::{
    future::pending,
    pin::pin,
    task::{Context, Poll, Waker},
};

/// The time until the successor of a killed operator has the lease.
pub const TAKEOVER: Millis = 15_000;

/// The objects of one cluster.
pub struct Kubernetes {
    /// The `Group0Upgrade` as the API server stores it.
    pub object: Group0Upgrade,
    /// The time at which the operator's process will be killed, if it will be.
    pub dies_at: Option<Millis>,
    version: u64,
    owner: Option<Owner>,
}

impl Kubernetes {
    pub fn new() -> Self {
        let mut object = Group0Upgrade::new("db", scylla_spec());
        object.metadata.uid = Some("own-uid".into());
        Self { object, dies_at: None, version: 1, owner: None }
    }

    /// Returns the spec to a person who changes it.
    pub fn edit(&mut self) -> &mut Group0UpgradeSpec {
        self.version += 1;
        &mut self.object.spec
    }

    /// A person approves the recovery plan that the status shows, if it waits for that.
    pub fn approve_recovery(&mut self) {
        let waits =
            self.object.status.as_ref().filter(|status| status.blocked_by == "AwaitingApproval");
        let hash = waits.and_then(|status| Some(status.recovery.as_ref()?.plan_hash.clone()));
        if hash.as_ref().is_some_and(|hash| !hash.is_empty())
            && self.object.spec.recovery.approved_plan_hash != hash
        {
            self.edit().recovery.approved_plan_hash = hash;
        }
    }

    /// Never returns once the operator's process is killed.
    pub async fn live(&self, now: Millis) {
        if self.dies_at.is_some_and(|at| at <= now) {
            pending::<()>().await;
        }
    }

    pub fn read(&self) -> Stored {
        Stored { object: self.object.clone(), version: self.version.to_string() }
    }

    pub fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        if version != self.version.to_string() {
            return Err(Failure::Refused("somebody else has written".into()));
        }
        self.object.status = Some(status.clone());
        self.version += 1;
        Ok(self.version.to_string())
    }

    /// Returns the observation of these pods, by their ordinals, under this template.
    pub fn observe(
        &self,
        pods: impl Iterator<Item = (usize, NodeView)>,
        reach: Reach<ScyllaNode>,
        template_hash: &str,
    ) -> Observed {
        let named = |(of, view)| (PodName::new(0, "db", u32::try_from(of).unwrap()), view);
        let set = Set {
            owner: self.owner.clone(),
            template_hash: template_hash.into(),
            ..new_set("db", 1)
        };
        Observed::Scylla(Observation { reach, ..observation(set, pods.map(named).collect()) })
    }

    /// Carries out an action on the StatefulSet. Returns any other action as harm.
    pub fn act(&mut self, action: &Action) -> Option<String> {
        match action {
            Action::Own { .. } => self.owner = Some(Owner { uid: "own-uid".into(), exists: true }),
            Action::Disown { .. } | Action::TouchSet { .. } => {}
            other => return Some(format!("the operator would {other}")),
        }
        None
    }
}

pub fn timestamp(now: Millis) -> Timestamp {
    Timestamp::from_millisecond(1_800_000_000_000 + now).unwrap()
}

/// Reconciles once. Returns `None` if the operator was killed meanwhile, and replaces it.
pub fn reconcile(
    operator: &mut Operator,
    world: &mut impl Platform,
) -> Option<Result<Reconciled, Failure>> {
    let run_id = format!("run-{}", world.now().as_millisecond());
    let polled =
        pin!(operator.reconcile(world, &run_id)).poll(&mut Context::from_waker(Waker::noop()));
    let Poll::Ready(outcome) = polled else {
        *operator = Operator::default();
        return None;
    };
    Some(outcome)
}
