//! The remedies that are an option in a terminal, and a field in a spec.

use crate::{
    scylla::upgrade::reason::{HaltRemedy, NodeFailure, ReleaseChange},
    stored::request::Risk,
};

#[derive(Clone, Copy)]
pub(crate) enum Audience<'a> {
    Terminal,
    Status { run_id: &'a str },
}

impl Audience<'_> {
    pub fn accept(self, risk: Risk) -> String {
        match self {
            Self::Terminal => format!("add --accept {}", risk.name()),
            Self::Status { run_id } => {
                format!("add {}@{run_id} to spec.rollout.accept", risk.name())
            }
        }
    }

    /// Adds the way to overrule a refusal or a halt.
    pub fn overrule(self, text: &str, risk: Risk) -> String {
        format!("{text}. To continue anyway, {}", self.accept(risk))
    }

    pub const fn await_repair(self) -> &'static str {
        match self {
            Self::Terminal => "Give --wait the time that it needs",
            Self::Status { .. } => "Wait",
        }
    }

    pub const fn open_metrics(self) -> &'static str {
        match self {
            Self::Terminal => "Check --metrics-port",
            Self::Status { .. } => "Open port 9180, or set spec.rollout.watchSeconds to 0",
        }
    }

    pub fn after_halt(self, failure: &NodeFailure) -> String {
        let remedy = match failure.remedy {
            HaltRemedy::RunAgain => "Remove the cause, and run this command again",
            HaltRemedy::Revert => {
                "To roll back, revert the commit. A corrected one reaches this pod first"
            }
            HaltRemedy::Correct => "Commit a correction, or remove the cause and delete the pod",
            HaltRemedy::Fix => {
                "The pod was not healthy before this change either, so a revert may not help. \
                 Commit the fix, or remove the cause"
            }
            HaltRemedy::DeletePod => "Do not revert version. Remove the cause, and delete the pod",
            HaltRemedy::Replace => {
                return format!(
                    "The pod has lost the volume of its node, so a revert does not help. If that \
                     data is lost, run `kubectl group0 recover --lost {}`",
                    failure.node
                );
            }
            HaltRemedy::PinTag(ReleaseChange { expected, running }) => {
                return format!(
                    "The tag of the image points to another image now, so a revert does not help. \
                     Commit the tag {expected} to go back, or {running} to go on"
                );
            }
        };

        match failure.alarm {
            Some(risk) => self.overrule(remedy, risk),
            None => remedy.into(),
        }
    }
}
