//! Says before the approval what the new group 0 does with the work that is in flight, and what
//! ScyllaDB's own keyspaces lose. `docs/scylladb/recover-rows.md` lists all cases.

use super::{
    RecoveryPlan, Situation,
    dropped::{self, Ranges},
    leader, safety_snapshot,
    survivors::{self, RecoveryStage, Survivor},
};
use crate::{
    scylla::{
        cluster::{upgrade_path::usual_end, view::View},
        facts::{
            cluster::ClusterFacts,
            node::Migration,
            placement::{AUTH, CDC_FIX, CDC_LOG, Placement, Range, keyspace_of, percent},
        },
        release::{Release, catalog},
    },
    text::{
        counted, listed,
        outline::{Entry, Section},
    },
};
use std::collections::{BTreeMap, BTreeSet};

const DISTRIBUTED: &str = "system_distributed";
/// The token of the one partition that lists the generations of CDC.
const CDC_TOKEN: i64 = -6_823_264_545_042_778_445;

/// Returns the remarks on a plan that has not begun.
pub(crate) fn of(situation: &Situation<'_>, plan: &RecoveryPlan) -> Option<Section> {
    let cluster_facts = situation.cluster_facts;
    let survivors = situation.survivors();
    let is_untouched = |node: &Survivor<'_>| {
        node.reached == RecoveryStage::Nothing && node.facts.group == plan.group
    };
    if plan.lost.is_empty() || !survivors.iter().all(is_untouched) {
        return None;
    }

    let tag = safety_snapshot::orders(plan).find(|(order, _)| !order.done).map(|(_, tag)| tag);
    let mut items = Vec::from_iter(of_newer_release(&survivors));

    let newest = leader::choose(&survivors).or(survivors.first());
    if let Some(newest) = newest
        && let Some(placement) = survivors::placement(&survivors, newest)
    {
        let members = survivors::members(&survivors);
        let ranges = Ranges { placement, members: &members, lost: &situation.lost };

        if plan.led.is_some() {
            items.extend(of_tables(&ranges, cluster_facts, tag.is_some()));
        }
        items.extend(of_own_keyspaces(&ranges, newest));
        if tag.is_some() && !placement.in_object_storage.is_empty() {
            items.push(format!(
                "The snapshot leaves out {}, because ScyllaDB up to {} takes none of a keyspace in \
                 object storage. Only your own backup has the rows that this plan drops there.",
                listed(&Vec::from_iter(&placement.in_object_storage)),
                usual_end()
            ));
        }
    }
    if plan.led.is_some() && !plan.keeps_group() {
        items.extend(of_requests(cluster_facts));
    }
    items.extend(of_migration(cluster_facts, plan));
    items.extend(of_arbiters(plan, newest));
    if situation.supervisor.keeps_places && situation.options.is_carried_out {
        items.extend(of_unknown_pods(plan, &survivors));
    }

    items.extend(tag.map(|tag| {
        format!(
            "Each survivor first gets the snapshot group0-{tag}. It takes no space at first, and \
             grows to the size of the node's data until you delete it."
        )
    }));

    (!items.is_empty()).then(|| Section::new("Also note:", items.into_iter().map(Entry::Item)))
}

fn of_newer_release(survivors: &[Survivor<'_>]) -> Option<String> {
    let newest =
        survivors.iter().filter_map(|node| node.facts.version.parse::<Release>().ok()).max()?;

    newest.is_newer_than_catalog().then(|| {
        format!("{} Compare this plan with the manual of your release.", catalog::age(newest))
    })
}

/// Names what ScyllaDB's manual demands of a replacement during a migration to tablets.
fn of_migration(cluster_facts: &ClusterFacts, plan: &RecoveryPlan) -> Vec<String> {
    let Some(activity) = View::of(cluster_facts).and_then(|view| view.migration()) else {
        return Vec::new();
    };

    let mut lines = Vec::new();
    for (host, node) in &plan.lost {
        let shards = match activity.shards.get(host) {
            Some(count) => format!("the same number of shards, which is {count}"),
            None => "the same number of shards".into(),
        };
        lines.push(format!(
            "Because of the migration to tablets, the new node for {node} needs {shards}. It starts \
             with vnodes, so mark it with `nodetool migrate-to-tablets upgrade` and restart it \
             before you finalize the migration."
        ));
    }

    lines.push(format!(
        "The snapshot and the repair leave out {}, because ScyllaDB allows neither during a \
         migration. Repair these keyspaces once the migration has ended.",
        listed(&Vec::from_iter(&activity.migrating))
    ));
    lines
}

fn of_tables(
    ranges: &Ranges<'_>,
    cluster_facts: &ClusterFacts,
    has_snapshots: bool,
) -> Vec<String> {
    let mut lines = Vec::new();

    let expected = ranges.expected(cluster_facts);
    if let Some(share) = expected.values().copied().reduce(f64::max) {
        let extent =
            if expected.len() == 1 { percent(share) } else { format!("up to {}", percent(share)) };
        let outcome = if has_snapshots {
            "The snapshot keeps these rows, and the plan loads them again before the repair."
        } else {
            "Without a snapshot, THESE ROWS ARE LOST."
        };

        lines.push(format!(
            "ScyllaDB will DELETE the last surviving replica of {extent} of the tokens of {}, \
             because it finishes a change of their replicas. {outcome}",
            listed(&expected.keys().collect::<Vec<_>>())
        ));
    }

    let truncated = dropped::truncated(ranges.placement, cluster_facts);
    if !truncated.is_empty() {
        lines.push(format!(
            "A TRUNCATE of {} waits. The new group carries it out, and so also deletes the rows \
             that are written until then.",
            listed(&truncated)
        ));
    }

    lines
}

/// Returns what the new group does with a request of this kind, while the lost hosts are members.
fn fate(kind: &str) -> &'static str {
    match kind {
        "join" | "replace" | "leave" | "remove" => {
            "is cancelled or rolled back, unless its data has been copied already"
        }
        "rebuild" => "ends, and deletes nothing",
        "keyspace_rf_change" => "is carried out, also if it lowers the replication",
        "truncate_table" => "is carried out",
        "cleanup" => "is carried out, and deletes the vnodes that a node does not own",
        "restore_tablets" => "is carried out, and can bring deleted rows back",
        "new_cdc_generation" | "finalize_migration" | "quiesce" => "fails, and changes no row",
        "noop_request" | "snapshot_tables" => "ends, and changes no row",
        _ => "has an effect that this program does not know",
    }
}

