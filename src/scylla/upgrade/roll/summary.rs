//! Words the end of a command: the states of its nodes, a failure, and the ways on.

use crate::{
    plan::details::Advice,
    stored::{
        journal::{Job, Maintenance, Roll, Turn, TurnStage},
        request::{Goal, Risk},
    },
    text::{first_line, listed},
};

/// The folder in which the scripts of `packaging/install` keep former packages.
pub(crate) const STORE: &str = "/var/lib/group0-packages";

/// Returns one sentence for each state that a node of the roll has.
pub(crate) fn states(roll: &Roll) -> String {
    let (back, away): (Vec<_>, Vec<_>) =
        roll.in_stage(TurnStage::Restarting).partition(|turn| turn.back_at.is_some());
    let in_stage = |stage| roll.in_stage(stage).collect::<Vec<_>>();
    let groups = [
        ("Finished nodes", in_stage(TurnStage::Done)),
        ("Failed nodes", in_stage(TurnStage::Failed)),
        ("Restarted nodes that are still being checked", back),
        ("Restarting nodes", away),
        ("Nodes that are prepared for their restart", in_stage(TurnStage::Prepared)),
        ("Waiting nodes", in_stage(TurnStage::Waiting)),
    ];

    let mut sentences = Vec::new();
    for (state, turns) in groups {
        let nodes: Vec<_> = turns.iter().map(|turn| &turn.node).collect();
        if !nodes.is_empty() {
            sentences.push(format!("{state}: {}.", listed(&nodes)));
        }
    }

    sentences.join(" ")
}

/// Returns the commands that free the space of the snapshots and the former packages.
pub(crate) fn clean_up(run: &Maintenance) -> Option<Advice> {
    let mut commands = Vec::new();
    for tag in &run.snapshot_tags {
        commands.push(format!("nodetool clearsnapshot -t group0-{tag}"));
    }
    if run.has_kept_packages {
        commands.push(format!("sudo rm -rf {STORE} /var/cache/group0"));
    }

    if commands.is_empty() {
        return None;
    }

    let left = if run.snapshot_tags.is_empty() {
        "The former packages are kept for a rollback."
    } else {
        "The snapshots take more and more space."
    };
    let text = format!(
        "{left} Once the upgrade or its rollback is complete, and you trust the result, run on \
         every node:"
    );
    Some(Advice { text, commands, rollback: None })
}

/// Adds the rollback to a text, if the roll has changed anything. The rollback itself checks that
/// it is not too late.
pub(crate) fn with_rollback(text: &str, job: &Job, roll: &Roll) -> Advice {
    let mut sentences = vec![text];
    if job.changes.prepare.is_some() && job.undoes.is_none() {
        sentences.push(
            "Nothing undoes what your --prepare has done, unless you give --rollback a --prepare \
             of its own.",
        );
    }

    let is_irreversible = job.goal != Goal::Restart;
    let mut rollback = None;
    if is_irreversible && roll.turns.iter().all(|turn| turn.returned.is_some()) {
        sentences.push("Every node has started with the change, so there is no rollback.");
    } else if job.undoes.is_none() && has_change_to_undo(job, roll) {
        if is_irreversible && roll.turns.iter().all(Turn::is_touched) {
            sentences.push(
                "This is the last node. If it has started with the change, a rollback is refused.",
            );
        }
        if job.installs() && job.changes.reinstall().is_none() {
            sentences.push(
                "A rollback needs --install with a command that installs the former release, \
                 which it gets as $RELEASE.",
            );
        }

        sentences.push("To roll back, run:");
        rollback = Some(job.origin());
    }

    Advice { text: sentences.join(" "), commands: Vec::new(), rollback }
}

fn has_change_to_undo(job: &Job, roll: &Roll) -> bool {
    if job.installs() {
        return roll.is_touched();
    }

    // No rollback can restore values that were not read.
    let mut known = job.former.values().filter_map(|former| former.settings.as_ref());
    known.any(|settings| !settings.is_empty())
}

/// Returns the log of a failed node, and then its error with the ways on.
pub(crate) fn failure(job: &Job, roll: &Roll, turn: &Turn) -> Vec<Advice> {
    let node = &turn.node;
    let error = turn.error.as_deref().unwrap_or("the journal has no cause");
    let mut advice = Vec::new();

    // As comments, these lines do nothing in a shell.
    let log: Vec<_> = error.lines().skip(1).map(|line| format!("# {line}")).collect();
    if !log.is_empty() {
        advice.push(Advice {
            text: format!("The log of {node} has:"),
            commands: log,
            rollback: None,
        });
    }

    let cause = first_line(error).trim_end_matches('.');
    let mut sentences = vec![
        format!("{node} has failed: {cause}. No further node stops."),
        remedy(job, turn).into(),
    ];
    sentences.extend(turn.alarm.map(consent));
    if !job.changes.settings.is_empty()
        && let Some([_, copy]) = job.copies.get(&turn.host)
    {
        sentences.push(format!("Its former file is {copy}."));
    }

    advice.push(with_rollback(&sentences.join(" "), job, roll));
    advice
}

fn remedy(job: &Job, turn: &Turn) -> &'static str {
    if !turn.was_stopped() && turn.is_suspect {
        "It may still be down. Remove the cause, and run this command or a corrected one."
    } else if !turn.was_stopped() {
        "It was not stopped. Remove the cause, and run this command or a corrected one."
    } else if job.undoes.is_some() || turn.alarm == Some(Risk::ClientErrors) {
        "Remove the cause, and run this command again."
    } else if job.changes.install.is_some() {
        "If it is down, this command installs on it again, also with a corrected --install."
    } else {
        "Once it serves, this command or a corrected one continues."
    }
}

fn consent(risk: Risk) -> String {
    let purpose = match risk {
        Risk::ClientErrors => "It counts the clients again. To tolerate this much",
        _ => "To continue although it keeps the change",
    };

    format!("{purpose}, add --accept {}.", risk.name())
}
