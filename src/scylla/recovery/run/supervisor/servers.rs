//! Machines, on which systemd or the user's commands run the servers.

use super::Supervisor;
use crate::{
    observation::{HostId, PodName, Service},
    scylla::{
        findings::finding::Remedy,
        input::PlanInput,
        observation,
        procedure::writes::LEADER_KEY,
        recovery::run::{context::Context, waits},
        upgrade::Wait,
    },
    stored::journal::{DatabaseTask, LastTask, Mark, change_key},
    text::outline::Section,
};
use std::collections::BTreeSet;

/// One run asks a machine so often to install the release.
const INSTALLS_MAX: u32 = 3;

pub(super) struct Machines;

impl Supervisor for Machines {
    /// A replacement has a new host key, which ssh may not trust yet. So from the first one on, a machine
    /// counts only if this recovery has changed it.
    fn can_inspect(&self, context: Context<'_>, machine: &PodName) -> bool {
        let is_change = |mark: &Mark| matches!(mark, Mark::Setting { node, key, .. } if *node == machine.name && key == LEADER_KEY);

        if context.state.keeps_group() {
            return false;
        }
        !context.state.has_begun_replacements() || context.state.marks().any(is_change)
    }

    fn may_install(&self, context: Context<'_>, node: &PodName) -> Result<(), Wait> {
        let installs = context.input.state.changes.get(&change_key::of_install(node));
        if installs.is_none_or(|count| *count < INSTALLS_MAX) {
            return Ok(());
        }

        let why = format!(
            "It still runs its former release after {INSTALLS_MAX} requests to install the new one. \
             Correct --install."
        );
        Err(Wait::on(waits::would_not_start(node, why)))
    }

    fn restarts_by_person(&self, _: &PlanInput<'_>, _: &PodName) -> bool {
        false
    }

    fn retries_starts(&self) -> bool {
        false
    }

    fn needs_start(&self, context: Context<'_>, node: &PodName, _: &LastTask) -> bool {
        context
            .inventory()
            .inspection(node)
            .is_some_and(|seen| matches!(seen.service, Some(Service::Ended(_))))
    }

    fn start_advice(&self, input: &PlanInput<'_>, node: &PodName) -> String {
        format!(
            "and start it: {}.",
            observation::commands(input).remedy(&node.name, &Remedy::Start).concat()
        )
    }

    fn replaces_by_file(&self) -> bool {
        true
    }

    fn before_replace_key(&self, _: Context<'_>, _: &PodName) -> Result<(), Wait> {
        Ok(())
    }

    fn replacement(
        &self,
        _: Context<'_>,
        _: &PodName,
        _: HostId,
    ) -> Result<Option<DatabaseTask>, Wait> {
        Ok(None)
    }

    fn to_undo(&self, input: &PlanInput<'_>) -> Vec<Section> {
        let releases: BTreeSet<_> =
            input.inventory.answers().map(|node| &node.facts.version).collect();
        if releases.len() < 2 {
            return Vec::new();
        }

        vec![Section::text(
            "The nodes run different releases. End that upgrade with `upgrade --resume`, or with \
             `upgrade --rollback`.",
        )]
    }
}
