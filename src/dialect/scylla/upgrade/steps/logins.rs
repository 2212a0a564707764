//! Keeps logins working during a roll. On gossip topology they read `system_auth`, which has one replica
//! by default.

use crate::{
    dialect::scylla::{
        cluster::{
            facts::Migration,
            shortfall::{USUAL_COPIES, alter},
        },
        gate::{Gate, answer::Ground},
        placement::{AUTH, Replication, WHOLE_CLUSTER},
        procedure::{
            runner,
            runner::{Step, Task, Wait},
        },
        upgrade::{
            checks::permission,
            step::{Context, UpgradeStep},
        },
    },
    model::{
        blocker::Blocker,
        crd::Phase,
        guidance::Guidance,
        journal::{Action, Advance, Journal, MaintenanceTask},
        observe::PodState,
        outline::{Entry, Section, Short},
        request::Goal,
    },
};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Whether the upgrade must care for `system_auth` before this roll. The move takes the roles out of that
/// keyspace, so a later roll does not need it.
pub(crate) fn are_at_stake(context: Context<'_>, goal: Goal) -> bool {
    let is_before_move = match goal {
        Goal::Restart => context.rolls_out() && !context.is_rollback(),
        Goal::WithoutForcedGossip | Goal::WithRaftSchema => true,
        Goal::Release(_) => context.early_install().is_some(),
    };
    is_before_move
        && context.terms(goal).is_some_and(|it| it.ignored.iter().all(|it| it != AUTH))
        && context.facts().any(|it| it.auth != Migration::Raft && it.needs_login == Some(true))
}

/// Returns a higher replication, if a stop of this roll would lock users out although all nodes are up. No
/// data centre gets fewer replicas than it may have now.
pub(crate) fn raised(context: Context<'_>, goal: Goal) -> Option<Replication> {
    let view = context
        .view
        .filter(|it| it.members.iter().all(|it| it.failure.is_none() && it.unseen_by.is_empty()))?;
    let present =
        &view.placement.ok().filter(|_| are_at_stake(context, goal))?.keyspaces.get(AUTH)?.0;
    let mut counts = present.clone();
    let anywhere = counts.remove(WHOLE_CLUSTER).unwrap_or_default();
    for member in &view.members {
        let nodes = view.those(|it| it.data_center == member.data_center).len();
        let count = counts.entry(member.data_center.clone()).or_default();
        *count = anywhere.max(USUAL_COPIES).min(nodes).max(*count);
    }
    // Without any level of the clients, only the logins count.
    let gate = Gate { view, findings: &[], levels: &[], ignored: &[], allowed: &[] };
    let locks_out = |host: &Uuid| {
        gate.stop(&[*host].into()).objections.iter().any(|it| it.code == Ground::Replicas)
    };
    let hosts = if goal == Goal::Restart {
        view.facts().map(|it| it.host_id).collect()
    } else {
        goal.missed_by(view)
    };
    (counts != *present && hosts.iter().any(locks_out))
        .then(|| Replication(counts, BTreeMap::new()))
}

fn statement(replication: &Replication) -> String {
    alter(AUTH, &replication.0.iter().map(|(place, count)| (place.as_str(), *count)).collect())
}

/// Demands the approval of a spec, unless the roll would still have these obstacles.
fn permit_in_pods(context: Context<'_>, obstacles: &[Blocker]) -> Result<(), Wait> {
    permission::only_gossip_is_forced(context)?;
    if !obstacles.is_empty() {
        return Err(Wait::on(obstacles));
    }
    permission::permit_roll(context)
}

/// Whether the operator has added replicas that may still be empty.
pub(crate) fn owes_repair(context: Context<'_>) -> bool {
    context.input.journal.logins.as_ref().is_some_and(|it| it.owes_repair)
}

pub(crate) struct RaiseLogins<'a> {
    context: Context<'a>,
    statement: Option<String>,
    obstacles: Vec<Blocker>,
}

impl<'a> RaiseLogins<'a> {
    pub const NAME: &'static str = "replicateAuth";

    pub fn before(context: Context<'a>, goal: Goal, obstacles: Vec<Blocker>) -> Self {
        Self { context, obstacles, statement: raised(context, goal).as_ref().map(statement) }
    }
}

