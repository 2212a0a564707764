//! The steps that give the data its replicas back: replacements, removals and the repair. They take
//! hours, so each has its progress, and a sign that it has failed.

use super::{LeaderRecovery, UnresponsiveMember, stall};
use crate::{
    observation::HostId,
    plan::step_failure::StepFailure,
    scylla::{
        cluster::{
            liveness::{Liveness, Views},
            view::View,
        },
        facts::{
            node::Member,
            placement::{Location, Placement},
            states::Standing,
        },
        procedure::{
            pods,
            request::{NodeRequest, Request},
            writes::{IGNORE_KEY, REPLACE_KEY},
        },
        recovery::{
            steps::{RecoveryStep, StepKind},
            survivors::{self, Survivor},
            version_upgrade,
        },
    },
    stored::journal::{LeaderPlan, Mark},
    text::listed,
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

impl LeaderRecovery<'_> {
    pub(super) fn placement(&self) -> Option<&Placement> {
        self.all().find_map(|node| node.details.placement.as_deref())
    }

    /// Whether a lost host has left the topology, and every tablet.
    pub(super) fn is_gone(&self, host: Uuid) -> bool {
        let is_unnamed = !self.leader.details.has_tablets
            || self.placement().is_some_and(|placement| !placement.names(host));
        !self.is_member(host) && is_unnamed
    }

    pub(super) fn refill(&self, led: &LeaderPlan) -> [RecoveryStep; 4] {
        let mut hosts: Vec<_> = led.fates.iter().collect();
        // Pods may start only in the order of their ordinals.
        hosts.sort_by_key(|(_, fate)| (!fate.is_replaced, fate.node.len(), &fate.node));

        // Without the exclusion, each operation must be told of the lost hosts that are still members.
        let mut others = if self.can_exclude() { BTreeSet::new() } else { self.lost_members() };

        let mut replacements = self.refills(led);
        let mut removals = Vec::new();
        for (&HostId(host), fate) in hosts {
            others.remove(&host);

            if fate.is_replaced {
                replacements.extend(self.replacement(host, &fate.node, &others, led));
            } else {
                let request = Request::Remove { host, ignore: others.iter().copied().collect() };
                removals.push(self.order(self.leader.name, request, self.is_gone(host), led));
            }
        }
        replacements.extend(self.without_replace_key(led));

        let release = match version_upgrade::of_replacements(self.survivors, self.new_release) {
            Some(target) => format!(" with nodes of {target}"),
            None => String::new(),
        };
        let title = format!("Replace the lost nodes{release}, one after the other");
        let replace = RecoveryStep {
            left: self.tablets_left(led, true),
            step_failure: self.step_failure(),
            ..RecoveryStep::new(StepKind::ReplaceHosts, &title, &self.replacing(), replacements)
        };

        let title = "Remove the lost nodes that the cluster can do without";
        let remove = RecoveryStep {
            left: self.tablets_left(led, false),
            ..RecoveryStep::new(StepKind::RemoveHosts, title, &self.removing(led), removals)
        };

        [replace, remove, self.load(), self.repair(led)]
    }

    /// Whether a shared `scylla.yaml` tells this node which host it replaces.
    fn gets_key_from_file(&self, node: &str) -> bool {
        self.situation.supervisor.shares_settings && pods::is_pod(node)
    }

    /// Returns the orders that replace one host. The `others` are ignored meanwhile.
    fn replacement(
        &self,
        host: Uuid,
        node: &str,
        others: &BTreeSet<Uuid>,
        led: &LeaderPlan,
    ) -> Vec<NodeRequest> {
        let has_left = !self.is_member(host);
        let mut orders = Vec::new();

        // The key names one lost host after the other.
        if self.gets_key_from_file(node) {
            orders.extend(self.ignoring(node, others, has_left, led));

            let mut naming = self.order(
                node,
                Request::AddSetting(format!("{REPLACE_KEY}: {host}")),
                has_left,
                led,
            );
            naming.done &= has_left
                || self.file_has(node, REPLACE_KEY, Some(&host.to_string())) != Some(false);
            orders.push(naming);
        }

        let request = Request::Replace { host, ignore: others.iter().copied().collect() };
        orders.push(self.order(node, request, has_left, led));
        orders.push(self.rebuilt(host, led));
        orders
    }

    /// Returns the orders that take that key out again.
    fn without_replace_key(&self, led: &LeaderPlan) -> Vec<NodeRequest> {
        let replaced = led.fates.values().filter(|fate| fate.is_replaced).map(|fate| &fate.node);
        let pods: BTreeSet<_> = replaced.filter(|node| self.gets_key_from_file(node)).collect();

        let removal = |pod: &String| {
            let mut order = self.order(pod, Request::RemoveSetting(REPLACE_KEY.into()), false, led);
            order.done &= self.file_has(pod, REPLACE_KEY, None) != Some(false);
            order
        };
        pods.into_iter().map(removal).collect()
    }

    /// Counts the tablets that still name the replaced hosts, or the removed ones.
    fn tablets_left(&self, led: &LeaderPlan, is_replaced: bool) -> Option<(String, usize)> {
        if !self.leader.details.has_tablets {
            return None;
        }

        let placement = self.placement()?;
        let hosts = led.fates.iter().filter(|(_, fate)| fate.is_replaced == is_replaced);
        let count = hosts.map(|(host, _)| placement.tablets_on(host.0)).sum();

        let verb = if is_replaced { "rebuilt" } else { "copied" };
        Some((format!("replicas of tablets are {verb}"), count))
    }

    /// Returns the order that tells a new pod which other hosts are lost. The last one needs none.
    fn ignoring(
        &self,
        pod: &str,
        others: &BTreeSet<Uuid>,
        has_left: bool,
        led: &LeaderPlan,
    ) -> Option<NodeRequest> {
        if self.can_exclude() {
            return None;
        }

        let ids: Vec<_> = others.iter().map(Uuid::to_string).collect();
        let value = (!ids.is_empty()).then(|| ids.join(","));
        let request = match &value {
            Some(hosts) => Request::AddSetting(format!("{IGNORE_KEY}: {hosts}")),
            None => Request::RemoveSetting(IGNORE_KEY.into()),
        };

        let mut order = self.order(pod, request, has_left, led);
        order.done &= has_left || self.file_has(pod, IGNORE_KEY, value.as_deref()) != Some(false);
        Some(order)
    }

    /// Returns the reading that shows the end of a replacement. If its new node was lost, too, tablets name
    /// the first host until that node has a replacement.
    fn rebuilt(&self, host: Uuid, led: &LeaderPlan) -> NodeRequest {
        let facts = self.leader.facts;
        let is_orphaned = !self.is_member(host)
            && facts.in_group().any(|member| self.situation.lost.contains(member));
        let named = Request::Cql(vec![
            "SELECT keyspace_name, table_name, replicas FROM system.tablets".into(),
        ]);

        let is_stalled = !self.is_member(host) && !self.stalled().is_empty();
        let has_ended = self.is_gone(host) || is_orphaned || is_stalled;
        self.order(self.leader.name, named, has_ended && self.awaited().is_empty(), led)
    }

    fn stalled(&self) -> BTreeSet<Uuid> {
        match (self.journal(), self.placement()) {
            (Some(begun), Some(placement)) => {
                stall::awaiting_next_node(begun, self.leader.facts, placement)
            }
            _ => BTreeSet::new(),
        }
    }

    /// Returns the unresponsive members for which the next replacement waits.
    fn awaited(&self) -> Vec<UnresponsiveMember> {
        let mut unresponsive = self.unresponsive();
        if !unresponsive.is_empty() {
            let stalled = self.stalled();
            unresponsive.retain(|member| !stalled.contains(&member.host));
        }

        unresponsive
    }

    /// Only the views of the survivors show that a new node has ended. ScyllaDB rolls one back by itself
    /// until it is normal, and one whose tablets are rebuilt can start again.
    pub(super) fn step_failure(&self) -> Option<StepFailure> {
        let begun = self.journal()?;
        let facts = self.leader.facts;
        let views = Views::of(self.survivors.iter().map(|node| node.facts));
        let awaited = self.awaited();

        let mut replaced = self.situation.lost.iter().filter(|host| !self.is_member(**host));
        let is_rebuilding =
            self.placement().is_some_and(|placement| replaced.any(|host| placement.names(*host)));
        let has_ended = |host: Uuid| {
            let has_joined = |member: &Member| {
                member.host_id == Some(host) && member.standing() != Standing::Joining
            };
            let is_new = !begun.served.is_empty() && !begun.served.contains(&HostId(host));

            is_new && views.liveness(host) == Liveness::Dead && facts.members.iter().any(has_joined)
        };
        if is_rebuilding
            && let Some(UnresponsiveMember { host, name }) =
                awaited.iter().find(|member| has_ended(member.host))
        {
            return Some(StepFailure::ReplacementEnded { host: HostId(*host), node: name.clone() });
        }

        let (host, _) = begun.replacing()?;
        let failure = self.situation.rolled_back.clone().filter(|_| self.is_member(host.0))?;

        // A failed node stays a member until its rollback ends, which a barrier can delay for an hour.
        let view = View::of(self.situation.cluster_facts)?;
        let has_failed = |host| view.member(host).is_some_and(|member| member.has_failed_to_join);
        let is_alone = awaited.iter().all(|member| has_failed(member.host));
        is_alone.then_some(StepFailure::ReplacementFailed { host, error: failure })
    }

    /// Whether a replacement can come up without the rows of a keyspace. With several nodes lost in its data
    /// centre, it copies vnodes from any data centre without a loss, even one that lacks the keyspace.
    fn can_come_up_empty(&self) -> bool {
        let Some(placement) = self.placement() else { return false };
        let members = survivors::members(self.survivors);
        let places: BTreeSet<_> = members.values().flat_map(|member| &member.data_center).collect();
        let mut rings = placement.keyspaces.iter().filter(|(name, _)| {
            placement.is_of_users(name) && !placement.with_tablets.contains(*name)
        });

        rings.any(|(_, replication)| {
            (1..places.len()).contains(
                &places.iter().filter(|place| replication.0.contains_key(**place)).count(),
            )
        })
    }

    /// Whether this node has joined since the loss. Each other has the log of the former group, or its
    /// mark in the journal.
    fn is_replacement(&self, node: &Survivor<'_>) -> bool {
        match self.journal() {
            Some(begun) if self.keeps_group => {
                !begun.has(&Mark::InMajority(HostId(node.facts.host_id)))
            }
            _ => !node.details.committed.contains_key(&self.former),
        }
    }

    /// Returns a repair for each new node that serves.
    fn refills(&self, led: &LeaderPlan) -> Vec<NodeRequest> {
        let is_new = |node: &&Survivor<'_>| {
            self.is_replacement(node) && !node.details.without_tokens.contains(&node.facts.host_id)
        };

        // Only a journal shows that such a repair is done.
        if self.journal().is_none()
            || !self.leader.details.committed.contains_key(&self.former)
            || !self.can_come_up_empty()
        {
            return Vec::new();
        }

        let lost = self.leader.facts.members.iter().filter(|member| {
            member.host_id.is_some_and(|host| self.situation.lost.contains(&host))
        });
        let request = Request::Refill(lost.map(|member| member.peer).collect());

        self.all()
            .filter(is_new)
            .filter(|node| node.mode.is_some())
            .map(|node| self.order(node.name, request.clone(), false, led))
            .collect()
    }

    fn replacing(&self) -> String {
        let mut note = "A replacement is done when its node serves CQL, and no tablet names the \
                        lost host. Do not stop the node before that: it would never start again. \
                        Its seeds must be live nodes, and not itself."
            .to_owned();
        if self.can_come_up_empty() {
            note += " It can come up without the rows of keyspaces that another data centre \
                     lacks, so it needs a repair at once. Until then, reads can miss rows.";
        }

        if self.situation.has_impatient_probes {
            note += " Its pod has a liveness or startup probe that may end it meanwhile: remove \
                     that probe first.";
        }

        let is_gone = |place: &Option<String>| {
            self.survivors.iter().all(|node| Some(&node.facts.data_center) != place.as_ref())
        };
        if self.new_group().is_none()
            && (self.situation.supervisor.keeps_places || !self.situation.options.is_carried_out)
            && self.leader.facts.peers.iter().any(|peer| is_gone(&peer.data_center))
        {
            note += " To remove the lost data centre instead, stop before this step. Lower each \
                     keyspace's replicas there to 0, one at a time, and remove its nodes with \
                     nodetool removenode.";
        }

        note
    }

    /// Says how much data the removals add to each node, if all nodes of a rack hold the same amount.
    fn removing(&self, led: &LeaderPlan) -> String {
        let mut members = survivors::members(self.survivors);
        members.retain(|host, _| !self.leader.details.without_tokens.contains(host));
        let is_removed =
            |host: &Uuid| led.fates.get(&HostId(*host)).is_some_and(|fate| !fate.is_replaced);
        let mut growth = BTreeMap::<&str, usize>::new();

        for (_, own) in members.iter().filter(|(host, _)| is_removed(host)) {
            let mut takers: Vec<&Location> = members
                .iter()
                .filter(|(host, at)| !is_removed(host) && at.data_center == own.data_center)
                .map(|(_, place)| place)
                .collect();
            let racks: BTreeSet<_> = takers.iter().map(|taker| &taker.rack).collect();
            let keeps_rack = self
                .placement()
                .zip(own.data_center.as_ref())
                .is_none_or(|(placement, place)| placement.keeps_rack(place, racks.len()));
            takers.retain(|taker| {
                !keeps_rack || !racks.contains(&own.rack) || taker.rack == own.rack
            });
            for taker in &takers {
                *growth.entry(&taker.address).or_default() += 100_usize.div_ceil(takers.len());
            }
        }

        let mut growth = Vec::from_iter(growth);
        growth.sort_by_key(|(_, percent)| std::cmp::Reverse(*percent));
        let growth: Vec<_> =
            growth.iter().map(|(node, percent)| format!("{percent} % on {node}")).collect();
        let growth = if growth.is_empty() {
            String::new()
        } else {
            format!("The data grows by about {}. ", listed(&growth))
        };

        if self.keeps_group {
            return growth
                + "Check that their disks have room for that. A removal may take hours. New nodes \
                   can join after the last removal.";
        }

        growth
            + "Disk space is unchecked, because ScyllaDB reports it only with a majority: check \
               it, or choose a replacement with --replace-host HOST_ID. A removal may take hours. \
               If the connection breaks, send the request again. If the answer is then 'host id … \
               is not found', the removal is done. 'Node … not found' means that a host in \
               ignore_nodes is not a member. New nodes can join after the last removal."
    }

    fn repair(&self, led: &LeaderPlan) -> RecoveryStep {
        let leader = self.leader;
        let is_over = !self.keeps_group
            && !self.former.is_nil()
            && self.survivors.iter().all(|node| !node.details.committed.contains_key(&self.former));

        // One node repairs all tablets, and each node with tokens its own vnodes.
        let mut repairs = Vec::new();
        if !self.situation.options.skips_repair {
            let owners = self
                .all()
                .filter(|node| !leader.details.without_tokens.contains(&node.facts.host_id));
            if leader.details.has_tablets && self.situation.manual_tablet_repair().is_none() {
                repairs.push((leader, true));
            }
            repairs.extend(owners.map(|node| (node, false)));
        }

        let mut orders = Vec::new();
        let (mut left_with_tablets, mut left_with_vnodes) = (0, 0);
        for (node, tablets) in repairs {
            let order = self.order(node.name, Request::Repair { tablets }, is_over, led);
            if !order.done
                && let (Some(begun), Some(placement)) = (self.journal(), self.placement())
            {
                let left = if tablets { &mut left_with_tablets } else { &mut left_with_vnodes };
                *left += begun.unrepaired(node.name, tablets, placement.to_repair(tablets)).len();
            }
            orders.push(order);
        }

        // One request takes one table with tablets, but many with vnodes, so neither pace predicts the other.
        let counts = [
            ("tables with tablets are repaired", left_with_tablets),
            ("repairs of tables with vnodes are done", left_with_vnodes),
        ];
        let present = counts.into_iter().find(|(_, left)| *left > 0);

        let note = "`repair -pr` skips tablets, which `cluster repair` repairs once. Run it on \
                    the new nodes, too.";
        RecoveryStep {
            left: present.map(|(unit, left)| (unit.into(), left)),
            ..RecoveryStep::new(StepKind::Repair, "Repair the data", note, orders)
        }
    }
}
