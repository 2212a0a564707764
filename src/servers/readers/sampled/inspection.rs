//! Reads what a plan needs beside the answers of the nodes: inspections, traffic, and the user's check.

use super::{Sampled, sample::Reader};
use crate::{
    observation::{Inspection, PodName, Service, StartFailure},
    plan::details::Needs,
    scylla::{facts::gossip_key::GOSSIP_KEY, settings::values::top},
    servers::host::{Host, READING_MAX, inspections, script::Script},
    stored::journal::TurnStage,
};
use futures::{StreamExt as _, future::join_all, stream};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeSet;
use tokio::time::timeout;

impl<R: Reader> Sampled<R> {
    async fn inspect(&self, node: &PodName, keys: &BTreeSet<String>) -> Inspection {
        let Some(route) = self.reading.routes.get(node) else {
            return Inspection { fault: Some("it has no address".into()), ..Inspection::default() };
        };
        let is_restarting = self.restarts.get(node).is_some_and(|it| !it.is_finished());
        let is_first =
            !self.identified.contains(node) || self.run().is_some_and(|it| it.approved.is_none());
        let own = self
            .reading
            .answer(node)
            .filter(|_| is_first && self.stage(node) != Some(TurnStage::Restarting))
            .map(|it| it.facts.host_id);
        let (host, mut seen) = (self.host(route), self.host(route).inspect(own).await);
        if let Some(text) = self.errors.get(node).cloned() {
            let crash = seen.start_failure.take().filter(|it| it.is_crash);
            let start_failure = StartFailure {
                at: Timestamp::now(),
                is_crash: crash.is_some(),
                text: crash.map_or(text, |it| it.text),
            };
            return Inspection { start_failure: Some(start_failure), ..seen };
        } else if seen.fault.is_none() {
            let details = timeout(READING_MAX, self.add_details(host, node, &mut seen)).await;
            seen.fault =
                details.unwrap_or_else(|_| Err("its machine does not answer".into())).err();
        }
        seen.packages = self.packages.get(node).cloned();
        if let Some((script, release)) = self.question_on_packages()
            && seen.fault.is_none()
            && seen.packages.is_none()
            && seen.process_token.is_some()
        {
            match host.packages(script, &release).await {
                Ok(answer) => seen.packages = Some(answer.into()),
                Err(why) => seen.fault = Some(why),
            }
        }
        if !keys.is_empty() {
            seen.in_effect =
                self.channels.sessions.in_effect(&self.channels.access, route, keys).await;
        }
        Inspection { service: is_restarting.then_some(Service::Busy).or(seen.service), ..seen }
    }

    /// Returns the script and the release about which a plan asks. An upgrade that has begun keeps its patch level.
    fn question_on_packages(&self) -> Option<(Script<'_>, String)> {
        let request = &self.run()?.request;
        if request.access.has_hooks || !request.access.can_restart {
            return None;
        }
        let (target, changes) = (request.target?, &request.changes);
        let answers = self.reading.nodes.values().filter_map(|it| it.known());
        let reached: Vec<_> = answers
            .filter_map(|it| it.facts.version.parse().ok())
            .filter(|it| target.is(*it))
            .collect();
        let release = match reached.iter().max() {
            Some(begun) if reached.len() < self.reading.nodes.len() => begun.to_string(),
            _ => target.to_string(),
        };
        Some((Script { name: changes.package_manager()?, changes }, release))
    }

    fn stage(&self, node: &PodName) -> Option<TurnStage> {
        let roll = self
            .object
            .status
            .as_ref()?
            .journal
            .as_ref()?
            .roll
            .as_ref()
            .filter(|it| !it.is_done())?;
        roll.turns
            .iter()
            .find(|it| Some(&it.host) == self.reading.hosts.get(node))
            .map(|it| it.stage)
    }

