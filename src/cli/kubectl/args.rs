//! The command line of the plugin.

use super::explain::DIALECTS;
use crate::{
    cli::{
        consent::Consent,
        health::args::{
            HEALTH_EXIT_CODES, HealthOptions, Remove, STOP_CHECK_EXIT_CODES, Stop, formats,
        },
        help,
        options::recover::risks,
        snapshot::args::SnapshotTarget,
        terminal::{Output, WIDTH},
    },
    crd::Dialect,
};
use clap::{
    Args, Parser, Subcommand, ValueEnum,
    builder::{PossibleValuesParser, TypedValueParser as _},
};
use std::{path::PathBuf, time::Duration};

/// Exit code: something failed, such as a request to the API server.
pub const FAILED: u8 = 1;
/// Exit code: the command makes no sense now, or was not confirmed. Nothing was changed.
pub const REFUSED: u8 = 3;

const EXIT_CODES: &str = "Exit code:
  0  done, or nothing had to be changed
  1  something failed, such as a request to the API server
  2  the arguments are wrong
  3  the command does not apply now, or was not confirmed; nothing was changed";

/// Follow and steer the upgrades of group0 in a Kubernetes cluster.
#[derive(Parser, Debug)]
#[command(name = "kubectl-group0", version = env!("FULL_VERSION"), after_help = EXIT_CODES, max_term_width = WIDTH)]
#[command(mut_subcommands = help::of_plugin, mut_args = |it| it.help_heading("Kubernetes"))]
pub struct Plugin {
    /// Where the upgrade is.
    #[command(flatten)]
    pub place: Place,
    /// The subcommand to run.
    #[command(subcommand)]
    pub command: PluginCommand,
}

/// Flags with the meaning that they have for kubectl.
#[derive(Args, Clone, Debug, Default)]
pub struct Place {
    /// The namespace. The default is that of the context.
    #[arg(short, long, global = true, value_name = "NAME")]
    pub namespace: Option<String>,
    /// The context of the kubeconfig.
    #[arg(long, global = true, value_name = "NAME")]
    pub context: Option<String>,
    /// The kubeconfig. The default is KUBECONFIG, or else ~/.kube/config.
    #[arg(long, global = true, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
    /// The user to act as.
    #[arg(long = "as", global = true, value_name = "USER")]
    pub as_user: Option<String>,
    /// A group to act as. Can be given several times.
    #[arg(long = "as-group", global = true, value_name = "GROUP", requires = "as_user")]
    pub as_groups: Vec<String>,
}

/// The commands of the plugin.
#[derive(Subcommand, Debug)]
pub enum PluginCommand {
    /// Show what an upgrade does, what it waits for and what to do.
    Status(StatusArguments),
    /// Show the steps to come, and the plan of a recovery if there is one.
    Plan(Target),
    /// Approve the run before its point of no return, or the plan of a recovery.
    Approve(ApproveArguments),
    /// Stop before the next action. The operator keeps watching.
    Pause(ChangeArguments),
    /// Continue a paused upgrade.
    Resume(ChangeArguments),
    /// Cancel a run before its point of no return. The operator rolls group0-node back, but not ScyllaDB.
    Cancel(ChangeArguments),
    /// Begin again after a run was cancelled, or after its first restarted pod has failed.
    Retry(ChangeArguments),
    /// Recover a cluster that has permanently lost a node, or its majority.
    Recover(RecoverArguments),
    /// Let the node of a pod leave its cluster, before you scale down.
    Decommission(DecommissionArguments),
    /// Save the rows of a ScyllaDB cluster in a folder and load them, or list and delete snapshots.
    Snapshot(SnapshotTarget),
    /// Declare that a host is permanently lost, so that the operator plans its removal or replacement.
    ConfirmDead(ConfirmDeadArguments),
    /// Withdraw the declaration that a host is permanently lost.
    ConfirmAlive(ConfirmAliveArguments),
    /// Let a run continue for some time although a preflight check fails.
    Override(OverrideArguments),
    /// Check whether a cluster is ready: for its upgrade, or for ScyllaDB its next release.
    Check(CheckTarget),
    /// Show whether group 0 is healthy, and what blocks it.
    Health(HealthTarget),
    /// Say whether pods may be stopped now.
    OkToStop(StopTarget),
    /// Say whether a host may be removed from its cluster now.
    OkToRemove(RemoveTarget),
    /// Explain a reason, a preflight check or a class of stalls with the pages of the manual.
    Explain(ExplainArguments),
    /// Write an archive for a bug report: the cluster's objects and logs, filtered.
    Report(ReportArguments),
    /// Print the script that completes commands and names in a shell.
    Completion(CompletionArguments),
}

/// The upgrade that a command is about.
#[derive(Args, Clone, Debug, Default)]
pub struct Target {
    /// The Group0Upgrade. It may be left out if the namespace has only one.
    pub name: Option<String>,
}

/// The format of a status.
#[derive(ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "their names say it all")]
pub enum Format {
    Text,
    Json,
    Yaml,
}

