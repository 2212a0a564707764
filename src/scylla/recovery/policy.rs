//! The facts of a platform that the plan of a recovery needs. `run/supervisor` has the differences in
//! carrying it out.

use crate::scylla::{inventory::Inventory, request::Target};

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "it is a row of a table")]
pub(crate) struct Policy {
    /// Whether a server gets a changed `scylla.yaml` only in its next start. A container may get its
    /// file only once, and start a crashed server again with that file.
    pub restarts_for_settings: bool,
    /// Whether the nodes may share one `scylla.yaml`.
    pub shares_settings: bool,
    /// Whether the place of a lost node outlasts it, has a name of its own, and so always gets a new node.
    pub keeps_places: bool,
    /// Whether a template decides the release and the settings of a restart. Otherwise an install does.
    pub has_templates: bool,
    /// Whether the journal is a file, beside which the schema can be saved.
    pub saves_schema: bool,
    /// Whether the progress of a step is an event of its own, and no part of the reason for a wait.
    pub shows_progress_apart: bool,
    pub wording: Wording,
}

/// The words for what a person does.
#[derive(Debug)]
pub(crate) struct Wording {
    /// Follows the note on isolation.
    pub isolation: &'static str,
    /// Takes back the wish to shrink the cluster.
    pub add_nodes: &'static str,
    /// Lets a stopped recovery go on.
    pub resume: &'static str,
    /// Asks for a jump to this release.
    pub jump: fn(Target) -> String,
}

impl Policy {
    pub const MACHINES: Self = Self {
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
            jump: |target| format!("run `recover` with --to {target} and --install"),
        },
    };

    /// Plain pods, and those of scylla-operator.
    pub const PODS: Self = Self {
        restarts_for_settings: true,
        shares_settings: true,
        keeps_places: true,
        has_templates: true,
        saves_schema: false,
        shows_progress_apart: false,
        wording: Wording {
            isolation: " If you isolate a pod with a NetworkPolicy, check that no other policy allows \
                        traffic to or from that pod. A NetworkPolicy cannot block traffic that another \
                        policy allows. It has no effect on a pod with hostNetwork: switch its machine off.",
            add_nodes: "leave out --shrink, spec.recovery.replaceLostNodes and addNodes",
            resume: "edit a reason in spec.recovery.confirmDead",
            jump: |target| {
                format!(
                    "commit the image of {target} to each StatefulSet, with the updateStrategy OnDelete, \
                     and delete no pod. Then run `kubectl group0 recover --to {target}`"
                )
            },
        },
    };

    pub const fn of(inventory: &Inventory<'_>) -> &'static Self {
        match inventory {
            Inventory::Servers(_) => &Self::MACHINES,
            Inventory::Pods(_) => &Self::PODS,
        }
    }
}
