//! `kubectl group0 recover`: leads from a lost majority to a whole cluster. The operator plans and keeps the
//! journal. This command declares the loss, asks, and does what the operator has no right to do.

mod next;
mod object;
mod restart;
mod space;

use super::{
    args::{FAILED, REFUSED, RecoverArguments},
    change::{Change, Request, command, decide, source},
    place::Cluster,
    presence,
    write::{self, Consent},
};
use crate::{
    cli::{
        driver::recovery::{NO_CONSENT, verdict},
        recover::args::{LITTLE_SPACE, NO_SNAPSHOT, UNDOCUMENTED},
        terminal::{self, text_width},
    },
    dialect::scylla::recovery::{INCOMPLETE, pods::is_isolation},
    model::{
        blocker::BlockerKind,
        crd::{DueCommand, Group0Upgrade, OtherWriter},
        error::Error,
        outline,
        request::Target,
        text::printable,
    },
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use next::Next;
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
const NO_OPERATOR: &str = "no operator answers. Check that its pod runs on a living machine, and \
                           that its chart has scylla.portForward=true and this namespace in \
                           watchNamespaces";

/// The time between two checks that an operator runs.
const CHECK_EVERY: Duration = Duration::from_secs(30);

/// Returns the exit code.
pub(super) async fn run(cluster: &Cluster, arguments: &RecoverArguments) -> Result<u8, Error> {
    let (object, is_new) = object::find(cluster, arguments).await?;
    let mut run = Run { cluster, arguments, object, said: String::new(), undo: None };
    if is_new {
        run.say(&format!("created the Group0Upgrade {}", run.object.name_any()));
    }
    let outcome = run.follow().await;
    // Another person may have approved meanwhile.
    if let Some(undo) =
        run.undo.take().filter(|_| run.object.spec.recovery.approved_plan_hash.is_none())
    {
        run.edit(&undo).await?;
    }
    outcome
}

struct Run<'a> {
    cluster: &'a Cluster,
    arguments: &'a RecoverArguments,
    object: Group0Upgrade,
    /// The last message, which is not repeated.
    said: String,
    /// Takes back the declarations that no approval has followed.
    undo: Option<Value>,
}

