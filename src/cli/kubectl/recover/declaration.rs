//! Changes the spec, so that the operator makes the plan that the user wants.

use super::{Run, dry_run};
use crate::{
    cli::{
        kubectl::{change::source, write},
        options::recover::{NEWER_RELEASE, NO_SNAPSHOT, UNTESTED_FEATURES},
    },
    error::Error,
    stored::request::Target,
};
use serde_json::{Value, json};

impl Run<'_> {
    /// Makes a change that is taken back unless an approval follows.
    pub(super) async fn declare(&mut self, patch: &Value) -> Result<(), Error> {
        let spec = &self.object.spec.recovery;
        let undo = json!({"recovery": {
            "replaceLostNodes": spec.replace_lost_nodes,
            "allowNewerRelease": spec.allow_newer_release.then_some(true),
            "allowUntestedFeatures": spec.allow_untested_features.then_some(true),
            "skipSnapshot": spec.skip_snapshot.then_some(true),
            "toRelease": spec.to_release,
            "addNodes": spec.add_nodes,
            "carryOut": spec.carry_out,
            "despiteDryRun": spec.despite_dry_run,
            "confirmDead": spec.confirm_dead,
            "approvedPlanHash": spec.approved_plan_hash,
        }});

        for field in ["carryOut", "despiteDryRun"] {
            if patch["recovery"][field] == true {
                self.say(&format!(
                    "spec.recovery.{field} holds this recovery back. It stays true only if you \
                     approve the plan."
                ));
            }
        }

        // A change whose answer is lost may have been made.
        self.undo.get_or_insert(undo);
        self.edit(patch).await
    }

    /// Takes the declarations of this command back, unless anybody has approved a plan. Returns whether it has.
    pub(super) async fn withdraw_declarations(&mut self) -> Result<bool, Error> {
        let Some(undo) = self.undo.take() else { return Ok(false) };

        // An interrupted request may have stored the approval.
        self.object = self.cluster.reread(&self.object).await?;
        if self.object.spec.recovery.approved_plan_hash.is_some() {
            return Ok(false);
        }

        self.edit(&undo).await?;
        Ok(true)
    }

    pub(super) async fn ask_for_release(&mut self, target: Target) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"toRelease": target.to_string()}})).await
    }

    /// Tells a declared recovery of the risks that the user accepts.
    pub(super) async fn accept_risks(&mut self) -> Result<(), Error> {
        let spec = &self.object.spec.recovery;
        if spec.carry_out == Some(false) || spec.confirm_dead.is_empty() {
            return Ok(());
        }

        if self.arguments.accepts(NO_SNAPSHOT) && !spec.skip_snapshot {
            self.declare(&json!({"recovery": {"skipSnapshot": true}})).await?;
        }
        if self.arguments.accepts(NEWER_RELEASE) && !self.object.spec.recovery.allow_newer_release {
            self.declare(&json!({"recovery": {"allowNewerRelease": true}})).await?;
        }
        if self.arguments.accepts(UNTESTED_FEATURES)
            && !self.object.spec.recovery.allow_untested_features
        {
            self.declare(&json!({"recovery": {"allowUntestedFeatures": true}})).await?;
        }

        Ok(())
    }

    pub(super) async fn edit(&mut self, spec: &Value) -> Result<(), Error> {
        if self.arguments.dry_run {
            return dry_run::edit(&mut self.object, spec);
        }

        if let Some(warning) = source::conflict(&self.object, spec) {
            self.say(&warning);
        }

        let patched = write::patch(self.cluster, &self.object, None, spec).await;
        self.object = patched.map_err(|error| self.cluster.failure(&error))?;
        Ok(())
    }
}
