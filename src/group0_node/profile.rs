//! The names and sentences that platforms and commands use for `group0-node`.

use crate::{plan::profile::Profile, stored::journal::Step};

/// The port of a node's REST API.
const API_PORT: u16 = 10_000;

pub(crate) const PROFILE: Profile = Profile {
    software: "group0-node",
    progress_route: |_| (API_PORT, "/storage_service/raft_upgrade"),
    not_local: None,
    has_guards: true,
    done_means: ["have the Raft flag", "run on Raft"],
    after_approval: "The operator lets every node begin the upgrade. This cannot be undone. Schema \
                     changes are refused for a moment, usually for milliseconds.",
    after_cancel,
    awaits_approval: |_, recovery| recovery.step == Step::Approve.name(),
    before_recovery: None,
    after_replacement: "No other node restarts. The PVCs that the plan deletes lose their data.",
};

fn after_cancel(flagged: usize) -> String {
    match flagged {
        0 => "The run ends. No pod has the Raft flag, so none is restarted.".into(),
        1 => "The operator restarts one pod, without the Raft flag.".into(),
        count => {
            format!("The operator restarts {count} pods without the Raft flag, one at a time.")
        }
    }
}
