//! Follows a replacement or a removal that copies vnodes. Only the metrics of the receiving nodes show how far it is.

use crate::{
    client::{rest::Connection, route::Route, scylla::ask::Access},
    observation::NodeName,
    scylla::inventory::Copied,
    stored::journal::{DatabaseTask, Journal},
};
use futures::future::join_all;
use hyper::Method;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// The default of `prometheus_port`.
pub(crate) const METRICS_PORT: u16 = 9180;
/// Through ssh, each reading of a closed port adds lines to the machine's log.
const READ_EVERY: Duration = Duration::from_secs(15);
/// The machine of a lost node never answers, and the observation waits for it.
const READ_MAX: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct Copying {
    /// The task that copies, and when it was first seen or last measured.
    task: Option<(DatabaseTask, Instant)>,
    last: Option<Copied>,
}

impl Copying {
    /// Returns the node that is least far. `nodes` must include the lost ones, whose place a replacement may take.
    pub async fn observe<'a>(
        &mut self,
        journal: Option<&Journal>,
        (access, port): (&Access, u16),
        nodes: impl Iterator<Item = (&'a NodeName, &'a Route)>,
    ) -> Option<Copied> {
        let task = copying_task(journal);
        if self.task.as_ref().map(|it| &it.0) != task {
            *self = Self { task: task.map(|it| (it.clone(), Instant::now())), last: None };
        }
        if let Some((_, at)) = self.task.as_mut().filter(|it| it.1.elapsed() >= READ_EVERY) {
            *at = Instant::now();
            let reads: Vec<_> = nodes
                .map(|(name, route)| async move {
                    Some((name, timeout(READ_MAX, metrics(access, route, port)).await.ok()??))
                })
                .collect();
            let answers: Vec<_> = join_all(reads).await.into_iter().flatten().collect();
            self.last = slowest(self.last.take(), &answers);
        }
        self.last.clone()
    }
}

fn copying_task(journal: Option<&Journal>) -> Option<&DatabaseTask> {
    let recovery = journal?.active_database_recovery()?;
    Some(&recovery.last.as_ref()?.task).filter(|it| {
        matches!(
            it,
            DatabaseTask::Replace { .. }
                | DatabaseTask::RemoveHost { .. }
                | DatabaseTask::RemoveExcluded { .. }
        )
    })
}

/// Repair and streaming each have a family of their own.
async fn metrics(access: &Access, route: &Route, port: u16) -> Option<String> {
    let stream = route.open(port, access.limit).await.ok()?;
    let mut link = Connection::start(stream, access.limit).await.ok()?.named(route);
    let mut text = String::new();
    for family in ["node_ops", "streaming"] {
        let path = format!("/metrics?__name__={family}_finished_percentage");
        text += &link.text(Method::GET, &path).await.ok()?;
    }
    Some(text)
}

/// A node that has not answered keeps its last figure, so that its silence does not look like an advance.
fn slowest(last: Option<Copied>, answers: &[(&NodeName, String)]) -> Option<Copied> {
    let unread = last.filter(|last| answers.iter().all(|it| *it.0 != last.node));
    let read = answers
        .iter()
        .filter_map(|(node, text)| Some(Copied { percent: percent(text)?, node: (*node).clone() }));
    read.chain(unread).min()
}

/// Returns the figure of the slowest shard. An idle shard reports 1.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn percent(text: &str) -> Option<usize> {
    let lines = text.lines().filter(|it| {
        it.contains("_finished_percentage{")
            && ["ops=\"replace\"", "ops=\"removenode\""].iter().any(|label| it.contains(label))
    });
    let shares = lines
        .filter_map(|it| it.rsplit_once('}')?.1.split_whitespace().next()?.parse::<f64>().ok());
    shares.map(|it| (it * 100.0) as usize).filter(|it| *it < 100).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(ops: &str, share: f64) -> String {
        format!("scylla_node_ops_finished_percentage{{ops=\"{ops}\",shard=\"0\"}} {share}\n")
    }

    #[test]
    fn the_slowest_shard_shows_the_progress_of_vnodes() {
        let idle = line("replace", 1.0) + &line("repair", 0.1);
        assert_eq!(percent(&idle), None);
        assert_eq!(percent(&(idle + &line("replace", 0.97) + &line("replace", 0.5))), Some(50));
    }

    #[test]
    fn an_unresponsive_node_keeps_its_figure_until_it_answers() {
        let [slow, fast] = ["a", "b"].map(NodeName::of_server);
        let answer = |node, share| (node, line("removenode", share));
        let first = slowest(None, &[answer(&slow, 0.25), answer(&fast, 0.5)]);
        assert_eq!(first, Some(Copied { percent: 25, node: slow.clone() }));
        assert_eq!(slowest(first.clone(), &[answer(&fast, 0.75)]), first);
        assert_eq!(slowest(first, &[answer(&slow, 1.0), answer(&fast, 1.0)]), None);
    }
}
