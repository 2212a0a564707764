//! Gives the lost hosts without a known node the nodes without a known host. It does so only where every
//! pairing has the same effect: within one rack, which has equally many of both.

use crate::scylla::facts::placement::Location;
use std::collections::BTreeMap;
use uuid::Uuid;

/// Each of the `nodes` has its name, and its rack if that is known.
pub(super) fn pairs<'a>(
    hosts: &[(Uuid, &Location)],
    nodes: &[(&'a str, Option<&String>)],
) -> BTreeMap<Uuid, &'a str> {
    let mut racks = BTreeMap::<_, Vec<_>>::new();
    for (host, place) in hosts {
        racks.entry((&place.data_center, place.rack.as_ref())).or_default().push(*host);
    }

    let mut pairs = BTreeMap::new();
    for ((_, rack), hosts) in &racks {
        // Two data centres may have a rack of this name.
        let is_unique = racks.keys().filter(|(_, other)| other == rack).count() == 1;
        let is_in_rack =
            |named_rack: Option<&String>| is_unique && named_rack.is_some() && named_rack == *rack;

        // A cloud's snitch ignores the rack of a template, so the only rack needs no match.
        let takes_all = racks.len() == 1 && nodes.len() == hosts.len();
        let fitting = nodes.iter().filter(|(_, named_rack)| takes_all || is_in_rack(*named_rack));
        let names: Vec<_> = fitting.map(|(name, _)| *name).collect();
        if names.len() == hosts.len() {
            pairs.extend(hosts.iter().copied().zip(names));
        }
    }

    pairs
}

#[test]
fn hosts_of_several_racks_get_only_the_pods_of_their_own() {
    let [left, right] = ["a", "b"].map(String::from);
    let place = |data_center: &str, rack: &String| Location {
        data_center: Some(data_center.into()),
        rack: Some(rack.clone()),
        ..Location::default()
    };
    let [first, second] = [1, 2].map(Uuid::from_u128);
    let hosts = [(first, &place("dc", &right)), (second, &place("dc", &left))];

    let known = [("a-0", Some(&left)), ("b-0", Some(&right))];
    assert_eq!(pairs(&hosts, &known), [(first, "b-0"), (second, "a-0")].into());
    assert_eq!(pairs(&hosts, &[("a-0", None), known[1]]), [(first, "b-0")].into());
    assert_eq!(pairs(&hosts[..1], &[("b-0", None)]), [(first, "b-0")].into());

    assert!(pairs(&hosts, &[known[0], ("a-1", Some(&left))]).is_empty());
    assert!(pairs(&[hosts[0], (second, &place("other", &right))], &known).is_empty());
}
