#![allow(clippy::unwrap_used)]
//! Tests of discovery: one host at a time, and a few hosts that exchange messages in random order.

use super::*;
use crate::random::Random;

fn peer(number: u8) -> DiscoveryPeer {
    DiscoveryPeer { host: Some(id(number)), address: address(number), generation: Generation(1) }
}

fn id(number: u8) -> HostId {
    HostId::of(number.into())
}

fn address(number: u8) -> SocketAddr {
    ([127, 0, 0, number], 7000).into()
}

fn answer(state: &Discovery, number: u8, reply: ExchangeReply) -> (Discovery, Vec<Action>) {
    step(state, Event::ReplyReceived { address: address(number), from: id(number), reply })
}

#[test]
fn the_smallest_host_founds_the_group_after_all_have_responded() {
    let (state, actions) = step(&Discovery::new(peer(1), id(1), &[peer(2), peer(3)]), Event::Ask);
    assert!(matches!(actions.as_slice(), [Action::Persist(_), Action::Ask(..), Action::Ask(..)]));
    let (state, actions) = answer(&state, 2, ExchangeReply::Peers(vec![peer(1), peer(2)]));
    assert_eq!(actions, []);
    let (_, actions) = answer(&state, 3, ExchangeReply::Peers(vec![peer(3)]));
    assert_eq!(actions, [Action::Found]);
}

#[test]
fn the_reply_nothing_does_not_count_as_a_response() {
    let (state, _) = step(&Discovery::new(peer(1), id(1), &[peer(2)]), Event::Ask);
    let (state, actions) = answer(&state, 2, ExchangeReply::Nothing);
    assert_eq!(actions, []);
    assert_eq!(state.missing().len(), 1);
}

#[test]
fn nobody_founds_a_group_while_the_host_at_an_address_is_unknown() {
    let seed = DiscoveryPeer { host: None, ..peer(9) };
    let (state, _) = step(&Discovery::new(peer(1), id(1), &[seed]), Event::Ask);
    assert!(!state.may_found_group());
    let (_, actions) = answer(&state, 9, ExchangeReply::Peers(vec![peer(9)]));
    assert!(matches!(actions.as_slice(), [Action::Persist(_), Action::Found]));
}

#[test]
fn a_removed_host_stays_removed_although_peers_report_it() {
    let (state, _) = step(
        &Discovery::new(peer(1), id(1), &[peer(2), peer(3)]),
        Event::Removed(BTreeSet::from([id(2)])),
    );
    let (state, actions) = step(&state, Event::QueryReceived(vec![peer(2), peer(3)]));
    assert_eq!((state.known(), actions), (vec![peer(1), peer(3)], vec![]));
}

#[test]
fn own_address_and_duplicate_seeds_are_ignored() {
    let own = DiscoveryPeer { host: None, ..peer(1) };
    let state = Discovery::new(peer(1), id(1), &[own, peer(2), peer(2)]);
    assert_eq!(state.known().len(), 2);
}

#[test]
fn the_newer_address_wins() {
    let moved = DiscoveryPeer { address: address(77), generation: Generation(2), ..peer(2) };
    let state = Discovery::new(peer(1), id(1), &[moved, peer(2)]);
    assert_eq!(state.known(), [peer(1), moved]);
}

#[test]
fn a_removed_host_is_not_waited_for() {
    let (state, _) = step(&Discovery::new(peer(1), id(1), &[peer(2)]), Event::Ask);
    let (_, actions) = step(&state, Event::Removed(BTreeSet::from([id(2)])));
    assert!(matches!(actions.as_slice(), [Action::Persist(_), Action::Found]));
}

/// Exactly one host founds the group, for any order of messages and any connected set of known
/// peers.
#[test]
fn exactly_one_host_founds_the_group_in_any_order_of_messages() {
    for seed in 0..500 {
        let mut random = Random::seeded(seed);
        let hosts = u8::try_from(random.within(2..6)).unwrap();
        let mut states: Vec<_> = (1..=hosts)
            .map(|n| {
                Discovery::new(
                    peer(n),
                    id(n),
                    &[peer(u8::try_from(random.within(1..u64::from(n) + 1)).unwrap())],
                )
            })
            .collect();
        let mut asks: Vec<(usize, usize)> = Vec::new();
        let mut leaders = 0;
        let run = |n: usize,
                   event,
                   states: &mut Vec<Discovery>,
                   asks: &mut Vec<(usize, usize)>,
                   leaders: &mut i32| {
            let (next, actions) = step(&states[n], event);
            states[n] = next;
            for action in actions {
                match action {
                    Action::Ask(to, _) => {
                        asks.push((n, (1..=hosts).position(|m| address(m) == to).unwrap()));
                    }
                    Action::Found => *leaders += 1,
                    Action::Persist(_) | Action::Join { .. } => {}
                }
            }
        };
        // So far, each host knows at most one other host, which has a smaller number. Now every
        // host also learns of the first host.
        for n in 1..usize::from(hosts) {
            run(n, Event::QueryReceived(vec![peer(1)]), &mut states, &mut asks, &mut leaders);
        }
        for _ in 0..4 {
            for n in 0..usize::from(hosts) {
                run(n, Event::Ask, &mut states, &mut asks, &mut leaders);
            }
            while !asks.is_empty() {
                let pick = usize::try_from(random.within(0..asks.len() as u64)).unwrap();
                let (from, to) = asks.swap_remove(pick);
                let list = states[from].known();
                run(to, Event::QueryReceived(list), &mut states, &mut asks, &mut leaders);
                if !states[to].is_founding() {
                    let reply = ExchangeReply::Peers(states[to].known());
                    let event = Event::ReplyReceived {
                        address: address(u8::try_from(to + 1).unwrap()),
                        from: id(u8::try_from(to + 1).unwrap()),
                        reply,
                    };
                    run(from, event, &mut states, &mut asks, &mut leaders);
                }
            }
        }
        // Exactly one host must found the group, because every host has learned of the first host,
        // directly or from others. Without such a common host, two hosts that do not know each
        // other could each found a group.
        assert_eq!(leaders, 1, "founders of seed {seed}");
    }
}
