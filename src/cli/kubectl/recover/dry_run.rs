//! Runs `recover` up to its question on a copy of the object. Nothing reaches the API server but readings,
//! and the requests that it only validates.

use super::{Next, Run, group0_node, next, setup::missing_to_read};
use crate::{
    cli::{
        kubectl::status_plan,
        terminal::{self, text_width},
    },
    crd::Group0Upgrade,
    error::Error,
    kubernetes::controller::preview::Preview,
    text::listed,
};
use serde_json::{Value, json};

impl Run<'_> {
    /// Returns the exit code.
    pub(super) async fn dry_run(&mut self) -> Result<u8, Error> {
        if self.object.status.as_ref().is_some_and(next::is_active) {
            let plan = status_plan::of_recovery(&self.object);
            terminal::write(&terminal::plan(&plan, "", text_width()));
            self.say("This recovery has begun. Continue it without --dry-run.");
            return Ok(0);
        }

        let missing = missing_to_read(self.cluster).await;
        if !missing.is_empty() {
            return Err(Error::failure(format!(
                "a dry run reads the cluster itself, and you lack the permissions to {}. Ask for \
                 them, or run this command without --dry-run and --yes: it then asks before it \
                 changes a node",
                listed(&missing)
            )));
        }

        // A stored approval must not begin the recovery, not even in the copy.
        self.object.spec.recovery.approved_plan_hash = None;

        let preview = Preview::start(&self.cluster.api_server, &self.object).await;
        self.preview = Some(preview.map_err(Error::failure)?);
        self.refresh().await?;
        self.follow().await
    }

    /// Returns the exit code once the plan only waits for the fences.
    pub(super) async fn end_dry_run(&mut self, next: &Next) -> Result<Option<u8>, Error> {
        if let (Next::Declare(patch), Some(status)) = (next, &self.object.status)
            && !self.is_of_scylla()
        {
            return Ok(self.end(&group0_node::without_plan(patch, status), 0));
        }

        let Next::Leave(due) = next else { return Ok(None) };
        self.ask(&format!(" The real run first waits for this:{}", super::listed_commands(due)))
            .await
    }
}

/// Merges these fields into the spec, as the API server would.
pub(super) fn edit(object: &mut Group0Upgrade, spec: &Value) -> Result<(), Error> {
    let mut merged = json!(object.spec);
    json_patch::merge(&mut merged, spec);

    object.spec = serde_json::from_value(merged).map_err(|why| Error::mistake(why.to_string()))?;
    *object.metadata.generation.get_or_insert_default() += 1;
    Ok(())
}
