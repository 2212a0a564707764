//! Serves the Admin service to operators, on its own listener.

use crate::{
    disk, listeners,
    port::{Asked, Port, PortError},
    report, schema_text,
};
use futures::{StreamExt as _, stream, stream::BoxStream};
use group0_api::{
    convert::{host, hosts},
    tls,
    v1::{self, admin_server},
};
use group0_core::{
    ids::Generation,
    io::{AdminReply, AdminRequest, Order, RecoveryPlan, RecoveryStep},
};
use std::{
    net::IpAddr,
    num::NonZeroU64,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::{net::TcpListener, sync::mpsc, task::spawn_blocking};
use tonic::{Request, Response, Status, transport::Server};

/// The maximum length of the text of a recovery plan in bytes. Every survivor stores it.
const PLAN_TEXT: usize = 64 << 10;
/// The interval between keep-alive pings on an idle connection from an operator. It is also the
/// time limit for the reply to a ping. The pings detect when the operator's machine has
/// disappeared.
const KEEP_ALIVE: Duration = Duration::from_secs(20);
/// The maximum length of a run id in characters, as in the `Group0Upgrade` object. Run ids are
/// logged.
const RUN_ID: usize = 64;

/// Serves operators until the driver stops or the task is dropped.
pub async fn serve(
    listener: TcpListener,
    tls: Option<tls::Server>,
    port: Port,
    workdir: PathBuf,
) -> Result<(), tonic::transport::Error> {
    Admin::new(port, workdir, false).serve(listener, tls).await
}

pub(crate) struct Admin {
    port: Port,
    workdir: PathBuf,
    allows_node_certificate: bool,
}

impl Admin {
    pub(crate) const fn new(port: Port, workdir: PathBuf, allows_node_certificate: bool) -> Self {
        Self { port, workdir, allows_node_certificate }
    }

    pub(crate) async fn serve(
        self,
        listener: TcpListener,
        tls: Option<tls::Server>,
    ) -> Result<(), tonic::transport::Error> {
        let (port, keep_alive) = (self.port.clone(), Some(KEEP_ALIVE));
        let router = Server::builder()
            .http2_keepalive_interval(keep_alive)
            .http2_keepalive_timeout(keep_alive)
            .add_service(admin_server::AdminServer::new(self));
        listeners::serve(router, listener, tls, async move { port.stopped().await }).await
    }

    async fn ask(&self, request: AdminRequest) -> Result<AdminReply, Status> {
        match self.port.admin(request)?.next().await.ok_or(PortError::Stopped)? {
            AdminReply::Refused(reason) => Err(Status::failed_precondition(reason)),
            reply => Ok(reply),
        }
    }

    async fn step(
        &self,
        request: Request<v1::RecoveryOrder>,
        step: RecoveryStep,
    ) -> Answer<v1::RecoveryDone> {
        self.change(request, |asked| recover(asked.epoch, asked.run_id, asked.plan, step, None))
            .await
    }

    /// Carries out a request that changes the node, if the client may do that.
    async fn change<Q, A: Default>(
        &self,
        request: Request<Q>,
        verb: impl FnOnce(Q) -> Result<AdminRequest, Status>,
    ) -> Answer<A> {
        self.check_client(&request).map_err(Status::permission_denied)?;
        let client = request.remote_addr().map(tracing::field::display);
        let order = verb(request.into_inner())?;
        let is_entry =
            matches!(order, AdminRequest::Recover { step: RecoveryStep::EnterRecovery, .. });
        let AdminReply::Done = self.ask(order).await? else { return Err(unexpected()) };
        if is_entry {
            tracing::warn!(target: "rpc", client, "a client of the Admin service has put this node into recovery");
        }
        Ok(Response::new(A::default()))
    }

    /// Refuses a client that may not change the node. With TLS, that is a client with the nodes'
    /// certificate, which every node's pod can read. Without TLS, it is any client on another machine.
    fn check_client<Q>(&self, request: &Request<Q>) -> Result<(), &'static str> {
        let Some(chain) = request.peer_certs() else {
            let peer = request.remote_addr().map(|address| address.ip().to_canonical());
            return peer.filter(IpAddr::is_loopback).map(drop).ok_or(
                "without TLS, requests that change the node are accepted only from a loopback \
                 address, so nothing was changed. Send the request to 127.0.0.1 from the node's own \
                 machine or pod. For that, admin_address must be 127.0.0.1 or 0.0.0.0. To allow \
                 requests from other machines, enable TLS with admin_encryption_options",
            );
        };
        if self.allows_node_certificate || chain.first().is_some_and(|own| !tls::is_of_nodes(own)) {
            return Ok(());
        }
        Err(
            "the certificate of the nodes (common name group0-node) gives no orders, so nothing was \
             changed. Use another certificate of the authority, such as that in the Secret \
             RELEASE-operator-tls, or set admin_encryption_options.allow_node_certificate to true",
        )
    }
}

