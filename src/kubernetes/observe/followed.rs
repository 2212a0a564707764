//! Keeps one follower for the node of each pod, in every database.

use super::reader::{Cached, Member};
use crate::{
    client::follow::Follow,
    observation::{NodeFacts, NodeName, NodeView, Part},
};
use futures::future;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::timeout;

/// How long a reconcile waits for the first answers of newly followed nodes. Without this wait, a
/// restarted operator would treat all nodes as unresponsive.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(1);

/// The follower of one node.
pub struct Follower<N, Way> {
    /// The UID of its pod. A recreated pod has reported nothing yet.
    uid: String,
    /// How the node is reached.
    pub way: Way,
    pub follow: Follow<N>,
}

/// For each pod its follower, or why it has none.
pub struct Followed<N, Way>(BTreeMap<NodeName, Result<Follower<N, Way>, String>>);

impl<N, Way> Default for Followed<N, Way> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<N: NodeFacts, Way> Followed<N, Way> {
    /// Follows the nodes of these pods and no others. Keeps a follower while its pod is the same and
    /// its way `is_current`. Otherwise `start`s a new one.
    pub fn update(
        &mut self,
        cached: &Cached,
        is_current: impl Fn(&Way, &Member) -> bool,
        start: impl Fn(&NodeName, &Member) -> Result<(Way, Follow<N>), String>,
    ) {
        let mut former = std::mem::take(&mut self.0);
        for (name, member) in &cached.members {
            let kept = former.remove(name).and_then(Result::ok).filter(|it| {
                member.pod.known().is_none_or(|pod| pod.uid == it.uid)
                    && is_current(&it.way, member)
            });
            let follower = match (kept, &member.pod) {
                (Some(kept), _) => Ok(kept),
                (None, Part::Known { value, .. }) => start(name, member)
                    .map(|(way, follow)| Follower { uid: value.uid.clone(), way, follow }),
                (None, Part::Unknown(why)) => Err(why.clone()),
            };
            self.0.insert(name.clone(), follower);
        }
    }

    /// Waits a short time, and at most `limit`, until every node has answered once.
    pub async fn first_answers(&self, limit: Duration) {
        let all = future::join_all(self.all().map(|it| it.follow.first_answer()));
        drop(timeout(FIRST_ANSWER_MAX.min(limit), all).await);
    }

    pub fn all(&self) -> impl Iterator<Item = &Follower<N, Way>> {
        self.0.values().flatten()
    }

    /// Returns the follower of a pod's node, or why there is none.
    pub fn get(&self, name: &NodeName) -> Result<&Follower<N, Way>, String> {
        self.0.get(name).ok_or("there is no such pod")?.as_ref().map_err(Clone::clone)
    }

    /// Returns each pod with the last answer of its node.
    pub fn views(&self, cached: &Cached) -> BTreeMap<NodeName, NodeView<N>> {
        let view = |(name, member): (&NodeName, &Member)| {
            let node = self.get(name).map_or_else(Part::Unknown, |it| it.follow.last());
            (name.clone(), NodeView { pod: member.pod.clone(), node })
        };
        cached.members.iter().map(view).collect()
    }
}
