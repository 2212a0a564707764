//! Knows where the ports of one machine listen. sshd logs each forwarding to a closed port, so a port that was
//! found closed is tried again only when the machine lists it.

use super::shell::{self, User};
use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    process::Command,
    sync::{Mutex as Turns, RwLock},
    time::timeout,
};

/// A list of sockets is used for this time.
const LIST_EVERY: Duration = Duration::from_secs(1);
/// The time between two attempts at a closed port, if the machine gives no list.
const TRY_EVERY: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(super) enum Port {
    /// It has last answered at this address.
    Open(String),
    /// It was last tried at this time.
    Closed(Instant),
}

#[derive(Default)]
pub(super) struct Ports {
    known: Mutex<BTreeMap<u16, Port>>,
    list: Turns<Option<(Instant, Option<Vec<SocketAddr>>)>>,
    /// Each script holds this. A server may allow only one session, which a list must not take from it.
    pub sessions: RwLock<()>,
}

impl Ports {
    pub fn known(&self) -> MutexGuard<'_, BTreeMap<u16, Port>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that a port is closed. A list from before no longer vouches for it.
    pub async fn close(&self, port: u16) {
        self.known().insert(port, Port::Closed(Instant::now()));
        if let Some((_, Some(all))) = &mut *self.list.lock().await {
            all.retain(|it| it.port() != port);
        }
    }

    pub async fn has_list(&self) -> bool {
        matches!(*self.list.lock().await, Some((_, Some(_))))
    }

    /// Returns the addresses at which this port listens. `None` if the machine does not tell.
    pub async fn listening(
        &self,
        session: Command,
        port: u16,
        limit: Duration,
    ) -> Option<Vec<IpAddr>> {
        let mut list = self.list.lock().await;
        // While a script has the session, the last list stands.
        if list.as_ref().is_none_or(|(at, all)| {
            at.elapsed() >= if all.is_some() { LIST_EVERY } else { TRY_EVERY }
        }) && let Ok(_only) = self.sessions.try_write()
        {
            let output =
                timeout(limit, shell::run(session, User::Own, include_bytes!("listeners.sh")))
                    .await;
            let output = output.ok().and_then(Result::ok).filter(|it| it.is_success);
            *list = Some((
                Instant::now(),
                output.map(|it| it.text().lines().filter_map(socket).collect()),
            ));
        }
        Some(
            list.as_ref()?
                .1
                .as_ref()?
                .iter()
                .filter(|it| it.port() == port)
                .map(SocketAddr::ip)
                .collect(),
        )
    }
}

/// Whether a port that was closed at this time is worth another attempt. A firewall can forward a port that
/// has no socket, so an unlisted one is still tried now and then.
pub(super) fn is_due(tried: Instant, listening: Option<&[IpAddr]>) -> bool {
    match listening {
        None => tried.elapsed() >= TRY_EVERY,
        Some([]) => tried.elapsed() >= 12 * TRY_EVERY,
        Some(_) => true,
    }
}

/// The kernel prints an address as words of four bytes. ScyllaDB runs only on little-endian machines.
fn socket(line: &str) -> Option<SocketAddr> {
    let (address, port) = line.split_once(':')?;
    let word = |at: usize| {
        Some(u32::from_str_radix(address.get(at * 8..at * 8 + 8)?, 16).ok()?.to_le_bytes())
    };
    let address = match address.len() {
        8 => IpAddr::from(word(0)?),
        _ => IpAddr::from(
            <[u8; 16]>::try_from([word(0)?, word(1)?, word(2)?, word(3)?].concat()).ok()?,
        ),
    };
    Some(SocketAddr::new(address, u16::from_str_radix(port, 16).ok()?))
}

#[test]
fn sockets_of_both_families_are_read() {
    assert_eq!(socket("0100007F:2710"), "127.0.0.1:10000".parse().ok());
    assert_eq!(socket("B80D0120000000000000000001000000:2352"), "[2001:db8::1]:9042".parse().ok());
    assert_eq!(socket("Welcome: 1"), None);
}
