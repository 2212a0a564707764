//! Decides whether nodes may be stopped or removed now. Unknown is no.

use super::{
    Health,
    members::{self, Member, State},
    survey::Survey,
};
use crate::{
    dialect::scylla::{
        placement::{Location, Placement, Spread, WHOLE_CLUSTER, percent},
        readiness::{facts::Facts, quorum},
        recovery::losses::can_remove,
    },
    model::{
        finding::{Code, Severity},
        quorum::Quorum,
        text::{counted, listed},
    },
};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// The findings during which no node may stop.
const FORBIDDING: [Code; 4] =
    [Code::InRecovery, Code::TopologyMoving, Code::OtherGroup0, Code::SchemaDiffers];

/// The findings whose own nodes would not start again.
const FATAL: [Code; 3] = [Code::LeftOutOfTopology, Code::MarkerMissing, Code::NoGroup0];

/// A consistency level that clients must keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Consistency {
    Quorum,
    LocalQuorum,
    One,
    LocalOne,
}

impl Consistency {
    pub const ALL: [Self; 4] = [Self::Quorum, Self::LocalQuorum, Self::One, Self::LocalOne];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Quorum => "QUORUM",
            Self::LocalQuorum => "LOCAL_QUORUM",
            Self::One => "ONE",
            Self::LocalOne => "LOCAL_ONE",
        }
    }

    const fn is_met(self, replicas: Quorum) -> bool {
        match self {
            Self::Quorum | Self::LocalQuorum => replicas.is_majority(),
            Self::One | Self::LocalOne => replicas.up > 0,
        }
    }
}

/// The class of a reason against a stop or a removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Ground {
    /// Facts are missing.
    Unknown,
    Voters,
    Replicas,
    Operation,
    /// A finding forbids it.
    Unhealthy,
}

/// A reason against a stop or a removal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Objection {
    pub code: Ground,
    pub message: String,
}

/// A cluster, and the needs of its clients.
pub(crate) struct Gate<'a> {
    pub survey: &'a Survey,
    pub health: &'a Health,
    /// The places of the data, or why they are not known.
    pub placement: Result<&'a Placement, &'a str>,
    pub levels: &'a [Consistency],
    /// The keyspaces that may become unavailable.
    pub ignored: &'a [String],
}

fn objection(code: Ground, message: String) -> Objection {
    Objection { code, message }
}

fn names<'a>(members: impl IntoIterator<Item = &'a Member>) -> String {
    listed(&members.into_iter().map(|member| member.node.as_str()).collect::<Vec<_>>())
}

