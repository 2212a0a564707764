//! Servers, on which systemd or the user's commands run the nodes.

use super::{Stop, Supervisor, Wording};
use crate::{
    observation::NodeName,
    scylla::{
        findings::finding::NodeTask, input::PlanInput, observation, procedure::writes::LEADER_KEY,
    },
    stored::journal::{Mark, RecoveryState, change_key},
    text::outline::Section,
};
use std::collections::BTreeSet;

/// One run asks a server so often to install the release.
const INSTALLS_MAX: u32 = 3;

pub(crate) const SERVICE_MANAGER: Supervisor = Supervisor {
    stop: Stop::Service,
    retries_starts: false,
    replaces_by_file: true,
    restarts_for_settings: false,
    shares_settings: false,
    keeps_places: false,
    has_templates: false,
    saves_schema: true,
    shows_progress_apart: true,
    wording: Wording {
        isolation: "",
        add_nodes: "run `recover` without --shrink",
        resume: "run this command again",
        new_release: |target| format!("run `recover` with --to {target} and --install"),
    },

    // Nothing shows what a tool such as Puppet will do. The plan asks the user to suspend it.
    disruptions: |_| Vec::new(),
    restarts_by_person: |_, _| false,
    can_inspect,
    install_failure,
    start_advice,
    to_undo,
};

/// A replacement has a new host key, which ssh may not trust yet. So from the first one on, a server
/// counts only if this recovery has changed it.
fn can_inspect(recovery: &RecoveryState, server: &NodeName) -> bool {
    let is_change = |mark: &Mark| match mark {
        Mark::Setting { node, key, .. } => *node == server.name && key == LEADER_KEY,
        _ => false,
    };

    if recovery.keeps_group() {
        return false;
    }
    !recovery.has_begun_replacements() || recovery.marks().any(is_change)
}

fn install_failure(input: &PlanInput<'_>, node: &NodeName) -> Option<String> {
    let installs = *input.state.changes.get(&change_key::of_install(node))?;

    (installs >= INSTALLS_MAX).then(|| {
        format!(
            "It still runs its former release after {INSTALLS_MAX} requests to install the new one. \
             Correct --install."
        )
    })
}

fn start_advice(input: &PlanInput<'_>, node: &NodeName) -> String {
    let command = observation::commands(input).remedy(&node.name, &NodeTask::Start).concat();
    format!("and start it: {command}.")
}

fn to_undo(input: &PlanInput<'_>) -> Vec<Section> {
    let releases: BTreeSet<_> = input.inventory.answers().map(|node| &node.facts.version).collect();
    if releases.len() < 2 {
        return Vec::new();
    }

    vec![Section::text(
        "The nodes run different releases. End that upgrade with `upgrade --resume`, or with \
             `upgrade --rollback`.",
    )]
}
