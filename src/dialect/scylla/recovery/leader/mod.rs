//! The procedure with the setting `recovery_leader`: its choices, and how far it has come. The answers
//! of the survivors show that, so the plan can be made anew at any point. [`steps`] lists what is left.

pub(crate) mod give_up;
pub(super) mod jump;
mod refill;
pub(super) mod stall;
mod steps;

use super::{
    Procedure, RecoveryInput, RecoveryPlan, exposure,
    losses::{self, Location},
    names, names_of_the_lost,
    refusal::{Refusal, no_view},
    survivors::{self, RecoveryStage, Survivor},
};
use crate::{
    dialect::scylla::{
        cluster::{
            answer::ReadFailure,
            facts::{Member, Migration},
            jump::Target,
            liveness::{Liveness, Views},
            placement::{AUTH, INTERNAL, Replication, WHOLE_CLUSTER},
            quorum::created,
            release::Behavior,
            states::Standing,
        },
        procedure::writes::REPLACE_KEY,
    },
    model::{
        finding::RefusalCode,
        journal::{Fate, LeaderPlan},
        observe::HostId,
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Returns the survivor that must lead: the one with the highest commit index and the newest
/// history. `None` if no survivor has both, because a node is still applying its log.
pub(super) fn choose<'a>(survivors: &'a [Survivor<'a>]) -> Option<&'a Survivor<'a>> {
    let history = |node: &Survivor<'_>| node.details.history.and_then(created);
    let index = |node: &Survivor<'_>| node.details.committed.get(&node.facts.group?).copied();
    let is_named = |node: &Survivor<'_>| {
        survivors.iter().any(|other| other.facts.recovery_leader == Some(node.facts.host_id))
    };
    let best = survivors.iter().rev().max_by_key(|it| (index(it), history(it), is_named(it)))?;
    survivors.iter().all(|other| history(other) <= history(best)).then_some(best)
}

/// Fails while the leader of the recovery that is under way does not answer. The other nodes would
/// give a wrong picture of the recovery.
pub(super) fn is_present(
    input: &RecoveryInput,
    survivors: &[Survivor<'_>],
) -> Result<(), Vec<Refusal>> {
    let leader = input.begun.as_ref().and_then(|begun| Some(begun.led.as_ref()?.leader.0));
    let is_away = |host: &Uuid| {
        !input.lost.contains(host) && survivors.iter().all(|it| it.facts.host_id != *host)
    };
    let Some(leader) = leader.filter(is_away) else { return Ok(()) };
    let name = input.nodes.iter().find(|node| node.host_id == Some(leader));
    let name = name.map_or_else(|| leader.to_string(), |node| node.name.clone());
    let message = "The leader of the recovery does not answer. Start it, or wait until it has \
                   started. If it is lost, too, declare that.";
    Err(vec![Refusal::new(RefusalCode::SurvivorStarting, vec![name], message)])
}

/// A recovery, before its first write or after it.
pub(super) struct LeaderRecovery<'a> {
    input: &'a RecoveryInput,
    survivors: &'a [Survivor<'a>],
    leader: &'a Survivor<'a>,
    /// The former group 0. Nil if no survivor has a trace of it left.
    former: Uuid,
    /// The release with which the survivors rejoin, unless each keeps its own.
    jump: Option<Target>,
}

