//! Words the end of a run: the states of its nodes, a failure, and the ways on.

use crate::model::{
    guidance::Advice,
    journal::{Job, Maintenance, Roll, Turn, TurnStage},
    request::{Goal, Risk},
    text::listed,
};

/// The folder in which the scripts of `packaging/install` keep former packages.
pub(crate) const STORE: &str = "/var/lib/group0-packages";

pub(crate) fn states(roll: &Roll) -> String {
    let stages = [
        TurnStage::Done,
        TurnStage::Failed,
        TurnStage::Restarting,
        TurnStage::Prepared,
        TurnStage::Waiting,
    ];
    let each = stages.into_iter().filter_map(|stage| {
        let nodes: Vec<_> = roll.in_stage(stage).map(|it| &it.node).collect();
        (!nodes.is_empty()).then(|| format!("{}: {}", stage.name(), listed(&nodes)))
    });
    format!("The nodes of the roll are {}.", each.collect::<Vec<_>>().join("; "))
}

/// Returns the commands that free the space of the snapshots and the former packages.
pub(crate) fn clean_up(run: &Maintenance) -> Option<Advice> {
    (!run.snapshot_tags.is_empty()).then(|| Advice {
        text: "The snapshots take more and more space. Once the upgrade or its rollback is \
               complete, and you trust the result, run on every node:"
            .into(),
        commands: run
            .snapshot_tags
            .iter()
            .map(|it| format!("nodetool clearsnapshot -t group0-{it}"))
            .chain(run.has_kept_packages.then(|| format!("sudo rm -rf {STORE} /var/cache/group0")))
            .collect(),
        rollback: None,
    })
}

/// Adds the way back to a text, if the roll has changed anything. The rollback itself checks that it is not too late.
pub(crate) fn with_way_back(text: &str, job: &Job, roll: &Roll) -> Advice {
    let installs = matches!(job.goal, Goal::Release(_));
    let has_changed = if installs {
        roll.turns.iter().any(Turn::is_touched)
    } else {
        job.former.values().any(|it| it.settings.as_ref().is_some_and(|it| !it.is_empty()))
    };
    let is_past = job.goal != Goal::Restart && roll.turns.iter().all(|it| it.returned.is_some());
    let can = has_changed && job.undoes.is_none() && !is_past;
    let parts = [
        (true, text),
        (
            job.changes.prepare.is_some() && job.undoes.is_none(),
            "Nothing undoes what your --prepare has done, unless you give --rollback a --prepare \
             of its own.",
        ),
        (is_past, "Every node has started with the change, so there is no rollback."),
        (
            can && job.goal != Goal::Restart && roll.turns.iter().all(Turn::is_touched),
            "This is the last node. If it has started with the change, a rollback is refused.",
        ),
        (
            can && installs && job.changes.reinstall().is_none(),
            "A rollback needs --install with a command that installs the former release, which it \
             gets as $RELEASE.",
        ),
        (can, "To roll back, run:"),
    ];
    let parts: Vec<_> = parts.into_iter().filter(|it| it.0).map(|it| it.1).collect();
    Advice { text: parts.join(" "), commands: Vec::new(), rollback: can.then(|| job.origin()) }
}

/// Returns the log of a failed node, and then its error with the ways on.
pub(crate) fn failure(job: &Job, roll: &Roll, turn: &Turn) -> impl Iterator<Item = Advice> {
    let (node, mut lines) = (&turn.node, turn.error.as_deref().unwrap_or_default().lines());
    let error = lines.next().unwrap_or_default().trim_end_matches('.');
    // As comments, these lines do nothing in a shell.
    let log = Advice {
        text: format!("The log of {node} has:"),
        commands: lines.map(|it| format!("# {it}")).collect(),
        rollback: None,
    };
    let way = if !turn.was_stopped() && turn.is_suspect {
        "It may still be down. Remove the cause, and run this command or a corrected one."
    } else if !turn.was_stopped() {
        "It was not stopped. Remove the cause, and run this command or a corrected one."
    } else if job.undoes.is_some() || turn.alarm == Some(Risk::ClientErrors) {
        "Remove the cause, and run this command again."
    } else if job.changes.install.is_some() {
        "If it is down, this command installs on it again, also with a corrected --install."
    } else {
        "Once it serves, this command or a corrected one goes on."
    };
    let consent = match turn.alarm {
        Some(Risk::ClientErrors) => {
            " It counts the clients again. To tolerate this much, add --accept client-errors."
                .into()
        }
        Some(risk) => {
            format!(" To go on although it keeps the change, add --accept {}.", risk.name())
        }
        None => String::new(),
    };
    let copy = job
        .copies
        .get(&turn.host)
        .filter(|_| !job.changes.settings.is_empty())
        .map(|[_, it]| format!(" Its former file is {it}."))
        .unwrap_or_default();
    let text = format!("{node} has failed: {error}. No further node stops. {way}{consent}{copy}");
    Some(log)
        .filter(|it| !it.commands.is_empty())
        .into_iter()
        .chain([with_way_back(&text, job, roll)])
}
