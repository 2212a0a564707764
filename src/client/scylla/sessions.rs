//! Keeps the connections of a command that reads its cluster again and again. A login puts more load on a
//! server than all queries of one reading.

use super::{
    ask::{Access, Session},
    directory::Directory,
};
use crate::{
    client::route::Route,
    scylla::facts::{answer::ReadFailure, heartbeats::Heartbeats, node::Facts},
};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

type Key = (String, Option<u16>);

/// The idle connections. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Sessions {
    idle: Arc<Mutex<BTreeMap<Key, Session>>>,
    pub(super) directory: Directory,
}

impl Sessions {
    fn idle(&self) -> MutexGuard<'_, BTreeMap<Key, Session>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns an idle session if both of its connections still answer, or else a new one.
    pub(super) async fn take(
        &self,
        access: &Access,
        route: &Route,
    ) -> Result<Session, ReadFailure> {
        let idle = self.idle().remove(&(route.to_string(), route.cql_port()));
        if let Some(mut session) = idle
            && session
                .cql
                .select_all(&["SELECT host_id FROM system.local"])
                .await
                .rows(|_| 1)
                .iter()
                .all(Result::is_ok)
        {
            if !session.rest().is_ok_and(|it| it.is_open()) {
                session.use_rest(Box::pin(access.open_rest(route)).await);
            }
            session.forget_gossip();
            session.commit_index = None;
            return Ok(session);
        }
        access.open(route).await
    }

    pub(super) fn give_back(&self, route: &Route, session: Session) {
        if session.is_usable() {
            self.idle().insert((route.to_string(), route.cql_port()), session);
        }
    }

    /// Reads what the move needs of a node: its repairs and changes of membership, and the heartbeats of a witness.
    pub async fn before_move(
        &self,
        access: &Access,
        route: &Route,
        facts: &Facts,
        is_witness: bool,
    ) -> Result<(Vec<String>, Option<Heartbeats>), ReadFailure> {
        let mut session = self.take(access, route).await?;
        let work = session.work(facts).await?;
        let heartbeats = if is_witness { Some(session.last_heartbeats().await?.1) } else { None };
        self.give_back(route, session);
        Ok((work, heartbeats))
    }
}
