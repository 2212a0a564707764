//! Simulates the parts of Kubernetes on which the operator depends. The objects are the
//! `Group0Upgrade`, StatefulSets (with the policies `OnDelete` and `Parallel`), their pods, a
//! disruption budget and a lease. Caches may return old versions of objects. The simulated API
//! server never fails, but the network connection to it can fail.
//!
//! [`api`] defines the requests. [`object`] stores the `Group0Upgrade`. [`past`] keeps the old
//! versions that caches return. [`pods`] simulates the StatefulSet controller and the kubelets.

pub mod api;
mod object;
mod past;
mod pods;

use crate::{
    clock::Clock,
    invariants::Act,
    process::{Answer, Arrival, Ask, Moment, Note, Outbox, Parcel, Pid, Process},
    setup::{Fault, Setup},
};
use api::{ManualChange, Observed, Reply, Request, SetChange};
use group0_operator::testing::{
    cli::simulation::Volumes,
    crd::Group0Upgrade,
    observation::{NodeName, Owner, Part, Set},
};
use group0_testkit::{
    dice::Dice,
    observed::{self, known},
};
use k8s_openapi::jiff::Timestamp;
use object::Etcd;
use past::Past;
use pods::Slot;
use std::{collections::BTreeMap, time::Duration};

/// The lag of caches while no faults occur.
const USUAL_LAG: Duration = Duration::from_millis(50);
/// A leader loses the lease if it does not renew it within this time.
const LEASE: Duration = Duration::from_secs(4);
/// The UID of another upgrade object that people have created.
const OTHER_UPGRADE: &str = "another-uid";
/// The template of all StatefulSets at the start.
pub const FIRST_TEMPLATE: &str = "v1";
/// The hash of another template that works.
pub const NEXT_TEMPLATE: &str = "v2";
/// A template with which no pod can run.
pub const BAD_TEMPLATE: &str = "bad";

/// The simulated Kubernetes.
pub struct Kubernetes {
    dice: Dice,
    worst_lag: Duration,
    etcd: Etcd,
    sets: Vec<Past<Set>>,
    pods: Vec<Slot>,
    budgets: Vec<String>,
    /// Whether another upgrade object exists for the same StatefulSets.
    has_other_upgrade: bool,
    version: u64,
    lease: Option<(Pid, Duration)>,
}

/// The names of the pods of this number of nodes, spread over this number of racks.
pub fn names(nodes: usize, racks: usize) -> Vec<NodeName> {
    (0..nodes)
        .map(|pid| {
            NodeName::new(
                pid % racks,
                &set_name(pid % racks),
                u32::try_from(pid / racks).unwrap_or_default(),
            )
        })
        .collect()
}

/// The StatefulSet of a rack.
pub fn set_name(rack: usize) -> String {
    format!("rack{rack}")
}

impl Kubernetes {
    /// Kubernetes for this world. It creates the pods when it starts.
    pub fn new(setup: &Setup) -> Self {
        let names = names(setup.nodes, setup.racks);
        let late = setup.has(Fault::Latecomer).then(|| setup.nodes - 1);
        let replicas = |rack| {
            let pods = names
                .iter()
                .enumerate()
                .filter(|(pid, name)| name.rack == rack && Some(*pid) != late);
            u32::try_from(pods.count()).unwrap_or_default()
        };
        Self {
            dice: Dice::of(setup.seed, 6),
            worst_lag: Duration::from_millis(setup.up_to(Fault::Stale, 6_000)),
            etcd: Etcd::default(),
            sets: (0..setup.racks).map(|rack| Past::new(new_set(rack, replicas(rack)))).collect(),
            pods: names.into_iter().map(Slot::new).collect(),
            budgets: vec!["budget".into()],
            has_other_upgrade: false,
            version: 1,
            lease: None,
        }
    }

    /// The upgrade object, if it exists.
    pub const fn object(&self) -> Option<&Group0Upgrade> {
        self.etcd.object()
    }

    /// How often the upgrade object has been created.
    pub const fn made(&self) -> u64 {
        self.etcd.made()
    }

    /// Whether each pod is serving, as far as Kubernetes knows.
    pub fn serving(&self) -> Vec<bool> {
        self.pods.iter().map(Slot::serves).collect()
    }

