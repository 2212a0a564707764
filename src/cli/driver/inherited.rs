//! Lets a run use a stored command only if the user has given it, or has read and confirmed it.

use super::{
    console::Console,
    end::{FORBIDDEN, NOT_CONFIRMED},
};
use crate::{
    scylla::request::Request,
    servers::{
        journal::{
            roll::RollJournal,
            trust::{Command, Place, Trusted},
        },
        progress::End,
    },
    text::outline::{Entry, Section},
};

/// Fails with the end of the run, unless all its commands are trusted. A dry run only shows them.
pub(in crate::cli) async fn confirm(
    stored: &mut RollJournal,
    request: &Request,
    trusted: &mut Trusted,
    console: &Console,
) -> Result<(), End> {
    let place = Place::of(request.access.has_hooks);
    if !request.resumes {
        trusted.add(&Command::all_of(&request.changes), place);
    }

    let mut commands = stored.inherited_commands(request);
    commands.retain(|command| !trusted.allows(command, place));
    if commands.is_empty() {
        return Ok(());
    }

    let options: Vec<_> = commands.iter().map(|command| command.option).collect();
    let options = options.join(" and ");
    let remedy = if request.resumes {
        format!("Give the run's whole command, with your own {options}, in place of --resume.")
    } else {
        format!("Add your own {options}.")
    };

    if place == Place::Computer || stored.had_hooks() {
        let reason = format!(
            "With --restart or --stop, commands run on the user's computer. So this run does not \
             take {options} from the stored one, which root on a server can change. {remedy}"
        );
        console.refuse(false, vec![Entry::Item(reason)]);
        return Err(FORBIDDEN);
    }
    if console.is_confirmed && !request.is_dry_run {
        let reason = format!(
            "This run would take {options} from the stored one, which root on a server can change, \
             and --yes does not confirm that. {remedy} Or leave --yes out, and read the stored \
             text."
        );
        console.refuse(false, vec![Entry::Item(reason)]);
        return Err(NOT_CONFIRMED);
    }

    console.events.show(commands.iter().map(listing).collect());
    if request.is_dry_run {
        return Ok(());
    }
    if !console.asks("May this run as root on each server?").await {
        console.events.show(vec![Section::new(format!("Not confirmed. {remedy}"), [])]);
        return Err(NOT_CONFIRMED);
    }

    trusted.add(&commands, place);
    Ok(())
}

fn listing(command: &Command) -> Section {
    let title = format!(
        "The stored run has this {}. Root on any server can have written it, so read it all:",
        command.option
    );
    let text = command.script.as_ref().unwrap_or(&command.line);
    Section::new(title, text.split_terminator('\n').map(|line| Entry::Command(line.into())))
}
