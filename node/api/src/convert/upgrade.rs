//! Converts the upgrade state of a node and the progress of its upgrade procedure.

use super::{InvalidField, optional};
use crate::v1::{self, procedure::Phase, wait::Kind};
use group0_types::{Micros, Procedure, UpgradeState, UpgradeStep, Wait, WaitKind};

impl From<UpgradeState> for v1::Stage {
    fn from(state: UpgradeState) -> Self {
        match state {
            UpgradeState::Recovery => Self::Recovery,
            UpgradeState::PreRaft => Self::UsePreRaftProcedures,
            UpgradeState::Synchronize => Self::Synchronize,
            UpgradeState::PostRaft => Self::UsePostRaftProcedures,
        }
    }
}

impl TryFrom<v1::Stage> for UpgradeState {
    type Error = InvalidField;

    fn try_from(message: v1::Stage) -> Result<Self, InvalidField> {
        match message {
            v1::Stage::Recovery => Ok(Self::Recovery),
            v1::Stage::UsePreRaftProcedures => Ok(Self::PreRaft),
            v1::Stage::Synchronize => Ok(Self::Synchronize),
            v1::Stage::UsePostRaftProcedures => Ok(Self::PostRaft),
            v1::Stage::Unspecified => {
                Err(InvalidField::unknown("upgrade_state", &message.as_str_name()))
            }
        }
    }
}

impl From<&Procedure> for v1::Procedure {
    fn from(procedure: &Procedure) -> Self {
        let at = |phase: Phase, step: &UpgradeStep| Self {
            phase: phase.into(),
            step: step.number().into(),
            step_name: step.name().to_owned(),
            ..Self::default()
        };
        match procedure {
            Procedure::Idle => Self { phase: Phase::Idle.into(), ..Self::default() },
            Procedure::Running { step, waiting, since } => Self {
                waiting: waiting.iter().map(ToString::to_string).collect(),
                waits: waiting.iter().map(Into::into).collect(),
                since_micros: since.0,
                ..at(Phase::Running, step)
            },
            Procedure::Failed { step, cause } => {
                Self { cause: cause.clone(), ..at(Phase::Failed, step) }
            }
            Procedure::Done => Self { phase: Phase::Done.into(), ..Self::default() },
        }
    }
}

impl TryFrom<&v1::Procedure> for Procedure {
    type Error = InvalidField;

    fn try_from(message: &v1::Procedure) -> Result<Self, InvalidField> {
        let step = || {
            let known =
                UpgradeStep::ALL.into_iter().find(|step| u32::from(step.number()) == message.step);
            known.ok_or_else(|| InvalidField::unknown("step", &message.step))
        };
        match message.phase() {
            Phase::Idle => Ok(Self::Idle),
            Phase::Running => {
                let waiting = message.waits.iter().map(Wait::try_from).collect::<Result<_, _>>()?;
                Ok(Self::Running { step: step()?, waiting, since: Micros(message.since_micros) })
            }
            Phase::Failed => Ok(Self::Failed { step: step()?, cause: message.cause.clone() }),
            Phase::Done => Ok(Self::Done),
            Phase::Unspecified => Err(InvalidField::unknown("phase", &message.phase)),
        }
    }
}

impl From<&Wait> for v1::Wait {
    fn from(wait: &Wait) -> Self {
        let kind = match wait.kind {
            WaitKind::Answer => Kind::Answer,
            WaitKind::UnknownToPeersTable => Kind::UnknownToPeersTable,
            WaitKind::Membership => Kind::Membership,
            WaitKind::JointConfiguration => Kind::JointConfiguration,
            WaitKind::Synchronize => Kind::Synchronize,
            WaitKind::ReadBarrier => Kind::ReadBarrier,
            WaitKind::SchemaAgreement => Kind::SchemaAgreement,
            WaitKind::Discovery => Kind::Discovery,
            WaitKind::TakenIn => Kind::TakenIn,
            WaitKind::Retry => Kind::Retry,
            WaitKind::Surplus => Kind::Surplus,
            WaitKind::Unknown => Kind::Unspecified,
        };
        let host_id = wait.host.map_or_default(|host| host.to_string());
        Self { kind: kind.into(), host_id, text: wait.text.clone() }
    }
}

impl TryFrom<&v1::Wait> for Wait {
    type Error = InvalidField;

    fn try_from(message: &v1::Wait) -> Result<Self, InvalidField> {
        let kind = match message.kind() {
            Kind::Answer => WaitKind::Answer,
            Kind::UnknownToPeersTable => WaitKind::UnknownToPeersTable,
            Kind::Membership => WaitKind::Membership,
            Kind::JointConfiguration => WaitKind::JointConfiguration,
            Kind::Synchronize => WaitKind::Synchronize,
            Kind::ReadBarrier => WaitKind::ReadBarrier,
            Kind::SchemaAgreement => WaitKind::SchemaAgreement,
            Kind::Discovery => WaitKind::Discovery,
            Kind::TakenIn => WaitKind::TakenIn,
            Kind::Retry => WaitKind::Retry,
            Kind::Surplus => WaitKind::Surplus,
            Kind::Unspecified => WaitKind::Unknown,
        };
        Ok(Self {
            kind,
            host: optional("waits.host_id", &message.host_id)?,
            text: message.text.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use group0_types::HostId;

    #[test]
    fn upgrade_states_survive_a_round_trip() {
        for state in UpgradeState::ALL {
            assert_eq!(UpgradeState::try_from(v1::Stage::from(state)), Ok(state));
        }
        assert!(UpgradeState::try_from(v1::Stage::Unspecified).is_err());
    }

    #[test]
    fn procedures_survive_a_round_trip() {
        let wait = |kind: Kind| {
            let message = v1::Wait {
                kind: kind.into(),
                host_id: HostId::of(5).to_string(),
                text: kind.as_str_name().into(),
            };
            Wait::try_from(&message).expect("the host id is one")
        };
        let waiting: Vec<_> = (0..).map_while(|kind| Kind::try_from(kind).ok()).map(wait).collect();
        assert_eq!(waiting.len(), 12);
        let running =
            |step| Procedure::Running { step, waiting: waiting.clone(), since: Micros(6) };
        let failed = |step| Procedure::Failed { step, cause: "no space left".into() };
        let steps = UpgradeStep::ALL.into_iter().flat_map(|step| [running(step), failed(step)]);
        for procedure in steps.chain([Procedure::Idle, Procedure::Done]) {
            assert_eq!(Procedure::try_from(&v1::Procedure::from(&procedure)), Ok(procedure));
        }
    }

    #[test]
    fn an_unknown_phase_or_step_is_named_in_the_error() {
        let error = |message: v1::Procedure| Procedure::try_from(&message).unwrap_err().to_string();
        assert_eq!(
            error(v1::Procedure { phase: 77, ..v1::Procedure::default() }),
            "phase '77' is not known to this release"
        );
        let running =
            v1::Procedure { phase: Phase::Running.into(), step: 10, ..v1::Procedure::default() };
        assert_eq!(error(running), "step '10' is not known to this release");
    }
}
