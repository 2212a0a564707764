//! Restarts ScyllaDB on a server.

use super::{
    Connections, ENDED, Host, READING_MAX,
    hooks::{lasting, shell},
    lacking,
};
use crate::{
    client::route::Route, observation::NodeName, scylla::instance::Service,
    servers::progress::Events, stored::journal::Failure,
};
use std::{collections::BTreeMap, time::Duration};
use tokio::{
    task::JoinHandle,
    time::{sleep, timeout},
};

/// A stop that takes longer is reported. The shipped unit waits for 15 minutes.
const SLOW_STOP: Duration = Duration::from_secs(15);

/// A request to restart ScyllaDB.
#[derive(Default)]
pub(crate) struct Restart {
    /// Under systemd nothing happens unless this text of an inspection is empty, or still holds.
    pub precondition: String,
    /// Runs while ScyllaDB is stopped.
    pub install: Option<String>,
    pub needs_clean_stop: bool,
    /// Whether the node does not serve, so that the user's stop may find no process.
    pub is_down: bool,
    /// Whether a node that cannot close its CQL port is flushed and killed. systemd would kill it only after 15 minutes.
    pub ends_hung_stop: bool,
}

fn needs_server(failure: &Failure) -> Failure {
    Failure::Refused(format!(
        "{}. The node was down before. If your --restart needs a server that runs, give --stop and \
         --start in its place",
        failure.reason()
    ))
}

impl Host<'_> {
    /// Stops the server, runs `install`, and starts the server. These go on together if this program is killed.
    pub async fn restart(self, order: &Restart, events: &Events) -> Result<(), Failure> {
        let mut restart = Box::pin(self.stop_and_start(order));

        tokio::select! {
            outcome = &mut restart => return outcome,
            () = Box::pin(self.attend_stop(order, events)) => {}
        }
        restart.await
    }

    /// Explains a stop that takes long, and ends one that hangs.
    async fn attend_stop(self, order: &Restart, events: &Events) {
        sleep(SLOW_STOP).await;

        if order.ends_hung_stop
            && let Some(systemd) = self.manager()
            && systemd.hangs_at_clients().await
        {
            events.say(format!(
                "{} is still stopping, because a login or a request waits for a lost node. If that \
                 lasts, this command flushes its tables, and ends its process.",
                self.route
            ));
            sleep(SLOW_STOP).await;

            if !systemd.hangs_at_clients().await
                || (self.nodetool("flush").await.is_ok() && systemd.end_stop().await.is_ok())
            {
                return;
            }
        }

        if let Ok(Some((text, kill))) = timeout(READING_MAX, self.slow_stop()).await {
            events.instruct(text, vec![kill]);
        }
    }

    async fn stop_and_start(self, order: &Restart) -> Result<(), Failure> {
        let hooks = self.hooks;

        if let Some(command) = &hooks.restart
            && order.install.is_none()
        {
            return match hooks.act(&mut lasting(command, self.route)).await {
                Err(failure) if order.is_down => Err(needs_server(&failure)),
                outcome => outcome,
            };
        }

        if let (Some(stop), Some(start)) = (&hooks.stop, &hooks.start) {
            let state = if order.is_down && !self.may_run().await { "down" } else { "" };
            let install = order.install.as_deref().unwrap_or("");

            let mut script = shell(include_str!("restart-by-hooks.sh"), self.route);
            script.args(["sh", stop, install, start, state]);
            return hooks.act(&mut script).await;
        }

        let systemd = self.manager().ok_or_else(|| lacking("--stop and --start"))?;
        if systemd.restart(order).await? {
            return Ok(());
        }
        Err(Failure::Refused(self.explained(ENDED).await.unwrap_or_else(|| ENDED.into())))
    }

    /// A node that starts does not serve yet, and only the user's `--is-running` shows it.
    async fn may_run(self) -> bool {
        let Some(command) = &self.hooks.is_running else { return false };
        !matches!(self.service_by_hook(command).await, Ok(Service::Ended(_)))
    }
}

/// The restarts of a rolling restart. They run in the background, so that the run keeps observing.
#[derive(Default)]
pub(crate) struct Restarts {
    tasks: BTreeMap<NodeName, JoinHandle<Result<(), Failure>>>,
    /// The errors that no inspection has reported yet.
    errors: BTreeMap<NodeName, String>,
}

impl Restarts {
    pub fn spawn(
        &mut self,
        connections: Connections,
        node: NodeName,
        route: Route,
        order: Restart,
    ) {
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

    pub fn is_running(&self, node: &NodeName) -> bool {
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

    pub fn take_errors(&mut self) -> BTreeMap<NodeName, String> {
        std::mem::take(&mut self.errors)
    }
}
