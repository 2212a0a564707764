//! Shows why a node cannot run, while a command waits.

use crate::{
    crd::{Diagnostic, Level},
    observation::diagnostics,
    plan::Plan,
    servers::{platform::ServerPlatform, progress::Events},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// Most waits are shorter, and each diagnosis costs a few commands on the server.
const EVERY: SignedDuration = SignedDuration::from_secs(15);

#[derive(Default)]
pub(super) struct Diagnoses {
    /// When the wait has begun, or the servers were last diagnosed.
    since: Option<Timestamp>,
    /// The nodes whose present outage was shown.
    shown: BTreeSet<String>,
}

impl Diagnoses {
    pub async fn show(&mut self, events: &Events, plan: &Plan, platform: &mut impl ServerPlatform) {
        let now = platform.now();
        if plan.report.blockers.is_empty() {
            self.since = None;
            return;
        }
        if now.duration_since(*self.since.get_or_insert(now)) < EVERY {
            return;
        }
        self.since = Some(now);

        let silent = platform.diagnose_silent_nodes().await;
        self.shown.retain(|node| silent.contains_key(node));

        for (node, found) in silent {
            // The log of a server that starts well can have errors, too.
            let is_failure =
                |line: &Diagnostic| line.level != Level::Info && !diagnostics::is_of_log(line);
            if !found.lines().iter().any(is_failure) || !self.shown.insert(node.clone()) {
                continue;
            }

            events.say(format!("{node} does not serve, and its server shows this:"));
            for line in found.lines().iter().filter(|line| line.level != Level::Info) {
                events.say(format!("  > {line}"));
            }
            events.say(format!(
                "This command keeps waiting. Remove the cause on {node}, and keep its data."
            ));
        }
    }
}
