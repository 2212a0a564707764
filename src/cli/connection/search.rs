//! Decides which addresses to ask for the nodes of a cluster, and which member each answer belongs
//! to. Each address is asked once, so the search ends. Does no I/O.

use crate::scylla::facts::{
    addresses::{ADDRESSES_MAX, addresses},
    answer::{Api, Node, ReadFailure},
    identity::{belongs, main_cluster},
    node::Facts,
    rows::HOSTS_MAX,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
};
use uuid::Uuid;

/// A host name or an IP address, and a CQL port.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Address {
    pub host: String,
    pub port: u16,
}

/// A search that is under way.
#[derive(Default)]
pub(super) struct Search {
    /// The port of nodes about which nothing else is known.
    port: u16,
    given: Vec<Address>,
    /// The given addresses, by the socket address that each stands for.
    resolved: BTreeMap<SocketAddr, Address>,
    /// The answer of each address that was asked. `None` until it arrives.
    answers: BTreeMap<Address, Option<Node>>,
    /// The addresses at which each member is sought, the most likely first.
    wanted: BTreeMap<Uuid, Vec<Address>>,
    found: BTreeSet<Uuid>,
    /// The wanted members that are not found yet.
    missing: BTreeSet<Uuid>,
    /// Those of them that may have an address that was not asked. Each answer looks only at these.
    unasked: BTreeSet<Uuid>,
}

impl Search {
    /// Begins with these addresses. Each has the socket address of its name, if it has exactly one.
    pub fn new(given: Vec<(Address, Option<SocketAddr>)>, port: u16) -> Self {
        let mut search = Self { port, ..Self::default() };
        for (address, socket) in given {
            let is_known = socket.is_some_and(|socket| search.resolved.contains_key(&socket));
            if !is_known && !search.given.contains(&address) {
                search.resolved.extend(socket.map(|socket| (socket, address.clone())));
                search.given.push(address);
            }
        }
        search
    }

    /// Seeks the members that this node lists. `port` is its CQL port.
    pub fn follow(&mut self, facts: &Facts, at: Option<&Address>) {
        self.found.insert(facts.host_id);
        self.missing.remove(&facts.host_id);
        self.unasked.remove(&facts.host_id);

        let listed = addresses(facts);
        // A node that was reached at another address than its own is behind a mapped port, which
        // says little about the ports of the others.
        let own = listed.get(&facts.host_id).into_iter().flatten();
        let mut ports = match at {
            Some(at) if own.into_iter().any(|ip| self.address(*ip, at.port) == *at) => {
                vec![at.port]
            }
            Some(at) => vec![at.port, self.port],
            None => vec![self.port],
        };
        ports.dedup();
        for (host, ips) in listed {
            let all = ips.iter().flat_map(|ip| ports.iter().map(|port| self.address(*ip, *port)));
            let all: Vec<_> = all.collect();
            if self.wanted.len() < HOSTS_MAX || self.wanted.contains_key(&host) {
                let known = self.wanted.entry(host).or_default();
                for address in all {
                    if known.len() < ADDRESSES_MAX && !known.contains(&address) {
                        known.push(address);
                    }
                }
                if !self.found.contains(&host) {
                    self.missing.insert(host);
                    self.unasked.insert(host);
                }
            }
        }
    }

    fn address(&self, ip: IpAddr, port: u16) -> Address {
        let given = self.resolved.get(&SocketAddr::new(ip, port)).cloned();
        given.unwrap_or_else(|| Address { host: ip.to_string(), port })
    }

    fn is_answered(&self, address: &Address) -> bool {
        matches!(self.answers.get(address), Some(Some(_)))
    }

    fn missing(&self) -> impl Iterator<Item = (&Uuid, &Vec<Address>)> {
        self.missing.iter().filter_map(|host| self.wanted.get_key_value(host))
    }

