//! The command line.

use crate::{kubectl::args::Plugin, local::Subnet, manual};
use clap::{ArgGroup, ArgMatches, Args, FromArgMatches, Parser, Subcommand, ValueEnum};
use std::{
    collections::BTreeSet,
    net::{Ipv6Addr, SocketAddr},
    path::PathBuf,
    str::FromStr,
    time::Duration,
};
use uuid::Uuid;

/// The port of CQL, unless a node is configured otherwise.
pub(crate) const CQL_PORT: u16 = 9042;

/// Moves the schema of a live cluster from gossip to Raft (group 0), without downtime.
#[derive(Parser, Debug)]
#[command(name = "group0-operator", version)]
pub struct Arguments {
    /// A URL template for the pages of the manual, in which {page} stands for a page's path. If it
    /// is set, status messages link to these pages instead of only naming them.
    #[arg(long, env = "GROUP0_DOCS_URL", value_name = "URL", value_parser = manual::parse_url)]
    pub docs_url: Option<String>,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// The command to run.
#[derive(Subcommand, Debug)]
pub enum Command {
    /// Check whether a ScyllaDB cluster is ready for its next release. Changes nothing.
    Check(CheckArguments),
    /// Print the CustomResourceDefinition, or write it into a folder.
    Crd(CrdArguments),
    /// Follow and steer the Group0Upgrades of a Kubernetes cluster. The same as `kubectl group0`.
    Kubectl(Plugin),
    /// Perform a Group0Upgrade on node processes of this machine.
    Local(LocalCommand),
    /// Print how to recover a ScyllaDB cluster that has permanently lost the majority of its
    /// voters. Changes nothing.
    RecoveryPlan(RecoveryPlanArguments),
    /// Perform the Group0Upgrades of a Kubernetes cluster, from a pod or with KUBECONFIG.
    Run(RunArguments),
}

/// Arguments of `run`.
#[derive(Args, Debug)]
pub struct RunArguments {
    /// A namespace whose upgrades are performed. Can be given several times. The default is all
    /// namespaces.
    #[arg(long = "namespace", value_name = "NAME")]
    pub namespaces: Vec<String>,
    /// The Lease by which several processes elect a leader.
    #[arg(long, default_value = "group0-operator", value_name = "NAME")]
    pub lease: String,
    /// The namespace of the Lease. The default is the namespace of this process.
    #[arg(long, env = "POD_NAMESPACE", value_name = "NAME")]
    pub lease_namespace: Option<String>,
    /// The name of this process in the Lease. The default is a unique name.
    #[arg(long, env = "POD_NAME", value_name = "NAME")]
    pub identity: Option<String>,
    /// The address that serves /live, /ready and /metrics.
    #[arg(long, default_value = "0.0.0.0:8080", value_name = "ADDRESS")]
    pub http_address: SocketAddr,
}

/// Arguments of `crd`.
#[derive(Args, Debug)]
pub struct CrdArguments {
    /// Write group0upgrades.yaml into this folder instead of printing it.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// `local`, or `local set`.
#[derive(Args, Debug)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct LocalCommand {
    /// A subcommand other than the upgrade.
    #[command(subcommand)]
    pub other: Option<LocalOther>,
    /// The arguments of the upgrade.
    #[command(flatten)]
    pub perform: Option<LocalArguments>,
}

/// The subcommands of `local`.
#[derive(Subcommand, Debug)]
pub enum LocalOther {
    /// Change a field of spec in the file. A `local` command that runs with this file applies the
    /// change at once.
    Set(SetArguments),
}

/// Arguments of `local set`.
#[derive(Args, Debug)]
pub struct SetArguments {
    /// The file with the Group0Upgrade.
    #[arg(short, long, value_name = "FILE")]
    pub file: PathBuf,
    /// The field: paused, dryRun, cancel, mode, approvedRunID, recovery.mode or
    /// recovery.approvedPlanHash.
    pub field: String,
    /// The new value.
    pub value: String,
}

/// The format of the output.
#[derive(ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// For people: a table, or lines.
    Text,
    /// For programs: JSON. `local` prints the whole status on one line whenever it changes.
    Json,
}

/// Arguments of `local`.
#[derive(Args, Debug)]
pub struct LocalArguments {
    /// The file with the Group0Upgrade. It may be edited while the upgrade runs.
    #[arg(short, long, value_name = "FILE")]
    pub file: PathBuf,
    /// The folder of the cluster. New nodes are started there without the Raft flag
    /// (consistent_cluster_management). Nodes that already run are used as they are.
    #[arg(long, value_name = "DIR")]
    pub dir: PathBuf,
    /// The number of nodes. The default is 3, or as many as the folder has.
    #[arg(long, value_name = "N")]
    pub nodes: Option<u32>,
    /// The path of the node's program. The default is group0-node beside this program.
    #[arg(long, value_name = "PATH")]
    pub node_binary: Option<PathBuf>,
    /// The subnet of the nodes, which listen on 127.a.b.1, .2 and so on. The default is a free
    /// subnet.
    #[arg(long, value_name = "127.a.b")]
    pub subnet: Option<Subnet>,
    /// Leave the nodes running when the upgrade is complete.
    #[arg(long)]
    pub keep_running: bool,
    /// A configuration key for new nodes, such as failure_detector_timeout_in_ms=4000. Can be given
    /// several times.
    #[arg(long = "node-setting", value_name = "KEY=VALUE", value_parser = setting)]
    pub node_settings: Vec<(String, String)>,
    /// The format in which progress is shown.
    #[arg(long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
    /// Keep watching after the upgrade is complete, until SIGINT or SIGTERM.
    #[arg(long)]
    pub stay: bool,
}

