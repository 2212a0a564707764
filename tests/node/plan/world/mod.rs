//! Simulates a minimal cluster for the planner's test scripts, which are called transcripts. Nodes
//! are plain values that only the commands of a transcript can change. The module `edit` implements
//! the commands for what people do. `happen` implements the commands for events on a node.
//! `recover` implements the effects of a recovery.

mod edit;
mod happen;
pub mod parts;
mod recover;

pub use parts::{host, known, new_node, new_pod, new_set, peer};

use group0_operator::testing::{
    crd::{ClusterRef, Dialect, Group0UpgradeSpec, Group0UpgradeStatus, Mode},
    group0_node::{NodeView, Observation, ObservedNode, Peer},
    observation::{GroupId, HostId, NodeName, Owner, Part, Pod, Procedure, Set},
    plan::Plan,
    reconcile::{audit::audit, status},
    stored::journal::{Action, FailedAction, Intent, Journal},
};
use group0_testkit::observed::{observation, plan};
use k8s_openapi::{
    apimachinery::pkg::apis::meta::v1::Time,
    jiff::{SignedDuration, Timestamp},
};
use std::{collections::BTreeMap, fmt::Write as _};

const GROUP: GroupId = GroupId::of(0x600);

pub struct World {
    spec: Group0UpgradeSpec,
    seen: Observation,
    journal: Journal,
    now: Timestamp,
    planned: Vec<Action>,
    status: Group0UpgradeStatus,
    /// The last status of each node that does not answer now.
    silenced: BTreeMap<String, ObservedNode>,
    /// The last status of each node whose pod was recreated after the upgrade.
    disks: BTreeMap<String, ObservedNode>,
}

impl Default for World {
    fn default() -> Self {
        let cluster_ref = ClusterRef::new(vec!["db".into()]);
        let seen = observation(new_set("db", 0), BTreeMap::new());
        Self {
            spec: Group0UpgradeSpec::new_for(cluster_ref),
            seen: Observation { budgets: known(vec!["db".into()]), ..seen },
            journal: Journal { epoch: 1, ..Journal::begin("run".into(), Timestamp::UNIX_EPOCH) },
            now: Timestamp::UNIX_EPOCH,
            planned: Vec::new(),
            status: Group0UpgradeStatus::default(),
            silenced: BTreeMap::new(),
            disks: BTreeMap::new(),
        }
    }
}

impl World {
    /// Carries out one command and returns what it prints.
    pub fn obey(&mut self, command: &str) -> String {
        let words: Vec<&str> = command.split_whitespace().collect();
        match words.as_slice() {
            ["cluster", counts @ ..] => {
                self.cluster(
                    &counts.iter().map(|count| count.parse().unwrap()).collect::<Vec<_>>(),
                );
            }
            ["plan"] => return self.plan(false),
            ["outlook"] => return self.plan(true),
            ["do"] => self.perform(),
            ["do-first"] => {
                self.planned.truncate(1);
                self.perform();
            }
            ["refused", why @ ..] => self.refuse(&why.join(" ")),
            ["run"] => return self.run(),
            ["until", step @ ..] => self.until(&step.join(" ")),
            ["amnesia"] => self.forget(),
            ["status"] => return self.tell(),
            ["roll"] => self.roll(),
            ["form"] => self.form(),
            ["finish"] => self.finish(),
            ["reform"] => self.reform(),
            ["approve"] => self.approve(),
            ["recovery"] => return self.tell_of_recovery(),
            ["at", time] => self.now = time.parse().unwrap(),
            ["advance", seconds] => self.now += SignedDuration::from_secs(seconds.parse().unwrap()),
            ["spec", field, value @ ..] => self.edit(field, &value.join(" ")),
            ["epoch", epoch] => self.journal.epoch = epoch.parse().unwrap(),
            ["intent", epoch] => self.intend(epoch.parse().unwrap()),
            ["set", name, field, value @ ..] => self.change_set(name, field, &value.join(" ")),
            ["budgets", budgets @ ..] => {
                self.seen.budgets = known(budgets.iter().map(|name| (*name).to_owned()).collect());
            }
            ["unread-budgets", why] => self.seen.budgets = Part::Unknown((*why).into()),
            ["runs-scylla", set] => {
                self.seen.environment.other_database = Some(((*set).into(), Dialect::ScyllaDb));
            }
            ["foreign", node] => drop(self.node(node).peers.insert(HostId::of(0xf), peer(1))),
            [verb, node, rest @ ..] => self.happen(verb, node, rest),
            other => panic!("unknown command {other:?}"),
        }
        String::new()
    }

