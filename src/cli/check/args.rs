//! The arguments of `check` and `recovery-plan`.

use crate::cli::{connection::args::CheckArguments, options::recover::Lost};
use clap::{ArgMatches, Args, FromArgMatches};
use uuid::Uuid;

/// Arguments of `recovery-plan`.
#[derive(Debug)]
pub struct RecoveryPlanArguments {
    /// How to reach the nodes.
    pub cluster: CheckArguments,
    /// The hosts of all options `--lost`.
    pub lost: Option<Lost>,
    /// Whether the user vouches that these hosts are down.
    pub assume_down: bool,
    /// The lost hosts that get a new node in any case.
    pub replace_host: Vec<Uuid>,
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
    /// several times. A node is permanently lost if its disk or its server is gone. Without this
    /// option, the command lists the members that do not answer.
    #[arg(long, visible_alias = "confirm-dead", value_name = "HOST_ID")]
    lost: Vec<Lost>,
    /// If no survivor's view can be read: you confirm that `nodetool status` on every survivor shows the
    /// lost nodes down. If one of them lives, the plan splits the cluster.
    #[arg(long)]
    assume_down: bool,
    /// A lost host that gets a new node, even if the cluster could do without it.
    #[arg(long, value_name = "HOST_ID", value_delimiter = ',')]
    replace_host: Vec<Uuid>,
}

impl FromArgMatches for RecoveryPlanArguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let TypedRecoveryPlan { cluster, lost, assume_down, replace_host } =
            TypedRecoveryPlan::from_arg_matches(matches)?;
        Ok(Self {
            cluster,
            assume_down,
            replace_host,
            lost: lost.into_iter().reduce(|all, more| Lost(&all.0 | &more.0)),
        })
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
