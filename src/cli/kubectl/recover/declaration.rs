//! Changes the spec, so that the operator makes the plan that the user wants.

use super::Run;
use crate::{
    cli::{
        kubectl::{change::source, write},
        recover::args::{NEWER_RELEASE, NO_SNAPSHOT},
    },
    dialect::scylla::cluster::jump::Target,
    model::error::Error,
};
use serde_json::{Value, json};

impl Run<'_> {
    /// Makes a change that is taken back unless an approval follows.
    pub(super) async fn declare(&mut self, patch: &Value) -> Result<(), Error> {
        let spec = &self.object.spec;
        let undo = json!({"dryRun": spec.dry_run, "recovery": {
            "addNodes": spec.recovery.add_nodes.then_some(true),
            "allowNewerRelease": spec.recovery.allow_newer_release.then_some(true),
            "skipSnapshot": spec.recovery.skip_snapshot.then_some(true),
            "replaceMinority": spec.recovery.replace_minority.then_some(true),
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

    pub(super) async fn add_nodes(&mut self) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"addNodes": true}})).await?;
        is_kept(self.object.spec.recovery.add_nodes, "--add-nodes", "0.3")
    }

    pub(super) async fn ask_for_release(&mut self, target: Target) -> Result<(), Error> {
        self.declare(&json!({"recovery": {"toRelease": target.to_string()}})).await?;
        is_kept(self.object.spec.recovery.to_release.is_some(), "--to", "0.4")
    }

    /// Tells a declared recovery of the risks that the user accepts.
    pub(super) async fn accept_risks(&mut self) -> Result<(), Error> {
        let spec = &self.object.spec.recovery;
        if !spec.carry_out || spec.confirm_dead.is_empty() {
            return Ok(());
        }

        if self.arguments.accepts(NO_SNAPSHOT) && !spec.skip_snapshot {
            self.declare(&json!({"recovery": {"skipSnapshot": true}})).await?;
            is_kept(self.object.spec.recovery.skip_snapshot, "--accept no-snapshot", "0.5")?;
        }
        if self.arguments.accepts(NEWER_RELEASE) && !self.object.spec.recovery.allow_newer_release {
            self.declare(&json!({"recovery": {"allowNewerRelease": true}})).await?;
            is_kept(
                self.object.spec.recovery.allow_newer_release,
                "--accept newer-release",
                "0.3",
            )?;
        }

        Ok(())
    }

    pub(super) async fn edit(&mut self, spec: &Value) -> Result<(), Error> {
        if let Some(warning) = source::conflict(&self.object, spec) {
            self.say(&warning);
        }

        let patched = write::patch(self.cluster, &self.object, None, spec).await;
        self.object = patched.map_err(|error| self.cluster.failure(&error))?;
        Ok(())
    }
}

/// The CRD of a former release drops the field of an option.
fn is_kept(has_field: bool, option: &str, release: &str) -> Result<(), Error> {
    if has_field {
        return Ok(());
    }

    Err(Error::failure(format!(
        "{option} needs the operator and the CRD of release {release}. Upgrade the chart"
    )))
}
