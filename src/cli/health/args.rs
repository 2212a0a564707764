//! The arguments of `health`, `ok-to-stop` and `ok-to-remove`.

use crate::{
    cli::{
        connection::args::CheckArguments,
        options::{
            stop_check::StopCheckOptions,
            values::{code, time},
        },
        terminal::Output,
    },
    plan::finding::{Code, Severity},
};
use clap::{
    ArgGroup, Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use k8s_openapi::jiff::SignedDuration;
use std::time::Duration;

pub(crate) const HEALTH_EXIT_CODES: &str =
    "Exit code: 0 if there is no problem, 1 if there is one, 2 if the command cannot tell.";

pub(crate) const STOP_CHECK_EXIT_CODES: &str = "Exit code: 0 for yes, 1 for no, 2 for wrong \
                                          arguments. Unknown is no.\n\nA yes locks nothing: \
                                          another node can fail, or somebody else can stop one, a \
                                          moment later.";

/// Arguments of `health`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = HEALTH_EXIT_CODES)]
#[command(mut_arg("output", |it| it.value_parser(formats())))]
pub struct HealthArguments {
    #[command(flatten)]
    pub(super) cluster: CheckArguments,
    #[command(flatten)]
    pub(super) options: HealthOptions,
}

/// The options that `health` has in the plugin, too.
#[derive(Args, Debug)]
pub(crate) struct HealthOptions {
    /// The least severity that gives exit code 1.
    #[arg(long, value_name = "SEVERITY", default_value = "problem", value_parser = severities())]
    pub fail_on: Severity,
    /// Findings with these codes are shown, but do not count. Can be given several times.
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code)]
    pub ignore: Vec<Code>,
    /// An operation that stands still for this time is a problem.
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = time)]
    pub stuck_after: Duration,
    /// Read the cluster again and again, until you press Ctrl-C.
    #[arg(short, long, conflicts_with = "from")]
    pub watch: bool,
}

impl HealthOptions {
    pub fn stuck_after(&self) -> SignedDuration {
        self.stuck_after.try_into().unwrap_or(SignedDuration::MAX)
    }
}

/// Arguments of `ok-to-stop`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = STOP_CHECK_EXIT_CODES)]
pub struct StopArguments {
    #[command(flatten)]
    pub(super) stop: Stop,
    #[command(flatten)]
    pub(super) cluster: CheckArguments,
}

/// The nodes that are to stop together.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("stopped").required(true).multiple(true).args(["nodes", "rack", "data_center"]))]
pub(crate) struct Stop {
    /// Addresses, names, pods or host ids.
    #[arg(value_name = "NODE", value_delimiter = ',', conflicts_with_all = ["rack", "data_center"])]
    pub nodes: Vec<String>,
    /// All nodes of this rack. If several data centres have its name, give --data-center, too.
    #[arg(long, value_name = "NAME")]
    pub rack: Option<String>,
    /// All nodes of this data centre.
    #[arg(long, value_name = "NAME")]
    pub data_center: Option<String>,
    /// The code of a finding of these nodes that this restart fixes. Voters and replicas still count.
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = code)]
    pub allow: Vec<Code>,
    /// For pods: judge the stop as a part of a drain, which keeps the pod away from its Kubernetes node.
    #[arg(long)]
    pub drain: bool,
    #[command(flatten)]
    pub options: StopCheckOptions,
}

/// Arguments of `ok-to-remove`.
#[derive(Args, Debug)]
#[command(about = None, long_about = None, after_help = STOP_CHECK_EXIT_CODES)]
pub struct RemoveArguments {
    #[command(flatten)]
    pub(super) remove: Remove,
    #[command(flatten)]
    pub(super) cluster: CheckArguments,
}

/// The host that is to leave the cluster.
#[derive(Args, Debug)]
pub(crate) struct Remove {
    /// A host id, or the address, name or pod of its node.
    pub host: String,
    #[command(flatten)]
    pub options: StopCheckOptions,
}

pub(crate) fn formats() -> impl TypedValueParser<Value = Output> {
    PossibleValuesParser::new(["text", "json", "prometheus"]).map(|name| match &*name {
        "json" => Output::Json,
        "prometheus" => Output::Prometheus,
        _ => Output::Text,
    })
}

fn severities() -> impl TypedValueParser<Value = Severity> {
    let of = |name: String| if name == "risk" { Severity::Risk } else { Severity::Problem };
    PossibleValuesParser::new(["problem", "risk"]).map(of)
}
