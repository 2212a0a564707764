//! Finds the keyspaces that have more replicas than nodes, as after the loss of a data centre. A consistency
//! level counts the replicas of the schema, also those that cannot exist.

use crate::{
    scylla::facts::{
        answer::quoted,
        placement::{AUDIT, INTERNAL, Replication, WHOLE_CLUSTER},
    },
    text::{counted, cql_string},
};
use std::collections::BTreeMap;

/// The replication factor that is advised where the present one gives no hint.
pub(crate) const USUAL_COPIES: usize = 3;
/// The most keyspaces that a report describes. The next ones follow once these are corrected.
const SHOWN_MAX: usize = 5;

/// A number for each data centre, or for [`WHOLE_CLUSTER`].
pub(crate) type Counts<'a> = BTreeMap<&'a str, usize>;

/// One keyspace of users that has too few nodes.
pub(crate) struct Shortfall {
    pub fails_quorum: bool,
    pub message: String,
    pub remedy: String,
}

/// Returns the worst keyspaces. `members` has the data centre of each member, whether it is up or not. If one
/// is unknown there is no result, because the advice could drop a replica that exists.
pub(crate) fn of<'a>(
    keyspaces: &BTreeMap<String, Replication>,
    members: impl Iterator<Item = Option<&'a str>>,
) -> Vec<Shortfall> {
    let mut nodes = Counts::new();
    for data_center in members {
        let Some(data_center) = data_center else { return Vec::new() };
        for place in [data_center, WHOLE_CLUSTER] {
            *nodes.entry(place).or_default() += 1;
        }
    }
    // ScyllaDB gives its own keyspaces three replicas in a cluster of any size.
    let of_users =
        keyspaces.iter().filter(|(name, _)| *name != AUDIT && !INTERNAL.contains(&name.as_str()));
    let mut all: Vec<_> =
        of_users.filter_map(|(name, it)| of_keyspace(name, &it.0, &nodes)).collect();
    all.sort_by_key(|it| !it.fails_quorum);
    let further = all.split_off(all.len().min(SHOWN_MAX)).len();
    if further > 0
        && let Some(last) = all.last_mut()
    {
        last.message =
            format!("{} Not shown: {}.", last.message, counted(further, "further keyspace"));
    }
    all
}

fn of_keyspace(
    name: &str,
    copies: &BTreeMap<String, usize>,
    nodes: &Counts<'_>,
) -> Option<Shortfall> {
    let possible = possible(copies, nodes);
    let (wanted, present): (usize, usize) = (copies.values().sum(), possible.values().sum());
    if present == wanted {
        return None;
    }
    let fails_quorum = present <= wanted / 2;
    let (mut places, mut levels) = (Vec::new(), vec!["ALL".to_owned()]);
    levels.extend(fails_quorum.then(|| "QUORUM".into()));
    for (place, wanted) in copies {
        let present = possible.get(place.as_str()).copied().unwrap_or_default();
        let within = if place == WHOLE_CLUSTER { String::new() } else { format!(" in {place}") };
        if present < *wanted {
            places.push(format!(
                "{} but {}{within}",
                counted(*wanted, "replica"),
                counted(present, "node")
            ));
        }
        if (1..=wanted / 2).contains(&present) {
            levels.push(format!("LOCAL_QUORUM{within}"));
        }
    }
    let (levels, restore, fitting) = if present == 0 {
        ("every consistency level".into(), " Its rows must come from a backup.", usual(nodes))
    } else {
        (levels.join(", "), "", possible)
    };
    Some(Shortfall {
        fails_quorum,
        message: format!(
            "The keyspace {name} has {}. Requests fail at {levels}.{restore}",
            places.join(", and ")
        ),
        remedy: format!(
            "Add nodes, and repair. If you give those replicas up instead, run in cqlsh: {}",
            alter(&quoted(name), &fitting)
        ),
    })
}

/// Returns the replicas that can exist in each place. A place without any is left out, because
/// ScyllaDB refuses the name of a data centre that is gone.
pub(crate) fn possible<'a>(copies: &'a BTreeMap<String, usize>, nodes: &Counts<'_>) -> Counts<'a> {
    let each = copies.iter().map(|(place, copies)| {
        (place.as_str(), nodes.get(place.as_str()).map_or(0, |nodes| *copies.min(nodes)))
    });
    each.filter(|(_, copies)| *copies > 0).collect()
}

/// Returns a usual replication for the data centres that have nodes.
pub(crate) fn usual<'a>(nodes: &Counts<'a>) -> Counts<'a> {
    let places = nodes.iter().filter(|(place, _)| **place != WHOLE_CLUSTER);
    places.map(|(place, nodes)| (*place, USUAL_COPIES.min(*nodes))).collect()
}

pub(crate) fn alter(keyspace: &str, copies: &Counts<'_>) -> String {
    let is_simple = copies.contains_key(WHOLE_CLUSTER);
    let class = if is_simple { "SimpleStrategy" } else { "NetworkTopologyStrategy" };
    let each = copies.iter().map(|(place, copies)| format!("{}: {copies}", cql_string(place)));
    let each = each.collect::<Vec<_>>().join(", ");
    format!("ALTER KEYSPACE {keyspace} WITH replication = {{'class': '{class}', {each}}};")
}

#[test]
fn each_shortfall_names_the_levels_that_fail_and_keeps_the_replicas_that_exist() {
    let text = |copies: &[(&str, usize)], members: &[Option<&str>]| {
        let copies = copies.iter().map(|(place, count)| ((*place).to_owned(), *count));
        let replication = Replication(copies.collect(), BTreeMap::new());
        let keyspaces = ["Shop", "system_traces"].map(|name| (name.into(), replication.clone()));
        let all = of(&keyspaces.into(), members.iter().copied());
        all.iter()
            .map(|it| format!("{} {} {}", it.fails_quorum, it.message, it.remedy))
            .collect::<Vec<_>>()
            .join("\n")
    };
    let us = [Some("us"); 3];
    assert_eq!(
        text(&[("eu", 3), ("us", 3)], &us),
        "true The keyspace Shop has 3 replicas but 0 nodes in eu. Requests fail at ALL, QUORUM. \
         Add nodes, and repair. If you give those replicas up instead, run in cqlsh: ALTER \
         KEYSPACE \"Shop\" WITH replication = {'class': 'NetworkTopologyStrategy', 'us': 3};"
    );
    assert!(text(&[("us", 3)], &us[..2]).starts_with("false "));
    assert!(text(&[("us", 3)], &us[..1]).contains("ALL, QUORUM, LOCAL_QUORUM in us."));
    assert!(
        text(&[(WHOLE_CLUSTER, 3)], &us[..1])
            .contains("'SimpleStrategy', 'replication_factor': 1}")
    );
    assert!(text(&[("eu", 1)], &us).contains("from a backup"));
    assert_eq!(text(&[("us", 3)], &us) + &text(&[("us", 3)], &[Some("us"), None]), "");
}
