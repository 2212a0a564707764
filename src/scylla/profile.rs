//! The names and sentences that platforms and commands use for ScyllaDB.

use crate::plan::profile::Profile;

pub(crate) const PROFILE: Profile = Profile {
    software: "ScyllaDB",
    progress_route: |cluster| {
        let port = cluster.scylla.clone().unwrap_or_default().api_port;
        (port, "/storage_service/raft_topology/upgrade")
    },
    not_local: Some(
        "ScyllaDB clusters are upgraded by `group0-operator run` in Kubernetes, and by `upgrade` \
         on servers. To see what the cluster needs, run `group0-operator check`",
    ),
    has_guards: false,
    done_means: ["report that they are on Raft"; 2],
    after_approval: "The operator asks one node to upgrade the topology to Raft. This cannot be \
                     undone. During the upgrade, do not add or remove nodes, do not run repairs, \
                     and do not let applications change the schema. First suspend ScyllaDB Manager \
                     (sctool suspend), and remove force_gossip_topology_changes from every source \
                     of scylla.yaml: afterwards no pod starts with it.",
    after_cancel: |_| {
        "The run ends, and restarts no further node. Its changes of scylla.yaml stay.".into()
    },
    awaits_approval: |spec, recovery| spec.recovery.powers(&recovery.plan_hash).carries_out,
    before_recovery: Some(
        "Cut the lost nodes off from the network before you approve: see the first step of the \
         plan. Rows that only they had are lost, and so are the PVCs that the plan names.",
    ),
    after_replacement: "No other node restarts. Rollouts and evictions wait until the data is repaired.",
};
