//! Builds a list of open steps. A driver names the steps, and each roll brings those that it needs
//! first.

use super::{
    auth::{RepairAuth, ReplicateAuth},
    group0::AwaitRaftSchema,
    restarts::Restarts,
    schema::SaveSchema,
    step::Step,
};
use crate::{
    scylla::upgrade::{
        checks::logins,
        context::{ActiveRoll, Context},
        restarter,
    },
    stored::request::{Goal, Risk},
};

pub(crate) struct Steps<'a> {
    context: Context<'a>,
    /// The steps that are not done, in their order.
    pub open: Vec<Box<dyn Step + 'a>>,
    /// Whether the next roll first repairs `system_auth`, if logins depend on that.
    pub repairs_auth: bool,
    /// Whether an earlier roll has brought that repair.
    has_auth_repair: bool,
}

impl<'a> Steps<'a> {
    pub const fn new(context: Context<'a>) -> Self {
        Self { context, open: Vec::new(), repairs_auth: true, has_auth_repair: false }
    }

    pub fn first(&self) -> Option<&dyn Step> {
        Some(self.open.first()?.as_ref())
    }

    /// Returns the steps up to the one in which the user's limit ends the run.
    pub fn within_limit(&self) -> &[Box<dyn Step + 'a>] {
        match self.open.iter().position(|step| step.ends_run()) {
            Some(last) => &self.open[..=last],
            None => &self.open,
        }
    }

    pub fn has(&self, name: &str) -> bool {
        self.open.iter().any(|step| step.name() == name)
    }

    pub fn outlook(&self) -> Vec<String> {
        self.open.iter().filter_map(|step| step.outlook()).collect()
    }

    pub fn add(&mut self, step: impl Step + 'a) {
        if !step.is_done() {
            self.open.push(Box::new(step));
        }
    }

    /// Adds a roll with the steps that it needs first, unless no node is left to restart.
    pub fn add_roll(&mut self, goal: Goal) {
        let ahead = self.open.iter().map(|step| step.order().len()).sum();
        let Some(restarts) = Restarts::of(self.context, goal, ahead) else {
            return;
        };
        if restarts.is_done() {
            return;
        }

        if restarts.revives_node() {
            // No earlier step can be judged while a node is down.
            self.open.clear();
            self.has_auth_repair = false;
        } else {
            let active = restarts.active();
            self.add_auth(active);
            if !self.context.accepts(Risk::NoSnapshot) {
                self.add(SaveSchema {
                    context: self.context,
                    job: active.job.clone(),
                    roll: active.roll.clone(),
                });
            }
        }

        self.add(restarts);
    }

    fn add_auth(&mut self, active: ActiveRoll<'_>) {
        let context = self.context;
        if !logins::are_at_stake(context, active.job.goal) || self.has(ReplicateAuth::NAME) {
            return;
        }

        let forecast = restarter::of(context).foresee(active);
        match logins::needed_replication(context, active.job.goal) {
            Some(replication) => {
                self.add(ReplicateAuth::new(context, &replication, forecast.clone()));
            }
            None if self.has_auth_repair => return,
            None => {}
        }

        self.has_auth_repair = true;
        if self.repairs_auth {
            self.add(RepairAuth { context, forecast });
        }
    }

    /// Adds the move of the schema, and the roll that begins it if the step asks for one.
    pub fn add_schema_move(&mut self, step: AwaitRaftSchema<'a>) {
        let before_roll = self.open.len();
        if step.follows_roll {
            self.add_roll(Goal::WithRaftSchema);
        }

        // The move begins before the last node counts as back, and may keep it from that.
        let revives_node = self.open.last().is_some_and(|step| step.revives_node());
        if self.context.has_schema_move_begun() && !revives_node && !step.is_done() {
            self.open.insert(before_roll, Box::new(step));
        } else {
            self.add(step);
        }
    }
}
