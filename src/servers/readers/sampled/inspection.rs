//! Inspects the servers of a rolling restart. Each detail costs an ssh session, so it is read only
//! in the stage that needs it.

use super::SampledReader;
use crate::{
    observation::NodeName,
    plan::details::Needs,
    scylla::{
        facts::gossip_key::GOSSIP_KEY,
        instance::{Inspection, Service, StartFailure},
        request::Request,
        settings::values::top,
    },
    servers::{
        host::{Connections, Host, SESSIONS_MAX, read_in_time, restart::Restarts, script::Script},
        journal::{RunJournal, storage::LiveStorage},
    },
    stored::journal::{Maintenance, Roll, TurnStage},
};
use futures::{StreamExt as _, stream};
use k8s_openapi::jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

impl SampledReader {
    /// Inspects the servers that the plan asks for, and those whose restart has failed.
    pub async fn inspect(
        &mut self,
        connections: &Connections,
        journal: &RunJournal<LiveStorage>,
        restarts: &mut Restarts,
        needs: &Needs,
    ) -> Vec<(NodeName, Inspection)> {
        let restart_errors = restarts.take_errors();
        let nodes: BTreeSet<_> = needs.machines.iter().chain(restart_errors.keys()).collect();

        let inspector = Inspector {
            reader: self,
            connections,
            run: journal.run(),
            request: journal.command(),
            roll: journal.roll().filter(|roll| !roll.is_done()),
            restarts,
            restart_errors: &restart_errors,
            keys: changed_keys(journal),
        };
        let mut sessions = Vec::new();
        for node in nodes {
            sessions.push(async { (node.clone(), Box::pin(inspector.inspect(node)).await) });
        }
        let inspected: Vec<_> =
            stream::iter(sessions).buffer_unordered(SESSIONS_MAX).collect().await;

        let identified: Vec<_> = inspected
            .iter()
            .filter(|(node, inspection)| inspection.fault.is_none() && inspector.is_serving(node))
            .map(|(node, _)| node.clone())
            .collect();
        self.identified.extend(identified);

        for (node, inspection) in &inspected {
            if let Some(packages) = &inspection.packages {
                self.packages.insert(node.clone(), packages.clone());
            }
        }

        inspected
    }
}

/// Returns the top-level keys of `scylla.yaml` that this run changes.
fn changed_keys(journal: &RunJournal<LiveStorage>) -> BTreeSet<String> {
    let Some((request, run)) = journal.command().zip(journal.run()) else { return BTreeSet::new() };

    let mut keys: Vec<_> = request.changes.settings.keys().collect();
    if let Some(job) = &run.job {
        keys.extend(job.changes.settings.keys());
        keys.extend(job.corrected.iter().flatten().map(|(key, _)| key));
    }

    let mut top_keys: BTreeSet<_> = keys.into_iter().map(|key| top(key).to_owned()).collect();
    if request.is_upgrade {
        top_keys.insert(GOSSIP_KEY.into());
    }
    top_keys
}

/// One round of inspections.
struct Inspector<'a> {
    reader: &'a SampledReader,
    connections: &'a Connections,
    run: Option<&'a Maintenance>,
    request: Option<&'a Request>,
    /// `None` once all nodes are done.
    roll: Option<&'a Roll>,
    restarts: &'a Restarts,
    restart_errors: &'a BTreeMap<NodeName, String>,
    /// The settings whose running values are read.
    keys: BTreeSet<String>,
}

