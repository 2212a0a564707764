//! Describes the journal of `recover` for the record.

use super::{
    record::{Kind, Recorded},
    trust,
};
use crate::{
    crd::Group0Upgrade,
    servers::standin,
    stored::{
        journal::{Action, Exposure},
        open_run::{OpenRun, RunCommand},
    },
    text::{counted, listed},
};

/// Returns a stored recovery without the orders and names that `recover` never writes. It refuses
/// nothing, because a recovery that has begun must be finished.
pub(crate) fn sanitized(stored: Group0Upgrade) -> Group0Upgrade {
    let mut object = Group0Upgrade { status: stored.status, ..standin::new_object() };
    object.spec.recovery = stored.spec.recovery;

    // The name of a lost node becomes part of a printed command.
    let journal = object.status.as_mut().and_then(|status| status.journal.as_mut());
    if let Some(led) = journal.and_then(|journal| journal.database_recovery.as_mut()?.led.as_mut())
    {
        for (host, fate) in &mut led.fates {
            if !trust::is_address(&fate.node) {
                fate.node = host.to_string();
            }
        }
    }
    object
}

impl Recorded for Group0Upgrade {
    const KIND: Kind = Kind::Recovery;

    fn open_runs(&self) -> Vec<OpenRun> {
        let journal = self.status.as_ref().and_then(|it| it.journal.as_deref());
        let Some((journal, begun)) =
            journal.and_then(|it| Some((it, it.active_database_recovery()?)))
        else {
            return Vec::new();
        };
        let lost =
            begun.loss.iter().flatten().filter(|it| it.billionths.contains_key(&Exposure::Lost));
        let tables: Vec<_> = lost.flat_map(|it| &it.tables).collect();
        let progress = [
            begun.last.clone().map(|it| {
                format!(
                    "Its last task was to {}.",
                    Action::RecoverDatabase { node: it.node, task: it.task }
                )
            }),
            begun.advance.as_ref().map(|it| format!("Its step is at {it}.")),
            begun.is_irreversible.then(|| "It cannot be undone.".into()),
            (!tables.is_empty()).then(|| format!("Rows of {} are lost.", listed(&tables))),
        ];
        let spec = &self.spec.recovery;
        let options =
            [(spec.skip_repair, "--skip-repair"), (spec.skip_snapshot, "--accept no-snapshot")];
        let restarted = begun.last.as_ref().and_then(|it| journal.nodes.get(&it.node)?.host);
        vec![OpenRun {
            command: Some(RunCommand::Recover),
            what: format!("the recovery from the loss of {}", counted(begun.lost.len(), "node")),
            progress: progress.into_iter().flatten().collect::<Vec<_>>().join(" "),
            halt: begun.contradiction.as_ref().map(|it| it.answer.clone()),
            held: begun.lost.iter().chain(&restarted).map(|it| it.0).collect(),
            options: options.iter().filter(|it| it.0).map(|it| it.1.into()).collect(),
            ..OpenRun::default()
        }]
    }
}
