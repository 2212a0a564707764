//! Ends an unfinished run in its journal and its record, and changes no node.

use super::{
    console::Console,
    end::{COMPLETE, NOT_CONFIRMED, PLANNED, STOPPED},
};
use crate::{
    error::Error,
    servers::{
        journal::{copies::Copies, record::Recorded, storage::LiveStorage, store::JournalStore},
        progress::{End, Outcome},
    },
    stored::open_run::OpenRun,
    text::outline::{Entry, Section},
};

/// `run` has the run, and the journal without it.
pub(in crate::cli) async fn abandon(
    run: Option<(OpenRun, impl Recorded)>,
    mut journal_store: JournalStore<LiveStorage>,
    copies: Copies,
    mut console: Console,
) -> Result<End, Error> {
    let Some((run, journal)) = run else {
        console.events.say("This command has no unfinished run here.");
        return Ok(Outcome::NotNeeded.with_code(0));
    };

    if let Err(why) = journal_store.hold(copies).await {
        console.yield_to(why);
        return Ok(Outcome::OtherRun.with_code(STOPPED.exit_code));
    }

    let effect = "Every node stays as it is. Later runs will not know of its halt, or of its \
         unfinished work.";
    let entries =
        [run.progress].into_iter().chain(run.halt).chain([effect.into()]).map(Entry::Item);
    console.show_plan(vec![Section::new(format!("Abandon {}.", run.what), entries)]);

    if journal_store.is_dry_run() {
        return Ok(PLANNED);
    }
    if !console.confirms("Abandon it?").await {
        return Ok(NOT_CONFIRMED);
    }

    journal_store.write(&journal).await.map_err(|failure| Error::mistake(failure.reason()))?;
    journal_store.confirm().await.map_err(|_| {
        Error::mistake("the servers have not stored the state file; see `health --ssh`")
    })?;

    console.events.say("The run is abandoned.");
    Ok(COMPLETE)
}