impl Gate<'_> {
    /// Returns the reasons against stopping these members together.
    pub fn against_stop(&self, hosts: &BTreeSet<Uuid>) -> Vec<Objection> {
        let Some(reference) = members::reference(self.survey) else { return self.unknown(hosts) };
        let named = || self.health.members.iter().filter(|member| hosts.contains(&member.host_id));
        let mut objections = self.unknown(hosts);
        objections.extend(self.findings(hosts));
        // Stopping a node that is down already takes nothing away.
        if named().all(|member| member.state.is_dead()) {
            return objections;
        }
        let running = named().filter(|member| !member.state.is_dead());
        let running: BTreeSet<_> = running.map(|member| member.host_id).collect();
        objections.extend(self.voters(reference, hosts));
        objections.extend(self.node_operations("a stop would roll it back, or hold it up"));
        let moves = self.survey.activity.iter().flat_map(|activity| &activity.moves);
        let is_hit = |host: Option<Uuid>| host.is_some_and(|host| running.contains(&host));
        let moves = moves.filter(|it| is_hit(it.source) || is_hit(it.target)).count();
        objections.extend((moves > 0).then(|| {
            let count = counted(moves, "tablet");
            let message = format!("A stop would interrupt the move of {count} from or to there.");
            objection(Ground::Operation, message)
        }));
        objections.extend(self.replicas(reference, hosts, &running));
        objections
    }

    /// Returns the reasons against removing a dead host, or decommissioning one that lives.
    pub fn against_removal(&self, host: Uuid) -> Vec<Objection> {
        let hosts = BTreeSet::from([host]);
        let Some(reference) = members::reference(self.survey) else { return self.unknown(&hosts) };
        let mut objections = self.unknown(&hosts);
        objections.extend(self.findings(&BTreeSet::new()));
        let member = self.health.members.iter().find(|member| member.host_id == host);
        let state = member.map_or(State::Down, |member| member.state);
        let is_dead = matches!(state, State::Down | State::Excluded);
        if !is_dead && state != State::Up {
            let message = format!(
                "The node is {}, so it is neither dead nor able to hand over its data.",
                state.name()
            );
            objections.push(objection(Ground::Unhealthy, message));
        }

        // A node that lives votes for its own removal.
        objections
            .extend(self.voters(reference, &hosts.iter().copied().filter(|_| is_dead).collect()));
        objections.extend(self.node_operations("wait for its end"));
        let others = || self.health.members.iter().filter(|member| member.host_id != host);
        let away: Vec<_> = others().filter(|it| !Self::serves(it, &hosts)).collect();
        let needed: Vec<_> =
            away.iter().copied().filter(|it| it.state != State::Excluded).collect();
        if !needed.is_empty() {
            let message = format!(
                "A removal needs every other node, but these are not up: {}. Start them, or exclude \
                 those that are permanently lost.",
                names(needed)
            );
            objections.push(objection(Ground::Unhealthy, message));
        }
        if others().next().is_none() {
            objections.push(objection(Ground::Voters, "It is the only node.".into()));
        }
        let gone = away.iter().map(|member| member.host_id).chain([host]).collect();
        objections.extend(self.room(reference, host, &gone));
        if is_dead {
            objections.extend(self.replicas(reference, &hosts, &hosts));
        }
        objections
    }

    /// Whether a member serves clients, and every node that stays sees that.
    fn serves(member: &Member, stopping: &BTreeSet<Uuid>) -> bool {
        member.failure.is_none()
            && !stopping.contains(&member.host_id)
            && member.unseen_by.is_subset(stopping)
            && member.state != State::Joining
    }

    fn unknown(&self, hosts: &BTreeSet<Uuid>) -> Vec<Objection> {
        let doubts = self.health.findings.iter().filter(|finding| finding.is_doubt);
        let mut found: Vec<_> = doubts
            .map(|it| {
                format!("{}: {}", listed(&it.nodes), it.text()).trim_start_matches(": ").to_owned()
            })
            .collect();
        let blind = self.survey.nodes.iter().filter(|node| {
            node.answer.as_ref().is_ok_and(|it| it.lacks_gossip && !hosts.contains(&it.host_id))
        });
        let blind: Vec<_> = blind.map(|node| node.name.as_str()).collect();
        if !blind.is_empty() {
            found.push(format!(
                "These nodes do not say which others they see up: {}. Their REST API cannot be \
                 reached, and system.cluster_status fails, or is not read because \
                 abort_on_internal_error is on. Add --ssh.",
                listed(&blind)
            ));
        }
        if found.is_empty() && self.survey.activity.is_none() {
            found.push("No node says which operations run. Try again.".into());
        }
        found.into_iter().map(|message| objection(Ground::Unknown, message)).collect()
    }

    fn findings(&self, hosts: &BTreeSet<Uuid>) -> impl Iterator<Item = Objection> {
        let forbidding = self.health.findings.iter().filter(|it| {
            (FORBIDDING.contains(&it.code) && it.severity != Severity::Risk)
                || (FATAL.contains(&it.code) && it.hosts.iter().any(|host| hosts.contains(host)))
        });
        forbidding
            .map(|it| objection(Ground::Unhealthy, format!("{}: {}", it.code.name(), it.text())))
    }

    fn voters(&self, reference: &Facts, hosts: &BTreeSet<Uuid>) -> Option<Objection> {
        let votes = |member: &&Member| {
            Self::serves(member, hosts) && matches!(member.state, State::Up | State::Leaving)
        };
        let up: BTreeSet<_> =
            self.health.members.iter().filter(votes).map(|it| it.host_id).collect();
        let left = quorum::count(reference, |host| up.contains(&host));
        (left.voters > 0 && !left.is_majority()).then(|| {
            let message = format!(
                "Only {} of {} voters of group 0 would be left, which is no majority.",
                left.up, left.voters
            );
            objection(Ground::Voters, message)
        })
    }

    fn node_operations(&self, effect: &str) -> impl Iterator<Item = Objection> {
        self.health.operations.iter().filter(|it| !it.is_of_tablets()).map(move |it| {
            objection(
                Ground::Operation,
                format!("An operation runs ({}): {effect}.", it.description),
            )
        })
    }

    fn locations(&self) -> BTreeMap<Uuid, Location> {
        self.health.members.iter().map(|it| (it.host_id, it.location())).collect()
    }

    /// Returns an objection unless every keyspace has enough nodes and racks without this host.
    fn room(&self, reference: &Facts, host: Uuid, gone: &BTreeSet<Uuid>) -> Option<Objection> {
        let placement = match self.placement {
            _ if reference.is_group0_node() => return None,
            Ok(placement) => placement,
            Err(why) => return Some(unknown_places(why)),
        };
        let mut owners = self.locations();
        owners.retain(|host, _| placement.tokens.get(host).is_none_or(|tokens| !tokens.is_empty()));
        let lacks_room = |(name, replication): &(&String, &_)| {
            let alone = BTreeMap::from([((*name).clone(), Clone::clone(*replication))]);
            !can_remove(host, &alone, placement.with_tablets.contains(*name), &owners, gone)
        };
        let short: Vec<_> = placement.of_users().filter(lacks_room).map(|(name, _)| name).collect();
        (!short.is_empty()).then(|| {
            let message = format!(
                "Too few nodes or racks would be left for the replicas of {}. Replace the node, or \
                 lower the replication first.",
                listed(&short)
            );
            objection(Ground::Replicas, message)
        })
    }

    /// Returns an objection for each level that fails without `hosts`, in ranges that have a replica
    /// on one of `hit`.
    fn replicas(
        &self,
        reference: &Facts,
        hosts: &BTreeSet<Uuid>,
        hit: &BTreeSet<Uuid>,
    ) -> Vec<Objection> {
        let placement = match self.placement {
            _ if reference.is_group0_node() => return Vec::new(),
            Ok(placement) => placement,
            Err(why) => return vec![unknown_places(why)],
        };
        let members = &self.health.members;
        let up = members.iter().filter(|it| Self::serves(it, hosts)).map(|it| it.host_id).collect();
        let outage = Outage { up, hit, locations: self.locations() };
        // No client uses a data centre that stops as a whole.
        let is_used = |place: &str| {
            members.iter().any(|it| it.data_center == place && !hosts.contains(&it.host_id))
        };
        let mut failing = BTreeMap::<_, BTreeMap<&str, f64>>::new();
        for spread in placement.spreads(&outage.locations) {
            let places = spread.replication.0.keys().map(String::as_str);
            let places: Vec<_> = places.filter(|it| *it == WHOLE_CLUSTER || is_used(it)).collect();
            for level in self.levels {
                let is_local = matches!(level, Consistency::LocalQuorum | Consistency::LocalOne);
                for place in if is_local { &places[..] } else { &[WHOLE_CLUSTER] } {
                    let share = outage.failing(&spread, *level, place);
                    let names = spread.keyspaces.iter().filter(|name| {
                        share > 0.0 && self.ignored.iter().all(|ignored| ignored != *name)
                    });
                    for name in names {
                        let worst =
                            failing.entry((*level, *place)).or_default().entry(name).or_default();
                        *worst = worst.max(share);
                    }
                }
            }
        }
        let away = members.iter().filter(|it| !outage.up.contains(&it.host_id));
        let away: Vec<_> = away.filter(|it| !hosts.contains(&it.host_id)).collect();
        let away = (!away.is_empty()).then(|| format!(" Not up for every node: {}.", names(away)));
        let describe = |((level, place), keyspaces): ((Consistency, &str), BTreeMap<&str, f64>)| {
            let each =
                keyspaces.iter().map(|(name, share)| format!("{name} ({})", percent(*share)));
            let place = if place == WHOLE_CLUSTER { String::new() } else { format!(" in {place}") };
            let message = format!(
                "{}{place} would fail for this share of the tokens: {}.{}",
                level.name(),
                listed(&each.collect::<Vec<_>>()),
                away.as_deref().unwrap_or_default()
            );
            objection(Ground::Replicas, message)
        };
        failing.into_iter().map(describe).collect()
    }
}

