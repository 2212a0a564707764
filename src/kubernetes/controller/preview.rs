//! The operator of `kubectl group0 recover --dry-run`. It reads the cluster with the user's permissions,
//! and keeps its object in memory, so it needs no CRD and stores nothing.

use super::{embedded, platform::KubernetesPlatform};
use crate::{
    crd::{Group0Upgrade, Group0UpgradeStatus},
    kubernetes::api::server::ApiServer,
    plan::act::{Event, Order, Stored},
    reconcile::{act::Platform, database::Observed, operator::Operator},
    stored::journal::{Action, Failure},
    unique,
};
use k8s_openapi::jiff::Timestamp;

pub(crate) struct Preview {
    operator: Operator,
    platform: KubernetesPlatform,
}

impl Preview {
    pub async fn start(server: &ApiServer, object: &Group0Upgrade) -> Result<Self, String> {
        let (platform, _) = embedded::platform(server, object)?;
        platform.begin().await;

        Ok(Self { operator: Operator::default(), platform })
    }

    /// Gives the object the status that an operator would write.
    pub async fn reconcile(&mut self, object: &mut Group0Upgrade) -> Result<(), Failure> {
        let mut platform = ReadOnly { cluster: &mut self.platform, object };
        Box::pin(self.operator.reconcile(&mut platform, &unique::id().to_string())).await.map(drop)
    }
}

/// Passes only the readings on to the cluster.
struct ReadOnly<'a> {
    cluster: &'a mut KubernetesPlatform,
    object: &'a mut Group0Upgrade,
}

impl Platform for ReadOnly<'_> {
    fn now(&self) -> Timestamp {
        self.cluster.now()
    }

    async fn read(&mut self) -> Result<Option<Stored>, Failure> {
        Ok(self.cluster.serve(Some(self.object.clone())))
    }

    async fn write(
        &mut self,
        version: &str,
        status: &Group0UpgradeStatus,
    ) -> Result<String, Failure> {
        self.object.status = Some(status.clone());
        Ok(version.into())
    }

    async fn observe(&mut self) -> Observed {
        self.cluster.observe().await
    }

    async fn act(&mut self, _: &Action, _: &Order) -> Result<(), Failure> {
        Err(Failure::Refused("a dry run changes nothing".into()))
    }

    async fn event(&mut self, _: &Event) {}
}
