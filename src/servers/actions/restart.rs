//! Restarts nodes: those of a rolling restart in the background, and a survivor at once.

use super::Execution;
use crate::{
    observation::NodeName,
    scylla::{instance::Service, recovery::version_upgrade::lacks},
    servers::host::{restart::Restart, script::Script},
    stored::journal::{Failure, Install},
};
use std::collections::BTreeMap;

impl Execution<'_> {
    /// `nodes` has the precondition of each restart.
    pub(super) fn begin_restarts(
        &mut self,
        nodes: &BTreeMap<NodeName, String>,
        install: Option<&Install>,
        needs_clean_stop: bool,
    ) -> Result<(), Failure> {
        let changes = &self.changes();
        let install = install.map(|install| {
            Script { name: &install.command, changes }.run(Some(&install.release), "")
        });

        for (node, precondition) in nodes {
            let route = self.reader.route(node)?;
            let order = Restart {
                precondition: precondition.clone(),
                install: install.clone(),
                needs_clean_stop,
                is_down: self.is_planned_as_down(node),
                ends_hung_stop: false,
            };
            self.executor.restarts.spawn(self.connections.clone(), node.clone(), route, order);
        }

        Ok(())
    }

    /// Whether the plan restarts this node although it does not serve.
    fn is_planned_as_down(&self, node: &NodeName) -> bool {
        let Some(roll) = self.journal.roll() else { return false };
        let host = self.journal.state().and_then(|state| state.nodes.get(node)?.host);

        roll.turns.iter().any(|turn| {
            let is_meant = turn.node == node.name || host.is_some_and(|host| host.0 == turn.host);
            is_meant && turn.process.is_none()
        })
    }

    pub(super) async fn restart_survivor(&self) -> Result<(), Failure> {
        let inspection = self.inspections.of(self.node, self.reader.now());
        let mut order = Restart {
            install: self.survivor_install()?,
            ends_hung_stop: true,
            ..Restart::default()
        };
        match inspection.and_then(|inspection| inspection.service) {
            Some(Service::Runs(process)) => order.precondition = process,
            Some(Service::Ended(_)) => order.is_down = true,
            Some(Service::Busy) | None => {}
        }

        let events = &self.connections.events;
        let failure = match self.host.restart(&order, events).await {
            Ok(()) => return Ok(()),
            Err(Failure::Refused(text)) => Failure::Refused(text.lines().take(1).collect()),
            Err(other) => other,
        };

        // The planner takes the silence after a restart for normal, so it would not show this.
        events.say(format!(
            "the restart of {}: {failure}. The recovery continues when the node answers",
            self.node
        ));
        Err(failure)
    }

    /// Returns the install for the restart of a survivor, unless it is known to have the release.
    fn survivor_install(&self) -> Result<Option<String>, Failure> {
        let Some(target) = self.journal.recovery().and_then(|state| state.new_release) else {
            return Ok(None);
        };

        let answer = self.reader.polled()?.answer(self.node);
        if answer.is_some_and(|answer| !lacks(&answer.facts, target)) {
            return Ok(None);
        }

        self.executor.installer.command(self.host, target).map(Some)
    }
}
