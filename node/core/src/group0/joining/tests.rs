#![allow(clippy::unwrap_used)]
//! Tests of joining, with prepared answers.

use super::*;
use crate::{
    discovery::{DiscoveryPeer, ExchangeReply},
    ids::Generation,
};

fn peer(number: u8) -> DiscoveryPeer {
    let host = Some(HostId::of(number.into()));
    DiscoveryPeer { host, address: ([127, 0, 0, number], 7000).into(), generation: Generation(1) }
}

fn member(number: u8) -> Member {
    Member { host: HostId::of(number.into()), address: peer(number).address }
}

fn new(me: u8, others: &[u8], group: Option<GroupId>) -> Joining {
    let others: Vec<_> = others.iter().map(|n| peer(*n)).collect();
    Joining::new(group, Discovery::new(peer(me), HostId::of(me.into()), &others))
}

fn answer(state: &Joining, from: u8, reply: ExchangeReply) -> (Joining, Vec<Action>) {
    let event = discovery::Event::ReplyReceived {
        address: peer(from).address,
        from: HostId::of(from.into()),
        reply,
    };
    step(state, Event::Discovery(event))
}

fn group_reply(group: u128, from: u8) -> ExchangeReply {
    ExchangeReply::Group {
        group: GroupId::of(group),
        incarnation: Incarnation(1),
        member: member(from),
        is_final: false,
    }
}

#[test]
fn the_group_id_is_stored_before_the_host_asks_to_be_added() {
    let (state, _) = step(&new(2, &[1], None), Event::Begin);
    let (state, actions) = answer(&state, 1, group_reply(7, 1));
    let group = GroupId::of(7);
    assert_eq!(
        actions,
        [
            Action::Adopt { group, incarnation: Incarnation(1) },
            Action::Modify { group, member: member(1) }
        ]
    );
    let (state, _) = step(&state, Event::Modified(Ok(())));
    assert_eq!(step(&state, Event::InConfiguration).1, [Action::Joined]);
}

#[test]
fn a_restarted_joining_host_asks_again_and_founds_no_group() {
    let (state, _) = step(&new(1, &[2], Some(GroupId::of(7))), Event::Begin);
    let (state, actions) = answer(&state, 2, ExchangeReply::Peers(vec![peer(1), peer(2)]));
    assert_eq!(actions, [], "the smallest id, and yet no second group");
    let (state, _) = step(&state, Event::Retry);
    let (_, actions) = answer(&state, 2, group_reply(7, 2));
    assert_eq!(actions, [Action::Modify { group: GroupId::of(7), member: member(2) }]);
}

#[test]
fn joining_fails_if_discovery_finds_another_group() {
    let (state, _) = step(&new(1, &[2], Some(GroupId::of(7))), Event::Begin);
    let (state, actions) = answer(&state, 2, group_reply(8, 2));
    assert!(
        matches!(actions.as_slice(), [Action::Fail(cause)] if cause.contains("Group0Id mismatch"))
    );
    let (state, actions) = step(&state, Event::Begin);
    assert!(
        matches!(actions.as_slice(), [Action::Persist(_), Action::Exchange(..)]),
        "a failed join starts again on request"
    );
    let (_, actions) = answer(&state, 2, group_reply(7, 2));
    assert_eq!(actions, [Action::Modify { group: GroupId::of(7), member: member(2) }]);
}

#[test]
fn a_host_that_was_added_already_has_joined() {
    let (state, actions) = step(&new(2, &[1], Some(GroupId::of(7))), Event::InConfiguration);
    assert_eq!(actions, []);
    assert_eq!(step(&state, Event::Begin).1, [Action::Joined]);
}

#[test]
fn a_failed_request_starts_discovery_again() {
    let (state, _) = step(&new(2, &[1], None), Event::Begin);
    let (state, _) = answer(&state, 1, group_reply(7, 1));
    let (state, actions) =
        step(&state, Event::Modified(Err(ModifyFailure::Transient("closed".into()))));
    assert_eq!(actions, [Action::Backoff(Some("closed".into()))]);
    let (_, actions) = step(&state, Event::Retry);
    assert!(matches!(actions.as_slice(), [Action::Persist(_), Action::Exchange(..)]));
}

#[test]
fn a_refusal_by_a_member_of_another_group_is_final() {
    let (state, _) = step(&new(2, &[1], None), Event::Begin);
    let (state, _) = answer(&state, 1, group_reply(7, 1));
    let (state, actions) =
        step(&state, Event::Modified(Err(ModifyFailure::OtherGroup("Group0Id mismatch".into()))));
    assert_eq!(actions, [Action::Fail("Group0Id mismatch".into())]);
    assert_eq!(step(&state, Event::Retry).1, [], "no retry helps");
}