/// Arguments of `status`.
#[derive(Args, Debug)]
pub struct StatusArguments {
    /// The upgrade.
    #[command(flatten)]
    pub target: Target,
    /// Show every change until the upgrade is deleted or you press Ctrl-C.
    #[arg(short, long)]
    pub watch: bool,
    /// List the upgrades of all namespaces.
    #[arg(short = 'A', long, conflicts_with_all = ["name", "watch"])]
    pub all_namespaces: bool,
    /// The format of the output.
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    pub output: Format,
}

/// Arguments of a command that changes an upgrade.
#[derive(Args, Clone, Debug, Default)]
pub struct ChangeArguments {
    /// The upgrade.
    #[command(flatten)]
    pub target: Target,
    /// Only show what would be changed and what would follow.
    #[arg(long)]
    pub dry_run: bool,
}

/// Arguments of `recover`.
#[derive(Args, Debug)]
#[command(after_help = "Exit code:
  0  the cluster is recovered, or has its majority
  1  a request or a step has failed, or the cluster is not fully restored at the end
  2  the arguments are wrong
  3  the recovery is refused, was not confirmed, or waits for a command of yours")]
#[command(mut_arg("yes", |yes| yes.requires("lost")), mut_arg("confirm", |name| name.requires("lost")))]
pub struct RecoverArguments {
    /// The Group0Upgrade. If there is none: the ScyllaCluster, or the StatefulSets with commas. It may be left out
    /// if the namespace has only one.
    pub(super) name: Option<String>,
    /// The lost pods, or their host ids. A pod must mean one host. Without a majority, the default is all that the survivors see down.
    #[arg(long, value_name = "POD", value_delimiter = ',')]
    pub(super) lost: Vec<String>,
    #[command(flatten)]
    pub(super) consent: Consent,
    /// Remove the lost nodes, and keep their PVCs. This works before 2025.2, and while the topology is on gossip.
    #[arg(long)]
    pub(super) shrink: bool,
    /// Only show the plan, or what forbids it. This stores nothing, and needs no operator.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Continue despite a risk that a refusal has named.
    #[arg(long, value_name = "RISK", value_delimiter = ',', value_parser = risks())]
    pub(super) accept: Vec<String>,
    /// Let the survivors rejoin with this release, whose image you have committed. ScyllaDB does not
    /// document this procedure, so it needs --accept undocumented.
    #[arg(long, value_name = "RELEASE")]
    pub(super) to: Option<crate::stored::request::Target>,
    /// A Secret with the keys username and password of a superuser.
    #[arg(long, value_name = "NAME")]
    pub(super) credentials_secret: Option<String>,
    /// A Secret for TLS, as in spec.clusterRef.tlsSecretRef.
    #[arg(long, value_name = "NAME")]
    pub(super) tls_secret: Option<String>,
    /// A ConfigMap with the certificate authority of the nodes.
    #[arg(long, value_name = "NAME")]
    pub(super) ca_config_map: Option<String>,
    /// The port of CQL, if it is not 9042.
    #[arg(long, value_name = "PORT")]
    pub(super) cql_port: Option<u16>,
}

/// Arguments of `decommission`.
#[derive(Args, Debug)]
#[command(after_help = "After an interruption, run the same command again.

Exit code:
  0  the node has left
  1  a request has failed, or the node has not left
  2  the arguments are wrong
  3  the node may not leave now, or that was not confirmed; nothing was changed")]
pub struct DecommissionArguments {
    /// The pod. It must be the last one of its StatefulSet that has a member.
    pub(super) pod: String,
    /// The Group0Upgrade with the credentials and the certificates, if the namespace has several.
    #[arg(long, value_name = "NAME")]
    pub(super) upgrade: Option<String>,
    /// Only check whether the node may leave.
    #[arg(long)]
    pub(super) dry_run: bool,
    #[command(flatten)]
    pub(super) consent: Consent,
}

/// Arguments of `approve`.
#[derive(Args, Debug)]
pub struct ApproveArguments {
    /// The upgrade, and whether to change it.
    #[command(flatten)]
    pub change: ChangeArguments,
    /// The answer to the question.
    #[command(flatten)]
    pub consent: Consent,
}

/// Arguments of `confirm-dead`.
#[derive(Args, Debug)]
pub struct ConfirmDeadArguments {
    /// The host id, or the name of the pod in which the host ran.
    pub host: String,
    /// The upgrade, and whether to change it.
    #[command(flatten)]
    pub change: ChangeArguments,
    /// Why the host will never come back.
    #[arg(long, value_name = "TEXT", value_parser = reason)]
    pub reason: String,
    /// The answer to the question.
    #[command(flatten)]
    pub consent: Consent,
}

/// Arguments of `confirm-alive`.
#[derive(Args, Debug)]
pub struct ConfirmAliveArguments {
    /// The host id, or the name of the pod in which the host runs or ran.
    pub host: String,
    /// The upgrade, and whether to change it.
    #[command(flatten)]
    pub change: ChangeArguments,
}

