//! Reads the cluster of a roll at the addresses of all its members, because each of them restarts.

use crate::{
    cli::connection::{
        args::{GAP, Host},
        source::{Cluster, Purpose, Source},
    },
    client::route::Route,
    error::Error,
    observation::{PodName, command_settings::CommandSettings},
    servers::{
        journal::roll::Members,
        readers::sampled::sample::{self, Reader, Reading},
    },
    text::printable,
};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep};

const ASK_EVERY: Duration = Duration::from_millis(200);

pub(super) struct MemberReader {
    pub source: Source,
    members: Members,
    unit: Option<String>,
    /// Whether the last brief reading has found all nodes, but in the middle of a change.
    is_restless: bool,
}

impl MemberReader {
    pub const fn new(source: Source, members: Members, unit: Option<String>) -> Self {
        Self { source, members, unit, is_restless: false }
    }

    /// Fails unless a node answers.
    pub async fn first(&mut self, given: &[Host]) -> Result<Cluster, Error> {
        let mut cluster = self.cluster(Purpose::Return).await?;
        // A mistyped address of another cluster must not lead to the cluster of this journal.
        if cluster.name().is_none()
            && given.iter().any(|host| self.members.values().any(|it| it.0 == host.name))
        {
            self.ask_members();
            cluster = self.cluster(Purpose::Return).await?;
        }
        self.is_restless = false;
        if cluster.name().is_some() {
            return Ok(cluster);
        }
        let why = cluster
            .cluster_facts
            .nodes
            .iter()
            .find_map(|it| Some(format!(": {}: {}", it.name, it.answer.as_ref().err()?)));
        Err(Error::mistake(printable(&format!("no node can be read{}", why.unwrap_or_default()))))
    }

    async fn cluster(&mut self, purpose: Purpose) -> Result<Cluster, Error> {
        let Ok([cluster]) = <[Cluster; 1]>::try_from(Box::pin(self.source.read(purpose)).await?)
        else {
            return Err(Error::mistake("the file must have the facts of exactly one cluster"));
        };
        let cluster_facts = &cluster.cluster_facts;
        self.is_restless = purpose == Purpose::Return
            && !cluster_facts.is_quiet()
            && cluster_facts.nodes.iter().all(|it| it.answer.is_ok());
        if cluster.name().is_some() {
            self.remember(&cluster)?;
        }
        Ok(cluster)
    }

    fn remember(&mut self, Cluster { cluster_facts, found, .. }: &Cluster) -> Result<(), Error> {
        let known = &self.members;
        if !known.is_empty() && cluster_facts.facts().all(|it| !known.contains_key(&it.host_id)) {
            return Err(Error::mistake(
                "the journal belongs to another cluster; give another file with --journal",
            ));
        }
        let members = cluster_facts.nodes.iter().filter_map(|node| {
            let (host, route) = (node.host_id?, found.routes.get(&node.name)?);
            // The others know a silent node only by the address that it announces.
            let former = known.get(&host).filter(|_| node.answer.is_err()).cloned();
            Some((host, former.unwrap_or_else(|| (route.to_string(), route.cql_port()))))
        });
        self.members = members.collect();
        if self.source.is_live() {
            self.ask_members();
        }
        Ok(())
    }

    fn ask_members(&mut self) {
        self.source.ask_at(
            self.members.values().cloned().map(|(name, port)| Host { name, port }).collect(),
        );
    }

    pub fn reading(&self, cluster: Cluster, is_brief: bool) -> Reading {
        let nodes = cluster.cluster_facts.nodes.iter();
        let hosts: BTreeMap<_, _> =
            nodes.filter_map(|it| Some((PodName::of_machine(&it.name), it.host_id?))).collect();
        let route = |(node, host): (&PodName, _)| {
            let (name, port) = self.members.get(host)?;
            let port = port.unwrap_or(self.source.settings.access.cql_port);
            Some((node.clone(), Route::to_machine(name, port, self.source.ssh.as_ref())))
        };
        Reading {
            routes: hosts.iter().filter_map(route).collect(),
            commands: CommandSettings {
                unit: self.unit.clone(),
                ..self.source.commands(&cluster).0
            },
            nodes: sample::answers(cluster.cluster_facts, cluster.placement),
            hosts,
            is_brief,
        }
    }
}

impl Reader for MemberReader {
    async fn read(&mut self, is_brief: bool) -> Result<Reading, Error> {
        // The return of a node often sets a change off. Beside that, a full reading would wait for its second
        // sample, even if the change ends at once.
        let end = Instant::now() + GAP;
        while !is_brief && self.is_restless && Instant::now() < end {
            sleep(ASK_EVERY).await;
            self.cluster(Purpose::Return).await?;
        }
        let cluster =
            self.cluster(if is_brief { Purpose::Return } else { Purpose::StopCheck }).await?;
        Ok(self.reading(cluster, is_brief))
    }

    fn members(&self) -> &Members {
        &self.members
    }
}
