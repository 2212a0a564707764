//! The client of a node's Admin service: one connection, and a method for each verb.

use crate::{
    observation::HostId,
    plan::act::Order,
    stored::journal::{Action, Failure, RecoveryStep},
};
use group0_api::{
    tls::Client,
    v1::{self, admin_client::AdminClient},
};
use std::{net::SocketAddr, time::Duration};
use tonic::{
    Code, Request, Status, Streaming,
    transport::{Channel, Endpoint},
};

/// How often an idle connection is probed. A dead connection is noticed after this time, plus the
/// time limit of one call.
const KEEP_ALIVE: Duration = Duration::from_secs(1);

/// The maximum size of a node's response, in bytes. The largest responses contain schema rows as
/// text. One stored row can be as large as a whole log entry of group 0, and its text form is
/// larger still.
const MAX_MESSAGE_BYTES: usize = 64 << 20;

/// A connection to one node.
#[derive(Clone, Debug)]
pub struct Admin {
    client: AdminClient<Channel>,
    limit: Duration,
}

/// Why a call failed, as text.
pub type ErrorText = String;

impl Admin {
    /// Connects to the Admin service of a node. The connection attempt and each later call may take
    /// at most `limit`. If `tls` is set, the node has to prove its identity.
    pub async fn connect(
        address: SocketAddr,
        limit: Duration,
        tls: Option<&Client>,
    ) -> Result<Self, ErrorText> {
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|e| format!("{address}: {e}"))?;
        let endpoint = endpoint
            .connect_timeout(limit)
            .http2_keep_alive_interval(KEEP_ALIVE)
            .keep_alive_timeout(limit)
            .keep_alive_while_idle(true);
        let connected = match tls {
            Some(tls) => endpoint.connect_with_connector(tls.connector()).await,
            None => endpoint.connect().await,
        };
        let channel =
            connected.map_err(|error| format!("{address}: {}", innermost_cause(&error)))?;
        Ok(Self {
            client: AdminClient::new(channel).max_decoding_message_size(MAX_MESSAGE_BYTES),
            limit,
        })
    }

    /// Carries out an action that is a request to this node. Refuses an action for a platform, or
    /// for another database.
    pub async fn perform(&self, action: &Action, order: &Order) -> Result<(), Failure> {
        match action {
            Action::ClaimEpoch { .. } => self.claim_epoch(order.epoch).await,
            Action::Restart { generation, .. } => self.restart(order, *generation).await,
            Action::Proceed { .. } => self.proceed(order).await,
            Action::RetryUpgrade { .. } => self.retry_upgrade(order).await,
            Action::Recover { plan, verb, .. } => self.recover(order, *plan, *verb).await,
            Action::RemoveHost { host, ignore, .. } => self.remove_host(order, *host, ignore).await,
            other => Err(Failure::Refused(format!("group0-node has no request to {other}"))),
        }
    }

    /// Reads the present status.
    pub async fn status(&self) -> Result<v1::Status, ErrorText> {
        let mut client = self.client.clone();
        self.within(client.get_status(Request::new(v1::GetStatusRequest {}))).await
    }

    /// Streams the status, now and after every change.
    pub async fn watch(&self) -> Result<Streaming<v1::Status>, ErrorText> {
        let mut client = self.client.clone();
        self.within(client.watch_status(Request::new(v1::WatchStatusRequest {}))).await
    }

    /// Claims an epoch. From then on the node refuses orders with a lower epoch.
    pub async fn claim_epoch(&self, epoch: u64) -> Result<(), Failure> {
        let mut client = self.client.clone();
        self.confirmed(client.claim_epoch(Request::new(v1::ClaimEpochRequest { epoch }))).await
    }

    /// Sends `Proceed`, which allows the node to begin the upgrade.
    pub async fn proceed(&self, order: &Order) -> Result<(), Failure> {
        let Order { run_id, epoch, .. } = order.clone();
        let mut client = self.client.clone();
        self.confirmed(client.proceed(Request::new(v1::ProceedRequest { epoch, run_id }))).await
    }

    /// Retries a failed upgrade procedure.
    pub async fn retry_upgrade(&self, order: &Order) -> Result<(), Failure> {
        let Order { run_id, epoch, .. } = order.clone();
        let mut client = self.client.clone();
        self.confirmed(
            client.retry_upgrade(Request::new(v1::RetryUpgradeRequest { epoch, run_id })),
        )
        .await
    }

    /// Restarts the node's process, if the present one still has this generation.
    pub async fn restart(&self, order: &Order, generation: u64) -> Result<(), Failure> {
        let Order { run_id, epoch, .. } = order.clone();
        let mut client = self.client.clone();
        self.confirmed(client.restart(Request::new(v1::RestartRequest {
            epoch,
            run_id,
            generation,
        })))
        .await
    }

    /// Removes a dead host permanently. `ignore` names other dead hosts, whose agreement is not
    /// needed.
    pub async fn remove_host(
        &self,
        order: &Order,
        host: HostId,
        ignore: &[HostId],
    ) -> Result<(), Failure> {
        let Order { run_id, epoch, .. } = order.clone();
        let ignore_host_ids = ignore.iter().map(ToString::to_string).collect();
        let request =
            v1::RemoveNodeRequest { epoch, run_id, host_id: host.to_string(), ignore_host_ids };
        let mut client = self.client.clone();
        self.confirmed(client.remove_node(Request::new(request))).await
    }

    /// Orders the node to carry out one step of a recovery. `plan` is the number of the recovery
    /// plan.
    pub async fn recover(
        &self,
        order: &Order,
        plan: u64,
        verb: RecoveryStep,
    ) -> Result<(), Failure> {
        let Order { run_id, epoch, .. } = order.clone();
        let mut client = self.client.clone();
        let by = Request::new(v1::RecoveryOrder { epoch, run_id: run_id.clone(), plan });
        match verb {
            RecoveryStep::PrepareFence => {
                let plan = Some(recovery_plan(order, plan)?);
                let request = v1::PrepareFenceRequest { epoch, run_id, plan };
                self.confirmed(client.prepare_fence(Request::new(request))).await
            }
            RecoveryStep::RollForward { donor } => {
                let request = v1::RollForwardRequest {
                    epoch,
                    run_id,
                    plan,
                    donor_host_id: donor.to_string(),
                };
                self.confirmed(client.roll_forward(Request::new(request))).await
            }
            RecoveryStep::Fence => self.confirmed(client.fence(by)).await,
            RecoveryStep::LiftFence => self.confirmed(client.lift_fence(by)).await,
            RecoveryStep::EnterRecovery => self.confirmed(client.enter_recovery(by)).await,
            RecoveryStep::ResetGroup0 => self.confirmed(client.reset_group0(by)).await,
            RecoveryStep::LeaveRecovery => self.confirmed(client.leave_recovery(by)).await,
            RecoveryStep::CloseRecovery => self.confirmed(client.close_recovery(by)).await,
        }
    }

    /// Every row of the schema, one line each.
    pub async fn schema(&self) -> Result<Vec<String>, ErrorText> {
        let mut rows = Vec::new();
        self.read_schema(|part| rows.extend(part)).await?;
        Ok(rows)
    }

    /// Passes the lines of [`Self::schema`] to `take`, in parts as they arrive.
    pub async fn read_schema(&self, mut take: impl FnMut(Vec<String>)) -> Result<(), ErrorText> {
        let mut client = self.client.clone();
        let mut stream =
            self.within(client.get_schema(Request::new(v1::GetSchemaRequest {}))).await?;
        while let Some(part) =
            self.within(async { stream.message().await.map(tonic::Response::new) }).await?
        {
            take(part.rows);
        }
        Ok(())
    }

    async fn within<T>(
        &self,
        call: impl Future<Output = Result<tonic::Response<T>, Status>>,
    ) -> Result<T, ErrorText> {
        match tokio::time::timeout(self.limit, call).await {
            Ok(Ok(response)) => Ok(response.into_inner()),
            Ok(Err(status)) => Err(status_text(&status)),
            Err(_) => Err(self.no_answer()),
        }
    }

    async fn confirmed<T>(
        &self,
        call: impl Future<Output = Result<tonic::Response<T>, Status>>,
    ) -> Result<(), Failure> {
        match tokio::time::timeout(self.limit, call).await {
            Ok(answer) => answer.map(drop).map_err(|status| failure(&status)),
            Err(_) => Err(Failure::Unknown(self.no_answer())),
        }
    }

    fn no_answer(&self) -> ErrorText {
        format!("no answer within {} ms", self.limit.as_millis())
    }
}

