//! Makes the plan of a recovery with `recovery_leader`: the fate of each lost host, the loss, and the
//! work that is left afterwards.

use super::{LeaderRecovery, give_up};
use crate::{
    observation::HostId,
    scylla::{
        cluster::view::View,
        facts::{
            answer::ReadFailure,
            placement::{AUTH, INTERNAL, Location, Replication, WHOLE_CLUSTER},
        },
        procedure::{pods::is_pod, writes::REPLACE_KEY},
        recovery::{Procedure, RecoveryPlan, Situation, exposure, losses, survivors},
    },
    stored::journal::{Fate, LeaderPlan, Mark, RecoveryState, TableLoss},
    text::listed,
};
use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};
use uuid::Uuid;

const TIDY: &str =
    "Take replace_node_first_boot and the lost seeds out of scylla.yaml on every node";

/// The servers whose `scylla.yaml` a person must tidy.
pub(crate) enum Files {
    All,
    Of(Vec<String>),
}

impl Files {
    pub fn after(recovery: &RecoveryState) -> Self {
        let mut nodes = Vec::new();
        let mut was_tried = false;

        for mark in recovery.marks() {
            was_tried |= matches!(mark, Mark::Tidied { .. } | Mark::Untidied { .. });
            if let Mark::Untidied { node } = mark {
                nodes.push(node.clone());
            }
        }

        if was_tried { Self::Of(nodes) } else { Self::All }
    }
}

impl LeaderRecovery<'_> {
    /// Returns the plan. Once a recovery has begun, its choices and its loss are those of the journal.
    pub fn plan(&self, has_begun: bool) -> RecoveryPlan {
        let situation = self.situation;
        let members = survivors::members(self.survivors);
        let mut owners = members.clone();
        owners.retain(|host, _| !self.leader.details.without_tokens.contains(host));

        let approved = if has_begun { self.approved_choices(&owners) } else { None };
        let data = self.loss(&members, approved.is_some());
        let led = approved.unwrap_or_else(|| self.choices(&owners));

        // Every node has the roles, so this keyspace is not used.
        let mut keyspaces = self.leader.details.keyspaces.clone();
        keyspaces.remove(AUTH);
        let losses = if self.is_intact() {
            losses::of(&keyspaces, &owners, &situation.lost)
        } else {
            Vec::new()
        };

        let is_tidied = situation.options.is_carried_out && !situation.supervisor.shares_settings;
        let files = if is_tidied { Files::Of(Vec::new()) } else { Files::All };
        let mut afterwards =
            afterwards(data.as_deref(), &led, situation.options.skips_repair, &files);
        afterwards.extend(situation.manual_tablet_repair());

        RecoveryPlan {
            procedure: Procedure::RecoveryLeader,
            group: Some(self.former),
            losses,
            steps: if self.keeps_group { self.steps_for_minority(&led) } else { self.steps(&led) },
            afterwards,
            strangers: strangers(situation, &led),
            lost: situation
                .lost
                .iter()
                .map(|host| (*host, survivors::address(&members, *host)))
                .collect(),
            led: Some(led),
            data,
            completion: None,
            dropped: self.dropped(),
            later_steps: is_tidied.then(|| TIDY.into()).into_iter().collect(),
        }
    }

    /// Whether no replacement or removal has overwritten the evidence of the loss.
    fn is_intact(&self) -> bool {
        self.situation.lost.iter().all(|host| self.is_member(*host))
    }

    /// Returns the choices of the journal, unless the user has changed one.
    fn approved_choices(&self, owners: &BTreeMap<Uuid, Location>) -> Option<LeaderPlan> {
        let situation = self.situation;
        let begun = self.journal()?;
        let led = begun.led.as_ref()?;
        if !led.fates.keys().map(|host| &host.0).eq(&situation.lost) {
            return None;
        }

        // A host that was to be removed can still be replaced. The reverse ends with the first replacement.
        let present = LazyCell::new(|| self.choices(owners));
        let is_given_up = |host: &HostId| {
            !situation.supervisor.keeps_places
                && !begun.has_begun_replacements()
                && present.fates.get(host).is_some_and(|fate| !fate.is_replaced)
        };
        let is_changed = |(host, fate): (&HostId, &Fate)| {
            if fate.is_replaced {
                is_given_up(host)
            } else {
                situation.options.to_replace.contains(&host.0)
            }
        };

        let mut open = led.fates.iter().filter(|(host, _)| self.is_member(host.0));
        (!open.any(is_changed)).then(|| led.clone())
    }

    fn loss(
        &self,
        members: &BTreeMap<Uuid, Location>,
        is_approved: bool,
    ) -> Option<Vec<TableLoss>> {
        let stored = self.journal().and_then(|begun| begun.loss.clone());
        if is_approved {
            return stored;
        }

        // In a group that works, the history of the leader is seldom that of the last reading.
        let placement = if self.keeps_group {
            self.placement()?
        } else {
            survivors::placement(self.survivors, self.leader)?
        };

        let present = exposure::of(placement, members, &self.situation.lost);
        if self.is_intact() || (self.keeps_group && stored.is_none()) {
            return Some(present);
        }

        // A further host is lost.
        Some(exposure::merged(stored?, present))
    }

    /// `owners` are the members that store data.
    fn choices(&self, owners: &BTreeMap<Uuid, Location>) -> LeaderPlan {
        let situation = self.situation;
        let living: Vec<_> = owners
            .iter()
            .filter(|(host, _)| !situation.lost.contains(host))
            .map(|(_, place)| place)
            .collect();
        let approved = self.journal().and_then(|begun| begun.led.as_ref());
        let deserted = give_up::lost_places(self.survivors, &situation.lost);
        let mut fates = BTreeMap::new();

        // During a migration to tablets, ScyllaDB supports a replacement, but no removal.
        let is_migrating =
            View::of(situation.cluster_facts).is_some_and(|view| view.migration().is_some());

        for (&host, node) in situation.lost.iter().zip(situation.names_of_the_lost()) {
            let earlier = approved.and_then(|led| led.fates.get(&HostId(host)));
            if let Some(fate) = earlier
                && !self.is_member(host)
            {
                fates.insert(HostId(host), fate.clone());
                continue;
            }

            // Beside a living majority, a member without a pod is what a scale-down has left.
            let has_place =
                situation.supervisor.keeps_places && (!self.keeps_group || is_pod(&node));
            let is_replaced = has_place
                || is_migrating
                || situation.options.to_replace.contains(&host)
                || owners.get(&host).is_some_and(|place| {
                    self.is_needed(place, deserted.contains_key(&host), &living)
                });
            let pvcs = situation.pvcs.get(&host).cloned().unwrap_or_default();
            fates.insert(HostId(host), Fate { node, is_replaced, pvcs });
        }

        LeaderPlan { leader: HostId(self.leader.facts.host_id), fates }
    }

    /// Whether a keyspace would lack a node or a rack without a host at this place. `is_deserted` says
    /// that its whole data centre is lost.
    fn is_needed(&self, place: &Location, is_deserted: bool, living: &[&Location]) -> bool {
        let details = self.leader.details;

        // ScyllaDB gives its own keyspaces three replicas in a cluster of any size. They keep no data centre alive.
        let is_of_server = |name: &str, replication: &Replication| {
            name == AUTH || (INTERNAL.contains(&name) && replication.0.contains_key(WHOLE_CLUSTER))
        };

        details.keyspaces.iter().any(|(name, replication)| {
            let is_exempt = is_deserted && is_of_server(name, replication);
            !is_exempt && !replication.fits_without(place, details.has_tablets, living)
        })
    }
}

