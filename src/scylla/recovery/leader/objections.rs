//! The reasons for which a recovery with `recovery_leader` that has begun must not go on now.

use super::{LeaderRecovery, NOT_SEEN_DOWN, UnresponsiveMember, steps};
use crate::{
    plan::finding::RefusalCode,
    scylla::{
        cluster::liveness::{Liveness, Views},
        facts::{node::Member, states::Standing},
        recovery::{
            refusal::{RecoveryReason, no_view},
            survivors::names,
            version_upgrade,
        },
    },
};
use uuid::Uuid;

impl LeaderRecovery<'_> {
    pub fn objections(&self) -> Vec<RecoveryReason> {
        let views = Views::of(self.survivors.iter().map(|node| node.facts));
        let own = [
            self.living(&views),
            self.unwitnessed(&views),
            self.in_third_group(),
            self.absent(&views, true),
            self.absent(&views, false),
            self.of_release(),
        ];

        // These obstacles matter only as long as a restart is to come.
        let restarts = self
            .survivors
            .iter()
            .any(|node| !self.has_joined(node) || node.facts.recovery_leader.is_some());
        let is_of_restarts = |code| {
            matches!(code, RefusalCode::TemplatePending | RefusalCode::NoSeed)
                || (code == RefusalCode::OrderedPods && !self.keeps_group)
        };
        let obstacles = self
            .situation
            .obstacles
            .iter()
            .filter(|obstacle| restarts || !is_of_restarts(obstacle.code));

        own.into_iter().flatten().chain(obstacles.cloned()).collect()
    }

    /// Returns a further sentence, as long as the leader can get its former group back.
    fn rollback_advice(&self) -> String {
        match self.leader.facts.group {
            None => format!(" {}", steps::undo(self.former)),
            Some(_) => String::new(),
        }
    }

    fn living(&self, views: &Views) -> Option<RecoveryReason> {
        let answers = |host| {
            self.situation
                .nodes
                .iter()
                .any(|node| node.host_id == Some(host) && node.answer.is_ok())
        };
        let lives = |host: &&Uuid| views.liveness(**host) == Liveness::Alive || answers(**host);
        let hosts = self.situation.lost.iter().filter(lives).map(Uuid::to_string).collect();

        let message = format!(
            "This host is declared lost, but answers or is seen up. It would take writes that \
             the cluster never sees. Switch it off, and keep it off.{}",
            self.rollback_advice()
        );
        unless_empty(RecoveryReason::new(RefusalCode::LostNodeAlive, hosts, message))
    }

    fn unwitnessed(&self, views: &Views) -> Option<RecoveryReason> {
        // Once the new group exists, ScyllaDB itself refuses to exclude or remove a host that lives.
        if (self.new_group().is_some() && !self.keeps_group) || self.situation.is_assumed_down {
            return None;
        }

        let is_unknown = |host: &&Uuid| {
            views.liveness(**host) == Liveness::Unknown && self.leader.facts.admits(**host)
        };
        let mut objection =
            no_view(self.situation.lost.iter().filter(is_unknown).map(Uuid::to_string).collect());
        objection.message += &self.rollback_advice();

        unless_empty(objection)
    }

    fn in_third_group(&self) -> Option<RecoveryReason> {
        let is_third = |group| group != self.former && Some(group) != self.new_group();
        let nodes =
            names(self.survivors.iter().filter(|node| node.facts.group.is_some_and(is_third)));

        let message = "The survivor is neither in the former group 0 nor in the leader's. Do \
                       not restart any node, and ask ScyllaDB's support.";
        unless_empty(RecoveryReason::new(RefusalCode::GroupsDiffer, nodes, message))
    }

    /// Names the unresponsive survivors that the others see down, or else those that they do not.
    fn absent(&self, views: &Views, are_down: bool) -> Option<RecoveryReason> {
        // A replacement is unresponsive for hours. It is in the new group 0, or about to join it.
        let facts = self.leader.facts;
        let is_replacement = |host: Uuid| {
            let joins = |member: &Member| {
                member.host_id == Some(host)
                    && !matches!(member.standing(), Standing::Normal | Standing::Shutdown)
            };
            let is_in_new_group =
                self.new_group().is_some() && facts.in_group().any(|member| *member == host);

            is_in_new_group || facts.members.iter().any(joins)
        };

        let away = self.unresponsive().into_iter().filter(|member| {
            !is_replacement(member.host)
                && (views.liveness(member.host) == Liveness::Dead) == are_down
        });
        let nodes =
            away.map(|UnresponsiveMember { host, name }| format!("{host} ({name})")).collect();

        let message = if are_down {
            "A recovery is under way, and this survivor is down. Start it. If it has forgotten its \
             group 0, it starts only with recovery_leader in scylla.yaml, and only while that \
             leader runs. If it is lost, too, declare that."
        } else {
            NOT_SEEN_DOWN
        };
        unless_empty(RecoveryReason::new(RefusalCode::SurvivorStarting, nodes, message))
    }

    fn of_release(&self) -> Option<RecoveryReason> {
        match self.new_release {
            None if self.keeps_group => None,
            None => version_upgrade::forgotten(self.survivors, self.situation.supervisor),
            Some(target) if self.survivors.iter().any(|node| self.gets_new_release(node)) => {
                version_upgrade::refusal(target, self.survivors)
            }
            Some(_) => None,
        }
    }
}

fn unless_empty(objection: RecoveryReason) -> Option<RecoveryReason> {
    (!objection.nodes.is_empty()).then_some(objection)
}
