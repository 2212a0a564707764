//! Computes which replicas of the data are lost with the lost nodes.

pub use crate::scylla::facts::placement::{Location, Replication};
use crate::{plan::quorum::Quorum, scylla::facts::placement::WHOLE_CLUSTER};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The strongest consistency level at which every row can be read and written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Level {
    /// Some rows cannot be read at any level.
    None,
    /// `ONE`
    One,
    /// `QUORUM`, or `LOCAL_QUORUM` in this data centre.
    Quorum,
    /// `ALL`
    All,
}

impl Level {
    /// The name in CQL. `is_local` chooses the level that counts the replicas of one data centre.
    pub const fn name(self, is_local: bool) -> &'static str {
        match (self, is_local) {
            (Self::None, _) => "nothing",
            (Self::One, true) => "LOCAL_ONE",
            (Self::One, false) => "ONE",
            (Self::Quorum, true) => "LOCAL_QUORUM",
            (Self::Quorum, false) => "QUORUM",
            (Self::All, _) => "ALL",
        }
    }
}

/// The number of replicas that a group of keyspaces has lost in one data centre. The number is the
/// worst case: no row can have lost more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ReplicaLoss {
    /// The keyspaces. All have the same replication here.
    pub keyspaces: Vec<String>,
    /// The data centre. `None` if the strategy ignores data centres.
    pub data_center: Option<String>,
    /// How many replicas each row has there.
    pub replicas: usize,
    /// How many of them are lost, at worst. If all are, some rows exist only in backups.
    pub lost: usize,
    /// The strongest level that works for every row now.
    pub now: Level,
    /// The same while one more node restarts.
    pub during_restart: Level,
}

/// Returns the losses of all keyspaces, the worst first.
pub fn of(
    keyspaces: &BTreeMap<String, Replication>,
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
) -> Vec<ReplicaLoss> {
    let mut by_replication = BTreeMap::<_, Vec<String>>::new();
    for (keyspace, Replication(places, racks)) in keyspaces {
        for (place, replicas) in places {
            let key = (place.as_str(), *replicas, racks.get(place));
            by_replication.entry(key).or_default().push(keyspace.clone());
        }
    }

    let mut losses: Vec<_> = by_replication
        .into_iter()
        .map(|((place, replicas, racks), keyspaces)| {
            let place = Some(place).filter(|place| *place != WHOLE_CLUSTER);
            let is_used = |at: &Location| {
                racks.zip(at.rack.as_ref()).is_none_or(|(all, rack)| all.contains(rack))
            };
            let used = members.iter().filter(|(_, at)| is_used(at));
            let used = used.map(|(host, at)| (*host, at.clone())).collect();
            let (lost, left) = at_worst(&used, lost, place, replicas);
            ReplicaLoss {
                keyspaces,
                data_center: place.map(str::to_owned),
                replicas,
                lost,
                now: level(left, replicas),
                during_restart: level(left.saturating_sub(1), replicas),
            }
        })
        .collect();

    losses.sort_by_key(|loss| (loss.now, loss.data_center.clone()));
    losses
}

/// Returns the worst case for a single row: how many replicas it has lost, and how many it has
/// left.
///
/// `NetworkTopologyStrategy` limits the loss by spreading a row's replicas across racks:
///
/// - With at least as many racks as replicas, no rack has two replicas of a row. So a row loses at
///   most one replica in each rack with lost nodes.
/// - With fewer racks than replicas, every rack has a replica of each row. So a row keeps at least
///   one replica in each rack without lost nodes.
fn at_worst(
    members: &BTreeMap<Uuid, Location>,
    lost: &BTreeSet<Uuid>,
    place: Option<&str>,
    replicas: usize,
) -> (usize, usize) {
    let nodes = members.iter().filter(|(_, location)| {
        place.is_none_or(|place| location.data_center.as_deref() == Some(place))
    });
    let mut racks = BTreeMap::<Option<&str>, usize>::new();
    let mut count = 0;

    for (host, location) in nodes {
        count += 1;
        *racks.entry(location.rack.as_deref()).or_default() += usize::from(lost.contains(host));
    }

    let dead: usize = racks.values().sum();
    let replicas = replicas.min(count);
    let hit = racks.values().filter(|dead| **dead > 0).count();
    let lost = match place {
        None => dead.min(replicas),
        Some(_) if racks.len() >= replicas => hit.min(replicas),
        Some(_) => dead.min(replicas.saturating_sub(racks.len() - hit)),
    };
    (lost, replicas - lost)
}

