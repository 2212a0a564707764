//! Reads the cluster of a roll at the addresses of all its members, because each of them restarts.

use crate::{
    cli::connection::{
        args::{GAP, Host},
        source::{ClusterReading, Purpose, Source},
    },
    client::route::Route,
    error::Error,
    observation::NodeName,
    scylla::instance::command_settings::CommandSettings,
    servers::{
        journal::roll::Members,
        readers::sampled::sample::{self, Sample, Sampler},
    },
    text::printable,
};
use futures::future::LocalBoxFuture;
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
    pub async fn first(&mut self, given: &[Host]) -> Result<ClusterReading, Error> {
        let mut cluster = self.cluster(Purpose::Return).await?;

        // A mistyped address of another cluster must not lead to the cluster of this journal.
        let is_member = |host: &Host| self.members.values().any(|(name, _)| *name == host.name);
        if cluster.name().is_none() && given.iter().any(is_member) {
            self.ask_members();
            cluster = self.cluster(Purpose::Return).await?;
        }

        self.is_restless = false;
        if cluster.name().is_some() {
            return Ok(cluster);
        }

        let mut nodes = cluster.cluster_facts.nodes.iter();
        let text = match nodes.find_map(|node| Some((&node.name, node.answer.as_ref().err()?))) {
            Some((node, why)) => format!("no node can be read: {node}: {why}"),
            None => "no node can be read".into(),
        };
        Err(Error::mistake(printable(&text)))
    }

    async fn cluster(&mut self, purpose: Purpose) -> Result<ClusterReading, Error> {
        let Ok([cluster]) =
            <[ClusterReading; 1]>::try_from(Box::pin(self.source.read(purpose)).await?)
        else {
            return Err(Error::mistake("the file must have the facts of exactly one cluster"));
        };

        let facts = &cluster.cluster_facts;
        self.is_restless = purpose == Purpose::Return
            && !facts.is_quiet()
            && facts.nodes.iter().all(|node| node.answer.is_ok());

        if cluster.name().is_some() {
            self.remember(&cluster)?;
        }
        Ok(cluster)
    }

    fn remember(
        &mut self,
        ClusterReading { cluster_facts, found, .. }: &ClusterReading,
    ) -> Result<(), Error> {
        let has_member = cluster_facts.facts().any(|node| self.members.contains_key(&node.host_id));
        if !self.members.is_empty() && !has_member {
            return Err(Error::mistake(
                "the journal belongs to another cluster; give another file with --journal",
            ));
        }

        let mut members = Members::new();
        for node in &cluster_facts.nodes {
            let (Some(host), Some(route)) = (node.host_id, found.routes.get(&node.name)) else {
                continue;
            };

            // The others know an unresponsive node only by the address that it announces.
            let address = match self.members.get(&host) {
                Some(former) if node.answer.is_err() => former.clone(),
                _ => (route.to_string(), route.cql_port()),
            };
            members.insert(host, address);
        }
        self.members = members;

        if self.source.is_live() {
            self.ask_members();
        }
        Ok(())
    }

    fn ask_members(&mut self) {
        let hosts = self.members.values().cloned().map(|(name, port)| Host { name, port });
        self.source.ask_at(hosts.collect());
    }

    pub fn to_sample(&self, cluster: ClusterReading, is_brief: bool) -> Sample {
        let mut hosts = BTreeMap::new();
        let mut routes = BTreeMap::new();
        for node in &cluster.cluster_facts.nodes {
            let Some(host) = node.host_id else { continue };
            let name = NodeName::of_server(&node.name);

            if let Some((address, port)) = self.members.get(&host) {
                let port = port.unwrap_or(self.source.settings.access.cql_port);
                routes.insert(
                    name.clone(),
                    Route::to_machine(address, port, self.source.ssh.as_ref()),
                );
            }
            hosts.insert(name, host);
        }

        let commands =
            CommandSettings { unit: self.unit.clone(), ..self.source.commands(&cluster).0 };
        let nodes = sample::answers(cluster.cluster_facts, cluster.placement);
        Sample { nodes, hosts, routes, commands, is_brief }
    }

    async fn read(&mut self, is_brief: bool) -> Result<Sample, Error> {
        // The return of a node often sets a change off. Beside that, a full reading would wait for its second
        // sample, even if the change ends at once.
        let end = Instant::now() + GAP;
        while !is_brief && self.is_restless && Instant::now() < end {
            sleep(ASK_EVERY).await;
            self.cluster(Purpose::Return).await?;
        }

        let purpose = if is_brief { Purpose::Return } else { Purpose::StopCheck };
        let cluster = self.cluster(purpose).await?;
        Ok(self.to_sample(cluster, is_brief))
    }
}

impl Sampler for MemberReader {
    fn sample(&mut self, is_brief: bool) -> LocalBoxFuture<'_, Result<Sample, Error>> {
        Box::pin(self.read(is_brief))
    }

    fn members(&self) -> &Members {
        &self.members
    }
}
