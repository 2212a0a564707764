//! `kubectl group0 recover`: leads from lost nodes to a whole cluster. The operator plans and keeps the
//! journal. This command declares the loss, asks, and does what the operator has no right to do. Where no
//! [`operator`] runs, the command has one of its own.

mod declaration;
mod dry_run;
mod group0_node;
mod load;
mod minority;
mod names;
mod next;
mod object;
mod operator;
mod outage;
mod question;
mod restart;
mod setup;
mod space;

use super::{
    args::{FAILED, REFUSED, RecoverArguments},
    change::command,
    place::Cluster,
    status_plan,
};
use crate::{
    cli::{
        options::recover::UNDOCUMENTED,
        recover::dialogue::{self, Answer, Terms},
        terminal::{self, text_width},
    },
    crd::{
        Dialect, DueCommand, DueKind, Group0Upgrade, Group0UpgradeStatus, Level, NextStep,
        RemedyKind,
    },
    error::Error,
    kubernetes::controller::{embedded::Embedded, preview::Preview},
    plan::blocker::BlockerKind,
    scylla::recovery::text,
    signals::Signals,
    stored::journal::{RecoveryOutcome, RecoveryState, Step},
    text::{kubectl, outline::Line, printable},
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use next::Next;
use object::Origin;
use question::Question;
use serde_json::{Value, json};
use std::{
    io::{self, IsTerminal as _},
    time::{Duration, Instant},
};

const READ_EVERY: Duration = Duration::from_secs(1);
/// The survivors need up to 30 s to see a node down, and a new operator 15 s for its lease.
const PATIENCE: Duration = Duration::from_secs(45);
/// The status shows within this time what a person has done, such as a suspension or the retry of a replacement.
const STATUS_LAG: Duration = Duration::from_secs(15);
const NO_OPERATOR: &str = "no operator answers. Check that its pod runs on a healthy Kubernetes \
                           node, and that its chart has scylla.portForward=true and this namespace \
                           in watchNamespaces";

/// The exit code after a signal, as a shell reports it for Ctrl-C.
const INTERRUPTED: u8 = 130;

/// The time between two checks that an operator runs.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// Returns the exit code.
pub(super) async fn run(cluster: &Cluster, arguments: &RecoverArguments) -> Result<u8, Error> {
    let (object, origin) = Box::pin(object::find(cluster, arguments)).await?;
    let mut run = Run {
        cluster,
        arguments,
        object,
        said: String::new(),
        undo: None,
        advanced_at: Instant::now(),
        has_followed: false,
        has_asked: false,
        may_replace: true,
        embedded: None,
        preview: None,
        lacks_permissions: false,
    };
    if origin == Origin::InMemory {
        return Box::pin(run.dry_run()).await;
    }

    if origin == Origin::CreatedWithCrd {
        run.say("installed the CRD of Group0Upgrade, whose status keeps the journal");
    }
    if origin != Origin::Found {
        run.say(&format!("created the Group0Upgrade {}", run.object.name_any()));
    }

    run.ensure_operator(origin == Origin::CreatedWithCrd).await?;
    let mut signals = Signals::new()?.with_terminal()?;
    let followed = tokio::select! {
        outcome = run.follow_through_outages() => Ok(outcome),
        signal = signals.next() => Err(signal),
    };
    signals.exit_at_next(INTERRUPTED);
    if let Some(embedded) = run.embedded.take() {
        embedded.stop();
    }

    let has_withdrawn = run.withdraw_declarations().await?;

    followed.unwrap_or_else(|signal| {
        let state = if has_withdrawn {
            "No plan was approved, so its declarations are withdrawn."
        } else {
            "If a plan is approved, run the same command again to continue it."
        };
        run.say(&format!("{signal} has interrupted this command. {state}"));
        Ok(INTERRUPTED)
    })
}

impl RecoverArguments {
    fn accepts(&self, risk: &str) -> bool {
        self.accept.iter().any(|accepted| accepted == risk)
    }

    /// Returns `None` if the object decides.
    fn wants_new_nodes(&self) -> Option<bool> {
        self.shrink.then_some(false)
    }
}

struct Run<'a> {
    cluster: &'a Cluster,
    arguments: &'a RecoverArguments,
    object: Group0Upgrade,
    /// The last message, which is not repeated.
    said: String,
    /// Takes back the declarations that no approval has followed.
    undo: Option<Value>,
    /// When the recovery was last seen to go on. At first, the start of the command.
    advanced_at: Instant,
    /// Whether this command has seen it go on.
    has_followed: bool,
    has_asked: bool,
    /// Whether `--lost` may still begin the replacement of a minority.
    may_replace: bool,
    embedded: Option<Embedded>,
    /// The operator of a dry run.
    preview: Option<Preview>,
    /// Whether the user is known to lack permissions of the embedded operator.
    lacks_permissions: bool,
}

