//! The person's side of `upgrade --only-topology`.

use super::{
    Procedure,
    console::Console,
    end::{COMPLETE, FORBIDDEN, HALTED, NOT_CONFIRMED},
    waits::{GIVE_UP_AFTER, Waits},
};
use crate::{
    crd::{Dialect, Phase},
    error::Error,
    plan::{
        Plan,
        blocker::{Approval, Blocker},
    },
    reconcile::database::profile,
    servers::{platform::ServerPlatform, progress::End},
    stored::journal::Comparison,
    text::outline::Section,
};

#[derive(Default)]
pub(crate) struct Move(Waits);

impl<S: ServerPlatform> Procedure<S> for Move {
    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut S,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        let events = console.events.clone();
        if plan.report.phase == Phase::Complete {
            events.say(
                "The topology is on Raft. `group0-operator check` says what the next release \
                 needs.",
            );
            let comparison = plan.journal.comparison.as_ref();
            if let Some(text) = comparison.and_then(Comparison::text) {
                events.say(text);
            }
            return Ok(Some(if let Some(Comparison::Differs(_)) = comparison {
                HALTED
            } else {
                COMPLETE
            }));
        } else if let Some(Blocker::AwaitingApproval { of: Approval::Topology { run_id } }) =
            plan.report.blockers.first()
        {
            console.show_plan(vec![Section::new(profile(Dialect::ScyllaDb).after_approval, [])]);
            if !console.confirms("Move the topology now?").await {
                return Ok(Some(NOT_CONFIRMED));
            }
            platform.object().spec.approved_run_id = Some(run_id.clone());
        } else if self.0.show(&events, plan, platform.now()) >= GIVE_UP_AFTER
            && plan.journal.point_of_no_return_at.is_none()
        {
            events
                .say("Nothing was changed. `group0-operator check` lists all that the move needs.");
            return Ok(Some(FORBIDDEN));
        }
        Ok(None)
    }
}
