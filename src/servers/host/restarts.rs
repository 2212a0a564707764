//! Runs the restarts of a rolling restart in the background, so that the run keeps observing.

use super::{Connections, Restart};
use crate::{client::route::Route, observation::PodName, plan::act::Failure};
use std::collections::BTreeMap;
use tokio::task::JoinHandle;

#[derive(Default)]
pub(crate) struct Restarts {
    tasks: BTreeMap<PodName, JoinHandle<Result<(), Failure>>>,
    /// The errors that no inspection has reported yet.
    errors: BTreeMap<PodName, String>,
}

impl Restarts {
    pub fn spawn(&mut self, connections: Connections, node: PodName, route: Route, order: Restart) {
        let restart = async move {
            let host = connections.host(&route);
            let outcome = host.restart(&order, &connections.events).await;
            outcome.map_err(|failure| host.unless_locked_out(failure))
        };

        self.tasks.insert(node, tokio::spawn(restart));
    }

    pub fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    pub fn is_running(&self, node: &PodName) -> bool {
        self.tasks.get(node).is_some_and(|task| !task.is_finished())
    }

    /// Waits for all restarts. Returns `false` as soon as one is refused. A timeout may cancel this
    /// call: the restarts go on.
    pub async fn join(&mut self) -> bool {
        while let Some(mut task) = self.tasks.first_entry() {
            let outcome = task.get_mut().await;
            let (node, _) = task.remove_entry();

            if let Ok(Err(Failure::Refused(why))) = outcome {
                self.errors.insert(node, why);
                return false;
            }
        }

        true
    }

    pub fn take_errors(&mut self) -> BTreeMap<PodName, String> {
        std::mem::take(&mut self.errors)
    }
}
