//! Loads the snapshot of a recovery with the user's permissions. The operator may run no command in a
//! pod, and sees on the nodes that the load is done.

use super::object::attend;
use crate::{
    cli::{
        kubectl::{check::source, place::Cluster},
        snapshot::load_in_place,
    },
    crd::{DueCommand, Group0Upgrade},
    error::Error,
    scylla::procedure::commands::Commands,
    text::printable,
};
use std::time::Duration;
use tokio::time::sleep;

/// The operator asks the nodes again within this time.
const NOTICED_WITHIN: Duration = Duration::from_secs(15);

pub(super) async fn run(
    cluster: &Cluster,
    object: &Group0Upgrade,
    due: &DueCommand,
) -> Result<(), Error> {
    // The mark tells the operator that no person is needed meanwhile.
    let attending = async {
        loop {
            drop(attend(cluster, object).await);
            sleep(Duration::from_secs(1)).await;
        }
    };

    tokio::select! {
        outcome = Box::pin(load(cluster, object, due)) => outcome,
        () = Box::pin(attending) => Ok(()),
    }
}

async fn load(cluster: &Cluster, object: &Group0Upgrade, due: &DueCommand) -> Result<(), Error> {
    let state =
        object.status.as_ref().and_then(|status| status.journal.as_ref()?.active_recovery_state());
    let Some(state) = state else { return Ok(()) };
    let mut source = source(cluster, Some(object)).await?;

    for load in state.loads().iter().filter(|load| !load.is_done && !load.nodes.is_empty()) {
        let outcome = load_in_place(&mut source, std::slice::from_ref(&due.pod), load).await;

        outcome.map_err(|why| {
            let commands = Commands::of_plugin(
                &cluster.namespace,
                cluster.choice.words(),
                object.metadata.name.clone(),
            );
            Error::failure(format!(
                "{}.\nThe repair waits for the load. Remove the cause, and run this command again. \
                 With --accept no-snapshot, it continues without these rows. This is the load \
                 alone:\n    {}",
                printable(&why),
                commands.load(&due.pod, &load.snapshot, &load.tables).join("\n    ")
            ))
        })?;
    }

    sleep(NOTICED_WITHIN).await;
    Ok(())
}
