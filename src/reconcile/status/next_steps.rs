//! `status.nextSteps`: collects the remedies that the causes have chosen, and keeps the first few.

use super::{bounded, conditions::Facts};
use crate::{
    crd::{DueCommand, DueKind, Level, NextStep, NodeStatus, RemedyKind},
    members::Census,
    observation::{NodeFacts, Observation, diagnostics},
    plan::{
        Plan,
        blocker::Blocker,
        remedy::{self, Evidence, Remedy},
    },
    stored::journal::{DeclarationState, Loss},
    text::printable,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};

/// The limits of the CRD.
const STEPS_MAX: usize = 4;
const COMMAND_BYTES_MAX: usize = 8192;

/// A wait without a stated end needs a look after this time without progress.
const IDLE_MAX: SignedDuration = SignedDuration::from_mins(5);

pub(super) struct Causes<'a, N> {
    pub facts: Facts<'a>,
    pub observed: &'a Observation<N>,
    pub census: Option<&'a Census<'a, N>>,
    pub nodes: &'a [NodeStatus],
    /// The expected end of the present step of a recovery.
    pub expected_end: Option<Timestamp>,
    pub now: Timestamp,
}

impl<N: NodeFacts> Causes<'_, N> {
    pub fn next_steps(&self) -> Vec<NextStep> {
        let Facts { plan, cluster, .. } = self.facts;
        let environment = &self.observed.environment;

        let down = self.down();

        let mut candidates = Vec::new();
        for writer in &plan.report.other_writers {
            candidates.push(Remedy::change(writer.text()).running(writer.command.clone()));
        }
        candidates.extend(due_commands(plan));
        candidates.extend(environment.unusable_secret.iter().map(Remedy::change));

        // A recovery has its own plan for the lost nodes.
        if !plan.report.handles_loss() {
            candidates.extend(remedy::of_outage(&down, self.lacks_quorum()));
            candidates.extend(self.census.and_then(|census| census.remedy(self.lacks_quorum())));
        }
        candidates.extend(plan.remedies());
        candidates.extend(self.of_pods(&down));
        candidates.extend(cluster.remedies.iter().cloned());
        candidates.extend(self.of_mistaken_declarations());
        candidates.extend(self.of_standstill());

        let namespace = self.observed.object.namespace.as_str();
        let object = environment.places.as_ref().map(|places| (namespace, places.object.as_str()));
        let remedies = remedy::ordered(candidates).into_iter().take(STEPS_MAX);
        remedies.map(|remedy| fitted(remedy.shown(object))).collect()
    }

    fn lacks_quorum(&self) -> bool {
        self.facts.cluster.has_quorum == Some(false)
    }

    /// Returns the members that their peers see down, each with the evidence of its loss, if there is any.
    fn down(&self) -> Vec<(String, Option<Evidence>)> {
        let plan = self.facts.plan;
        let unresponsive = plan.journal.unresponsive.iter();
        let down = unresponsive.filter(|(_, record)| record.since.is_some() && !record.replaced);

        let mut members = Vec::new();
        for (host, record) in down {
            let proof = record.evidence.as_ref().map(|evidence| match evidence.loss {
                Loss::Volume => Evidence::LostVolume,
                Loss::Machine | Loss::NodeDeleted => Evidence::LostKubernetesNode,
            });
            let of_database = || plan.report.status.losses.get(&host.0).copied();

            let name = record.pod.as_ref().map_or_else(|| host.to_string(), |pod| pod.name.clone());
            members
                .push((name, proof.or_else(|| self.census?.evidence(*host)).or_else(of_database)));
        }
        members
    }

    /// Returns the remedies for the pods whose diagnostics show why they do not serve.
    fn of_pods(&self, down: &[(String, Option<Evidence>)]) -> impl Iterator<Item = Remedy> {
        // The start of a lost node can do harm, so nobody is told to bring one back.
        let is_given_up = |node: &NodeStatus| {
            let mut declarations = self.facts.plan.journal.declarations.iter();
            let is_declared = declarations.any(|entry| {
                entry.state != DeclarationState::Ended
                    && node.host_id == Some(entry.host.to_string())
            });
            is_declared || down.iter().any(|(name, loss)| *name == node.pod_name && loss.is_some())
        };

        self.nodes.iter().filter(move |node| !is_given_up(node)).filter_map(|node| {
            let pod = &node.pod_name;
            let mut errors = node.diagnostics.iter().filter(|line| line.level == Level::Error);

            let remedy = if node.diagnostics.iter().any(diagnostics::is_of_kubernetes_node) {
                Remedy::change(format!(
                    "bring the Kubernetes node of {pod} back. If it can never return, switch it \
                     off, and give it the taint node.kubernetes.io/out-of-service. To see the events of the pod"
                ))
            } else if node.fault().is_some() {
                Remedy::look(format!("find and remove the fault that keeps {pod} from running"))
            } else {
                errors.find(|line| !diagnostics::is_failed_probe(line))?;
                return Some(Remedy::examine(pod));
            };
            Some(remedy.describing(pod))
        })
    }

    /// Such a declaration has ended by itself, but its entry stays in the spec.
    fn of_mistaken_declarations(&self) -> impl Iterator<Item = Remedy> {
        let declarations = self.facts.plan.journal.declarations.iter();
        let ended = declarations.filter(|entry| entry.state == DeclarationState::Ended);

        ended.filter_map(|entry| {
            let member = self.census?.members.get(&entry.host).filter(|member| member.answers)?;
            let pod = member.pod_name.as_ref()?;

            let text = format!("{pod} is declared lost, but answers. Withdraw the declaration");
            Some(Remedy::change(text).plugin(format!("confirm-alive {pod}")))
        })
    }

    /// Waiting has not helped a stalled run, or one in which nothing has moved for long.
    fn of_standstill(&self) -> Option<Remedy> {
        let plan = self.facts.plan;
        let since = plan.journal.progress.as_ref()?.since;

        let is_open_ended = matches!(
            plan.report.blockers.first(),
            Some(Blocker::RolloutWaits { .. } | Blocker::RecoveryStepRunning { .. })
        );
        let is_idle = is_open_ended
            && self.now.duration_since(since) >= IDLE_MAX
            && self.expected_end.is_none_or(|end| end <= self.now);

        let text = "the operator sees no progress, and knows no remedy. To see more";
        let remedy = Remedy::new(RemedyKind::Unknown, text).plugin("health");
        (is_idle || plan.report.stall.is_some()).then_some(remedy)
    }
}