impl Inspector<'_> {
    fn stage(&self, node: &NodeName) -> Option<TurnStage> {
        let host = self.reader.sample.hosts.get(node)?;
        let turn = self.roll?.turns.iter().find(|turn| turn.host == *host)?;
        Some(turn.stage)
    }

    fn answers(&self, node: &NodeName) -> bool {
        self.reader.sample.answer(node).is_some()
    }

    fn is_serving(&self, node: &NodeName) -> bool {
        self.answers(node) && self.stage(node) != Some(TurnStage::Restarting)
    }

    async fn inspect(&self, node: &NodeName) -> Inspection {
        let Some(route) = self.reader.route(node) else {
            return Inspection { fault: Some("it has no address".into()), ..Inspection::default() };
        };
        let host = self.connections.host(route);
        let is_restarting = self.restarts.is_running(node);

        let is_planning = self.run.is_some_and(|run| run.approved.is_none());
        let must_identify = is_planning || !self.reader.identified.contains(node);
        let expected_host = match self.reader.sample.answer(node) {
            Some(answer) if must_identify && self.is_serving(node) => Some(answer.facts.host_id),
            _ => None,
        };
        let mut inspection = host.inspect(expected_host).await;

        // A crash explains more than the error of the restart.
        if let Some(error) = self.restart_errors.get(node) {
            let crash = inspection.start_failure.take().filter(|failure| failure.is_crash);
            inspection.start_failure = Some(StartFailure {
                at: Timestamp::now(),
                is_crash: crash.is_some(),
                text: crash.map_or_else(|| error.clone(), |crash| crash.text),
            });
            return inspection;
        }

        if inspection.fault.is_none() {
            let details = read_in_time(self.add_details(host, node, &mut inspection)).await;
            inspection.fault = details.err();
        }
        self.add_packages(host, node, &mut inspection).await;

        if !self.keys.is_empty() {
            inspection.in_effect =
                self.reader.sessions.in_effect(host.access, route, &self.keys).await;
        }
        if is_restarting {
            inspection.service = Some(Service::Busy);
        }

        inspection
    }

    async fn add_details(
        &self,
        host: Host<'_>,
        node: &NodeName,
        inspection: &mut Inspection,
    ) -> Result<(), String> {
        let Some((request, run)) = self.request.zip(self.run) else { return Ok(()) };
        let is_planning = run.approved.is_none();
        let stage = self.stage(node).unwrap_or_default();

        if stage == TurnStage::Restarting && !self.answers(node) {
            inspection.advance = host.advance().await;
        }

        let needs_release = is_planning
            || request.undoes.is_some()
            || matches!(stage, TurnStage::Waiting | TurnStage::Prepared)
            || (stage == TurnStage::Done && request.target.is_some());
        if needs_release {
            let snapshots_data = request.target.is_some() && !request.snapshots_only_system;
            let measures_data = snapshots_data && (is_planning || stage == TurnStage::Waiting);
            let result = host.add_release_and_space(inspection, measures_data).await;

            // The user's command may need a running container.
            if self.answers(node) {
                result?;
            }
        }

        // Nobody has confirmed the stored commands of a dry run, and a check starts their shell.
        if !is_planning || (request.resumes && request.is_dry_run) {
            return Ok(());
        }

        // A preparation may bring the script of the install, which is therefore checked after it.
        let changes = &request.changes;
        match changes.prepare.as_ref().or(changes.install.as_ref()) {
            Some(name) => host.check(Script { name, changes }).await,
            None => Ok(()),
        }
    }

    async fn add_packages(&self, host: Host<'_>, node: &NodeName, inspection: &mut Inspection) {
        inspection.packages = self.reader.packages.get(node).cloned();

        if let Some((script, release)) = self.package_query()
            && inspection.fault.is_none()
            && inspection.packages.is_none()
            && inspection.process_token.is_some()
        {
            match host.packages(script, &release).await {
                Ok(packages) => inspection.packages = Some(packages.into()),
                Err(why) => inspection.fault = Some(why),
            }
        }
    }

    /// Returns the package manager to ask, and the release to ask it for.
    fn package_query(&self) -> Option<(Script<'_>, String)> {
        let request = self.request?;
        if request.access.has_hooks || !request.access.can_restart {
            return None;
        }
        let target = request.target?;
        let script = Script { name: request.changes.package_manager()?, changes: &request.changes };

        let nodes = &self.reader.sample.nodes;
        let upgraded: Vec<_> = nodes
            .values()
            .filter_map(|node| node.known()?.facts.version.parse().ok())
            .filter(|release| target.is(*release))
            .collect();

        // An upgrade that has begun keeps its patch level.
        let release = match upgraded.iter().max() {
            Some(newest) if upgraded.len() < nodes.len() => newest.to_string(),
            _ => target.to_string(),
        };
        Some((script, release))
    }
}