impl Run<'_> {
    async fn follow(&mut self) -> Result<u8, Error> {
        let (mut patient_since, mut has_asked, mut has_followed) = (Instant::now(), false, false);
        let mut checked = None::<Instant>;
        loop {
            if checked.is_none_or(|at| at.elapsed() >= CHECK_EVERY) {
                if let Some(doubt) = presence::doubt(self.cluster, &self.object).await {
                    self.say(&doubt);
                }
                checked = Some(Instant::now());
            }
            if self.lacks_skip() {
                self.skip_snapshot().await?;
            }
            let status = self.object.status.clone().unwrap_or_default();
            let recovery = status.recovery.unwrap_or_default();
            let next = next::of(&self.object, &self.arguments.lost, self.arguments.add_nodes);
            let next = next::with_release(next, &self.object, self.arguments.to);
            if self.arguments.dry_run
                && let Some(code) = self.end_dry_run(&next).await
            {
                return Ok(code);
            }
            let is_degraded =
                status.conditions.iter().any(|it| it.type_ == "Degraded" && it.status == "True");
            if !matches!(
                next,
                Next::Unseen | Next::Refused(_) | Next::Failed | Next::Done | Next::NotNeeded
            ) {
                (patient_since, has_followed) = (Instant::now(), true);
            }
            let is_reverted = matches!(next, Next::Refused(_))
                && BlockerKind::of(&status.blocked_by) == Some(BlockerKind::ChangeReverted);
            let is_late = patient_since.elapsed() > if is_reverted { STATUS_LAG } else { PATIENCE };
            match next {
                Next::Unseen if is_late => return Err(Error::failure(NO_OPERATOR)),
                Next::Unseen => {}
                Next::Done | Next::NotNeeded if is_degraded && !has_followed && !is_late => {
                    self.say("a pod does not answer: waiting whether the others see it down");
                }
                Next::Refused(why) => {
                    self.say(&why);
                    if is_late {
                        return Ok(
                            self.end("Remove that cause, and run this command again.", REFUSED)
                        );
                    }
                }
                Next::Declare(patch) => self.declare(&patch).await?,
                Next::AddNodes => self.add_nodes().await?,
                Next::Jump(target) => self.ask_for_release(target).await?,
                Next::Approve if has_asked => {
                    return Ok(self
                        .end("The plan has changed. Run this command again to read it.", REFUSED));
                }
                Next::Approve => {
                    if let Some(why) = self.approve().await? {
                        return Ok(self.end(&format!("{why}; the plan is not approved."), REFUSED));
                    }
                    (patient_since, has_asked) = (Instant::now(), true);
                }
                Next::Restart(due) => {
                    self.say(&format!("{}: {}", recovery.step, due.text()));
                    restart::run(self.cluster, &self.object, &due).await?;
                }
                Next::Leave(due) if io::stdin().is_terminal() => self.say(&format!(
                    "Do this in another terminal, and this command goes on:{}",
                    self.listed(&due)
                )),
                Next::Leave(due) => {
                    return Ok(self.end(
                        &format!("Do this, and run this command again:{}", self.listed(&due)),
                        REFUSED,
                    ));
                }
                Next::Follow => self.say(&format!(
                    "{}: {}",
                    recovery.step,
                    recovery.running.as_ref().unwrap_or(&status.message)
                )),
                // The command of an outdated failure would delete the disk of the next attempt.
                Next::Failed if !has_followed && patient_since.elapsed() < STATUS_LAG => {
                    self.say("the last step has failed: waiting whether a retry has begun");
                }
                Next::Failed => {
                    return Ok(self.end(
                        &format!(
                            "{}{}\nThen run this command again.",
                            status.message,
                            self.listed(&recovery.due)
                        ),
                        FAILED,
                    ));
                }
                Next::Done => return Ok(self.conclude(&recovery.plan)),
                Next::NotNeeded => {
                    return Ok(self.end(
                        &format!(
                            "Group 0 has its majority, so it needs no recovery. `{}` says more.",
                            command(&self.object, "health")
                        ),
                        0,
                    ));
                }
            }
            tokio::time::sleep(READ_EVERY).await;
            self.object = object::attend(self.cluster, &self.object).await?;
        }
    }

    /// Returns the exit code once a dry run has come to the question, or to any work after it.
    async fn end_dry_run(&mut self, next: &Next) -> Option<u8> {
        let status = self.object.status.clone()?;
        if status.journal.is_some_and(|it| it.active_database_recovery().is_some()) {
            terminal::write(&terminal::plan(
                &status.recovery.unwrap_or_default().plan,
                "",
                text_width(),
            ));
            return Some(self.end("This recovery has begun. Continue it without --dry-run.", 0));
        }
        let first = match next {
            Next::Approve => String::new(),
            Next::Leave(due) => format!(" The real run first waits for this:{}", self.listed(due)),
            _ => return None,
        };
        Some(match self.show_plan().await {
            Ok(_) => self.end(&format!("This dry run has changed no node.{first}"), 0),
            Err(why) => self.end(&format!("{why}."), REFUSED),
        })
    }

    async fn declare(&mut self, patch: &Value) -> Result<(), Error> {
        let spec = &self.object.spec;
        let undo = json!({"dryRun": spec.dry_run, "recovery": {
            "addNodes": spec.recovery.add_nodes.then_some(true),
            "skipSnapshot": spec.recovery.skip_snapshot.then_some(true),
            "toRelease": spec.recovery.to_release,
            "carryOut": spec.recovery.carry_out,
            "despiteDryRun": spec.recovery.despite_dry_run,
            "confirmDead": spec.recovery.confirm_dead,
            "approvedPlanHash": spec.recovery.approved_plan_hash,
        }});
        self.edit(patch).await?;
        self.undo.get_or_insert(undo);
        // The CRD of a former release drops despiteDryRun.
        if self.object.spec.only_watches() {
            self.edit(&json!({"dryRun": false})).await?;
        }
        Ok(())
    }

    async fn add_nodes(&mut self) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"addNodes": true}})).await?;
        let dropped =
            "--add-nodes needs the operator and the CRD of release 0.3. Upgrade the chart";
        self.object.spec.recovery.add_nodes.then_some(()).ok_or_else(|| Error::failure(dropped))
    }

    /// Whether the user does without snapshots, and the declared recovery does not know that yet.
    fn lacks_skip(&self) -> bool {
        let spec = &self.object.spec.recovery;
        self.accepts(NO_SNAPSHOT)
            && spec.carry_out
            && !spec.confirm_dead.is_empty()
            && !spec.skip_snapshot
    }

    async fn skip_snapshot(&mut self) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"skipSnapshot": true}})).await?;
        if !self.object.spec.recovery.skip_snapshot {
            let dropped = "--accept no-snapshot needs the operator and the CRD of release 0.5. Upgrade the chart";
            return Err(Error::failure(dropped));
        }
        Ok(())
    }

    async fn ask_for_release(&mut self, target: Target) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"toRelease": target.to_string()}})).await?;
        if self.object.spec.recovery.to_release.is_none() {
            let dropped = "--to needs the operator and the CRD of release 0.4. Upgrade the chart";
            return Err(Error::failure(dropped));
        }
        Ok(())
    }

    fn accepts(&self, risk: &str) -> bool {
        self.arguments.accept.iter().any(|accepted| accepted == risk)
    }

    /// Shows the plan. Returns the change that approves it, or why there is none.
    async fn show_plan(&self) -> Result<Change, String> {
        let change = decide(&self.object, &Request::Approve, Timestamp::now())
            .map_err(|refusal| refusal.text().to_owned())?;
        let mut follows = vec![
            "You vouch that the lost nodes are off or isolated, and stay so.".to_owned(),
            "The operator deletes the PVCs that the plan names, with their data.".into(),
            "This command may restart containers, and take a label from the pods of cleanup jobs."
                .into(),
            "The survivors restart several times, and serve no clients meanwhile.".into(),
        ];
        if restart::is_forbidden(self.cluster).await {
            follows.push(
                "You lack the permission for pods/exec. If a container must restart in its pod, \
                 somebody with that permission has to continue."
                    .into(),
            );
        }
        match space::check(self.cluster, &self.object, self.accepts(LITTLE_SPACE)).await {
            Ok(sentences) => follows.extend(sentences),
            Err(lines) => {
                terminal::write(&terminal::plan(&lines, "", text_width()));
                return Err("A disk may be too small".into());
            }
        }
        // `kubectl group0 plan` has the other commands.
        let shown = change
            .shown
            .iter()
            .filter(|line| match outline::Line::read(line) {
                outline::Line::Command(command) => {
                    let mut suspensions = self.other_writers().flat_map(|writer| &writer.command);
                    is_isolation(command) || suspensions.any(|suspension| suspension == command)
                }
                outline::Line::Text(_) | outline::Line::Item(_) => true,
            })
            .cloned()
            .collect();
        let change = Change { shown, follows, ..change };
        terminal::write(&write::announcement(&self.object, &change, text_width()));
        Ok(change)
    }

    /// Shows the plan, and asks. Returns why it is not approved.
    async fn approve(&mut self) -> Result<Option<String>, Error> {
        let change = match self.show_plan().await {
            Ok(change) => change,
            Err(why) => return Ok(Some(why)),
        };
        if self.arguments.to.is_some() && !self.accepts(UNDOCUMENTED) {
            return Ok(Some(NO_CONSENT.trim_end_matches('.').into()));
        }
        if !self.arguments.yes && !io::stdin().is_terminal() {
            return Ok(Some("Standard input is no terminal, so add --yes and --lost".into()));
        }
        let objection = write::objection(
            &self.object,
            &change,
            &Consent { yes: self.arguments.yes, name: None },
        );
        if objection.is_none() {
            // The hash is the precondition: it approves no other plan.
            self.edit(&json!({"recovery": {"approvedPlanHash": change.subject, "deleteLostClaims": true}})).await?;
        }
        Ok(objection)
    }

    async fn edit(&mut self, spec: &Value) -> Result<(), Error> {
        if let Some(warning) = source::conflict(&self.object, spec) {
            self.say(&warning);
        }
        self.object = write::patch(self.cluster, &self.object, None, spec)
            .await
            .map_err(|error| self.cluster.failure(&error))?;
        Ok(())
    }

    fn other_writers(&self) -> impl Iterator<Item = &OtherWriter> {
        self.object.status.iter().flat_map(|it| &it.other_writers)
    }

    fn conclude(&mut self, ending: &[String]) -> u8 {
        let (is_complete, left) = verdict(ending);
        let mut left = left.to_vec();
        let result = if is_complete { "The recovery is complete." } else { INCOMPLETE };

        self.say(&format!(
            "{result} `{}` shows the cluster. Left to do:",
            command(&self.object, "health")
        ));
        for it in self.other_writers() {
            left.push(it.text());
            left.extend(it.command.iter().map(outline::command));
        }
        terminal::write(&terminal::plan(&left, "", text_width()));
        if is_complete { 0 } else { FAILED }
    }

    /// Each command reaches the same API server as this one.
    fn listed(&self, due: &[DueCommand]) -> String {
        let kubectl = format!("kubectl{}", self.cluster.choice.words());
        due.iter()
            .flat_map(|it| {
                [
                    "\n- ".into(),
                    it.text(),
                    ":\n    ".into(),
                    it.command
                        .replacen("kubectl", &kubectl, 1)
                        .replace("| kubectl ", &format!("| {kubectl} ")),
                ]
            })
            .collect()
    }

    fn say(&mut self, text: &str) {
        if self.said != text {
            let lines: Vec<_> = text.lines().map(printable).collect();
            terminal::write(&format!(
                "{}  {}\n",
                Timestamp::now().strftime("%T"),
                lines.join("\n")
            ));
            text.clone_into(&mut self.said);
        }
    }

    fn end(&mut self, text: &str, code: u8) -> u8 {
        self.say(text);
        code
    }
}
