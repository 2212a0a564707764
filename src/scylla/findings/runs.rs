//! Findings about unfinished runs of `roll`, `upgrade` and `recover`.

use super::{Cluster, finding::Finding};
use crate::{plan::finding::Code, stored::open_run::OpenRun};

/// The findings whose remedy is to start dead nodes, or to declare them lost.
const ADVISING_ON_DEAD_NODES: [Code; 3] =
    [Code::QuorumLost, Code::SchemaMoving, Code::OperationBlocked];

pub(super) fn of(run: &OpenRun) -> Finding {
    let OpenRun { what, progress, by, .. } = run;

    let mut finding = if let Some(cause) = &run.halt {
        let message =
            format!("A halt has stopped {what}: {}. {progress}", cause.trim_end_matches('.'));
        Finding::new(Code::RunHalted, message)
    } else {
        Finding::new(Code::RunOpen, format!("The cluster is in the middle of {what}. {progress}"))
    };
    if let Some(at) = run.at {
        finding.evidence = format!("recorded at {at:.0} by {by}");
    }

    finding.remedy(if run.is_running {
        "A command is working on it now. Start and stop no node by hand."
    } else if run.command.is_none() {
        "Run `health` as a user with sudo."
    } else if run.has_own_commands {
        "No command is working on it now. It used custom commands, such as --restart or --check: \
         add those to resume it."
    } else {
        "No command is working on it now. Anybody can resume it, from any computer."
    })
}

impl Cluster<'_> {
    /// Replaces the advice on dead nodes, if a run holds one of them.
    pub(super) fn defer_to_runs(&self, findings: &mut [Finding]) {
        let dead = self.those(|member| member.state.is_dead());
        if !dead.iter().any(|member| self.cluster_facts.is_held(member.host_id)) {
            return;
        }

        for finding in findings {
            if ADVISING_ON_DEAD_NODES.contains(&finding.code) {
                finding.remedy =
                    "First end the unfinished run. NodeDown says what to do for each node.".into();
                finding.operations.clear();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        scylla::{
            cluster::view::View,
            facts::cluster::{ClusterFacts, Probe},
            findings::{self, STUCK_AFTER, finding::NodeTask},
            readiness,
        },
        stored::open_run::RunCommand,
    };

    /// Returns a cluster of which one node is dead.
    fn cluster_facts() -> ClusterFacts {
        let text = include_str!("../../../examples/dead-node.json");
        let file: serde_json::Value = serde_json::from_str(text).unwrap();
        serde_json::from_value(file["clusters"][0]["survey"].clone()).unwrap()
    }

    fn during(command: RunCommand) -> ClusterFacts {
        let what = "the unfinished work".into();
        let run = OpenRun { command: Some(command), what, ..OpenRun::default() };
        ClusterFacts { runs: vec![run], ..cluster_facts() }
    }

    fn findings(cluster_facts: &ClusterFacts) -> Vec<Finding> {
        findings::of(&View::of(cluster_facts).unwrap(), STUCK_AFTER)
    }

    fn finding(cluster_facts: &ClusterFacts, code: Code) -> Finding {
        findings(cluster_facts).into_iter().find(|finding| finding.code == code).unwrap()
    }

    #[test]
    fn nobody_is_told_to_start_a_node_that_drains_or_that_a_run_holds() {
        let starts = |cluster_facts: &ClusterFacts| {
            let mut operations =
                findings(cluster_facts).into_iter().flat_map(|finding| finding.operations);
            operations.any(|(_, remedy)| matches!(remedy, NodeTask::Start | NodeTask::Restart))
        };
        assert!(starts(&cluster_facts()));

        let held = cluster_facts().nodes.iter().filter_map(|node| node.host_id).collect();
        let run = OpenRun { held, ..OpenRun::default() };
        assert!(!starts(&ClusterFacts { runs: vec![run], ..cluster_facts() }));

        let mut draining = cluster_facts();
        let probe =
            Probe::Runs { mode: "DRAINING".into(), since: None, serves_cql: None, host: None };
        draining.probes.insert("10.0.0.3".into(), probe);
        assert!(!starts(&draining));
    }

    #[test]
    fn an_unfinished_recovery_is_the_only_next_step_for_a_node_without_its_group() {
        let message = |command| {
            let mut cluster_facts = during(command);
            cluster_facts.nodes[0].answer.as_mut().unwrap().group = None;
            finding(&cluster_facts, Code::NoGroup0).message
        };

        assert!(message(RunCommand::Roll).ends_with("manual procedure."));
        assert!(message(RunCommand::Recover).ends_with("Leave it to that run."));
    }

    #[test]
    fn an_unfinished_recovery_is_the_only_next_step_for_an_excluded_member() {
        let remedy = |command| {
            let mut cluster_facts = during(command);
            for facts in cluster_facts.nodes.iter_mut().filter_map(|node| node.answer.as_mut().ok())
            {
                let dead = facts.members.iter().filter(|member| !member.up);
                facts.excluded = dead.filter_map(|member| member.host_id).collect();
            }
            finding(&cluster_facts, Code::Excluded).remedy
        };

        assert!(remedy(RunCommand::Roll).contains("recover --lost"));
        assert!(remedy(RunCommand::Recover).ends_with("continue the recovery."));
    }

    #[test]
    fn the_verdict_of_check_names_an_unfinished_run() {
        let cluster_facts = during(RunCommand::Recover);
        let verdict = readiness::of(
            &cluster_facts,
            View::of(&cluster_facts).as_ref(),
            &findings(&cluster_facts),
        );

        let note = verdict.notes.iter().find(|finding| finding.code == Code::RunOpen).unwrap();
        assert!(note.message.contains("the unfinished work") && note.message.contains("`health`"));
    }
}