/// Returns the lost nodes to replace, in whose place a node of another cluster runs.
fn strangers(situation: &Situation<'_>, led: &LeaderPlan) -> Vec<String> {
    let is_replaced =
        |name: &String| led.fates.values().any(|fate| fate.is_replaced && fate.node == *name);
    let nodes = situation
        .nodes
        .iter()
        .filter(|node| matches!(node.answer, Err(ReadFailure::Stranger { .. })));

    nodes.map(|node| node.name.clone()).filter(is_replaced).collect()
}

/// Returns the work that remains after the last step.
pub(crate) fn afterwards(
    loss: Option<&[TableLoss]>,
    led: &LeaderPlan,
    skips_repair: bool,
    files: &Files,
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

    match files {
        Files::All => left.extend(to_tidy(led, "every node")),
        Files::Of(nodes) if nodes.is_empty() => {}
        Files::Of(nodes) => left.extend(to_tidy(led, &listed(nodes))),
    }

    left.push("Never start a lost node with its old disk.".into());
    left
}

fn to_tidy(led: &LeaderPlan, nodes: &str) -> Option<String> {
    // A failed replacement has had the address of its lost host.
    let lost = led.fates.values().map(|fate| fate.node.as_str());
    let addresses: BTreeSet<_> = lost.filter(|node| node.parse::<IpAddr>().is_ok()).collect();

    (!addresses.is_empty()).then(|| {
        format!(
            "In scylla.yaml of {nodes}, remove any {REPLACE_KEY}, with which a seed does not \
             start. Take these out of seeds unless a new node has the address: {}.",
            Vec::from_iter(addresses).join(", ")
        )
    })
}