impl Step for RaiseLogins<'_> {
    fn is_done(&self) -> bool {
        self.statement.is_none()
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let (context, statement) = (self.context, self.statement.clone().unwrap_or_default());
        if context.by_spec() {
            permit_in_pods(context, &self.obstacles)?;
            let obstacle = context.input.journal.logins.as_ref().map_or_else(
                || {
                    Some(
                        "it was approved under a former release, whose plan did not change \
                         system_auth"
                            .into(),
                    )
                },
                |it| it.refusal.clone(),
            );
            if let Some(obstacle) = obstacle {
                let why = format!(
                    "a restart would lock users out, and the run cannot prevent that: {obstacle}. \
                     Remove spec.approvedRunID, and approve the plan again. Or run this in cqlsh, \
                     and at once `nodetool repair system_auth` in every pod: {}",
                    statement.trim_end_matches(';')
                );
                return Err(Wait::on([Blocker::StopNeedsChange { why }]));
            }
        }
        // The new replicas must be repaired at once, and no repair begins beside another.
        if context.memory().is_some() {
            permission::without_repair(context)?;
        }
        let action = context.on_any_node(MaintenanceTask::RaiseLogins { statement })?;
        Ok(runner::uncontested(context.input, action)?.into())
    }
}

impl UpgradeStep for RaiseLogins<'_> {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        let warning = Entry::item(
            "Logins and checks of permissions can fail for a moment, until the new replicas are \
             filled.",
        )
        .in_short(Short::Omitted);
        let entries = [warning].into_iter().chain(self.statement.clone().map(Entry::Command));
        Ok(vec![
            Section::new(
                "Give system_auth more replicas. Otherwise a restart locks users out.",
                entries,
            )
            .in_short(Short::As(
                "Give system_auth more replicas. Logins can fail for a moment.".into(),
            )),
        ])
    }

    fn outlook(&self) -> Option<String> {
        Some(format!(
            "give system_auth more replicas, during which logins can fail for a moment: {}",
            self.statement.as_ref()?
        ))
    }

    /// A statement without an answer may have taken effect, so the debt is stored first.
    fn record(
        &self,
        action: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        journal.maintenance.iter_mut().for_each(|it| it.owes_repair |= action.is_some());
        if let Some(it) = &mut journal.logins {
            (it.owes_repair, it.has_repaired) = (action.is_some(), false);
        }
        Ok(Phase::Preflight)
    }
}

/// Replicas that were added by hand may still be empty, too. No node shows that.
pub(crate) struct RepairLogins<'a> {
    pub context: Context<'a>,
    pub obstacles: Vec<Blocker>,
}

impl Step for RepairLogins<'_> {
    fn is_done(&self) -> bool {
        match (self.context.memory(), &self.context.input.journal.logins) {
            (Some(it), _) if !self.context.by_spec() => it.has_repaired && !it.owes_repair,
            (_, Some(it)) => {
                !it.owes_repair && (it.has_repaired || self.context.input.journal.roll.is_some())
            }
            (_, None) => true,
        }
    }

    fn gate(&self, _: Option<&Advance>) -> Result<Task, Wait> {
        let task = MaintenanceTask::RepairLogins;
        if !self.context.by_spec() {
            permission::without_repair(self.context)?;
            return Ok(self.context.on_any_node(task)?.into());
        } else if !owes_repair(self.context) {
            permit_in_pods(self.context, &self.obstacles)?;
        }
        let input = self.context.input;
        let is_away = |name: &&_| input.pod(name).is_some_and(|it| it.state != PodState::Running);
        if let Some(pod) = input.observed.nodes.keys().find(is_away) {
            let why = format!("{pod} to run again, because the repair of system_auth needs it");
            return Err(Wait::on([Blocker::RollWaits { why }]));
        }
        // The repair needs no login, and must stay the same action while it runs.
        let node = self.context.all_nodes().pop_first().ok_or_else(|| Wait::on([]))?;
        Ok(Action::Maintain { node, task }.into())
    }
}

impl UpgradeStep for RepairLogins<'_> {
    fn name(&self) -> &'static str {
        "repairAuth"
    }

    fn outlook(&self) -> Option<String> {
        Some("repair system_auth, so that each of its replicas can serve logins".into())
    }

    fn record(
        &self,
        action: Option<&Action>,
        journal: &mut Journal,
        _: &mut Guidance,
    ) -> Result<Phase, Wait> {
        journal.logins.iter_mut().for_each(|it| it.owes_repair |= action.is_some());
        Ok(Phase::Preflight)
    }

    fn describe(&self) -> Result<Vec<Section>, Wait> {
        Ok(vec![Section::new(
            "Repair system_auth, so that each of its replicas can serve logins.",
            [],
        )])
    }
}