type Answer<A> = Result<Response<A>, Status>;

fn unexpected() -> Status {
    Status::internal("internal error: the reply of the node does not fit the request")
}

fn order(epoch: u64, run_id: String) -> Result<Order, Status> {
    if run_id.chars().count() > RUN_ID {
        return Err(Status::invalid_argument(format!(
            "run_id has more than {RUN_ID} characters; nothing was changed"
        )));
    }
    Ok(Order { run_id, epoch })
}

/// Refuses a restart request whose generation is 0, which means that the client omitted the field.
///
/// The generation identifies the process that must end. If 0 were accepted, the node would mistake
/// it for an earlier process, and would wrongly report that the restart is already done.
fn generation(asked: u64) -> Result<Generation, Status> {
    let forgotten = || {
        Status::invalid_argument(
            "the field generation is missing; nothing was changed. Copy its value from the \
             node's status",
        )
    };
    NonZeroU64::new(asked).map(|generation| Generation(generation.get())).ok_or_else(forgotten)
}

fn epoch(asked: u64) -> Result<NonZeroU64, Status> {
    NonZeroU64::new(asked).ok_or_else(|| {
        Status::invalid_argument(
            "the operator epoch is 0 or missing; nothing was changed. Use an epoch of 1 or higher",
        )
    })
}

fn recover(
    epoch: u64,
    run_id: String,
    number: u64,
    step: RecoveryStep,
    plan: Option<RecoveryPlan>,
) -> Result<AdminRequest, Status> {
    if number == 0 && step != RecoveryStep::LiftFence {
        return Err(Status::invalid_argument(
            "the number of the recovery plan is missing; nothing was changed",
        ));
    }
    Ok(AdminRequest::Recover { order: order(epoch, run_id)?, number, step, plan })
}

fn recovery_plan(asked: &v1::RecoveryPlan) -> Result<RecoveryPlan, Status> {
    if asked.text.len() > PLAN_TEXT {
        return Err(Status::invalid_argument(format!(
            "the text of the recovery plan exceeds {PLAN_TEXT} bytes; nothing was changed"
        )));
    }
    Ok(asked.try_into()?)
}

fn status(reply: AdminReply, workdir: &Path) -> Result<v1::Status, Status> {
    match reply {
        AdminReply::Status(status) => Ok(report::status(&status, disk::free_bytes(workdir))),
        AdminReply::Refused(reason) => Err(Status::failed_precondition(reason)),
        _ => Err(unexpected()),
    }
}

#[tonic::async_trait]
impl admin_server::Admin for Admin {
    async fn get_status(&self, _: Request<v1::GetStatusRequest>) -> Answer<v1::Status> {
        status(self.ask(AdminRequest::GetStatus).await?, &self.workdir).map(Response::new)
    }

    type WatchStatusStream = BoxStream<'static, Result<v1::Status, Status>>;

    async fn watch_status(
        &self,
        _: Request<v1::WatchStatusRequest>,
    ) -> Answer<Self::WatchStatusStream> {
        let asked: Asked<AdminReply> = self.port.admin(AdminRequest::WatchStatus)?;
        let all = stream::unfold((asked, self.workdir.clone()), async |(mut asked, workdir)| {
            Some((status(asked.next().await?, &workdir), (asked, workdir)))
        });
        Ok(Response::new(all.boxed()))
    }

    async fn claim_epoch(
        &self,
        request: Request<v1::ClaimEpochRequest>,
    ) -> Answer<v1::ClaimEpochResponse> {
        let claimed = request.get_ref().epoch;
        let done = self.change(request, |asked| Ok(AdminRequest::ClaimEpoch(epoch(asked.epoch)?)));
        Ok(done.await?.map(|()| v1::ClaimEpochResponse { epoch: claimed }))
    }

    async fn proceed(&self, request: Request<v1::ProceedRequest>) -> Answer<v1::ProceedResponse> {
        self.change(request, |asked| Ok(AdminRequest::Proceed(order(asked.epoch, asked.run_id)?)))
            .await
    }

    async fn retry_upgrade(
        &self,
        request: Request<v1::RetryUpgradeRequest>,
    ) -> Answer<v1::RetryUpgradeResponse> {
        self.change(request, |asked| {
            Ok(AdminRequest::RetryUpgrade(order(asked.epoch, asked.run_id)?))
        })
        .await
    }

    async fn restart(&self, request: Request<v1::RestartRequest>) -> Answer<v1::RestartResponse> {
        let verb = |asked: v1::RestartRequest| {
            let order = order(asked.epoch, asked.run_id)?;
            Ok(AdminRequest::Restart { order, generation: generation(asked.generation)? })
        };
        self.change(request, verb).await
    }