fn of_requests(cluster_facts: &ClusterFacts) -> Vec<String> {
    let Some(activity) = &cluster_facts.activity else {
        let failure = cluster_facts.vitals.values().find_map(|vitals| vitals.failure.as_ref());
        return Vec::from_iter(failure.map(|why| {
            format!(
                "A survivor has answered in part ({why}). The new group may finish a change that \
                 deletes a last replica. A recovery that this program carries out then loads that \
                 table from the snapshot."
            )
        }));
    };

    let open =
        activity.requests.iter().filter(|request| request.ended.is_none() && !request.is_abandoned);
    let kinds: BTreeSet<_> = open.map(|request| request.kind.as_str()).collect();
    let mut lines: Vec<_> = kinds
        .into_iter()
        .map(|kind| format!("The open request `{kind}` {}.", fate(kind)))
        .collect();

    if !activity.moves.is_empty() {
        lines.push(format!(
            "The new group finishes or rolls back the transitions of {}.",
            counted(activity.moves.len(), "tablet")
        ));
    }

    lines
}

fn has_cdc_on_vnodes(placement: &Placement) -> bool {
    let mut logs = placement.table_names.iter().filter(|name| name.ends_with(CDC_LOG));
    logs.any(|name| !placement.with_tablets.contains(keyspace_of(name)))
}

/// Leaves out the keyspaces of which each node has all rows, and `system_traces`, which nothing needs.
fn of_own_keyspaces(ranges: &Ranges<'_>, node: &Survivor<'_>) -> Vec<String> {
    let is_lost = |range: &Range| {
        !range.replicas.is_empty() && range.replicas.iter().all(|host| ranges.lost.contains(host))
    };
    let (mut shares, mut lacks_list) = (BTreeMap::<_, f64>::new(), false);

    for spread in
        ranges.placement.spreads(ranges.members, |name| [AUTH, DISTRIBUTED].contains(&name))
    {
        for (_, _, share) in spread.parts().filter(|(_, range, _)| is_lost(range)) {
            for keyspace in &spread.keyspaces {
                *shares.entry(*keyspace).or_default() += share;
            }
        }

        let owner =
            spread.ranges.iter().find(|range| range.last >= CDC_TOKEN).or(spread.ranges.first());
        lacks_list |= spread.keyspaces.contains(&DISTRIBUTED) && owner.is_some_and(is_lost);
    }

    let mut lines = Vec::new();
    if let Some(share) = shares.get(DISTRIBUTED).filter(|_| has_cdc_on_vnodes(ranges.placement)) {
        let list = if lacks_list { "is certainly lost" } else { "may lack a generation" };
        lines.push(format!(
            "{DISTRIBUTED} loses {} of its tokens. CDC's list of streams {list}, so that its \
             consumers miss changes. {CDC_FIX}",
            percent(*share)
        ));
    }

    if node.facts.auth != Migration::Raft {
        for (keyspace, rows) in [(AUTH, "roles and grants"), (DISTRIBUTED, "service levels")] {
            lines.extend(shares.get(keyspace).map(|share| {
                format!(
                    "{keyspace} loses {} of its tokens, so some {rows} may have to be created again.",
                    percent(*share)
                )
            }));
        }
    }

    lines
}

fn of_arbiters(plan: &RecoveryPlan, node: Option<&Survivor<'_>>) -> Option<String> {
    let arbiters = &node?.details.without_tokens;
    let fates = plan.led.iter().flat_map(|led| &led.fates);
    let replaced = fates.filter(|(host, fate)| fate.is_replaced && arbiters.contains(&host.0));
    let names: Vec<_> = replaced.map(|(_, fate)| &fate.node).collect();

    (!names.is_empty()).then(|| {
        format!("The new node for each lost arbiter needs `join_ring: false`: {}.", listed(&names))
    })
}

/// Names the replacements that the operator leaves to a person.
fn of_unknown_pods(plan: &RecoveryPlan, survivors: &[Survivor<'_>]) -> Vec<String> {
    let members = survivors::members(survivors);
    let mut lines = Vec::new();

    for (host, fate) in plan.led.iter().flat_map(|led| &led.fates) {
        if fate.is_replaced && !crate::scylla::procedure::pods::is_pod(&fate.node) {
            let rack = members.get(&host.0).and_then(|place| place.rack.as_deref());
            lines.push(format!(
                "No pod is known for host {host}, so YOU must isolate and replace it. To let this \
                 plan do that, first give the StatefulSet of that host the label scylla/rack={}.",
                rack.unwrap_or("RACK")
            ));
        }
    }

    lines
}
