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
pub(crate) struct TopologyUpgrade {
    waits: Waits,
}

impl Procedure for TopologyUpgrade {
    async fn show(
        &mut self,
        plan: &Plan,
        platform: &mut impl ServerPlatform,
        console: &mut Console,
    ) -> Result<Option<End>, Error> {
        if plan.report.phase == Phase::Complete {
            return Ok(Some(conclude(console, plan.journal.comparison.as_ref())));
        }

        if let Some(Blocker::AwaitingApproval { of: Approval::Topology { run_id } }) =
            plan.report.blockers.first()
        {
            console.show_plan(vec![Section::new(profile(Dialect::ScyllaDb).after_approval, [])]);
            if !console.confirms("Upgrade the topology to Raft now?").await {
                return Ok(Some(NOT_CONFIRMED));
            }

            platform.journal().approve_topology(run_id.clone());
            return Ok(None);
        }

        let waited = self.waits.show(&console.events, plan, platform.now());
        if waited >= GIVE_UP_AFTER && plan.journal.point_of_no_return_at.is_none() {
            let text =
                "Nothing was changed. `group0-operator check` lists all that the upgrade needs.";
            console.events.say(text);
            return Ok(Some(FORBIDDEN));
        }

        Ok(None)
    }
}

fn conclude(console: &Console, comparison: Option<&Comparison>) -> End {
    let events = &console.events;
    events
        .say("The topology is on Raft. `group0-operator check` says what the next release needs.");
    if let Some(text) = comparison.and_then(Comparison::text) {
        events.say(text);
    }

    if let Some(Comparison::Differs(_)) = comparison { HALTED } else { COMPLETE }
}