fn level(left: usize, replicas: usize) -> Level {
    match left {
        0 => Level::None,
        _ if left >= replicas => Level::All,
        _ if (Quorum { up: left, voters: replicas }).is_majority() => Level::Quorum,
        _ => Level::One,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members of one data centre, each in the rack with this number.
    fn members(racks: &[u32]) -> BTreeMap<Uuid, Location> {
        let location = |rack: &u32| Location {
            address: String::new(),
            data_center: Some("dc1".into()),
            rack: Some(format!("rack{rack}")),
        };
        racks.iter().zip(1..).map(|(rack, host)| (Uuid::from_u128(host), location(rack))).collect()
    }

    fn lost(racks: &[u32], dead: &[u128], place: Option<&str>, replicas: usize) -> (usize, usize) {
        let dead = dead.iter().copied().map(Uuid::from_u128).collect();
        at_worst(&members(racks), &dead, place, replicas)
    }

    #[test]
    fn racks_limit_how_many_replicas_of_a_row_are_lost() {
        let dc = Some("dc1");
        for (racks, dead, place, replicas, expected) in [
            // One rack: every lost node may have had a replica.
            (&[1, 1, 1][..], &[2, 3][..], dc, 3, (2, 1)),
            (&[1, 1, 1, 1, 1], &[3, 4, 5], dc, 3, (3, 0)),
            // Three racks and three replicas: one replica in each rack.
            (&[1, 2, 3, 1, 2, 3], &[1, 4], dc, 3, (1, 2)),
            (&[1, 2, 3, 1, 2, 3], &[1, 2, 4, 5], dc, 3, (2, 1)),
            // Two racks and three replicas: the rack without a loss has one.
            (&[1, 2, 1, 2, 1, 2], &[1, 3, 5], dc, 3, (2, 1)),
            // SimpleStrategy ignores racks.
            (&[1, 2, 3, 1, 2, 3], &[1, 4], None, 3, (2, 1)),
            // More replicas than nodes.
            (&[1, 1], &[2], dc, 3, (1, 1)),
            // Another data centre has lost nothing.
            (&[1, 1, 1], &[2, 3], Some("dc2"), 3, (0, 0)),
        ] {
            assert_eq!(lost(racks, dead, place, replicas), expected, "{racks:?} {dead:?}");
        }
    }

    #[test]
    fn only_the_named_racks_of_a_keyspace_count() {
        let column = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(a, b)| ((*a).into(), (*b).into())).collect()
        };
        let mut named = Replication::read(&column(&[("dc1", "2")]));
        named.add_racks(&column(&[("class", "X"), ("dc1:0", "rack1"), ("dc1:1", "rack2")]));
        let lost = |dead: &[u128]| {
            let dead = dead.iter().copied().map(Uuid::from_u128).collect();
            of(&[("app".into(), named.clone())].into(), &members(&[1, 2, 3, 4]), &dead)[0].lost
        };
        assert_eq!([lost(&[3, 4]), lost(&[1, 3]), lost(&[1, 2])], [0, 1, 2]);
    }

    #[test]
    fn replication_is_read_as_all_releases_write_it() {
        let read = |pairs: &[(&str, &str)]| {
            Replication::read(
                &pairs.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect(),
            )
        };
        assert_eq!(read(&[("class", "org.apache.cassandra.locator.LocalStrategy")]).0.len(), 0);
        assert_eq!(read(&[("class", "X"), ("dc1", "3")]).0["dc1"], 3);
        assert_eq!(read(&[("class", "X"), ("dc1", "['r1', 'r2']"), ("dc2", "0")]).0.len(), 1);
        assert_eq!(read(&[("class", "X"), ("dc1", "['r1', 'r2']")]).0["dc1"], 2);
    }
}