fn setting(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').ok_or_else(|| format!("'{text}' is not KEY=VALUE"))?;
    Ok((key.to_owned(), value.to_owned()))
}

/// Arguments of `check`.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("cluster").required(true).args(["hosts", "namespace"]))]
#[command(group = ArgGroup::new("trust").multiple(true).args(["ca", "cqlshrc"]))]
#[command(
    after_help = "Exit code: 0 if nothing is left to do on the cluster's current ScyllaDB release, \
                  1 if work remains on that release, 2 if the check failed or readiness is \
                  unknown."
)]
pub struct CheckArguments {
    /// The address of one node, through which the others are found. Several addresses, separated by
    /// commas, are all asked: give every node that is reached by another address or port than the
    /// one that it announces.
    #[arg(long, value_name = "ADDRESS[:PORT]", value_delimiter = ',', value_parser = listed_host)]
    pub hosts: Vec<Host>,
    /// Check the databases in the StatefulSets of this Kubernetes namespace instead, through
    /// port-forwards.
    #[arg(short, long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// The context of the kubeconfig, as for kubectl.
    #[arg(long, value_name = "NAME", requires = "namespace")]
    pub context: Option<String>,
    /// The kubeconfig. The default is KUBECONFIG, or else ~/.kube/config.
    #[arg(long, value_name = "FILE", requires = "namespace")]
    pub kubeconfig: Option<PathBuf>,
    /// The Kubernetes user to act as.
    #[arg(long = "as", value_name = "USER", requires = "namespace")]
    pub as_user: Option<String>,
    /// A Kubernetes group to act as. Can be given several times.
    #[arg(long = "as-group", value_name = "GROUP", requires = "as_user")]
    pub as_groups: Vec<String>,
    /// The settings of cqlsh, for the login, the certificates and the port. Other options win.
    /// ~/.cassandra/cqlshrc is tried if no node can be read without it.
    #[arg(long, value_name = "FILE")]
    pub cqlshrc: Option<PathBuf>,
    /// The role to log in with. It needs SELECT on the keyspace system.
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
    /// The format of the output.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

/// Arguments of `recovery-plan`.
#[derive(Debug)]
pub struct RecoveryPlanArguments {
    /// How to reach the nodes.
    pub cluster: CheckArguments,
    /// The hosts of all options `--lost`.
    pub lost: Option<Lost>,
}

/// The same as they are typed, where `--lost` may be repeated.
#[derive(Args)]
#[command(
    about = None,
    long_about = None,
    after_help = "Unless the printed plan says otherwise, run this command again after each step \
                  of the plan. The command marks the steps that are done.\n\nExit code: 0 if there \
                  is a plan, 1 if no recovery is needed, 2 if a safety check refuses the recovery."
)]
struct TypedRecoveryPlan {
    #[command(flatten)]
    cluster: CheckArguments,
    /// The host ids of the permanently lost nodes, separated by commas, or `none`. Can be given
    /// several times. A node is permanently lost if its disk or its machine is gone. Without this
    /// option, the command lists the members that do not answer.
    #[arg(long, value_name = "HOST_ID")]
    lost: Vec<Lost>,
}

impl FromArgMatches for RecoveryPlanArguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let TypedRecoveryPlan { cluster, lost } = TypedRecoveryPlan::from_arg_matches(matches)?;
        Ok(Self { cluster, lost: lost.into_iter().reduce(|all, more| Lost(&all.0 | &more.0)) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|new| *self = new)
    }
}

impl Args for RecoveryPlanArguments {
    fn augment_args(command: clap::Command) -> clap::Command {
        TypedRecoveryPlan::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        TypedRecoveryPlan::augment_args_for_update(command)
    }
}

/// The nodes that a person has declared lost. Can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lost(pub BTreeSet<Uuid>);

impl FromStr for Lost {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "none" {
            return Ok(Self::default());
        }
        let ids = text.split(',').map(str::trim).filter(|id| !id.is_empty());
        let ids = ids.map(|id| id.parse().map_err(|_| format!("'{id}' is no host id")));
        ids.collect::<Result<_, _>>().map(Self)
    }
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

fn seconds(text: &str) -> Result<Duration, String> {
    let number = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    let with_unit = text.parse::<kube::core::Duration>().ok().filter(|it| !it.is_negative());
    let time = number.or(with_unit.map(Duration::from)).filter(|time| !time.is_zero());
    time.ok_or_else(|| "give a number of seconds above 0, or a duration such as 30s".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_and_durations_are_read_as_people_type_them() {
        let [first, second] = [1, 2].map(|host| Uuid::from_u128(host).to_string());
        let words =
            ["--hosts", "a, b:1,", "--timeout", "1m30s", "--lost", &first, "--lost", &second];
        let parsed = Arguments::parse_from(["operator", "recovery-plan"].into_iter().chain(words));
        let Command::RecoveryPlan(RecoveryPlanArguments { cluster, lost }) = parsed.command else {
            panic!("another command")
        };
        assert_eq!(cluster.hosts[1], Host { name: "b".into(), port: Some(1) });
        assert_eq!((cluster.timeout, lost.unwrap().0.len()), (Duration::from_secs(90), 2));
        assert_eq!(seconds("0.5"), Ok(Duration::from_millis(500)));
        assert!(["0", "0s", "-3s", "soon"].iter().all(|text| seconds(text).is_err()));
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
