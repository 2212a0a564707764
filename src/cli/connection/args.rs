//! The options that say how a command reaches a cluster.

use crate::cli::terminal::Output;
use crate::crd::DURATION_MAX;
use clap::{ArgGroup, Args};
use std::{net::Ipv6Addr, path::PathBuf, str::FromStr, time::Duration};

/// The port of CQL, unless a node is configured otherwise.
pub(crate) const CQL_PORT: u16 = 9042;

/// The default of `--gap`.
pub(crate) const GAP: Duration = Duration::from_secs(5);

/// Arguments of `check`.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("cluster").args(["hosts", "namespace", "from"]))]
#[command(group = ArgGroup::new("trust").multiple(true).args(["ca", "cqlshrc"]))]
#[command(after_help = "Exit code: 0 if nothing is left to do on the cluster's current ScyllaDB \
                        release, 1 if work remains on that release, 2 if the check failed or \
                        readiness is unknown.")]
pub struct CheckArguments {
    /// A connection that ~/.config/group0/contexts.yaml names. Options win. With --namespace, it is a context of
    /// the kubeconfig.
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// The address of one node, through which the others are found. Several addresses, separated by
    /// commas, are all asked: give every node that is reached by another address or port than the
    /// one that it announces.
    #[arg(long, value_name = "ADDRESS[:PORT]", value_delimiter = ',', value_parser = listed_host)]
    pub hosts: Vec<Host>,
    /// Reach the REST API of each node through ssh, and CQL too where its port is closed, or where
    /// a password has no TLS. Your ~/.ssh/config, agent, jump hosts and known hosts apply.
    #[arg(long, conflicts_with_all = ["namespace", "from"])]
    pub ssh: bool,
    /// The user on the servers, as for ssh -l.
    #[arg(long, value_name = "USER", requires = "ssh")]
    pub ssh_user: Option<String>,
    /// The settings of ssh in place of ~/.ssh/config, as for ssh -F.
    #[arg(long, value_name = "FILE", requires = "ssh")]
    pub ssh_config: Option<PathBuf>,
    /// Check the databases in the StatefulSets of this Kubernetes namespace instead, through
    /// port-forwards.
    #[arg(short, long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// The kubeconfig. The default is KUBECONFIG, or else ~/.kube/config.
    #[arg(long, value_name = "FILE", requires = "namespace")]
    pub kubeconfig: Option<PathBuf>,
    /// The Kubernetes user to act as.
    #[arg(long = "as", value_name = "USER", requires = "namespace")]
    pub as_user: Option<String>,
    /// A Kubernetes group to act as. Can be given several times.
    #[arg(long = "as-group", value_name = "GROUP", requires = "as_user")]
    pub as_groups: Vec<String>,
    /// The settings of cqlsh, for the credentials, the certificates and the port. Other options win.
    /// ~/.cassandra/cqlshrc is tried if no node can be read without it, and its hostname is in --hosts.
    #[arg(long, value_name = "FILE")]
    pub cqlshrc: Option<PathBuf>,
    /// The role to log in with. It needs SELECT on the keyspace system. A recovery needs a
    /// superuser.
    #[arg(long, value_name = "ROLE", requires = "password_file")]
    pub user: Option<String>,
    /// A file with the password of the role.
    #[arg(long, value_name = "FILE", requires = "user")]
    pub password_file: Option<PathBuf>,
    /// A Secret in the namespace with the keys username and password, instead of --user and
    /// --password-file.
    #[arg(long, value_name = "NAME", requires = "namespace", conflicts_with = "user")]
    pub credentials_secret: Option<String>,
    /// The certificate authority of the nodes, or their self-signed certificates, as a PEM file. CQL
    /// then uses TLS.
    #[arg(long, value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// The client certificate, as a PEM file, if the nodes ask for one.
    #[arg(long, value_name = "FILE", requires_all = ["ca", "key"])]
    pub cert: Option<PathBuf>,
    /// The key of the client certificate, as a PEM file.
    #[arg(long, value_name = "FILE", requires = "cert")]
    pub key: Option<PathBuf>,
    /// A file with the passphrase of that key, if it is encrypted.
    #[arg(long, value_name = "FILE", requires = "trust")]
    pub key_password_file: Option<PathBuf>,
    /// Accept every certificate that the authority has issued, whatever name it has.
    #[arg(long, requires = "trust", conflicts_with = "server_name")]
    pub skip_name_check: bool,
    /// The name in the certificates of the nodes, if these do not contain the addresses of the
    /// nodes.
    #[arg(long, value_name = "NAME", requires = "trust")]
    pub server_name: Option<String>,
    /// The CQL port of every node whose address has no port.
    #[arg(long, value_name = "PORT", default_value_t = CQL_PORT)]
    pub cql_port: u16,
    /// The port of the REST API on every node. The API is used only where it answers.
    #[arg(long, value_name = "PORT", default_value_t = 10000)]
    pub api_port: u16,
    /// How long one answer may take: seconds, or a duration such as 500ms, 30s or 1m.
    #[arg(long, value_name = "DURATION", default_value = "5", value_parser = seconds)]
    pub timeout: Duration,
    /// The time between two samples. A second sample is taken only if the first proves nothing.
    #[arg(long, value_name = "DURATION", default_value = "5", value_parser = seconds)]
    pub gap: Duration,
    /// Also write the facts to this file. It has names and addresses, but no password, no key and no
    /// user data.
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
    /// Read the facts from a file that --save has written, instead of from a cluster.
    #[arg(long, value_name = "FILE", conflicts_with = "save")]
    pub from: Option<PathBuf>,
    /// The format of the output.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
    /// Log each request and each remote command to standard error, without passwords and values.
    #[arg(short, long)]
    pub verbose: bool,
}

