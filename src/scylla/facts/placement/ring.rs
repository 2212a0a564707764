//! Computes the replicas of keyspaces without tablets from the tokens of the hosts.

use super::{Location, Range, Replication, WHOLE_CLUSTER};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Token<'a> {
    value: i64,
    host: Uuid,
    rack: Option<&'a str>,
}

/// Returns the range that ends at each token.
pub(super) fn ranges(
    tokens: &BTreeMap<Uuid, Vec<i64>>,
    members: &BTreeMap<Uuid, Location>,
    replication: &Replication,
) -> Vec<Range> {
    let ends: BTreeSet<i64> = tokens.values().flatten().copied().collect();
    let mut ranges: Vec<_> =
        ends.into_iter().map(|last| Range { last, replicas: vec![] }).collect();

    for (place, copies) in &replication.0 {
        let ring = ring_of(place, tokens, members);
        let hosts: BTreeSet<_> = ring.iter().map(|token| token.host).collect();
        let racks: BTreeSet<_> = ring.iter().map(|token| token.rack).collect();
        let repeats = copies.saturating_sub(racks.len());

        for range in &mut ranges {
            let (before, after) =
                ring.split_at(ring.partition_point(|token| token.value < range.last));
            let walk = after.iter().chain(before);
            range.replicas.extend(choose(walk, hosts.len().min(*copies), repeats));
        }
    }

    ranges
}

/// Returns the tokens of a data centre, in their order. For the whole cluster, racks do not count.
fn ring_of<'a>(
    place: &str,
    tokens: &BTreeMap<Uuid, Vec<i64>>,
    members: &'a BTreeMap<Uuid, Location>,
) -> Vec<Token<'a>> {
    let mut ring = Vec::new();
    for (&host, values) in tokens {
        let rack = match members.get(&host) {
            _ if place == WHOLE_CLUSTER => None,
            Some(at) if at.data_center.as_deref() == Some(place) => at.rack.as_deref(),
            _ => continue,
        };
        ring.extend(values.iter().map(|&value| Token { value, host, rack }));
    }

    ring.sort_unstable();
    ring
}

/// Takes the first host of each rack, and `repeats` further hosts, until it has `count`.
fn choose<'a>(
    walk: impl Iterator<Item = &'a Token<'a>>,
    count: usize,
    mut repeats: usize,
) -> impl Iterator<Item = Uuid> {
    let mut chosen: Vec<&Token<'_>> = Vec::new();

    for token in walk {
        if chosen.len() == count {
            break;
        }

        if chosen.iter().all(|other| other.rack != token.rack) {
            chosen.push(token);
        } else if repeats > 0 && chosen.iter().all(|other| other.host != token.host) {
            repeats -= 1;
            chosen.push(token);
        }
    }

    chosen.into_iter().map(|token| token.host)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Host N has the token 10 × N. Returns the replicas of each range as digits.
    fn replicas(racks: &[(&str, &str)], copies: &[(&str, &str)]) -> Vec<String> {
        let hosts = || (1..).map(Uuid::from_u128);
        let tokens =
            hosts().zip(1..).map(|(host, number)| (host, vec![10 * number])).take(racks.len());
        let at = |(dc, rack): &(&str, &str)| Location {
            data_center: Some((*dc).into()),
            rack: Some((*rack).into()),
            ..Location::default()
        };
        let copies = copies.iter().map(|(place, count)| ((*place).into(), (*count).into()));
        let members = hosts().zip(racks.iter().map(at)).collect();
        let digits =
            |range: Range| range.replicas.iter().map(|host| host.as_u128().to_string()).collect();
        let ranges = ranges(&tokens.collect(), &members, &Replication::read(&copies.collect()));
        ranges.into_iter().map(digits).collect()
    }

    #[test]
    fn replicas_follow_the_ring_and_avoid_racks_that_have_one() {
        let racks = [("a", "1"), ("a", "1"), ("a", "1"), ("a", "2"), ("b", "1")];
        assert_eq!(replicas(&racks, &[(WHOLE_CLUSTER, "2")]), ["12", "23", "34", "45", "51"]);
        assert_eq!(replicas(&racks, &[("a", "2")]), ["14", "24", "34", "41", "14"]);
        assert_eq!(replicas(&racks, &[("a", "3")]), ["124", "234", "341", "412", "124"]);
        assert_eq!(replicas(&racks, &[("a", "1"), ("b", "3")]), ["15", "25", "35", "45", "15"]);
    }
}
