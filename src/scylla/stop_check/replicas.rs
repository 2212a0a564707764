//! Finds the tablets and token ranges that lose a consistency level while some hosts are away.

use super::{
    StopCheck, instead_of_start,
    outage::{FailingShares, Outage},
    serves,
    verdict::{StopCode, StopRemedy, Verdict, WarningCode},
};
use crate::{
    crd::Consistency,
    scylla::{
        cluster::members::{Member, State, names},
        facts::{
            node::Migration,
            placement::{AUDIT, AUTH, Placement, index::Layout, percent},
        },
    },
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// ScyllaDB reads a role at the first of these levels, and the role `cassandra` at the second.
const LOGIN_LEVELS: [Consistency; 2] = [Consistency::LocalOne, Consistency::Quorum];

/// A consistency level, and the data centre of the client if that matters.
type Request<'a> = (Consistency, Option<&'a str>);

/// The share of the tokens that fails, for each kind of request and each keyspace.
#[derive(Default)]
struct Failures<'a>(BTreeMap<Request<'a>, BTreeMap<&'a str, f64>>);

impl<'a> Failures<'a> {
    /// Keeps the share of the worst table of each keyspace.
    fn add(&mut self, request: Request<'a>, keyspaces: &[&'a str], share: f64) {
        if share > 0.0 {
            for keyspace in keyspaces {
                let worst = self.0.entry(request).or_default().entry(keyspace).or_default();
                *worst = worst.max(share);
            }
        }
    }

    fn has(&self, keyspace: &str) -> bool {
        self.0.values().any(|shares| shares.contains_key(keyspace))
    }

    /// Returns `None` if nothing fails.
    fn described(&self, verb: &str) -> Option<String> {
        let mut sentences = Vec::new();

        for ((level, client), keyspaces) in &self.0 {
            let place = client.map_or_default(|name| format!(" in {name}"));
            let shares: Vec<_> = keyspaces
                .iter()
                .map(|(name, share)| format!("{name} ({})", percent(*share)))
                .collect();
            sentences.push(format!(
                "{}{place} {verb} for this share of the tokens: {}.",
                level.name(),
                listed(&shares)
            ));
        }

        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

impl StopCheck<'_> {
    /// Refuses for each level that fails without `hosts`, in ranges that have a replica on one of
    /// `hit`.
    pub(super) fn check_replicas(
        &self,
        hosts: &BTreeSet<Uuid>,
        hit: &BTreeSet<Uuid>,
        verdict: &mut Verdict,
    ) {
        let view = self.view;
        let Some((placement, replicas)) = self.placement(verdict).zip(view.replicas()) else {
            return;
        };
        let keyspaces = self.counted_keyspaces(placement, verdict);

        let locations = view.locations();
        let up = view.those(|member| serves(member, hosts) && !member.has_full_disk());
        let staying = view.those(|member| !hosts.contains(&member.host_id));
        let with_clients = staying.iter().map(|member| member.data_center.as_str()).collect();
        let outage = Outage::new(locations, &up, hit, with_clients);

        let mut caused = Failures::default();
        let mut earlier = Failures::default();
        for (layout, ranges) in replicas.at_risk(|host| outage.is_away(host)) {
            let ranges = outage.ranges(layout, &ranges);

            for level in Consistency::ALL {
                let needing = self.keyspaces_needing(level, layout, &keyspaces, placement);
                if needing.is_empty() {
                    continue;
                }

                for client in ranges.clients(level) {
                    let FailingShares { by_stop, already } = ranges.failing(level, client);
                    caused.add((level, client), &needing, by_stop);
                    earlier.add((level, client), &needing, already);
                }
            }
        }

        if let Some(mut cause) = caused.described("would fail") {
            if caused.has(AUTH) {
                cause += " Logins read system_auth at LOCAL_ONE, and that of cassandra at QUORUM.";
            }

            let mut away = staying;
            away.retain(|member| !outage.is_up(member.host_id));
            let message = format!("{cause} {}", self.remedy(placement, hosts, hit, &away));
            verdict.refuse_with(StopCode::Replicas, message, vec![StopRemedy::LowerNeeds]);
        }
        if let Some(message) = earlier.described("fails already") {
            verdict.warn(WarningCode::Failing, message);
        }

        self.warn_of_unknown_replicas(placement, &keyspaces, &outage, verdict);
        self.promise(keyspaces, verdict);
    }

    /// Returns `None` if there is no user data, or after a refusal.
    pub(super) fn placement(&self, verdict: &mut Verdict) -> Option<&Placement> {
        if self.view.reference.is_group0_node() {
            return None;
        }

        if let Err(error) = self.view.placement {
            let message =
                format!("The replicas of the data are not known: {error}. Ask the cluster again.");
            verdict.refuse(StopCode::Unknown, message);
        }
        self.view.placement.ok()
    }

    /// Whether logins read `system_auth`. `None` if a node has not said whether it authenticates.
    fn reads_roles(&self) -> Option<bool> {
        let before_raft = self.view.facts().filter(|node| node.auth != Migration::Raft);
        let answers: Vec<_> = before_raft.map(|node| node.needs_login).collect();

        if answers.contains(&Some(true)) {
            Some(true)
        } else if answers.contains(&None) {
            None
        } else {
            Some(false)
        }
    }

    /// Returns the keyspaces that must keep working, and names the others.
    pub(super) fn counted_keyspaces<'p>(
        &self,
        placement: &'p Placement,
        verdict: &mut Verdict,
    ) -> BTreeSet<&'p str> {
        let reads_roles = self.reads_roles();

        let mut counted = BTreeSet::new();
        let mut uncounted = Vec::new();
        for (name, replication) in &placement.keyspaces {
            let is_needed =
                placement.is_of_users(name) || (name == AUTH && reads_roles == Some(true));
            if !is_needed {
                continue;
            }

            if self.ignored.contains(name) || replication.0.is_empty() {
                uncounted.push(name.as_str());
            } else {
                counted.insert(name.as_str());
            }
        }
        if placement.keyspaces.contains_key(AUDIT) && !placement.is_of_users(AUDIT) {
            uncounted.push(AUDIT);
        }

        // A removal asks twice.
        if verdict.warnings.iter().all(|warning| warning.code != WarningCode::Keyspaces) {
            verdict.warn(WarningCode::Keyspaces, not_counted(&uncounted));
            if reads_roles.is_none() {
                let message = "It is unknown whether logins need the replicas of system_auth.";
                verdict.warn(WarningCode::Logins, message);
            }
        }

        counted
    }

    fn keyspaces_needing<'p>(
        &self,
        level: Consistency,
        layout: &'p Layout,
        counted: &BTreeSet<&str>,
        placement: &Placement,
    ) -> Vec<&'p str> {
        let needs_level = |keyspace: &&str| {
            let levels = if *keyspace == AUTH { &LOGIN_LEVELS } else { self.levels };

            // The Raft group of a strongly consistent tablet needs its majority, whatever level the clients use.
            let needs_majority =
                level == Consistency::Quorum && placement.strongly_consistent.contains(*keyspace);
            counted.contains(keyspace) && (levels.contains(&level) || needs_majority)
        };

        layout.keyspaces.iter().map(String::as_str).filter(needs_level).collect()
    }

    /// Returns the beginning of a sentence, which [`StopRemedy::LowerNeeds`] ends.
    fn remedy(
        &self,
        placement: &Placement,
        hosts: &BTreeSet<Uuid>,
        hit: &BTreeSet<Uuid>,
        away: &[&Member],
    ) -> String {
        let is_running =
            |host: &Uuid| self.view.member(*host).is_some_and(|member| !member.state.is_dead());

        if let Some(advice) = instead_of_start(away, hosts) {
            advice
        } else if !away.is_empty() {
            format!(
                "These are down, unseen by a node or have a full disk: {}.{} Bring them back",
                names(away),
                self.view.start_warning()
            )
        } else if let Some(advice) = self.replicas_of_former_hosts(placement) {
            advice
        } else if !hit.iter().any(is_running) {
            "Start or replace the node".into()
        } else if hosts.len() > 1 {
            "Stop fewer nodes at a time".into()
        } else {
            "Add replicas and repair them".into()
        }
    }

    /// Names the hosts that have left the cluster, although tablets still have a replica there.
    fn replicas_of_former_hosts(&self, placement: &Placement) -> Option<String> {
        let members: BTreeSet<_> = self.view.members.iter().map(|member| member.host_id).collect();

        let tablets = placement.tables.iter().flat_map(|table| &table.tablets);
        let hosts = tablets.flat_map(|tablet| &tablet.replicas);
        let former: BTreeSet<_> = hosts.filter(|host| !members.contains(host)).collect();
        if former.is_empty() {
            return None;
        }

        let ids: Vec<_> = former.iter().map(ToString::to_string).collect();
        Some(format!(
            "Tablets have a replica on host {}, which is not a member. Wait until they are \
             rebuilt. If no operation does that, ask ScyllaDB's support",
            listed(&ids)
        ))
    }

    fn warn_of_unknown_replicas(
        &self,
        placement: &Placement,
        keyspaces: &BTreeSet<&str>,
        outage: &Outage<'_>,
        verdict: &mut Verdict,
    ) {
        let view = self.view;

        let has_vnodes = keyspaces.iter().any(|name| !placement.with_tablets.contains(*name));
        let without_tokens = view.those(|member| {
            member.state != State::Joining && !placement.tokens.contains_key(&member.host_id)
        });
        if has_vnodes && !without_tokens.is_empty() {
            let message = format!("No tokens of {} are known.", names(&without_tokens));
            verdict.warn(WarningCode::Keyspaces, message);
        }

        let unmeasured = view.those(|member| {
            outage.is_up(member.host_id)
                && member.disk.is_none()
                && placement.stores(member.host_id)
        });
        if !unmeasured.is_empty() {
            let message =
                format!("ScyllaDB does not report the free disk space of {}.", names(&unmeasured));
            verdict.warn(WarningCode::Disks, message);
        }

        let data_centers = view.members.iter().map(|member| member.data_center.as_str());
        let stopped: BTreeSet<_> = data_centers.filter(|name| !outage.has_clients(name)).collect();
        if !stopped.is_empty() {
            let stopped = listed(&Vec::from_iter(stopped));
            verdict.warn(
                WarningCode::Clients,
                format!("Clients in {stopped} must use another data centre."),
            );
        }
    }

    fn promise(&self, mut keyspaces: BTreeSet<&str>, verdict: &mut Verdict) {
        if keyspaces.remove(AUTH) {
            verdict.covers.push("Logins keep working.".into());
        }
        if keyspaces.is_empty() {
            return;
        }

        let levels: Vec<_> = self.levels.iter().map(|level| level.name()).collect();
        verdict.covers.push(format!(
            "No tablet or token range loses {} in {}: {}.",
            levels.join(" or "),
            counted(keyspaces.len(), "keyspace"),
            listed(&Vec::from_iter(keyspaces))
        ));
    }
}

fn not_counted(keyspaces: &[&str]) -> String {
    if keyspaces.is_empty() {
        return "The replicas of ScyllaDB's system keyspaces are not counted.".into();
    }

    format!(
        "The replicas of these keyspaces are not counted: {}, and ScyllaDB's system keyspaces.",
        keyspaces.join(", ")
    )
}
