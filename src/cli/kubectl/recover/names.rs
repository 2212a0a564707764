//! Finds the hosts that `--lost` means.

use crate::model::crd::Group0UpgradeStatus;

/// A member that the survivors see down.
pub(super) struct Down<'a> {
    pub host: &'a String,
    /// `None` if the operator has never seen it in a pod.
    pub pod: Option<&'a String>,
}

pub(super) fn down(status: &Group0UpgradeStatus) -> Vec<Down<'_>> {
    let mut down = Vec::new();

    for member in &status.members {
        let silent = status.silent.iter().find(|silent| silent.host_id == member.host_id);
        if let Some(silent) = silent.filter(|silent| silent.since.is_some()) {
            let traced = Some(&silent.pod_name).filter(|pod| !pod.is_empty());
            down.push(Down { host: &member.host_id, pod: member.pod_name.as_ref().or(traced) });
        }
    }

    down
}

/// Replaces each pod by its lost member, and leaves all other names as they are. All pods without a
/// known member together mean all members without a known pod, if these are equally many.
pub(super) fn hosts(named: &[String], status: &Group0UpgradeStatus) -> Vec<String> {
    let down = down(status);
    let member_in = |pod: &String| down.iter().find(|member| member.pod == Some(pod));
    let is_vacant = |pod: &&String| {
        member_in(pod).is_none()
            && status.members.iter().all(|member| member.pod_name.as_ref() != Some(pod))
    };

    let vacant: Vec<_> = status.nodes.iter().map(|node| &node.pod_name).filter(is_vacant).collect();
    let homeless: Vec<_> = down.iter().filter(|member| member.pod.is_none()).collect();
    let are_meant = vacant.len() == homeless.len() && vacant.iter().all(|pod| named.contains(pod));

    let host = |name: &String| match (member_in(name), vacant.iter().position(|pod| *pod == name)) {
        (Some(member), _) => member.host.clone(),
        (None, Some(position)) if are_meant => homeless[position].host.clone(),
        (None, _) => name.clone(),
    };
    named.iter().map(host).collect()
}
