//! Passes the advice of each finding through the gate. A person runs what is printed, so a stop that
//! the gate would refuse must say what it costs, and a removal that it refuses is not printed.

use super::{
    StopCheck,
    answer::{Consistency, Ground, Ruling},
};
use crate::{
    scylla::{
        cluster::view::View,
        findings::{
            self,
            finding::{ExplainedFinding, Fix, Remedy},
            table::{Ban, policy},
        },
    },
    text::listed,
};
use k8s_openapi::jiff::SignedDuration;
use std::collections::BTreeSet;
use uuid::Uuid;

/// The most stops that one finding prints. The gate is asked about each.
const STOPS_MAX: usize = 5;

/// Returns the findings of a cluster, with advice that is safe to print.
pub(crate) fn checked(view: &View<'_>, stuck_after: SignedDuration) -> Vec<ExplainedFinding> {
    let all = findings::of(view, stuck_after);
    let check = |finding: &ExplainedFinding| {
        let gate = StopCheck {
            view,
            findings: &all,
            levels: &Consistency::USUAL,
            ignored: &[],
            allowed: &[finding.code],
        };
        gate.advise(finding.clone())
    };
    all.iter().map(check).collect()
}

/// Whether some advice can be judged only with the replicas and the disks.
pub(crate) fn needs_placement(view: &View<'_>, stuck_after: SignedDuration) -> bool {
    let mut operations = findings::of(view, stuck_after).into_iter().flat_map(|it| it.operations);
    operations.any(|it| {
        matches!(it.1, Remedy::Exclude(_))
            || stopped(view, &it)
                .and_then(|host| view.member(host))
                .is_some_and(|it| !it.state.is_dead())
    })
}

/// Returns the member that an operation takes down.
fn stopped(view: &View<'_>, (node, remedy): &(String, Remedy)) -> Option<Uuid> {
    match remedy {
        Remedy::Stop | Remedy::Restart | Remedy::Kill | Remedy::AnnouncedKill => {
            view.members.iter().find(|it| it.node == *node).map(|it| it.host_id)
        }
        Remedy::Start
        | Remedy::Remove(_)
        | Remedy::Exclude(_)
        | Remedy::Forget(_)
        | Remedy::Nodetool(_)
        | Remedy::Cql(_)
        | Remedy::Log
        | Remedy::Load { .. }
        | Remedy::Rest(..) => None,
    }
}

/// Returns the certain objections, or `None` if there is none.
fn costs(ruling: &Ruling) -> Option<String> {
    let all: Vec<_> = ruling
        .objections
        .iter()
        .filter(|it| it.code != Ground::Unknown)
        .map(|it| it.message.as_str())
        .collect();
    (!all.is_empty()).then(|| all.join(" "))
}

impl StopCheck<'_> {
    fn advise(&self, mut finding: ExplainedFinding) -> ExplainedFinding {
        let mut notes = vec![std::mem::take(&mut finding.remedy)];
        let mut fatal = BTreeSet::new();
        finding.operations.retain(|operation| {
            let member = stopped(self.view, operation).and_then(|host| self.view.member(host));
            let mut others = self.forbidding(|it| it.stop, member.as_slice()).into_iter();
            let other = others.find(|it| {
                policy(it.code).stop == Ban::Own && it.code.group() != finding.code.group()
            });
            fatal.extend(other.map(|it| it.code.name()));
            other.is_none()
        });
        if !fatal.is_empty() {
            notes.insert(
                0,
                format!(
                    "Resolve {} first, or the node would not start again. Only then:",
                    listed(&Vec::from_iter(fatal))
                ),
            );
        }
        if finding.fix == Fix::Change && self.view.is_quorum_lost() {
            notes.insert(0, "The remedy works only once group 0 has its majority again.".into());
            finding.operations.clear();
        }
        let (mut stops, mut told, code) = (0, BTreeSet::new(), finding.code);
        finding.operations.retain(|operation| match (operation, stopped(self.view, operation)) {
            ((node, _), Some(host)) => {
                let is_dead = self.view.member(host).is_some_and(|it| it.state.is_dead());
                stops += usize::from(!is_dead);
                if stops > STOPS_MAX {
                    return false;
                }
                let ruling = self.stop(&[host].into());
                if let Some(cost) = costs(&ruling) {
                    notes.push(if told.insert(cost.clone()) {
                        format!("A stop of {node} has a cost, and `ok-to-stop` says no: {cost}")
                    } else {
                        format!("A stop of {node} has that cost, too.")
                    });
                }
                if !is_dead
                    && (stops > 1 || ruling.objections.iter().any(|it| it.code == Ground::Unknown))
                {
                    notes.push(format!(
                        "A stop can make requests fail: before each, ask `group0-operator \
                         ok-to-stop NODE --allow {code}`."
                    ));
                }
                true
            }
            ((_, Remedy::Remove(host)), _) => {
                let refusal = costs(&self.removal(*host));
                notes.splice(
                    0..0,
                    refusal
                        .as_ref()
                        .map(|it| format!("Not yet, because `ok-to-remove` says no: {it}")),
                );
                refusal.is_none()
            }
            ((_, Remedy::Exclude(hosts)), _) => {
                notes.extend(self.loss(&hosts.iter().copied().collect()));
                true
            }
            _ => true,
        });
        let mut seen = BTreeSet::new();
        notes.retain(|it| !it.is_empty() && seen.insert(it.clone()));
        // The commands are those of ScyllaDB's packages.
        finding.operations.retain(|_| !self.view.reference.is_group0_node());
        for (node, _) in &mut finding.operations {
            if let Some(member) = self.view.members.iter().find(|member| member.node == *node) {
                *node = member.certain_name();
            }
        }
        ExplainedFinding { remedy: notes.join(" "), ..finding }
    }

    /// Says which data is lost if these hosts never return.
    fn loss(&self, hosts: &BTreeSet<Uuid>) -> Option<String> {
        let Ok(placement) = self.view.placement else {
            return Some("Data that only it has is then lost.".into());
        };
        let locations = self.view.locations();
        let spreads = placement.spreads(&locations, |it| placement.is_of_users(it));
        let lost = spreads.filter(|it| {
            it.ranges.iter().any(|range| range.replicas.iter().all(|host| hosts.contains(host)))
        });
        let lost: BTreeSet<_> = lost.flat_map(|it| it.keyspaces).collect();
        (!lost.is_empty()).then(|| {
            format!("That loses the only replicas of rows in {}.", listed(&Vec::from_iter(lost)))
        })
    }
}
