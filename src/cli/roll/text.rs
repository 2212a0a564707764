//! Words a roll: its plan, the states of its nodes, and the way back.

use super::journal::Job;
use crate::{
    dialect::scylla::{
        cluster::{view::View, voters::rack},
        findings::finding::Remedy,
        procedure::commands::Commands,
        roll::{
            Batch,
            terms::{GOSSIP_KEY, Goal, Terms},
        },
    },
    model::{
        journal::{Roll, Turn, TurnStage},
        outline::{command, item},
        text::{counted, listed, shell_word},
    },
};

pub(super) const PENDING: &str = "The journal has another roll, whose last request to stop a node may still arrive. \
     Finish that roll. To give it up, make sure that no node restarts, and delete the \
     journal.";

fn names(view: &View<'_>, batch: &Batch) -> String {
    let members = view.those(|it| batch.contains(&it.host_id));
    members.iter().map(|it| it.node.as_str()).collect::<Vec<_>>().join(", ")
}

/// Returns the outline of a roll in this order.
pub(super) fn plan(job: &Job, view: &View<'_>, terms: &Terms, order: &[Batch]) -> Vec<String> {
    let count = counted(order.iter().map(Batch::len).sum(), "node");
    let mut lines = vec![match job.goal {
        Goal::Release(target) => format!("Install {target} on {count}, in this order:"),
        _ => format!("Restart {count}, in this order:"),
    }];
    for batch in order {
        let members = view.those(|it| batch.contains(&it.host_id));
        let leader =
            if members.iter().any(|it| it.leader == Some(true)) { ", with the leader" } else { "" };
        lines.extend(
            members
                .first()
                .map(|it| item(format!("{} ({}{leader})", names(view, batch), rack(it)))),
        );
    }
    if view.members.iter().all(|it| it.leader.is_none()) {
        lines.push(item("The leader of group 0 will go last. Without --ssh it is not known."));
    }
    lines.push("For each of them:".into());
    let (changes, tag) = (&job.changes, job.tag());
    lines.extend(
        (!changes.is_empty())
            .then(|| item(format!("Copy scylla.yaml to scylla.yaml.before-group0-{tag}."))),
    );
    lines.extend(changes.settings.iter().map(|(key, value)| {
        item(value.as_ref().map_or_else(
            || format!("Remove {key} from scylla.yaml."),
            |it| format!("Set in scylla.yaml: {key}: {it}"),
        ))
    }));
    lines.extend(
        changes.prepare.iter().flat_map(|it| [item("Run as root on its machine:"), command(it)]),
    );
    if let Goal::Release(_) = job.goal {
        lines.push(item(format!(
            "Take the snapshot group0-{tag}. It stays on the node's disk, so it is no \
             backup."
        )));
        lines.push(item(
            "Ask the gate, stop the node, run this as root on its machine, and start the \
             node:",
        ));
        lines.push(command(changes.install.as_deref().unwrap_or("# your --install")));
    } else {
        lines.push(item("Ask the gate, and restart the service scylla-server."));
    }
    let pause = if terms.pause.is_zero() {
        String::new()
    } else {
        format!(", and has stayed so for {:#}", terms.pause)
    };
    lines.push(item(format!(
        "Wait until it serves CQL, is seen up by all, and has caught up in group \
         0{pause}."
    )));
    lines.extend(order.last().and_then(|it| end_of_the_way_back(job.goal, view, it)).map(item));
    lines
}

/// Returns the outline of what the gate keeps working, and of what it leaves out.
pub(super) fn promise(view: &View<'_>, terms: &Terms, order: &[Batch]) -> Vec<String> {
    let levels: Vec<_> = terms.levels.iter().map(|it| it.name()).collect();
    let caveats = order.iter().take(1).flat_map(|it| terms.gate(view, &[]).stop(it).caveats);
    let heading = format!(
        "The gate keeps the majority of group 0, and {} for clients.",
        levels.join(" and ")
    );
    [heading].into_iter().chain(caveats.map(|it| item(it.message))).collect()
}

/// The cluster enables a feature once every node has it, and a node without it no longer starts. The forced
/// gossip hides the feature `TABLETS`.
pub(super) fn end_of_the_way_back(goal: Goal, view: &View<'_>, last: &Batch) -> Option<String> {
    let loss = match goal {
        Goal::Restart => return None,
        Goal::WithoutForcedGossip => format!("no node can get {GOSSIP_KEY} again"),
        Goal::Release(_) => "only a backup brings the former release back".into(),
    };
    Some(format!(
        "The way back ends before the last restart, that of {}. After it, {loss}.",
        names(view, last)
    ))
}

pub(super) fn states(roll: &Roll) -> String {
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

/// Returns the error of a node, and the commands that undo its change.
pub(super) fn failure(job: &Job, turn: &Turn) -> (String, Vec<String>) {
    let (node, was_stopped) = (&turn.node, turn.process.is_some());
    let remedy = |it| Commands::default().remedy(node, &it).into_iter().filter(|_| was_stopped);
    let mut commands: Vec<_> = remedy(Remedy::Log).collect();
    commands
        .extend(job.changes.prepare.as_ref().map(|_| "# undo what your --prepare has done".into()));
    if was_stopped && job.changes.install.is_some() {
        commands.extend(
            [
                "# install the former release, as under Rollback in ScyllaDB's upgrade guide",
                "sudo systemctl daemon-reload",
            ]
            .map(Into::into),
        );
    }
    commands.extend(
        job.copies
            .get(&turn.host)
            .map(|[file, copy]| format!("sudo cp -p {} {}", shell_word(copy), shell_word(file))),
    );
    // A node that runs must not be stopped without the gate, so this only starts one.
    commands.extend(remedy(Remedy::Start));
    let is_last =
        job.roll.turns.iter().all(|it| it.process.is_some() || it.stage == TurnStage::Done);
    let state = match (was_stopped, is_last && job.goal != Goal::Restart) {
        (false, _) => "It was not stopped.",
        (_, false) => "If it runs, ask `ok-to-stop` before you stop it.",
        (_, true) => {
            "It is the last node: if it has joined the others with its change, repair it, \
             and undo nothing."
        }
    };
    let error = turn.error.as_deref().unwrap_or_default();
    let undo = if commands.is_empty() {
        String::new()
    } else {
        format!(" To undo its change, run on {node}:")
    };
    (
        format!(
            "{node} has failed: {error}. {state} No further node stops. Once it serves, this \
         command or a corrected one goes on.{undo}"
        ),
        commands,
    )
}
