//! Checks that each statement of the status about a host holds in the world: a host that "answers"
//! has a process, and one that "is lost" was destroyed or has none.

use super::{Act, ClusterState, Invariant, Turn, Verdict};
use crate::events::Events;
use group0_core::ids::HostId;
use group0_operator::testing::crd::Group0UpgradeStatus;
use std::{collections::BTreeMap, time::Duration};

/// A status may be as old as the timeouts and the pauses of an operator.
const LAG: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug)]
enum Statement {
    Answers,
    IsLost,
}

#[derive(Default)]
pub struct Truthful {
    /// Whether each host runs, and when that was first seen.
    seen: BTreeMap<HostId, (bool, Duration)>,
}

impl Truthful {
    fn see(&mut self, host: HostId, runs: bool, now: Duration) {
        let seen = self.seen.entry(host).or_insert((runs, now));
        if seen.0 != runs {
            *seen = (runs, now);
        }
    }
}

fn statements(status: &Group0UpgradeStatus) -> Vec<(Statement, &String)> {
    let answering = status.members.iter().filter(|member| member.answers);
    let lost = status.silent.iter().filter(|host| !host.gone.is_empty());

    let answering = answering.map(|member| (Statement::Answers, &member.host_id));
    answering.chain(lost.map(|host| (Statement::IsLost, &host.host_id))).collect()
}

impl Invariant for Truthful {
    fn name(&self) -> &'static str {
        "the status tells the truth"
    }

    fn on_turn(&mut self, turn: &Turn, _: &mut Events) -> Verdict {
        self.see(turn.host, true, turn.now);
        Ok(())
    }

    fn on_act(&mut self, act: &Act, cluster: &ClusterState<'_>, events: &mut Events) -> Verdict {
        let hosts: Vec<_> = self.seen.keys().copied().collect();
        for host in hosts {
            self.see(host, cluster.running.contains(&host), cluster.now);
        }

        let status = cluster.object.and_then(|object| object.status.as_ref());
        let (Act::Wrote { .. }, Some(status)) = (act, status) else { return Ok(()) };

        for (statement, id) in statements(status) {
            let host: HostId = id.parse().map_err(|_| format!("{id} is no host id"))?;
            let Some(&(runs, since)) = self.seen.get(&host) else { continue };
            events.count("statement about a host judged");

            let is_false = match statement {
                Statement::Answers => !runs,
                Statement::IsLost => runs && !cluster.gone.contains(&host),
            };
            if is_false && cluster.now > since + LAG {
                return Err(format!(
                    "{statement:?} is said of {host}; runs since {since:?}: {runs}"
                ));
            }
        }
        Ok(())
    }
}