    /// Begins another run on another cluster, with one rack for each count of pods. Only the time
    /// stays the same.
    fn cluster(&mut self, counts: &[u32]) {
        *self = Self { now: self.now, ..Self::default() };
        let set =
            |rack: usize| if counts.len() == 1 { "db".to_owned() } else { format!("rack{rack}") };
        let all = counts
            .iter()
            .enumerate()
            .flat_map(|(rack, count)| (0..*count).map(move |ordinal| (rack, ordinal)));
        let names: Vec<_> =
            all.map(|(rack, ordinal)| NodeName::new(rack, &set(rack), ordinal)).collect();
        self.spec.cluster_ref.stateful_sets = (0..counts.len()).map(set).collect();
        self.seen.sets = counts
            .iter()
            .enumerate()
            .map(|(rack, count)| known(new_set(&set(rack), *count)))
            .collect();
        for name in &names {
            let peers = names
                .iter()
                .filter(|other| *other != name)
                .map(|other| (host(other), peer(1)))
                .collect();
            let view = NodeView {
                pod: known(new_pod(1, false, self.now)),
                node: known(new_node(name, peers)),
            };
            self.seen.nodes.insert(name.clone(), view);
        }
    }

    fn plan(&mut self, with_outlook: bool) -> String {
        let plan = plan(&self.spec, &self.seen, &self.journal, self.now);
        let violations = audit(&self.spec, &self.seen, &self.journal, &plan, self.now);
        self.status = status::render(&plan, &self.seen, &self.status, self.now);
        let before =
            self.journal.recovery.as_ref().map(|recovery| (recovery.plan.number, recovery.step));
        let Plan { actions, journal, report, reconcile_at, new_epoch, new_run } = plan;
        let mut text = format!(
            "{}, reconcile again in {} s\n",
            report.phase,
            reconcile_at.duration_since(self.now).as_secs()
        );
        if self.journal.point_of_no_return_at != journal.point_of_no_return_at {
            text += "  journal: point of no return\n";
        }
        if let Some(stall) = &report.stall {
            writeln!(text, "  stall: {}: {}", stall.class, stall.evidence).unwrap();
        }
        let after = journal.recovery.as_ref().map(|recovery| (recovery.plan.number, recovery.step));
        if let Some((number, step)) = after.filter(|_| before != after) {
            writeln!(text, "  journal: plan {number}: {}", step.name()).unwrap();
        }
        text += &recover::news(self.journal.recovery.as_ref(), journal.recovery.as_ref());
        for action in &actions {
            writeln!(text, "  do: {action}{}", recover::ignored(action)).unwrap();
        }
        for why in &report.blockers {
            writeln!(text, "  wait: {}: {why}", why.code()).unwrap();
        }
        for line in report.outlook.iter().filter(|_| with_outlook) {
            writeln!(text, "  plan: {line}").unwrap();
        }
        for entry in
            journal.overridden.iter().filter(|entry| !self.journal.overridden.contains(entry))
        {
            writeln!(text, "  journal: overridden: {entry}").unwrap();
        }
        for violation in violations {
            writeln!(text, "  audit: {violation}").unwrap();
        }
        text += if new_epoch { "  a new epoch\n" } else { "" };
        text += if new_run { "  a new run\n" } else { "" };
        self.journal = if new_run { journal.next("next".into(), self.now) } else { journal };
        self.journal.epoch += u64::from(new_epoch);
        self.planned = actions;
        text
    }

