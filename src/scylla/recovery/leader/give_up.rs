//! Lets the user give a lost data centre up. Its nodes can be removed only once no keyspace has replicas there, and
//! only the new group 0 can change that.

use crate::{
    scylla::{
        facts::{
            answer::quoted,
            placement::{AUTH, Replication},
        },
        recovery::{
            RecoveryPlan, Situation,
            survivors::{self, Survivor},
        },
    },
    text::{
        cql_string,
        outline::{Entry, Section},
    },
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Returns the hosts of each data centre whose members are all lost, with that data centre.
pub(super) fn lost_places(
    survivors: &[Survivor<'_>],
    lost: &BTreeSet<Uuid>,
) -> BTreeMap<Uuid, String> {
    let (gone, living): (Vec<_>, Vec<_>) =
        survivors::members(survivors).into_iter().partition(|(host, _)| lost.contains(host));

    // A living member whose place is unknown may be in any data centre.
    let inhabited: Option<BTreeSet<_>> =
        living.into_iter().map(|(_, member)| member.data_center).collect();
    let Some(inhabited) = inhabited else { return BTreeMap::new() };

    let places = gone.into_iter().filter_map(|(host, member)| Some((host, member.data_center?)));
    places.filter(|(_, place)| !inhabited.contains(place)).collect()
}

fn alter(name: &str, Replication(counts, racks): &Replication) -> String {
    let each = counts.iter().map(|(place, count)| {
        let racks = racks.get(place).map(|racks| {
            racks.iter().take(*count).map(|rack| cql_string(rack)).collect::<Vec<_>>()
        });
        format!(
            "{}: {}",
            cql_string(place),
            racks.map_or_else(|| count.to_string(), |racks| format!("[{}]", racks.join(", ")))
        )
    });

    format!(
        "ALTER KEYSPACE {} WITH replication = {{'class': 'NetworkTopologyStrategy', {}}};",
        quoted(name),
        each.collect::<Vec<_>>().join(", ")
    )
}

/// Tablets allow a change of only one replica in each statement. A keyspace that would have none left first gets one
/// in the data centre `refuge`. That is usual for `audit`, which lies only in the first data centre.
fn statements(
    name: &str,
    mut replication: Replication,
    places: &BTreeSet<String>,
    refuge: &str,
) -> Vec<String> {
    let mut all = Vec::new();
    let mut used = replication.0.iter().filter(|(_, count)| **count > 0).peekable();
    if used.peek().is_some() && used.all(|(place, _)| places.contains(place)) {
        replication.0.insert(refuge.into(), 1);
        all.push(alter(name, &replication));
    }

    while let Some((_, count)) =
        replication.0.iter_mut().find(|(place, count)| places.contains(*place) && **count > 0)
    {
        *count -= 1;
        all.push(alter(name, &replication));
    }

    all
}

/// Offers this, if the plan replaces a whole data centre only because keyspaces need it.
pub(crate) fn offer(situation: &Situation<'_>, plan: &RecoveryPlan) -> Option<Section> {
    let survivors = &situation.survivors();
    let newest = super::choose(survivors)?;

    let fates = plan.led.iter().flat_map(|led| &led.fates);
    let needed = fates
        .filter(|(host, fate)| fate.is_replaced && !situation.options.to_replace.contains(&host.0));
    let mut deserted = lost_places(survivors, &situation.lost);
    let places: BTreeSet<_> = needed.filter_map(|(host, _)| deserted.remove(&host.0)).collect();

    let mut commands = Vec::new();
    for (name, replication) in newest.details.keyspaces.iter().filter(|(name, _)| *name != AUTH) {
        commands.extend(statements(name, replication.clone(), &places, &newest.facts.data_center));
    }

    let title = "To remove the lost data centre instead, run this in cqlsh once the recovery asks \
                 for the first new node. A keyspace that was only there gets one empty replica: \
                 add more before you restore it. The recovery then offers to remove the lost \
                 nodes:";
    (!commands.is_empty()).then(|| Section::new(title, commands.into_iter().map(Entry::Command)))
}

#[test]
fn replicas_go_one_at_a_time_and_named_racks_stay() {
    let replication = Replication(
        [("eu".into(), 2), ("us".into(), 1)].into(),
        [("us".into(), ["a".into()].into())].into(),
    );
    let all = statements("shop", replication, &["eu".into()].into(), "us");
    assert!(
        all.len() == 2 && all[0].ends_with("'eu': 1, 'us': ['a']};") && all[1].contains("'eu': 0"),
        "{all:?}"
    );

    let only_there = Replication([("eu".into(), 1)].into(), [].into());
    let all = statements("audit", only_there, &["eu".into()].into(), "us");
    assert!(all[0].ends_with("'eu': 1, 'us': 1};") && all[1].ends_with("'eu': 0, 'us': 1};"));
}
