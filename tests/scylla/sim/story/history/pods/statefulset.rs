//! Our belief about the controller of a StatefulSet with `OnDelete`, its kubelets, and its budget.
//! `tests/scylla/gitops` plays the same histories against the real controllers.

use crate::sim::{
    kubernetes::pod_name,
    server::{Millis, SECOND},
    story::history::{
        Team,
        git::Revision,
        script::{FOUNDERS, Flaw},
        servers::Data,
    },
    world::World,
};
use group0_operator::testing::observation::NodeName;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The StatefulSet of a new rack.
pub const RACK: &str = "db-b";
pub const REPLACE_KEY: &str = "replace_node_first_boot";

const CREATION_TAKES: Millis = 3 * SECOND;
const BACK_OFF: Millis = 10 * SECOND;
/// supervisord gives a server up after so many failed starts.
const SUPERVISED_STARTS: u32 = 4;

pub struct Pod {
    pub uid: u64,
    /// The template and the `scylla.yaml` at its creation.
    pub revision: Revision,
    /// The host that this file names for a replacement.
    replaces: Option<Uuid>,
    /// When it was created, or its container has last started.
    pub since: Millis,
    pub has_started: bool,
    next_start: Option<Millis>,
    failed_starts: u32,
    /// When its server gets the signal, and when the pod is gone.
    pub end: Option<(Millis, Millis)>,
}

impl Pod {
    pub const fn is_given_up(&self) -> bool {
        self.failed_starts >= SUPERVISED_STARTS && self.next_start.is_none()
    }
}

/// A claim with its volume.
pub struct Pvc {
    pub uid: u64,
    pub since: Millis,
    /// Whether only its pod still keeps it.
    pub is_deleted: bool,
}

/// Its pods and claims have the numbers of their nodes. That of the rack is the fourth.
#[derive(Default)]
pub struct StatefulSet {
    pub replicas: usize,
    /// Whether the StatefulSet of a further rack exists, with one replica.
    pub has_rack: bool,
    pub pods: BTreeMap<usize, Pod>,
    pub pvcs: BTreeMap<usize, Pvc>,
    /// The ordinals that fail a probe, for a cause outside of Git.
    pub unready: BTreeSet<usize>,
    created: u64,
}

impl StatefulSet {
    /// Returns the pods of the founders, which have run for a long time.
    pub fn founded(revision: &Revision) -> Self {
        let mut set = Self { replicas: FOUNDERS, ..Self::default() };
        for of in 0..FOUNDERS {
            let pod = set.create(of, revision, -1_000 * SECOND);
            (pod.has_started, pod.next_start) = (true, None);
        }
        set
    }

    /// Returns the nodes that should have a pod.
    pub fn wanted(&self) -> impl Iterator<Item = usize> + Clone + use<> {
        (0..self.replicas).chain(self.has_rack.then_some(FOUNDERS))
    }

    pub const fn is_in_rack(&self, of: usize) -> bool {
        self.has_rack && of == FOUNDERS
    }

    pub fn name(&self, of: usize) -> NodeName {
        if self.is_in_rack(of) { NodeName::new(1, RACK, 0) } else { pod_name(of) }
    }

    pub fn number(&self, pod: &str) -> Option<usize> {
        (0..=FOUNDERS).find(|of| self.name(*of).name == pod)
    }

    fn create(&mut self, of: usize, revision: &Revision, now: Millis) -> &mut Pod {
        self.created += 1;
        self.pvcs.entry(of).or_insert(Pvc { uid: self.created, since: now, is_deleted: false });

        self.pods.entry(of).or_insert(Pod {
            uid: self.created,
            revision: revision.clone(),
            replaces: None,
            since: now,
            has_started: false,
            next_start: (!revision.has(Flaw::AbsentImage)).then_some(now + CREATION_TAKES),
            failed_starts: 0,
            end: None,
        })
    }
}

impl World<Team> {
    /// Says why a pod is not Ready. A deleted one is Ready until its server stops.
    pub(super) fn readiness(&self, of: usize) -> Result<(), String> {
        let set = &self.story.set;
        let pod = set.pods.get(&of).ok_or("the pod is missing")?;

        if pod.revision.has(Flaw::CrashingSidecar) {
            return Err("the container agent waits with CrashLoopBackOff".into());
        }
        if !self.serves(of) || set.unready.contains(&of) {
            return Err("the container scylla does not pass its readiness probe".into());
        }

        Ok(())
    }

