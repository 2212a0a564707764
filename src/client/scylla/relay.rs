//! Reaches CQL in a pod that binds it to the pod's IP, as ScyllaDB's image does. A port-forward leads only to
//! the loopback address, so bash in the pod relays the connection.

use super::ask::Access;
use crate::{
    client::{
        cql::CqlFailure,
        route::{Route, Stream},
        wire,
    },
    error::api_error_text,
    scylla::container,
};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api,
    api::{AttachParams, ListParams},
};
use std::net::IpAddr;
use tokio::time::timeout;

/// Takes the address and the port. It ends as soon as either side closes.
const SCRIPT: &str =
    r#"exec 3<>"/dev/tcp/$1/$2" || exit; cat <&0 >&3 & up=$!; cat <&3 & wait -n; kill $up $!"#;
/// Holds all statements that are sent before the first answer is read.
const BUFFER_BYTES: usize = 256 * 1024;

impl Access {
    /// Returns `None` unless only a port-forward leads to this pod, and its server runs with CQL on another address.
    pub(super) async fn relay(
        &self,
        route: &Route,
        port: u16,
    ) -> Option<Result<Stream, CqlFailure>> {
        let Route::Pod { pods, name, address: None } = route else { return None };
        let bound =
            self.open_rest(route).await.0.ok()?.read("/v2/config/rpc_address").await.ok()?;
        let bound = bound.as_str().filter(|it| !has_loopback(it))?;
        wire::log(route, "exec: relay to the CQL port");
        let relayed = timeout(self.limit, start(pods, name, bound, port)).await;
        let late = |_| Err("the API server does not answer".into());
        // The server runs, so this is no outage.
        Some(relayed.unwrap_or_else(late).map_err(|why| CqlFailure::Login(format!(
            "CQL listens only on {bound}, which no port-forward reaches. A relay needs bash in the \
             container, and the permission for pods/exec: {why}"
        ))))
    }
}

fn has_loopback(address: &str) -> bool {
    matches!(address, "" | "localhost")
        || address.parse().is_ok_and(|it: IpAddr| it.is_loopback() || it.is_unspecified())
}

async fn start(pods: &Api<Pod>, name: &str, address: &str, port: u16) -> Result<Stream, String> {
    let only = ListParams::default().fields(&format!("metadata.name={name}"));
    let found = pods.list(&only).await.map_err(|it| api_error_text(&it))?;
    let pod = found.iter().find_map(|pod| pod.spec.as_ref()).ok_or("the pod is gone")?;

    // All containers share the pod's network, but only the server's is known to have bash.
    let server = container::server(pod, container::CONTAINER, port).ok();
    let container = server.or(pod.containers.first()).ok_or("the pod has no container")?;
    let parameters = AttachParams::default()
        .container(&container.name)
        .stdin(true)
        .stderr(false)
        .max_stdin_buf_size(BUFFER_BYTES)
        .max_stdout_buf_size(BUFFER_BYTES);
    let command = ["bash", "-c", SCRIPT, "relay", address, &port.to_string()];
    let mut process =
        pods.exec(name, command, &parameters).await.map_err(|it| api_error_text(&it))?;
    let (output, input) =
        process.stdout().zip(process.stdin()).ok_or("the relay has no streams")?;
    tokio::spawn(process.join());
    Ok(Box::new(tokio::io::join(output, input)))
}

#[test]
fn the_script_relays_each_byte_and_ends_with_either_side() {
    use std::{
        io::{Read as _, Write as _},
        net::TcpListener,
        process::{Command, Stdio},
    };
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    for server_closes in [false, true] {
        let mut bash = Command::new("bash");
        bash.args(["-c", SCRIPT, "relay", "127.0.0.1", &port]).stderr(Stdio::null());
        let mut relay = bash.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let (mut input, mut output) = relay.stdin.take().zip(relay.stdout.take()).unwrap();
        let (mut server, _) = listener.accept().unwrap();
        let (sent, mut there, mut back) = ((0..=255).collect::<Vec<u8>>(), [0; 256], [0; 256]);
        input.write_all(&sent).unwrap();
        server.read_exact(&mut there).unwrap();
        server.write_all(&there).unwrap();
        output.read_exact(&mut back).unwrap();
        assert_eq!(sent, back);
        if server_closes {
            drop(server);
        } else {
            drop(input);
        }
        assert_eq!(output.read(&mut back).unwrap(), 0);
        relay.wait().unwrap();
    }
}
