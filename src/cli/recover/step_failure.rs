//! Tells a step that has failed from one that works, and prints the one command that goes on.

use crate::{
    cli::driver::console::Console,
    plan::{
        Plan,
        blocker::Blocker,
        finding::{Code, Severity},
        step_failure::StepFailure,
    },
    servers::{platform::ServerPlatform, progress::Events},
    stored::journal::RecoveryState,
    text::shell_word,
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::BTreeSet,
    io::{self, IsTerminal as _},
    time::{Duration, Instant},
};

/// The survivors may see a new node down for a moment, so a failure must last this long.
const LASTS: Duration = Duration::from_secs(10);

/// The time after which the user hears that no new node has appeared.
const APPEARS_WITHIN: SignedDuration = SignedDuration::from_secs(50);

#[derive(Default)]
pub(super) struct Watch {
    /// When this run of the command has first seen the recovery.
    started_at: Option<Timestamp>,
    /// Since when the plan reports a failure.
    since: Option<Instant>,
    /// When the log of the lost node's server was last read.
    read: Option<Instant>,
    /// The start of the replacement whose absence was reported.
    told: Option<Timestamp>,
    /// The findings that were shown, by code and hosts.
    causes: BTreeSet<(String, Vec<String>)>,
}

impl Watch {
    /// Names each problem that delays a long step, once. The others are the loss itself.
    pub fn name_causes(&mut self, events: &Events, plan: &Plan, begun: &RecoveryState) {
        if !begun.moves_data() {
            return;
        }

        for finding in plan.report.health.iter().flat_map(|health| &health.findings) {
            if finding.severity != Severity::Note.name()
                && Code::DELAYING_A_RECOVERY.iter().any(|code| code.name() == finding.code)
                && self.causes.insert((finding.code.clone(), finding.hosts.clone()))
            {
                events.say(format!(
                    "stuck: {} `group0-operator health` prints the commands.",
                    finding.message
                ));
            }
        }
    }

    /// Returns whether the command must end, after saying why.
    pub async fn has_failed(
        &mut self,
        console: &Console,
        plan: &Plan,
        begun: &RecoveryState,
        platform: &mut impl ServerPlatform,
    ) -> bool {
        let events = &console.events;
        let started_at = *self.started_at.get_or_insert(platform.now());
        let failed_hook = platform.take_hook_failure();
        let step_failure = if let Some(Blocker::RecoveryStepFailed { step_failure }) =
            plan.report.blockers.first()
        {
            let is_final = matches!(step_failure, StepFailure::ReplacementFailed { .. });
            (is_final || self.since.get_or_insert_with(Instant::now).elapsed() >= LASTS)
                .then(|| step_failure.clone())
        } else {
            self.since = None;
            self.of_new_node(events, begun, platform, failed_hook).await
        };
        let Some(step_failure) = step_failure else { return false };

        let (option, error) = match &step_failure {
            StepFailure::ReplacementEnded { host, node } => {
                (format!("--lost {host}"), platform.last_error(node, begun.began_at).await)
            }
            StepFailure::ReplacementFailed { .. } => (retry(begun), None),
            StepFailure::SettingIgnored { .. } => (String::new(), None),
            StepFailure::NoRoom { host, .. } => (format!("--replace-host {host}"), None),
        };
        let log = error.map_or_default(|error| format!(" Its log says: {error}."));

        // A script that repeats the command must not wipe a server each time, so --yes does not answer this.
        let is_of_earlier_run = begun.replacing().is_some_and(|(_, last)| last.at < started_at);
        if matches!(step_failure, StepFailure::ReplacementFailed { .. })
            && is_of_earlier_run
            && io::stdin().is_terminal()
            && console.asks(&format!("{step_failure} Begin the replacement again?")).await
        {
            platform.journal().update_recovery(RecoveryState::retry);
            self.since = None;
            return false;
        }

        events.instruct(
            format!("{step_failure}{log} The recovery has stopped. To continue it, run:"),
            vec![again(&option)],
        );
        true
    }

    /// Returns the failure of a new node that no survivor has seen yet.
    async fn of_new_node(
        &mut self,
        events: &Events,
        begun: &RecoveryState,
        platform: &impl ServerPlatform,
        failed_hook: Option<String>,
    ) -> Option<StepFailure> {
        let (host, last) =
            begun.replacing().filter(|(host, _)| platform.awaits_replacement(*host))?;

        let mut logged = None;
        if failed_hook.is_some() || self.read.is_none_or(|at| at.elapsed() >= LASTS) {
            logged = platform.last_error(&last.node.name, last.at).await;
            self.read = Some(Instant::now());
        }
        if let Some(error) = logged.or(failed_hook) {
            return Some(StepFailure::ReplacementFailed { host, error });
        }

        if platform.now().duration_since(last.at) >= APPEARS_WITHIN
            && self.told.replace(last.at) != Some(last.at)
        {
            let text = format!(
                "No new node has asked to replace host {host} yet. If its server is still being \
                 set up, wait. Otherwise read its log, and check its seeds. To begin again, end \
                 this command, and run:"
            );
            events.instruct(text, vec![again(&retry(begun))]);
        }

        None
    }
}

fn retry(begun: &RecoveryState) -> String {
    format!("--retry {}", begun.retries + 1)
}

/// Returns this command with a further option.
fn again(option: &str) -> String {
    let words: Vec<_> = crate::cli::words::given().map(|word| shell_word(&word)).collect();
    format!("{} {option}", words.join(" "))
}