impl Run<'_> {
    async fn follow(&mut self) -> Result<u8, Error> {
        let mut checked_at = Instant::now();

        loop {
            if self.preview.is_none() && checked_at.elapsed() >= CHECK_EVERY {
                self.ensure_operator(false).await?;
                checked_at = Instant::now();
            }
            let next = self.next().await?;
            if self.arguments.dry_run
                && let Some(code) = self.end_dry_run(&next).await?
            {
                return Ok(code);
            }
            if let Some(code) = self.take(next).await? {
                return Ok(code);
            }

            tokio::time::sleep(READ_EVERY).await;
            self.refresh().await?;
        }
    }

    fn is_of_scylla(&self) -> bool {
        self.object.spec.cluster_ref.dialect == Dialect::ScyllaDb
    }

    async fn next(&mut self) -> Result<Next, Error> {
        // After this recovery, the name of a lost pod means its new node.
        let is_under_way =
            if self.is_of_scylla() { next::is_active } else { group0_node::is_under_way };
        self.may_replace &= !self.object.status.as_ref().is_some_and(is_under_way);

        if !self.is_of_scylla() {
            let has_begun = self.has_asked || !self.may_replace;
            return Ok(group0_node::next(
                &self.object,
                self.arguments,
                has_begun,
                Timestamp::now(),
            ));
        }

        self.accept_risks().await?;
        let lost = &self.arguments.lost;
        let mut next = next::of(&self.object, lost);
        if matches!(next, Next::Done | Next::NotNeeded)
            && self.may_replace
            && let Some(replacement) = minority::next(&self.object, lost)
        {
            next = replacement;
        }

        let next = next::with_size(next, &self.object, self.arguments.wants_new_nodes());
        Ok(next::with_release(next, &self.object, self.arguments.to))
    }

    /// Does what is next. Returns the exit code if that ends the command.
    async fn take(&mut self, next: Next) -> Result<Option<u8>, Error> {
        let status = self.object.status.clone().unwrap_or_default();
        let recovery = status.recovery.clone().unwrap_or_default();
        let is_degraded = status.is("Degraded", "True");

        if !matches!(
            next,
            Next::Unseen | Next::Refused(_) | Next::Failed | Next::Done | Next::NotNeeded
        ) {
            self.advanced_at = Instant::now();
            self.has_followed = true;
        }
        let waited = self.advanced_at.elapsed();
        let offer = minority::offer(&self.object, &status);

        match next {
            Next::Unseen if waited > PATIENCE => return Err(Error::failure(NO_OPERATOR)),
            Next::Unseen if self.is_new() => self.say("waiting for an operator"),
            Next::Unseen => {}
            Next::Refused(why) => {
                let is_reverted =
                    BlockerKind::of(&status.blocked_by) == Some(BlockerKind::ChangeReverted);
                let patience = if is_reverted { STATUS_LAG } else { PATIENCE };

                let seconds = patience.as_secs();
                self.say(&format!("{why}\nWaiting up to {seconds} s to see whether this changes."));
                if waited > patience {
                    return Ok(self.end("Remove that cause, and run this command again.", REFUSED));
                }
            }

            Next::Declare(patch) => self.declare(&patch).await?,
            Next::AskForRelease(target) => self.ask_for_release(target).await?,
            Next::Approve if self.has_asked => {
                return Ok(
                    self.end("The plan has changed. Run this command again to read it.", REFUSED)
                );
            }
            Next::Approve => return self.ask("").await,

            Next::Follow => {
                let work = recovery.running.unwrap_or(status.message);
                let end =
                    recovery.expected_end.map(|end| format!("; expected end at {:.0}", end.0));

                // The new nodes of `group0-node` join after the last step of a plan.
                let has_step = !recovery.step.is_empty() && recovery.step != Step::Done.name();
                let step = if has_step { recovery.step } else { Step::Replace.name() };
                let trouble = trouble(&self.object);
                self.say(&format!("{step}: {work}{}{trouble}", end.unwrap_or_default()));
            }
            Next::Restart(due) if due.kind == DueKind::LoadSnapshot => {
                self.say(&format!("{}: {}", recovery.step, due.text()));
                Box::pin(load::run(self.cluster, &self.object, &due)).await?;
            }
            Next::Restart(due) => {
                self.say(&format!("{}: {}", recovery.step, due.text()));
                restart::run(self.cluster, &self.object, &due).await?;
            }
            Next::Leave(due) if io::stdin().is_terminal() => {
                self.say(&format!(
                    "Do this in another terminal, and this command continues:{}",
                    listed_commands(&due)
                ));
            }
            Next::Leave(due) => {
                return Ok(self.end(
                    &format!("Do this, and run this command again:{}", listed_commands(&due)),
                    REFUSED,
                ));
            }

            // The command of an outdated failure would delete the disk of the next attempt.
            Next::Failed if !self.has_followed && waited < STATUS_LAG => {
                self.say("the last step has failed: waiting to see whether a retry has begun");
            }
            Next::Failed => {
                let text = format!(
                    "{}{}\nThen run this command again.",
                    status.message,
                    listed_commands(&recovery.due)
                );
                return Ok(self.end(&text, FAILED));
            }

            Next::Done | Next::NotNeeded
                if is_degraded && !self.has_followed && waited <= PATIENCE =>
            {
                self.say("a pod does not answer: waiting to see whether the others see it down");
            }
            Next::Done => {
                let code = self.conclude(&status);
                if !offer.is_empty() {
                    self.say(&format!("That recovery does not cover a later loss.{offer}"));
                }
                return Ok(Some(code));
            }
            Next::NotNeeded => {
                let health = command(&self.object, "health");
                let verdict = if status.is("QuorumHealthy", "True") {
                    "Group 0 has its majority, so it needs no recovery."
                } else {
                    "No node counts as lost, so there is no recovery."
                };
                return Ok(self.end(&format!("{verdict} `{health}` says more.{offer}"), 0));
            }
        }

        Ok(None)
    }

    /// Brings the status up to date.
    async fn refresh(&mut self) -> Result<(), Error> {
        let is_of_scylla = self.is_of_scylla();

        match &mut self.preview {
            Some(preview) => preview
                .reconcile(&mut self.object)
                .await
                .map_err(|failure| Error::failure(failure.to_string()))?,
            None if !is_of_scylla => self.object = self.cluster.reread(&self.object).await?,
            None => self.object = object::attend(self.cluster, &self.object).await?,
        }

        Ok(())
    }

    /// Shows the plan, and approves it if the user does. `remark` follows the end of a dry run.
    async fn ask(&mut self, remark: &str) -> Result<Option<u8>, Error> {
        let Self { cluster, arguments, .. } = *self;
        let terms = Terms {
            is_dry_run: arguments.dry_run,
            lacks_consent: arguments.to.is_some() && !arguments.accepts(UNDOCUMENTED),
        };

        let mut question = Question { cluster, arguments, object: &self.object, change: None };
        let answer = dialogue::ask(&mut question, terms).await;

        Ok(match (answer, question.change) {
            (Answer::Approved, Some(change)) => {
                // The hash is the precondition: it approves no other plan.
                self.edit(&json!({"recovery": {"approvedPlanHash": change.subject}})).await?;
                self.advanced_at = Instant::now();
                self.has_asked = true;
                None
            }
            (Answer::Shown, _) => {
                self.end(&format!("This dry run has changed nothing.{remark}"), 0)
            }
            (Answer::Refused(why), _) if terms.is_dry_run => self.end(&format!("{why}."), REFUSED),
            (Answer::Refused(why), _) => {
                self.end(&format!("{why}; the plan is not approved."), REFUSED)
            }
            (Answer::Approved | Answer::Declined, _) => {
                self.end("The plan is not approved.", REFUSED)
            }
        })
    }

    fn conclude(&mut self, status: &Group0UpgradeStatus) -> u8 {
        if !self.is_of_scylla() {
            let serving = status.members.iter().filter(|member| member.answers).count();
            self.say(&format!(
                "The recovery is complete: the lost nodes are removed, and {serving} nodes answer."
            ));
            return 0;
        }

        let state = status.journal.as_ref().and_then(|journal| journal.recovery_state());
        let keeps_group = state.as_ref().is_some_and(RecoveryState::keeps_group);
        let outcome =
            state.and_then(|state| state.outcome()).unwrap_or(RecoveryOutcome::Incomplete);

        let result = text::result(outcome, keeps_group);
        let mut left = status_plan::of_recovery(&self.object);
        left.retain(|line| line.text() != result);
        for writer in &status.other_writers {
            left.push(Line::Text(writer.text()));
            left.extend(writer.command.clone().map(Line::Command));
        }

        self.say(&dialogue::headline(result, &command(&self.object, "health")));
        terminal::write(&terminal::plan(&left, "", text_width()));
        match outcome {
            RecoveryOutcome::Complete => 0,
            RecoveryOutcome::Incomplete => FAILED,
        }
    }

    fn say(&mut self, text: &str) {
        if self.said == text {
            return;
        }

        let lines: Vec<_> = kubectl::completed(text).lines().map(printable).collect();
        terminal::write(&format!("{}  {}\n", Timestamp::now().strftime("%T"), lines.join("\n")));
        text.clone_into(&mut self.said);
    }

    #[expect(clippy::unnecessary_wraps, reason = "each caller ends its loop with it")]
    fn end(&mut self, text: &str, code: u8) -> Option<u8> {
        self.say(text);
        Some(code)
    }
}

/// Returns further lines if the operator asks for more than a wait, with the errors of the survivors.
fn trouble(object: &Group0Upgrade) -> String {
    let Some(status) = &object.status else { return String::new() };
    let is_look = |step: &&NextStep| matches!(step.kind, RemedyKind::Look | RemedyKind::Unknown);
    let Some(step) = status.next_steps.iter().find(is_look) else { return String::new() };

    let mut text = String::new();
    for node in &status.nodes {
        let is_lost = node.host_id.as_ref().is_some_and(|host| status.declared_lost.contains(host));
        for line in node.diagnostics.iter().filter(|line| !is_lost && line.level != Level::Info) {
            text.extend(["\n  > ", &node.pod_name, ", ", &line.to_string()]);
        }
    }

    text.extend(["\nTo do: ", &step.text]);
    text.extend(step.command.iter().flat_map(|command| [":\n    ", command]));
    text
}

fn listed_commands(due: &[DueCommand]) -> String {
    let mut text = String::new();
    for task in due {
        text.extend(["\n- ", &task.text(), ":\n    ", &task.command]);
    }
    text
}
