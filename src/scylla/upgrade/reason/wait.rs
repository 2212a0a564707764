//! The answer of a step that has no action: its reasons, and what to read next.

use super::{CheckReason, Reason};
use crate::{
    crd::DueCommand,
    observation::NodeName,
    plan::{blocker::Blocker, details::Needs},
};
use k8s_openapi::jiff::SignedDuration;
use std::{collections::BTreeSet, fmt::Debug};

#[derive(Clone, Debug, Default)]
pub(crate) struct Wait {
    /// The most important first. Without any, the step only needs another observation.
    pub reasons: Vec<Reason>,
    pub needs: Box<Needs>,
    /// The time until the next observation. `None` leaves it to the driver.
    pub pause: Option<SignedDuration>,
    /// The command by which a person ends the wait.
    pub due: Option<Box<DueCommand>>,
}

impl Wait {
    pub fn on(reason: impl Into<Reason>) -> Self {
        Self::on_all([reason])
    }

    pub fn on_all(reasons: impl IntoIterator<Item = impl Into<Reason>>) -> Self {
        Self { reasons: reasons.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    pub fn held(reason: impl Into<CheckReason>) -> Self {
        Self::on(Reason::Held(reason.into()))
    }

    pub fn refused(reason: impl Into<CheckReason>) -> Self {
        Self::on(Reason::Refused(reason.into()))
    }

    /// Waits for nothing but an observation with these machines.
    pub fn inspecting(machines: BTreeSet<NodeName>) -> Self {
        Self::default().lasting(SignedDuration::ZERO).needing(machines)
    }

    pub fn needing(mut self, machines: impl IntoIterator<Item = NodeName>) -> Self {
        self.needs.machines.extend(machines);
        self
    }

    pub fn lasting(self, pause: SignedDuration) -> Self {
        Self { pause: Some(pause), ..self }
    }

    pub fn until(self, due: Option<DueCommand>) -> Self {
        Self { due: due.map(Box::new), ..self }
    }

    /// Fails if there is any reason to wait.
    pub fn into_result(self) -> Result<(), Self> {
        if self.reasons.is_empty() { Ok(()) } else { Err(self) }
    }

    pub fn has_obstacle(&self) -> bool {
        matches!(
            self.reasons.first(),
            Some(Reason::StopCheck { .. } | Reason::Held(_) | Reason::Refused(_))
        )
    }

    pub fn awaits_approval(&self) -> bool {
        matches!(self.reasons.first(), Some(Reason::Blocker(Blocker::AwaitingApproval { .. })))
    }

    /// Adds the reasons of a further check. An inspection that this check lacks comes first.
    pub fn and<T>(mut self, check: Result<T, Self>) -> Self {
        if self.has_obstacle()
            && let Err(other) = check
        {
            if other.has_obstacle() {
                self.reasons.extend(other.reasons);
            } else if other.needs.traffic.is_none() && !other.needs.machines.is_empty() {
                return other;
            }
        }

        self
    }
}