    /// Refuses the first planned action. None of the planned actions takes place.
    fn refuse(&mut self, why: &str) {
        let first = std::mem::take(&mut self.planned).into_iter().next();
        self.journal.failed_action = first.map(|action| FailedAction {
            is_running: false,
            action: action.request(),
            error: why.into(),
        });
    }

    /// Runs the planner and carries out its actions, until it plans no further actions. Restarted
    /// nodes come back at once. Returns the output of every plan.
    fn run(&mut self) -> String {
        let mut text = String::new();
        for _ in 0..100 {
            text += &self.plan(false);
            let taken: Vec<_> = self.planned.iter().filter_map(Action::disrupts).cloned().collect();
            if self.planned.is_empty() {
                return text;
            }
            self.perform();
            for name in taken {
                self.up(&name.name);
            }
        }
        panic!("the planner still plans actions after 100 plans:\n{text}");
    }

    /// Runs the planner and carries out its actions. Stops when the planner reports the given
    /// blocker, or just before it would carry out the given action. `next` is the blocker's code,
    /// or the action's name, optionally followed by a node's name. Prints nothing.
    fn until(&mut self, next: &str) {
        let is_next = |action: &Action| {
            let node = action.pod().map_or("", |pod| pod.name.as_str());
            format!("{} {node}", action.verb()).starts_with(next)
        };
        for _ in 0..100 {
            let text = self.plan(false);
            if self.status.blocked_by == next {
                return;
            }
            assert!(!self.planned.is_empty(), "nothing is done any more:\n{text}");
            if self.planned.iter().any(is_next) {
                return;
            }
            let taken: Vec<_> = self.planned.iter().filter_map(Action::disrupts).cloned().collect();
            self.perform();
            for name in taken {
                self.up(&name.name);
            }
        }
        panic!("{next} is never planned");
    }

    /// The object was deleted and created again, so its status is lost.
    fn forget(&mut self) {
        self.journal =
            Journal { epoch: self.journal.epoch + 1, ..Journal::begin("again".into(), self.now) };
        self.status = Group0UpgradeStatus::default();
    }

    /// Carries out the planned actions. The node of a recreated pod does not answer until the
    /// command `up`.
    fn perform(&mut self) {
        for action in std::mem::take(&mut self.planned) {
            match action {
                Action::Own { set, .. } => {
                    self.set(&set).owner = Some(Owner { uid: "own-uid".into(), exists: true });
                }
                Action::Disown { set, .. } => self.set(&set).owner = None,
                Action::TouchSet { set, .. } => self.set(&set).version += 1,
                Action::TouchPod { node, .. } => self.pod(&node.name).version += 1,
                Action::SetTemplate { set, flag, .. } => {
                    (self.set(&set).flag, self.set(&set).hold) = (flag, flag);
                    self.set(&set).version += 1;
                }
                Action::ClaimEpoch { node } => self.node(&node.name).epoch = self.journal.epoch,
                Action::Backup { node } => {
                    self.journal.nodes.get_mut(&node).unwrap().backed_up = true;
                }
                Action::Recreate { node, .. } if self.journal.completed_at.is_some() => {
                    self.keep_disk(&node.name);
                    self.remake(&node.name);
                }
                Action::Recreate { node, .. } => self.remake(&node.name),
                Action::Restart { node, .. } => self.restart(&node.name),
                Action::Proceed { node } => self.node(&node.name).proceed = true,
                Action::RetryUpgrade { node } => self.node(&node.name).procedure = Procedure::Idle,
                Action::Recover { node, plan, verb } => self.recover(&node.name, plan, verb),
                Action::RemoveHost { node, host, .. } => self.remove_host(&node.name, host),
                Action::Replace { node, .. } => self.replace(&node),
                Action::UpgradeTopology { .. }
                | Action::RemoveForcedGossip { .. }
                | Action::EnableRaftSchema { .. }
                | Action::Maintain { .. }
                | Action::RecoverDatabase { .. } => {
                    panic!("these nodes have no such request")
                }
            }
        }
    }

