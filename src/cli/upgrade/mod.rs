//! `upgrade` takes a ScyllaDB cluster on machines to Raft and to its next release. It starts as a
//! [`roll`] does, with another request.

mod only_topology;

use super::{driver::end::with_result, options::upgrade::UpgradeArguments, roll};
use crate::error::Error;

/// Does all that is left before the next release, and installs that. Returns the exit code.
pub async fn upgrade(arguments: &UpgradeArguments) -> Result<u8, Error> {
    with_result(arguments.options.cluster.output, async |events| {
        if arguments.only_topology {
            return Box::pin(only_topology::start(&arguments.options, events)).await;
        }

        Box::pin(roll::start(&arguments.options, arguments.request()?, None, events)).await
    })
    .await
}
