//! Decides whether the cqlshrc in the user's home may serve a command that has not named it. Its
//! credentials go only to its own host, and to the members that this host lists.

use super::{
    args::{CQL_PORT, CheckArguments, Host},
    cqlshrc::{self, Cqlshrc},
    settings::Settings,
};
use crate::{
    client::{route::Route, ssh::Ssh},
    error::Error,
    scylla::facts::addresses::addresses,
    text::printable,
};
use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    time::Duration,
};
use tokio::{net::lookup_host, time::timeout};

/// The host to which cqlsh connects if its file names none.
const DEFAULT_HOST: &str = "127.0.0.1";

pub(super) struct DefaultCqlshrc {
    /// Its path, fit for a message.
    path: String,
    host: String,
    port: u16,
    /// The port of a host that the command line gives without one.
    pub usual_port: u16,
    /// A missing certificate is an error only if the file is meant for these nodes.
    settings: Result<Settings, Error>,
}

impl DefaultCqlshrc {
    /// Returns `None` if there is no such file, or if the options give credentials.
    pub fn find(arguments: &CheckArguments) -> Option<Result<Self, Error>> {
        if arguments.cqlshrc.is_some() || arguments.user.is_some() {
            return None;
        }

        let path = cqlshrc::default_path()?;
        Some(Cqlshrc::read(&path).map(|file| {
            let port = file.port.unwrap_or(CQL_PORT);
            Self {
                path: printable(&path.to_string_lossy()),
                host: file.host.unwrap_or_else(|| DEFAULT_HOST.into()),
                port,
                usual_port: if arguments.cql_port == CQL_PORT { port } else { arguments.cql_port },
                settings: Settings::new(arguments, Some(&path)),
            }
        }))
    }

    /// Returns its settings if they are meant for all of these hosts, and tells the user either way.
    pub async fn settings_for(
        self,
        hosts: &[Host],
        ssh: Option<&Ssh>,
        limit: Duration,
    ) -> Result<Option<Settings>, Error> {
        let Self { path, host: own_name, port: own_port, usual_port, settings } = self;
        let decline = |reason: &str| {
            eprintln!(
                "{path} is not used: it is for {} with port {own_port}, {reason}. To send its \
                 credentials to these hosts, name it with --cqlshrc.",
                printable(&own_name)
            );
            Ok(None)
        };

        // Another port of the same host can be a tunnel to another cluster.
        let hosts: Vec<_> = hosts.iter().filter(|host| !host.name.is_empty()).collect();
        if hosts.iter().any(|host| host.port.unwrap_or(usual_port) != own_port) {
            return decline("and the command names another port");
        }

        let own_addresses = resolve(&own_name, limit).await;
        let mut own = None;
        let mut others = Vec::new();
        for host in hosts {
            let found = resolve(&host.name, limit).await;
            if host.name.eq_ignore_ascii_case(&own_name) || is_among(&found, &own_addresses) {
                own = Some(host);
            } else {
                others.push((host, found));
            }
        }
        let Some(own) = own else {
            return decline("which is not among the hosts");
        };

        let settings = settings?;
        if !others.is_empty() {
            let node = settings.access.ask(&Route::to_machine(&own.name, own_port, ssh)).await;
            let members = match &node.answer {
                Ok(facts) => addresses(facts).into_values().flatten().collect(),
                Err(why) => return decline(&format!("which cannot be read ({why})")),
            };
            if let Some((host, _)) = others.iter().find(|(_, found)| !is_among(found, &members)) {
                return decline(&format!("which does not list {} as a member", host.name));
            }
        }

        eprintln!("No node can be read without further settings, so {path} is used.");
        if settings.access.login.is_none() {
            eprintln!("It gives no credentials, because it lacks a username or a password.");
        }

        Ok(Some(settings))
    }
}

/// Returns no address if the name cannot be resolved. Both addresses of `localhost` count as one.
async fn resolve(name: &str, limit: Duration) -> BTreeSet<IpAddr> {
    let Ok(Ok(found)) = timeout(limit, lookup_host((name, 0))).await else {
        return BTreeSet::new();
    };

    let unified =
        |ip: IpAddr| if ip == Ipv6Addr::LOCALHOST { Ipv4Addr::LOCALHOST.into() } else { ip };
    found.map(|address| unified(address.ip())).collect()
}

fn is_among(addresses: &BTreeSet<IpAddr>, known: &BTreeSet<IpAddr>) -> bool {
    !addresses.is_empty() && addresses.is_subset(known)
}