    /// Lets the next node of this pod start as the member of group 0 that it is now.
    fn keep_disk(&mut self, name: &str) {
        if let Some(node) = self.view(name).node.known().cloned() {
            self.disks.insert(name.to_owned(), node);
        }
    }

    /// Recreates the pod from the current template. Its node does not answer yet.
    fn remake(&mut self, name: &str) {
        let name = self.name(name);
        let uid = self.pod(&name.name).uid.parse::<u64>().unwrap() + 1;
        let set = self.seen.sets[name.rack].known().unwrap().clone();
        let pod = Pod { template_hash: set.template_hash, ..new_pod(uid, set.flag, self.now) };
        self.view(&name.name).pod = known(pod);
        self.view(&name.name).node = Part::Unknown("connection refused".into());
    }

    /// Runs the upgrade up to the point of no return, and prints nothing.
    fn roll(&mut self) {
        let mode = std::mem::replace(&mut self.spec.mode, Mode::Supervised);
        self.run();
        self.spec.mode = mode;
    }

    /// Brings the cluster to the state right after the point of no return. Every node is then a
    /// voter of group 0, and is running its upgrade procedure.
    fn form(&mut self) {
        self.roll();
        self.plan(false);
        self.perform();
        let names: Vec<_> = self.seen.nodes.keys().map(|name| name.name.clone()).collect();
        for name in names {
            self.join(&name);
            self.happen("enabled", &name, &[]);
            self.happen("step", &name, &["join_group0"]);
        }
        self.plan(false);
    }

    /// The short form of status: what a user sees first, and which conditions are true.
    fn tell(&self) -> String {
        let status = &self.status;
        let conditions = status.conditions.iter().filter(|it| it.status == "True");
        let conditions: Vec<_> = conditions.map(|it| it.type_.as_str()).collect();
        let time = |time: &Option<Time>| time.as_ref().map_or("none".into(), |it| it.0.to_string());
        format!(
            "{} {}, deadline {}, eta {}\n  true: {}\n",
            status.phase,
            status.progress,
            time(&status.deadline_at),
            time(&status.eta),
            conditions.join(", ")
        )
    }

    /// Records the planned actions as intents of the operator with this epoch. Their outcome is
    /// unknown.
    fn intend(&mut self, epoch: u64) {
        for action in std::mem::take(&mut self.planned) {
            self.journal.intents.push(Intent { action, epoch, at: self.now });
        }
    }

    fn set(&mut self, name: &str) -> &mut Set {
        self.seen.sets.iter_mut().filter_map(known_mut).find(|set| set.name == name).unwrap()
    }

    fn name(&self, name: &str) -> NodeName {
        self.seen.nodes.keys().find(|known| known.name == name).unwrap().clone()
    }

    fn view(&mut self, name: &str) -> &mut NodeView {
        let name = self.name(name);
        self.seen.nodes.get_mut(&name).unwrap()
    }

    /// The nodes that answer.
    fn answering(&mut self) -> impl Iterator<Item = &mut ObservedNode> {
        self.seen.nodes.values_mut().filter_map(|view| known_mut(&mut view.node))
    }

    fn pod(&mut self, name: &str) -> &mut Pod {
        value(&mut self.view(name).pod)
    }

    fn node(&mut self, name: &str) -> &mut ObservedNode {
        value(&mut self.view(name).node)
    }

    fn peer(&mut self, name: &str, other: &str) -> &mut Peer {
        let other = host(&self.name(other));
        self.node(name).peers.get_mut(&other).unwrap()
    }
}

/// The value of a part that must be known.
pub fn value<T>(part: &mut Part<T>) -> &mut T {
    known_mut(part).expect("the part is known")
}

fn known_mut<T>(part: &mut Part<T>) -> Option<&mut T> {
    if let Part::Known { value, .. } = part { Some(value) } else { None }
}

/// Sets the age of an observation.
fn grow_old<T>(part: &mut Part<T>, seconds: &str) {
    if let Part::Known { age, .. } = part {
        *age = SignedDuration::from_secs(seconds.parse().unwrap());
    }
}
