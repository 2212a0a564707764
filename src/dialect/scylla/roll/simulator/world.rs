//! The nodes of one seed, what a reading shows of them, and the harm that a stop can do. Times are seconds.

use crate::dialect::scylla::{
    cluster::{
        answer::{Api, Node, ReadFailure},
        facts::{Facts, Member, Migration, Peer},
        survey::{Activity, Barrier, Survey, Vitals},
    },
    placement::{Placement, Range, Replication, TabletTable},
};
use group0_testkit::dice::Dice;
use k8s_openapi::jiff::Timestamp;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};
use uuid::Uuid;

pub const NEVER: i64 = 1 << 40;

pub struct Server {
    pub id: Uuid,
    pub rack: usize,
    pub votes: bool,
    /// When its last process ended, which also names the next one.
    pub ended: i64,
    /// The peers see the former process up until this time.
    missed_at: i64,
    pub serves_at: i64,
    /// When the last of its peers sees it up.
    seen_at: i64,
    caught_up_at: i64,
    pub is_changed: bool,
    /// How often a request has stopped it.
    pub stops: u32,
}

pub struct World {
    pub now: i64,
    pub dice: Dice,
    pub servers: Vec<Server>,
    pub leader: usize,
    pub placement: Placement,
    /// The requests on their way: arrival, server, and the process that is meant.
    requests: Vec<(i64, usize, i64)>,
    /// The stops whose node no reading has shown back yet: server, and process.
    open: BTreeMap<usize, i64>,
    /// The node that does not start after its change.
    pub broken: Option<usize>,
    pub crashes: u64,
    pub armed: BTreeSet<&'static str>,
}

fn time(second: i64) -> Timestamp {
    Timestamp::from_second(1_800_000_000 + second).unwrap()
}

pub fn number(host: Uuid) -> usize {
    usize::from(host.as_bytes()[15]) - 1
}

impl World {
    pub fn new(seed: u64) -> Self {
        let mut dice = Dice::of(seed, 7);
        let (count, racks) = dice.pick(&[(3, 1), (3, 3), (5, 1), (6, 2), (6, 3), (9, 3)]);
        let (voters, by_racks) = (dice.pick(&[3, 5, 9]), dice.coin());
        let server = |of: usize| Server {
            id: Uuid::from_u128(of as u128 + 1),
            rack: of % racks,
            votes: of < voters,
            ended: -9000,
            missed_at: 0,
            serves_at: 0,
            seen_at: 0,
            caught_up_at: 0,
            is_changed: false,
            stops: 0,
        };
        let servers: Vec<_> = (0..count).map(server).collect();
        let tablet = |last| {
            let (mut replicas, mut of) = (BTreeSet::new(), dice.index(count));
            while replicas.len() < 3 {
                of = if by_racks { (of + 1) % count } else { dice.index(count) };
                replicas.insert(servers[of].id);
            }
            Range { last, replicas: replicas.into_iter().collect() }
        };
        let placement = Placement {
            keyspaces: [("shop".into(), Replication([("dc".into(), 3)].into(), BTreeMap::new()))]
                .into(),
            with_tablets: ["shop".into()].into(),
            tables: vec![TabletTable {
                keyspace: "shop".into(),
                tablets: (0..4).map(tablet).collect(),
                ..TabletTable::default()
            }],
            ..Placement::default()
        };
        let (requests, open, armed) = Default::default();
        let broken = dice.chance(200_000).then(|| dice.index(count));
        Self {
            now: 0,
            leader: dice.index(3),
            crashes: dice.within(0..4),
            dice,
            servers,
            placement,
            requests,
            open,
            broken,
            armed,
        }
    }

    pub fn at(&self) -> Timestamp {
        time(self.now)
    }

    pub fn pass(&mut self, seconds: i64) {
        self.now += seconds;
        let now = self.now;
        for (_, of, process) in self.requests.extract_if(.., |it| it.0 <= now).collect::<Vec<_>>() {
            if self.servers[of].ended == process {
                self.servers[of].stops += 1;
                self.servers[of].is_changed = true;
                self.restart(of, if self.broken == Some(of) { NEVER } else { 1 });
            } else {
                self.armed.insert("a request arrives after the restart");
            }
        }
        let of = self.dice.index(self.servers.len());
        if self.crashes > 0 && self.serves(of) && self.dice.chance(100_000) {
            self.crashes -= 1;
            self.armed.insert("a node crashes");
            self.restart(of, 40);
            self.servers[of].missed_at += 20;
        }
    }

    pub fn restart(&mut self, of: usize, least: i64) {
        let (server, dice) = (&mut self.servers[of], &mut self.dice);
        (server.ended, server.missed_at) = (self.now, self.now);
        server.serves_at = self.now + least + dice.signed(0..10);
        server.seen_at = server.serves_at + dice.pick(&[0, 0, 15]);
        server.caught_up_at = server.serves_at + dice.pick(&[0, 0, 15]);
        if self.leader == of {
            self.leader = (of + 1) % 3;
        }
    }