fn recovery_plan(order: &Order, number: u64) -> Result<v1::RecoveryPlan, Failure> {
    let plan = order.plan.as_ref().filter(|plan| plan.number == number);
    let plan = plan.ok_or_else(|| {
        Failure::Refused(format!("recovery plan {number} is not the current plan of the operator"))
    })?;
    let texts = |hosts: &std::collections::BTreeSet<HostId>| {
        hosts.iter().map(ToString::to_string).collect()
    };
    Ok(v1::RecoveryPlan {
        number,
        survivors: texts(&plan.survivors),
        excluded: texts(&plan.excluded),
        text: plan.text.clone(),
    })
}

fn status_text(status: &Status) -> ErrorText {
    format!("{}: {}", status.code(), status.message())
}

/// Classifies the error of a call. The gRPC status codes listed here prove that the call had no
/// effect, because a node returns them only before making any change. With any other code, the
/// outcome is unknown.
fn failure(status: &Status) -> Failure {
    match status.code() {
        Code::FailedPrecondition
        | Code::InvalidArgument
        | Code::PermissionDenied
        | Code::Unimplemented => Failure::Refused(status_text(status)),
        _ => Failure::Unknown(status_text(status)),
    }
}

/// Returns the innermost cause of an error. "Connection refused" helps a user, "transport error"
/// does not.
fn innermost_cause(error: &(dyn std::error::Error + 'static)) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_proves_that_a_call_had_no_effect() {
        for code in (0..=16).map(Code::from_i32) {
            let refused = matches!(failure(&Status::new(code, "why")), Failure::Refused(_));
            let expected =
                ["FailedPrecondition", "InvalidArgument", "PermissionDenied", "Unimplemented"];
            assert_eq!(refused, expected.contains(&format!("{code:?}").as_str()), "{code:?}");
        }
    }
}
