//! Detects failed hosts with the SWIM protocol. The `foca` crate implements the protocol, and this
//! module supplies the timers.
//!
//! A host that was declared down can never return with the same identity. If the host is in fact
//! alive, it learns from other hosts that they consider it down. It then takes a new identity (a
//! *renewal*) and counts as alive again. The new identity replaces the former one on every host.

use super::{Timing, identity::Identity};
use crate::{
    ids::{Generation, HostId},
    random::Random,
};
use bytes::Bytes;
use foca::{
    AccumulatingRuntime, Config, Foca, Member, NoCustomBroadcast, OwnedNotification,
    PeriodicParams, PostcardCodec, State, Timer,
};
use std::{
    collections::{BTreeMap, btree_map::OccupiedEntry},
    net::SocketAddr,
    num::{NonZeroU8, NonZeroUsize},
    time::Duration,
};

/// The maximum size of a `foca` datagram in bytes. A full list of 200 members fits. The limits of
/// UDP do not apply, because the datagrams are sent over a stream.
const FOCA_BYTES_MAX: NonZeroUsize = NonZeroUsize::MIN.saturating_add((16 << 10) - 1);

/// The number of other members that this host asks to probe an unresponsive member. It is also the
/// number of members to which a rumour (a change of membership) is sent at a time.
const FANOUT: NonZeroUsize = NonZeroUsize::MIN.saturating_add(2);

/// The number of times that each node passes a rumour on. The documentation of `foca` recommends 5
/// to 10 for small clusters.
const TRANSMISSIONS_MAX: NonZeroU8 = NonZeroU8::MIN.saturating_add(9);

/// The minimum time between two renewals of this host's identity. A host renews its identity after
/// others have declared it down. If two processes run with the same host id, a renewal by one makes
/// the other renew as well. This limit slows that loop down.
const RENEWAL_PAUSE: Duration = Duration::from_millis(200);

/// The number of exchange periods between two requests for the member list of a random member.
const EXCHANGES_PER_ANNOUNCE: u32 = 5;

pub(super) struct Detector {
    foca: Foca<Identity, PostcardCodec, Random, NoCustomBroadcast>,
    runtime: AccumulatingRuntime<Identity>,
    /// The timers, by due time and then by the order in which they were scheduled.
    timers: BTreeMap<(Duration, u64), Timer<Identity>>,
    scheduled: u64,
    /// Whether others declared us down, and we have not renewed our identity yet.
    is_defunct: bool,
    renew_after: Duration,
    has_left: bool,
    refused: u64,
    new_members: Vec<Identity>,
    /// Whether `foca` has reported something since the last [`Self::take_has_changed`].
    has_changed: bool,
}

impl Detector {
    pub fn new(identity: Identity, timing: &Timing, random: Random) -> Self {
        Self {
            foca: Foca::new(identity, config(timing), random, PostcardCodec),
            runtime: AccumulatingRuntime::new(),
            timers: BTreeMap::new(),
            scheduled: 0,
            is_defunct: false,
            renew_after: Duration::ZERO,
            has_left: false,
            refused: 0,
            new_members: Vec::new(),
            has_changed: false,
        }
    }

    /// The members that count as alive, including suspected ones. Excludes this host and
    /// permanently removed hosts.
    pub fn active(&self) -> impl Iterator<Item = &Identity> {
        self.foca.iter_members().map(Member::id)
    }

    pub fn is_active(&self, host: HostId) -> bool {
        self.active().any(|identity| identity.host == host)
    }

    pub fn receive(&mut self, now: Duration, bytes: &[u8]) {
        let outcome = self.foca.handle_data(bytes, &mut self.runtime);
        self.settle(now, &outcome);
    }

    /// Runs the timers that are due.
    pub fn tick(&mut self, now: Duration) {
        while let Some(timer) = self
            .timers
            .first_entry()
            .filter(|entry| entry.key().0 <= now)
            .map(OccupiedEntry::remove)
        {
            // `foca` ignores outdated timers. If a timer fails, `foca` schedules the rest of its
            // work again.
            let _ = self.foca.handle_timer(timer, &mut self.runtime);
            self.settle(now, &Ok(()));
        }
        self.renew_if_due(now);
    }

    /// The time of the next step.
    pub fn wake_at(&self) -> Duration {
        let timer = self.timers.first_key_value().map_or(Duration::MAX, |((due, _), _)| *due);
        if self.is_defunct { timer.min(self.renew_after) } else { timer }
    }

    /// Tells the given peer that this host is alive. In the peer's identity (`to`), only the host
    /// id and the address need to be correct. When the peer answers, this host counts the peer as
    /// alive.
    pub fn announce(&mut self, now: Duration, to: Identity) {
        let outcome = self.foca.announce(to, &mut self.runtime);
        self.settle(now, &outcome);
    }

