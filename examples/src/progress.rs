//! Counts how often the cluster of a demo has advanced. The count paces the client, and ends a demo that is stuck.

use crate::cluster::parsed_status;
use group0_operator::testing::crd::Group0UpgradeStatus;
use std::{collections::BTreeSet, fs, path::PathBuf, time::Duration};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

const READ_EVERY: Duration = Duration::from_millis(20);

/// The operator's reports so far.
#[derive(Clone, Default)]
pub(crate) struct Progress {
    pub status: Option<Group0UpgradeStatus>,
    /// The number of different stages so far. A cluster that goes in a circle does not raise it.
    pub advances: usize,
}

/// Follows the status file until the last receiver is dropped.
pub(crate) fn follow(file: PathBuf) -> watch::Receiver<Progress> {
    let (sender, receiver) = watch::channel(Progress::default());
    tokio::spawn(async move {
        let (mut last, mut stages) = (String::new(), BTreeSet::new());
        while !sender.is_closed() {
            // Parsing costs far more than reading.
            if let Ok(text) = fs::read_to_string(&file)
                && text != last
                && let Some(status) = parsed_status(&text)
            {
                stages.insert(stage(&status));
                sender.send_replace(Progress { status: Some(status), advances: stages.len() });
                last = text;
            }
            sleep(READ_EVERY).await;
        }
    });
    receiver
}

/// Leaves out times and log indexes, which also change in a cluster that is stuck.
fn stage(status: &Group0UpgradeStatus) -> String {
    let Group0UpgradeStatus { phase, progress, history, recovery, nodes, .. } = status;
    let recovery = recovery.as_ref().map(|recovery| &recovery.step);
    let steps: Vec<_> = nodes.iter().map(|node| &node.step).collect();
    format!("{phase} {progress} {} {recovery:?} {steps:?}", history.len())
}

/// Returns once the cluster has not advanced for this time.
pub(crate) async fn stuck(mut progress: watch::Receiver<Progress>, patience: Duration) {
    loop {
        let before = progress.borrow().advances;
        let advanced = progress.wait_for(|now| now.advances > before);
        if !matches!(timeout(patience, advanced).await, Ok(Ok(_))) {
            return;
        }
    }
}