    const fn next_version(&mut self) -> u64 {
        self.version += 1;
        self.version
    }

    /// Versions that were replaced before this time are no longer in any cache.
    fn forgotten(&self, now: Duration) -> Duration {
        now.saturating_sub(self.worst_lag.max(USUAL_LAG))
    }

    fn change_set(&mut self, now: Duration, rack: usize, change: impl FnOnce(&mut Set)) {
        let mut set = self.sets[rack].now().clone();
        change(&mut set);
        set.version = self.next_version();
        let forgotten = self.forgotten(now);
        self.sets[rack].put(now, set, forgotten);
    }

    fn asked(&mut self, moment: Moment<'_>, request: Request, out: &mut Outbox) -> Reply {
        match request {
            Request::Read => Reply::Object(self.etcd.read()),
            Request::Write { version, status } => {
                let before = self.etcd.object().cloned();
                match self.etcd.write(&version, *status) {
                    Ok(version) => {
                        out.notes.push(Note::Act(Act::Wrote { before: before.map(Box::new) }));
                        Reply::Written(version)
                    }
                    Err(why) => Reply::Refused(why),
                }
            }
            Request::Observe => Reply::Observed(Box::new(self.observe(moment))),
            Request::ChangeSet { set, version, change } => {
                self.change(moment.now, &set, version, change, out)
            }
            Request::Touch { pod, uid } => self.touch(moment.now, &pod, &uid),
            Request::Evict { pod, uid, version } => self.evict(moment, &pod, &uid, version, out),
            Request::Replace { pod, uid } => self.replace(moment.now, &pod, &uid, out),
            Request::Lease(who) => Reply::Leader(self.lease(moment.now, who, out)),
            Request::Person(change) => {
                self.person(moment, change, out);
                Reply::Done
            }
        }
    }

    /// Returns each part in a version of its own age. A later request may get an older version than
    /// an earlier one.
    fn observe(&mut self, moment: Moment<'_>) -> Observed {
        let lag = if moment.faults_occur { self.worst_lag.max(USUAL_LAG) } else { USUAL_LAG };
        let (dice, etcd, has_other_upgrade) = (&mut self.dice, &self.etcd, self.has_other_upgrade);
        let sets = self.sets.iter().map(|past| {
            let mut set = past.seen(moment.now, lag, dice).clone();
            if let Some(owner) = &mut set.owner {
                owner.exists =
                    etcd.has(&owner.uid) || has_other_upgrade && owner.uid == OTHER_UPGRADE;
            }
            known(set)
        });
        let sets = sets.collect();
        let pods = self.pods.iter().filter(|slot| slot.is_wanted(&self.sets)).map(|slot| {
            let pod = slot.pod.seen(moment.now, lag, dice).clone();
            (
                slot.name.clone(),
                pod.map_or_else(|| Part::Unknown("there is no such pod".into()), known),
            )
        });
        let pods: BTreeMap<_, _> = pods.collect();

        let pvcs = self.pods.iter().map(|slot| (slot.name.name.clone(), slot.pvc())).collect();
        let volumes = Volumes { pvcs, ..Volumes::default() };

        Observed {
            object: self.etcd.seen(),
            sets,
            budgets: known(self.budgets.clone()),
            pods,
            volumes,
        }
    }

    fn change(
        &mut self,
        now: Duration,
        name: &str,
        version: u64,
        change: SetChange,
        out: &mut Outbox,
    ) -> Reply {
        let Some(rack) =
            self.sets.iter().position(|set| set.now().name == name && set.now().version == version)
        else {
            return Reply::Refused(format!("{name} is not in version {version}"));
        };
        self.change_set(now, rack, |set| match change {
            SetChange::Touch => {}
            SetChange::Owner(owner) => set.owner = owner.map(|uid| Owner { uid, exists: true }),
            SetChange::Flag(flag) => {
                (set.flag, set.hold) = (flag, flag);
                out.notes.push(Note::Act(Act::Templated { set: name.into(), version, flag }));
            }
        });
        Reply::Done
    }

    fn lease(&mut self, now: Duration, who: Pid, out: &mut Outbox) -> Pid {
        let (leader, renewed) = self.lease.unwrap_or((who, now));
        let has_ended = now > renewed + LEASE;
        if has_ended && leader != who {
            out.event("lease taken over");
        }
        let leader = if has_ended { who } else { leader };
        self.lease = Some((leader, if leader == who { now } else { renewed }));
        leader
    }