/// Arguments of `override`.
#[derive(Args, Debug)]
pub struct OverrideArguments {
    /// The preflight check.
    pub guard: String,
    /// The upgrade, and whether to change it.
    #[command(flatten)]
    pub change: ChangeArguments,
    /// How long the override is valid, such as 30m or 2h.
    #[arg(long = "for", value_name = "DURATION", value_parser = duration)]
    pub valid_for: Duration,
    /// Why the upgrade may continue although the preflight check fails.
    #[arg(long, value_name = "TEXT", value_parser = reason)]
    pub reason: String,
}

/// Arguments of `check`.
#[derive(Args, Debug)]
#[command(after_help = "Exit code: 0 if nothing is left to do, 1 if something must be done \
                        first, 2 if the check failed or readiness is unknown.")]
pub struct CheckTarget {
    /// The upgrade. Without any in the namespace, its ScyllaDB clusters are checked.
    #[command(flatten)]
    pub target: Target,
}

/// Arguments of `health`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = HEALTH_EXIT_CODES)]
pub struct HealthTarget {
    #[command(flatten)]
    pub(super) target: Target,
    #[command(flatten)]
    pub(super) options: HealthOptions,
    /// Also write the facts to this file. It has no password, no key and no user data.
    #[arg(long, value_name = "FILE")]
    pub(super) save: Option<PathBuf>,
    /// Read the facts from a file that --save has written, instead of from a cluster.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["save", "name"])]
    pub(super) from: Option<PathBuf>,
    /// The format of the output.
    #[arg(short, long, default_value = "text", value_parser = formats())]
    pub(super) output: Output,
}

/// Arguments of `ok-to-stop`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = STOP_CHECK_EXIT_CODES)]
pub struct StopTarget {
    #[command(flatten)]
    pub(super) stop: Stop,
    #[command(flatten)]
    pub(super) about: StopCheckTarget,
}

/// Arguments of `ok-to-remove`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = STOP_CHECK_EXIT_CODES)]
pub struct RemoveTarget {
    #[command(flatten)]
    pub(super) remove: Remove,
    #[command(flatten)]
    pub(super) about: StopCheckTarget,
}

/// The cluster of a question, and the format of its answer.
#[derive(Args, Debug)]
pub(super) struct StopCheckTarget {
    /// The Group0Upgrade with the credentials and the certificates, if the namespace has several.
    #[arg(long, value_name = "NAME")]
    pub upgrade: Option<String>,
    /// The format of the output.
    #[arg(short, long, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

/// Arguments of `explain`.
#[derive(Args, Debug)]
pub struct ExplainArguments {
    /// A command, a finding, a reason, a preflight check, a stall class, a recovery step or a page of the manual. If omitted, all
    /// topics are listed.
    pub topic: Option<String>,
    /// The software of the nodes, for a topic that means different things for each.
    #[arg(long, value_name = "NAME", ignore_case = true,
          value_parser = PossibleValuesParser::new(DIALECTS.map(|it| it.1)).map(|it| dialect(&it)))]
    pub dialect: Option<Dialect>,
}

/// Arguments of `report`.
#[derive(Args, Debug)]
pub struct ReportArguments {
    /// The upgrade.
    #[command(flatten)]
    pub target: Target,
    /// The file to write, which must not exist. The default is a name with the time.
    #[arg(short, long, value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// The namespace of the operator. The default is every namespace that you may read.
    #[arg(long, value_name = "NAME")]
    pub operator_namespace: Option<String>,
    /// Only list what would be written.
    #[arg(long)]
    pub dry_run: bool,
}

/// Arguments of `completion`.
#[derive(Args, Debug)]
pub struct CompletionArguments {
    /// The shell.
    #[arg(value_enum)]
    pub shell: Shell,
}

/// A shell that can complete commands.
#[derive(ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "their names say it all")]
pub enum Shell {
    Bash,
    Zsh,
    Fish,
}

/// The most characters of a reason, as in the CRD.
const MAX_REASON_CHARS: usize = 1024;

fn reason(text: &str) -> Result<String, String> {
    let length = text.trim().chars().count();
    if (1..=MAX_REASON_CHARS).contains(&length) {
        return Ok(text.trim().to_owned());
    }
    Err(format!("give a reason of 1 to {MAX_REASON_CHARS} characters"))
}

fn dialect(name: &str) -> Dialect {
    let named = DIALECTS.iter().find(|(_, value)| name.eq_ignore_ascii_case(value));
    named.map_or_default(|(dialect, _)| *dialect)
}

fn duration(text: &str) -> Result<Duration, String> {
    let parsed = text.parse::<kube::core::Duration>().ok().filter(|it| !it.is_negative());
    let parsed = parsed
        .map(Duration::from)
        .filter(|it| (Duration::from_secs(1)..=crate::crd::DURATION_MAX).contains(it));
    parsed.ok_or_else(|| "give a duration between a second and ten years, such as 30m or 2h".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory as _;

    #[test]
    fn the_command_line_is_consistent() {
        Plugin::command().debug_assert();
    }

    #[test]
    fn a_duration_has_a_unit_and_is_positive() {
        assert_eq!(duration("1h30m"), Ok(Duration::from_mins(90)));
        for text in ["", "1", "-1h", "0s", "soon"] {
            assert!(duration(text).is_err(), "{text}");
        }
    }
}
