//! Takes the snapshot of a survivor, by the same route as each other request.

use super::tasks::{TaskKind, Way};
use crate::{
    dialect::scylla::{
        procedure::{
            commands::Commands,
            request::{NodeRequest, Request},
        },
        recovery::net,
    },
    model::{act::Failure, journal::Preparation, progress::Events, request::Risk},
    platform::machines::host::Host,
};

/// Without a route, it asks the `person`, and fails with [`Failure::Running`] until the node lists
/// the snapshot.
pub(super) async fn take(
    host: Host<'_>,
    work: &Preparation,
    has_rest: bool,
    person: Option<(&Events, &Commands)>,
) -> Result<(), Failure> {
    let Host { access, route, .. } = host;
    let arguments = net::arguments(&work.tag);

    match TaskKind::Request.way(host, has_rest) {
        Way::Rest => {
            // A jump has no way without its snapshots.
            let consent =
                work.release.is_none().then(|| format!("add --accept {}", Risk::NoSnapshot.name()));
            access.take_snapshot(route, work, consent).await
        }
        Way::Hook(_) | Way::BuiltIn => {
            // An interrupted snapshot would keep its tag, and lack tables.
            host.nodetool(&format!("clear{arguments}")).await?;
            host.nodetool(&arguments).await.map(drop)
        }
        Way::Person => {
            if let Some((events, commands)) = person {
                let order = NodeRequest::new(&route.to_string(), Request::Nodetool(arguments));
                let text =
                    format!("To do on {route}. This program continues when it sees that done:");
                events.instruct(text, commands.of(&order, false));
            }

            if access.has_snapshot(route, &work.tag).await? {
                Ok(())
            } else {
                Err(Failure::Running)
            }
        }
    }
}