    /// Carries out a change by a person.
    pub fn person(&mut self, moment: Moment<'_>, change: ManualChange, out: &mut Outbox) {
        match change {
            ManualChange::Create(spec) => self.etcd.create(*spec),
            ManualChange::Delete => self.etcd.delete(),
            ManualChange::Edit(spec) => self.etcd.edit(*spec),
            ManualChange::DeletePod(pid) => self.remove(moment.now, pid, out),
            ManualChange::Drain(pid) if self.budget_allows(pid) => {
                self.remove(moment.now, pid, out);
            }
            ManualChange::Drain(_) => out.event("drain held back by the budget"),
            ManualChange::Template(hash) => {
                for rack in 0..self.sets.len() {
                    self.change_set(moment.now, rack, |set| set.template_hash.clone_from(&hash));
                }
            }
            ManualChange::Flag { hold } => {
                for rack in 0..self.sets.len() {
                    self.change_set(moment.now, rack, |set| (set.flag, set.hold) = (true, hold));
                }
            }
            ManualChange::Unflag => {
                for rack in 0..self.sets.len() {
                    self.change_set(moment.now, rack, |set| (set.flag, set.hold) = (false, false));
                }
            }
            ManualChange::Destroy { machines, with_disks } => {
                self.destroy(moment.now, machines, with_disks, out);
            }
            ManualChange::Return(pids) => self.come_back(moment.now, &pids, out),
            ManualChange::Discard(pid) => {
                self.destroy(moment.now, vec![pid], true, out);
                self.delete_lost_pod(moment.now, pid);
            }
            ManualChange::DeleteClaim(pid) => self.delete_lost_pod(moment.now, pid),
            ManualChange::ScaleUp => self.scale_up(moment, out),
            ManualChange::ScaleDown(pid) => self.scale_down(moment.now, pid, out),
            ManualChange::Wipe(pid) => self.wipe(moment.now, pid, out),
            ManualChange::Budgets(count) => {
                self.budgets = (1..=count).map(|number| format!("budget{number}")).collect();
            }
            ManualChange::OtherUpgrade { exists } => {
                self.has_other_upgrade = exists;
                for rack in 0..self.sets.len() {
                    self.change_set(moment.now, rack, |set| {
                        set.owner = Some(Owner { uid: OTHER_UPGRADE.into(), exists });
                    });
                }
            }
            ManualChange::DeleteKubernetesNodes(pids) => {
                self.delete_kubernetes_nodes(moment.now, &pids);
            }
            ManualChange::RegisterKubernetesNodes(pids) => {
                self.register_kubernetes_nodes(moment.now, &pids, out);
            }
        }
    }
}

impl Process for Kubernetes {
    fn name(&self) -> &'static str {
        "kubernetes"
    }

    fn start(&mut self, moment: Moment<'_>, out: &mut Outbox) {
        self.make_all(moment, out);
    }

    fn take(&mut self, moment: Moment<'_>, arrivals: Vec<Arrival>, out: &mut Outbox) {
        for arrival in arrivals {
            match arrival {
                Arrival::Wake => self.make_due(moment, out),
                Arrival::Asked(exchange_id, Ask::Api(request)) => {
                    let reply = self.asked(moment, *request, out);
                    out.send.push(Parcel::Answer(exchange_id, Answer::Api(Box::new(reply))));
                }
                Arrival::Kubelet(pid, report) => self.handle_report(moment, pid, report, out),
                _ => {}
            }
        }
    }

    fn wake_at(&self) -> Option<Duration> {
        self.pods.iter().filter_map(|slot| slot.due).min()
    }

    fn kubernetes(&mut self) -> Option<&mut Kubernetes> {
        Some(self)
    }
}

fn new_set(rack: usize, replicas: u32) -> Set {
    let set = observed::new_set(&set_name(rack), replicas);
    Set { template_hash: FIRST_TEMPLATE.into(), owner: None, ..set }
}

/// The time on the clocks of Kubernetes, which are exact.
fn time(now: Duration) -> Timestamp {
    Timestamp::from_microsecond(Clock::exact().now(now, now).wall.0)
        .unwrap_or(Timestamp::UNIX_EPOCH)
}
