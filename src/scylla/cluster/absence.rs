//! Says what a member has missed while it was away: writes once its peers store no more hints, and
//! deletions once they may purge the tombstones.

use super::{
    liveness::Liveness,
    members::{Member, State},
    view::View,
};
use crate::{
    scylla::{
        facts::{
            cluster::Downtime,
            options::RunningOptions,
            placement::{AUDIT, INTERNAL, keyspace_of},
        },
        release::Behavior,
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use uuid::Uuid;

/// The default of `max_hint_window_in_ms`.
const HINT_WINDOW: SignedDuration = SignedDuration::from_hours(3);
/// The default of `gc_grace_seconds`. It stands for the tables if these were not read.
const GRACE: SignedDuration = SignedDuration::from_hours(240);

/// Returns for how long a node with these options stores hints for a node of this data centre.
fn hint_window(options: &RunningOptions, data_center: &str) -> SignedDuration {
    let is_enabled = match options.value("hinted_handoff_enabled") {
        None | Some("true") => true,
        Some(names) => names.split(',').any(|name| name.trim() == data_center),
    };
    if !is_enabled {
        return SignedDuration::ZERO;
    }

    let millis = options.value("max_hint_window_in_ms").and_then(|text| text.parse().ok());
    millis.map_or(HINT_WINDOW, SignedDuration::from_millis)
}

impl View<'_> {
    /// Returns the shortest hint window of the other nodes. Each coordinator stores its own hints.
    pub fn hint_window(&self, host: Uuid) -> SignedDuration {
        let data_center = self.member(host).map_or("", |member| &member.data_center);
        let peers = self.cluster_facts.vitals.iter().filter(|(peer, _)| **peer != host);

        let options = peers.filter_map(|(_, vitals)| vitals.options.as_ref());
        options.map(|options| hint_window(options, data_center)).min().unwrap_or(HINT_WINDOW)
    }

    /// Returns the least time for which a member has been down, or was down before its recent start.
    /// `None` for a short absence, and for a member that cannot return with its data.
    pub fn time_away(&self, member: &Member) -> Option<SignedDuration> {
        let host = member.host_id;
        let cannot_return = member.state == State::Excluded
            || self.is_removed(host)
            || self.cluster_facts.activity.iter().any(|activity| activity.replaced.contains(&host));
        if cannot_return || self.reference.is_group0_node() || self.is_arbiter(host) {
            return None;
        }

        let away = match (&member.failure, member.liveness) {
            (None, _) => self.last_downtime(member)?,
            (Some(_), Liveness::Dead) => self.age(member.heard?),
            (Some(_), Liveness::Alive | Liveness::Unknown) => return None,
        };
        (away >= Downtime::MIN).then_some(away)
    }

    /// Counts only the time in which another node ran: a cluster that is off takes no writes.
    fn last_downtime(&self, member: &Member) -> Option<SignedDuration> {
        let vitals = &self.cluster_facts.vitals;
        let started = self.vitals(member)?.started?;
        let peers = vitals.iter().filter(|(peer, _)| **peer != member.host_id);
        let first_peer = peers.filter_map(|(_, vitals)| vitals.started).min()?;

        // A node that was cut off has missed all others, although these have kept running.
        let all = vitals.values().filter_map(|vitals| vitals.downtimes.get(&member.host_id));
        all.filter(|downtime| downtime.from <= started && downtime.is_recent(self.cluster_facts.at))
            .map(|downtime| downtime.until.duration_since(downtime.from.max(first_peer)))
            .max()
    }

    /// Whether no peer knows when this member has stopped, because each has restarted since.
    pub fn is_stop_forgotten(&self, member: &Member) -> bool {
        let Some(pulse) = self.cluster_facts.pulses.get(&member.host_id) else { return false };
        let starts = self.cluster_facts.vitals.values().filter_map(|vitals| vitals.started);

        // A peer dates its news of a dead member at its own start.
        starts.min().zip(member.heard).is_some_and(|(first_peer, heard)| {
            pulse.started < Some(first_peer) && heard.duration_since(first_peer) < Downtime::MIN
        })
    }

    pub fn has_missed_writes(&self, member: &Member) -> bool {
        self.time_away(member).is_some_and(|away| away > self.hint_window(member.host_id))
    }

    /// Returns the tables whose tombstones may have been purged before this member got them, each with its
    /// grace period. If the tables were not read, whole keyspaces stand for them.
    pub fn purged_tables(&self, member: &Member) -> Vec<(&str, SignedDuration)> {
        let Some((away, activity)) =
            self.time_away(member).zip(self.cluster_facts.activity.as_ref())
        else {
            return Vec::new();
        };

        let mut tables: Vec<_> = match activity.grace_periods.known() {
            Some(tables) => {
                let grace = |seconds: &u32| SignedDuration::from_secs((*seconds).into());
                tables.iter().map(|(name, seconds)| (name.as_str(), grace(seconds))).collect()
            }
            None => activity.keyspaces.keys().map(|name| (name.as_str(), GRACE)).collect(),
        };

        // A single replica misses no deletion, because that would fail.
        let is_replicated = |keyspace: &str| {
            let replication = activity.keyspaces.get(keyspace);
            replication.is_some_and(|replication| replication.0.values().sum::<usize>() > 1)
        };
        // A table without a grace period is meant for rows that only expire. Each restart would exceed it.
        let has_missed_writes = self.has_missed_writes(member);
        tables.retain(|(name, grace)| {
            let keyspace = keyspace_of(name);
            let is_over = if grace.is_zero() { has_missed_writes } else { away > *grace };
            is_over && is_replicated(keyspace) && !INTERNAL.contains(&keyspace) && keyspace != AUDIT
        });
        tables
    }

    /// Returns the members that are down, and whose start can bring deleted rows back.
    pub fn unsafe_to_start(&self) -> Vec<&Member> {
        self.those(|member| member.failure.is_some() && !self.purged_tables(member).is_empty())
    }

    /// Returns a further sentence for each advice to start the nodes that are down. It is mostly empty.
    pub fn start_warning(&self) -> String {
        let members = self.unsafe_to_start();
        let names: Vec<_> = members.iter().map(|member| &member.node).collect();

        if names.is_empty() { String::new() } else { start_warning(&listed(&names)) }
    }

    /// Says what to do about a host that does not answer. Only its peers can show that it may be lost.
    pub fn advice_for_silent(&self, host: Uuid) -> String {
        if self.views.liveness(host) != Liveness::Dead {
            return "The other nodes do not see it down: check its load, and the network path to \
                    it."
            .into();
        }

        format!(
            "Bring it back. If it is permanently lost, `recover --lost` replaces it.{}",
            self.start_warning()
        )
    }

    /// Returns the arguments of `nodetool` that repair a node. The second one repairs the tablets of all nodes.
    pub fn repairs_of_node(&self) -> &'static [&'static str] {
        let has_tablets =
            self.cluster_facts.activity.as_ref().is_none_or(|activity| activity.has_tablets);

        if has_tablets && self.reference.has(Behavior::ClusterRepair) {
            &["repair", "cluster repair"]
        } else {
            &["repair"]
        }
    }

    /// Returns the same commands for a sentence.
    pub fn repair_text(&self) -> String {
        let commands = self.repairs_of_node().iter().map(|words| format!("`nodetool {words}`"));
        commands.collect::<Vec<_>>().join(" and ")
    }
}

pub(crate) fn start_warning(nodes: &str) -> String {
    format!(
        " A start of {nodes} can bring deleted rows back, so first read TombstonesExpired in `health`."
    )
}

#[test]
fn the_hint_window_follows_both_settings() {
    let window = |enabled: &str, millis: &str| {
        let mut options = RunningOptions::default();
        options.add("hinted_handoff_enabled", "config", enabled);
        options.add("max_hint_window_in_ms", "config", millis);
        hint_window(&options, "east").as_secs()
    };

    assert_eq!(hint_window(&RunningOptions::default(), "east"), HINT_WINDOW);
    assert_eq!(window(r#""true""#, "20000"), 20);
    assert_eq!(window(r#""west,east""#, "20000"), 20);
    assert_eq!(window(r#""west""#, "20000"), 0);
    assert_eq!(window(r#""false""#, "20000"), 0);
}
