//! The pod for which `helm install --wait` waits. It runs no node.

use std::{
    collections::BTreeSet,
    io,
    net::{Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs as _},
    thread::sleep,
    time::Duration,
};

/// The readiness probe of the chart connects to this port.
const PORT: u16 = 10_000;
const LOOK_UP_EVERY: Duration = Duration::from_millis(500);

/// Opens its port once this name has so many addresses of one family. Returns only after a failure.
pub fn open_after(name: &str, nodes: usize) -> io::Error {
    let mut reported = None;

    loop {
        // The name does not exist before the first node is ready.
        let found: BTreeSet<_> = (name, PORT).to_socket_addrs().into_iter().flatten().collect();
        let of_ipv4 = found.iter().filter(|address| address.is_ipv4()).count();
        let ready = of_ipv4.max(found.len() - of_ipv4);

        if reported.replace(ready) != Some(ready) {
            tracing::info!("{ready} of {nodes} nodes are ready");
        }
        if ready >= nodes {
            return accept_probes(of_ipv4 == found.len());
        }
        sleep(LOOK_UP_EVERY);
    }
}

fn accept_probes(is_ipv4: bool) -> io::Error {
    let address = if is_ipv4 {
        SocketAddr::from(([0; 4], PORT))
    } else {
        SocketAddr::from((Ipv6Addr::UNSPECIFIED, PORT))
    };

    let listener = match TcpListener::bind(address) {
        Ok(listener) => listener,
        Err(error) => return error,
    };
    loop {
        if let Err(error) = listener.accept() {
            return error;
        }
    }
}
