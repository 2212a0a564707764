//! Builds a node from its store, or refuses with the cause.

use super::{
    Node, admin, boot,
    calls::Calls,
    cluster::Cluster,
    departure, figures,
    group::Group0,
    lag,
    local::{self, DamagedSetting, Local, key},
    operations,
    peers::Peers,
    purge, recovery, serve, shutdown, sync,
    timers::Timers,
    upgrade,
};
use crate::{
    discovery::{self, Discovery, DiscoveryPeer},
    gossip::{Endpoint, Gossip, RingStatus, Timing},
    group0::{
        History,
        joining::{self, Joining},
    },
    ids::{Generation, GroupId, HostId, Now},
    io::{Effects, Settings},
    raft::{self, Group},
    random::Random,
    schema::{CorruptSchema, Schema},
    store::{Image, Point, Table},
    upgrade::{
        UpgradeState,
        feature::{self, FeatureWithdrawn, Flag},
    },
};

/// Why a node does not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StartError {
    /// The Raft feature is enabled in the cluster, but the configuration sets
    /// `consistent_cluster_management` to `false`.
    #[error(transparent)]
    FeatureWithdrawn(#[from] FeatureWithdrawn),
    /// The data belongs to another cluster.
    #[error(
        "the data of this node belongs to cluster '{stored}', but the configuration says \
         cluster_name: '{configured}'. Set cluster_name to '{stored}'. If the node should belong \
         to the other cluster, give it another workdir instead"
    )]
    OtherCluster {
        /// The name of the cluster in the data.
        stored: String,
        /// The name of the cluster in the configuration.
        configured: String,
    },
    /// A stored setting cannot be read.
    #[error("{0}. Replace this node by a new one with an empty work directory")]
    Setting(#[from] DamagedSetting),
    /// The host has permanently left the cluster.
    #[error("{}", super::departure::LEFT)]
    Left,
    /// The stored schema cannot be read.
    #[error(transparent)]
    Schema(#[from] CorruptSchema),
    /// The stored history cannot be read.
    #[error(
        "the stored group 0 history cannot be read. Replace this node by a new one with an empty \
         work directory"
    )]
    History,
    /// The stored Raft state cannot be read.
    #[error(transparent)]
    Raft(#[from] raft::Corrupt),
    /// Raft refuses the stored state.
    #[error("{0}")]
    RaftRefused(#[from] raft::RaftError),
}

impl Node {
    /// Builds a node with these settings from the store. Returns the node and its first effects.
    pub fn new(settings: Settings, image: &Image, now: Now) -> Result<(Self, Effects), StartError> {
        let rows = |table| {
            let of = image.iter().filter(move |(of, ..)| *of == table);
            of.map(|(_, key, value)| (key.as_slice(), value.as_slice()))
        };
        let local = Local::load(rows(Table::Local));
        check(&settings, &local)?;
        let mut random = Random::seeded(settings.random_seed);
        let host = local.host()?.unwrap_or_else(|| random.host_id());
        let generation = next_generation(local.generation()?, now);
        let peers = Peers::load(rows(Table::Peers), host);
        let ours = local.group()?;
        let stored = match ours.or_else(|| previous_group(&settings, &local)) {
            Some(id) => Some((id, raft::Stored::load(id, image)?.unwrap_or_default())),
            None => None,
        };
        let (group, dormant) = match stored {
            Some((id, stored))
                if ours.is_some() && local.upgrade_state() != UpgradeState::Recovery =>
            {
                (
                    Some((
                        id,
                        Group::start(
                            id,
                            host,
                            stored,
                            random.fork(),
                            now.elapsed,
                            settings.raft_tick,
                        )?,
                    )),
                    None,
                )
            }
            dormant => (None, dormant),
        };
        let known: Vec<DiscoveryPeer> = rows(Table::Discovery)
            .filter_map(|(_, value)| postcard::from_bytes(value).ok())
            .collect();
        let me =
            DiscoveryPeer { host: Some(host), address: settings.broadcast_address, generation };
        let discovery = Discovery::new(me, host, &known);
        // If `recovery_leader` is configured, only that host may found the new group.
        let discovery = if settings.recovery_leader.is_some() {
            discovery.seeking_members()
        } else {
            discovery
        };
        let joining = Joining::new(local.group()?, discovery);
        let endpoint = first_endpoint(&settings, &local, host, generation);
        let contacts = peers.rows().values().map(|peer| (peer.host, peer.address)).collect();
        let timing = Timing::of_failure_timeout(settings.failure_detector_timeout);
        let seeds = settings.seeds.clone();
        let gossip = Gossip::new(
            endpoint,
            seeds,
            contacts,
            local.removed().clone(),
            timing,
            random.fork(),
            now.elapsed,
        );
        let mode = if local.upgrade_state() == UpgradeState::Recovery {
            recovery::Mode::Yes
        } else {
            recovery::Mode::No
        };
        let mut node = Self {
            host,
            generation,
            now,
            cluster: Cluster {
                gossip,
                peers,
                creators: std::collections::BTreeSet::new(),
                stored_generation: Some(local.generation()?),
                // On the node's very first start, the process has already waited for all seed names
                // to resolve. On later starts it does not wait, so the number of unresolved seeds
                // is unknown at first.
                unresolved_seeds: local.get(key::HOST_ID).is_none().then_some(0),
            },
            schema: Schema::load(rows(Table::Schema))?,
            history: History::load(rows(Table::History)).ok_or(StartError::History)?,
            sync: sync::Sync::default(),
            lag: lag::Lag::default(),
            purge: purge::Purge::default(),
            operations: operations::Operations::default(),
            reads: super::reads::Reads::default(),
            upgrade: upgrade::Upgrading::new(settings.fails_before_synchronize),
            group0: Group0::new(group, joining),
            boot: if local.is_bootstrapped() {
                boot::Boot::Completed
            } else {
                boot::Boot::begin(now.elapsed)
            },
            departures: departure::Departures::default(),
            recovery: recovery::Recovery {
                mode,
                plans: recovery::Plans::load(&local)?,
                last_contact: recovery::LastContact::default(),
                dormant,
            },
            shutdown: shutdown::Shutdown::default(),
            figures: figures::Figures::default(),
            stored: super::failed::Stored::default(),
            requests: serve::Requests::default(),
            watchers: admin::Watchers::default(),
            calls: Calls::default(),
            timers: Timers::default(),
            effects: Effects::default(),
            random,
            local,
            settings,
        };
        node.note_stored();
        node.begin();
        let effects = node.finish_step();
        Ok((node, effects))
    }

    fn begin(&mut self) {
        if self.local.get(key::HOST_ID).is_none() {
            self.effects.persist.points.push(Point::FirstBoot);
        }
        let persist = &mut self.effects.persist;
        self.local.set(persist, key::HOST_ID, self.host.to_string());
        self.local.set(persist, key::SERVER_ID, self.host.to_string());
        self.local.set(persist, key::CLUSTER_NAME, self.settings.cluster_name.clone());
        self.local.set(persist, key::GENERATION, self.generation.0.to_string());
        if self.local.get(key::TOKENS).is_none() {
            let tokens: Vec<_> = (0..self.settings.num_tokens.max(1))
                .map(|_| self.random.next().cast_signed().to_string())
                .collect();
            self.local.set(persist, key::TOKENS, tokens.join(","));
        }
        if self.flag().erases_proceed() {
            self.local.erase(&mut self.effects.persist, key::PROCEED);
        }
        if self.flag().enabled && self.settings.flag.is_none() {
            tracing::warn!(
                target: "raft_group0",
                "consistent_cluster_management is not set. It is treated as true, because the \
                 feature SUPPORTS_RAFT_CLUSTER_MANAGEMENT is enabled in this cluster"
            );
        }
        if !self.local.removed().is_empty() {
            self.joining_event(joining::Event::Discovery(discovery::Event::Removed(
                self.local.removed().clone(),
            )));
        }
        self.announce_state();
        // The first gossip message must already contain the ring status of this host. This host may
        // approve the join of a new node right away. Without that status, the new node would see no
        // member of the ring and would consider itself alone in it.
        self.settle_endpoint();
        self.gossip_step(crate::gossip::GossipInput::Wake);
        self.resolve_seeds_again();
        self.note_membership();
        self.boot_begin();
        self.procedure_begin();
        self.try_enable_commit_log();
        // No gossip will make a host without peers look at its flag.
        if self.cluster.hosts().is_empty() {
            self.try_enable_feature();
        }
        self.check_purge();
        self.settle();
    }

    fn announce_state(&self) {
        match self.upgrade_state() {
            UpgradeState::Recovery => {
                tracing::warn!(target: "raft_group0", "RECOVERY mode: schema changes go through gossip, and group 0 is not started");
                tracing::info!(target: "raft_group0", "setup_group0: Raft RECOVERY mode, skipping group 0 setup");
            }
            upgrade_state => {
                tracing::info!(target: "raft_group0_upgrade", stage = %upgrade_state, host = %self.host, generation = %self.generation, "starting");
            }
        }
    }

    pub(super) fn flag(&self) -> Flag {
        flag(&self.settings, &self.local)
    }
}

fn flag(settings: &Settings, local: &Local) -> Flag {
    Flag {
        configured: settings.flag,
        hold: settings.hold,
        proceed: local.get(key::PROCEED).is_some(),
        enabled: local.has_feature(feature::SUPPORTS_RAFT_CLUSTER_MANAGEMENT),
    }
}

/// Returns the id of this host's former group 0, so that the caller can load that group's log one
/// last time. Returns `None` in recovery, or if `recovery_leader` is not set. The id comes from a
/// separate record, which remains after a person has deleted `raft_group0_id`.
///
/// The host named in `recovery_leader` needs the log to apply its remaining entries when it founds
/// the new group. Every other host reports the commands that it never applied, and discards the
/// log.
fn previous_group(settings: &Settings, local: &Local) -> Option<GroupId> {
    let is_moving = local.upgrade_state() != UpgradeState::Recovery;
    settings.recovery_leader.filter(|_| is_moving).and(local.reached_group()?.parse().ok())
}

fn check(settings: &Settings, local: &Local) -> Result<(), StartError> {
    flag(settings, local).check()?;
    local.operator_epoch()?;
    if local.has_left() {
        return Err(StartError::Left);
    }
    match local.get(local::key::CLUSTER_NAME) {
        Some(stored) if stored != settings.cluster_name => Err(StartError::OtherCluster {
            stored: stored.into(),
            configured: settings.cluster_name.clone(),
        }),
        _ => Ok(()),
    }
}

/// Returns the gossip generation for this process. It is at least the wall-clock time in seconds,
/// and higher than this host's previous generation. Because it is based on the clock, it is
/// normally also higher than the generation of any earlier host at the same address.
fn next_generation(last: Generation, now: Now) -> Generation {
    let seconds = u64::try_from(now.wall.0 / 1_000_000).unwrap_or_default();
    Generation(seconds.max(last.0 + 1))
}

fn first_endpoint(
    settings: &Settings,
    local: &Local,
    host: HostId,
    generation: Generation,
) -> Endpoint {
    Endpoint {
        host,
        generation,
        version: 1,
        status: RingStatus::Waiting,
        address: settings.broadcast_address,
        rpc_address: settings.rpc_address,
        data_center: settings.data_center.clone(),
        rack: settings.rack.clone(),
        release: super::admin::RELEASE.into(),
        tokens: local.tokens(),
        features: std::collections::BTreeSet::new(),
        schema_version: uuid::Uuid::nil(),
        group: None,
        incarnation: local.incarnation(),
        is_final: false,
    }
}
