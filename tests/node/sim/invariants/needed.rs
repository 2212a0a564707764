//! No pod is restarted without need: an operator never evicts a pod that is serving and matches its
//! template.

use super::{Act, ClusterState, Invariant, Verdict};
use crate::events::Events;

pub struct Needed;

impl Invariant for Needed {
    fn name(&self) -> &'static str {
        "no pod is recreated that matches its template"
    }

    fn on_act(&mut self, act: &Act, _: &ClusterState<'_>, _: &mut Events) -> Verdict {
        match act {
            Act::Evicted { served: true, is_right: true, .. } => {
                Err("it is serving and matches its template".into())
            }
            _ => Ok(()),
        }
    }
}
