//! The step that corrects a key that keeps gossip, where only the file has it. The running node shows
//! nothing of that, and would refuse its next start.

use super::topology;
use crate::{
    dialect::scylla::{
        observation::answers::with_returned_gossip_key as endangered,
        procedure::{
            runner,
            runner::{Step, Task, Wait},
        },
        upgrade::step::{Consent, Context, UpgradeStep},
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        finding::{Code, Finding, Outcome},
        guidance::Guidance,
        journal::{Action, Advance, Journal},
        outline::Section,
        text::listed,
    },
};

pub(crate) struct RemoveGossipKey<'a>(pub Context<'a>);

impl RemoveGossipKey<'_> {
    fn names(&self) -> Vec<String> {
        endangered(self.0.input).map(ToString::to_string).collect()
    }

    fn by_hand(&self) -> Wait {
        if let Some(finding) =
            self.0.verdict.findings.iter().find(|it| it.code == Code::BadConfiguration)
        {
            return Wait::on([Blocker::ClusterNotReady { finding: finding.clone() }]);
        }
        let file = endangered(self.0.input).find_map(|it| self.0.hosting().inspection(it)?.file());
        let key = self.0.gossip_key();
        let message = format!(
            "The node runs without {}, but {} has that key, so its next start would fail. First \
             {}, and do the same in Git or any tool that writes it. No restart is needed.",
            key.setting(),
            file.map_or("its file", |it| &it.place),
            key.change("that file")
        );
        let finding = Finding {
            code: Code::GossipForced,
            outcome: Outcome::Todo,
            nodes: self.names(),
            message,
        };
        Wait::on([Blocker::ClusterNotReady { finding }]).needing(endangered(self.0.input).cloned())
    }
}

impl Step for RemoveGossipKey<'_> {
    fn is_done(&self) -> bool {
        endangered(self.0.input).next().is_none()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let input = self.0.input;
        if self.0.by_spec() {
            let run_id = input.journal.run_id.clone();
            if !self.0.orders.means.can_restart || input.spec.cancel {
                return Err(self.by_hand());
            } else if input.spec.approved_run_id.as_ref() != Some(&run_id) {
                return Err(Wait::on([Blocker::AwaitingApproval {
                    of: self.0.approval_of_roll(),
                }]));
            }
        }
        let node = endangered(self.0.input).next().ok_or_else(|| self.by_hand())?.clone();
        Ok(runner::uncontested(input, self.0.gossip_key().action(node))?.into())
    }
}

impl UpgradeStep for RemoveGossipKey<'_> {
    fn name(&self) -> &'static str {
        "removeGossipKey"
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let title = format!(
            "First {} of {}. Otherwise the next start would fail.",
            self.0.gossip_key().change("scylla.yaml"),
            listed(&self.names())
        );
        Ok(vec![Section::new(title, [])])
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }

    fn is_under_way(&self) -> bool {
        true
    }

    fn record(
        &self,
        _: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        Ok(if self.0.by_spec() && self.0.has_begun() {
            topology::moving(journal, self.0.input.now)
        } else if journal.roll.is_some() {
            Phase::Rolling
        } else {
            Phase::Preflight
        })
    }
}