    /// Returns the addresses to ask now: for each missing member the most likely one, and all others
    /// once that has failed.
    pub fn due(&mut self) -> Vec<Address> {
        let of_members =
            self.unasked.iter().filter_map(|host| self.wanted.get(host)).flat_map(|all| {
                let has_failed = all.first().is_some_and(|first| self.is_answered(first));
                all.iter().take(if has_failed { all.len() } else { 1 })
            });
        let new = self.given.iter().chain(of_members).filter(|it| !self.answers.contains_key(it));
        let new: BTreeSet<_> = new.cloned().collect();
        self.answers.extend(new.iter().map(|address| (address.clone(), None)));

        self.unasked.retain(|host| {
            let mut all = self.wanted.get(host).into_iter().flatten();
            all.any(|address| !self.answers.contains_key(address))
        });
        new.into_iter().collect()
    }

    /// Takes the answer of an address. Only a given node or a member leads to further nodes.
    pub fn record(&mut self, address: Address, node: Node) {
        if let Ok(facts) = &node.answer
            && (self.given.contains(&address) || self.wanted.contains_key(&facts.host_id))
        {
            self.follow(facts, Some(&address));
        }
        self.answers.insert(address, Some(node));
    }

    /// Whether no answer that is still to come can change the result.
    pub fn is_done(&self) -> bool {
        let of_members = self.missing().flat_map(|(_, all)| all);
        self.given.iter().chain(of_members).all(|address| self.is_answered(address))
    }

    /// Returns the addresses whose answer is still to come, if each of them is sought for one of these hosts.
    pub fn open_only_for(&self, hosts: &BTreeSet<Uuid>) -> Option<Vec<Address>> {
        let mut of_hosts = BTreeSet::new();
        for (host, addresses) in self.missing() {
            if hosts.contains(host) {
                of_hosts.extend(addresses);
            } else if !addresses.iter().all(|address| self.is_answered(address)) {
                return None;
            }
        }

        let open = self.answers.iter().filter(|(_, answer)| answer.is_none());
        let open = open.map(|(address, _)| address);
        let needed: Vec<_> =
            open.filter(|it| of_hosts.contains(it) || self.given.contains(it)).cloned().collect();
        needed.iter().all(|address| of_hosts.contains(address)).then_some(needed)
    }

    /// Returns how many nodes have answered, and how many are known.
    pub fn progress(&self) -> (usize, usize) {
        (self.found.len(), self.wanted.len().max(self.given.len()))
    }

    /// Returns each member once, and then the given addresses that lead to no member. `known` are
    /// the nodes that the caller has read itself, which the result leaves out.
    pub fn finish(mut self, known: &[&Facts]) -> Vec<(Node, Address)> {
        let given = self.given.iter().filter_map(|address| self.facts(address));
        let cluster = main_cluster(known.iter().copied().chain(given), &BTreeSet::new());
        let mut read: BTreeSet<_> = known.iter().map(|facts| facts.host_id).collect();
        let mut members: BTreeSet<_> = known.iter().flat_map(|facts| facts.member_ids()).collect();
        let mut answering = Vec::new();
        for address in self.given.iter().chain(self.answers.keys()) {
            let facts = self.facts(address).filter(|facts| belongs(facts, &cluster));
            if let Some(facts) = facts.filter(|facts| read.insert(facts.host_id)) {
                members.extend(facts.member_ids());
                answering.push(address.clone());
            }
        }
        let unread = members.difference(&read);
        let mut nodes: Vec<_> = unread.map(|host| self.unread(*host, &cluster)).collect();
        let sought = members.iter().filter_map(|host| self.wanted.get(host)).flatten();
        let sought: BTreeSet<_> = sought.collect();
        let unused = self.given.iter().filter(|address| !sought.contains(address));
        let is_whole = !read.is_empty() && nodes.is_empty();
        let unused: Vec<_> = unused
            .filter_map(|address| {
                let why = match &self.answers.get(address)?.as_ref()?.answer {
                    Ok(facts) if belongs(facts, &cluster) => return None,
                    Ok(facts) => ReadFailure::Stranger {
                        host: facts.host_id,
                        cluster: facts.cluster.clone(),
                    },
                    Err(ReadFailure::Other(why)) if !read.is_empty() => {
                        ReadFailure::NoMember(why.clone())
                    }
                    Err(why) if is_whole => ReadFailure::NoMember(why.to_string()),
                    Err(why) => why.clone(),
                };
                Some((silent(address.host.clone(), None, why), address.clone()))
            })
            .collect();
        let take = |address: Address| Some((self.answers.remove(&address)??, address));
        nodes.splice(0..0, answering.into_iter().filter_map(take));
        nodes.extend(unused);
        name_apart(&mut nodes);
        nodes.sort_by_cached_key(|(node, at)| (at.host.parse::<IpAddr>().ok(), node.name.clone()));
        nodes
    }