fn unknown_places(why: &str) -> Objection {
    objection(Ground::Unknown, format!("The replicas of the data are not known: {why}."))
}

/// The hosts during a stop.
struct Outage<'a> {
    up: BTreeSet<Uuid>,
    /// The hosts that the stop takes away.
    hit: &'a BTreeSet<Uuid>,
    locations: BTreeMap<Uuid, Location>,
}

impl Outage<'_> {
    /// Returns the share of the tokens for which this level fails among the replicas of one place.
    fn failing(&self, spread: &Spread<'_>, level: Consistency, place: &str) -> f64 {
        let is_there = |host: &&Uuid| {
            let at = self.locations.get(*host).and_then(|at| at.data_center.as_deref());
            place == WHOLE_CLUSTER || at == Some(place)
        };
        // The server demands a majority of the configured replicas, also if fewer exist.
        let counts = spread.replication.0.iter();
        let counts = counts.filter(|(own, _)| place == WHOLE_CLUSTER || *own == place);
        let configured: usize = counts.map(|(_, count)| count).sum();
        let fails = |replicas: &[Uuid]| {
            let there = || replicas.iter().filter(is_there);
            there().any(|host| self.hit.contains(host)) && {
                let up = there().filter(|host| self.up.contains(*host)).count();
                !level.is_met(Quorum { up, voters: configured.max(there().count()) })
            }
        };
        spread.parts().filter(|(_, range, _)| fails(&range.replicas)).map(|(.., share)| share).sum()
    }
}
