//! Decides whether a dead host may be removed, or one that lives be decommissioned.

use super::{
    StopCheck, serves,
    verdict::{StopCode, StopRemedy, Verdict, WarningCode},
};
use crate::scylla::{
    cluster::members::{Member, State, names},
    facts::states::Mode,
};
use std::collections::BTreeSet;
use uuid::Uuid;

impl StopCheck<'_> {
    pub fn removal(&self, host: Uuid) -> Verdict {
        let view = self.view;
        let hosts = BTreeSet::from([host]);

        // Group 0 may have a host that is no member. A node that lives votes for its own removal.
        let member = view.member(host);
        let is_dead =
            member.is_none_or(|member| matches!(member.state, State::Down | State::Excluded));
        let stopped = if is_dead { hosts.clone() } else { BTreeSet::new() };

        let mut verdict = self.missing_facts(&hosts);
        self.check_voters(&stopped, &mut verdict);
        for finding in self.forbidding(|policy| policy.removal, member.as_slice()) {
            verdict.refuse(StopCode::Unhealthy, finding.described());
        }
        if let Some(message) = member.and_then(neither_dead_nor_well) {
            verdict.refuse(StopCode::Unhealthy, message);
        }
        for message in self.operations(&mut verdict) {
            verdict.refuse_with(StopCode::Operation, message, vec![StopRemedy::Wait]);
        }

        let away = view.those(|other| other.host_id != host && !serves(other, &stopped));
        self.check_others(&away, is_dead, &mut verdict);
        if view.members.iter().all(|other| other.host_id == host) {
            verdict.refuse(StopCode::Voters, "It is the only node. Add another one first.");
        }

        let lacks_rest_api = view.members.iter().all(|member| member.mode.is_none());
        if lacks_rest_api && member.is_some_and(|member| member.state == State::Down) {
            let message = "It is unknown whether the node is drained, and still runs. Add --ssh.";
            verdict.warn(WarningCode::Nodes, message);
        }

        self.check_room(host, &away, &mut verdict);
        if is_dead {
            self.check_replicas(&hosts, &hosts, &mut verdict);
        }
        verdict
    }

    fn check_others(&self, away: &[&Member], is_dead: bool, verdict: &mut Verdict) {
        // ScyllaDB ignores excluded nodes only in a removal and a replacement.
        let mut needed = away.to_vec();
        if is_dead {
            needed.retain(|member| member.state != State::Excluded);
        }
        if needed.is_empty() {
            return;
        }

        let (operation, remedy) = if is_dead {
            ("removal", "exclude those that are permanently lost, which can then never return")
        } else {
            ("decommission", "first replace or remove those that are permanently lost")
        };
        let message = format!(
            "A {operation} needs every other node, but these are not up: {}. Start them, or \
             {remedy}.{}",
            names(&needed),
            self.view.start_warning()
        );
        verdict.refuse(StopCode::Unhealthy, message);
    }
}

/// Says why this member can be neither removed nor decommissioned.
fn neither_dead_nor_well(member: &Member) -> Option<String> {
    if member.mode == Some(Mode::Maintenance) {
        let message = "The node runs in maintenance mode, so its data may be intact. Restart it \
                       without maintenance_mode. To remove it anyway, stop it first.";
        return Some(message.into());
    }
    if member.state == State::Down && member.mode.is_some() {
        let message = "The node's process still runs, so its data may be intact. Restart it. To \
                       remove it anyway, stop it first.";
        return Some(message.into());
    }

    let state = match member.state {
        State::Down | State::Excluded => return None,
        State::Up if serves(member, &BTreeSet::new()) => return None,
        State::Up => "not seen up by all others".into(),
        state => state.name(),
    };
    Some(format!(
        "The node is {state}, so it is neither dead nor able to hand over its data. `health` says \
         what to do."
    ))
}
