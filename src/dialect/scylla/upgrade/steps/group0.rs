//! Follows the schema to Raft. The nodes form group 0 by themselves, once the last one has started with Raft.

use crate::{
    dialect::scylla::{
        cluster::{
            facts::Migration,
            members::Member,
            release::Release,
            voters::{data_center, rack},
        },
        procedure::runner::{Step, Task, Wait},
        upgrade::{
            checks::permission::{LOOK_EVERY, not_ready},
            step::{Consent, Context, UpgradeStep},
        },
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        guidance::Guidance,
        journal::{Action, Advance, Journal, TurnStage},
        outline::{Entry, Section, Short},
        request::Target,
    },
};
use std::collections::BTreeMap;

const NAME: &str = "awaitRaftSchema";

pub(crate) struct FollowSchema<'a> {
    pub context: Context<'a>,
    /// Whether an earlier step restarts the nodes with Raft.
    pub rolls: bool,
}

impl FollowSchema<'_> {
    /// Names the places whose loss will end the majority. On these releases every node votes.
    fn new_dependence(&self) -> Option<String> {
        let members = &self.context.view?.members;
        let by = |noun: &str, place: fn(&Member) -> String| {
            let mut sizes = BTreeMap::<_, usize>::new();
            for member in members {
                *sizes.entry(place(member)).or_default() += 1;
            }
            sizes.retain(|_, size| 2 * *size >= members.len() && *size < members.len());
            let names = sizes.into_keys().reduce(|one, other| format!("{one} or {other}"))?;
            Some(format!(
                "Schema changes will need a majority of the {} nodes. The loss of the {noun} \
                 {names} will end that majority.",
                members.len()
            ))
        };
        by("data centre", data_center).or_else(|| by("rack", rack))
    }

    /// Returns the release whose install can begin the move.
    fn trigger(&self) -> Option<Target> {
        let is_other = |to: &Target| self.context.releases().any(|it| it.series() != to.series);
        self.context.early_install().filter(|it| {
            !self.rolls && is_other(it) && it.release().raft_by_default() != Some(false)
        })
    }
}

impl Step for FollowSchema<'_> {
    fn is_done(&self) -> bool {
        let context = self.context;
        let is_open = context.facts().any(|it| {
            it.is_before_raft()
                || it.is_schema_moving()
                || (it.schema == Migration::NotYet && it.auth == Migration::NotYet)
        });
        let is_held =
            !self.rolls && self.trigger().is_none() && context.facts().any(|it| it.disables_raft);
        // A command has its own checks for the nodes that it cannot read.
        let is_unseen = context.by_spec()
            && (context.facts().any(|it| it.schema != Migration::Raft)
                || context.view.is_none_or(|it| it.members.iter().any(|it| it.failure.is_some())));
        is_held || !(is_open || is_unseen)
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let is_moving = self.context.facts().any(|it| it.schema != Migration::Raft);
        let silent = self
            .context
            .view
            .into_iter()
            .flat_map(|view| view.those(|it| is_moving && it.failure.is_some()));
        let roll = self.context.input.journal.roll.as_ref();
        // The last node begins the move while it starts. A start that takes too long ends its turn.
        let is_starting = |host| {
            roll.is_some_and(|it| it.in_stage(TurnStage::Restarting).any(|it| it.host == host))
        };
        let (starting, away): (Vec<_>, Vec<_>) =
            silent.partition(|it| is_starting(it.host_id) && !it.state.is_dead());
        if let ([last], []) = (&starting[..], &away[..]) {
            let why = format!("{} to finish its start", last.node);
            return Err(Wait::on([Blocker::RollWaits { why }]).lasting(LOOK_EVERY));
        }
        let needed = away.iter().map(|it| Blocker::NodeNeeded { name: it.node.clone() });
        Err(Wait::on(needed.chain(not_ready(self.context.verdict)).collect::<Vec<_>>())
            .lasting(LOOK_EVERY))
    }
}

impl UpgradeStep for FollowSchema<'_> {
    fn name(&self) -> &'static str {
        NAME
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let trigger = self.trigger().map(|it| {
            let unless = if it.release().has_move() {
                ""
            } else {
                ", unless a scylla.yaml has consistent_cluster_management: false"
            };
            format!(
                "{it} begins this move by itself when its last node starts{unless}. It cannot be \
                 undone."
            )
        });
        let untested = self
            .context
            .releases()
            .map(Release::series)
            .find(|it| matches!(it, (5, 2) | (2023 | 2024, _)));
        let effect =
            "The move needs every node. Schema changes fail for a moment; reads and writes go on.";
        let entries = [
trigger.map(|text| Entry::item(&text).in_short(Short::Irreversible(text))),
Some(Entry::detail(effect)),
self.new_dependence().map(Entry::Item),
untested.map(|(major, minor)| {
                format!(
                    "This step is untested on release {major}.{minor}. Try a copy of the cluster \
                     first.") }).map(Entry::Item),
        ];
        Ok(vec![
            Section::new(
                "Wait until each node has joined group 0, and has its schema on Raft.",
                entries.into_iter().flatten(),
            )
            .in_short(Short::As(
                "Wait until all nodes are in group 0. Schema changes fail for a moment.".into(),
            )),
        ])
    }

    fn outlook(&self) -> Option<String> {
        let step = "wait until each node has its schema on Raft. The last restart begins that \
                    move, and is the point of no return";
        Some(self.new_dependence().map_or_else(|| step.into(), |cost| format!("{step}. {cost}")))
    }

    fn consent(&self) -> Consent {
        Consent::Implied
    }

    fn record(
        &self,
        _: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        if self.context.facts().any(|it| it.disables_raft) {
            return Ok(Phase::Preflight);
        }
        journal.point_of_no_return_at.get_or_insert(self.context.input.now);
        Ok(Phase::Synchronizing)
    }
}

/// Returns the state of each node, in a run that follows the move.
pub(crate) fn states(context: Context<'_>) -> Vec<String> {
    let follows = context
        .memory()
        .and_then(|it| it.approved.as_ref())
        .is_some_and(|it| it.steps.contains(NAME))
        && context.has_schema_begun();
    context
        .answering()
        .filter(|_| follows)
        .filter_map(|(name, it)| {
            Some(format!("{name}: group0_upgrade_state is {}", it.facts.upgrade_state()?))
        })
        .collect()
}
