//! Words a roll: its plan, the states of its nodes, and the way back.

use super::{
    Batch,
    terms::{GOSSIP_KEY, Terms},
};
use crate::{
    dialect::scylla::{
        cluster::{view::View, voters::rack},
        findings::finding::Remedy,
        procedure::commands::Commands,
    },
    model::{
        guidance::Advice,
        journal::{Job, Roll, Turn, TurnStage},
        outline::{Entry, Section},
        request::{Goal, Means},
        text::{counted, listed, shell_word},
    },
};

/// Describes a roll in this order.
pub(crate) fn plan(
    job: &Job,
    means: &Means,
    view: &View<'_>,
    terms: &Terms,
    order: &[Batch],
) -> Section {
    let count = counted(order.iter().map(Batch::len).sum(), "node");
    let title = match job.goal {
        Goal::Release(target) => format!("Install {target} on {count}, in this order:"),
        _ => format!("Restart {count}, in this order:"),
    };
    let batch = |hosts: &Batch| {
        let members = view.those(|it| hosts.contains(&it.host_id));
        Some(Entry::Batch {
            rack: rack(members.first()?),
            nodes: members.iter().map(|it| it.node.clone()).collect(),
            leader: members.iter().any(|it| it.leader == Some(true)),
        })
    };
    let mut entries: Vec<_> = order.iter().filter_map(batch).collect();
    if view.members.iter().all(|it| it.leader.is_none()) {
        entries.push(Entry::item(
            "The leader of group 0 will go last. Without --ssh it is not known.",
        ));
    }
    entries.push(Entry::Heading("For each of them:".into()));
    entries.extend(tasks(job, means));
    let pause = if terms.pause.is_zero() {
        String::new()
    } else {
        format!(", and has stayed so for {:#}", terms.pause)
    };
    entries.push(Entry::Item(format!(
        "Wait until it serves CQL, is seen up by all, and has caught up in group 0{pause}."
    )));
    entries.extend(
        order.last().and_then(|it| end_of_the_way_back(job.goal, view, it)).map(Entry::Item),
    );
    Section::new(title, entries)
}

fn tasks(job: &Job, means: &Means) -> Vec<Entry> {
    let (changes, tag, mut all) = (&job.changes, job.tag(), Vec::new());
    let place = if means.has_hooks { "here, with $NODE" } else { "as root on its machine" };
    if !changes.is_empty() && means.keeps_copy {
        all.push(Entry::Item(format!("Copy scylla.yaml to scylla.yaml.before-group0-{tag}.")));
    }
    all.extend(changes.settings.iter().map(|(key, value)| {
        Entry::Item(value.as_ref().map_or_else(
            || format!("Remove {key} from scylla.yaml."),
            |it| format!("Set in scylla.yaml: {key}: {it}"),
        ))
    }));
    all.extend(
        changes
            .prepare
            .iter()
            .flat_map(|it| [Entry::Item(format!("Run {place}:")), Entry::Command(it.clone())]),
    );
    if let Goal::Release(_) = job.goal {
        all.extend([
            Entry::Item(format!(
                "Take the snapshot group0-{tag}. It stays on the node's disk, so it is no backup."
            )),
            Entry::Item(format!(
                "Check that it may stop, stop it, run this {place}, and start it:"
            )),
            Entry::Command(changes.install.as_deref().unwrap_or("# your --install").into()),
        ]);
    } else if means.has_hooks {
        all.push(Entry::item("Check that it may stop, and restart it with your command."));
    } else {
        all.push(Entry::Item(format!(
            "Check that it may stop, and restart the service {}.",
            means.unit
        )));
    }
    all
}

/// Describes what the gate keeps working, and what it leaves out.
pub(crate) fn promise(view: &View<'_>, terms: &Terms, order: &[Batch]) -> Section {
    let levels: Vec<_> = terms.levels.iter().map(|it| it.name()).collect();
    let caveats = order.iter().take(1).flat_map(|it| terms.gate(view, &[]).stop(it).caveats);
    let title = format!(
        "The gate keeps the majority of group 0, and {} for clients.",
        levels.join(" and ")
    );
    Section::new(title, caveats.map(|it| Entry::Item(it.message)))
}

/// The cluster enables a feature once every node has it, and a node without it no longer starts. The forced
/// gossip hides the feature `TABLETS`.
pub(crate) fn end_of_the_way_back(goal: Goal, view: &View<'_>, last: &Batch) -> Option<String> {
    let loss = match goal {
        Goal::Restart => return None,
        Goal::WithoutForcedGossip => format!("no node can get {GOSSIP_KEY} again"),
        Goal::Release(_) => "only a backup brings the former release back".into(),
    };
    Some(format!(
        "The way back ends before the last restart, that of {}. After it, {loss}.",
        listed(&last.iter().map(|it| view.name(*it)).collect::<Vec<_>>())
    ))
}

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

/// Returns the error of a node, and the commands that undo its change. `writer` is `None` if hooks run the node.
pub(crate) fn failure(job: &Job, roll: &Roll, turn: &Turn, writer: Option<&Commands>) -> Advice {
    let (node, was_stopped) = (&turn.node, turn.process.is_some());
    let remedy =
        |it| writer.filter(|_| was_stopped).into_iter().flat_map(move |by| by.remedy(node, &it));
    let mut commands: Vec<_> = remedy(Remedy::Log).collect();
    commands
        .extend(job.changes.prepare.as_ref().map(|_| "# undo what your --prepare has done".into()));
    if was_stopped && job.changes.install.is_some() {
        commands.push(
            "# install the former release, as under Rollback in ScyllaDB's upgrade guide".into(),
        );
        commands.extend(writer.map(|_| "sudo systemctl daemon-reload".into()));
    }
    commands.extend(
        job.copies
            .get(&turn.host)
            .map(|[file, copy]| format!("sudo cp -p {} {}", shell_word(copy), shell_word(file))),
    );
    let uncopied = job.changes.settings.keys().filter(|_| !job.copies.contains_key(&turn.host));
    commands.extend(uncopied.map(|key| format!("# give {key} its former value in scylla.yaml")));
    // A node that runs must not be stopped without the gate, so this only starts one.
    commands.extend(remedy(Remedy::Start));
    let is_last = roll.turns.iter().all(|it| it.process.is_some() || it.stage == TurnStage::Done);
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
    let text = format!(
        "{node} has failed: {error}. {state} No further node stops. Once it serves, this \
         command or a corrected one goes on.{undo}"
    );
    Advice { text, commands }
}
