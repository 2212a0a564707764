//! Lets the word of the nodes beat that of the manifest.
//!
//! A tag can move, an annotation can be outdated, and a script can set anything. But a pod with the
//! wanted template shows what the others would get, whatever the layout is.

use super::drift::{Drift, ImageChange};
use crate::{
    scylla::{
        facts::node::Facts, observation::answers, release::Release, upgrade::context::Context,
    },
    stored::{journal::RolloutHistory, request::Target},
};
use uuid::Uuid;

fn release(context: Context<'_>, host: Uuid) -> Option<Release> {
    answers::running_release(context.input, context.node(host)?)
}

/// Makes the drift one of a new release, if the changed pods report one that no image names.
pub(crate) fn add_release(context: Context<'_>, drift: &mut Drift, history: &RolloutHistory) {
    let Some(target) = unnamed_release(context, drift, history) else {
        return;
    };
    drift.image = ImageChange::To(target);
    drift.reported = Some(target);

    // Under a tag that has moved, a pod with the wanted template can still be outdated.
    for host in std::mem::take(&mut drift.current) {
        match release(context, host) {
            Some(release) if release < target.release() => drift.outdated.insert(host),
            Some(_) => drift.current.insert(host),
            None => false,
        };
    }
}

fn unnamed_release(
    context: Context<'_>,
    drift: &Drift,
    history: &RolloutHistory,
) -> Option<Target> {
    let newest = drift.current.iter().filter_map(|host| release(context, *host)).max();

    // The run keeps its release while the nodes that have reported it are down.
    if let Some(known) = history.reported
        && history.wanted == drift.wanted
        && newest <= Some(known.release())
        && (!context.every_member_answers() || context.releases().any(|release| known.is(release)))
    {
        return Some(known);
    }

    let newest = newest?;
    let is_named = matches!(drift.image, ImageChange::To(target) if target.is(newest));
    let mut releases =
        (&drift.current | &drift.outdated).into_iter().filter_map(|host| release(context, host));

    (!is_named && releases.any(|release| release < newest)).then(|| newest.into())
}

/// Whether the restarts of the outdated pods would take the key that keeps gossip from the last
/// node, by the manifest or by the report of a changed pod.
pub(crate) fn ends_gossip(context: Context<'_>, drift: &Drift) -> bool {
    takes_last_key(context, drift, |facts| context.drops_gossip_key(facts))
}

/// The same by the manifest alone.
pub(crate) fn manifest_ends_gossip(context: Context<'_>, drift: &Drift) -> bool {
    takes_last_key(context, drift, |facts| context.keeps_gossip_key(facts) == Some(false))
}

fn takes_last_key(context: Context<'_>, drift: &Drift, drops_key: impl Fn(&Facts) -> bool) -> bool {
    let key = context.gossip_key();
    let mut holders = context.facts().filter(|facts| key.holds(facts)).peekable();

    holders.peek().is_some()
        && holders.all(|facts| drift.outdated.contains(&facts.host_id) && drops_key(facts))
}
