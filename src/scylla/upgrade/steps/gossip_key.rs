//! The step that corrects a key that keeps gossip, where only the file has it. The running node
//! shows nothing of that, and would refuse its next start.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    scylla::{
        observation::answers::with_returned_gossip_key,
        upgrade::{
            context::{Context, approval::Subject},
            reason::wait::Wait,
        },
    },
    stored::journal::{Action, RunState},
    text::{listed, outline::Section},
};

pub(crate) struct RemoveGossipKey<'a> {
    pub context: Context<'a>,
    /// Whether the move counts as unfinished until then.
    pub prolongs_move: bool,
}

impl Step for RemoveGossipKey<'_> {
    fn name(&self) -> &'static str {
        "removeGossipKey"
    }

    fn is_done(&self) -> bool {
        with_returned_gossip_key(self.context.input).next().is_none()
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        context.approve(Subject::GossipKey)?;

        let node = with_returned_gossip_key(context.input).next().ok_or_else(Wait::default)?;
        context.uncontested(context.gossip_key().action(node.clone()))
    }

    fn record(&self, _: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        if self.prolongs_move {
            run.record_moving(self.context.now());
            return Ok(Phase::Synchronizing);
        }

        Ok(if run.roll.is_some() { Phase::Rolling } else { Phase::Preflight })
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let nodes: Vec<_> =
            with_returned_gossip_key(self.context.input).map(ToString::to_string).collect();
        let title = format!(
            "First {} of {}. Otherwise the next start would fail.",
            self.context.gossip_key().change("scylla.yaml"),
            listed(&nodes)
        );

        Ok(vec![Section::new(title, [])])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }

    fn is_under_way(&self) -> bool {
        true
    }
}