    pub(super) fn is_ending(&self, of: usize) -> bool {
        self.story.set.pods.get(&of).is_some_and(|pod| pod.end.is_some())
    }

    pub(super) fn is_available(&self, of: usize) -> bool {
        self.readiness(of).is_ok() && !self.is_ending(of)
    }

    pub(super) fn would_create(&self, of: usize) -> bool {
        let is_ordered = self.story.history.start.is_ordered && !self.story.set.is_in_rack(of);

        !is_ordered || (0..of).all(|earlier| self.is_available(earlier))
    }

    /// The budget lets one pod be unavailable, and has the default policy for unhealthy pods.
    pub(super) fn budget_allows(&self, of: usize) -> bool {
        let set = &self.story.set;
        let is_pending = set.pods.get(&of).is_none_or(|pod| !pod.has_started);
        let others = set.wanted().filter(|other| *other != of);

        !self.story.history.start.has_budget
            || is_pending
            || others.into_iter().all(|other| self.is_available(other))
    }

    pub(super) fn delete_pod(&mut self, of: usize) {
        let signal = self.now + self.dice.pick(&[0, 0, 0, 15]) * SECOND;
        let gone = signal + self.dice.pick(&[1, 3, 20]) * SECOND;

        if let Some(pod) = self.story.set.pods.get_mut(&of) {
            pod.end.get_or_insert((signal, gone));
        }
    }

    /// The kubelet or supervisord starts a crashed server again.
    pub(super) fn await_restart(&mut self, of: usize) {
        let is_supervised = self.story.history.start.is_supervised;
        let Some(pod) = self.story.set.pods.get_mut(&of).filter(|pod| pod.has_started) else {
            return;
        };

        // A node that waits for its join stays in its start.
        let is_member = of < self.cluster.hosts.len();
        let gives_up = is_supervised && is_member && pod.failed_starts >= SUPERVISED_STARTS;
        pod.next_start = (!gives_up).then_some(self.now + BACK_OFF);
    }

    pub(super) fn run_statefulset(&mut self) {
        for of in 0..=FOUNDERS {
            let is_wanted = self.story.set.wanted().any(|wanted| wanted == of);

            if self.story.set.pods.contains_key(&of) {
                if !is_wanted && !self.is_ending(of) {
                    self.delete_pod(of);
                }
                self.run_kubelet(of);
            } else if self.story.set.pvcs.get(&of).is_some_and(|pvc| pvc.is_deleted) {
                self.remove_claim(of);
            } else if is_wanted && self.would_create(of) {
                let pod = self.story.set.create(of, &self.story.git.head, self.now);
                pod.replaces = self.cluster.settings.get(REPLACE_KEY).copied();
                self.story.servers[of].crashed_at = None;
            }
        }
    }

    pub(super) fn remove_claim(&mut self, of: usize) {
        let is_member = of < self.cluster.hosts.len();

        self.story.set.pvcs.remove(&of);
        self.story.servers[of].data = if is_member { Data::Lost } else { Data::Own };
    }

    fn run_kubelet(&mut self, of: usize) {
        let now = self.now;
        let is_supervised = self.story.history.start.is_supervised;
        let pod = self.story.set.pods.get_mut(&of).unwrap();

        if let Some((signal, gone)) = pod.end {
            if now >= signal {
                self.stop_server(of, true);
            }
            if now >= gone {
                self.story.set.pods.remove(&of);
            }
            return;
        }

        if pod.next_start.take_if(|at| *at <= now).is_none() {
            return;
        }
        if !pod.has_started || !is_supervised {
            pod.since = now;
        }
        pod.has_started = true;

        let (revision, replaces) = (pod.revision.clone(), pod.replaces);
        let outcome = self.start_server(of, &revision, replaces);
        let pod = self.story.set.pods.get_mut(&of).unwrap();
        if outcome.is_ok() {
            pod.failed_starts = 0;
        } else {
            pod.failed_starts += 1;
            self.story.servers[of].crashed_at = Some(now);
            self.await_restart(of);
        }
    }
}
