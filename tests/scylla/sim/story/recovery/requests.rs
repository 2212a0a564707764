//! Carries out the operator's tasks, and records those that it should not have begun.

use super::{Recovery, Trap};
use crate::sim::{
    server::{Millis, SECOND},
    world::World,
};
use group0_operator::testing::{
    scylla::procedure::writes::is_in_recovery_mode,
    stored::journal::{DatabaseTask, Failure},
};
use uuid::Uuid;

/// How long the operator waits for the answer to a request.
const ANSWER_MAX: Millis = 5 * SECOND;
/// How long the operator may take to notice that a supposedly lost node is alive. If the operator
/// still sends a recovery request after this time, the test counts the request as harmful, unless a
/// survivor has already deleted its group.
const NOTICED: Millis = 10 * SECOND;

impl World<Recovery> {
    /// Records harm if the operator should not have sent this request.
    fn judge_task(&mut self, task: &DatabaseTask) {
        let is_noticed = |since: &Millis| self.now - since > NOTICED;
        let harm = [
            (!self.needs_recovery(), "a majority of voters is alive"),
            (
                self.have_forgotten() == 0 && self.story.alive_since.values().any(is_noticed),
                "a host that is declared lost is alive",
            ),
        ];
        self.judge(task, &harm);
    }

    pub(super) fn carry_out(&mut self, of: usize, task: &DatabaseTask) -> Result<(), Failure> {
        if let DatabaseTask::RestartPod { uid } = task {
            self.judge_task(task);
            return self.restart(of, uid);
        }
        let asked = self.answer(of).map_err(Failure::Refused)?;
        let process = self.cluster.hosts[of].process;
        let takes = self.dice.signed(5..300);
        self.pass(takes);
        self.arm([(Trap::Killed, self.is_operator_killed())]);
        let node = &self.cluster.hosts[of];
        if !node.is_normal(self.now) || node.process != process {
            return Err(Failure::Unknown("connection closed".into()));
        }
        match task {
            DatabaseTask::Write { write, group } => {
                if let Some(why) = write.objection(&asked.facts, group.0) {
                    return Err(Failure::Refused(why));
                }
                self.judge_task(task);
                for statement in write.statements(&asked.facts) {
                    self.cluster.execute(of, &statement);
                    // The connection may break between two statements.
                    if self.dice.chance(20_000) {
                        return Err(Failure::Unknown("connection reset".into()));
                    }
                }
            }
            DatabaseTask::RemoveHost { host, ignore } => {
                if !is_in_recovery_mode(&asked.facts) {
                    return Err(Failure::Refused("not in recovery mode".into()));
                }
                self.judge_task(task);
                let ignore: Vec<Uuid> = ignore.iter().map(|host| host.0).collect();
                let longest = self.dice.pick(&[5, 600, 6 * 3_600]);
                let takes = self.dice.signed(1..longest) * SECOND;
                self.cluster
                    .remove(of, host.0, &ignore, takes, self.now)
                    .map_err(|why| Failure::Refused(why.into()))?;
                self.pass(takes.min(ANSWER_MAX));
                if takes > ANSWER_MAX {
                    return Err(Failure::Unknown("no answer within 5 s".into()));
                }
            }
            DatabaseTask::Repair { .. } => self.story.repaired.push(asked.facts.host_id),
            other => unreachable!("{other:?} is no request of this procedure"),
        }
        Ok(())
    }

    /// Deletes the pod. Its node stops in an orderly way, and starts again in a new pod.
    fn restart(&mut self, of: usize, uid: &str) -> Result<(), Failure> {
        if self.api.pod(of).uid != uid {
            return Err(Failure::Refused("the pod has another UID".into()));
        }
        if self.story.has_new_template {
            self.cluster.harm.push("the restart of a pod has changed its template".into());
        }
        self.api.delete_pod(of);
        self.cluster.stop(of, true, self.now);
        if !self.is_lost(of) {
            self.start_again(of, true);
        }
        Ok(())
    }
}