    /// Each detail costs a session, so it is read only in the stage that needs it.
    async fn add_details(
        &self,
        host: Host<'_>,
        node: &PodName,
        seen: &mut Inspection,
    ) -> Result<(), String> {
        let (Some(run), stage) = (self.run(), self.stage(node).unwrap_or_default()) else {
            return Ok(());
        };
        let (request, is_planning) = (&run.request, run.approved.is_none());
        if stage == TurnStage::Restarting && self.reading.answer(node).is_none() {
            seen.advance = host.advance().await;
        }
        if is_planning
            || request.undoes.is_some()
            || matches!(stage, TurnStage::Waiting | TurnStage::Prepared)
            || (stage == TurnStage::Done && request.target.is_some())
        {
            let read = host
                .cluster_facts(
                    seen,
                    request.target.is_some()
                        && !request.snapshots_only_system
                        && (is_planning || stage == TurnStage::Waiting),
                )
                .await;
            // The user's command may need a running container.
            if self.reading.answer(node).is_some() {
                read?;
            }
        }
        // Nobody has confirmed the stored commands of a dry run, and a check starts their shell.
        if request.resumes && request.is_dry_run {
            return Ok(());
        }
        // A preparation may bring the script of the install, which is therefore checked after it.
        let first = request.changes.prepare.as_ref().or(request.changes.install.as_ref());
        let Some(name) = first.filter(|_| is_planning) else { return Ok(()) };
        host.check(Script { name, changes: &request.changes }).await
    }

    pub(super) async fn inspect_all(&mut self, nodes: &BTreeSet<PodName>) {
        let changes = self
            .run()
            .into_iter()
            .flat_map(|it| it.job.iter().map(|it| &it.changes).chain([&it.request.changes]));
        let mut keys: BTreeSet<_> =
            changes.flat_map(|it| it.settings.keys()).map(|it| top(it).to_owned()).collect();
        let corrected = self.run().into_iter().flat_map(|it| &it.job).flat_map(|it| &it.corrected);
        keys.extend(corrected.flatten().map(|it| top(it.0).to_owned()));
        keys.extend(self.run().filter(|it| it.request.is_upgrade).map(|_| GOSSIP_KEY.into()));
        let each: Vec<_> = nodes
            .iter()
            .map(|node| async { (node.clone(), Box::pin(self.inspect(node, &keys)).await) })
            .collect();
        let seen: Vec<_> =
            stream::iter(each).buffer_unordered(inspections::AT_ONCE).collect().await;
        let sound = seen.iter().filter(|(node, it)| {
            it.fault.is_none()
                && self.reading.answer(node).is_some()
                && self.stage(node) != Some(TurnStage::Restarting)
        });
        let sound: Vec<_> = sound.map(|it| it.0.clone()).collect();
        self.identified.extend(sound);
        self.packages.extend(
            seen.iter().filter_map(|(node, it)| Some((node.clone(), it.packages.clone()?))),
        );
        self.inspections.renew(seen, Timestamp::now());
    }

    /// Nothing else may ask the nodes meanwhile.
    pub(super) async fn run_trials(&mut self, needs: &Needs) {
        let Some(request) = self.run().map(|it| it.request.clone()) else { return };
        let (access, routes, port) =
            (&self.channels.access, &self.reading.routes, request.access.connection.metrics_port);
        let counts = routes.iter().zip(needs.traffic.iter().cycle()).map(
            |((node, route), time)| async move {
                let counted =
                    access.traffic(route, port, *time, needs.latencies.contains(node)).await;
                (node.clone(), counted.map_err(|it| it.to_string()))
            },
        );
        self.traffic = join_all(counts).await.into_iter().collect();
        self.checks.clear();
        let Some(command) = &request.check else { return };
        for (node, route) in routes.iter().filter(|it| needs.checks.contains(it.0)) {
            let result =
                timeout(request.return_within.unsigned_abs(), self.host(route).judge(command))
                    .await;
            self.checks.insert(
                node.clone(),
                result.unwrap_or_else(|_| {
                    Err("your --check takes longer than --return-within".into())
                }),
            );
        }
    }
}