    pub fn serves(&self, of: usize) -> bool {
        self.servers[of].serves_at <= self.now
    }

    /// The next node in the list is the last to notice a return.
    fn sees(&self, by: usize, of: usize) -> bool {
        let is_slow = by == (of + 1) % self.servers.len() && self.now < self.servers[of].seen_at;
        self.now < self.servers[of].missed_at || (self.serves(of) && !is_slow)
    }

    fn is_up(&self, of: usize, without: &BTreeSet<usize>) -> bool {
        self.serves(of)
            && (0..self.servers.len())
                .all(|by| !self.serves(by) || without.contains(&by) || self.sees(by, of))
    }

    /// Sends requests to stop. Panics if the last reading has shown that they do harm.
    pub fn request(&mut self, batch: &BTreeSet<usize>) {
        assert!(
            self.open.is_empty() || batch.iter().all(|it| self.open.contains_key(it)),
            "a node stops before the last is back"
        );
        assert!(batch.iter().all(|it| self.servers[*it].stops == 0), "a node stops twice");
        self.open.extend(batch.iter().map(|it| (*it, self.servers[*it].ended)));
        let away: BTreeSet<_> = self.open.keys().copied().collect();
        let voters = self.servers.iter().filter(|it| it.votes).map(|it| it.id).collect();
        let tablets = self.placement.tables[0].tablets.iter().map(|it| &it.replicas);
        for all in
            tablets.filter(|all| all.iter().any(|it| batch.contains(&number(*it)))).chain([&voters])
        {
            let left = all
                .iter()
                .map(|it| number(*it))
                .filter(|it| !away.contains(it) && self.is_up(*it, &away));
            assert!(left.count() * 2 > all.len(), "a stop takes a quorum away");
        }
        for &of in batch {
            let delays = self.dice.pick::<&[i64]>(&[&[0], &[0], &[0, 30], &[25], &[]]);
            self.armed.extend(delays.is_empty().then_some("a request is lost"));
            self.requests
                .extend(delays.iter().map(|it| (self.now + it, of, self.servers[of].ended)));
        }
    }

    pub fn read(&mut self) -> Survey {
        let is_back = |(of, process): (&usize, &i64)| {
            let it = &self.servers[*of];
            it.ended != *process && self.is_up(*of, &BTreeSet::new()) && it.caught_up_at <= self.now
        };
        self.open = self
            .open
            .iter()
            .filter(|it| !is_back(*it))
            .map(|(of, process)| (*of, *process))
            .collect();
        let mut survey =
            Survey { at: self.at(), activity: Some(Activity::default()), ..Survey::default() };
        for (of, server) in self.servers.iter().enumerate() {
            let answer = Err(ReadFailure::Other("connection refused".into()));
            let mut node = Node {
                name: format!("db-{of}"),
                host_id: Some(server.id),
                answer,
                api: Api::default(),
            };
            if self.serves(of) {
                node.answer = Ok(self.facts(of));
                node.api = Api {
                    mode: Some("NORMAL".into()),
                    leader: Some(self.servers[self.leader].id),
                    ..node.api
                };
                let is_level = server.caught_up_at <= self.now;
                survey.vitals.insert(
                    server.id,
                    Vitals {
                        started: Some(time(server.ended)),
                        group: Some(Uuid::max()),
                        history: Some(Uuid::from_fields(is_level.into(), 0, 0x11F0, &[0x80; 8])),
                        barrier: is_level.then_some(Barrier::Passed),
                        ..Vitals::default()
                    },
                );
            }
            survey.nodes.push(node);
        }
        survey
    }

    fn facts(&self, of: usize) -> Facts {
        let (own, address) =
            (&self.servers[of], |it: &Server| IpAddr::from([127, 0, 0, it.id.as_bytes()[15]]));
        let member = |it: &Server| Member {
            peer: address(it),
            host_id: Some(it.id),
            status: "NORMAL".into(),
            up: self.sees(of, number(it.id)),
        };
        let peer = |it: &Server| Peer {
            peer: address(it),
            rpc_address: None,
            host_id: Some(it.id),
            data_center: Some("dc".into()),
            rack: Some(it.rack.to_string()),
        };
        let group =
            |votes| self.servers.iter().filter(|it| it.votes == votes).map(|it| it.id).collect();
        Facts {
            host_id: own.id,
            data_center: "dc".into(),
            rack: Some(own.rack.to_string()),
            version: "2026.1.11".into(),
            schema: Migration::Raft,
            topology: Migration::NotYet,
            stored_topology: Migration::NotYet,
            can_upgrade_topology: true,
            group: Some(Uuid::max()),
            voters: group(true),
            non_voters: group(false),
            commit_index: Some(1),
            peers: self.servers.iter().filter(|it| it.id != own.id).map(peer).collect(),
            members: self.servers.iter().map(member).collect(),
            forces_gossip: !own.is_changed,
            needs_login: Some(false),
            ..Facts::default()
        }
    }
}