    /// Called when `host` itself reports that its process has ended. `generation` identifies that
    /// process. Declares the host down, unless a newer process of the host (with a higher
    /// generation) is active.
    pub fn end(&mut self, now: Duration, host: HostId, generation: Generation) {
        let ended =
            self.active().find(|it| it.host == host && it.generation <= generation).copied();
        if let Some(identity) = ended {
            self.declare_down(now, identity, true);
        }
    }

    /// Declares the host down permanently. The failure detector does not announce this to other
    /// nodes: each node records removals itself.
    pub fn declare_removed(&mut self, host: HostId, now: Duration) {
        self.declare_down(now, Identity::tombstone(host, self.foca.identity().address), false);
    }

    fn declare_down(&mut self, now: Duration, identity: Identity, announce: bool) {
        let down = Member::new(identity, foca::Incarnation::MAX, State::Down);
        let outcome = self.foca.apply_many(std::iter::once(down), announce, &mut self.runtime);
        self.settle(now, &outcome);
    }

    /// Gives this host a new identity, with this generation and address.
    pub fn reincarnate(&mut self, now: Duration, generation: Generation, address: SocketAddr) {
        let renewals = self.foca.identity().renewals.saturating_add(1);
        let identity = Identity { generation, renewals, address, ..*self.foca.identity() };
        self.is_defunct = false;
        self.renew_after = now + RENEWAL_PAUSE;
        let outcome = self.foca.change_identity(identity, &mut self.runtime);
        self.settle(now, &outcome);
        // If there are members, this call makes `foca` reconnect to them at once, not only with
        // their next message.
        let outcome = self.foca.apply_many(std::iter::empty(), false, &mut self.runtime);
        self.settle(now, &outcome);
    }

    /// Announces to some members that this host leaves. From then on, this host no longer declares
    /// others down.
    pub fn leave(&mut self, now: Duration) {
        self.has_left = true;
        let outcome = self.foca.leave_cluster(&mut self.runtime);
        self.settle(now, &outcome);
    }

    pub fn take_send(&mut self) -> Vec<(Identity, Bytes)> {
        std::iter::from_fn(|| self.runtime.to_send()).collect()
    }

    /// The members that came up or changed their identity since the last call.
    pub fn take_new_members(&mut self) -> Vec<Identity> {
        std::mem::take(&mut self.new_members)
    }

    /// Whether the active members may have changed since the last call.
    pub fn take_has_changed(&mut self) -> bool {
        std::mem::take(&mut self.has_changed)
    }

    /// The number of inputs that `foca` refused.
    pub const fn refused(&self) -> u64 {
        self.refused
    }

    fn renew_if_due(&mut self, now: Duration) {
        if self.is_defunct && self.renew_after <= now {
            let Identity { generation, address, .. } = *self.foca.identity();
            self.reincarnate(now, generation, address);
        }
    }

    fn settle(&mut self, now: Duration, outcome: &Result<(), foca::Error>) {
        self.refused += u64::from(outcome.is_err());
        while let Some((after, timer)) = self.runtime.to_schedule() {
            self.scheduled += 1;
            self.timers.insert((now + after, self.scheduled), timer);
        }
        while let Some(notification) = self.runtime.to_notify() {
            self.has_changed = true;
            self.notice(&notification);
        }
    }

    fn notice(&mut self, notification: &OwnedNotification<Identity>) {
        match *notification {
            OwnedNotification::MemberUp(identity) | OwnedNotification::Rename(_, identity) => {
                self.new_members.retain(|it| it.host != identity.host);
                self.new_members.push(identity);
            }
            OwnedNotification::MemberDown(identity) => {
                self.new_members.retain(|it| it.host != identity.host);
            }
            OwnedNotification::Defunct => self.is_defunct = !self.has_left,
            OwnedNotification::Active | OwnedNotification::Idle | OwnedNotification::Rejoin(_) => {}
        }
    }
}

fn config(timing: &Timing) -> Config {
    let periodic = |frequency, num_members| Some(PeriodicParams { frequency, num_members });
    Config {
        probe_period: timing.probe_period,
        probe_rtt: timing.probe_round_trip,
        num_indirect_probes: FANOUT,
        max_transmissions: TRANSMISSIONS_MAX,
        suspect_to_down_after: timing.suspicion,
        // Never forget members that are down. Otherwise, an old rumour could make such a member
        // count as alive again.
        remove_down_after: None,
        max_packet_size: FOCA_BYTES_MAX,
        notify_down_members: true,
        periodic_announce: periodic(
            timing.exchange_period * EXCHANGES_PER_ANNOUNCE,
            NonZeroUsize::MIN,
        ),
        // `foca` need not contact dead members. The exchange of endpoints does that, even if there
        // is no live member.
        periodic_announce_to_down_members: None,
        periodic_gossip: periodic(timing.rumour_period, FANOUT),
    }
}