    fn facts(&self, address: &Address) -> Option<&Facts> {
        self.answers.get(address)?.as_ref()?.answer.as_ref().ok()
    }

    /// Describes a member that answered at none of its addresses.
    fn unread(&self, host: Uuid, cluster: &BTreeSet<Uuid>) -> (Node, Address) {
        let attempts = self.wanted.get(&host).into_iter().flatten().filter_map(|address| {
            let why = match &self.answers.get(address)?.as_ref()?.answer {
                Ok(other) => ReadFailure::OtherHost {
                    host: other.host_id,
                    cluster: (!belongs(other, cluster)).then(|| other.cluster.clone()),
                },
                Err(why) => why.clone(),
            };
            Some((why, address.clone()))
        });
        // A refusal shows a server that runs. An address that another member has says least.
        let telling = attempts.min_by_key(|(why, _)| match why {
            ReadFailure::Refused(_) | ReadFailure::NoRights(_) => 0,
            ReadFailure::OtherHost { cluster: None, .. } => 2,
            _ => 1,
        });
        let (why, address) = telling.unwrap_or_else(|| {
            let why = ReadFailure::Other("no node reports its address".into());
            (why, Address { host: host.to_string(), port: self.port })
        });
        (silent(address.host.clone(), Some(host), why), address)
    }
}

fn silent(name: String, host_id: Option<Uuid>, why: ReadFailure) -> Node {
    Node { name, host_id, answer: Err(why), api: Api::default() }
}

