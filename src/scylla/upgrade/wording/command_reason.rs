//! Words the reasons that only `roll` and `upgrade` have.

use super::audience::Audience;
use crate::{
    scylla::upgrade::reason::command::{CommandReason, NoRollback},
    stored::{
        journal::MaintenanceTask,
        request::{Origin, Risk},
    },
    text::{first_line, listed, outline::Entry},
};

const PENDING_STOP: &str = "Another rolling restart is unfinished, and its last request to stop a \
                            node may still arrive. Finish it with --resume, or undo it with \
                            --rollback. Or make sure that no node restarts, and end it with \
                            --abandon. If `upgrade` has begun it, give that option to `upgrade`.";

const WITHOUT_NODES: &str = "If the nodes run, check --hosts and the credentials. If all are down, \
                             start them yourself, because only a node can name the members. If a \
                             setting is the fix, first put it into scylla.yaml on each server. \
                             Then run this command again.";

const UNKNOWN_VALUES: &str = "The journal lacks the former values, because a former release has \
                              written it, or --show-config was missing. Give them to `roll --set`. \
                              The copies scylla.yaml.before-group0-* on the servers have them.";

const TOO_LATE: &str = "It is too late for a rollback: every node has started with the change, or \
                        is about to. The cluster then enables features without which no node \
                        starts. Repair a failed node, and finish the upgrade. Only a backup \
                        restores the former release.";

pub(crate) fn entries(reason: &CommandReason) -> Vec<Entry> {
    let mut entries = vec![Entry::Item(text(reason))];
    if let CommandReason::Finding { commands, .. } = reason {
        for (node, command) in commands {
            entries.push(Entry::Command(format!("{command}  # on {node}")));
        }
    }

    entries
}

fn text(reason: &CommandReason) -> String {
    match reason {
        CommandReason::FailedTask { task: MaintenanceTask::CompareViews, error } => format!(
            "The release is installed, but the check of built views has failed: {error}. \
             `nodetool viewbuildstatus` shows their state. Run this command again, or end the \
             upgrade without this check by --accept {}.",
            Risk::ChangedRoles.name()
        ),
        CommandReason::FailedTask { task: MaintenanceTask::SaveSchema { file }, error } => {
            format!(
                "The schema cannot be saved in {file}: {error}. Remove the cause, and run this \
             command again. To continue without that copy and without snapshots, {}.",
                Audience::Terminal.accept(Risk::NoSnapshot)
            )
        }
        CommandReason::FailedTask { error, .. } => error.clone(),
        CommandReason::NoAnswer(None) => format!("No node can be read. {WITHOUT_NODES}"),
        CommandReason::NoAnswer(Some((node, error))) => {
            format!("No node can be read: {node}: {error}. {WITHOUT_NODES}")
        }
        CommandReason::OwedRepair => {
            "An interrupted `upgrade` has not repaired system_auth yet. Run it again.".into()
        }
        CommandReason::PendingStop => PENDING_STOP.into(),
        CommandReason::Finding { finding, .. } => finding.described(),
        CommandReason::ClosedApi { nodes, complaint } => {
            let remedy = match complaint {
                Some((node, complaint)) => format!("{node}: {complaint}."),
                None => "Make --ssh work there, and check --api-port.".into(),
            };
            format!("The REST API of {} cannot be reached. {remedy}", listed(nodes))
        }
        CommandReason::NoUpgradePath(why) => why.clone(),
        CommandReason::NewerRelease(why) => {
            Audience::Terminal.overrule(why, Risk::NewerRelease) + "."
        }
        CommandReason::ThirdSeries { newest } => format!(
            "The nodes run different releases. First finish that upgrade, with --to {newest}."
        ),
        CommandReason::MixedPatches { newest } => format!(
            "The nodes run different patch releases of that feature release. To give all the \
             newest, give --to {newest}."
        ),
        CommandReason::DownNode { node, has_failed: true } => format!(
            "ScyllaDB on {node} has failed. If a setting is the fix, `roll --set` gives it to that \
             node first. If a patch release is the fix, `upgrade` installs it there first with \
             --accept {}, because no snapshot can be taken.",
            Risk::NoRollback.name()
        ),
        CommandReason::DownNode { node, has_failed: false } => format!(
            "{node} is stopped or drained, perhaps on purpose. If nobody needs that, `roll {node}` \
             restarts it."
        ),
        CommandReason::LostMachine(remedy) => format!("{remedy} Then run this command again."),
        CommandReason::HiddenReturn { node, error } => {
            format!("The return of {node} cannot be seen from here: {error}.")
        }
        CommandReason::UncountedClients { node, advice } => {
            format!("{node} cannot be read, so the errors of clients cannot be judged. {advice}")
        }
        CommandReason::BusyServer(node) => format!(
            "ScyllaDB on {node} is stopping or starting, or a command of a rolling restart still \
             runs there."
        ),
        CommandReason::IgnoredStop { node, requests } => format!(
            "{node} still serves after {requests} requests to restart it. Check ssh and its \
             service manager."
        ),
        CommandReason::FailedOutsideDataCenter(node) => {
            format!("{node} has failed, so it must go first. It is outside of --data-center.")
        }
        CommandReason::MistypedKey { key } => format!(
            "Neither system.config nor any scylla.yaml has {key}. Check the spelling of --unset."
        ),
        CommandReason::EarlierHalt { node, began_at, error, risk } => {
            let cause = match error {
                Some(error) => format!(": {}", first_line(error)),
                None => String::new(),
            };
            let remedy = match risk {
                Some(risk) => format!(
                    "This command has the same change. Correct it, or add --accept {}",
                    risk.name()
                ),
                None => "Name that node, too: it must go first".into(),
            };
            format!(
                "{node} has failed in the rolling restart of {began_at:.0}{cause}. {remedy}. `roll \
                 --resume` continues that run, and `roll --rollback` undoes it."
            )
        }
        CommandReason::EarlierCrash { node, crash } => format!(
            "{node} has this change already, and {}. To spread the change anyway, add --accept \
             crash.",
            first_line(crash)
        ),
        CommandReason::NoRollback(refusal) => of_rollback(refusal),
    }
}

fn of_rollback(refusal: &NoRollback) -> String {
    match refusal {
        NoRollback::OtherCommand(Origin::Roll) => "No upgrade is unfinished. The journal has a \
                                                   rolling restart, which `roll --rollback` undoes."
            .into(),
        NoRollback::OtherCommand(Origin::Upgrade) => {
            "The journal has an upgrade, which `upgrade --rollback` undoes.".into()
        }
        NoRollback::NoRun { journal } => format!(
            "{journal} has no run to undo. If that run had no --ssh, give its file with \
             --journal. If all nodes run a new release, it is too late."
        ),
        NoRollback::UnknownValues => UNKNOWN_VALUES.into(),
        NoRollback::UnreadableNode(node) => format!(
            "Only {node} may still lack the change, and it cannot be read. Bring it back, and run \
             this command again."
        ),
        NoRollback::TooLate => TOO_LATE.into(),
        NoRollback::Downgrade { target, oldest, downgrade } => {
            let cause = downgrade.cause(*target, *oldest);
            if downgrade.is_open_to_consent() {
                Audience::Terminal.overrule(&cause, Risk::EarlierPatch) + "."
            } else {
                format!(
                    "No node stops, because {cause}. Only a backup restores the former release."
                )
            }
        }
    }
}