/// The address of a node: `db.example`, `10.0.0.1:9042`, `::1` or `[::1]:9042`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// A name or an IP address.
    pub name: String,
    /// The CQL port.
    pub port: Option<u16>,
}

impl FromStr for Host {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, port) = match text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            Some((name, "")) => (name, None),
            Some((name, port)) => (name, Some(port.strip_prefix(':').unwrap_or_default())),
            None if text.parse::<Ipv6Addr>().is_ok() => (text, None),
            None => text.split_once(':').map_or((text, None), |(name, port)| (name, Some(port))),
        };
        let is_name =
            |letter: char| letter.is_ascii_alphanumeric() || ['.', '-', '_'].contains(&letter);
        let is_host =
            name.parse::<Ipv6Addr>().is_ok() || (!name.is_empty() && name.chars().all(is_name));
        let port = port.map(|port| port.parse().ok().filter(|port| *port > 0));
        match port {
            _ if !is_host => Err("give a host name or an IP address; if an IPv6 address has a \
                                  port, write [ADDRESS]:PORT"
                .into()),
            Some(None) => Err("the port after ':' must be a number from 1 to 65535".into()),
            port => Ok(Self { name: name.to_owned(), port: port.flatten() }),
        }
    }
}

/// Reads one entry of a list of hosts. A blank entry, as after a comma at the end, gets an empty
/// name, which stands for no host.
fn listed_host(text: &str) -> Result<Host, String> {
    match text.trim() {
        "" => Ok(Host { name: String::new(), port: None }),
        host => host.parse(),
    }
}

pub(crate) fn seconds(text: &str) -> Result<Duration, String> {
    let number = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let with_unit = text.parse::<kube::core::Duration>().ok().filter(|it| !it.is_negative());
    let time = number.or(with_unit.map(Duration::from)).filter(|time| !time.is_zero());
    match time {
        Some(time) if time <= DURATION_MAX => Ok(time),
        Some(_) => {
            Err(format!("give at most {}h, which is ten years", DURATION_MAX.as_secs() / 3600))
        }
        None => Err("give a number of seconds above 0, or a duration such as 30s".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_positive() {
        assert_eq!(seconds("0.5"), Ok(Duration::from_millis(500)));
        assert!(
            ["0", "0s", "-3s", "soon", "1e19", "87601h", "99999999999999999999h"]
                .iter()
                .all(|text| seconds(text).is_err())
        );
    }

    #[test]
    fn host_addresses_are_parsed_with_and_without_ports() {
        let host = |name: &str, port| Ok(Host { name: name.into(), port });
        for (text, expected) in [
            ("db.example", host("db.example", None)),
            ("10.0.0.1", host("10.0.0.1", None)),
            ("10.0.0.1:19042", host("10.0.0.1", Some(19042))),
            ("::1", host("::1", None)),
            ("[::1]", host("::1", None)),
            ("[fe80::2]:9042", host("fe80::2", Some(9042))),
        ] {
            assert_eq!(text.parse::<Host>(), expected, "{text}");
        }
        for text in [
            "",
            ":9042",
            "db:",
            "db:0",
            "db:70000",
            "[::1",
            "[::1]9042",
            "http://db",
            "a b",
            "::1::2",
        ] {
            assert!(text.parse::<Host>().is_err(), "{text}");
        }
    }
}
