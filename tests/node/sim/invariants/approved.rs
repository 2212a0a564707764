//! Checks two rules about the point of no return:
//! * In a `Supervised` upgrade, the operator passes this point only with a person's approval.
//! * Once the journal has recorded this point, it never loses the record.
//!
//! Only the first record needs approval. If someone later deletes and recreates the
//! `Group0Upgrade`, the operator may record the point in the new object without approval.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::events::Events;
use group0_operator::testing::crd::Mode;

#[derive(Default)]
pub struct Approved {
    passed: bool,
}

impl Invariant for Approved {
    fn name(&self) -> &'static str {
        "the point of no return is approved"
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, events: &mut Events) -> Verdict {
        let (Act::Wrote { before: Some(before) }, Some(object)) = (act, cluster.object) else {
            return Ok(());
        };
        let passed = |status: &Option<group0_operator::testing::crd::Group0UpgradeStatus>| {
            let journal = status.as_ref().and_then(|status| status.journal.as_ref());
            journal.is_some_and(|journal| journal.point_of_no_return_at.is_some())
        };
        match (passed(&before.status), passed(&object.status)) {
            (true, false) => return Err("the journal forgets the point of no return".into()),
            (false, true) => {}
            _ => return Ok(()),
        }
        if std::mem::replace(&mut self.passed, true) {
            events.count("point of no return recorded again");
            return Ok(());
        }
        events.count("point of no return");
        let run = object.status.as_ref().map(|status| status.run_id.clone());
        if object.spec.mode == Mode::Supervised && object.spec.approved_run_id != run {
            return Err("nobody approved it".into());
        }
        Ok(())
    }
}
