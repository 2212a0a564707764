//! A wait whose reasons have their words, and the plan that acts or waits.

use crate::{
    crd::Phase,
    plan::{
        blocker::Blocker,
        details::{Needs, Notice},
        remedy::Remedy,
    },
    scylla::input::{Draft, PlanInput},
    stored::journal::Action,
};
use k8s_openapi::jiff::SignedDuration;

pub(crate) struct Worded {
    pub blockers: Vec<Blocker>,
    pub notice: Option<Notice>,
    pub remark: Option<String>,
    pub remedies: Vec<(Blocker, Remedy)>,
    pub needs: Box<Needs>,
    pub pause: SignedDuration,
}

pub(crate) fn plan(input: &PlanInput<'_>, phase: Phase, next: Result<Action, Worded>) -> Draft {
    match next {
        Ok(action) => Draft { actions: vec![action], ..input.wait(phase, Vec::new()) },
        Err(Worded { blockers, notice, remark, remedies, needs, pause }) => {
            let mut plan = Draft { reconcile_at: input.now + pause, ..input.wait(phase, blockers) };
            plan.report.needs = *needs;
            plan.report.terminal.notice = notice;
            plan.report.status.remark = remark;
            plan.report.status.remedies = remedies;
            plan
        }
    }
}
