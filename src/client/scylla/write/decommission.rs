//! Asks a node to leave its cluster. Both databases have the same routes for that.

use crate::{
    client::{
        route::Route,
        scylla::ask::{Access, HOST_ID},
    },
    scylla::facts::states::Mode,
    stored::journal::Failure,
};
use uuid::Uuid;

impl Access {
    /// Returns the host on this route, and its mode. Its REST API still answers after it has left.
    pub(crate) async fn host_behind(&self, route: &Route) -> Result<(Uuid, Mode), Failure> {
        let mut rest = self.loopback(route).await?;
        let host = rest.read(HOST_ID).await?.as_str().and_then(|text| text.parse().ok());
        let mode = rest.read("/storage_service/operation_mode").await?.as_str().map(Mode::read);

        host.zip(mode)
            .ok_or_else(|| Failure::Refused(format!("{route} answers with no host id or mode")))
    }

    /// Returns when the node has left, which can take hours. Only `group0-node` gets the login, because
    /// the REST API of ScyllaDB has no use for it.
    pub(crate) async fn decommission(
        &self,
        route: &Route,
        host: Uuid,
        is_group0_node: bool,
    ) -> Result<(), Failure> {
        // The pod may have got another node since the user was asked.
        let mut rest = self.loopback(route).await?;
        if rest.read(HOST_ID).await? != host.to_string() {
            return Err(Failure::Refused(format!("{route} no longer runs the host {host}")));
        }

        if let Some(login) = self.login.as_ref().filter(|_| is_group0_node) {
            rest = rest.with_login(&login.user, &login.password);
        }
        Ok(rest.patient().order("/storage_service/decommission").await?)
    }
}
