//! Tells a step that has failed from one that works, and prints the one command that goes on.

use crate::{
    model::{
        blocker::Blocker,
        finding::{Code, Severity},
        plan::Plan,
        progress::Events,
        setback::Setback,
        text::shell_word,
    },
    platform::machines::site::{Replacements, Site},
};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// The survivors may see a new node down for a moment, so a setback must last this long.
const LASTS: Duration = Duration::from_secs(10);

/// The time after which the user hears that no new node has appeared.
const APPEARS_WITHIN: SignedDuration = SignedDuration::from_secs(50);

#[derive(Default)]
pub(super) struct Watch {
    /// Since when the plan reports a setback.
    since: Option<Instant>,
    /// When the log of the lost node's machine was last read.
    read: Option<Instant>,
    /// The start of the replacement whose absence was reported.
    told: Option<Timestamp>,
    /// The findings that were shown, by code and hosts.
    causes: BTreeSet<(String, Vec<String>)>,
}

impl Watch {
    /// Names each problem that holds a long step up, once. The others are the loss itself.
    pub fn name_causes(&mut self, events: &Events, plan: &Plan) {
        const CAUSES: [Code; 4] =
            [Code::BarrierStuck, Code::TabletMoveSlow, Code::OperationSlow, Code::DiskFull];
        let is_past = plan.journal.active_database_recovery().is_some_and(|it| it.is_irreversible);
        for it in plan.report.health.iter().filter(|_| is_past).flat_map(|it| &it.findings) {
            if it.severity != Severity::Note.name()
                && CAUSES.iter().any(|code| code.name() == it.code)
                && self.causes.insert((it.code.clone(), it.hosts.clone()))
            {
                events.say(format!(
                    "stuck: {} `group0-operator health` prints the commands.",
                    it.message
                ));
            }
        }
    }

    /// Returns whether the command must end, after saying why.
    pub async fn has_failed(
        &mut self,
        events: &Events,
        plan: &Plan,
        platform: &mut (impl Site + Replacements),
    ) -> bool {
        let Some(begun) = plan.journal.active_database_recovery() else { return false };
        let retry = format!("--retry {}", begun.retries + 1);
        let mut setback = None;
        if let Some(Blocker::RecoveryStepFailed { setback: seen }) = plan.report.blockers.first() {
            setback = (self.since.get_or_insert_with(Instant::now).elapsed() >= LASTS)
                .then(|| seen.clone());
        } else {
            self.since = None;
        }
        let failed_hook = platform.failed_hook();
        if let Some((host, last)) =
            begun.replacing().filter(|it| self.since.is_none() && platform.awaits_successor(it.0))
        {
            let mut error = None;
            if failed_hook.is_some() || self.read.is_none_or(|at| at.elapsed() >= LASTS) {
                error = platform.last_error(&last.node.name, last.at).await;
                self.read = Some(Instant::now());
            }
            setback = error.or(failed_hook).map(|error| Setback::ReplacementFailed { host, error });
            if setback.is_none()
                && platform.now().duration_since(last.at) >= APPEARS_WITHIN
                && self.told.replace(last.at) != Some(last.at)
            {
                let text = format!(
                    "No new node has asked to replace host {host} yet. If its machine is still \
                     being set up, wait. Otherwise read its log, and check its seeds. To begin \
                     again, end this command, and run:"
                );
                events.instruct(text, vec![again(&retry)]);
            }
        }
        let Some(setback) = setback else { return false };
        let (option, error) = match &setback {
            Setback::ReplacementEnded { host, node } => {
                (format!("--lost {host}"), platform.last_error(node, begun.began_at).await)
            }
            Setback::ReplacementFailed { .. } => (retry, None),
            Setback::SettingIgnored { .. } => (String::new(), None),
            Setback::NoRoom { host, .. } => (format!("--replace-host {host}"), None),
        };
        let error = error.map(|it| format!(" Its log says: {it}.")).unwrap_or_default();
        events.instruct(
            format!("{setback}{error} The recovery has stopped. This command goes on:"),
            vec![again(&option)],
        );
        true
    }
}

/// Returns this command with a further option.
fn again(option: &str) -> String {
    let words: Vec<_> = crate::cli::words::given().map(|it| shell_word(&it)).collect();
    format!("{} {option}", words.join(" "))
}