impl<'a> LeaderRecovery<'a> {
    /// Returns the recovery that would begin now.
    pub fn new(
        input: &'a RecoveryInput,
        survivors: &'a [Survivor<'a>],
        jump: Option<Target>,
    ) -> Option<Self> {
        let leader = choose(survivors)?;
        Some(Self { input, survivors, leader, former: leader.facts.group?, jump })
    }

    /// Returns the recovery in which a survivor has forgotten the former group 0, if there is one.
    pub fn begun(
        input: &'a RecoveryInput,
        survivors: &'a [Survivor<'a>],
        jump: Option<Target>,
    ) -> Option<Self> {
        let of = |host: Uuid| survivors.iter().find(|node| node.facts.host_id == host);
        if let Some((begun, led)) = input.begun.as_ref().and_then(|it| Some((it, it.led.as_ref()?)))
            && !input.lost.contains(&led.leader.0)
        {
            let (leader, former) = (of(led.leader.0)?, begun.group.0);
            let has_left = survivors.iter().any(|node| node.facts.group != Some(former));
            return has_left.then_some(Self { input, survivors, leader, former, jump });
        }
        let is_on_raft = |node: &Survivor<'_>| {
            node.facts.stored_topology == Migration::Raft
                && (node.facts.schema == Migration::Raft || node.facts.has_interrupted_join())
        };
        let knows_leader =
            jump.is_some() || survivors.iter().any(|node| node.facts.has(Behavior::RecoveryLeader));
        if input.lost.is_empty() || !knows_leader || !survivors.iter().all(is_on_raft) {
            return None;
        }
        let is_new = |node: &&Survivor<'_>| node.reached == RecoveryStage::Joined;
        let named = survivors.iter().find_map(|node| of(node.facts.recovery_leader?));
        let joined = survivors.iter().find(is_new);
        // A survivor stores the id of the new group before it learns the members.
        let present = joined.and_then(|node| node.facts.group);
        let mut groups = survivors.iter().filter(|it| !is_new(it)).filter_map(|it| it.facts.group);
        let in_former = groups.find(|group| Some(*group) != present);
        let former = in_former.or_else(|| former_log(survivors, present));
        // A process shows the setting only once it has read its file again.
        let position = |node: &&Survivor<'_>| {
            let index = former.and_then(|former| node.details.committed.get(&former)).copied();
            (index, node.details.history.and_then(created), node.facts.group.is_none())
        };
        let furthest =
            survivors.iter().rev().max_by_key(position).filter(|it| it.facts.group.is_none());
        let leader = named.or(joined).or(furthest)?;
        let is_unfinished = named.is_some()
            || former.is_some()
            || !leader.facts.in_topology.is_disjoint(&input.lost);
        let has_left = survivors.iter().any(|node| is_new(&node) || node.facts.group.is_none());
        (has_left && is_unfinished).then(|| Self {
            input,
            survivors,
            leader,
            former: former.unwrap_or_default(),
            jump,
        })
    }

    /// Returns the new group 0, once the leader has founded it.
    fn new_group(&self) -> Option<Uuid> {
        self.leader.facts.group.filter(|group| *group != self.former)
    }

    fn has_joined(&self, node: &Survivor<'_>) -> bool {
        self.new_group().is_some()
            && node.facts.group == self.new_group()
            && self.leader.facts.in_group().any(|host| *host == node.facts.host_id)
    }

    /// Returns the members that are not lost, but do not answer.
    fn silent(&self) -> Vec<(Uuid, String)> {
        let answers = |host| self.survivors.iter().any(|node| node.facts.host_id == host);
        let members = self.leader.facts.members.iter();
        let name = |it: &Member, host: Uuid| {
            if it.peer.is_unspecified() { host.to_string() } else { it.peer.to_string() }
        };
        let members = members.filter_map(|it| Some((it.host_id?, name(it, it.host_id?))));
        members.filter(|(host, _)| !self.input.lost.contains(host) && !answers(*host)).collect()
    }

    /// Returns the reasons for which a recovery that has begun must not go on now.
    pub fn refusals(&self) -> Vec<Refusal> {
        let mut refusals = Vec::new();
        let views = Views::of(self.survivors.iter().map(|node| node.facts));
        let lives = |host: &&Uuid| {
            let mut nodes = self.input.nodes.iter();
            views.liveness(**host) == Liveness::Alive
                || nodes.any(|it| it.host_id == Some(**host) && it.answer.is_ok())
        };
        let way_back =
            self.leader.facts.group.is_none().then(|| format!(" {}", steps::undo(self.former)));
        let way_back = way_back.unwrap_or_default();
        let alive: Vec<_> = self.input.lost.iter().filter(lives).map(Uuid::to_string).collect();
        if !alive.is_empty() {
            let message = format!(
                "This host is declared lost, but answers or is seen up. It would take writes that \
                 the cluster never sees. Switch it off, and keep it off.{way_back}"
            );
            refusals.push(Refusal::new(RefusalCode::LostNodeAlive, alive, message));
        }
        // Once the new group exists, ScyllaDB itself refuses to exclude or remove a host that lives.
        let is_unknown = |host: &&Uuid| {
            views.liveness(**host) == Liveness::Unknown && self.leader.facts.admits(**host)
        };
        let unknown: Vec<_> =
            self.input.lost.iter().filter(is_unknown).map(Uuid::to_string).collect();
        if !unknown.is_empty() && self.new_group().is_none() && !self.input.is_assumed_down {
            let refusal = no_view(unknown);
            refusals.push(Refusal { message: refusal.message + &way_back, ..refusal });
        }
        let is_third = |node: &&Survivor<'_>| {
            node.facts.group.is_some_and(|it| it != self.former && Some(it) != self.new_group())
        };
        let apart = names(self.survivors.iter().filter(is_third));
        if !apart.is_empty() {
            let message = "The survivor is neither in the former group 0 nor in the leader's. Do \
                           not restart any node, and ask ScyllaDB's support.";
            refusals.push(Refusal::new(RefusalCode::GroupsDiffer, apart, message));
        }
        // A replacement is silent for hours. It is in the new group 0, or about to join it.
        let facts = self.leader.facts;
        let is_new = |host: &Uuid| {
            (self.new_group().is_some() && facts.in_group().any(|it| it == host))
                || facts.members.iter().any(|it| {
                    it.host_id == Some(*host)
                        && it.standing() != Standing::Normal
                        && it.standing() != Standing::Shutdown
                })
        };
        let away = self.silent().into_iter().filter(|(host, _)| !is_new(host));
        let away: Vec<_> = away.map(|(host, address)| format!("{host} ({address})")).collect();
        if !away.is_empty() {
            let message = "A recovery is under way, and this survivor does not answer. Start it. \
                           If it has forgotten its group 0, it starts only with recovery_leader \
                           in scylla.yaml, and only while that leader runs. If it is lost, too, \
                           declare that.";
            refusals.push(Refusal::new(RefusalCode::SurvivorStarting, away, message));
        }
        refusals.extend(match self.jump {
            None => super::jump::forgotten(self.survivors, self.input.is_in_pods),
            Some(target) => {
                let is_due = self.survivors.iter().any(|node| self.jumps(node));
                super::jump::refusal(target, self.survivors).filter(|_| is_due)
            }
        });
        let restarts = self
            .survivors
            .iter()
            .any(|node| !self.has_joined(node) || node.facts.recovery_leader.is_some());
        let is_of_restarts = |code| {
            matches!(
                code,
                RefusalCode::TemplatePending | RefusalCode::OrderedPods | RefusalCode::NoSeed
            )
        };
        refusals.extend(
            self.input.obstacles.iter().filter(|it| restarts || !is_of_restarts(it.code)).cloned(),
        );
        refusals
    }

    /// Returns the plan. Once a recovery has begun, its choices and its loss are those of the journal.
    pub fn plan(&self, has_begun: bool) -> RecoveryPlan {
        let (input, leader) = (self.input, self.leader);
        let known = survivors::members(self.survivors);
        let address =
            |host: &Uuid| known.get(host).map_or_else(|| host.to_string(), |at| at.address.clone());
        let lost: BTreeMap<_, _> = input.lost.iter().map(|host| (*host, address(host))).collect();
        let mut owners = known.clone();
        owners.retain(|host, _| !leader.details.without_tokens.contains(host));
        let begun = input.begun.as_ref();
        let frozen = begun.filter(|_| has_begun).and_then(|it| it.led.clone());
        let frozen = frozen.filter(|led| led.fates.keys().map(|host| &host.0).eq(&input.lost));
        // A host that was to be removed can still be replaced, and a data centre can still be given up.
        let is_given_up = |host: &HostId| {
            begun.is_some_and(|it| it.replacements().is_empty())
                && give_up::lost_place(self.survivors, &input.lost, host.0).is_some()
                && self.choices(&lost, &owners).fates.get(host).is_some_and(|it| !it.is_replaced)
        };
        let is_changed = |(host, fate): (&HostId, &Fate)| {
            leader.facts.in_topology.contains(&host.0)
                && if fate.is_replaced {
                    !input.is_in_pods && is_given_up(host)
                } else {
                    input.to_replace.contains(&host.0)
                }
        };
        let frozen = frozen.filter(|led| !led.fates.iter().any(is_changed));
        // The first replacement or removal overwrites the evidence.
        let is_intact = input.lost.is_subset(&leader.facts.in_topology);
        let now = || {
            Some(exposure::of(survivors::placement(self.survivors, leader)?, &known, &input.lost))
        };
        let data = match begun.and_then(|it| it.loss.clone()) {
            stored if frozen.is_some() => stored,
            _ if is_intact => now(),
            // A further host is lost.
            stored => stored.zip(now()).map(|(earlier, now)| exposure::merged(earlier, now)),
        };
        let led = frozen.unwrap_or_else(|| self.choices(&lost, &owners));
        let mut keyspaces = leader.details.keyspaces.clone();
        // Every node has the roles, so this keyspace is not used.
        keyspaces.remove("system_auth");
        RecoveryPlan {
            procedure: Procedure::RecoveryLeader,
            group: Some(self.former),
            losses: if is_intact {
                losses::of(&keyspaces, &owners, &input.lost)
            } else {
                Vec::new()
            },
            steps: self.steps(&led),
            afterwards: afterwards(data.as_deref(), &led, input.skips_repair),
            strangers: strangers(input, &led),
            lost,
            led: Some(led),
            data,
            completion: None,
            later_steps: Vec::new(),
        }
    }

    fn choices(
        &self,
        lost: &BTreeMap<Uuid, String>,
        owners: &BTreeMap<Uuid, Location>,
    ) -> LeaderPlan {
        let (input, details) = (self.input, self.leader.details);
        let living: Vec<_> = owners
            .iter()
            .filter(|(host, _)| !input.lost.contains(host))
            .map(|(_, at)| at)
            .collect();
        let fate = |(host, node): (&Uuid, String)| {
            // ScyllaDB gives its own keyspaces three replicas in a cluster of any size. They keep no data centre alive.
            let is_deserted = give_up::lost_place(self.survivors, &input.lost, *host).is_some();
            let counts = |name: &str, it: &Replication| {
                !(is_deserted
                    && (name == AUTH
                        || (INTERNAL.contains(&name) && it.0.contains_key(WHOLE_CLUSTER))))
            };
            let is_needed = owners.get(host).is_some_and(|own| {
                details.keyspaces.iter().any(|(name, it)| {
                    counts(name, it) && !it.fits_without(own, details.has_tablets, &living)
                })
            });
            let earlier =
                input.begun.as_ref().and_then(|it| it.led.as_ref()?.fates.get(&HostId(*host)));
            if let Some(fate) = earlier.filter(|_| !self.leader.facts.in_topology.contains(host)) {
                return (HostId(*host), fate.clone());
            }
            let claims = input.claims.get(host).cloned().unwrap_or_default();
            // A StatefulSet keeps the pod of a removed host, so that pod may as well get a node.
            (
                HostId(*host),
                Fate {
                    node,
                    is_replaced: is_needed || input.is_in_pods || input.to_replace.contains(host),
                    claims,
                },
            )
        };
        let fates = lost.keys().zip(names_of_the_lost(input)).map(fate).collect();
        LeaderPlan { leader: HostId(self.leader.facts.host_id), fates }
    }
}