/// Gives nodes with the same host their port, too. If that is also the same, the later one is named
/// by its host id.
fn name_apart(nodes: &mut [(Node, Address)]) {
    let mut ports = BTreeMap::<String, BTreeSet<u16>>::new();
    for (_, address) in nodes.iter() {
        ports.entry(address.host.clone()).or_default().insert(address.port);
    }
    let mut taken = BTreeSet::new();
    for (node, Address { host, port }) in nodes {
        node.name = match ports.get(host).map(BTreeSet::len) {
            Some(1) => host.clone(),
            _ if host.contains(':') => format!("[{host}]:{port}"),
            _ => format!("{host}:{port}"),
        };
        if let Some(id) = node.host_id.filter(|_| !taken.insert(node.name.clone())) {
            node.name = id.to_string();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scylla::facts::node::{Member, Peer};

    fn ip(host: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, host])
    }

    /// The facts of one of these hosts. Host N has the address 192.0.2.N.
    fn facts(own: u8, hosts: &[u8]) -> Facts {
        let id = |host: u8| Some(Uuid::from_u128(host.into()));
        let member = |&host: &u8| Member {
            peer: ip(host),
            host_id: id(host),
            status: "NORMAL".into(),
            up: true,
        };
        let members = hosts.iter().map(member).collect();
        Facts { host_id: Uuid::from_u128(own.into()), members, ..Facts::default() }
    }

    fn peer(host: u8, peer: IpAddr, rpc_address: IpAddr) -> Peer {
        let host_id = Some(Uuid::from_u128(host.into()));
        Peer { peer, rpc_address: Some(rpc_address), host_id, data_center: None, rack: None }
    }

    /// Searches a network in which these addresses answer. Returns a line for each node.
    fn search(given: &[&str], network: &[(&str, Facts)]) -> Vec<String> {
        let socket = |text: &str| format!("192.0.2.{text}").parse::<SocketAddr>().unwrap();
        let address = |it: SocketAddr| Address { host: it.ip().to_string(), port: it.port() };
        let given = given.iter().map(|text| (address(socket(text)), Some(socket(text))));
        let (mut search, mut asked) = (Search::new(given.collect(), 1), BTreeSet::new());
        while !search.is_done() {
            let due = search.due();
            assert!(!due.is_empty(), "the search waits for nothing");
            for at in due {
                assert!(at.host.starts_with("192.0.2.") && asked.insert(at.clone()), "{at:?}");
                let facts = network.iter().find(|(text, _)| address(socket(text)) == at);
                let facts = facts.map(|(_, facts)| facts.clone());
                let host_id = facts.as_ref().map(|facts| facts.host_id);
                let answer = facts.ok_or(ReadFailure::Other("refused".into()));
                search
                    .record(at, Node { name: String::new(), host_id, answer, api: Api::default() });
            }
        }
        let line = |(node, _): (Node, Address)| {
            let why = node.answer.err().map_or_default(|why| format!("{why:?}"));
            let class = why.split([' ', '(']).next().unwrap().to_owned();
            let host = node.host_id.map_or(0, |host| host.as_u128());
            format!("{} {host} {class}", node.name.replace("192.0.2.", "")).trim().to_owned()
        };
        search.finish(&[]).into_iter().map(line).collect()
    }

    #[test]
    fn a_stranger_at_the_address_of_a_member_is_named_and_not_followed() {
        let network =
            [("1:1", facts(1, &[1, 2])), ("2:1", facts(7, &[7, 8])), ("8:1", facts(8, &[7, 8]))];
        assert_eq!(search(&["1:1"], &network), ["1 1", "2 2 OtherHost"]);
        assert_eq!(search(&["1:1", "8:1"], &network), ["1 1", "2 2 OtherHost", "8 0 Stranger"]);
    }

    #[test]
    fn only_the_addresses_of_lost_hosts_may_be_given_up() {
        let address = |host| Address { host: ip(host).to_string(), port: 1 };
        let hosts = |hosts: &[u128]| hosts.iter().copied().map(Uuid::from_u128).collect();
        let answer =
            |answer| Node { name: String::new(), host_id: None, answer, api: Api::default() };

        let mut search = Search::new([1, 2, 9].map(|host| (address(host), None)).into(), 1);
        search.due();
        assert_eq!(search.open_only_for(&hosts(&[2, 3])), None);

        search.record(address(1), answer(Ok(facts(1, &[1, 2, 3]))));
        search.due();
        assert_eq!(search.open_only_for(&hosts(&[2, 3])), None, "9 may be any node");

        search.record(address(9), answer(Err(ReadFailure::Other("refused".into()))));
        assert_eq!(search.open_only_for(&hosts(&[2])), None);
        assert_eq!(search.open_only_for(&hosts(&[2, 3])), Some(vec![address(2), address(3)]));
    }

    #[test]
    fn the_larger_cluster_counts_whichever_host_is_given_first() {
        let network = [("1:1", facts(7, &[7])), ("2:1", facts(2, &[1, 2]))];
        assert_eq!(search(&["1:1", "2:1"], &network), ["1 1 OtherHost", "2 2"]);
    }

    #[test]
    fn every_given_address_counts_with_its_port() {
        let network = [("9:11", facts(1, &[1, 2, 3])), ("9:12", facts(2, &[1, 2, 3]))];
        let found = search(&["9:11", "9:12", "9:13", "9:11"], &network);
        assert_eq!(found, ["3 3 Other", "9:11 1", "9:12 2", "9:13 0 NoMember"]);
        assert_eq!(search(&["1:1", "2:1"], &[]), ["1 0 Other", "2 0 Other"]);
        let network = [("1:5", facts(1, &[1, 2])), ("2:5", facts(2, &[1, 2]))];
        assert_eq!(search(&["1:5"], &network), ["1 1", "2 2"]);
    }

    #[test]
    fn a_member_is_found_despite_stale_and_shared_addresses() {
        let peers = vec![
            peer(2, ip(2), ip(1)),
            peer(3, ip(9), ip(9)),
            peer(3, ip(3), IpAddr::from([127, 0, 0, 1])),
            peer(4, ip(4), IpAddr::from([169, 254, 0, 1])),
            peer(5, ip(5), ip(5)),
        ];
        let all = [1, 2, 3, 4];
        let first = Facts { peers: peers.into(), ..facts(1, &all) };
        let network = [("1:1", first), ("2:1", facts(2, &all)), ("3:1", facts(3, &all))];
        assert_eq!(search(&["1:1"], &network), ["1 1", "2 2", "3 3", "4 4 Other"]);
    }
}
