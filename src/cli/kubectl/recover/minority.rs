//! Decides what `recover` does about members that are down while group 0 has its majority.

use super::{
    names::{self, Down, down},
    next::{self, Next},
};
use crate::{
    cli::kubectl::change::{command, is_declared},
    crd::{Group0Upgrade, Group0UpgradeStatus},
    plan::finding::{Code, Severity},
    scylla::cluster::absence,
    text::listed,
};

/// Returns `None` if there is nothing to replace. A pod is down during each restart, so only `named`
/// ones are declared lost.
pub(super) fn next(object: &Group0Upgrade, named: &[String]) -> Option<Next> {
    let status = object.status.as_ref()?;
    let down = down(status);
    if named.is_empty() || down.is_empty() {
        return None;
    }

    if object.spec.recovery.replace_minority == Some(false) {
        return Some(Next::Refused(
            "spec.recovery.replaceMinority is false, so lost nodes get no plan while group 0 has its \
             majority. Remove that field"
                .into(),
        ));
    }

    let hosts = match names::hosts(named, status) {
        Ok(hosts) => hosts,
        Err(why) => return Some(Next::Refused(why)),
    };
    if let Some(next) = next::declaration(object, status, &hosts, false) {
        return Some(next);
    }

    // An earlier declaration would become a part of the plan that `--yes` approves.
    let is_unnamed = |member: &&Down<'_>| {
        is_declared(object, member.host)
            && !hosts.iter().any(|host| host.eq_ignore_ascii_case(member.host))
    };
    if let Some(Down { host, .. }) = down.iter().find(is_unnamed) {
        return Some(Next::Refused(format!(
            "host {host} is declared lost, too. Add it to --lost, or withdraw that: {}",
            command(object, &format!("confirm-alive {host}"))
        )));
    }

    Some(next::after_declaration(status))
}

/// Returns further sentences with the command for the members that are down, if there are any.
pub(super) fn offer(object: &Group0Upgrade, status: &Group0UpgradeStatus) -> String {
    let down = down(status);
    let names: Vec<_> = down.iter().map(|member| member.name(&down)).collect();
    if names.is_empty() {
        return String::new();
    }

    let words = format!("recover --lost {}", names.join(","));
    format!(
        " Start the nodes that are down.{} Only if their data is permanently lost, replace them:\n    {}",
        start_warning(status),
        command(object, &words)
    )
}

/// Returns a further sentence if the start of a node that is down can bring deleted rows back.
fn start_warning(status: &Group0UpgradeStatus) -> String {
    let findings = status.health.iter().flat_map(|health| &health.findings);
    let expired = findings.filter(|finding| {
        finding.code == Code::TombstonesExpired.name()
            && finding.severity == Severity::Problem.name()
    });

    let hosts: Vec<_> = expired.flat_map(|finding| &finding.hosts).collect();
    if hosts.is_empty() { String::new() } else { absence::start_warning(&listed(&hosts)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crd::{NodeStatus, RecoveryStatus};
    use serde_json::{from_value, json};

    /// Host `a` answers in `db-0`. Host `b` is down, and was never seen in `db-1`.
    fn with_lost_host() -> Group0Upgrade {
        let time = "2027-01-01T00:00:00Z";
        let node = |pod: &str| NodeStatus { pod_name: pod.into(), ..NodeStatus::default() };
        let members = json!([{"hostID": "a", "podName": "db-0", "answers": true}, {"hostID": "b", "answers": false}]);
        let quorum = json!([{"type": "QuorumHealthy", "status": "True", "reason": "", "message": "", "lastTransitionTime": time}]);

        let status = Group0UpgradeStatus {
            nodes: vec![node("db-0"), node("db-1")],
            members: from_value(members).unwrap(),
            silent: from_value(json!([{"hostID": "b", "podName": "", "since": time}])).unwrap(),
            conditions: from_value(quorum).unwrap(),
            ..Group0UpgradeStatus::default()
        };
        let spec = from_value(json!({"clusterRef": {"statefulSets": ["db"]}})).unwrap();
        Group0Upgrade { status: Some(status), ..Group0Upgrade::new("db", spec) }
    }

    fn declared(object: &Group0Upgrade, name: &str) -> Result<String, String> {
        match next(object, &[name.into()]) {
            Some(Next::Declare(patch)) => {
                Ok(patch["recovery"]["confirmDead"][0]["hostID"].to_string())
            }
            Some(Next::Refused(why)) => Err(why),
            other => Err(format!("{other:?}")),
        }
    }

    #[test]
    fn only_a_name_that_means_one_host_declares_it_lost() {
        let mut object = with_lost_host();
        let offered = |object: &Group0Upgrade| offer(object, object.status.as_ref().unwrap());

        assert_eq!(next(&object, &[]), None);
        assert!(declared(&object, "db-0").unwrap_err().contains("no such node down"));
        assert!(declared(&object, "db-1").unwrap_err().contains("have no known pod: b."));
        assert_eq!(declared(&object, "b").unwrap(), r#""b""#);
        assert!(offered(&object).contains("--lost b"));

        let status = object.status.as_mut().unwrap();
        status.members[1].pod_name = Some("db-1".into());
        assert_eq!(declared(&object, "db-1").unwrap(), r#""b""#);
        assert!(offered(&object).contains("--lost db-1"));

        // The replacement of `b` has died in the same pod.
        let status = object.status.as_mut().unwrap();
        status.members.push(status.members[1].clone());
        status.silent.push(status.silent[0].clone());
        status.members[2].host_id = "c".into();
        status.silent[1].host_id = "c".into();
        assert!(declared(&object, "db-1").unwrap_err().contains("have run in this pod: b,c."));
        assert!(offered(&object).contains("--lost b,c"));
    }

    #[test]
    fn a_script_that_names_no_host_approves_no_plan_of_a_colleague() {
        let mut object = with_lost_host();
        let status = object.status.as_mut().unwrap();
        status.blocked_by = "AwaitingApproval".into();
        status.recovery = Some(RecoveryStatus {
            plan_hash: "1".into(),
            keeps_group: true,
            ..RecoveryStatus::default()
        });

        assert_eq!(next::of(&object, &[]), Next::NotNeeded);
        assert_eq!(next(&object, &[]), None);
    }
}
