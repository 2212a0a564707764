//! Connects to the ports of a node: directly, through ssh, or by port-forwarding to the node's pod
//! through the Kubernetes API server.

pub use super::{ssh::SshMachine, tcp::Stream};

use super::{
    error::Error,
    ssh::{Ssh, error::Cause},
    tcp::{HEAD_START, LOOPBACK, describe, direct, is_this_machine, prefer},
};
use crate::error::api_error_text;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _, api::ListParams};
use std::{collections::BTreeSet, fmt, net::IpAddr, time::Duration};
use tokio::time::timeout;

/// The way to one node.
#[derive(Clone)]
pub enum Route {
    /// Directly, to this IP address or host name.
    Direct(String),
    /// Directly, to a node whose CQL port differs from that of others.
    Port {
        /// The IP address or host name.
        host: String,
        /// The CQL port.
        cql_port: u16,
    },
    /// Directly, to an address that a member has had, but that may belong to anybody by now. The server there gets
    /// a password only if its certificate proves that it is of the cluster.
    Former {
        /// The IP address.
        host: String,
        /// The CQL port.
        cql_port: u16,
    },
    /// Through ssh, except for a CQL port that is open to this machine and gets no password in clear.
    Ssh {
        /// The machine of the node.
        machine: SshMachine,
        /// The CQL port.
        cql_port: u16,
    },
    /// Through `pods/portforward`. This also reaches a port that listens only on the pod's loopback
    /// address.
    Pod {
        /// The pods of its namespace.
        pods: Api<Pod>,
        /// The name of the pod.
        name: String,
        /// The pod's address, which is tried first. It works only within the same Kubernetes
        /// cluster.
        address: Option<IpAddr>,
    },
}

impl Route {
    /// Returns the route to the node on a machine.
    pub(crate) fn to_machine(host: &str, cql_port: u16, ssh: Option<&Ssh>) -> Self {
        match ssh {
            Some(ssh) => Self::Ssh { machine: ssh.machine(host), cql_port },
            None => Self::Port { host: host.to_owned(), cql_port },
        }
    }

    /// Returns the route to a member that answers in no pod. `owned` has the addresses that are known to be the
    /// cluster's.
    pub(crate) fn to_member(address: IpAddr, cql_port: u16, owned: &BTreeSet<IpAddr>) -> Self {
        let host = address.to_string();
        if owned.contains(&address) {
            Self::Port { host, cql_port }
        } else {
            Self::Former { host, cql_port }
        }
    }

    pub(crate) const fn ssh(&self) -> Option<&SshMachine> {
        if let Self::Ssh { machine, .. } = self { Some(machine) } else { None }
    }

    /// Connects to a port of the node within `limit`. A login through ssh has a limit of its own.
    pub(crate) async fn open(&self, port: u16, limit: Duration) -> Result<Stream, Error> {
        let plain = self.open_without_ssh(port, limit);
        let opened = match self.ssh() {
            None => plain.await,
            Some(machine) => {
                let tunnel = Box::pin(async { machine.open(port).await.map(|(stream, _)| stream) });
                prefer(plain, HEAD_START, tunnel)
                    .await
                    .map_err(|(plain, ssh)| format!("{plain}; {ssh}"))
            }
        };
        opened.map_err(|why| Error::Connect { port, why })
    }

    /// Connects to the port of the REST API, for readings and requests alike. Also returns whether it was
    /// found at the loopback address of the node's machine.
    pub(crate) async fn open_api(
        &self,
        port: u16,
        limit: Duration,
    ) -> Result<(Stream, bool), Error> {
        let failed = |why| Error::Connect { port, why };
        let mut of_ssh = None;
        if let Some(machine) = self.ssh() {
            match Box::pin(machine.open(port)).await {
                Ok(opened) => return Ok(opened),
                Err(why) if matches!(why.cause, Cause::Port(_)) => {
                    return Err(failed(why.to_string()));
                }
                Err(why) => of_ssh = Some(why.to_string()),
            }
        }
        let why = match self.open_without_ssh(port, limit).await {
            Ok(stream) => return Ok((stream, false)),
            Err(why) => of_ssh.unwrap_or(why),
        };
        if !matches!(self, Self::Pod { .. })
            && is_this_machine(&self.to_string()).await
            && let Ok(Ok(stream)) = timeout(limit, direct(LOOPBACK, port)).await
        {
            return Ok((stream, true));
        }
        Err(failed(why))
    }

