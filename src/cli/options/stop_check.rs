//! The options of the pre-stop check.

use super::values::time;
use crate::crd::Consistency;
use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use std::time::Duration;

/// The options of both questions.
#[derive(Args, Debug)]
pub(crate) struct StopCheckOptions {
    /// Ask again until the answer is yes, for at most this time.
    #[arg(long, value_name = "DURATION", value_parser = time)]
    pub wait: Option<Duration>,
    /// The consistency levels that must keep working.
    #[arg(long, value_name = "LEVEL", value_delimiter = ',', ignore_case = true)]
    #[arg(default_value = "QUORUM,LOCAL_QUORUM", value_parser = levels())]
    pub consistency: Vec<Consistency>,
    /// A keyspace that may become unavailable, such as one with a single replica. Can be given
    /// several times.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub ignore_keyspace: Vec<String>,
}

fn levels() -> impl TypedValueParser<Value = Consistency> {
    PossibleValuesParser::new(Consistency::ALL.map(Consistency::name)).map(|name| {
        let mut all = Consistency::ALL.into_iter();
        all.find(|level| level.name().eq_ignore_ascii_case(&name)).unwrap_or(Consistency::Quorum)
    })
}
