//! Shows the plan that the operator has made, and asks for its approval.

use super::{restart, space};
use crate::{
    cli::{
        kubectl::{
            args::RecoverArguments,
            change::{Change, Request, decide},
            folded_plan::SEE_STORED,
            place::Cluster,
            write,
        },
        options::recover::LITTLE_SPACE,
        recover::dialogue::{Answer, Dialogue},
        terminal::{self, text_width},
    },
    crd::{Dialect, Group0Upgrade},
    scylla::{procedure::pods::is_isolation, recovery::text},
    text::outline::{Line, Section},
};
use k8s_openapi::jiff::Timestamp;
use std::io::{self, IsTerminal as _};

pub(super) struct Question<'a> {
    pub cluster: &'a Cluster,
    pub arguments: &'a RecoverArguments,
    pub object: &'a Group0Upgrade,
    /// The approval of the plan that was shown.
    pub change: Option<Change>,
}

impl Dialogue for Question<'_> {
    async fn show_plan(&mut self) -> Result<(), String> {
        let mut change = decide(self.object, &Request::Approve, Timestamp::now())
            .map_err(|refusal| refusal.text().to_owned())?;
        if self.object.spec.cluster_ref.dialect == Dialect::ScyllaDb {
            change.follows = self.consequences().await?;
        }

        // `kubectl group0 plan` has the other commands.
        let writers = || self.object.status.iter().flat_map(|status| &status.other_writers);
        let is_suspension =
            |command: &str| writers().any(|writer| writer.command.as_deref() == Some(command));
        change.shown.retain(|line| match line {
            Line::Command(command) => is_isolation(command) || is_suspension(command),
            _ => true,
        });

        keep_only_changes(&mut change.shown);

        // A dry run stores no plan.
        let way = if self.arguments.dry_run {
            "`group0-operator recovery-plan` lists them."
        } else {
            SEE_STORED
        };
        terminal::write(&write::announcement(self.object, &change, way, text_width()));
        self.change = Some(change);
        Ok(())
    }

    async fn confirm(&mut self) -> Answer {
        let Some(change) = &self.change else { return Answer::Declined };
        let consent = &self.arguments.consent;
        if !consent.yes && consent.confirm.is_none() && !io::stdin().is_terminal() {
            return Answer::Refused(
                "Standard input is not a terminal, so add --yes and --lost".into(),
            );
        }

        // The question blocks its thread, while this one must still react to a signal.
        let (sender, answer) = tokio::sync::oneshot::channel();
        let (object, change, consent) = (self.object.clone(), change.clone(), consent.clone());
        std::thread::spawn(move || sender.send(write::objection(&object, &change, &consent)));

        match answer.await {
            Ok(Some(why)) => Answer::Refused(why),
            Ok(None) => Answer::Approved,
            Err(_) => Answer::Declined,
        }
    }
}

impl Question<'_> {
    async fn consequences(&self) -> Result<Vec<String>, String> {
        let recovery = self.object.status.as_ref().and_then(|status| status.recovery.as_ref());
        let spec = &self.object.spec.recovery;
        let deletion = if recovery.is_some_and(|it| !spec.powers(&it.plan_hash).deletes_pvcs) {
            "You delete the PVCs that the plan names, because spec.recovery.deleteLostClaims is not true."
        } else {
            "The operator deletes the PVCs that the plan names, with their data."
        };

        let mut sentences = vec![
            "You confirm that the lost nodes are off or isolated, and stay so.".to_owned(),
            deletion.into(),
        ];
        let restarts = !recovery.is_some_and(|recovery| recovery.keeps_group);
        if restarts {
            sentences.extend([
            "This command may restart containers, and take a label from the pods of cleanup jobs."
                .into(),
            "The survivors restart several times, and serve no clients meanwhile.".into(),
            ]);
        }
        if restarts && restart::is_forbidden(self.cluster).await {
            sentences.push(
                "You lack the permission for pods/exec. If a container must restart in its pod, \
                 somebody with that permission has to continue."
                    .into(),
            );
        }

        match space::check(self.cluster, self.object, self.arguments.accepts(LITTLE_SPACE)).await {
            Ok(space) => sentences.extend(space),
            Err(refusal) => {
                terminal::write(&terminal::plan(&Section::lines(&[refusal]), "", text_width()));
                return Err("A disk may be too small".into());
            }
        }

        Ok(sentences)
    }
}

/// Shortens a plan that has changed since its approval to its differences, commands and summary.
fn keep_only_changes(lines: &mut Vec<Line>) {
    let is_title = |line: &Line| matches!(line, Line::Text(_));
    let Some(first) = lines.iter().position(|line| line.text() == text::CHANGED) else { return };
    let Some(summary) = lines.iter().rposition(is_title) else { return };

    let length = lines[first + 1..].iter().position(is_title).unwrap_or_default();
    let unchanged = (first + 1 + length).min(summary)..summary;
    lines.extract_if(unchanged, |line| !matches!(line, Line::Command(_))).for_each(drop);
}
