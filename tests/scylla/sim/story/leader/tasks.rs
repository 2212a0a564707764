//! Carries out the operator's tasks, and records those that it should not have begun.

use super::{Happening, Leader, Missing, Trap};
use crate::sim::{
    server::{FORMER, Role, leader::last_token},
    story::Story as _,
    world::World,
};
use group0_operator::testing::stored::{
    journal::{DatabaseTask, Exposure, Failure, Write},
    names::Pvc,
};
use std::collections::BTreeMap;
use uuid::Uuid;

const IGNORE_KEY: &str = "ignore_dead_nodes_for_replace";

impl World<Leader> {
    /// Returns the keys of the shared `scylla.yaml`.
    pub(super) fn file(&self) -> BTreeMap<String, String> {
        let settings = self.cluster.settings.iter().map(|(key, id)| (key.clone(), id.to_string()));
        settings.chain(self.story.ignored.clone().map(|hosts| (IGNORE_KEY.into(), hosts))).collect()
    }

    /// A replacement marks the hosts that it ignores as permanently down. Each must be a member.
    fn ignore_lost_hosts(&mut self) {
        for host in self.story.ignored.iter().flat_map(|hosts| hosts.split(',')) {
            let host = host.parse().unwrap();
            if self.cluster.removed.contains(&host) {
                self.cluster.harm.push(format!("the ignored host {host} is no member"));
            }
            self.cluster.excluded.insert(host);
        }
    }

    /// Records harm if the operator should not have begun this task.
    pub(super) fn judge_task(&mut self, task: &DatabaseTask) {
        let tables = self.api.recovery().and_then(|it| it.loss.as_ref()).into_iter().flatten();
        let predicted: Vec<_> = tables.flat_map(|it| &it.ranges).collect();
        let is_named = |number: &usize| {
            let token = last_token(*number);
            let mut lost = predicted.iter().filter(|it| it.exposure == Exposure::Lost);
            lost.any(|it| {
                token.wrapping_sub(it.after).wrapping_sub(1).cast_unsigned()
                    <= it.last.wrapping_sub(it.after).wrapping_sub(1).cast_unsigned()
            })
        };
        let is_replacement = matches!(task, DatabaseTask::Replace { .. });
        let harm = [
            (self.is_lost_alive(), "a lost node is alive"),
            (self.survivors().any(|it| self.cluster.rebuilds(it)), "a replacement rebuilds"),
            (is_replacement && !self.lost_tablets().iter().all(is_named), "the loss is not saved"),
            (
                is_replacement && self.survivors().any(|it| it.key.is_some()),
                "a process has the key",
            ),
        ];
        self.judge(task, &harm);
    }

    fn write_to(&mut self, of: usize, write: Write, group: Uuid) -> Result<(), Failure> {
        let facts = self.cluster.answer(of, self.now, false).unwrap().unwrap().facts;
        write.objection(&facts, group).map_or(Ok(()), |why| Err(Failure::Refused(why)))?;
        for mut statement in write.statements_for(&facts, group) {
            if self.lacks(Missing::Condition) {
                statement.truncate(statement.find(" IF ").unwrap_or(statement.len()));
            }
            if statement.starts_with("DELETE value") && self.dice.chance(200_000) {
                let at = self.now + self.up_to(&[120]);
                self.schedule([(at, Happening::Deliver(of, statement))]);
                return Err(Failure::Unknown("no answer".into()));
            }
            self.cluster.execute(of, &statement);
        }
        if write == Write::ForgetMembership && self.dice.chance(200_000) {
            Leader::happen(self, Happening::Crash(of));
        }
        Ok(())
    }

    pub(super) fn carry_out(&mut self, of: usize, task: &DatabaseTask) -> Result<(), Failure> {
        let (node, takes) = (self.cluster.hosts[of].clone(), self.start_takes());
        match task {
            DatabaseTask::Configure { key, value } if key == IGNORE_KEY => {
                self.story.ignored.clone_from(value);
            }
            DatabaseTask::Configure { key, value: None } => drop(self.cluster.settings.remove(key)),
            DatabaseTask::Configure { key, value: Some(value) } => {
                self.cluster.settings.insert(key.clone(), value.parse().unwrap());
            }
            DatabaseTask::RestartPod { uid } if *uid == self.api.pod(of).uid => {
                self.api.delete_pod(of);
                if self.story.is_managed && (0..of).any(|it| self.is_lost(it)) {
                    self.cluster.harm.push(format!("pod {of} is deleted, and never recreated"));
                }
                self.take_template(of);
                self.cluster.renew(of, true, takes, self.now);
            }
            DatabaseTask::Replace { pvcs, .. } if *pvcs == [pvc(of, node.id)] => {
                if !self.lost.contains(&node.id) {
                    self.cluster.harm.push(format!("the disk of the living node {of} is deleted"));
                }
                let lost =
                    self.cluster.hosts.iter().filter(|it| it.has_pod && self.lost.contains(&it.id));
                self.arm([(Trap::OtherLost, lost.count() > 1)]);
                self.api.delete_pod(of);
                self.ignore_lost_hosts();
                self.cluster.empty_disk(of, takes, self.now);
                self.cluster.hosts[of].machine.release = self.story.template;
            }
            DatabaseTask::Load { .. } if self.story.awaits_load => return Err(Failure::Running),
            DatabaseTask::RestartPod { .. }
            | DatabaseTask::Load { .. }
            | DatabaseTask::Replace { .. }
            | DatabaseTask::Repair { .. }
            | DatabaseTask::RepairTable { .. } => {}
            _ if !node.is_normal(self.now) => {
                return Err(Failure::Refused("connection refused".into()));
            }
            DatabaseTask::Refill { .. } => {
                self.story.refills.push(self.api.recovery().unwrap().advance.clone());
            }
            DatabaseTask::Write { write, group } => self.write_to(of, *write, group.0)?,
            DatabaseTask::Exclude { .. } if node.role == Role::Member(FORMER) => {
                return Err(Failure::Refused("there is no raft quorum".into()));
            }
            DatabaseTask::Exclude { .. } if self.story.is_cut_off && self.is_lost_alive() => {
                return Err(Failure::HostAlive(
                    "Cannot mark host as excluded because it's alive".into(),
                ));
            }
            DatabaseTask::Exclude { hosts } => {
                self.cluster.excluded.extend(hosts.iter().map(|it| it.0));
            }
            other => self.cluster.harm.push(format!("{other:?} is no task for pods")),
        }
        Ok(())
    }
}

pub fn pvc(of: usize, host: Uuid) -> Pvc {
    Pvc { name: format!("data-db-{of}"), uid: host.to_string() }
}