/// A part of a command could do something else, so one that is too long is left out.
fn fitted(step: NextStep) -> NextStep {
    let command = step.command.as_deref().map(printable);
    let command = command.filter(|command| command.len() <= COMMAND_BYTES_MAX);

    NextStep { text: bounded(&step.text), command, ..step }
}

/// Returns the commands that a recovery leaves to a person. `recover` runs some of them itself.
fn due_commands(plan: &Plan) -> impl Iterator<Item = Remedy> {
    let is_attended =
        matches!(plan.report.blockers.first(), Some(Blocker::RecoveryStepRunning { .. }));
    let due = plan.report.database_recovery.iter().flat_map(|report| &report.due);

    due.filter(move |due| !(is_attended && due.kind.is_run_by_plugin())).map(of_due_command)
}

fn of_due_command(due: &DueCommand) -> Remedy {
    let remedy = match due.kind {
        DueKind::DeleteNode
        | DueKind::DeleteClaims
        | DueKind::RetryReplacement
        | DueKind::DeclareLost
        | DueKind::LoadSnapshot => Remedy::irreversible(due.text()),
        DueKind::IsolatePod
        | DueKind::HideJob
        | DueKind::RestartWithLeader
        | DueKind::RestartWithoutLeader
        | DueKind::CreatePod => Remedy::change(due.text()),
    };
    remedy.running(due.command.clone())
}
