//! The refusals that keep a disk in the cluster: that of a node whose process still runs, of one that
//! joins or leaves, and of a survivor that would not start again.

use super::{
    refusal::{NextStep, RecoveryReason},
    safety::SafetyChecks,
    snapshot::{NEW_CLUSTER, SAVE_ROWS},
    survivors::{RecoveryStage, Survivor, names},
};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::view::View,
        facts::{
            cluster::Probe,
            node::Member,
            quorum,
            states::{Mode, Standing},
        },
        findings::storage,
    },
};
use std::collections::BTreeMap;
use uuid::Uuid;

/// In these steps of the topology, a new group 0 rolls a decommission back.
const BEFORE_LEAVING: [&str; 4] =
    ["tablet draining", "tablet migration", "write both read old", "rollback to normal"];

/// A server whose REST API answers, while its CQL port is closed.
struct Process<'a> {
    node: &'a String,
    host: Uuid,
    mode: &'a str,
}

impl SafetyChecks<'_> {
    pub(super) fn is_untouched(&self) -> bool {
        self.survivors.iter().all(|node| node.reached == RecoveryStage::Nothing)
    }

    fn processes(&self) -> Vec<Process<'_>> {
        let mut all = Vec::new();

        for node in self.situation.nodes.iter().filter(|node| node.answer.is_err()) {
            let Some(Probe::Runs { mode, host, .. }) =
                self.situation.cluster_facts.probes.get(&node.name)
            else {
                continue;
            };

            // A pod may run another host than before.
            let host = host.or(node.host_id.filter(|_| !self.situation.supervisor.keeps_places));
            let member = host.filter(|host| self.members.contains_key(host));
            all.extend(member.map(|host| Process { node: &node.name, host, mode }));
        }

        all
    }

    /// Refuses a recovery while members run in maintenance mode. A restart brings them back.
    pub(super) fn in_maintenance(&self) -> Option<RecoveryReason> {
        let mut paused = self.processes();
        paused.retain(|process| Mode::read(process.mode) == Mode::Maintenance);
        if paused.is_empty() || !self.is_untouched() {
            return None;
        }

        let returns = |host| {
            paused.iter().any(|process| process.host == host)
                || self.survivors.iter().any(|node| node.facts.host_id == host)
        };
        let has_majority =
            self.survivors.iter().any(|node| quorum::count(node.facts, returns).is_majority());

        let (code, outcome, next_step) = if has_majority {
            (RefusalCode::NotNeeded, "Group 0 then has its majority again.".to_owned(), None)
        } else {
            let outcome = format!("It then counts as a survivor. If it cannot return, {SAVE_ROWS}");
            (RefusalCode::SurvivorUnreadable, outcome, Some(NextStep::SaveRows))
        };
        let message = format!(
            "The node runs in maintenance mode, and has its data. Do not declare it lost. Take \
             maintenance_mode out of its settings, and restart it. {outcome}"
        );

        let nodes = paused.iter().map(|process| process.node.clone()).collect();
        Some(RecoveryReason { code, nodes, message, next_step })
    }

    /// Refuses to give up a host whose process still answers.
    pub(super) fn running(&self) -> Vec<RecoveryReason> {
        let mut modes = BTreeMap::<_, Vec<_>>::new();
        for process in self.processes().into_iter().filter(|_| self.is_untouched()) {
            if self.situation.lost.contains(&process.host) {
                modes.entry(process.mode).or_default().push(process.node.clone());
            }
        }

        let refusal = |(mode, nodes)| {
            let message = format!(
                "The node is declared lost, but its server runs, in the mode {mode}. So its disk \
                 may have rows that no survivor has. Let it start if it can. Otherwise {SAVE_ROWS}"
            );
            RecoveryReason::new(RefusalCode::LostNodeAlive, nodes, message)
                .leading_to(NextStep::SaveRows)
        };
        modes.into_iter().map(refusal).collect()
    }

    /// Refuses survivors that start, join or leave. `is_led` says that the new group 0 keeps the
    /// topology, and so rolls an early decommission back.
    pub(super) fn unsteady(&self, is_led: bool) -> Vec<RecoveryReason> {
        let standing = |node: &Survivor<'_>| {
            let own =
                node.facts.members.iter().find(|member| member.host_id == Some(node.facts.host_id));
            own.map_or(Standing::Normal, Member::standing)
        };
        let mode = |node: &Survivor<'_>| node.mode.map_or(Mode::Normal, Mode::read);
        let is_leaving = |node: &Survivor<'_>| {
            standing(node) == Standing::Leaving || node.mode == Some("LEAVING")
        };

        let is_early = self.situation.cluster_facts.furthest().is_some_and(|(_, vitals)| {
            vitals.transition.as_deref().is_none_or(|step| BEFORE_LEAVING.contains(&step))
        });
        let leaving = format!(
            "The node is leaving the cluster, which no recovery can undo now. Its disk may have \
             rows that no survivor has, so {SAVE_ROWS}"
        );
        let joining = format!(
            "The node is joining the cluster, or stopping. Wait until it has finished. If it \
             cannot finish, {SAVE_ROWS}"
        );

        let is_starting = |node: &Survivor<'_>| mode(node) != Mode::Normal && !is_leaving(node);
        let must_leave = |node: &Survivor<'_>| is_leaving(node) && !(is_led && is_early);
        let is_joining =
            |node: &Survivor<'_>| standing(node) != Standing::Normal && !is_leaving(node);
        let saving_rows = |objection: RecoveryReason| objection.leading_to(NextStep::SaveRows);

        [
            self.if_any(
                RefusalCode::SurvivorStarting,
                is_starting,
                "The node is starting. Try again when it has started.",
            ),
            self.if_any(RefusalCode::SurvivorUnstable, must_leave, &leaving).map(saving_rows),
            self.if_any(RefusalCode::SurvivorUnstable, is_joining, &joining).map(saving_rows),
        ]
        .into_iter()
        .flatten()
        .collect()
    }

    /// The same beside a living majority, which ends such a change by itself.
    pub(super) fn changing(&self) -> Option<RecoveryReason> {
        let nodes: Vec<_> =
            self.unsteady(false).into_iter().flat_map(|refusal| refusal.nodes).collect();
        let message = "The node is starting, stopping, joining or leaving. Try again when that has \
                       ended. If it does not end, `health` says what it waits for.";

        (!nodes.is_empty())
            .then(|| RecoveryReason::new(RefusalCode::SurvivorUnstable, nodes, message))
    }

    /// Refuses the first write if a survivor would not return from its restart.
    pub(super) fn without_return(&self) -> Vec<RecoveryReason> {
        let Some(view) = View::of(self.situation.cluster_facts).filter(|_| self.is_untouched())
        else {
            return Vec::new();
        };
        let survives = |name: &String| self.survivors.iter().any(|node| node.name == name);

        let mut violations = BTreeMap::<_, Vec<_>>::new();
        for (name, start) in view.starts().filter(|(name, _)| survives(name)) {
            for violation in start.with_release(self.new_release).violations() {
                violations.entry(violation).or_default().push(name.clone());
            }
        }

        let release = self.new_release.map_or_default(|target| format!(" with {target}"));
        let mut refusals = Vec::new();
        for (violation, nodes) in violations {
            let (nodes, remedy, next_step) = if violation.needs_majority {
                let remedy = format!(
                    "Only a majority can change that. Do not restart the node, and bring a lost \
                     voter back if you can. Otherwise {NEW_CLUSTER}"
                );
                (names(self.survivors), remedy, Some(NextStep::NewCluster))
            } else {
                (nodes, violation.remedy, None)
            };

            let message = format!(
                "A recovery restarts each survivor, and the node would not start{release}: {}. {remedy}",
                violation.cause
            );
            refusals.push(RecoveryReason {
                code: RefusalCode::WouldNotStart,
                nodes,
                message,
                next_step,
            });
        }

        for (name, finding) in storage::of_pods(self.situation.cluster_facts)
            .into_iter()
            .filter(|(name, _)| survives(name))
        {
            let message = format!(
                "A recovery recreates this pod, which would lose its data. {}",
                finding.text()
            );
            refusals.push(RecoveryReason::new(
                RefusalCode::WouldNotStart,
                vec![name.clone()],
                message,
            ));
        }

        refusals
    }

    /// Says why a survivor would refuse the new release, whatever its settings.
    pub(super) fn forbids_new_release(&self) -> Option<String> {
        let view = View::of(self.situation.cluster_facts)?;
        let target = super::version_upgrade::needed(self.situation)?;

        let mut all =
            view.starts().flat_map(|(_, start)| start.with_release(Some(target)).violations());
        let cause = all.find(|violation| violation.needs_majority)?.cause;
        Some(format!("The survivors would not start with {target}, because {cause}."))
    }
}
