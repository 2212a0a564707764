//! Sends the requests of the planner to nodes. A request may take hours, but a reconcile must not.

use super::repair::Scope;
use crate::{
    client::{route::Route, scylla::ask::Access},
    scylla::findings::ANY_CHANGE,
    stored::journal::{Action, DatabaseTask, Failure, MaintenanceTask},
};
use std::{sync::Arc, time::Duration};
use tokio::{task::JoinHandle, time::timeout};

/// How long one action waits for a long request.
const WAIT_MAX: Duration = Duration::from_secs(20);

/// The long request that runs. The same action waits for it again, and another one abandons it.
#[derive(Default)]
pub(crate) struct Job(Option<(Action, JoinHandle<Result<(), Failure>>)>);

impl Drop for Job {
    fn drop(&mut self) {
        self.0.iter().for_each(|(_, request)| request.abort());
    }
}

impl Job {
    /// Carries out an action that is a request to the node on this route.
    pub async fn perform(
        &mut self,
        access: &Arc<Access>,
        route: &Route,
        action: &Action,
    ) -> Result<(), Failure> {
        let task = match action {
            Action::UpgradeTopology { .. } => return access.upgrade_topology(route).await,
            Action::Maintain { task: MaintenanceTask::RaiseLogins { statement }, .. } => {
                return access.raise_logins(route, statement).await;
            }
            Action::Maintain { task: MaintenanceTask::VersionSchema, .. } => {
                return access.change_schema(route, ANY_CHANGE).await;
            }
            Action::Maintain { task: MaintenanceTask::MovePeer { former, present }, .. } => {
                return access.move_peer(route, *former, *present).await;
            }
            Action::Maintain { task: MaintenanceTask::DeleteSnapshot { tag }, .. } => {
                return access.delete_snapshot(route, tag).await;
            }
            Action::Maintain { task: MaintenanceTask::CheckSuperuser { since }, .. } => {
                return access.check_superuser(route, *since).await;
            }
            Action::Maintain { task: MaintenanceTask::ReadKeyspaces, .. } => {
                let (access, route) = (access.clone(), route.clone());
                return self
                    .follow(action, async move { access.read_keyspaces(&route).await })
                    .await;
            }
            Action::RecoverDatabase { task, .. } => task,
            other => return Err(Failure::Refused(format!("ScyllaDB has no request to {other}"))),
        };
        if matches!(task, DatabaseTask::Write { .. }) {
            return access.recover(route, task).await;
        }
        self.await_removal_before(action).await?;
        let (access, route, task) = (access.clone(), route.clone(), task.clone());
        self.follow(action, async move { access.recover(&route, &task).await }).await
    }

    /// Repairs `system_auth` from each of these nodes. Other members may own ranges, too, so each repairs all that it has.
    pub async fn repair_logins(
        &mut self,
        access: Arc<Access>,
        routes: Vec<Route>,
        action: &Action,
    ) -> Result<(), Failure> {
        let repair = async move {
            for route in &routes {
                access.repair_logins_in(route, &Scope::AllRanges(&[])).await?;
            }
            Ok(())
        };
        self.follow(action, repair).await
    }

    pub async fn compare_metadata(
        &mut self,
        access: Arc<Access>,
        routes: Vec<Route>,
        action: &Action,
    ) -> Result<(), Failure> {
        self.follow(action, async move { access.compare_metadata(&routes).await }).await
    }

    /// A removed host leaves the lists before its request ends, and until then the node refuses the next
    /// removal. Fails after a wait, so that the planner checks that one again.
    async fn await_removal_before(&mut self, next: &Action) -> Result<(), Failure> {
        if let Some((running, request)) = &mut self.0
            && matches!(
                running,
                Action::RecoverDatabase { task: DatabaseTask::RemoveHost { .. }, .. }
            )
            && running != next
            && !request.is_finished()
        {
            drop(timeout(WAIT_MAX, request).await);
            *self = Self::default();
            return Err(Failure::Running);
        }
        Ok(())
    }

    /// Begins this work, unless it runs already, and waits a while for its end.
    pub async fn follow(
        &mut self,
        action: &Action,
        work: impl Future<Output = Result<(), Failure>> + Send + 'static,
    ) -> Result<(), Failure> {
        if self.0.as_ref().is_some_and(|(running, _)| running != action) {
            *self = Self::default();
        }
        let (_, request) = self.0.get_or_insert_with(|| (action.clone(), tokio::spawn(work)));
        let ended = timeout(WAIT_MAX, request).await.map_err(|_| Failure::Running)?;
        self.0 = None;
        ended.unwrap_or_else(|error| Err(Failure::Unknown(error.to_string())))
    }
}

#[tokio::test(start_paused = true)]
async fn a_long_removal_runs_on_and_the_next_one_waits_for_its_end() {
    use crate::observation::{HostId, NodeName};
    let [first, second] = [1, 2].map(|host| Action::RecoverDatabase {
        node: NodeName::new(0, "db", 0),
        task: DatabaseTask::RemoveHost {
            host: HostId(uuid::Uuid::from_u128(host)),
            ignore: [].into(),
        },
    });
    let (mut job, (ends, mut has_ended)) = (Job::default(), tokio::sync::oneshot::channel());
    let request = async {
        tokio::time::sleep(WAIT_MAX * 3 / 2).await;
        ends.send(()).unwrap();
        Ok(())
    };
    assert_eq!(job.follow(&first, request).await, Err(Failure::Running));
    assert_eq!(job.await_removal_before(&first).await, Ok(()));
    assert_eq!(job.await_removal_before(&second).await, Err(Failure::Running));
    assert_eq!((has_ended.try_recv(), job.await_removal_before(&second).await), (Ok(()), Ok(())));
}
