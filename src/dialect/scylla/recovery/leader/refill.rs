//! The steps that give the data its replicas back: replacements, removals and the repair. They take
//! hours, so each has its progress, and a sign that it has failed.

use super::{LeaderRecovery, stall};
use crate::{
    dialect::scylla::{
        cluster::{
            liveness::{Liveness, Views},
            release::Behavior,
            states::Standing,
        },
        placement::{Location, Placement},
        procedure::{
            pods,
            request::{NodeRequest, Request},
            writes::{IGNORE_KEY, REPLACE_KEY},
        },
        recovery::{
            jump,
            steps::{RecoveryStep, StepKind},
            survivors::{self, Survivor},
        },
    },
    model::{journal::LeaderPlan, observe::HostId, setback::Setback, text::listed},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

impl LeaderRecovery<'_> {
    fn placement(&self) -> Option<&Placement> {
        self.all().find_map(|node| node.details.placement.as_deref())
    }

    /// Whether a lost host has left the topology, and every tablet.
    pub(super) fn is_gone(&self, host: Uuid) -> bool {
        let is_unnamed =
            !self.leader.details.has_tablets || self.placement().is_some_and(|it| !it.names(host));
        !self.leader.facts.in_topology.contains(&host) && is_unnamed
    }

    pub(super) fn refill(&self, led: &LeaderPlan) -> [RecoveryStep; 3] {
        let mut hosts: Vec<_> = led.fates.iter().collect();
        // Pods may start only in the order of their ordinals.
        hosts.sort_by_key(|(_, fate)| (!fate.is_replaced, fate.node.len(), &fate.node));
        // Without the exclusion, each operation must be told of the lost hosts that are still members.
        let mut left = &self.input.lost & &self.leader.facts.in_topology;
        left.retain(|_| !self.leader_has(Behavior::ExcludeNode));
        let (mut replacements, mut removals, mut in_pods) =
            (Vec::new(), Vec::new(), BTreeSet::new());
        for (&HostId(host), fate) in hosts {
            left.remove(&host);
            let (ignore, has_left) =
                (left.iter().copied().collect(), !self.leader.facts.in_topology.contains(&host));
            if !fate.is_replaced {
                removals.push(self.order(
                    self.leader.name,
                    Request::Remove { host, ignore },
                    self.is_gone(host),
                    led,
                ));
                continue;
            }
            // Pods may share their settings, so the key names one lost host after the other.
            if self.input.is_in_pods && pods::is_pod(&fate.node) {
                replacements.extend(self.ignoring(&fate.node, &left, has_left, led));
                let setting = Request::AddSetting(format!("{REPLACE_KEY}: {host}"));
                let mut order = self.order(&fate.node, setting, has_left, led);
                order.done &= has_left
                    || self.file_has(&fate.node, REPLACE_KEY, Some(&host.to_string()))
                        != Some(false);
                replacements.push(order);
                in_pods.insert(&fate.node);
            }
            replacements.push(self.order(
                &fate.node,
                Request::Replace { host, ignore },
                has_left,
                led,
            ));
            replacements.push(self.rebuilt(host, led));
        }
        replacements.extend(in_pods.iter().map(|pod| {
            let mut order = self.order(pod, Request::RemoveSetting(REPLACE_KEY.into()), false, led);
            order.done &= self.file_has(pod, REPLACE_KEY, None) != Some(false);
            order
        }));
        replacements.splice(0..0, self.refills(led));
        let left = |is_replaced| {
            let hosts = led.fates.iter().filter(|it| it.1.is_replaced == is_replaced);
            let placement = self.placement().filter(|_| self.leader.details.has_tablets)?;
            let unit = format!(
                "replicas of tablets are {}",
                if is_replaced { "rebuilt" } else { "copied" }
            );
            Some((unit, hosts.map(|(host, _)| placement.tablets_on(host.0)).sum()))
        };
        let release = match jump::of_replacements(self.survivors, self.jump) {
            Some(target) => format!(" with nodes of {target}"),
            None => String::new(),
        };
        let replace = RecoveryStep::new(
            StepKind::ReplaceHosts,
            &format!("Replace the lost nodes{release}, one after the other"),
            &self.replacing(),
            replacements,
        );
        let remove = RecoveryStep::new(
            StepKind::RemoveHosts,
            "Remove the lost nodes that the cluster can do without",
            &self.removing(led),
            removals,
        );
        [
            RecoveryStep { left: left(true), setback: self.setback(), ..replace },
            RecoveryStep { left: left(false), ..remove },
            self.repair(led),
        ]
    }

    /// Returns the order that tells a new pod which other hosts are lost. The last one needs none.
    fn ignoring(
        &self,
        pod: &str,
        others: &BTreeSet<Uuid>,
        has_left: bool,
        led: &LeaderPlan,
    ) -> Option<NodeRequest> {
        if self.leader_has(Behavior::ExcludeNode) {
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
    /// the first host until that node has a successor.
    fn rebuilt(&self, host: Uuid, led: &LeaderPlan) -> NodeRequest {
        let facts = self.leader.facts;
        let is_orphaned = !facts.in_topology.contains(&host)
            && facts.in_group().any(|it| self.input.lost.contains(it));
        let named = Request::Cql(vec![
            "SELECT keyspace_name, table_name, replicas FROM system.tablets".into(),
        ]);

        let is_stalled = !facts.in_topology.contains(&host) && !self.stalled().is_empty();
        let has_ended = self.is_gone(host) || is_orphaned || is_stalled;
        self.order(self.leader.name, named, has_ended && self.awaited().is_empty(), led)
    }

    fn stalled(&self) -> BTreeSet<Uuid> {
        match (&self.input.begun, self.placement()) {
            (Some(begun), Some(placement)) => {
                stall::awaiting_next_node(begun, self.leader.facts, placement)
            }
            _ => BTreeSet::new(),
        }
    }

    /// Returns the silent members for which the next replacement waits.
    fn awaited(&self) -> Vec<(Uuid, String)> {
        let mut silent = self.silent();
        if !silent.is_empty() {
            let stalled = self.stalled();
            silent.retain(|(host, _)| !stalled.contains(host));
        }

        silent
    }

    /// Only the views of the survivors show that a new node has ended. ScyllaDB rolls one back by itself
    /// until it is normal, and one whose tablets are rebuilt can start again.
    fn setback(&self) -> Option<Setback> {
        let (begun, facts) = (self.input.begun.as_ref()?, self.leader.facts);
        let views = Views::of(self.survivors.iter().map(|node| node.facts));
        let is_rebuilding = self.placement().is_some_and(|it| {
            self.input.lost.difference(&facts.in_topology).any(|host| it.names(*host))
        });
        let has_ended = |host: Uuid| {
            let mut members = facts.members.iter();
            !begun.served.is_empty()
                && !begun.served.contains(&HostId(host))
                && views.liveness(host) == Liveness::Dead
                && members.any(|it| it.host_id == Some(host) && it.standing() != Standing::Joining)
        };
        let silent = self.awaited();
        if let Some((host, node)) = silent.iter().find(|it| is_rebuilding && has_ended(it.0)) {
            return Some(Setback::ReplacementEnded { host: HostId(*host), node: node.clone() });
        }
        let (host, _) = begun
            .replacing()
            .filter(|it| silent.is_empty() && facts.in_topology.contains(&it.0.0))?;
        Some(Setback::ReplacementFailed { host, error: self.input.rolled_back.clone()? })
    }

    /// Whether a replacement can come up without the rows of a keyspace. With several nodes lost in its data
    /// centre, it copies vnodes from any data centre without a loss, even one that lacks the keyspace.
    fn can_come_up_empty(&self) -> bool {
        let Some(placement) = self.placement() else { return false };
        let members = survivors::members(self.survivors);
        let places: BTreeSet<_> = members.values().flat_map(|it| &it.data_center).collect();
        let mut rings = placement.keyspaces.iter().filter(|(name, _)| {
            placement.is_of_users(name) && !placement.with_tablets.contains(*name)
        });
        rings.any(|(_, it)| {
            (1..places.len())
                .contains(&places.iter().filter(|place| it.0.contains_key(**place)).count())
        })
    }

    /// Returns a repair for each new node that serves. A survivor has the log of the former group.
    fn refills(&self, led: &LeaderPlan) -> Vec<NodeRequest> {
        let is_new = |node: &&Survivor<'_>| {
            !node.details.committed.contains_key(&self.former)
                && !node.details.without_tokens.contains(&node.facts.host_id)
        };
        // Only a journal shows that such a repair is done.
        if self.input.begun.is_none()
            || !self.leader.details.committed.contains_key(&self.former)
            || !self.can_come_up_empty()
        {
            return Vec::new();
        }
        let lost = self
            .leader
            .facts
            .members
            .iter()
            .filter(|it| it.host_id.is_some_and(|host| self.input.lost.contains(&host)));
        let request = Request::Refill(lost.map(|it| it.peer).collect());
        self.all()
            .filter(is_new)
            .filter(|it| it.mode.is_some())
            .map(|node| self.order(node.name, request.clone(), false, led))
            .collect()
    }

    fn replacing(&self) -> String {
        let mut note = "A replacement is done when its node serves CQL, and no tablet names the \
                        lost host. Do not stop the node before that: it would never start again. \
                        Its seeds must be living nodes, and not itself."
            .to_owned();
        if self.can_come_up_empty() {
            note += " It can come up without the rows of keyspaces that another data centre \
                     lacks, so it needs a repair at once. Until then, reads can miss rows.";
        }
        if self.input.has_impatient_probes {
            note += " Its pod has a liveness or startup probe that may end it meanwhile: remove \
                     that probe first.";
        }
        let is_gone = |place: &Option<String>| {
            self.survivors.iter().all(|it| Some(&it.facts.data_center) != place.as_ref())
        };
        if self.new_group().is_none()
            && (self.input.is_in_pods || !self.input.is_carried_out)
            && self.leader.facts.peers.iter().any(|it| is_gone(&it.data_center))
        {
            note += " To give up the lost data centre instead, stop before this step. Lower each \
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
            |host: &Uuid| led.fates.get(&HostId(*host)).is_some_and(|it| !it.is_replaced);
        let mut growth = BTreeMap::<&str, usize>::new();
        for (_, own) in members.iter().filter(|(host, _)| is_removed(host)) {
            let mut takers: Vec<&Location> = members
                .iter()
                .filter(|(host, at)| !is_removed(host) && at.data_center == own.data_center)
                .map(|it| it.1)
                .collect();
            let racks: BTreeSet<_> = takers.iter().map(|it| &it.rack).collect();
            let keeps_rack = self
                .placement()
                .zip(own.data_center.as_ref())
                .is_none_or(|(it, place)| it.keeps_rack(place, racks.len()));
            takers.retain(|it| !keeps_rack || !racks.contains(&own.rack) || it.rack == own.rack);
            for taker in &takers {
                *growth.entry(&taker.address).or_default() += 100_usize.div_ceil(takers.len());
            }
        }
        let mut growth = Vec::from_iter(growth);
        growth.sort_by_key(|it| std::cmp::Reverse(it.1));
        let growth: Vec<_> =
            growth.iter().map(|(node, percent)| format!("{percent} % on {node}")).collect();
        let growth = if growth.is_empty() {
            String::new()
        } else {
            format!("The data grows by about {}. ", listed(&growth))
        };
        growth
            + "Disk space is unchecked, because ScyllaDB reports it only with a majority: check \
               it, or choose a replacement with --replace-host HOST_ID. A removal may take hours. \
               If the connection breaks, send the request again. If the answer is then 'host id … \
               is not found', the removal is done. 'Node … not found' means that a host in \
               ignore_nodes is no member. New nodes can join after the last removal."
    }

    fn repair(&self, led: &LeaderPlan) -> RecoveryStep {
        let leader = self.leader;
        let is_over = !self.former.is_nil()
            && self.survivors.iter().all(|it| !it.details.committed.contains_key(&self.former));
        let with_tokens =
            self.all().filter(|it| !leader.details.without_tokens.contains(&it.facts.host_id));
        let all = leader
            .details
            .has_tablets
            .then_some((leader, true))
            .into_iter()
            .chain(with_tokens.map(|it| (it, false)));
        let (mut orders, mut left) = (Vec::new(), 0);
        for (node, tablets) in all.filter(|_| !self.input.skips_repair) {
            let order = self.order(node.name, Request::Repair { tablets }, is_over, led);
            if let Some((begun, placement)) =
                self.input.begun.as_ref().zip(self.placement()).filter(|_| !order.done)
            {
                left += begun.unrepaired(node.name, tablets, placement.to_repair(tablets)).len();
            }
            orders.push(order);
        }
        let note = "`repair -pr` skips tablets, which `cluster repair` repairs once. Run it on \
                    the new nodes, too.";
        RecoveryStep {
            left: (left > 0).then(|| ("repairs of tables are done".into(), left)),
            ..RecoveryStep::new(StepKind::Repair, "Repair the data", note, orders)
        }
    }
}