fn strangers(input: &RecoveryInput, led: &LeaderPlan) -> Vec<String> {
    let all =
        input.nodes.iter().filter(|it| matches!(it.answer, Err(ReadFailure::Stranger { .. })));
    all.map(|it| it.name.clone())
        .filter(|name| led.fates.values().any(|it| it.is_replaced && it.node == *name))
        .collect()
}

/// Returns the group whose log the survivors keep beside that of their present one, if there is
/// exactly one, and it is older.
fn former_log(survivors: &[Survivor<'_>], present: Option<Uuid>) -> Option<Uuid> {
    let logs = survivors.iter().flat_map(|node| node.details.committed.keys().copied());
    let others: BTreeSet<_> = logs.filter(|group| Some(*group) != present).collect();
    let is_older = |group: &Uuid| present.is_none_or(|present| created(*group) < created(present));
    others.first().copied().filter(|group| others.len() == 1 && is_older(group))
}

/// Returns the work that remains after the last step.
pub(crate) fn afterwards(
    loss: Option<&[crate::model::journal::TableLoss]>,
    led: &LeaderPlan,
    skips_repair: bool,
) -> Vec<String> {
    let unknown = || vec!["Restore from a backup the data whose replicas were all lost.".into()];
    let mut left = loss.map_or_else(unknown, exposure::to_restore);
    if led.fates.values().any(|fate| !fate.is_replaced) {
        left.push(
            "Add a new node with an empty disk for each one that was removed, if you need it."
                .into(),
        );
    }
    if skips_repair {
        left.push(
            "Repair all data now: nodetool cluster repair, and nodetool repair -pr on each node, \
             or ScyllaDB Manager."
                .into(),
        );
    }
    let machines: Vec<_> =
        led.fates.values().filter(|it| it.node.parse::<std::net::IpAddr>().is_ok()).collect();
    if machines.iter().any(|it| it.is_replaced) {
        left.push(format!(
            "Remove {REPLACE_KEY} from scylla.yaml of each new node. A seed does not start with \
             it."
        ));
    }
    if !machines.is_empty() {
        let addresses: Vec<_> = machines.iter().map(|it| it.node.as_str()).collect();
        left.push(format!(
            "In scylla.yaml of every node, take these out of seeds unless a new node has the \
             address: {}.",
            addresses.join(", ")
        ));
    }
    left.push("Never start a lost node with its old disk.".into());
    left
}
