//! Converts the evidence for a recovery, and recovery plans.

use super::{InvalidField, host, hosts, optional, texts};
use crate::v1::{self, evidence::PlanState as Wire};
use group0_types::{Evidence, HostId, Incarnation, PlanState, Position, RecoveryPlan, StoredPlan};
use std::time::Duration;

impl From<&Evidence> for v1::Evidence {
    fn from(evidence: &Evidence) -> Self {
        let heard = |(host, ago): (&HostId, &Duration)| v1::HostHeard {
            host_id: host.to_string(),
            millis_ago: u64::try_from(ago.as_millis()).unwrap_or(u64::MAX),
        };
        let stored = evidence.plan.as_ref();
        Self {
            group_id: evidence.group.map_or_default(|group| group.to_string()),
            incarnation: evidence.incarnation.0,
            last_term: evidence.last.term,
            last_index: evidence.last.index,
            commit_index: evidence.commit,
            in_recovery: evidence.in_recovery,
            recovery_stored: evidence.recovery_stored,
            heard: evidence.heard.iter().map(heard).collect(),
            removed_host_ids: texts(&evidence.removed),
            plan: stored.map(|stored| (&stored.plan).into()),
            plan_state: stored.map_or(Wire::Unspecified, |stored| stored.state.into()).into(),
            rolled_forward: stored.is_some_and(|stored| stored.rolled_forward),
            forward_only: evidence.forward_only,
        }
    }
}

impl TryFrom<&v1::Evidence> for Evidence {
    type Error = InvalidField;

    fn try_from(message: &v1::Evidence) -> Result<Self, InvalidField> {
        let heard = |heard: &v1::HostHeard| {
            Ok((host("heard.host_id", &heard.host_id)?, Duration::from_millis(heard.millis_ago)))
        };
        let stored = |plan: &v1::RecoveryPlan| {
            Ok(StoredPlan {
                plan: plan.try_into()?,
                state: plan_state(message)?,
                rolled_forward: message.rolled_forward,
            })
        };
        Ok(Self {
            group: optional("group_id", &message.group_id)?,
            incarnation: Incarnation(message.incarnation),
            last: Position { term: message.last_term, index: message.last_index },
            commit: message.commit_index,
            in_recovery: message.in_recovery,
            recovery_stored: message.recovery_stored,
            heard: message.heard.iter().map(heard).collect::<Result<_, _>>()?,
            removed: hosts("removed_host_ids", &message.removed_host_ids)?,
            plan: message.plan.as_ref().map(stored).transpose()?,
            forward_only: message.forward_only,
        })
    }
}

impl From<&RecoveryPlan> for v1::RecoveryPlan {
    fn from(plan: &RecoveryPlan) -> Self {
        Self {
            number: plan.number,
            survivors: texts(&plan.survivors),
            excluded: texts(&plan.excluded),
            text: plan.text.clone(),
        }
    }
}

impl TryFrom<&v1::RecoveryPlan> for RecoveryPlan {
    type Error = InvalidField;

    fn try_from(message: &v1::RecoveryPlan) -> Result<Self, InvalidField> {
        Ok(Self {
            number: message.number,
            survivors: hosts("survivors", &message.survivors)?,
            excluded: hosts("excluded", &message.excluded)?,
            text: message.text.clone(),
        })
    }
}

impl From<PlanState> for Wire {
    fn from(state: PlanState) -> Self {
        match state {
            PlanState::Prepared => Self::Prepared,
            PlanState::Fenced => Self::Fenced,
            PlanState::Resetting => Self::Resetting,
            PlanState::Done => Self::Done,
            PlanState::Withdrawn => Self::Withdrawn,
        }
    }
}

fn plan_state(message: &v1::Evidence) -> Result<PlanState, InvalidField> {
    match message.plan_state() {
        Wire::Prepared => Ok(PlanState::Prepared),
        Wire::Fenced => Ok(PlanState::Fenced),
        Wire::Resetting => Ok(PlanState::Resetting),
        Wire::Done => Ok(PlanState::Done),
        Wire::Withdrawn => Ok(PlanState::Withdrawn),
        Wire::Unspecified => Err(InvalidField::unknown("plan_state", &message.plan_state)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use group0_types::GroupId;

    fn evidence(state: PlanState) -> Evidence {
        let plan = RecoveryPlan {
            number: 7,
            survivors: [HostId::of(1), HostId::of(2)].into(),
            excluded: [HostId::of(3)].into(),
            text: "as approved".into(),
        };
        Evidence {
            group: Some(GroupId::of(9)),
            incarnation: Incarnation(2),
            last: Position { term: 3, index: 4 },
            commit: 5,
            in_recovery: true,
            recovery_stored: false,
            heard: [(HostId::of(2), Duration::from_millis(6))].into(),
            removed: [HostId::of(4)].into(),
            plan: Some(StoredPlan { plan, state, rolled_forward: true }),
            forward_only: true,
        }
    }

    #[test]
    fn evidence_survives_a_round_trip() {
        let all = PlanState::ALL.map(evidence).into_iter().chain([Evidence::default()]);
        for evidence in all {
            assert_eq!(Evidence::try_from(&v1::Evidence::from(&evidence)), Ok(evidence));
        }
    }

    #[test]
    fn an_invalid_field_is_named_with_its_value() {
        let right = v1::Evidence::from(&evidence(PlanState::Fenced));
        let error = |message: &v1::Evidence| Evidence::try_from(message).unwrap_err().to_string();
        let wrong = v1::Evidence { removed_host_ids: vec!["nobody".into()], ..right.clone() };
        assert_eq!(error(&wrong), "removed_host_ids 'nobody' is not a UUID");
        assert_eq!(
            error(&v1::Evidence { plan_state: 77, ..right }),
            "plan_state '77' is not known to this release"
        );
    }
}
