//! Warns of a status that no operator keeps up to date.

use super::{place::Cluster, view::View};
use crate::{crd::Group0Upgrade, kubernetes::api::presence::absence};
use k8s_openapi::jiff::Timestamp;

/// Says why the status of this object may be out of date.
pub(super) async fn doubt(cluster: &Cluster, object: &Group0Upgrade) -> Option<String> {
    let why = absence(&cluster.client, object).await?;
    Some(format!("this status may be out of date, and nothing may act on the spec, because {why}"))
}

/// Returns the view, with that doubt.
pub(super) async fn view(cluster: &Cluster, object: &Group0Upgrade) -> View {
    let (doubt, mut view) = (doubt(cluster, object).await, View::new(object, Timestamp::now()));
    view.lacks_operator = doubt.is_some();
    view.doubts.splice(0..0, doubt);
    view
}