    pub(crate) async fn open_without_ssh(
        &self,
        port: u16,
        limit: Duration,
    ) -> Result<Stream, String> {
        let connected = async {
            match self {
                Self::Direct(_) | Self::Port { .. } | Self::Former { .. } | Self::Ssh { .. } => {
                    direct(&self.to_string(), port).await.map_err(|error| describe(&error))
                }
                Self::Pod { pods, name, address: None } => forwarded(pods, name, port).await,
                Self::Pod { pods, name, address: Some(address) } => {
                    // Give the direct connection only a quarter of the time limit. If a network
                    // policy drops its packets, the port-forward needs the remaining time.
                    let refused = match timeout(limit / 4, direct(&address.to_string(), port)).await
                    {
                        Ok(Ok(stream)) => return Ok(stream),
                        Ok(Err(error)) => describe(&error),
                        Err(_) => "no connection".into(),
                    };
                    let both = |why| format!("{refused} at {address}; by port-forward: {why}");
                    forwarded(pods, name, port).await.map_err(both)
                }
            }
        };
        let no_answer = || Err(format!("no connection within {} s", limit.as_secs_f32()));
        timeout(limit, connected).await.unwrap_or_else(|_| no_answer())
    }

    /// Returns the names against which the node's certificate is verified. If the pod cannot be
    /// read within `limit`, returns only the pod's name and its known address.
    pub async fn names(&self, limit: Duration) -> Vec<String> {
        let Self::Pod { pods, name, address } = self else { return vec![self.to_string()] };
        // The operator has the permission to list pods, but not to get one.
        let only = ListParams::default().fields(&format!("metadata.name={name}"));
        match timeout(limit, pods.list(&only)).await {
            Ok(Ok(found)) if !found.items.is_empty() => found.iter().flat_map(names_of).collect(),
            _ => std::iter::once(name.clone()).chain(address.map(|ip| ip.to_string())).collect(),
        }
    }

    /// Returns the CQL port of the node, if it is not the usual one of its cluster.
    pub(crate) const fn cql_port(&self) -> Option<u16> {
        if let Self::Port { cql_port, .. }
        | Self::Former { cql_port, .. }
        | Self::Ssh { cql_port, .. } = self
        {
            Some(*cql_port)
        } else {
            None
        }
    }

    /// Whether this is the route to a pod that is known to have this address.
    pub(crate) fn leads_to(&self, wanted: IpAddr) -> bool {
        matches!(self, Self::Pod { address: Some(address), .. } if *address == wanted)
    }

    /// Returns the route to the node's loopback address. A pod's loopback address is reachable only
    /// through the port-forward. A direct route is returned unchanged.
    pub fn to_loopback(&self) -> Self {
        match self {
            Self::Pod { pods, name, .. } => {
                Self::Pod { pods: pods.clone(), name: name.clone(), address: None }
            }
            Self::Direct(_) | Self::Port { .. } | Self::Former { .. } | Self::Ssh { .. } => {
                self.clone()
            }
        }
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Direct(host) | Self::Port { host, .. } | Self::Former { host, .. } => {
                f.write_str(host)
            }
            Self::Ssh { machine, .. } => f.write_str(machine.host()),
            Self::Pod { name, .. } => f.write_str(name),
        }
    }
}

/// Returns a pod's name, its DNS names and its IP address. The DNS names come from two Services:
/// the headless Service of the StatefulSet, and a Service named after the pod.
pub(crate) fn names_of(pod: &Pod) -> Vec<String> {
    let (name, namespace) = (pod.name_any(), pod.namespace().unwrap_or_default());
    let service = pod.spec.as_ref().and_then(|spec| spec.subdomain.as_ref());
    let below = service.map(|service| format!("{name}.{service}"));
    let forms = |host: String| {
        let long = ["", ".svc", ".svc.cluster.local"].map(|end| format!("{host}.{namespace}{end}"));
        std::iter::once(host).chain(long)
    };
    let address = pod.status.as_ref().and_then(|status| status.pod_ip.clone());
    std::iter::once(name).chain(below).flat_map(forms).chain(address).collect()
}

async fn forwarded(pods: &Api<Pod>, name: &str, port: u16) -> Result<Stream, String> {
    let mut forwarder =
        pods.portforward(name, &[port]).await.map_err(|error| match api_error_text(&error) {
 text if text.contains("403") => format!("{text}. That needs the permission for pods/portforward, which the operator gets from its \
      chart with scylla.portForward=true"),
 text => text })?;
    let stream = forwarder.take_stream(port).ok_or("the port was not forwarded")?;
    Ok(Box::new(stream))
}
