//! Passes the advice of each finding through the pre-stop check. A person runs what is printed, so a
//! stop that the check would refuse must say what it costs, and a removal that it refuses is not
//! printed.

use super::{
    StopCheck,
    verdict::{StopCode, Verdict},
};
use crate::{
    crd::Consistency,
    plan::finding::Code,
    scylla::{
        cluster::{members::Member, view::View},
        findings::{
            self,
            finding::{Finding, Fix, NodeTask},
            table::{Ban, policy},
        },
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// The most stops that one finding prints. Each is checked.
const STOPS_MAX: usize = 5;

/// Returns the findings of a cluster, with advice that is safe to print.
pub(crate) fn checked(view: &View<'_>, stuck_after: SignedDuration) -> Vec<Finding> {
    let findings = findings::of(view, stuck_after);

    let mut checked = Vec::new();
    for finding in &findings {
        let check = StopCheck {
            view,
            findings: &findings,
            levels: &Consistency::USUAL,
            ignored: &[],
            allowed: &[finding.code],
        };
        checked.push(check.advise(finding.clone()));
    }
    checked
}

/// Whether some advice can be judged only with the replicas and the disks.
pub(crate) fn needs_placement(view: &View<'_>, stuck_after: SignedDuration) -> bool {
    let findings = findings::of(view, stuck_after);

    findings.iter().flat_map(|finding| &finding.operations).any(|(node, remedy)| {
        matches!(remedy, NodeTask::Exclude(_))
            || stopped(view, node, remedy).is_some_and(|member| !member.state.is_dead())
    })
}

/// Returns the member that an operation takes down.
fn stopped<'a>(view: &'a View<'_>, node: &str, remedy: &NodeTask) -> Option<&'a Member> {
    match remedy {
        NodeTask::Stop | NodeTask::Restart | NodeTask::Kill | NodeTask::AnnouncedKill => {
            view.member_named(node)
        }
        NodeTask::Start
        | NodeTask::Remove(_)
        | NodeTask::Exclude(_)
        | NodeTask::Forget(_)
        | NodeTask::Nodetool(_)
        | NodeTask::Cql(_)
        | NodeTask::Log
        | NodeTask::Load { .. }
        | NodeTask::Rest(..) => None,
    }
}

/// Returns the certain reasons of a refusal, if there are any.
fn costs(verdict: &Verdict) -> Option<String> {
    let certain = verdict.reasons.iter().filter(|reason| reason.code != StopCode::Unknown);
    let messages: Vec<_> = certain.map(|reason| reason.message.as_str()).collect();

    (!messages.is_empty()).then(|| messages.join(" "))
}

impl StopCheck<'_> {
    fn advise(&self, mut finding: Finding) -> Finding {
        let mut sentences = vec![std::mem::take(&mut finding.remedy)];

        let fatal = self.drop_fatal_stops(&mut finding);
        if !fatal.is_empty() {
            let first = format!(
                "Resolve {} first, or the node would not start again. Only then:",
                listed(&Vec::from_iter(fatal))
            );
            sentences.insert(0, first);
        }
        if finding.fix == Fix::Change && self.view.is_quorum_lost() {
            sentences
                .insert(0, "The remedy works only once group 0 has its majority again.".into());
            finding.operations.clear();
        }

        self.add_costs(&mut finding, &mut sentences);
        let mut seen = BTreeSet::new();
        sentences.retain(|sentence| !sentence.is_empty() && seen.insert(sentence.clone()));
        finding.remedy = sentences.join(" ");

        // The commands are those of ScyllaDB's packages.
        if self.view.reference.is_group0_node() {
            finding.operations.clear();
        }
        for (node, _) in &mut finding.operations {
            if let Some(member) = self.view.member_named(node) {
                *node = member.certain_name();
            }
        }

        finding
    }

    /// Drops the stops of nodes that would not start again. Returns the findings that say so.
    fn drop_fatal_stops(&self, finding: &mut Finding) -> BTreeSet<&'static str> {
        let group = finding.code.group();
        let is_fatal = |code: &Code| policy(*code).stop == Ban::Own && code.group() != group;

        let mut fatal = BTreeSet::new();
        finding.operations.retain(|(node, remedy)| {
            let Some(member) = stopped(self.view, node, remedy) else { return true };
            let forbidding = self.forbidding(|policy| policy.stop, &[member]);

            let code = forbidding.iter().map(|other| other.code).find(is_fatal);
            fatal.extend(code.map(Code::name));
            code.is_none()
        });
        fatal
    }

    /// Says what each stop and each exclusion costs, and drops each removal that is refused.
    fn add_costs(&self, finding: &mut Finding, sentences: &mut Vec<String>) {
        let mut stops = 0;
        let mut known_costs = BTreeSet::new();

        for (node, remedy) in std::mem::take(&mut finding.operations) {
            if let Some(member) = stopped(self.view, &node, &remedy) {
                let is_running = !member.state.is_dead();
                stops += usize::from(is_running);
                if stops > STOPS_MAX {
                    continue;
                }

                let verdict = self.stop(&[member.host_id].into());
                if let Some(cost) = costs(&verdict) {
                    sentences.push(if known_costs.insert(cost.clone()) {
                        format!("A stop of {node} has a cost, and `ok-to-stop` says no: {cost}")
                    } else {
                        format!("A stop of {node} has that cost, too.")
                    });
                }

                // The answer for a further stop depends on the return of the first node.
                let lacks_facts =
                    verdict.reasons.iter().any(|reason| reason.code == StopCode::Unknown);
                if is_running && (stops > 1 || lacks_facts) {
                    sentences.push(format!(
                        "A stop can make requests fail: before each, ask `group0-operator \
                         ok-to-stop NODE --allow {}`.",
                        finding.code
                    ));
                }
            }

            if let NodeTask::Remove(host) = remedy
                && let Some(cost) = costs(&self.removal(host))
            {
                sentences.insert(0, format!("Not yet, because `ok-to-remove` says no: {cost}"));
                continue;
            }
            if let NodeTask::Exclude(hosts) = &remedy {
                sentences.extend(self.loss(hosts));
            }

            finding.operations.push((node, remedy));
        }
    }

    /// Says which data is lost if these hosts never return.
    fn loss(&self, hosts: &[Uuid]) -> Option<String> {
        let Ok(placement) = self.view.placement else {
            return Some("Data that only it has is then lost.".into());
        };

        let locations = self.view.locations();
        let mut keyspaces = BTreeSet::new();
        for spread in placement.spreads(locations, |name| placement.is_of_users(name)) {
            let mut replicas = spread.ranges.iter().map(|range| &range.replicas);
            if replicas.any(|replicas| replicas.iter().all(|host| hosts.contains(host))) {
                keyspaces.extend(spread.keyspaces);
            }
        }
        if keyspaces.is_empty() {
            return None;
        }

        let keyspaces = listed(&Vec::from_iter(keyspaces));
        Some(format!("That loses the only replicas of rows in {keyspaces}."))
    }
}