    async fn remove_node(
        &self,
        request: Request<v1::RemoveNodeRequest>,
    ) -> Answer<v1::RemoveNodeResponse> {
        let verb = |asked: v1::RemoveNodeRequest| {
            let order = Some(order(asked.epoch, asked.run_id)?);
            let ignore = hosts("ignore_host_ids", &asked.ignore_host_ids)?.into_iter().collect();
            let host = host("host_id", &asked.host_id)?;
            Ok(AdminRequest::RemoveNode { order, host, ignore })
        };
        self.change(request, verb).await
    }

    async fn decommission(
        &self,
        request: Request<v1::DecommissionRequest>,
    ) -> Answer<v1::DecommissionResponse> {
        let verb = |asked: v1::DecommissionRequest| {
            Ok(AdminRequest::Decommission { order: Some(order(asked.epoch, asked.run_id)?) })
        };
        self.change(request, verb).await
    }

    type GetSchemaStream = BoxStream<'static, Result<v1::SchemaRows, Status>>;

    async fn get_schema(&self, _: Request<v1::GetSchemaRequest>) -> Answer<Self::GetSchemaStream> {
        let AdminReply::Schema(rows) = self.ask(AdminRequest::GetSchema).await? else {
            return Err(unexpected());
        };
        // A large schema takes a while, and other requests must not wait for it.
        let (sender, mut made) = mpsc::channel(2);
        let making = spawn_blocking(move || {
            drop(schema_text::messages(&rows).try_for_each(|part| sender.blocking_send(Ok(part))));
        });
        // An incomplete copy must not look complete.
        let failure = stream::once(making).filter_map(async |ended| {
            ended.err().map(|_| Err(Status::from(PortError::Unanswered)))
        });
        let messages = stream::poll_fn(move |context| made.poll_recv(context));
        Ok(Response::new(messages.chain(failure).boxed()))
    }

    async fn get_evidence(&self, _: Request<v1::GetEvidenceRequest>) -> Answer<v1::Evidence> {
        let AdminReply::Evidence(evidence) = self.ask(AdminRequest::GetEvidence).await? else {
            return Err(unexpected());
        };
        Ok(Response::new(v1::Evidence::from(&*evidence)))
    }

    async fn prepare_fence(
        &self,
        request: Request<v1::PrepareFenceRequest>,
    ) -> Answer<v1::RecoveryDone> {
        let verb = |asked: v1::PrepareFenceRequest| {
            let plan = recovery_plan(&asked.plan.unwrap_or_default())?;
            recover(asked.epoch, asked.run_id, plan.number, RecoveryStep::PrepareFence, Some(plan))
        };
        self.change(request, verb).await
    }

    async fn fence(&self, request: Request<v1::RecoveryOrder>) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::Fence).await
    }

    async fn lift_fence(&self, request: Request<v1::RecoveryOrder>) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::LiftFence).await
    }

    async fn enter_recovery(
        &self,
        request: Request<v1::RecoveryOrder>,
    ) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::EnterRecovery).await
    }

    async fn roll_forward(
        &self,
        request: Request<v1::RollForwardRequest>,
    ) -> Answer<v1::RecoveryDone> {
        let verb = |asked: v1::RollForwardRequest| {
            let step =
                RecoveryStep::RollForward { donor: host("donor_host_id", &asked.donor_host_id)? };
            recover(asked.epoch, asked.run_id, asked.plan, step, None)
        };
        self.change(request, verb).await
    }

    async fn reset_group0(&self, request: Request<v1::RecoveryOrder>) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::ResetGroup0).await
    }

    async fn leave_recovery(
        &self,
        request: Request<v1::RecoveryOrder>,
    ) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::LeaveRecovery).await
    }

    async fn close_recovery(
        &self,
        request: Request<v1::RecoveryOrder>,
    ) -> Answer<v1::RecoveryDone> {
        self.step(request, RecoveryStep::CloseRecovery).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tonic::transport::server::TcpConnectInfo;

    #[test]
    fn without_tls_only_this_machine_may_change() {
        let admin = Admin::new(crate::port::open().0, PathBuf::new(), false);
        for (address, may) in [
            ("127.9.9.9:1", true),
            ("[::ffff:127.0.0.1]:1", true),
            ("10.0.0.1:1", false),
            ("", false),
        ] {
            let mut request = Request::new(());
            request
                .extensions_mut()
                .insert(TcpConnectInfo { local_addr: None, remote_addr: address.parse().ok() });
            assert_eq!(admin.check_client(&request).is_ok(), may, "{address}");
        }
    }
}
