//! The command line.

use super::{
    check::args::RecoveryPlanArguments,
    connection::args::CheckArguments,
    health::args::{HealthArguments, RemoveArguments, StopArguments},
    help,
    kubectl::args::{ExplainArguments, Plugin},
    local::args::LocalCommand,
    options::{recover::RecoverArguments, roll::RollArguments, upgrade::UpgradeArguments},
    snapshot::args::SnapshotArguments,
    terminal::{WIDTH, text_width, wrapped},
};
use crate::{kubernetes::RunArguments, text::manual};
use clap::{Args, Parser, Subcommand};
use std::path::PathBuf;

/// The headings of `--help`, each with its commands.
const GROUPS: [(&str, &[&str]); 5] = [
    ("See the health of group 0", &["health", "ok-to-stop", "ok-to-remove", "explain"]),
    ("Upgrade to Raft, and to the next release", &["upgrade", "check", "roll"]),
    ("Recover a lost majority", &["recover", "recovery-plan", "snapshot"]),
    ("In Kubernetes", &["kubectl", "run", "crd"]),
    ("With group0-node", &["local"]),
];

/// Returns the layout of `--help`. clap has no headings for commands.
fn overview() -> String {
    let all = Command::augment_subcommands(clap::Command::new(""));
    let mut text = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        text.extend(["\n", heading, ":\n"]);
        for command in names.iter().filter_map(|name| all.find_subcommand(name)) {
            let about = command.get_about().map_or_default(ToString::to_string);
            text += &wrapped(
                &about,
                &format!("  {:15}", command.get_name()),
                &" ".repeat(17),
                text_width(),
            );
        }
    }
    text + "\nOptions:\n{options}\n\nExit codes: group0-operator explain operator/exit-codes\n"
}

/// Upgrades a live ScyllaDB cluster from gossip to Raft ("group 0"). Says whether group 0 is healthy, and
/// which node may stop. Recovers a cluster that has permanently lost its majority.
#[derive(Parser, Debug)]
#[command(name = "group0-operator", version = env!("FULL_VERSION"), help_template = overview(), max_term_width = WIDTH)]
#[command(mut_subcommands = help::of_operator)]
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
    /// Show the manual on a finding, a command or a page.
    Explain(ExplainArguments),
    /// Show whether group 0 is healthy, and what blocks it. Changes nothing.
    Health(HealthArguments),
    /// Follow and steer the Group0Upgrades of a Kubernetes cluster. The same as `kubectl group0`.
    Kubectl(Plugin),
    /// Perform a Group0Upgrade on node processes of this computer.
    Local(LocalCommand),
    /// Say whether a host may be removed from its cluster now. Changes nothing.
    OkToRemove(RemoveArguments),
    /// Say whether nodes may be stopped now. Changes nothing.
    OkToStop(StopArguments),
    /// Recover a ScyllaDB cluster on servers that has permanently lost a node, or its majority.
    Recover(RecoverArguments),
    /// Print the commands of a recovery by hand, for a cluster that `recover` cannot reach. Changes nothing.
    RecoveryPlan(RecoveryPlanArguments),
    /// Restart the nodes of a ScyllaDB cluster on servers, and keep every quorum.
    Roll(RollArguments),
    /// Perform the Group0Upgrades of a Kubernetes cluster, from a pod or with KUBECONFIG.
    Run(RunArguments),
    /// Save the rows of a ScyllaDB cluster in a folder and load them, or list and delete snapshots.
    Snapshot(SnapshotArguments),
    /// Upgrade a ScyllaDB cluster on servers from gossip to Raft, and to its next release.
    Upgrade(UpgradeArguments),
    /// Write the man pages and the completions, for `make install`.
    #[command(hide = true)]
    Generate {
        /// The folder `share` of a prefix.
        share: PathBuf,
    },
}

/// Arguments of `crd`.
#[derive(Args, Debug)]
pub struct CrdArguments {
    /// Write group0upgrades.yaml into this folder instead of printing it.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::connection::args::Host;
    use std::time::Duration;
    use uuid::Uuid;

    #[test]
    fn the_help_lists_each_command() {
        let (all, help) = (Command::augment_subcommands(clap::Command::new("")), overview());
        for command in all.get_subcommands().filter(|it| !it.is_hide_set()) {
            assert!(help.contains(&format!("\n  {} ", command.get_name())), "{command}");
        }
    }

    #[test]
    fn lists_and_durations_are_read_as_people_type_them() {
        let [first, second] = [1, 2].map(|host| Uuid::from_u128(host).to_string());
        let words =
            ["--hosts", "a, b:1,", "--timeout", "1m30s", "--lost", &first, "--lost", &second];
        let parsed = Arguments::parse_from(["operator", "recovery-plan"].into_iter().chain(words));
        let Command::RecoveryPlan(RecoveryPlanArguments { cluster, lost, .. }) = parsed.command
        else {
            panic!("another command")
        };
        assert_eq!(cluster.hosts[1], Host { name: "b".into(), port: Some(1) });
        assert_eq!((cluster.timeout, lost.unwrap().0.len()), (Duration::from_secs(90), 2));
    }
}
