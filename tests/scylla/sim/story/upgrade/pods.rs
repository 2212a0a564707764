//! The operator rolls the pods and moves the topology. A person runs the statement that it only prints.

use super::Upgrade;
use crate::sim::{
    kubernetes::pod_name,
    server::{
        SECOND,
        machine::{GOSSIP_KEY, RAFT_KEY, inspection},
    },
    world::World,
};
use group0_operator::testing::{
    crd::{Group0UpgradeStatus, Phase},
    observation::PodState,
    reconcile::database::Observed,
    scylla::instance::Instance,
    stored::journal::{Action, Failure},
};
use serde_json::json;
use std::net::IpAddr;

impl World<Upgrade> {
    pub(super) fn observe_pods(&mut self) -> Observed {
        self.note_returns();
        let hosts = || self.cluster.hosts.iter().enumerate();
        let instances = hosts().map(|(of, host)| {
            let mut instance = Instance {
                inspection: Some(inspection(&host.machine.file)),
                ..Instance::default()
            };
            if self.story.broadcasts_pod_ips {
                instance.pod_ip = Some(host.address().parse::<IpAddr>().unwrap());
            }
            (pod_name(of), instance)
        });

        let pod = |of| {
            let mut pod = self.api.pod(of);
            if self.story.ending == Some(of) {
                pod.state = PodState::Ending;
            }
            pod
        };
        let mut pods =
            self.api.inventory(hosts().map(|(of, _)| (of, pod(of), self.shown(of))), "v1");
        pods.instances = instances.collect();
        Observed::Scylla(pods)
    }

    pub(super) fn act_on_pod(&mut self, action: &Action) -> Option<Result<(), Failure>> {
        let of = action.pod()?.ordinal as usize;
        self.judge(
            action,
            &[(self.api.object.spec.approved_run_id.is_none(), "nobody has approved it")],
        );
        match action {
            Action::RemoveForcedGossip { .. } => self.configure(of, GOSSIP_KEY, None),
            Action::EnableRaftSchema { .. } => self.configure(of, RAFT_KEY, Some(&"true".into())),
            Action::UpgradeTopology { .. } => self.move_topology(of),
            Action::Maintain { task, .. } => self.maintain(of, task),
            Action::Recreate { .. } if self.dice.chance(200_000) => {
                return Some(Err(Failure::Refused("budget".into())));
            }
            Action::Recreate { uid, .. } => {
                assert_eq!(self.api.object.status.as_ref()?.nodes[of].step, "restarting");
                self.request(&[(of, uid.clone())].into(), None);
                return Some(Err(Failure::Unknown("no answer".into())));
            }
            _ => return None,
        }
        Some(Ok(()))
    }

    /// Reconciles once, and does what the status asks for.
    pub(super) fn tend_pods(&mut self) -> Group0UpgradeStatus {
        while self.reconcile().is_none() {}
        let status = self.api.object.status.clone().unwrap();
        self.judge(
            &status.message,
            &[(status.blocked_by == "AuditFailed", "planner and audit must agree")],
        );
        if status.blocked_by == "AwaitingApproval" {
            self.api.edit().approved_run_id = Some(status.run_id.clone());
        } else if status.message.contains("ALTER KEYSPACE system_traces") {
            self.cluster.lacks_schema_version = false;
        }
        self.pass(8 * SECOND);
        status
    }

    pub(super) fn enable_roll(&mut self) {
        self.api.edit().roll = serde_json::from_value(json!({"enabled": true})).unwrap();
    }

    pub(super) fn follow_pods(&mut self) {
        self.enable_roll();
        while self.cluster.harm.is_empty() {
            let (has_key, status) = (self.has_gossip_key(), self.tend_pods());
            if status.phase == Phase::Complete {
                return self.judge(
                    &"the end",
                    &[(has_key || self.cluster.lacks_schema_version, "a pod would not start")],
                );
            }
            self.api.edit().paused = self.story.is_rough && self.dice.chance(100_000);
            if self.cluster.hosts.iter().any(|it| it.machine.is_broken)
                && status.blocked_by != "RollFailed"
            {
                self.pass(1_000 * SECOND);
            } else if self.cluster.hosts.iter().any(|it| it.machine.error.is_some()) {
                self.repair_machines();
            } else if status.blocked_by == "RollFailed" && self.story.excuses > 0 {
                // The person deletes the pod that has crashed.
                self.story.excuses -= 1;
                let of = status.nodes.iter().position(|it| it.step == "failed").unwrap();
                self.api.delete_pod(of);
                self.cycle(of, true);
                self.pass(90 * SECOND);
            }
        }
    }
}
