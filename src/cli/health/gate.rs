//! `ok-to-stop` and `ok-to-remove`: finds the nodes that the user means, and prints the answer.

use super::args::{GateOptions, Remove, Stop};
use crate::{
    cli::{
        check::source::{Cluster, Purpose, Source},
        terminal::{self, Output, text_width, wrapped},
    },
    dialect::scylla::health::{
        Health, STUCK_AFTER, assess,
        gate::{Gate, Objection},
        members::Member,
    },
    model::{
        error::Error,
        text::{listed, printable, printable_json},
    },
};
use std::{collections::BTreeSet, net::IpAddr, time::Duration};
use tokio::{
    net::lookup_host,
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

/// The pause between two readings of `--wait`.
const ASK_EVERY: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(crate) enum Question<'a> {
    Stop(&'a Stop),
    Remove(&'a Remove),
}

struct Answer {
    hosts: BTreeSet<Uuid>,
    /// The subject of the question, as in `stop 10.0.0.1`.
    deed: String,
    objections: Vec<Objection>,
    /// The reason for a yes.
    assurance: String,
}

/// Prints the answer. Returns exit code 0 for yes, and 1 for no.
pub(crate) async fn answer(
    mut source: Source,
    question: Question<'_>,
    output: Output,
) -> Result<u8, Error> {
    let (began, wait) = (Instant::now(), question.options().wait.filter(|_| source.is_live()));
    let mut told = None;
    let answer = loop {
        let clusters = source.read(Purpose::Gate).await?;
        let answer = question.judge(&clusters, &source).await?;
        let Some(Objection { message, .. }) = answer.objections.first() else { break answer };
        if wait.is_none_or(|wait| began.elapsed() + ASK_EVERY >= wait) {
            break answer;
        }
        if told.replace(message.clone()).as_ref() != Some(message) {
            eprintln!("Not yet: {}", printable(message));
        }
        sleep(ASK_EVERY).await;
    };
    let Answer { hosts, deed, objections, assurance } = answer;
    let (is_ok, width) = (objections.is_empty(), text_width());
    terminal::write(&if output == Output::Json {
        let report = serde_json::json!({"ok": is_ok, "hosts": hosts, "reasons": objections});
        printable_json(&format!("{report:#}\n"))
    } else if is_ok {
        wrapped(&format!("yes: you may {deed}. {assurance}"), "", "  ", width)
    } else {
        let reasons = objections.iter().map(|it| wrapped(&it.message, "- ", "  ", width));
        wrapped(&format!("no: do not {deed} now."), "", "  ", width) + &reasons.collect::<String>()
    });
    Ok((!is_ok).into())
}

impl Question<'_> {
    const fn options(&self) -> &GateOptions {
        match self {
            Self::Stop(Stop { options, .. }) | Self::Remove(Remove { options, .. }) => options,
        }
    }

    /// Answers for the one cluster that has the nodes.
    async fn judge(self, clusters: &[Cluster], source: &Source) -> Result<Answer, Error> {
        let (mut answers, mut mistake) = (Vec::new(), None);
        for cluster in clusters {
            let health = assess(&cluster.survey, STUCK_AFTER);
            match self.hosts(cluster, &health, source).await {
                Ok(hosts) => answers.push(self.of(cluster, &health, hosts)),
                Err(why) => mistake = Some(why),
            }
        }
        // Without an answer of any node, a cluster seems to have every name.
        if answers.iter().any(|answer| !answer.hosts.is_empty()) {
            answers.retain(|answer| !answer.hosts.is_empty());
        }
        if answers.len() > 1 && !answers[0].hosts.is_empty() {
            return Err(Error::mistake("several clusters have such nodes; name the pods instead"));
        }
        answers.pop().ok_or_else(|| Error::mistake(printable(&mistake.unwrap_or_default())))
    }

    fn of(self, cluster: &Cluster, health: &Health, hosts: BTreeSet<Uuid>) -> Answer {
        let GateOptions { consistency, ignore_keyspace, .. } = self.options();
        let gate = Gate {
            survey: &cluster.survey,
            health,
            placement: cluster.placement.as_ref().map_err(String::as_str),
            levels: consistency,
            ignored: ignore_keyspace,
        };
        let named: Vec<_> =
            health.members.iter().filter(|it| hosts.contains(&it.host_id)).collect();
        let list = listed(&named.iter().map(|member| &member.node).collect::<Vec<_>>());
        let is_dead = named.iter().all(|member| member.state.is_dead());
        let levels: Vec<_> = consistency.iter().map(|level| level.name()).collect();
        let kept =
            format!("Group 0 keeps its majority, and every keyspace {}.", levels.join(" and "));
        match self {
            Self::Stop(_) => Answer {
                deed: format!("stop {}", if list.is_empty() { "any node" } else { &list }),
                objections: gate.against_stop(&hosts),
                assurance: if is_dead { "It is down already.".into() } else { kept },
                hosts,
            },
            Self::Remove(Remove { host: name, .. }) => {
                let host = hosts.first().copied().unwrap_or_default();
                let how = if is_dead {
                    format!("Run this on a node that is up: nodetool removenode {host}")
                } else {
                    "It is up, so run this on it: nodetool decommission".into()
                };
                Answer {
                    deed: format!("remove {}", if list.is_empty() { name } else { &list }),
                    objections: gate.against_removal(host),
                    assurance: format!("It can then never return. {how}"),
                    hosts,
                }
            }
        }
    }

    /// Returns the hosts that the question is about. Empty if no node answers.
    async fn hosts(
        self,
        cluster: &Cluster,
        health: &Health,
        source: &Source,
    ) -> Result<BTreeSet<Uuid>, String> {
        let list = match self {
            _ if health.members.is_empty() => return Ok(BTreeSet::new()),
            Self::Stop(stop) if stop.nodes.is_empty() => return in_place(&health.members, stop),
            Self::Stop(Stop { nodes, .. }) => nodes.as_slice(),
            Self::Remove(Remove { host, .. }) => std::slice::from_ref(host),
        };
        let mut hosts = BTreeSet::new();
        for name in list.iter().map(|name| name.trim()) {
            let mut found = by_name(cluster, health, name);
            if found.is_empty() && source.is_live() && name.parse::<Uuid>().is_err() {
                let addresses = timeout(source.settings.access.limit, lookup_host((name, 0))).await;
                for address in addresses.into_iter().flatten().flatten() {
                    found.extend(by_name(cluster, health, &address.ip().to_string()));
                }
            }
            if found.len() != 1 {
                let all: Vec<_> = health.members.iter().map(|member| &member.node).collect();
                let count = if found.is_empty() { "no member is" } else { "several members are" };
                return Err(format!(
                    "{count} named '{name}'; give a host id, or one of {}",
                    listed(&all)
                ));
            }
            hosts.append(&mut found);
        }
        Ok(hosts)
    }
}

/// Returns the hosts with this name, address or id. Group 0 may have a host that is no member.
fn by_name(cluster: &Cluster, health: &Health, name: &str) -> BTreeSet<Uuid> {
    let (id, address) = (name.parse::<Uuid>().ok(), name.parse::<IpAddr>().ok());
    let is_meant = |member: &&Member| member.node == name || Some(member.host_id) == id;
    let mut hosts: BTreeSet<_> =
        health.members.iter().filter(is_meant).map(|it| it.host_id).collect();
    let answers = cluster.survey.nodes.iter().flat_map(|node| &node.answer);
    for facts in answers.take(if hosts.is_empty() { usize::MAX } else { 0 }) {
        let listed = facts.members.iter().filter(|member| Some(member.peer) == address);
        hosts.extend(listed.filter_map(|member| member.host_id));
        hosts.extend(facts.in_group().filter(|host| Some(**host) == id));
    }
    hosts
}

/// Returns the hosts of a rack or of a data centre.
fn in_place(members: &[Member], stop: &Stop) -> Result<BTreeSet<Uuid>, String> {
    let path = |member: &Member| format!("{}/{}", member.data_center, member.rack);
    let is_there = |member: &&Member| {
        stop.data_center.as_ref().is_none_or(|name| *name == member.data_center)
            && stop.rack.as_ref().is_none_or(|name| *name == member.rack || *name == path(member))
    };
    let there: Vec<_> = members.iter().filter(is_there).collect();
    let data_centers: BTreeSet<_> = there.iter().map(|member| &member.data_center).collect();
    match data_centers.len() {
        1 => Ok(there.iter().map(|member| member.host_id).collect()),
        0 => {
            let racks = Vec::from_iter(members.iter().map(path).collect::<BTreeSet<_>>());
            Err(format!(
                "no node is in that place; the data centres and racks are {}",
                listed(&racks)
            ))
        }
        _ => Err("several data centres have a rack of that name; add --data-center".into()),
    }
}
