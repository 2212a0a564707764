//! Follows the schema to Raft. The nodes form group 0 by themselves, once the last one has started
//! with Raft.

use super::step::{Consent, Step};
use crate::{
    crd::Phase,
    plan::blocker::Blocker,
    scylla::{
        cluster::{
            members::Member,
            voters::{data_center, rack},
        },
        facts::node::Migration,
        release::Release,
        upgrade::{
            checks::preconditions::{self, POLL_EVERY},
            context::Context,
            reason::{PendingReason, wait::Wait},
        },
    },
    stored::{
        journal::{Action, RunState, TurnStage},
        request::Target,
    },
    text::outline::{Entry, Section, Short},
};
use std::collections::BTreeMap;

pub(crate) struct AwaitRaftSchema<'a> {
    pub context: Context<'a>,
    /// Whether an earlier step restarts the nodes with Raft.
    pub follows_roll: bool,
    /// Whether it stays open until every member shows its schema on Raft. Otherwise the list must
    /// be guarded against nodes that cannot be read.
    pub needs_every_answer: bool,
}

impl AwaitRaftSchema<'_> {
    pub const NAME: &'static str = "awaitRaftSchema";

    /// Names the places whose loss will end the majority. On these releases every node votes.
    fn new_dependence(&self) -> Option<String> {
        let members = &self.context.view?.members;
        dependence(members, "data centre", data_center)
            .or_else(|| dependence(members, "rack", rack))
    }

    /// Returns the release whose install can begin the move.
    fn trigger(&self) -> Option<Target> {
        let target = self.context.early_install()?;
        if self.follows_roll || target.release().raft_by_default() == Some(false) {
            return None;
        }

        self.context.releases().any(|release| release.series() != target.series).then_some(target)
    }

    fn is_raft_disabled(&self) -> bool {
        self.context.facts().any(|facts| facts.disables_raft)
    }

    fn is_on_raft(&self) -> bool {
        self.context.facts().all(|facts| facts.schema == Migration::Raft)
    }
}

fn dependence(members: &[Member], noun: &str, place: fn(&Member) -> String) -> Option<String> {
    let mut sizes = BTreeMap::<_, usize>::new();
    for member in members {
        *sizes.entry(place(member)).or_default() += 1;
    }

    sizes.retain(|_, size| 2 * *size >= members.len() && *size < members.len());
    let names = sizes.into_keys().reduce(|one, other| format!("{one} or {other}"))?;

    Some(format!(
        "Schema changes will need a majority of the {} nodes. The loss of the {noun} {names} will \
         end that majority.",
        members.len()
    ))
}

impl Step for AwaitRaftSchema<'_> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn is_done(&self) -> bool {
        // Nothing in this run begins the move.
        if !self.follows_roll && self.trigger().is_none() && self.is_raft_disabled() {
            return true;
        }
        if self.needs_every_answer && !(self.context.every_member_answers() && self.is_on_raft()) {
            return false;
        }

        !self.context.facts().any(|facts| {
            facts.is_before_raft()
                || facts.is_schema_moving()
                || (facts.schema == Migration::NotYet && facts.auth == Migration::NotYet)
        })
    }

    fn next(&self) -> Result<Action, Wait> {
        let context = self.context;
        let unresponsive = match context.view {
            Some(view) if !self.is_on_raft() => view.those(|member| member.failure.is_some()),
            _ => Vec::new(),
        };

        // The last node begins the move while it starts. A start that takes too long ends its turn.
        let is_starting = |member: &&Member| {
            !member.state.is_dead()
                && context
                    .run
                    .turns()
                    .any(|turn| turn.host == member.host_id && turn.stage == TurnStage::Restarting)
        };
        if let [last] = &unresponsive[..]
            && is_starting(last)
        {
            return Err(Wait::on(PendingReason::LastStart(last.node.clone())).lasting(POLL_EVERY));
        }

        let needed = unresponsive
            .iter()
            .filter(|member| !is_starting(member))
            .map(|member| Blocker::NodeNeeded { name: member.node.clone() });
        Err(Wait::on_all(needed.chain(preconditions::not_ready(context.verdict)))
            .lasting(POLL_EVERY))
    }

    fn record(&self, _: &Result<Action, Wait>, run: &mut RunState) -> Result<Phase, Wait> {
        if self.is_raft_disabled() {
            return Ok(Phase::Preflight);
        }

        run.point_of_no_return_at.get_or_insert(self.context.now());
        Ok(Phase::Synchronizing)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let mut entries = Vec::new();
        if let Some(target) = self.trigger() {
            let unless = if target.release().has_move() {
                ""
            } else {
                ", unless a scylla.yaml has consistent_cluster_management: false"
            };
            let text = format!(
                "{target} begins this upgrade by itself when its last node starts{unless}. It \
                 cannot be undone."
            );
            entries.push(Entry::item(&text).in_short(Short::Irreversible(text)));
        }

        entries.push(Entry::detail(
            "The upgrade needs every node. Schema changes fail for a moment; reads and writes go \
             on.",
        ));
        entries.extend(self.new_dependence().map(Entry::Item));

        let is_untested = |series: &(u32, u32)| matches!(series, (5, 2) | (2023 | 2024, _));
        if let Some((major, minor)) = self.context.releases().map(Release::series).find(is_untested)
        {
            entries.push(Entry::Item(format!(
                "This step is untested on release {major}.{minor}. Try a copy of the cluster \
                 first."
            )));
        }

        let title = "Wait until each node has joined group 0, and has its schema on Raft.";
        let short = "Wait until all nodes are in group 0. Schema changes fail for a moment.";
        Ok(vec![Section::new(title, entries).in_short(Short::As(short.into()))])
    }

    fn outlook(&self) -> Option<String> {
        let step = "wait until each node has its schema on Raft. The last restart begins that \
                    upgrade, and is the point of no return";

        match self.new_dependence() {
            Some(cost) => Some(format!("{step}. {cost}")),
            None => Some(step.into()),
        }
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }
}
