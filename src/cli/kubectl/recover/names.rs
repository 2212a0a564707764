//! Finds the hosts that `--lost` means.

use crate::crd::Group0UpgradeStatus;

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

impl Down<'_> {
    /// Returns its pod if that means no other member, and otherwise its host id.
    pub fn name<'a>(&'a self, all: &[Self]) -> &'a str {
        let sharing = all.iter().filter(|other| other.pod == self.pod).count();
        self.pod.filter(|_| sharing == 1).unwrap_or(self.host)
    }
}

/// Replaces each pod by its member that is down, and leaves all other names as they are. Refuses a pod that
/// may mean several members, or of which no member is known.
pub(super) fn hosts(named: &[String], status: &Group0UpgradeStatus) -> Result<Vec<String>, String> {
    let down = down(status);
    let members_in = |pod: Option<&String>| -> Vec<&str> {
        let members = down.iter().filter(|member| member.pod == pod);
        members.map(|member| member.host.as_str()).collect()
    };
    let is_vacant = |pod: &String| {
        status.nodes.iter().any(|node| node.pod_name == *pod)
            && status.members.iter().all(|member| member.pod_name.as_ref() != Some(pod))
    };
    let without_pod = members_in(None);

    let host = |name: &String| match members_in(Some(name))[..] {
        [host] => Ok(host.to_owned()),
        [] if is_vacant(name) && !without_pod.is_empty() => Err(format!(
            "--lost {name}: it is unknown which host ran in this pod. These hosts are down, and \
             have no known pod: {}. Give --lost the ids of those that are permanently lost",
            without_pod.join(",")
        )),
        [] => Ok(name.clone()),
        ref several => Err(format!(
            "--lost {name}: several hosts that are down have run in this pod: {}. Give --lost the \
             ids of those that are permanently lost",
            several.join(",")
        )),
    };
    named.iter().map(host).collect()
}
