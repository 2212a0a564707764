//! Chooses the way to a CQL port. With `--ssh` and without TLS, a password goes only through the
//! tunnel.

use super::ask::Access;
use crate::client::{
    error::Error,
    route::{Route, SshMachine, Stream},
    tcp::{HEAD_START, stays_on_this_machine},
};
use std::pin::pin;
use tokio::time::timeout;

/// An open connection to a CQL port.
pub(super) struct CqlLink {
    pub stream: Stream,
    /// Why the tunnel has failed, if this connection must not carry the password.
    pub tunnel_failure: Option<String>,
}

impl Access {
    pub(super) async fn connect_cql(&self, route: &Route, port: u16) -> Result<CqlLink, Error> {
        if let Some(machine) = route.ssh()
            && self.login.is_some()
            && self.tls.is_none()
            && !stays_on_this_machine(machine.host()).await
        {
            return Box::pin(self.connect_for_password(route, machine, port)).await;
        }

        let mut opened = route.open(port, self.limit).await;
        if let (Err(_), Some(machine)) = (&opened, route.ssh())
            && let Some(stream) = Box::pin(self.at_rpc_address(machine, port)).await
        {
            opened = Ok(stream);
        }

        Ok(CqlLink { stream: opened?, tunnel_failure: None })
    }

    /// A failure of ssh must not look like a dead node. So the port is also tried directly, where
    /// the server shows that it runs, and may need no password at all.
    async fn connect_for_password(
        &self,
        route: &Route,
        machine: &SshMachine,
        port: u16,
    ) -> Result<CqlLink, Error> {
        let tunnel = async || match machine.open(port).await {
            Ok((stream, _)) => Ok(stream),
            Err(why) => self.at_rpc_address(machine, port).await.ok_or(why),
        };
        let tunnelled = |stream| Ok(CqlLink { stream, tunnel_failure: None });

        // A dead machine costs only the longer of the two time limits.
        let mut first = pin!(tunnel());
        let mut direct = pin!(route.open_without_ssh(port, self.limit));
        let mut early = None;
        let through_ssh = if let Ok(ended) = timeout(HEAD_START, &mut first).await {
            ended
        } else {
            tokio::select! {
                ended = &mut first => ended,
                ended = &mut direct => {
                    early = Some(ended);
                    first.await
                }
            }
        };
        let failure = match through_ssh {
            Ok(stream) => return tunnelled(stream),
            Err(why) => why,
        };

        let directly = match early {
            Some(ended) => ended,
            None => direct.await,
        };
        let stream =
            directly.map_err(|why| Error::Connect { port, why: format!("{why}; {failure}") })?;

        // The server may have opened its port since the tunnel found it closed.
        if machine.expect_open(port)
            && let Ok(stream) = tunnel().await
        {
            return tunnelled(stream);
        }

        Ok(CqlLink { stream, tunnel_failure: Some(failure.to_string()) })
    }

    /// An alias of ssh, or an address behind NAT, means nothing on the machine itself. If the machine
    /// lists its sockets, they have been tried.
    async fn at_rpc_address(&self, machine: &SshMachine, port: u16) -> Option<Stream> {
        if machine.lists_sockets().await {
            return None;
        }

        let address = self.read_on(machine, "/v2/config/rpc_address").await?;
        machine.forward(&address, port).await.ok()
    }
}
