//! Finds the tablets and token ranges that lose a consistency level while some hosts are away.

use super::{
    StopCheck,
    answer::{Consistency, Gap, Ground, Ruling, StopRemedy},
    names,
    outage::Outage,
    serves,
};
use crate::{
    scylla::{
        cluster::members::State,
        facts::{
            disks::Disk,
            node::Migration,
            placement::{AUDIT, AUTH, Placement, percent},
        },
    },
    text::{counted, listed},
};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// ScyllaDB reads a role at the first of these levels, and the role `cassandra` at the second.
const LOGIN_LEVELS: [Consistency; 2] = [Consistency::LocalOne, Consistency::Quorum];

/// The share of the tokens that fails, for each level, data centre of the client, and keyspace.
type Failing<'a> = BTreeMap<(Consistency, Option<&'a str>), BTreeMap<&'a str, f64>>;

fn unchecked(keyspaces: &[&str]) -> String {
    if keyspaces.is_empty() {
        return "The replicas of ScyllaDB's system keyspaces are not counted.".into();
    }

    format!(
        "The replicas of these keyspaces are not counted: {}, and ScyllaDB's system keyspaces.",
        keyspaces.join(", ")
    )
}

impl StopCheck<'_> {
    /// Returns `None` if there is no user data, or after an objection.
    pub(super) fn placement(&self, ruling: &mut Ruling) -> Option<&Placement> {
        if self.view.reference.is_group0_node() {
            return None;
        }
        let object = |why| {
            ruling.object(
                Ground::Unknown,
                format!("The replicas of the data are not known: {why}. Ask the cluster again."),
            );
        };
        self.view.placement.map_err(object).ok()
    }

    /// Whether logins read `system_auth`. `None` if a node has not said whether it asks for one.
    fn reads_roles(&self) -> Option<bool> {
        let mut all = self
            .view
            .facts()
            .filter(|it| it.auth != Migration::Raft)
            .map(|it| it.needs_login)
            .collect::<Vec<_>>()
            .into_iter();
        if all.clone().any(|it| it == Some(true)) {
            Some(true)
        } else {
            all.all(|it| it.is_some()).then_some(false)
        }
    }

    /// Returns the keyspaces that must keep working, and names the others.
    pub(super) fn counted<'p>(
        &self,
        placement: &'p Placement,
        ruling: &mut Ruling,
    ) -> BTreeSet<&'p str> {
        let roles = self.reads_roles();
        let all = placement
            .keyspaces
            .keys()
            .map(String::as_str)
            .filter(|it| placement.is_of_users(it) || (*it == AUTH && roles == Some(true)));
        let (ignored, counted): (BTreeSet<_>, BTreeSet<_>) = all.partition(|it| {
            self.ignored.iter().any(|name| name == it) || placement.keyspaces[*it].0.is_empty()
        });
        if ruling.caveats.iter().all(|it| it.code != Gap::Keyspaces) {
            let audit = (placement.keyspaces.contains_key(AUDIT) && !placement.is_of_users(AUDIT))
                .then_some(AUDIT);
            let names: Vec<_> = ignored.into_iter().chain(audit).collect();
            ruling.except(Gap::Keyspaces, unchecked(&names));
            if roles.is_none() {
                ruling.except(
                    Gap::Logins,
                    "It is unknown whether logins need the replicas of system_auth.",
                );
            }
        }
        counted
    }

    /// Objects to each level that fails without `hosts`, in ranges that have a replica on one of `hit`.
    pub(super) fn replicas(
        &self,
        hosts: &BTreeSet<Uuid>,
        hit: &BTreeSet<Uuid>,
        ruling: &mut Ruling,
    ) {
        let Some(placement) = self.placement(ruling) else { return };
        let (view, keyspaces) = (self.view, self.counted(placement, ruling));
        let up = view.those(|it| serves(it, hosts) && !it.disk.is_some_and(Disk::is_full));
        let staying = view.those(|it| !hosts.contains(&it.host_id));
        let used = staying.iter().map(|it| it.data_center.as_str()).collect();
        let locations = view.locations();
        let outage = Outage::new(&locations, up.iter().map(|it| it.host_id), hit, used);

        let (mut caused, mut earlier) = (Failing::new(), Failing::new());
        for spread in placement.spreads(&locations, |it| keyspaces.contains(it)) {
            let ranges = outage.ranges(&spread);
            for level in Consistency::ALL {
                let needs = |name: &&&str| {
                    if **name == AUTH { &LOGIN_LEVELS } else { self.levels }.contains(&level)
                };
                let needing: Vec<_> = spread.keyspaces.iter().filter(needs).collect();
                for client in ranges.clients(level).into_iter().filter(|_| !needing.is_empty()) {
                    let shares = ranges.failing(level, client);
                    for (all, share) in
                        [&mut caused, &mut earlier].into_iter().zip(shares).filter(|it| it.1 > 0.0)
                    {
                        for name in &needing {
                            let worst =
                                all.entry((level, client)).or_default().entry(name).or_default();
                            *worst = worst.max(share);
                        }
                    }
                }
            }
        }

        let away = view.those(|it| !outage.is_up(it.host_id) && !hosts.contains(&it.host_id));
        let way = if let Some(way) =
            super::await_sight(&away, hosts).or(super::replace_excluded(&away))
        {
            way
        } else if !away.is_empty() {
            format!(
                "These are down, unseen by a node or have a full disk: {}.{} Bring them back",
                names(&away),
                view.start_warning()
            )
        } else if let Some(cause) = self.replicas_of_former_hosts(placement) {
            cause
        } else if view.those(|it| hit.contains(&it.host_id) && !it.state.is_dead()).is_empty() {
            "Start or replace the node".into()
        } else if hosts.len() > 1 {
            "Stop fewer nodes at a time".into()
        } else {
            "Add replicas and repair them".into()
        };
        if !caused.is_empty() {
            let has_logins = caused.values().any(|it| it.contains_key(AUTH));
            let logins = if has_logins {
                " Logins read system_auth at LOCAL_ONE, and that of cassandra at QUORUM."
            } else {
                ""
            };
            ruling.object_with(
                Ground::Replicas,
                format!("{}{logins} {way}", described(&caused, "would fail")),
                vec![StopRemedy::LowerNeeds],
            );
        }
        if !earlier.is_empty() {
            ruling.except(Gap::Failing, described(&earlier, "fails already"));
        }
        self.describe(placement, keyspaces, &outage, ruling);
    }

    /// Names the hosts that have left the cluster, although tablets still have a replica there.
    fn replicas_of_former_hosts(&self, placement: &Placement) -> Option<String> {
        let members: BTreeSet<_> = self.view.members.iter().map(|member| member.host_id).collect();

        let tablets = placement.tables.iter().flat_map(|table| &table.tablets);
        let hosts = tablets.flat_map(|tablet| &tablet.replicas);
        let former: BTreeSet<_> = hosts.filter(|host| !members.contains(host)).collect();

        let ids: Vec<_> = former.iter().map(ToString::to_string).collect();
        (!ids.is_empty()).then(|| {
            format!(
                "Tablets have a replica on host {}, which is no member. Wait until they are \
                 rebuilt. If no operation does that, ask ScyllaDB's support",
                listed(&ids)
            )
        })
    }

    /// Says what was checked, and which facts were missing for it.
    fn describe(
        &self,
        placement: &Placement,
        mut keyspaces: BTreeSet<&str>,
        outage: &Outage<'_>,
        ruling: &mut Ruling,
    ) {
        let view = self.view;
        let has_ring = keyspaces.iter().any(|it| !placement.with_tablets.contains(*it));
        let unplaced = view.those(|it| {
            has_ring && it.state != State::Joining && !placement.tokens.contains_key(&it.host_id)
        });
        if !unplaced.is_empty() {
            ruling.except(Gap::Keyspaces, format!("No tokens of {} are known.", names(&unplaced)));
        }
        let unmeasured = view.those(|it| {
            outage.is_up(it.host_id) && it.disk.is_none() && placement.stores(it.host_id)
        });
        if !unmeasured.is_empty() {
            ruling.except(
                Gap::Disks,
                format!("ScyllaDB does not report the free disk space of {}.", names(&unmeasured)),
            );
        }
        let stopped: BTreeSet<_> = view
            .members
            .iter()
            .map(|it| it.data_center.as_str())
            .filter(|it| !outage.has_clients(it))
            .collect();
        if !stopped.is_empty() {
            ruling.except(
                Gap::Clients,
                format!(
                    "Clients in {} must use another data centre.",
                    listed(&Vec::from_iter(stopped))
                ),
            );
        }
        ruling.covers.extend(keyspaces.remove(AUTH).then(|| "Logins keep working.".into()));
        if !keyspaces.is_empty() {
            let levels: Vec<_> = self.levels.iter().map(|it| it.name()).collect();
            ruling.covers.push(format!(
                "No tablet or token range loses {} in {}: {}.",
                levels.join(" or "),
                counted(keyspaces.len(), "keyspace"),
                listed(&Vec::from_iter(keyspaces))
            ));
        }
    }
}

fn described(failing: &Failing<'_>, verb: &str) -> String {
    let each = failing.iter().map(|((level, client), keyspaces)| {
        let shares: Vec<_> =
            keyspaces.iter().map(|(name, share)| format!("{name} ({})", percent(*share))).collect();
        let place = client.map(|it| format!(" in {it}")).unwrap_or_default();
        format!("{}{place} {verb} for this share of the tokens: {}.", level.name(), listed(&shares))
    });
    each.collect::<Vec<_>>().join(" ")
}
